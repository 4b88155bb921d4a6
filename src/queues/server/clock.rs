//! Advances the queues' clock for a test, from one due time to the next.

use tabmq_base::time::Duration;
use tabmq_queues::{Commit, Queues};

/// The most steps in one turn.
const STEPS_MAX: u32 = 100;

/// How far a test has asked to move the queues' clock, and the progress towards that.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clock {
    /// How far the queues' clock should be ahead of their clients'.
    pub target: Duration,
    /// The last target at which all that was due had happened, and was committed.
    pub reached: Duration,
    /// A target at which everything due has happened, and the commit that will store the results.
    committing: Option<(Duration, Commit)>,
    steps: u32,
    /// True if only `STEPS_MAX` has stopped the clock. Otherwise it waits for a commit, a read or a
    /// timer of the queues.
    pub is_interrupted: bool,
}

impl Clock {
    /// True until it has reached its target.
    pub(crate) fn is_moving(&self) -> bool {
        self.reached < self.target
    }

    /// Takes a step. False if the next must wait for another turn.
    pub(crate) fn step(&mut self, queues: &mut Queues) -> bool {
        if let Some((target, _)) = self
            .committing
            .take_if(|(_, commit)| commit.is_stored(queues))
        {
            self.reached = target;
        }

        let is_at_target = queues.ahead() >= self.target;
        let may_step = self.is_moving() && self.committing.is_none() && self.steps < STEPS_MAX;
        if !(may_step && queues.step_towards(self.target)) {
            self.is_interrupted = std::mem::take(&mut self.steps) == STEPS_MAX;
            return false;
        }

        self.committing = is_at_target.then(|| (self.target, Commit::latest(queues)));
        self.steps += 1;
        true
    }
}
