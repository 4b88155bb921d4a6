//! Writes a partition's batches as files, piece by piece. At most one fetch response and the
//! indexes are in memory.

use bytes::Bytes;

use tabmq_base::types::{LeaderEpoch, Offset, PartitionIndex, TopicName};
use tabmq_protocol::batch::{BatchError, BatchHeader, batches, validate_stored};

use super::INDEX_INTERVAL_BYTES;
use super::checkpoint::{self, EpochStart};
use super::index::{OffsetEntry, TimeEntry, write_offsets, write_times};
use super::path::{FileKind, FilePath};
use super::txn_index::TxnIndex;

/// Bytes to append to a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Piece {
    /// The file.
    pub path: FilePath,
    /// The bytes to append.
    pub bytes: Bytes,
}

/// Turns the fetched batches of one partition, in order, into pieces of files.
#[derive(Debug)]
pub struct PartitionWriter {
    topic: TopicName,
    partition: PartitionIndex,
    segment_bytes: u64,
    /// The next offset to write.
    next: Offset,
    segment: Option<Segment>,
    epochs: Vec<EpochStart>,
    transactions: TxnIndex,
}

/// The segment that is being written, with the entries of its indexes.
#[derive(Debug)]
struct Segment {
    base: Offset,
    bytes: u64,
    bytes_since_index_entry: u64,
    /// The largest timestamp so far, and the last offset of the first batch that had it.
    newest: Option<TimeEntry>,
    offsets: Vec<OffsetEntry>,
    times: Vec<TimeEntry>,
}

impl PartitionWriter {
    /// Writes the batches from the one that contains `start`. A segment has at most
    /// `segment_bytes`, or a single larger batch.
    pub fn new(
        topic: TopicName,
        partition: PartitionIndex,
        start: Offset,
        segment_bytes: u64,
    ) -> PartitionWriter {
        PartitionWriter {
            topic,
            partition,
            segment_bytes,
            next: start,
            segment: None,
            epochs: Vec::new(),
            transactions: TxnIndex::default(),
        }
    }

    /// The next offset to fetch.
    pub fn next_offset(&self) -> Offset {
        self.next
    }

    /// Writes the whole batches of a fetch response that begin below `up_to`. Skips batches that
    /// are already written, and an incomplete one at the end. Fails if a batch is damaged, so that
    /// no damaged file is written.
    pub fn write(&mut self, fetched: &Bytes, up_to: Offset) -> Result<Vec<Piece>, BatchError> {
        let mut pieces = Vec::new();
        let mut run = 0..0;
        for parsed in batches(fetched) {
            let (header, range) = match parsed {
                Ok(parsed) => parsed,
                Err(BatchError::CutShort) => break,
                Err(error) => return Err(error),
            };
            if header.base_offset >= up_to {
                break;
            }
            if header.next_offset() <= self.next {
                continue;
            }

            let batch = fetched.get(range.clone()).unwrap_or_default();
            validate_stored(batch)?;

            let needs_new_segment = self
                .segment
                .as_ref()
                .is_some_and(|segment| !self.has_room(segment, &header));
            if needs_new_segment || run.end != range.start {
                pieces.extend(self.piece(fetched, run));
                run = range.start..range.start;
            }
            if needs_new_segment {
                pieces.extend(self.close_segment());
            }

            run.end = range.end;
            self.note(&header);
            self.transactions.note(&header, batch);
        }
        pieces.extend(self.piece(fetched, run));
        Ok(pieces)
    }

    /// Writes the rest: the indexes of the last segment, and the epochs. An empty partition has a
    /// segment, too.
    pub fn finish(mut self) -> Vec<Piece> {
        let mut pieces = Vec::new();
        if self.segment.is_none() {
            self.segment = Some(Segment::new(self.next));
            pieces.push(Piece {
                path: self.path(FileKind::Log(self.next)),
                bytes: Bytes::new(),
            });
        }
        pieces.extend(self.close_segment());
        let epochs = Bytes::from(checkpoint::write(&self.epochs));
        pieces.push(Piece {
            path: self.path(FileKind::LeaderEpochs),
            bytes: epochs,
        });
        pieces
    }

    fn path(&self, kind: FileKind) -> FilePath {
        FilePath {
            topic: self.topic.clone(),
            partition: self.partition,
            kind,
        }
    }

    fn piece(&self, fetched: &Bytes, run: std::ops::Range<usize>) -> Option<Piece> {
        let segment = self.segment.as_ref().filter(|_| !run.is_empty())?;
        Some(Piece {
            path: self.path(FileKind::Log(segment.base)),
            bytes: fetched.slice(run),
        })
    }

    fn has_room(&self, segment: &Segment, header: &BatchHeader) -> bool {
        let fits = segment.bytes + header.size_in_bytes() as u64 <= self.segment_bytes;
        // Positions and relative offsets in the indexes are an i32.
        let offsets_fit = header.last_offset().0 - segment.base.0 <= i64::from(i32::MAX);
        fits && offsets_fit && segment.bytes <= i32::MAX as u64
    }

    fn note(&mut self, header: &BatchHeader) {
        let base = header.base_offset;
        let epoch = header.partition_leader_epoch;
        if epoch >= LeaderEpoch(0) && self.epochs.last().is_none_or(|last| last.epoch < epoch) {
            self.epochs.push(EpochStart { epoch, start: base });
        }

        // A file is named after the next offset, even if that record is gone, because a gap between
        // files would look like a lost file. Only a gap too large for the indexes' relative offsets
        // stays between files.
        let is_gap_too_large = base.0 - self.next.0 > i64::from(i32::MAX / 2);
        let name = if is_gap_too_large {
            base
        } else {
            base.min(self.next)
        };
        self.segment
            .get_or_insert_with(|| Segment::new(name))
            .note(header);
        self.next = header.next_offset();
    }

    fn close_segment(&mut self) -> Vec<Piece> {
        let Some(mut segment) = self.segment.take() else {
            return Vec::new();
        };
        segment.add_time_entry();
        let base = segment.base;
        let offsets = write_offsets(base, &segment.offsets);
        let times = write_times(base, &segment.times);
        let mut pieces = vec![
            Piece {
                path: self.path(FileKind::OffsetIndex(base)),
                bytes: offsets.into(),
            },
            Piece {
                path: self.path(FileKind::TimeIndex(base)),
                bytes: times.into(),
            },
        ];
        let aborted = std::mem::take(&mut self.transactions.entries);
        if !aborted.is_empty() {
            pieces.push(Piece {
                path: self.path(FileKind::TxnIndex(base)),
                bytes: aborted.into(),
            });
        }
        pieces
    }
}

impl Segment {
    fn new(base: Offset) -> Segment {
        Segment {
            base,
            bytes: 0,
            bytes_since_index_entry: 0,
            newest: None,
            offsets: Vec::new(),
            times: Vec::new(),
        }
    }

    /// Adds a batch to the indexes, as Kafka's `LogSegment.append` does.
    fn note(&mut self, header: &BatchHeader) {
        let offset = header.last_offset();
        let timestamp = header.max_timestamp;
        // -1 means that the records have no timestamp.
        if timestamp >= 0
            && self
                .newest
                .is_none_or(|newest| newest.timestamp < timestamp)
        {
            self.newest = Some(TimeEntry { timestamp, offset });
        }

        if self.bytes_since_index_entry > INDEX_INTERVAL_BYTES {
            // The position fits into an i32: `has_room` ensures it.
            self.offsets.push(OffsetEntry {
                offset,
                position: self.bytes as u32,
            });
            self.add_time_entry();
            self.bytes_since_index_entry = 0;
        }
        let size = header.size_in_bytes() as u64;
        self.bytes += size;
        self.bytes_since_index_entry += size;
    }

    fn add_time_entry(&mut self) {
        let last = self.times.last().map(|entry| entry.timestamp);
        self.times.extend(
            self.newest
                .filter(|newest| last.is_none_or(|last| last < newest.timestamp)),
        );
    }
}
