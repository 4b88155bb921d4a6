//! An import of the committed records numbers them from 0. A restore must move the offsets of groups accordingly.

use std::ops::Range;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::Offset;
use tabmq_protocol::records::decode_records;

use super::log_file::{LogFile, headers};

/// Maps the offsets in a partition's files to those after their import.
#[derive(Debug)]
pub struct Renumbering<L> {
    logs: Vec<L>,
    /// The imported batches, in order.
    batches: Vec<Batch>,
}

#[derive(Debug)]
struct Batch {
    log: usize,
    bytes: Range<usize>,
    offsets: Range<i64>,
    new_offsets: Range<i64>,
}

impl<L: LogFile> Renumbering<L> {
    /// `logs` are the checked files in order. `left_out` has the first offsets of the batches that are not imported.
    pub fn new(logs: Vec<L>, left_out: &SortedSet<Offset>) -> Self {
        let (mut batches, mut next) = (Vec::new(), 0);
        for (log, file) in logs.iter().enumerate() {
            for (header, bytes) in headers(file, 0).filter(|(it, _)| !left_out.contains(&it.base_offset)) {
                let new_offsets = next..next + i64::from(header.record_count);
                next = new_offsets.end;
                batches.push(Batch {
                    log,
                    bytes,
                    offsets: header.base_offset.0..header.next_offset().0,
                    new_offsets,
                });
            }
        }
        Self { logs, batches }
    }

    /// The number of imported records below an old offset.
    pub fn new_offset(&self, Offset(offset): Offset) -> Offset {
        let below = &self.batches[..self.batches.partition_point(|batch| batch.offsets.start < offset)];
        let Some(Batch { log, bytes, offsets, new_offsets }) = below.last() else { return Offset::ZERO };
        if offset >= offsets.end {
            return Offset(new_offsets.end);
        }
        if offsets.end - offsets.start == new_offsets.end - new_offsets.start {
            return Offset(new_offsets.start + (offset - offsets.start));
        }
        // Compaction has removed some of the batch's records.
        let records = decode_records(&self.logs[*log].read(bytes.clone())).unwrap_or_default();
        Offset(new_offsets.start + records.iter().filter(|record| record.offset.0 < offset).count() as i64)
    }
}
