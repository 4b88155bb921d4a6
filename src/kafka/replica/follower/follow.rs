//! Replication on the follower's side (Kafka's `ReplicaFetcherThread`). It keeps a `Fetcher` for
//! each leader, and applies their responses to the logs on this broker: it appends records,
//! truncates a log that diverges, and adopts the leader's high watermark and log start offset.

use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, LeaderEpoch, LogId, Offset, PartitionIndex, TopicId};
use tabmq_effects::{Effects, PeerResult, RequestId, Turn};
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::{ErrorCode, Response};

use super::fetcher::{FetchSettings, Fetcher, Position};
use super::tail;
use crate::maintenance::reclaim::follower_takes;
use crate::state::partition::{Partition, Role};
use crate::state::replicas::Replicas;
use crate::state::shortage::FULL_FETCH_BYTES;

/// How much longer than `wait_max` the leader's response may take.
const RESPONSE_GRACE: Duration = Duration::from_millis(500);

/// The partitions that follow a leader, and their fetchers.
#[derive(Debug, Clone, Default)]
pub(crate) struct Followers {
    /// By leader.
    fetchers: SortedMap<BrokerId, Fetcher>,
    /// True if there may be a fetch to send.
    due: bool,
    deadline: Option<Instant>,
}

impl Followers {
    /// Fetches a partition from `leader` only.
    pub(crate) fn follow(&mut self, log: LogId, leader: Option<BrokerId>) {
        for fetcher in self.fetchers.values_mut() {
            fetcher.remove(log);
        }
        self.fetchers
            .retain(|id, fetcher| !fetcher.is_empty() || Some(*id) == leader);
        if let Some(leader) = leader {
            self.fetchers
                .entry(leader)
                .or_insert_with(|| Fetcher::new(leader))
                .add(log);
            self.due = true;
        }
    }

    /// Marks a partition whose position or readiness may have changed.
    pub(crate) fn mark_changed(&mut self, log: LogId) {
        for fetcher in self.fetchers.values_mut() {
            self.due |= fetcher.mark_changed(log);
        }
    }

    /// Lets the next `send` look for fetches that are due.
    pub(crate) fn schedule_send(&mut self) {
        self.due = true;
    }

    /// Ends the pauses after failures: the leaders may be reachable again.
    pub(crate) fn retry_now(&mut self) {
        for fetcher in self.fetchers.values_mut() {
            fetcher.retry_now();
        }
        self.due = true;
    }

    /// The time at which the next pause ends.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.deadline
    }

    pub(crate) fn tick(&mut self, now: Instant) {
        self.due |= self.deadline.is_some_and(|at| at <= now);
    }

    /// Sends the fetches that are due.
    pub(crate) fn send(&mut self, replicas: &Replicas, turn: &mut Turn<'_>) {
        if !std::mem::take(&mut self.due) {
            return;
        }

        let config = &replicas.config;
        let wait_max = config.replica_fetch_wait_max();
        let settings = FetchSettings {
            node_id: replicas.node_id,
            broker_epoch: replicas.broker_epoch,
            wait_max,
            min_bytes: i32::try_from(config.replica_fetch_min_bytes()).unwrap_or(i32::MAX),
            response_bytes_max: match replicas.storage_full {
                true => FULL_FETCH_BYTES,
                false => {
                    i32::try_from(config.replica_fetch_response_max_bytes()).unwrap_or(i32::MAX)
                }
            },
            partition_bytes_max: i32::try_from(config.replica_fetch_max_bytes())
                .unwrap_or(i32::MAX),
            timeout: (wait_max + RESPONSE_GRACE).max(config.replica_lag_time_max() / 2),
        };

        self.deadline = None;
        for fetcher in self.fetchers.values_mut() {
            fetcher.send(turn, &settings, |log| {
                position(replicas.partitions.get(&log)?)
            });
            self.deadline = earliest(self.deadline, fetcher.next_deadline(turn.now));
        }
    }

    /// Handles a leader's response, or the failure of a request.
    pub(crate) fn answered(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        (id, from): (RequestId, BrokerId),
        result: PeerResult,
    ) {
        let Some(fetcher) = self.fetchers.get_mut(&from) else {
            return;
        };
        let Some(request) = fetcher.finished(id) else {
            return;
        };
        self.due = true;

        let response = match result {
            Ok(Response::Fetch(response)) => response,
            _ => return fetcher.leader_failed(turn.now, &request),
        };
        match ErrorCode::try_from_code(response.error_code) {
            None => fetcher.leader_answered(&request, response.session_id),
            Some(
                error @ (ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch),
            ) => {
                return fetcher.session_lost(&request, error);
            }
            Some(_) => return fetcher.leader_failed(turn.now, &request),
        }

        for topic in response.responses {
            for data in topic.partitions {
                let partition = PartitionIndex(data.partition_index);
                let log = LogId {
                    topic_id: TopicId(topic.topic_id),
                    partition,
                };
                let Some(requested) = fetcher.position(&request, log) else {
                    continue;
                };
                match apply_fetched(replicas, turn, log, requested, data) {
                    FetchOutcome::Applied => fetcher.succeeded(log),
                    FetchOutcome::Failed => fetcher.failed(turn.now, log),
                    FetchOutcome::Stale => {}
                }
            }
        }
    }
}

/// Applies one partition's part of a response. `requested` is the position that the request had.
fn apply_fetched(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    requested: Position,
    data: PartitionData,
) -> FetchOutcome {
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return FetchOutcome::Stale;
    };
    if partition.leader_epoch != requested.leader_epoch
        || !matches!(partition.role, Role::Follower { .. })
    {
        return FetchOutcome::Stale;
    }

    let error = ErrorCode::try_from_code(data.error_code);
    let diverges = data.diverging_epoch.end_offset >= 0;
    // After one truncation the rest of the log may still diverge, so the leader's high watermark
    // does not apply to it yet.
    if error.is_none() && !diverges {
        partition.set_leader_high_watermark(Offset(data.high_watermark));
        replicas.touched.insert(log);
    }

    // The response to an earlier fetch has moved the log end since.
    if position(partition) != Some(requested) {
        return FetchOutcome::Stale;
    }

    let is_taken = |records| follower_takes(partition, records, Offset(data.high_watermark));
    let refused = replicas.storage_full
        && partition.refuses_records_when_full()
        && !data.records.as_ref().is_some_and(is_taken);
    let outcome = match error {
        Some(ErrorCode::OffsetOutOfRange) => {
            partition.out_of_range(Offset(data.log_start_offset), turn.fx)
        }
        Some(ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) if !refused => {
            partition.append_kept(turn.date());
            FetchOutcome::Failed
        }
        Some(_) => FetchOutcome::Failed,
        None if diverges => {
            let epoch = LeaderEpoch(data.diverging_epoch.epoch);
            partition.diverged(epoch, Offset(data.diverging_epoch.end_offset), turn.fx)
        }
        None if refused
            && data
                .records
                .as_ref()
                .is_some_and(|records| !records.is_empty()) =>
        {
            let admit = |records| tail::admit(partition, records, &mut replicas.tail_bytes);
            if let Some(tail) = data.records.as_ref().and_then(admit) {
                let outcome = partition.append_fetched(turn, data.with_records(Some(tail)));
                replicas.ios.submit_tail(turn, partition);
                replicas.touched.insert(log);
                return outcome;
            }
            // Deleting what the leader has deleted may be the only way to get room.
            partition.adopt_log_start(Offset(data.log_start_offset), turn);
            FetchOutcome::Failed
        }
        None => partition.append_fetched(turn, data),
    };

    replicas.ios.submit_log(turn, partition);
    replicas.touched.insert(log);
    outcome
}

/// The result of one partition's part of a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FetchOutcome {
    Applied,
    /// The partition is fetched again after a pause.
    Failed,
    /// The response no longer applies, because the log end, the role or the epoch has changed.
    Stale,
}

/// Where a partition's next fetch begins. `None` while it can't be fetched.
fn position(partition: &Partition) -> Option<Position> {
    let ready = matches!(partition.role, Role::Follower { .. })
        && !partition.damage.awaits_repair
        && partition.is_settled()
        && !partition.log.storage_failed();
    debug_assert!(
        !ready || partition.log.durable_end_offset() == partition.log.log_end_offset(),
        "a follower fetches only from a durable end"
    );
    ready.then(|| Position {
        leader_epoch: partition.leader_epoch,
        offset: partition.log.log_end_offset(),
        last_fetched_epoch: partition.log.latest_epoch(),
        log_start: partition.log.log_start_offset(),
    })
}

impl Partition {
    fn set_leader_high_watermark(&mut self, high_watermark: Offset) {
        if let Role::Follower {
            leader_high_watermark,
        } = &mut self.role
        {
            *leader_high_watermark = high_watermark;
        }
    }

    /// Appends the leader's records.
    fn append_fetched(&mut self, turn: &mut Turn<'_>, data: PartitionData) -> FetchOutcome {
        let end = self.log.log_end_offset();
        // When the leader deletes records it also forgets their epochs, so it can't tell whether
        // the last records of this log diverge.
        let is_unchecked =
            self.high_watermark < end && self.log.latest_epoch() != Some(self.leader_epoch);
        if is_unchecked && data.log_start_offset >= end.0 {
            self.start_at(end);
        }

        if let Some(records) = data.records.filter(|records| !records.is_empty()) {
            // DeleteRecords may leave the leader's log start within a batch, which comes whole
            // (KAFKA-6975).
            let first = batches(&records)
                .next()
                .and_then(Result::ok)
                .map(|(header, _)| header.base_offset);
            if let Some(base) =
                first.filter(|base| *base < end && self.log.log_start_offset() == end)
            {
                self.start_at(base);
            }

            match self.log.append_as_follower(&records, turn.date()) {
                Err(_) => return FetchOutcome::Failed,
                Ok(info) => {
                    if let Some(base) = info.rolled {
                        let topic = self.tp.topic.clone();
                        let partition = self.tp.partition;
                        turn.fx.event(ClusterEvent::SegmentRolled {
                            topic,
                            partition,
                            base,
                        });
                    }
                }
            }
            self.append_kept(turn.date());
        }

        self.adopt_log_start(Offset(data.log_start_offset), turn);
        FetchOutcome::Applied
    }

    /// Appends the records that a repair has kept, if they continue the log.
    fn append_kept(&mut self, date: Instant) {
        while let Some(batches) = self.damage.kept.after(&self.log)
            && self.log.append_as_follower(&batches, date).is_ok()
        {}
    }

    /// Deletes the records that the leader has deleted, as far as they are committed.
    fn adopt_log_start(&mut self, leader_start: Offset, turn: &Turn<'_>) {
        // The high watermark of the same response takes effect only later in the turn, and the
        // leader names each log start once.
        let committed = match self.role {
            Role::Follower {
                leader_high_watermark,
            } => leader_high_watermark.min(self.log.durable_end_offset()),
            _ => Offset::ZERO,
        };
        let start = leader_start.min(committed.max(self.high_watermark));
        if start > self.log.log_start_offset() {
            self.log.delete_before(start, turn.date());
        }
    }

    /// The logs diverge after the leader's end of `epoch`: truncates there, or at the end of the
    /// largest lower epoch in this log. The next fetch shows whether that was enough (KIP-279,
    /// KIP-595).
    ///
    /// After clean elections the truncation is never below the high watermark. An unclean election
    /// loses committed records by design: the high watermark goes back with the log, and the event
    /// says how far.
    pub(crate) fn diverged(
        &mut self,
        epoch: LeaderEpoch,
        leader_end: Offset,
        fx: &mut Effects,
    ) -> FetchOutcome {
        debug_assert!(self.leading().is_none(), "a leader's log never diverges");
        let to = match self.log.end_offset_for_epoch(epoch) {
            Some((ours, our_end)) if ours == epoch => our_end.min(leader_end),
            Some((_, our_end)) => our_end,
            None => leader_end,
        };
        let from = self.log.log_end_offset();
        if to >= from {
            return FetchOutcome::Failed;
        }

        let to = self.log.truncate_to(to);
        self.log_cut();
        let topic = self.tp.topic.clone();
        let partition = self.tp.partition;
        fx.event(ClusterEvent::Truncated {
            topic,
            partition,
            from,
            to,
        });
        FetchOutcome::Applied
    }

    /// This log's end is outside the leader's log. If it is below the leader's log start, this log
    /// is emptied and begins there. Otherwise the leader's log is shorter for the moment, because
    /// one of its writes failed.
    fn out_of_range(&mut self, leader_start: Offset, fx: &mut Effects) -> FetchOutcome {
        let from = self.log.log_end_offset();
        if leader_start <= from {
            return FetchOutcome::Failed;
        }

        self.start_at(leader_start);
        let topic = self.tp.topic.clone();
        let partition = self.tp.partition;
        fx.event(ClusterEvent::Truncated {
            topic,
            partition,
            from,
            to: leader_start,
        });
        FetchOutcome::Applied
    }

    /// Empties the log, and lets it begin at `offset`.
    fn start_at(&mut self, offset: Offset) {
        self.log.truncate_fully_and_start_at(offset);
        self.high_watermark = offset;
    }
}
