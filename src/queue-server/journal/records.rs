//! The records of the journal: those of the queues, and the fence that each server writes first.
//!
//! ```text
//! key of a fence     0xff, "fence"
//! value of a fence   u8 version (0), i64 producer id, i16 producer epoch; big-endian
//! ```

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::types::{ProducerEpoch, ProducerId};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::records::decode_records;
use tabmq_queues::Record;

use super::end::End;
use crate::JOURNAL_TOPIC;
use crate::partition::{Failure, Fetched, fetched};
use crate::retry::Answer;

/// The key of all fences.
pub const FENCE_KEY: &[u8] = b"\xfffence";
/// After this many damaged responses in a row, about 10 s, no other replica will take over.
const DAMAGED_MAX: u32 = 60;

/// An idempotent producer.
pub type Producer = (ProducerId, ProducerEpoch);

/// The value of the fence of the server that has begun as this producer.
pub fn fence_value((id, epoch): Producer) -> Bytes {
    [&[0][..], &id.0.to_be_bytes(), &epoch.0.to_be_bytes()].concat().into()
}

/// What a Fetch of the journal has brought.
#[derive(Debug, Clone)]
pub enum Page {
    /// Records.
    Records {
        /// Each with its offset, fences too.
        records: Vec<(i64, Record)>,
        /// The offsets that were read. There may be none.
        offsets: Range<i64>,
        /// The end of the committed records.
        high_watermark: i64,
    },
    /// The offset is not in the log.
    OutOfRange,
    /// The Fetch is to be repeated.
    Failed,
}

/// Reads responses, and ends the server if the journal stays damaged.
#[derive(Debug, Clone, Default)]
pub struct Pages {
    damaged: u32,
}

impl Pages {
    /// The records from the start of `wanted` on, which is the offset of the Fetch.
    pub fn read(&mut self, answer: Answer, wanted: Range<i64>) -> Result<Page, End> {
        match fetched(answer, wanted.start).and_then(|fetched| decode(&fetched, &wanted)) {
            Ok(page) => {
                self.damaged = 0;
                Ok(page)
            }
            Err(Failure::Code(ErrorCode::OffsetOutOfRange)) => Ok(Page::OutOfRange),
            Err(Failure::Code(ErrorCode::CorruptMessage)) if self.damaged >= DAMAGED_MAX => Err(End::Failed(
                format!("The topic {JOURNAL_TOPIC} is damaged after offset {}.", wanted.start),
            )),
            Err(failure) => {
                self.damaged += u32::from(failure == Failure::Code(ErrorCode::CorruptMessage));
                End::unless_retriable(&failure, "read").map(|()| Page::Failed)
            }
        }
    }
}

fn decode(fetched: &Fetched, wanted: &Range<i64>) -> Result<Page, Failure> {
    let mut records = Vec::new();
    for (_, batch) in &fetched.batches {
        let decoded = decode_records(batch).map_err(|_| Failure::Code(ErrorCode::CorruptMessage))?;
        let decoded = decoded.into_iter().filter(|one| wanted.contains(&one.offset.0));
        records.extend(
            decoded.filter_map(|one| Some((one.offset.0, Record { key: one.key?, value: one.value }))),
        );
    }
    let offsets = wanted.start..fetched.next.min(wanted.end);
    Ok(Page::Records { records, offsets, high_watermark: fetched.high_watermark })
}
