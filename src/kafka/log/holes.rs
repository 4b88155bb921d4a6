//! The damage that a log found when it was opened. A *hole* is a range of offsets whose records are
//! missing or damaged. What is left of them stays in storage, and their offsets are not used again.

use std::ops::Range;

use super::partition_log::PartitionLog;
use super::tail::{StateBefore, Tail};
use tabmq_base::types::Offset;

impl PartitionLog {
    /// The offsets that opening found missing or damaged, ascending. Reads may find more, since
    /// opening scans only the end of a log.
    pub fn holes(&self) -> &[Range<Offset>] {
        &self.damage.holes
    }

    /// The offset to which a replica must truncate to get rid of the damage that opening found:
    /// that of the first hole, or one below a segment that has lost its row. It may be below the
    /// log start offset.
    pub fn damaged_from(&self) -> Option<Offset> {
        self.holes()
            .first()
            .into_iter()
            .chain(&self.damage.without_rows)
            .map(|offsets| offsets.start)
            .min()
    }

    /// Declares that the records up to `end` (exclusive) were stored. Those that the log lacks at
    /// its end become a hole. Call it before the first append.
    pub fn expect_end(&mut self, end: Offset) {
        if end > self.log_end {
            if self.damage.lost_records != Some(self.log_end..end) {
                self.withhold_open();
            }
            self.damage.add_hole(self.log_end..end);
            self.log_end = end;
            self.durable_end = end;
            self.empty_tail();
        }
    }

    /// Empties the cached tail, which must have no hole, and no part of a damaged chunk: a
    /// truncation would replace that chunk by the part.
    pub(super) fn empty_tail(&mut self) {
        let before = StateBefore {
            producers: self.producers.clone(),
            facts: self.active().facts,
        };
        self.tail = Tail::new(self.log_end, before);
    }
}
