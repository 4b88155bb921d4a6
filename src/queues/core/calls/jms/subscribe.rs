//! Subscribers: consumers with selectors and groups, which their session's credit limits.

use bytes::Bytes;

use crate::calls::checks::{not_found, queue_named, unsupported};
use crate::calls::consume::check_consumer;
use crate::entry::QueueId;
use crate::jms::{Release, SCHEDULER, SELECTOR, SubscriberSpec};
use crate::search::Search;
use crate::session::{Consumer, ConsumerKind, PendingOutput};
use crate::{
    ConsumerId, ConsumerSpec, DeliveryId, Error, MessageId, Name, Queues, SessionId, Value,
};

impl Queues {
    /// Adds a subscriber. From then on, each delivery to this session uses one credit. The session
    /// starts without any.
    pub fn subscribe(
        &mut self,
        session: SessionId,
        queue: &str,
        spec: &SubscriberSpec,
    ) -> Result<ConsumerId, Error> {
        let arguments = spec
            .selector
            .iter()
            .map(|it| (SELECTOR, Value::text(it.text())))
            .collect();
        let tag = Bytes::copy_from_slice(&spec.tag);
        let no_ack = spec.no_ack;
        let prefetch = spec.prefetch;
        let consumer_spec = ConsumerSpec {
            tag,
            no_ack,
            exclusive: false,
            prefetch,
            arguments,
        };

        let queue = if spec.is_browser && queue == SCHEDULER {
            self.scheduler()
                .ok_or_else(|| not_found(queue_named(self.jms.vhost(), queue)))?
        } else {
            let queue = self.readable(session, queue)?;
            if queue.topic().is_some() {
                return unsupported(format!(
                    "{} is a stream, which JMS can't read; declare a queue with x-kafka-topic",
                    queue.resource()
                ));
            }
            if !spec.is_browser {
                check_consumer(queue, self.scope(session)?.0, &consumer_spec)?;
            }
            queue.id
        };

        let id = ConsumerId(self.next_id());
        let kind = match spec.is_browser {
            true => ConsumerKind::Browser {
                before: MessageId(id.0),
            },
            false => ConsumerKind::Subscriber {
                is_exclusive: spec.is_exclusive,
            },
        };

        if let (Some(session), Some(queue)) =
            (self.sessions.get_mut(&session), self.queues.get_mut(&queue))
        {
            session.credit.get_or_insert(0);
            session.consumers.insert(id);
            if spec.is_browser {
                queue.selection.browsers.push(id);
            } else {
                // Searches aren't told of requeued entries while the queue has no subscriber, so
                // the first subscriber resets them.
                for other in queue
                    .consumers
                    .iter()
                    .take_while(|_| queue.selection.subscribers == 0)
                {
                    self.consumers
                        .entry(*other)
                        .and_modify(|other| other.search = Search::default());
                }
                queue.consumers.insert(id);
                queue.selection.subscribers += 1;
                queue.ready.restore_order();
            }
        }

        let search = Search::new(spec.selector.clone());
        let consumer = Consumer::new(
            session,
            self.client_of(session),
            queue,
            consumer_spec,
            spec.priority,
        );
        self.consumers.insert(
            id,
            Consumer {
                kind,
                search,
                ..consumer
            },
        );

        if spec.is_exclusive && !spec.is_browser {
            self.choose_exclusive(queue);
        }
        self.start(id);
        Ok(id)
    }

    /// The name of a consumer's queue.
    pub fn queue_of(&self, consumer: ConsumerId) -> Option<&Name> {
        Some(&self.queues.get(&self.consumers.get(&consumer)?.queue)?.name)
    }

    /// The number of deliveries that a session with subscribers may still get. Negative if it has
    /// received too many.
    pub fn credit(&self, session: SessionId) -> i64 {
        self.sessions
            .get(&session)
            .and_then(|session| session.credit)
            .unwrap_or(0)
    }

    /// Changes `credit`.
    pub fn add_credit(&mut self, session: SessionId, more: i64) {
        if let Some(state) = self.sessions.get_mut(&session) {
            state.credit = Some(state.credit.unwrap_or(0).saturating_add(more));
            self.resume(session);
            self.run();
        }
    }

    /// True if a subscriber of this session has not looked at all messages that are there.
    pub fn is_searching(&self, session: SessionId) -> bool {
        let mut ids = self
            .sessions
            .get(&session)
            .into_iter()
            .flat_map(|session| &session.consumers);
        ids.any(|id| {
            let Some(consumer) = self.consumers.get(id) else {
                return false;
            };
            let Some(queue) = self.queues.get(&consumer.queue) else {
                return false;
            };
            let search = &consumer.search;
            let has_more = queue.ready.by_level().any(|(level, entries)| {
                search.first_again(level).is_some()
                    || entries.iter_from(search.from(level)).next().is_some()
            });
            matches!(consumer.kind, ConsumerKind::Browser { .. })
                || has_more && queue.is_active(*id)
        })
    }

    /// Ends a session's consumers and drops its outputs. `release` says what becomes of each
    /// delivery that it holds.
    pub fn unsubscribe(&mut self, id: SessionId, release: &dyn Fn(DeliveryId) -> Release) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let first_unsent = session.unsent().next();
        for pending in std::mem::take(&mut session.outputs) {
            if let PendingOutput::Delivery(outgoing) = pending
                && outgoing.message.is_none()
            {
                self.store.end_lease(outgoing.message_id);
            }
        }
        session.output_bytes = 0;

        let held = Vec::from_iter(session.held.iter());
        let consumers = session.consumers.clone();
        for held in held {
            let release = release(held.id);
            if release == Release::Keep || self.take_delivery(id, held.id).is_none() {
                continue;
            }
            let was_sent = first_unsent.is_none_or(|first| held.id < first);
            if release == Release::Seen {
                self.requeue(held.queue, held.message, true);
            } else if let Some(entry) = self.take_entry(held.queue, held.message) {
                self.make_ready(held.queue, entry, was_sent);
            }
        }

        consumers
            .into_iter()
            .for_each(|consumer| self.remove_consumer(consumer));
        self.resume(id);
        self.run();
    }

    /// Returns deliveries to their queues without counting them as delivered. `were_sent` is only
    /// for the events.
    pub fn give_back(&mut self, session: SessionId, deliveries: &[DeliveryId], were_sent: bool) {
        for delivery in deliveries {
            if let Some(held) = self.take_delivery(session, *delivery)
                && let Some(entry) = self.take_entry(held.queue, held.message)
            {
                self.make_ready(held.queue, entry, were_sent);
            }
        }
        self.run();
    }

    /// Passes the message groups and the exclusive role of an ended consumer on to the others.
    pub(in crate::calls) fn pass_on(&mut self, id: ConsumerId, consumer: &Consumer) {
        let Some(queue) = self.queues.get_mut(&consumer.queue) else {
            return;
        };
        let selection = &mut queue.selection;
        selection.subscribers -= u32::from(consumer.kind != ConsumerKind::Plain);
        let was_exclusive = selection.exclusive == Some(id);
        if selection
            .groups
            .free((selection.subscribers > 0).then_some(id))
        {
            self.group_freed(consumer.queue, 0);
        }
        if was_exclusive {
            self.choose_exclusive(consumer.queue);
        }
    }

    fn choose_exclusive(&mut self, id: QueueId) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let exclusive = queue.consumers.iter().rev().filter_map(|id| {
            let consumer = self.consumers.get(id)?;
            (consumer.kind == ConsumerKind::Subscriber { is_exclusive: true })
                .then_some((*id, consumer.priority))
        });
        queue.selection.exclusive = exclusive
            .max_by_key(|(_, priority)| *priority)
            .map(|(id, _)| id);
        // Free all groups, because one that a waiting consumer owns would never be served.
        queue.selection.groups.free(None);
        let consumers = queue.consumers.clone();
        self.group_freed(id, 0);
        consumers
            .into_iter()
            .for_each(|consumer| self.offer(consumer));
    }

    pub(super) fn group_freed(&mut self, id: QueueId, first: u64) {
        for id in self
            .queues
            .get(&id)
            .into_iter()
            .flat_map(|queue| &queue.consumers)
        {
            if let Some(consumer) = self.consumers.get_mut(id) {
                consumer.search.group_freed(first);
            }
        }
    }
}
