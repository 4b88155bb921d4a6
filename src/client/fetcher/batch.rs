//! Fetched records: as they came, and decoded in batches for the host.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::types::TopicName;
use tabmq_protocol::Aborted;
use tabmq_protocol::batch::{BatchError, BatchHeader, batches};
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::messages::fetch_response::AbortedTransaction;
use tabmq_protocol::records::{Record, RecordHeader, decode_records};

/// A consumer decodes no further batch ahead of the host while its decoded records take this much memory. A small response
/// may hold gigabytes when it is decompressed.
pub const DECODED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Records of one partition, in order.
#[derive(Debug, Clone, PartialEq)]
pub struct FetchedBatch {
    /// The topic.
    pub topic: TopicName,
    /// The partition.
    pub partition: i32,
    /// The partition's high watermark at the fetch.
    pub high_watermark: i64,
    /// At least one.
    pub records: Vec<Record>,
    /// The leader epoch of the last one.
    pub leader_epoch: i32,
}

impl FetchedBatch {
    /// Takes off all records after the first `count`. `None` if there are no more.
    pub(crate) fn split_off(&mut self, count: usize) -> Option<FetchedBatch> {
        (count < self.records.len()).then(|| FetchedBatch {
            topic: self.topic.clone(),
            records: self.records.split_off(count),
            ..*self
        })
    }

    /// The offset of its first record, and the one after its last.
    pub fn offsets(&self) -> (i64, i64) {
        let first = self.records.first().map_or(0, |record| record.offset.0);
        (first, self.records.last().map_or(first, |record| record.offset.0 + 1))
    }
}

/// About how much memory decoded records take.
pub fn memory_bytes(records: &[Record]) -> usize {
    let length = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
    let of_header = |(name, value): &RecordHeader| size_of::<RecordHeader>() + name.len() + length(value);
    let of_record = |record: &Record| {
        let headers: usize = record.headers.iter().map(of_header).sum();
        size_of::<Record>() + length(&record.key) + length(&record.value) + headers
    };
    records.iter().map(of_record).sum()
}

/// The batches of a fetch that are not decoded yet, without markers and those of aborted transactions.
#[derive(Debug, Clone)]
pub(super) struct Unread {
    batches: VecDeque<(BatchHeader, Bytes)>,
    /// The offset after the fetch's last batch, or why the rest can't be read.
    end: Result<i64, BatchError>,
    pub high_watermark: i64,
}

/// Records that were decoded.
#[derive(Debug, Default)]
pub(super) struct Decoded {
    pub records: Vec<Record>,
    /// The leader epoch of the last one.
    pub leader_epoch: i32,
    pub memory_bytes: usize,
}

impl Unread {
    /// The batches of a fetch at the offset `from`.
    pub fn new(bytes: &Bytes, from: i64, aborted: Vec<AbortedTransaction>, high_watermark: i64) -> Self {
        let mut unread = Unread { batches: VecDeque::new(), end: Ok(from), high_watermark };
        let mut aborted = Aborted::new(aborted);
        for found in batches(bytes) {
            match found {
                Ok((header, range)) => {
                    unread.end = Ok(header.next_offset().0);
                    let batch = bytes.slice(range);
                    if !header.is_control() && !aborted.has(&header) {
                        unread.batches.push_back((header, batch));
                    } else if TxnMarker::read(&header, &batch).is_some() {
                        aborted.end(&header);
                    }
                }
                // The broker truncates a response at its size limit, perhaps within a batch.
                Err(BatchError::CutShort) => {}
                Err(error) => unread.end = Err(error),
            }
        }
        unread
    }

    /// Decodes the records from `next` on, batch by batch until they take `bytes_max` of memory, and moves `next` past them.
    /// True if batches are left.
    pub fn decode(
        &mut self,
        next: &mut i64,
        bytes_max: usize,
        into: &mut Decoded,
    ) -> Result<bool, BatchError> {
        while let Some((header, batch)) = self.batches.pop_front_if(|_| into.memory_bytes < bytes_max) {
            let records = decode_records(&batch)?;
            into.memory_bytes += memory_bytes(&records);
            into.leader_epoch = header.partition_leader_epoch.0;
            into.records.extend(records.into_iter().filter(|record| record.offset.0 >= *next));
            *next = header.next_offset().0.max(*next);
        }
        if self.batches.is_empty() {
            *next = self.end.clone()?.max(*next);
        }
        Ok(!self.batches.is_empty())
    }
}
