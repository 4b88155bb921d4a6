//! Deletes all messages between two tests, and keeps the definitions, the connections and their
//! consumers.

use crate::entry::QueueId;
use crate::exchange_types::Router;
use crate::queue::Role;
use crate::session::PendingOutput;
use crate::{DropReason, Queues, SessionId};

impl Queues {
    /// Deletes all messages, even those that clients hold: settling one of those later has no
    /// effect. The records of streams stay.
    pub fn delete_all_messages(&mut self) {
        for id in Vec::from_iter(self.queues.keys().copied()) {
            self.empty_queue(id);
        }
        for id in Vec::from_iter(self.sessions.keys().copied()) {
            self.forget_deliveries(id);
        }
        // `drained` must not blame the next test for how the last one's messages were acknowledged.
        for consumer in self.consumers.values_mut() {
            consumer.served_before_reset = consumer.served_at;
        }
        for session in self.sessions.values_mut() {
            session.has_acked_outside_transaction = false;
        }
        self.empty_shovels();
        self.empty_histories();
        self.run();
    }

    /// Sets a topic's record count to 0 at once, without waiting for the next list of topics.
    pub fn note_emptied_topic(&mut self, topic: &str) {
        if let Some(records) = self.topics.known.get_mut(topic) {
            *records = 0;
        }
    }

    fn empty_queue(&mut self, id: QueueId) {
        let Some(mut queue) = self.queues.remove(&id) else {
            return;
        };
        self.drop_all_entries(&mut queue, DropReason::Purged);

        if let Role::Delay(due) = &mut queue.role {
            due.clear();
        }
        if let Some(pause) = queue.job_pause.as_deref_mut() {
            pause.end();
        }
        queue.selection.causes.clear();
        queue.removed_while_held.clear();
        queue.last_reader = None;

        self.work_list.touch(&mut queue);
        self.queues.insert(id, queue);
    }

    /// Frees the prefetch that a session's deliveries take up, since a test may never settle them.
    fn forget_deliveries(&mut self, id: SessionId) {
        // A job worker keeps its deliveries until it has stopped those jobs, as after `clear`.
        let Some(session) = self
            .sessions
            .get_mut(&id)
            .filter(|session| !session.runs_jobs)
        else {
            return;
        };
        if let Some(link) = &mut session.link {
            link.records.clear();
        }

        // Drop the unsent deliveries to consumers. A get or a browse still needs its answer.
        let mut unsent = 0;
        session.outputs.retain(|pending| match pending {
            PendingOutput::Delivery(outgoing)
                if outgoing.consumer.is_some() && outgoing.id.is_some() =>
            {
                if outgoing.message.is_none() {
                    self.store.end_lease(outgoing.message_id);
                }
                session.output_bytes -= u64::from(outgoing.body_bytes);
                unsent += 1;
                false
            }
            _ => true,
        });
        session.refund(unsent);
        self.work_list.list(id, session);

        for delivery in Vec::from_iter(session.held.iter().map(|held| held.id)) {
            self.take_delivery(id, delivery);
        }
        self.resume(id);
    }

    fn empty_shovels(&mut self) {
        for id in Vec::from_iter(self.shovels.all.keys().copied()) {
            let Some(transfer) = self.shovels.transfer(id) else {
                continue;
            };
            while transfer.take_next().is_some() {}
            transfer.unconfirmed.clear();
            transfer.hold = None;
            self.throttle_shovel(id);
        }
    }

    fn empty_histories(&mut self) {
        for exchange in self
            .vhosts
            .values_mut()
            .flat_map(|vhost| vhost.exchanges.values_mut())
        {
            if let Some(Router::RecentHistory(history)) = exchange.router.as_deref_mut() {
                history.messages.clear();
                history.bytes = 0;
            }
        }
        self.history_bytes = 0;
    }
}
