//! Consumers and gets.

use std::sync::Arc;

use bytes::Bytes;

use super::checks::{REPLY_TO, detach, refuse, unsupported};
use crate::entry::QueueId;
use crate::queue::{LastReader, Queue, Role};
use crate::session::{Consumer, ConsumerKind, Session};
use crate::settings::{ConsumerSettings, QueueType};
use crate::stats::Stat;
use crate::{
    BROWSE_PROPERTY, Client, ConsumerId, ConsumerSpec, Error, ErrorKind, QueueSpec, Queues,
    ReaderId, SessionId, TopicRequest, Value,
};

impl Queues {
    /// Adds a consumer, also of `amq.rabbitmq.reply-to`. It gets nothing until `start`, so that a
    /// barrier can precede its deliveries.
    pub fn consume(
        &mut self,
        session: SessionId,
        queue: &str,
        mut spec: ConsumerSpec,
    ) -> Result<ConsumerId, Error> {
        spec.tag = Bytes::copy_from_slice(&spec.tag);
        spec.arguments = detach(&spec.arguments)?;

        if queue == REPLY_TO {
            let queue = self.add_reply_queue(session, &spec)?;
            self.audit_consumer(queue, &spec, false);
            return Ok(self.add_consumer(
                session,
                queue,
                ConsumerSpec {
                    exclusive: false,
                    ..spec
                },
                0,
            ));
        }

        let queue = self.readable(session, queue)?;
        let settings = ConsumerSettings::new(
            self.clients_skew.date(self.now),
            queue.resource(),
            queue.settings.kind,
            &spec.arguments,
        )?;

        let asks_exclusive = spec.exclusive;
        // Only classic queues know exclusive consumers.
        spec.exclusive &= queue.settings.kind == QueueType::Classic;
        check_consumer(queue, self.scope(session)?.0, &spec)?;

        let topic = queue.topic().cloned();
        let queue = queue.id;
        self.audit_consumer(queue, &spec, asks_exclusive);
        let consumer = self.add_consumer(session, queue, spec, settings.priority);
        if let Some(topic) = topic {
            self.open_reader(ReaderId(consumer.0), topic, settings.offset, Some(session));
        }
        Ok(consumer)
    }

    /// Lets a consumer get messages.
    pub fn start(&mut self, consumer: ConsumerId) {
        if let Some(state) = self.consumers.get_mut(&consumer) {
            state.is_started = true;
            self.offer(consumer);
            self.run();
        }
    }

    /// Ends a consumer without requeuing anything. Deliveries that are on their way are still
    /// output.
    pub fn cancel(&mut self, consumer: ConsumerId) {
        self.remove_consumer(consumer);
        self.run();
    }

    /// Sets the prefetch that the session's consumers of classic queues share. 0 means no limit.
    pub fn set_session_prefetch(&mut self, session: SessionId, prefetch: u32) -> Result<(), Error> {
        self.scope(session)?;
        if let Some(state) = self.sessions.get_mut(&session) {
            state.prefetch = prefetch;
        }
        self.resume(session);
        self.run();
        Ok(())
    }

    /// Takes a queue's next message, or only shows it to a client with `BROWSE_PROPERTY`. True if
    /// an `Output::Delivery` without a consumer will follow.
    pub fn get(&mut self, session: SessionId, queue: &str, no_ack: bool) -> Result<bool, Error> {
        let queue = self.readable(session, queue)?;
        let resource = queue.resource();
        if queue.topic().is_some() {
            return unsupported(format!(
                "basic.get not supported by stream queues {resource}"
            ));
        }
        let properties = &self.scope(session)?.0.client.properties;
        if properties.get(BROWSE_PROPERTY) == Some(&Value::Bool(true)) {
            return Ok(self.browse_next(session, queue.id));
        }
        if queue.is_quorum() && queue.settings.single_active {
            return Err(ErrorKind::Locked.because(format!(
                "cannot obtain access to locked {resource}. basic.get operations are not supported by quorum queues with \
                 single active consumer"
            )));
        }

        let id = queue.id;
        let Some(queue) = self.queues.get_mut(&id) else {
            return Ok(false);
        };
        queue.used_at = self.now;
        self.work_list.touch(queue);
        let entry = queue.ready.first(|entry| self.store.can_deliver(entry));

        // A get makes its client the last reader, with two exceptions. One through the management
        // API, which has no protocol, only inspects. And no get may hide the work that a cancelled
        // consumer still holds.
        let may_hide_work = queue.held.len() > 0
            && queue
                .last_reader
                .as_ref()
                .is_some_and(|it| !it.is_polling && it.session != session);
        if !may_hide_work
            && let Some(state) = self
                .sessions
                .get(&session)
                .filter(|state| state.client.protocol.is_some())
        {
            let had_auto_acked = queue
                .last_reader
                .as_ref()
                .is_some_and(|it| it.session == session && it.has_auto_acked);
            queue.last_reader = Some(Box::new(LastReader {
                client: state.client.clone(),
                session,
                is_polling: true,
                has_auto_acked: had_auto_acked || no_ack && entry.is_some(),
            }));
        }

        if let Some(entry) = entry {
            self.deliver(id, entry, session, None, !no_ack);
        } else {
            queue.meter.counts[Stat::GotNothing] += 1;
            self.count(session, Stat::GotNothing);
        }
        self.run();
        Ok(entry.is_some())
    }

    fn add_reply_queue(
        &mut self,
        session: SessionId,
        spec: &ConsumerSpec,
    ) -> Result<QueueId, Error> {
        let (state, _) = self.scope(session)?;
        let client = state.client.clone();
        if state.reply_queue.is_some() {
            return refuse("reply consumer already set");
        }
        if !spec.no_ack {
            return refuse("reply consumer cannot acknowledge");
        }

        let id = QueueId(self.next_id());
        let name = self.generate_name(&format!("{REPLY_TO}."));
        if let Some(state) = self.sessions.get_mut(&session) {
            state.reply_queue = Some(name.clone());
        }

        let spec = QueueSpec {
            auto_delete: true,
            ..QueueSpec::default()
        };
        self.insert_queue(Queue::new(
            self.now,
            id,
            client.vhost.clone(),
            name,
            Role::Reply,
            QueueType::Classic,
            spec,
        ));
        Ok(id)
    }

    fn add_consumer(
        &mut self,
        session: SessionId,
        queue: QueueId,
        spec: ConsumerSpec,
        priority: i64,
    ) -> ConsumerId {
        let id = ConsumerId(self.next_id());
        if let (Some(session), Some(queue)) =
            (self.sessions.get_mut(&session), self.queues.get_mut(&queue))
        {
            session.consumers.insert(id);
            queue.consumers.insert(id);
            queue.has_exclusive_consumer = spec.exclusive;
        }
        self.consumers.insert(
            id,
            Consumer::new(session, self.client_of(session), queue, spec, priority),
        );
        id
    }

    pub(super) fn client_of(&self, session: SessionId) -> Arc<Client> {
        self.sessions
            .get(&session)
            .map(|session| session.client.clone())
            .unwrap_or_default()
    }

    pub(super) fn remove_consumer(&mut self, id: ConsumerId) {
        let Some(consumer) = self.consumers.remove(&id) else {
            return;
        };
        let Some(queue) = self.queues.get_mut(&consumer.queue) else {
            return;
        };

        if let Some(session) = self.sessions.get_mut(&consumer.session) {
            session.consumers.remove(&id);
            session.passed_over.remove(&(consumer.served_at, id));
            session.reply_queue.take_if(|_| queue.role == Role::Reply);
        }
        if let ConsumerKind::Browser { .. } = consumer.kind {
            return queue.selection.browsers.retain(|other| *other != id);
        }

        queue.last_reader = Some(Box::new(LastReader {
            client: consumer.client.clone(),
            session: consumer.session,
            is_polling: false,
            has_auto_acked: consumer.has_auto_acked(),
        }));

        queue.consumers.remove(&id);
        if let Some(turns) = queue
            .turns
            .get_mut(&consumer.priority)
            .filter(|_| consumer.has_turn)
        {
            turns.retain(|other| *other != id);
            if turns.is_empty() {
                queue.turns.remove(&consumer.priority);
            }
        }

        queue.has_exclusive_consumer = false;
        queue.used_at = self.now;
        self.work_list.touch(queue);
        if queue.topic().is_some() {
            self.topics
                .requests
                .push_back(TopicRequest::Close(ReaderId(id.0)));
        }

        self.pass_on(id, &consumer);
        let Some(queue) = self.queues.get(&consumer.queue) else {
            return;
        };
        match queue.consumers.first() {
            Some(&oldest) if queue.settings.single_active => self.offer(oldest),
            None if queue.spec.auto_delete => self.remove_queue(consumer.queue, None),
            _ => {}
        }
    }
}

pub(super) fn check_consumer(
    queue: &Queue,
    session: &Session,
    spec: &ConsumerSpec,
) -> Result<(), Error> {
    let resource = queue.resource();
    let needs_prefetch = queue.topic().is_some() && session.link.is_none();
    if needs_prefetch && spec.prefetch == 0 {
        return refuse(format!(
            "consumer prefetch count is not set for stream {resource}"
        ));
    }
    if needs_prefetch && spec.no_ack {
        return unsupported(format!(
            "automatic acknowledgement not supported by stream {resource}"
        ));
    }
    if queue.settings.kind != QueueType::Classic && session.prefetch > 0 {
        return unsupported(format!("{resource} does not support global qos"));
    }
    if queue.has_exclusive_consumer
        || spec.exclusive && (queue.settings.single_active || !queue.consumers.is_empty())
    {
        return Err(ErrorKind::AccessRefused.because(format!("{resource} in exclusive use")));
    }
    Ok(())
}
