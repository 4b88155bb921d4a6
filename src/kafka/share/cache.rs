//! The batches of a partition that were read for a share group. Members take a few records at a
//! time and release some, while storage gives whole chunks. So a batch stays here until the group
//! has finished it, and is read only once.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::Bytes;

use tabmq_protocol::Aborted;
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::fetch_response::AbortedTransaction;

/// A batch for members, and the offsets before it that have nothing for them: markers, aborted
/// records and the gaps of compaction.
#[derive(Debug, Clone)]
pub(super) struct Span {
    /// The first offset of the span.
    from: i64,
    /// The batch's first offset.
    pub first: i64,
    /// The last offset of the span, which is also the batch's.
    pub last: i64,
    /// Empty if the read ended without another batch for members.
    pub batch: Bytes,
}

/// How much of a partition a member wants.
#[derive(Debug, Clone, Copy)]
pub(super) struct Demand {
    /// The offset up to which it wants records (exclusive), if each offset has one.
    pub until: i64,
    /// The stretch goes on beyond `until` while it has fewer bytes than this.
    pub bytes_min: usize,
    pub bytes_max: usize,
    /// True if the first batch may be larger than `bytes_max`.
    pub min_one: bool,
}

/// The consecutive spans of a cache that answer a `Demand`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Stretch {
    spans: Range<usize>,
    /// The offset after the last span.
    pub next: i64,
    pub bytes: usize,
    /// The number of offsets from `next` on that the member still wants.
    pub lacking: i64,
    /// True if the next batch would exceed `bytes_max`.
    pub is_full: bool,
}

/// The batches of one partition that a share group has read and not finished.
#[derive(Debug, Clone, Default)]
pub(super) struct Cache {
    /// The spans in the order of their offsets. Between two spans there may be offsets that were
    /// not read.
    spans: VecDeque<Span>,
    bytes: usize,
    /// The mean size of an offset in the last read.
    offset_bytes: usize,
}

impl Cache {
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// About how many bytes of the log this many offsets take.
    pub(crate) fn bytes_for(&self, offsets: i64) -> usize {
        self.offset_bytes
            .saturating_mul(usize::try_from(offsets).unwrap_or(usize::MAX))
    }

    /// Adds the result of a read at `from`. False if it has no batch.
    pub(crate) fn add(&mut self, from: i64, read: &[u8], aborted: Vec<AbortedTransaction>) -> bool {
        let mut aborted = Aborted::new(aborted);
        let mut new_spans = Vec::new();
        let mut covered_to = from;
        let mut next = from;
        let mut base_offset = None;
        for (header, range) in batches(read).map_while(Result::ok) {
            let first = header.base_offset.0;
            base_offset.get_or_insert(first);
            next = header.next_offset().0;
            if header.is_control() {
                aborted.end(&header);
            } else if !aborted.has(&header) {
                // A slice would keep the whole read in memory.
                let batch = Bytes::copy_from_slice(read.get(range).unwrap_or_default());
                new_spans.push(Span {
                    from: covered_to.min(first),
                    first,
                    last: next - 1,
                    batch,
                });
                covered_to = next;
            }
        }

        // The offsets after the last batch for members get a span without a batch.
        if covered_to < next {
            new_spans.push(Span {
                from: covered_to,
                first: next,
                last: next - 1,
                batch: Bytes::new(),
            });
        }

        let (Some(first_offset), Some(base_offset)) =
            (new_spans.first().map(|span| span.from), base_offset)
        else {
            return false;
        };
        self.offset_bytes = read.len()
            / usize::try_from(next - base_offset)
                .unwrap_or(usize::MAX)
                .max(1);

        // The new spans replace those that they overlap.
        let mut later = self.spans.split_off(self.index_of(first_offset));
        while let Some(replaced) = later.pop_front_if(|span| span.from < next) {
            self.bytes -= replaced.batch.len();
        }
        self.bytes += new_spans.iter().map(|span| span.batch.len()).sum::<usize>();
        self.spans.extend(new_spans.into_iter().chain(later));
        true
    }

    /// The index of the first span that ends at or after `offset`.
    fn index_of(&self, offset: i64) -> usize {
        self.spans.partition_point(|span| span.last < offset)
    }

    /// The spans from `position` on, until the demand is met or the next offset was not read.
    pub(crate) fn stretch(&self, position: i64, demand: Demand) -> Stretch {
        let start = self.index_of(position);
        let mut stretch = Stretch {
            spans: start..start,
            next: position,
            bytes: 0,
            lacking: 0,
            is_full: false,
        };

        let mut until = demand.until;
        for span in self.spans.range(start..) {
            if span.from > stretch.next
                || (stretch.next >= until && stretch.bytes >= demand.bytes_min)
            {
                break;
            }
            if stretch.bytes + span.batch.len() > demand.bytes_max
                && !(demand.min_one && stretch.bytes == 0)
            {
                stretch.is_full = true;
                break;
            }

            // Offsets without records don't count toward the demand.
            until = until.saturating_add((span.first - stretch.next).max(0));
            stretch.spans.end += 1;
            stretch.next = span.last + 1;
            stretch.bytes += span.batch.len();
        }

        stretch.lacking = (until - stretch.next).max(0);
        stretch
    }

    /// The spans of a stretch that have a batch.
    pub(crate) fn batches(&self, stretch: &Stretch) -> impl Iterator<Item = &Span> {
        self.spans
            .range(stretch.spans.clone())
            .filter(|span| !span.batch.is_empty())
    }

    /// Forgets the batches that end below `offset`.
    pub(crate) fn drop_before(&mut self, offset: i64) {
        while let Some(span) = self.spans.pop_front_if(|span| span.last < offset) {
            self.bytes -= span.batch.len();
        }
    }
}

impl Demand {
    /// All batches up to an offset (exclusive).
    pub(crate) fn until(until: i64) -> Self {
        Demand {
            until,
            bytes_min: 0,
            bytes_max: usize::MAX,
            min_one: true,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use tabmq_base::types::Offset;
    use tabmq_protocol::batch::set_base_offset;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    proptest! {
        /// Each batch has a gap before it and some records, and may be a control batch.
        #[test]
        fn after_any_reads_a_stretch_has_the_batches_of_the_log(
            shapes in vec((0..3i64, 1..4i64, any::<bool>()), 1..20),
            steps in vec((0..60i64, 0..5usize), 1..20),
        ) {
            let mut next = 0;
            let log: Vec<(i64, i64, bool, Vec<u8>)> = shapes.into_iter().map(|(gap, records, control)| {
                let mut builder = BatchBuilder::new(BatchOptions { control, ..BatchOptions::default() });
                for _ in 0..records {
                    builder.push(1, None, Some(b"task"), &[]);
                }
                let mut batch = builder.build().to_vec();
                set_base_offset(&mut batch, Offset(next + gap));
                next += gap + records;
                (next - records, next - 1, control, batch)
            }).collect();
            let mut cache = Cache::default();
            for (from, count) in steps {
                let read: Vec<_> = log.iter().filter(|batch| batch.1 >= from).take(count).collect();
                let bytes: Vec<u8> = read.iter().flat_map(|batch| batch.3.clone()).collect();
                prop_assert_eq!(cache.add(from, &bytes, Vec::new()), !read.is_empty());
                match read.last() {
                    Some(last) => prop_assert!(cache.stretch(from, Demand::until(next)).next > last.1),
                    None => cache.drop_before(from),
                }
                for position in 0..next {
                    let stretch = cache.stretch(position, Demand::until(next));
                    let found: Vec<&[u8]> = cache.batches(&stretch).map(|span| &span.batch[..]).collect();
                    let within = log.iter().filter(|batch| (position..stretch.next).contains(&batch.1));
                    let expected: Vec<&[u8]> = within.filter(|batch| !batch.2).map(|batch| &batch.3[..]).collect();
                    prop_assert_eq!(found, expected);
                }
                prop_assert_eq!(cache.bytes(), cache.spans.iter().map(|span| span.batch.len()).sum::<usize>());
            }
        }
    }
}
