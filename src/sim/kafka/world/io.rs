//! Executes brokers' storage operations. Those that end at the same time complete together, as
//! those of one transaction do in a browser.

use tabmq_base::types::{BrokerId, LogId};
use tabmq_broker::Input;
use tabmq_log::io::{IoId, IoOp};

use super::World;
use crate::event::{WorldEvent, digest};

impl World {
    /// Executes an operation that is due, and those of the same broker that follow it at once.
    pub(super) fn execute(&mut self, id: BrokerId, io: IoId, op: IoOp) {
        let Some(node) = self.nodes.get_mut(&id) else {
            return;
        };
        // A watcher learns the cause of each output, and a paused broker's host holds single
        // inputs.
        let groups = self.tap.0.is_none() && node.paused_at.is_none() && node.held.is_empty();
        let own = (id, node.incarnation);
        // New metadata may remove a replica, and the flushed note of a clean shutdown ends the
        // broker, so the checks must first see what they have committed. The broker itself ends a
        // run of results at such an operation.
        let joins = |next: &WorldEvent| {
            groups
                && matches!(next, WorldEvent::Io { id, incarnation, op, .. }
                    if (*id, *incarnation) == own && op.log() != Some(LogId::METADATA)
                        && !matches!(op, IoOp::WriteMeta { flush: true, .. }))
        };
        let mut results = vec![(io, node.storage.execute(op))];
        loop {
            if let Some(rng) = node.io_completed() {
                return self.crash_midway(id, rng);
            }
            let Some((at, next)) = self.queue.pop_if(self.now, joins) else {
                break;
            };
            self.digest = digest(self.digest, at, &next);
            if let WorldEvent::Io { io, op, .. } = next {
                results.push((io, node.storage.execute(op)));
            }
        }
        match <[_; 1]>::try_from(results) {
            Ok([(io, result)]) => self.give_input(id, Input::Completed { io, result }),
            Err(results) => self.turn(id, |broker, now| broker.handle_completed(now, results)),
        }
    }
}
