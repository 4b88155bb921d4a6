//! Decides when a connection stops and resumes reading from its client. All protocols share this.

use tabmq_base::time::Instant;

use crate::jms::SelectorBudget;

/// Why the next frame is not handled yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stall {
    /// The client does not read its answers.
    Unread,
    /// Earlier frames wait for the queues.
    Busy,
    /// Its `SelectorBudget` is spent.
    Budget,
    /// It publishes, and the server takes no messages.
    Blocked,
}

/// The flow control of one connection.
#[derive(Debug, Clone, Default)]
pub struct Flow {
    /// The time of the connection's last call.
    pub now: Instant,
    /// `None` while the client is read.
    pub stall: Option<Stall>,
    budget: SelectorBudget,
    /// The received bytes that `take_read` has not reported.
    unreported: usize,
}

impl Flow {
    /// The flow control of a new connection.
    pub fn new(now: Instant) -> Self {
        Self {
            now,
            ..Self::default()
        }
    }

    /// Decides whether the next frame must wait. The arguments stand for the kinds of `Stall`.
    pub fn stalls(&mut self, has_unread: bool, is_busy: bool, is_blocked: bool) -> bool {
        self.stall = if has_unread {
            Some(Stall::Unread)
        } else if is_busy {
            Some(Stall::Busy)
        } else if self.budget.is_spent(self.now) {
            Some(Stall::Budget)
        } else {
            is_blocked.then_some(Stall::Blocked)
        };
        self.stall.is_some()
    }

    /// Adds what a frame has cost: a difference of `Queues::filter_steps`.
    pub fn charge(&mut self, steps: u64) {
        self.budget.charge(self.now, steps);
    }

    /// True if the server has caused the stall, so that the client must not time out.
    pub fn excuses_silence(&self) -> bool {
        self.stall.is_some_and(|stall| stall != Stall::Unread)
    }

    /// When a stall ends that no output of the queues would end.
    pub fn deadline(&self, has_unread: bool) -> Option<Instant> {
        match self.stall? {
            Stall::Unread if !has_unread => Some(self.now),
            Stall::Budget => Some(self.budget.renewed_at()),
            _ => None,
        }
    }

    /// Counts received bytes.
    pub fn receive(&mut self, bytes: usize) {
        self.unreported += bytes;
    }

    /// The number of received bytes that were consumed since the last call. This includes those of
    /// an incomplete frame, because a frame has its own size limit.
    pub fn take_read(&mut self) -> usize {
        if self.stall.is_some() {
            0
        } else {
            std::mem::take(&mut self.unreported)
        }
    }
}
