//! Reading a journal for a migration.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::*;

use crate::harness::{Harness, START};

/// The body and the deadline of each message of a queue.
fn exported(harness: &mut Harness, queue: &str) -> Vec<(String, Option<Instant>)> {
    harness.flush();
    let mut export = Export::default();
    harness
        .log
        .records
        .values()
        .for_each(|record| export.load(record.clone()).unwrap());
    assert_eq!(export.loaded().unwrap(), [""; 0]);
    let file = Bytes::from(export.take_unwritten());
    let mut read = |at: u64, length: usize| file.slice(at as usize..at as usize + length);
    let queue = export.queue_id("/", queue).unwrap();
    let mut from = MessageId(0);
    let mut all = Vec::new();
    loop {
        let messages = export.messages(queue, from, &mut read).unwrap();
        let Some(last) = messages.last() else {
            return all;
        };
        from = MessageId(last.id.0 + 1);
        all.extend(messages.iter().map(|it| {
            (
                String::from_utf8_lossy(&it.message.body).into(),
                it.deadline,
            )
        }));
    }
}

#[test]
fn an_export_has_unacked_messages_beyond_the_length_limit_with_their_deadlines() {
    let mut harness = Harness::new();
    harness.declare(
        "work",
        &[
            ("x-max-length", Value::I32(2)),
            ("x-message-ttl", Value::I32(1000)),
        ],
    );
    harness.send("work", "a b");
    harness.take("work");
    harness.send("work", "c");
    let deadline = Some(START + Duration::from_millis(1000));
    assert_eq!(
        exported(&mut harness, "work"),
        ["a", "b", "c"].map(|body| (body.to_owned(), deadline))
    );
}

#[test]
fn a_dead_letter_without_a_route_is_exported_as_expired() {
    let mut harness = Harness::new();
    let arguments = [
        ("x-queue-type", "quorum"),
        ("x-dead-letter-exchange", "missing"),
        ("x-dead-letter-strategy", "at-least-once"),
        ("x-overflow", "reject-publish"),
    ];
    harness.declare(
        "work",
        &arguments.map(|(name, value)| (name, Value::text(value))),
    );
    harness.send("work", "a b");
    harness.reject("work");
    assert_eq!(
        exported(&mut harness, "work"),
        [("a".into(), Some(Instant(0))), ("b".into(), None)]
    );
}
