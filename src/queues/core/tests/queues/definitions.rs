//! Declaring and deleting, permissions and policies.

use tabmq_queues::ErrorKind::*;
use tabmq_queues::*;

use crate::harness::*;

const ANN: SessionId = SessionId {
    connection: ConnectionId(3),
    number: 1,
};

type Call = fn(&mut Harness) -> Option<Error>;

fn expect_refusals(h: &mut Harness, table: &[(Call, ErrorKind, &str)]) {
    h.flush();
    for (call, kind, expected) in table {
        let error = call(h).unwrap_or_else(|| panic!("no refusal: {expected}"));
        assert!(
            error.kind == *kind && error.text.contains(expected),
            "{error:?}, not {expected}"
        );
        assert_eq!(h.uncommitted_bytes(), 0, "{expected}");
    }
}

#[test]
fn wrong_calls_are_refused_and_write_nothing() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.declare("quorum", &[("x-queue-type", text("quorum"))]);
    h.declare_x("x", "direct", &[]);
    h.bind(A, "x", to_queue("q", "")).unwrap();
    h.declare_queue(
        A,
        "mine",
        Some(QueueSpec {
            exclusive: true,
            ..durable(&[])
        }),
    )
    .unwrap();
    h.bind(A, "x", to_queue("mine", "")).unwrap();
    h.send("q", "a");
    h.consume(
        A,
        "q",
        ConsumerSpec {
            exclusive: true,
            ..no_ack()
        },
    )
    .unwrap();
    h.set_session_prefetch(A2, 1).unwrap();
    let table: &[(Call, _, _)] = &[
        (
            |h| h.declare_queue(A, "no", None).err(),
            NotFound,
            "no queue 'no' in vhost '/'",
        ),
        (
            |h| h.declare_queue(A, "amq.q", Some(durable(&[]))).err(),
            AccessRefused,
            "reserved prefix",
        ),
        (
            |h| {
                h.declare_queue(A, &"q".repeat(256), Some(durable(&[])))
                    .err()
            },
            PreconditionFailed,
            "255 bytes",
        ),
        (
            |h| h.declare_queue(A, "q", Some(QueueSpec::default())).err(),
            PreconditionFailed,
            "arg 'durable'",
        ),
        (
            |h| h.declare_queue(A, "mine", Some(durable(&[]))).err(),
            Locked,
            "locked queue 'mine'",
        ),
        (
            |h| {
                h.declare_queue(
                    A,
                    "big",
                    Some(durable(&[("a", text(&"a".repeat(300_000)))])),
                )
                .err()
            },
            PreconditionFailed,
            "larger",
        ),
        (
            |h| {
                h.declare_queue(A, "", Some(durable(&[("x-queue-type", text("quorum"))])))
                    .err()
            },
            PreconditionFailed,
            "server-named",
        ),
        (
            |h| {
                h.declare_queue(
                    A,
                    "k",
                    Some(durable(&[("x-kafka-topic", text("__queues"))])),
                )
                .err()
            },
            PreconditionFailed,
            "x-kafka-topic",
        ),
        (|h| h.declare_queue(B, "mine", None).err(), Locked, "locked"),
        (|h| h.get(B, "mine", true).err(), Locked, "locked"),
        (
            |h| h.unbind(B, "x", to_queue("mine", "")).err(),
            Locked,
            "locked",
        ),
        (|h| h.purge(B, "mine").err(), Locked, "locked"),
        (
            |h| h.delete_queue(B, "mine", false, false).err(),
            Locked,
            "locked",
        ),
        (
            |h| h.bind(B, "x", to_queue("mine", "")).err(),
            Locked,
            "locked",
        ),
        (
            |h| h.delete_queue(A, "q", true, false).err(),
            PreconditionFailed,
            "queue 'q' in vhost '/' in use",
        ),
        (
            |h| h.delete_queue(A, "q", false, true).err(),
            PreconditionFailed,
            "not empty",
        ),
        (
            |h| h.delete_queue(A, "quorum", true, false).err(),
            NotImplemented,
            "if-unused",
        ),
        (
            |h| h.consume(B, "q", no_ack()).err(),
            AccessRefused,
            "in exclusive use",
        ),
        (
            |h| h.consume(A2, "quorum", no_ack()).err(),
            NotImplemented,
            "does not support global qos",
        ),
        (
            |h| h.declare_exchange(A, "no", None).err(),
            NotFound,
            "no exchange 'no'",
        ),
        (
            |h| h.declare_exchange(A, "", None).err(),
            AccessRefused,
            "default exchange",
        ),
        (
            |h| {
                h.declare_exchange(A, "amq.x", Some(exchange("topic", &[])))
                    .err()
            },
            AccessRefused,
            "reserved prefix",
        ),
        (
            |h| {
                h.declare_exchange(A, "x", Some(exchange("topic", &[])))
                    .err()
            },
            PreconditionFailed,
            "arg 'type'",
        ),
        (
            |h| h.delete_exchange(A, "amq.topic", false).err(),
            AccessRefused,
            "deletion of system exchange",
        ),
        (
            |h| h.delete_exchange(A, "x", true).err(),
            PreconditionFailed,
            "in use",
        ),
        (
            |h| h.bind(A, "no", to_queue("no", "")).err(),
            NotFound,
            "no exchange 'no'",
        ),
        (
            |h| h.bind(A, "x", to_queue("no", "")).err(),
            NotFound,
            "no queue 'no'",
        ),
        (
            |h| h.bind(A, "x", to_exchange("", "")).err(),
            AccessRefused,
            "default exchange",
        ),
        (|h| h.get(ANN, "q", true).err(), NotAllowed, "not open"),
        (
            |h| h.open(ANN, "other", "guest").err(),
            NotAllowed,
            "vhost other not found",
        ),
        (
            |h| h.put_vhost("", VhostSpec::default()).err(),
            PreconditionFailed,
            "empty",
        ),
        (
            |h| {
                h.put_permission("/", "ann", Permission::new("", "", "").unwrap())
                    .err()
            },
            NotFound,
            "no user 'ann'",
        ),
        (
            |h| h.delete_policy("/", "p").err(),
            NotFound,
            "no policy 'p'",
        ),
    ];
    expect_refusals(&mut h, table);
    assert_eq!(
        (
            h.delete_queue(A, "no", true, true),
            h.delete_exchange(A, "no", true)
        ),
        (Ok(0), Ok(()))
    );
    assert_eq!(
        ["no", "mine"].map(|queue| h.unbind(B, "x", to_queue(queue, "other"))),
        [Ok(()), Ok(())]
    );
}

#[test]
fn each_call_needs_its_permission_and_a_change_acts_at_once() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.put_user("ann", User::new(b"secret", [0; 4], Vec::new()))
        .unwrap();
    assert!(
        h.authenticate("ann", b"secret")
            && !h.authenticate("ann", b"guest")
            && !h.authenticate("bo", b"")
    );
    assert_eq!(
        h.open(ANN, "/", "ann").unwrap_err().text,
        "access to vhost '/' refused for user 'ann'"
    );
    h.put_permission("/", "ann", Permission::new(".*", ".*", ".*").unwrap())
        .unwrap();
    h.open(ANN, "/", "ann").unwrap();
    h.publish(ANN, message("", "q", "a"), None).unwrap();
    h.put_permission("/", "ann", Permission::new("^ann", "^ann", "^ann").unwrap())
        .unwrap();
    h.declare_queue(ANN, "ann", Some(durable(&[]))).unwrap();
    let table: &[(Call, _, _)] = &[
        (
            |h| h.publish(ANN, message("", "q", ""), None).err(),
            AccessRefused,
            "write access to exchange 'amq.default'",
        ),
        (
            |h| h.declare_queue(ANN, "q", Some(durable(&[]))).err(),
            AccessRefused,
            "configure access to queue 'q'",
        ),
        (
            |h| {
                h.declare_queue(ANN, "ann2", Some(durable(&dead_to("q", &[]))))
                    .err()
            },
            AccessRefused,
            "write access",
        ),
        (
            |h| {
                h.declare_queue(ANN, "ann2", Some(durable(&[("x-kafka-topic", text("t"))])))
                    .err()
            },
            AccessRefused,
            "read access",
        ),
        (
            |h| h.delete_queue(ANN, "q", false, false).err(),
            AccessRefused,
            "configure access",
        ),
        (
            |h| {
                h.declare_exchange(ANN, "x", Some(exchange("topic", &[])))
                    .err()
            },
            AccessRefused,
            "configure access",
        ),
        (
            |h| h.bind(ANN, "amq.topic", to_queue("ann", "")).err(),
            AccessRefused,
            "read access to exchange",
        ),
        (
            |h| h.bind(ANN, "amq.topic", to_queue("q", "")).err(),
            AccessRefused,
            "write access to queue",
        ),
        (
            |h| h.consume(ANN, "q", no_ack()).err(),
            AccessRefused,
            "read access to queue 'q'",
        ),
        (
            |h| h.browse(ANN, "q", 0, 1).err(),
            AccessRefused,
            "read access",
        ),
    ];
    expect_refusals(&mut h, table);
    h.delete_user("ann").unwrap();
    assert_eq!(
        (h.seen(), h.permissions("/").count()),
        ("evicted3(user 'ann' is deleted)".into(), 1)
    );
}

#[test]
fn temporary_queues_and_exchanges_go_with_their_last_use() {
    let mut h = Harness::new();
    let name = h
        .declare_queue(
            B,
            "",
            Some(QueueSpec {
                exclusive: true,
                ..durable(&[])
            }),
        )
        .unwrap()
        .name;
    assert_eq!(
        (name.len(), &name[..8], h.uncommitted_bytes()),
        (30, "amq.gen-", 0)
    );
    for (source, binding) in [
        ("inner", to_queue(&name, "")),
        ("outer", to_exchange("inner", "")),
    ] {
        h.declare_exchange(
            A,
            source,
            Some(ExchangeSpec {
                auto_delete: true,
                ..exchange("fanout", &[])
            }),
        )
        .unwrap();
        h.bind(B, source, binding).unwrap();
    }
    h.declare_queue(
        A,
        "auto",
        Some(QueueSpec {
            auto_delete: true,
            ..durable(&[])
        }),
    )
    .unwrap();
    let consumer = h.subscribe(A, "auto", no_ack());
    h.subscribe(B, "auto", no_ack());
    h.disconnect(B.connection);
    assert!(
        h.queue("/", &name).is_none()
            && h.exchanges("/")
                .all(|it| it.name.is_empty() || it.name.starts_with("amq."))
    );
    assert!(h.queue("/", "auto").is_some());
    h.cancel(consumer);
    assert_eq!((h.queues("/").count(), h.bindings("/").count()), (0, 0));
}

#[test]
fn each_use_of_a_queue_defers_its_x_expires() {
    let uses: [fn(&mut Harness); 3] = [
        |h| drop(h.declare_queue(A, "q", None)),
        |h| drop(h.get(A, "q", true)),
        |h| {
            let consumer = h.subscribe(A, "q", no_ack());
            h.wait(500);
            h.cancel(consumer);
        },
    ];
    for use_it in uses {
        let mut h = Harness::new();
        h.declare("q", &[("x-expires", int(100))]);
        h.wait(60);
        use_it(&mut h);
        h.wait(99);
        h.send("q", "a");
        assert!(h.queue("/", "q").is_some());
        h.wait(1);
        assert!(h.queue("/", "q").is_none());
    }
}

#[test]
fn a_policy_applies_to_what_exists_and_survives_a_restart() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.declare_x("q", "direct", &[]);
    h.declare("dead", &[]);
    h.bind(A, "amq.fanout", to_queue("dead", "")).unwrap();
    h.send("q", "a b c");
    let fanout = text("amq.fanout");
    let definition = table(&[
        ("max-length", int(1)),
        ("dead-letter-exchange", fanout.clone()),
        ("alternate-exchange", fanout),
    ]);
    assert_eq!(
        h.put_policy("/", "p", Policy::new("^q", "all", 0, definition).unwrap()),
        Ok(true)
    );
    assert_eq!([h.bodies("q"), h.bodies("dead")], ["c", "a b"]);
    h.restart();
    h.send("q", "d");
    assert!(h.put(message("q", "", "unmatched")));
    h.delete_policy("/", "p").unwrap();
    h.send("q", "e");
    assert!(!h.put(message("q", "", "returned")));
    assert_eq!(
        [h.bodies("q"), h.bodies("dead")],
        ["d e", "a* b* c unmatched"]
    );
}

#[test]
fn a_policy_with_a_new_pattern_leaves_its_old_queues_to_the_next_policy() {
    let mut h = Harness::new();
    h.declare("a", &[]);
    h.declare("b", &[]);
    for (name, pattern, length) in [("all", "", 1), ("one", "^a", 2), ("one", "^b", 2)] {
        let policy = Policy::new(
            pattern,
            "queues",
            length,
            table(&[("max-length", int(length))]),
        );
        h.put_policy("/", name, policy.unwrap()).unwrap();
    }
    h.send("a", "1 2 3");
    h.send("b", "1 2 3");
    assert_eq!([h.bodies("a"), h.bodies("b")], ["3", "2 3"]);
}

#[test]
fn deleting_a_virtual_host_leaves_no_record_of_it() {
    let mut h = Harness::new();
    let before = h.log.records.len();
    h.put_vhost(
        "v",
        VhostSpec {
            default_queue_type: Some("quorum".into()),
            ..VhostSpec::default()
        },
    )
    .unwrap();
    h.put_permission("v", "guest", Permission::new(".*", ".*", ".*").unwrap())
        .unwrap();
    h.put_policy(
        "v",
        "p",
        Policy::new("", "all", 0, table(&[("max-length", int(9))])).unwrap(),
    )
    .unwrap();
    h.open(ANN, "v", "guest").unwrap();
    h.declare_queue(ANN, "q", Some(durable(&[]))).unwrap();
    assert_eq!(h.queue("v", "q").unwrap().settings.delivery_limit, Some(20));
    h.declare_exchange(
        ANN,
        "x",
        Some(exchange(
            "x-delayed-message",
            &[("x-delayed-type", text("direct"))],
        )),
    )
    .unwrap();
    for source in ["x", "amq.topic"] {
        h.bind(ANN, source, to_queue("q", "")).unwrap();
    }
    for ms in [0, 100] {
        h.publish(
            ANN,
            with_headers(message("x", "", ""), &[("x-delay", int(ms))]),
            None,
        )
        .unwrap();
    }
    h.delete_vhost("v").unwrap();
    h.sync(ANN);
    assert_eq!(
        [show(&h.outputs()), h.seen()],
        ["evicted3(vhost 'v' is deleted)", "barrier"]
    );
    assert_eq!(h.purge(ANN, "q").unwrap_err().kind, NotFound);
    h.log.compact();
    assert_eq!(h.log.records.len(), before);
}

#[test]
fn who_declares_what_another_has_just_declared_waits_for_its_commit_and_for_no_other() {
    let mut h = Harness::new();
    h.declare("old", &[]);
    h.flush();
    h.declare("new", &[]);
    for name in ["old", "new"] {
        h.declare_queue(B, name, Some(durable(&[]))).unwrap();
        h.barrier(B, false);
    }
    assert_eq!([show(&h.outputs()), h.seen()], ["barrier", "barrier"]);
}
