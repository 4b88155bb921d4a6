//! Lets a test advance the queues' clock. That affects only what messages and queues wait for:
//! clients keep their own clock and timeouts.

use tabmq_base::time::Duration;

use crate::Queues;
use crate::entry::NEVER;
use crate::shovel::ShovelId;

impl Queues {
    /// How much later it is for the queues than for their clients.
    pub fn ahead(&self) -> Duration {
        self.ahead
    }

    /// Sets `ahead` without intermediate steps, for queues that have just been loaded.
    pub fn jump_to(&mut self, ahead: Duration) {
        self.end_read_ahead();
        self.set_ahead(ahead);
    }

    /// Advances to the next time at which something is due, at most to `ahead`. Returns false, and
    /// does not advance, while earlier work is still in progress.
    pub fn step_towards(&mut self, ahead: Duration) -> bool {
        let mut next = NEVER;
        for queue in self.queues.values() {
            if !queue.leaving.is_empty() || queue.dead.window.iter().any(|letter| letter.is_leased)
            {
                return false;
            }
            next = next.min(queue.deadline(self.skew));
        }
        if next <= self.now || self.is_passing_on() {
            return false;
        }

        let left = ahead.saturating_sub(self.ahead);
        let step = next.since(self.now).min(left);
        if left.is_zero() {
            self.end_read_ahead();
        } else {
            let date = self.skew.date(self.now);
            self.read_ahead(date + step, date + left);
        }

        // These times are on the monotonic clock, which `ahead` doesn't move, so shift them back.
        for queue in self.queues.values_mut() {
            queue.used_at = queue.used_at - step;
            queue.selection.rests_until = queue.selection.rests_until - step;
            queue
                .job_pause
                .iter_mut()
                .for_each(|pause| pause.shorten(step));
        }
        self.set_ahead(self.ahead + step);
        self.run();
        true
    }

    fn set_ahead(&mut self, ahead: Duration) {
        let skew = self.skew();
        self.ahead = ahead;
        self.set_skew(skew);
    }

    /// True while the server itself has a message on its way to the next queue or stream.
    fn is_passing_on(&self) -> bool {
        !self.work_list.deferred.is_empty()
            || self
                .topics
                .appending
                .values()
                .any(|it| it.origin.is_some() || it.held_letter.is_some())
            || self
                .sessions
                .iter()
                .any(|(id, it)| ShovelId::of(id.connection).is_some() && !it.outputs.is_empty())
    }
}
