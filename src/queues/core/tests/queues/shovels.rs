//! Shovels, and the parameters that define them.

use tabmq_queues::*;

use crate::harness::*;

pub fn definition(fields: Arguments) -> Value {
    let mut all = table(&[("src-uri", text("amqp://")), ("dest-uri", text("amqp://"))]);
    fields
        .iter()
        .for_each(|(key, value)| all.set(key, value.clone()));
    Value::Table(all)
}

pub fn shovel(h: &mut Harness, name: &str, fields: Arguments) {
    h.put_parameter("/", "shovel", name, definition(fields), Author::default())
        .unwrap();
}

pub fn between<'a>(from: &str, to: &str, more: Arguments<'a>) -> Vec<(&'a str, Value)> {
    [&[("src-queue", text(from)), ("dest-queue", text(to))], more].concat()
}

fn status(h: &mut Harness) -> String {
    h.flush();
    let line = |it: ShovelView| {
        format!(
            "{}{}",
            it.reason.unwrap_or(it.state),
            if it.is_blocked { ", blocked" } else { "" }
        )
    };
    Vec::from_iter(h.shovels("/").map(line)).join("; ")
}

/// Lets time pass in one step, since the shovels act only when outputs are taken.
pub fn pass(h: &mut Harness, ms: u64) {
    let until = h.now() + tabmq_base::time::Duration::from_millis(ms);
    h.tick(until);
}

#[test]
fn a_shovel_declares_its_queues_survives_a_restart_and_ends_with_its_parameter() {
    let mut h = Harness::new();
    shovel(&mut h, "s", &between("a", "b", &[]));
    assert_eq!(status(&mut h), "running");
    h.send("a", "1 2");
    assert_eq!(h.bodies("b"), "1 2");
    h.restart();
    h.send("a", "3");
    assert_eq!(h.bodies("b"), "1* 2* 3");
    h.delete_parameter("/", "shovel", "s").unwrap();
    h.send("a", "4");
    assert_eq!((h.bodies("a"), h.connections().count()), ("4".into(), 2));
    h.restart();
    assert_eq!((status(&mut h), h.deadline()), (String::new(), None));
}

#[test]
fn a_full_destination_holds_the_shovel_up_without_copies_drops_or_timeouts() {
    let mut h = Harness::new();
    h.declare(
        "a",
        &[
            ("x-queue-type", text("quorum")),
            ("x-delivery-limit", int(0)),
        ],
    );
    h.declare(
        "small",
        &[
            ("x-max-length", int(1)),
            ("x-overflow", text("reject-publish")),
        ],
    );
    h.declare("large", &[]);
    for queue in ["small", "large"] {
        h.bind(A, "amq.fanout", to_queue(queue, "")).unwrap();
    }
    shovel(
        &mut h,
        "s",
        &[
            ("src-queue", text("a")),
            ("dest-exchange", text("amq.fanout")),
        ],
    );
    h.send("a", "1 2 3");
    h.flush();
    pass(&mut h, 3_600_000);
    assert_eq!(
        (status(&mut h), h.bodies("large")),
        ("running, blocked".into(), "1".into())
    );
    h.restart_shovel("/", "s").unwrap();
    for expected in ["1", "2", "3"] {
        assert_eq!(h.bodies("small"), expected);
        h.purge(A, "small").unwrap();
    }
    assert_eq!(
        (status(&mut h), h.bodies("large"), h.counts("a")),
        ("running".into(), "1 2 3".into(), (0, 0))
    );
}

#[test]
fn a_shovel_waits_while_publishers_are_blocked_and_holds_little() {
    let mut h = Harness::new();
    h.declare("a", &[]);
    (0..40).for_each(|_| h.send("a", &"x".repeat(200_000)));
    h.block_repetitions(true);
    shovel(&mut h, "s", &between("a", "b", &[]));
    assert_eq!(
        (
            status(&mut h),
            h.counts("b"),
            h.deadline().filter(|at| *at <= h.now())
        ),
        ("running, blocked".into(), (0, 0), None)
    );
    assert!(h.counts("a").1 < 15);
    h.block_repetitions(false);
    for _ in 0..3 {
        pass(&mut h, 1);
        h.flush();
    }
    assert_eq!((h.counts("a"), h.counts("b")), ((0, 0), (40, 0)));
}

#[test]
fn a_failed_shovel_keeps_the_messages_says_why_and_starts_again() {
    let mut h = Harness::new();
    shovel(
        &mut h,
        "s",
        &[("src-queue", text("a")), ("dest-exchange", text("x"))],
    );
    shovel(
        &mut h,
        "t",
        &between("c", "d", &[("reconnect-delay", int(0))]),
    );
    h.flush();
    h.delete_queue(A, "d", false, false).unwrap();
    h.send("a", "1");
    h.send("c", "2");
    assert_eq!(
        status(&mut h),
        "no exchange 'x' in vhost '/'; no queue 'd' in vhost '/'"
    );
    assert_eq!(
        h.warnings()[0],
        "shovel 's' in vhost '/' has stopped: no exchange 'x' in vhost '/'"
    );
    h.declare_x("x", "fanout", &[]);
    h.declare("b", &[]);
    h.bind(A, "x", to_queue("b", "")).unwrap();
    assert_eq!(h.deadline().map(|at| at.0 - START.0), Some(5000));
    pass(&mut h, 5000);
    assert_eq!([h.bodies("b"), h.bodies("c")], ["1", "2*"]);
}

#[test]
fn a_source_exchange_has_a_durable_queue_for_as_long_as_the_shovel_reads_it() {
    let mut h = Harness::new();
    let from = |key, to| {
        [
            ("src-exchange", text("amq.topic")),
            ("src-exchange-key", text(key)),
            ("dest-queue", text(to)),
        ]
    };
    shovel(&mut h, "s", &from("a.*", "b"));
    h.flush();
    h.put(message("amq.topic", "a.b", "1"));
    h.commit();
    h.restart();
    shovel(&mut h, "s", &from("a.*", "c"));
    assert_eq!(h.bodies("c"), "1");
    shovel(&mut h, "s", &from("other", "c"));
    h.flush();
    assert_eq!(
        h.shovel_queues()
            .filter(|(vhost, name)| h.queue(vhost, name).is_some())
            .count(),
        1
    );
    assert!(!h.put(message("amq.topic", "a.b", "2")));
    h.delete_parameter("/", "shovel", "s").unwrap();
    h.flush();
    h.restart();
    assert_eq!(
        Vec::from_iter(h.queues("/").map(|queue| queue.name.to_string())),
        ["b", "c"]
    );
}

#[test]
fn a_cycle_of_shovels_works_in_steps_and_its_headers_stay_small() {
    let mut h = Harness::new();
    let more = [("dest-add-forward-headers", Value::Bool(true))];
    shovel(&mut h, "there", &between("a", "b", &more));
    shovel(&mut h, "back", &between("b", "a", &more));
    h.flush();
    h.put(with(message("", "a", "1"), |it| it.delivery_mode = None));
    h.flush();
    assert_eq!(h.deadline().map(|at| at.0 - START.0), Some(1));
    for name in ["there", "back"] {
        h.delete_parameter("/", "shovel", name).unwrap();
    }
    let all = [h.peek("a"), h.peek("b")].concat();
    let hops = all[0]
        .message
        .properties
        .headers
        .as_ref()
        .unwrap()
        .get("x-shovelled");
    assert!(all.len() == 1 && matches!(hops, Some(Value::Array(hops)) if hops.len() == 100));
}

#[test]
fn a_uri_must_mean_this_server_and_an_error_shows_no_password() {
    let mut h = Harness::new();
    for (uri, expected) in [
        ("amqp://ann:secret@localhost", None),
        (
            "AMQPS://ann:secret@127.0.0.1:5671/%2f?password=secret",
            None,
        ),
        ("amqp://ann:secret@[::1]:7000", None),
        (
            "amqp://ann:secret@localhost:7001",
            Some(ErrorKind::NotImplemented),
        ),
        (
            "amqp://ann:secret@localhost.example/?password=secret",
            Some(ErrorKind::NotImplemented),
        ),
        (
            "amqp://ann:1/secret@other",
            Some(ErrorKind::PreconditionFailed),
        ),
        ("amqp://ann:secret", Some(ErrorKind::PreconditionFailed)),
        (
            "amqp://ann:secret%é@localhost",
            Some(ErrorKind::PreconditionFailed),
        ),
        (
            "http://ann:secret@localhost",
            Some(ErrorKind::PreconditionFailed),
        ),
    ] {
        let value = definition(&between(
            "a",
            "b",
            &[("dest-uri", Value::Array(vec![text("amqp://"), text(uri)]))],
        ));
        let error = h
            .put_parameter(
                "/",
                "shovel",
                "s",
                value,
                Author {
                    user: None,
                    amqp_ports: &[7000],
                },
            )
            .err();
        assert!(!format!("{error:?}").contains("secret"), "{error:?}");
        assert_eq!(error.map(|error| error.kind), expected, "{uri}");
    }
}

#[test]
fn a_shovel_has_the_rights_of_its_login_or_the_virtual_hosts_of_its_author() {
    let mut h = Harness::new();
    h.put_vhost("v", VhostSpec::default()).unwrap();
    h.put_user("ann", User::new(b"p@ss", [0; 4], Vec::new()))
        .unwrap();
    h.put_permission("/", "ann", Permission::new("", "", "").unwrap())
        .unwrap();
    h.put_user("bob", User::new(b"p@ss", [0; 4], Vec::new()))
        .unwrap();
    h.put_permission("v", "bob", Permission::new("^a$", "", "^a$").unwrap())
        .unwrap();
    h.set_topics(vec![("topic".into(), 0)]);
    let feed = (
        "src-queue-args",
        Value::Table(table(&[("x-kafka-topic", text("topic"))])),
    );
    for (uri, queue, more, expected) in [
        ("amqp://", "a", None, "running"),
        (
            "amqp://",
            "topic",
            None,
            "read access to queue 'topic' in vhost '/' refused for user 'ann'",
        ),
        (
            "amqp://",
            "fed",
            Some(feed),
            "read access to queue 'topic' in vhost '/' refused for user 'ann'",
        ),
        (
            "amqp:///v",
            "a",
            None,
            "user \"ann\" may not connect to vhost \"v\"",
        ),
        (
            "amqp://bob@/v",
            "a",
            None,
            "user \"ann\" may not connect to vhost \"v\"",
        ),
        (
            "amqp://localhost/v",
            "a",
            None,
            "user \"ann\" may not connect to vhost \"v\"",
        ),
        (
            "amqp://bob:wrong@localhost/v",
            "a",
            None,
            "the login of user 'bob' was refused",
        ),
        (
            "amqp://bob:p%40ss@localhost/v",
            "c",
            None,
            "configure access to queue 'c' in vhost 'v' refused",
        ),
        ("amqp://bob:p%40ss@localhost/v", "a", None, "running"),
    ] {
        let more = Vec::from_iter(more.into_iter().chain([("src-uri", text(uri))]));
        let value = definition(&between(queue, "b", &more));
        let author = Author {
            user: Some("ann"),
            amqp_ports: &[],
        };
        let seen = h
            .put_parameter("/", "shovel", "s", value, author)
            .map_or_else(|it| it.text, |_| status(&mut h));
        assert!(seen.contains(expected), "{uri}: {seen}");
    }
    h.delete_user("bob").unwrap();
    assert_eq!(status(&mut h), "user 'bob' is deleted");
}

#[test]
fn parameters_go_with_their_virtual_host_and_global_ones_stay() {
    let mut h = Harness::new();
    h.put_vhost("v", VhostSpec::default()).unwrap();
    h.put_parameter("", "", "g", text("1"), Author::default())
        .unwrap();
    h.put_parameter(
        "v",
        "shovel",
        "s",
        definition(&between("a", "b", &[])),
        Author::default(),
    )
    .unwrap();
    h.flush();
    h.delete_vhost("v").unwrap();
    h.put_vhost("v", VhostSpec::default()).unwrap();
    for _ in 0..2 {
        h.flush();
        assert_eq!(
            (h.parameters("v").count(), h.consumers("/").count()),
            (0, 0)
        );
        assert_eq!(h.parameter("", "", "g"), Some(&text("1")));
        h.restart();
    }
}

#[test]
fn a_stop_before_the_confirms_makes_no_duplicates_and_a_crash_after_it_loses_nothing() {
    let stops: [fn(&mut Harness, &str); 3] = [
        |h, _| h.delete_parameter("/", "shovel", "s").unwrap(),
        |h, _| h.restart_shovel("/", "s").unwrap(),
        |h, to| shovel(h, "s", &between("a", to, &[("src-prefetch-count", int(2))])),
    ];
    for (stop, to) in stops
        .into_iter()
        .flat_map(|stop| [(stop, "a"), (stop, "b")])
    {
        for commits_before_crash in [Some(0), Some(1), Some(2), None] {
            let mut h = Harness::new();
            h.declare("a", &[]);
            h.declare("b", &[]);
            h.send("a", "1 2 3 4 5");
            h.flush();
            shovel(
                &mut h,
                "s",
                &between("a", to, &[("src-prefetch-count", int(3))]),
            );
            h.outputs();
            assert_eq!(
                h.queue("/", to).unwrap().counters.published,
                if to == "a" { 8 } else { 3 }
            );
            stop(&mut h, to);
            for _ in 0..commits_before_crash.unwrap_or(3) {
                h.outputs();
                h.commit();
            }
            if commits_before_crash.is_some() {
                h.restart();
            }
            let _ = h.delete_parameter("/", "shovel", "s");
            let all = format!("{} {}", h.bodies("a"), h.bodies("b")).replace('*', "");
            let mut all = Vec::from_iter(all.split_whitespace());
            all.sort_unstable();
            if commits_before_crash.is_some() {
                all.dedup();
            }
            assert_eq!((all.join(" "), h.counts("a").1), ("1 2 3 4 5".into(), 0));
        }
    }
}

#[test]
fn what_a_stream_refuses_after_the_stop_goes_back_to_the_source() {
    let mut h = Harness::new();
    h.declare("a", &[]);
    h.set_topics(vec![("topic".into(), 0)]);
    h.send("a", "1 2");
    shovel(&mut h, "s", &between("a", "topic", &[]));
    h.flush();
    h.delete_parameter("/", "shovel", "s").unwrap();
    h.flush();
    assert_eq!(h.counts("a"), (0, 2));
    let mut results = vec![Err("refused".into()), Ok(true)];
    while let Some(request) = h.pop_topic_request() {
        if let TopicRequest::Append { id, .. } = request {
            h.topic_done(id, results.pop().unwrap());
        }
    }
    assert_eq!((h.bodies("a"), h.counts("a")), ("2*".into(), (1, 0)));
}

#[test]
fn a_shovel_without_a_route_warns_once() {
    let mut h = Harness::new();
    for (name, mode) in [("s", "on-confirm"), ("t", "on-publish")] {
        let to = [
            ("dest-exchange", text("amq.direct")),
            ("dest-exchange-key", text("typo")),
        ];
        shovel(
            &mut h,
            name,
            &[
                &to[..],
                &[("src-queue", text(name)), ("ack-mode", text(mode))],
            ]
            .concat(),
        );
        for _ in 0..2 {
            h.flush();
            h.send(name, "1 2");
            h.flush();
            h.restart_shovel("/", name).unwrap();
        }
    }
    let why = "drops messages, because exchange 'amq.direct' in vhost '/' has no route for the key 'typo'.";
    assert_eq!(
        h.warnings(),
        ["s", "t"].map(|name| format!("shovel '{name}' in vhost '/' {why}"))
    );
}
