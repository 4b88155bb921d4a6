//! The last writes of a broker that shuts down cleanly.

use tabmq_base::time::Instant;
use tabmq_effects::{StorageUser, Turn};
use tabmq_log::io::IoOp;

use super::lifecycle::CLEAN_SHUTDOWN_KEY;
use super::{Broker, Input};

impl Broker {
    /// Shuts down cleanly together with all other brokers. Unlike `Input::ShutDown`, it needs no
    /// controller and moves no leadership. The broker serves nothing more, flushes its storage, and
    /// emits `ClusterEvent::ReadyToStop`.
    pub fn halt(&mut self, now: Instant) {
        self.lifecycle.halt();
        self.finish_shutdown(now);
        while self.deliver_effects(now) {}
    }

    /// True if the input must be dropped, because the broker has halted and its mark of a clean
    /// shutdown must stay the last write.
    pub(super) fn ignores(&self, input: &Input) -> bool {
        self.lifecycle.is_halted()
            && !matches!(input, Input::Completed { io, .. } if self.ios.get(io) == Some(&StorageUser::Lifecycle))
    }

    /// Writes the high watermarks and the mark of a clean shutdown, once the broker has stopped.
    pub(super) fn finish_shutdown(&mut self, now: Instant) {
        if !self.lifecycle.has_stopped() || std::mem::replace(&mut self.stopped, true) {
            return;
        }

        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        self.replicas.shut_down(turn);
        if !self.lifecycle.is_halted() {
            self.quorum.resign(turn);
        }

        // Submitted last, because it confirms that everything before it is in storage.
        let value = self.lifecycle.clean_shutdown().unwrap_or_default();
        let op = IoOp::WriteMeta {
            key: CLEAN_SHUTDOWN_KEY.to_owned(),
            value,
            flush: true,
        };
        turn.fx.submit(StorageUser::Lifecycle, op);
    }
}
