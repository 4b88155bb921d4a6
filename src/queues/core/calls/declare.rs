//! Declaring, purging and deleting queues.

use tabmq_journal::streams::topic_of;

use super::checks::{
    REPLY_TO, check_new_name, check_owner, clean, detach, exchange_named, locked, not_found,
    queue_named, refuse, unsupported,
};
use super::jobs::holds_jobs;
use crate::access::Access;
use crate::audit::Place;
use crate::entry::{Entry, QueueId};
use crate::jms::{Filter, Notice};
use crate::queue::{Queue, Role};
use crate::session::PendingOutput;
use crate::settings::{QueueType, sets_delivery_limit};
use crate::state::Timer;
use crate::stats::Stat;
use crate::store::record;
use crate::{
    Declared, Destination, DropReason, Error, Name, Policy, QueueSettings, QueueSpec, Queues,
    SessionId, Value,
};

impl Queues {
    /// Declares a queue. Without a `spec` the declaration is passive, and only finds it. The empty
    /// name asks for a generated one.
    pub fn declare_queue(
        &mut self,
        session: SessionId,
        name: &str,
        spec: Option<QueueSpec>,
    ) -> Result<Declared, Error> {
        let (client, vhost) = self.caller(session)?;
        let name = clean(name);
        let missing = || not_found(queue_named(&client.vhost, &name));

        if name.starts_with(REPLY_TO) {
            let exists = name == REPLY_TO || vhost.queues.contains_key(&*name);
            return exists
                .then(|| Declared {
                    name: (*name).into(),
                    ready: 0,
                    consumers: 1,
                })
                .ok_or_else(missing);
        }

        let id = match spec {
            Some(spec) => self.ensure_queue(session, &name, "amq.gen-", spec)?,
            None => {
                let queue = self.lookup(&client.vhost, &name).ok_or_else(missing)?;
                check_owner(queue, session)?;
                queue.id
            }
        };

        let queue = self.queues.get_mut(&id).ok_or_else(missing)?;
        queue.used_at = self.now;
        self.churn.counts[Stat::QueueDeclared] += 1;

        let queue = &self.queues[&id];
        let name = queue.name.clone();
        let consumers = queue.consumers.len() as u32;
        let declared = Declared {
            name,
            ready: self.ready_count(queue),
            consumers,
        };
        self.await_definition(
            session,
            &record::key(record::QUEUE, &[&client.vhost, &declared.name]),
        );
        self.run();
        Ok(declared)
    }

    /// Deletes a queue, and returns the number of its ready messages. A missing one is no error.
    pub fn delete_queue(
        &mut self,
        session: SessionId,
        name: &str,
        if_unused: bool,
        if_empty: bool,
    ) -> Result<u64, Error> {
        let (client, vhost) = self.caller(session)?;
        let name = clean(name);
        let resource = queue_named(&client.vhost, &name);
        vhost.permit(&client, Access::Configure, resource)?;

        let Some(queue) = self
            .lookup(&client.vhost, &name)
            .filter(|queue| queue.is_declared())
        else {
            return Ok(0);
        };

        check_owner(queue, session)?;
        if queue.is_quorum() && (if_unused || if_empty) {
            let flag = if if_unused { "if-unused" } else { "if-empty" };
            return unsupported(format!(
                "cannot delete {resource}. queue.delete operations with {flag} flag set are not supported by quorum queues"
            ));
        }

        let id = queue.id;
        let ready = queue.ready.len();
        if if_empty && ready > 0 {
            return refuse(format!("{resource} not empty"));
        }
        if if_unused && !queue.consumers.is_empty() && queue.topic().is_none() {
            return refuse(format!("{resource} in use"));
        }

        self.change(session, |queues| queues.remove_queue(id, Some(session)));
        Ok(ready)
    }

    /// Deletes a queue's ready messages, and returns their number.
    pub fn purge(&mut self, session: SessionId, queue: &str) -> Result<u64, Error> {
        let queue = self.readable(session, queue)?;
        if queue.topic().is_some() {
            return unsupported(format!(
                "queue.purge not supported by stream queues {}",
                queue.resource()
            ));
        }

        let id = queue.id;
        let ready = queue.ready.len();
        self.change(session, |queues| {
            if let Some(mut queue) = queues.queues.remove(&id) {
                let entries = queue.ready.drain();
                queues.drop_entries(&queue, entries, DropReason::Purged);
                queues.work_list.touch(&mut queue);
                queues.queues.insert(id, queue);
            }
        });
        Ok(ready)
    }

    /// Creates a queue, or checks that the existing one is equivalent. Without a name, the queue
    /// gets a generated one with this prefix.
    pub(super) fn ensure_queue(
        &mut self,
        session: SessionId,
        name: &str,
        prefix: &str,
        mut spec: QueueSpec,
    ) -> Result<QueueId, Error> {
        let (client, vhost) = self.caller(session)?;

        spec.durable &= !spec.exclusive;
        let default = vhost
            .spec
            .default_queue_type
            .as_deref()
            .filter(|kind| *kind != "classic");
        if let Some(kind) = default.filter(|_| spec.durable && !spec.auto_delete)
            && spec.arguments.get("x-queue-type").is_none()
        {
            spec.arguments.set("x-queue-type", Value::text(kind));
        }
        spec.arguments = detach(&spec.arguments)?;

        let name: Name = if name.is_empty() {
            let kind = QueueType::of(queue_named(&client.vhost, name), &spec.arguments)?;
            if kind != QueueType::Classic {
                return refuse(format!(
                    "Cannot declare a server-named queue for type rabbit_{}_queue",
                    kind.as_str()
                ));
            }
            self.generate_name(prefix)
        } else {
            check_new_name("queue", name)?;
            name.into()
        };

        let (_, vhost) = self.scope(session)?;
        let resource = queue_named(&client.vhost, &name);
        vhost.permit(&client, Access::Configure, resource)?;

        let existing = self.lookup(&client.vhost, &name);
        if let Some(queue) = existing.filter(|queue| queue.is_declared()) {
            if queue.owner != spec.exclusive.then_some(session.connection) {
                return Err(locked(queue));
            }
            QueueSettings::check_equivalent(resource, &queue.spec, &spec)?;
            let id = queue.id;
            let current = queue.spec.arguments.clone();
            self.audit_redeclaration(resource, current, &spec.arguments);
            return Ok(id);
        }

        let kind = QueueSettings::check(resource, &spec)?;
        Filter::of(&spec.arguments)?;
        let argument = |name| spec.arguments.get(name).and_then(Value::as_str);
        if let Some(exchange) = argument("x-dead-letter-exchange") {
            vhost.permit(&client, Access::Read, resource)?;
            vhost.permit(
                &client,
                Access::Write,
                exchange_named(&client.vhost, exchange),
            )?;
        }
        if let Some(topic) = argument("x-kafka-topic") {
            self.check_source(resource, topic)?;
            self.permit_topic(&client, topic)?;
        }

        if let Some(topic) = existing.map(|queue| queue.id) {
            if kind == QueueType::Stream {
                self.audit_arguments(Place::Queue, &spec.arguments, &resource);
                self.declare_topic(topic, Some(spec));
                return Ok(topic);
            }
            // A queue hides the topic of its name.
            self.remove_queue(topic, None);
        }

        let id = QueueId(self.next_id());
        let role = if kind == QueueType::Stream {
            Self::stream_role(&client.vhost, &name, false, self.is_separate())
        } else {
            Role::Plain
        };
        let mut queue = Queue::new(self.now, id, client.vhost.clone(), name, role, kind, spec);
        if let Some(connection) = self
            .connections
            .get_mut(&session.connection)
            .filter(|_| queue.spec.exclusive)
        {
            queue.owner = Some(session.connection);
            connection.exclusive_queues.insert(id);
        }

        self.churn.counts[Stat::QueueCreated] += 1;
        self.insert_queue(queue);
        self.store_queue(id);
        self.open_topics(id, Some(session));
        Ok(id)
    }

    /// Adds a queue to its virtual host, with the policy that applies.
    pub(super) fn insert_queue(&mut self, queue: Queue) {
        let id = queue.id;
        if let Some(vhost) = self
            .vhosts
            .get_mut(&queue.vhost)
            .filter(|_| !queue.is_delay())
        {
            vhost.queues.insert(queue.name.clone(), id);
        }
        self.audit_arguments(Place::Queue, &queue.spec.arguments, &queue.resource());
        self.notify_queue(&queue, Notice::Added);
        self.queues.insert(id, Box::new(queue));
        self.apply_queue_policy(id);
    }

    pub(super) fn apply_queue_policy(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        self.work_list.touch(queue);
        if let Some(vhost) = self
            .vhosts
            .get(&queue.vhost)
            .filter(|_| queue.role != Role::Reply && !queue.is_delay())
        {
            let kind = queue.settings.kind;
            // A time to live, a length limit or an expiry would delete jobs.
            let policy = Policy::choose(&vhost.policies, kind.target(), &queue.name)
                .filter(|_| !holds_jobs(vhost, queue));
            let chosen = policy.map(|(_, policy)| policy);
            let settings = QueueSettings::new(kind, &queue.spec.arguments, chosen);

            if settings.expires != queue.settings.expires {
                queue.used_at = self.now;
            }
            queue.dead.is_enabled = settings.is_at_least_once(&queue.spec.arguments, chosen);
            queue.settings = settings;
            queue.sets_delivery_limit = sets_delivery_limit(&queue.spec.arguments, chosen);
            queue.follow_version(self.limits.version);
            queue.policy = policy.map(|(name, _)| name.clone());
            if !queue.dead.is_enabled {
                self.release_dead_letters(id);
            }
            self.audit_queue(id);
        }
        self.topology_changed();
    }

    /// Writes a queue's definition, if it is durable.
    pub(super) fn store_queue(&mut self, id: QueueId) {
        if let Some(queue) = self.queues.get(&id).filter(|queue| queue.spec.durable) {
            let owns_topic = matches!(
                queue.role,
                Role::Stream {
                    owns_topic: true,
                    ..
                }
            );
            let key = record::key(record::QUEUE, &[&queue.vhost, &queue.name]);
            let is_separate = queue
                .topic()
                .is_some_and(|it| *it != topic_of(&queue.vhost, &queue.name, false));
            let QueueSpec {
                auto_delete,
                arguments,
                ..
            } = &queue.spec;
            self.store.define(
                key,
                record::queue(id.0, *auto_delete, owns_topic, is_separate, arguments),
            );
        }
    }

    /// Deletes a queue with its bindings, consumers and messages. `session` waits for the deletion
    /// of a stream's topic.
    pub(super) fn remove_queue(&mut self, id: QueueId, session: Option<SessionId>) {
        let Some(mut queue) = self.queues.remove(&id) else {
            return;
        };

        self.work_list
            .timers
            .remove(&(queue.timer, Timer::Queue(id)));
        if !queue.is_delay() {
            self.churn.counts[Stat::QueueDeleted] +=
                u64::from(queue.is_declared() && queue.role != Role::Reply);
            // The definition is deleted first. If the server ends in between, the next load finds
            // only orphans.
            self.store
                .undefine(&record::key(record::QUEUE, &[&queue.vhost, &queue.name]));
            if let Some(vhost) = self.vhosts.get_mut(&queue.vhost) {
                vhost.queues.remove(&queue.name);
            }
            self.remove_destination(&queue.vhost, Destination::Queue(queue.name.clone()));
        }

        if let Some(connection) = queue
            .owner
            .and_then(|owner| self.connections.get_mut(&owner))
        {
            connection.exclusive_queues.remove(&id);
        }

        self.notify_queue(&queue, Notice::Removed);
        self.tell_of_deletion(&queue.watchers);

        queue
            .selection
            .reads
            .iter()
            .for_each(|message| self.store.end_lease(*message));
        for id in queue.consumers.iter().chain(&queue.selection.browsers) {
            if let Some(consumer) = self.consumers.remove(id)
                && let Some(session) = self.sessions.get_mut(&consumer.session)
            {
                session.consumers.remove(id);
                self.work_list
                    .send(consumer.session, session, PendingOutput::Cancelled(*id));
            }
        }

        self.drop_all_entries(&mut queue, DropReason::Deleted);
        self.topology_changed();

        self.close_topics(&queue, session);
    }

    /// Deletes a queue's entries in every state: ready, held by a client, and on their way to
    /// another queue.
    pub(super) fn drop_all_entries(&mut self, queue: &mut Queue, reason: DropReason) {
        let leaving = std::mem::take(&mut queue.leaving);
        leaving
            .iter()
            .filter(|it| it.is_leased)
            .for_each(|it| self.store.end_lease(it.entry.message));

        let letters = std::mem::take(&mut queue.dead.window);
        letters
            .iter()
            .filter(|it| it.is_leased)
            .for_each(|it| self.store.end_lease(it.entry.message));
        queue.dead.backlog.clear();
        queue.dead.bytes = 0;
        queue.held_bytes = 0;

        let entries = leaving
            .into_iter()
            .map(|it| it.entry)
            .chain(queue.held.drain())
            .chain(queue.ready.drain());
        let entries = entries.chain(queue.dead.entries.drain());
        self.drop_entries(queue, entries, reason);
    }

    pub(super) fn drop_entries(
        &mut self,
        queue: &Queue,
        entries: impl Iterator<Item = Entry>,
        reason: DropReason,
    ) {
        for entry in entries {
            self.trace.dropped(queue, entry.message, reason);
            self.store.remove_entry(queue.id, &entry);
        }
    }
}
