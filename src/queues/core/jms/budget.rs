//! How much work the selectors of topics may do for one sender before the other connections get
//! their turn.

use tabmq_base::time::{Duration, Instant};

/// The steps that one sender may use at one instant. The message that exceeds them is still routed.
const STEPS_MAX: u64 = 1 << 18;

/// What a connection's messages have cost.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct SelectorBudget {
    at: Instant,
    steps: u64,
}

impl SelectorBudget {
    /// Adds a difference of `Queues::filter_steps`.
    pub(crate) fn charge(&mut self, now: Instant, steps: u64) {
        *self = Self {
            at: now,
            steps: steps + if now == self.at { self.steps } else { 0 },
        };
    }

    /// True if the connection is not to be read before `renewed_at`.
    pub(crate) fn is_spent(&self, now: Instant) -> bool {
        self.steps >= STEPS_MAX && now == self.at
    }

    /// When a spent budget is renewed.
    pub(crate) fn renewed_at(&self) -> Instant {
        self.at + Duration::from_millis(1)
    }
}
