//! The state that all handlers of this crate share: the replicas on this broker, and the cluster's
//! partitions and brokers. Each handler owns its waiting requests, and is called with
//! `&mut Replicas` and `&mut Turn`.
//!
//! A handler that changes a partition adds it to `touched`. At the end of the turn
//! `ReplicaManager::finish` raises the partition's high watermark and wakes the requests that wait
//! for it.

use tabmq_base::config::BrokerConfig;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, Timers};
use tabmq_base::types::{BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, TopicPartition};
use tabmq_effects::{RequestId, StorageUser, Turn};
use tabmq_log::PartitionLog;
use tabmq_log::io::{IoId, IoOp};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::error::IS_FULL;

use super::directory::{Directory, is_internal};
use super::isr::IsrChanges;
use super::log_config::log_config;
use super::partition::{Partition, Role, RoleTransition};
use super::partitions::Partitions;
use super::shortage::{Reclaim, is_journal};
use super::spec::{LocalReadId, MarkerWritten, PartitionSpec, RoleChange};

/// Periodic work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PeriodicTask {
    /// Look for followers that lag. Twice per `replica.lag.time.max.ms`, as in Kafka.
    CheckIsrs,
    /// Write the high watermark checkpoint.
    Checkpoint,
    /// Try storage again after a failure.
    RetryStorage,
    /// Delete segments that `retention.ms` or `retention.bytes` no longer keeps.
    Retention,
    /// Compact a log.
    Clean,
    /// Make room in the queue server's journal.
    Reclaim,
    /// Flush a log for `flush.ms`.
    Flush(LogId),
}

/// The purpose of a storage operation. It determines which handler gets the result.
#[derive(Debug, Clone, Copy)]
pub(crate) enum IoPurpose {
    /// An operation of a log itself. The log takes the results in the order of the operations.
    Log { log: LogId, incarnation: u64 },
    /// The deletion of a log whose replica is removed.
    Deletion(LogId),
    /// A read of one partition for a fetch.
    Fetch { number: u64, entry: usize },
    /// A read ahead for a later fetch.
    ReadAhead(u64),
    /// A read for a look-up by time.
    Lookup(u64),
    /// A read for a coordinator.
    Local(LocalReadId),
    /// A read or write that a repair waits for, with the id of its last fetch. `None` if nothing
    /// waits.
    Repair(Option<RequestId>),
    /// The high watermark checkpoint.
    Checkpoint,
}

/// Storage operations under way.
#[derive(Debug, Clone, Default)]
pub(crate) struct PendingIo {
    under_way: SortedMap<IoId, IoPurpose>,
    /// True while the queue server's journal writes into the storage's reserve.
    pub(crate) journal_claims_reserve: bool,
}

impl PendingIo {
    /// Submits an operation.
    pub(crate) fn submit(&mut self, turn: &mut Turn<'_>, purpose: IoPurpose, op: IoOp) {
        self.under_way
            .insert(turn.fx.submit(StorageUser::Replicas, op), purpose);
    }

    /// Submits the operations that a partition's log has queued.
    pub(crate) fn submit_log(&mut self, turn: &mut Turn<'_>, partition: &mut Partition) {
        let purpose = IoPurpose::Log {
            log: partition.id,
            incarnation: partition.incarnation,
        };
        for mut op in partition.log.take_io() {
            if self.journal_claims_reserve && is_journal(partition) {
                op.claim_reserve();
            }
            self.submit(turn, purpose, op);
        }
    }

    /// Like `submit_log`, but appends may use the storage's reserve.
    pub(crate) fn submit_tail(&mut self, turn: &mut Turn<'_>, partition: &mut Partition) {
        let purpose = IoPurpose::Log {
            log: partition.id,
            incarnation: partition.incarnation,
        };
        for mut op in partition.log.take_io() {
            if matches!(op, IoOp::Append { .. }) {
                op.claim_reserve();
            }
            self.submit(turn, purpose, op);
        }
    }

    /// Submits the operations that a log has queued.
    pub(crate) fn submit_queued(
        &mut self,
        turn: &mut Turn<'_>,
        log: &mut PartitionLog,
        incarnation: u64,
    ) {
        let purpose = IoPurpose::Log {
            log: log.id(),
            incarnation,
        };
        for op in log.take_io() {
            self.submit(turn, purpose, op);
        }
    }

    /// Removes an operation that has ended, and returns its purpose.
    pub(crate) fn ended(&mut self, io: IoId) -> Option<IoPurpose> {
        #[cfg(debug_assertions)]
        if let Some(IoPurpose::Log { log: ended, .. }) = self.under_way.get(&io) {
            let mut earlier = self.under_way.iter().take_while(|(id, _)| **id < io);
            debug_assert!(
                !earlier.any(|(_, op)| matches!(op, IoPurpose::Log { log, .. } if log == ended)),
                "a log's operations complete in order"
            );
        }
        self.under_way.remove(&io)
    }
}

/// The replicas on this broker, with the state that all handlers share.
#[derive(Debug, Clone)]
pub(crate) struct Replicas {
    pub(crate) node_id: BrokerId,
    pub(crate) config: BrokerConfig,
    /// The epoch of this broker's registration.
    pub(crate) broker_epoch: Option<BrokerEpoch>,
    pub(crate) directory: Directory,
    pub(crate) partitions: Partitions,
    /// When each follower has last fetched from this broker.
    pub(crate) fetched_at: SortedMap<BrokerId, Instant>,
    pub(crate) ios: PendingIo,
    pub(crate) isr_changes: IsrChanges,
    pub(crate) periodic_tasks: Timers<PeriodicTask>,
    /// Partitions changed in this turn.
    pub(crate) touched: SortedSet<LogId>,
    /// The partitions led here that the next check of ISRs visits: those that have changed, or have
    /// a follower that lags.
    pub(crate) to_check: SortedSet<LogId>,
    /// Role changes of internal topics' partitions, for the coordinators.
    pub(crate) role_changes: Vec<RoleChange>,
    /// Markers appended to internal topics' partitions, for the coordinators.
    pub(crate) markers_written: Vec<MarkerWritten>,
    /// Set while other brokers may lead this broker's partitions without this broker knowing it.
    pub(crate) suspended: bool,
    /// The storage refuses clients' records because it is full.
    pub(crate) storage_full: bool,
    pub(crate) reclaim: Reclaim,
    /// The bytes that followers have put into the reserve since the storage became full: see
    /// `follower::tail`.
    pub(crate) tail_bytes: usize,
    /// The error message for records that are refused because the storage is full.
    pub(crate) storage_full_message: String,
    /// Set when other brokers must take over this broker's leaderships.
    pub(crate) steps_aside: bool,
}

impl Replicas {
    pub(crate) fn new(config: &BrokerConfig) -> Self {
        Self {
            node_id: config.node_id,
            config: config.clone(),
            broker_epoch: None,
            directory: Directory::default(),
            partitions: Partitions::default(),
            fetched_at: SortedMap::new(),
            ios: PendingIo::default(),
            isr_changes: IsrChanges::default(),
            periodic_tasks: Timers::default(),
            touched: SortedSet::new(),
            to_check: SortedSet::new(),
            role_changes: Vec::new(),
            markers_written: Vec::new(),
            suspended: false,
            storage_full: false,
            reclaim: Reclaim::default(),
            tail_bytes: 0,
            storage_full_message: format!("The storage {IS_FULL}."),
            steps_aside: false,
        }
    }

    /// A partition, if this broker leads it in `epoch` (KIP-320). `None` accepts any epoch.
    pub(crate) fn led_in(
        &self,
        log: LogId,
        epoch: Option<LeaderEpoch>,
    ) -> Result<&Partition, ErrorCode> {
        let partition = self
            .partitions
            .get(&log)
            .ok_or(ErrorCode::NotLeaderOrFollower)?;
        partition.leading_in(epoch)?;
        Ok(partition)
    }

    pub(crate) fn named(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.partitions.get(&self.directory.log_id(tp)?)
    }

    /// The partitions that this broker leads.
    pub(crate) fn led(&self) -> Vec<LogId> {
        let leading = self
            .partitions
            .values()
            .filter(|partition| partition.leading().is_some());
        leading.map(|partition| partition.id).collect()
    }

    /// Partitions led here with fewer in-sync replicas than `min.insync.replicas`.
    pub(crate) fn under_min_isr(&self) -> usize {
        let led = self
            .partitions
            .values()
            .filter(|partition| partition.leading().is_some());
        led.filter(|partition| partition.is_under_min_isr()).count()
    }

    /// Time between two checks for followers that lag.
    pub(crate) fn isr_check_interval(&self) -> Duration {
        (self.config.replica_lag_time_max() / 2).max(Duration::from_millis(1))
    }

    /// Gives a replica the role and the configs in `spec`. `None` if a later state is known.
    pub(crate) fn assign(
        &mut self,
        turn: &mut Turn<'_>,
        spec: &PartitionSpec,
    ) -> Option<RoleTransition> {
        let id = spec.log_id();
        let partition = self.partitions.get_mut(&id)?;
        partition.log.set_config(log_config(spec));
        if spec.leader_epoch < partition.leader_epoch
            || spec.partition_epoch < partition.partition_epoch
        {
            partition.config = spec.config.clone();
            partition.reconsider_cleaning(turn.fx);
            return None;
        }
        if spec.partition_epoch > partition.partition_epoch
            || spec.leader_epoch > partition.leader_epoch
        {
            self.isr_changes.withdraw(id);
        }

        let transition = partition.apply(turn.now, self.node_id, spec);
        partition.reconsider_cleaning(turn.fx);
        if transition.changed {
            turn.fx.event(partition.role_event());
        }

        if is_internal(&spec.tp.topic) {
            let tp = || spec.tp.clone();
            self.role_changes.extend(
                transition
                    .resigned
                    .map(|epoch| RoleChange::Resigned { tp: tp(), epoch }),
            );
            if transition.elected {
                let epoch = spec.leader_epoch;
                self.role_changes
                    .push(RoleChange::BecameLeader { tp: tp(), epoch });
            }
        }
        self.ios.submit_log(turn, partition);
        self.touched.insert(id);
        Some(transition)
    }

    /// Removes a replica. The caller must delete its log.
    pub(crate) fn remove(&mut self, id: LogId) -> Option<Partition> {
        let partition = self.partitions.remove(&id)?;
        self.isr_changes.withdraw(id);
        if partition.leading().is_some() {
            self.role_changes.extend(partition.resignation());
        }
        self.touched.insert(id);
        Some(partition)
    }

    /// Raises a partition's high watermark, and emits an event with the replica's offsets. If the
    /// high watermark has moved, returns the partition and the previous high watermark.
    pub(crate) fn advance(
        &mut self,
        turn: &mut Turn<'_>,
        log: LogId,
    ) -> Option<(&Partition, Offset)> {
        let partition = self.partitions.get_mut(&log)?;
        if let Role::Leader(leader) = &mut partition.role {
            leader.count_skipped_fetches(
                &self.fetched_at,
                &partition.isr,
                partition.log.log_end_offset(),
            );
            self.to_check.insert(log);
        }

        let directory = &self.directory;
        let lag_max = self.config.replica_lag_time_max();
        let eligible = |id, epoch| directory.is_eligible(id, epoch);
        let before = partition.high_watermark;
        let moved = partition.advance_high_watermark(turn.now, lag_max, eligible);
        debug_assert!(
            partition.high_watermark <= partition.log.durable_end_offset(),
            "a replica counts only its durable records"
        );
        turn.fx.events.extend(partition.progress_event());
        turn.fx.events.extend(partition.segments_event());
        moved.then_some((partition, before))
    }
}
