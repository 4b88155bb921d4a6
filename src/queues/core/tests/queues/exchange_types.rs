//! The exchange types of RabbitMQ's plugins. tests/clients/rabbitmq compares their routes with
//! RabbitMQ's.

use tabmq_queues::*;

use crate::harness::*;

/// An exchange `x` with these queues and binding keys.
fn bound(kind: &str, arguments: Arguments, bindings: &[(&str, &str)]) -> Harness {
    let mut h = Harness::new();
    h.declare_x("x", kind, arguments);
    for (queue, key) in bindings {
        h.declare(queue, &[]);
        h.bind(A, "x", to_queue(queue, key)).unwrap();
    }
    h
}

/// The queue of each of 200 keys. Each queue's name is one letter.
fn spread(h: &mut Harness) -> String {
    let queue_of = |key: u32| {
        h.put(message("x", &key.to_string(), ""));
        let name = h
            .queues("/")
            .find(|queue| queue.ready == 1)
            .unwrap()
            .name
            .to_string();
        assert_eq!(h.purge(A, &name).unwrap(), 1);
        name
    };
    (0..200).map(queue_of).collect()
}

#[test]
fn a_hash_ring_keeps_its_order_through_restarts_and_moves_keys_only_to_a_new_queue() {
    let mut h = bound(
        "x-consistent-hash",
        &[],
        &[("c", "1"), ("a", "3"), ("b", "1")],
    );
    let before = spread(&mut h);
    assert!(
        (100..140).contains(&before.matches('a').count()),
        "{before}"
    );
    h.bind(A, "x", to_queue("c", "1")).unwrap();
    h.bind(A, "x", to_queue("c", "50")).unwrap();
    h.flush();
    h.log.compact();
    h.restart();
    assert_eq!(spread(&mut h), before);
    h.declare("0", &[]);
    h.bind(A, "x", to_queue("0", "1")).unwrap();
    let after = spread(&mut h);
    assert!(
        after.contains('0')
            && before
                .chars()
                .zip(after.chars())
                .all(|(old, new)| new == old || new == '0')
    );
    h.delete_queue(A, "0", false, false).unwrap();
    assert_eq!(spread(&mut h), before);
}

#[test]
fn the_greatest_weights_cost_no_memory() {
    let mut h = bound(
        "x-consistent-hash",
        &[],
        &[("a", "4294967295"), ("b", "4294967295")],
    );
    assert!((70..130).contains(&spread(&mut h).matches('a').count()));
    assert!(
        h.bind(A, "x", to_queue("a", "4294967296"))
            .unwrap_err()
            .text
            .contains("at most")
    );
}

#[test]
fn a_random_exchange_uses_each_queue_and_repeats_with_its_seed() {
    for kind in ["x-random", "x-local-random"] {
        let [first, second] =
            [0, 1].map(|_| spread(&mut bound(kind, &[], &[("a", ""), ("b", "")])));
        assert!(
            first == second && (70..130).contains(&first.matches('a').count()),
            "{first}"
        );
    }
}

#[test]
fn each_type_works_behind_a_delay_another_exchange_and_dead_letters_and_has_an_alternate() {
    let selector = table(&[("rjms_erlang_selector", text("true."))]);
    for (kind, _) in EXCHANGE_TYPES
        .iter()
        .filter(|(kind, _)| kind.starts_with("x-") && !kind.contains("delayed"))
    {
        let arguments = [
            ("x-delayed-type", text(kind)),
            ("alternate-exchange", text("amq.fanout")),
        ];
        let mut h = bound("x-delayed-message", &arguments, &[]);
        let strategy = [
            ("x-queue-type", text("quorum")),
            ("x-overflow", text("reject-publish")),
            ("x-dead-letter-strategy", text("at-least-once")),
        ];
        for (queue, more) in [
            ("q", &[][..]),
            ("other", &[]),
            ("classic", &[]),
            ("quorum", &strategy),
        ] {
            h.declare(
                queue,
                &[&[("x-dead-letter-exchange", text("x"))], more].concat(),
            );
        }
        h.bind(A, "amq.fanout", to_queue("other", "")).unwrap();
        h.put(with_headers(
            message("x", "", "unbound"),
            &[("x-recent-history-no-store", Value::Bool(true))],
        ));
        let key = if *kind == "x-consistent-hash" {
            "1"
        } else {
            ""
        };
        h.bind(
            A,
            "x",
            Binding {
                arguments: selector.clone(),
                ..to_queue("q", key)
            },
        )
        .unwrap();
        h.bind(A, "amq.direct", to_exchange("x", "k")).unwrap();
        h.flush();
        h.restart();
        h.put(with_headers(
            message("x", "", "late"),
            &[("x-delay", int(100))],
        ));
        h.put(message("amq.direct", "k", "passed"));
        for queue in ["classic", "quorum"] {
            h.send(queue, queue);
            h.reject(queue);
        }
        h.wait(100);
        assert_eq!(
            [h.bodies("q"), h.bodies("other")],
            ["passed classic quorum late", "unbound*"],
            "{kind}"
        );
    }
}

#[test]
fn a_history_reaches_each_new_binding_once() {
    let mut h = bound(
        "x-recent-history",
        &[("x-recent-history-length", int(2))],
        &[],
    );
    for body in ["a", "b", "c"] {
        assert!(!h.put(message("x", "", body)));
    }
    h.declare("q", &[]);
    h.declare_x("y", "fanout", &[]);
    h.bind(A, "y", to_exchange("x", "")).unwrap();
    h.bind(A, "x", to_exchange("y", "")).unwrap();
    for _ in 0..2 {
        h.bind(A, "x", to_queue("q", "")).unwrap();
    }
    assert_eq!(h.bodies("q"), "b c");
    h.restart();
    assert_eq!(h.bodies("q"), "b* c*");
}

#[test]
fn all_histories_share_a_limit_and_a_deleted_one_frees_its_part() {
    let mut h = bound("x-recent-history", &[], &[]);
    let body = bytes::Bytes::from(vec![0; 15 << 20]);
    let mut kept = Vec::new();
    for count in [5, 2] {
        for _ in 0..count {
            h.put(Message {
                exchange: "x".into(),
                body: body.clone(),
                ..Message::default()
            });
        }
        h.declare("q", &[]);
        h.bind(A, "x", to_queue("q", "")).unwrap();
        kept.push(h.delete_queue(A, "q", false, false).unwrap());
        h.delete_exchange(A, "x", false).unwrap();
        h.declare_x("x", "x-recent-history", &[]);
    }
    assert_eq!((kept, h.warnings().len()), (vec![4, 2], 1));
}

#[test]
fn a_selector_that_is_no_compiled_one_is_refused() {
    let mut h = bound("x-jms-topic", &[], &[]);
    h.declare("q", &[]);
    let deep = "{'not',".repeat(5000) + "true" + &"}".repeat(5000) + ".";
    for selector in [
        "",
        "true",
        "a > 1",
        "{'or',true}.",
        "{'=',1,1",
        "{'=',<<\"a>>,1}.",
        "'1=1 or true'.",
        &deep,
    ] {
        let arguments = table(&[("rjms_erlang_selector", text(selector))]);
        let error = h
            .bind(
                A,
                "x",
                Binding {
                    arguments,
                    ..to_queue("q", "")
                },
            )
            .unwrap_err();
        assert!(error.text.starts_with("cannot parse selector"), "{error}");
    }
}
