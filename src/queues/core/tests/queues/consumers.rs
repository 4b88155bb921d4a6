//! Who gets which message, and when.

use tabmq_base::time::Duration;
use tabmq_queues::*;

use crate::harness::*;

fn with_queue(arguments: Arguments, words: &str) -> Harness {
    let mut h = Harness::new();
    h.declare("q", arguments);
    if !words.is_empty() {
        h.send("q", words);
    }
    h.flush();
    h
}

/// The bodies that each consumer has got.
fn shares(h: &mut Harness, consumers: &[ConsumerId]) -> Vec<String> {
    let all = h.deliveries();
    let of = |id: &ConsumerId| {
        all.iter()
            .filter(|it| it.consumer == Some(*id))
            .map(body)
            .collect()
    };
    consumers.iter().map(of).collect()
}

#[test]
fn consumers_with_room_take_turns_and_higher_priorities_come_first() {
    let mut h = with_queue(&[], "");
    let consumers = [(-1, 2), (0, 2), (0, 2), (5, 2)].map(|(priority, most)| {
        h.subscribe(
            A,
            "q",
            ConsumerSpec {
                arguments: table(&[("x-priority", int(priority))]),
                ..prefetch(most)
            },
        )
    });
    h.send("q", "a b c d e f g h i");
    assert_eq!(shares(&mut h, &consumers), ["gh", "ce", "df", "ab"]);
    assert_eq!(h.counts("q"), (1, 8));
}

#[test]
fn turns_hold_through_a_burst_that_outruns_the_outputs() {
    let mut h = with_queue(&[], "");
    let consumers = [A, B].map(|session| h.subscribe(session, "q", no_ack()));
    (0..1000).for_each(|_| h.send("q", "a b"));
    assert_eq!(
        shares(&mut h, &consumers),
        ["a".repeat(1000), "b".repeat(1000)]
    );
}

#[test]
fn dispatch_of_a_backlog_stays_near_what_was_sent_and_stops_for_a_client_that_does_not_read() {
    let mut h = with_queue(&[], &vec!["m"; 5000].join(" "));
    h.subscribe(A, "q", no_ack());
    assert_eq!(h.counts("q"), (5000 - 256, 256));
    h.set_writable(A.connection, false);
    assert_eq!(
        (h.deliveries().len(), h.counts("q")),
        (256, (5000 - 256, 0))
    );
    h.set_writable(A.connection, true);
    assert_eq!((h.deliveries().len(), h.counts("q")), (5000 - 256, (0, 0)));
}

#[test]
fn a_consumer_gets_nothing_before_its_start_and_a_cancel_requeues_nothing() {
    let mut h = with_queue(&[], "a b");
    let consumer = h.consume(A, "q", prefetch(1)).unwrap();
    h.barrier(A, false);
    h.start(consumer);
    h.cancel(consumer);
    h.barrier(A, false);
    assert_eq!(
        (h.seen(), h.counts("q")),
        ("barrier a barrier".into(), (1, 1))
    );
}

#[test]
fn a_requeue_restores_the_position() {
    let ways: [fn(&mut Harness, &[Delivery]); 3] = [
        |h, held| h.end(B, &[held[2].clone(), held[0].clone()], Outcome::Requeue),
        |h, _| h.close_session(B),
        |h, _| h.disconnect(B.connection),
    ];
    for requeue in ways {
        let mut h = with_queue(&[], "a b c d");
        let consumer = h.subscribe(B, "q", prefetch(3));
        let held = h.deliveries();
        assert_eq!(h.held_messages(consumer).count(), 3);
        h.cancel(consumer);
        h.end(B, &held[1..2], Outcome::Ack);
        requeue(&mut h, &held);
        assert_eq!(h.bodies("q"), "a* c* d");
    }
}

#[test]
fn a_message_without_an_ack_that_was_not_sent_is_not_lost() {
    let mut h = with_queue(&[], "a");
    h.subscribe(B, "q", no_ack());
    h.close_session(B);
    assert_eq!([h.seen(), h.bodies("q")], ["", "a*"]);
}

#[test]
fn a_shared_prefetch_acts_at_once_and_starves_no_queue() {
    for own in [0, 1] {
        let mut h = with_queue(&[], "a a a a a a");
        h.declare("r", &[]);
        h.send("r", "b b b b b b");
        h.set_session_prefetch(A, 1).unwrap();
        for queue in ["q", "r"] {
            h.subscribe(A, queue, prefetch(own));
        }
        let mut order = String::new();
        for _ in 0..6 {
            let held = h.deliveries();
            order.extend(held.iter().map(body));
            h.end(A, &held, Outcome::Ack);
        }
        assert_eq!(order, "ababab");
        h.set_session_prefetch(A, 0).unwrap();
        assert_eq!(h.deliveries().len(), [6, 2][own as usize]);
    }
}

#[test]
fn only_the_oldest_consumer_is_the_single_active_one() {
    let mut h = with_queue(&[("x-single-active-consumer", Value::Bool(true))], "a b c");
    let consumers = [A, B, A2].map(|session| h.subscribe(session, "q", prefetch(2)));
    assert_eq!(h.seen(), "a b");
    assert_eq!(
        Vec::from_iter(h.consumers("/").map(|it| it.is_active)),
        [true, false, false]
    );
    h.close_session(A);
    assert_eq!(shares(&mut h, &consumers), ["", "a*b*", ""]);
}

#[test]
fn higher_priorities_come_first_and_in_a_quorum_queue_get_two_turns_of_three() {
    let published = [
        ("a", 0),
        ("b", 4),
        ("c", 1),
        ("A", 5),
        ("B", 200),
        ("C", 6),
        ("D", 5),
        ("E", 5),
    ];
    for (argument, expected) in [
        (("x-max-priority", int(0)), "a b c A B C D E"),
        (("x-max-priority", int(6)), "B C A D E b c a"),
        (("x-queue-type", text("quorum")), "A B a C D b E c"),
    ] {
        let mut h = with_queue(&[argument], "");
        for (body, priority) in published {
            h.put(with(message("", "q", body), |it| {
                it.priority = Some(priority)
            }));
        }
        assert_eq!(h.bodies("q"), expected);
        h.subscribe(A, "q", no_ack());
        assert_eq!(h.seen(), expected);
    }
}

#[test]
fn a_quorum_queue_stores_every_message() {
    for (kind, expected) in [("classic", "kept*"), ("quorum", "kept* transient*")] {
        let mut h = with_queue(&[("x-queue-type", text(kind))], "kept");
        h.put(with(message("", "q", "transient"), |it| {
            it.delivery_mode = Some(1)
        }));
        h.flush();
        h.restart();
        assert_eq!(h.bodies("q"), expected);
    }
}

#[test]
fn deleting_a_queue_cancels_its_consumers_and_their_acks_are_ignored() {
    let mut h = with_queue(&[], "a b");
    h.subscribe(B, "q", prefetch(1));
    let held = h.deliveries();
    assert_eq!(h.delete_queue(A, "q", false, false), Ok(1));
    h.declare("q", &[]);
    h.end(B, &held, Outcome::Requeue);
    assert_eq!([h.seen(), h.bodies("q")], ["cancelled", ""]);
}

#[test]
fn an_overdue_ack_fails_its_session_but_a_pause_does_not_count() {
    let mut h = with_queue(&[("x-consumer-timeout", int(1000))], "a b");
    let first = h.take("q");
    h.wait(600);
    h.take("q");
    h.end(A, &[first], Outcome::Ack);
    h.postpone(Duration::from_millis(5000));
    h.wait(5999);
    assert_eq!(h.seen(), "");
    h.wait(1);
    assert!(h.seen().starts_with(
        "failed(delivery acknowledgement on channel 1 timed out. Timeout value used: 1000 ms."
    ));
}
