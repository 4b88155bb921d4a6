//! What the log keeps in memory about each batch: enough to rebuild every index without reading the
//! records.

use bytes::Bytes;

use tabmq_base::types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use tabmq_protocol::marker::TxnMarker;

/// What a batch means for its producer's transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TxnRole {
    /// Nothing.
    None,
    /// Its records belong to the transaction.
    Records,
    /// It ends the transaction.
    Marker(TxnMarker),
}

/// The fields of a batch that an idempotent producer sets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ProducerFacts {
    /// The producer.
    pub id: ProducerId,
    /// Its epoch.
    pub epoch: ProducerEpoch,
    /// The sequence number of the first record; `None` in batches that a coordinator writes.
    pub first_sequence: Option<i32>,
    /// What it means for the producer's transaction.
    pub txn: TxnRole,
}

/// A batch's header, as far as the log's indexes need it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BatchFacts {
    /// The first offset.
    pub base: Offset,
    /// The offset after the last one.
    pub next: Offset,
    /// Header and records, in bytes.
    pub size: usize,
    /// The leader epoch in which it was appended; `None` before a leader has set it.
    pub epoch: Option<LeaderEpoch>,
    /// The largest timestamp of its records, ms since the Unix epoch.
    pub max_timestamp: i64,
    /// The producer's fields; `None` if the producer is not idempotent.
    pub producer: Option<ProducerFacts>,
}

impl BatchFacts {
    /// The last offset.
    pub(crate) fn last(&self) -> Offset {
        self.next.plus(-1)
    }

    /// Last offset minus first offset.
    pub(crate) fn offset_delta(&self) -> i32 {
        (self.next.0 - self.base.0 - 1) as i32
    }
}

/// A batch and its facts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Batch {
    pub facts: BatchFacts,
    pub bytes: Bytes,
}
