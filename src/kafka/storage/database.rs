//! What the write-ahead log needs of a database: atomic commits, and reads. A database treats
//! bundles and the entries of the write-ahead log like any other chunks.

use bytes::Bytes;

use super::change::Change;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError};

/// The writes of one transaction.
#[derive(Debug, Clone, Default)]
pub struct Commit {
    /// Changes of logs, in order.
    pub changes: Vec<Change>,
    /// Small values by key, in order.
    pub meta: Vec<(String, Bytes)>,
    /// True to wait until the transaction is on the disk.
    pub flush: bool,
}

/// A read of a log's chunks. It begins with the chunk that has the greatest base at or below
/// `from`, or else with the first. It brings at least one chunk at or above `from`, and at least
/// `bytes_max` bytes of those, if the log has them.
#[derive(Debug, Clone, Copy)]
pub struct Read {
    /// The log.
    pub log: LogId,
    /// The offset wanted.
    pub from: Offset,
    /// The bytes wanted.
    pub bytes_max: usize,
}

/// A transactional store of rows, such as IndexedDB, under the write-ahead log.
#[expect(async_fn_in_trait, reason = "hosts have one thread")]
pub trait Database {
    /// Writes all or nothing. After an error it is not certain which.
    async fn commit(&self, commit: &Commit) -> Result<(), IoError>;

    /// The chunks of each read.
    async fn read(&self, reads: &[Read]) -> Result<Vec<Vec<Chunk>>, IoError>;
}
