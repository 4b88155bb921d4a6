//! Finds the first record at or after a timestamp (ListOffsets). The largest timestamp of each
//! segment and its sparse time index give an offset shortly before it. From there the batches are
//! scanned, in memory or, in slices, from storage.

use bytes::Bytes;

use super::partition_log::PartitionLog;
use super::seal::stored_batches;
use crate::io::{Chunk, IoOp};
use tabmq_base::types::{Compression, LeaderEpoch, Offset};
use tabmq_protocol::batch;
use tabmq_protocol::records;

/// How many bytes a look-up reads at a time.
const LOOKUP_BYTES: usize = 512 * 1024;

/// A record found by time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimestampOffset {
    /// Its timestamp, ms since the Unix epoch.
    pub timestamp: i64,
    /// Its offset.
    pub offset: Offset,
    /// The leader epoch it was written in.
    pub leader_epoch: Option<LeaderEpoch>,
}

/// What a look-up by time found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TimestampLookup {
    /// The first record at or after the timestamp.
    Found(TimestampOffset),
    /// All records are older than the timestamp.
    NotFound,
    /// The records are not in memory. Submit `op`, then pass its chunks and `at` to
    /// `resume_timestamp_lookup`.
    NeedsIo {
        /// The read to submit.
        op: IoOp,
        /// The offset at which the look-up continues.
        at: Offset,
    },
}

impl PartitionLog {
    /// The largest timestamp in the log, ms. Pass it to `offset_for_timestamp` to find the first
    /// record that has it.
    pub fn max_timestamp(&self) -> Option<i64> {
        self.segments
            .iter()
            .filter_map(|segment| segment.facts.max_timestamp)
            .max()
    }

    /// The first record below `up_to` (exclusive) whose timestamp is at or after `timestamp` (ms).
    pub fn offset_for_timestamp(&self, timestamp: i64, up_to: Offset) -> TimestampLookup {
        self.lookup(timestamp, up_to, self.log_start)
    }

    /// Continues a look-up with the chunks that it needed, and with the same `timestamp` and
    /// `up_to`. Call it before `io_done` of later operations.
    pub fn resume_timestamp_lookup(
        &self,
        timestamp: i64,
        up_to: Offset,
        at: Offset,
        chunks: &[Chunk],
    ) -> TimestampLookup {
        let stored_end = self.stored_end();
        let mut next = at;
        for chunk in &self.without_superseded(chunks) {
            for (header, range) in stored_batches(chunk, false).map_while(Result::ok) {
                if header.next_offset() <= next || header.next_offset() > stored_end {
                    continue;
                }
                next = header.next_offset();
                if header.max_timestamp >= timestamp
                    && let Some(found) = self.first_in(chunk.bytes.slice(range), timestamp, up_to)
                {
                    return found;
                }
            }
        }

        // If the read has made no progress below the stored end, there are no more chunks.
        if next == at && at < stored_end {
            TimestampLookup::NotFound
        } else {
            self.lookup(timestamp, up_to, next)
        }
    }

    fn lookup(&self, timestamp: i64, up_to: Offset, from: Offset) -> TimestampLookup {
        let up_to = up_to.min(self.log_end);
        let mut at = from;
        for (i, segment) in self.segments.iter().enumerate() {
            let end = self
                .segments
                .get(i + 1)
                .map_or(self.log_end, |next| next.base);
            if end <= from
                || segment
                    .facts
                    .max_timestamp
                    .is_none_or(|max| max < timestamp)
            {
                continue;
            }
            at = segment.scan_start(timestamp).max(from);
            if at >= up_to {
                return TimestampLookup::NotFound;
            }
            if at < self.tail.start() {
                let op = IoOp::Read {
                    log: self.id,
                    from: at,
                    bytes_max: LOOKUP_BYTES,
                };
                return TimestampLookup::NeedsIo { op, at };
            }
            break;
        }

        let candidates = self
            .tail
            .batches()
            .filter(|cached| cached.facts.next > at && cached.facts.max_timestamp >= timestamp);
        for candidate in candidates {
            // Read a compressed batch from storage although it is cached. The broker paces the
            // results of reads, and that keeps one request from decompressing the batches of many
            // partitions in one step.
            let header = batch::BatchHeader::parse(&candidate.bytes).ok();
            let is_stored = candidate.facts.next <= self.durable_end.min(self.stored_end());
            if let Some(header) =
                header.filter(|header| is_stored && header.compression() != Some(Compression::None))
            {
                let at = header.base_offset;
                return TimestampLookup::NeedsIo {
                    op: IoOp::Read {
                        log: self.id,
                        from: at,
                        bytes_max: 1,
                    },
                    at,
                };
            }
            if let Some(found) = self.first_in(candidate.bytes.clone(), timestamp, up_to) {
                return found;
            }
        }
        TimestampLookup::NotFound
    }

    /// The first record at or after `timestamp` in a batch. If the records cannot be read, this is
    /// the batch's first offset, so that a consumer that starts there misses nothing.
    fn first_in(&self, bytes: Bytes, timestamp: i64, up_to: Offset) -> Option<TimestampLookup> {
        let header = batch::BatchHeader::parse(&bytes).ok()?;
        let (offset, timestamp) = match records::decode_records(&bytes) {
            Ok(records) => {
                let is_match = |record: &&records::Record| {
                    record.timestamp >= timestamp && record.offset >= self.log_start
                };
                records
                    .iter()
                    .find(is_match)
                    .map(|record| (record.offset, record.timestamp))?
            }
            Err(_) => (header.base_offset.max(self.log_start), header.max_timestamp),
        };

        if offset >= up_to {
            return Some(TimestampLookup::NotFound);
        }
        let leader_epoch = self.epoch_at(offset);
        Some(TimestampLookup::Found(TimestampOffset {
            timestamp,
            offset,
            leader_epoch,
        }))
    }
}
