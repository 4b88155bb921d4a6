//! Opens and deletes logs, takes the results of their storage operations, and tries again after
//! failures.

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Duration;
use tabmq_base::types::{LogId, Offset};
use tabmq_effects::Turn;
use tabmq_log::io::{IoError, IoOp, IoResult};
use tabmq_log::{IoOutcome, LogConfig, LogOpening, PartitionLog, RecoveryReport};

use super::flushing;
use super::loss::Missing;
use crate::state::directory::is_internal;
use crate::state::log_config::log_config;
use crate::state::partition::Partition;
use crate::state::replicas::{IoPurpose, PeriodicTask, Replicas};
use crate::state::spec::{PartitionSpec, RoleChange};

/// Time between two attempts after a storage failure.
const RETRY: Duration = Duration::from_secs(1);

/// A log found in storage that belongs to no known partition yet.
#[derive(Debug, Clone)]
struct StrayLog {
    log: PartitionLog,
    incarnation: u64,
    /// Problems found when it was opened. They are reported once the partition's name is known.
    reports: Vec<RecoveryReport>,
    /// False if it has lost all its segment rows. The records before its first chunk may be lost
    /// with them.
    knows_start: bool,
}

/// The logs in storage that belong to no replica of this broker.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredLogs {
    strays: SortedMap<LogId, StrayLog>,
    /// Logs that storage failed to delete.
    undeleted: SortedSet<LogId>,
    /// Number of logs opened. It distinguishes a log from a deleted one with the same id.
    incarnations: u64,
}

impl StoredLogs {
    /// Opens a log found in storage when the broker started.
    pub(crate) fn recover(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: LogId,
        opening: LogOpening,
    ) {
        self.incarnations += 1;
        let incarnation = self.incarnations;
        let knows_start = opening.has_rows();
        let (log, ops, reports) =
            PartitionLog::recover(id, LogConfig::default(), opening, turn.date());
        for op in ops {
            replicas.ios.submit(
                turn,
                IoPurpose::Log {
                    log: id,
                    incarnation,
                },
                op,
            );
        }
        self.strays.insert(
            id,
            StrayLog {
                log,
                incarnation,
                reports,
                knows_start,
            },
        );
    }

    /// True if no log that was found is damaged, or ends below its high watermark.
    pub(crate) fn are_intact(
        &self,
        mut high_watermarks: impl Iterator<Item = (LogId, Offset)>,
    ) -> bool {
        let end = |log| {
            self.strays
                .get(&log)
                .map_or(Offset::ZERO, |stray| stray.log.log_end_offset())
        };
        self.strays
            .values()
            .all(|stray| stray.log.damaged_from().is_none())
            && high_watermarks.all(|(log, offset)| offset <= end(log))
    }

    /// The logs that belong to no known partition.
    pub(crate) fn strays(&self) -> Vec<LogId> {
        self.strays.keys().copied().collect()
    }

    /// True if storage has this log, and no known partition does.
    pub(crate) fn is_stray(&self, id: LogId) -> bool {
        self.strays.contains_key(&id)
    }

    /// Opens a replica with the log found in storage, or with a new one. `high_watermark` comes
    /// from the checkpoint.
    pub(crate) fn open(
        &mut self,
        turn: &mut Turn<'_>,
        spec: &PartitionSpec,
        high_watermark: Offset,
    ) -> Partition {
        let id = spec.log_id();
        let mut stored = self.strays.remove(&id).unwrap_or_else(|| {
            self.incarnations += 1;
            let (mut log, _, _) =
                PartitionLog::recover(id, log_config(spec), LogOpening::default(), turn.date());
            if self.undeleted.remove(&id) {
                log.truncate_fully_and_start_at(Offset::ZERO);
            }
            StrayLog {
                log,
                incarnation: self.incarnations,
                reports: Vec::new(),
                knows_start: true,
            }
        });

        for RecoveryReport {
            end,
            bytes_cut,
            reason,
            ..
        } in stored.reports
        {
            let topic = spec.tp.topic.clone();
            let partition = spec.tp.partition;
            let event = |reason, coded| ClusterEvent::LogRecovered {
                topic,
                partition,
                end,
                bytes_cut,
                reason,
                coded,
            };
            turn.fx.event_because(reason.coded(), event);
        }

        // An only replica that ends below its checkpoint has lost records. With other replicas, the
        // log may have been truncated on purpose since the checkpoint, and replication fills it
        // again.
        if spec.replicas.len() == 1 {
            stored.log.expect_end(high_watermark);
        }

        let missing_start =
            (!stored.knows_start).then(|| Offset::ZERO..stored.log.log_start_offset());
        let missing_end = stored.log.log_end_offset()..high_watermark;
        let missing = missing_start
            .iter()
            .chain(stored.log.holes())
            .chain([&missing_end]);
        for hole in missing.filter(|offsets| !offsets.is_empty()) {
            let topic = spec.tp.topic.clone();
            let partition = spec.tp.partition;
            turn.fx.event(ClusterEvent::LogDamaged {
                topic,
                partition,
                from: hole.start,
                to: Some(hole.end),
            });
            let is_cut_off = spec.replicas.len() > 1 && hole.end >= stored.log.log_end_offset();
            let missing = if is_cut_off {
                Missing::End(hole.clone())
            } else {
                Missing::Hole(hole.clone())
            };
            missing.report(turn, id, &spec.tp, spec.replicas.len());
        }
        for txn in stored.log.withheld() {
            Missing::Hole(txn.first..txn.marker).report(turn, id, &spec.tp, spec.replicas.len());
        }
        Partition::new(spec, stored.incarnation, stored.log, high_watermark)
    }

    /// Deletes a log that belongs to no known partition. False if there is none with this id.
    pub(crate) fn delete_stray(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: LogId,
    ) -> bool {
        let stray = self.strays.remove(&id);
        stray
            .map(|stray| delete(replicas, turn, stray.log))
            .is_some()
    }

    /// Takes the result of a log's operation. True if the log is that of a replica here.
    pub(crate) fn log_io_ended(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        (log, incarnation): (LogId, u64),
        result: &IoResult,
    ) -> bool {
        if let Some(stray) = self
            .strays
            .get_mut(&log)
            .filter(|stray| stray.incarnation == incarnation)
        {
            let outcome = stray.log.io_done(result);
            replicas
                .ios
                .submit_queued(turn, &mut stray.log, incarnation);
            if let IoOutcome::Failed { error, .. } = outcome {
                turn.fx.event(ClusterEvent::storage_failed(error.coded()));
                replicas
                    .periodic_tasks
                    .set(PeriodicTask::RetryStorage, turn.now + RETRY);
            }
            return false;
        }

        let partition = replicas.partitions.get_mut(&log);
        let Some(partition) = partition.filter(|partition| partition.incarnation == incarnation)
        else {
            // The log has been deleted meanwhile.
            return false;
        };

        let failed_before = partition.log.storage_failed();
        let end_before = partition.log.log_end_offset();
        let outcome = partition.log.io_done(result);
        let end = partition.log.log_end_offset();
        if end < end_before {
            partition.log_cut();
            if partition.leading().is_some() && is_internal(&partition.tp.topic) {
                let tp = partition.tp.clone();
                let epoch = partition.leader_epoch;
                replicas
                    .role_changes
                    .push(RoleChange::CutBack { tp, epoch, end });
            }
        }
        if let IoOutcome::Failed { error, .. } = outcome {
            // An exceeded quota needs no event here, because the storage reports once that it is
            // full.
            if !failed_before && error != IoError::QuotaExceeded {
                turn.fx.event(ClusterEvent::storage_failed(error.coded()));
            }
            if replicas
                .periodic_tasks
                .deadline(&PeriodicTask::RetryStorage)
                .is_none()
            {
                replicas
                    .periodic_tasks
                    .set(PeriodicTask::RetryStorage, turn.now + RETRY);
            }
        }
        replicas.ios.submit_log(turn, partition);
        replicas.touched.insert(log);
        if partition.config.flush_messages > 1 {
            flushing::schedule(replicas, turn.now, log);
        }
        true
    }

    /// Takes the result of a deletion. A failed one is tried again.
    pub(crate) fn deletion_ended(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        log: LogId,
        result: &IoResult,
    ) {
        let IoResult::Failed(error) = result else {
            return;
        };
        turn.fx.event(ClusterEvent::storage_failed(error.coded()));
        match replicas.partitions.get_mut(&log) {
            // A reassignment has brought the replica back meanwhile, so deleting the log again
            // would delete the new one. Nothing of the new one is in storage yet, because
            // operations complete in order.
            Some(partition) => {
                partition.log.truncate_fully_and_start_at(Offset::ZERO);
                partition.log_cut();
                replicas.touched.insert(log);
                replicas.ios.submit_log(turn, partition);
            }
            None => {
                self.undeleted.insert(log);
            }
        }
        replicas
            .periodic_tasks
            .set(PeriodicTask::RetryStorage, turn.now + RETRY);
    }

    /// Repeats the operations that failed.
    pub(crate) fn retry(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        for log in std::mem::take(&mut self.undeleted) {
            replicas
                .ios
                .submit(turn, IoPurpose::Deletion(log), IoOp::DeleteLog { log });
        }

        let mut has_failures = false;
        for stray in self
            .strays
            .values_mut()
            .filter(|stray| stray.log.storage_failed())
        {
            has_failures = true;
            stray.log.retry_storage();
            replicas
                .ios
                .submit_queued(turn, &mut stray.log, stray.incarnation);
        }
        for partition in replicas
            .partitions
            .values_mut()
            .filter(|partition| partition.log.storage_failed())
        {
            has_failures = true;
            partition.log.retry_storage();
            replicas.ios.submit_log(turn, partition);
        }
        if has_failures {
            replicas
                .periodic_tasks
                .set(PeriodicTask::RetryStorage, turn.now + RETRY);
        }
    }
}

pub(crate) fn delete(replicas: &mut Replicas, turn: &mut Turn<'_>, mut log: PartitionLog) {
    log.delete_all();
    for op in log.take_io() {
        replicas.ios.submit(turn, IoPurpose::Deletion(log.id()), op);
    }
}
