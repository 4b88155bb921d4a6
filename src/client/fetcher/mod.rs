//! Fetches records: one request for each leader, in a fetch session (KIP-227), with all partitions whose buffer has
//! room. It owns the position of each partition that is read, and the records that wait for the host. Responses are
//! decoded as they come, up to `DECODED_BYTES_MAX`; the rest when the host has nothing else to take.

mod batch;
mod pauses;
mod positions;
mod starts;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName, TopicPartition, Uuid};
use tabmq_protocol::batch::BatchError;
use tabmq_protocol::fetch_session::FetchSession;
use tabmq_protocol::messages::FetchRequest;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::{ErrorCode, Response};

use super::net::{Lane, Net, RETRY, Tag};
use super::{ClientError, FailureKind, NetError, wire_topic};
use batch::Unread;
use pauses::Pauses;
use positions::{Position, Positions};
use starts::Starts;

pub use batch::{DECODED_BYTES_MAX, FetchedBatch, memory_bytes};
pub use starts::{EARLIEST, LATEST};

/// Up to this version Fetch names topics; later versions use topic ids.
const FETCH_VERSION_MAX: i16 = 12;
/// The most batches of a partition that wait for the host. Fetches leave out a partition with that many.
const BUFFERED_MAX: usize = 2;
/// How long a broker may hold a fetch that leaves partitions out: they may soon have room again.
const SHORT_WAIT: Duration = Duration::from_millis(50);
/// The pause before a partition is fetched again that this client can't read.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(1);

/// How to fetch.
#[derive(Debug, Clone)]
pub struct FetchOptions {
    /// `fetch.min.bytes`.
    pub min_bytes: i32,
    /// `fetch.max.bytes`.
    pub max_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub partition_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub wait: Duration,
    /// `isolation.level`: true for `read_committed`.
    pub read_committed: bool,
    /// `request.timeout.ms`.
    pub request_timeout: Duration,
}

impl FetchOptions {
    /// `isolation.level` as a number of the protocol.
    fn isolation_level(&self) -> i8 {
        i8::from(self.read_committed)
    }
}

/// The place in a partition that a fetch reads from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FetchFrom {
    offset: i64,
    leader_epoch: i32,
}

/// A fetch in flight.
#[derive(Debug, Clone)]
struct Fetching {
    tag: Tag,
    /// The partitions, each with its position's version at the time of the fetch.
    partitions: SortedMap<TopicPartition, u64>,
}

/// See the module's head.
#[derive(Debug, Clone)]
pub struct Fetcher {
    options: FetchOptions,
    positions: Positions,
    /// The last number used in `Position::version`.
    last_version: u64,
    /// What the host has paused, also of partitions that are not assigned.
    pub pauses: Pauses,
    /// The fetches in flight, at most one for each leader.
    fetches: SortedMap<BrokerId, Fetching>,
    /// One for each leader.
    sessions: SortedMap<BrokerId, FetchSession<TopicPartition, FetchFrom>>,
    starts: Starts,
    /// The time of the last `fetch`.
    now: Instant,
    /// Why batches could not be decoded when the host needed them. `on_fetched` returns these errors.
    failures: Vec<ClientError>,
}

impl Fetcher {
    /// A fetcher that reads nothing yet.
    pub fn new(options: FetchOptions) -> Self {
        Self {
            options,
            positions: Positions::new(),
            last_version: 0,
            pauses: Pauses::default(),
            fetches: SortedMap::new(),
            sessions: SortedMap::new(),
            starts: Starts::default(),
            now: Instant::default(),
            failures: Vec::new(),
        }
    }

    /// Reads this partition, too, as soon as it is known from where.
    pub fn add(&mut self, tp: TopicPartition) {
        let version = self.next_version();
        self.positions.insert(tp, Position { version, ..Position::default() });
    }

    /// Reads this partition no more, and forgets what was fetched of it.
    pub fn remove(&mut self, tp: &TopicPartition) {
        self.positions.remove(tp);
    }

    /// True while this partition is read.
    pub fn reads(&self, tp: &TopicPartition) -> bool {
        self.positions.contains_key(tp)
    }

    /// The offset below which all records of a partition have been taken. `None` until it is known.
    pub fn position(&self, tp: &TopicPartition) -> Option<i64> {
        let position = self.positions.get(tp)?;
        position.buffer.front().map(|(batch, _)| batch.offsets().0).or(position.fetch_at)
    }

    /// The partitions that are read.
    pub fn partitions(&self) -> impl ExactSizeIterator<Item = &TopicPartition> {
        self.positions.keys()
    }

    /// How many of them have an offset to read from.
    pub fn located(&self) -> usize {
        self.positions.values().filter(|position| position.fetch_at.is_some()).count()
    }

    /// The partitions of topics that were deleted and created again since the last call: their positions belong to the
    /// old topics.
    pub fn recreated(&mut self, net: &Net) -> Vec<TopicPartition> {
        let mut recreated = Vec::new();
        for (tp, position) in &mut self.positions {
            let id = net.topic(&tp.topic).map_or(Uuid::nil(), |topic| topic.id);
            if !id.is_nil() && position.topic_id != id {
                if !position.topic_id.is_nil() {
                    recreated.push(tp.clone());
                }
                position.topic_id = id;
            }
        }
        recreated
    }

    /// Looks up the offsets of partitions that have none.
    pub fn look_up_starts(&mut self, now: Instant, net: &mut Net, topics: &SortedMap<TopicName, bool>) {
        self.starts.look_up(now, net, &self.positions, topics, &self.options);
    }

    /// The next `look_up_starts` looks for partitions without an offset.
    pub fn starts_are_due(&mut self, now: Instant) {
        self.starts.due_at = Some(now);
    }

    /// Takes the response to a lookup. Returns the offsets of partitions whose start or end the host had sought.
    pub fn on_starts(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Vec<(TopicPartition, i64)> {
        self.starts.on_response(now, net, &mut self.positions, tag, result)
    }

    /// Reads a partition from its committed offset, unless the host has sought another one.
    pub fn start_at(&mut self, tp: &TopicPartition, committed: i64) {
        if let Some(position) = self.positions.get_mut(tp).filter(|position| position.sought.is_none()) {
            position.fetch_at.get_or_insert(committed);
        }
    }

    /// Moves the position of a partition to an offset, `LATEST` or `EARLIEST`. False if the partition is not read.
    pub fn seek(&mut self, now: Instant, tp: &TopicPartition, offset: i64) -> bool {
        let version = self.next_version();
        let Some(position) = self.positions.get_mut(tp) else { return false };
        position.seek(offset, version);
        if position.sought.is_some() {
            self.starts.due_at = Some(now);
        }
        true
    }

    /// Reads again from `next`, because the host did not finish a batch.
    pub fn read_again(&mut self, tp: &TopicPartition, next: i64) {
        let version = self.next_version();
        if let Some(position) = self.positions.get_mut(tp).filter(|position| position.fetch_at.is_some()) {
            position.seek(next, version);
        }
    }

    fn next_version(&mut self) -> u64 {
        self.last_version += 1;
        self.last_version
    }

    /// Takes a batch of at most `records_max` records from the first partition that has one, is not paused and
    /// `is_free`.
    pub fn take_batch(
        &mut self,
        records_max: usize,
        is_free: impl Fn(&TopicPartition) -> bool,
    ) -> Option<(TopicPartition, FetchedBatch)> {
        for decodes in [false, true] {
            for (tp, position) in &mut self.positions {
                let has_records =
                    if decodes { position.unread.is_some() } else { !position.buffer.is_empty() };
                if !has_records || self.pauses.contains(tp) || !is_free(tp) {
                    continue;
                }
                while position.buffer.is_empty() && position.unread.is_some() {
                    // The time makes sure that there is a turn for the next fetch, also if the host gets nothing.
                    position.not_before = Some(self.now + Duration::from_millis(1));
                    if let Err(error) = position.decode(tp, DECODED_BYTES_MAX) {
                        position.not_before = Some(self.now + UNREADABLE_PAUSE);
                        self.failures.push(unreadable(&error).at(tp.topic.as_str(), Some(tp.partition.0)));
                    }
                }
                let Some((mut batch, bytes)) = position.buffer.pop_front() else { continue };
                if let Some(rest) = batch.split_off(records_max) {
                    position.buffer.push_front((rest, bytes));
                }
                return Some((tp.clone(), batch));
            }
        }
        None
    }

    /// Sends a fetch to each leader that has none in flight.
    pub fn fetch(&mut self, now: Instant, net: &mut Net) {
        self.now = now;
        let mut plans: SortedMap<BrokerId, Vec<(TopicPartition, i64, u64)>> = SortedMap::new();
        let mut left_out: SortedSet<BrokerId> = SortedSet::new();
        for (tp, position) in &mut self.positions {
            position.not_before = position.not_before.filter(|at| *at > now);
            let Some(offset) = position.fetch_at else { continue };
            let Some(leader) = net.leader(&tp.topic, tp.partition.0) else {
                net.refresh_soon(now);
                continue;
            };
            let is_full = position.buffer.len() >= BUFFERED_MAX || position.unread.is_some();
            if is_full || position.not_before.is_some() {
                left_out.insert(leader);
            } else if !self.pauses.contains(tp) {
                plans.entry(leader).or_default().push((tp.clone(), offset, position.version));
            }
        }
        for (leader, plan) in plans {
            if !self.fetches.contains_key(&leader) {
                let wait = match left_out.contains(&leader) {
                    true => SHORT_WAIT.min(self.options.wait),
                    false => self.options.wait,
                };
                self.send(now, net, leader, plan, wait);
            }
        }
    }

    fn send(
        &mut self,
        now: Instant,
        net: &mut Net,
        leader: BrokerId,
        plan: Vec<(TopicPartition, i64, u64)>,
        wait: Duration,
    ) {
        let mut wanted = SortedMap::new();
        let mut partitions = SortedMap::new();
        for (tp, offset, version) in plan {
            let leader_epoch = net.leader_epoch(&tp.topic, tp.partition.0);
            wanted.insert(tp.clone(), FetchFrom { offset, leader_epoch });
            partitions.insert(tp, version);
        }
        let session = self.sessions.entry(leader).or_default();
        session.set_all(wanted);
        let request = session.request();
        let mut topics: SortedMap<TopicName, Vec<FetchPartition>> = SortedMap::new();
        for (tp, from) in request.changed {
            let asked = FetchPartition::default()
                .with_partition(tp.partition.0)
                .with_current_leader_epoch(from.leader_epoch)
                .with_fetch_offset(from.offset)
                .with_partition_max_bytes(self.options.partition_bytes);
            topics.entry(tp.topic).or_default().push(asked);
        }
        let topics = topics.into_iter().map(|(topic, partitions)| {
            FetchTopic::default().with_topic(wire_topic(topic.as_str())).with_partitions(partitions)
        });
        let mut forgotten: SortedMap<TopicName, Vec<i32>> = SortedMap::new();
        for tp in request.forgotten {
            forgotten.entry(tp.topic).or_default().push(tp.partition.0);
        }
        let forgotten = forgotten.into_iter().map(|(topic, partitions)| {
            ForgottenTopic::default().with_topic(wire_topic(topic.as_str())).with_partitions(partitions)
        });
        let body = FetchRequest::default()
            .with_max_wait_ms(wait.as_millis() as i32)
            .with_min_bytes(self.options.min_bytes)
            .with_max_bytes(self.options.max_bytes)
            .with_isolation_level(self.options.isolation_level())
            .with_session_id(request.session_id)
            .with_session_epoch(request.epoch)
            .with_topics(topics.collect())
            .with_forgotten_topics_data(forgotten.collect());
        let timeout = wait + self.options.request_timeout.min(Duration::from_secs(5));
        let tag = net.send(now, leader, Lane::Fetch, body.into(), FETCH_VERSION_MAX, timeout);
        self.fetches.insert(leader, Fetching { tag, partitions });
    }

    /// Takes the response to a fetch. Returns an error for each partition that can't be read.
    pub fn on_fetched(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Vec<ClientError> {
        let leader = self.fetches.iter().find(|(_, fetching)| fetching.tag == tag).map(|(id, _)| *id);
        let fetching = leader.and_then(|leader| Some((leader, self.fetches.remove(&leader)?)));
        let Some((leader, Fetching { partitions, .. })) = fetching else { return Vec::new() };
        let session = self.sessions.entry(leader).or_default();
        let body = match result {
            Ok(Response::Fetch(body)) if body.error_code == 0 => {
                session.answered(body.session_id);
                body
            }
            other => {
                let code = other.ok().and_then(|response| match response {
                    Response::Fetch(body) => ErrorCode::try_from_code(body.error_code),
                    _ => None,
                });
                session.failed(code);
                // If the broker has dropped the session, the next fetch opens a new one.
                if !matches!(
                    code,
                    Some(ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch)
                ) {
                    net.refresh(now);
                    for tp in partitions.keys() {
                        self.not_before(tp, now + 2 * RETRY);
                    }
                }
                return Vec::new();
            }
        };
        let mut failures = std::mem::take(&mut self.failures);
        let mut room =
            DECODED_BYTES_MAX.saturating_sub(self.positions.values().map(Position::memory_bytes).sum());
        for topic in body.responses {
            for data in topic.partitions {
                let tp = TopicPartition::new(topic.topic.as_str(), data.partition_index);
                let asked = partitions.get(&tp).copied();
                let current = self.positions.get(&tp).map(|position| position.version);
                if asked.is_some()
                    && asked == current
                    && let Err(error) = self.take_in(now, net, &tp, data, &mut room)
                {
                    self.not_before(&tp, now + UNREADABLE_PAUSE);
                    failures.push(error.at(tp.topic.as_str(), Some(tp.partition.0)));
                }
            }
        }
        failures
    }

    fn not_before(&mut self, tp: &TopicPartition, at: Instant) {
        if let Some(position) = self.positions.get_mut(tp) {
            position.not_before = Some(at);
        }
    }

    /// Buffers the records of one partition. `room`: the memory that is left for decoded records. Fails if this client
    /// can't read them.
    fn take_in(
        &mut self,
        now: Instant,
        net: &mut Net,
        tp: &TopicPartition,
        data: PartitionData,
        room: &mut usize,
    ) -> Result<(), ClientError> {
        let Some(position) = self.positions.get_mut(tp) else { return Ok(()) };
        match ErrorCode::try_from_code(data.error_code) {
            None => {}
            Some(ErrorCode::OffsetOutOfRange) => {
                // The offset does not exist (any more): start where the subscription says.
                position.fetch_at = None;
                position.buffer.clear();
                self.starts.due_at = Some(now);
                return Ok(());
            }
            // Another fetch would bring the same bytes. Kafka's consumer reports this error, too.
            Some(error)
                if error != ErrorCode::CorruptMessage
                    && (error.is_retriable() || error == ErrorCode::UnknownTopicId) =>
            {
                net.refresh(now);
                // A new leader may not know the partition yet; a deleted topic stays unknown.
                position.not_before = Some(now + 2 * RETRY);
                return Ok(());
            }
            Some(error) => return Err(ClientError::protocol(error, None)),
        }
        let Some(from) = position.fetch_at else { return Ok(()) };
        let aborted = data.aborted_transactions.unwrap_or_default();
        position.unread =
            Some(Unread::new(&data.records.unwrap_or_default(), from, aborted, data.high_watermark));
        let before = position.memory_bytes();
        let result = position.decode(tp, *room);
        *room = room.saturating_sub(position.memory_bytes() - before);
        result.map_err(|error| unreadable(&error))
    }

    /// When the next fetch or lookup is due. One that is due but not sent waits for the group's committed offsets, whose
    /// arrival starts the next turn.
    pub fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let errors = self.positions.values().filter_map(|position| position.not_before);
        let errors = errors.filter(|at| *at > now).min();
        earliest(errors, self.starts.due_at.filter(|at| *at > now))
    }
}

/// The error for a batch that can't be decoded.
pub fn unreadable(error: &BatchError) -> ClientError {
    ClientError::of(FailureKind::Protocol(error.code()), error.coded())
}
