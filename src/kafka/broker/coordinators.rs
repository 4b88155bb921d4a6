//! This broker's coordinators. Each keeps its state in an internal topic. This module reports
//! changes of the topic's partitions on this broker to the coordinator, and appends the
//! coordinator's records to them.

use bytes::Bytes;

use tabmq_base::config::{InternalTopic, OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{Offset, PartitionIndex, TopicName, TopicPartition};
use tabmq_coordinator::{
    Coordinator, GroupCoordinator, Log, PendingWrite, ShareCoordinator, TransactionCoordinator,
};
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;
use tabmq_replica::{LocalRead, LocalReadId, MarkerWritten, ReplicaManager, RoleChange};

use super::Broker;

/// The newest read of each partition, while storage has not completed it.
type Reads = SortedMap<TopicPartition, LocalReadId>;

/// This broker's coordinators and their pending reads.
#[derive(Clone)]
pub(crate) struct Coordinators {
    pub(super) groups: GroupCoordinator,
    pub(super) transactions: TransactionCoordinator,
    pub(super) shares: ShareCoordinator,
    reads: Reads,
}

impl Coordinators {
    pub(super) fn new(
        groups: GroupCoordinator,
        transactions: TransactionCoordinator,
        shares: ShareCoordinator,
    ) -> Self {
        Self {
            groups,
            transactions,
            shares,
            reads: Reads::new(),
        }
    }

    /// Each coordinator with the topic that holds its state, and the pending reads. To add a
    /// coordinator, add a line here.
    fn all(
        &mut self,
    ) -> (
        [(&'static InternalTopic, &mut dyn Coordinator); 3],
        &mut Reads,
    ) {
        let all: [(_, &mut dyn Coordinator); 3] = [
            (OFFSETS_TOPIC, &mut self.groups),
            (TRANSACTIONS_TOPIC, &mut self.transactions),
            (SHARES_TOPIC, &mut self.shares),
        ];
        (all, &mut self.reads)
    }

    /// The topic whose partition leaders coordinate keys of this `KeyType` of FindCoordinator.
    pub(super) fn topic_of(&mut self, key_type: i8) -> Option<&'static InternalTopic> {
        let (all, _) = self.all();
        all.into_iter()
            .map(|(topic, _)| topic)
            .find(|topic| topic.keys as i8 == key_type)
    }

    pub(super) fn tick(&mut self, turn: &mut Turn<'_>) {
        let (all, _) = self.all();
        all.into_iter()
            .for_each(|(_, coordinator)| coordinator.tick(turn));
    }

    pub(super) fn next_deadline(&mut self) -> Option<Instant> {
        let (all, _) = self.all();
        all.into_iter()
            .map(|(_, coordinator)| coordinator.next_deadline())
            .fold(None, earliest)
    }

    pub(super) fn time_jumped(&mut self, late: Duration) {
        let (all, _) = self.all();
        all.into_iter()
            .for_each(|(_, coordinator)| coordinator.time_jumped(late));
    }

    pub(super) fn set_suspended(&mut self, suspended: bool) {
        let (all, _) = self.all();
        all.into_iter()
            .for_each(|(_, coordinator)| coordinator.set_suspended(suspended));
    }
}

impl Broker {
    /// Passes role changes, completed reads and new high watermarks to the coordinators, and
    /// appends their writes to the logs.
    pub(super) fn drive_coordinators(&mut self, now: Instant) {
        for change in self.replicas.take_role_changes() {
            self.apply_role_change(now, change);
        }

        for (id, result) in self.replicas.take_local_reads() {
            self.probe_read(id, &result);
            let reads = &mut self.coordinators.reads;
            let Some(tp) = reads
                .iter()
                .find(|(_, read)| **read == id)
                .map(|(tp, _)| tp.clone())
            else {
                continue;
            };
            reads.remove(&tp);
            self.each_coordinator(now, Some(&tp.topic), |coordinator, log, turn| {
                coordinator.read_done(turn, tp.partition, result.clone(), log);
            });
        }

        self.each_coordinator(now, None, |coordinator, log, turn| {
            coordinator.retry_reads(turn, log)
        });

        for (tp, high_watermark) in self.replicas.take_progress() {
            self.each_coordinator(now, Some(&tp.topic), |coordinator, _, turn| {
                coordinator.committed(turn, tp.partition, high_watermark);
            });
        }
        for MarkerWritten {
            tp,
            end,
            producer_id,
            commit,
        } in self.replicas.take_markers()
        {
            self.each_coordinator(now, Some(&tp.topic), |coordinator, _, turn| {
                coordinator.marker_appended(turn, tp.partition, end, producer_id, commit);
            });
        }
        self.each_coordinator(now, None, |coordinator, log, turn| {
            coordinator.append_writes(turn, log)
        });
    }

    /// Writes the markers of decided transactions, and gives the transaction coordinator the
    /// producer id that it may need.
    pub(super) fn end_transactions(&mut self, now: Instant) {
        self.verify_again(now);

        let transactions = &mut self.coordinators.transactions;
        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        if transactions.wants_producer_id()
            && let Some(id) = self.producer_ids.next(now)
        {
            transactions.set_spare_id(id);
        }

        let timeout = self.config.request_timeout();
        let has_completed = self.markers.tick(turn, transactions, &self.image, timeout);
        if self.add_waiting_partitions(now) || has_completed {
            self.each_coordinator(now, None, |coordinator, log, turn| {
                coordinator.append_writes(turn, log)
            });
        }
    }

    fn apply_role_change(&mut self, now: Instant, change: RoleChange) {
        match change {
            RoleChange::BecameLeader { tp, epoch } => {
                self.each_coordinator(now, Some(&tp.topic), |coordinator, log, turn| {
                    coordinator.elected(turn, tp.partition, epoch, log);
                });
            }
            RoleChange::Resigned { tp, .. } => {
                self.each_coordinator(now, Some(&tp.topic), |coordinator, _, turn| {
                    coordinator.resigned(turn, tp.partition);
                });
            }
            RoleChange::CutBack { tp, epoch, end } => {
                self.each_coordinator(now, Some(&tp.topic), |coordinator, log, turn| {
                    coordinator.cut_back(turn, tp.partition, epoch, end, log);
                });
            }
        }
    }

    /// Calls `act` with the coordinator of `topic` and its log, or with each coordinator if `topic`
    /// is `None`.
    fn each_coordinator(
        &mut self,
        now: Instant,
        topic: Option<&TopicName>,
        mut act: impl FnMut(&mut dyn Coordinator, &mut dyn Log, &mut Turn<'_>),
    ) {
        let (all, reads) = self.coordinators.all();
        for (internal, coordinator) in all {
            if topic.is_none_or(|topic| topic.as_str() == internal.name) {
                let topic = internal.name;
                let replicas = &mut self.replicas;
                let mut log = TopicLog {
                    topic,
                    replicas,
                    reads: &mut *reads,
                    has_appended: false,
                };
                let turn = &mut Turn {
                    now,
                    fx: &mut self.fx,
                };
                act(coordinator, &mut log, turn);
                if log.has_appended {
                    self.replicas.end_appends(turn);
                }
            }
        }
    }
}

/// The partitions of one internal topic, as this broker's replicas hold them.
struct TopicLog<'a> {
    topic: &'static str,
    replicas: &'a mut ReplicaManager,
    reads: &'a mut Reads,
    has_appended: bool,
}

impl TopicLog<'_> {
    fn partition(&self, partition: PartitionIndex) -> TopicPartition {
        TopicPartition::new(self.topic, partition.0)
    }
}

impl Log for TopicLog<'_> {
    fn bounds(&self, partition: PartitionIndex) -> (Offset, Offset) {
        let status = self.replicas.status(&self.partition(partition));
        status.map_or((Offset::ZERO, Offset::ZERO), |status| {
            (status.log_start, status.high_watermark)
        })
    }

    fn read(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        from: Offset,
        bytes_max: usize,
    ) -> Result<Option<Bytes>, ErrorCode> {
        let tp = self.partition(partition);
        match self.replicas.read_local(turn, &tp, from, bytes_max)? {
            LocalRead::Batches(bytes) => Ok(Some(bytes)),
            LocalRead::Pending(id) => {
                self.reads.insert(tp, id);
                Ok(None)
            }
        }
    }

    fn append(&mut self, turn: &mut Turn<'_>, write: &PendingWrite) -> Result<Offset, ErrorCode> {
        let tp = self.partition(write.partition);
        let status = self
            .replicas
            .status(&tp)
            .ok_or(ErrorCode::NotLeaderOrFollower)?;
        if status.role != "leader" || status.leader_epoch != write.epoch {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        if let Some(txn) = write.txn {
            self.replicas
                .check_transaction(&tp, (txn.producer, txn.epoch), txn.verified)?;
        }

        self.has_appended = true;
        self.replicas
            .append_as_leader(turn, &tp, &write.batch(), true)
    }
}
