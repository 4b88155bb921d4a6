//! Transaction markers (KIP-98): the control batch that ends a producer's transaction in one
//! partition. The key has a version (i16, 0) and the outcome (i16: 0 abort, 1 commit); the value
//! has a version (i16, 0) and the coordinator epoch (i32).

use bytes::Bytes;

use tabmq_base::types::{ProducerEpoch, ProducerId};

use super::batch::BatchHeader;
use super::records::{BatchBuilder, BatchOptions, first_record};

const ABORT: i16 = 0;
const COMMIT: i16 = 1;
/// A batch without a sequence number.
const NO_SEQUENCE: i32 = -1;

/// The producer of the markers that tabmq's brokers serve in place of lost records: see
/// `log/losses.rs`.
pub const FILLER_PRODUCER: ProducerId = ProducerId(i64::MAX);

/// True for the marker at the last offset of a hole.
pub fn is_filler(header: &BatchHeader) -> bool {
    header.is_control() && header.producer_id == Some(FILLER_PRODUCER)
}

/// How a transaction ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TxnMarker {
    /// True for a commit, false for an abort.
    pub commit: bool,
    /// The leader epoch in which the transaction coordinator decided it.
    pub coordinator_epoch: i32,
}

impl TxnMarker {
    /// The control batch with this marker.
    pub fn batch(self, timestamp: i64, id: ProducerId, epoch: ProducerEpoch) -> Bytes {
        let outcome = if self.commit { COMMIT } else { ABORT };
        let key = [[0, 0], outcome.to_be_bytes()].concat();
        let value = [&[0, 0], &self.coordinator_epoch.to_be_bytes()[..]].concat();
        let mut batch = BatchBuilder::new(BatchOptions {
            producer: Some((id, epoch, NO_SEQUENCE)),
            transactional: true,
            control: true,
            ..BatchOptions::default()
        });
        batch.push(timestamp, Some(&key), Some(&value), &[]);
        batch.build()
    }

    /// The marker in a batch; `None` if it has none. Does not verify the checksum.
    pub fn read(header: &BatchHeader, batch: &[u8]) -> Option<TxnMarker> {
        if !header.is_control() || !header.is_transactional() {
            return None;
        }
        let (Some([_, _, outcome @ ..]), Some([_, _, epoch @ ..])) = first_record(header, batch)?
        else {
            return None;
        };
        let commit = match i16::from_be_bytes(outcome.try_into().ok()?) {
            ABORT => false,
            COMMIT => true,
            _ => return None,
        };
        // Later versions may have more fields.
        Some(TxnMarker {
            commit,
            coordinator_epoch: i32::from_be_bytes(*epoch.first_chunk()?),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::validate_stored;
    use crate::codec::{Codec, Message};
    use crate::messages::EndTxnMarker;
    use crate::records::decode_records;

    #[test]
    fn a_marker_is_read_as_it_was_written_and_has_kafkas_schema() {
        for commit in [false, true] {
            let marker = TxnMarker {
                commit,
                coordinator_epoch: 7,
            };
            let batch = marker.batch(1000, ProducerId(5), ProducerEpoch(2));
            let header = validate_stored(&batch).unwrap();
            assert_eq!(
                (header.producer_id, header.base_sequence),
                (Some(ProducerId(5)), -1)
            );
            assert_eq!(TxnMarker::read(&header, &batch), Some(marker));
            let record = decode_records(&batch).unwrap().remove(0);
            assert_eq!(
                record.key.as_deref(),
                Some(&[0, 0, 0, u8::from(commit)][..])
            );
            let mut value = EndTxnMarker::default();
            Codec::read(
                record.value.unwrap().slice(2..),
                &mut value,
                0,
                EndTxnMarker::FLEXIBLE,
            )
            .unwrap();
            assert_eq!(value.coordinator_epoch, 7);
        }
    }
}
