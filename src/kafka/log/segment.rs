//! Segments. A log is divided into segments, so that retention and compaction can work on its older
//! parts. The records of a segment are stored as chunks. This file has what the log knows about a
//! segment besides its chunks, and the format of the *row* that stores it.
//!
//! The row is written when the segment is opened and when it is closed, and also when the log start
//! offset moves within the active segment, for a checkpoint, and after each slice of a cleaning.
//! All numbers are big-endian; an absent timestamp or offset is -1:
//!
//! ```text
//! at  bytes  field
//!  0      1  format version: 4 with a checkpoint, 5 with an end, else 3
//!  1      4  CRC-32C of everything below
//!  5      1  flags: bit 0 = closed, bit 1 = sparse (offsets may be missing), bit 2 = all its chunks are sealed
//!  6      8  base offset
//! 14      8  log start offset when the row was written
//! 22      8  creation time, ms since the Unix epoch
//! 30      8  compacted up to this offset             (not in version 1)
//! 38      8  size of all batches, bytes              (0 while open)
//! 46      8  largest timestamp of the first batch    (-1 while open)
//! 54      8  largest timestamp                       (-1 while open)
//! 62      4  E: number of leader epochs; then E times: i32 epoch | i64 start offset
//!            open: the epoch in effect at the base; closed: that and all that begin within
//!         4  T: number of time index entries; then T times: i64 timestamp | i64 offset   (0 while open)
//!         4  P: size of the producer snapshot; then P bytes (drawn in producer_state.rs): the state at the base
//!         4  A: number of aborted transactions; then A times:                       (0 while open; not before version 3)
//!            i64 producer id | i64 first offset | i64 offset of the marker | i64 first offset that was open after it
//!            a withheld transaction (`losses.rs`) has the start of its hole as the marker, and -1 in the last field
//!         8  the offset of the checkpoint                                            (only in version 4)
//!         4  C: size of the producer snapshot at that offset; then C bytes           (only in version 4)
//!         8  the end: the next segment's base, which shows if its row is missing     (only in version 5)
//! ```
//!
//! With these rows, opening a log needs to scan only the chunks of the last segment. A row of
//! version 4 is open, but has the size, timestamps, epochs, index and aborted transactions below
//! its checkpoint (`checkpoint.rs`).

use bytes::{BufMut, Bytes, BytesMut};

use super::batch_facts::BatchFacts;
use super::codec::Reader;
use super::epoch_cache::EpochEntry;
use super::open_transactions::AbortedTxn;
use super::producer_state::ProducerState;
use crate::io::SegmentRow;
use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, Offset, ProducerId};
use tabmq_protocol::checksum::crc32c;

const ROW_VERSION: u8 = 3;
const ROW_VERSION_WITH_CHECKPOINT: u8 = 4;
const ROW_VERSION_WITH_END: u8 = 5;
/// The version without the offset up to which the segment is compacted.
const ROW_VERSION_1: u8 = 1;
const FLAG_CLOSED: u8 = 1;
const FLAG_SPARSE: u8 = 2;
const FLAG_SEALED: u8 = 4;

/// The size and the timestamps of a segment's batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct SegmentFacts {
    /// Size of all batches, in bytes.
    pub size_bytes: u64,
    /// The first batch's largest timestamp, ms. `segment.ms` counts from it.
    pub first_timestamp: Option<i64>,
    /// The largest timestamp, ms.
    pub max_timestamp: Option<i64>,
}

impl SegmentFacts {
    /// Adds a batch.
    pub(crate) fn note(&mut self, batch: &BatchFacts) {
        self.size_bytes += batch.size as u64;
        let timestamp = (batch.max_timestamp >= 0).then_some(batch.max_timestamp);
        if self.first_timestamp.is_none() {
            self.first_timestamp = timestamp;
        }
        self.max_timestamp = self.max_timestamp.max(timestamp);
    }
}

/// A checkpoint: the state of a log at an offset in its active segment, from which recovery can
/// begin its scan. It has only what `Segment` lacks.
#[derive(Debug, Clone)]
pub(super) struct Checkpoint {
    pub at: Offset,
    /// The segment's size and timestamps below `at`.
    pub facts: SegmentFacts,
    /// The producer state at `at`, encoded.
    pub producers: Bytes,
}

/// The last part of a row, which determines its version.
pub(super) enum Trailer {
    Checkpoint(Checkpoint),
    End(Offset),
}

/// A point of the sparse time index: no batch of the segment below `offset` has a timestamp above
/// `timestamp`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeIndexEntry {
    /// The largest timestamp below `offset`, ms.
    pub timestamp: i64,
    /// The base offset of a batch.
    pub offset: Offset,
}

/// One segment. The last of a log is the active one, all others are closed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Segment {
    /// Its first offset.
    pub base: Offset,
    /// When it was opened.
    pub created: Instant,
    /// The size and the timestamps of its batches.
    pub facts: SegmentFacts,
    /// The sparse time index, ascending.
    pub time_index: Vec<TimeIndexEntry>,
    /// The transactions that a marker in this segment aborts, ascending by marker.
    pub aborted: Vec<AbortedTxn>,
    /// The producer state at `base`, encoded.
    pub producers_at_base: Bytes,
    /// True if offsets may be missing, because this broker or the leader has compacted the segment.
    /// In any other segment, a gap is damage.
    pub sparse: bool,
    /// True if all its chunks are sealed (see `seal.rs`).
    pub sealed: bool,
    /// The offset up to which it is compacted (exclusive); `None` if it is not.
    pub cleaned_to: Option<Offset>,
}

impl Segment {
    /// An empty segment.
    pub fn open(base: Offset, created: Instant, producers_at_base: Bytes) -> Segment {
        Segment {
            base,
            created,
            facts: SegmentFacts::default(),
            time_index: Vec::new(),
            aborted: Vec::new(),
            producers_at_base,
            sparse: false,
            sealed: true,
            cleaned_to: None,
        }
    }

    /// Adds a batch to `facts` and, every `index_bytes`, to the time index.
    pub(crate) fn note(&mut self, batch: &BatchFacts, index_bytes: u64) {
        let indexed = self.facts.size_bytes / index_bytes;
        if (self.facts.size_bytes + batch.size as u64) / index_bytes > indexed
            && let Some(timestamp) = self.facts.max_timestamp
        {
            self.time_index.push(TimeIndexEntry {
                timestamp,
                offset: batch.base,
            });
        }
        self.facts.note(batch);
    }

    /// Merges this segment and the next one, both clean, into one that ends at `end`. `None` if it
    /// would be too large.
    pub(super) fn merged_with(
        &self,
        next: &Segment,
        segment_bytes: u64,
        end: Offset,
    ) -> Option<Segment> {
        let size_bytes = self.facts.size_bytes + next.facts.size_bytes;
        let offsets = end.0 - self.base.0;
        if self.cleaned_to != Some(next.base)
            || size_bytes > segment_bytes
            || offsets > i64::from(i32::MAX)
        {
            return None;
        }

        let facts = SegmentFacts {
            size_bytes,
            first_timestamp: self.facts.first_timestamp.or(next.facts.first_timestamp),
            max_timestamp: self.facts.max_timestamp.max(next.facts.max_timestamp),
        };

        // An entry's timestamp covers all earlier batches of its segment, so the entries of `next`
        // must also cover this segment.
        let boundary = self.facts.max_timestamp.map(|timestamp| TimeIndexEntry {
            timestamp,
            offset: next.base,
        });
        let mut time_index = self.time_index.clone();
        time_index.extend(boundary);
        for entry in &next.time_index {
            let timestamp = self
                .facts
                .max_timestamp
                .map_or(entry.timestamp, |max| max.max(entry.timestamp));
            time_index.push(TimeIndexEntry {
                timestamp,
                ..*entry
            });
        }

        let sealed = self.sealed && next.sealed;
        let aborted = [&self.aborted[..], &next.aborted].concat();
        Some(Segment {
            facts,
            time_index,
            aborted,
            cleaned_to: next.cleaned_to,
            sparse: true,
            sealed,
            ..self.clone()
        })
    }

    /// Removes index entries at or above `end`. Does not change `facts`.
    pub(crate) fn truncate_indexes(&mut self, end: Offset) {
        self.time_index.retain(|entry| entry.offset < end);
        self.aborted.retain(|aborted| aborted.marker < end);
    }

    /// The offset from which to search for the first record at or after `timestamp`.
    pub(crate) fn scan_start(&self, timestamp: i64) -> Offset {
        self.time_index
            .iter()
            .rev()
            .find(|entry| entry.timestamp < timestamp)
            .map_or(self.base, |entry| entry.offset)
    }

    /// The bytes between two entries of the time index. A segment has at most about a thousand
    /// entries.
    pub(crate) fn index_bytes(segment_bytes: u64) -> u64 {
        (segment_bytes / 1024).max(64 * 1024)
    }

    /// Encodes the row in the format above, with these `epochs`.
    pub fn encode(&self, closed: bool, log_start: Offset, epochs: &[EpochEntry]) -> SegmentRow {
        self.encode_with(closed, log_start, epochs, None)
    }

    pub(super) fn encode_with(
        &self,
        closed: bool,
        log_start: Offset,
        epochs: &[EpochEntry],
        trailer: Option<Trailer>,
    ) -> SegmentRow {
        let mut body = BytesMut::with_capacity(80 + self.producers_at_base.len());
        let flags = [
            (closed, FLAG_CLOSED),
            (self.sparse, FLAG_SPARSE),
            (self.sealed, FLAG_SEALED),
        ];
        body.put_u8(
            flags
                .iter()
                .filter(|(set, _)| *set)
                .map(|(_, flag)| flag)
                .sum(),
        );
        body.put_i64(self.base.0);
        body.put_i64(log_start.0);
        body.put_u64(self.created.0);
        body.put_i64(self.cleaned_to.map_or(-1, |offset| offset.0));

        // An open row leaves out whatever recovery finds again by scanning the chunks.
        let (facts, end) = match &trailer {
            Some(Trailer::Checkpoint(checkpoint)) => (checkpoint.facts, checkpoint.at),
            _ if closed => (self.facts, Offset(i64::MAX)),
            _ => (SegmentFacts::default(), Offset(i64::MIN)),
        };
        let index_count = self
            .time_index
            .iter()
            .take_while(|entry| entry.offset < end)
            .count();
        let index = &self.time_index[..index_count];
        let aborted_count = self
            .aborted
            .iter()
            .take_while(|aborted| aborted.marker < end)
            .count();
        let aborted = &self.aborted[..aborted_count];

        body.put_u64(facts.size_bytes);
        body.put_i64(facts.first_timestamp.unwrap_or(-1));
        body.put_i64(facts.max_timestamp.unwrap_or(-1));

        body.put_u32(epochs.len() as u32);
        for entry in epochs {
            body.put_i32(entry.epoch.0);
            body.put_i64(entry.start.0);
        }

        body.put_u32(index.len() as u32);
        for entry in index {
            body.put_i64(entry.timestamp);
            body.put_i64(entry.offset.0);
        }

        body.put_u32(self.producers_at_base.len() as u32);
        body.put_slice(&self.producers_at_base);

        body.put_u32(aborted.len() as u32);
        for aborted in aborted {
            body.put_i64(aborted.producer_id.0);
            body.put_i64(aborted.first.0);
            body.put_i64(aborted.marker.0);
            body.put_i64(aborted.stable.0);
        }

        let version = match trailer {
            Some(Trailer::Checkpoint(checkpoint)) => {
                body.put_i64(checkpoint.at.0);
                body.put_u32(checkpoint.producers.len() as u32);
                body.put_slice(&checkpoint.producers);
                ROW_VERSION_WITH_CHECKPOINT
            }
            Some(Trailer::End(end)) => {
                body.put_i64(end.0);
                ROW_VERSION_WITH_END
            }
            None => ROW_VERSION,
        };

        let mut row = BytesMut::with_capacity(body.len() + 5);
        row.put_u8(version);
        row.put_u32(crc32c(&body));
        row.put_slice(&body);
        SegmentRow {
            base: self.base,
            bytes: row.freeze(),
        }
    }
}

/// The contents of a segment's row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DecodedRow {
    /// The segment. If it was open, its `facts` and its time index cover only the batches below its
    /// checkpoint, and are empty without one.
    pub segment: Segment,
    /// True if it was closed when the row was written.
    pub closed: bool,
    /// The log start offset at that time.
    pub log_start: Offset,
    /// The leader epochs in the row.
    pub epochs: Vec<EpochEntry>,
}

/// Decodes a row; `None` if it is damaged or has an unknown version.
pub fn decode_row(row: &SegmentRow) -> Option<DecodedRow> {
    decode_with_trailer(row).map(|(decoded, _)| decoded)
}

/// The base of the next segment, if the row states it.
pub fn row_end(row: &SegmentRow) -> Option<Offset> {
    let Trailer::End(end) = decode_with_trailer(row)?.1? else {
        return None;
    };
    Some(end)
}

pub(super) fn decode_with_trailer(row: &SegmentRow) -> Option<(DecodedRow, Option<Trailer>)> {
    let mut reader = Reader(&row.bytes);
    let version = reader.u8()?;
    if !(ROW_VERSION_1..=ROW_VERSION_WITH_END).contains(&version)
        || reader.u32()? != crc32c(reader.0)
    {
        return None;
    }

    let if_present = |value: i64| (value >= 0).then_some(value);
    let flags = reader.u8()?;
    let closed = flags & FLAG_CLOSED != 0;
    let sparse = flags & FLAG_SPARSE != 0;
    let sealed = flags & FLAG_SEALED != 0;

    let base = Offset(reader.i64()?);
    let log_start = Offset(reader.i64()?);
    let created = Instant(reader.u64()?);
    let cleaned_to = if version == ROW_VERSION_1 {
        None
    } else {
        if_present(reader.i64()?).map(Offset)
    };
    let facts = SegmentFacts {
        size_bytes: reader.u64()?,
        first_timestamp: if_present(reader.i64()?),
        max_timestamp: if_present(reader.i64()?),
    };

    let mut epochs = Vec::new();
    for _ in 0..reader.u32()? {
        epochs.push(EpochEntry {
            epoch: LeaderEpoch(reader.i32()?),
            start: Offset(reader.i64()?),
        });
    }

    let mut time_index = Vec::new();
    for _ in 0..reader.u32()? {
        time_index.push(TimeIndexEntry {
            timestamp: reader.i64()?,
            offset: Offset(reader.i64()?),
        });
    }

    let size = reader.u32()? as usize;
    let mut producers_at_base = Bytes::copy_from_slice(reader.slice(size)?);
    let mut aborted = Vec::new();
    if version < ROW_VERSION {
        // If the snapshot was damaged before the row was written, it is left empty.
        let state = ProducerState::decode_without_txns(&producers_at_base);
        producers_at_base = state.map(|state| state.encode()).unwrap_or_default();
    } else {
        for _ in 0..reader.u32()? {
            aborted.push(AbortedTxn {
                producer_id: ProducerId(reader.i64()?),
                first: Offset(reader.i64()?),
                marker: Offset(reader.i64()?),
                stable: Offset(reader.i64()?),
            });
        }
    }

    let mut trailer = None;
    if version == ROW_VERSION_WITH_CHECKPOINT {
        let at = Offset(reader.i64()?);
        let size = reader.u32()? as usize;
        let producers = Bytes::copy_from_slice(reader.slice(size)?);
        trailer = Some(Trailer::Checkpoint(Checkpoint {
            at,
            facts,
            producers,
        }));
    } else if version == ROW_VERSION_WITH_END {
        trailer = Some(Trailer::End(Offset(reader.i64()?)));
    }

    let is_valid = reader.0.is_empty() && base == row.base;
    let segment = Segment {
        base,
        created,
        facts,
        time_index,
        aborted,
        producers_at_base,
        sparse,
        sealed,
        cleaned_to,
    };
    is_valid.then_some((
        DecodedRow {
            segment,
            closed,
            log_start,
            epochs,
        },
        trailer,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(base: i64, size: usize, max_timestamp: i64) -> BatchFacts {
        BatchFacts {
            base: Offset(base),
            next: Offset(base + 1),
            size,
            epoch: Some(LeaderEpoch(0)),
            max_timestamp,
            producer: None,
        }
    }

    fn segment() -> Segment {
        let mut segment = Segment::open(Offset(10), Instant(5), Bytes::from_static(b"producers"));
        for i in 0..10 {
            segment.note(&batch(10 + i, 60, 100 + i), 100);
        }
        segment
    }

    #[test]
    fn a_closed_row_reads_back_whole() {
        let segment = segment();
        let epochs = vec![EpochEntry {
            epoch: LeaderEpoch(3),
            start: Offset(10),
        }];
        let row = segment.encode(true, Offset(4), &epochs);
        let found = decode_row(&row);
        assert_eq!(
            found,
            Some(DecodedRow {
                segment,
                closed: true,
                log_start: Offset(4),
                epochs
            })
        );
    }

    #[test]
    fn an_open_row_carries_no_sums() {
        let row = segment().encode(false, Offset(4), &[]);
        let found = decode_row(&row).expect("whole");
        assert_eq!(found.segment.facts, SegmentFacts::default());
        assert_eq!(
            found.segment.producers_at_base,
            Bytes::from_static(b"producers")
        );
        assert!(found.segment.time_index.is_empty() && !found.closed);
    }

    #[test]
    fn rows_of_older_versions_are_read() {
        // One producer without batches, as in a snapshot from before transactions.
        let old = [
            &1u32.to_be_bytes()[..],
            &7i64.to_be_bytes(),
            &2i16.to_be_bytes(),
            &99i64.to_be_bytes(),
            &[0],
        ];
        let producers = ProducerState::decode_without_txns(&old.concat()).expect("a snapshot");
        let segment = Segment {
            producers_at_base: old.concat().into(),
            ..segment()
        };
        let epochs = vec![EpochEntry {
            epoch: LeaderEpoch(3),
            start: Offset(10),
        }];
        let row = segment.encode(true, Offset(4), &epochs).bytes;
        // Version 2 has no aborted transactions, and version 1 no offset up to which the segment is
        // compacted.
        let body = &row[5..row.len() - 4];
        for (version, body) in [(1, [&body[..25], &body[33..]].concat()), (2, body.to_vec())] {
            let bytes = [&[version], &crc32c(&body).to_be_bytes()[..], &body].concat();
            let found = decode_row(&SegmentRow {
                base: Offset(10),
                bytes: bytes.into(),
            })
            .expect("it is read");
            let segment = Segment {
                producers_at_base: producers.encode(),
                ..segment.clone()
            };
            assert_eq!(
                found,
                DecodedRow {
                    segment,
                    closed: true,
                    log_start: Offset(4),
                    epochs: epochs.clone()
                }
            );
        }
    }

    #[test]
    fn a_damaged_row_is_not_read() {
        let row = segment().encode(true, Offset(4), &[]);
        for at in 0..row.bytes.len() {
            let mut bytes = row.bytes.to_vec();
            bytes[at] ^= 1;
            assert_eq!(
                decode_row(&SegmentRow {
                    base: row.base,
                    bytes: bytes.into()
                }),
                None,
                "byte {at}"
            );
        }
        assert_eq!(
            decode_row(&SegmentRow {
                base: row.base,
                bytes: row.bytes.slice(..20)
            }),
            None
        );
    }

    #[test]
    fn the_time_index_leads_to_a_place_before_the_timestamp() {
        let segment = segment();
        assert!(!segment.time_index.is_empty());
        for target in 95..115 {
            let start = segment.scan_start(target);
            assert!(
                start == Offset(10) || start.0 <= 10 + (target - 100).max(0),
                "{target}: {start}"
            );
        }
        assert!(segment.scan_start(109) > Offset(16));
    }
}
