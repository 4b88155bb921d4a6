//! How long a request may take. A part of a client may give a request less than
//! `request.timeout.ms`, to get past a broker that hangs. On a slow link or with a slow broker such
//! a request gets more, up to `request.timeout.ms`.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_protocol::ApiKey;

/// The request timeout, and the measurements by which shorter timeouts are extended.
#[derive(Debug, Clone)]
pub(super) struct Timeouts {
    /// `request.timeout.ms`.
    pub request: Duration,
    /// The duration of the last request that a broker answers without waiting for anything.
    pub round_trip: Duration,
    /// How often requests of an API have timed out since one was answered within its own timeout.
    doublings: SortedMap<ApiKey, u32>,
}

impl Timeouts {
    pub(crate) fn new(request: Duration) -> Self {
        Self {
            request,
            round_trip: Duration::ZERO,
            doublings: SortedMap::new(),
        }
    }

    /// The time for a request whose own timeout is `timeout`.
    pub(crate) fn allowed(&self, api: ApiKey, timeout: Duration) -> Duration {
        let doubled = timeout * (1 << self.doublings.get(&api).copied().unwrap_or(0));
        (doubled + 2 * self.round_trip)
            .min(self.request)
            .max(timeout)
    }

    pub(crate) fn timed_out(&mut self, api: ApiKey) {
        let doublings = self.doublings.entry(api).or_default();
        *doublings = (*doublings + 1).min(16);
    }

    pub(crate) fn answered(&mut self, api: ApiKey, timeout: Duration, took: Duration) {
        if took <= timeout {
            self.doublings.remove(&api);
        }
        if matches!(api, ApiKey::ApiVersions | ApiKey::Metadata) {
            self.round_trip = took;
        }
    }
}
