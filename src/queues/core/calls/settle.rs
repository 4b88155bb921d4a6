//! Settling deliveries: acks, requeues and rejections.

use crate::entry::{Entry, QueueId};
use crate::mutation::{Mutation, mutated};

use crate::session::HeldDelivery;
use crate::stats::Stat;
use crate::{DeathReason, DeliveryId, Event, MessageId, Outcome, Queues, SessionId};

impl Queues {
    /// Settles all the given deliveries of this session first, and then dispatches. Deliveries of a
    /// deleted queue are ignored.
    pub fn settle(&mut self, session: SessionId, deliveries: &[DeliveryId], outcome: Outcome) {
        if outcome == Outcome::Ack && self.withholds_acks(session, deliveries) {
            return;
        }

        let mut is_jms = false;
        if let Some(state) = self.sessions.get_mut(&session) {
            is_jms = state.has_subscribers();
            state.has_acked_outside_transaction |=
                outcome == Outcome::Ack && !self.store.journal.is_in_group();
        }
        self.settle_with(session, deliveries, outcome, is_jms);
    }

    /// Settles deliveries without the injected faults. With `keeps_position`, a requeued entry
    /// keeps its position even in a quorum queue without a delivery limit.
    pub(super) fn settle_with(
        &mut self,
        session: SessionId,
        deliveries: &[DeliveryId],
        outcome: Outcome,
        keeps_position: bool,
    ) {
        let before = self.store.journal.mark();
        let was_full = self.sessions.get_mut(&session).is_some_and(|session| {
            session.meter.counts[Stat::Acked] += if outcome == Outcome::Ack {
                deliveries.len() as u64
            } else {
                0
            };
            session.is_full()
        });

        for delivery in deliveries {
            let Some(held) = self.take_delivery(session, *delivery) else {
                continue;
            };
            self.record_settlement(session, &held, outcome);
            match outcome {
                Outcome::Ack => self.acknowledge(&held),
                Outcome::Requeue if keeps_position => self.requeue(held.queue, held.message, true),
                Outcome::Requeue => self.requeue_for_client(&held),
                Outcome::Reject => {
                    if let Some(entry) = self.take_entry(held.queue, held.message) {
                        self.leave(held.queue, entry, Some(DeathReason::Rejected));
                    }
                }
            }
        }

        if was_full {
            self.resume(session);
        }
        self.run();
        self.track_writes(session, before);
    }

    /// Returns all that a session holds to its position, for an operator who has only looked at it.
    /// That does not count towards a delivery limit.
    pub fn put_back(&mut self, session: SessionId) {
        let all = self.sessions.get(&session).into_iter();
        for delivery in Vec::from_iter(all.flat_map(|it| it.held.iter()).map(|held| held.id)) {
            if let Some(held) = self.take_delivery(session, delivery) {
                self.record_settlement(session, &held, Outcome::Requeue);
                if let Some(queue) = self.queues.get(&held.queue) {
                    self.trace.requeued(queue, held.message);
                }
                self.requeue(held.queue, held.message, false);
            }
        }
        self.run();
    }

    /// Ends a session's hold on a delivery, which frees one of its consumer's prefetch slots. The
    /// entry is still among its queue's held ones.
    pub(super) fn take_delivery(
        &mut self,
        session: SessionId,
        delivery: DeliveryId,
    ) -> Option<HeldDelivery> {
        let session = self.sessions.get_mut(&session)?;
        let held = session.held.remove(delivery.0)?;
        let was_full = session.is_full();
        session.limited -= u32::from(held.is_limited);

        if let Some(id) = held.consumer.filter(|_| held.needs_ack)
            && let Some(consumer) = self.consumers.get_mut(&id)
        {
            debug_assert!(
                consumer.unacked > 0,
                "a consumer counts each delivery that it holds"
            );
            consumer.unacked -= 1;
            if !consumer.has_turn && was_full {
                // The session's own limit was reached, so the consumer competes with the session's
                // other consumers for the free slot, at the next `resume`.
                session.passed_over.insert((consumer.served_at, id));
            } else if !consumer.has_turn {
                self.offer(id);
            }
        }
        Some(held)
    }

    /// Takes a held entry from its queue. `None` for a record of a stream, and if the queue was
    /// deleted.
    pub(super) fn take_entry(&mut self, queue: QueueId, message: MessageId) -> Option<Entry> {
        self.queues.get_mut(&queue)?.take_held(message)
    }

    pub(super) fn acknowledge(&mut self, held: &HeldDelivery) {
        let Some(queue) = self.queues.get_mut(&held.queue) else {
            return;
        };

        queue.counters.acked += u64::from(held.needs_ack);

        let entry = queue.take_held(held.message);
        if entry.is_some() || queue.topic().is_some() {
            self.trace.emit(queue, |vhost, queue| Event::Acked {
                vhost,
                queue,
                message: held.message,
            });
        }

        if let Some(entry) = entry.filter(|_| !mutated(Mutation::AckNotStored)) {
            self.store.remove_acked(held.queue, &entry);
        }
    }

    /// Requeues a delivery for a nack or reject with requeue. As in RabbitMQ, a quorum queue
    /// without a delivery limit puts the entry at the back, because it could block the others for
    /// ever. JMS consumers scan the queue in id order, so if there are any, the entry keeps its id
    /// and position.
    fn requeue_for_client(&mut self, held: &HeldDelivery) {
        let queue = self
            .queues
            .get(&held.queue)
            .filter(|queue| queue.selection.subscribers == 0);
        let moved = queue.and_then(|queue| {
            let entry = queue.held.get(held.message.0)?;
            let is_unlimited = queue.is_quorum() && queue.delivery_limit(&entry).is_none();
            (is_unlimited || mutated(Mutation::RequeueAtTail)).then_some(entry)
        });

        self.requeue(held.queue, held.message, true);
        if let Some(entry) = moved {
            let newest = MessageId(self.next_id());
            self.queues
                .entry(held.queue)
                .and_modify(|queue| queue.ready.move_to_back(&entry, newest));
        }
    }

    /// Makes a held entry ready again. If `was_sent` is false, the requeue does not count towards
    /// the delivery limit.
    pub(super) fn requeue(&mut self, id: QueueId, message: MessageId, was_sent: bool) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let Some(mut entry) = queue.take_held(message) else {
            return;
        };

        let limit = queue.delivery_limit(&entry);
        entry.is_redelivered = true;
        entry.requeue_count = entry.requeue_count.saturating_add(was_sent.into());
        if queue.is_quorum() && was_sent {
            if limit.is_some_and(|limit| u64::from(entry.requeue_count) > limit) {
                return self.leave(id, entry, Some(DeathReason::DeliveryLimit));
            }
            self.store.write_entry(id, &entry);
        }

        self.make_ready(id, entry, was_sent);
    }

    /// Returns an entry that was held to its position among the ready ones.
    pub(super) fn make_ready(&mut self, id: QueueId, entry: Entry, was_sent: bool) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };

        if queue.removed_while_held.remove(&entry.message) {
            return self.remove_settled_elsewhere(id, &entry);
        }
        if was_sent {
            self.trace.requeued(queue, entry.message);
        }

        for consumer in queue
            .consumers
            .iter()
            .take_while(|_| queue.selection.subscribers > 0)
        {
            self.consumers
                .entry(*consumer)
                .and_modify(|consumer| consumer.search.returned(&entry));
        }

        queue.add(entry);
        self.work_list.touch(queue);
    }
}
