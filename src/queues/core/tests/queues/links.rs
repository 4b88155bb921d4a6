//! Sessions that go by a link's credit.

use std::rc::Rc;

use tabmq_base::time::Instant;
use tabmq_queues::*;

use crate::harness::*;
use crate::streams::{answer, requests};

fn kind(name: &str) -> [(&'static str, Value); 1] {
    [("x-queue-type", text(name))]
}

/// Makes `A2` a link.
fn attach(h: &mut Harness, queue: &str, credit: u32, spec: ConsumerSpec) -> ConsumerId {
    h.open_session(A2);
    h.set_credit(A2, credit);
    h.subscribe(A2, queue, spec)
}

fn next(h: &mut Harness) -> Delivery {
    h.set_credit(A2, 1);
    h.deliveries().pop().unwrap()
}

fn modify(
    h: &mut Harness,
    it: &Delivery,
    has_failed: bool,
    is_undeliverable: bool,
    annotations: Arguments,
) {
    h.modify(
        A2,
        &[it.id.unwrap()],
        has_failed,
        is_undeliverable,
        table(annotations),
    );
}

/// The failures, and the annotations `x-opt-…`.
fn amended(delivery: &Delivery) -> String {
    let failures = delivery.extra_headers.get(FAILURES).map(Value::to_string);
    let headers = delivery
        .message
        .properties
        .headers
        .iter()
        .flat_map(|it| &it.0);
    let annotations = headers
        .filter(|it| it.0.starts_with(b"x-opt-"))
        .map(|it| it.1.to_string());
    Vec::from_iter(failures.into_iter().chain(annotations)).join(" ")
}

#[test]
fn settling_returns_no_credit() {
    for (queue, spec) in [
        ("classic", prefetch(0)),
        ("quorum", prefetch(0)),
        ("classic", no_ack()),
    ] {
        let mut h = Harness::new();
        h.declare("q", &kind(queue));
        h.send("q", "a b c d");
        attach(&mut h, "q", 2, spec);
        let got = h.deliveries();
        h.settle(
            A2,
            &Vec::from_iter(got.iter().filter_map(|it| it.id)),
            Outcome::Ack,
        );
        assert_eq!((got.len(), h.seen()), (2, String::new()));
        h.set_credit(A2, 1);
        assert_eq!(h.seen(), "c");
    }
}

#[test]
fn deliveries_beyond_a_smaller_credit_go_back_as_if_never_sent() {
    let mut h = Harness::new();
    h.declare("q", &kind("quorum"));
    attach(&mut h, "q", 5, prefetch(0));
    h.send("q", "a b c d");
    assert_eq!((show(&h.outputs()), h.counts("q")), (String::new(), (0, 4)));
    h.set_credit(A2, 1);
    h.subscribe(B, "q", prefetch(2));
    assert_eq!(h.seen(), "a B:b B:c");
    assert_eq!(next(&mut h).extra_headers, Table::default());
}

#[test]
fn a_delivery_that_goes_back_behind_a_later_one_counts_as_redelivered() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    attach(&mut h, "q", 1, prefetch(0));
    h.subscribe(B, "q", prefetch(0));
    h.send("q", "a b");
    h.set_credit(A2, 0);
    assert_eq!(h.seen(), "B:b B:a*");
}

#[test]
fn a_drain_ends_after_a_backlog_that_is_not_in_memory() {
    for (credit, expected) in [(0, 0), (700, 700), (5000, 1000)] {
        let mut h = Harness::with_cache(1000);
        h.declare("q", &[]);
        (0..1000).for_each(|_| h.send("q", "a"));
        h.flush();
        attach(&mut h, "q", credit, no_ack());
        h.drain(A2);
        h.drain(A2);
        assert_eq!(h.seen(), "a ".repeat(expected) + "barrier barrier");
    }
}

#[test]
fn a_drain_waits_for_a_client_that_does_not_read_but_not_for_another_consumer() {
    let mut h = Harness::new();
    h.declare("q", &[("x-single-active-consumer", Value::Bool(true))]);
    h.send("q", "a b");
    let active = h.subscribe(B, "q", prefetch(1));
    attach(&mut h, "q", 5, prefetch(0));
    h.drain(A2);
    let seen = h.seen();
    assert!(
        seen.contains("barrier") && h.counts("q") == (1, 1),
        "{seen}"
    );
    h.set_writable(A2.connection, false);
    h.cancel(active);
    h.drain(A2);
    assert_eq!(h.seen(), "");
    h.set_writable(A2.connection, true);
    assert_eq!(h.seen(), "b barrier");
}

#[test]
fn only_a_quorum_queue_counts_failures_and_keeps_annotations() {
    for (queue, expected) in [
        ("quorum", ["", "1 a", "1 b c", "1 b c", "2 b c"]),
        ("classic", [""; 5]),
    ] {
        let mut h = Harness::new();
        h.declare("q", &kind(queue));
        h.send("q", "m");
        attach(&mut h, "q", 0, prefetch(0));
        let mut seen = vec![next(&mut h)];
        modify(&mut h, &seen[0], true, false, &[("x-opt-1", text("a"))]);
        seen.push(next(&mut h));
        modify(
            &mut h,
            &seen[1],
            false,
            false,
            &[("x-opt-1", text("b")), ("x-opt-2", text("c"))],
        );
        seen.push(next(&mut h));
        modify(&mut h, &seen[2], false, false, &[]);
        h.close_session(A2);
        attach(&mut h, "q", 0, prefetch(0));
        seen.push(next(&mut h));
        h.close_session(A2);
        h.flush();
        h.restart();
        attach(&mut h, "q", 0, prefetch(0));
        seen.push(next(&mut h));
        assert_eq!(Vec::from_iter(seen.iter().map(amended)), expected);
    }
}

#[test]
fn amendments_stay_in_their_queue_and_outlast_the_trimming_of_the_journal() {
    let mut h = Harness::with_cache(1000);
    for queue in ["q", "other", "busy"] {
        h.declare(queue, &kind("quorum"));
    }
    h.put(with_headers(
        message("", "q", "m"),
        &[("CC", Value::Array(vec![text("other")]))],
    ));
    attach(&mut h, "q", 0, prefetch(0));
    let first = next(&mut h);
    modify(&mut h, &first, true, false, &[("x-opt-1", text("a"))]);
    h.flush();
    let end = h.log.end;
    h.subscribe(B, "busy", no_ack());
    for _ in 0..100 {
        h.send("busy", &"x".repeat(20_000));
        h.flush();
    }
    assert!(h.trim_offset() > end);
    h.trim();
    assert!(!h.log.records.values().any(Record::is_foreign));
    h.restart();
    assert_eq!(
        [amended(&h.peek("q")[0]), amended(&h.peek("other")[0])],
        ["a", ""]
    );
    attach(&mut h, "q", 0, prefetch(0));
    assert_eq!(amended(&next(&mut h)), "1 a");
}

#[test]
fn only_an_amended_entry_has_the_version_that_older_builds_refuse() {
    let versions = |h: &mut Harness| {
        h.flush();
        h.log.compact();
        let entries = h.log.records.values().filter(|it| it.key[0] == 17);
        Vec::from_iter(entries.map(|it| it.value.as_ref().unwrap()[0]))
    };
    let mut h = Harness::new();
    h.declare("q", &kind("quorum"));
    h.send("q", "m");
    h.take("q");
    h.close_session(A);
    attach(&mut h, "q", 0, prefetch(0));
    for (has_failed, version) in [(false, 1), (true, 3)] {
        let delivery = next(&mut h);
        modify(&mut h, &delivery, has_failed, false, &[]);
        assert_eq!(versions(&mut h), [version]);
    }
}

#[test]
fn a_dead_letter_has_the_failures_and_annotations() {
    let at_least_once = [
        ("x-dead-letter-strategy", text("at-least-once")),
        ("x-overflow", text("reject-publish")),
    ];
    for strategy in [&[][..], &at_least_once] {
        let mut h = Harness::new();
        h.declare("dead", &[]);
        h.declare("q", &dead_to("dead", &[&kind("quorum"), strategy].concat()));
        h.send("q", "m");
        attach(&mut h, "q", 0, prefetch(0));
        let delivery = next(&mut h);
        modify(&mut h, &delivery, true, true, &[("x-opt-1", text("a"))]);
        h.flush();
        h.restart();
        attach(&mut h, "dead", 0, prefetch(0));
        let letter = next(&mut h);
        assert_eq!(
            (amended(&letter), deaths(&letter)),
            ("1 a".into(), vec!["q rejected 1".into()])
        );
    }
}

#[test]
fn annotations_beyond_a_limit_or_with_reserved_names_change_nothing() {
    let mut h = Harness::new();
    h.declare("q", &kind("quorum"));
    h.send("q", "m");
    attach(&mut h, "q", 0, prefetch(0));
    let names = Vec::from_iter((0..64).map(|number| format!("x-opt-n{number}")));
    let many = Vec::from_iter(names.iter().map(|name| (&name[..], int(0))));
    let reserved = [
        (amqp1::SECTIONS, int(0)),
        ("x-death", int(0)),
        ("CC", int(0)),
    ];
    let kept = [("x-opt-1", text("a"))];
    for annotations in [
        &kept[..],
        &reserved,
        &[("x-opt-1", text(&"a".repeat(16 << 10)))],
        &many,
    ] {
        let delivery = next(&mut h);
        modify(&mut h, &delivery, false, false, annotations);
        assert_eq!(
            h.peek("q")[0].message.properties.headers,
            Some(table(&kept))
        );
    }
    assert!(
        matches!(h.warnings(), [one] if one.starts_with("ignored modified annotations in queue 'q'"))
    );
}

#[test]
fn a_link_has_no_consumer_timeout() {
    let mut h = Harness::new();
    h.declare("q", &[("x-consumer-timeout", int(1000))]);
    h.send("q", "a");
    attach(&mut h, "q", 1, prefetch(0));
    h.flush();
    h.wait(1000);
    assert_eq!((h.seen(), h.counts("q")), (String::new(), (0, 1)));
}

#[test]
fn only_a_release_goes_to_the_back_and_only_without_a_delivery_limit() {
    for (limit, is_released, expected) in [
        (-1, true, "b c bad* d"),
        (-1, false, "bad* b c d"),
        (9, true, "bad* b c d"),
    ] {
        let mut h = Harness::new();
        h.declare(
            "q",
            &[
                ("x-queue-type", text("quorum")),
                ("x-delivery-limit", int(limit)),
            ],
        );
        h.send("q", "bad b c");
        attach(&mut h, "q", 0, prefetch(0));
        let bad = next(&mut h);
        match is_released {
            true => h.end(A2, &[bad], Outcome::Requeue),
            false => modify(&mut h, &bad, true, false, &[]),
        }
        h.send("q", "d");
        assert_eq!(
            Vec::from_iter(h.peek("q").iter().map(body)).join(" "),
            expected
        );
        assert_eq!([(); 4].map(|()| body(&next(&mut h))).join(" "), expected);
    }
}

#[test]
fn messages_at_the_back_keep_their_order_and_lose_their_priority() {
    let returned = || {
        let mut h = Harness::new();
        h.declare(
            "q",
            &[
                ("x-queue-type", text("quorum")),
                ("x-delivery-limit", int(-1)),
            ],
        );
        h.put(with(message("", "q", "high"), |it| it.priority = Some(9)));
        h.send("q", "a b");
        let high = h.take("q");
        let a = h.take("q");
        h.end(A, &[a, high], Outcome::Requeue);
        h
    };
    let mut h = returned();
    assert_eq!([(); 3].map(|()| body(&h.take("q"))), ["b", "a*", "high*"]);

    let mut h = returned();
    h.open_session(A2);
    Queues::subscribe(&mut h, A2, "q", &jms::SubscriberSpec::default()).unwrap();
    h.add_credit(A2, 9);
    assert_eq!(h.seen(), "high* a* b");

    let mut h = returned();
    assert_eq!(h.purge(A, "q"), Ok(3));
    h.flush();
    h.restart();
    assert_eq!(h.counts("q"), (0, 0));
}

#[test]
fn the_type_of_an_annotation_goes_with_its_value_or_if_there_is_no_room() {
    let mut h = Harness::new();
    h.declare("q", &kind("quorum"));
    h.send("q", "m");
    attach(&mut h, "q", 0, prefetch(0));
    let typed = format!("{}x-opt-1", amqp1::TYPED);
    let reserved = format!("{}x-death", amqp1::TYPED);
    let long = text(&"a".repeat(9 << 10));
    for (annotations, kept) in [
        (
            &[
                ("x-opt-1", text("a")),
                (&typed, int(1)),
                (&reserved, int(1)),
            ][..],
            2,
        ),
        (&[("x-opt-1", text("a"))], 1),
        (&[("x-opt-1", long.clone()), (&typed, long)], 1),
    ] {
        let delivery = next(&mut h);
        modify(&mut h, &delivery, false, false, annotations);
        assert_eq!(
            h.peek("q")[0].message.properties.headers,
            Some(table(&annotations[..kept]))
        );
    }
}

#[test]
fn any_session_replies_to_a_link_until_it_detaches() {
    let mut h = Harness::new();
    let consumer = attach(&mut h, "amq.rabbitmq.reply-to", 1, no_ack());
    let name = h.queue_of(consumer).unwrap().clone();
    h.declare("q", &[]);
    h.put(with(message("", "q", "ping"), |it| {
        it.reply_to = Some(name.to_string().into())
    }));
    assert_eq!(
        h.take("q").message.properties.reply_to.as_deref(),
        Some(name.as_bytes())
    );
    for body in ["a", "b"] {
        assert_eq!(h.publish(B, message("", &name, body), None), Ok(None));
    }
    assert_eq!((h.seen(), body(&next(&mut h))), ("a".into(), "b".into()));
    assert!(h.declare_queue(B, &name, None).is_ok());
    h.close_session(A2);
    assert!(h.declare_queue(B, &name, None).is_err());
}

/// Makes `A2` the link of a stream, without credit.
fn reading(spec: ConsumerSpec) -> (Harness, ReaderId) {
    let mut h = Harness::new();
    h.declare("s", &kind("stream"));
    answer(&mut h, "create s", Ok(true));
    let consumer = attach(&mut h, "s", 0, spec);
    answer(&mut h, "open s Next", Ok(false));
    (h, ReaderId(consumer.0))
}

fn give(h: &mut Harness, reader: ReaderId, words: &str) {
    words
        .split(' ')
        .for_each(|word| h.topic_record(reader, 0, 0, message("", "s", word)));
}

#[test]
fn a_stream_keeps_the_records_for_which_the_credit_has_gone() {
    for spec in [prefetch(0), no_ack()] {
        let (mut h, reader) = reading(spec);
        h.set_credit(A2, 5);
        assert_eq!(requests(&mut h).0, "credit 5");
        give(&mut h, reader, "a b c");
        h.set_credit(A2, 1);
        give(&mut h, reader, "d e");
        assert_eq!((h.seen(), requests(&mut h).0), ("a".into(), String::new()));
        h.set_credit(A2, 6);
        h.drain(A2);
        assert_eq!(
            (h.seen(), requests(&mut h).0),
            ("b c d e".into(), "credit 2, credit 0".into())
        );
        give(&mut h, reader, "f");
        h.caught_up(reader, 1);
        assert_eq!(h.seen(), "f barrier");
    }
}

#[test]
fn an_empty_filter_value_counts_as_none() {
    for (matches_unfiltered, expected) in [(true, "empty apple"), (false, "apple")] {
        let unfiltered = ("x-stream-match-unfiltered", Value::Bool(matches_unfiltered));
        let arguments = table(&[("x-stream-filter", text("apple")), unfiltered]);
        let (mut h, reader) = reading(ConsumerSpec {
            arguments,
            ..no_ack()
        });
        h.set_credit(A2, 5);
        for (body, value) in [("empty", ""), ("pear", "pear"), ("apple", "apple")] {
            let record = with_headers(
                message("", "s", body),
                &[("x-stream-filter-value", text(value))],
            );
            h.topic_record(reader, 0, 0, record);
        }
        assert_eq!(h.seen(), expected);
    }
}

/// It takes more than a turn's share of work for each message.
struct Costly;

impl MessageFilter for Costly {
    fn matches(&self, message: &Message, _: Instant, steps: &mut u64) -> bool {
        *steps += 1 << 20;
        message.body == "yes"
    }
}

#[test]
fn a_costly_filter_works_in_steps_and_a_drain_waits_for_it() {
    let (mut h, reader) = reading(no_ack());
    h.set_filter(ConsumerId(reader.0), Rc::new(Costly));
    h.set_credit(A2, 4);
    h.drain(A2);
    give(&mut h, reader, "no no yes no");
    h.caught_up(reader, 1);
    let seen = [0, 1, 1, 1].map(|ms| {
        h.wait(ms);
        h.seen()
    });
    assert_eq!(seen, ["", "", "yes", "barrier"]);
}
