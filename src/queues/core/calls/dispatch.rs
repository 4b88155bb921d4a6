//! Serving a queue: expiry, deliveries, length limits and dead letters, in this order.

use bytes::Bytes;

use super::jobs::keep_place;
use super::publish::{Origin, Placement};
use crate::death::{Death, dead_letter, is_cycle, unrejected_deaths};
use crate::entry::{Entry, NEVER, QueueId};
use crate::jms::{SCHEDULER, fields};
use crate::mutation::{Mutation, mutated};
use crate::queue::{DeliveryRun, LeavingEntry, Queue};
use crate::session::{ConsumerKind, HeldDelivery, OutgoingDelivery, PendingOutput};
use crate::settings::{Overflow, QueueType};
use crate::state::Timer;
use crate::store::{Fetched, Mark, Store};
use crate::traffic::Trigger;
use crate::vhost::delay;
use crate::{ConsumerId, DeathReason, DeliveryId, DropReason, Message, Queues, SessionId, Value};

/// The most units of work that all calls together do at one time of the clock. A unit is one copy
/// of a dead letter or a due message, or one entry that is passed over. The rest follows when the
/// clock has moved, so that other clients get their turns.
pub(super) const WORK_PER_TICK_MAX: usize = 4096;
/// This many bytes of a body count as one more unit of work.
pub(super) const BYTES_PER_WORK_UNIT: usize = 8 << 10;
/// The most copies that one message may become in one round of a cycle of dead letters.
const CYCLE_COPIES_MAX: usize = 10_000;
/// The most bytes that the bodies of those copies may have.
const CYCLE_BYTES_MAX: usize = 256 << 20;
/// No message is republished while this many bytes wait for a commit or a stream. Otherwise a
/// backlog that expires would fill the memory.
const UNWRITTEN_BYTES_MAX: usize = 32 << 20;

impl Queues {
    /// Serves all queues that were touched.
    pub(super) fn run(&mut self) {
        while !self.work_list.is_in_transaction
            && let Some(id) = self.work_list.dirty.pop_front()
        {
            self.serve(id);
        }
    }

    /// Serves the queues that `WORK_PER_TICK_MAX` or a selector's pause has stopped. They take
    /// turns.
    pub(super) fn run_deferred(&mut self) {
        for _ in 0..self.work_list.deferred.len() {
            if self.work_list.work_done < WORK_PER_TICK_MAX
                && let Some(id) = self.work_list.deferred.pop_front()
                && let Some(queue) = self.queues.get_mut(&id)
            {
                queue.is_deferred = false;
                self.work_list.touch(queue);
                if queue.topic().is_some() {
                    queue
                        .consumers
                        .clone()
                        .into_iter()
                        .for_each(|consumer| self.unpause(consumer));
                }
                self.run();
            }
        }
    }

    /// Does all that is due in one queue, and sets its timer.
    fn serve(&mut self, id: QueueId) {
        let now = self.now;
        let skew = self.skew;
        let Some(mut queue) = self.queues.get_mut(&id) else {
            return;
        };

        queue.is_dirty = false;
        self.store.changes.note(id);
        if queue.expires_at() <= now {
            return self.remove_queue(id, None);
        }

        let mut may_deliver = true;
        while queue.ready.len() > 0 {
            if let Some(entry) = queue.pop_overdue(skew.date(now)) {
                let reason = (!queue.is_delay()).then_some(DeathReason::Expired);
                self.leave(id, entry, reason);
            } else if may_deliver && !queue.turns.is_empty() {
                may_deliver = self.deliver_next(id);
            } else if queue.settings.overflow == Overflow::DropHead
                && queue.exceeds_limit(0, 0)
                && let Some(head) = queue.ready.first(|_| true)
            {
                queue.ready.remove(head.level, head.message);
                self.leave(id, head, Some(DeathReason::Maxlen));
            } else {
                break;
            }
            let Some(again) = self.queues.get_mut(&id) else {
                return;
            };
            queue = again;
        }

        if queue.selection.sweep_at(skew) <= now
            || !queue.selection.browsers.is_empty()
            || !queue.selection.reads.is_empty()
        {
            if queue.selection.sweep_at(skew) <= now {
                self.sweep(id);
            }
            self.end_selection(id);
            let Some(again) = self.queues.get_mut(&id) else {
                return;
            };
            queue = again;
        }

        let deadline = queue.deadline(skew);
        self.work_list
            .advance_timer(Timer::Queue(id), &mut queue.timer, deadline);

        let has_leaving = !queue.leaving.is_empty();
        let has_source = queue.source.is_some();
        let is_awaited = !queue.awaited_by.is_empty();
        if has_leaving && !self.has_fenced && !queue.is_delay() {
            // The predecessor may still store an ack, which could not take a dead letter back.
            self.work_list.waiting_queues.insert(id);
            self.store_deaths(id);
        } else if queue.dead.is_enabled {
            self.forward_dead_letters(id);
        } else if has_leaving {
            self.route_leaving(id);
            self.store_deaths(id);
        }

        if is_awaited {
            self.offer_room(id);
        }
        if has_source {
            self.ask_source(id);
        }
    }

    /// Gives a consumer turns again, because it may be able to take more messages.
    pub(super) fn offer(&mut self, id: ConsumerId) {
        let Some(consumer) = self
            .consumers
            .get_mut(&id)
            .filter(|it| it.is_started && !it.has_turn)
        else {
            return;
        };
        let Some(queue) = self.queues.get_mut(&consumer.queue) else {
            return;
        };

        if let ConsumerKind::Browser { .. } = consumer.kind {
            return self.work_list.touch(queue);
        }
        if !queue.is_active(id) {
            return;
        }
        if queue.topic().is_some() {
            return self.ask_stream(id);
        }

        consumer.has_turn = true;
        queue.add_turn(consumer.priority, id);
        self.work_list.touch(queue);
    }

    /// Schedules all consumers and queues that have waited for this session.
    pub(super) fn resume(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        for queue in std::mem::take(&mut session.stalled) {
            if let Some(queue) = self.queues.get_mut(&queue) {
                self.work_list.touch(queue);
            }
        }

        if session.is_writable {
            for (_, consumer) in std::mem::take(&mut session.passed_over) {
                self.offer(consumer);
            }
        }
    }

    /// Gives the next message to the consumer whose turn it is. False if that can't be done now.
    pub(super) fn deliver_next(&mut self, id: QueueId) -> bool {
        let Some(queue) = self.queues.get_mut(&id) else {
            return false;
        };

        if queue.job_pause.as_ref().is_some_and(|pause| pause.holds()) {
            return false;
        }
        if queue.selection.subscribers > 0 {
            return self.deliver_selected(id);
        }

        let can_deliver = |entry: &Entry| self.store.can_deliver(entry);
        let next = match queue.next_job.filter(|_| self.store.is_disk_full()) {
            Some(from) => [from, 0].into_iter().find_map(|from| {
                queue
                    .ready
                    .levels()
                    .find_map(|level| level.iter_from(from).find(can_deliver))
            }),
            None => queue.ready.first(can_deliver),
        };
        let Some(entry) = next else {
            self.work_list.waiting_queues.insert(id);
            return false;
        };

        while let Some(mut turns) = queue.turns.last_entry() {
            let Some(&next) = turns.get().front() else {
                return false;
            };
            if let Some(consumer) = self.consumers.get_mut(&next)
                && let Some(session) = self.sessions.get_mut(&consumer.session)
            {
                let needs_ack = !consumer.spec.no_ack;
                let is_limited = session.link.is_some()
                    || needs_ack && queue.settings.kind == QueueType::Classic;
                if !session.is_writable || is_limited && session.is_full() {
                    session.passed_over.insert((consumer.served_at, next));
                } else if !consumer.is_full() {
                    // The whole queue waits for this session, so that the order of turns holds. A
                    // sole message does not wait: it is no backlog, and may expire at once.
                    if session.is_far_ahead() && queue.ready.len() > 1 {
                        session.stalled.insert(id);
                        return false;
                    }
                    turns.get_mut().rotate_left(1);
                    consumer.unacked += u32::from(needs_ack);
                    consumer.served_at = self.work_list.dispatched + 1;
                    session.use_credit(false);
                    let session = consumer.session;
                    self.deliver(id, entry, session, Some(next), needs_ack);
                    return true;
                }
                consumer.has_turn = false;
            }
            turns.get_mut().pop_front();
            if turns.get().is_empty() {
                turns.remove();
            }
        }
        false
    }

    /// Hands a ready entry to a session.
    pub(super) fn deliver(
        &mut self,
        id: QueueId,
        entry: Entry,
        to: SessionId,
        consumer: Option<ConsumerId>,
        needs_ack: bool,
    ) {
        let delivery = DeliveryId(self.next_id());
        let (Some(queue), Some(session)) = (self.queues.get_mut(&id), self.sessions.get_mut(&to))
        else {
            return;
        };

        let message = entry.message;
        queue.hold(entry);
        self.store.changes.note(id);
        queue.last_run = queue
            .last_run
            .filter(|run| run.session == to)
            .or(Some(DeliveryRun {
                session: to,
                first: delivery,
            }));
        self.work_list.delivered_at = self.now;
        self.work_list.dispatched += 1;

        let timeout = queue
            .settings
            .consumer_timeout
            .unwrap_or(self.limits.consumer_timeout);
        let deadline = if needs_ack && !session.has_subscribers() && !session.runs_jobs {
            self.now + timeout
        } else {
            NEVER
        };
        let is_limited =
            needs_ack && consumer.is_some() && queue.settings.kind == QueueType::Classic;
        session.limited += u32::from(is_limited);
        session.held.insert(HeldDelivery {
            id: delivery,
            queue: id,
            message,
            consumer,
            deadline,
            needs_ack,
            is_limited,
        });
        self.work_list
            .advance_timer(Timer::Session(to), &mut session.timer, deadline);

        let outgoing = outgoing(&mut self.store, queue, &entry, queue.ready.len());
        let mut outgoing = if session.has_subscribers() {
            outgoing.for_subscriber(&entry)
        } else {
            outgoing
        };

        if self.store.is_disk_full() {
            outgoing.mark = outgoing.mark.min(self.store.first_mark_of(&entry));
            queue.next_job = queue.next_job.and(Some(message.0 + 1));
        }

        if session.runs_jobs && entry.is_redelivered {
            outgoing.header = Some((fields::RETURNS, entry.requeue_count.into()));
            // A job may crash the tab that runs this server, so its return is stored beforehand.
            if !self.store.is_disk_full() {
                self.store.write_entry(
                    id,
                    &Entry {
                        requeue_count: entry.requeue_count.saturating_add(1),
                        ..entry
                    },
                );
                outgoing.mark = self.store.journal.mark();
            }
        }

        self.work_list.send(
            to,
            session,
            PendingOutput::Delivery(OutgoingDelivery {
                id: Some(delivery),
                needs_ack,
                consumer,
                ..outgoing
            }),
        );
    }

    /// Drops or schedules for republishing an entry that has died. Without a reason, it is a
    /// delayed message that is due. The entry must be neither ready nor held any more.
    pub(super) fn leave(&mut self, id: QueueId, entry: Entry, reason: Option<DeathReason>) {
        self.record_message(id, entry.message, None, Trigger::Failed);
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };

        if let Some(reason) = reason.filter(|it| {
            queue.settings.dead_letter_exchange.is_none()
                && !has_default(queue, &entry, *it, self.jms.vhost())
        }) {
            return self.discard(id, &entry, DropReason::Died(reason));
        }

        let mut leaving = LeavingEntry::new(entry, reason);
        // The dead letter is made after the transaction, whose batch therefore records the death.
        if self.work_list.is_in_transaction {
            leaving.has_waited = true;
            self.store.write_death(id, entry, reason);
        }
        queue.leaving.push_back(leaving);
        self.work_list.touch(queue);
    }

    /// Deletes an entry that is neither ready nor held any more.
    pub(super) fn discard(&mut self, id: QueueId, entry: &Entry, reason: DropReason) {
        if let Some(queue) = self.queues.get(&id) {
            self.trace.dropped(queue, entry.message, reason);
        }
        self.store.remove_entry(id, entry);
    }

    /// False while dead letters and due messages wait for writes, or for the list of topics.
    pub(super) fn may_republish(&self) -> bool {
        let unwritten = self.store.journal.uncommitted_bytes() + self.topics.appending_bytes;
        unwritten <= UNWRITTEN_BYTES_MAX && !self.topics.is_listing
    }

    /// Republishes a queue's dead letters or due messages, in order, as far as they are in memory.
    fn route_leaving(&mut self, id: QueueId) {
        while let may_republish = self.may_republish()
            && let Some(queue) = self.queues.get_mut(&id)
            && let Some(next) = queue.leaving.front_mut()
        {
            if self.work_list.work_done >= WORK_PER_TICK_MAX {
                return self.work_list.defer(queue);
            }

            let message = next.entry.message;
            let fetched = if !may_republish {
                None
            } else if next.is_leased {
                self.store.redeem(message)
            } else {
                let fetched = self.store.message(message).cloned().map(Fetched::Message);
                if fetched.is_none() {
                    next.is_leased = true;
                    self.store.lease(message);
                    continue;
                }
                fetched
            };
            let (leaving, Some(fetched)) = (*next, fetched) else {
                self.work_list.waiting_queues.insert(id);
                return;
            };

            queue.leaving.pop_front();
            let cause = queue.selection.causes.remove(&message);
            self.work_list.work_done += 1 + leaving.entry.body_bytes as usize / BYTES_PER_WORK_UNIT;
            match fetched {
                Fetched::Message(message) => {
                    let message = self
                        .store
                        .amendments
                        .apply(id, leaving.entry.message, message);
                    self.record_message(id, leaving.entry.message, Some(&message), Trigger::Failed);
                    self.republish(id, leaving, &message, cause);
                }
                Fetched::Lost => self.discard(id, &leaving.entry, DropReason::Lost),
            }
        }
    }

    /// Tells the store of the entries that have just begun to wait.
    fn store_deaths(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        for leaving in queue
            .leaving
            .iter_mut()
            .rev()
            .take_while(|leaving| !leaving.has_waited)
        {
            leaving.has_waited = true;
            self.store.write_death(id, leaving.entry, leaving.reason);
        }
    }

    /// Replaces an entry by its dead letter or its due message. Both changes go into one batch, so
    /// that a crash neither loses nor doubles the message.
    fn republish(
        &mut self,
        id: QueueId,
        LeavingEntry { entry, reason, .. }: LeavingEntry,
        old: &Message,
        cause: Option<Bytes>,
    ) {
        let Some(queue) = self.queues.get(&id) else {
            return;
        };

        let (exchange, mut message) = match (reason, queue.settings.dead_letter_exchange.clone()) {
            (None, _) if entry.is_jms && &*queue.name == SCHEDULER => {
                return self.fire(id, &entry, old);
            }
            (Some(reason), None) if has_default(queue, &entry, reason, self.jms.vhost()) => {
                return self.dead_letter_by_default(id, &entry, reason, old, cause);
            }
            (None, _) => (queue.name.clone(), without_delay(old)),
            // A policy has taken the dead-letter exchange away meanwhile.
            (Some(reason), None) => return self.discard(id, &entry, DropReason::Died(reason)),
            (Some(reason), Some(exchange)) => {
                self.trace.dead_lettered(queue, entry.message, reason);
                let key = queue.settings.dead_letter_key.clone();
                let has_died_before = entry.has_died;
                let death = Death {
                    queue: &queue.name,
                    reason,
                    time: self.skew.date(self.now),
                    exchange: exchange.clone(),
                    key,
                    has_died_before,
                };
                (exchange, dead_letter(self.limits.version, old, death))
            }
        };

        let is_job = old.header(fields::JOB_OPTIONS).is_some();
        if is_job {
            keep_place(&mut message, entry.message);
        }

        let vhost = queue.vhost.clone();
        let ignores_cc = entry.ignores_cc || queue.settings.dead_letter_key.is_some();
        let route = self
            .vhosts
            .get(&vhost)
            .map(|vhost| vhost.route(&exchange, &message, ignores_cc, self.trace.is_watched()));
        self.work_list.work_done += route
            .as_ref()
            .map_or(0, |route| route.queues.len().saturating_sub(1));

        let cause = Some(entry.message);
        let is_dead_letter = reason.is_some();
        let origin = Origin {
            cause,
            has_died: is_dead_letter || entry.has_died,
            ignores_cc,
            is_dead_letter,
            is_jms: entry.is_jms,
            failures: self.store.amendments.failures(id, entry.message),
            has_too_many_copies: is_dead_letter
                && route.as_ref().is_some_and(|route| {
                    self.multiplies(&message, message.body.len(), &route.queues)
                }),
            ..Origin::default()
        };

        if mutated(Mutation::DeadLetterInTwoBatches) {
            self.store.remove_entry(id, &entry);
            self.store.journal.seal();
            self.place(&vhost, &message, route.unwrap_or_default(), origin);
            return;
        }

        self.store.journal.begin();
        self.store.moving_job = (reason.is_none() && is_job).then_some((id, entry.message));
        let placed = self.place(&vhost, &message, route.unwrap_or_default(), origin);
        self.store.moving_job = None;
        self.replace_entry(id, entry, reason, placed);
        self.store.journal.end();
    }

    /// Deletes the entry from which a new message was made, as soon as all streams have taken that
    /// message.
    pub(super) fn replace_entry(
        &mut self,
        id: QueueId,
        entry: Entry,
        reason: Option<DeathReason>,
        replacement: Placement,
    ) {
        match self.topics.appending.get_mut(&replacement.id) {
            Some(appending) => {
                appending.origin = Some((id, entry));
                self.store.write_death(id, entry, reason);
            }
            None => self.store.remove_entry(id, &entry),
        }
    }

    /// True if a dead letter is in a cycle whose copies would exceed `CYCLE_COPIES_MAX`. With N
    /// queues that are bound to their own dead-letter exchange, each copy enters all in which it
    /// has not died, which gives N! in the end.
    pub(super) fn multiplies(
        &self,
        letter: &Message,
        body_bytes: usize,
        route: &[QueueId],
    ) -> bool {
        let mut visited = 0;
        let mut new = 0;
        for queue in route
            .iter()
            .filter_map(|id| self.queues.get(id))
            .filter(|queue| queue.makes_dead_letters())
        {
            *if is_cycle(letter, &queue.name) {
                &mut visited
            } else {
                &mut new
            } += 1;
        }

        let earlier = (1..=unrejected_deaths(letter).count()).map(|round| new + round.min(visited));
        let copies = earlier.fold(new, usize::saturating_mul);

        visited > 0
            && new > 1
            && (copies > CYCLE_COPIES_MAX || copies.saturating_mul(body_bytes) > CYCLE_BYTES_MAX)
    }
}

/// True if JMS decides what becomes of an entry that dies in a queue without a dead-letter
/// exchange.
fn has_default(queue: &Queue, entry: &Entry, reason: DeathReason, jms_vhost: &str) -> bool {
    entry.is_jms && reason != DeathReason::Maxlen && &*queue.vhost == jms_vhost
}

/// Makes a delivery of this entry without an id or a consumer, as for a browse. A message that is
/// not in memory is leased, so that it is read from the journal.
pub(super) fn outgoing(
    store: &mut Store,
    queue: &Queue,
    entry: &Entry,
    remaining: u64,
) -> OutgoingDelivery {
    let message = store.message(entry.message).cloned();
    if message.is_none() {
        store.lease(entry.message);
    }
    OutgoingDelivery {
        id: None,
        needs_ack: false,
        consumer: None,
        queue: queue.id,
        message_id: entry.message,
        message,
        mark: if mutated(Mutation::DeliverBeforeCommit) {
            Mark::default()
        } else {
            Store::mark_of(entry)
        },
        body_bytes: entry.body_bytes,
        header: (queue.is_quorum() && entry.is_redelivered)
            .then_some(("x-delivery-count", entry.requeue_count.into())),
        is_first_of_group: false,
        redelivered: entry.is_redelivered,
        remaining,
    }
}

/// A message that was delayed has a negative `x-delay`, so that no exchange delays it again.
fn without_delay(old: &Message) -> Message {
    let mut message = old.clone();
    if let (Some(delay), Some(headers)) = (delay(old), &mut message.properties.headers) {
        headers.set("x-delay", Value::I64(-(delay.as_millis() as i64)));
    }
    message
}
