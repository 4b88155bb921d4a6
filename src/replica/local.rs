//! Reads for this broker's coordinators, which load partitions of internal topics.

use std::ops::Range;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::ReadOutcome;
use tabmq_log::io::IoResult;
use tabmq_protocol::ErrorCode;

use super::damage;
use super::replicas::{IoFor, Replicas};
use super::spec::{LocalRead, LocalReadId};

/// Reads that wait for storage, and completed ones.
#[derive(Debug, Clone, Default)]
pub(super) struct LocalReads {
    next: u64,
    waiting: SortedMap<LocalReadId, Waiting>,
    done: Vec<(LocalReadId, Result<Bytes, ErrorCode>)>,
    /// Damaged offsets that no replica has. The next read of the log skips them, or its coordinator would never load.
    lost: SortedMap<LogId, Range<Offset>>,
}

#[derive(Debug, Clone)]
struct Waiting {
    log: LogId,
    /// Where the coordinator asked to begin, and where the read begins.
    asked: Offset,
    from: Offset,
    bytes_max: usize,
    truncations: u64,
}

impl LocalReads {
    /// Reads a partition that this broker leads. Reads up to the log end, so uncommitted records are included. Returns
    /// at least one batch if there is one.
    pub(super) fn read(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        tp: &TopicPartition,
        asked: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, ErrorCode> {
        let log = replicas.directory.log_id(tp).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition = replicas.led_in(log, None)?;
        let from = self.lost.remove(&log).filter(|lost| lost.start == asked).map_or(asked, |lost| lost.end);
        match partition.log.read(from, partition.log.log_end_offset(), bytes_max, true) {
            ReadOutcome::Batches(bytes) => Ok(LocalRead::Batches(bytes)),
            ReadOutcome::OutOfRange => Err(ErrorCode::OffsetOutOfRange),
            ReadOutcome::NeedsIo(op) => {
                let waiting =
                    Waiting { log, asked, from, bytes_max, truncations: partition.log.truncations() };
                self.next += 1;
                let id = LocalReadId(self.next);
                self.waiting.insert(id, waiting);
                replicas.ios.submit(turn, IoFor::Local(id), op);
                Ok(LocalRead::Pending(id))
            }
        }
    }

    /// Storage has completed a read for a coordinator.
    pub(super) fn storage_read(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: LocalReadId,
        result: IoResult,
    ) {
        let Some(read) = self.waiting.remove(&id) else { return };
        let partition = replicas.partitions.get(&read.log).filter(|partition| partition.leading().is_some());
        let found = match (partition, result) {
            (None, _) => Err(ErrorCode::NotLeaderOrFollower),
            (Some(partition), IoResult::Read(chunks)) if partition.log.truncations() == read.truncations => {
                let end = partition.log.log_end_offset();
                let found = partition.log.supply(&chunks, read.from, end, read.bytes_max, true);
                found.or_else(|damaged| match damage::found(replicas, turn, read.log, damaged) {
                    ErrorCode::CorruptMessage => {
                        let last = chunks.last().map(|chunk| chunk.base).filter(|base| *base > read.from);
                        self.lost.insert(read.log, read.asked..damaged.next.or(last).unwrap_or(end));
                        Ok(Bytes::new())
                    }
                    error => Err(error),
                })
            }
            _ => Err(ErrorCode::KafkaStorageError),
        };
        self.done.push((id, found));
    }

    /// The reads completed since the last call.
    pub(super) fn take(&mut self) -> Vec<(LocalReadId, Result<Bytes, ErrorCode>)> {
        std::mem::take(&mut self.done)
    }
}
