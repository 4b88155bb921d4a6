//! The high watermark checkpoint: a small text value that tells a restarted broker which records
//! were committed.
//!
//! ```text
//! 0                                  format version
//! <log id> <high watermark>          one line a log; the log id is <topic id>-<partition>
//! crc <number>                       CRC-32C of the lines above; optional
//! ```
//!
//! Kafka's file of the same name has topic names. Topic ids keep a topic that is deleted and
//! created again from finding the old value.

use std::fmt::Write;
use std::ops::Range;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::{LogId, Offset};
use tabmq_effects::Turn;
use tabmq_log::PartitionLog;
use tabmq_log::io::{IoOp, IoResult};
use tabmq_protocol::checksum::crc32c;

use crate::state::replicas::{IoPurpose, PeriodicTask, Replicas};

/// The meta key.
pub const HIGH_WATERMARK_CHECKPOINT_KEY: &str = "replication-offset-checkpoint";

const VERSION: &str = "0";

/// Time between two writes of the checkpoint (Kafka's
/// `replica.high.watermark.checkpoint.interval.ms`).
const INTERVAL: Duration = Duration::from_secs(5);

/// The high watermarks as last written, including those of logs that no partition has claimed yet.
#[derive(Debug, Clone)]
pub(crate) struct Checkpoint {
    written: SortedMap<LogId, Offset>,
    /// True if a high watermark has moved since the last write.
    is_outdated: bool,
    /// True if it must be written in this turn.
    is_urgent: bool,
}

impl Checkpoint {
    /// `stored`: the value in storage, if there is one.
    pub(crate) fn new(stored: Option<&Bytes>) -> Self {
        Self {
            written: stored.map(|bytes| decode(bytes)).unwrap_or_default(),
            is_outdated: false,
            is_urgent: false,
        }
    }

    /// The checkpointed high watermark of a log, or 0 if the checkpoint does not have the log.
    pub(crate) fn high_watermark(&self, log: LogId) -> Offset {
        self.written.get(&log).copied().unwrap_or_default()
    }

    /// The logs with their checkpointed high watermarks.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (LogId, Offset)> {
        self.written.iter().map(|(log, offset)| (*log, *offset))
    }

    /// Records that a log's high watermark has moved over these offsets.
    pub(crate) fn moved(&mut self, log: &PartitionLog, over: Range<Offset>) {
        self.is_urgent |= has_abort_within_epoch(log, over);
        self.is_outdated = true;
    }

    /// Forgets a log that was deleted.
    pub(crate) fn forget(&mut self, log: LogId) {
        self.is_outdated |= self.written.remove(&log).is_some();
    }

    /// Handles the result of a write. A failed write is repeated.
    pub(crate) fn write_ended(&mut self, result: &IoResult) {
        self.is_outdated |= matches!(result, IoResult::Failed(_));
    }

    /// Writes the checkpoint if it is urgent, or schedules the write if it is outdated.
    pub(crate) fn plan(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        if std::mem::take(&mut self.is_urgent) {
            self.write(replicas, turn);
        } else if std::mem::take(&mut self.is_outdated)
            && replicas
                .periodic_tasks
                .deadline(&PeriodicTask::Checkpoint)
                .is_none()
        {
            replicas
                .periodic_tasks
                .set(PeriodicTask::Checkpoint, turn.now + INTERVAL);
        }
    }

    /// Writes the checkpoint.
    pub(crate) fn write(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        replicas.periodic_tasks.cancel(&PeriodicTask::Checkpoint);
        self.is_outdated = false;
        for partition in replicas.partitions.values() {
            // Write no offset beyond the durable end: a restarted broker treats a log that ends
            // below its checkpoint as damaged.
            self.written.insert(
                partition.id,
                partition
                    .high_watermark
                    .min(partition.log.durable_end_offset()),
            );
        }
        let key = HIGH_WATERMARK_CHECKPOINT_KEY.to_owned();
        let value = encode(&self.written);
        replicas.ios.submit(
            turn,
            IoPurpose::Checkpoint,
            IoOp::WriteMeta {
                key,
                value,
                flush: false,
            },
        );
    }
}

/// True if these offsets have an abort marker that may have left its producer's epoch unchanged.
/// The checkpoint must cover such a marker at once. Otherwise its loss would look like a torn
/// write, and the producer's next commit would apply to the aborted records. A new epoch reveals
/// the loss by itself: see `ReplicaManager::abort_stale`.
fn has_abort_within_epoch(log: &PartitionLog, offsets: Range<Offset>) -> bool {
    let first = log
        .segments()
        .partition_point(|segment| segment.base <= offsets.start)
        .saturating_sub(1);
    let aborted = log.segments()[first..]
        .iter()
        .flat_map(|segment| &segment.aborted)
        .rev();
    aborted
        .take_while(|txn| txn.marker >= offsets.start)
        .filter(|txn| txn.marker < offsets.end)
        .any(|txn| {
            // A new epoch has no batch before the marker, and begins at sequence 0.
            let oldest = log
                .producers()
                .producer(txn.producer_id)
                .and_then(|producer| producer.batches().next());
            oldest.is_some_and(|batch| {
                batch.last_offset < txn.marker || batch.last_sequence != batch.offset_delta
            })
        })
}

fn encode(high_watermarks: &SortedMap<LogId, Offset>) -> Bytes {
    let mut text = format!("{VERSION}\n");
    for (log, offset) in high_watermarks {
        // Writing to a String never fails.
        let _ = writeln!(text, "{log} {offset}");
    }
    let sum = crc32c(text.as_bytes());
    Bytes::from(format!("{text}crc {sum}\n"))
}

/// Skips lines that can't be read: a high watermark that is unknown starts at the log start offset
/// and rises again as replicas fetch.
fn decode(bytes: &[u8]) -> SortedMap<LogId, Offset> {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return SortedMap::new();
    };
    let mut lines = text.lines();
    let is_damaged = text
        .rsplit_once("crc ")
        .is_some_and(|(above, sum)| sum.trim().parse() != Ok(crc32c(above.as_bytes())));
    if is_damaged || lines.next() != Some(VERSION) {
        return SortedMap::new();
    }
    lines
        .filter_map(|line| {
            let (log, offset) = line.split_once(' ')?;
            Some((log.parse().ok()?, Offset(offset.parse().ok()?)))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::{PartitionIndex, TopicId};

    #[test]
    fn a_checkpoint_reads_back_as_written() {
        let log = LogId {
            topic_id: TopicId::METADATA,
            partition: PartitionIndex(3),
        };
        let all = SortedMap::from([(LogId::METADATA, Offset(7)), (log, Offset(0))]);
        assert_eq!(decode(&encode(&all)), all);
    }

    #[test]
    fn a_flipped_bit_gives_no_wrong_high_watermark() {
        let all = SortedMap::from([(LogId::METADATA, Offset(1234))]);
        let whole = encode(&all);
        for bit in 0..whole.len() * 8 {
            let mut bytes = whole.to_vec();
            bytes[bit / 8] ^= 1 << (bit % 8);
            let found = decode(&bytes);
            assert!(found.is_empty() || found == all, "bit {bit}");
        }
    }

    #[test]
    fn unreadable_lines_are_skipped() {
        assert_eq!(decode(b"1\nx 5\n"), SortedMap::new());
        assert_eq!(decode(b"0\nx 5\n0-0 y\n"), SortedMap::new());
        assert_eq!(decode(&[0xff, 0xfe]), SortedMap::new());
    }
}
