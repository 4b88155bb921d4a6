//! The subscriptions of a connection, and the queues that it declares for them and for its replies.

use std::collections::BTreeSet;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_jms::limits::OBJECTS_MAX;
use tabmq_queues::{Binding, ConsumerId, ConsumerSpec, Name, QueueSpec, Queues, SessionId, Table};

use super::declaration::{
    SUBSCRIPTION_PREFIX, consumer_arguments, is_durable, queue_spec, subscription_queue,
};
use super::destination::{Destination, TEMP_QUEUE};
use super::refusal::{Refusal, number_in, quoted};
use crate::frame::Frame;

/// A consumer tag is one of these before the subscription's id, or before its destination if it has
/// no id.
const BY_ID: &str = "T_";
const BY_DESTINATION: &str = "Q_";
/// The most names in `Subscriptions::declared`. A forgotten queue is declared again.
const DECLARED_MAX: usize = 100_000;

/// The `ack` header of a SUBSCRIBE frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AckMode {
    Auto,
    /// An ack or a nack also settles all earlier messages of the connection.
    Client,
    Individual,
}

/// One subscription, with the queue that it consumes.
#[derive(Debug, Clone)]
pub(crate) struct Subscription {
    /// The consumer tag, which is also the first part of each message id.
    pub tag: String,
    pub mode: AckMode,
    queue: Name,
    /// The routing key of `/topic/…`.
    topic: Option<String>,
}

impl Subscription {
    pub(crate) fn id(&self) -> Option<&str> {
        self.tag.strip_prefix(BY_ID)
    }

    /// Tells the client that the queue was deleted.
    pub(crate) fn cancellation(&self) -> Refusal {
        let body = format!(
            "The server has canceled a subscription.\nNo more messages will be delivered for {}.\n",
            described(&self.tag)
        );
        Refusal::new("Server cancelled subscription", body)
            .with("subscription", &self.tag[BY_ID.len()..])
    }
}

/// All subscriptions of one connection.
#[derive(Debug, Clone)]
pub(crate) struct Subscriptions {
    session: SessionId,
    active: SortedMap<String, ConsumerId>,
    /// All subscriptions, including the cancelled ones whose last deliveries may still come.
    all: SortedMap<ConsumerId, Subscription>,
    /// As in RabbitMQ, only the first use of `/queue/…` on a connection declares the queue, so
    /// later frames need no arguments.
    declared: BTreeSet<String>,
    /// As on an AMQP channel, a `prefetch-count` also holds for the later subscriptions.
    prefetch: u32,
}

impl Subscriptions {
    pub(crate) fn new(session: SessionId) -> Self {
        Self {
            session,
            active: SortedMap::new(),
            all: SortedMap::new(),
            declared: BTreeSet::new(),
            prefetch: 0,
        }
    }

    pub(crate) fn get(&self, consumer: ConsumerId) -> Option<&Subscription> {
        self.all.get(&consumer)
    }

    /// The active subscription with this consumer tag.
    pub(crate) fn find(&self, tag: &str) -> Option<&Subscription> {
        self.all.get(self.active.get(tag)?)
    }

    pub(crate) fn is_active(&self, consumer: ConsumerId) -> bool {
        self.get(consumer)
            .is_some_and(|it| self.active.get(&it.tag) == Some(&consumer))
    }

    /// The active consumers that don't acknowledge.
    pub(crate) fn without_acks(&self) -> impl Iterator<Item = ConsumerId> {
        self.active
            .values()
            .copied()
            .filter(|id| self.get(*id).is_some_and(|it| it.mode == AckMode::Auto))
    }

    /// Forgets a consumer. Returns its subscription if that was active.
    pub(crate) fn remove(&mut self, consumer: ConsumerId) -> Option<Subscription> {
        let is_active = self.is_active(consumer);
        let subscription = self.all.remove(&consumer).filter(|_| is_active)?;
        self.active.remove(&subscription.tag);
        Some(subscription)
    }

    /// Declares the queue of `/queue/…`, unless this connection has done so.
    pub(crate) fn declare(
        &mut self,
        frame: &Frame,
        to: &Destination,
        queues: &mut Queues,
    ) -> Result<(), Refusal> {
        let Destination::Queue(name) = to else {
            return Ok(());
        };
        if name.is_empty() {
            return Err(Refusal::new(
                "Invalid destination",
                "Destination cannot be blank",
            ));
        }
        if !self.declared.contains(name) {
            self.declare_queue(name, frame, to, queues)?;
            if self.declared.len() >= DECLARED_MAX {
                self.declared.pop_first();
            }
            self.declared.insert(name.clone());
        }
        Ok(())
    }

    /// Adds the consumer of a SUBSCRIBE. It gets nothing until `Queues::start`.
    pub(crate) fn subscribe(
        &mut self,
        frame: &Frame,
        from: &Destination,
        queues: &mut Queues,
    ) -> Result<ConsumerId, Refusal> {
        // RabbitMQ makes this check before it uses its channel, so the text has no reply code.
        if let Destination::Topic(_) = from {
            let (exchange, key) = from.route();
            queues
                .check_binding_key(self.session, exchange, key.as_bytes())
                .map_err(|error| Refusal::new("access_refused", error.text).fatal())?;
        }

        let prefetch = number_in(frame, "prefetch-count")?.unwrap_or(self.prefetch);
        let mode = match frame.header("ack").map(|mode| &mode[..]) {
            None | Some(b"auto") => AckMode::Auto,
            Some(b"client") => AckMode::Client,
            Some(b"client-individual") => AckMode::Individual,
            _ => {
                return Err(Refusal::unparsable(
                    "The header ack must be auto, client or client-individual",
                ));
            }
        };

        let tag = tag_of(frame)
            .map_err(|_| Refusal::unparsable(format!("An id may not start with {TEMP_QUEUE}")))?;
        if self.active.contains_key(&tag) {
            let body = format!("A subscription identified by '{tag}' already exists.");
            return Err(Refusal::new("Duplicated subscription identifier", body).fatal());
        }
        let arguments = consumer_arguments(frame)?;

        self.declare(frame, from, queues)?;
        self.prefetch = prefetch;
        queues.set_session_mode(self.session, |mode| {
            mode.prefetch = prefetch.try_into().unwrap_or(u16::MAX)
        });

        let (exchange, key) = from.route();
        let topic = matches!(from, Destination::Topic(_)).then(|| key.to_owned());
        let subscription = |queue| Subscription {
            tag,
            mode,
            queue,
            topic,
        };
        if exchange.is_empty() {
            return self.consume(subscription(key.into()), arguments, queues);
        }

        let name = subscription_queue(frame, key)
            .map_or_else(|| queues.generate_name(SUBSCRIPTION_PREFIX), Name::from);
        let is_new = queues.declare_queue(self.session, &name, None).is_err();
        let queue = self.declare_queue(&name, frame, from, queues)?;
        let destination = tabmq_queues::Destination::Queue(queue.clone());
        let binding = Binding {
            destination,
            key: key.to_owned().into(),
            arguments: Table::default(),
        };
        let bound = queues
            .bind(self.session, exchange, binding)
            .map_err(Refusal::from);
        let consumer =
            bound.and_then(|()| self.consume(subscription(queue.clone()), arguments, queues));
        if consumer.is_err() && is_new {
            queues.delete_queue(self.session, &queue, false, false).ok();
        }
        consumer
    }

    /// Cancels the consumer of an UNSUBSCRIBE. Its last deliveries may still come, until `remove`.
    pub(crate) fn unsubscribe(
        &mut self,
        frame: &Frame,
        queues: &mut Queues,
    ) -> Result<ConsumerId, Refusal> {
        let tag = tag_of(frame)?;
        let consumer = self.active.remove(&tag).ok_or_else(|| {
            let body = format!(
                "UNSUBSCRIBE must refer to an existing subscription.\nSubscription to {} not found.\n",
                described(&tag)
            );
            Refusal::new("No subscription found", body)
        })?;

        queues.cancel(consumer);
        let topic = self
            .get(consumer)
            .and_then(|it| it.topic.as_ref())
            .filter(|_| is_durable(frame));
        if let Some(queue) = topic.and_then(|key| subscription_queue(frame, key)) {
            queues.delete_queue(self.session, &queue, false, false)?;
        }
        Ok(consumer)
    }

    /// The queue behind `/temp-queue/NAME`. Its first use declares it, and subscribes to it.
    pub(crate) fn reply_queue(&mut self, name: &str, queues: &mut Queues) -> Result<Name, Refusal> {
        let tag = [BY_ID, TEMP_QUEUE, name].concat();
        if let Some(subscription) = self.find(&tag) {
            return Ok(subscription.queue.clone());
        }

        let spec = QueueSpec {
            exclusive: true,
            auto_delete: true,
            ..QueueSpec::default()
        };
        let queue = queues.declare_queue(self.session, "", Some(spec))?.name;
        let subscription = Subscription {
            tag,
            mode: AckMode::Auto,
            queue: queue.clone(),
            topic: None,
        };
        let consumer = self.consume(subscription, Table::default(), queues)?;
        queues.start(consumer);
        Ok(queue)
    }

    fn declare_queue(
        &self,
        name: &str,
        frame: &Frame,
        destination: &Destination,
        queues: &mut Queues,
    ) -> Result<Name, Refusal> {
        let name = queues
            .declare_queue(self.session, name, Some(queue_spec(frame, destination)?))?
            .name;
        // Without this header, RabbitMQ 4.3 makes a queue exclusive if it is not durable.
        if frame.header("exclusive").is_some() {
            queues.warn_of_transient_queue(self.session, &name);
        }
        Ok(name)
    }

    fn consume(
        &mut self,
        subscription: Subscription,
        arguments: Table,
        queues: &mut Queues,
    ) -> Result<ConsumerId, Refusal> {
        let Subscription {
            tag, mode, queue, ..
        } = &subscription;
        if self.active.len() >= OBJECTS_MAX {
            return Err(Refusal::too_many(
                "subscriptions of a connection",
                OBJECTS_MAX,
            ));
        }
        let spec = ConsumerSpec {
            tag: Bytes::copy_from_slice(&tag.as_bytes()[..tag.floor_char_boundary(255)]),
            no_ack: *mode == AckMode::Auto,
            exclusive: false,
            prefetch: self.prefetch,
            arguments,
        };
        let consumer = queues.consume(self.session, queue, spec)?;
        self.active.insert(tag.clone(), consumer);
        self.all.insert(consumer, subscription);
        Ok(consumer)
    }
}

/// The consumer tag that a SUBSCRIBE or an UNSUBSCRIBE means.
fn tag_of(frame: &Frame) -> Result<String, Refusal> {
    match (frame.text("id"), frame.text("destination")) {
        (Some(id), _) if id.starts_with(TEMP_QUEUE) => Err(Refusal::new(
            "Invalid id",
            format!("UNSUBSCRIBE 'id' may not start with {TEMP_QUEUE}\n"),
        )),
        (Some(id), _) => Ok([BY_ID, &id].concat()),
        (None, Some(destination)) => Ok([BY_DESTINATION, &destination].concat()),
        (None, None) => Err(Refusal::new(
            "Missing destination or id",
            "UNSUBSCRIBE must include a 'destination' or 'id' header",
        )),
    }
}

fn described(tag: &str) -> String {
    let header = if tag.starts_with(BY_ID) {
        "id"
    } else {
        "destination"
    };
    quoted(format!("{header}='{}'", &tag[BY_ID.len()..]))
}
