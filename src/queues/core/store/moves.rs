//! The jobs whose move to another queue is not committed.
//!
//! A move writes a new message, which a full disk refuses. The job is still stored in its old
//! queue, so it may run anyway. When it ends, its old records must be freed, or there might never
//! be room for the move.

use tabmq_journal::jobs;

use super::journal::Mark;
use super::record::{self, Key};
use super::state::Store;
use crate::entry::Entry;
use crate::{MessageId, Table, Value};

impl Store {
    /// The mark from which this entry's job survives a crash, in this queue or an earlier one.
    pub(crate) fn first_mark_of(&self, entry: &Entry) -> Mark {
        self.old_places
            .get(&entry.message)
            .map_or(Self::mark_of(entry), |places| Mark(places[0].1.0))
    }

    /// Notes when a job was added, if this is not its first message.
    pub(super) fn note_first_message(&mut self, id: MessageId, headers: Option<&Table>) {
        if let Some(first) = headers
            .and_then(|all| all.get(jobs::ADDED))
            .and_then(Value::as_integer)
        {
            self.first_messages.insert(id, (first as u64).min(id.0));
        }
    }

    /// Notes that a new message replaces `moving_job`. A message with several entries is not a
    /// move.
    pub(super) fn note_move(&mut self, id: MessageId, has_one_entry: bool) {
        if let Some(old) = self.moving_job.take().filter(|_| has_one_entry) {
            let mut places = self.old_places.remove(&old.1).unwrap_or_default();
            places.push(old);
            self.old_places.insert(id, places);
        }
    }

    /// Lets the tombstones of a job's old entries overtake, because nothing replaces its message.
    pub(super) fn free_old_places(&mut self, id: MessageId) {
        for (queue, old) in self.old_places.remove(&id).unwrap_or_default() {
            self.journal.remove(Key::Entry(queue, old), None);
            if let Some(content) = self
                .contents
                .get_mut(old.0)
                .filter(|it| it.users == 0 && it.moves == 1)
            {
                content.moves = 0;
                self.journal.removals.unbind(old);
                for piece in 0..record::pieces(content.bytes) {
                    self.journal.remove(Key::Content(old, piece), None);
                }
                self.free_early(old);
            }
        }
    }

    pub(super) fn forget_committed_moves(&mut self) {
        while let Some(first) = self.old_places.first_entry()
            && self.journal.is_committed(Mark(first.key().0))
        {
            first.remove();
        }
    }
}
