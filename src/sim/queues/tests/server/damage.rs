//! A damaged or foreign record in the journal costs at most its own batch.

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, Offset, TopicPartition};
use tabmq_client::ProducerRecord;
use tabmq_protocol::batch::batches;
use tabmq_queue_server::{JOURNAL_TOPIC, State};
use tabmq_queue_sim::Harness;

use crate::support::*;

const BROKER: BrokerId = BrokerId(1);
const COUNT: u64 = 20;

/// A server whose queue `q` has its messages in four batches, in a closed segment of the journal.
fn with_messages(cache_bytes: usize) -> Harness {
    let mut h = Harness::without_server(1, 1, &[]);
    h.host.cache_bytes = cache_bytes;
    h.host.latency_spread = Duration::ZERO;
    h.start_server();
    h.run_for(2 * SECOND);
    let socket = publisher(&mut h);
    h.run_for(2 * SECOND);
    for first in (0..COUNT).step_by(5) {
        h.run_for(SECOND / 10);
        publish(&mut h, socket, first..first + 5, 100);
        assert!(h.confirmed(socket, first + 5));
    }

    configure_journal(&mut h, &[("segment.ms", "1000")]);
    h.run_for(2 * SECOND);
    h.restart_server();
    h
}

/// The offsets of each batch that has a record whose key `is_wanted`.
fn batches_with(h: &Harness, is_wanted: impl Fn(&[u8]) -> bool) -> Vec<Range<i64>> {
    let log = h
        .world
        .broker(BROKER)
        .unwrap()
        .replicas()
        .log(&TopicPartition::new(JOURNAL_TOPIC, 0))
        .unwrap();
    let storage = h.world.storage(BROKER).unwrap();
    let bytes =
        tabmq_sim::invariants::read(log, storage, log.log_start_offset(), log.log_end_offset());

    let records = h.records(JOURNAL_TOPIC, 0);
    let all = batches(&bytes)
        .flatten()
        .map(|(header, _)| header.base_offset.0..header.next_offset().0);
    all.filter(|batch| {
        records
            .iter()
            .any(|it| batch.contains(&it.offset.0) && is_wanted(it.key.as_ref().unwrap()))
    })
    .collect()
}

/// Flips a bit in each of these batches, and returns the messages outside them.
fn damage(h: &mut Harness, batches: &[Range<i64>]) -> Vec<u64> {
    let contents = h
        .records(JOURNAL_TOPIC, 0)
        .into_iter()
        .filter(|it| it.key.as_ref().unwrap()[0] == 16);
    let kept = contents
        .zip(0..)
        .filter(|(it, _)| !batches.iter().any(|batch| batch.contains(&it.offset.0)));
    let log = h
        .world
        .broker(BROKER)
        .unwrap()
        .replicas()
        .log(&TopicPartition::new(JOURNAL_TOPIC, 0))
        .unwrap()
        .id();

    h.world.crash(BROKER);
    for batch in batches {
        assert!(h.world.storage_mut(BROKER).unwrap().corrupt_chunk(
            log,
            Offset(batch.start),
            |bytes| bytes[70] ^= 1
        ));
    }
    h.world.start(BROKER);
    kept.map(|(_, number)| number).collect()
}

/// The offsets for which the newest server has reported damage of this kind.
fn reported(h: &Harness, kind: &str) -> Vec<i64> {
    let all = h
        .host
        .server(h.host.newest())
        .unwrap()
        .clone()
        .take_damage();
    all.into_iter()
        .filter(|it| it.kind == kind)
        .flat_map(|it| it.from..it.to)
        .collect()
}

#[test]
fn any_one_or_two_damaged_batches_cost_only_their_messages() {
    let h = with_messages(1 << 20);
    let all = batches_with(&h, |key| key[0] != 0xff);
    assert!(all.len() >= 6);
    for (first, second) in
        (0..all.len()).flat_map(|first| (first..all.len()).map(move |second| (first, second)))
    {
        let mut h = h.clone();
        let mut batches = vec![all[first].clone(), all[second].clone()];
        batches.dedup();
        h.kill_server();
        let kept = damage(&mut h, &batches);
        h.patience = 8 * SECOND;
        h.start_server();
        assert_eq!(
            reported(&h, "unreadable"),
            Vec::from_iter(batches.iter().cloned().flatten())
        );
        assert!(
            batches.len() > 1 || reported(&h, "definitions").is_empty(),
            "each definition has a copy"
        );
        h.run_for(SECOND / 10);
        h.restart_server();
        assert_eq!(drain(&mut h), kept, "{batches:?}");
    }
}

#[test]
fn messages_outlive_the_loss_of_all_definitions() {
    let mut h = with_messages(1 << 20);
    h.kill_server();
    let batches = batches_with(&h, |key| key[0] < 16);
    damage(&mut h, &batches);
    h.start_server();
    assert!(!reported(&h, "definitions").is_empty());
    assert_eq!(drain(&mut h), all(0..COUNT));
}

#[test]
fn damage_under_a_running_server_holds_up_no_consumer() {
    let mut h = with_messages(0);
    let batches = &batches_with(&h, |key| key[0] == 16)[1..2];
    let kept = damage(&mut h, batches);
    assert_eq!(work_off(&mut h, kept.len() as u64), kept);
    assert_eq!(
        reported(&h, "unreadable"),
        Vec::from_iter(batches[0].clone())
    );
    assert_eq!(
        h.events.len() + kept.len(),
        COUNT as usize,
        "each is dropped as lost"
    );
}

fn produce(h: &mut Harness, key: &[u8], value: &[u8]) {
    let [key, value] = [key, value].map(|bytes| Some(Bytes::copy_from_slice(bytes)));
    h.produce(
        JOURNAL_TOPIC,
        vec![ProducerRecord {
            key,
            value,
            ..Default::default()
        }],
    )
    .unwrap();
}

#[test]
fn records_of_another_program_are_reported_and_ignored() {
    let mut h = with_messages(1 << 20);
    let from = journal_log(&h).0.end;
    let mut keys = Vec::from_iter(
        h.records(JOURNAL_TOPIC, 0)
            .into_iter()
            .filter_map(|it| it.key),
    );
    keys.extend(["who", "", "\x06q", "\tab", "\n"].map(Bytes::from));
    keys.iter()
        .for_each(|key| produce(&mut h, key, b"something else"));
    h.run_for(6 * SECOND);
    for _ in 0..2 {
        assert_eq!(
            reported(&h, "foreign"),
            Vec::from_iter(from..from + keys.len() as i64)
        );
        h.restart_server();
    }
    assert_eq!(drain(&mut h), all(0..COUNT));
}

#[test]
fn a_record_of_a_newer_version_is_refused_and_nothing_is_deleted() {
    let h = with_messages(1 << 20);
    for (kind, version) in [(6, 3), (9, 5), (16, 3), (17, 4), (6, 99), (17, 255)] {
        let mut h = h.clone();
        h.kill_server();
        let record = h
            .records(JOURNAL_TOPIC, 0)
            .into_iter()
            .find(|it| it.key.as_ref().unwrap()[0] == kind)
            .unwrap();
        produce(
            &mut h,
            &record.key.unwrap(),
            &[&[version], &record.value.unwrap()[1..]].concat(),
        );
        let before = journal_log(&h).0;
        let server = h.start_server();
        let State::Failed(reason) = h.state_of(server) else {
            panic!("{kind} {version}")
        };
        assert!(
            reason.contains("use a newer one") && reason.contains("tabmq salvage"),
            "{reason}"
        );
        assert_eq!(
            journal_log(&h).0,
            before.start..before.end + 1,
            "only the fence is new"
        );
    }
}
