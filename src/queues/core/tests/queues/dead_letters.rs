//! Expiry, length limits, delivery limits, and where a message goes then.

use tabmq_base::time::Duration;
use tabmq_queues::*;

use crate::harness::*;

/// The queue `q`, whose dead letters go to `dead`. They are read from the journal, since there is
/// no cache.
fn with_dead(arguments: Arguments) -> Harness {
    let mut h = Harness::with_cache(0);
    h.declare("q", &dead_to("dead", arguments));
    h.declare("dead", &[]);
    h
}

fn expiring(body: &str, ms: &'static str) -> Message {
    with(message("", "q", body), |it| it.expiration = Some(ms.into()))
}

#[test]
fn each_overflow_keeps_its_length_limit() {
    for (limit, overflow, confirms, kept, dead) in [
        (
            ("x-max-length", 2),
            "drop-head",
            "ack0 ack1 ack2 ack3",
            "cc d",
            "a b",
        ),
        (
            ("x-max-length", 2),
            "reject-publish",
            "ack0 ack1 nack2 nack3",
            "a b",
            "",
        ),
        (
            ("x-max-length", 2),
            "reject-publish-dlx",
            "ack0 ack1 nack2 nack3",
            "a b",
            "cc d",
        ),
        (
            ("x-max-length-bytes", 3),
            "drop-head",
            "ack0 ack1 ack2 ack3",
            "cc d",
            "a b",
        ),
        (
            ("x-max-length-bytes", 3),
            "reject-publish",
            "ack0 ack1 nack2 ack3",
            "a b d",
            "",
        ),
        (
            ("x-max-length-bytes", 3),
            "reject-publish-dlx",
            "ack0 ack1 nack2 ack3",
            "a b d",
            "cc",
        ),
        (
            ("x-max-length", 0),
            "drop-head",
            "ack0 ack1 ack2 ack3",
            "",
            "a b cc d",
        ),
        (
            ("x-max-length", 0),
            "reject-publish",
            "nack0 nack1 nack2 nack3",
            "",
            "",
        ),
    ] {
        let mut h = with_dead(&[(limit.0, int(limit.1)), ("x-overflow", text(overflow))]);
        let mut seen = Vec::new();
        for (ticket, body) in (0..).zip(["a", "b", "cc", "d"]) {
            h.publish(A, message("", "q", body), Some(ticket)).unwrap();
            seen.push(h.seen());
        }
        assert_eq!(
            [seen.join(" "), h.bodies("q"), h.bodies("dead")],
            [confirms, kept, dead],
            "{limit:?} {overflow}"
        );
        assert_eq!(h.transient_bytes(), 0);
    }
}

#[test]
fn the_lower_time_to_live_counts_and_only_at_the_head() {
    let mut h = with_dead(&[("x-message-ttl", int(100))]);
    for (body, ms) in [("first", "10"), ("head", "5000"), ("behind", "20")] {
        h.put(expiring(body, ms));
    }
    h.wait(99);
    assert_eq!([h.bodies("q"), h.bodies("dead")], ["head behind", "first"]);
    h.wait(1);
    assert_eq!([h.bodies("q"), h.bodies("dead")], ["", "first head behind"]);
    let first = &h.peek("dead")[0];
    assert_eq!(
        (deaths(first), &first.message.properties.expiration),
        (vec!["q expired 1".into()], &None)
    );
}

#[test]
fn a_time_to_live_counts_from_the_publish_and_zero_is_now_or_never() {
    let mut h = with_dead(&[]);
    h.put(expiring("never", "0"));
    h.subscribe(B, "q", prefetch(2));
    for ms in ["0", "50"] {
        h.put(expiring(ms, ms));
    }
    assert_eq!(h.seen(), "B:0 B:50");
    h.wait(40);
    h.close_session(B);
    assert_eq!([h.bodies("q"), h.bodies("dead")], ["50*", "never 0"]);
    h.restart();
    h.wait(9);
    assert_eq!(h.bodies("dead"), "never* 0* 50");
}

#[test]
fn a_retry_through_a_waiting_queue_is_counted_through_restarts() {
    let mut h = Harness::new();
    h.declare("work", &dead_to("wait", &[]));
    h.declare("wait", &dead_to("work", &[("x-message-ttl", int(10))]));
    h.send("work", "a");
    for _ in 0..3 {
        h.reject("work");
        h.flush();
        h.restart();
        h.wait(10);
    }
    assert_eq!(
        deaths(&h.take("work")),
        ["wait expired 3", "work rejected 3"]
    );
}

#[test]
fn a_cycle_without_a_rejection_ends() {
    let mut h = Harness::new();
    h.declare("a", &dead_to("b", &[("x-message-ttl", int(0))]));
    h.declare("b", &dead_to("a", &[("x-max-length", int(0))]));
    h.send("a", "m");
    assert_eq!([h.bodies("a"), h.bodies("b")], ["", ""]);
    assert_eq!(h.queue("/", "b").unwrap().counters.published, 1);
}

#[test]
fn a_dead_letter_keeps_its_keys_until_a_queue_replaces_them() {
    let mut h = Harness::new();
    let to_direct = [("x-dead-letter-exchange", text("amq.direct"))];
    h.declare("keeps", &to_direct);
    h.declare(
        "replaces",
        &[
            &to_direct[..],
            &[("x-dead-letter-routing-key", text("keeps"))],
        ]
        .concat(),
    );
    h.declare("dead", &[]);
    h.bind(A, "amq.direct", to_queue("keeps", "keeps")).unwrap();
    h.bind(A, "amq.direct", to_queue("dead", "secret")).unwrap();
    for (queue, expected) in [("replaces", ""), ("keeps", "keeps")] {
        h.put(with_headers(
            message("", queue, queue),
            &[("BCC", Value::Array(vec![text("secret")]))],
        ));
        h.reject(queue);
        h.reject("keeps");
        h.purge(A, "keeps").unwrap();
        assert_eq!(h.bodies("dead").split(' ').next(), Some(expected));
    }
}

#[test]
fn the_delivery_limit_allows_one_more_delivery_and_survives_a_restart() {
    let mut h = with_dead(&[
        ("x-queue-type", text("quorum")),
        ("x-delivery-limit", int(2)),
    ]);
    h.send("q", "a");
    for count in [None, Some(int(1)), Some(int(2))] {
        let delivery = h.take("q");
        assert_eq!(
            delivery.extra_headers.get("x-delivery-count"),
            count.as_ref()
        );
        h.close_session(A);
        h.flush();
        h.restart();
    }
    assert_eq!(deaths(&h.take("dead")), ["q delivery_limit 1"]);
}

#[test]
fn purge_delete_and_x_expires_make_no_dead_letters() {
    let ways: [fn(&mut Harness); 3] = [
        |h| assert_eq!(h.purge(A, "q"), Ok(1)),
        |h| assert_eq!(h.delete_queue(A, "q", false, false), Ok(1)),
        |h| h.wait(100),
    ];
    for remove in ways {
        let mut h = with_dead(&[("x-expires", int(100))]);
        h.send("q", "a");
        remove(&mut h);
        assert!(
            h.bodies("dead").is_empty() && h.queue("/", "q").is_none_or(|queue| queue.ready == 0)
        );
    }
}

#[test]
fn a_backlog_that_expires_at_once_is_routed_in_steps_and_in_order() {
    let mut h = Harness::new();
    h.declare("q", &dead_to("dead", &[("x-message-ttl", int(10))]));
    h.declare("dead", &[]);
    let words = Vec::from_iter((0..9000).map(|n| n.to_string())).join(" ");
    h.send("q", &words);
    h.tick(START + Duration::from_millis(10));
    assert_eq!(
        (h.counts("dead").0, h.deadline()),
        (4096, Some(h.now() + Duration::from_millis(1)))
    );
    h.wait(2);
    assert_eq!(h.bodies("dead"), words);
}

#[test]
fn a_retry_by_hand_moves_a_dead_letter_back_unless_its_queue_is_full() {
    let mut h = with_dead(&[
        ("x-max-length", int(1)),
        ("x-overflow", text("reject-publish-dlx")),
    ]);
    h.send("q", "a");
    h.reject("q");
    h.flush();
    let letter = h.take("dead");
    let results = [(); 2].map(|()| h.publish_to_queue(A, "q", (*letter.message).clone()));
    assert_eq!(results, [Ok(true), Ok(false)]);
    h.reject("q");
    assert_eq!(
        Vec::from_iter(h.peek("dead").iter().flat_map(deaths)),
        ["q rejected 2"]
    );
}

#[test]
fn a_committed_rejection_holds_although_its_message_was_not_read_yet() {
    for (outcome, expected) in [
        (Outcome::Reject, "q rejected 1"),
        (Outcome::Requeue, "q delivery_limit 1"),
    ] {
        let mut h = with_dead(&[
            ("x-queue-type", text("quorum")),
            ("x-delivery-limit", int(0)),
        ]);
        h.send("q", "a");
        let delivery = h.take("q");
        h.end(A, &[delivery], outcome);
        h.barrier(A, true);
        assert!(h.pop_output().is_none() && h.commit());
        assert!(matches!(h.pop_output(), Some(Output::Barrier(_))));
        h.restart();
        assert_eq!(h.bodies("q"), "");
        assert_eq!(deaths(&h.take("dead")), [expected]);
    }
}

#[test]
fn dead_letters_that_multiply_are_made_in_steps_and_other_queues_get_their_turns() {
    let mut h = Harness::new();
    h.declare_x("all", "fanout", &[]);
    for name in (0..11).map(|n| format!("loop{n}")) {
        h.declare(
            &name,
            &[
                ("x-message-ttl", int(0)),
                ("x-dead-letter-exchange", text("all")),
            ],
        );
        h.bind(A, "all", to_queue(&name, "")).unwrap();
    }
    h.declare("q", &dead_to("dead", &[("x-message-ttl", int(0))]));
    h.declare("dead", &[]);
    h.put(with(message("all", "", "many"), |it| {
        it.delivery_mode = None
    }));
    let copies = |h: &Harness| h.queue("/", "loop0").unwrap().counters.published;
    let first = copies(&h);
    h.send("q", "one");
    h.flush();
    assert!(
        first < 4096 / 11 && copies(&h) == first,
        "no call adds to a step"
    );
    h.wait(12);
    assert_eq!(h.bodies("dead"), "one");
    assert!(copies(&h) > first);
}

#[test]
fn a_cycle_that_multiplies_ends_at_a_limit() {
    // 7 queues get all 7 + 7·6 + … + 7! copies, as in RabbitMQ.
    for (count, body_bytes, copies) in [
        (7, 1, 13_699),
        (30, 1, 30 + 30 * 29),
        (6, 3 << 20, 6 + 6 * 5),
    ] {
        let mut h = Harness::new();
        h.declare_x("all", "fanout", &[]);
        for name in (0..count).map(|n| format!("loop{n}")) {
            h.declare(
                &name,
                &[
                    ("x-message-ttl", int(0)),
                    ("x-dead-letter-exchange", text("all")),
                ],
            );
            h.bind(A, "all", to_queue(&name, "")).unwrap();
        }
        h.put(with(message("all", "", &"x".repeat(body_bytes)), |it| {
            it.delivery_mode = None
        }));
        h.wait(100);
        assert_eq!(h.deadline(), None);
        assert_eq!(
            h.queues("/")
                .map(|queue| queue.counters.published)
                .sum::<u64>(),
            copies
        );
        assert_eq!(
            h.drops().contains(&"loop0 TooManyCopies".into()),
            count != 7
        );
    }
}

#[test]
fn a_pause_counts_for_the_age_of_a_message_and_not_for_an_unused_queue() {
    let mut h = with_dead(&[("x-message-ttl", int(100)), ("x-expires", int(200))]);
    h.send("q", "old");
    h.put(message("", "dead", "first"));
    h.flush();
    h.postpone(Duration::from_millis(1000));
    h.tick(START + Duration::from_millis(1000));
    assert_eq!(
        (h.bodies("dead"), h.counts("q")),
        ("first old".into(), (0, 0))
    );
}
