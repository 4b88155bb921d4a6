//! The locks of a session's records. The host mostly finishes records in their order, and thousands
//! of them for each fetch, so the first lock is found and removed in constant time.

use std::collections::VecDeque;

use tabmq_base::time::{Instant, earliest};
use tabmq_base::types::Uuid;

/// A partition, by its topic's id.
pub(super) type Partition = (Uuid, i32);
/// Identifies a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RecordKey {
    pub partition: Partition,
    pub offset: i64,
}

/// The lock of a record.
#[derive(Debug, Clone)]
pub(super) struct Lock {
    /// The number of the record's delivery.
    pub delivery: u64,
    pub key: RecordKey,
    /// When to extend it, or when it ends if only the host extends it. Never moves to an earlier
    /// time.
    pub renew_at: Instant,
    /// True if the host has the record.
    pub with_host: bool,
}

/// The locks of the records that a session has acquired and decoded.
#[derive(Debug, Clone, Default)]
pub(super) struct Locks {
    /// The locks in the order of their delivery numbers.
    all: VecDeque<Lock>,
    /// No lock is due before this time.
    due_at: Option<Instant>,
}

impl Locks {
    /// Adds the lock of the latest delivery.
    pub(crate) fn push(&mut self, lock: Lock) {
        self.due_at = earliest(self.due_at(), Some(lock.renew_at));
        self.all.push_back(lock);
    }

    fn index_of(&self, delivery: u64) -> Option<usize> {
        let at = usize::try_from(delivery.checked_sub(self.all.front()?.delivery)?).ok();
        let without_gaps = at.filter(|at| {
            self.all
                .get(*at)
                .is_some_and(|lock| lock.delivery == delivery)
        });
        without_gaps.or_else(|| {
            self.all
                .binary_search_by_key(&delivery, |lock| lock.delivery)
                .ok()
        })
    }

    pub(crate) fn get(&self, delivery: u64) -> Option<&Lock> {
        self.all.get(self.index_of(delivery)?)
    }

    pub(crate) fn get_mut(&mut self, delivery: u64) -> Option<&mut Lock> {
        self.index_of(delivery).and_then(|at| self.all.get_mut(at))
    }

    pub(crate) fn remove(&mut self, delivery: u64) -> Option<Lock> {
        self.index_of(delivery).and_then(|at| self.all.remove(at))
    }

    pub(crate) fn retain(&mut self, keep: &mut dyn FnMut(&mut Lock) -> bool) {
        self.all.retain_mut(keep);
        self.due_at = self.all.iter().map(|lock| lock.renew_at).min();
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Lock> {
        self.all.iter()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// A time before which no lock is due.
    pub(crate) fn due_at(&self) -> Option<Instant> {
        self.due_at.filter(|_| !self.all.is_empty())
    }
}
