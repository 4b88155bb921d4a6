//! Publishing, and the way through exchanges.

use tabmq_queues::*;

use crate::harness::*;

#[test]
fn a_queue_gets_one_copy_through_a_cycle_of_exchanges() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    for (name, other) in [("x", "y"), ("y", "x")] {
        h.declare_x(name, "topic", &[]);
        h.declare_x(other, "topic", &[]);
        h.bind(A, name, to_exchange(other, "#")).unwrap();
        h.bind(A, name, to_queue("q", "a.*")).unwrap();
        h.bind(A, name, to_queue("q", "#.b")).unwrap();
    }
    assert!(h.put(message("x", "a.b", "one")) && !h.put(message("x", "c", "none")));
    let found = h.peek("q");
    assert_eq!((found.len(), &*found[0].message.exchange), (1, "x"));
}

#[test]
fn an_alternate_exchange_gets_what_matches_no_binding() {
    let mut h = Harness::new();
    h.declare_x("x", "direct", &[("alternate-exchange", text("rest"))]);
    assert!(!h.put(message("x", "other", "early")));
    h.declare_x("rest", "fanout", &[]);
    for (queue, source) in [("q", "x"), ("r", "rest")] {
        h.declare(queue, &[]);
        h.bind(A, source, to_queue(queue, "key")).unwrap();
    }
    assert!(h.put(message("x", "key", "a")) && h.put(message("x", "other", "b")));
    assert_eq!([h.bodies("q"), h.bodies("r")], ["a", "b"]);
}

#[test]
fn cc_and_bcc_are_more_keys_and_nobody_sees_bcc() {
    let mut h = Harness::new();
    let cc = ("CC", Value::Array(vec![text("b"), text("a"), int(1)]));
    ["a", "b", "c"]
        .iter()
        .for_each(|queue| h.declare(queue, &[]));
    h.put(with_headers(
        message("", "a", "m"),
        &[cc.clone(), ("BCC", Value::Array(vec![text("c")]))],
    ));
    for queue in ["a", "b", "c"] {
        let headers = Vec::from_iter(
            h.peek(queue)
                .iter()
                .map(|it| it.message.properties.headers.clone().unwrap()),
        );
        assert_eq!(headers, [table(std::slice::from_ref(&cc))]);
    }
}

#[test]
fn a_wrong_message_is_refused() {
    let mut h = Harness::new();
    h.declare_exchange(
        A,
        "inner",
        Some(ExchangeSpec {
            internal: true,
            ..exchange("fanout", &[])
        }),
    )
    .unwrap();
    let plain = || message("", "q", "");
    for (message, expected) in [
        (message("x", "", ""), "no exchange 'x' in vhost '/'"),
        (
            message("inner", "", ""),
            "cannot publish to internal exchange 'inner' in vhost '/'",
        ),
        (
            message("", &"k".repeat(256), ""),
            "the routing key is longer than 255 bytes",
        ),
        (
            message("", "", &" ".repeat((16 << 20) + 1)),
            "message size 16777217 is larger than configured max size 16777216",
        ),
        (
            with(plain(), |it| it.expiration = Some("soon".into())),
            "invalid expiration 'soon': no_integer",
        ),
        (
            with(plain(), |it| it.user_id = Some("ann".into())),
            "user_id property set to 'ann' but authenticated user was 'guest'",
        ),
        (
            with(plain(), |it| {
                it.reply_to = Some("amq.rabbitmq.reply-to".into())
            }),
            "fast reply consumer does not exist",
        ),
        (
            with_headers(plain(), &[("CC", text("a"))]),
            "invalid message: {unacceptable_type_in_header,\"CC\",longstr}",
        ),
    ] {
        assert_eq!(h.check_publish(A, &message).unwrap_err().text, expected);
        assert_eq!(h.publish(A, message, Some(1)).unwrap_err().text, expected);
    }
    assert_eq!(h.seen(), "");
}

#[test]
fn only_what_is_stored_waits_for_its_commit() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.declare_queue(A, "memory", Some(QueueSpec::default()))
        .unwrap();
    h.flush();
    h.publish(A, message("", "memory", "a"), Some(1)).unwrap();
    h.publish(
        A,
        with(message("", "q", "b"), |it| it.delivery_mode = None),
        Some(2),
    )
    .unwrap();
    h.publish(A, message("", "nowhere", "c"), Some(3)).unwrap();
    assert_eq!(h.uncommitted_bytes(), 0);
    h.publish(A, message("", "q", "d"), Some(4)).unwrap();
    h.subscribe(B, "q", no_ack());
    h.barrier(A, false);
    h.barrier(A, true);
    assert_eq!(show(&h.outputs()), "ack1 ack2 ack3 B:b barrier");
    assert_eq!(h.seen(), "ack4 barrier B:d");
}

#[test]
fn a_new_session_gets_no_confirm_of_an_old_one_with_its_number() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.publish(A, message("", "q", "a"), Some(1)).unwrap();
    h.close_session(A);
    h.open_session(A);
    assert_eq!([h.seen(), h.bodies("q")], ["", "a"]);
}

#[test]
fn a_delayed_exchange_routes_each_message_when_it_is_due_also_after_a_restart() {
    let mut h = Harness::with_cache(0);
    h.declare_x(
        "later",
        "x-delayed-message",
        &[("x-delayed-type", text("fanout"))],
    );
    h.declare("q", &[]);
    h.bind(A, "later", to_queue("q", "")).unwrap();
    for (body, delay) in [
        ("300", int(300)),
        ("100", text("100")),
        ("now", int(-5)),
        ("200", Value::I16(200)),
    ] {
        h.put(with_headers(
            message("later", "", body),
            &[("x-delay", delay)],
        ));
    }
    h.wait(199);
    assert_eq!(
        (h.bodies("q"), h.exchange("/", "later").unwrap().delayed),
        ("now 100".into(), 2)
    );
    h.restart();
    h.wait(100);
    assert_eq!(h.bodies("q"), "now* 100* 200 300");
    assert_eq!(
        h.peek("q")[3].message.properties.headers,
        Some(table(&[("x-delay", Value::I64(-300))]))
    );
}

#[test]
fn a_direct_reply_reaches_the_session_that_asked() {
    const REPLY_TO: &str = "amq.rabbitmq.reply-to";
    let mut h = Harness::new();
    h.declare("rpc", &[]);
    assert_eq!(
        h.consume(A, REPLY_TO, prefetch(0)).unwrap_err().text,
        "reply consumer cannot acknowledge"
    );
    let consumer = h.subscribe(A, REPLY_TO, no_ack());
    assert_eq!(
        h.consume(A, REPLY_TO, no_ack()).unwrap_err().text,
        "reply consumer already set"
    );
    h.put(with(message("", "rpc", "question"), |it| {
        it.reply_to = Some(REPLY_TO.into())
    }));
    let name = String::from_utf8(
        h.take("rpc")
            .message
            .properties
            .reply_to
            .clone()
            .unwrap()
            .into(),
    )
    .unwrap();
    assert_eq!(h.declare_queue(B, &name, None).unwrap().consumers, 1);
    assert_eq!(
        (
            h.queues("/").count(),
            h.get(B, &name, true).unwrap_err().kind
        ),
        (1, ErrorKind::NotFound)
    );
    h.publish(B, message("", &name, "answer"), None).unwrap();
    assert_eq!(h.seen(), "answer");
    h.cancel(consumer);
    assert!(h.declare_queue(B, &name, None).is_err() && h.put(message("", &name, "late")));
    assert_eq!((h.seen(), h.transient_bytes()), (String::new(), 0));
}

#[test]
fn the_trace_tells_each_step() {
    let mut h = Harness::new();
    h.declare("q", &dead_to("dead", &[]));
    h.declare("dead", &[]);
    h.set_tracing(true);
    h.send("q", &format!("a{}", "큐".repeat(30)).replacen('a', "ab", 1));
    h.reject("q");
    let delivery = h.take("dead");
    h.end(A, &[delivery], Outcome::Requeue);
    h.purge(A, "dead").unwrap();
    let events = Vec::from_iter(std::iter::from_fn(|| h.pop_event()));
    let kinds = Vec::from_iter(
        events
            .iter()
            .map(|event| format!("{event:?}").split(' ').next().unwrap().to_owned()),
    );
    assert_eq!(
        kinds,
        [
            "Routed",
            "Delivered",
            "DeadLettered",
            "Routed",
            "Delivered",
            "Requeued",
            "Dropped"
        ]
    );
    let (Event::Routed { message, text, .. }, Event::Routed { cause, queues, .. }) =
        (&events[0], &events[3])
    else {
        unreachable!()
    };
    assert_eq!(
        (Some(*message), &*queues[0], text),
        (*cause, "dead", &format!("ab{}", "큐".repeat(20)))
    );
}
