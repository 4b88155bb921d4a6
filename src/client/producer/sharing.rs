//! A producer that serves several independent users, so that they need only one producer id and one set of connections.
//! Their records go into the same batches, but one user's invalid record must not fail another user's call.

use tabmq_protocol::ErrorCode;
use tabmq_protocol::records::{BatchBuilder, BatchOptions, Record, decode_records};

use super::super::CallId;
use super::{Batch, Place, Producer};

/// The errors with which a broker refuses a whole batch for its size, or for one of its records.
const CONTENT_ERRORS: [ErrorCode; 4] = [
    ErrorCode::MessageTooLarge,
    ErrorCode::RecordListTooLarge,
    ErrorCode::InvalidRecord,
    ErrorCode::InvalidTimestamp,
];

impl Producer {
    /// Prepares this producer for one more independent user. An idle producer forgets its metadata, so that the new user
    /// sees the topics as they are now. From now on, a refused batch fails only the calls that would be refused alone.
    pub fn add_user(&mut self) {
        self.shared = true;
        if self.sends.is_empty() && self.counts.is_empty() {
            self.net.forget_cluster();
        }
    }

    /// Replaces a partition's refused batch with two that have half of its calls each. `None` if the batch must fail.
    pub(super) fn split_refused(&mut self, place: &Place, error: ErrorCode) -> Option<()> {
        if !self.shared || !CONTENT_ERRORS.contains(&error) {
            return None;
        }
        let queue = self.queues.get_mut(place)?;
        let batch =
            queue.batches.front().filter(|it| it.attempts > 0 && !it.unknown && it.parts.len() > 1)?;
        let records = decode_records(&batch.builder.build_uncompressed()).ok()?;
        let (early, late) = batch.parts.split_at(batch.parts.len() / 2);
        let (early_records, late_records) = records.split_at_checked(late.first()?.1 as usize)?;
        let (first, second) = (part_of(batch, early, early_records), part_of(batch, late, late_records));
        // The broker has not used the batch's sequence number.
        if let Some((.., sequence)) = batch.producer {
            queue.next_sequence = sequence;
        }
        let empty = BatchBuilder::new(BatchOptions::default()).size_in_bytes();
        self.buffered += first.builder.size_in_bytes() + second.builder.size_in_bytes();
        self.buffered = self.buffered.saturating_sub(batch.builder.size_in_bytes() + empty);
        queue.batches.pop_front();
        queue.batches.push_front(second);
        queue.batches.push_front(first);
        Some(())
    }
}

/// An unsent batch with some of the calls of `whole`, and their records.
fn part_of(whole: &Batch, parts: &[(CallId, i64)], records: &[Record]) -> Batch {
    let mut builder =
        BatchBuilder::new(BatchOptions { compression: whole.compression, ..BatchOptions::default() });
    for record in records {
        builder.push(record.timestamp, record.key.as_deref(), record.value.as_deref(), &record.headers);
    }
    let base = parts.first().map_or(0, |(_, position)| *position);
    Batch {
        builder,
        parts: parts.iter().map(|(call, position)| (*call, position - base)).collect(),
        producer: None,
        attempts: 0,
        refused: false,
        last_error: None,
        storage_fault: None,
        ..*whole
    }
}
