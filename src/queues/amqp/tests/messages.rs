use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;
use tabmq_queues::{Properties, Table, Value, codec};

use super::rig::*;
use crate::confirms::Confirms;
use crate::frame::{self, ContentHeader, Kind, Splitter};
use crate::limits::BODY_BYTES_MAX;
use crate::method::Method;
use crate::outbox::Outbox;

fn publish_all(bodies: &[&str]) -> Vec<u8> {
    bodies.iter().flat_map(|body| publish("q", body)).collect()
}

fn refusing_queue() -> Method {
    declare(
        "full",
        Table::from_iter([
            ("x-max-length", Value::I32(0)),
            ("x-overflow", Value::text("reject-publish")),
        ]),
    )
}

#[test]
fn replies_keep_their_order_behind_a_commit() {
    let mut rig = Rig::with_queue();
    rig.is_committing = false;
    let methods = [declare("r", Table::default()), get(""), confirm_select()];
    assert_eq!(
        rig.talk(
            0,
            &[
                methods.map(|method| on(1, method)).concat(),
                publish_with("q", "", 1, 0)
            ]
            .concat()
        ),
        NOTHING
    );
    rig.commit();
    assert_eq!(
        rig.read(0),
        [
            "1 queue.declare_ok r 0",
            "1 basic.get_empty",
            "1 confirm.select_ok",
            "1 basic.ack 1"
        ]
    );
}

#[test]
fn nowait_has_no_reply_and_the_empty_name_is_the_last_declared_queue() {
    let mut rig = Rig::with_queue();
    let exchange = text("amq.direct");
    let arguments = Table::default();
    let bind = Method::QueueBind {
        queue: text(""),
        exchange,
        routing_key: text(""),
        nowait: true,
        arguments,
    };
    assert_eq!(rig.call(0, bind), NOTHING);
    assert_eq!(
        rig.queues
            .bindings_from("/", "amq.direct")
            .map(|binding| &binding.key)
            .collect::<Vec<_>>(),
        ["q"]
    );
    assert!(rig.call(0, consume("", "", false))[0].starts_with("1 basic.consume_ok amq.ctag-"));
}

#[test]
fn confirms_follow_the_commit_and_returns_and_are_merged() {
    let mut rig = Rig::with_queue();
    rig.talk(
        0,
        &[on(1, refusing_queue()), on(1, confirm_select())].concat(),
    );
    rig.is_committing = false;
    assert_eq!(rig.talk(0, &publish_all(&["a", "b", "c"])), NOTHING);
    assert_eq!(
        rig.talk(0, &publish("nowhere", "d")),
        ["1 basic.return 312 NO_ROUTE d", "1 basic.ack 4"]
    );
    rig.commit();
    rig.send(0, &publish("nowhere", "e"));
    let last = [
        "1 basic.ack 3 multiple",
        "1 basic.return 312 NO_ROUTE e",
        "1 basic.ack 5",
        "1 basic.nack 6",
    ];
    assert_eq!(rig.talk(0, &publish("full", "f")), last);
}

#[test]
fn the_confirm_of_an_unroutable_message_precedes_the_next_return() {
    let mut rig = Rig::with_queue();
    rig.talk(0, &on(1, confirm_select()));
    assert_eq!(
        rig.talk(
            0,
            &[publish("nowhere", "a"), publish("nowhere", "b")].concat()
        ),
        [
            "1 basic.return 312 NO_ROUTE a",
            "1 basic.ack 1",
            "1 basic.return 312 NO_ROUTE b",
            "1 basic.ack 2"
        ]
    );
}

proptest! {
    #[test]
    fn each_publish_is_answered_once_whatever_the_order(steps in vec((0..3usize, 0..8u8, 0..5u8), 1..40)) {
        let mut confirms = Confirms::default();
        let mut outbox = Outbox::new();
        let mut bytes = Vec::new();
        steps.iter().for_each(|_| confirms.expect());
        let (mut waiting, mut refused): (Vec<u64>, _) = ((1..=steps.len() as u64).collect(), BTreeSet::new());
        let mut unanswered: BTreeSet<u64> = waiting.iter().copied().collect();
        for (skip, refusal, take) in steps {
            let ticket = waiting.remove((skip / 2).min(waiting.len() - 1));
            refused.extend((refusal == 0).then_some(ticket));
            confirms.answer(1, ticket, refusal > 0, &mut outbox);
            bytes.extend(if take == 0 || waiting.is_empty() { outbox.take() } else { Vec::new() });
            for line in summary(std::mem::take(&mut bytes)) {
                let words: Vec<_> = line.split(' ').collect();
                let tag: u64 = words[2].parse().unwrap();
                prop_assert!(unanswered.contains(&tag));
                for covered in unanswered.extract_if(if words.len() > 3 { 0 } else { tag }..=tag, |_| true) {
                    prop_assert!(!waiting.contains(&covered));
                    prop_assert_eq!(refused.contains(&covered), words[1] == "basic.nack");
                }
            }
        }
        prop_assert!(unanswered.is_empty());
    }
}

#[test]
fn delivery_tags_count_over_get_and_consume() {
    let mut rig = Rig::with_queue();
    rig.send(0, &publish_all(&["a", "b", "c", "d"]));
    assert_eq!(rig.call(0, get("q")), ["1 basic.get_ok 1 a"]);
    rig.call(
        0,
        Method::BasicQos {
            prefetch_size: 0,
            prefetch_count: 2,
            global: false,
        },
    );
    assert_eq!(
        rig.call(0, consume("q", "c", false)),
        [
            "1 basic.consume_ok c",
            "1 basic.deliver 2 b",
            "1 basic.deliver 3 c"
        ]
    );
    assert_eq!(
        rig.call(
            0,
            Method::BasicReject {
                delivery_tag: 3,
                requeue: true
            }
        ),
        ["1 basic.deliver 4 again c"]
    );
    assert_eq!(rig.call(0, ack(2, true)), ["1 basic.deliver 5 d"]);
    let again = [
        "1 basic.recover_ok",
        "1 basic.deliver 6 again c",
        "1 basic.deliver 7 again d",
    ];
    assert_eq!(rig.call(0, Method::BasicRecover { requeue: true }), again);
    assert_eq!(
        rig.call(
            0,
            Method::BasicNack {
                delivery_tag: 0,
                multiple: true,
                requeue: false
            }
        ),
        NOTHING
    );
    assert_eq!(rig.counts(), (0, 0));
    assert!(rig.call(0, ack(7, false))[0].ends_with("unknown delivery tag 7"));
}

#[test]
fn a_cancelled_tag_is_free_at_once_and_a_deleted_queue_cancels() {
    let mut rig = Rig::with_queue();
    let cancel = || {
        on(
            1,
            Method::BasicCancel {
                consumer_tag: text("c"),
                nowait: false,
            },
        )
    };
    let start = || on(1, consume("q", "c", true));
    let replies = [
        "1 basic.consume_ok c",
        "1 basic.cancel_ok",
        "1 basic.cancel_ok",
        "1 basic.consume_ok c",
    ];
    assert_eq!(
        rig.talk(0, &[start(), cancel(), cancel(), start()].concat()),
        replies
    );
    assert_eq!(rig.talk(0, &publish("q", "a")), ["1 basic.deliver 1 a"]);
    let plain = rig.accept();
    let opening = [
        login("PLAIN", b"\0guest\0guest", &[]),
        tune(1, 8192, 0),
        open_vhost("/"),
        on(1, Method::ChannelOpen),
    ];
    rig.talk(plain, &[opening.concat(), start()].concat());
    let delete = Method::QueueDelete {
        queue: text("q"),
        if_unused: false,
        if_empty: false,
        nowait: false,
    };
    assert_eq!(
        rig.call(plain, delete),
        ["1 queue.delete_ok"],
        "this client knows no basic.cancel"
    );
    assert_eq!(rig.read(0), ["1 basic.cancel c"]);
}

#[test]
fn a_channel_that_deletes_its_own_queue_gets_delete_ok_before_the_cancel() {
    let mut rig = Rig::with_queue();
    rig.call(0, consume("q", "c", false));
    let delete = Method::QueueDelete {
        queue: text("q"),
        if_unused: false,
        if_empty: false,
        nowait: false,
    };
    assert_eq!(
        rig.call(0, delete),
        ["1 queue.delete_ok", "1 basic.cancel c"]
    );
}

#[test]
fn a_transaction_holds_publishes_and_acks_until_its_commit() {
    let mut rig = Rig::with_queue();
    rig.talk(
        0,
        &[publish("q", "a"), on(1, get("q")), on(1, Method::TxSelect)].concat(),
    );
    let work = [publish_all(&["b", "c"]), on(1, ack(1, false))].concat();
    rig.send(0, &work);
    assert_eq!(
        (rig.call(0, Method::TxRollback), rig.counts()),
        (vec!["1 tx.rollback_ok".into()], (0, 1))
    );
    rig.is_committing = false;
    assert_eq!(
        rig.talk(
            0,
            &[work, on(1, Method::TxCommit), on(1, get("q"))].concat()
        ),
        NOTHING
    );
    rig.commit();
    assert_eq!(rig.read(0), ["1 tx.commit_ok", "1 basic.get_ok 2 b"]);
    assert_eq!(rig.counts(), (1, 1));
    rig.call(0, refusing_queue());
    let replies = rig.talk(0, &[publish("full", "d"), on(1, Method::TxCommit)].concat());
    assert_eq!(
        replies,
        ["1 channel.close 406 90.20 PRECONDITION_FAILED - partial tx completion"]
    );
}

#[test]
fn channels_interleave_their_content() {
    let mut rig = Rig::with_queue();
    let begin = |channel| {
        [
            on(channel, publish_method("q")),
            header(channel, 2),
            raw(3, channel, b"-"),
        ]
        .concat()
    };
    rig.talk(
        0,
        &[
            on(2, Method::ChannelOpen),
            begin(1),
            begin(2),
            raw(3, 2, b"2"),
            raw(8, 0, b""),
            raw(3, 1, b"1"),
        ]
        .concat(),
    );
    assert_eq!(
        rig.talk(0, &on(1, get("q")).repeat(2)),
        ["1 basic.get_ok 1 -2", "1 basic.get_ok 2 -1"]
    );
}

#[test]
fn the_largest_body_passes_between_any_frame_sizes_with_its_properties() {
    let mut rig = Rig::with_queue();
    let body: Vec<u8> = (0..BODY_BYTES_MAX).map(|at| (at % 251) as u8).collect();
    let headers = Table::from_iter([
        ("small", Value::I16(-1)),
        ("bytes", Value::Text(b"\xff"[..].into())),
    ]);
    let properties = Properties {
        headers: Some(headers),
        priority: Some(3),
        ..Properties::default()
    };
    let mut bytes = on(1, publish_method("q"));
    frame::write_content(&mut bytes, 1, &properties, &body, 131_072);
    bytes.chunks(65_536).for_each(|chunk| rig.send(0, chunk));
    let reader = rig.open(8193, 0);
    rig.send(reader, &on(1, consume("q", "c", true)));
    let mut splitter = Splitter::default();
    let mut received = (None, Vec::new());
    splitter.push(rig.connections[reader].take_bytes().into());
    while let Some(frame) = splitter.next_frame(8193 - frame::OVERHEAD).unwrap() {
        match frame.kind {
            Kind::Header => {
                received.0 = codec::read_properties(
                    &mut ContentHeader::decode(frame.payload).unwrap().properties,
                )
                .ok()
            }
            Kind::Body => received.1.extend_from_slice(&frame.payload),
            _ => {}
        }
    }
    assert!(received == (Some(properties), body));
}

#[test]
fn a_topic_that_was_just_made_is_found() {
    let mut rig = Rig::with_queue();
    rig.is_committing = false;
    let durable = false;
    let exclusive = false;
    let auto_delete = false;
    let nowait = false;
    let arguments = Table::default();
    let check = Method::QueueDeclare {
        queue: text("new"),
        passive: true,
        durable,
        exclusive,
        auto_delete,
        nowait,
        arguments,
    };
    assert_eq!(
        rig.talk(0, &[on(1, check), on(1, Method::TxSelect)].concat()),
        NOTHING
    );
    rig.queues.set_topics(vec![("new".into(), 0)]);
    rig.commit();
    assert_eq!(rig.read(0), ["1 queue.declare_ok new 0", "1 tx.select_ok"]);
}

#[test]
fn what_rabbitmq_4_3_does_not_allow_warns_once() {
    let mut rig = Rig::with_queue();
    let qos = |prefetch_count, global| Method::BasicQos {
        prefetch_size: 0,
        prefetch_count,
        global,
    };
    let transient = |name| {
        let passive = false;
        let durable = false;
        let exclusive = false;
        let auto_delete = true;
        let nowait = false;
        let queue = text(name);
        let arguments = Table::default();
        Method::QueueDeclare {
            queue,
            passive,
            durable,
            exclusive,
            auto_delete,
            nowait,
            arguments,
        }
    };
    for method in [declare("", Table::default()), qos(1, false), qos(0, true)] {
        rig.call(0, method);
    }
    assert_eq!(rig.queues.warnings(), [""; 0]);
    for method in [transient("a"), transient("b"), qos(1, true), qos(2, true)] {
        rig.call(0, method);
    }
    let [queue, prefetch] = rig.queues.warnings() else {
        panic!("{:?}", rig.queues.warnings())
    };
    assert!(
        queue.starts_with("queue 'a' in vhost '/' is neither durable nor exclusive"),
        "{queue}"
    );
    assert!(prefetch.contains("global prefetch"), "{prefetch}");
}
