//! Repairs a damaged follower. It truncates its log where the damage begins, and fetches the rest
//! again.
//!
//! The leader's log may be damaged too, in a place where this one has the only good copy. So the
//! follower first reads the same range from the leader, without storing it. Where that fails, it
//! stores its own batches apart (`kept`), and appends them at their turn. If both logs lack a
//! record, the follower could not fetch past it, and keeps its log as it is.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_effects::{Lane, PeerRequester, PeerResult, RequestId, Turn};
use tabmq_log::ReadOutcome;
use tabmq_log::io::IoResult;
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::messages::{self, FetchRequest};
use tabmq_protocol::{ErrorCode, Response};

use crate::reads::fetch_entry::DEBUGGING_REPLICA;
use crate::state::directory::epoch_of;
use crate::state::kept::KeptBatches;
use crate::state::partition::Partition;
use crate::state::partitions::Partitions;
use crate::state::replicas::{IoPurpose, Replicas};

const FETCH_BYTES: i32 = 1 << 20;
/// The size of one read of the follower's own log.
const READ_BYTES: usize = 64 << 10;
/// The most that the follower keeps for one partition.
const KEPT_BYTES_MAX: usize = 16 << 20;
const IN_FLIGHT_MAX: usize = 4;
const TIMEOUT: Duration = Duration::from_secs(5);
const RETRY: Duration = Duration::from_millis(50);
const STORAGE_RETRY: Duration = Duration::from_secs(1);

/// The followers that are reading their leaders' logs.
#[derive(Debug, Clone)]
pub(crate) struct Repairs {
    checks: SortedMap<LogId, RepairCheck>,
    /// What storage had kept for the logs that are not open yet.
    stored: SortedMap<LogId, KeptBatches>,
}

/// One follower's check that it would lose no record by truncating at its damage.
#[derive(Debug, Clone)]
struct RepairCheck {
    /// Each record between the damage and this offset is in the leader's log or in `kept`.
    at: Offset,
    /// The epoch of the record before `at`.
    epoch: Option<LeaderEpoch>,
    kept: KeptBatches,
    /// True if that record is a kept one. The leader then has to confirm that its log had the same.
    is_unconfirmed: bool,
    last_fetch: Option<RequestId>,
    step: Step,
}

/// The stage that a check has reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Due(Instant),
    Fetching,
    /// Storage reads the records that the leader could not give.
    Reading,
    Passed,
    Storing,
    Stored,
    Failed,
}

impl Repairs {
    /// `meta`: the storage's small values.
    pub(crate) fn new(meta: &SortedMap<String, Bytes>) -> Repairs {
        Repairs {
            checks: SortedMap::new(),
            stored: KeptBatches::of_logs(meta),
        }
    }

    /// Begins or ends the repair of a replica whose metadata has changed.
    pub(crate) fn update(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        log: LogId,
        has_new_role: bool,
    ) {
        let Some(partition) = replicas.partitions.get_mut(&log) else {
            return;
        };
        if let Some(kept) = self.stored.remove(&log) {
            partition.damage.kept = kept;
            partition.damage.has_lost_end = true;
        }

        if !partition.damage.awaits_repair {
            self.checks.remove(&log);
        } else if has_new_role || !self.checks.contains_key(&log) {
            self.checks
                .insert(log, RepairCheck::new(partition, turn.now));
        }
        if partition.isr.contains(&replicas.node_id) {
            self.release(replicas, turn, log);
        }
    }

    /// Deletes the kept batches of a log.
    pub(crate) fn release(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>, log: LogId) {
        let open = replicas
            .partitions
            .get_mut(&log)
            .map(|partition| std::mem::take(&mut partition.damage.kept));
        if self
            .stored
            .remove(&log)
            .or(open)
            .is_some_and(|kept| kept.bytes() > 0)
        {
            replicas.ios.submit(
                turn,
                IoPurpose::Repair(None),
                KeptBatches::default().write(log),
            );
        }
    }

    /// Sends the fetches that are due, and truncates the logs whose checks have passed.
    pub(crate) fn advance(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        let mut in_flight = self.in_flight();
        self.checks.retain(|log, check| {
            let Some(partition) = replicas.partitions.get_mut(log) else {
                return false;
            };
            match check.step {
                Step::Due(at) if at <= turn.now && in_flight < IN_FLIGHT_MAX => {
                    in_flight += 1;
                    check.fetch(partition, turn);
                    return true;
                }
                Step::Passed if check.kept.bytes() > 0 => {
                    check.step = Step::Storing;
                    partition.damage.kept = check.kept.clone();
                    replicas.ios.submit(
                        turn,
                        IoPurpose::Repair(check.last_fetch),
                        check.kept.write(*log),
                    );
                    return true;
                }
                Step::Due(_) | Step::Fetching | Step::Reading | Step::Storing => return true,
                Step::Passed | Step::Stored => truncate(partition, turn),
                Step::Failed => partition.damage.is_shared = true,
            }

            partition.damage.awaits_repair = false;
            replicas.ios.submit_log(turn, partition);
            replicas.touched.insert(*log);
            false
        });
    }

    /// Takes a leader's response, if it is to one of these fetches.
    pub(crate) fn answered(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: RequestId,
        result: &PeerResult,
    ) {
        let Some((check, partition)) = self.sender_of(&mut replicas.partitions, id) else {
            return;
        };
        check.step = Step::Due(turn.now + RETRY);
        let Ok(Response::Fetch(response)) = result else {
            return;
        };
        let Some(data) = response
            .responses
            .iter()
            .flat_map(|topic| &topic.partitions)
            .next()
        else {
            return;
        };

        if data.error_code != ErrorCode::CorruptMessage.code() {
            check.take(partition, data, turn);
            return replicas.ios.submit_log(turn, partition);
        }
        if check.restart_if_deleted(partition, turn.now) {
            return;
        }

        match partition
            .log
            .read(check.at, partition.log.log_end_offset(), READ_BYTES, true)
        {
            ReadOutcome::Batches(batches) => check.keep(batches, turn.now),
            ReadOutcome::OutOfRange => check.step = Step::Passed,
            ReadOutcome::NeedsIo(op) => {
                check.step = Step::Reading;
                replicas.ios.submit(turn, IoPurpose::Repair(Some(id)), op);
            }
        }
    }

    /// Takes the result of a storage operation.
    pub(crate) fn io_ended(
        &mut self,
        replicas: &mut Replicas,
        now: Instant,
        id: Option<RequestId>,
        result: IoResult,
    ) {
        let Some((check, partition)) =
            id.and_then(|id| self.sender_of(&mut replicas.partitions, id))
        else {
            return;
        };
        check.step = if matches!(result, IoResult::Done) {
            Step::Stored
        } else {
            Step::Due(now + STORAGE_RETRY)
        };

        let IoResult::Read(chunks) = result else {
            return;
        };
        if check.restart_if_deleted(partition, now) {
            return;
        }
        match partition.log.supply(
            &chunks,
            check.at,
            partition.log.log_end_offset(),
            READ_BYTES,
            true,
        ) {
            Ok(batches) => check.keep(batches, now),
            Err(_) => check.step = Step::Failed,
        }
    }

    /// When `advance` is due.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        let due = |check: &RepairCheck| {
            if let Step::Due(at) = check.step {
                Some(at)
            } else {
                None
            }
        };
        self.checks
            .values()
            .filter_map(due)
            .min()
            .filter(|_| self.in_flight() < IN_FLIGHT_MAX)
    }

    fn in_flight(&self) -> usize {
        self.checks
            .values()
            .filter(|check| check.step == Step::Fetching)
            .count()
    }

    fn sender_of<'a>(
        &mut self,
        partitions: &'a mut Partitions,
        id: RequestId,
    ) -> Option<(&mut RepairCheck, &'a mut Partition)> {
        let (log, check) = self
            .checks
            .iter_mut()
            .find(|(_, check)| check.last_fetch == Some(id))?;
        Some((check, partitions.get_mut(log)?))
    }
}

impl RepairCheck {
    fn new(partition: &Partition, now: Instant) -> RepairCheck {
        let at = partition
            .damage
            .first_offset
            .unwrap_or_default()
            .max(partition.log.log_start_offset());
        let epoch = partition.log.epoch_at(at.plus(-1));
        let kept = partition.damage.kept.clone();
        RepairCheck {
            at,
            epoch,
            kept,
            is_unconfirmed: false,
            last_fetch: None,
            step: Step::Due(now),
        }
    }

    /// Starts again at the log's start, and returns true, if retention has deleted the follower's
    /// record at `at`.
    fn restart_if_deleted(&mut self, partition: &Partition, now: Instant) -> bool {
        let is_deleted = self.at < partition.log.log_start_offset();
        if is_deleted {
            *self = RepairCheck::new(partition, now);
        }
        is_deleted
    }

    fn fetch(&mut self, partition: &Partition, turn: &mut Turn<'_>) {
        let Some(leader) = partition.leader else {
            unreachable!("only a follower awaits a repair")
        };
        let wanted = FetchPartition::default()
            .with_partition(partition.id.partition.0)
            .with_current_leader_epoch(partition.leader_epoch.0)
            .with_fetch_offset(self.at.0)
            .with_last_fetched_epoch(
                self.epoch
                    .filter(|_| self.is_unconfirmed)
                    .map_or(-1, |epoch| epoch.0),
            )
            .with_partition_max_bytes(FETCH_BYTES);
        let topic = FetchTopic::default()
            .with_topic_id(partition.id.topic_id.0)
            .with_partitions(vec![wanted]);
        let body = FetchRequest::default()
            .with_replica_state(
                ReplicaState::default().with_replica_id(messages::BrokerId(DEBUGGING_REPLICA)),
            )
            .with_topics(vec![topic]);

        // The lane of dead letters is mostly idle. On the followers' lane, each of these fetches
        // would wait behind a long poll.
        self.last_fetch = Some(turn.fx.request(
            PeerRequester::Followers,
            leader,
            Lane::DeadLetters,
            body.into(),
            TIMEOUT,
        ));
        self.step = Step::Fetching;
    }

    /// Handles a response of the leader, unless it reports damage.
    fn take(&mut self, partition: &mut Partition, data: &PartitionData, turn: &mut Turn<'_>) {
        let next = match ErrorCode::try_from_code(data.error_code) {
            None if data.diverging_epoch.end_offset >= 0 => {
                let epoch = LeaderEpoch(data.diverging_epoch.epoch);
                partition.diverged(epoch, Offset(data.diverging_epoch.end_offset), turn.fx);
                *self = RepairCheck::new(partition, turn.now + RETRY);
                return;
            }
            None => data.records.as_ref().and_then(end_of),
            Some(ErrorCode::OffsetOutOfRange) => Some((Offset(data.log_start_offset), None)),
            Some(_) => return,
        };
        self.step = Step::Passed;
        if let Some((at, epoch)) =
            next.filter(|(at, _)| *at > self.at && *at < partition.log.log_end_offset())
        {
            self.at = at;
            self.epoch = epoch;
            self.is_unconfirmed = false;
            self.step = Step::Due(turn.now);
        }
    }

    /// Keeps the follower's own batches from `at` on, because the leader can't read them.
    fn keep(&mut self, batches: Bytes, now: Instant) {
        self.step = Step::Passed;
        let Some(next) = end_of(&batches) else { return };
        self.kept.insert(self.at, self.epoch, batches);
        (self.at, self.epoch) = next;
        self.is_unconfirmed = true;
        self.step = if self.kept.bytes() > KEPT_BYTES_MAX {
            Step::Failed
        } else {
            Step::Due(now)
        };
    }
}

/// The offset after the last record, and that record's epoch.
fn end_of(records: &Bytes) -> Option<(Offset, Option<LeaderEpoch>)> {
    let (last, _) = batches(records).map_while(Result::ok).last()?;
    Some((last.next_offset(), epoch_of(last.partition_leader_epoch.0)))
}

/// Truncates the log where its damage begins, so that the follower fetches the rest again.
fn truncate(partition: &mut Partition, turn: &mut Turn<'_>) {
    let Some(at) = partition.damage.first_offset.take() else {
        return;
    };
    partition.damage.has_lost_end = true;
    partition.damage.reported.clear();

    let from = partition.log.log_end_offset();
    let to = partition
        .log
        .truncate_to(at.max(partition.log.log_start_offset()));
    partition.log_cut();
    let topic = partition.tp.topic.clone();
    let partition = partition.tp.partition;
    turn.fx.event(ClusterEvent::Truncated {
        topic,
        partition,
        from,
        to,
    });
}
