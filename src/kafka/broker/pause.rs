//! Notices that the broker was frozen (the browser suspended its tab, the machine slept), and
//! checks its role before it acts.
//!
//! A broker knows when it asked to be woken. If that time is long past, the controller may have
//! fenced the broker and elected other leaders, and the broker's queue still has requests from
//! before the pause. The broker therefore appends nothing, serves no consumer and acknowledges
//! nothing until the quorum has confirmed which records are committed and the broker has replayed
//! them. The sessions of group members and brokers that it watches, and the time for logins, are
//! extended by the length of the pause.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_effects::Turn;

use super::Broker;

impl Broker {
    /// Detects a pause. Must be the first call of each turn.
    pub(super) fn notice_pause(&mut self, now: Instant) {
        // A part that wants another turn at once names a time in the past.
        let last_turn = std::mem::replace(&mut self.turn_at, now);
        let mut late = self
            .wake_at
            .take()
            .map_or(Duration::ZERO, |at| now.since(at.max(last_turn)));
        if late
            < self
                .config
                .quorum_fetch_timeout()
                .min(self.config.broker_session_timeout() / 2)
        {
            if self.is_asleep {
                self.renew_peers(now);
            }
            return;
        }
        if self.is_asleep {
            // A sleeping broker's turns are rare, and the pause may have begun right after the last
            // one.
            late = now.since(last_turn);
            self.wake(last_turn);
        }

        self.fx.event(ClusterEvent::Paused {
            for_ms: late.as_millis() as u64,
        });
        self.quorum.time_jumped(
            &mut Turn {
                now,
                fx: &mut self.fx,
            },
            late,
        );
        self.control.controller.time_jumped(late);
        self.coordinators.time_jumped(late);
        self.logins.time_jumped(late);
        self.replicas.suspend();
        self.coordinators
            .set_suspended(self.replicas.is_suspended());
    }

    /// Ends the suspension once the replayed metadata is current. The broker then serves the
    /// partitions that it still leads.
    pub(super) fn end_recheck(&mut self, now: Instant) {
        if self.replicas.is_suspended() && !self.quorum.is_rechecking(self.replayed) {
            self.quorum.end_doubt();
            self.replicas.resume(&mut Turn {
                now,
                fx: &mut self.fx,
            });
            self.coordinators.set_suspended(false);
        }
    }
}
