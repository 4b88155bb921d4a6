//! Releases the outputs of the queues to the protocols. Each one is held back until what it depends
//! on has happened, such as the commit of its records.

use std::sync::Arc;

use crate::jms::fields::{FIRST_OF_GROUP, TRACE_ID};
use crate::session::{Consumer, HeldDelivery, OutgoingDelivery, PendingOutput};
use crate::shovel::ShovelId;
use crate::state::Confirm;
use crate::stats::Stat;
use crate::store::Fetched;
use crate::{
    Delivery, DropReason, Error, Event, FAILURES, Message, Output, Queues, SessionId, Table, Value,
};

/// The header with which a record of a stream is delivered.
pub(super) const STREAM_OFFSET: &str = "x-stream-offset";

impl Queues {
    /// Asks for one `Output::Barrier`. It comes after the session's earlier deliveries, when what
    /// the session has declared, bound, purged or deleted is committed. With `all`, its publishes
    /// and acknowledgements must be committed too.
    pub fn barrier(&mut self, session: SessionId, all: bool) {
        let Some(state) = self.sessions.get_mut(&session) else {
            return;
        };

        let mark = if all {
            state.defined.max(state.written)
        } else {
            state.defined
        };
        let removed = if all {
            state.purged.max(state.acked)
        } else {
            state.purged
        };
        let requests = state.requests.last().copied();
        let appends = state.appends.last().copied().filter(|_| all);

        self.work_list.send(
            session,
            state,
            PendingOutput::Barrier {
                mark,
                removed,
                requests,
                appends,
            },
        );
    }

    /// Asks for one `Output::Barrier` for this session, which need not be open, when all that was
    /// done until now is committed.
    pub fn sync(&mut self, session: SessionId) {
        self.work_list
            .syncs
            .push_back((self.store.journal.mark(), session));
    }

    /// Returns the next output. Dispatch runs only a bounded way ahead of the outputs that were
    /// taken, so this call continues the dispatch, and may make new journal records.
    pub fn pop_output(&mut self) -> Option<Output> {
        loop {
            match self.next_output() {
                Some(output) => match ShovelId::of(output.connection()) {
                    Some(shovel) => self.shovel_output(shovel, output),
                    None => return Some(output),
                },
                None if self.run_shovels() => {}
                None => return None,
            }
        }
    }

    fn next_output(&mut self) -> Option<Output> {
        if let Some(output) = self
            .work_list
            .outputs
            .pop_front()
            .or_else(|| self.pop_confirm())
        {
            return Some(output);
        }

        loop {
            while let Some(&session) = self.work_list.listed.front() {
                if let Some(output) = self.pop_session_output(session) {
                    return Some(output);
                }
                self.work_list.listed.pop_front();
            }
            if self.work_list.dirty.is_empty() {
                if !self.work_list.draining.is_empty() && self.end_drains() {
                    continue;
                }
                let sync = self
                    .work_list
                    .syncs
                    .pop_front_if(|(mark, _)| self.store.journal.is_committed(*mark));
                return sync.map(|(_, session)| Output::Barrier(session));
            }
            self.run();
        }
    }

    /// Switches the events on or off.
    pub fn set_tracing(&mut self, is_on: bool) {
        self.trace.is_on = is_on;
    }

    /// The next event. They pile up until they are taken.
    pub fn pop_event(&mut self) -> Option<Event> {
        self.trace.events.pop_front()
    }

    /// Tells a session to close, ahead of its other outputs.
    pub(super) fn fail(&mut self, id: SessionId, error: Error) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.outputs.push_front(PendingOutput::Failed(error));
            self.work_list.list(id, session);
        }
    }

    /// Retries all sessions and queues that wait for a commit, a read or a topic.
    pub(super) fn wake(&mut self) {
        for id in std::mem::take(&mut self.work_list.waiting_sessions) {
            if let Some(session) = self.sessions.get_mut(&id) {
                self.work_list.list(id, session);
            }
        }
        for id in std::mem::take(&mut self.work_list.waiting_queues) {
            if let Some(queue) = self.queues.get_mut(&id) {
                self.work_list.touch(queue);
            }
        }
        self.run();
    }

    /// The next confirm whose mark is committed, and whose session is still open.
    fn pop_confirm(&mut self) -> Option<Output> {
        loop {
            let committed = self
                .work_list
                .confirms
                .pop_front_if(|confirm| self.store.journal.is_committed(confirm.mark));
            let confirm = committed.or_else(|| self.work_list.due_confirms.pop_front())?;
            let Confirm {
                session,
                serial,
                ticket,
                accepted,
                ..
            } = confirm;

            if let Some(state) = self
                .sessions
                .get_mut(&session)
                .filter(|it| it.serial == serial)
            {
                debug_assert!(state.unconfirmed > 0, "a publish is confirmed once");
                state.unconfirmed -= 1;
                state.meter.counts[Stat::Confirmed] +=
                    u64::from(accepted && !state.mode.is_transactional);
                return Some(Output::Confirm {
                    session,
                    ticket,
                    accepted,
                });
            }

            if ShovelId::of(session.connection).is_some() {
                self.confirm_stopped_shovel(ticket, accepted);
            }
        }
    }

    /// A session's next output, if it may leave. After `None`, the session counts as not listed.
    fn pop_session_output(&mut self, id: SessionId) -> Option<Output> {
        loop {
            let session = self.sessions.get_mut(&id)?;
            session.advance_barrier();

            let store = &self.store;
            let is_cut = session.is_cut;
            let pending = session.outputs.pop_front_if(|pending| match pending {
                PendingOutput::Barrier {
                    mark,
                    removed,
                    requests,
                    appends,
                } => {
                    requests.is_none()
                        && appends.is_none()
                        && store.journal.is_committed(*mark)
                        && store.is_removed(*removed)
                }
                PendingOutput::Delivery(outgoing) => {
                    !is_cut
                        && store.journal.is_committed(outgoing.mark)
                        && (outgoing.message.is_some()
                            || store.fetched(outgoing.message_id).is_some())
                }
                PendingOutput::Cancelled(_) | PendingOutput::Failed(_) => true,
            });

            let output = match pending {
                None => {
                    session.is_listed = false;
                    if !session.outputs.is_empty() {
                        self.work_list.waiting_sessions.insert(id);
                    }
                    if !session.is_far_ahead() {
                        self.resume(id);
                    }
                    return None;
                }
                Some(PendingOutput::Barrier { .. }) => Some(Output::Barrier(id)),
                Some(PendingOutput::Cancelled(consumer)) => Some(Output::Cancelled(id, consumer)),
                Some(PendingOutput::Failed(error)) => Some(Output::Failed(id, error)),
                Some(PendingOutput::Delivery(outgoing)) => {
                    session.output_bytes -= u64::from(outgoing.body_bytes);
                    self.finish_delivery(id, outgoing)
                        .map(|delivery| Output::Delivery(id, delivery))
                }
            };
            if output.is_some() {
                return output;
            }
        }
    }

    /// Completes a delivery that leaves the server. Returns `None` if the journal has lost the
    /// message of a consumer. A get or a browse was promised a delivery, so it gets an empty
    /// message with the header `x-tabmq-lost`.
    fn finish_delivery(
        &mut self,
        session: SessionId,
        outgoing: OutgoingDelivery,
    ) -> Option<Delivery> {
        let OutgoingDelivery {
            id,
            needs_ack,
            consumer,
            queue,
            message_id,
            redelivered,
            remaining,
            ..
        } = outgoing;

        let mut extra_headers: Table = outgoing
            .header
            .map(|(name, n)| (name, Value::I64(n)))
            .into_iter()
            .collect();
        if outgoing.is_first_of_group {
            extra_headers.set(FIRST_OF_GROUP, Value::Bool(true));
        }

        let message = match outgoing
            .message
            .map(Fetched::Message)
            .or_else(|| self.store.redeem(message_id))
        {
            Some(Fetched::Message(message)) => {
                self.store
                    .amendments
                    .apply(queue, message_id, without_bcc(message))
            }
            _ if consumer.is_some() => {
                self.sessions.get_mut(&session)?.refund(1);
                let held = self.take_delivery(session, id?)?;
                let entry = self.take_entry(held.queue, held.message)?;
                self.discard(held.queue, &entry, DropReason::Lost);
                return None;
            }
            _ => {
                extra_headers.set("x-tabmq-lost", Value::Bool(true));
                Arc::default()
            }
        };

        if let Some(state) = self.sessions.get_mut(&session)
            && let Some(held) = id.and_then(|id| state.held.get_unpacked(id.0).copied())
        {
            state.meter.counts[Stat::of_delivery(consumer.is_some(), needs_ack)] += 1;
            state.meter.counts[Stat::Redelivered] += u64::from(redelivered);
            if state.link.is_some()
                && let failures @ 1.. = self.store.amendments.failures(queue, message_id)
            {
                extra_headers.set(FAILURES, Value::I64(failures.into()));
            }
            let offset = outgoing
                .header
                .filter(|(name, _)| *name == STREAM_OFFSET)
                .map(|(_, offset)| offset);
            self.report_delivery(session, &held, redelivered);
            self.record_delivery(session, &held, &message, redelivered, offset);
        }

        if consumer
            .and_then(|id| self.consumers.get(&id))
            .is_some_and(Consumer::wants_ids)
        {
            extra_headers.set(TRACE_ID, Value::text(message_id.0.to_string()));
        }

        if let Some(held) = id
            .filter(|_| !needs_ack)
            .and_then(|id| self.take_delivery(session, id))
        {
            self.acknowledge(&held);
        }

        let id = id.filter(|_| needs_ack);
        Some(Delivery {
            id,
            consumer,
            message,
            message_id,
            extra_headers,
            redelivered,
            remaining,
        })
    }

    /// Counts and traces a delivery. That is done only when it leaves, since it may wait long for
    /// the journal.
    fn report_delivery(&mut self, session: SessionId, held: &HeldDelivery, redelivered: bool) {
        self.store.changes.note(held.queue);

        if let Some(queue) = self.queues.get_mut(&held.queue) {
            queue.meter.counts[Stat::of_delivery(held.consumer.is_some(), held.needs_ack)] += 1;
            queue.counters.delivered += 1;
            queue.counters.redelivered += u64::from(redelivered);
        }

        if self.trace.is_on
            && let Some(queue) = self.queues.get(&held.queue)
        {
            let message = held.message;
            let connection = session.connection;
            let consumer = held.consumer;
            self.trace.emit(queue, |vhost, queue| Event::Delivered {
                vhost,
                queue,
                message,
                connection,
                consumer,
                redelivered,
            });
        }
    }
}

/// Removes the `BCC` header for a delivery. A message keeps it in its queues, since its dead letter
/// is routed by it too.
pub(super) fn without_bcc(mut message: Arc<Message>) -> Arc<Message> {
    if let Some(Value::Array(_)) = message.header("BCC") {
        Arc::make_mut(&mut message)
            .properties
            .headers
            .as_mut()
            .map(|headers| headers.remove("BCC"));
    }
    message
}
