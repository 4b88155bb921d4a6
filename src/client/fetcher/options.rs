//! The configs of a consumer's fetches.

use tabmq_base::time::Duration;

/// How to fetch.
#[derive(Debug, Clone)]
pub struct FetchOptions {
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
