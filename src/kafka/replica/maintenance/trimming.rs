//! Deletes the beginning of logs for the host's `reset` and `advanceTime`. Unlike DeleteRecords, it
//! names a topic by its id, works for compacted topics too, and is applied to every replica.

use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LeaderEpoch, LogId, Offset};
use tabmq_effects::Turn;

use crate::state::partition::Partition;
use crate::state::replicas::Replicas;

/// Asks to delete a log's records below `offset`.
#[derive(Debug, Clone, Copy)]
pub struct Trim {
    log: LogId,
    offset: Offset,
    is_reset: bool,
}

impl Trim {
    /// If `is_reset`, a consumer below `offset` resumes at `offset`. If not, it gets
    /// OFFSET_OUT_OF_RANGE, as after retention.
    pub fn new(log: LogId, offset: Offset, is_reset: bool) -> Self {
        Self {
            log,
            offset,
            is_reset,
        }
    }

    fn is_done_in(&self, partition: &Partition) -> bool {
        // A reset also waits until the deletion is stored, so that a crash can't bring the records
        // back.
        partition.log.log_start_offset() >= self.offset
            && (!self.is_reset || partition.log.io_idle())
    }
}

/// The state of a log that this broker leads, from which the host chooses a `Trim`.
#[derive(Debug, Clone, Copy)]
pub struct LedLog {
    /// The epoch in which this broker leads it.
    pub epoch: LeaderEpoch,
    /// The log start offset.
    pub start: Offset,
    /// The end of the committed records.
    pub high_watermark: Offset,
    /// The log end offset.
    pub end: Offset,
    /// `None` if its records are not deleted by age.
    pub retention: Option<Duration>,
}

pub(crate) fn led_log(partition: &Partition) -> Option<LedLog> {
    let (epoch, start, high_watermark) = partition.led()?;
    let config = partition.log.config();
    let retention = config.retention.filter(|_| config.delete);
    Some(LedLog {
        epoch,
        start,
        high_watermark,
        end: partition.log.log_end_offset(),
        retention,
    })
}

/// Applies the trims whose offset is committed, and keeps the unfinished ones in `trims`. Returns
/// the followers of the logs that have got shorter.
pub(crate) fn apply(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    trims: &mut Vec<Trim>,
) -> Vec<BrokerId> {
    let mut followers = Vec::new();

    trims.retain(|trim| {
        let Some(partition) = replicas.partitions.get_mut(&trim.log) else {
            return false;
        };
        if trim.is_reset {
            partition.reset_at = partition.reset_at.max(trim.offset);
        }

        let start = partition.log.log_start_offset();
        if start < trim.offset && trim.offset <= partition.high_watermark {
            partition.log.abort_cleaning();
            partition
                .cleaning
                .report_progress(&partition.tp, &mut partition.log, turn.fx);
            if partition.log.delete_before(trim.offset, turn.date()) > start {
                replicas.touched.insert(trim.log);
                followers.extend(
                    partition
                        .leading()
                        .into_iter()
                        .flat_map(|leader| leader.followers())
                        .map(|(id, _)| id),
                );
            }
            replicas.ios.submit_log(turn, partition);
        }
        !trim.is_done_in(partition)
    });
    followers
}
