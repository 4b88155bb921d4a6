//! A new consumer: the queues that it reads, and for topics, the queue of its subscription.

use std::ops::RangeInclusive;
use std::sync::Arc;

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_queues::jms::{self, Address, AddressKind, SubscriberSpec};
use tabmq_queues::{
    Binding, Destination, ExchangeSpec, QueueSpec, Queues, SessionId, Table, Value,
};

use super::consume::Consumer;
use super::destinations::{check_parts, durable_queue};
use super::{Client, ConsumerNumber, Context, control};
use crate::broker::{public_queues, reads_many_queues};
use crate::limits::{NAME_BYTES_MAX, OBJECTS_MAX, PREFETCH_MAX};
use crate::{Error, Exception};

/// What a consumer asks for.
#[derive(Debug, Clone, Default)]
pub struct Subscription {
    /// Its name, which is only displayed.
    pub tag: Bytes,
    /// The parts of its destination, which may be patterns.
    pub from: Vec<Address>,
    /// The JMS selector. Blank selects all messages.
    pub selector: String,
    /// The most messages that wait for their ack. With 0 it gets one for each `pull`.
    pub prefetch: u32,
    /// True if a message is settled as soon as it is sent.
    pub is_auto: bool,
    /// Consumers with a higher priority are served first.
    pub priority: i8,
    /// While it is the oldest such consumer of a queue, it gets all messages.
    pub is_exclusive: bool,
    /// It is shown the messages that its queues have now, and takes none.
    pub is_browser: bool,
    /// It gets nothing that this client sends to a topic.
    pub no_local: bool,
    /// The name of a durable subscription.
    pub durable: Option<String>,
}

impl Client {
    /// Adds a consumer. It gets messages after this request's answer.
    pub fn subscribe(
        &mut self,
        subscription: Subscription,
        context: &mut Context,
    ) -> Result<ConsumerNumber, Error> {
        self.check_subscription(&subscription, context)?;
        let selector = jms::parse_selector(&subscription.selector)
            .map_err(|it| Exception::InvalidSelector.because(it.text))?;
        subscription
            .from
            .iter()
            .filter(|it| !reads_many_queues(it))
            .try_for_each(|it| context.queues.open_destination(it))?;

        // Handle pending notices first, or a wildcard would also take existing queues for new ones.
        context.broker.serve(context.queues);

        let spec = SubscriberSpec {
            tag: subscription.tag.slice(..subscription.tag.len().min(255)),
            prefetch: subscription.prefetch.min(PREFETCH_MAX),
            no_ack: subscription.is_auto,
            selector: selector.map(Arc::new),
            priority: subscription.priority.into(),
            is_exclusive: subscription.is_exclusive,
            is_browser: subscription.is_browser,
        };

        let number = self.open_consumer(context.queues)?;
        let session = self.session(number);
        let mut consumer = Consumer::new(spec.clone());
        self.attach(session, &subscription, &mut consumer, context)
            .inspect_err(|_| context.queues.close_session(session))?;
        context
            .broker
            .add_consumer(session, subscription.from, spec, context.queues);
        self.consumers.insert(number, consumer);
        self.answers.start_after(number);
        Ok(number)
    }

    /// Sends a copy of each scheduled message that is due in this time.
    pub(super) fn list_schedules(
        &mut self,
        to: Address,
        due: RangeInclusive<Instant>,
        context: &mut Context,
    ) -> Result<(), Error> {
        context.queues.open_destination(&to)?;
        let number = self.open_consumer(context.queues)?;
        let spec = SubscriberSpec {
            is_browser: true,
            no_ack: true,
            ..SubscriberSpec::default()
        };
        let mut consumer = Consumer {
            forwards: Some((to, due)),
            ..Consumer::new(spec)
        };
        // Without a scheduler there is nothing to list.
        consumer
            .read(self.session(number), jms::SCHEDULER, None, context.queues)
            .ok();
        self.consumers.insert(number, consumer);
        self.start(number, context);
        Ok(())
    }

    fn open_consumer(&mut self, queues: &mut Queues) -> Result<ConsumerNumber, Error> {
        let number = self
            .last_consumer
            .checked_add(1)
            .filter(|_| self.consumers.len() < OBJECTS_MAX);
        self.last_consumer =
            number.ok_or_else(|| Error::too_many("consumers of a connection", OBJECTS_MAX))?;
        queues.open_session(self.session(self.last_consumer));
        Ok(self.last_consumer)
    }

    fn check_subscription(
        &self,
        subscription: &Subscription,
        context: &Context,
    ) -> Result<(), Error> {
        self.logged_in()?;
        check_parts(&subscription.from)?;
        let refuse = |text: &str| Err(Exception::InvalidDestination.because(text));
        if subscription
            .durable
            .as_ref()
            .is_some_and(|name| name.is_empty() || name.len() > NAME_BYTES_MAX)
        {
            return Err(Error::new(format!(
                "A subscription's name has 1 to {NAME_BYTES_MAX} bytes"
            )));
        }

        for part in &subscription.from {
            if part.kind.is_temporary() {
                context.broker.check_owner(self.id, part)?;
            }
            if subscription.is_browser && !part.kind.is_queue() {
                return refuse("Only a queue can be browsed");
            }
            if subscription.durable.is_some() && part.kind.is_queue() {
                return refuse(
                    "Invalid Subscription: cannot durably subscribe to a Queue destination!",
                );
            }
            if subscription.durable.is_some() && (part.is_advisory() || part.kind.is_temporary()) {
                return refuse(
                    "Cannot create a durable subscription for an advisory or a temporary Topic",
                );
            }
        }
        Ok(())
    }

    fn attach(
        &self,
        session: SessionId,
        subscription: &Subscription,
        consumer: &mut Consumer,
        context: &mut Context,
    ) -> Result<(), Error> {
        let (queues, topics): (Vec<_>, Vec<_>) = subscription
            .from
            .iter()
            .partition(|part| part.kind.is_queue());
        for queue in queues.iter().filter(|queue| !reads_many_queues(queue)) {
            consumer.read(session, &queue.key(), Some(queue), context.queues)?;
        }
        if queues.iter().any(|queue| reads_many_queues(queue)) {
            let fits = |name: &Address| {
                queues
                    .iter()
                    .any(|it| reads_many_queues(it) && it.matches(name))
            };
            for queue in Vec::from_iter(public_queues(context.queues).filter(fits)) {
                // A queue that was declared through AMQP may refuse the subscriber, and is skipped.
                consumer
                    .read(session, &queue.name, None, context.queues)
                    .ok();
            }
        }

        if topics.is_empty() {
            return Ok(());
        }
        let queue = context
            .queues
            .atomically(|queues| self.open_subscription(subscription, &topics, queues))?;
        if topics.iter().any(|topic| topic.is_advisory()) {
            context.broker.replay(&topics, &queue, context.queues);
        }

        // The subscription's queue applies the selector when a message arrives.
        let spec = SubscriberSpec {
            selector: None,
            ..consumer.spec.clone()
        };
        let source = context.queues.subscribe(session, &queue, &spec)?;
        consumer.sources.push((source, None));
        consumer.subscription = Some(source);
        Ok(())
    }

    /// Declares and binds the queue of a subscription, and returns its name.
    fn open_subscription(
        &self,
        subscription: &Subscription,
        topics: &[&Address],
        queues: &mut Queues,
    ) -> Result<String, Error> {
        let session = control(self.id);
        let client_id = self.logged_in()?;
        let list = Address::list(&Vec::from_iter(topics.iter().map(|topic| (*topic).clone())));
        let is_durable = subscription.durable.is_some();
        let arguments = [
            (jms::TOPICS, Some(&*list)),
            (
                jms::SELECTOR,
                Some(&*subscription.selector).filter(|text| !text.is_empty()),
            ),
            (jms::NO_LOCAL, subscription.no_local.then_some(&*client_id)),
            (jms::CLIENT_ID, Some(&*client_id)),
            (jms::SUBSCRIPTION_NAME, subscription.durable.as_deref()),
            // Override the virtual host's default type, because a quorum queue would store all
            // messages and limit their deliveries.
            ("x-queue-type", Some("classic")),
        ];
        let arguments: Table = arguments
            .into_iter()
            .filter_map(|(name, it)| Some((name, Value::text(it?))))
            .collect();

        let queue = match &subscription.durable {
            Some(name) => durable_queue(&client_id, name),
            None => format!(
                "{}{}.{}",
                Address::SUBSCRIPTION,
                self.id.0,
                self.last_consumer
            ),
        };

        if let (Some(old), Some(name)) = (
            queues.queue(queues.jms_vhost(), &queue),
            &subscription.durable,
        ) {
            if old.consumers > 0 {
                return Err(Error::new(format!(
                    "Durable consumer is in use for client: {client_id} and subscriptionName: {name}"
                )));
            }
            if old.spec.arguments != arguments {
                queues.delete_queue(session, &queue, false, false)?;
            }
        }

        let spec = QueueSpec {
            durable: is_durable,
            exclusive: !is_durable,
            auto_delete: !is_durable,
            arguments,
        };
        queues.declare_queue(session, &queue, Some(spec))?;

        for topic in topics {
            if topic.is_advisory() {
                let spec = ExchangeSpec {
                    kind: "topic".into(),
                    internal: true,
                    ..ExchangeSpec::default()
                };
                queues.declare_exchange(session, jms::ADVISORIES, Some(spec))?;
            }
            let key = if topic.kind == AddressKind::TempTopic {
                Bytes::new()
            } else {
                topic.binding_key()
            };
            let destination = Destination::Queue((*queue).into());
            queues.bind(
                session,
                &topic.exchange(),
                Binding {
                    destination,
                    key,
                    arguments: Table::default(),
                },
            )?;
        }
        Ok(queue)
    }
}
