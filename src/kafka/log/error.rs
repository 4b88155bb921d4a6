//! The errors of appends. The handlers turn them into Kafka's error codes.

use tabmq_base::types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};
use tabmq_protocol::batch::BatchError;

/// Why an append was refused. Nothing of it was appended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AppendError {
    /// There was no batch at all. Remedy: send one (`INVALID_RECORD`).
    NoBatches,
    /// A batch fails its checksum or is malformed. Remedy: send it again (`CORRUPT_MESSAGE`).
    CorruptBatch(BatchError),
    /// A batch is larger than `max.message.bytes`. Remedy: smaller batches (`MESSAGE_TOO_LARGE`).
    RecordTooLarge {
        /// The batch's size in bytes.
        size: usize,
        /// The limit.
        max: usize,
    },
    /// All batches together are larger than a segment may be. Remedy: fewer batches
    /// (`RECORD_LIST_TOO_LARGE`).
    RecordListTooLarge {
        /// Their size in bytes.
        size: usize,
        /// `segment.bytes`.
        max: u64,
    },
    /// An idempotent producer's batch neither continues its sequence nor repeats one of its last
    /// five batches: a batch before it was lost (`OUT_OF_ORDER_SEQUENCE_NUMBER`). The producer must
    /// bump its epoch.
    OutOfOrderSequence {
        /// The producer.
        producer_id: ProducerId,
        /// The sequence that would have been accepted; `None` after a new epoch, which starts at 0.
        expected: Option<i32>,
        /// The sequence that came.
        got: i32,
    },
    /// A newer instance of the producer has written with a higher epoch (`INVALID_PRODUCER_EPOCH`).
    InvalidProducerEpoch {
        /// The producer.
        producer_id: ProducerId,
        /// Its current epoch.
        current: ProducerEpoch,
        /// The epoch that came.
        got: ProducerEpoch,
    },
    /// A producer with an open transaction has sent a batch outside of it (`INVALID_TXN_STATE`).
    NotInTransaction {
        /// The producer.
        producer_id: ProducerId,
    },
    /// A marker comes from a transaction coordinator that was replaced
    /// (`TRANSACTION_COORDINATOR_FENCED`).
    CoordinatorFenced {
        /// The coordinator epoch of the producer's last marker.
        current: i32,
        /// The one that came.
        got: i32,
    },
    /// Replicated batches do not continue the log. Remedy: fetch again from the log end offset.
    OffsetsNotContiguous {
        /// The log end offset at that point.
        expected: Offset,
        /// The batch's base offset.
        got: Offset,
    },
    /// A batch's leader epoch is below the log's latest. Remedy: the owner must not append in an
    /// epoch that is over.
    EpochWentBack {
        /// The log's latest epoch.
        latest: LeaderEpoch,
        /// The epoch that came.
        got: LeaderEpoch,
    },
    /// A write failed, and storage has not confirmed the truncation that follows. Remedy: try again
    /// later (`KAFKA_STORAGE_ERROR`).
    StorageFailed,
    /// A truncation waits for bytes from storage. Remedy: try again when `is_truncating` is false.
    Truncating,
    /// The log was deleted.
    Deleted,
}
