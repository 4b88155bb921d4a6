//! Prepares a stored batch for a producer. Leaders refuse some stored batches: those that
//! compaction has changed, and those with LogAppendTime. Their records are put into a new batch
//! with the same codec. Every other batch is sent as it is.

use bytes::Bytes;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::Offset;
use tabmq_protocol::batch::{BatchError, BatchHeader, batches};
use tabmq_protocol::records::{BatchBuilder, BatchOptions, decode_records};

/// A new batch with the records of a stored one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rewritten {
    /// The batch.
    pub bytes: Bytes,
    /// True if every record gets its old offset when the first one does.
    pub offsets_kept: bool,
}

/// The batches of a log without those that begin at these offsets.
pub fn without(log: &Bytes, left_out: &SortedSet<Offset>) -> Bytes {
    if left_out.is_empty() {
        return log.clone();
    }
    let kept = batches(log)
        .flatten()
        .filter(|(header, _)| !left_out.contains(&header.base_offset));
    let kept: Vec<&[u8]> = kept.filter_map(|(_, at)| log.get(at)).collect();
    kept.concat().into()
}

/// True if a leader accepts the batch unchanged.
pub fn is_producible(header: &BatchHeader) -> bool {
    header.last_offset_delta == header.record_count - 1
        && header.delete_horizon().is_none()
        && !header.is_log_append_time()
}

/// Makes a new batch from one that is not producible, with the same records and timestamps. `None`
/// if it has no records.
pub fn rewrite(batch: &Bytes) -> Result<Option<Rewritten>, BatchError> {
    let header = BatchHeader::parse(batch)?;
    let records = decode_records(batch)?;
    let compression = header.compression().unwrap_or_default();
    let mut builder = BatchBuilder::new(BatchOptions {
        compression,
        ..BatchOptions::default()
    });
    let mut next: Option<Offset> = None;
    let mut offsets_kept = true;
    for (index, record) in records.iter().enumerate() {
        if next.is_some_and(|next| record.offset < next) {
            return Err(BatchError::Records(
                "the offsets of the records do not ascend",
            ));
        }
        next = Some(record.offset.plus(1));
        offsets_kept &= record.offset == header.base_offset.plus(index as i64);
        builder.push(
            record.timestamp,
            record.key.as_deref(),
            record.value.as_deref(),
            &record.headers,
        );
    }
    Ok((!builder.is_empty()).then(|| Rewritten {
        bytes: builder.build(),
        offsets_kept,
    }))
}
