//! Fetches records: one request for each leader, in a fetch session (KIP-227), with all partitions whose buffer has
//! room. It owns the position of each partition that is read, and the records that wait for the host. Responses are
//! decoded as they come, up to `DECODED_BYTES_MAX`; the rest when the host has nothing else to take.
//!
//! A turn visits the partitions that have changed. Only new metadata makes it pass over all of them.

mod batch;
mod leader;
mod options;
mod pauses;
mod positions;
mod starts;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName, TopicPartition};
use tabmq_protocol::batch::BatchError;
use tabmq_protocol::messages::fetch_response::PartitionData;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::net::{Net, RETRY, Tag};
use super::{ClientError, FailureKind, NetError};
use batch::Unread;
use leader::{FetchFrom, Leader};
use pauses::Pauses;
use positions::{Position, Positions};
use starts::Starts;

pub use batch::{DECODED_BYTES_MAX, FetchedBatch, memory_bytes};
pub use options::FetchOptions;
pub use starts::{EARLIEST, LATEST};

/// The most batches of a partition that wait for the host. Fetches leave out a partition with that many.
const BUFFERED_MAX: usize = 2;
/// The pause before a partition is fetched again that this client can't read.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(1);

/// See the module's head.
#[derive(Debug, Clone)]
pub struct Fetcher {
    options: FetchOptions,
    positions: Positions,
    /// The last number used in `Position::version`.
    last_version: u64,
    /// What the host has paused, also of partitions that are not assigned.
    pauses: Pauses,
    leaders: SortedMap<BrokerId, Leader>,
    /// `Net::metadata_version` at the last `recreated`; `None` if that has to pass over all partitions anyway.
    metadata: Option<u64>,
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
            positions: Positions::default(),
            last_version: 0,
            pauses: Pauses::default(),
            leaders: SortedMap::new(),
            metadata: None,
            starts: Starts::default(),
            now: Instant::default(),
            failures: Vec::new(),
        }
    }

    /// Reads this partition, too, as soon as it is known from where.
    pub fn add(&mut self, tp: TopicPartition) {
        self.remove(&tp);
        let version = self.next_version();
        self.positions.add(tp, version);
        self.metadata = None;
    }

    /// Reads this partition no more, and forgets what was fetched of it.
    pub fn remove(&mut self, tp: &TopicPartition) {
        let leader = self.positions.remove(tp).and_then(|position| position.leader);
        self.withdraw(tp, leader);
    }

    fn withdraw(&mut self, tp: &TopicPartition, leader: Option<BrokerId>) {
        if let Some(leader) = leader.and_then(|leader| self.leaders.get_mut(&leader)) {
            leader.session.remove(tp);
            leader.left_out.remove(tp);
        }
    }

    /// True while this partition is read.
    pub fn reads(&self, tp: &TopicPartition) -> bool {
        self.positions.all().contains_key(tp)
    }

    /// The offset below which all records of a partition have been taken. `None` until it is known.
    pub fn position(&self, tp: &TopicPartition) -> Option<i64> {
        let position = self.positions.all().get(tp)?;
        position.buffer.front().map(|(batch, _)| batch.offsets().0).or(position.fetch_at)
    }

    /// The partitions that are read.
    pub fn partitions(&self) -> impl ExactSizeIterator<Item = &TopicPartition> {
        self.positions.all().keys()
    }

    /// How many of them have an offset to read from.
    pub fn located(&self) -> usize {
        self.positions.located()
    }

    /// Pauses or resumes these partitions, read or not; none named: the whole topic.
    pub fn set_paused(&mut self, topic: &TopicName, partitions: &[i32], is_paused: bool) {
        match is_paused {
            true => self.pauses.pause(topic, partitions),
            false => self.pauses.resume(topic, partitions),
        }
        let named = partitions.iter().map(|partition| TopicPartition::new(topic.clone(), *partition));
        self.positions.unplanned.extend(named);
        if partitions.is_empty() {
            self.metadata = None;
        }
    }

    /// True while the host has paused the partition.
    pub fn is_paused(&self, tp: &TopicPartition) -> bool {
        self.pauses.contains(tp)
    }

    /// Takes new metadata; call it before `fetch`. Returns the partitions of topics that were deleted and created again:
    /// their positions belong to the old topics.
    pub fn recreated(&mut self, net: &Net) -> Vec<TopicPartition> {
        if self.metadata.replace(net.metadata_version()) == self.metadata {
            return Vec::new();
        }
        let mut all = Vec::from_iter(self.partitions().cloned());
        all.retain(|tp| {
            let id = net.topic(&tp.topic).map(|topic| topic.id).filter(|id| !id.is_nil());
            let is_new = |position: &mut Position| {
                let old = position.topic_id;
                position.topic_id = id.unwrap_or(old);
                !old.is_nil() && old != position.topic_id
            };
            self.positions.change(tp, is_new) == Some(true)
        });
        all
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
    ) -> Result<Vec<(TopicPartition, i64)>, ClientError> {
        self.starts.on_response(now, net, &mut self.positions, tag, result)
    }

    /// Reads a partition from its committed offset, unless the host has sought another one.
    pub fn start_at(&mut self, tp: &TopicPartition, committed: i64) {
        self.positions.change(tp, |position| {
            if position.sought.is_none() {
                position.fetch_at.get_or_insert(committed);
            }
        });
    }

    /// Moves the position of a partition to an offset, `LATEST` or `EARLIEST`. False if the partition is not read.
    pub fn seek(&mut self, now: Instant, tp: &TopicPartition, offset: i64) -> bool {
        let version = self.next_version();
        let is_read = self.positions.change(tp, |position| position.seek(offset, version)).is_some();
        if is_read && offset < 0 {
            self.starts.due_at = Some(now);
        }
        is_read
    }

    /// Reads again from `next`, because the host did not finish a batch.
    pub fn read_again(&mut self, tp: &TopicPartition, next: i64) {
        let version = self.next_version();
        self.positions.change(tp, |position| position.fetch_at.map(|_| position.seek(next, version)));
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
        loop {
            let ready =
                || self.positions.with_records().filter(|(tp, _)| !self.pauses.contains(tp) && is_free(tp));
            let decoded = ready().find(|(_, position)| !position.buffer.is_empty());
            let tp = decoded.or_else(|| ready().next())?.0.clone();
            let batch = self.positions.change(&tp, |position| {
                while position.buffer.is_empty() && position.unread.is_some() {
                    // The time makes sure that there is a turn for the next fetch, also if the host gets nothing.
                    position.not_before = Some(self.now + Duration::from_millis(1));
                    if let Err(error) = position.decode(&tp, DECODED_BYTES_MAX) {
                        position.not_before = Some(self.now + UNREADABLE_PAUSE);
                        self.failures.push(unreadable(&error).at(tp.topic.as_str(), Some(tp.partition.0)));
                    }
                }
                let (mut batch, bytes) = position.buffer.pop_front()?;
                if let Some(rest) = batch.split_off(records_max) {
                    position.buffer.push_front((rest, bytes));
                }
                Some(batch)
            })?;
            if let Some(batch) = batch {
                return Some((tp, batch));
            }
        }
    }

    /// Sends a fetch to each leader that has none in flight.
    pub fn fetch(&mut self, now: Instant, net: &mut Net) {
        self.now = now;
        for tp in std::mem::take(&mut self.positions.unplanned) {
            if self.plan(now, net, &tp) {
                self.positions.unplanned.remove(&tp);
            }
        }
        for (id, leader) in &mut self.leaders {
            if leader.fetching.is_none() && !leader.session.is_empty() {
                leader.fetching = Some((leader.send(now, net, *id, &self.options), self.last_version));
            }
        }
    }

    /// Decides a partition's part in the next fetch. False if time or a coordinator's address can change that.
    fn plan(&mut self, now: Instant, net: &mut Net, tp: &TopicPartition) -> bool {
        let id = net.leader(&tp.topic, tp.partition.0);
        let Some((before, offset, is_full, waits)) = self.positions.change(tp, |position| {
            position.not_before = position.not_before.filter(|at| *at > now);
            let is_full = position.buffer.len() >= BUFFERED_MAX || position.unread.is_some();
            let before = std::mem::replace(&mut position.leader, id);
            (before, position.fetch_at, is_full, position.not_before.is_some())
        }) else {
            return true;
        };
        self.withdraw(tp, before);
        let Some(offset) = offset else { return !waits };
        let Some(id) = id else {
            net.refresh_soon(now);
            return false;
        };
        let leader = self.leaders.entry(id).or_default();
        if is_full || waits {
            leader.left_out.insert(tp.clone());
        } else if !self.pauses.contains(tp) {
            let leader_epoch = net.leader_epoch(&tp.topic, tp.partition.0);
            leader.session.set(tp.clone(), FetchFrom { offset, leader_epoch });
        }
        !waits
    }

    /// Takes the response to a fetch. Returns an error for each partition that can't be read.
    pub fn on_fetched(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Vec<ClientError> {
        let mut leaders = self.leaders.iter_mut();
        let asked = leaders.find_map(|(id, leader)| {
            let (_, version) = leader.fetching.take_if(|(own, _)| *own == tag)?;
            Some((*id, &mut leader.session, version))
        });
        let Some((id, session, version)) = asked else { return Vec::new() };
        let body = match result {
            Ok(Response::Fetch(body)) if body.error_code == 0 => {
                session.answered(body.session_id);
                body
            }
            other => {
                let unsupported = net.fatal(&other);
                let code = other.ok().and_then(|response| match response {
                    Response::Fetch(body) => ErrorCode::try_from_code(body.error_code),
                    _ => None,
                });
                let refusal = code.filter(|error| !error.is_retriable());
                let fatal =
                    refusal.map(|error| ClientError::protocol(error, None).to(tag.api)).or(unsupported);
                let pause = if fatal.is_some() { UNREADABLE_PAUSE } else { 2 * RETRY };
                let mut failures = Vec::new();
                // If the broker has dropped the session, the next fetch opens a new one.
                if !matches!(
                    code,
                    Some(ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch)
                ) {
                    net.refresh(now);
                    let asked = self.positions.all().keys().filter(|tp| session.sent(tp).is_some());
                    for tp in Vec::from_iter(asked.cloned()) {
                        self.positions.change(&tp, |position| position.not_before = Some(now + pause));
                        let at = |error: ClientError| error.at(tp.topic.as_str(), Some(tp.partition.0));
                        failures.extend(fatal.clone().map(at));
                    }
                }
                session.failed(code);
                return failures;
            }
        };
        let mut failures = std::mem::take(&mut self.failures);
        let decoded = self.positions.with_records().map(|(_, position)| position.memory_bytes());
        let mut room = DECODED_BYTES_MAX.saturating_sub(decoded.sum());
        for topic in body.responses {
            let name = TopicName::from(topic.topic.as_str());
            for data in topic.partitions {
                let tp = TopicPartition::new(name.clone(), data.partition_index);
                if self.leaders.get(&id).is_none_or(|leader| leader.session.sent(&tp).is_none()) {
                    continue;
                }
                self.positions.change(&tp, |position| {
                    if position.version <= version
                        && let Err(error) =
                            take_in(now, net, &mut self.starts, (&tp, position), data, &mut room)
                    {
                        position.not_before = Some(now + UNREADABLE_PAUSE);
                        failures.push(error.at(tp.topic.as_str(), Some(tp.partition.0)));
                    }
                });
            }
        }
        failures
    }

    /// When the next fetch or lookup is due. One that is due but not sent waits for the group's committed offsets, whose
    /// arrival starts the next turn.
    pub fn next_deadline(&self, now: Instant) -> Option<Instant> {
        earliest(self.positions.next_deadline(now), self.starts.due_at.filter(|at| *at > now))
    }
}

/// Buffers the records of one partition. `room`: the memory that is left for decoded records. Fails if this client
/// can't read them.
fn take_in(
    now: Instant,
    net: &mut Net,
    starts: &mut Starts,
    (tp, position): (&TopicPartition, &mut Position),
    data: PartitionData,
    room: &mut usize,
) -> Result<(), ClientError> {
    match ErrorCode::try_from_code(data.error_code) {
        None => {}
        Some(ErrorCode::OffsetOutOfRange) => {
            // The offset does not exist (any more): start where the subscription says.
            position.fetch_at = None;
            position.buffer.clear();
            starts.due_at = Some(now);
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
        Some(error) => return Err(ClientError::protocol(error, None).to(ApiKey::Fetch)),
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

/// The error for a batch that can't be decoded.
pub fn unreadable(error: &BatchError) -> ClientError {
    ClientError::of(FailureKind::Protocol(error.code()), error.coded())
}
