//! Acquired records that are still in their batches. A small response may hold gigabytes when it is
//! decompressed, so batches are decoded only when the host needs records.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::time::Instant;
use tabmq_protocol::batch::{BatchError, BatchHeader, batches};
use tabmq_protocol::messages::share_fetch_response::AcquiredRecords;
use tabmq_protocol::records::{Record, decode_records};

use super::super::fetcher::{DECODED_BYTES_MAX, memory_bytes};
use super::locks::Partition;

/// The most offsets of one range that are acknowledged without their records. The locks of any
/// others expire.
const OFFSETS_MAX: usize = 100_000;

/// What is left of a response's records of one partition.
#[derive(Debug, Clone)]
pub(super) struct Unread {
    pub partition: Partition,
    /// Batches, in order. They may have records that others have acquired.
    pub bytes: Bytes,
    /// The acquired offsets, in order.
    pub ranges: VecDeque<AcquiredRecords>,
    /// When to extend their locks.
    pub renew_at: Instant,
}

/// Consecutive acquired offsets.
pub(super) struct Part {
    pub delivery_count: i16,
    pub records: Vec<Record>,
    /// The offsets without a record.
    pub gaps: Vec<i64>,
}

impl Unread {
    pub(crate) fn offsets(&self) -> impl Iterator<Item = i64> {
        self.ranges
            .iter()
            .flat_map(|range| (range.first_offset..=range.last_offset).take(OFFSETS_MAX))
    }

    pub(crate) fn has(&self, offset: i64) -> bool {
        self.ranges
            .iter()
            .any(|range| (range.first_offset..=range.last_offset).contains(&offset))
    }

    /// The number of acquired offsets.
    pub(crate) fn count(&self) -> usize {
        let lengths = self.ranges.iter().map(|range| {
            range
                .last_offset
                .abs_diff(range.first_offset)
                .saturating_add(1)
        });
        usize::try_from(lengths.fold(0, u64::saturating_add)).unwrap_or(usize::MAX)
    }

    /// Removes and returns the acquired offsets up to the end of the next batch, or all of them if
    /// there is no other batch. Also returns the memory that the batch's records take.
    pub(crate) fn read_on(
        &mut self,
        decoded: &mut Decoded,
    ) -> Result<(Vec<Part>, usize), BatchError> {
        let first = self
            .ranges
            .front()
            .map_or(i64::MAX, |range| range.first_offset);
        let next = batches(&self.bytes).find(|parsed| {
            !parsed
                .as_ref()
                .is_ok_and(|(header, _)| header.is_control() || header.last_offset().0 < first)
        });
        let (header, range) = match next {
            None | Some(Err(BatchError::CutShort)) => {
                return Ok((self.take_parts(&[], i64::MAX), 0));
            }
            Some(parsed) => parsed?,
        };

        let batch = decoded.take(self.partition, header, &self.bytes.slice(range.clone()))?;
        self.bytes = self.bytes.slice(range.end..);
        let first = batch.header.base_offset.0;
        let last = batch.header.last_offset().0;
        let bytes = batch.bytes;

        // Usually the member has acquired the whole batch, and then its records need no copy.
        if let Some(range) = self.ranges.front_mut()
            && (range.first_offset == first && range.last_offset >= last && last < i64::MAX)
            && batch
                .records
                .iter()
                .map(|record| record.offset.0)
                .eq(first..=last)
        {
            let delivery_count = range.delivery_count;
            range.first_offset = last + 1;
            self.ranges.pop_front_if(|range| range.last_offset == last);
            return Ok((
                vec![Part {
                    delivery_count,
                    records: batch.records,
                    gaps: Vec::new(),
                }],
                bytes,
            ));
        }

        let parts = self.take_parts(&batch.records, last);
        let last_taken = parts
            .iter()
            .rev()
            .find_map(|part| part.records.last())
            .map(|record| record.offset);

        // Keep the decoded batch if the member may acquire its later records.
        if last_taken < batch.records.last().map(|record| record.offset) {
            decoded.0.push_back(batch);
        }
        Ok((parts, bytes))
    }

    /// Removes and returns the acquired offsets up to `last`, each with its record if `records` has
    /// one.
    fn take_parts(&mut self, records: &[Record], last: i64) -> Vec<Part> {
        let mut parts = Vec::new();
        while let Some(mut range) = self.ranges.pop_front_if(|range| range.first_offset <= last) {
            if range.last_offset > last {
                self.ranges
                    .push_front(range.clone().with_first_offset(last + 1));
                range.last_offset = last;
            }

            let mut part = Part {
                delivery_count: range.delivery_count,
                records: Vec::new(),
                gaps: Vec::new(),
            };
            let before = records.partition_point(|record| record.offset.0 < range.first_offset);
            let mut next = range.first_offset;
            for record in records
                .iter()
                .skip(before)
                .take_while(|one| one.offset.0 <= range.last_offset)
            {
                part.gaps
                    .extend((next..record.offset.0).take(OFFSETS_MAX - part.gaps.len()));
                next = record.offset.0.saturating_add(1);
                part.records.push(record.clone());
            }
            part.gaps
                .extend((next..=range.last_offset).take(OFFSETS_MAX - part.gaps.len()));
            parts.push(part);
        }
        parts
    }
}

/// Batches of which this member has acquired only the first records, the latest last. A broker
/// sends such a batch again with each of its other parts, and to decode it each time would take
/// longer than the host's work.
#[derive(Debug, Clone, Default)]
pub(super) struct Decoded(VecDeque<DecodedBatch>);

/// A batch whose records are kept decoded.
#[derive(Debug, Clone)]
struct DecodedBatch {
    partition: Partition,
    header: BatchHeader,
    records: Vec<Record>,
    bytes: usize,
}

impl Decoded {
    /// Takes a batch out of this cache, or decodes it if the cache lacks it.
    fn take(
        &mut self,
        partition: Partition,
        header: BatchHeader,
        batch: &Bytes,
    ) -> Result<DecodedBatch, BatchError> {
        let at = self
            .0
            .iter()
            .position(|cached| cached.partition == partition);
        if let Some(cached) = at
            .and_then(|at| self.0.remove(at))
            .filter(|cached| cached.header == header)
        {
            return Ok(cached);
        }

        while self.0.iter().map(|cached| cached.bytes).sum::<usize>() > DECODED_BYTES_MAX {
            self.0.pop_front();
        }
        let records = decode_records(batch)?;
        Ok(DecodedBatch {
            partition,
            header,
            bytes: memory_bytes(&records),
            records,
        })
    }
}
