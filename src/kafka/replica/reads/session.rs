//! Fetch sessions (KIP-227): the broker remembers a fetcher's partitions and the last offsets sent
//! for each, so that requests and responses contain only changes.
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
//! There are `max.incremental.fetch.session.cache.slots`. If all are taken, a new session replaces
//! one that has not been used for two minutes. If there is none, it replaces a less important one
//! that is older than two minutes: consumers' sessions are less important than followers', smaller
//! ones less than larger ones. (For a follower's new session, a consumer's may be younger.)
//! Otherwise the fetcher gets session id 0 and has no session.
//!
//! An incremental response contains a partition if it has records, an error or a diverging epoch,
//! or if its high watermark or log start offset has changed since the last response. A partition
//! that returned records moves to the back of the queue, so that every partition gets its turn
//! despite `fetch.max.bytes`.
//!
//! The broker's work is incremental too. A fetch visits only the session's *busy* partitions. One
//! that has nothing to tell is idle until a request names it or it changes (`wake`).

use tabmq_base::rng::Rng;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::LogId;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::fetch_session::next_epoch;
use tabmq_protocol::messages::fetch_response::PartitionData;

use super::fetch_entry::{FetchEntry, PartitionKey, Requester, SentOffsets};
use super::session_partitions::{CachedPartition, SessionPartitions, Slot};
use crate::purgatory::OperationId;
use crate::state::partition::Partition;
use crate::state::replicas::Replicas;

/// A session may be replaced if it has not been used for this long, or by a more important one if
/// it is older than this (Kafka's `MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS`).
const EVICTION: Duration = Duration::from_secs(120);

/// How long a new high watermark is held back, so that it may reach a follower together with
/// records.
const HIGH_WATERMARK_DELAY: Duration = Duration::from_millis(20);
/// The delay is added once more for each this many partitions of a session. A response for many
/// partitions is expensive, and their producers take longer.
const PARTITIONS_EACH_DELAY: usize = 32;

/// Identifies a fetch session. It is never 0, which means "no session" in the protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SessionId(pub(crate) i32);

/// How a fetch uses sessions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SessionUse {
    /// The fetch has no session.
    None,
    /// The response opens a session.
    Opens,
    /// The fetch is number `round` of its session.
    Continues { id: SessionId, round: u64 },
}

/// How soon a session's parked fetch must be served after a partition has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wakeup {
    /// At once, because reading the partition again would find records or an error.
    Now,
    /// Within this time, because the follower does not know the new high watermark yet.
    Within(Duration),
}

/// One fetch session.
#[derive(Debug, Clone)]
struct Session {
    /// Who has sent the latest fetch.
    requester: Requester,
    /// That fetch, if it has waited.
    parked: Option<OperationId>,
    /// True for a follower's session.
    privileged: bool,
    by_id: bool,
    created: Instant,
    last_used: Instant,
    /// The epoch of the next request.
    epoch: i32,
    /// Number of fetches in the session.
    round: u64,
    partitions: SessionPartitions,
    /// Number of partitions at the last use; part of the key in `evictable`.
    size: usize,
}

/// How important a session is. The session with the smallest key is evicted first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct EvictionKey {
    /// True for a follower's session.
    privileged: bool,
    /// The number of its partitions.
    size: usize,
    id: SessionId,
}

type ByLog = SortedMap<(LogId, SessionId), Slot>;

/// All sessions of a broker.
#[derive(Debug, Clone)]
pub(crate) struct FetchSessions {
    slots: usize,
    rng: Rng,
    sessions: SortedMap<SessionId, Session>,
    /// The partitions of all sessions that have a log.
    by_log: ByLog,
    by_use: SortedSet<(Instant, SessionId)>,
    /// Sessions that a consumer's new session may replace, if it is more important.
    evictable: SortedSet<EvictionKey>,
    /// Sessions that a follower's new session may replace, if it is more important.
    evictable_by_privileged: SortedSet<EvictionKey>,
}

impl FetchSessions {
    /// `slots`: `max.incremental.fetch.session.cache.slots`.
    pub(crate) fn new(slots: usize, rng: Rng) -> Self {
        Self {
            slots,
            rng,
            sessions: SortedMap::new(),
            by_log: SortedMap::new(),
            by_use: SortedSet::new(),
            evictable: SortedSet::new(),
            evictable_by_privileged: SortedSet::new(),
        }
    }

    /// Applies a request to its session. `named`, `forgotten`: the partitions in the request.
    /// Returns the partitions to fetch, in order, each with the log that `resolve` has given it.
    pub(crate) fn take(
        &mut self,
        now: Instant,
        (id, epoch): (i32, i32),
        (requester, by_id): (Requester, bool),
        (mut named, forgotten): (Vec<FetchEntry>, impl Iterator<Item = PartitionKey>),
        resolve: impl Fn(&mut FetchEntry),
    ) -> Result<(SessionUse, Vec<FetchEntry>), ErrorCode> {
        let id = SessionId(id);
        if epoch == 0 || epoch == -1 {
            self.close(id);
            named.iter_mut().for_each(resolve);
            let session = if epoch == 0 {
                SessionUse::Opens
            } else {
                SessionUse::None
            };
            return Ok((session, named));
        }

        let session = self
            .sessions
            .get_mut(&id)
            .ok_or(ErrorCode::FetchSessionIdNotFound)?;
        if session.epoch != epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if session.by_id != by_id {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }

        session.epoch = next_epoch(epoch);
        session.round += 1;
        session.parked = None;
        if std::mem::replace(&mut session.requester, requester) != requester {
            session.partitions.wake_all();
        }

        for entry in named {
            session.partitions.put(entry, session.round);
        }
        for name in forgotten {
            if let Some(entry) = session.partitions.remove(&name) {
                unwatch(&mut self.by_log, id, entry.log);
            }
        }

        let mut entries = Vec::new();
        session.partitions.retain_busy(&mut |slot, entry| {
            let before = entry.log;
            resolve(entry);
            if entry.log != before {
                unwatch(&mut self.by_log, id, before);
                watch(&mut self.by_log, id, entry.log, slot);
            }
            entries.push(entry.clone());
            true
        });

        let round = session.round;
        if session.partitions.is_empty() {
            self.close(id);
            return Ok((SessionUse::None, entries));
        }
        self.touch(now, id);
        Ok((SessionUse::Continues { id, round }, entries))
    }

    /// The partitions that a fetch has to read now. `None` unless it is the latest of its session.
    pub(crate) fn busy(
        &mut self,
        replicas: &Replicas,
        used: SessionUse,
    ) -> Option<Vec<FetchEntry>> {
        let Session {
            partitions,
            requester,
            ..
        } = self.latest(used)?;
        let mut entries = Vec::new();
        partitions.retain_busy(&mut |_, entry| {
            let is_busy = !is_idle(replicas, entry, *requester);
            if is_busy {
                entries.push(entry.clone());
            }
            is_busy
        });
        Some(entries)
    }

    /// How long a new high watermark may be held back from a follower's fetch.
    pub(crate) fn delay(&self, used: SessionUse) -> Duration {
        let SessionUse::Continues { id, .. } = used else {
            return HIGH_WATERMARK_DELAY;
        };
        self.sessions
            .get(&id)
            .map_or(HIGH_WATERMARK_DELAY, Session::delay)
    }

    /// Notes that a fetch waits.
    pub(crate) fn set_parked(&mut self, used: SessionUse, operation: OperationId) {
        if let Some(session) = self.latest(used) {
            session.parked = Some(operation);
        }
    }

    fn latest(&mut self, used: SessionUse) -> Option<&mut Session> {
        let SessionUse::Continues { id, round } = used else {
            return None;
        };
        self.sessions
            .get_mut(&id)
            .filter(|session| session.round == round)
    }

    /// Handles a partition that may have changed or is gone. Calls `notify` for each parked fetch
    /// that must learn of it.
    pub(crate) fn wake(
        &mut self,
        log: LogId,
        partition: Option<&Partition>,
        mut notify: impl FnMut(OperationId, Wakeup),
    ) {
        for (&(of, id), &slot) in self.by_log.range((log, SessionId(0))..) {
            if of != log {
                break;
            }
            let Some(session) = self.sessions.get_mut(&id) else {
                continue;
            };
            let Some(CachedPartition { entry, is_busy, .. }) = session.partitions.get(slot) else {
                continue;
            };
            if *is_busy && session.parked.is_none() {
                continue;
            }

            let requester = session.requester;
            let wakeup = match partition {
                Some(partition) if entry.is_idle(partition, requester) => continue,
                Some(partition) if !entry.has_update(partition, requester.reader()) => {
                    let is_behind = partition.high_watermark.0 > entry.sent.high_watermark;
                    (is_behind && requester.follower.is_some())
                        .then(|| Wakeup::Within(session.delay()))
                }
                _ => Some(Wakeup::Now),
            };
            session.partitions.wake(slot);
            if let (Some(operation), Some(wakeup)) = (session.parked, wakeup) {
                notify(operation, wakeup);
            }
        }
    }

    /// A partition that counts as idle although it has changed, which is a bug.
    pub(crate) fn overlooked(&self, replicas: &Replicas) -> Option<LogId> {
        self.sessions.values().find_map(
            |Session {
                 partitions,
                 requester,
                 ..
             }| {
                let idle = partitions.iter().filter(|cached| !cached.is_busy);
                let changed = idle.filter(|cached| !is_idle(replicas, &cached.entry, *requester));
                changed
                    .filter_map(|cached| cached.entry.log.ok())
                    .find(|log| !replicas.touched.contains(log))
            },
        )
    }

    /// Opens a session for a fetch whose response has `data`. `None` if there is no slot.
    pub(crate) fn open(
        &mut self,
        now: Instant,
        (requester, by_id): (Requester, bool),
        entries: &[FetchEntry],
        data: &[PartitionData],
    ) -> Option<SessionId> {
        let privileged = requester.follower.is_some();
        if self.sessions.len() >= self.slots && !self.evict_for(now, privileged, entries.len()) {
            return None;
        }

        let mut id = SessionId(0);
        while id.0 == 0 || self.sessions.contains_key(&id) {
            id = SessionId(self.rng.below(i32::MAX as u64) as i32);
        }

        let mut session = Session {
            requester,
            parked: None,
            privileged,
            by_id,
            created: now,
            last_used: now,
            epoch: 1,
            round: 0,
            partitions: SessionPartitions::default(),
            size: 0,
        };
        for (entry, data) in entries.iter().zip(data) {
            let slot = session.partitions.put(entry.clone(), 0);
            if let Some(cached) = session.partitions.get_mut(slot) {
                cached.entry.sent = SentOffsets::of(data);
                watch(&mut self.by_log, id, cached.entry.log, slot);
            }
        }

        self.sessions.insert(id, session);
        self.touch(now, id);
        Some(id)
    }

    /// True if a session's response must contain this partition. Also records the offsets in `data`
    /// as sent.
    pub(crate) fn should_include(
        &mut self,
        id: SessionId,
        round: u64,
        entry: &FetchEntry,
        data: &PartitionData,
    ) -> bool {
        let Some(session) = self.sessions.get_mut(&id) else {
            return entry.sent.is_outdated_by(data);
        };
        let partitions = &mut session.partitions;
        let Some(slot) = partitions.slot_of(&entry.name()) else {
            return entry.sent.is_outdated_by(data);
        };
        // If a later fetch has named or removed the partition, the state at the time of this fetch
        // counts.
        let Some(cached) = partitions
            .get_mut(slot)
            .filter(|cached| cached.round <= round)
        else {
            return entry.sent.is_outdated_by(data);
        };

        let is_changed = cached.entry.sent.is_outdated_by(data);
        cached.entry.sent = SentOffsets::of(data);
        if data
            .records
            .as_ref()
            .is_some_and(|records| !records.is_empty())
        {
            partitions.move_to_back(slot);
        }
        // The response may be older than what a later fetch has found.
        partitions.wake(slot);
        is_changed
    }

    fn close(&mut self, id: SessionId) {
        let Some(session) = self.sessions.remove(&id) else {
            return;
        };
        session
            .partitions
            .iter()
            .for_each(|cached| unwatch(&mut self.by_log, id, cached.entry.log));
        self.by_use.remove(&(session.last_used, id));
        let key = EvictionKey {
            privileged: session.privileged,
            size: session.size,
            id,
        };
        self.evictable.remove(&key);
        self.evictable_by_privileged.remove(&key);
    }

    fn touch(&mut self, now: Instant, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        self.by_use.remove(&(session.last_used, id));
        session.last_used = now;
        self.by_use.insert((now, id));

        let before = EvictionKey {
            privileged: session.privileged,
            size: session.size,
            id,
        };
        self.evictable.remove(&before);
        self.evictable_by_privileged.remove(&before);

        session.size = session.partitions.len();
        let key = EvictionKey {
            privileged: session.privileged,
            size: session.size,
            id,
        };
        let old = now.since(session.created) > EVICTION;
        if old {
            self.evictable.insert(key);
        }
        if old || !session.privileged {
            self.evictable_by_privileged.insert(key);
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

        let evictable = if privileged {
            &self.evictable_by_privileged
        } else {
            &self.evictable
        };
        let newcomer = EvictionKey {
            privileged,
            size,
            id: SessionId(0),
        };
        match evictable.first().copied() {
            Some(least) if least <= newcomer => {
                self.close(least.id);
                true
            }
            _ => false,
        }
    }

    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.sessions.len()
    }
}

impl Session {
    fn delay(&self) -> Duration {
        HIGH_WATERMARK_DELAY
            .saturating_mul(1 + (self.partitions.len() / PARTITIONS_EACH_DELAY) as u32)
    }
}

fn is_idle(replicas: &Replicas, entry: &FetchEntry, requester: Requester) -> bool {
    let partition = entry.log.ok().and_then(|log| replicas.partitions.get(&log));
    partition.is_some_and(|partition| entry.is_idle(partition, requester))
}

fn watch(by_log: &mut ByLog, id: SessionId, log: Result<LogId, ErrorCode>, slot: Slot) {
    if let Ok(log) = log {
        by_log.insert((log, id), slot);
    }
}

fn unwatch(by_log: &mut ByLog, id: SessionId, log: Result<LogId, ErrorCode>) {
    if let Ok(log) = log {
        by_log.remove(&(log, id));
    }
}
