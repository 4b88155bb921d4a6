//! The invariants: rules that hold at every moment of a run, one file each, with their sources.
//! After each step of the run, the checker looks at everything that the step may have changed.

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
use tabmq_replica::{Glance, ReplicaStatus};

use super::history::{BatchMark, History};
use super::storage::FaultyStorage;
use super::world::World;

pub use accepted_is_final::AcceptedIsFinal;
pub use acked_records_kept::AckedRecordsKept;
pub use consumers_see_committed::ConsumersSeeCommitted;
pub use dead_letters::DeadLetters;
pub use exactly_once::{ExactlyOnce, RESULTS};
pub use group_offsets_monotonic::GroupOffsetsMonotonic;
pub use no_duplicates::NoDuplicates;
pub use no_stale_leaders::NoStaleLeaders;
pub use one_holder::OneHolder;
pub use one_owner::OneOwner;
pub use partition_order::PartitionOrder;
pub use progress::{all_caught_up, metadata_caught_up};
pub use transactions_whole::{Ended, TransactionsWhole};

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

/// A replica (or a quorum node's log) that a step may have changed.
pub(super) struct Look<'a> {
    pub(super) broker: BrokerId,
    /// The number of times that the broker has started.
    pub(super) life: u64,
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

impl Look<'_> {
    /// The log's name in the trace.
    pub(super) fn name(&self) -> String {
        self.tp
            .map_or_else(|| "the metadata log".to_owned(), ToString::to_string)
    }

    fn quorum_glance(&self) -> QuorumGlance {
        QuorumGlance {
            leads: self.leads,
            truncations: self.log.truncations(),
            log_end: self.log.log_end_offset(),
            durable_end: self.log.durable_end_offset(),
            high_watermark: self.high_watermark,
        }
    }
}

/// The progress of the checks of one replica.
#[derive(Debug, Clone, Default)]
struct Watch {
    life: u64,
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

/// The state of a broker's logs at the previous check. Most steps change one log or none. Comparing
/// with this state finds the changed ones without a search for each log.
#[derive(Debug, Clone, Default)]
struct Seen {
    life: u64,
    quorum: Option<QuorumGlance>,
    /// In the order of their log ids.
    replicas: Vec<(LogId, Glance)>,
}

/// The state that changes whenever the metadata log of a node changes.
#[derive(Debug, Clone, PartialEq, Eq)]
struct QuorumGlance {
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
    watches: BTreeMap<(BrokerId, LogId), Watch>,
    seen: BTreeMap<BrokerId, Seen>,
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
    pub fn look_at(&mut self, world: &World, id: BrokerId) -> Checked {
        let (Some(broker), Some(storage)) = (world.broker(id), world.storage(id)) else {
            return Ok(());
        };
        let life = world.incarnation(id);
        let quorum = broker.quorum();
        let epoch = quorum.epoch();
        let leads = quorum.is_leader().then_some(epoch);
        self.epochs.quorum(id, life, epoch, storage)?;
        self.elections.quorum(world.now(), id, quorum)?;
        let look = Look {
            broker: id,
            life,
            id: LogId::METADATA,
            tp: None,
            log: quorum.log(),
            high_watermark: quorum.high_watermark(),
            epoch,
            leads,
        };
        let mut seen = self.seen.remove(&id).unwrap_or_default();
        if seen.life != life {
            seen = Seen {
                life,
                ..Seen::default()
            };
            self.forget_removed(id, broker);
        }
        let glance = Some(look.quorum_glance());
        if seen.quorum != glance {
            self.look(world, storage, &look, None)?;
            seen.quorum = glance;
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
        self.look_at_replicas(world, id, &mut seen.replicas)?;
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
    fn look_at_replicas(
        &mut self,
        world: &World,
        id: BrokerId,
        seen: &mut Vec<(LogId, Glance)>,
    ) -> Checked {
        let Some(broker) = world.broker(id) else {
            return Ok(());
        };
        let replicas = broker.replicas();
        if !replicas
            .glances()
            .map(|(log, ..)| log)
            .eq(seen.iter().map(|(log, _)| *log))
        {
            self.forget_removed(id, broker);
            let known: BTreeMap<LogId, Glance> = seen.drain(..).collect();
            for (log, tp, glance) in replicas.glances() {
                if known.get(&log) != Some(&glance) {
                    self.look_at_replica(world, id, tp)?;
                }
                seen.push((log, glance));
            }
            return Ok(());
        }
        for ((_, tp, glance), (_, seen)) in replicas.glances().zip(seen) {
            if *seen != glance {
                self.look_at_replica(world, id, tp)?;
                *seen = glance;
            }
        }
        Ok(())
    }

    fn look_at_replica(&mut self, world: &World, id: BrokerId, tp: &TopicPartition) -> Checked {
        let (Some(broker), Some(storage)) = (world.broker(id), world.storage(id)) else {
            return Ok(());
        };
        let (Some(status), Some(log)) = (broker.replicas().status(tp), broker.replicas().log(tp))
        else {
            return Ok(());
        };
        let look = Look {
            broker: id,
            life: world.incarnation(id),
            id: log.id(),
            tp: Some(tp),
            log,
            high_watermark: status.high_watermark,
            epoch: status.leader_epoch,
            leads: (status.role == "leader").then_some(status.leader_epoch),
        };
        if self.unchecked.contains(&look.id) {
            return Ok(());
        }
        self.epochs.partition(&look, status.leader_epoch)?;
        self.look(world, storage, &look, Some(&status))
            .inspect_err(|_| {
                self.unchecked.insert(look.id);
            })
    }

    /// The progress of the checks of a broker's replicas.
    fn watches_of(&self, id: BrokerId) -> impl Iterator<Item = (LogId, &Watch)> {
        let first = LogId {
            topic_id: TopicId::default(),
            partition: PartitionIndex(0),
        };
        let theirs = self
            .watches
            .range((id, first)..)
            .take_while(move |((of, _), _)| *of == id);
        theirs
            .map(|((_, log), watch)| (*log, watch))
            .filter(|(log, _)| *log != LogId::METADATA)
    }

    /// Forgets the replicas that were removed from a broker. If one comes back, it is a new
    /// replica.
    fn forget_removed(&mut self, id: BrokerId, broker: &Broker) {
        // Both lists are in the order of their log ids.
        let mut hosted = broker
            .replicas()
            .glances()
            .map(|(log, _, _)| log)
            .peekable();
        let mut removed = Vec::new();
        for (log, _) in self.watches_of(id) {
            while hosted.next_if(|other| *other < log).is_some() {}
            if hosted.peek() != Some(&log) {
                removed.push(log);
            }
        }
        for log in removed {
            self.watches.remove(&(id, log));
            self.log_matching.forget(id, log);
            self.high_watermark.forget(id, log);
            self.transactions.forget(id, log);
        }
    }

    fn look(
        &mut self,
        world: &World,
        storage: &FaultyStorage,
        look: &Look<'_>,
        status: Option<&ReplicaStatus>,
    ) -> Checked {
        let watch = self.watches.entry((look.broker, look.id)).or_default();
        let end = look.log.log_end_offset();
        let unchanged = watch.life == look.life
            && watch.truncations == look.log.truncations()
            && watch.log_end == end
            && watch.durable_end == look.log.durable_end_offset()
            && watch.high_watermark == look.high_watermark
            && watch.leads == look.leads;
        let elected =
            look.leads.is_some() && (watch.leads != look.leads || watch.life != look.life);
        // A truncation that reads from storage may end lower than it began: at the start of a
        // batch, or at damage.
        let is_cut_further = watch.is_truncating && end < watch.log_end;
        watch.is_truncating = look.log.is_truncating();
        if watch.life != look.life || watch.truncations != look.log.truncations() || is_cut_further
        {
            watch.matched = look.log.log_start_offset();
            watch.agreed = watch.matched;
            watch.last = None;
            self.log_matching.forget(look.broker, look.id);
            // A replica that has found damage leaves the ISR, and then fetches committed records
            // again.
            if storage.was_damaged(look.id)
                && status.is_some_and(|status| !status.isr.contains(&look.broker))
            {
                self.high_watermark.forget(look.broker, look.id);
                self.transactions.forget(look.broker, look.id);
            }
        }
        watch.life = look.life;
        watch.truncations = look.log.truncations();
        watch.log_end = end;
        watch.durable_end = look.log.durable_end_offset();
        watch.high_watermark = look.high_watermark;
        watch.leads = look.leads;
        if !unchanged {
            self.look_at_log(world, storage, look, elected)?;
        }
        let known = status
            .map(|status| status.partition_epoch)
            .unwrap_or_default();
        let taken_off = |id| self.reassignments.took_off(look.id, id, known);
        self.commits_durable
            .look(world, look, status, &self.losses, taken_off)
    }

    /// Checks a log after a change.
    fn look_at_log(
        &mut self,
        world: &World,
        storage: &FaultyStorage,
        look: &Look<'_>,
        elected: bool,
    ) -> Checked {
        self.one_leader.look(world, look)?;
        self.stale_leaders.look(look)?;
        self.high_watermark.look(look)?;
        if self.compacted.has(look.id) {
            return self.compacted.look(look, elected);
        }
        self.match_batches(storage, look)?;
        let new = self.commit(storage, look)?;
        if let Some(tp) = look.tp {
            self.check_new(tp, &new)?;
        }
        self.transactions.look(look)?;
        if elected {
            self.leader_completeness
                .elected(look, &self.history, &mut |from, to| {
                    read(look.log, storage, from, to)
                })?;
        }
        Ok(())
    }

    /// Compares the new batches of a replica with batches of the same epoch on other replicas.
    fn match_batches(&mut self, storage: &FaultyStorage, look: &Look<'_>) -> Checked {
        let Some(watch) = self.watches.get_mut(&(look.broker, look.id)) else {
            return Ok(());
        };
        let end = look
            .log
            .damaged_from()
            .unwrap_or(look.log.durable_end_offset());
        if watch.matched >= end {
            return Ok(());
        }
        let bytes = read(look.log, storage, watch.matched, end);
        for (header, _) in batches(&bytes).map_while(Result::ok) {
            let mark = BatchMark::from(&header);
            self.log_matching.batch(look, &mark, watch.last.as_ref())?;
            watch.matched = mark.next;
            watch.last = Some(mark);
        }
        Ok(())
    }

    /// Compares the batches below the replica's high watermark with the committed history, and adds
    /// the new ones to it.
    fn commit(
        &mut self,
        storage: &FaultyStorage,
        look: &Look<'_>,
    ) -> Result<Vec<Record>, Violation> {
        let Some(watch) = self.watches.get_mut(&(look.broker, look.id)) else {
            return Ok(Vec::new());
        };
        if look.tp.is_some() {
            // Retention may have deleted records before this replica had them.
            watch.agreed = watch.agreed.max(look.log.log_start_offset());
        }
        if watch.agreed >= look.high_watermark {
            return Ok(Vec::new());
        }
        let bytes = read(look.log, storage, watch.agreed, look.high_watermark);
        let mut new =
            self.history
                .extend(look.id, look.tp, &bytes, look.high_watermark, look.epoch);
        new.extend(self.transactions.committed(look, &bytes)?);
        self.replicas_agree.committed(look, &bytes, &self.history)?;
        watch.agreed = look.high_watermark;
        Ok(new)
    }

    fn check_new(&mut self, tp: &TopicPartition, new: &[Record]) -> Checked {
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
    pub fn metadata_told(&self) -> Offset {
        self.isr_members.newest()
    }

    /// Call this before a replica is compacted. From then on its offsets are checked, but not its
    /// batches.
    pub fn compacts(&mut self, log: LogId) {
        self.compacted.add(log);
    }

    /// Call this before a broker loses the writes that it has not flushed.
    pub fn loses_power(&mut self, world: &World, broker: BrokerId) {
        let watched = self
            .watches
            .keys()
            .filter(|(id, _)| *id == broker)
            .map(|(_, log)| *log);
        watched.for_each(|log| self.log_matching.forget(broker, log));
        self.losses.happens(world, broker);
    }

    /// Call this before a broker loses its storage.
    pub fn loses_storage(&mut self, world: &World, broker: BrokerId) {
        self.loses_power(world, broker);
        self.epochs.forget(broker);
    }
}

/// Whole batches of a replica between two offsets, from memory or storage.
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
