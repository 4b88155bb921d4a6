//! An import of the committed records numbers them from 0. A restore must move the offsets of
//! groups accordingly.

use std::ops::Range;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::Offset;
use tabmq_protocol::records::decode_records;

use super::log_file::{LogFile, headers};

/// Maps the offsets in a partition's files to those after their import.
#[derive(Debug)]
pub struct Renumbering<L> {
    logs: Vec<L>,
    /// The imported batches, in order. Consecutive ones without a gap in their offsets count as
    /// one.
    batches: Vec<Batch>,
}

/// Where batches are in the files, with their offsets before and after the import.
#[derive(Debug)]
struct Batch {
    log: usize,
    bytes: Range<usize>,
    offsets: Range<i64>,
    new_offsets: Range<i64>,
}

impl Batch {
    fn has_gaps(&self) -> bool {
        self.offsets.end - self.offsets.start != self.new_offsets.end - self.new_offsets.start
    }
}

impl<L: LogFile> Renumbering<L> {
    /// `logs` are the checked files in order. `left_out` has the first offsets of the batches that
    /// are not imported.
    pub fn new(logs: Vec<L>, left_out: &SortedSet<Offset>) -> Self {
        let mut batches = Vec::<Batch>::new();
        let mut next = 0;
        for (log, file) in logs.iter().enumerate() {
            for (header, bytes) in
                headers(file, 0).filter(|(it, _)| !left_out.contains(&it.base_offset))
            {
                let new_offsets = next..next + i64::from(header.record_count);
                next = new_offsets.end;
                let offsets = header.base_offset.0..header.next_offset().0;
                let batch = Batch {
                    log,
                    bytes,
                    offsets,
                    new_offsets,
                };
                match batches
                    .last_mut()
                    .filter(|run| run.offsets.end == batch.offsets.start)
                {
                    Some(run) if !run.has_gaps() && !batch.has_gaps() => {
                        run.offsets.end = batch.offsets.end;
                        run.new_offsets.end = next;
                    }
                    _ => batches.push(batch),
                }
            }
        }
        Self { logs, batches }
    }

    /// The number of imported records below an old offset.
    pub fn new_offset(&self, Offset(offset): Offset) -> Offset {
        let below = &self.batches[..self
            .batches
            .partition_point(|batch| batch.offsets.start < offset)];
        let Some(
            batch @ Batch {
                log,
                bytes,
                offsets,
                new_offsets,
            },
        ) = below.last()
        else {
            return Offset::ZERO;
        };
        if offset >= offsets.end {
            return Offset(new_offsets.end);
        }
        if !batch.has_gaps() {
            return Offset(new_offsets.start + (offset - offsets.start));
        }
        // Compaction has removed some of the batch's records.
        let records = decode_records(&self.logs[*log].read(bytes.clone())).unwrap_or_default();
        Offset(
            new_offsets.start
                + records
                    .iter()
                    .filter(|record| record.offset.0 < offset)
                    .count() as i64,
        )
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    #[test]
    fn an_offset_becomes_the_number_of_imported_records_below_it() {
        let batch = |base: i64| {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            (0..2).for_each(|_| builder.push(0, None, None, &[]));
            [&base.to_be_bytes()[..], &builder.build()[8..]].concat()
        };
        let logs = [[3, 5, 7], [9, 11, 15]].map(|bases| Bytes::from(bases.map(batch).concat()));
        let renumbering = Renumbering::new(logs.to_vec(), &[Offset(11)].into_iter().collect());
        let imported = [3, 4, 5, 6, 7, 8, 9, 10, 15, 16];
        for offset in 0..20 {
            let below = imported.iter().filter(|it| **it < offset).count();
            assert_eq!(renumbering.new_offset(Offset(offset)), Offset(below as i64));
        }
        assert_eq!(renumbering.batches.len(), 2);
    }
}
