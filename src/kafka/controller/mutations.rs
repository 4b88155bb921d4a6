//! The quota `controller_mutation_rate`: how many partitions a client may create and delete per
//! second (KIP-599).
//!
//! Each client has a token bucket. It fills at the rate of the quota, up to eleven seconds' worth,
//! and each created or deleted partition takes a token. A topic is created or deleted if the bucket
//! is not below zero, even if the topic has more partitions than there are tokens. While the bucket
//! is below zero, requests fail with THROTTLING_QUOTA_EXCEEDED. In versions without this error they
//! succeed, and the client is throttled until the bucket is at zero again.

use tabmq_base::time::{Duration, Instant};
use tabmq_protocol::ErrorCode;

use super::{Controller, ControllerRequestContext, QuotaEntity};

const MUTATIONS: &str = "controller_mutation_rate";

/// Capacity of a bucket, in seconds of its rate: Kafka's `controller.quota.window.num` times
/// `controller.quota.window.size.seconds`.
const FULL_SECONDS: f64 = 11.0;

/// With more clients than this, all start again with full buckets.
const BUCKETS_MAX: usize = 10_000;

/// The tokens of one client.
#[derive(Debug, Clone)]
pub(super) struct Bucket {
    tokens: f64,
    filled_at: Instant,
}

impl Bucket {
    fn fill(&mut self, now: Instant, rate: f64) {
        let earned = rate * now.since(self.filled_at).as_secs_f64();
        self.tokens = (self.tokens + earned).min(rate * FULL_SECONDS);
        self.filled_at = now;
    }

    /// Time until the bucket is at zero again. Rounded up, so that the client's next request
    /// succeeds.
    fn debt(&self, rate: f64) -> Duration {
        match self.tokens < 0.0 {
            true => Duration::from_millis((-self.tokens / rate * 1000.0) as u64 + 1),
            false => Duration::ZERO,
        }
    }
}

/// The quota that applies to one request.
#[derive(Debug, Default)]
pub(super) struct Allowance {
    now: Instant,
    /// The key of the bucket, and its rate in partitions per second. `None` if the client has no
    /// quota.
    bucket: Option<(QuotaEntity, f64)>,
    is_strict: bool,
    throttled: Duration,
}

impl Allowance {
    /// The throttle time for the response, in ms.
    pub(super) fn throttle_time_ms(&self) -> i32 {
        i32::try_from(self.throttled.as_millis()).unwrap_or(i32::MAX)
    }
}

impl Controller {
    /// The quota of the client that sent a request. `strict_since` is the API's first version with
    /// the error THROTTLING_QUOTA_EXCEEDED.
    pub(super) fn allowance(
        &self,
        asked: &ControllerRequestContext,
        strict_since: i16,
    ) -> Allowance {
        let client_id = asked.client_id.as_deref();
        let bucket =
            client_id.and_then(|client_id| self.image.quota_of(&asked.user, client_id, MUTATIONS));
        let is_strict = asked.version >= strict_since;
        Allowance {
            now: asked.now,
            bucket,
            is_strict,
            throttled: Duration::ZERO,
        }
    }

    /// Takes a token for each of `partitions` from the client's bucket.
    pub(super) fn spend(
        &mut self,
        allowance: &mut Allowance,
        partitions: usize,
    ) -> Result<(), ErrorCode> {
        let Some((entity, rate)) = &allowance.bucket else {
            return Ok(());
        };
        if self.mutations.len() > BUCKETS_MAX {
            self.mutations.clear();
        }

        let full = || Bucket {
            tokens: rate * FULL_SECONDS,
            filled_at: allowance.now,
        };
        let bucket = self.mutations.entry(entity.clone()).or_insert_with(full);
        bucket.fill(allowance.now, *rate);

        let is_refused = allowance.is_strict && bucket.tokens < 0.0;
        if !is_refused {
            bucket.tokens -= partitions as f64;
        }
        if is_refused || !allowance.is_strict {
            allowance.throttled = bucket.debt(*rate);
        }
        match is_refused {
            true => Err(ErrorCode::ThrottlingQuotaExceeded),
            false => Ok(()),
        }
    }
}
