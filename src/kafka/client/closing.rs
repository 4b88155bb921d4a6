//! The end of a consumer or share consumer. It waits for the host's handlers, and then for the last
//! commit or acknowledgements and for leaving the group, but not for ever.

use tabmq_base::time::{Duration, Instant};

use super::CallId;
use super::net::Net;

/// How long the last commit or acknowledgements and leaving the group may take, unless the link is
/// slow.
const LEAVE_WAIT: Duration = Duration::from_secs(5);
/// On a slow link they may take this many round trips: a request in flight, the commit or
/// acknowledgements, leaving, and one to spare.
const LEAVE_ROUND_TRIPS: u32 = 4;

/// A `Close` call that has no result yet, and the deadlines of its two waits.
#[derive(Debug, Clone)]
pub(crate) struct Closing {
    /// The host's call, which is answered at the end.
    pub call: CallId,
    /// The longest wait for handlers that still work on a batch.
    handlers_until: Instant,
    /// The longest wait for what comes after the handlers.
    leave_until: Instant,
    leave_wait: Duration,
}

impl Closing {
    /// Handlers have `handlers_wait` to finish.
    pub(crate) fn new(now: Instant, call: CallId, handlers_wait: Duration, net: &Net) -> Self {
        let leave_wait = LEAVE_WAIT.max(LEAVE_ROUND_TRIPS * net.round_trip());
        Self {
            call,
            handlers_until: now + handlers_wait,
            leave_until: now + leave_wait,
            leave_wait,
        }
    }

    /// Records that handlers are still working. The time for leaving the group begins only when
    /// they have finished, or their own time is up.
    pub(crate) fn handlers_work(&mut self, now: Instant) {
        self.leave_until = now.min(self.handlers_until) + self.leave_wait;
    }

    /// True when the handlers' time is up.
    pub(crate) fn handlers_are_late(&self, now: Instant) -> bool {
        self.handlers_until <= now
    }

    /// True when the consumer has waited long enough.
    pub(crate) fn is_over(&self, now: Instant) -> bool {
        self.leave_until <= now
    }

    /// When `is_over` may change.
    pub(crate) fn next_deadline(&self, now: Instant) -> Instant {
        self.leave_until.min(self.handlers_until.max(now))
    }
}
