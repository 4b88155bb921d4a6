//! A broker's cache: the tails (newest batches) of its logs, from which most reads are served.
//!
//! When the tails exceed `CACHE_BYTES`, the oldest records are evicted: first all but the newest
//! `KEPT_BYTES` of all logs, and, if that is not enough, an eighth of each log. A log that is
//! written to also drops what is minutes old, so that a trickle of records doesn't fill the cache
//! over hours.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::LogId;

use crate::state::log_config::CACHE_BYTES;
use crate::state::replicas::Replicas;

/// The size to which an eviction shrinks the cache.
const KEPT_BYTES: usize = CACHE_BYTES / 8 * 7;
/// At the end of each period, a log keeps only what was written during that period.
const PERIOD: Duration = Duration::from_secs(120);
/// A log keeps at least this much at the end of a period.
const PERIOD_KEPT_BYTES_MIN: usize = 128 * 1024;
/// Checkpoints are spaced so that opening scans about this many bytes of all logs together.
const SCANNED_BYTES: usize = 4 * 1024 * 1024;
/// The least and the most bytes between two checkpoints of a log.
const CHECKPOINT_BYTES: (usize, usize) = (32 * 1024, 1024 * 1024);
/// A commit with more operations than this is shared by many logs. A log that grows by less than
/// `SHARED_BYTES` in such a commit writes a checkpoint every `SHARED_BYTES`. In the write-ahead log
/// that costs no row, and opening then needs nothing but the write-ahead log.
const SHARED_OPS: usize = 8;
const SHARED_BYTES: usize = 4 * 1024;

/// Tracks the cached bytes of the logs that were written to.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tails {
    /// For each log: its cached bytes when they were last measured, and the value of `added` after
    /// its last write.
    sizes: SortedMap<LogId, (usize, u64)>,
    /// The cached bytes of all logs.
    size: usize,
    /// When each log's period began, and the memory that it has added since.
    periods: SortedMap<LogId, (Instant, usize)>,
    /// All bytes that were ever added.
    added: u64,
    /// The value of `size` after the last eviction. It may be above the limit, because records that
    /// are not durable yet can't be evicted.
    size_after_eviction: usize,
    /// The number of operations that storage has last completed together.
    pub completed: usize,
}

impl Tails {
    /// Call this after a log has got the result of a write.
    pub(crate) fn written(&mut self, replicas: &mut Replicas, now: Instant, id: LogId) {
        let Some(partition) = replicas.partitions.get_mut(&id) else {
            return;
        };

        let size = partition.log.cached_bytes();
        let tracked = self.sizes.entry(id).or_default();
        let size_before = tracked.0;
        self.added += size.saturating_sub(size_before) as u64;

        let (period_start, period_bytes) = self.periods.entry(id).or_insert((now, 0));
        *period_bytes = period_bytes.saturating_add(size.saturating_sub(size_before));
        if now >= *period_start + PERIOD {
            partition
                .log
                .evict_to(std::mem::take(period_bytes).max(PERIOD_KEPT_BYTES_MIN));
            *period_start = now;
        }
        *tracked = (partition.log.cached_bytes(), self.added);
        self.size = self.size + tracked.0 - size_before;

        let (least, most) = CHECKPOINT_BYTES;
        let is_shared = self.completed > SHARED_OPS
            && (size_before + 1..size_before + SHARED_BYTES).contains(&size);
        let checkpoint_bytes = if is_shared {
            SHARED_BYTES
        } else {
            (SCANNED_BYTES / self.sizes.len()).clamp(least, most)
        };
        partition.log.set_checkpoint_bytes(checkpoint_bytes as u64);

        self.size_after_eviction = self.size_after_eviction.min(self.size);
        if self.size > CACHE_BYTES.max(self.size_after_eviction + CACHE_BYTES / 16) {
            self.evict(replicas, &|_, added_since| {
                KEPT_BYTES.saturating_sub(added_since)
            });
            if self.size > KEPT_BYTES.midpoint(CACHE_BYTES) {
                self.evict(replicas, &|size, _| size / 8 * 7);
            }
        }
    }

    /// Forgets a log that was deleted.
    pub(crate) fn forget(&mut self, id: LogId) {
        self.size -= self.sizes.remove(&id).unwrap_or_default().0;
        self.periods.remove(&id);
    }

    /// Shrinks each log's cache. `kept` computes how many bytes a log keeps, from its size and the
    /// bytes that others have added since its last write.
    fn evict(&mut self, replicas: &mut Replicas, kept: &dyn Fn(usize, usize) -> usize) {
        self.size = 0;
        for (id, (size, added)) in &mut self.sizes {
            let kept = kept(
                *size,
                (self.added - *added).min(CACHE_BYTES as u64) as usize,
            );
            if let Some(partition) = replicas.partitions.get_mut(id).filter(|_| *size > kept) {
                partition.log.evict_to(kept);
                *size = partition.log.cached_bytes();
            }
            self.size += *size;
        }
        self.size_after_eviction = self.size;
    }
}
