//! The messages of a queue that wait for a consumer, in the order of delivery.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;

use crate::MessageId;
use crate::entry::Entry;
use crate::id_map::IdMap;

/// The ready entries of one queue, by priority level.
#[derive(Debug, Clone, Default)]
pub(crate) struct Ready {
    /// By `Entry::level`. A level stays when it is empty.
    levels: SortedMap<u8, IdMap<Entry>>,
    len: u64,
    bytes: u64,
    /// In a quorum queue, the lower level gets every third turn. This counts the higher level's
    /// consecutive turns, and is `None` in other queues.
    high_turns: Option<u8>,
    /// The entries that have gone to the back of level 0. The journal does not store that position.
    back: IdMap<Entry>,
    /// The order of the entries in `back`.
    places: VecDeque<BackPosition>,
}

/// The position of an entry that was requeued at the back.
#[derive(Debug, Clone, Copy)]
struct BackPosition {
    message: MessageId,
    /// It follows the entries of level 0 up to this id.
    behind: MessageId,
}

impl BackPosition {
    fn precedes(&self, entry: Option<&Entry>) -> bool {
        entry.is_none_or(|entry| entry.message > self.behind)
    }
}

/// How far a browser has come. It stays valid while entries come and go.
#[derive(Debug, Clone)]
pub(crate) struct Cursor {
    /// The lowest id that it has not passed, by level.
    from: SortedMap<u8, u64>,
    high_turns: Option<u8>,
}

impl Ready {
    pub(crate) fn new(shares_turns: bool) -> Self {
        Self {
            high_turns: shares_turns.then_some(0),
            ..Self::default()
        }
    }

    pub(crate) fn len(&self) -> u64 {
        self.len
    }

    /// The total size of the bodies.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Adds an entry at the position of its id.
    pub(crate) fn insert(&mut self, entry: Entry) {
        debug_assert!(
            self.levels()
                .all(|level| level.get(entry.message.0).is_none()),
            "a message is ready once"
        );
        self.len += 1;
        self.bytes += u64::from(entry.body_bytes);
        self.levels.entry(entry.level).or_default().insert(entry);
    }

    /// Moves an entry to the back of the lowest level. `newest` is above the ids of all entries,
    /// and below those to come.
    pub(crate) fn move_to_back(&mut self, entry: &Entry, newest: MessageId) {
        debug_assert!(
            self.places.back().is_none_or(|last| last.behind <= newest),
            "places at the back ascend"
        );
        if let Some(entry) = self
            .levels
            .get_mut(&entry.level)
            .and_then(|it| it.remove(entry.message.0))
        {
            self.levels.entry(0).or_default();
            self.back.insert(Entry { level: 0, ..entry });
            self.places.push_back(BackPosition {
                message: entry.message,
                behind: newest,
            });
        }
    }

    /// Gives the entries at the back the positions of their ids again.
    pub(crate) fn restore_order(&mut self) {
        self.places.clear();
        self.back
            .drain()
            .for_each(|entry| self.levels.entry(0).or_default().insert(entry));
    }

    /// The next entry to deliver, among the levels' heads that `may_take` accepts.
    pub(crate) fn first(&self, may_take: impl Fn(&Entry) -> bool) -> Option<Entry> {
        let heads = self
            .levels
            .iter()
            .filter_map(|(level, entries)| match self.places.front() {
                Some(place) if *level == 0 && place.precedes(entries.first()) => {
                    self.back.get(place.message.0)
                }
                _ => entries.first().copied(),
            });
        next_turn(self.high_turns, heads.filter(|entry| may_take(entry)))
    }

    pub(crate) fn remove(&mut self, level: u8, message: MessageId) -> Option<Entry> {
        let entry = self.levels.get_mut(&level)?.remove(message.0).or_else(|| {
            let entry = self.back.remove(message.0)?;
            self.places.remove(
                self.places
                    .iter()
                    .position(|place| place.message == message)?,
            );
            Some(entry)
        })?;
        self.len -= 1;
        self.bytes -= u64::from(entry.body_bytes);
        self.high_turns = after_turn(self.high_turns, &entry);
        Some(entry)
    }

    /// All entries, in the order of delivery.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Entry> {
        let mut levels: Vec<_> = self
            .levels
            .keys()
            .map(|level| self.iter_level(*level))
            .collect();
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

    /// A cursor before the first entry.
    pub(crate) fn cursor(&self) -> Cursor {
        Cursor {
            from: SortedMap::new(),
            high_turns: self.high_turns,
        }
    }

    /// Moves a cursor past the next entry, chosen as by `first`. An entry that has gone to the back
    /// comes at the position of its id.
    pub(crate) fn advance(
        &self,
        cursor: &mut Cursor,
        may_take: impl Fn(&Entry) -> bool,
    ) -> Option<Entry> {
        let heads = self.levels.iter().filter_map(|(level, entries)| {
            let from = cursor.from.get(level).copied().unwrap_or(0);
            let back = self.back.iter_from(from).next().filter(|_| *level == 0);
            let both = entries.iter_from(from).next().into_iter().chain(back);
            both.min_by_key(|entry| entry.message)
        });
        let entry = next_turn(cursor.high_turns, heads.filter(|entry| may_take(entry)))?;
        cursor.from.insert(entry.level, entry.message.0 + 1);
        cursor.high_turns = after_turn(cursor.high_turns, &entry);
        Some(entry)
    }

    fn iter_level(&self, level: u8) -> impl Iterator<Item = Entry> {
        let mut entries = self
            .levels
            .get(&level)
            .into_iter()
            .flat_map(IdMap::iter)
            .peekable();
        let mut places = self
            .places
            .iter()
            .take_while(move |_| level == 0)
            .peekable();
        std::iter::from_fn(
            move || match places.next_if(|place| place.precedes(entries.peek())) {
                Some(place) => self.back.get(place.message.0),
                None => entries.next(),
            },
        )
    }

    /// All entries, in several maps.
    pub(crate) fn levels(&self) -> impl Iterator<Item = &IdMap<Entry>> {
        self.levels.values().chain([&self.back])
    }

    /// The entries of each level, lowest level first. Call `restore_order` first.
    pub(crate) fn by_level(&self) -> impl DoubleEndedIterator<Item = (u8, &IdMap<Entry>)> {
        self.levels.iter().map(|(level, entries)| (*level, entries))
    }

    /// Removes all entries.
    pub(crate) fn drain(&mut self) -> impl Iterator<Item = Entry> + use<> {
        self.restore_order();
        let all = std::mem::replace(self, Self::new(self.high_turns.is_some()));
        all.levels
            .into_values()
            .rev()
            .flat_map(|mut level| level.drain())
    }
}

/// Chooses among the levels' heads, which come lowest level first.
fn next_turn(
    high_turns: Option<u8>,
    mut heads: impl DoubleEndedIterator<Item = Entry>,
) -> Option<Entry> {
    if high_turns == Some(2) {
        heads.next()
    } else {
        heads.next_back()
    }
}

fn after_turn(high_turns: Option<u8>, taken: &Entry) -> Option<u8> {
    high_turns.map(|turns| {
        if taken.level > 0 {
            (turns + 1).min(2)
        } else {
            0
        }
    })
}
