//! Buffers the records for the journal: cuts them into batches, and tracks which of them are
//! committed.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};

pub(crate) use super::mark::Mark;
use super::record::{self, Key};
use super::removals::Removals;
use crate::{MessageId, Record};

/// The most bytes of a batch, with `RECORD_OVERHEAD` for each record.
const BATCH_BYTES: usize = 900 << 10;
/// The most bytes in a batch of a *change*: an entry without amendments, or the tombstones of an
/// entry and of a content's first piece.
pub(super) const CHANGE_BYTES: usize = 64;
/// The number of changes that are sure to fit one batch.
pub(crate) const CHANGES_PER_BATCH: usize = 14_000;
const _: () = assert!(CHANGES_PER_BATCH * CHANGE_BYTES <= BATCH_BYTES);
/// Only a group or a single record makes a batch larger than this. Damage costs a whole batch.
const USUAL_BATCH_BYTES: usize = 256 << 10;
/// The most tombstones of a transaction that may overtake other records.
const OVERTAKING_GROUP_MAX: usize = 16_384;
/// What Kafka's format adds to a record, at most.
const RECORD_OVERHEAD: usize = 16;

/// The action that the store must take when a record is committed.
#[derive(Debug, Clone)]
pub(super) enum CommitAction {
    /// A content begins at this record.
    ContentWritten(MessageId),
    /// A content that is paged out begins at this record.
    PagingOut,
    /// That content ends at this record, and may leave memory.
    PagedOut(MessageId),
    /// An entry of this message is gone, and what has replaced it is committed.
    Moved(MessageId),
    /// This content is deleted.
    Freed(MessageId),
    /// The definition with this key is at this record, or is deleted.
    Defined { key: Bytes, exists: bool },
    /// The record at this offset was written again.
    Unpin(i64),
}

/// Records that are committed together.
#[derive(Debug, Clone, Default)]
pub(super) struct Batch {
    /// Empty once the batch is taken.
    records: Vec<Record>,
    pub count: u32,
    pub bytes: usize,
    /// All writes up to this mark are committed when this batch is.
    covers: Mark,
    /// The actions for the commit, each with the index of its record.
    pub actions: Vec<(u32, CommitAction)>,
}

/// The records that are not committed yet, in the batches in which the server writes them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Journal {
    /// The batches that the server has taken and not yet committed, oldest first.
    taken: VecDeque<Batch>,
    /// The complete batches that the server has not taken.
    sealed: VecDeque<Batch>,
    open: Batch,
    /// The records since the outermost `begin`, except contents.
    group: Vec<(Record, Option<CommitAction>)>,
    /// The tombstones of messages in `group`.
    group_removals: Vec<(Mark, Key)>,
    /// True if the group removes an entry for another reason than an ack.
    pub(super) is_group_a_move: bool,
    pub(super) removals: Removals,
    /// The mark of the latest write that overtakes nothing.
    ordered: Mark,
    depth: u32,
    counter: u64,
    written: Mark,
    committed: Mark,
    uncommitted_bytes: usize,
    /// Small keys and values are cut from this, to save an allocation for each.
    arena: BytesMut,
}

/// The bytes of a record in a batch, at most.
pub(super) fn size(record: &Record) -> usize {
    RECORD_OVERHEAD + record.key.len() + record.value.as_ref().map_or(0, Bytes::len)
}

impl Journal {
    /// A number above all earlier ones.
    pub(crate) fn next_id(&mut self) -> u64 {
        self.counter += 1;
        self.counter
    }

    /// Skips the ids up to `last`, which were used before this server started.
    pub(crate) fn skip_ids(&mut self, last: u64) {
        debug_assert_eq!(self.uncommitted_bytes, 0, "no write waits for its commit");
        self.counter = self.counter.max(last);
        self.committed = Mark(self.counter);
        self.removals.commit(self.committed);
    }

    /// The mark of the latest write.
    pub(crate) fn mark(&self) -> Mark {
        self.written
    }

    /// True if all writes after this mark are tombstones that may overtake.
    pub(crate) fn has_only_removals_after(&self, mark: Mark) -> bool {
        self.ordered <= mark
    }

    pub(crate) fn is_committed(&self, mark: Mark) -> bool {
        mark <= self.committed
    }

    pub(crate) fn uncommitted_bytes(&self) -> usize {
        self.uncommitted_bytes
    }

    /// Begins a group: its records go into one batch. Groups nest.
    pub(crate) fn begin(&mut self) {
        self.depth += 1;
    }

    pub(super) fn has_open_batch(&self) -> bool {
        self.open.count > 0
    }

    pub(crate) fn is_in_group(&self) -> bool {
        self.depth > 0
    }

    /// Ends a group. One that is larger than a batch is cut, in the order of its writes.
    pub(crate) fn end(&mut self) {
        debug_assert!(self.is_in_group(), "a group was begun");
        self.depth -= 1;
        if self.depth > 0 || self.group.is_empty() {
            return;
        }

        let mut group = std::mem::take(&mut self.group);
        let has_only_acks =
            !std::mem::take(&mut self.is_group_a_move) && group.len() == self.group_removals.len();
        if has_only_acks && group.len() <= OVERTAKING_GROUP_MAX {
            self.removals.add(&self.group_removals);
        } else {
            self.removals.bind(&self.group_removals, self.written);
        }
        self.group_removals.clear();
        self.group_removals.shrink_to(64);

        if self.open.bytes + group.iter().map(|(record, _)| size(record)).sum::<usize>()
            > BATCH_BYTES
        {
            self.seal();
        }
        for (record, action) in group.drain(..) {
            self.append(record, action);
        }
        self.open.covers = self.written;

        group.shrink_to(64);
        self.group = group;
    }

    /// Ends the open batch.
    pub(crate) fn seal(&mut self) {
        if self.open.count > 0 {
            self.sealed.push_back(std::mem::take(&mut self.open));
        }
    }

    pub(crate) fn take_batch(&mut self) -> Option<Vec<Record>> {
        debug_assert!(!self.is_in_group(), "every call ends its groups");
        if self.sealed.is_empty() {
            self.seal();
        }

        let mut batch = self.sealed.pop_front()?;
        let records = std::mem::take(&mut batch.records);
        self.taken.push_back(batch);
        Some(records)
    }

    /// Notes that the oldest batch that was taken is committed, and returns it.
    pub(super) fn commit(&mut self) -> Option<Batch> {
        let batch = self.taken.pop_front()?;
        self.committed = self.committed.max(batch.covers);
        self.removals.commit(self.committed);
        self.uncommitted_bytes -= batch.bytes;
        Some(batch)
    }

    /// The commit actions of all uncommitted batches.
    pub(super) fn actions(&self) -> impl Iterator<Item = &CommitAction> {
        let batches = self.taken.iter().chain(&self.sealed).chain([&self.open]);
        batches
            .flat_map(|batch| &batch.actions)
            .map(|(_, action)| action)
    }

    /// A copy of a few bytes that live no longer than their batch.
    pub(super) fn copy(&mut self, bytes: &[u8]) -> Bytes {
        if self.arena.capacity() < bytes.len() {
            self.arena = BytesMut::with_capacity(8 << 10);
        }
        self.arena.extend_from_slice(bytes);
        self.arena.split().freeze()
    }

    pub(super) fn write(&mut self, record: Record, action: Option<CommitAction>) {
        if self.is_in_group() {
            self.count(&record);
            self.group.push((record, action));
        } else {
            self.write_ahead(record, action);
        }
    }

    pub(super) fn tombstone(&mut self, key: Key) -> Record {
        let key = match key {
            Key::Content(id, piece) => self.copy(&record::content_key(id.0, piece)),
            Key::Entry(queue, id) => self.copy(&record::entry_key(queue.0, id.0)),
            Key::Definition => unreachable!("`undefine` deletes definitions"),
        };
        Record { key, value: None }
    }

    /// Writes the tombstone of a content or an entry, which may overtake other records.
    pub(super) fn remove(&mut self, key: Key, action: Option<CommitAction>) {
        let record = self.tombstone(key);
        let ordered = self.ordered;

        self.write(record, action);
        if !self.removals.is_rewritten(key) {
            self.ordered = ordered;
        }

        if self.is_in_group() {
            self.group_removals.push((self.written, key));
        } else {
            self.removals.add(&[(self.written, key)]);
        }
    }

    /// Writes a record before the open group's records, and maybe into an earlier batch. That is
    /// for contents, which mean nothing without an entry, so that bodies don't count towards the
    /// size of a group.
    pub(super) fn write_ahead(&mut self, record: Record, action: Option<CommitAction>) {
        if self.open.bytes + size(&record) > USUAL_BATCH_BYTES {
            self.seal();
        }
        self.count(&record);
        self.append(record, action);
        if !self.is_in_group() {
            self.open.covers = self.written;
        }
    }

    /// Adds a commit action to the record that was just written, outside a group.
    pub(super) fn note(&mut self, action: CommitAction) {
        debug_assert!(self.open.count > 0 && !self.is_in_group());
        self.open
            .actions
            .push((self.open.count.saturating_sub(1), action));
    }

    /// Gives a new record its mark, and counts its bytes as uncommitted.
    fn count(&mut self, record: &Record) {
        self.written = Mark(self.next_id());
        self.ordered = self.written;
        self.uncommitted_bytes += size(record);
    }

    fn append(&mut self, record: Record, action: Option<CommitAction>) {
        let bytes = size(&record);
        if self.open.bytes + bytes > BATCH_BYTES {
            self.seal();
        }
        let batch = &mut self.open;
        if let Some(action) = action {
            batch.actions.push((batch.count, action));
        }
        batch.records.push(record);
        batch.count += 1;
        batch.bytes += bytes;
    }
}
