//! Sessions with one consumer that goes by a link's credit.
//!
//! In a quorum queue, `close_session` and `disconnect` count a failure for each delivery that such
//! a session holds, as RabbitMQ does when a session or a connection ends in any way. For a mere
//! detach, requeue them first.
//!
//! For direct reply-to, `consume` the queue `amq.rabbitmq.reply-to` with `no_ack`. `queue_of` then
//! gives the name to which any session publishes replies, through the default exchange. A passive
//! declaration of that name tells whether it still exists.

use std::rc::Rc;

use super::checks::detach;
use super::dispatch::WORK_PER_TICK_MAX;
use crate::amqp1::TYPED;
use crate::session::{HeldDelivery, Link, PendingOutput};
use crate::store::{AMENDED_BYTES_MAX, ANNOTATIONS_MAX};
use crate::{
    ConsumerId, DeliveryId, MessageFilter, Outcome, Queues, ReaderId, SessionId, Table,
    TopicRequest,
};

/// So many steps of a filter count as one more entry that was passed over.
const STEPS_PER_ENTRY: u64 = 64;
/// The beginnings of the headers that the server relies on, which no annotation replaces.
const RESERVED: [&str; 4] = ["x-tabmq-", "x-jms-", "x-job-", "x-death"];

impl Queues {
    /// Sets how many more `Output::Delivery` the session may get, including those that already
    /// wait. Excess deliveries go back as if they were never sent, but count as redelivered if
    /// another session has got later messages, or the queue is full. Settling returns no credit.
    ///
    /// The first call must precede `consume`. The consumer of a stream then needs no prefetch, and
    /// may have `no_ack`.
    pub fn set_credit(&mut self, id: SessionId, credit: u32) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let waiting = session.unsent().count();
        let consumer = session.consumers.first().copied();
        session.link.get_or_insert_default();
        session.credit = Some((credit as usize).saturating_sub(waiting) as i64);
        for _ in credit as usize..waiting {
            self.take_back(id);
        }
        self.resume(id);
        consumer.inspect(|consumer| self.offer(*consumer));
        self.run();
    }

    /// Asks for one `Output::Barrier`, after all that is available within the credit. The credit
    /// stays, so call `set_credit` then. Other barriers may overtake it.
    pub fn drain(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let Some(link) = &mut session.link else {
            return self.barrier(id, false);
        };
        link.drains += 1;
        self.work_list.draining.insert(id);
        if let Some(consumer) = session.consumers.first()
            && let Some(queue) = self
                .consumers
                .get(consumer)
                .and_then(|it| self.queues.get(&it.queue))
            && queue.topic().is_some()
        {
            link.unanswered += 1;
            self.topics.requests.push_back(TopicRequest::Credit {
                reader: ReaderId(consumer.0),
                records: 0,
            });
        }
    }

    /// Settles deliveries by requeueing them, or with `is_undeliverable` by rejecting them. Only a
    /// quorum queue counts a failure, and keeps the annotations that begin with `x-`, which become
    /// headers of its later deliveries and of its dead letter. Annotations beyond the limits give a
    /// warning. The outcome `rejected` has failed and is undeliverable.
    pub fn modify(
        &mut self,
        id: SessionId,
        deliveries: &[DeliveryId],
        has_failed: bool,
        is_undeliverable: bool,
        mut annotations: Table,
    ) {
        annotations.0.retain(|(name, _)| {
            let name = name.strip_prefix(TYPED.as_bytes()).unwrap_or(name);
            name.starts_with(b"x-")
                && !RESERVED
                    .iter()
                    .any(|prefix| name.starts_with(prefix.as_bytes()))
        });
        let annotations = detach(&annotations)
            .ok()
            .filter(|it| it.0.len() <= 2 * ANNOTATIONS_MAX.0);
        for delivery in deliveries {
            let Some(held) = self
                .sessions
                .get(&id)
                .and_then(|it| it.held.get(delivery.0))
            else {
                continue;
            };
            if has_failed {
                self.count_failure(&held);
            }
            let Some(queue) = self.queues.get(&held.queue).filter(|it| it.is_quorum()) else {
                continue;
            };
            let fits = annotations.as_ref().is_some_and(|annotations| {
                annotations.0.is_empty()
                    || self
                        .store
                        .amendments
                        .merge(held.queue, held.message, annotations)
            });
            if !fits {
                let resource = queue.resource();
                let (count, bytes) = ANNOTATIONS_MAX;
                let text = format_args!(
                    "ignored modified annotations in {resource}. A message can have {count} with {} KiB in total, and all \
                     messages {} MiB.",
                    bytes >> 10,
                    AMENDED_BYTES_MAX >> 20
                );
                self.warnings.add(
                    "queues with too many annotations",
                    resource.to_string(),
                    text,
                );
            }
        }
        let outcome = if is_undeliverable {
            Outcome::Reject
        } else {
            Outcome::Requeue
        };
        self.settle_with(id, deliveries, outcome, true);
    }

    /// Gives a stream's consumer only the messages that match. Call it before `start`.
    pub fn set_filter(&mut self, consumer: ConsumerId, filter: Rc<dyn MessageFilter>) {
        if let Some(link) = self.link_of(consumer) {
            link.filter = Some(filter);
        }
    }

    /// For the server: answers `requests` of the `TopicRequest::Credit` for 0 records. The reader
    /// has given all records that its topic had when they were made.
    pub fn caught_up(&mut self, reader: ReaderId, requests: u32) {
        if let Some(link) = self.link_of(ConsumerId(reader.0)) {
            link.unanswered = link.unanswered.saturating_sub(requests);
        }
    }

    /// Call it before the entry returns or dies, which stores the count.
    pub(super) fn count_failure(&mut self, held: &HeldDelivery) {
        if self
            .queues
            .get(&held.queue)
            .is_some_and(|queue| queue.is_quorum())
        {
            self.store
                .amendments
                .add_failures(held.queue, held.message, 1);
        }
    }

    /// Sends the barriers of the drains that have ended. True if there were any. No queue may be
    /// waiting to be served.
    pub(super) fn end_drains(&mut self) -> bool {
        let mut has_ended = false;
        for id in std::mem::take(&mut self.work_list.draining) {
            if self.expects_more(id) == Some(true) {
                self.work_list.draining.insert(id);
            } else if let Some(link) = self.sessions.get_mut(&id).and_then(|it| it.link.as_mut()) {
                has_ended = true;
                (0..std::mem::take(&mut link.drains)).for_each(|_| self.barrier(id, false));
            }
        }
        has_ended
    }

    /// Gives a link of a stream the records that have come, as far as its credit goes. `None` if it
    /// can take no more now.
    pub(super) fn pass_records(&mut self, id: ConsumerId) -> Option<()> {
        loop {
            let consumer = self.consumers.get(&id)?;
            let session = self.sessions.get_mut(&consumer.session)?;
            let is_full = session.is_full();
            let link = session
                .link
                .as_mut()
                .filter(|link| !is_full && !link.is_paused)?;
            let Some(record) = link.records.pop_front() else {
                return Some(());
            };
            let mut is_wanted = true;
            if let (Some(filter), Some(message)) = (&link.filter, &record.message) {
                let mut steps = 0;
                is_wanted = filter.matches(message, self.clients_skew.date(self.now), &mut steps);
                self.work_list.work_done +=
                    1 + (steps / STEPS_PER_ENTRY).min(WORK_PER_TICK_MAX as u64) as usize;
                if self.work_list.work_done >= WORK_PER_TICK_MAX {
                    link.is_paused = true;
                    self.work_list.defer(self.queues.get_mut(&consumer.queue)?);
                }
            }
            if is_wanted {
                self.send_record(id, record);
            }
        }
    }

    /// Goes on with a filter that has had its share of work.
    pub(super) fn unpause(&mut self, consumer: ConsumerId) {
        if self
            .link_of(consumer)
            .is_some_and(|link| std::mem::take(&mut link.is_paused))
        {
            self.offer(consumer);
        }
    }

    pub(super) fn link_of(&mut self, consumer: ConsumerId) -> Option<&mut Link> {
        self.sessions
            .get_mut(&self.consumers.get(&consumer)?.session)?
            .link
            .as_deref_mut()
    }

    /// True if a link has credit for a message that is there, but has to wait for something.
    fn expects_more(&self, id: SessionId) -> Option<bool> {
        let session = self
            .sessions
            .get(&id)
            .filter(|session| !session.is_full())?;
        let link = session.link.as_ref()?;
        let consumer = session.consumers.first()?;
        let queue = self.queues.get(&self.consumers.get(consumer)?.queue)?;
        Some(if !queue.is_active(*consumer) {
            false
        } else if queue.topic().is_some() {
            link.unanswered > 0 || !link.records.is_empty()
        } else {
            queue
                .ready
                .first(|entry| self.store.can_deliver(entry))
                .is_some()
                && (queue.selection.subscribers == 0 || self.is_searching(id))
        })
    }

    /// Undoes the last delivery that waits in a session.
    fn take_back(&mut self, id: SessionId) -> Option<()> {
        let session = self.sessions.get_mut(&id)?;
        let last = session
            .outputs
            .iter()
            .rposition(|pending| matches!(pending, PendingOutput::Delivery(_)))?;
        let PendingOutput::Delivery(outgoing) = session.outputs.remove(last)? else {
            return None;
        };
        session.output_bytes -= u64::from(outgoing.body_bytes);
        self.work_list.list(id, session);
        if outgoing.message.is_none() {
            self.store.end_lease(outgoing.message_id);
        }
        let delivery = outgoing.id?;
        if self
            .queues
            .get(&outgoing.queue)
            .is_some_and(|queue| queue.topic().is_some())
        {
            session.link.as_mut()?.records.push_front(outgoing);
        }
        let held = self.take_delivery(id, delivery)?;
        let mut entry = self.take_entry(held.queue, held.message)?;
        let queue = self.queues.get(&held.queue)?;
        // Only a redelivered message may reach a consumer after a later one, or exceed a length
        // limit.
        entry.is_redelivered |= queue
            .last_run
            .is_none_or(|run| run.session != id || run.first > delivery)
            || queue.refuses(entry.body_bytes as usize);
        self.make_ready(held.queue, entry, false);
        Some(())
    }
}
