//! Divides the memory for the ends of logs, from which most reads are served.
//!
//! Only large logs that are written to get a share. Most logs are small or idle, such as the 50 partitions of each
//! internal topic, and would not use theirs.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::LogId;

use super::log_config::TAIL_BYTES_MIN;
use super::replicas::Replicas;

/// The memory that is divided, in bytes.
const SHARED_BYTES: usize = 24 * 1024 * 1024;
/// The largest share, in bytes.
const TAIL_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The logs that have a share.
#[derive(Debug, Clone, Default)]
pub(super) struct Tails(SortedSet<LogId>);

impl Tails {
    /// Call this before a log gets the result of a write, because it then drops from memory what does not fit.
    pub fn written(&mut self, replicas: &mut Replicas, id: LogId) {
        let size = || replicas.partitions.get(&id).map_or(0, |partition| partition.log.size_bytes());
        if !self.0.contains(&id) && size() > TAIL_BYTES_MIN as u64 {
            self.0.insert(id);
            self.divide(replicas);
        }
    }

    /// The log is deleted.
    pub fn forget(&mut self, replicas: &mut Replicas, id: LogId) {
        if self.0.remove(&id) {
            self.divide(replicas);
        }
    }

    fn divide(&self, replicas: &mut Replicas) {
        let share = (SHARED_BYTES / self.0.len().max(1)).clamp(TAIL_BYTES_MIN, TAIL_BYTES_MAX);
        for id in self.0.iter() {
            if let Some(partition) = replicas.partitions.get_mut(id) {
                partition.log.set_tail_bytes(share);
            }
        }
    }
}
