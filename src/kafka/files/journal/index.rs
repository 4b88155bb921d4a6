//! The state of a journal, which is the latest value of each key. Two journals with the same state
//! have the same queues. Of a message it keeps only checksums.

use std::collections::{BTreeMap, BTreeSet};

use bytes::{Buf, Bytes};
use tabmq_journal::record::{self, CONTENT, ENTRY};
use tabmq_protocol::batch::{BatchError, batches};
use tabmq_protocol::checksum::crc32c;
use tabmq_protocol::marker::is_filler;
use tabmq_protocol::records::{Record, decode_records};

use super::definitions::{self, Queue};
use super::job_files::files_of;
use super::marker::{FENCE_KEY, Marker};
use crate::positions::QueuePosition;

/// A message's content is stored in pieces. This is added to a piece's number in the keys of
/// `Index::messages`, to keep it apart from queue ids.
const PIECE: u64 = 1 << 63;

/// How a copy differs from its source. Positions count as equal, because a migration translates
/// them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Difference {
    /// The number of keys that the copy lacks, or has another value for.
    pub missing: usize,
    /// The keys that only the copy has.
    pub extra: Vec<Vec<u8>>,
}

/// The latest value of each key in a journal, reduced to what a comparison of two journals needs.
#[derive(Debug, Clone, Default)]
pub struct Index {
    /// The offset to read next.
    pub next: i64,
    /// The number of offsets that compaction has removed from what was read.
    pub gaps: i64,
    /// The highest id of a message, also of one that is gone. Ids rise.
    pub last_id: u64,
    /// True if the last record is the end of a migration, so no server has started since.
    pub is_unused: bool,
    /// True if a newer tabmq has written the journal.
    pub is_newer: bool,
    /// True if damage has destroyed records.
    pub has_holes: bool,
    /// The sources of the migrations under way. The value is false if a server has written between
    /// the migration's check and its marker.
    pub markers: BTreeMap<String, bool>,
    /// The messages of the jobs whose files are outside the journal.
    pub jobs_with_files: BTreeSet<u64>,
    /// The offset after the last record that is neither a fence nor a marker.
    changed_to: i64,
    definitions: BTreeMap<Bytes, Bytes>,
    /// The checksums of entries and contents, by queue or piece, and message.
    messages: BTreeMap<(u64, u64), u32>,
}

impl Index {
    /// An index that begins at the log start offset.
    pub fn new(start: i64) -> Self {
        Self {
            next: start,
            ..Self::default()
        }
    }

    /// Adds the whole batches of a fetch at `next` that begin before `until`. Like the server, it
    /// ignores transactions.
    pub fn add(&mut self, log: &Bytes, until: i64) -> Result<(), BatchError> {
        for found in batches(log) {
            let (header, range) = match found {
                Err(BatchError::CutShort) => break,
                found => found?,
            };
            let from = self.next;
            let to = header.next_offset().0;
            if header.base_offset.0 >= until {
                self.skip_to(until);
                break;
            }

            self.has_holes |= is_filler(&header);
            let mut records = decode_records(&log.slice(range))?;
            records.retain(|record| record.offset.0 >= from);
            self.gaps += (to - from).max(0) - records.len() as i64;
            self.next = from.max(to);
            records
                .into_iter()
                .filter(|_| !header.is_control())
                .for_each(|record| self.apply(record));
        }
        Ok(())
    }

    /// Records that the journal has nothing from `next` up to this offset.
    pub(crate) fn skip_to(&mut self, offset: i64) {
        self.gaps += (offset - self.next).max(0);
        self.next = self.next.max(offset);
    }

    fn apply(
        &mut self,
        Record {
            offset, key, value, ..
        }: Record,
    ) {
        let key = key.unwrap_or_default();
        if let Some(source) = Marker::source_in(&key) {
            return self.apply_marker(String::from_utf8_lossy(source).into_owned(), value);
        }

        self.is_unused = false;
        if key != FENCE_KEY {
            self.changed_to = offset.0 + 1;
        }
        if let Some((PIECE, message)) = message_key(&key) {
            match value.as_ref().and_then(files_of) {
                Some(_) => self.jobs_with_files.insert(message),
                None => self.jobs_with_files.remove(&message),
            };
        }

        match (message_key(&key), value) {
            (Some(key), Some(value)) => {
                self.last_id = self.last_id.max(key.1);
                self.messages.insert(key, crc32c(&value));
            }
            (Some(key), None) => drop(self.messages.remove(&key)),
            (None, Some(value)) if definitions::is_definition(&key) => {
                self.is_newer |= definitions::is_newer(&key, &value);
                // Copies, so that the batch can be freed.
                self.definitions
                    .insert(Bytes::copy_from_slice(&key), Bytes::copy_from_slice(&value));
            }
            (None, _) => drop(self.definitions.remove(&key)),
        }
    }

    fn apply_marker(&mut self, source: String, value: Option<Bytes>) {
        self.is_unused = value.is_none();
        let Some(value) = value else {
            self.markers.remove(&source);
            return;
        };
        let marker = Marker::read(&value);
        self.is_newer |= marker.is_none();
        self.markers
            .entry(source)
            .or_insert(marker.is_some_and(|it| self.changed_to <= it.checked_to));
    }

    /// The definitions, including those of which only the backup copy is left.
    fn all_definitions(&self) -> impl Iterator<Item = (Bytes, Bytes)> {
        self.definitions
            .iter()
            .filter_map(|(key, value)| match record::original_key(key) {
                Some(key) => {
                    (!self.definitions.contains_key(&key)).then(|| (key, record::original(value)))
                }
                None => Some((key.clone(), value.clone())),
            })
    }

    /// True if the journal has nothing but what a server begins with.
    pub fn has_only_defaults(&self) -> bool {
        self.messages.is_empty()
            && self
                .all_definitions()
                .all(|(key, value)| definitions::is_default(&key, &value))
    }

    /// The durable queues.
    pub fn queues(&self) -> impl Iterator<Item = Queue> {
        self.all_definitions()
            .filter_map(|(key, value)| Queue::read(key, value))
    }

    /// The virtual hosts and names of the shovels that begin to read a stream at a numbered offset.
    pub fn shovels_with_offsets(&self) -> impl Iterator<Item = (String, String)> {
        self.all_definitions()
            .filter_map(|(key, value)| definitions::shovel_with_offset(key, value))
    }

    /// The number of a queue's messages whose ids are above `after`.
    pub fn count(&self, queue: u64, after: u64) -> usize {
        let entries = self
            .messages
            .range((queue, after.saturating_add(1))..=(queue, u64::MAX));
        entries
            .filter(|((_, id), _)| self.messages.contains_key(&(PIECE, *id)))
            .count()
    }

    /// The positions of the queues with `x-kafka-topic`. A position in format version 1 has the nil
    /// id.
    pub fn positions(&self) -> impl Iterator<Item = QueuePosition> {
        self.definitions
            .iter()
            .filter_map(|(key, value)| QueuePosition::stored(key, value))
    }

    /// How this journal differs from its source.
    pub fn difference(&self, source: &Self) -> Difference {
        let is_missing = |(key, value): &(&Bytes, &Bytes)| match self.definitions.get(*key) {
            Some(own_value) => own_value != *value && QueuePosition::stored(key, value).is_none(),
            None => true,
        };
        // Ignore the backup copy of a definition whose original exists: a server writes it later,
        // or at its next start.
        let is_compared = |(key, _): &(&Bytes, &Bytes)| {
            record::original_key(key).is_none_or(|key| !source.definitions.contains_key(&key))
        };

        let missing = source
            .definitions
            .iter()
            .filter(is_compared)
            .filter(is_missing)
            .count()
            + source
                .messages
                .iter()
                .filter(|(key, sum)| self.messages.get(key) != Some(sum))
                .count();

        let keys = self
            .definitions
            .iter()
            .filter(is_compared)
            .map(|(key, _)| key);
        let definitions = keys.filter(|key| !source.definitions.contains_key(*key));
        let messages = self
            .messages
            .keys()
            .filter(|key| !source.messages.contains_key(key));
        let extra = definitions
            .map(|key| key.to_vec())
            .chain(messages.map(record_key))
            .collect();
        Difference { missing, extra }
    }
}

fn message_key(key: &[u8]) -> Option<(u64, u64)> {
    let (kind, mut rest) = key.split_first()?;
    match (*kind, rest.len()) {
        (ENTRY, 16) => Some((rest.get_u64(), rest.get_u64())).filter(|(queue, _)| *queue < PIECE),
        (CONTENT, 12) => {
            let id = rest.get_u64();
            Some((PIECE + u64::from(rest.get_u32()), id))
        }
        _ => None,
    }
}

fn record_key((owner, id): &(u64, u64)) -> Vec<u8> {
    match owner.checked_sub(PIECE) {
        Some(piece) => record::content_key(*id, piece as u32).into(),
        None => record::entry_key(*owner, *id).into(),
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    fn index(records: &[(&[u8], Option<&[u8]>)]) -> Index {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        records
            .iter()
            .for_each(|(key, value)| builder.push(0, Some(key), *value, &[]));
        let mut index = Index::new(0);
        index.add(&builder.build(), i64::MAX).unwrap();
        assert_eq!((index.next, index.gaps), (records.len() as i64, 0));
        index
    }

    #[test]
    fn the_copy_of_a_definition_counts_only_without_its_original() {
        let key = b"\x08\0\0\0\0\0\0\0\0\0\0\0\0\x02\x01u";
        let user = (&key[13..], Some(&[0][..]));
        let copy = (&key[..], Some(&[0; 26][..]));
        let other = index(&[(b"foreign", None)]);
        assert_eq!(
            index(&[user, copy]).difference(&index(&[user])),
            Difference::default()
        );
        assert_eq!(
            index(&[user]).difference(&index(&[user, copy])),
            Difference::default()
        );
        assert_eq!(index(&[user, copy]).difference(&other).extra.len(), 2);
        assert_eq!(other.difference(&index(&[copy])).missing, 1);
    }

    #[test]
    fn a_copy_differs_in_its_latest_values() {
        let [entry, content, piece] =
            [(7, 9), (PIECE, 9), (PIECE + 1, 9)].map(|key| record_key(&key));
        let position = b"\x08\0\0\0\0\0\0\0\x07\0\0\0\0";
        let source = index(&[
            (&entry, Some(b"a")),
            (&content, Some(b"b")),
            (position, Some(&[1; 9])),
        ]);
        assert_eq!([0, 8, 9].map(|after| source.count(7, after)), [1, 1, 0]);
        let copy = index(&[
            (&entry, Some(b"a")),
            (&content, Some(b"other")),
            (&piece, Some(b"c")),
            (position, Some(&[2; 25])),
            (b"\x02\x01u", Some(b"user")),
            (b"\x02\x01v", Some(b"user")),
            (b"\x02\x01v", None),
            (b"foreign", Some(b"text")),
        ]);
        let extra = vec![b"\x02\x01u".to_vec(), piece];
        assert_eq!(copy.difference(&source), Difference { missing: 1, extra });
    }

    #[test]
    fn a_marker_is_void_behind_records_that_its_migration_has_not_seen() {
        let key = Marker::key("a");
        let value = Marker::value(1);
        let marker = (&key[..], Some(&value[..]));
        let end = (&key[..], None);
        let format = (&[9][..], Some(&[3][..]));
        let fence = (FENCE_KEY, Some(&Marker::FENCE[..]));
        assert!(index(&[format, fence, marker, format, marker]).markers["a"]);
        assert!(!index(&[format, format, marker]).markers["a"]);
        let ended = index(&[marker, format, end]);
        assert!(ended.markers.is_empty() && ended.is_unused && !ended.is_newer);
        assert!(!index(&[marker, format, end, fence]).is_unused);
        assert!(index(&[(&key, Some(&[2; 9]))]).is_newer && index(&[(&[9], Some(&[5]))]).is_newer);
        assert!(!index(&[(&[9], Some(&[4]))]).is_newer);
    }

    #[test]
    fn no_definition_is_too_short_to_be_looked_at() {
        let value = b"\x01\0\0\0\0\0\0\0\x07\0\0\0\0\x14\x0dx-kafka-topicS\0\0\0\x01t";
        for kind in 1..=10 {
            for length in 0..=value.len() {
                let index = index(&[
                    (&[kind, 1, b'/', 1, b'q', 0], Some(&value[..length])),
                    (&[kind], Some(&[])),
                ]);
                let topics = Vec::from_iter(index.queues().filter_map(|queue| queue.topic));
                assert_eq!(topics == ["t"], kind == 6 && length == value.len());
                assert_eq!(
                    index.positions().count() + index.shovels_with_offsets().count(),
                    0
                );
                assert!(!index.has_only_defaults());
            }
        }
    }
}
