//! Writing old live records again, so that the journal's start can move past them.

use super::journal::CommitAction;
use super::record;
use super::state::Store;
use crate::entry::{Entry, QueueId};
use crate::{Message, MessageId};

/// The definitions are rewritten after this many bytes of journal, plus 16 times their own size.
const DEFINITIONS_AFTER_BYTES: u64 = 32 << 10;
/// Old messages are written again when the journal has this many bytes, plus 4 times the size of
/// the live records.
const MESSAGES_AFTER_BYTES: u64 = 128 << 10;
/// The messages before damaged offsets are written again when the journal has grown by this many
/// bytes. Brokers don't compact a damaged log, so it must be trimmed beyond the damage.
const DAMAGE_AFTER_BYTES: u64 = 1 << 20;
/// What an entry takes in the journal.
const ENTRY_BYTES: u64 = 52;
/// The most messages and bytes of one step.
const STEP: (usize, u64) = (1024, 1 << 20);

impl Store {
    /// Keeps the definitions near the journal's end, even while a backlog grows. Once the disk is
    /// full they can't be moved, and would keep the journal from being trimmed past them.
    pub(crate) fn rewrite_definitions(&mut self) {
        let (bytes_then, mark) = self.definitions_written;
        let is_due =
            self.extent.bytes() - bytes_then > DEFINITIONS_AFTER_BYTES + 16 * self.definition_bytes;
        if is_due && !self.awaits_copies && self.journal.is_committed(mark) {
            let all = Vec::from_iter(
                self.definitions
                    .iter()
                    .map(|(key, (value, _))| (key.clone(), value.clone())),
            );
            for (key, value) in all {
                self.write_definition(key, Some(value));
            }
            self.awaits_copies = self.keeps_copies;
            self.definitions_written = (self.extent.bytes(), self.journal.mark());
        }
    }

    /// If the journal is mostly dead, the offset before which messages are to be written again.
    pub(crate) fn rewrite_horizon(&mut self) -> Option<i64> {
        if let Some((end, _)) = self
            .damage
            .take_if(|(_, then)| self.extent.bytes() - *then > DAMAGE_AFTER_BYTES)
        {
            return Some(end);
        }

        let (length, middle) = self.extent.measure();
        let entry_bytes = ENTRY_BYTES * self.users + self.amendments.bytes as u64;
        // Between two of their rewrites, the definitions alone pin up to 17 times their size.
        let live = self.live_bytes + entry_bytes + 5 * self.definition_bytes;

        // A search takes time in proportion to the live messages, so about as many bytes must be
        // written between two searches.
        let has_grown =
            self.extent.bytes() - self.messages_checked > live + MESSAGES_AFTER_BYTES / 4;
        // Acks write little, so also search when the live bytes have halved.
        let has_shrunk = 2 * live < self.live_checked;

        ((has_grown || has_shrunk) && length > 4 * live + MESSAGES_AFTER_BYTES).then(|| {
            self.messages_checked = self.extent.bytes();
            self.live_checked = live;
            // If nearly all is dead, rewrite everything and not only the older half, because
            // nothing more may be written for a long time.
            if length > 8 * live + 8 * MESSAGES_AFTER_BYTES {
                self.extent.end()
            } else {
                middle
            }
        })
    }

    /// Notes that the journal can't be read just before this offset.
    pub(crate) fn damaged_before(&mut self, end: i64) {
        self.damage = self.damage.max(Some((end, self.extent.bytes())));
    }

    /// Lets the journal's start pass a content that can't be read.
    pub(crate) fn give_up(&mut self, id: MessageId) {
        if let Some(content) = self.contents.get(id.0) {
            self.extent.unpin(content.offset);
        }
    }

    /// True while the last step is not committed.
    pub(crate) fn is_rewriting(&self) -> bool {
        !self.journal.is_committed(self.rewritten)
    }

    /// Leases the next messages, from this id on, that lie before the horizon.
    pub(crate) fn lease_old(&mut self, from: MessageId, horizon: i64) -> Vec<MessageId> {
        let mut bytes = 0;
        let old = self
            .contents
            .iter_from(from.0)
            .filter(|it| it.users > 0 && (0..horizon).contains(&it.offset));
        let step = old.take(STEP.0).take_while(|content| {
            let has_room = bytes < STEP.1;
            bytes += content.journal_bytes() + ENTRY_BYTES * u64::from(content.users);
            has_room
        });
        let ids: Vec<_> = step.map(|content| content.id).collect();
        ids.iter().for_each(|id| self.lease(*id));
        ids
    }

    /// Writes a message and its entries again, unless it has other users than these: an entry that
    /// is about to die, or a lease.
    pub(crate) fn rewrite(
        &mut self,
        id: MessageId,
        message: &Message,
        entries: &[(QueueId, Entry)],
    ) {
        let Some(content) = self.contents.get_mut(id.0) else {
            return;
        };
        if entries.is_empty() || content.users as usize != entries.len() {
            return;
        }

        let old = content.offset;
        let value = record::encode_content(message, &mut self.scratch);
        self.write_content(id, value, CommitAction::ContentWritten(id));
        self.journal.removals.written(id, self.journal.mark());
        entries
            .iter()
            .for_each(|(queue, entry)| self.write_entry(*queue, entry));
        self.journal.note(CommitAction::Unpin(old));
        self.rewritten = self.journal.mark();
    }
}
