//! Pauses a job queue. A pause is only in memory, and the clients report it to the next server.

use tabmq_base::time::{Duration, Instant};

use super::jobs::JobQueue;
use crate::Queues;
use crate::jms::VHOST;

/// The shortest backoff, and the one at which it stops doubling, in ms.
const BACKOFF_MS: (u64, u64) = (100, 60_000);

/// Whether a job queue is paused. No job is delivered while `is_manual` is true, or while there is
/// a `refusal`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct JobPause {
    /// Grows with each change. It follows the clock, so revisions of two servers can be compared.
    pub revision: u64,
    /// True if a program has asked for the pause.
    pub is_manual: bool,
    /// The status with which an HTTP server has refused a job, and the end of the pause.
    pub refusal: Option<(u16, Instant)>,
    /// The number of pauses since the last success.
    streak: u32,
}

impl JobPause {
    /// True while no job is delivered.
    pub(crate) fn holds(&self) -> bool {
        self.is_manual || self.refusal.is_some()
    }

    pub(super) fn end(&mut self) {
        *self = Self {
            revision: self.revision + 1,
            ..Self::default()
        };
    }

    pub(super) fn shorten(&mut self, by: Duration) {
        if let Some((_, until)) = self.refusal.as_mut().filter(|_| !by.is_zero()) {
            *until = *until - by;
            self.revision += 1;
        }
    }

    /// Pauses for the time that the HTTP server has asked for, or else for a backoff that grows
    /// from `backoff_ms`.
    pub fn refuse(&mut self, now: Instant, status: u16, wait_ms: Option<u32>, backoff_ms: u32) {
        // Jobs that ran together are refused together, which counts as one pause.
        if self.refusal.is_none() {
            self.streak = self.streak.saturating_add(1);
        }
        let first = u64::from(backoff_ms).max(BACKOFF_MS.0);
        let backoff = (first << self.streak.saturating_sub(1).min(16)).min(first.max(BACKOFF_MS.1));
        let until =
            now + Duration::from_millis(wait_ms.filter(|ms| *ms > 0).map_or(backoff, u64::from));
        if self.refusal.is_none_or(|(_, end)| end < until) {
            self.refusal = Some((status, until));
        }
    }
}

impl JobQueue {
    /// The pause of these jobs.
    pub fn pause(&self, queues: &Queues) -> JobPause {
        let queue = queues.lookup(VHOST, self.queue(false));
        queue
            .and_then(|queue| queue.job_pause.as_deref().copied())
            .unwrap_or_default()
    }

    /// Resets the backoff after a success, so that the next pause is short again.
    pub fn end_backoff(&self, queues: &mut Queues) {
        let pause = self.pause(queues);
        if pause.streak > 0 {
            self.set_pause(queues, JobPause { streak: 0, ..pause });
        }
    }

    /// Replaces the pause, and delivers jobs if it has ended.
    pub fn set_pause(&self, queues: &mut Queues, pause: JobPause) {
        let id = queues
            .lookup(VHOST, self.queue(false))
            .map(|queue| queue.id);
        if let Some(queue) = id.and_then(|id| queues.queues.get_mut(&id)) {
            queue.job_pause = Some(Box::new(pause));
            queues.work_list.touch(queue);
            queues.run();
        }
    }
}
