//! The records of a fetch that a consumer with `read_committed` gets.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::Bytes;

use tabmq_base::types::Offset;
use tabmq_protocol::Aborted;
use tabmq_protocol::batch::{BatchError, BatchHeader, batches};
use tabmq_protocol::marker::{TxnMarker, is_filler};
use tabmq_protocol::records::{Record, decode_records};

/// Offsets that correspond in a partition and its copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    /// In the source.
    pub source: Offset,
    /// In the copy.
    pub target: Offset,
}

/// The batches of one fetch, without markers and aborted transactions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    /// The offsets that the fetch covers. The first and the last batch may have records outside of
    /// them.
    pub offsets: Range<Offset>,
    /// The first of these offsets whose record the broker has lost to damage.
    pub lost: Option<Offset>,
    pub(super) batches: VecDeque<(BatchHeader, Bytes)>,
}

impl Committed {
    /// `bytes` and `aborted` are from the response to a fetch at the start of `wanted`.
    pub fn new(
        bytes: &Bytes,
        wanted: Range<Offset>,
        mut aborted: Aborted,
    ) -> Result<Self, BatchError> {
        let mut kept = VecDeque::new();
        let mut next = wanted.start;
        let mut lost = None;
        for parsed in batches(bytes) {
            let (header, range) = match parsed {
                // A broker truncates a response at its size limit.
                Err(BatchError::CutShort) => break,
                parsed => parsed?,
            };
            if is_filler(&header) && next < wanted.end {
                lost.get_or_insert(next);
            }
            next = next.max(header.next_offset().min(wanted.end));
            if header.base_offset >= wanted.end {
                break;
            }
            let batch = bytes.slice(range);
            if TxnMarker::read(&header, &batch).is_some() {
                aborted.end(&header);
            } else if !header.is_control() && !aborted.has(&header) && header.record_count > 0 {
                kept.push_back((header, batch));
            }
        }
        Ok(Self {
            offsets: wanted.start..next,
            lost,
            batches: kept,
        })
    }

    /// Decodes one of its batches.
    pub(super) fn records_of(&self, batch: &Bytes) -> Result<Vec<Record>, BatchError> {
        let mut records = decode_records(batch)?;
        records.retain(|record| self.offsets.contains(&record.offset));
        Ok(records)
    }
}
