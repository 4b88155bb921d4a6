//! Which messages are recorded under load. Recording one costs about a quarter of what the server
//! does for it otherwise.

use tabmq_base::time::{Duration, Instant};

/// So many messages are recorded at once, and after them one in each `EVERY_MS`.
const BURST: u64 = 2000;
const EVERY_MS: u64 = 2;
/// After a publish was left out, older messages are left out for this long, since they could have
/// only a part of their history.
const CALM: Duration = Duration::from_secs(1);

/// Why a message might be recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trigger {
    Published,
    /// It is unroutable, or dies. These have a budget of their own, so that a flood does not hide
    /// them.
    Failed,
    /// It is delivered or settled, and its publish is not recorded.
    Seen,
}

/// A rate limiter that decides which messages are recorded.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sampler {
    /// For each budget, the time at which it is whole again.
    whole_at: [u64; 2],
    /// When a message was last left out.
    pub skipped_at: Option<Instant>,
    publish_skipped_at: Option<Instant>,
}

impl Sampler {
    pub fn admits(&mut self, now: Instant, trigger: Trigger) -> bool {
        let is_busy =
            trigger == Trigger::Seen && self.publish_skipped_at.is_some_and(|at| now < at + CALM);
        let whole_at = &mut self.whole_at[usize::from(trigger == Trigger::Failed)];
        if !is_busy && *whole_at < now.0 + BURST * EVERY_MS {
            *whole_at = now.0.max(*whole_at) + EVERY_MS;
            return true;
        }
        self.skipped_at = Some(now);
        if trigger == Trigger::Published {
            self.publish_skipped_at = Some(now);
        }
        false
    }
}
