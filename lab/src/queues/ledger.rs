//! What became of each message. It enters the server's trace and the clients' own steps, and notes
//! each as a fact whose cause is the step before it.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_queues::{Event, MessageId};

use super::jms::spec::Destination;
use super::jms::subscriptions::subject_of;
use super::spec::{PublisherSpec, WorkerSpec};
use super::step::{QueueFact, Step};
use crate::command::Name;
use crate::fact::{FactId, FactKind, Node};
use crate::recorder::{Cause, Recorder};

/// The queue server's name in facts. No client can have it.
pub(crate) const SERVER: &str = "queue server";
/// A topic of JMS is a routing key of this exchange.
const TOPIC_EXCHANGE: &str = "amq.topic";

/// What is counted for each message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Counter {
    Published,
    Republished,
    Confirmed,
    Unconfirmed,
    Unrouted,
    Vanished,
    Queued,
    Redelivered,
    Finished,
    FinishedAgain,
    Overtaken,
    KeyOvertaken,
    Rejected,
    DeadLettered,
    Discarded,
}

/// A message's number, with the queue and the worker concerned.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct CountKey {
    number: i32,
    queue: Option<Name>,
    worker: Option<Name>,
}

/// A message as it was first published.
#[derive(Clone)]
pub(crate) struct Entry {
    publisher: Name,
    pub at: i32,
    /// Empty for none.
    key: Name,
    /// For a sender's message: its key and its property, as its body repeats them for the picture.
    caption: Option<Name>,
}

/// What is known of each message of a run.
#[derive(Clone, Default)]
pub(crate) struct Ledger {
    /// Message #1 is the first.
    pub messages: Vec<Entry>,
    counts: BTreeMap<Counter, BTreeMap<CountKey, usize>>,
    /// Published, and not routed yet.
    pub under_way: BTreeSet<i32>,
    /// The messages that the server has, ready or unacked, by queue and the server's id.
    held: BTreeMap<(Name, u64), i32>,
    /// The server's last id of each message in each queue.
    ids: BTreeMap<(i32, Name), u64>,
    /// The last fact of each message in each queue, and before any queue.
    last: BTreeMap<(i32, Option<Name>), FactId>,
    /// The worker that has a delivery, while its ack or its work is open.
    holders: BTreeMap<(i32, Name), Name>,
    /// Deliveries whose copies are not confirmed yet. If those are lost, the work is done again.
    forwarding: BTreeSet<(i32, Name)>,
    /// How many times the server has delivered each message from each queue.
    deliveries: BTreeMap<(i32, Name), usize>,
    /// The highest number that was finished from each queue: of all messages, and of those with
    /// each key.
    newest: BTreeMap<(Name, Option<Name>), i32>,
    /// The worker that got the last message with each key, by queue and key.
    last_receivers: BTreeMap<(Name, Name), Name>,
    /// When each worker, and any worker of each queue, last finished a message.
    pub finished_at: BTreeMap<Name, i32>,
    /// The fact of each worker's last end.
    ends: BTreeMap<Name, FactId>,
}

/// The reverse of `Ledger::body_of`.
pub(crate) fn number_in(body: &str) -> Option<i32> {
    body.strip_prefix('#')?.split(' ').next()?.parse().ok()
}

impl Ledger {
    /// The counted messages whose publisher, queue or worker is `chosen`, each as often as it was
    /// counted.
    pub(crate) fn counted(&self, what: Counter, chosen: impl Fn(&str) -> bool) -> Vec<i32> {
        let is_chosen = |CountKey {
                             number,
                             queue,
                             worker,
                         }: &CountKey| {
            queue
                .iter()
                .chain(worker)
                .chain(self.publisher_of(*number))
                .any(|name| chosen(subject_of(name)))
        };
        let chosen_counts = self
            .counts
            .get(&what)
            .into_iter()
            .flatten()
            .filter(|(count_key, _)| is_chosen(count_key));
        chosen_counts
            .flat_map(|(count_key, count)| std::iter::repeat_n(count_key.number, *count))
            .collect()
    }

    pub(crate) fn publisher_of(&self, number: i32) -> Option<&Name> {
        self.entry(number).map(|entry| &entry.publisher)
    }

    pub(crate) fn key_of(&self, number: i32) -> Option<&Name> {
        self.entry(number)
            .map(|entry| &entry.key)
            .filter(|key| !key.is_empty())
    }

    /// The keys whose last message went to `worker`. They include the message groups that it owns,
    /// of which the server reports only the number.
    pub(crate) fn keys_last_delivered_to(&self, worker: &Name) -> Vec<&Name> {
        self.last_receivers
            .iter()
            .filter(|(_, last)| *last == worker)
            .map(|((_, key), _)| key)
            .collect()
    }

    /// `#3`, or from a sender `#3 ann price=120`.
    pub(crate) fn body_of(&self, number: i32) -> String {
        format!(
            "#{number}{}",
            self.entry(number)
                .and_then(|entry| entry.caption.as_deref())
                .unwrap_or("")
        )
    }

    fn entry(&self, number: i32) -> Option<&Entry> {
        self.messages.get(usize::try_from(number - 1).ok()?)
    }

    /// The server's id of a message; 0 if it was never in the queue.
    pub(crate) fn id_of(&self, number: i32, queue: &Name) -> u64 {
        self.ids.get(&(number, queue.clone())).copied().unwrap_or(0)
    }

    /// How many times a message was delivered from a queue. The server's flag `redelivered` does
    /// not tell: after a restart, it is set for every message that the server has loaded.
    pub(crate) fn deliveries_of(&self, number: i32, queue: &str) -> usize {
        self.deliveries
            .get(&(number, Name::of(queue)))
            .copied()
            .unwrap_or(0)
    }

    /// The number of the message that a queue holds under the server's `id`.
    pub(crate) fn number_of(&self, queue: &str, id: u64) -> Option<i32> {
        self.held.get(&(Name::of(queue), id)).copied()
    }

    /// Enters a publisher's message with this `index`, and returns its number. `cause` is its
    /// command, or its publisher's start.
    pub(crate) fn publish(
        &mut self,
        to: &mut Recorder,
        spec: &PublisherSpec,
        index: usize,
        key: Name,
        cause: FactId,
    ) -> i32 {
        let caption = spec.jms.as_ref().map(|sender| {
            let key = if key.is_empty() {
                String::new()
            } else {
                format!(" {key}")
            };
            let property = sender
                .property_of(index)
                .map(|(name, value)| format!(" {name}={value}"));
            Name::of(&(key + property.as_deref().unwrap_or("")))
        });
        self.messages.push(Entry {
            publisher: spec.client.clone(),
            at: to.now,
            key: key.clone(),
            caption,
        });
        let number = self.messages.len() as i32;
        self.count(Counter::Published, number, None, None);
        if spec.confirms {
            self.count(Counter::Unconfirmed, number, None, None);
        }
        self.under_way.insert(number);
        self.note(
            to,
            &spec.client,
            Some(cause),
            number,
            None,
            Step::Published { key },
        );
        number
    }

    /// `cause` is the server's end.
    pub(crate) fn republish(
        &mut self,
        to: &mut Recorder,
        publisher: &Name,
        number: i32,
        cause: Option<FactId>,
    ) {
        self.count(Counter::Republished, number, None, None);
        self.under_way.insert(number);
        self.note(to, publisher, cause, number, None, Step::Republished);
    }

    pub(crate) fn confirm(&mut self, to: &mut Recorder, publisher: &Name, number: i32) {
        self.forget(Counter::Unconfirmed, number, None);
        self.count(Counter::Confirmed, number, None, None);
        self.note(to, publisher, None, number, None, Step::Confirmed);
    }

    /// Returns true if the message was finished from this queue before.
    pub(crate) fn finish(
        &mut self,
        to: &mut Recorder,
        worker: &Name,
        number: i32,
        queue: &Name,
    ) -> bool {
        let is_again = self.has(Counter::Finished, number, Some(queue));
        let what = if is_again {
            Counter::FinishedAgain
        } else {
            Counter::Finished
        };
        self.count(what, number, Some(queue), Some(worker));
        let of_key = self
            .key_of(number)
            .map(|key| (Counter::KeyOvertaken, Some(key.clone())));
        for (what, key) in of_key.into_iter().chain([(Counter::Overtaken, None)]) {
            let newest = self.newest.entry((queue.clone(), key)).or_default();
            *newest = number.max(*newest);
            if number < *newest && !is_again {
                self.count(what, number, Some(queue), Some(worker));
            }
        }
        self.finished_at
            .extend([worker, queue].map(|name| (name.clone(), to.now)));
        self.note(
            to,
            worker,
            None,
            number,
            Some(queue),
            Step::Finished { is_again },
        );
        is_again
    }

    /// `requeue` is `None` if the server hears nothing of it.
    pub(crate) fn reject(
        &mut self,
        to: &mut Recorder,
        worker: &Name,
        number: i32,
        queue: &Name,
        requeue: Option<bool>,
    ) {
        self.count(Counter::Rejected, number, Some(queue), Some(worker));
        self.note(
            to,
            worker,
            None,
            number,
            Some(queue),
            Step::Rejected { requeue },
        );
    }

    /// A worker has given a message up, and nobody keeps it.
    pub(crate) fn abandon(&mut self, to: &mut Recorder, worker: &Name, number: i32, queue: &Name) {
        let cause = self.last.get(&(number, Some(queue.clone()))).copied();
        self.lose(to, worker, cause, vec![(number, Some(queue.clone()))]);
    }

    /// A worker sends a copy of a delivery, which keeps its number.
    pub(crate) fn forward(
        &mut self,
        to: &mut Recorder,
        spec: &WorkerSpec,
        number: i32,
        target: &Name,
    ) {
        self.forwarding.insert((number, spec.queue.clone()));
        let cause = self.last.get(&(number, Some(spec.queue.clone()))).copied();
        self.note(
            to,
            &spec.client,
            cause,
            number,
            None,
            Step::Forwarded { to: target.clone() },
        );
    }

    /// A worker has settled a delivery, or has done the work of one that needs no ack.
    pub(crate) fn release(&mut self, number: i32, queue: &Name) {
        self.holders.remove(&(number, queue.clone()));
        self.forwarding.remove(&(number, queue.clone()));
    }

    /// A worker has ended with the fact `end`. Deliveries that needed no ack end with it.
    pub(crate) fn end_worker(
        &mut self,
        to: &mut Recorder,
        worker: &Name,
        auto_ack: bool,
        end: FactId,
    ) {
        self.ends.insert(worker.clone(), end);
        if auto_ack {
            let theirs = self.holders.extract_if(.., |_, holder| holder == worker);
            let gone = theirs
                .map(|((number, queue), _)| (number, Some(queue)))
                .collect();
            self.lose(to, worker, Some(end), gone);
        }
    }

    /// The server has ended before its deliveries without acks reached a worker, but for those that
    /// it `has`.
    pub(crate) fn miss(
        &mut self,
        to: &mut Recorder,
        worker: &Name,
        has: impl Fn(i32) -> bool,
        end: Option<FactId>,
    ) {
        let missed = self
            .holders
            .extract_if(.., |(number, _), holder| holder == worker && !has(*number));
        let gone = missed
            .map(|((number, queue), _)| (number, Some(queue)))
            .collect();
        self.lose(to, &Name::of(SERVER), end, gone);
    }

    /// What a publisher, or any, has sent and the server has not routed will never arrive.
    pub(crate) fn cut_off(&mut self, to: &mut Recorder, publisher: Option<&Name>, cause: FactId) {
        let (gone, others): (BTreeSet<_>, _) = std::mem::take(&mut self.under_way)
            .into_iter()
            .partition(|number| publisher.is_none() || self.publisher_of(*number) == publisher);
        self.under_way = others;
        self.lose(
            to,
            &Name::of(SERVER),
            Some(cause),
            gone.into_iter().map(|number| (number, None)).collect(),
        );
    }

    /// A server has loaded `found`: queue, id, and the number if the body is in memory. `end` is
    /// its predecessor's.
    pub(crate) fn reload(
        &mut self,
        to: &mut Recorder,
        found: Vec<(Name, u64, Option<i32>)>,
        end: Option<FactId>,
    ) {
        let before = std::mem::take(&mut self.held);
        for (queue, id, number) in found {
            let by_id = || {
                self.ids
                    .iter()
                    .find(|((_, of), known)| *of == queue && **known == id)
            };
            if let Some(number) = number.or_else(|| by_id().map(|((number, _), _)| *number)) {
                self.hold(number, &queue, id);
            }
        }
        let copies = |held: &BTreeMap<(Name, u64), i32>| {
            held.iter()
                .map(|((queue, _), number)| (*number, queue.clone()))
                .collect::<BTreeSet<_>>()
        };
        let before = copies(&before);
        let now = copies(&self.held);
        // A dead letter that was not committed is in its first queue again.
        let moved: BTreeSet<i32> = now.difference(&before).map(|(number, _)| *number).collect();
        let gone = before
            .difference(&now)
            .filter(|(number, _)| !moved.contains(number));
        let gone = gone
            .map(|(number, queue)| (*number, Some(queue.clone())))
            .collect();
        self.lose(to, &Name::of(SERVER), end, gone);
    }

    /// Enters an event of the server's trace. `worker` is the receiver of a delivery. Returns the
    /// message's number.
    pub(crate) fn hear(
        &mut self,
        to: &mut Recorder,
        event: &Event,
        worker: Option<&Name>,
    ) -> Option<i32> {
        use Event::*;
        let (queue, message) = match event {
            Routed {
                message,
                text,
                routing_key,
                exchanges,
                queues,
                cause,
                ..
            } => {
                let number = number_in(text)?;
                let queues: Vec<Name> = queues.iter().map(|queue| Name::of(queue)).collect();
                let exchange = Name::of(exchanges.first().map_or("", |name| name));
                if cause.is_none() {
                    self.under_way.remove(&number);
                }
                self.route(to, number, *message, exchange, routing_key.clone(), queues);
                return Some(number);
            }
            Delivered { queue, message, .. }
            | Acked { queue, message, .. }
            | Requeued { queue, message, .. }
            | DeadLettered { queue, message, .. }
            | Dropped { queue, message, .. } => (Name::of(queue), message.0),
        };
        let number = *self.held.get(&(queue.clone(), message))?;
        let mut cause = None;
        let copy = (number, queue.clone());
        let (step, counted) = match event {
            Delivered { redelivered, .. } => {
                self.holders.insert(copy.clone(), worker?.clone());
                *self.deliveries.entry(copy).or_default() += 1;
                let is_again = *redelivered && self.deliveries_of(number, &queue) > 1;
                if let Some(key) = self.key_of(number).cloned() {
                    self.last_receivers
                        .insert((queue.clone(), key), worker?.clone());
                }
                let step = Step::Delivered {
                    to: worker?.clone(),
                    redelivered: is_again,
                };
                (step, redelivered.then_some(Counter::Redelivered))
            }
            Requeued { .. } => {
                // A worker that requeues a message has released it. Otherwise its connection has
                // ended.
                cause = self
                    .holders
                    .remove(&copy)
                    .and_then(|holder| self.ends.get(&holder).copied());
                (Step::Requeued, None)
            }
            DeadLettered { reason, .. } => (
                Step::DeadLettered { reason: *reason },
                Some(Counter::DeadLettered),
            ),
            Dropped { reason, .. } => (
                Step::Discarded { reason: *reason },
                Some(Counter::Discarded),
            ),
            _ => (Step::Acked, None),
        };
        if let Some(what) = counted {
            self.count(what, number, Some(&queue), worker);
        }
        if !matches!(step, Step::Delivered { .. } | Step::Requeued) {
            self.held.remove(&(queue.clone(), message));
        }
        let id = self.note(to, &Name::of(SERVER), cause, number, Some(&queue), step);
        if let DeadLettered { .. } = event {
            self.last.insert((number, None), id);
        }
        Some(number)
    }

    fn route(
        &mut self,
        to: &mut Recorder,
        number: i32,
        id: MessageId,
        from: Name,
        key: String,
        into: Vec<Name>,
    ) {
        let destination = Destination {
            is_topic: &*from == TOPIC_EXCHANGE,
            name: Name::of(&key),
        };
        // A dead-letter exchange can take a sender's message along other ways.
        let is_jms = self
            .entry(number)
            .is_some_and(|entry| entry.caption.is_some())
            && (destination.is_topic || (from.is_empty() && !into.is_empty()));
        let destination = is_jms.then(|| destination.to_string());
        let step = Step::Routed {
            exchange: from,
            key,
            queues: into.clone(),
            destination,
        };
        let fact = self.note(to, &Name::of(SERVER), None, number, None, step);
        if into.is_empty() {
            self.count(Counter::Unrouted, number, None, None);
        }
        for queue in into {
            self.count(Counter::Queued, number, Some(&queue), None);
            self.hold(number, &queue, id.0);
            self.last.insert((number, Some(queue)), fact);
        }
    }

    fn hold(&mut self, number: i32, queue: &Name, id: u64) {
        self.held.insert((queue.clone(), id), number);
        self.ids.insert((number, queue.clone()), id);
        self.forget(Counter::Vanished, number, Some(queue));
    }

    /// Counts messages as vanished, unless their work is done or their publisher still waits for a
    /// confirm.
    fn lose(
        &mut self,
        to: &mut Recorder,
        client: &Name,
        cause: Option<FactId>,
        mut gone: Vec<(i32, Option<Name>)>,
    ) {
        gone.retain(|(number, queue)| {
            let is_copy = self
                .forwarding
                .iter()
                .any(|(own, from)| own == number && Some(from) != queue.as_ref());
            let is_sent_again =
                **client == *SERVER && (is_copy || self.has(Counter::Unconfirmed, *number, None));
            !is_sent_again && !self.has(Counter::Finished, *number, queue.as_ref())
        });
        for (number, queue) in &gone {
            self.count(Counter::Vanished, *number, queue.as_ref(), Some(client));
        }
        let messages: BTreeSet<i32> = gone.into_iter().map(|(number, _)| number).collect();
        if !messages.is_empty() {
            let fact = QueueFact {
                messages: messages.into_iter().collect(),
                queue: None,
                step: Step::Vanished,
            };
            to.add(
                Node::Client(client.clone()),
                cause,
                Vec::new(),
                FactKind::Queue(fact),
            );
        }
    }

    pub(crate) fn count(
        &mut self,
        what: Counter,
        number: i32,
        queue: Option<&Name>,
        worker: Option<&Name>,
    ) {
        *self
            .counts
            .entry(what)
            .or_default()
            .entry(CountKey {
                number,
                queue: queue.cloned(),
                worker: worker.cloned(),
            })
            .or_default() += 1;
    }

    fn count_keys(
        &self,
        what: Counter,
        number: i32,
        queue: Option<&Name>,
    ) -> impl Iterator<Item = &CountKey> {
        let from = self.counts.get(&what).into_iter().flat_map(move |all| {
            all.range(
                CountKey {
                    number,
                    queue: queue.cloned(),
                    worker: None,
                }..,
            )
        });
        from.map(|(count_key, _)| count_key)
            .take_while(move |count_key| {
                count_key.number == number && count_key.queue.as_ref() == queue
            })
    }

    fn has(&self, what: Counter, number: i32, queue: Option<&Name>) -> bool {
        self.count_keys(what, number, queue).next().is_some()
    }

    fn forget(&mut self, what: Counter, number: i32, queue: Option<&Name>) {
        for count_key in self
            .count_keys(what, number, queue)
            .cloned()
            .collect::<Vec<_>>()
        {
            self.counts.entry(what).or_default().remove(&count_key);
        }
    }

    /// Without a `cause`, the message's last step in this queue is the cause.
    fn note(
        &mut self,
        to: &mut Recorder,
        client: &Name,
        cause: Option<FactId>,
        number: i32,
        queue: Option<&Name>,
        step: Step,
    ) -> FactId {
        let key = (number, queue.cloned());
        let cause = cause.or_else(|| self.last.get(&key).copied());
        let fact = QueueFact {
            messages: vec![number],
            queue: queue.cloned(),
            step,
        };
        let id = to
            .add(
                Node::Client(client.clone()),
                cause,
                Vec::new(),
                FactKind::Queue(fact),
            )
            .id;
        self.last.insert(key, id);
        to.cause = Cause::Fact(id);
        id
    }
}
