//! The client's side of a fetch session (KIP-227). It remembers the partitions in the broker's
//! session, so that a request has only those that have changed.
//!
//! | the next request | session id, epoch | contains |
//! |---|---|---|
//! | opens a session | 0, 0 | all partitions |
//! | continues the session | id, 1, 2, ... | partitions that are new or changed, and those to remove |
//! | closes the session and opens a new one, after an error | id, 0 | all partitions |
//! | has no session, because the broker has no slot for one | 0, -1 | all partitions |
//!
//! The epoch increases when a request is sent, so a second request can follow before the first
//! response. Only the request that opens the session must be answered first, because its response
//! has the session id.

use tabmq_base::sorted::SortedMap;

use super::ErrorCode;

/// The epoch that opens a session.
const INITIAL_EPOCH: i32 = 0;
/// The epoch of requests without a session.
const FINAL_EPOCH: i32 = -1;

/// The next epoch. After `i32::MAX` comes 1, because 0 and -1 have special meanings.
pub fn next_epoch(epoch: i32) -> i32 {
    if epoch == i32::MAX { 1 } else { epoch + 1 }
}

/// The session fields of a fetch request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionRequest<K, V> {
    /// The session id; 0 without a session.
    pub session_id: i32,
    /// The session epoch.
    pub epoch: i32,
    /// True if the request contains all partitions.
    pub full: bool,
    /// Partitions that are new or changed.
    pub changed: Vec<(K, V)>,
    /// Partitions to remove from the session.
    pub forgotten: Vec<K>,
    /// The earlier values of changed and removed partitions.
    pub before: Vec<(K, V)>,
}

/// How far a session is established with the broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// The next request opens a session, and closes the session with this id (0 for none).
    New { closes: i32 },
    /// The request that opens the session is not answered yet.
    Opening,
    /// The next request has this epoch.
    Open { id: i32, epoch: i32 },
    /// The broker has no slot for a session.
    Refused,
}

/// The client's state of a fetch session. `K` identifies a partition, and `V` has its
/// fetch position.
#[derive(Debug, Clone)]
pub struct FetchSession<K, V> {
    state: State,
    /// The partitions in the broker's session.
    sent: SortedMap<K, V>,
    /// The changes for the next request. `None` removes a partition.
    staged: SortedMap<K, Option<V>>,
}

impl<K: Ord + Clone, V: Clone + PartialEq> Default for FetchSession<K, V> {
    fn default() -> Self {
        Self {
            state: State::New { closes: 0 },
            sent: SortedMap::new(),
            staged: SortedMap::new(),
        }
    }
}

impl<K: Ord + Clone, V: Clone + PartialEq> FetchSession<K, V> {
    /// Adds or changes a partition with the next request.
    pub fn set(&mut self, key: K, value: V) {
        if self.sent.get(&key) == Some(&value) {
            self.staged.remove(&key);
        } else {
            self.staged.insert(key, Some(value));
        }
    }

    /// Removes a partition with the next request.
    pub fn remove(&mut self, key: &K) {
        if self.sent.contains_key(key) {
            self.staged.insert(key.clone(), None);
        } else {
            self.staged.remove(key);
        }
    }

    /// True if the next request has a new or changed partition.
    pub fn has_news(&self) -> bool {
        self.staged.values().any(Option::is_some)
    }

    /// True if there is no partition to fetch.
    pub fn is_empty(&self) -> bool {
        !self.has_news() && self.sent.keys().all(|key| self.staged.contains_key(key))
    }

    /// False while the broker has not answered the request that opens the session.
    pub fn may_request(&self) -> bool {
        self.state != State::Opening
    }

    /// True if the next request opens a session. The broker should answer it at once, because no
    /// other request can be sent in the meantime.
    pub fn opens(&self) -> bool {
        matches!(self.state, State::New { .. })
    }

    /// The value of a partition in the broker's session, after the last request.
    pub fn sent(&self, key: &K) -> Option<&V> {
        self.sent.get(key)
    }

    /// The next request.
    pub fn request(&mut self) -> SessionRequest<K, V> {
        let mut before = Vec::new();
        let mut changed = Vec::new();
        let mut forgotten = Vec::new();
        for (key, value) in std::mem::take(&mut self.staged) {
            let old = match &value {
                Some(value) => self.sent.insert(key.clone(), value.clone()),
                None => self.sent.remove(&key),
            };
            before.extend(old.map(|old| (key.clone(), old)));
            match value {
                Some(value) => changed.push((key, value)),
                None => forgotten.push(key),
            }
        }
        let (session_id, epoch, full) = match self.state {
            State::New { closes } => (closes, INITIAL_EPOCH, true),
            State::Opening | State::Refused => (0, FINAL_EPOCH, true),
            State::Open { id, epoch } => (id, epoch, false),
        };
        if full {
            changed = self
                .sent
                .iter()
                .map(|(key, value)| (key.clone(), value.clone()))
                .collect();
            forgotten.clear();
        }
        self.state = match self.state {
            State::New { .. } => State::Opening,
            State::Open { id, epoch } => State::Open {
                id,
                epoch: next_epoch(epoch),
            },
            state => state,
        };
        SessionRequest {
            session_id,
            epoch,
            full,
            changed,
            forgotten,
            before,
        }
    }

    /// Handles the session id of a response. 0 means that the broker has no slot for a session.
    pub fn answered(&mut self, session_id: i32) {
        self.state = match self.state {
            State::Opening if session_id != 0 => State::Open {
                id: session_id,
                epoch: 1,
            },
            State::Opening => State::Refused,
            // The session had no partition left, so the broker has closed it.
            State::Open { .. } if session_id == 0 => return self.reset(None),
            state => state,
        };
    }

    /// Handles a request that failed: with the error of the whole response, or `None` without a
    /// response. The state of the broker's session is unknown now, so the next request has all
    /// partitions.
    pub fn failed(&mut self, error: Option<ErrorCode>) {
        self.reset(error);
    }

    fn reset(&mut self, error: Option<ErrorCode>) {
        let closes = match self.state {
            State::Open { id, .. } if error != Some(ErrorCode::FetchSessionIdNotFound) => id,
            State::New { closes } => closes,
            _ => 0,
        };
        self.state = State::New { closes };
        for (key, value) in std::mem::take(&mut self.sent) {
            self.staged.entry(key).or_insert(Some(value));
        }
        self.staged.retain(|_, value| value.is_some());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn opened() -> FetchSession<u8, u64> {
        let mut session = FetchSession::default();
        session.set(1, 10);
        session.set(2, 20);
        let request = session.request();
        assert_eq!(
            (request.session_id, request.epoch, request.full),
            (0, 0, true)
        );
        assert_eq!(request.changed, [(1, 10), (2, 20)]);
        assert!(
            !session.may_request(),
            "the broker has not said the session's id"
        );
        session.answered(77);
        session
    }

    #[test]
    fn after_the_first_request_only_changes_are_sent() {
        let mut session = opened();
        assert!(!session.has_news());
        let idle = session.request();
        assert_eq!((idle.session_id, idle.epoch, idle.full), (77, 1, false));
        assert_eq!((idle.changed, idle.forgotten), (vec![], vec![]));
        session.set(1, 11);
        session.set(2, 20);
        session.set(3, 30);
        let request = session.request();
        assert_eq!(
            (request.epoch, request.changed),
            (2, vec![(1, 11), (3, 30)])
        );
        assert_eq!(request.before, [(1, 10)]);
        session.remove(&1);
        session.remove(&3);
        session.set(3, 30);
        let request = session.request();
        assert_eq!(
            (request.epoch, request.changed, request.forgotten),
            (3, vec![], vec![1])
        );
        assert_eq!(session.sent(&3), Some(&30));
        assert_eq!(session.sent(&1), None);
    }

    #[test]
    fn after_a_failure_all_partitions_are_sent_and_the_old_session_is_closed() {
        let mut session = opened();
        session.set(1, 11);
        session.remove(&2);
        session.failed(None);
        let request = session.request();
        assert_eq!(
            (request.session_id, request.epoch, request.full),
            (77, 0, true)
        );
        assert_eq!(request.changed, [(1, 11)]);
        session.answered(78);
        session.failed(Some(ErrorCode::FetchSessionIdNotFound));
        let request = session.request();
        assert_eq!((request.session_id, request.epoch), (0, 0));
    }

    #[test]
    fn without_a_slot_every_request_has_all_partitions() {
        let mut session = FetchSession::default();
        session.set(1, 10);
        session.request();
        session.answered(0);
        for _ in 0..2 {
            let request = session.request();
            assert_eq!(
                (request.session_id, request.epoch, request.full),
                (0, -1, true)
            );
            assert_eq!(request.changed, [(1, 10)]);
        }
    }

    #[test]
    fn after_the_largest_epoch_comes_one() {
        assert_eq!((next_epoch(0), next_epoch(i32::MAX)), (1, 1));
    }
}
