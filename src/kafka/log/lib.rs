//! The partition log: an append-only sequence of record batches, divided into segments (Kafka's
//! `UnifiedLog`). It backs partitions, internal topics and the Raft log.
//!
//! The log does no I/O itself. It describes storage operations, and its owner submits them and
//! passes the results back.
//!
//! - `partition_log`: appends and reads. Start here.
//! - `io`: the operations, and the rules that a storage must keep.
//! - `segment`, `seal`: the stored formats.
//! - `epoch_cache`, `producer_state`, `transactions`: the state that is derived from the batches.
//! - `recovery`, `truncation`, `retention`, `cleaner`: opening a log, cutting its end, deleting its
//!   beginning, and compacting it.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod batch_facts;
mod checkpoint;
mod cleaner;
mod codec;
mod config;
mod damage;
mod damaged_chunk;
mod epoch_cache;
mod error;
mod holes;
pub mod io;
mod io_queue;
mod losses;
mod open_transactions;
mod partition_log;
mod producer_state;
mod reading;
mod recovery;
mod retention;
mod seal;
mod segment;
mod tail;
mod timestamps;
mod transactions;
mod truncation;

pub use cleaner::{Cleaned, CleaningProgress, CompactionRules, DirtyRatio, Reclaiming};
pub use config::LogConfig;
pub use damaged_chunk::intact_batches;
pub use epoch_cache::{EpochCache, EpochEntry};
pub use error::AppendError;
pub use io_queue::{APPEND_BYTES_MAX, CHUNK_BYTES_MAX};
pub use open_transactions::AbortedTxn;
pub use partition_log::{AppendInfo, IoOutcome, NewRecords, PartitionLog, ReadOutcome};
pub use producer_state::{BatchMetadata, LastMarker, ProducerEntry, ProducerState};
pub use reading::Damaged;
pub use recovery::{CutReason, LogOpening, Opened, RecoveryReport};
pub use retention::{Expired, RetentionReason};
pub use seal::{stored_batches, unsealed};
pub use segment::{DecodedRow, Segment, SegmentFacts, TimeIndexEntry, decode_row, row_end};
pub use timestamps::{TimestampLookup, TimestampOffset};

/// A broker handles its other inputs after it has read or decompressed about this many bytes of
/// batches.
pub const STEP_BYTES: usize = 16 * 1024 * 1024;
