//! `.txnindex`: the transactions whose abort markers are in a segment. Without this file, Kafka
//! gives their records to consumers with `read_committed`. An entry has a version (i16, 0), the
//! producer id, the offsets of the first record and of the marker, and the last stable offset after
//! the marker (each i64). (Kafka's `TransactionIndex`, `AbortedTxn`.)

use tabmq_protocol::batch::BatchHeader;
use tabmq_protocol::marker::TxnMarker;

/// Follows the transactions of a partition, batch by batch.
#[derive(Debug, Default)]
pub(super) struct TxnIndex {
    /// The producer id and first offset of each open transaction, oldest first.
    open: Vec<(i64, i64)>,
    /// The bytes of the current segment's `.txnindex` so far.
    pub entries: Vec<u8>,
}

impl TxnIndex {
    pub(crate) fn note(&mut self, header: &BatchHeader, batch: &[u8]) {
        let Some(producer) = header.producer_id.filter(|_| header.is_transactional()) else {
            return;
        };
        let offset = header.base_offset.0;
        match (
            self.open.iter().position(|(id, _)| *id == producer.0),
            TxnMarker::read(header, batch),
        ) {
            (None, _) if !header.is_control() => self.open.push((producer.0, offset)),
            (Some(at), Some(marker)) => {
                let (_, first) = self.open.remove(at);
                let stable = self.open.first().map_or(offset + 1, |(_, first)| *first);
                if !marker.commit {
                    self.entries.extend_from_slice(&[0, 0]);
                    for number in &[producer.0, first, offset, stable] {
                        self.entries.extend_from_slice(&number.to_be_bytes());
                    }
                }
            }
            _ => {}
        }
    }
}
