//! Decides which messages are recorded under load. Recording a message adds about a quarter to the
//! server's work for it.

use tabmq_base::time::{Duration, Instant};

/// A burst of this many messages is recorded, and after that one every `EVERY_MS`.
const BURST: u64 = 2000;
const EVERY_MS: u64 = 2;
/// After a publish was skipped, messages whose publish is not recorded are skipped for this long,
/// because only a part of their history could be recorded.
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
    /// For each of the two budgets, the time at which it is completely refilled.
    refilled_at: [u64; 2],
    /// When a message was last left out.
    pub skipped_at: Option<Instant>,
    publish_skipped_at: Option<Instant>,
}

impl Sampler {
    pub(crate) fn admits(&mut self, now: Instant, trigger: Trigger) -> bool {
        let is_busy =
            trigger == Trigger::Seen && self.publish_skipped_at.is_some_and(|at| now < at + CALM);
        let refilled_at = &mut self.refilled_at[usize::from(trigger == Trigger::Failed)];
        if !is_busy && *refilled_at < now.0 + BURST * EVERY_MS {
            *refilled_at = now.0.max(*refilled_at) + EVERY_MS;
            return true;
        }
        self.skipped_at = Some(now);
        if trigger == Trigger::Published {
            self.publish_skipped_at = Some(now);
        }
        false
    }
}
