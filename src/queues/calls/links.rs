//! Sessions that go by a link's credit.

use std::sync::Arc;

use crate::session::Pending;
use crate::{ConsumerId, DeliveryId, Links, MessageFilter, Outcome, Queues, SessionId, Table};

impl Links for Queues {
    fn set_credit(&mut self, id: SessionId, credit: u32) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        let waiting = session.unsent().count();
        session.is_link = true;
        session.credit = Some((credit as usize).saturating_sub(waiting) as i64);
        for _ in credit as usize..waiting {
            self.take_back(id);
        }
        self.resume(id);
        self.run();
    }

    fn drain(&mut self, id: SessionId) {
        self.barrier(id, false);
        if let Some(session) = self.sessions.get_mut(&id) {
            session.credit = Some(0);
        }
    }

    fn modify(
        &mut self,
        id: SessionId,
        deliveries: &[DeliveryId],
        _: bool,
        is_undeliverable: bool,
        _: Table,
    ) {
        self.settle(id, deliveries, if is_undeliverable { Outcome::Reject } else { Outcome::Requeue });
    }

    fn set_filter(&mut self, consumer: ConsumerId, filter: Arc<dyn MessageFilter>) {
        if let Some(consumer) = self.consumers.get_mut(&consumer) {
            consumer.filter = Some(filter);
        }
    }

    fn detach(&mut self, id: SessionId) {
        self.close_session(id);
    }
}

impl Queues {
    /// Undoes the last delivery that waits in a session.
    fn take_back(&mut self, id: SessionId) -> Option<()> {
        let session = self.sessions.get_mut(&id)?;
        let last = session.outputs.iter().rposition(|pending| matches!(pending, Pending::Delivery(_)))?;
        let Pending::Delivery(outgoing) = session.outputs.remove(last)? else { return None };
        session.output_bytes -= u64::from(outgoing.body_bytes);
        self.agenda.list(id, session);
        if outgoing.message.is_none() {
            self.store.end_lease(outgoing.message_id);
        }
        let held = self.take_delivery(id, outgoing.id?)?;
        let entry = self.take_entry(held.queue, held.message)?;
        self.make_ready(held.queue, entry, false);
        Some(())
    }
}
