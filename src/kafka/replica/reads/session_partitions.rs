//! The partitions of a fetch session, and the queue of its busy ones (see `session`).

use tabmq_base::sorted::SortedMap;

use super::fetch_entry::{FetchEntry, PartitionKey, SentOffsets};

/// Finds a partition without a search, until it is removed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Slot(usize);

/// A partition as a session remembers it between fetches.
#[derive(Debug, Clone)]
pub(crate) struct CachedPartition {
    pub(crate) entry: FetchEntry,
    /// The round of the fetch that named the partition last. Responses to earlier fetches don't
    /// update its state.
    pub(crate) round: u64,
    pub(crate) is_busy: bool,
    /// Its place in the order in which partitions are served.
    order: u64,
}

/// The partitions of one session, which can be found by key or by slot.
#[derive(Debug, Clone, Default)]
pub(crate) struct SessionPartitions {
    slots: Vec<Option<CachedPartition>>,
    free: Vec<Slot>,
    by_name: SortedMap<PartitionKey, Slot>,
    /// The busy partitions, in the order in which they are served.
    busy: SortedMap<u64, Slot>,
    last_order: u64,
}

impl SessionPartitions {
    pub(crate) fn len(&self) -> usize {
        self.by_name.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &CachedPartition> {
        self.slots.iter().flatten()
    }

    pub(crate) fn slot_of(&self, name: &PartitionKey) -> Option<Slot> {
        self.by_name.get(name).copied()
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<&CachedPartition> {
        self.slots.get(slot.0)?.as_ref()
    }

    pub(crate) fn get_mut(&mut self, slot: Slot) -> Option<&mut CachedPartition> {
        self.slots.get_mut(slot.0)?.as_mut()
    }

    /// Adds a partition that the request of this round names, or updates it without changing its
    /// place. It is busy then.
    pub(crate) fn put(&mut self, entry: FetchEntry, round: u64) -> Slot {
        let name = entry.name();
        if let Some(slot) = self.slot_of(&name)
            && let Some(cached) = self.get_mut(slot)
        {
            let old = std::mem::replace(&mut cached.entry, entry);
            cached.entry.log = old.log;
            // After a change of the leader epoch the fetcher may have lost what it knew.
            let same = old.leader_epoch == cached.entry.leader_epoch;
            (cached.entry.sent, cached.round) = if same {
                (old.sent, cached.round)
            } else {
                (SentOffsets::NOTHING, round)
            };
            self.wake(slot);
            return slot;
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            Slot(self.slots.len() - 1)
        });
        self.last_order += 1;
        self.slots[slot.0] = Some(CachedPartition {
            entry,
            round,
            is_busy: false,
            order: self.last_order,
        });
        self.by_name.insert(name, slot);
        self.wake(slot);
        slot
    }

    pub(crate) fn remove(&mut self, name: &PartitionKey) -> Option<FetchEntry> {
        let slot = self.by_name.remove(name)?;
        let cached = self.slots[slot.0].take()?;
        self.busy.remove(&cached.order);
        self.free.push(slot);
        Some(cached.entry)
    }

    /// Makes a partition busy.
    pub(crate) fn wake(&mut self, slot: Slot) {
        if let Some(Some(cached)) = self.slots.get_mut(slot.0)
            && !std::mem::replace(&mut cached.is_busy, true)
        {
            self.busy.insert(cached.order, slot);
        }
    }

    pub(crate) fn wake_all(&mut self) {
        for at in 0..self.slots.len() {
            self.wake(Slot(at));
        }
    }

    /// Gives a partition the last place. It is idle then.
    pub(crate) fn move_to_back(&mut self, slot: Slot) {
        if let Some(Some(cached)) = self.slots.get_mut(slot.0) {
            self.busy.remove(&cached.order);
            self.last_order += 1;
            cached.order = self.last_order;
            cached.is_busy = false;
        }
    }

    /// Visits the busy partitions in order. Those for which `keep` is false become idle.
    pub(crate) fn retain_busy(&mut self, keep: &mut dyn FnMut(Slot, &mut FetchEntry) -> bool) {
        self.busy.retain(|_, slot| {
            let Some(cached) = &mut self.slots[slot.0] else {
                return false;
            };
            cached.is_busy = keep(*slot, &mut cached.entry);
            cached.is_busy
        });
    }
}
