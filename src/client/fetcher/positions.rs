//! Where each partition is read, with the records that were fetched and wait for the host.

use std::collections::VecDeque;

use crate::sorted::SortedMap;
use crate::time::Instant;
use crate::types::{TopicPartition, Uuid};

use super::FetchedBatch;

/// All partitions that are read.
pub(super) type Positions = SortedMap<TopicPartition, Position>;

/// The position in a partition.
#[derive(Debug, Clone, Default)]
pub(super) struct Position {
    /// The next offset to fetch; `None` until it is known.
    pub fetch_at: Option<i64>,
    /// A seek to `LATEST` or `EARLIEST` whose offset is not known yet.
    pub sought: Option<i64>,
    /// Batches that wait for the host.
    pub buffer: VecDeque<FetchedBatch>,
    /// When to fetch again after an error.
    pub not_before: Option<Instant>,
    /// The topic's id; nil until it is known.
    pub topic_id: Uuid,
    /// A number that changes when the position moves other than by reading. Responses to requests with an older number
    /// are dropped.
    pub version: u64,
}

impl Position {
    /// Moves to an offset, or to `LATEST` or `EARLIEST`.
    pub fn seek(&mut self, offset: i64, version: u64) {
        self.buffer.clear();
        self.version = version;
        self.fetch_at = (offset >= 0).then_some(offset);
        self.sought = (offset < 0).then_some(offset);
    }
}
