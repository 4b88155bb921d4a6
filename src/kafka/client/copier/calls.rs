//! The calls of a copier, and their results.

use std::ops::Range;

use bytes::Bytes;

use tabmq_base::time::Duration;
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId, TopicName};
use tabmq_files::copy::Committed;

/// A call to a copier.
#[derive(Debug, Clone)]
pub enum CopierCall {
    /// Read batches of a partition from an offset on, as many as one fetch brings.
    Read {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// The first offset wanted; `None` for the log start offset. The first batch may begin
        /// below it.
        from: Option<Offset>,
        /// The most bytes to read, though at least one whole batch. `None` for an export's default.
        bytes_max: Option<i32>,
        /// How long the call may take; `None` for the copier's own limit.
        patience: Option<Duration>,
    },
    /// Append whole batches in order, with acks=all. A partition takes one append at a time.
    Append {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// The batches, concatenated.
        batches: Bytes,
    },
    /// End the transaction of the appends so far. Answered when the partition has the marker.
    End {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// True to commit, false to abort.
        commit: bool,
    },
    /// Close the connections.
    Close,
    /// Fetch committed records once. If the log start offset has passed the start of the range, the
    /// fetch begins there.
    ReadCommitted {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// A range that ends at or below the last stable offset.
        offsets: Range<Offset>,
    },
    /// Look up an offset. Unlike the admin, this does not request metadata each time.
    ListOffset {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: i32,
        /// Which offset.
        bound: Bound,
    },
    /// Wait until a partition may have committed records from its offset on, but not longer than a
    /// second.
    Poll {
        /// The topic.
        topic: TopicName,
        /// The offsets, by partition.
        offsets: Vec<Offset>,
    },
    /// Get the producer id, and fence older producers of the transactional id. This must precede
    /// the first append.
    Init(Writes),
    /// Commit the transaction of the appends so far, together with offsets of a group.
    Commit {
        /// The group.
        group: String,
        /// The topic.
        topic: TopicName,
        /// Partitions and their offsets.
        offsets: Vec<(i32, Offset)>,
    },
}

/// One of a partition's offsets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bound {
    /// The log start offset.
    LogStart,
    /// The last stable offset.
    LastStable,
    /// The high watermark.
    HighWatermark,
}

/// How a client with a transactional id appends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writes {
    /// In transactions with this timeout, or a shorter one if the coordinator demands it.
    InTransactions(Duration),
    /// Without transactions, with epoch 0 and with each batch's base offset as its sequence number.
    ///
    /// All clients of the transactional id get the same producer id, so to a leader they are one
    /// idempotent producer. It accepts a batch only directly after the preceding one, whichever
    /// client wrote that one. Fencing with a newer epoch would not be enough: a leader learns the
    /// epoch only from its first batch, and until then accepts a killed client's batches.
    ///
    /// An append is not retried, and ends at the first batch that gets another offset. Producers
    /// expire by their records' timestamps, so a leader may not recognize a duplicate of old
    /// records. The caller must look at the log first.
    AtBaseOffsets,
    /// Without transactions, in a new epoch. Once a leader has a batch of this epoch, it refuses
    /// the batches of all earlier clients.
    InOwnEpoch,
}

/// The result of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CopierReply {
    /// The batches of one fetch.
    Read(ReadBatches),
    /// All batches are acknowledged.
    Appended {
        /// True when every batch got the base offset it had.
        offsets_kept: bool,
    },
    /// The result of `End`, `Poll`, `Commit` and `Close`.
    Done,
    /// The result of `ReadCommitted`.
    Committed(Committed),
    /// The result of `ListOffset`.
    Offset(Offset),
    /// The result of `Init`, as the coordinator gave it.
    Producer(ProducerId, ProducerEpoch),
}

/// Batches as the leader stored them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadBatches {
    /// The batches. The last one may be incomplete; at least one is complete, unless there was none
    /// below the high watermark.
    pub bytes: Bytes,
    /// The offset at which the read began.
    pub from: Offset,
    /// The log start offset.
    pub log_start: Offset,
    /// The high watermark.
    pub high_watermark: Offset,
}
