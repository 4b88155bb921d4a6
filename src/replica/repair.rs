//! Repairs a damaged follower. It truncates its log where the damage begins, and fetches the rest again.
//!
//! The leader's log may be damaged too, in a place where this one has the only good copy. So the follower first reads the
//! same range from the leader, without storing it. Where that fails, it keeps its own batches in memory, and appends them
//! at their turn. If both logs lack a record, the follower could not fetch past it, and keeps its log as it is.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_effects::{Asker, Lane, PeerResult, RequestId, Turn};
use tabmq_log::ReadOutcome;
use tabmq_log::io::IoResult;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::messages::{self, FetchRequest};
use tabmq_protocol::{ErrorCode, Response};

use super::fetch_entry::{DEBUGGING_REPLICA, end_of};
use super::known_damage::KeptBatches;
use super::partition::Partition;
use super::partitions::Partitions;
use super::replicas::{IoFor, Replicas};

const FETCH_BYTES: i32 = 1 << 20;
/// The bytes of one read of the follower's own log, and the most that it keeps for a partition.
const READ_BYTES: usize = 64 << 10;
const KEPT_BYTES_MAX: usize = 64 << 20;
const IN_FLIGHT_MAX: usize = 4;
const TIMEOUT: Duration = Duration::from_secs(5);
const RETRY: Duration = Duration::from_millis(50);

/// The followers that are reading their leaders' logs.
#[derive(Debug, Clone, Default)]
pub(super) struct Repairs {
    checks: SortedMap<LogId, Check>,
}

#[derive(Debug, Clone)]
struct Check {
    /// Each record between the damage and this offset is in the leader's log or in `kept`.
    at: Offset,
    kept: SortedMap<Offset, KeptBatches>,
    /// The epoch of the last record, if that is a kept one. The leader confirms that its log had the same record.
    unconfirmed: Option<LeaderEpoch>,
    step: Step,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Due(Instant),
    Fetching(RequestId),
    /// Storage reads the records that this fetch could not get.
    Reading(RequestId),
    Passed,
    Failed,
}

impl Repairs {
    /// Begins or ends the repair of a replica whose metadata has changed.
    pub(super) fn update(&mut self, replicas: &Replicas, now: Instant, log: LogId, has_new_role: bool) {
        match replicas.partitions.get(&log).filter(|partition| partition.damage.awaits_repair) {
            None => drop(self.checks.remove(&log)),
            Some(_) if self.checks.contains_key(&log) && !has_new_role => {}
            Some(partition) => drop(self.checks.insert(log, Check::new(partition, now))),
        }
    }

    /// Sends the fetches that are due, and truncates the logs whose checks have passed.
    pub(super) fn advance(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        let mut in_flight = self.in_flight();
        self.checks.retain(|log, check| {
            let Some(partition) = replicas.partitions.get_mut(log) else { return false };
            match check.step {
                Step::Due(at) if at <= turn.now && in_flight < IN_FLIGHT_MAX => {
                    in_flight += 1;
                    check.fetch(partition, turn);
                    return true;
                }
                Step::Due(_) | Step::Fetching(_) | Step::Reading(_) => return true,
                Step::Passed => truncate(partition, std::mem::take(&mut check.kept), turn),
                Step::Failed => partition.damage.is_shared = true,
            }
            partition.damage.awaits_repair = false;
            replicas.ios.submit_log(turn, partition);
            replicas.touched.insert(*log);
            false
        });
    }

    /// Takes a leader's response, if it is to one of these fetches.
    pub(super) fn answered(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: RequestId,
        result: &PeerResult,
    ) {
        let Some((check, partition)) = self.at_step(&mut replicas.partitions, Step::Fetching(id)) else {
            return;
        };
        check.step = Step::Due(turn.now + RETRY);
        let Ok(Response::Fetch(response)) = result else { return };
        let Some(data) = response.responses.iter().flat_map(|topic| &topic.partitions).next() else { return };
        if data.error_code != ErrorCode::CorruptMessage.code() {
            check.take(partition, data, turn);
            return replicas.ios.submit_log(turn, partition);
        }
        match partition.log.read(check.at, partition.log.log_end_offset(), READ_BYTES, true) {
            ReadOutcome::Batches(batches) => check.keep(partition, batches, turn.now),
            ReadOutcome::OutOfRange => check.step = Step::Passed,
            ReadOutcome::NeedsIo(op) => {
                check.step = Step::Reading(id);
                replicas.ios.submit(turn, IoFor::Repair(id), op);
            }
        }
    }

    /// Takes what storage has read of a follower's own log.
    pub(super) fn storage_read(
        &mut self,
        replicas: &mut Replicas,
        now: Instant,
        id: RequestId,
        result: IoResult,
    ) {
        let Some((check, partition)) = self.at_step(&mut replicas.partitions, Step::Reading(id)) else {
            return;
        };
        check.step = Step::Due(now + RETRY);
        let IoResult::Read(chunks) = result else { return };
        match partition.log.supply(&chunks, check.at, partition.log.log_end_offset(), READ_BYTES, true) {
            Ok(batches) => check.keep(partition, batches, now),
            Err(_) => check.step = Step::Failed,
        }
    }

    /// When `advance` is due.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let due = |check: &Check| if let Step::Due(at) = check.step { Some(at) } else { None };
        self.checks.values().filter_map(due).min().filter(|_| self.in_flight() < IN_FLIGHT_MAX)
    }

    fn in_flight(&self) -> usize {
        self.checks.values().filter(|check| matches!(check.step, Step::Fetching(_))).count()
    }

    fn at_step<'a>(
        &mut self,
        partitions: &'a mut Partitions,
        step: Step,
    ) -> Option<(&mut Check, &'a mut Partition)> {
        let (log, check) = self.checks.iter_mut().find(|(_, check)| check.step == step)?;
        Some((check, partitions.get_mut(log)?))
    }
}

impl Check {
    fn new(partition: &Partition, now: Instant) -> Check {
        let at = partition.damage.first_offset.unwrap_or_default().max(partition.log.log_start_offset());
        Check { at, kept: SortedMap::new(), unconfirmed: None, step: Step::Due(now) }
    }

    fn fetch(&mut self, partition: &Partition, turn: &mut Turn<'_>) {
        let Some(leader) = partition.leader else { unreachable!("only a follower awaits a repair") };
        let wanted = FetchPartition::default()
            .with_partition(partition.id.partition.0)
            .with_current_leader_epoch(partition.leader_epoch.0)
            .with_fetch_offset(self.at.0)
            .with_last_fetched_epoch(self.unconfirmed.map_or(-1, |epoch| epoch.0))
            .with_partition_max_bytes(FETCH_BYTES);
        let topic =
            FetchTopic::default().with_topic_id(partition.id.topic_id.0).with_partitions(vec![wanted]);
        let body = FetchRequest::default()
            .with_replica_state(
                ReplicaState::default().with_replica_id(messages::BrokerId(DEBUGGING_REPLICA)),
            )
            .with_topics(vec![topic]);
        // This lane is mostly idle. On that of the followers, each fetch would wait for a long poll.
        self.step = Step::Fetching(turn.fx.request(
            Asker::Followers,
            leader,
            Lane::DeadLetters,
            body.into(),
            TIMEOUT,
        ));
    }

    /// Takes any answer of the leader but damage.
    fn take(&mut self, partition: &mut Partition, data: &PartitionData, turn: &mut Turn<'_>) {
        let next = match ErrorCode::try_from_code(data.error_code) {
            None if data.diverging_epoch.end_offset >= 0 => {
                let epoch = LeaderEpoch(data.diverging_epoch.epoch);
                partition.diverged(epoch, Offset(data.diverging_epoch.end_offset), turn.fx);
                *self = Check::new(partition, turn.now + RETRY);
                return;
            }
            None => data.records.as_ref().and_then(end_of),
            Some(ErrorCode::OffsetOutOfRange) => Some(Offset(data.log_start_offset)),
            Some(_) => return,
        };
        match next.filter(|next| *next > self.at && *next < partition.log.log_end_offset()) {
            Some(next) => (self.at, self.unconfirmed, self.step) = (next, None, Step::Due(turn.now)),
            None => self.step = Step::Passed,
        }
    }

    /// Takes the follower's own batches from `at` on.
    fn keep(&mut self, partition: &Partition, batches: Bytes, now: Instant) {
        let Some(next) = end_of(&batches) else {
            self.step = Step::Passed;
            return;
        };
        let epoch_before = |offset: Offset| partition.log.epoch_at(offset.plus(-1));
        let (leader_epoch, previous_epoch) = (partition.leader_epoch, epoch_before(self.at));
        self.kept.insert(self.at, KeptBatches { batches, leader_epoch, previous_epoch });
        let bytes: usize = self.kept.values().map(|kept| kept.batches.len()).sum();
        (self.at, self.unconfirmed) = (next, epoch_before(next));
        self.step = if bytes > KEPT_BYTES_MAX { Step::Failed } else { Step::Due(now) };
    }
}

fn truncate(partition: &mut Partition, kept: SortedMap<Offset, KeptBatches>, turn: &mut Turn<'_>) {
    let Some(at) = partition.damage.first_offset.take() else { return };
    (partition.damage.has_lost_end, partition.damage.kept) = (true, kept);
    partition.damage.reported.clear();
    let from = partition.log.log_end_offset();
    let to = partition.log.truncate_to(at);
    partition.log_cut();
    let (topic, partition) = (partition.tp.topic.clone(), partition.tp.partition);
    turn.fx.event(ClusterEvent::Truncated { topic, partition, from, to });
}
