//! Building the store from the journal's records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use tabmq_journal::jobs;

use super::definitions::journal_bytes;
use super::journal::{self, CommitAction, Mark};
use super::record::{self, Definition, Key};
use super::state::{Content, Store};
use crate::entry::{Entry, NEVER, QueueId};
use crate::id_map::{IdMap, Keyed};
use crate::packed::Words;
use crate::{LoadError, MessageId, Record};

/// The state that is collected while the journal is read. It is complete only at the end, because
/// records that were rewritten come in any order.
#[derive(Debug, Clone, Default)]
pub(crate) struct Loading {
    /// Each queue's entries, with their offsets in the journal.
    entries: BTreeMap<QueueId, IdMap<(Entry, i64)>>,
    /// The offsets of all pieces but the first.
    pieces: BTreeMap<(MessageId, u32), i64>,
    /// The memory used by the contents that stay loaded. The first ones are kept, because they are
    /// delivered first.
    memory: usize,
    /// The backup copies of definitions, by the key of the original.
    copies: BTreeMap<Bytes, Bytes>,
    /// The queues whose deletion was read.
    deleted: BTreeSet<QueueId>,
}

impl Keyed for (Entry, i64) {
    fn key(&self) -> u64 {
        self.0.key()
    }

    fn to_words(&self) -> Option<Words> {
        self.0
            .to_words()
            .map(|[a, b, c, d, e, _]| [a, b, c, d, e, self.1 as u64])
    }

    fn from_words(words: Words) -> Option<Self> {
        Some((Entry::from_words(words)?, words[5] as i64))
    }
}

impl Store {
    pub(crate) fn load(
        &mut self,
        loading: &mut Loading,
        offset: i64,
        record: &Record,
    ) -> Result<(), LoadError> {
        self.extent.grow(offset, 1, journal::size(record));
        match (Key::read(&record.key)?, &record.value) {
            (Key::Definition, value) => {
                self.load_definition(loading, offset, &record.key, value.as_deref())?
            }
            (Key::Content(id, 0), value) => {
                self.load_content(loading, offset, id, value.as_ref())?
            }
            (Key::Content(id, piece), value) => {
                self.journal.skip_ids(id.0);
                match value {
                    Some(_) => loading.pieces.insert((id, piece), offset),
                    None => loading.pieces.remove(&(id, piece)),
                };
            }
            (Key::Entry(queue, id), value) => {
                self.journal.skip_ids(queue.0.max(id.0));
                let entries = loading.entries.entry(queue).or_default();
                let decoded = value
                    .as_ref()
                    .map(|value| record::read_entry(id, value))
                    .transpose()?;
                self.amendments
                    .set(queue, id, decoded.map_or(&[], |(_, amendments)| amendments));
                match decoded {
                    Some((entry, _)) => entries.insert((entry, offset)),
                    None => drop(entries.remove(id.0)),
                }
            }
        }
        Ok(())
    }

    fn load_definition(
        &mut self,
        loading: &mut Loading,
        offset: i64,
        key: &[u8],
        value: Option<&[u8]>,
    ) -> Result<(), LoadError> {
        let original = record::original_key(key);
        let Some(value) = value else {
            let old = self.definitions.remove_entry(key);
            loading.deleted.extend(
                old.and_then(|(key, (value, _))| Definition::read(key, value).ok()?.queue()),
            );
            self.definition_offsets.remove(key);
            let original = original.as_deref().unwrap_or(key);
            if loading.copies.remove(original).is_some() {
                self.definition_offsets.remove(&record::copy_key(original));
            }
            return Ok(());
        };

        record::read_definition_version(key, &mut &value[..])?;
        let key = Bytes::copy_from_slice(key);
        if let Some(original) = original {
            loading.copies.insert(original, record::original(value));
        } else {
            self.definitions.insert(
                key.clone(),
                (Bytes::copy_from_slice(value), Mark::default()),
            );
        }
        self.definition_offsets.insert(key, offset);
        Ok(())
    }

    fn load_content(
        &mut self,
        loading: &mut Loading,
        offset: i64,
        id: MessageId,
        value: Option<&Bytes>,
    ) -> Result<(), LoadError> {
        self.journal.skip_ids(id.0);
        loading.memory -= self.contents.remove(id.0).map_or(0, |old| old.memory());
        self.first_messages.remove(&id);
        let Some(value) = value else { return Ok(()) };

        let bytes = record::read_content_length(value)?;
        self.note_first_message(id, jobs::headers(value.clone()).as_ref());
        let mut content = Content {
            id,
            offset,
            bytes,
            users: 0,
            moves: 0,
            message: None,
        };

        if record::pieces(bytes) == 1 && loading.memory + value.len() < self.cache_bytes_max {
            content.message = Some(Arc::new(record::read_content(
                Bytes::copy_from_slice(value),
                None,
            )?));
            loading.memory += content.memory();
        }
        self.contents.insert(content);
        Ok(())
    }

    /// True if the journal lacks records: some could not be read, or the format record, which every
    /// journal has, is missing.
    pub(crate) fn is_incomplete(&self) -> bool {
        self.damage.is_some() || self.extent.bytes() > 0 && self.format_offset().is_none()
    }

    fn format_offset(&self) -> Option<i64> {
        self.definition_offsets.get(&[record::FORMAT][..]).copied()
    }

    /// The queues that have messages, and whose deletion was not read. Each with its first message.
    pub(crate) fn loaded_queues(&self, loading: &Loading) -> Vec<(QueueId, MessageId)> {
        let kept = loading
            .entries
            .iter()
            .filter(|(queue, _)| !loading.deleted.contains(queue));
        let first = |entries: &IdMap<(Entry, i64)>| {
            entries
                .iter()
                .map(|(entry, _)| entry.message)
                .find(|id| self.contents.get(id.0).is_some())
        };
        kept.filter_map(|(queue, entries)| Some((*queue, first(entries)?)))
            .collect()
    }

    /// Keeps the messages of a queue whose definition is lost from expiring or being dead-lettered,
    /// because they would have nowhere to go.
    pub(crate) fn preserve(&mut self, loading: &mut Loading, queue: QueueId) {
        let Some(entries) = loading.entries.get_mut(&queue) else {
            return;
        };
        for (old, offset) in entries.drain() {
            let entry = Entry {
                deadline: NEVER,
                death: None,
                ..old
            };
            if entry != old {
                self.write_entry(queue, &entry);
            }
            entries.insert((entry, offset));
        }
    }

    /// The loaded definitions, in the order in which they are to be applied.
    pub(crate) fn loaded_definitions(&mut self, loading: &mut Loading) -> Vec<(Bytes, Bytes)> {
        self.definition_offsets
            .values()
            .for_each(|offset| self.extent.pin(*offset));
        self.definition_bytes = self
            .definitions
            .iter()
            .map(|(key, (value, _))| journal_bytes(key, value))
            .sum();

        // Skip the queues' ids before the first write, because skipped ids count as committed.
        let all = self
            .definitions
            .iter()
            .map(|(key, (value, _))| (key, value))
            .chain(&loading.copies);
        for (key, value) in
            all.filter(|(key, _)| matches!(key[0], record::EXCHANGE | record::QUEUE))
        {
            let queue = Definition::read(key.clone(), value.clone())
                .ok()
                .and_then(|it| it.queue());
            self.journal.skip_ids(queue.map_or(0, |queue| queue.0));
        }

        self.restore_from(std::mem::take(&mut loading.copies));
        if let Some((_, found_at)) = &mut self.damage {
            *found_at = self.extent.bytes();
        }
        self.definitions
            .iter()
            .map(|(key, (value, _))| (key.clone(), value.clone()))
            .collect()
    }

    /// Ends loading, and deletes the records that a crash has left over. `add` gets each entry and
    /// whether its content exists, and returns false if the queue does not exist.
    pub(crate) fn loaded(
        &mut self,
        loading: Loading,
        mut add: impl FnMut(QueueId, Entry, bool) -> bool,
    ) {
        let Loading {
            entries,
            mut pieces,
            ..
        } = loading;
        self.join_pieces(&mut pieces);
        for ((id, piece), offset) in pieces {
            self.delete_leftover(Key::Content(id, piece), offset);
        }

        for (queue, mut entries) in entries {
            for (entry, offset) in entries.drain() {
                let content = self.contents.get_mut(entry.message.0);
                let (true, Some(content)) = (add(queue, entry, content.is_some()), content) else {
                    self.amendments.set(queue, entry.message, &[]);
                    self.journal.remove(Key::Entry(queue, entry.message), None);
                    continue;
                };

                content.users += 1;
                self.users += 1;
                if offset < content.offset {
                    // The server stopped after rewriting the content, but before rewriting this
                    // entry.
                    self.extent.pin(offset);
                    self.write_entry(queue, &entry);
                    self.journal.note(CommitAction::Unpin(offset));
                }
            }
        }

        for content in self.contents.drain() {
            let id = content.id;
            let memory = content.memory();
            if content.users == 0 {
                self.first_messages.remove(&id);
                for piece in 0..record::pieces(content.bytes) {
                    self.delete_leftover(Key::Content(id, piece), content.offset);
                }
                continue;
            }

            self.extent.pin(content.offset);
            self.live_bytes += content.journal_bytes();
            self.contents.insert(content);
            if memory > 0 {
                self.cache(id, memory);
            }
        }
    }

    /// Deletes a content that has no entries. On a full disk, the previous server may still run and
    /// write those entries, so the tombstone must not overtake the fence that stops it. A content
    /// before the format record is exempt: a server never writes that record between a content and
    /// its entries.
    fn delete_leftover(&mut self, key: Key, offset: i64) {
        if Some(offset) < self.format_offset() {
            self.journal.remove(key, None);
        } else {
            let tombstone = self.journal.tombstone(key);
            self.journal.write(tombstone, None);
        }
    }

    /// Removes the pieces of complete contents from `pieces`, and deletes contents that lack a
    /// piece.
    fn join_pieces(&mut self, pieces: &mut BTreeMap<(MessageId, u32), i64>) {
        for mut content in self.contents.drain() {
            let id = content.id;
            let keys = (1..record::pieces(content.bytes)).map(|piece| (id, piece));
            if keys.clone().all(|key| pieces.contains_key(&key)) {
                content.offset = keys
                    .filter_map(|key| pieces.remove(&key))
                    .fold(content.offset, i64::min);
                self.contents.insert(content);
            } else {
                self.delete_leftover(Key::Content(id, 0), content.offset);
            }
        }
    }
}
