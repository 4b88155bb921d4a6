//! Damaged and diverged replicas of one log. `tests/package/files/salvage*.test.mjs` damage whole
//! clusters.

use std::collections::BTreeSet;
use std::ops::Range;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use tabmq_log::Segment;
use tabmq_log::io::Chunk;
use tabmq_protocol::batch::{BatchHeader, set_base_offset, set_leader_epoch, set_producer};
use tabmq_protocol::checksum::crc32c;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};

use crate::committed::Committed;
use crate::merge::Merge;
use crate::survey::{IndexStatus, Log, Span};
use crate::{Blob, Host, Stopped};

const PRODUCER: ProducerId = ProducerId(7);

/// For spans in memory.
struct NoFiles;

impl Host for NoFiles {
    async fn read(&self, _: Blob, _: Range<u32>) -> Result<Bytes, Stopped> {
        Err(Stopped)
    }

    async fn write(&self, _: &str, _: &str, _: &[u8]) -> Result<(), Stopped> {
        Err(Stopped)
    }
}

fn placed(batch: &[u8], offset: i64, epoch: i32) -> Vec<u8> {
    let mut batch = batch.to_vec();
    set_base_offset(&mut batch, Offset(offset));
    set_leader_epoch(&mut batch, LeaderEpoch(epoch));
    batch
}

fn batch(offset: i64, epoch: i32, value: impl AsRef<[u8]>) -> Vec<u8> {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.push(5, None, Some(value.as_ref()), &[]);
    placed(&builder.build(), offset, epoch)
}

/// A batch for each letter, from offset 0. A capital is in a transaction, which `+` commits and `-`
/// aborts.
fn batches(letters: &str) -> Vec<Vec<u8>> {
    let each = |(offset, letter): (i64, u8)| {
        let marker = TxnMarker {
            commit: letter == b'+',
            coordinator_epoch: 0,
        };
        let mut batch = match letter {
            b'+' | b'-' => placed(&marker.batch(5, PRODUCER, ProducerEpoch(0)), offset, 1),
            _ => batch(offset, 1, [letter]),
        };
        if letter.is_ascii_uppercase() {
            set_producer(&mut batch, (PRODUCER, ProducerEpoch(0), 0), true);
        }
        batch
    };
    (0..).zip(letters.bytes()).map(each).collect()
}

fn sealed(batches: &[Vec<u8>]) -> Chunk {
    let sums = batches
        .iter()
        .flat_map(|batch| crc32c(&batch[..17]).to_be_bytes())
        .collect();
    let bytes = [
        batches.concat(),
        sums,
        (batches.len() as u32).to_be_bytes().into(),
        b"SEAL".into(),
    ]
    .concat();
    Chunk {
        base: BatchHeader::parse(&batches[0]).unwrap().base_offset,
        bytes: bytes.into(),
    }
}

fn flipped(chunk: &Chunk, bit: usize) -> Chunk {
    let mut bytes = chunk.bytes.to_vec();
    bytes[bit / 8] ^= 1 << (bit % 8);
    Chunk {
        base: chunk.base,
        bytes: bytes.into(),
    }
}

fn damaged(mut batches: Vec<Vec<u8>>, at: usize) -> Chunk {
    *batches[at].last_mut().unwrap() ^= 1;
    sealed(&batches)
}

fn segment(base: i64) -> Segment {
    Segment::open(Offset(base), Instant(0), Bytes::new())
}

/// One segment on each of the brokers 1, 2, and so on.
fn log_of(replicas: &[&[Chunk]]) -> Log {
    let mut log = Log::default();
    for (broker, chunks) in (1..10).map(BrokerId).zip(replicas) {
        log.rows.insert(
            broker,
            [(
                Offset::ZERO,
                segment(0).encode(false, Offset::ZERO, &[]).bytes,
            )]
            .into(),
        );
        log.spans.extend(
            chunks
                .iter()
                .map(|chunk| Span::in_memory(broker, chunk.clone(), IndexStatus::Indexed)),
        );
    }
    log
}

/// The values, and then each gap.
fn saved_with(log: &Log, committing: &BTreeSet<ProducerId>) -> String {
    let read = async {
        let mut batches = Committed::new(Merge::new(&NoFiles, log).await?, committing);
        let mut values = Vec::new();
        batches
            .replay(&NoFiles, &mut |record| values.extend(record.value.unwrap()))
            .await?;
        let mut words = vec![String::from_utf8_lossy(&values).into_owned()];
        for gap in batches.merge.gaps {
            words.push(format!(
                "{}..{}",
                gap.from,
                gap.to.map(|to| to.to_string()).unwrap_or_default()
            ));
        }
        Ok::<_, Stopped>(words.join(" "))
    };
    let Poll::Ready(saved) = pin!(read).poll(&mut Context::from_waker(Waker::noop())) else {
        panic!("it waits")
    };
    saved.unwrap()
}

fn saved(replicas: &[&[Chunk]]) -> String {
    saved_with(&log_of(replicas), &BTreeSet::new())
}

#[test]
fn any_flipped_bit_costs_at_most_its_batch_and_nothing_beside_a_replica() {
    let chunk = sealed(&batches("abc"));
    let size = batches("a")[0].len();
    for bit in 0..8 * chunk.bytes.len() {
        let found = saved(&[&[flipped(&chunk, bit)]]);
        let without = ["bc 0..1", "ac 1..2", "ab 2..", "abc"][bit / 8 / size];
        assert!(found == "abc" || found == without, "bit {bit}: {found}");
        assert_eq!(
            saved(&[&[flipped(&chunk, bit)], std::slice::from_ref(&chunk)]),
            "abc",
            "bit {bit}"
        );
    }
}

#[test]
fn a_chunk_that_is_cut_anywhere_keeps_its_whole_batches_and_reports_the_rest() {
    let chunk = sealed(&batches("abc"));
    let size = batches("a")[0].len();
    for end in 0..3 * size {
        let cut = Chunk {
            base: chunk.base,
            bytes: chunk.bytes.slice(..end),
        };
        let whole = end / size;
        assert_eq!(saved(&[&[cut]]), format!("{} {whole}..", &"abc"[..whole]));
    }
}

#[test]
fn chunks_without_seals_are_read() {
    let mut log = log_of(&[&[Chunk {
        base: Offset::ZERO,
        bytes: batches("abc").concat().into(),
    }]]);
    log.rows.clear();
    assert_eq!(saved_with(&log, &BTreeSet::new()), "abc");
}

#[test]
fn a_batch_in_the_value_of_a_damaged_one_is_no_record() {
    let outer = vec![batch(0, 1, batch(0, 9, "x")), batch(1, 1, "b")];
    assert_eq!(saved(&[&[damaged(outer, 0)]]), "b 0..1");
}

#[test]
fn replicas_fill_each_others_gaps() {
    assert_eq!(
        saved(&[
            &[damaged(batches("abcd"), 1)],
            &[damaged(batches("abc"), 2)]
        ]),
        "abcd"
    );
}

#[test]
fn the_latest_epoch_wins_over_a_longer_log_even_where_it_is_damaged() {
    let old = [sealed(&batches("abcde"))];
    let new = vec![batch(0, 1, "a"), batch(1, 2, "x"), batch(2, 2, "y")];
    assert_eq!(saved(&[&old, &[sealed(&new)]]), "axy");
    assert_eq!(saved(&[&[sealed(&new)], &old]), "axy");
    assert_eq!(saved(&[&old, &[damaged(new, 1)]]), "ay 1..2");
}

#[test]
fn only_committed_transactions_are_saved() {
    let log = log_of(&[&[sealed(&batches("A+Bc-D+Ef"))]]);
    assert_eq!(saved_with(&log, &BTreeSet::new()), "AcDf");
    assert_eq!(saved_with(&log, &[PRODUCER].into()), "AcDEf");
}

#[test]
fn a_lost_marker_commits_nothing_and_a_lost_batch_aborts_nothing() {
    assert_eq!(saved(&[&[damaged(batches("A-B+"), 1)]]), "B 0..1 1..2");
    assert_eq!(saved(&[&[damaged(batches("ABC+"), 1)]]), "AC 1..2");
}

#[test]
fn what_compaction_has_removed_is_neither_missing_nor_taken_from_a_stale_replica() {
    let all = batches("abcde");
    let mut log = log_of(&[
        &[sealed(&all[..1])],
        &[1, 3, 4].map(|at| sealed(&all[at..=at])),
    ]);
    let mut clean = Segment {
        sparse: true,
        cleaned_to: Some(Offset(4)),
        ..segment(0)
    };
    clean.facts.size_bytes = 2 * all[0].len() as u64;
    let rows = [
        clean.encode(true, Offset::ZERO, &[]),
        segment(4).encode(false, Offset::ZERO, &[]),
    ];
    log.rows
        .insert(BrokerId(2), rows.map(|row| (row.base, row.bytes)).into());
    assert_eq!(saved_with(&log, &BTreeSet::new()), "bde");
    log.spans.remove(2);
    assert_eq!(saved_with(&log, &BTreeSet::new()), "abe 2..4");
}

#[test]
fn a_row_s_end_reveals_what_is_lost_together_with_the_next_row() {
    let all = batches("abcde");
    let mut log = log_of(&[&[0, 4].map(|at| sealed(&all[at..=at]))]);
    let mut clean = Segment {
        sparse: true,
        cleaned_to: Some(Offset(2)),
        ..segment(0)
    };
    clean.facts.size_bytes = all[0].len() as u64;
    // Version 5 adds the end.
    let body = [
        &clean.encode(true, Offset::ZERO, &[]).bytes[5..],
        &2i64.to_be_bytes(),
    ]
    .concat();
    let first = (
        Offset::ZERO,
        Bytes::from([&[5][..], &crc32c(&body).to_be_bytes(), &body].concat()),
    );
    let last = (Offset(4), segment(4).encode(false, Offset::ZERO, &[]).bytes);
    log.rows.insert(BrokerId(1), [first.clone(), last].into());
    assert_eq!(saved_with(&log, &BTreeSet::new()), "ae 2..4");
    log.rows.insert(BrokerId(1), [first].into());
    log.spans.clear();
    assert_eq!(saved_with(&log, &BTreeSet::new()), " 0..");
}
