//! A broker's cache: the ends of its logs, from which most reads are served. When they are too large together, each
//! loses its oldest eighth. So a busy log may fill the cache, and an idle one leaves it.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::LogId;

use super::log_config::CACHE_BYTES;
use super::replicas::Replicas;

/// About how much opening has to scan of all logs together,
const SCANNED_BYTES: usize = 4 * 1024 * 1024;
/// with this much for each log at least, and at most.
const CHECKPOINT_BYTES: (usize, usize) = (32 * 1024, 1024 * 1024);
/// If a commit has more operations than this, a log that it adds less than `SHARED_BYTES` to writes a checkpoint after that
/// many bytes. In a journal that costs no row, and opening then needs nothing but the journal.
const SHARED_OPS: usize = 8;
const SHARED_BYTES: usize = 4 * 1024;

/// The logs that were written to.
#[derive(Debug, Clone, Default)]
pub(super) struct Tails {
    /// The memory of each log's end when it was last looked at, and the sum.
    sizes: SortedMap<LogId, usize>,
    size: usize,
    /// The sum after the last eviction. What is not durable stays, so it may be above the limit.
    left: usize,
    /// The number of operations that storage has last completed together.
    pub completed: usize,
}

impl Tails {
    /// Call this after a log has got the result of a write.
    pub fn written(&mut self, replicas: &mut Replicas, id: LogId) {
        let Some(partition) = replicas.partitions.get_mut(&id) else { return };
        let size = partition.log.cached_bytes();
        let before = self.sizes.insert(id, size).unwrap_or(0);
        self.size = self.size + size - before;
        let (least, most) = CHECKPOINT_BYTES;
        let is_shared = self.completed > SHARED_OPS && (before + 1..before + SHARED_BYTES).contains(&size);
        let every =
            if is_shared { SHARED_BYTES } else { (SCANNED_BYTES / self.sizes.len()).clamp(least, most) };
        partition.log.set_checkpoint_bytes(every as u64);
        self.left = self.left.min(self.size);
        if self.size > CACHE_BYTES.max(self.left + CACHE_BYTES / 16) {
            self.evict(replicas);
        }
    }

    /// The log is deleted.
    pub fn forget(&mut self, id: LogId) {
        self.size -= self.sizes.remove(&id).unwrap_or(0);
    }

    fn evict(&mut self, replicas: &mut Replicas) {
        self.size = 0;
        for (id, size) in &mut self.sizes {
            if let Some(partition) = replicas.partitions.get_mut(id).filter(|_| *size > 0) {
                partition.log.evict_to(*size / 8 * 7);
                *size = partition.log.cached_bytes();
            }
            self.size += *size;
        }
        self.left = self.size;
    }
}
