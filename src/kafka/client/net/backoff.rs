//! The pauses between the attempts of something that keeps failing (KIP-144, KIP-580). Each pause
//! is a share of all pauses before it. So pauses grow exponentially, and a recovery is noticed late
//! by at most that share of the outage.

use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant};

/// The shortest pause before a failed request or connection is tried again.
pub const RETRY: Duration = Duration::from_millis(50);

/// How quickly pauses grow.
#[derive(Debug, Clone, Copy)]
pub struct BackoffPolicy {
    /// A pause is the sum of the earlier ones, divided by this.
    divisor: u32,
    /// The longest pause, without jitter.
    max: Duration,
    /// A failure that comes this long after the last pause begins a new series.
    gap: Duration,
}

impl BackoffPolicy {
    /// For connections to one address.
    pub(crate) const CONNECT: Self = Self {
        divisor: 2,
        max: Duration::from_secs(1),
        gap: Duration::from_secs(10),
    };
    /// For requests that have failed with a retriable error.
    pub const REQUEST: Self = Self {
        divisor: 8,
        max: Duration::from_secs(1),
        gap: Duration::from_secs(2),
    };
    /// For the search for leaders and coordinators. An election takes a second or two, and each
    /// pause adds to the failover.
    pub const LOOKUP: Self = Self {
        divisor: 25,
        max: Duration::from_millis(500),
        gap: Duration::from_millis(600),
    };
}

/// A series of failures.
#[derive(Debug, Clone, Copy, Default)]
pub struct Backoff {
    /// The sum of the pauses; `None` before the first failure.
    waited: Option<Duration>,
    until: Instant,
}

impl Backoff {
    /// Records a failure, and returns the end of its pause. The first failure has none, and
    /// failures during a pause do not count. Clients with different values of `salt` get pauses
    /// that differ by up to 20 % each way.
    pub(crate) fn failed(&mut self, now: Instant, policy: BackoffPolicy, salt: u64) -> Instant {
        // All connections to a broker may fail in the same instant.
        if now < self.until || (now == self.until && self.waited == Some(Duration::ZERO)) {
            return self.until;
        }

        let waited = self.waited.filter(|_| now.since(self.until) < policy.gap);
        let pause = waited.map_or(Duration::ZERO, |waited| {
            (waited / policy.divisor).clamp(RETRY, policy.max)
        });
        let percent = if pause > RETRY {
            80 + Rng::new(salt ^ now.0).below(41) as u32
        } else {
            100
        };

        self.waited = Some(waited.unwrap_or_default() + pause);
        self.until = now + pause * percent / 100;
        self.until
    }

    /// Like `failed`, but each pause is at least `RETRY`.
    pub fn retry_at(&mut self, now: Instant, policy: BackoffPolicy, salt: u64) -> Instant {
        self.failed(now, policy, salt).max(now + RETRY)
    }

    /// The end of the last pause.
    pub(crate) fn until(&self) -> Instant {
        self.until
    }
}
