//! The queues at which the links of AMQP 1.0 begin and end.

use crate::amqp1::LinkDescription;
use crate::{DeliveryId, Error, ErrorKind, Name, QueueSpec, Queues, SessionId};

impl Queues {
    /// Declares an exclusive queue with a generated name.
    pub fn declare_dynamic(&mut self, session: SessionId) -> Result<Name, Error> {
        let spec = QueueSpec {
            exclusive: true,
            ..QueueSpec::default()
        };
        let id = self.ensure_queue(session, "", "amq.dyn-", spec)?;
        self.run();
        Ok(self.queues[&id].name.clone())
    }

    /// Watches a queue: when it is deleted, the session gets `Output::Failed` with `NotFound`. The
    /// session's number must not be reused, because the watch outlives the session.
    pub fn watch_queue(&mut self, session: SessionId, queue: &str) {
        let id = self
            .sessions
            .get(&session)
            .and_then(|it| Some(self.lookup(&it.client.vhost, queue)?.id));
        if let Some(queue) = id.and_then(|id| self.queues.get_mut(&id)) {
            queue
                .watchers
                .retain(|other| self.sessions.contains_key(other));
            queue.watchers.push(session);
        }
    }

    /// The deliveries that a session has not settled, oldest first.
    pub fn unsettled(&self, session: SessionId) -> Vec<DeliveryId> {
        self.sessions.get(&session).map_or(Vec::new(), |it| {
            it.held.iter().map(|held| held.id).collect()
        })
    }

    /// Stores the link's description for `link_description`.
    pub fn describe_link(&mut self, session: SessionId, description: LinkDescription) {
        if let Some(session) = self.sessions.get_mut(&session) {
            session.description = Some(Box::new(description));
        }
    }

    /// `None` for a session that is no link of RabbitMQ's dialect.
    pub fn link_description(&self, session: SessionId) -> Option<&LinkDescription> {
        self.sessions.get(&session)?.description.as_deref()
    }

    /// The host's `max_message_size`, in bytes.
    pub fn message_bytes_max(&self) -> usize {
        self.limits.body_bytes
    }

    pub(super) fn tell_of_deletion(&mut self, watchers: &[SessionId]) {
        for session in watchers {
            self.fail(
                *session,
                ErrorKind::NotFound.because("the queue was deleted"),
            );
        }
    }
}
