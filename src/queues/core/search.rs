//! Lets a consumer find the first message that it may take. It tracks how far each consumer has
//! searched its queue, and who owns each message group.

use std::sync::Arc;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_selector::Selector;

use crate::entry::Entry;
use crate::mutation::{Mutation, mutated};
use crate::{ConsumerId, MessageId};

/// A consumer remembers this many entries that were requeued behind its position. With more, it
/// moves its position back to the first of them.
const AGAIN_MAX: usize = 10_000;
/// The most groups of a queue that have an owner. Beyond that, the least recently used half is
/// freed.
const GROUPS_MAX: usize = 100_000;
/// A selector that has refused this many entries in a row gives way to other consumers: it waits
/// `PAUSE` after each `PAUSE_EVERY` more.
const LONG_SEARCH: u32 = 4096;
const PAUSE_EVERY: u32 = 64;
const PAUSE: Duration = Duration::from_millis(4);
/// For this long after a delivery, the other consumers count as busy, because they may be waiting
/// for a read of the journal.
const BUSY: Duration = Duration::from_millis(250);

/// One consumer's position in its queue, so that it need not examine an entry twice.
#[derive(Debug, Clone, Default)]
pub(crate) struct Search {
    pub selector: Option<Arc<Selector>>,
    /// By level: it has passed over the ready entries below this id, except those in `again`.
    from: SortedMap<u8, u64>,
    /// The level and id of each requeued entry that it must examine again.
    again: SortedSet<(u8, u64)>,
    /// The first entry that it has passed over because another consumer owns the group.
    first_foreign: Option<u64>,
    /// The entries that its selector has refused since it last found one, or came to the end.
    pub refused: u32,
    pub paused_until: Instant,
}

impl Search {
    pub(crate) fn new(selector: Option<Arc<Selector>>) -> Self {
        Self {
            selector,
            ..Self::default()
        }
    }

    pub(crate) fn from(&self, level: u8) -> u64 {
        self.from.get(&level).copied().unwrap_or(0)
    }

    /// The first id of this level that is to be looked at again.
    pub(crate) fn first_again(&self, level: u8) -> Option<u64> {
        self.again
            .iter()
            .find(|(entry_level, _)| *entry_level == level)
            .map(|(_, id)| *id)
    }

    pub(crate) fn pass(&mut self, level: u8, id: u64) {
        if !self.again.remove(&(level, id)) {
            self.from.insert(level, id + 1);
        }
    }

    /// Passes over an entry that the selector refuses. `delivered_at`: the last delivery to any
    /// consumer.
    pub(crate) fn pass_refused(&mut self, entry: &Entry, now: Instant, delivered_at: Instant) {
        self.pass(entry.level, entry.message.0);
        self.refused = self.refused.saturating_add(1);
        if self.refused >= LONG_SEARCH
            && self.refused.is_multiple_of(PAUSE_EVERY)
            && now < delivered_at + BUSY
        {
            self.paused_until = now + PAUSE;
        }
    }

    /// Passes over an entry whose group is another consumer's.
    pub(crate) fn pass_foreign(&mut self, entry: &Entry) {
        self.first_foreign = Some(
            self.first_foreign
                .map_or(entry.message.0, |first| first.min(entry.message.0)),
        );
        self.pass(entry.level, entry.message.0);
    }

    /// Notes that an entry was requeued.
    pub(crate) fn returned(&mut self, entry: &Entry) {
        if entry.message.0 < self.from(entry.level) {
            self.again.insert((entry.level, entry.message.0));
        }
        if self.again.len() > AGAIN_MAX {
            self.go_back(self.again.iter().map(|(_, id)| *id).min().unwrap_or(0));
        }
    }

    /// Notes that a group has lost its owner. None of the group's entries is below `first`.
    pub(crate) fn group_freed(&mut self, first: u64) {
        if let Some(foreign) = self.first_foreign {
            self.first_foreign = (foreign < first).then_some(foreign);
            self.go_back(foreign.max(first));
        }
    }

    fn go_back(&mut self, to: u64) {
        self.from
            .values_mut()
            .for_each(|from| *from = to.min(*from));
        self.again.retain(|(_, id)| *id < to);
    }
}

/// A message group of JMS, all of whose messages go to one consumer.
#[derive(Debug, Clone, Copy)]
struct Group {
    owner: ConsumerId,
    /// Its last entry that was delivered, and the last that another consumer has passed over.
    delivered: MessageId,
    passed: MessageId,
}

/// The message groups of a queue, by `Entry::group` without its last bit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Groups {
    all: SortedMap<u64, Group>,
    /// The number of groups that each consumer owns.
    counts: SortedMap<ConsumerId, usize>,
}

/// What a delivery means for the groups.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct GroupAssignment {
    /// True if this delivery has made the consumer the group's owner.
    pub is_first: bool,
    /// Entries from this id on that were passed over may have no owner now.
    pub freed_from: Option<u64>,
}

impl Groups {
    /// False if another consumer owns the entry's group. The entry then counts as passed over.
    pub(crate) fn allow(&mut self, consumer: ConsumerId, entry: &Entry) -> bool {
        let Some(group) = self
            .all
            .get_mut(&(entry.group >> 1))
            .filter(|group| group.owner != consumer)
        else {
            return true;
        };
        group.passed = group.passed.max(entry.message);
        mutated(Mutation::GroupsIgnored)
    }

    /// Records that a consumer takes an entry that `allow` has permitted. `takes_all` is true if no
    /// earlier entry of the group can still be ready.
    pub(crate) fn take(
        &mut self,
        owner: ConsumerId,
        entry: &Entry,
        takes_all: bool,
    ) -> GroupAssignment {
        let key = entry.group >> 1;
        let id = entry.message;
        if key == 0 {
            return GroupAssignment::default();
        }

        let is_first = !self.all.contains_key(&key);
        *self.counts.entry(owner).or_default() += usize::from(is_first);
        let group = self.all.entry(key).or_insert(Group {
            owner,
            delivered: id,
            passed: MessageId(0),
        });
        group.delivered = id;

        let mut freed_from = None;
        // The last bit marks a message that closes its group.
        if entry.group & 1 != 0 {
            let has_left_some = group.passed > MessageId(0) && !takes_all;
            freed_from = if has_left_some {
                Some(0)
            } else {
                (group.passed > id).then_some(id.0)
            };
            self.all.remove(&key);
            *self.counts.entry(owner).or_default() -= 1;
        } else if self.all.len() > GROUPS_MAX {
            let mut last_delivered =
                Vec::from_iter(self.all.values().map(|group| group.delivered.0));
            last_delivered.sort_unstable();
            self.retain(&|group| group.delivered.0 >= last_delivered[GROUPS_MAX / 2]);
            freed_from = Some(0);
        }
        GroupAssignment {
            is_first,
            freed_from,
        }
    }

    /// Frees the groups of a consumer, or with `None` all. False if there were none.
    pub(crate) fn free(&mut self, owner: Option<ConsumerId>) -> bool {
        let before = self.all.len();
        if owner.is_none_or(|owner| self.counts.contains_key(&owner)) {
            self.retain(&|group| owner.is_some_and(|owner| group.owner != owner));
        }
        self.all.len() < before
    }

    /// The number of groups that a consumer owns.
    pub(crate) fn count(&self, owner: ConsumerId) -> usize {
        self.counts.get(&owner).copied().unwrap_or(0)
    }

    fn retain(&mut self, keep: &dyn Fn(&Group) -> bool) {
        self.all.retain(|_, group| keep(group));
        self.counts.clear();
        self.all
            .values()
            .for_each(|group| *self.counts.entry(group.owner).or_default() += 1);
    }
}
