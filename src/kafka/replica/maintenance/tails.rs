//! A broker's cache: the ends of its logs, from which most reads are served. When they are too
//! large together, the oldest records leave: first what was written before the newest `KEPT_BYTES`
//! of all logs, and else an eighth of each log. A log that is written to also drops what is minutes
//! old, so that a trickle of records doesn't fill the cache over hours.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::LogId;

use crate::state::log_config::CACHE_BYTES;
use crate::state::replicas::Replicas;

/// What an eviction leaves.
const KEPT_BYTES: usize = CACHE_BYTES / 8 * 7;
/// After so long, a log keeps only what was written in that time,
const PERIOD: Duration = Duration::from_secs(120);
/// or this much if that is more.
const OLD_BYTES: usize = 128 * 1024;
/// About how much opening has to scan of all logs together,
const SCANNED_BYTES: usize = 4 * 1024 * 1024;
/// with this much for each log at least, and at most.
const CHECKPOINT_BYTES: (usize, usize) = (32 * 1024, 1024 * 1024);
/// If a commit has more operations than this, a log that it adds less than `SHARED_BYTES` to writes
/// a checkpoint after that many bytes. In the write-ahead log that costs no row, and opening then
/// needs nothing but the write-ahead log.
const SHARED_OPS: usize = 8;
const SHARED_BYTES: usize = 4 * 1024;

/// The logs that were written to.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tails {
    /// The memory of each log's end when it was last looked at, with the value of `added` after its
    /// last write; and the sum.
    sizes: SortedMap<LogId, (usize, u64)>,
    size: usize,
    /// When each log's period began, and the memory that it has added since.
    periods: SortedMap<LogId, (Instant, usize)>,
    /// All bytes that were ever added.
    added: u64,
    /// The sum after the last eviction. What is not durable stays, so it may be above the limit.
    left: usize,
    /// The number of operations that storage has last completed together.
    pub completed: usize,
}

impl Tails {
    /// Call this after a log has got the result of a write.
    pub fn written(&mut self, replicas: &mut Replicas, now: Instant, id: LogId) {
        let Some(partition) = replicas.partitions.get_mut(&id) else {
            return;
        };
        let size = partition.log.cached_bytes();
        let known = self.sizes.entry(id).or_default();
        let before = known.0;
        self.added += size.saturating_sub(before) as u64;
        let (began, recent) = self.periods.entry(id).or_insert((now, 0));
        *recent = recent.saturating_add(size.saturating_sub(before));
        if now >= *began + PERIOD {
            partition
                .log
                .evict_to(std::mem::take(recent).max(OLD_BYTES));
            *began = now;
        }
        *known = (partition.log.cached_bytes(), self.added);
        self.size = self.size + known.0 - before;
        let (least, most) = CHECKPOINT_BYTES;
        let is_shared =
            self.completed > SHARED_OPS && (before + 1..before + SHARED_BYTES).contains(&size);
        let every = if is_shared {
            SHARED_BYTES
        } else {
            (SCANNED_BYTES / self.sizes.len()).clamp(least, most)
        };
        partition.log.set_checkpoint_bytes(every as u64);
        self.left = self.left.min(self.size);
        if self.size > CACHE_BYTES.max(self.left + CACHE_BYTES / 16) {
            self.evict(replicas, &|_, later| KEPT_BYTES.saturating_sub(later));
            if self.size > KEPT_BYTES.midpoint(CACHE_BYTES) {
                self.evict(replicas, &|size, _| size / 8 * 7);
            }
        }
    }

    /// The log is deleted.
    pub fn forget(&mut self, id: LogId) {
        self.size -= self.sizes.remove(&id).unwrap_or_default().0;
        self.periods.remove(&id);
    }

    /// `kept` gives what a log keeps, from its size and the bytes that others have added since its
    /// last write.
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
        self.left = self.size;
    }
}
