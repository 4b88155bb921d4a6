//! A follower's fetches from one leader, in one fetch session (KIP-227). As in KIP-595, the fetch
//! response says where to truncate.
//!
//! The session has every partition that is *ready*: its whole log is durable, and it is not backing
//! off. A fetch offset tells the leader what the follower has in storage, which is why the log must
//! be durable.
//!
//! A request is sent when none is under way. A second one is sent when a partition has become
//! ready, or has a new fetch offset, since the first. The leader then answers the first one at
//! once. So a new partition, or one whose records have just become durable, never waits for the end
//! of a long poll. A request that would only remove settling partitions waits for their writes
//! instead, but only for `SETTLING_WAIT_MS`: a partition with slow storage holds up others no
//! longer.
//!
//! | state of a partition | ends when |
//! |---|---|
//! | in the session | it is no longer ready: the next request removes it from the session |
//! | settling (a state of the log, not stored here) | its writes are durable |
//! | backing off | the pause is over, or the partition's metadata changed |
//!
//! Everything that may change a partition's state marks it (`mark_changed`), and a turn examines
//! only the marked partitions.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, Timers, earliest};
use tabmq_base::types::{BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, TopicId};
use tabmq_effects::{Lane, PeerRequester, RequestId, Turn};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::fetch_session::{FetchSession, SessionRequest};
use tabmq_protocol::messages::fetch_request::{
    FetchPartition, FetchTopic, ForgottenTopic, ReplicaState,
};
use tabmq_protocol::messages::{self, FetchRequest};

/// Maximum number of requests in flight to one leader. `FETCHES_UNTIL_TRUSTED` in `leader` depends
/// on it.
const IN_FLIGHT_MAX: usize = 2;
/// The pause after the first error; each further error doubles it.
const BACKOFF_MIN: Duration = Duration::from_millis(5);
/// The longest pause (Kafka's `replica.fetch.backoff.ms`).
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// How long a request that would only remove settling partitions waits for their writes, at least
/// and at most. The records that it might bring could not be written before these writes end. A
/// write of many partitions takes longer, so the wait is a millisecond for each.
const SETTLING_WAIT_MS: (u64, u64) = (12, 100);

/// The configs that a follower's fetches use.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FetchSettings {
    pub(crate) node_id: BrokerId,
    pub(crate) broker_epoch: Option<BrokerEpoch>,
    /// `replica.fetch.wait.max.ms`.
    pub(crate) wait_max: Duration,
    /// `replica.fetch.min.bytes`.
    pub(crate) min_bytes: i32,
    /// `replica.fetch.response.max.bytes`.
    pub(crate) response_bytes_max: i32,
    /// `replica.fetch.max.bytes`.
    pub(crate) partition_bytes_max: i32,
    /// After this time a request without a response counts as lost.
    pub(crate) timeout: Duration,
}

/// What the next request says about a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) leader_epoch: LeaderEpoch,
    /// The log end offset. Everything below it is durable.
    pub(crate) offset: Offset,
    pub(crate) last_fetched_epoch: Option<LeaderEpoch>,
    pub(crate) log_start: Offset,
}

/// A pause that doubles with each failure in a row.
#[derive(Debug, Clone, Default)]
struct Backoff {
    failures: u32,
    until: Option<Instant>,
}

impl Backoff {
    fn failed(&mut self, now: Instant) {
        let pause = BACKOFF_MIN
            .saturating_mul(1 << self.failures.min(16))
            .min(BACKOFF_MAX);
        self.failures += 1;
        self.until = Some(now + pause);
    }

    fn succeeded(&mut self) {
        *self = Self::default();
    }

    fn is_active(&self, now: Instant) -> bool {
        self.until.is_some_and(|until| until > now)
    }
}

/// A request under way.
#[derive(Debug, Clone)]
struct InFlight {
    /// The session that it was sent in. Responses to earlier sessions are ignored.
    session: u64,
    /// True if this request opens the fetch session.
    opens: bool,
    /// The positions in this request of partitions that a later request has moved or removed.
    before: SortedMap<LogId, Position>,
}

/// A request that has ended; it gives the positions that the response refers to.
#[derive(Debug)]
pub(crate) struct FinishedRequest(InFlight);

/// All fetches from one leader.
#[derive(Debug, Clone)]
pub(crate) struct Fetcher {
    leader: BrokerId,
    partitions: SortedMap<LogId, Backoff>,
    /// The ends of partitions' pauses.
    pauses: Timers<LogId>,
    /// The partitions to examine before the next request.
    marked: SortedSet<LogId>,
    session: FetchSession<LogId, Position>,
    /// Number of the current session.
    sessions: u64,
    in_flight: SortedMap<RequestId, InFlight>,
    /// The pause after the leader could not be reached.
    backoff: Backoff,
    /// Until this time, only a change sends the next request, because a partition of the session is
    /// settling.
    waits_until: Option<Instant>,
}

impl Fetcher {
    pub(crate) fn new(leader: BrokerId) -> Self {
        Self {
            leader,
            partitions: SortedMap::new(),
            pauses: Timers::default(),
            marked: SortedSet::new(),
            session: FetchSession::default(),
            sessions: 0,
            in_flight: SortedMap::new(),
            backoff: Backoff::default(),
            waits_until: None,
        }
    }

    /// Adds a partition. If it was backing off, its pause ends.
    pub(crate) fn add(&mut self, log: LogId) {
        self.partitions.insert(log, Backoff::default());
        self.pauses.cancel(&log);
        self.marked.insert(log);
    }

    /// Stops fetching a partition.
    pub(crate) fn remove(&mut self, log: LogId) {
        if self.partitions.remove(&log).is_some() {
            self.pauses.cancel(&log);
            self.marked.remove(&log);
            self.session.remove(&log);
        }
    }

    /// Marks a partition whose position or readiness may have changed. True if it is fetched from
    /// this leader.
    pub(crate) fn mark_changed(&mut self, log: LogId) -> bool {
        let ours = self.partitions.contains_key(&log);
        if ours {
            self.marked.insert(log);
        }
        ours
    }

    /// True if no partition is left. Responses that are still under way are then ignored.
    pub(crate) fn is_empty(&self) -> bool {
        self.partitions.is_empty()
    }

    /// Ends the pause after failures: the leader may be reachable again.
    pub(crate) fn retry_now(&mut self) {
        self.backoff.succeeded();
    }

    /// Sends a request if there is a reason to. `position` returns the position of a partition, or
    /// `None` while it is not ready.
    pub(crate) fn send(
        &mut self,
        turn: &mut Turn<'_>,
        settings: &FetchSettings,
        position: impl Fn(LogId) -> Option<Position>,
    ) -> Option<RequestId> {
        let now = turn.now;
        while let Some(log) = self.pauses.pop_due(now) {
            self.marked.insert(log);
        }
        if self.in_flight.len() >= IN_FLIGHT_MAX
            || self.backoff.is_active(now)
            || !self.session.may_request()
        {
            return None;
        }

        let mut settling = 0;
        for log in std::mem::take(&mut self.marked) {
            let is_paused = self
                .partitions
                .get(&log)
                .is_none_or(|backoff| backoff.is_active(now));
            match position(log).filter(|_| !is_paused) {
                Some(position) => self.session.set(log, position),
                None => {
                    settling += u64::from(!is_paused && self.session.sent(&log).is_some());
                    self.session.remove(&log);
                }
            }
        }
        if settling > 0 {
            let (least, most) = SETTLING_WAIT_MS;
            self.waits_until
                .get_or_insert(now + Duration::from_millis(settling.clamp(least, most)));
        }

        let is_wanted =
            self.in_flight.is_empty() && self.waits_until.is_none_or(|until| until <= now);
        if self.session.is_empty() || !(is_wanted || self.session.has_news()) {
            return None;
        }

        self.waits_until = None;
        let opens = self.session.opens();
        if opens {
            self.sessions += 1;
        }
        let request = self.session.request();
        for earlier in self
            .in_flight
            .values_mut()
            .filter(|earlier| earlier.session == self.sessions)
        {
            for (log, position) in &request.before {
                earlier.before.entry(*log).or_insert(*position);
            }
        }

        // A second request needs the session's id, so the request that opens the session must not
        // wait.
        let wait_max = if opens {
            Duration::ZERO
        } else {
            settings.wait_max
        };
        let body = wire_request(settings, wait_max, request);
        let lane = Lane::ReplicaFetch;
        let timeout = settings.timeout;
        let id = turn.fx.request(
            PeerRequester::Followers,
            self.leader,
            lane,
            body.into(),
            timeout,
        );

        let sent = InFlight {
            session: self.sessions,
            opens,
            before: SortedMap::new(),
        };
        self.in_flight.insert(id, sent);
        Some(id)
    }

    /// A request has ended, with or without a response.
    pub(crate) fn finished(&mut self, id: RequestId) -> Option<FinishedRequest> {
        self.in_flight.remove(&id).map(FinishedRequest)
    }

    /// The position of a partition in a request. `None` if the request did not have the partition
    /// or belongs to an earlier session, or if the partition is no longer fetched.
    pub(crate) fn position(&self, finished: &FinishedRequest, log: LogId) -> Option<Position> {
        let FinishedRequest(request) = finished;
        let is_current = request.session == self.sessions && self.partitions.contains_key(&log);
        is_current
            .then(|| {
                request
                    .before
                    .get(&log)
                    .or(self.session.sent(&log))
                    .copied()
            })
            .flatten()
    }

    /// The leader could not be reached.
    pub(crate) fn leader_failed(&mut self, now: Instant, finished: &FinishedRequest) {
        self.backoff.failed(now);
        self.lost(finished, None);
    }

    /// The leader has responded.
    pub(crate) fn leader_answered(&mut self, finished: &FinishedRequest, session_id: i32) {
        self.backoff.succeeded();
        if finished.0.session == self.sessions && (finished.0.opens || session_id == 0) {
            self.session.answered(session_id);
        }
    }

    /// The leader refused the session: the next request opens another.
    pub(crate) fn session_lost(&mut self, finished: &FinishedRequest, error: ErrorCode) {
        self.lost(finished, Some(error));
    }

    fn lost(&mut self, finished: &FinishedRequest, error: Option<ErrorCode>) {
        if finished.0.session == self.sessions {
            self.session.failed(error);
            // Requests still under way belong to the old session.
            self.sessions += 1;
        }
    }

    /// The partition could not be fetched.
    pub(crate) fn failed(&mut self, now: Instant, log: LogId) {
        if let Some(backoff) = self.partitions.get_mut(&log) {
            backoff.failed(now);
            self.marked.insert(log);
            if let Some(until) = backoff.until {
                self.pauses.set(log, until);
            }
        }
    }

    /// The partition was fetched.
    pub(crate) fn succeeded(&mut self, log: LogId) {
        if let Some(backoff) = self.partitions.get_mut(&log) {
            backoff.succeeded();
        }
    }

    /// The time at which the next pause or wait ends.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        if self.in_flight.len() >= IN_FLIGHT_MAX || !self.session.may_request() {
            return None;
        }
        if self.backoff.is_active(now) {
            return self.backoff.until;
        }
        earliest(
            self.pauses.next(),
            self.waits_until.filter(|until| *until > now),
        )
    }

    /// The partitions fetched from this leader.
    #[cfg(test)]
    pub(crate) fn logs(&self) -> SortedSet<LogId> {
        self.partitions.keys().copied().collect()
    }
}

/// Builds the Fetch request for a session's changes.
fn wire_request(
    settings: &FetchSettings,
    wait_max: Duration,
    request: SessionRequest<LogId, Position>,
) -> FetchRequest {
    let mut topics: Vec<FetchTopic> = Vec::new();
    for (log, position) in request.changed {
        let partition = FetchPartition::default()
            .with_partition(log.partition.0)
            .with_current_leader_epoch(position.leader_epoch.0)
            .with_fetch_offset(position.offset.0)
            .with_last_fetched_epoch(position.last_fetched_epoch.map_or(-1, |epoch| epoch.0))
            .with_log_start_offset(position.log_start.0)
            .with_partition_max_bytes(settings.partition_bytes_max);
        match topics.last_mut() {
            Some(topic) if topic.topic_id == log.topic_id.0 => topic.partitions.push(partition),
            _ => topics.push(
                FetchTopic::default()
                    .with_topic_id(log.topic_id.0)
                    .with_partitions(vec![partition]),
            ),
        }
    }

    let mut forgotten: SortedMap<TopicId, Vec<i32>> = SortedMap::new();
    for log in request.forgotten {
        forgotten
            .entry(log.topic_id)
            .or_default()
            .push(log.partition.0);
    }
    let forgotten = forgotten.into_iter().map(|(id, partitions)| {
        ForgottenTopic::default()
            .with_topic_id(id.0)
            .with_partitions(partitions)
    });

    let follower = ReplicaState::default()
        .with_replica_id(messages::BrokerId(settings.node_id.0))
        .with_replica_epoch(settings.broker_epoch.map_or(-1, |epoch| epoch.0));
    FetchRequest::default()
        .with_replica_state(follower)
        .with_max_wait_ms(wait_max.as_millis() as i32)
        .with_min_bytes(settings.min_bytes)
        .with_max_bytes(settings.response_bytes_max)
        .with_session_id(request.session_id)
        .with_session_epoch(request.epoch)
        .with_topics(topics)
        .with_forgotten_topics_data(forgotten.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    use tabmq_base::types::PartitionIndex;
    use tabmq_effects::Effects;
    use tabmq_protocol::Request;

    const SETTINGS: FetchSettings = FetchSettings {
        node_id: BrokerId(2),
        broker_epoch: None,
        wait_max: Duration::from_millis(500),
        min_bytes: 1,
        response_bytes_max: 1 << 20,
        partition_bytes_max: 1 << 20,
        timeout: Duration::from_secs(1),
    };

    fn log(partition: i32) -> LogId {
        LogId {
            topic_id: TopicId::METADATA,
            partition: PartitionIndex(partition),
        }
    }

    fn at(offset: i64) -> Option<Position> {
        Some(Position {
            leader_epoch: LeaderEpoch(0),
            offset: Offset(offset),
            last_fetched_epoch: None,
            log_start: Offset(0),
        })
    }

    fn at_zero(_: LogId) -> Option<Position> {
        at(0)
    }

    fn send(
        fetcher: &mut Fetcher,
        now: u64,
        position: impl Fn(LogId) -> Option<Position>,
        fx: &mut Effects,
    ) -> Option<RequestId> {
        fetcher.send(
            &mut Turn {
                now: Instant(now),
                fx,
            },
            &SETTINGS,
            position,
        )
    }

    /// Session id, epoch, partitions and removed partitions of the last request.
    fn said(fx: &Effects) -> (i32, i32, Vec<i32>, Vec<i32>) {
        let Some(Request::Fetch(body)) = fx.requests.back().map(|request| request.body.clone())
        else {
            panic!("no fetch")
        };
        let named = body
            .topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|p| p.partition);
        let forgotten = body
            .forgotten_topics_data
            .iter()
            .flat_map(|topic| topic.partitions.clone());
        (
            body.session_epoch,
            body.max_wait_ms,
            named.collect(),
            forgotten.collect(),
        )
    }

    /// A fetcher with an open session for partition 0 and no request in flight.
    fn opened() -> (Fetcher, Effects) {
        let mut fetcher = Fetcher::new(BrokerId(1));
        let mut fx = Effects::default();
        fetcher.add(log(0));
        let first = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
        assert_eq!(said(&fx), (0, 0, vec![0], vec![]), "it does not wait");
        assert!(send(&mut fetcher, 0, at_zero, &mut fx).is_none());
        let finished = fetcher.finished(first).unwrap();
        assert_eq!(fetcher.position(&finished, log(0)), at(0));
        fetcher.leader_answered(&finished, 7);
        (fetcher, fx)
    }

    #[test]
    fn a_new_partition_is_fetched_at_once_with_at_most_two_requests_in_flight() {
        let (mut fetcher, mut fx) = opened();
        assert!(send(&mut fetcher, 0, at_zero, &mut fx).is_some());
        assert_eq!(said(&fx), (1, 500, vec![], vec![]));
        assert!(
            send(&mut fetcher, 0, at_zero, &mut fx).is_none(),
            "nothing is new"
        );
        fetcher.add(log(1));
        let second = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
        assert_eq!(said(&fx), (2, 500, vec![1], vec![]));
        fetcher.add(log(2));
        assert!(
            send(&mut fetcher, 0, at_zero, &mut fx).is_none(),
            "two are under way"
        );
        fetcher.finished(second).unwrap();
        assert!(send(&mut fetcher, 0, at_zero, &mut fx).is_some());
        assert_eq!(fetcher.logs(), SortedSet::from([log(0), log(1), log(2)]));
    }

    #[test]
    fn a_settling_partition_leaves_the_session_and_responses_refer_to_their_own_request() {
        let (mut fetcher, mut fx) = opened();
        let first = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
        fetcher.mark_changed(log(0));
        fetcher.add(log(1));
        let settling = |id: LogId| at(0).filter(|_| id != log(0));
        let second = send(&mut fetcher, 0, settling, &mut fx).unwrap();
        assert_eq!(said(&fx), (2, 500, vec![1], vec![0]));
        let first = fetcher.finished(first).unwrap();
        let second = fetcher.finished(second).unwrap();
        assert_eq!(fetcher.position(&first, log(0)), at(0));
        assert_eq!(fetcher.position(&second, log(0)), None);
        fetcher.mark_changed(log(0));
        send(&mut fetcher, 0, |_| at(5), &mut fx).unwrap();
        assert_eq!(said(&fx), (3, 500, vec![0], vec![]));
    }

    #[test]
    fn a_request_that_would_only_remove_a_settling_partition_waits_for_its_write_but_not_for_long()
    {
        let settling = |id: LogId| at(0).filter(|_| id != log(0));
        for is_slow in [false, true] {
            let (mut fetcher, mut fx) = opened();
            fetcher.add(log(1));
            let brought_records = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
            fetcher.finished(brought_records).unwrap();
            fetcher.mark_changed(log(0));
            assert!(send(&mut fetcher, 10, settling, &mut fx).is_none());
            assert_eq!(fetcher.next_deadline(Instant(10)), Some(Instant(22)));
            fetcher.mark_changed(log(0));
            if is_slow {
                assert!(send(&mut fetcher, 21, settling, &mut fx).is_none());
                send(&mut fetcher, 22, settling, &mut fx).unwrap();
                assert_eq!(said(&fx), (2, 500, vec![], vec![0]));
            } else {
                send(&mut fetcher, 12, |_| at(5), &mut fx).unwrap();
                assert_eq!(said(&fx), (2, 500, vec![0], vec![]));
            }
            assert_eq!(fetcher.next_deadline(Instant(12)), None);
        }
    }

    #[test]
    fn the_more_partitions_settle_the_longer_that_request_waits_up_to_a_limit() {
        for (count, wait) in [(40, 40), (500, 100)] {
            let (mut fetcher, mut fx) = opened();
            (1..=count).for_each(|at| fetcher.add(log(at)));
            let brought_records = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
            fetcher.finished(brought_records).unwrap();
            (1..=count).for_each(|at| assert!(fetcher.mark_changed(log(at))));
            assert!(send(&mut fetcher, 0, |_| None, &mut fx).is_none());
            assert_eq!(fetcher.next_deadline(Instant(0)), Some(Instant(wait)));
        }
    }

    #[test]
    fn after_a_lost_response_a_new_session_has_all_partitions_and_responses_to_the_old_one_are_dropped()
     {
        let (mut fetcher, mut fx) = opened();
        let first = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
        fetcher.add(log(1));
        let second = send(&mut fetcher, 0, at_zero, &mut fx).unwrap();
        let first = fetcher.finished(first).unwrap();
        fetcher.leader_failed(Instant(0), &first);
        send(&mut fetcher, 5, at_zero, &mut fx).unwrap();
        assert_eq!(said(&fx), (0, 0, vec![0, 1], vec![]));
        let late = fetcher.finished(second).unwrap();
        assert_eq!(fetcher.position(&late, log(0)), None);
        fetcher.leader_failed(Instant(5), &late);
        assert!(
            send(&mut fetcher, 500, at_zero, &mut fx).is_none(),
            "the new one is opening"
        );
    }

    #[test]
    fn pauses_grow_and_end_with_the_first_success() {
        let (mut fetcher, mut fx) = opened();
        fetcher.failed(Instant(0), log(0));
        assert!(send(&mut fetcher, 0, at_zero, &mut fx).is_none());
        assert_eq!(fetcher.next_deadline(Instant(0)), Some(Instant(5)));
        let tried = send(&mut fetcher, 5, at_zero, &mut fx).unwrap();
        let _ = fetcher.finished(tried);
        fetcher.failed(Instant(5), log(0));
        assert_eq!(fetcher.next_deadline(Instant(5)), Some(Instant(15)));
        send(&mut fetcher, 15, at_zero, &mut fx).unwrap();
        fetcher.succeeded(log(0));
        assert_eq!(fetcher.next_deadline(Instant(15)), None);
    }
}
