//! Looking at a queue's ready messages without delivering them.

use super::checks::unsupported;
use super::dispatch::outgoing;
use crate::entry::QueueId;
use crate::session::PendingOutput;
use crate::{Error, Queues, SessionId};

/// The gets of a client that sets this property to true only browse, since AMQP 0-9-1 has no method
/// for that. The server announces the extension with a property of the same name.
pub const BROWSE_PROPERTY: &str = "tabmq_browse";
/// The most messages of one browse.
const BROWSE_MAX: u32 = 10_000;

impl Queues {
    /// Shows ready messages, at most 10,000, and changes nothing. Returns how many
    /// `Output::Delivery` without a consumer will follow.
    pub fn browse(
        &mut self,
        session: SessionId,
        queue: &str,
        skip: u64,
        count: u32,
    ) -> Result<u32, Error> {
        let queue = self.readable(session, queue)?;
        if queue.topic().is_some() {
            return unsupported(format!(
                "browsing not supported by stream queues {}",
                queue.resource()
            ));
        }

        let id = queue.id;
        let (Some(queue), Some(state)) = (self.queues.get(&id), self.sessions.get_mut(&session))
        else {
            return Ok(0);
        };

        let entries = queue
            .ready
            .iter()
            .skip(usize::try_from(skip).unwrap_or(usize::MAX));
        let mut shown = 0;
        for entry in entries.take(count.min(BROWSE_MAX) as usize) {
            if !self.store.can_deliver(&entry) {
                continue;
            }
            shown += 1;
            let remaining = queue.ready.len() - skip - u64::from(shown);
            let outgoing = outgoing(&mut self.store, queue, &entry, remaining);
            self.work_list
                .send(session, state, PendingOutput::Delivery(outgoing));
        }
        Ok(shown)
    }

    /// Shows the next ready message that the session has not seen since it turned to this queue.
    /// True if an `Output::Delivery` without a consumer will follow.
    pub(super) fn browse_next(&mut self, session: SessionId, id: QueueId) -> bool {
        let date = self.date();
        let (Some(queue), Some(state)) = (self.queues.get(&id), self.sessions.get_mut(&session))
        else {
            return false;
        };

        state.cursor.take_if(|it| it.0 != id);
        let (_, cursor) = &mut **state
            .cursor
            .get_or_insert_with(|| Box::new((id, queue.ready.cursor())));
        let mut unseen = std::iter::from_fn(|| {
            queue
                .ready
                .advance(cursor, |entry| self.store.can_deliver(entry))
        });
        // An expired message stays until it reaches the head, but no consumer would get it.
        let Some(entry) = unseen.find(|entry| entry.deadline >= date) else {
            return false;
        };

        let outgoing = outgoing(&mut self.store, queue, &entry, queue.ready.len() - 1);
        self.work_list
            .send(session, state, PendingOutput::Delivery(outgoing));
        true
    }
}
