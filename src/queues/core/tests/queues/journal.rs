//! The records, paging, trimming, transactions and a full disk.

use bytes::Bytes;
use tabmq_queues::*;

use crate::harness::*;

fn kib(n: usize) -> String {
    format!("{n:01024}")
}

fn numbers(deliveries: &[Delivery]) -> Vec<usize> {
    deliveries
        .iter()
        .map(|it| {
            std::str::from_utf8(&it.message.body)
                .unwrap()
                .parse()
                .unwrap()
        })
        .collect()
}

/// The queue `q` with so many committed messages of 1 KiB.
fn backlog(cache_bytes: usize, arguments: Arguments, count: usize) -> Harness {
    let mut h = Harness::with_cache(cache_bytes);
    h.declare("q", arguments);
    for n in 0..count {
        h.send("q", &kib(n));
        if n % 50 == 49 {
            h.flush();
        }
    }
    h.flush();
    h
}

#[test]
fn the_records_are_those_of_format_1_except_for_the_version() {
    let mut h = Harness::new();
    h.declare("q", &[]);
    h.bind(A, "amq.topic", to_queue("q", "k")).unwrap();
    h.put(with(message("amq.topic", "k", "hi"), |it| {
        it.expiration = Some("5".into())
    }));
    h.flush();
    let hex = |bytes: &Bytes| {
        bytes
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect::<String>()
    };
    let lines = h
        .log
        .records
        .values()
        .map(|it| format!("{} {}", hex(&it.key), hex(it.value.as_ref().unwrap())));
    let expected = include_str!("format-1.txt").replace("\n09 01\n", "\n09 03\n");
    assert_eq!(Vec::from_iter(lines).join("\n"), expected.trim_end());
}

#[test]
fn a_journal_of_format_1_gets_the_newest_version_before_any_other_record() {
    let bytes = |hex: &str| -> Bytes {
        (0..hex.len())
            .step_by(2)
            .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap())
            .collect()
    };
    let lines = include_str!("format-1.txt")
        .lines()
        .map(|line| line.split_once(' ').unwrap());
    let mut log = Log::default();
    log.append(
        lines
            .map(|(key, value)| Record {
                key: bytes(key),
                value: Some(bytes(value)),
            })
            .collect(),
    );
    let end = log.end;
    let mut h = Harness::load(log, START, 1 << 20);
    h.maintain();
    h.flush();
    let Record { key, value } = &h.log.records[&end];
    assert_eq!((key, value), (&bytes("09"), &Some(bytes("03"))));
    h.restart();
    assert_eq!(h.bodies("q"), "hi*");
}

#[test]
fn a_newer_or_damaged_record_is_refused_and_none_panics() {
    let mut h = backlog(1 << 20, &[("x-max-length", int(5))], 1);
    h.declare_x("x", "topic", &[]);
    h.bind(A, "x", to_queue("q", "k")).unwrap();
    h.put_policy(
        "/",
        "p",
        Policy::new("q", "all", 0, table(&[("expires", int(9))])).unwrap(),
    )
    .unwrap();
    h.declare_x("ring", "x-consistent-hash", &[]);
    h.bind(A, "ring", to_queue("q", "1")).unwrap();
    h.put_parameter("/", "other", "p", int(1), Author::default())
        .unwrap();
    h.put_topic_permission("/", "guest", "x", "^a", "^b")
        .unwrap();
    h.flush();
    let load = |changed: i64, record: Record| {
        let mut queues = Queues::new(
            START,
            Options {
                seed: 0,
                cache_bytes: 1 << 20,
            },
        );
        for (offset, old) in &h.log.records {
            queues.load(
                *offset,
                if *offset == changed {
                    record.clone()
                } else {
                    old.clone()
                },
            )?;
        }
        queues.loaded(START)
    };
    for (&offset, Record { key, value }) in &h.log.records {
        let value = value.clone().unwrap();
        let changed = |bytes: &Bytes, at: usize, byte: u8| {
            Bytes::from([&bytes[..at], &[byte], &bytes[at + 1..]].concat())
        };
        let refusal = |key, value| {
            load(
                offset,
                Record {
                    key,
                    value: Some(value),
                },
            )
            .unwrap_err()
            .0
        };
        assert!(refusal(key.clone(), changed(&value, 0, 5)).contains("the format version 5"));
        assert!(refusal(changed(key, 0, 99), value.clone()).contains("the kind 99"));
        for at in 0..value.len().min(60) {
            assert!(refusal(key.clone(), value.slice(..at)).contains("damaged"));
            let _ = load(
                offset,
                Record {
                    key: key.clone(),
                    value: Some(changed(&value, at, 0xff)),
                },
            );
        }
        for at in 1..key.len() {
            assert!(refusal(key.slice(..at), value.clone()).contains("damaged"));
            let _ = load(
                offset,
                Record {
                    key: changed(key, at, 0xff),
                    value: Some(value.clone()),
                },
            );
        }
    }
}

#[test]
fn a_deleted_guest_does_not_come_back() {
    let mut h = Harness::new();
    h.delete_user("guest").unwrap();
    h.delete_vhost("/").unwrap();
    h.flush();
    h.log.compact();
    let mut queues = Queues::new(
        START,
        Options {
            seed: 0,
            cache_bytes: 0,
        },
    );
    h.log
        .records
        .iter()
        .for_each(|(offset, record)| queues.load(*offset, record.clone()).unwrap());
    queues.loaded(START).unwrap();
    assert_eq!((queues.users().count(), queues.vhosts().count()), (0, 0));
}

#[test]
fn a_small_message_does_not_keep_the_buffer_that_it_came_in() {
    let mut h = Harness::new();
    let input = Bytes::from(vec![b'q'; 1 << 16]);
    let arguments = Table(vec![(input.slice(..1), Value::Text(input.slice(..1)))]);
    h.declare_queue(
        A,
        "q",
        Some(QueueSpec {
            arguments: arguments.clone(),
            ..durable(&[])
        }),
    )
    .unwrap();
    h.bind(
        A,
        "amq.topic",
        Binding {
            key: input.slice(..1),
            arguments: arguments.clone(),
            ..to_queue("q", "")
        },
    )
    .unwrap();
    h.consume(
        A,
        "q",
        ConsumerSpec {
            tag: input.slice(..1),
            arguments: arguments.clone(),
            ..no_ack()
        },
    )
    .unwrap();
    let properties = Properties {
        headers: Some(arguments),
        ..Properties::default()
    };
    h.put(Message {
        routing_key: input.slice(..1),
        body: input.slice(..9),
        properties,
        ..Message::default()
    });
    assert!(input.is_unique() && h.counts("q") == (1, 0));
}

#[test]
fn a_backlog_beyond_the_cache_is_read_again_in_order_with_few_fetches() {
    for restarts in [false, true] {
        let mut h = backlog(512 << 10, &[], 3000);
        if restarts {
            h.restart();
        }
        assert!(
            h.cached_bytes() <= 512 << 10
                && h.ready_messages("/", "q").any(|it| it.message.is_none())
        );
        h.subscribe(A, "q", prefetch(10));
        let mut seen = Vec::new();
        while let held @ [_, ..] = &h.deliveries()[..] {
            seen.extend(numbers(held));
            h.end(A, held, Outcome::Ack);
            h.trim();
        }
        assert_eq!(seen, Vec::from_iter(0..3000));
        assert!(
            h.fetches < 30 && h.cached_bytes() == 0,
            "{} fetches",
            h.fetches
        );
    }
}

#[test]
fn a_reader_of_the_journals_start_does_not_starve_one_of_its_end() {
    let mut h = backlog(0, &[], 3000);
    h.declare("late", &[]);
    h.send("late", "late");
    h.flush();
    h.subscribe(A, "q", no_ack());
    h.subscribe(B, "late", no_ack());
    let position = h
        .flush()
        .iter()
        .position(|output| matches!(output, Output::Delivery(B, _)));
    assert!(position.unwrap() < 600);
}

#[test]
fn a_browse_shows_a_message_that_is_purged_while_it_is_read() {
    let mut h = backlog(0, &[], 10);
    assert_eq!(h.browse(A, "q", 3, 2), Ok(2));
    h.purge(B, "q").unwrap();
    while h.commit() {}
    h.log.compact();
    h.trim();
    assert_eq!(numbers(&h.deliveries()), [3, 4]);
}

#[test]
fn a_message_that_the_journal_has_lost_holds_nobody_up() {
    let mut h = backlog(0, &[], 4);
    let contents = Vec::from_iter(
        h.log
            .records
            .iter()
            .filter(|(_, it)| it.key[0] == 16)
            .map(|(at, _)| *at),
    );
    contents[..3]
        .iter()
        .for_each(|offset| drop(h.log.records.remove(offset)));
    assert_eq!(
        h.take("q").extra_headers,
        table(&[("x-tabmq-lost", Value::Bool(true))])
    );
    h.subscribe(B, "q", prefetch(1));
    assert_eq!(numbers(&h.deliveries()), [3]);
    assert_eq!(h.drops(), ["q Lost"; 2]);
    h.restart();
    assert_eq!(
        h.drops(),
        ["q Lost"],
        "the one that the get has not acknowledged"
    );
}

#[test]
fn a_large_body_is_whole_or_gone_after_a_crash_between_its_batches() {
    let large: String = (0..3000).map(kib).collect();
    for batches in 0.. {
        let mut h = backlog(0, &[], 0);
        let definitions = h.log.records.len();
        h.publish(A, message("", "q", &large), Some(1)).unwrap();
        (0..batches).for_each(|_| assert!(h.commit()));
        let is_confirmed = show(&h.outputs()) == "ack1";
        h.restart();
        if is_confirmed {
            assert!(batches > 3 && h.take("q").message.body == large);
            return;
        }
        assert_eq!(h.bodies("q"), "");
        h.log.compact();
        assert_eq!(h.log.records.len(), definitions);
    }
}

#[test]
fn a_large_body_that_leaves_the_cache_between_its_batches_is_delivered() {
    let large: String = (0..3000).map(kib).collect();
    for batches in 0..7 {
        let mut h = backlog(0, &[], 0);
        h.publish(A, message("", "q", &large), None).unwrap();
        (0..batches).for_each(|_| _ = h.commit());
        h.subscribe(B, "q", prefetch(1));
        let delivered = h.deliveries();
        assert!(
            delivered.len() == 1 && delivered[0].message.body == large,
            "after {batches} batches"
        );
    }
}

#[test]
fn a_transaction_larger_than_a_batch_is_all_or_nothing() {
    for batches in 0.. {
        let mut h = backlog(1 << 20, &[], 1);
        let held = h.take("q").id.unwrap();
        h.atomically(|queues| {
            queues.settle(A, &[held], Outcome::Ack);
            (1..=3000).for_each(|n| drop(queues.publish(A, message("", "q", &kib(n)), None)));
        });
        h.barrier(A, true);
        (0..batches).for_each(|_| assert!(h.commit()));
        let is_confirmed = show(&h.outputs()) == "barrier";
        h.trim();
        h.restart();
        assert_eq!(h.counts("q").0, if is_confirmed { 3000 } else { 1 });
        if is_confirmed {
            return assert!(batches > 3);
        }
    }
}

#[test]
fn stuck_messages_and_old_definitions_do_not_keep_the_journal_from_being_trimmed() {
    for cache_bytes in [0, 1 << 20] {
        let mut h = backlog(cache_bytes, &[], 3);
        h.take("q");
        h.declare("busy", &[]);
        h.subscribe(B, "busy", no_ack());
        for n in 0..2000 {
            h.send("busy", &kib(n));
            h.flush();
            h.trim();
            assert!(h.log.bytes() < 300 << 10);
        }
        h.restart();
        assert_eq!(numbers(&h.peek("q")), [0, 1, 2]);
    }
}

#[test]
fn a_backlog_in_many_queues_is_not_written_again() {
    let mut h = Harness::new();
    for name in (0..300).map(|n| n.to_string()) {
        h.declare(&name, &[]);
        h.bind(A, "amq.fanout", to_queue(&name, "")).unwrap();
    }
    for _ in 0..100 {
        h.put(message("amq.fanout", "", "m"));
        h.flush();
    }
    assert_eq!(
        h.log
            .records
            .values()
            .filter(|record| record.key[0] == 16)
            .count(),
        100
    );
}

#[test]
fn consumers_can_free_a_full_disk() {
    let mut h = backlog(0, &[("x-max-priority", int(1))], 1000);
    h.publish(
        A,
        with(message("", "q", "1000"), |it| it.priority = Some(1)),
        Some(1),
    )
    .unwrap();
    h.subscribe(B, "q", prefetch(1));
    h.set_disk_full(true);
    let mut seen = Vec::new();
    while let held @ [_, ..] = &deliveries(h.outputs())[..] {
        seen.extend(numbers(held));
        h.end(B, held, Outcome::Ack);
    }
    assert_eq!(seen, Vec::from_iter(0..1000));
    h.trim();
    assert!(h.log.bytes() < 120 << 10);
    let left = numbers(&Harness::load(h.log.clone(), h.now(), 0).peek("q"));
    assert_eq!(left, Vec::from_iter(1000 - left.len()..1000));
    h.set_disk_full(false);
    assert_eq!(h.seen(), "ack1 B:1000*");
}

#[test]
fn a_full_disk_keeps_a_message_until_its_dead_letter_is_committed() {
    let mut h = backlog(0, &dead_to("dead", &[]), 200);
    h.declare("dead", &[]);
    let first = h.take("q");
    h.set_disk_full(true);
    h.end(A, &[first], Outcome::Reject);
    h.purge(A, "q").unwrap();
    h.outputs();
    h.trim();
    h.restart();
    assert_eq!(numbers(&h.peek("q"))[0], 0);
}

#[test]
fn a_policy_of_format_1_does_not_override_the_overflow_until_it_is_deleted() {
    let policy = |overflow| {
        Policy::new(
            "",
            "queues",
            0,
            table(&[("max-length", int(1)), ("overflow", text(overflow))]),
        )
        .unwrap()
    };
    let mut h = Harness::new();
    h.declare(
        "q",
        &[
            ("x-queue-type", text("quorum")),
            ("x-overflow", text("reject-publish")),
        ],
    );
    h.send("q", "a b c");
    h.store_policy("/", "p", policy("drop-head")).unwrap();
    h.flush();
    h.log.append(vec![Record {
        key: vec![9].into(),
        value: Some(vec![1].into()),
    }]);
    for _ in 0..2 {
        h.restart();
        h.flush();
        assert_eq!(h.counts("q"), (3, 0));
    }
    h.delete_policy("/", "p").unwrap();
    h.put_policy("/", "p", policy("drop-head")).unwrap();
    h.flush();
    assert_eq!(h.counts("q"), (1, 0));
}
