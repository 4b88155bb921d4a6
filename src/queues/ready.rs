//! The messages of a queue that wait for a consumer, in the order of delivery.

use tabmq_base::sorted::SortedMap;

use crate::MessageId;
use crate::entry::Entry;
use crate::id_map::IdMap;
use crate::mutation::{Mutation, mutated};

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ready {
    /// By `Entry::level`. A level stays when it is empty.
    levels: SortedMap<u8, IdMap<Entry>>,
    len: u64,
    bytes: u64,
    /// In a quorum queue the lower level gets every third turn. This counts the higher one's turns in a row.
    high_turns: Option<u8>,
    /// Only for `Mutation::RequeueAtTail`: entries that wait until all others are gone.
    last: Vec<Entry>,
}

impl Ready {
    pub fn new(shares_turns: bool) -> Self {
        Self { high_turns: shares_turns.then_some(0), ..Self::default() }
    }

    pub fn len(&self) -> u64 {
        self.len
    }

    /// The sum of the bodies.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Adds an entry at the position of its id.
    pub fn insert(&mut self, entry: Entry) {
        self.len += 1;
        self.bytes += u64::from(entry.body_bytes);
        self.levels.entry(entry.level).or_default().insert(entry);
    }

    /// Adds an entry behind all others, as `Mutation::RequeueAtTail` does.
    pub fn insert_last(&mut self, entry: Entry) {
        if self.len == 0 { self.insert(entry) } else { self.last.push(entry) }
    }

    /// The next entry, of those heads of levels that may be taken.
    pub fn first(&self, may_take: impl Fn(&Entry) -> bool) -> Option<Entry> {
        let mut heads = self.levels.values().filter_map(IdMap::first).filter(|entry| may_take(entry));
        if self.high_turns == Some(2) { heads.next() } else { heads.next_back() }.copied()
    }

    pub fn remove(&mut self, level: u8, message: MessageId) -> Option<Entry> {
        let entry = self.levels.get_mut(&level)?.remove(message.0)?;
        self.len -= 1;
        self.bytes -= u64::from(entry.body_bytes);
        self.high_turns = after_turn(self.high_turns, &entry);
        if mutated(Mutation::RequeueAtTail) && self.len == 0 {
            std::mem::take(&mut self.last).into_iter().for_each(|entry| self.insert(entry));
        }
        Some(entry)
    }

    /// In the order of delivery.
    pub fn iter(&self) -> impl Iterator<Item = Entry> {
        let mut levels: Vec<_> = self.levels.values().map(IdMap::iter).collect();
        let mut high_turns = self.high_turns;
        std::iter::from_fn(move || {
            let entry = match high_turns {
                Some(2) => levels.iter_mut().find_map(Iterator::next),
                _ => levels.iter_mut().rev().find_map(Iterator::next),
            }?;
            high_turns = after_turn(high_turns, &entry);
            Some(entry)
        })
    }

    pub fn levels(&self) -> impl Iterator<Item = &IdMap<Entry>> {
        self.levels.values()
    }

    /// The lowest level first.
    pub fn by_level(&self) -> impl DoubleEndedIterator<Item = (u8, &IdMap<Entry>)> {
        self.levels.iter().map(|(level, entries)| (*level, entries))
    }

    /// Removes all entries.
    pub fn drain(&mut self) -> impl Iterator<Item = Entry> + use<> {
        let all = std::mem::replace(self, Self::new(self.high_turns.is_some()));
        all.levels.into_values().rev().flat_map(|mut level| level.drain())
    }
}

fn after_turn(high_turns: Option<u8>, taken: &Entry) -> Option<u8> {
    high_turns.map(|turns| if taken.level > 0 { (turns + 1).min(2) } else { 0 })
}
