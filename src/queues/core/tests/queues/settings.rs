//! Each setting in the AMQP table of docs/reference/settings.md has its effect or its warning.
//! A unit test compares that table with the code's.

use tabmq_queues::policy::Target;
use tabmq_queues::*;

use crate::harness::*;

/// Reads `name=value name=value`.
pub fn settings(list: &str) -> Vec<(&str, Value)> {
    let value = |word: &str| {
        word.parse()
            .map(int)
            .or(word.parse().map(Value::Bool))
            .unwrap_or(text(word))
    };
    list.split(' ')
        .filter_map(|pair| pair.split_once('='))
        .map(|(name, word)| (name, value(word)))
        .collect()
}

/// A policy for the name `work`.
pub fn policy(priority: i64, definition: &str) -> Policy {
    Policy::new("^work$", "all", priority, table(&settings(definition))).unwrap()
}

/// Runs one program with these settings, and returns all that it saw, and the warnings. A setting's
/// prefix says where it goes: `x-` or `queue:` to the queue, `exchange:`, `binding:`, `consumer:`
/// to the second consumer, and none to a policy.
fn run(list: &str) -> (String, String) {
    let list = format!(" {list}").replace(" x-", " queue:x-");
    let all = settings(&list);
    let of = |prefix| {
        Vec::from_iter(
            all.iter()
                .filter_map(|(name, it)| Some((name.strip_prefix::<&str>(prefix)?, it.clone()))),
        )
    };
    let mut h = Harness::new();
    let mut seen = String::new();
    let keys = Vec::from_iter(list.split_whitespace().filter(|pair| !pair.contains(':')));
    if !keys.is_empty() {
        h.put_policy("/", "p", policy(0, &keys.join(" "))).unwrap();
    }
    h.declare("work", &of("queue:"));
    h.declare("other", &[]);
    h.declare_x(
        "work",
        of("kind:").first().map_or("direct", |(kind, _)| kind),
        &of("exchange:"),
    );
    h.bind(
        A,
        "work",
        Binding {
            arguments: table(&of("binding:")),
            ..to_queue("other", "1")
        },
    )
    .unwrap();
    h.bind(A, "amq.fanout", to_queue("other", "")).unwrap();
    h.put(message("work", "stray", "stray"));
    let messages = [
        with_headers(
            message("", "work", "a"),
            &settings("x-stream-filter-value=eu"),
        ),
        with_headers(
            message("", "work", "b"),
            &settings("x-stream-filter-value=us"),
        ),
        with(message("", "work", "c"), |it| it.priority = Some(3)),
    ];
    let spec = ConsumerSpec {
        arguments: table(&of("consumer:")),
        exclusive: !of("flag:").is_empty(),
        ..prefetch(9)
    };
    messages.iter().for_each(|it| _ = h.put(it.clone()));
    h.wait(10);
    let Some(is_stream) = h.queue("/", "work").map(|queue| queue.topic.is_some()) else {
        return ("deleted".into(), h.warnings().concat());
    };
    if is_stream {
        let consumer = h.subscribe(B, "work", spec);
        (0..)
            .zip(messages)
            .for_each(|(at, it)| h.topic_record(ReaderId(consumer.0), 0, at, it));
    } else {
        seen += &format!("ready({}) ", h.bodies("work"));
        for outcome in [Outcome::Reject, Outcome::Requeue] {
            h.get(A, "work", false).ok();
            let taken = h.deliveries();
            h.end(A, &taken, outcome);
        }
        seen += &format!("left({}) ", h.bodies("work"));
        h.purge(A, "work").unwrap();
        h.subscribe(A2, "work", prefetch(9));
        match h.consume(B, "work", spec) {
            Ok(consumer) => h.start(consumer),
            Err(error) => seen += &error.text,
        }
        h.send("work", "d e");
    }
    seen += &format!(
        "consumed({}) other({}) held({}) ",
        h.seen(),
        h.bodies("other"),
        h.held_dead_letters("/", "work").0
    );
    h.wait(1000);
    seen += &h.seen();
    if !of("kind:").is_empty() {
        seen += &format!("late({})", bind_late(&mut h));
    }
    while let Some(request) = h.pop_topic_request() {
        if matches!(
            request,
            TopicRequest::Create { .. } | TopicRequest::Open { .. }
        ) {
            seen += &format!("{request:?}").replace('"', "");
        }
    }
    (seen, h.warnings().concat())
}

/// What a queue gets that is bound to the exchange now, of eight messages that differ only in a
/// header and in their id.
fn bind_late(h: &mut Harness) -> String {
    h.put(message("work", "", "early"));
    h.declare("late", &[]);
    h.bind(A, "work", to_queue("late", "1")).unwrap();
    let replayed = h.purge(A, "late").unwrap();
    for id in ["a", "b", "c", "d", "e", "f", "g", "h"] {
        h.put(with(
            with_headers(message("work", "", ""), &[("id", text(id))]),
            |it| it.message_id = Some(id.into()),
        ));
    }
    format!(
        "{replayed} replayed, {}",
        if (1..8).contains(&h.counts("late").0) {
            "some"
        } else {
            "all or none"
        }
    )
}

const QUORUM: &str = "x-queue-type=quorum";
const STREAM: &str = "x-queue-type=stream";

/// A setting, the others that it needs, and what the program sees only with it. A policy key uses
/// its argument's row.
const EFFECTS: &[(&str, &str, &str)] = &[
    (STREAM, "", "Create"),
    ("x-expires=5", "", "deleted"),
    ("x-message-ttl=5", "", "ready()"),
    ("x-max-length=2", "", "ready(b c)"),
    ("x-max-length-bytes=1", "", "ready(c)"),
    ("x-max-length-bytes=7", STREAM, "(retention.bytes, 7)"),
    ("x-overflow=reject-publish", "x-max-length=2", "ready(a b)"),
    (
        "overflow=reject-publish",
        "x-queue-type=quorum x-overflow=drop-head x-max-length=2",
        "ready(a b)",
    ),
    ("x-dead-letter-exchange=amq.fanout", "", "other(a)"),
    (
        "x-dead-letter-routing-key=other",
        "x-dead-letter-exchange=",
        "other(a)",
    ),
    (
        "x-dead-letter-strategy=at-least-once",
        "x-queue-type=quorum x-overflow=reject-publish x-dead-letter-exchange=none",
        "held(1)",
    ),
    ("x-delivery-limit=0", QUORUM, "left(c)"),
    ("x-consumer-timeout=500", "", "used: 500 ms"),
    ("x-consumer-timeout=500", STREAM, "used: 500 ms"),
    ("x-max-priority=5", "", "ready(c a b)"),
    ("x-single-active-consumer=true", "", "consumed(d e)"),
    ("x-max-age=2s", STREAM, "(retention.ms, 2000)"),
    (
        "max-age=9s",
        "x-queue-type=stream x-max-age=2s",
        "(retention.ms, 9000)",
    ),
    (
        "x-stream-max-segment-size-bytes=2000000",
        STREAM,
        "(segment.bytes, 2000000)",
    ),
    ("x-kafka-topic=t", "", "topic: t, from: First"),
    ("x-jms-selector=JMSPriority=3", "", "ready(c)"),
    ("exchange:alternate-exchange=amq.fanout", "", "other(stray)"),
    ("alternate-exchange=amq.fanout", "", "other(stray)"),
    (
        "exchange:x-delayed-type=fanout",
        "kind:x-delayed-message= exchange:x-delayed-type=direct",
        "other(stray)",
    ),
    (
        "exchange:hash-header=id",
        "kind:x-consistent-hash=",
        "some)",
    ),
    (
        "exchange:hash-property=message_id",
        "kind:x-consistent-hash=",
        "some)",
    ),
    (
        "exchange:x-recent-history-length=1",
        "kind:x-recent-history=",
        "late(1 replayed",
    ),
    ("binding:arguments=1", "kind:headers=", "other()"),
    ("consumer:x-priority=1", "", "consumed(B:d B:e)"),
    ("consumer:x-stream-offset=first", STREAM, "from: First"),
    ("consumer:x-stream-filter=eu", STREAM, "consumed(B:a)"),
    (
        "consumer:x-stream-match-unfiltered=true",
        "x-queue-type=stream consumer:x-stream-filter=eu",
        "consumed(B:a B:c)",
    ),
    ("flag:exclusive=true", "", "in exclusive use"),
];

fn name_of(setting: &str) -> &str {
    setting
        .split('=')
        .next()
        .unwrap()
        .rsplit(':')
        .next()
        .unwrap()
}

/// The settings of queues, exchanges, bindings and consumers in the docs, with or without an
/// effect. The protocols' tests have `no-local` and the arguments of JMS subscriptions.
fn documented(has_effect: bool) -> Vec<&'static str> {
    let rows = include_str!("../../../../../docs/reference/settings.md")
        .lines()
        .map(|line| Vec::from_iter(line.split('|').map(str::trim)));
    let names: Vec<_> = rows
        .filter(|row| {
            row.len() == 6 && ["queue", "exchange", "binding", "consumer"].contains(&row[1])
        })
        .filter(|row| (row[3] != "None.") == has_effect && !row[2].contains("no-local"))
        .flat_map(|row| row[2].split('`').skip(1).step_by(2))
        .collect();
    assert!(names.len() > 20);
    names
}

#[test]
fn each_setting_with_an_effect_changes_what_a_program_sees() {
    for name in documented(true) {
        let cases = EFFECTS.iter().flat_map(|&(setting, others, effect)| {
            [Some(setting), setting.strip_prefix("x-")]
                .into_iter()
                .flatten()
                .map(move |it| (it, others, effect))
        });
        let cases = Vec::from_iter(cases.filter(|(setting, ..)| name_of(setting) == name));
        assert!(!cases.is_empty(), "{name} has no test");
        for (setting, others, effect) in cases {
            let (seen, warnings) = run(&format!("{setting} {others}"));
            assert!(
                seen.contains(effect) && !warnings.contains("ignored"),
                "{setting}: {seen} {warnings}"
            );
            assert!(
                !run(others).0.contains(effect),
                "{setting} is not needed for {effect}"
            );
        }
    }
}

#[test]
fn each_setting_without_an_effect_warns_once_and_again_after_loading() {
    for name in documented(false) {
        let mut h = Harness::new();
        for kind in ["classic", "quorum", "stream"] {
            for value in ["1", "lazy", "balanced"] {
                let setting = format!("{name}={value}");
                let own = format!("{kind}-{value}");
                if name.starts_with("x-") {
                    // Only some of the types and values are valid.
                    h.declare_queue(
                        A,
                        &own,
                        Some(durable(&settings(&format!(
                            "x-queue-type={kind} {setting}"
                        )))),
                    )
                    .ok();
                } else {
                    h.put_policy("/", &own, policy(0, &setting)).unwrap();
                }
            }
        }
        for _ in 0..2 {
            let [warning] = h.warnings() else {
                panic!("{name}: {:?}", h.warnings())
            };
            assert!(
                warning.starts_with(&format!("ignored '{name}' of"))
                    && !warning.contains("not know"),
                "{warning}"
            );
            h.flush();
            h.restart();
        }
    }
}

#[test]
fn a_setting_that_is_unknown_or_cannot_work_here_warns() {
    for (setting, others, why) in [
        ("x-mesage-ttl=1", "", "does not know"),
        ("queue:message-ttl=1", "", "does not know"),
        ("exchange:x-alternate-exchange=a", "", "does not know"),
        ("consumer:x-cancel-on-ha-failover=true", "", "does not know"),
        ("ha-other=1", "", "does not know"),
        ("x-overflow=reject-publish-dlx", QUORUM, "drop-head"),
        (
            "x-dead-letter-strategy=at-least-once",
            "x-queue-type=quorum x-dead-letter-exchange=x",
            "needs",
        ),
        (
            "dead-letter-strategy=at-least-once",
            "x-queue-type=quorum x-overflow=reject-publish",
            "needs",
        ),
        ("dead-letter-routing-key=k", "", "needs"),
        ("x-delivery-limit=many", QUORUM, "integer"),
        ("x-consumer-timeout=-1", "", "integer"),
        ("x-jms-selector=1", "", "string"),
        ("stream-max-segment-size-bytes=5", STREAM, "1 MiB"),
        ("exchange:x-delayed-type=topic", "", "needs"),
        ("exchange:hash-header=id", "kind:x-random=", "needs"),
        ("exchange:x-recent-history-length=1", "", "needs"),
        ("binding:arguments=1", "", "`headers`"),
        (
            "consumer:x-priority=1",
            "x-single-active-consumer=true",
            "oldest",
        ),
        ("consumer:x-stream-filter=1", STREAM, "string"),
        ("consumer:x-stream-match-unfiltered=yes", STREAM, "boolean"),
        ("flag:exclusive=true", QUORUM, "classic"),
    ] {
        let (_, warning) = run(&format!("{setting} {others}"));
        assert!(
            warning.starts_with(&format!("ignored '{}' of", name_of(setting)))
                && warning.contains(why),
            "{setting}: {warning}"
        );
    }
}

#[test]
fn a_setting_that_comes_too_late_warns() {
    let mut h = Harness::new();
    h.declare("work", &settings("x-queue-type=stream x-max-age=1h"));
    crate::streams::answer(&mut h, "create work", Ok(false));
    h.put_policy("/", "p", policy(0, "max-length-bytes=5"))
        .unwrap();
    h.declare("q", &[]);
    h.declare("q", &settings("x-queue-type=classic x-consumer-timeout=5"));
    h.put_policy(
        "/",
        "x",
        Policy::new("", "exchanges", 0, table(&settings("expires=5"))).unwrap(),
    )
    .unwrap();
    let names = Vec::from_iter(h.warnings().iter().filter_map(|it| it.split('\'').nth(1)));
    assert_eq!(
        names,
        [
            "x-max-age",
            "max-length-bytes",
            "x-consumer-timeout",
            "expires"
        ]
    );
}

#[test]
fn a_flood_of_unknown_arguments_is_cut_off_and_hides_no_other_warning() {
    let mut h = Harness::new();
    (0..300).for_each(|n| h.declare(&format!("q{n}"), &[(&format!("x-\x1b{n}"), int(1))]));
    h.declare("q", &settings("x-queue-mode=lazy"));
    let [first, .., cut, last] = h.warnings() else {
        panic!()
    };
    assert!(
        !first.contains('\x1b') && cut.contains("more than 100") && last.contains("x-queue-mode")
    );
    assert_eq!(h.warnings().len(), 102);
}

#[test]
fn each_policy_key_applies_to_the_queue_types_that_rabbitmq_has_answered() {
    let answers = include_str!("../../../../../tests/clients/rabbitmq/answers.txt");
    let lines = answers
        .lines()
        .skip_while(|line| !line.ends_with("that take each policy key"))
        .skip(1);
    let lines = Vec::from_iter(lines.map_while(|line| line.split_once(": 201 ")));
    assert!(lines.len() > 20);
    for (key, expected) in lines {
        let values = [int(5), text("7D"), text("drop-head"), text("at-most-once")];
        let high = values
            .into_iter()
            .find_map(|it| Policy::new("", "all", 1, table(&[(key, it)])).ok())
            .unwrap();
        let policies = [
            (Name::from("takes"), high),
            ("skips".into(), policy(0, "max-length-bytes=9")),
        ];
        let chosen = [Target::Classic, Target::Quorum, Target::Stream].map(|target| {
            let (name, _) =
                Policy::choose(policies.iter().map(|(name, it)| (name, it)), target, "work")
                    .unwrap();
            format!("{target:?} {name}").to_lowercase()
        });
        assert_eq!(chosen.join(", "), expected, "{key}");
    }
    let (seen, warning) = run("max-length=2 max-age=7D");
    assert!(
        seen.contains("ready(a b c)")
            && warning.ends_with("a classic queue does not support 'max-age'.")
    );
}
