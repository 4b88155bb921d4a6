//! The uncommitted tombstones that may overtake other records.
//!
//! A full disk accepts only tombstones, but in the journal's order they would wait behind messages.
//! So the server writes them ahead, and again when their turn comes. A tombstone must not overtake
//! what replaces its entry, such as a dead letter. It also has no effect if a value with the same
//! key is written after it.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;

use super::mark::Mark;
use super::record::Key;
use crate::MessageId;

/// The most tombstones in one batch, unless a single transaction has more.
const BATCH_COUNT: usize = 1024;

/// The uncommitted changes of a message, after its first records.
#[derive(Debug, Clone, Copy, Default)]
struct Changes {
    /// The mark of the last value that was written.
    written: Mark,
    /// The end of the last group that has replaced one of its entries by something else.
    moved: Mark,
}

/// Tracks which uncommitted tombstones may be written ahead of other records, and which have been.
#[derive(Debug, Clone, Default)]
pub(super) struct Removals {
    committed: Mark,
    /// The tombstones that may overtake, sorted by mark. Those of one transaction share a mark.
    ready: VecDeque<(Mark, Key)>,
    /// The tombstones that wait for a commit, by the mark that each waits for and then its own.
    waiting: BTreeMap<(Mark, Mark), Key>,
    /// The tombstones from `waiting` whose wait is over.
    due: BTreeMap<Mark, Key>,
    /// What the last batch took: the last mark from `ready`, and the marks from `due`.
    taken: (Mark, Vec<Mark>),
    changes: BTreeMap<MessageId, Changes>,
    /// The marks of the groups whose tombstones must not overtake.
    bound: VecDeque<RangeInclusive<Mark>>,
}

impl Removals {
    /// Notes that a value of this message was written again.
    pub(crate) fn written(&mut self, id: MessageId, mark: Mark) {
        self.changes.entry(id).or_default().written = mark;
    }

    /// True if an uncommitted value could bring this entry back.
    pub(crate) fn is_rewritten(&self, key: Key) -> bool {
        let Key::Entry(_, id) = key else { return false };
        self.changes
            .get(&id)
            .is_some_and(|changes| changes.written > self.committed)
    }

    /// Adds tombstones that are written together.
    pub(crate) fn add(&mut self, tombstones: &[(Mark, Key)]) {
        for &(mark, key) in tombstones {
            let (Key::Content(id, _) | Key::Entry(_, id)) = key else {
                continue;
            };
            let Changes { written, moved } = self.changes.get(&id).copied().unwrap_or_default();
            let earliest = if matches!(key, Key::Content(..)) {
                moved.max(Mark(id.0))
            } else {
                Mark(id.0)
            };

            if earliest <= self.committed {
                self.ready.push_back((tombstones[0].0, key));
            }
            if earliest.max(written) > self.committed {
                self.waiting.insert((earliest.max(written), mark), key);
            }
        }
    }

    /// Notes the tombstones of a group that must keep its place. `end` is the group's last mark.
    pub(crate) fn bind(&mut self, tombstones: &[(Mark, Key)], end: Mark) {
        self.bound
            .extend(tombstones.first().map(|(first, _)| *first..=end));
        for (_, key) in tombstones {
            if let Key::Entry(_, id) = key {
                self.changes.entry(*id).or_default().moved = end;
            }
        }
    }

    /// Lets this message's tombstones overtake, because what replaced it is deleted too.
    pub(crate) fn unbind(&mut self, id: MessageId) {
        self.changes
            .entry(id)
            .and_modify(|changes| changes.moved = Mark::default());
    }

    /// Notes that the journal is committed up to this mark.
    pub(crate) fn commit(&mut self, mark: Mark) {
        self.committed = mark;
        while self
            .ready
            .pop_front_if(|(tombstone, _)| *tombstone <= mark)
            .is_some()
        {}
        while self
            .bound
            .pop_front_if(|group| *group.end() <= mark)
            .is_some()
        {}

        while let Some(first) = self
            .waiting
            .first_entry()
            .filter(|first| first.key().0 <= mark)
        {
            self.due.insert(first.key().1, first.remove());
        }
        while let Some(first) = self.due.first_entry().filter(|first| *first.key() <= mark) {
            first.remove();
        }

        self.changes
            .retain(|_, changes| changes.written.max(changes.moved) > mark);
        if self.ready.is_empty() {
            self.ready.shrink_to(BATCH_COUNT);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.ready.is_empty() && self.due.is_empty()
    }

    /// The next batch. Its tombstones stay until `stored`.
    pub(crate) fn next_batch(&mut self) -> Vec<Key> {
        let last = self
            .ready
            .get(BATCH_COUNT - 1)
            .or(self.ready.back())
            .map_or(Mark::default(), |it| it.0);
        let mut keys = Vec::from_iter(
            self.ready
                .iter()
                .take_while(|it| it.0 <= last)
                .map(|it| it.1),
        );

        let due = self.due.iter().take(BATCH_COUNT.saturating_sub(keys.len()));
        keys.extend(due.clone().map(|(_, key)| *key));
        self.taken = (last, due.map(|(mark, _)| *mark).collect());
        keys
    }

    /// Notes that the batch from `next_batch` is committed.
    pub(crate) fn stored(&mut self) {
        let (last, due) = std::mem::take(&mut self.taken);
        while self
            .ready
            .pop_front_if(|(tombstone, _)| *tombstone <= last)
            .is_some()
        {}
        for mark in due {
            self.due.remove(&mark);
        }
    }

    /// True if the tombstones up to this mark that may overtake are stored.
    pub(crate) fn have_overtaken(&self, mark: Mark) -> bool {
        self.ready.front().is_none_or(|(first, _)| *first > mark)
    }

    /// True if the tombstone with this mark is stored, and the earlier ones that may overtake.
    pub(crate) fn is_stored(&self, mark: Mark) -> bool {
        let group = self
            .bound
            .get(self.bound.partition_point(|group| *group.end() < mark));
        self.have_overtaken(mark) && group.is_none_or(|it| !it.contains(&mark))
    }
}
