//! Limits the memory of all of a consumer's fetch buffers together.
//!
//! A fetch asks only for as many bytes as are free, so partitions wait while the buffers are full.
//! If the host is slow, that wait would be long. Then buffers are trimmed to an equal share, until
//! half of the limit is free, so that every partition gets its turns. The dropped records are
//! fetched again.

use tabmq_base::time::{Duration, Instant};

use super::Fetcher;
use super::buffer::BatchLimit;
use super::leader::Leader;

/// The limit of all buffers together, unless `fetch.max.bytes` is larger.
const BUFFER_BYTES: usize = 16 * 1024 * 1024;
/// How long partitions wait for room until a buffer is trimmed. A fast host makes room sooner.
pub(super) const TRIM_AFTER: Duration = Duration::from_millis(100);

impl Fetcher {
    fn memory_limit(&self) -> usize {
        BUFFER_BYTES.max(usize::try_from(self.options.max_bytes).unwrap_or(0))
    }

    /// The bytes for each of `count` buffers that share half of the limit. The other half is kept
    /// for the next fetches.
    pub(super) fn share(&self, count: usize) -> usize {
        self.memory_limit() / 2 / count.max(1)
    }

    /// True while partitions that have records may fetch more. What is left is for the partitions
    /// that have none.
    pub(super) fn has_room_ahead(&self) -> bool {
        self.positions.buffered_bytes() < self.share(1)
    }

    /// How many bytes the next fetch from each leader may bring. `None` while the buffers are full.
    pub(super) fn room_for_fetch(&self) -> Option<usize> {
        let free = self
            .memory_limit()
            .saturating_sub(self.positions.buffered_bytes());
        let leaders = self
            .leaders
            .values()
            .filter(|leader| !leader.session.is_empty())
            .count();
        // Only half of the free memory is used, because a response is briefly in memory twice.
        (free > 0).then_some(free / 2 / leaders.max(1))
    }

    /// True if a partition without records may be waiting for room.
    pub(super) fn is_starved(&self) -> bool {
        self.room_for_fetch().is_none()
            && self.positions.count_with_records() < self.positions.all().len()
            && self.leaders.values().any(Leader::wants_to_fetch)
    }

    /// Makes room for a fetch that has waited too long. Call it only while the host asks for
    /// records: a host that is busy would not use them.
    pub(crate) fn make_room(&mut self, now: Instant) {
        if self
            .starved_since
            .take_if(|since| *since + TRIM_AFTER <= now)
            .is_some()
        {
            self.trim_below(now, self.share(1));
        }
    }

    /// Enforces the limit after decoding, which can multiply the size of a fetch.
    pub(super) fn trim_excess(&mut self, now: Instant) {
        self.trim_below(
            now,
            self.memory_limit().saturating_add(self.memory_limit() / 4),
        );
    }

    fn trim_below(&mut self, now: Instant, bytes: usize) {
        while self.positions.buffered_bytes() >= bytes {
            let share = self.share(self.positions.count_with_records());
            // Trim the partition whose next turn is furthest away, because that delays the host
            // least.
            let large = self
                .positions
                .with_records()
                .filter(|(_, position)| position.buffer.bytes() > share);
            let furthest =
                large.max_by_key(|(tp, position)| (self.pauses.contains(tp), position.served));
            let Some(tp) = furthest.map(|(tp, _)| tp.clone()) else {
                return;
            };

            self.decode(
                now,
                &tp,
                BatchLimit {
                    records: usize::MAX,
                    bytes: share,
                },
            );
            let revision = self.next_revision();
            self.positions.change(&tp, |position| {
                if let Some(dropped) = position.buffer.trim(share) {
                    position.refetch_from(dropped, revision);
                }
            });
        }
    }
}
