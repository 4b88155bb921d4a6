//! Damaged storage: readers get no wrong records, an event is emitted, and other replicas restore
//! the records.

use std::ops::Range;

use bytes::Bytes;

use super::changes::delete_before;
use super::harness::*;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, TopicPartition};
use tabmq_log::io::{Chunk, IoOp};
use tabmq_log::unsealed;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;

const RECORDS: usize = 40;

fn value(at: usize) -> String {
    format!("{at:03} {}", "x".repeat(200))
}

/// A partition with many closed segments, led by broker 1, which has them only in storage.
fn stored(brokers: i32, replicas: &[i32]) -> (Cluster, TopicPartition) {
    let mut cluster = Cluster::new(brokers);
    let tp = cluster.create_with("t", replicas, |config| {
        config.segment_bytes = 1000;
        config.min_insync_replicas = 1;
    });
    for at in 0..RECORDS {
        cluster.produce_and_wait(1, &tp, -1, &[&value(at)]);
    }
    cluster.crash(BrokerId(1));
    cluster.start(BrokerId(1));
    let mut isr = replicas.to_vec();
    isr.sort();
    cluster.elect(&tp, Some(1), &isr);
    cluster.run_for(100);
    (cluster, tp)
}

/// The chunk of a broker that holds the record at `offset`.
fn chunk_at(cluster: &Cluster, broker: i32, tp: &TopicPartition, offset: i64) -> Chunk {
    let chunks = cluster.storages[&BrokerId(broker)].chunks(log_of(tp));
    chunks
        .into_iter()
        .rev()
        .find(|chunk| chunk.base.0 <= offset)
        .unwrap()
}

/// Replaces a chunk in a broker's storage.
fn replace(
    cluster: &mut Cluster,
    broker: i32,
    tp: &TopicPartition,
    chunk: &Chunk,
    with: Vec<Chunk>,
) {
    let log = log_of(tp);
    let from = chunk.base;
    let to = chunk.base.plus(1);
    let op = IoOp::Rewrite {
        log,
        from,
        to,
        chunks: with,
        rows: Vec::new(),
        gone: Vec::new(),
    };
    cluster
        .storages
        .get_mut(&BrokerId(broker))
        .unwrap()
        .execute(op);
}

fn flip(cluster: &mut Cluster, broker: i32, tp: &TopicPartition, offset: i64) {
    let chunk = chunk_at(cluster, broker, tp, offset);
    let mut bytes = chunk.bytes.to_vec();
    let last = unsealed(&chunk).len() - 20;
    bytes[last] ^= 1;
    replace(
        cluster,
        broker,
        tp,
        &chunk,
        vec![Chunk {
            base: chunk.base,
            bytes: Bytes::from(bytes),
        }],
    );
}

fn damage_told(cluster: &Cluster) -> Vec<(i32, i64, Option<i64>)> {
    let told = cluster
        .events
        .iter()
        .filter_map(|(broker, event)| match event {
            ClusterEvent::LogDamaged { from, to, .. } => {
                Some((broker.0, from.0, to.map(|to| to.0)))
            }
            _ => None,
        });
    told.collect()
}

/// The records that a consumer reads until an error or the end, and the error code.
fn read_from(
    cluster: &mut Cluster,
    broker: i32,
    tp: &TopicPartition,
    mut at: i64,
) -> (Vec<String>, i16) {
    let mut found = Vec::new();
    loop {
        let fetch = cluster.consume(broker, tp, at, 0);
        cluster.run_for(20);
        let data = cluster.fetched(fetch).unwrap();
        let records = data.records.unwrap_or_default();
        if records.is_empty() {
            return (found, data.error_code);
        }
        for (header, range) in batches(&records).map(Result::unwrap) {
            at = header.next_offset().0;
            if !header.is_control() {
                found.extend(values(&records.slice(range)));
            }
        }
    }
}

#[test]
fn a_leader_alone_in_the_isr_skips_damaged_records_and_serves_the_others() {
    for missing in [true, false] {
        let (mut cluster, tp) = stored(1, &[1]);
        let chunk = chunk_at(&cluster, 1, &tp, 10);
        match missing {
            true => replace(&mut cluster, 1, &tp, &chunk, Vec::new()),
            false => flip(&mut cluster, 1, &tp, 10),
        }
        let at = chunk.base.0;
        let (found, error) = read_from(&mut cluster, 1, &tp, 0);
        let [(1, from, Some(to))] = damage_told(&cluster)[..] else {
            panic!("{:?}", damage_told(&cluster))
        };
        assert!(from == at && to > at, "{from} to {to}");
        assert_eq!(
            (found, error),
            (
                (0..at as usize)
                    .chain(to as usize..RECORDS)
                    .map(value)
                    .collect(),
                0
            )
        );
        let (rest, error) = read_from(&mut cluster, 1, &tp, to);
        assert_eq!(
            (rest, error),
            ((to as usize..RECORDS).map(value).collect(), 0)
        );
        // Reading it again emits no further event.
        read_from(&mut cluster, 1, &tp, at);
        assert_eq!(damage_told(&cluster).len(), 1);
        assert_eq!(
            cluster.produce_and_wait(1, &tp, -1, &["more"]),
            RECORDS as i64
        );
    }
}

#[test]
fn with_others_in_sync_a_damaged_leader_gives_up_leadership_and_fetches_the_lost_records() {
    let (mut cluster, tp) = stored(3, &[1, 2, 3]);
    flip(&mut cluster, 1, &tp, 10);
    let at = chunk_at(&cluster, 1, &tp, 10).base.0;
    let (found, error) = read_from(&mut cluster, 1, &tp, 0);
    assert_eq!(error, ErrorCode::NotLeaderOrFollower.code());
    assert_eq!(found, (0..at as usize).map(value).collect::<Vec<_>>());
    assert_eq!(damage_told(&cluster).len(), 1);
    assert!(
        cluster
            .nodes
            .get_mut(&BrokerId(1))
            .unwrap()
            .manager
            .take_steps_aside()
    );
    // Unchanged metadata does not make it leader again.
    cluster.publish(log_of(&tp));
    assert_eq!(cluster.status(1, &tp).role, "offline");

    cluster.elect(&tp, Some(2), &[2, 3]);
    let (found, error) = read_from(&mut cluster, 2, &tp, 0);
    assert_eq!((found, error), ((0..RECORDS).map(value).collect(), 0));
    cluster.run_until(5_000, "broker 1 is in sync again", |cluster| {
        cluster.specs[&log_of(&tp)].isr.contains(&BrokerId(1))
    });
    assert_eq!(
        cluster.stored(1, &tp),
        (0..RECORDS).map(value).collect::<Vec<_>>()
    );
    cluster.elect(&tp, Some(1), &[1, 2, 3]);
    let (found, error) = read_from(&mut cluster, 1, &tp, 0);
    assert_eq!((found, error), ((0..RECORDS).map(value).collect(), 0));
    assert_eq!(cluster.status(1, &tp).leader_epoch, LeaderEpoch(3));
    assert_eq!(cluster.status(1, &tp).log_end, Offset(RECORDS as i64));
}

#[test]
fn a_damaged_leader_leads_if_it_is_elected_again() {
    let (mut cluster, tp) = stored(3, &[1, 2, 3]);
    flip(&mut cluster, 1, &tp, 10);
    read_from(&mut cluster, 1, &tp, 0);
    cluster.crash(BrokerId(2));
    cluster.crash(BrokerId(3));
    cluster.elect(&tp, Some(1), &[1]);
    assert_eq!(
        read_from(&mut cluster, 1, &tp, 0).1,
        ErrorCode::CorruptMessage.code()
    );
    assert_eq!(
        cluster.produce_and_wait(1, &tp, -1, &["more"]),
        RECORDS as i64
    );
}

/// Broker 1 has found its first record damaged. Broker 2, which is to lead next, can't read the
/// `unreadable` ones.
fn both_damaged(
    record_bytes: usize,
    unreadable: Range<i64>,
) -> (Cluster, TopicPartition, Vec<String>) {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create_with("t", &[1, 2], |config| {
        config.segment_bytes = (record_bytes + 100).try_into().unwrap();
        config.min_insync_replicas = 1;
    });
    let records = Vec::from_iter((0..24).map(|at| format!("{at:03}{}", "x".repeat(record_bytes))));
    for record in &records {
        cluster.produce_and_wait(1, &tp, -1, &[record]);
    }
    for id in cluster.ids() {
        cluster.crash(id);
        cluster.start(id);
    }
    cluster.elect(&tp, Some(1), &[1, 2]);
    cluster.run_for(100);
    flip(&mut cluster, 1, &tp, 0);
    unreadable.for_each(|offset| flip(&mut cluster, 2, &tp, offset));
    assert_eq!(
        read_from(&mut cluster, 1, &tp, 0).1,
        ErrorCode::NotLeaderOrFollower.code()
    );
    (cluster, tp, records)
}

/// Makes broker 1 the leader once its repair is over, and reads from it.
fn read_after_repair(cluster: &mut Cluster, tp: &TopicPartition, from: i64) -> (Vec<String>, i16) {
    cluster.run_for(5_000);
    cluster.elect(tp, Some(1), &[1]);
    read_from(cluster, 1, tp, from)
}

#[test]
fn a_repair_keeps_what_the_leader_cannot_read_although_the_log_start_moves_during_the_check() {
    for (deleting, unreadable) in [(2, 10..11), (1, 0..11)] {
        let (mut cluster, tp, records) = both_damaged(200, unreadable);
        cluster.hold_storage(2, true);
        cluster.elect(&tp, Some(2), &[2]);
        cluster.run_for(100);
        delete_before(&mut cluster, deleting, &tp, 2);
        cluster.hold_storage(2, false);
        let (found, error) = read_after_repair(&mut cluster, &tp, 2);
        assert!(
            found == records[2..],
            "broker {deleting}: {} records, error {error}",
            found.len()
        );
    }
}

#[test]
fn a_repair_keeps_up_to_16_mib_and_otherwise_leaves_the_log_as_it_is() {
    for (unreadable, is_repaired) in [(2..18, true), (2..19, false)] {
        let (mut cluster, tp, records) = both_damaged(1_000_000, unreadable);
        cluster.elect(&tp, Some(2), &[2]);
        assert!(
            read_after_repair(&mut cluster, &tp, 1) == (records[1..].to_vec(), 0),
            "{is_repaired}"
        );
        assert_eq!(read_from(&mut cluster, 1, &tp, 0).0 == records, is_repaired);
    }
}
