//! Reads the delayed messages that a test's clock is about to reach.
//!
//! They become due in a different order from the journal's. Without read-ahead, each one that has
//! left the cache would need its own fetch.

use std::collections::BTreeSet;

use tabmq_base::time::Instant;

use crate::Queues;
use crate::queue::Role;
use crate::state::ReadAhead;

/// The leased messages may take this many times the memory of the cache, up to `LEASED_BYTES_MAX`.
const LEASED_CACHES: usize = 4;
const LEASED_BYTES_MAX: usize = 64 << 20;
/// About what a message takes in memory besides its content.
const OVERHEAD_BYTES: usize = 512;

impl Queues {
    /// Makes sure that the messages that are due by the date `next` are leased, and as many as fit
    /// of those due by `last`.
    pub(super) fn read_ahead(&mut self, next: Instant, last: Instant) {
        if next <= self.read_ahead.until {
            return;
        }

        let mut room = self
            .store
            .cache_bytes_max()
            .saturating_mul(LEASED_CACHES)
            .min(LEASED_BYTES_MAX);
        let mut due = BTreeSet::new();
        for queue in self.queues.values() {
            if let Role::Delay(delayed) = &queue.role {
                due.extend(
                    delayed
                        .iter()
                        .take_while(|(at, _)| *at <= last)
                        .take(room / OVERHEAD_BYTES + 1),
                );
            }
        }

        let mut new = ReadAhead {
            leased: BTreeSet::new(),
            until: last,
        };
        for (at, message) in due {
            let bytes = self
                .store
                .place_of(message)
                .map_or(0, |(_, bytes)| bytes as usize);
            let Some(left) = room.checked_sub(bytes + OVERHEAD_BYTES) else {
                new.until = at;
                break;
            };
            room = left;
            new.leased.insert(message);
        }

        // Ids rise with the offsets, so one pass through the journal finds them all.
        new.leased
            .iter()
            .for_each(|message| self.store.lease(*message));
        self.end_read_ahead();
        self.read_ahead = new;
    }

    /// Ends the leases, so that the contents of the messages that have moved on are deleted.
    pub(super) fn end_read_ahead(&mut self) {
        for message in std::mem::take(&mut self.read_ahead).leased {
            self.store.end_lease(message);
        }
    }
}
