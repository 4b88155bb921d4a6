//! Fetch sessions (KIP-227): the broker remembers a fetcher's partitions and the last offsets sent for each, so that
//! requests and responses contain only changes.
//!
//! | a request with session id, epoch | does |
//! |---|---|
//! | any id, -1 | closes that session; the fetch has none |
//! | any id, 0 | closes that session; opens another if there is a slot |
//! | id, the session's next epoch | continues the session with the changes in the request |
//! | id, another epoch | INVALID_FETCH_SESSION_EPOCH |
//! | unknown id | FETCH_SESSION_ID_NOT_FOUND |
//! | id, with topic names in a session that uses topic ids, or the reverse | FETCH_SESSION_TOPIC_ID_ERROR |
//!
//! There are `max.incremental.fetch.session.cache.slots`. If all are taken, a new session replaces one that has not
//! been used for two minutes. If there is none, it replaces a less important one that is older than two minutes:
//! consumers' sessions are less important than followers', smaller ones less than larger ones. (For a follower's new
//! session, a consumer's may be younger.) Otherwise the fetcher gets session id 0 and has no session.
//!
//! An incremental response contains a partition if it has records, an error or a diverging epoch, or if its high
//! watermark or log start offset has changed since the last response. A partition that returned records moves to the
//! back of the queue, so that every partition gets its turn despite `fetch.max.bytes`.

use bytes::Bytes;

use tabmq_base::rng::Rng;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::Uuid;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::fetch_session::next_epoch;
use tabmq_protocol::messages;
use tabmq_protocol::messages::fetch_response::PartitionData;

use super::fetch_entry::{FetchEntry, Told};

/// A session may be replaced if it has not been used for this long, or by a more important one if it is older than this
/// (Kafka's `MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
const EVICTION: Duration = Duration::from_secs(120);

/// Never 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SessionId(pub(super) i32);

/// How a fetch uses sessions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SessionUse {
    /// The fetch has no session.
    None,
    /// The response opens a session.
    Opens,
    /// The fetch is number `round` of its session.
    Continues { id: SessionId, round: u64 },
}

/// How a partition is named in a session.
type Name = (messages::TopicName, Uuid, i32);

#[derive(Debug, Clone)]
struct Cached {
    entry: FetchEntry,
    /// The round of the fetch that named the partition last. Responses to earlier fetches don't update its state.
    round: u64,
}

#[derive(Debug, Clone)]
struct Session {
    /// True for a follower's session.
    privileged: bool,
    by_id: bool,
    created: Instant,
    last_used: Instant,
    /// The epoch of the next request.
    epoch: i32,
    /// Number of fetches in the session.
    round: u64,
    /// The partitions in the order in which they are served.
    queue: SortedMap<u64, Cached>,
    places: SortedMap<Name, u64>,
    next_place: u64,
    /// Number of partitions at the last use; part of the key in `evictable`.
    size: usize,
}

/// Follower's session, number of partitions, id. The smallest is evicted first.
type Importance = (bool, usize, SessionId);

/// All sessions of a broker.
#[derive(Debug, Clone)]
pub(super) struct FetchSessions {
    slots: usize,
    rng: Rng,
    sessions: SortedMap<SessionId, Session>,
    by_use: SortedSet<(Instant, SessionId)>,
    /// Sessions that a consumer's new session may replace, if it is more important.
    evictable: SortedSet<Importance>,
    /// Sessions that a follower's new session may replace, if it is more important.
    evictable_by_privileged: SortedSet<Importance>,
}

impl FetchSessions {
    /// `slots`: `max.incremental.fetch.session.cache.slots`.
    pub(super) fn new(slots: usize, rng: Rng) -> Self {
        Self {
            slots,
            rng,
            sessions: SortedMap::new(),
            by_use: SortedSet::new(),
            evictable: SortedSet::new(),
            evictable_by_privileged: SortedSet::new(),
        }
    }

    /// Applies a request to its session. `named`, `forgotten`: the partitions in the request. Returns the partitions to
    /// fetch, in order.
    pub(super) fn take(
        &mut self,
        now: Instant,
        (id, epoch): (i32, i32),
        by_id: bool,
        named: Vec<FetchEntry>,
        forgotten: impl Iterator<Item = Name>,
    ) -> Result<(SessionUse, Vec<FetchEntry>), ErrorCode> {
        let id = SessionId(id);
        if epoch == 0 || epoch == -1 {
            self.close(id);
            let session = if epoch == 0 { SessionUse::Opens } else { SessionUse::None };
            return Ok((session, named));
        }
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.epoch != epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if session.by_id != by_id {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }
        session.epoch = next_epoch(epoch);
        session.round += 1;
        named.into_iter().for_each(|entry| session.put(entry));
        forgotten.for_each(|name| session.forget(&name));
        let (round, entries) = (session.round, session.entries());
        if entries.is_empty() {
            self.close(id);
            return Ok((SessionUse::None, entries));
        }
        self.touch(now, id);
        Ok((SessionUse::Continues { id, round }, entries))
    }

    /// Opens a session for a fetch whose response has `data`. `None` if there is no slot.
    pub(super) fn open(
        &mut self,
        now: Instant,
        privileged: bool,
        by_id: bool,
        entries: &[FetchEntry],
        data: &[PartitionData],
    ) -> Option<SessionId> {
        if self.sessions.len() >= self.slots && !self.evict_for(now, privileged, entries.len()) {
            return None;
        }
        let mut id = SessionId(0);
        while id.0 == 0 || self.sessions.contains_key(&id) {
            id = SessionId(self.rng.below(i32::MAX as u64) as i32);
        }
        let mut session = Session {
            privileged,
            by_id,
            created: now,
            last_used: now,
            epoch: 1,
            round: 0,
            queue: SortedMap::new(),
            places: SortedMap::new(),
            next_place: 0,
            size: 0,
        };
        for (entry, data) in entries.iter().zip(data) {
            session.put(entry.clone());
            session.told(&entry.name(), Told::by(data));
        }
        self.sessions.insert(id, session);
        self.touch(now, id);
        Some(id)
    }

    /// True if a session's response must contain this partition. Then also notes that it does.
    pub(super) fn says(
        &mut self,
        id: SessionId,
        round: u64,
        entry: &FetchEntry,
        data: &PartitionData,
    ) -> bool {
        let Some(session) = self.sessions.get_mut(&id) else { return entry.told.is_news(data) };
        let Session { places, queue, next_place, .. } = session;
        // If a later fetch has named or removed the partition, the state at the time of this fetch counts.
        let Some(place) = places.get_mut(&entry.name()) else { return entry.told.is_news(data) };
        let Some(cached) = queue.get_mut(place).filter(|cached| cached.round <= round) else {
            return entry.told.is_news(data);
        };
        let news = cached.entry.told.is_news(data);
        cached.entry.told = Told::by(data);
        if data.records.as_ref().is_some_and(|records: &Bytes| !records.is_empty())
            && let Some(cached) = queue.remove(place)
        {
            *next_place += 1;
            *place = *next_place;
            queue.insert(*place, cached);
        }
        news
    }

    fn close(&mut self, id: SessionId) {
        let Some(session) = self.sessions.remove(&id) else { return };
        self.by_use.remove(&(session.last_used, id));
        let importance = (session.privileged, session.size, id);
        self.evictable.remove(&importance);
        self.evictable_by_privileged.remove(&importance);
    }

    fn touch(&mut self, now: Instant, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        self.by_use.remove(&(session.last_used, id));
        session.last_used = now;
        self.by_use.insert((now, id));
        let before = (session.privileged, session.size, id);
        self.evictable.remove(&before);
        self.evictable_by_privileged.remove(&before);
        session.size = session.places.len();
        let importance = (session.privileged, session.size, id);
        let old = now.since(session.created) > EVICTION;
        if old {
            self.evictable.insert(importance);
        }
        if old || !session.privileged {
            self.evictable_by_privileged.insert(importance);
        }
    }

    /// Evicts a session to make room for one of this importance. False if none may be evicted.
    fn evict_for(&mut self, now: Instant, privileged: bool, size: usize) -> bool {
        if let Some((last_used, id)) = self.by_use.first().copied()
            && now.since(last_used) > EVICTION
        {
            self.close(id);
            return true;
        }
        let evictable = if privileged { &self.evictable_by_privileged } else { &self.evictable };
        match evictable.first().copied() {
            Some(least) if least <= (privileged, size, SessionId(0)) => {
                self.close(least.2);
                true
            }
            _ => false,
        }
    }

    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.sessions.len()
    }
}

impl Session {
    fn cached(&mut self, name: &Name) -> Option<&mut Cached> {
        self.queue.get_mut(self.places.get(name)?)
    }

    /// Adds a partition that a request names, or updates it without changing its place in the queue.
    fn put(&mut self, entry: FetchEntry) {
        let (name, round) = (entry.name(), self.round);
        if let Some(cached) = self.cached(&name) {
            // After a change of the leader epoch the fetcher may have lost what it knew.
            let same = cached.entry.leader_epoch == entry.leader_epoch;
            let (told, round) = if same { (cached.entry.told, cached.round) } else { (Told::NOTHING, round) };
            *cached = Cached { entry, round };
            cached.entry.told = told;
            return;
        }
        self.next_place += 1;
        self.places.insert(name, self.next_place);
        self.queue.insert(self.next_place, Cached { entry, round });
    }

    fn forget(&mut self, name: &Name) {
        if let Some(place) = self.places.remove(name) {
            self.queue.remove(&place);
        }
    }

    fn told(&mut self, name: &Name, told: Told) {
        if let Some(cached) = self.cached(name) {
            cached.entry.told = told;
        }
    }

    fn entries(&self) -> Vec<FetchEntry> {
        self.queue.values().map(|cached| cached.entry.clone()).collect()
    }
}
