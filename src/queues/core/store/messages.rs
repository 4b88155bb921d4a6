//! Writes and deletes messages in the store, and applies what a commit changes.
//!
//! A message has one *content*, which holds its properties and its body, and one *entry* in each of
//! its queues.

use std::sync::Arc;

use bytes::Bytes;

use super::journal::{CHANGE_BYTES, CommitAction, Mark};
use super::record::{self, Key, PIECE_BYTES};
use super::state::{Content, Store, TRANSIENT, UNCOMMITTED};
use crate::entry::{Entry, QueueId};
use crate::mutation::{Mutation, mutated};
use crate::{DeathReason, Message, MessageId, Record};

impl Store {
    /// Copies a message into one buffer of its own, so that it keeps no large input alive. Returns
    /// the copy, and that buffer, which is the message's content.
    pub(crate) fn detach(&mut self, message: &Message) -> (Arc<Message>, Bytes) {
        let value = record::encode_content(message, &mut self.scratch);
        let copy = record::read_content(value.clone(), Some(&message.exchange));
        (Arc::new(copy.unwrap_or_else(|_| message.clone())), value)
    }

    /// Keeps a message until `users` entries of it were removed.
    pub(crate) fn add_message(
        &mut self,
        id: MessageId,
        message: &Message,
        users: u32,
        is_stored: bool,
    ) {
        debug_assert!(users > 0, "a content has an entry");
        debug_assert!(self.contents.get(id.0).is_none(), "a message's id is new");
        self.note_first_message(id, message.properties.headers.as_ref());
        let (message, value) = self.detach(message);
        let offset = if is_stored { UNCOMMITTED } else { TRANSIENT };
        let content = Content {
            id,
            offset,
            bytes: value.len() as u32,
            users,
            moves: 0,
            message: Some(message),
        };

        if is_stored {
            self.live_bytes += content.journal_bytes();
            self.write_content(id, value, CommitAction::ContentWritten(id));
        } else {
            self.transient_bytes += content.memory();
        }

        self.users += u64::from(users);
        self.contents.insert(content);
        self.note_move(id, is_stored && users == 1);
    }

    /// Writes a content, in as many pieces as it needs. `action` is for the first piece.
    pub(super) fn write_content(&mut self, id: MessageId, mut value: Bytes, action: CommitAction) {
        let mut action = Some(action);
        for piece in 0..record::pieces(value.len() as u32) {
            let key = self.journal.copy(&record::content_key(id.0, piece));
            let value = Some(value.split_to(PIECE_BYTES.min(value.len())));
            self.journal
                .write_ahead(Record { key, value }, action.take());
        }
    }

    /// Writes a new or changed entry, if it is a stored one.
    pub(crate) fn write_entry(&mut self, queue: QueueId, entry: &Entry) {
        if entry.is_stored {
            let key = self
                .journal
                .copy(&record::entry_key(queue.0, entry.message.0));
            let (value, length) = record::encode_entry(entry);
            let value = Some(match self.amendments.get(queue, entry.message) {
                [] => self.journal.copy(&value[..length]),
                amendments => [&[record::AMENDED_ENTRY_VERSION], &value[1..], amendments]
                    .concat()
                    .into(),
            });

            self.journal.write(Record { key, value }, None);
            if self.journal.is_committed(Self::mark_of(entry)) {
                self.journal
                    .removals
                    .written(entry.message, self.journal.mark());
            }
        }
    }

    /// Writes that an entry has died, when its dead letter has to wait. That preserves a client's
    /// rejection, and keeps its transaction whole. Other reasons need no record, because they arise
    /// again after a restart.
    pub(crate) fn write_death(&mut self, queue: QueueId, entry: Entry, death: Option<DeathReason>) {
        if matches!(
            death,
            Some(DeathReason::Rejected | DeathReason::DeliveryLimit)
        ) {
            self.write_entry(queue, &Entry { death, ..entry });
        }
    }

    /// The most changes that settling an entry takes: it is deleted with all pieces of its content,
    /// or written again with its amendments.
    pub(crate) fn settlement_changes(&mut self, queue: QueueId, id: MessageId) -> usize {
        let amendment_bytes = self.amendments.get(queue, id).len();
        let stored = self
            .contents
            .get_mut(id.0)
            .filter(|it| it.offset != TRANSIENT);
        stored.map_or(0, |content| {
            (record::pieces(content.bytes) as usize).max(1 + amendment_bytes.div_ceil(CHANGE_BYTES))
        })
    }

    /// The mark for which a delivery of this entry waits.
    pub(crate) fn mark_of(entry: &Entry) -> Mark {
        if entry.is_stored {
            Mark(entry.message.0)
        } else {
            Mark::default()
        }
    }

    /// False if this entry's delivery would wait for a full disk, and hold up those behind it.
    pub(crate) fn can_deliver(&self, entry: &Entry) -> bool {
        !self.is_disk_full || self.journal.is_committed(self.first_mark_of(entry))
    }

    /// Deletes an entry, and with the last one its content.
    pub(crate) fn remove_entry(&mut self, queue: QueueId, entry: &Entry) {
        self.journal.is_group_a_move |= entry.is_stored && self.journal.is_in_group();
        self.remove_acked(queue, entry);
    }

    /// Like `remove_entry`, for an entry that nothing replaces, even in a group.
    pub(crate) fn remove_acked(&mut self, queue: QueueId, entry: &Entry) {
        let id = entry.message;
        self.changes.note(queue);
        self.amendments.set(queue, id, &[]);

        if entry.is_stored {
            let is_moved = self.journal.is_in_group();
            if is_moved && let Some(content) = self.contents.get_mut(id.0) {
                content.moves += 1;
            } else {
                self.free_old_places(id);
            }
            self.journal.remove(
                Key::Entry(queue, id),
                is_moved.then_some(CommitAction::Moved(id)),
            );
            if mutated(Mutation::SharedContentDeleted) {
                self.journal.remove(Key::Content(id, 0), None);
            }
        }

        self.release(id);
    }

    /// Writes the tombstone of a content that never exists.
    pub(crate) fn remove_nothing(&mut self) {
        self.journal.remove(Key::Content(MessageId(0), 0), None);
    }

    /// True if the removals up to this mark are committed, in order or ahead of other records.
    pub(crate) fn is_removed(&self, mark: Mark) -> bool {
        self.journal.is_committed(mark)
            || self.is_disk_full && self.journal.removals.is_stored(mark)
    }

    /// Like `is_removed`, but without the removals that belong to a move.
    pub(crate) fn is_deleted(&self, mark: Mark) -> bool {
        self.journal.is_committed(mark)
            || self.is_disk_full && self.journal.removals.have_overtaken(mark)
    }

    pub(crate) fn has_removals(&self) -> bool {
        !self.journal.removals.is_empty()
    }

    pub(crate) fn next_removals(&mut self) -> Vec<Record> {
        self.journal
            .removals
            .next_batch()
            .into_iter()
            .map(|key| self.journal.tombstone(key))
            .collect()
    }

    pub(crate) fn removals_stored(&mut self) {
        self.journal.removals.stored();
    }

    /// Ends one use of a content.
    pub(super) fn release(&mut self, id: MessageId) {
        let Some(content) = self.contents.get_mut(id.0) else {
            return;
        };

        debug_assert!(content.users > 0, "each use of a content ends once");
        content.users -= 1;
        self.users -= 1;
        if content.users > 0 {
            return;
        }

        self.first_messages.remove(&id);
        if content.offset == TRANSIENT {
            self.transient_bytes -= content.memory();
            self.contents.remove(id.0);
            return;
        }

        if content.offset != UNCOMMITTED && content.message.is_some() {
            self.cache_bytes -= content.memory();
            self.cache_count -= 1;
        }
        content.message = None;
        self.live_bytes -= content.journal_bytes();

        for piece in 0..record::pieces(content.bytes) {
            self.journal.remove(
                Key::Content(id, piece),
                (piece == 0).then_some(CommitAction::Freed(id)),
            );
        }
        self.free_early(id);
    }

    /// On a full disk, trimming does not wait for the tombstones. That is safe for a message that
    /// nothing replaces: if the server ends now, loading finds entries without a content, and drops
    /// them.
    pub(super) fn free_early(&mut self, id: MessageId) {
        if self.is_disk_full
            && self
                .contents
                .get_mut(id.0)
                .is_some_and(|it| it.users == 0 && it.moves == 0)
        {
            self.free(id);
        }
    }

    fn free(&mut self, id: MessageId) {
        if let Some(content) = self.contents.remove(id.0) {
            debug_assert_eq!(content.users, 0, "only an unused content is freed");
            self.extent.unpin(content.offset);
        }
    }

    pub(crate) fn set_disk_full(&mut self, is_full: bool) {
        self.is_disk_full = is_full;
        let freed = self.journal.actions().filter_map(|action| {
            if let CommitAction::Freed(id) = action {
                Some(*id)
            } else {
                None
            }
        });
        for id in freed.collect::<Vec<_>>() {
            self.free_early(id);
        }
    }

    pub(crate) fn trim_offset(&self) -> i64 {
        self.extent.start()
    }

    /// Applies the commit of the oldest batch that was taken, whose first record is at
    /// `base_offset`.
    pub(crate) fn committed(&mut self, base_offset: i64) {
        let Some(batch) = self.journal.commit() else {
            return;
        };

        self.forget_committed_moves();
        self.extent.grow(base_offset, batch.count, batch.bytes);

        for (index, action) in batch.actions {
            let offset = base_offset + i64::from(index);
            match action {
                CommitAction::ContentWritten(id) => self.place(id, offset),
                CommitAction::PagingOut => {
                    self.extent.pin(offset);
                    self.paging_out_at = offset;
                }
                CommitAction::PagedOut(id) => {
                    self.extent.unpin(self.paging_out_at);
                    self.place(id, self.paging_out_at);
                }
                CommitAction::Moved(id) => {
                    if let Some(content) = self.contents.get_mut(id.0) {
                        content.moves = content.moves.saturating_sub(1);
                        self.free_early(id);
                    }
                }
                CommitAction::Freed(id) => self.free(id),
                CommitAction::Unpin(old) => self.extent.unpin(old),
                CommitAction::Defined { key, exists } => {
                    let old = if exists {
                        self.extent.pin(offset);
                        self.uncopied
                            .extend(record::needs_copy(&key).then(|| key.clone()));
                        self.definition_offsets.insert(key, offset)
                    } else {
                        self.definition_offsets.remove(&key)
                    };
                    if let Some(old) = old {
                        self.extent.unpin(old);
                    }
                }
            }
        }
    }

    /// Notes the offset of a committed content. One that was written again keeps its old pin until
    /// `CommitAction::Unpin`, since its entries follow it.
    fn place(&mut self, id: MessageId, offset: i64) {
        let Some(content) = self.contents.get_mut(id.0) else {
            return;
        };

        self.extent.pin(offset);
        if std::mem::replace(&mut content.offset, offset) == UNCOMMITTED
            && content.message.is_some()
        {
            let memory = content.memory();
            self.cache(id, memory);
        }
    }
}
