//! Lets the brokers of a world sleep when they are idle, by the same rule as the real hosts in
//! workers.

use super::World;
use crate::node::Node;

impl World {
    /// From now on the brokers sleep while all are idle and none is paused or cut off, as their
    /// hosts in workers let them.
    pub fn let_sleep(&mut self) {
        self.lets_sleep = true;
    }

    pub(super) fn agree_on_sleep(&mut self) {
        let is_idle = |node: &Node| {
            let now = node.clock.read(self.now);
            node.paused_at.is_none()
                && node
                    .broker
                    .as_ref()
                    .is_some_and(|broker| broker.is_idle(now))
        };
        let has_fault = !self.cuts.is_empty() || !self.splits.is_empty();
        let should_sleep = !has_fault && self.nodes.values().all(is_idle);

        for id in self.ids() {
            if let Some(node) = self.nodes.get_mut(&id)
                && let Some(broker) = node
                    .broker
                    .as_mut()
                    .filter(|broker| broker.is_asleep() != should_sleep)
            {
                broker.set_asleep(node.clock.read(self.now), should_sleep);
                self.drain_outputs(id);
            }
        }

        for node in self.nodes.values_mut().filter(|_| has_fault) {
            node.broker
                .iter_mut()
                .for_each(|broker| broker.wake(node.clock.read(self.now)));
        }
    }
}
