use tabmq_queues::{ConnectionId, ErrorKind, Output, SessionId, Table, Value};

use super::rig::*;
use crate::method::Method;

#[test]
fn close_ok_follows_the_replies_and_the_commit_of_publishes() {
    for (close, close_ok) in [
        (on(1, close_channel()), "1 channel.close_ok"),
        (close_connection(), "0 connection.close_ok"),
    ] {
        for confirms in [false, true] {
            let mut rig = Rig::with_queue();
            rig.talk(
                0,
                &if confirms {
                    on(1, confirm_select())
                } else {
                    Vec::new()
                },
            );
            rig.is_committing = false;
            assert_eq!(
                rig.talk(0, &[publish("q", "a"), close.clone()].concat()),
                NOTHING
            );
            rig.commit();
            assert_eq!(
                rig.read(0),
                ["1 basic.ack 1", close_ok][usize::from(!confirms)..]
            );
        }
    }
}

#[test]
fn close_ok_follows_the_commit_of_acks() {
    let mut rig = Rig::with_queue();
    rig.talk(0, &[publish("q", "a"), on(1, get("q"))].concat());
    rig.is_committing = false;
    assert_eq!(
        rig.talk(0, &[on(1, ack(1, false)), close_connection()].concat()),
        NOTHING
    );
    rig.commit();
    assert_eq!(rig.read(0), ["0 connection.close_ok"]);
}

#[test]
fn without_a_journal_a_close_ends_after_its_timeout_and_confirms_nothing() {
    for (close, close_ok) in [
        (on(1, close_channel()), "1 channel.close_ok"),
        (close_connection(), "0 connection.close_ok"),
    ] {
        let mut rig = Rig::with_queue();
        rig.call(0, confirm_select());
        rig.is_committing = false;
        rig.send(
            0,
            &[
                publish("q", "a"),
                on(1, declare("r", Table::default())),
                close,
            ]
            .concat(),
        );
        rig.pass(7999);
        assert_eq!(rig.read(0), NOTHING);
        rig.pass(1);
        rig.commit();
        assert_eq!(rig.read(0), [close_ok]);
    }
}

#[test]
fn a_failed_channel_drops_frames_until_close_ok_and_is_then_free() {
    let mut rig = Rig::with_queue();
    rig.talk(0, &[publish("q", "a"), on(1, get("q"))].concat());
    let replies = rig.talk(
        0,
        &[
            on(1, Method::TxSelect),
            on(1, get("no")),
            publish("q", "dropped"),
            on(1, close_channel()),
        ]
        .concat(),
    );
    assert_eq!(
        replies,
        [
            "1 tx.select_ok",
            "1 channel.close 404 60.70 NOT_FOUND - no queue 'no' in vhost '/'",
            "1 channel.close_ok"
        ]
    );
    assert_eq!(
        rig.talk(
            0,
            &[
                raw(3, 1, b"a"),
                on(1, Method::ChannelOpen),
                on(1, close_channel())
            ]
            .concat()
        ),
        ["1 channel.close_ok"]
    );
    let again = [
        Method::ChannelCloseOk,
        Method::ChannelOpen,
        get("q"),
        get("q"),
    ]
    .map(|method| on(1, method));
    assert_eq!(
        rig.talk(0, &again.concat()),
        [
            "1 channel.open_ok",
            "1 basic.get_ok 1 again a",
            "1 basic.get_empty"
        ]
    );
}

#[test]
fn exclusive_queues_are_gone_before_close_ok_and_the_client_closes_the_socket() {
    let mut rig = Rig::with_queue();
    rig.call(0, declare("", Table::default()));
    assert_eq!(rig.talk(0, &close_connection()), ["0 connection.close_ok"]);
    assert_eq!(
        (
            rig.queues.queues("/").count(),
            rig.connections[0].is_closed()
        ),
        (1, false)
    );
    rig.pass(30_000);
    assert!(rig.connections[0].is_closed());
}

#[test]
fn the_next_single_active_consumer_gets_the_requeued_message_first() {
    let mut rig = Rig::with_queue();
    rig.call(
        0,
        declare(
            "one",
            Table::from_iter([("x-single-active-consumer", Value::Bool(true))]),
        ),
    );
    let next = rig.open(8192, 0);
    for client in [0, next] {
        rig.call(
            client,
            Method::BasicQos {
                prefetch_size: 0,
                prefetch_count: 1,
                global: false,
            },
        );
        rig.call(client, consume("one", "c", false));
    }
    rig.talk(0, &[publish("one", "a"), publish("one", "b")].concat());
    rig.call(0, close_channel());
    assert_eq!(rig.read(next), ["1 basic.deliver 1 again a"]);
}

#[test]
fn an_evicted_connection_is_told_at_once_also_while_it_is_blocked() {
    let mut rig = Rig::with_queue();
    rig.block(0, Some("low on disk"), false);
    rig.send(0, &publish("q", "a"));
    rig.queues.evict(ConnectionId(0), "bye");
    rig.run();
    assert_eq!(
        rig.read(0),
        ["0 connection.close 320 0.0 CONNECTION_FORCED - bye"]
    );
    assert_eq!(
        rig.talk(
            0,
            &[close_connection(), on(0, Method::ConnectionCloseOk)].concat()
        ),
        ["0 connection.close_ok"]
    );
    assert_eq!(
        (rig.connections[0].is_closed(), rig.counts()),
        (true, (0, 0))
    );
}

#[test]
fn the_queues_can_fail_a_channel() {
    let mut rig = Rig::with_queue();
    let session = SessionId {
        connection: ConnectionId(0),
        number: 1,
    };
    let failed = Output::Failed(session, ErrorKind::PreconditionFailed.because("late"));
    rig.connections[0].output(rig.now, failed, &mut rig.queues);
    rig.run();
    assert_eq!(
        rig.read(0),
        ["1 channel.close 406 0.0 PRECONDITION_FAILED - late"]
    );
}

#[test]
fn a_reused_number_gets_no_output_of_the_channel_before() {
    let mut rig = Rig::with_queue();
    rig.call(0, confirm_select());
    rig.is_committing = false;
    rig.send(
        0,
        &[publish("q", "old"), on(1, get("q")), on(1, close_channel())].concat(),
    );
    let old = rig.queues.take_batch().expect("the first publish");
    rig.pass(8000);
    let again = [
        on(1, Method::ChannelOpen),
        on(1, confirm_select()),
        publish("q", "new"),
    ]
    .concat();
    assert_eq!(
        rig.talk(0, &again),
        [
            "1 channel.close_ok",
            "1 channel.open_ok",
            "1 confirm.select_ok"
        ]
    );
    rig.committed(&old);
    rig.run();
    assert_eq!(rig.read(0), NOTHING);
    rig.commit();
    assert_eq!(
        (rig.read(0), rig.counts()),
        (vec!["1 basic.ack 1".into()], (2, 0))
    );
}
