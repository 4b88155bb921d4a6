//! Reads for this broker's coordinators, which load partitions of internal topics.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::ReadOutcome;
use tabmq_log::io::IoResult;
use tabmq_protocol::ErrorCode;

use crate::maintenance::loss;
use crate::state::replicas::{IoPurpose, Replicas};
use crate::state::spec::{LocalRead, LocalReadId};

/// Reads that wait for storage, and completed ones.
#[derive(Debug, Clone, Default)]
pub(crate) struct LocalReads {
    next: u64,
    waiting: SortedMap<LocalReadId, PendingRead>,
    done: Vec<(LocalReadId, Result<Bytes, ErrorCode>)>,
}

/// A coordinator's read that waits for storage.
#[derive(Debug, Clone)]
struct PendingRead {
    log: LogId,
    from: Offset,
    bytes_max: usize,
    truncations: u64,
}

impl LocalReads {
    /// Reads a partition that this broker leads. Reads up to the log end, so uncommitted records
    /// are included. Returns at least one batch if there is one.
    pub(crate) fn read(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        tp: &TopicPartition,
        from: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, ErrorCode> {
        let log = replicas
            .directory
            .log_id(tp)
            .ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition = replicas.led_in(log, None)?;
        match partition
            .log
            .read(from, partition.log.log_end_offset(), bytes_max, true)
        {
            ReadOutcome::Batches(bytes) => Ok(LocalRead::Batches(bytes)),
            ReadOutcome::OutOfRange => Err(ErrorCode::OffsetOutOfRange),
            ReadOutcome::NeedsIo(op) => {
                let waiting = PendingRead {
                    log,
                    from,
                    bytes_max,
                    truncations: partition.log.truncations(),
                };
                self.next += 1;
                let id = LocalReadId(self.next);
                self.waiting.insert(id, waiting);
                replicas.ios.submit(turn, IoPurpose::Local(id), op);
                Ok(LocalRead::Pending(id))
            }
        }
    }

    /// Handles the result of a read from storage for a coordinator.
    pub(crate) fn storage_read(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: LocalReadId,
        result: IoResult,
    ) {
        let Some(read) = self.waiting.remove(&id) else {
            return;
        };
        let partition = replicas
            .partitions
            .get(&read.log)
            .filter(|partition| partition.leading().is_some());
        let batches = match (partition, result) {
            (None, _) => Err(ErrorCode::NotLeaderOrFollower),
            (Some(partition), IoResult::Read(chunks))
                if partition.log.truncations() == read.truncations =>
            {
                let end = partition.log.log_end_offset();
                let batches = partition
                    .log
                    .supply(&chunks, read.from, end, read.bytes_max, true);
                let batches = batches.map_err(|damaged| loss::hole(damaged, &chunks, end));
                // Don't wait for replicas that are down, or the coordinator might never load.
                loss::served(replicas, turn, read.log, read.from, batches, false)
            }
            _ => Err(ErrorCode::KafkaStorageError),
        };
        self.done.push((id, batches));
    }

    /// The reads completed since the last call.
    pub(crate) fn take(&mut self) -> Vec<(LocalReadId, Result<Bytes, ErrorCode>)> {
        std::mem::take(&mut self.done)
    }
}
