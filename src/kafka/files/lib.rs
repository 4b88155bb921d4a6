//! Writes and reads the files of a topic in Kafka's own layout, as in a directory of `log.dirs`.
//! This module does not use a file system: it takes and returns bytes with their paths.
//!
//! ```text
//! orders-0/00000000000000000000.log        record batches of magic 2, exactly as stored (`protocol::batch`)
//! orders-0/00000000000000000000.index      8 bytes an entry: offset minus the file's (i32), position in the .log (i32)
//! orders-0/00000000000000000000.timeindex  12 bytes an entry: timestamp (i64, ms), offset minus the file's (i32)
//! orders-0/00000000000000000000.txnindex   34 bytes for each aborted transaction, if there is any (`txn_index`)
//! orders-0/00000000000000001234.log        the next segment, named by its first offset
//! orders-0/leader-epoch-checkpoint         text: "0", the number of lines that follow, then "epoch startOffset" each
//! ```
//!
//! An index entry has the position of a batch and its last offset. A time index entry has the last
//! offset of a batch, and the largest timestamp up to and including this batch. (Kafka's
//! `LogSegment.append`, `OffsetIndex`, `TimeIndex`, `LeaderEpochCheckpointFile`.)

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod checkpoint;
pub mod copy;
mod extent;
mod fault;
mod index;
pub mod journal;
mod log_file;
mod path;
mod positions;
mod producible;
mod reader;
mod renumbering;
mod txn_index;
mod writer;

pub use extent::{Extent, MissingSegment};
pub use fault::{Fault, FileError};
pub use log_file::{ImportStep, LogFile, import_steps, part_ends};
pub use path::{FileKind, FilePath};
pub use positions::QueuePosition;
pub use producible::{Rewritten, is_producible, rewrite, without};
pub use reader::{PartitionFacts, TopicFacts, TopicReader, log_end};
pub use renumbering::Renumbering;
pub use writer::{PartitionWriter, Piece};

/// The smallest distance between two index entries, in bytes of the log: the default of Kafka's
/// `index.interval.bytes`.
pub(crate) const INDEX_INTERVAL_BYTES: u64 = 4096;
