//! Moves a backlog of messages that are not durable into the journal. Only their contents are
//! written: without entries, the next server deletes them when it loads. No confirm or delivery
//! waits for these writes.

use super::journal::CommitAction;
use super::record;
use super::state::{Store, TRANSIENT, UNCOMMITTED};

/// Transient messages may take this many times the memory of the cache, up to `KEPT_BYTES_MAX`.
const KEPT_CACHES: usize = 8;
const KEPT_BYTES_MAX: usize = 128 << 20;
/// The bytes that are paged out together.
const STEP_BYTES: usize = 1 << 20;

impl Store {
    /// Pages out the oldest messages, if there are too many.
    pub(crate) fn page_out(&mut self) {
        let transient_bytes_max = self
            .cache_bytes_max
            .saturating_mul(KEPT_CACHES)
            .min(KEPT_BYTES_MAX);
        while self.transient_bytes > transient_bytes_max && !self.is_disk_full {
            let mut bytes = 0;
            let transient = self
                .contents
                .iter_from(self.paged_below)
                .filter(|it| it.offset == TRANSIENT);
            let step = transient.take_while(|content| {
                let has_room = bytes < STEP_BYTES;
                bytes += content.memory();
                has_room
            });
            let step =
                Vec::from_iter(step.filter_map(|content| Some((content.id, content.message?))));
            if step.is_empty() {
                return;
            }

            for (id, message) in step {
                self.paged_below = id.0 + 1;
                let Some(content) = self.contents.get_mut(id.0) else {
                    continue;
                };
                self.transient_bytes -= content.memory();
                let value = record::encode_content(&message, &mut self.scratch);
                content.offset = UNCOMMITTED;
                content.bytes = value.len() as u32;
                self.live_bytes += content.journal_bytes();
                self.write_content(id, value, CommitAction::PagingOut);
                self.journal.note(CommitAction::PagedOut(id));
                self.journal.removals.written(id, self.journal.mark());
            }

            // Tells the next server that no entries follow: see `delete_leftover`.
            self.write_definition(
                record::key(record::FORMAT, &[]).into(),
                Some(vec![self.format_version()].into()),
            );
        }
    }
}
