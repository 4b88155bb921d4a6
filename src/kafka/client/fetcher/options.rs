//! The configs of a consumer's fetches, and of the batches for its host.

use tabmq_base::time::Duration;

/// How to fetch.
#[derive(Debug, Clone)]
pub(crate) struct FetchOptions {
    /// `fetch.min.bytes`.
    pub min_bytes: i32,
    /// `fetch.max.bytes`.
    pub max_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub partition_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub wait: Duration,
    /// `isolation.level`: true for `read_committed`.
    pub read_committed: bool,
    /// `request.timeout.ms`.
    pub request_timeout: Duration,
}

impl FetchOptions {
    /// `isolation.level` as a number of the protocol.
    pub(super) fn isolation_level(&self) -> i8 {
        i8::from(self.read_committed)
    }
}

/// How the host takes batches.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Demand {
    /// `max.poll.records`.
    pub records_max: usize,
    /// How many batches it works on at a time. They share their memory.
    pub concurrency: usize,
    /// True if the size of a batch follows what the host has finished of the last one.
    pub is_paced: bool,
}
