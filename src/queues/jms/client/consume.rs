//! A consumer's life: its deliveries, its prefetch, its pulls and its end.

use std::ops::RangeInclusive;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::jms::{Address, AddressKind, Release, SubscriberSpec, fields};
use tabmq_queues::{ConsumerId, Delivery, DeliveryId, Queues, SessionId, Value};

use super::links::Credit;
use super::{Client, ConsumerNumber, Context, Dispatch, Event, control};
use crate::limits::PREFETCH_MAX;
use crate::{Error, JmsMessage};

/// The credit of a consumer that only its socket limits.
const UNLIMITED: i64 = i64::MAX / 2;
/// A pull that has timed out checks this often whether its search has ended.
const SEARCH_POLL: Duration = Duration::from_millis(2);

/// A message that a client has and has not settled.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unacked {
    /// `None` for a browser's message.
    pub delivery: Option<DeliveryId>,
    /// The hash of its JMSMessageID.
    pub id: u64,
    /// True while it counts towards the prefetch.
    pub has_credit: bool,
}

/// A JMS consumer, with its unacknowledged messages.
#[derive(Debug, Clone)]
pub(super) struct Consumer {
    pub spec: SubscriberSpec,
    /// Its consumers in the queues, except those that a wildcard has added later. Each comes with
    /// its queue's address if the client has named that queue explicitly.
    pub sources: Vec<(ConsumerId, Option<Address>)>,
    /// The source that reads the queue of its topic subscription.
    pub subscription: Option<ConsumerId>,
    /// Its unsettled messages by sequence number, except those that a transaction has settled.
    pub unacked: SortedMap<u64, Unacked>,
    pub is_started: bool,
    /// True once it has ended. It is kept as long as a transaction has settled some of its
    /// messages.
    pub has_ended: bool,
    /// The deadline of the pull that is waiting, if any.
    pub pull: Option<Instant>,
    /// Set for an AMQP 1.0 link. Its `pull` is then a drain, which asks for all of this credit.
    pub credit: Option<Credit>,
    /// For a listing of schedules: where the messages go, and the due times that are asked for.
    pub forwards: Option<(Address, RangeInclusive<Instant>)>,
}

impl Consumer {
    pub(crate) fn new(spec: SubscriberSpec) -> Self {
        let sources = Vec::new();
        let unacked = SortedMap::new();
        Self {
            spec,
            sources,
            subscription: None,
            unacked,
            is_started: false,
            has_ended: false,
            pull: None,
            credit: None,
            forwards: None,
        }
    }

    pub(crate) fn read(
        &mut self,
        session: SessionId,
        queue: &str,
        named: Option<&Address>,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        self.sources.push((
            queues.subscribe(session, queue, &self.spec)?,
            named.cloned(),
        ));
        Ok(())
    }
}

impl Client {
    /// The sequence number of a consumer's unsettled message with this JMSMessageID. `hint` is
    /// tried first.
    pub fn find(&self, consumer: ConsumerNumber, id: &[u8], hint: Option<u64>) -> Option<u64> {
        let unacked = &self.consumers.get(&consumer)?.unacked;
        let id = fields::hash(id);
        let hint = hint.filter(|hint| unacked.get(hint).is_some_and(|it| it.id == id));
        hint.or_else(|| {
            unacked
                .iter()
                .find(|(_, it)| it.id == id)
                .map(|(sequence, _)| *sequence)
        })
    }

    /// True if a consumer has not settled the message with this sequence number.
    pub fn holds(&self, consumer: ConsumerNumber, sequence: u64) -> bool {
        self.consumers
            .get(&consumer)
            .is_some_and(|consumer| consumer.unacked.contains_key(&sequence))
    }

    /// Changes a consumer's prefetch.
    pub fn set_prefetch(&mut self, number: ConsumerNumber, prefetch: u32, context: &mut Context) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number) else {
            return;
        };
        let prefetch = prefetch.min(PREFETCH_MAX);
        let more = i64::from(prefetch)
            - i64::from(std::mem::replace(&mut consumer.spec.prefetch, prefetch));
        context
            .queues
            .add_credit(session, if consumer.is_started { more } else { 0 });
    }

    /// Asks for one message for a consumer without a prefetch. If none has come by `until`,
    /// `Event::Nothing` follows.
    pub fn pull(&mut self, number: ConsumerNumber, until: Option<Instant>, context: &mut Context) {
        let session = self.session(number);
        let Some(consumer) = self
            .consumers
            .get_mut(&number)
            .filter(|it| it.spec.prefetch == 0)
        else {
            return;
        };
        let until = until.unwrap_or(Instant(u64::MAX));
        match consumer.pull.replace(until) {
            Some(earlier) => drop(self.pulls.remove(&(earlier, number))),
            None => context
                .queues
                .add_credit(session, 1 - context.queues.credit(session)),
        }
        self.pulls.insert((until, number));
        self.end_pulls(context);
    }

    /// Ends consumers. Of their unsettled messages, those up to this sequence number count as
    /// delivered.
    pub fn unsubscribe(
        &mut self,
        numbers: &[ConsumerNumber],
        last_seen: u64,
        context: &mut Context,
    ) {
        // Stop all of them first, so that none gets a message that another one gives back.
        for number in numbers {
            context.queues.add_credit(self.session(*number), -UNLIMITED);
        }

        for &number in numbers {
            let session = self.session(number);
            let Some(consumer) = self.consumers.get_mut(&number) else {
                continue;
            };
            let mut releases = SortedMap::new();
            for (sequence, unacked) in std::mem::take(&mut consumer.unacked) {
                releases.insert(
                    unacked.delivery,
                    if sequence <= last_seen {
                        Release::Seen
                    } else {
                        Release::Unseen
                    },
                );
            }

            let settlements = self
                .transactions
                .values()
                .flat_map(|transaction| &transaction.settlements);
            let mut kept = settlements
                .filter(|it| it.consumer == number)
                .flat_map(|it| &it.messages)
                .peekable();
            let is_kept = kept.peek().is_some();
            releases.extend(kept.map(|(_, unacked)| (unacked.delivery, Release::Keep)));

            consumer.has_ended = true;
            consumer
                .pull
                .take()
                .map(|until| self.pulls.remove(&(until, number)));
            context.broker.remove_consumer(session, context.queues);
            context.queues.unsubscribe(session, &|id| {
                releases.get(&Some(id)).copied().unwrap_or(Release::Unseen)
            });
            if !is_kept {
                self.consumers.remove(&number);
                context.queues.close_session(session);
            }
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.pulls
            .first()
            .map(|(at, _)| *at)
            .filter(|at| at.0 < u64::MAX)
    }

    /// Ends the pulls whose time is over, unless a message may still be found.
    pub(crate) fn end_pulls(&mut self, context: &mut Context) {
        while let Some(&(at, number)) = self.pulls.first().filter(|(at, _)| *at <= context.now) {
            self.pulls.remove(&(at, number));
            let session = self.session(number);
            let Some(consumer) = self.consumers.get_mut(&number) else {
                continue;
            };
            let credit = context.queues.credit(session);
            let is_on_its_way = match &consumer.credit {
                Some(link) if link.left == 0 => continue,
                Some(link) => link.awaits_deliveries(session, context.queues),
                None => credit <= 0,
            };

            consumer.pull = (is_on_its_way || context.queues.is_searching(session))
                .then_some(context.now + SEARCH_POLL);
            match consumer.pull {
                Some(again) => drop(self.pulls.insert((again, number))),
                None => {
                    let unused_credit = consumer
                        .credit
                        .as_mut()
                        .map_or(1, |link| std::mem::take(&mut link.left));
                    context
                        .queues
                        .add_credit(session, -i64::from(unused_credit));
                    self.events.push_back(Event::Nothing(number));
                }
            }
        }
    }

    pub(super) fn start(&mut self, number: ConsumerNumber, context: &mut Context) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number).filter(|it| !it.has_ended) else {
            return;
        };
        consumer.is_started = true;
        context.queues.add_credit(
            session,
            if consumer.spec.no_ack {
                UNLIMITED
            } else {
                consumer.spec.prefetch.into()
            },
        );
        self.end_browse(number, context);
    }

    pub(super) fn deliver(
        &mut self,
        number: ConsumerNumber,
        delivery: Delivery,
        context: &mut Context,
    ) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number) else {
            return;
        };
        let admitted = match &mut consumer.credit {
            Some(credit) => credit.admit(session, delivery, context.queues),
            None => Some(delivery),
        };
        let Some(delivery) = admitted else { return };

        let mut message = JmsMessage::of(&delivery.message, delivery.message_id);
        let sent_to = || Address::of(&delivery.message);
        // A listing of schedules sends a copy of each message instead of dispatching it.
        if let Some((to, due)) = &consumer.forwards {
            let at = fields::integer(&delivery.message, fields::DUE).map(|ms| Instant(ms as u64));
            message.id = context.queues.new_jms_id().into();
            message.is_persistent = false;
            message.expiration = 0;
            message.kind = Some("Advisory".into());
            message.original_destination = vec![sent_to()];
            if let (Ok(copy), true) = (
                message.into_message(),
                at.is_some_and(|at| due.contains(&at)),
            ) {
                context.queues.send(control(self.id), to, copy, None);
            }
            return;
        }

        let queue = delivery.consumer.and_then(|id| context.queues.queue_of(id));
        let destination = match queue {
            Some(queue) => Address::in_queue(queue, &delivery.message),
            // A browser has ended before its last messages leave.
            None => consumer
                .sources
                .iter()
                .find(|it| Some(it.0) == delivery.consumer)
                .and_then(|it| it.1.clone())
                .unwrap_or_else(sent_to),
        };
        if destination.virtual_topic().is_some() && message.original_destination.is_empty() {
            message
                .original_destination
                .extend(Some(sent_to()).filter(|it| it.kind == AddressKind::Topic));
        }

        let was_pulled = consumer.credit.is_some()
            || consumer
                .pull
                .take()
                .is_some_and(|until| self.pulls.remove(&(until, number)));
        self.last_sequence += 1;
        if !consumer.spec.no_ack {
            let unacked = Unacked {
                delivery: delivery.id,
                id: fields::hash(&message.id),
                has_credit: !was_pulled,
            };
            consumer.unacked.insert(self.last_sequence, unacked);
        }

        if let Some(id) = delivery.extra_headers.get(fields::TRACE_ID) {
            message.properties.set(fields::TRACE_ID, id.clone());
        }
        let redeliveries = delivery
            .extra_headers
            .get(fields::RETURNS)
            .and_then(Value::as_integer);
        let mut dispatch = Box::new(Dispatch {
            consumer: number,
            sequence: self.last_sequence,
            destination,
            message,
            number: delivery.message_id.0,
            redeliveries: redeliveries.unwrap_or(0) as u32,
            is_first_of_group: delivery.extra_headers.get(fields::FIRST_OF_GROUP).is_some(),
        });
        if let Some(encode) = self.encode {
            dispatch.message.body = encode(&dispatch, &delivery.message, context.queues.date());
        }
        self.events.push_back(Event::Message(dispatch));
    }

    /// Handles the end of a source: a browser has finished a queue, or a queue was deleted.
    pub(super) fn cancelled(
        &mut self,
        number: ConsumerNumber,
        source: ConsumerId,
        context: &mut Context,
    ) {
        let session = self.session(number);
        let Some(consumer) = self.consumers.get_mut(&number) else {
            return;
        };
        let Some(at) = consumer.sources.iter().position(|(id, _)| *id == source) else {
            return;
        };
        let (_, named) = consumer.sources.swap_remove(at);
        if consumer.spec.is_browser {
            return self.end_browse(number, context);
        }

        let result = match named {
            // Using a JMS queue creates it, so create the deleted queue again.
            Some(queue) => match context.queues.open_destination(&queue) {
                Ok(()) => consumer.read(session, &queue.key(), Some(&queue), context.queues),
                Err(error) => Err(error.into()),
            },
            None if consumer.subscription == Some(source) => {
                Err(Error::new("The subscription was deleted"))
            }
            None => Ok(()),
        };
        self.events
            .extend(result.err().map(|error| Event::Closed(error.text)));
    }

    fn end_browse(&mut self, number: ConsumerNumber, context: &mut Context) {
        let is_done = |it: &&Consumer| it.spec.is_browser && it.is_started && it.sources.is_empty();
        match self
            .consumers
            .get(&number)
            .filter(is_done)
            .map(|consumer| consumer.forwards.is_some())
        {
            Some(true) => self.unsubscribe(&[number], 0, context),
            Some(false) => self.events.push_back(Event::Nothing(number)),
            None => {}
        }
    }
}
