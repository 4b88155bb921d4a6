//! Serves Fetch (key 1, versions 4-18), with which consumers and followers read the partitions that
//! this broker leads. `Fetches::accept` turns a request into a `DelayedFetch`, and `Fetches::serve`
//! answers it, reads storage for it, or parks it until records arrive.
//!
//! - Consumers read below the high watermark, from the leader only; with `read_committed`, below
//!   the last stable offset. Then the response names the aborted transactions, and the consumer
//!   leaves out their records (KIP-98).
//! - Followers read up to the leader's in-memory log end. A follower fetches from its durable log
//!   end, so its fetch offset moves the high watermark and the ISR. From v12 on the response says
//!   where the logs diverge (KIP-595).
//! - A fetch waits until `min_bytes` are available, a partition has another update, or
//!   `max_wait_ms` is over. A follower's waiting fetch is answered at once when the same follower
//!   sends another.
//! - Responses have only whole batches. Kafka fills a response up to its limits, and `min_bytes` is
//!   compared with that larger size.
//! - A client is never treated as a follower. If it sends a replica id that is not one of the
//!   partition's replicas, it gets Kafka's error.
//! - The broker's own fetches, for share groups, get all that storage has read, and nothing is read
//!   ahead for them.
//! - The response has at least one batch if there is one, whatever the limits (KIP-74).
//! - From v7 on a fetcher may have a session: requests and responses then carry only what has
//!   changed (KIP-227, `session`).
//! - If the high watermark rises and a follower's fetch has nothing else to return, the follower
//!   learns of it after a short delay. So if it becomes leader, it knows what is committed.
//! - Consumers below v10 can't read a topic whose `compression.type` is zstd (KIP-110). As in
//!   Kafka, they do get zstd batches of other topics, because the broker does not examine each
//!   batch.
//! - v13 has topic ids (KIP-516); v16 names the current leader beside an error (KIP-951). In v18 a
//!   follower may send the high watermark it knows (KIP-1166); this leader knows it from the fetch
//!   session instead.

use bytes::Bytes;

use tabmq_base::rng::Rng;
use tabmq_base::sorted::{SortedMap, SortedSet, sort_short};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerEpoch, BrokerId, Compression, LogId};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_log::io::{IoOp, IoResult};
use tabmq_protocol::messages::fetch_response::{
    FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData,
};
use tabmq_protocol::messages::{self, FetchRequest, FetchResponse};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::fetch_entry::{
    DEBUGGING_REPLICA, FetchEntry, PartitionKey, ReadRights, Reader, Requester, StorageRead, end_of,
};
use super::read_ahead::{Prefetched, ReadAhead};
use super::session::{FetchSessions, SessionUse, Wakeup};
use crate::maintenance::isr_checks;
use crate::purgatory::{OperationId, Purgatory};
use crate::state::leader::FollowerFetch;
use crate::state::replicas::{IoPurpose, Replicas};

/// The first version in which consumers can read a topic with `compression.type=zstd`.
const ZSTD_VERSION: i16 = 10;
/// The first version with topic ids.
const TOPIC_ID_VERSION: i16 = 13;
/// The first version with the field `replica_state`, which has a follower's id and broker epoch.
const REPLICA_STATE_VERSION: i16 = 15;
/// The first version that names the current leader beside an error.
const CURRENT_LEADER_VERSION: i16 = 16;
/// The `isolation_level` of consumers with `read_committed`.
pub(crate) const READ_COMMITTED: i8 = 1;
/// Maximum bytes of records in a response: the size of a frame between brokers, less room for the
/// other fields.
const RESPONSE_BYTES_MAX: usize = 15 * 1024 * 1024;
/// A response to a follower with more partitions than this is sorted by log, so that both brokers
/// search their maps in order.
const SORTED_ABOVE: usize = 16;

/// A fetch that waits for records.
#[derive(Debug, Clone)]
pub(crate) struct DelayedFetch {
    token: ReplyToken,
    version: i16,
    pub(crate) requester: Requester,
    /// True if this broker has sent the fetch to itself, for a share group.
    is_from_self: bool,
    /// True if a damaged follower reads this leader's log (`follower::repair`).
    is_for_repair: bool,
    min_bytes: usize,
    bytes_max: usize,
    deadline: Instant,
    session: SessionUse,
    /// In a session, only the partitions that have to be read now (`FetchSessions::busy`).
    entries: Vec<FetchEntry>,
    /// The index of each log's entry, while the fetch waits without a session.
    by_log: SortedMap<LogId, usize>,
}

/// A fetch whose records storage is reading.
#[derive(Debug, Clone)]
struct ReadingFetch {
    fetch: DelayedFetch,
    data: Vec<PartitionData>,
    waiting: SortedMap<usize, StorageRead>,
}

/// The fetches that wait: for records, or for storage.
#[derive(Debug, Clone)]
pub(crate) struct Fetches {
    parked: Purgatory<DelayedFetch>,
    /// The parked fetches that must be served again, because a partition has changed.
    woken: SortedSet<OperationId>,
    /// The fetch of each follower that was parked last.
    of_followers: SortedMap<BrokerId, OperationId>,
    pub(crate) sessions: FetchSessions,
    reading: SortedMap<u64, ReadingFetch>,
    next_reading: u64,
    read_ahead: ReadAhead,
}

impl Fetches {
    /// `session_slots`: maximum number of fetch sessions.
    pub(crate) fn new(session_slots: usize, rng: Rng) -> Self {
        Self {
            parked: Purgatory::default(),
            woken: SortedSet::new(),
            of_followers: SortedMap::new(),
            sessions: FetchSessions::new(session_slots, rng),
            reading: SortedMap::new(),
            next_reading: 0,
            read_ahead: ReadAhead::default(),
        }
    }

    /// Reads a request and completes it from its session. `None` if the request was refused as a
    /// whole and answered.
    pub(crate) fn accept(
        &mut self,
        replicas: &Replicas,
        call: &mut Call<'_>,
        request: FetchRequest,
        from_client: bool,
        rights: Option<ReadRights<'_>>,
    ) -> Option<DelayedFetch> {
        match self.read_request(replicas, call, request, from_client, rights) {
            Ok(fetch) => Some(fetch),
            Err(error) => {
                call.turn.fx.reply(
                    call.token,
                    FetchResponse::default().with_error_code(error.code()),
                );
                None
            }
        }
    }

    fn read_request(
        &mut self,
        replicas: &Replicas,
        call: &Call<'_>,
        request: FetchRequest,
        from_client: bool,
        rights: Option<ReadRights<'_>>,
    ) -> Result<DelayedFetch, ErrorCode> {
        let now = call.turn.now;
        let version = call.version;
        let has_replica_state = version >= REPLICA_STATE_VERSION;
        let replica = if has_replica_state {
            request.replica_state.replica_id
        } else {
            request.replica_id
        };
        let follower = (!from_client && replica.0 >= 0).then_some(BrokerId(replica.0));
        let broker_epoch = (has_replica_state && request.replica_state.replica_epoch >= 0)
            .then_some(BrokerEpoch(request.replica_state.replica_epoch));
        if follower.is_some_and(|follower| replicas.directory.is_stale(follower, broker_epoch)) {
            // The follower sent this before its broker registered again (KIP-903).
            return Err(ErrorCode::StaleBrokerEpoch);
        }

        let by_id = version >= TOPIC_ID_VERSION;
        let mut named = Vec::new();
        for topic in &request.topics {
            let entry = |wanted| FetchEntry::new(&topic.topic, topic.topic_id, wanted);
            named.extend(topic.partitions.iter().map(entry));
        }
        let forgotten = request.forgotten_topics_data.into_iter().flat_map(|topic| {
            let key = move |index| PartitionKey {
                index,
                topic_id: topic.topic_id,
                topic: topic.topic.clone(),
            };
            topic.partitions.into_iter().map(key)
        });

        let resolve = |entry: &mut FetchEntry| {
            if let Some(Err(refusal)) = rights.map(|it| (it.check)(&entry.topic, entry.topic_id)) {
                entry.log = Err(refusal);
                return;
            }

            let log = replicas
                .directory
                .resolve(by_id, &entry.topic, entry.topic_id, entry.index);
            entry.log = log.and_then(|(log, _)| readable_in(replicas, version, follower, log));
            if from_client && replica.0 >= 0 {
                entry.check_replica(replicas, BrokerId(replica.0));
            }
        };

        let read_committed = request.isolation_level == READ_COMMITTED;
        let requester = Requester {
            follower,
            broker_epoch,
            read_committed,
            rights: rights.map(|it| it.stamp),
        };
        let session = (request.session_id, request.session_epoch);
        let (session, entries) = self.sessions.take(
            now,
            session,
            (requester, by_id),
            (named, forgotten),
            resolve,
        )?;

        let broker_max = if follower.is_some() {
            i64::MAX
        } else {
            replicas.config.fetch_max_bytes()
        };
        let bytes_max = (request.max_bytes.max(0) as usize)
            .min(broker_max.max(0) as usize)
            .min(RESPONSE_BYTES_MAX);

        let is_for_repair = !from_client && replica.0 == DEBUGGING_REPLICA;
        Ok(DelayedFetch {
            token: call.token,
            version,
            requester,
            is_from_self: !from_client && follower.is_none() && !is_for_repair,
            is_for_repair,
            // A response can't have more than `bytes_max`, so waiting for more would never end.
            min_bytes: (request.min_bytes.max(0) as usize).min(bytes_max),
            bytes_max,
            deadline: now + Duration::from_millis(request.max_wait_ms.max(0) as u64),
            session,
            entries,
            by_log: SortedMap::new(),
        })
    }

    /// Answers the earlier fetch of a follower that has sent another.
    pub(crate) fn release(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        follower: BrokerId,
    ) {
        if let Some(mut fetch) = self
            .of_followers
            .remove(&follower)
            .and_then(|id| self.parked.remove(id))
        {
            fetch.deadline = turn.now;
            self.serve(replicas, turn, fetch);
        }
    }

    /// See `ReplicaManager::renew_followers`.
    pub(crate) fn renew_followers(&mut self, replicas: &mut Replicas, now: Instant, at: Instant) {
        for (follower, id) in &self.of_followers {
            if self.parked.set_deadline(*id, at) {
                replicas.fetched_at.insert(*follower, now);
            }
        }
    }

    /// Answers a fetch, or parks it.
    pub(crate) fn serve(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        mut fetch: DelayedFetch,
    ) {
        if let Some(busy) = self.sessions.busy(replicas, fetch.session) {
            fetch.entries = busy;
        }

        let mut data = Vec::with_capacity(fetch.entries.len());
        let mut waiting = Vec::new();
        let mut bytes = 0;
        let mut urgent = false;
        let mut bytes_left = fetch.bytes_max;
        // The first partition with records returns a batch even above the limits, so that the
        // reader makes progress (KIP-74).
        let mut min_one = true;
        for (at, entry) in fetch.entries.iter().enumerate() {
            let read = entry.read(replicas, fetch.reader(), bytes_left, min_one);
            let taken = read
                .storage
                .as_ref()
                .map_or(read.bytes, |(_, storage)| storage.bytes_max.max(1));
            min_one &= taken == 0;
            bytes_left = bytes_left.saturating_sub(taken);
            bytes += read.bytes;
            urgent |= read.urgent;
            data.push(read.data);
            if let Some((op, storage)) = read.storage {
                waiting.push((at, op, storage));
            }
        }

        let is_enough = || {
            let each = fetch.entries.iter().zip(&data);
            let filled =
                each.map(|(entry, data)| entry.filled_bytes(replicas, fetch.reader(), data));
            bytes >= fetch.min_bytes
                || (bytes > 0 && filled.fold(0, usize::saturating_add) >= fetch.min_bytes)
        };
        if !waiting.is_empty() {
            self.read_from_storage(replicas, turn, fetch, data, waiting);
        } else if urgent || is_enough() || fetch.deadline <= turn.now || fetch.has_no_partitions() {
            self.answer(replicas, turn, fetch, data);
        } else {
            self.park(turn.now, fetch, &data);
        }
    }

    /// Puts a fetch into the purgatory until a partition changes or its deadline passes.
    fn park(&mut self, now: Instant, mut fetch: DelayedFetch, data: &[PartitionData]) {
        let session = fetch.session;
        let follower = fetch.requester.follower;
        let mut deadline = fetch.deadline;
        if !fetch.is_in_session() {
            for (at, entry) in fetch.entries.iter().enumerate() {
                fetch.by_log.extend(entry.log.map(|log| (log, at)));
            }
        } else if follower.is_some()
            && fetch
                .entries
                .iter()
                .zip(data)
                .any(|(entry, data)| data.high_watermark > entry.sent.high_watermark)
        {
            deadline = deadline.min(now + self.sessions.delay(session));
        }

        let logs = fetch.by_log.keys().copied().collect();
        let id = self.parked.park(fetch, logs, deadline);
        self.sessions.set_parked(session, id);
        self.of_followers
            .extend(follower.map(|follower| (follower, id)));
    }

    /// Starts the storage reads of a fetch, except those that the read-ahead has done or begun.
    fn read_from_storage(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        fetch: DelayedFetch,
        data: Vec<PartitionData>,
        reads: Vec<(usize, IoOp, StorageRead)>,
    ) {
        self.next_reading += 1;
        let number = self.next_reading;

        let mut waiting = SortedMap::new();
        let mut ready = Vec::new();
        for (entry, op, mut read) in reads {
            let ahead = match &op {
                _ if fetch.is_from_self => {
                    read.bytes_max = RESPONSE_BYTES_MAX;
                    Prefetched::Nothing
                }
                IoOp::Read {
                    log,
                    from,
                    bytes_max,
                } => {
                    self.read_ahead
                        .claim(*log, read.edition, (*from, *bytes_max), (number, entry))
                }
                _ => Prefetched::Nothing,
            };
            match ahead {
                Prefetched::Ready(chunks) => ready.push((entry, chunks)),
                Prefetched::Underway => {}
                Prefetched::Nothing => {
                    replicas
                        .ios
                        .submit(turn, IoPurpose::Fetch { number, entry }, op)
                }
            }
            waiting.insert(entry, read);
        }

        self.reading.insert(
            number,
            ReadingFetch {
                fetch,
                data,
                waiting,
            },
        );
        for (entry, chunks) in ready {
            self.storage_read(replicas, turn, (number, entry), IoResult::Read(chunks));
        }
    }

    /// Storage has completed a read-ahead. A fetch may wait for it by now.
    pub(crate) fn read_ahead_ended(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        id: u64,
        result: IoResult,
    ) {
        if let Some((waiter, result)) = self.read_ahead.ended(id, result) {
            self.storage_read(replicas, turn, waiter, result);
        }
    }

    /// Storage has completed the read for one partition of a fetch.
    pub(crate) fn storage_read(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        (number, entry): (u64, usize),
        result: IoResult,
    ) {
        let Some(reading) = self.reading.get_mut(&number) else {
            return;
        };
        let Some(read) = reading.waiting.remove(&entry) else {
            return;
        };

        let mut read_on = None;
        if let (Some(wanted), Some(data)) = (
            reading.fetch.entries.get(entry),
            reading.data.get_mut(entry),
        ) && let Ok(log) = wanted.log
        {
            match wanted.fill(replicas, turn, data, &read, result) {
                // A repair would mistake an empty response for the end of the log.
                Ok(None) if reading.fetch.is_for_repair && data.error_code == 0 => {
                    *data = wanted.failed(ErrorCode::KafkaStorageError);
                }
                Ok(chunks) => {
                    let next = data
                        .records
                        .as_ref()
                        .filter(|_| !reading.fetch.is_from_self)
                        .and_then(end_of);
                    read_on = next.map(|next| (log, wanted.offset, next)).zip(chunks);
                }
                Err(ErrorCode::KafkaStorageError) if reading.fetch.is_for_repair => {
                    *data = wanted.failed(ErrorCode::CorruptMessage);
                }
                Err(error) => *data = wanted.failed(error),
            }
        }

        if reading.waiting.is_empty()
            && let Some(ReadingFetch { fetch, data, .. }) = self.reading.remove(&number)
        {
            self.answer(replicas, turn, fetch, data);
        }
        if let Some((progress, chunks)) = read_on {
            self.read_ahead
                .read_on(replicas, turn, progress, chunks, read.bytes_max);
        }
    }

    /// Builds the response to a fetch, and sends it.
    fn answer(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        fetch: DelayedFetch,
        mut data: Vec<PartitionData>,
    ) {
        if let Some(follower) = fetch.requester.follower {
            note_served(replicas, follower, &fetch.entries, &data);
        }

        let session_id = match fetch.session {
            SessionUse::None => 0,
            SessionUse::Opens => {
                let by_id = fetch.version >= TOPIC_ID_VERSION;
                let opened =
                    self.sessions
                        .open(turn.now, (fetch.requester, by_id), &fetch.entries, &data);
                opened.map_or(0, |id| id.0)
            }
            SessionUse::Continues { id, .. } => id.0,
        };

        let mut responses: Vec<FetchableTopicResponse> = Vec::new();
        let mut endpoints: Vec<NodeEndpoint> = Vec::new();
        let mut order: Vec<usize> = (0..data.len()).collect();
        if fetch.requester.follower.is_some() && order.len() > SORTED_ABOVE {
            let log = |at: &usize| fetch.entries[*at].log.ok();
            sort_short(&mut order, |one, other| log(one) < log(other));
        }

        for at in order {
            let entry = &fetch.entries[at];
            let mut data = std::mem::take(&mut data[at]);
            if let SessionUse::Continues { id, round } = fetch.session
                && !self.sessions.should_include(id, round, entry, &data)
            {
                continue;
            }

            let leader = BrokerId(data.current_leader.leader_id.0);
            if fetch.version < CURRENT_LEADER_VERSION {
                data.current_leader = LeaderIdAndEpoch::default();
            } else if let Some(endpoint) = replicas.directory.endpoint(leader)
                && !endpoints.iter().any(|known| known.node_id.0 == leader.0)
            {
                endpoints.push(
                    NodeEndpoint::default()
                        .with_node_id(messages::BrokerId(leader.0))
                        .with_host(StrBytes::from_string(endpoint.host.clone()))
                        .with_port(i32::from(endpoint.port))
                        .with_rack(endpoint.rack.clone().map(StrBytes::from_string)),
                );
            }

            match responses.last_mut() {
                Some(topic) if topic.topic_id == entry.topic_id && topic.topic == entry.topic => {
                    topic.partitions.push(data);
                }
                _ => responses.push(
                    FetchableTopicResponse::default()
                        .with_topic(entry.topic.clone())
                        .with_topic_id(entry.topic_id)
                        .with_partitions(vec![data]),
                ),
            }
        }

        let response = FetchResponse::default()
            .with_session_id(session_id)
            .with_responses(responses)
            .with_node_endpoints(endpoints);
        turn.fx.reply(fetch.token, response);
    }

    /// Marks the parked fetches that a change of this partition affects, for `serve_woken`.
    pub(crate) fn wake(&mut self, replicas: &Replicas, now: Instant, log: LogId) {
        let partition = replicas.partitions.get(&log);
        self.sessions
            .wake(log, partition, |id, wakeup| match wakeup {
                Wakeup::Now => drop(self.woken.insert(id)),
                Wakeup::Within(delay) => self.parked.shorten_deadline(id, now + delay),
            });

        for id in self.parked.watchers(log) {
            let Some(fetch) = self.parked.operation(id) else {
                continue;
            };
            let entry = fetch.by_log.get(&log).and_then(|at| fetch.entries.get(*at));
            if entry
                .zip(partition)
                .is_none_or(|(entry, partition)| entry.has_update(partition, fetch.reader()))
            {
                self.woken.insert(id);
            }
        }
    }

    /// Serves the fetches that `wake` has marked, each once for all the partitions that have
    /// changed.
    pub(crate) fn serve_woken(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        for id in std::mem::take(&mut self.woken) {
            if let Some(fetch) = self.parked.remove(id) {
                self.serve(replicas, turn, fetch);
            }
        }
    }

    /// Answers the fetches whose `max_wait_ms` is over.
    pub(crate) fn expire(&mut self, replicas: &mut Replicas, turn: &mut Turn<'_>) {
        while let Some(mut fetch) = self.parked.pop_due(turn.now) {
            // `shorten_deadline` may have made it due before its own deadline.
            fetch.deadline = turn.now;
            self.serve(replicas, turn, fetch);
        }
    }

    /// When `expire` has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.parked.next_deadline()
    }
}

impl DelayedFetch {
    /// Notes how far the follower has fetched, and proposes it for ISRs that it has caught up with.
    pub(crate) fn note_progress(&self, replicas: &mut Replicas, now: Instant, follower: BrokerId) {
        replicas.fetched_at.insert(follower, now);
        for entry in &self.entries {
            let Ok(log) = entry.log else { continue };
            let Some(partition) = replicas.partitions.get_mut(&log) else {
                continue;
            };
            if partition.leading_in(entry.leader_epoch).is_err()
                || entry.diverging(partition).is_some()
            {
                continue;
            }

            let broker_epoch = self.requester.broker_epoch;
            let offset = entry.offset;
            let log_start = entry.log_start;
            partition.follower_fetched(
                now,
                FollowerFetch {
                    follower,
                    broker_epoch,
                    offset,
                    log_start,
                },
            );
            replicas.touched.insert(log);
            isr_checks::maybe_expand(replicas, log, follower);
        }
    }

    fn reader(&self) -> Reader {
        if self.is_for_repair {
            Reader::Follower
        } else {
            self.requester.reader()
        }
    }

    fn is_in_session(&self) -> bool {
        matches!(self.session, SessionUse::Continues { .. })
    }

    fn has_no_partitions(&self) -> bool {
        self.entries.is_empty() && !self.is_in_session()
    }
}

/// Refuses topics with `compression.type=zstd` to consumers of versions that can't decompress zstd.
fn readable_in(
    replicas: &Replicas,
    version: i16,
    follower: Option<BrokerId>,
    log: LogId,
) -> Result<LogId, ErrorCode> {
    let is_old_consumer = version < ZSTD_VERSION && follower.is_none();
    let codec = || {
        replicas
            .partitions
            .get(&log)
            .and_then(|partition| partition.config.compression)
    };
    if is_old_consumer && codec() == Some(Compression::Zstd) {
        return Err(ErrorCode::UnsupportedCompressionType);
    }
    Ok(log)
}

/// For each partition with records in the response, notes the log end as the most that the follower
/// may have got.
fn note_served(
    replicas: &mut Replicas,
    follower: BrokerId,
    entries: &[FetchEntry],
    data: &[PartitionData],
) {
    for (entry, data) in entries.iter().zip(data) {
        let empty = data.records.as_ref().is_none_or(Bytes::is_empty);
        let partition = entry
            .log
            .ok()
            .and_then(|log| replicas.partitions.get_mut(&log));
        if let Some(partition) = partition.filter(|_| !empty) {
            let end = partition.log.log_end_offset();
            if let Some(leader) = partition.leading_mut() {
                leader.served(follower, end);
            }
        }
    }
}
