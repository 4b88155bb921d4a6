//! A storage in memory with a limit. Once that is reached it refuses clients' records, as a storage
//! at its quota does (`space`). Groups may exceed the limit by an eighth, and metadata and
//! deletions are always accepted.

use super::change::{Change, size_of};
use super::memory::MemoryStorage;
use super::{Inventory, SyncStorage};
use tabmq_base::sorted::SortedSet;
use tabmq_base::types::LogId;
use tabmq_log::io::{Chunk, Claim, IoError, IoOp, IoResult};

/// The memory that a chunk takes in addition to its bytes: its entry in the list, and the
/// allocator's overhead.
const CHUNK_OVERHEAD_BYTES: usize = 96;
/// The least that groups may use beyond the limit.
const RESERVE_BYTES_MIN: u64 = 8 * 1024 * 1024;

/// A storage in memory that refuses clients' records once it has reached its limit.
#[derive(Debug, Default)]
pub struct BoundedMemory {
    /// The limit, in bytes of chunks.
    pub bytes_max: u64,
    is_unbounded: bool,
    memory: MemoryStorage,
    used_bytes: u64,
    /// While the storage is full, the size of the append that it first refused.
    refused_bytes: Option<u64>,
    poisoned: SortedSet<LogId>,
}

impl BoundedMemory {
    /// Lifts the limit during a restore whose data is known to fit. The restore has deleted the old
    /// data, so it must not fail.
    pub fn set_unbounded(&mut self, is_unbounded: bool) {
        self.is_unbounded = is_unbounded;
    }

    /// True while clients' records are refused.
    pub fn is_full(&self) -> bool {
        self.refused_bytes.is_some()
    }

    /// Accepts records again if the refused append fits now. An append of more than half the limit
    /// may never fit, so it blocks others only while more than half is in use.
    pub fn look_for_room(&mut self) {
        let used = self.used_bytes;
        let max = self.limit();
        self.refused_bytes
            .take_if(|wanted| used + *wanted <= max || (*wanted > max / 2 && used <= max / 2));
    }

    fn limit(&self) -> u64 {
        if self.is_unbounded {
            u64::MAX / 2
        } else {
            self.bytes_max
        }
    }

    fn admit(&mut self, log: LogId, size: u64, claim: Claim) -> Result<(), IoError> {
        if self.poisoned.contains(&log) {
            return Err(IoError::Poisoned);
        }

        let needed = self.used_bytes + size;
        let max = self.limit();
        if claim == Claim::None && needed > max {
            self.refused_bytes.get_or_insert(size);
        }

        let fits = match claim {
            Claim::None => !self.is_full(),
            Claim::Half => needed <= max + RESERVE_BYTES_MIN.max(max / 8),
            Claim::Whole => true,
        };
        if !fits {
            self.poisoned.insert(log);
            return Err(IoError::QuotaExceeded);
        }
        self.used_bytes = needed;
        Ok(())
    }
}

impl SyncStorage for BoundedMemory {
    fn execute(&mut self, op: IoOp) -> IoResult {
        match (&op, op.log()) {
            (IoOp::Append { log, chunks, .. }, _) => {
                match self.admit(*log, memory_bytes(chunks), op.claim()) {
                    Ok(()) => self.memory.execute(op),
                    Err(error) => IoResult::Failed(error),
                }
            }
            (IoOp::Read { .. }, _) | (_, None) => self.memory.execute(op),
            (_, Some(log)) => {
                if matches!(op, IoOp::Truncate { .. } | IoOp::DeleteLog { .. }) {
                    self.poisoned.remove(&log);
                }
                Change::each_of(op, &mut |change| {
                    let freed = memory_bytes(self.memory.within(log, &change.chunks_gone));
                    self.used_bytes =
                        (self.used_bytes + memory_bytes(&change.chunks)).saturating_sub(freed);
                    self.memory.apply(change);
                });
                IoResult::Done
            }
        }
    }

    fn inventory(&mut self) -> Inventory {
        // Only a starting broker asks for this. It knows of no failed write, so no log may stay
        // poisoned.
        self.poisoned.clear();
        self.memory.inventory()
    }
}

fn memory_bytes(chunks: &[Chunk]) -> u64 {
    size_of(chunks) as u64 + (chunks.len() * CHUNK_OVERHEAD_BYTES) as u64
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::{first_log, second_log};
    use tabmq_base::types::Offset;

    fn append(log: LogId, base: i64, claim: Claim) -> IoOp {
        let chunks = vec![Chunk {
            base: Offset(base),
            bytes: vec![0; 4].into(),
        }];
        IoOp::Append {
            log,
            chunks,
            rows: Vec::new(),
            flush: false,
            claim,
        }
    }

    #[test]
    fn a_full_memory_refuses_records_but_not_groups_until_a_deletion_makes_room() {
        let mut memory = BoundedMemory {
            bytes_max: 350,
            ..BoundedMemory::default()
        };
        let log = first_log();
        let results = [0, 1, 2, 3, 4].map(|base| memory.execute(append(log, base, Claim::None)));
        assert_eq!(results[2], IoResult::Done);
        assert_eq!(
            results[3..],
            [IoError::QuotaExceeded, IoError::Poisoned].map(IoResult::Failed)
        );
        assert_eq!(
            memory.execute(append(second_log(), 0, Claim::Half)),
            IoResult::Done
        );
        memory.execute(IoOp::Truncate {
            log,
            to: Offset(3),
            keep: None,
            rows: Vec::new(),
        });
        memory.look_for_room();
        assert!(memory.is_full());
        memory.execute(IoOp::DeleteBefore {
            log,
            before: Offset(2),
        });
        memory.look_for_room();
        assert_eq!(memory.execute(append(log, 3, Claim::None)), IoResult::Done);
    }
}
