//! The invariants: rules that must hold at every moment of a run. Each has its own file. After each
//! step, `Checker` checks everything that the step may have changed.

mod accepted_is_final;
mod acked_records_kept;
mod commits_durable;
mod compacted_logs_complete;
mod consumers_see_committed;
mod dates_hold;
mod dead_letters;
mod elections_needed;
mod epochs_monotonic;
mod exactly_once;
mod group_offsets_monotonic;
mod high_watermark_monotonic;
mod images_agree;
mod isr_members;
mod leader_completeness;
mod log_matching;
mod losses;
mod no_duplicates;
mod no_stale_leaders;
mod one_holder;
mod one_leader;
mod one_owner;
mod partition_order;
mod progress;
mod reassignments_complete;
mod replicas_agree;
mod revoked_first;
mod transactions_whole;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::{Bytes, BytesMut};

use tabmq_base::config::{OFFSETS_TOPIC, SHARES_TOPIC};
use tabmq_base::types::{
    BrokerId, LeaderEpoch, LogId, Offset, PartitionIndex, TopicId, TopicPartition,
};
use tabmq_broker::Broker;
use tabmq_coordinator::ShareState;
use tabmq_coordinator::share::schema::ShareRecord;
use tabmq_log::{PartitionLog, ReadOutcome};
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::Record;
use tabmq_replica::{ReplicaFingerprint, ReplicaStatus};

use super::history::{BatchMark, History};
use super::storage::FaultyStorage;
use super::world::World;

pub(crate) use accepted_is_final::AcceptedIsFinal;
pub(crate) use acked_records_kept::AckedRecordsKept;
pub(crate) use consumers_see_committed::ConsumersSeeCommitted;
pub(crate) use dead_letters::DeadLetters;
pub use exactly_once::ExactlyOnce;
pub(crate) use exactly_once::RESULTS;
pub use group_offsets_monotonic::GroupOffsetsMonotonic;
pub use no_duplicates::NoDuplicates;
pub use no_stale_leaders::NoStaleLeaders;
pub(crate) use one_holder::OneHolder;
pub(crate) use one_owner::OneOwner;
pub(crate) use partition_order::PartitionOrder;
pub(crate) use progress::all_caught_up;
pub use progress::metadata_caught_up;
pub(crate) use transactions_whole::Ended;
pub use transactions_whole::TransactionsWhole;

use commits_durable::CommitsDurable;
pub(super) use commits_durable::stored_end;
use compacted_logs_complete::CompactedLogsComplete;
pub(super) use dates_hold::{DatesHold, EXPIRING};
use elections_needed::ElectionsNeeded;
use epochs_monotonic::EpochsMonotonic;
use high_watermark_monotonic::HighWatermarkMonotonic;
use images_agree::ImagesAgree;
use isr_members::IsrMembers;
use leader_completeness::LeaderCompleteness;
use log_matching::LogMatching;
use losses::Losses;
use one_leader::OneLeader;
use reassignments_complete::ReassignmentsComplete;
use replicas_agree::ReplicasAgree;
use revoked_first::RevokedFirst;

/// A broken invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The invariant's name, which is also the name of its file.
    pub invariant: &'static str,
    /// What the check found.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.invariant, self.what)
    }
}

/// The result of a check.
pub type Checked = Result<(), Violation>;

/// A view of a log that a step may have changed: a partition's replica, or a broker's copy of the
/// metadata log.
pub(super) struct LogView<'a> {
    pub(super) broker: BrokerId,
    /// The number of times that the broker has started.
    pub(super) incarnation: u64,
    pub(super) id: LogId,
    /// The partition; `None` for the metadata log.
    pub(super) tp: Option<&'a TopicPartition>,
    pub(super) log: &'a PartitionLog,
    pub(super) high_watermark: Offset,
    /// The replica's leader epoch.
    pub(super) epoch: LeaderEpoch,
    /// The epoch that this replica leads, if it leads.
    pub(super) leads: Option<LeaderEpoch>,
}

impl LogView<'_> {
    /// The log's name in the trace.
    pub(super) fn name(&self) -> String {
        self.tp
            .map_or_else(|| "the metadata log".to_owned(), ToString::to_string)
    }

    fn metadata_log_state(&self) -> MetadataLogState {
        MetadataLogState {
            leads: self.leads,
            truncations: self.log.truncations(),
            log_end: self.log.log_end_offset(),
            durable_end: self.log.durable_end_offset(),
            high_watermark: self.high_watermark,
        }
    }
}

/// How far one replica has been checked, and its state at that check.
#[derive(Debug, Clone, Default)]
struct CheckProgress {
    incarnation: u64,
    truncations: u64,
    is_truncating: bool,
    log_end: Offset,
    durable_end: Offset,
    high_watermark: Offset,
    leads: Option<LeaderEpoch>,
    /// Batches below this offset were compared with batches of the same epoch on other replicas.
    matched: Offset,
    last: Option<BatchMark>,
    /// Batches below this offset were compared with the committed history.
    agreed: Offset,
}

/// The state of a broker's logs at the previous check. Most steps change one log or none, and a
/// comparison with this state finds the changed ones without a lookup for each log.
#[derive(Debug, Clone, Default)]
struct BrokerLogs {
    incarnation: u64,
    quorum: Option<MetadataLogState>,
    /// In the order of their log ids.
    replicas: Vec<(LogId, ReplicaFingerprint)>,
}

/// A summary of a broker's metadata log, which differs after any change of that log.
#[derive(Debug, Clone, PartialEq, Eq)]
struct MetadataLogState {
    leads: Option<LeaderEpoch>,
    truncations: u64,
    log_end: Offset,
    durable_end: Offset,
    high_watermark: Offset,
}

/// Checks the state of all brokers.
#[derive(Debug, Clone, Default)]
pub struct Checker {
    /// The committed history so far.
    pub history: History,
    /// Losses of records that a fault has caused.
    pub losses: Losses,
    checked: BTreeMap<(BrokerId, LogId), CheckProgress>,
    seen: BTreeMap<BrokerId, BrokerLogs>,
    /// Logs with a violation. The Lab goes on after one, and further checks of the log would only
    /// repeat it.
    unchecked: BTreeSet<LogId>,
    compacted: CompactedLogsComplete,
    one_leader: OneLeader,
    log_matching: LogMatching,
    leader_completeness: LeaderCompleteness,
    epochs: EpochsMonotonic,
    elections: ElectionsNeeded,
    images: ImagesAgree,
    isr_members: IsrMembers,
    reassignments: ReassignmentsComplete,
    high_watermark: HighWatermarkMonotonic,
    replicas_agree: ReplicasAgree,
    commits_durable: CommitsDurable,
    /// Checks leaders that return from a pause.
    pub stale_leaders: NoStaleLeaders,
    /// Checks committed records for duplicates.
    pub no_duplicates: NoDuplicates,
    /// Checks the committed offsets of groups.
    pub group_offsets: GroupOffsetsMonotonic,
    /// Checks transactions.
    pub transactions: TransactionsWhole,
    /// Checks the results of a program that reads, processes and writes.
    pub exactly_once: ExactlyOnce,
    revoked_first: RevokedFirst,
    /// The committed state of a run's share group, which reads one partition.
    pub share_state: ShareState,
}

impl Checker {
    /// Checks one broker after a step.
    pub fn check_broker(&mut self, world: &World, id: BrokerId) -> Checked {
        let (Some(broker), Some(storage)) = (world.broker(id), world.storage(id)) else {
            return Ok(());
        };

        let incarnation = world.incarnation(id);
        let quorum = broker.quorum();
        let epoch = quorum.epoch();
        let leads = quorum.is_leader().then_some(epoch);
        self.epochs.quorum(id, incarnation, epoch, storage)?;
        self.elections.quorum(world.now(), id, quorum)?;

        let view = LogView {
            broker: id,
            incarnation,
            id: LogId::METADATA,
            tp: None,
            log: quorum.log(),
            high_watermark: quorum.high_watermark(),
            epoch,
            leads,
        };

        let mut seen = self.seen.remove(&id).unwrap_or_default();
        if seen.incarnation != incarnation {
            seen = BrokerLogs {
                incarnation,
                ..BrokerLogs::default()
            };
            self.forget_removed(id, broker);
        }

        let state = Some(view.metadata_log_state());
        if seen.quorum != state {
            self.check_log(world, storage, &view, None)?;
            seen.quorum = state;
        }

        let replayed = broker.replayed();
        let image = broker.image();
        self.losses.replayed(id, broker);
        self.images.replayed(id, replayed, image)?;
        self.reassignments.replayed(replayed, image)?;
        if let Some(snapshot) = quorum.latest_snapshot() {
            self.images.snapshot(id, snapshot)?;
        }
        self.isr_members
            .replayed(world, replayed, image, &self.history, &self.losses)?;

        self.check_replicas(world, id, &mut seen.replicas)?;
        self.seen.insert(id, seen);

        broker
            .replicas()
            .overlooked_by_a_session()
            .map_or(Ok(()), |log| {
                let what = format!("a fetch session of broker {id} skips {log}, which has changed");
                Err(Violation {
                    invariant: "progress",
                    what,
                })
            })
    }

    /// Checks the replicas of a broker that have changed since they were last `seen`.
    fn check_replicas(
        &mut self,
        world: &World,
        id: BrokerId,
        seen: &mut Vec<(LogId, ReplicaFingerprint)>,
    ) -> Checked {
        let Some(broker) = world.broker(id) else {
            return Ok(());
        };
        let replicas = broker.replicas();

        // If replicas were added or removed, the two lists can't be compared by position.
        if !replicas
            .fingerprints()
            .map(|(log, ..)| log)
            .eq(seen.iter().map(|(log, _)| *log))
        {
            self.forget_removed(id, broker);
            let previous: BTreeMap<LogId, ReplicaFingerprint> = seen.drain(..).collect();
            for (log, tp, snapshot) in replicas.fingerprints() {
                if previous.get(&log) != Some(&snapshot) {
                    self.check_replica(world, id, tp)?;
                }
                seen.push((log, snapshot));
            }
            return Ok(());
        }

        for ((_, tp, snapshot), (_, seen)) in replicas.fingerprints().zip(seen) {
            if *seen != snapshot {
                self.check_replica(world, id, tp)?;
                *seen = snapshot;
            }
        }
        Ok(())
    }

    fn check_replica(&mut self, world: &World, id: BrokerId, tp: &TopicPartition) -> Checked {
        let (Some(broker), Some(storage)) = (world.broker(id), world.storage(id)) else {
            return Ok(());
        };
        let (Some(status), Some(log)) = (broker.replicas().status(tp), broker.replicas().log(tp))
        else {
            return Ok(());
        };

        let view = LogView {
            broker: id,
            incarnation: world.incarnation(id),
            id: log.id(),
            tp: Some(tp),
            log,
            high_watermark: status.high_watermark,
            epoch: status.leader_epoch,
            leads: (status.role == "leader").then_some(status.leader_epoch),
        };
        if self.unchecked.contains(&view.id) {
            return Ok(());
        }

        self.epochs.partition(&view, status.leader_epoch)?;
        self.check_log(world, storage, &view, Some(&status))
            .inspect_err(|_| {
                self.unchecked.insert(view.id);
            })
    }

    /// The progress of the checks of a broker's replicas.
    fn checked_replicas(&self, id: BrokerId) -> impl Iterator<Item = (LogId, &CheckProgress)> {
        let first = LogId {
            topic_id: TopicId::default(),
            partition: PartitionIndex(0),
        };
        let own = self
            .checked
            .range((id, first)..)
            .take_while(move |((broker, _), _)| *broker == id);
        own.map(|((_, log), progress)| (*log, progress))
            .filter(|(log, _)| *log != LogId::METADATA)
    }

    /// Forgets the replicas that were removed from a broker. If one comes back, it is a new
    /// replica.
    fn forget_removed(&mut self, id: BrokerId, broker: &Broker) {
        // Both lists are in the order of their log ids.
        let mut hosted = broker
            .replicas()
            .fingerprints()
            .map(|(log, _, _)| log)
            .peekable();
        let mut removed = Vec::new();
        for (log, _) in self.checked_replicas(id) {
            while hosted.next_if(|other| *other < log).is_some() {}
            if hosted.peek() != Some(&log) {
                removed.push(log);
            }
        }

        for log in removed {
            self.checked.remove(&(id, log));
            self.log_matching.forget(id, log);
            self.high_watermark.forget(id, log);
            self.transactions.forget(id, log);
        }
    }

    /// Brings the progress of a log up to date, and checks the log if it has changed.
    fn check_log(
        &mut self,
        world: &World,
        storage: &FaultyStorage,
        view: &LogView<'_>,
        status: Option<&ReplicaStatus>,
    ) -> Checked {
        let progress = self.checked.entry((view.broker, view.id)).or_default();
        let end = view.log.log_end_offset();
        let unchanged = progress.incarnation == view.incarnation
            && progress.truncations == view.log.truncations()
            && progress.log_end == end
            && progress.durable_end == view.log.durable_end_offset()
            && progress.high_watermark == view.high_watermark
            && progress.leads == view.leads;
        let elected = view.leads.is_some()
            && (progress.leads != view.leads || progress.incarnation != view.incarnation);

        // A truncation that reads from storage may end lower than it began: at the start of a
        // batch, or at damage.
        let is_cut_further = progress.is_truncating && end < progress.log_end;
        progress.is_truncating = view.log.is_truncating();
        if progress.incarnation != view.incarnation
            || progress.truncations != view.log.truncations()
            || is_cut_further
        {
            progress.matched = view.log.log_start_offset();
            progress.agreed = progress.matched;
            progress.last = None;
            self.log_matching.forget(view.broker, view.id);
            // A replica that has found damage leaves the ISR, and then fetches committed records
            // again.
            if storage.was_damaged(view.id)
                && status.is_some_and(|status| !status.isr.contains(&view.broker))
            {
                self.high_watermark.forget(view.broker, view.id);
                self.transactions.forget(view.broker, view.id);
            }
        }

        progress.incarnation = view.incarnation;
        progress.truncations = view.log.truncations();
        progress.log_end = end;
        progress.durable_end = view.log.durable_end_offset();
        progress.high_watermark = view.high_watermark;
        progress.leads = view.leads;
        if !unchanged {
            self.check_changed_log(world, storage, view, elected)?;
        }

        let partition_epoch = status
            .map(|status| status.partition_epoch)
            .unwrap_or_default();
        let taken_off = |id| {
            self.reassignments
                .was_removed_after(view.id, id, partition_epoch)
        };
        self.commits_durable
            .check(world, view, status, &self.losses, taken_off)
    }

    /// Checks a log after a change.
    fn check_changed_log(
        &mut self,
        world: &World,
        storage: &FaultyStorage,
        view: &LogView<'_>,
        elected: bool,
    ) -> Checked {
        self.one_leader.check(world, view)?;
        self.stale_leaders.check(view)?;
        self.high_watermark.check(view)?;
        if self.compacted.has(view.id) {
            return self.compacted.check(view, elected);
        }

        self.match_batches(storage, view)?;
        let new = self.extend_history(storage, view)?;
        if let Some(tp) = view.tp {
            self.check_new_records(tp, &new)?;
        }
        self.transactions.check(view)?;

        if elected {
            self.leader_completeness
                .elected(view, &self.history, &mut |from, to| {
                    read(view.log, storage, from, to)
                })?;
        }
        Ok(())
    }

    /// Compares the new batches of a replica with batches of the same epoch on other replicas.
    fn match_batches(&mut self, storage: &FaultyStorage, view: &LogView<'_>) -> Checked {
        let Some(progress) = self.checked.get_mut(&(view.broker, view.id)) else {
            return Ok(());
        };
        let end = view
            .log
            .damaged_from()
            .unwrap_or(view.log.durable_end_offset());
        if progress.matched >= end {
            return Ok(());
        }

        let bytes = read(view.log, storage, progress.matched, end);
        for (header, _) in batches(&bytes).map_while(Result::ok) {
            let mark = BatchMark::from(&header);
            self.log_matching
                .batch(view, &mark, progress.last.as_ref())?;
            progress.matched = mark.next;
            progress.last = Some(mark);
        }
        Ok(())
    }

    /// Compares the batches below the replica's high watermark with the committed history, and adds
    /// the new ones to it.
    fn extend_history(
        &mut self,
        storage: &FaultyStorage,
        view: &LogView<'_>,
    ) -> Result<Vec<Record>, Violation> {
        let Some(progress) = self.checked.get_mut(&(view.broker, view.id)) else {
            return Ok(Vec::new());
        };
        if view.tp.is_some() {
            // Retention may have deleted records before this replica had them.
            progress.agreed = progress.agreed.max(view.log.log_start_offset());
        }
        if progress.agreed >= view.high_watermark {
            return Ok(Vec::new());
        }

        let bytes = read(view.log, storage, progress.agreed, view.high_watermark);
        let mut new =
            self.history
                .extend(view.id, view.tp, &bytes, view.high_watermark, view.epoch);
        new.extend(self.transactions.committed(view, &bytes)?);
        self.replicas_agree.committed(view, &bytes, &self.history)?;
        progress.agreed = view.high_watermark;
        Ok(new)
    }

    /// Passes newly committed records to the invariants of their topic.
    fn check_new_records(&mut self, tp: &TopicPartition, new: &[Record]) -> Checked {
        for record in new {
            if tp.topic.as_str() == OFFSETS_TOPIC.name {
                self.group_offsets.record(record)?;
                self.revoked_first.record(record)?;
            } else if tp.topic.as_str() == SHARES_TOPIC.name {
                let decoded = record
                    .key
                    .as_ref()
                    .and_then(|key| ShareRecord::decode(key, record.value.as_ref()));
                self.share_state = decoded.and_then(|record| record.value).unwrap_or_default();
            } else if tp.topic.as_str() == RESULTS {
                self.exactly_once.result(record)?;
            } else {
                self.no_duplicates.record(tp, record)?;
            }
        }
        Ok(())
    }

    /// The highest offset up to which any broker has replayed the metadata log.
    pub(crate) fn highest_replayed_offset(&self) -> Offset {
        self.isr_members.newest()
    }

    /// Call this before a replica is compacted. From then on its offsets are checked, but not its
    /// batches.
    pub fn compacts(&mut self, log: LogId) {
        self.compacted.add(log);
    }

    /// Call this before a broker loses the writes that it has not flushed.
    pub(crate) fn loses_power(&mut self, world: &World, broker: BrokerId) {
        let logs = self
            .checked
            .keys()
            .filter(|(id, _)| *id == broker)
            .map(|(_, log)| *log);
        logs.for_each(|log| self.log_matching.forget(broker, log));
        self.losses.happens(world, broker);
    }

    /// Call this before a broker loses its storage.
    pub(crate) fn loses_storage(&mut self, world: &World, broker: BrokerId) {
        self.loses_power(world, broker);
        self.epochs.forget(broker);
    }
}

/// Reads a replica's whole batches between two offsets, from memory or storage.
pub fn read(log: &PartitionLog, storage: &FaultyStorage, from: Offset, to: Offset) -> Bytes {
    let mut found = BytesMut::new();
    let mut at = from;
    while at < to {
        let bytes = match log.read(at, to, usize::MAX / 2, true) {
            ReadOutcome::Batches(bytes) => bytes,
            ReadOutcome::OutOfRange => break,
            ReadOutcome::NeedsIo(_) => {
                let chunks = storage.read_as_written(log.id(), at);
                log.supply(&chunks, at, to, usize::MAX / 2, true)
                    .unwrap_or_default()
            }
        };

        let Some((last, _)) = batches(&bytes).map_while(Result::ok).last() else {
            break;
        };
        at = last.next_offset();
        found.extend_from_slice(&bytes);
    }
    found.freeze()
}
