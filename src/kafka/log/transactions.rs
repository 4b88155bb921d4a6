//! Transactions in a log (KIP-98; Kafka's `ProducerStateManager` and `TransactionIndex`). A
//! transaction is *open* from its producer's first transactional batch to the marker that ends it.
//! Consumers with `read_committed` read up to the last stable offset, and skip the records of the
//! aborted transactions that the log lists for them.

use super::batch_facts::BatchFacts;
use super::open_transactions::{AbortedTxn, EndedTxn};
use super::partition_log::PartitionLog;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::types::Offset;

impl PartitionLog {
    /// The last stable offset: every transaction with records below it has ended, and the markers
    /// are below `high_watermark`.
    pub fn last_stable_offset(&self, high_watermark: Offset) -> Offset {
        let unstable = self.producers.first_unstable(high_watermark);
        match unstable.filter(|_| !mutated(Mutation::ReadOpenTransactions)) {
            // The first records of a transaction may have been deleted already.
            Some(first) => first.max(self.log_start).min(high_watermark),
            None => high_watermark,
        }
    }

    /// The aborted transactions with records between `from` and `to` (exclusive).
    pub fn aborted_between(&self, from: Offset, to: Offset) -> Vec<AbortedTxn> {
        // A marker is at or above `from` only in the segment that contains `from` and in later
        // ones.
        let first = self
            .segments
            .partition_point(|segment| segment.base <= from)
            .saturating_sub(1);

        let mut found = Vec::new();
        for aborted in self
            .segments
            .iter()
            .skip(first)
            .flat_map(|segment| &segment.aborted)
        {
            let first = if mutated(Mutation::LateAbortNotListed) {
                aborted.marker
            } else {
                aborted.first
            };
            if aborted.marker >= from && first < to {
                found.push(*aborted);
            }
            // No transaction that ends later can have begun below `stable`.
            if aborted.stable >= to {
                break;
            }
        }
        found
    }

    /// Tells the log how far it is committed, so that it can forget ended transactions.
    pub fn note_committed(&mut self, high_watermark: Offset) {
        self.producers.committed(high_watermark);
        self.tail.note_committed(high_watermark);
    }

    /// Adds a batch to the producer state, and to the segment's list if it aborts a transaction.
    pub(super) fn note_producer(&mut self, batch: &BatchFacts) {
        let Some(ended) = self.producers.note(batch).filter(|ended| !ended.committed) else {
            return;
        };
        let EndedTxn {
            producer_id,
            first,
            marker,
            ..
        } = ended;

        let stable = self.producers.first_open_txn().unwrap_or(marker.plus(1));
        self.active_mut().aborted.push(AbortedTxn {
            producer_id,
            first,
            marker,
            stable,
        });
    }
}
