//! The work that the queues' consumers have left, for `waitFor` and `drained`.
//! `www/sdk/waits/progress.d.ts` describes the fields.

use serde::Serialize;
use tabmq_base::sorted::SortedSet;

use super::shovels::SHOVEL_PROTOCOL;
use crate::jms::{self, Address, AddressKind};
use crate::queue::{Queue, Role};
use crate::session::Consumer;
use crate::shovel::Phase;
use crate::vhost::Vhost;
use crate::{Client, ConsumerId, Destination, Queues, Value};

/// The most jobs of a queue that are named.
const JOBS_MAX: usize = 5;

/// The state of all queues.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress<'a> {
    is_moving: bool,
    jms_vhost: &'a str,
    topics: Vec<&'a str>,
    exchanges: Vec<&'a str>,
    queues: Vec<QueueProgress<'a>>,
}

/// The work that is left in one queue, and who reads from it.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct QueueProgress<'a> {
    id: u64,
    vhost: &'a str,
    name: &'a str,
    is_stream: bool,
    is_paused: bool,
    is_for_replies: bool,
    is_bound: bool,
    consumers: Vec<ConsumerProgress<'a>>,
    last_reader: Option<LastReaderProgress<'a>>,
    ready: u64,
    unacked: usize,
    running_jobs: Vec<&'a str>,
    topic_readers: Vec<u64>,
    published: u64,
    delivered: u64,
}

/// What one consumer has done so far.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ConsumerProgress<'a> {
    client: ClientProgress<'a>,
    is_starting: bool,
    has_got_messages: bool,
    has_auto_acked: bool,
    has_acked_outside_transaction: bool,
}

/// The reported form of a queue's `LastReader`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct LastReaderProgress<'a> {
    client: ClientProgress<'a>,
    is_open: bool,
    has_auto_acked: bool,
}

/// Identifies a client in a progress report.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ClientProgress<'a> {
    id: &'a str,
    address: &'a str,
    protocol: &'a str,
    product: &'a str,
    is_shovel: bool,
}

impl Queues {
    /// Describes all queues, and marks those that get the messages of the JMS topic `topic` or of
    /// the exchange `exchange`. Either name may be empty.
    pub fn progress<'a>(&'a self, topic: &str, exchange: &str) -> Progress<'a> {
        let mut bound = SortedSet::new();
        let mut exchanges = Vec::new();
        for (name, vhost) in &self.vhosts {
            if !topic.is_empty() {
                bound.extend(
                    subscriptions_of(vhost, topic)
                        .into_iter()
                        .map(|queue| (&**name, queue)),
                );
            }
            if !exchange.is_empty() {
                bound.extend(
                    queues_behind(vhost, exchange)
                        .into_iter()
                        .map(|queue| (&**name, queue)),
                );
                exchanges.extend(vhost.exchanges.keys().map(|name| &**name));
            }
        }

        let shown = self.queues.values().filter(|queue| {
            !queue.is_delay()
                && !has_only_advisories(queue)
                && (queue.is_declared() || !queue.consumers.is_empty())
        });
        let shown = shown
            .map(|queue| describe(self, queue, bound.contains(&(&*queue.vhost, &*queue.name))));

        Progress {
            is_moving: is_moving(self),
            jms_vhost: self.jms.vhost(),
            topics: self.jms.topics.keys().map(|name| &**name).collect(),
            exchanges,
            queues: shown.collect(),
        }
    }
}

/// The queues that get the messages of a JMS topic.
fn subscriptions_of<'a>(vhost: &'a Vhost, topic: &str) -> Vec<&'a str> {
    let mut queues = Vec::new();
    if let Some(exchange) = vhost.exchanges.get("amq.topic") {
        exchange
            .bindings
            .matches(topic.as_bytes(), std::iter::empty(), None, |binding| {
                if let Destination::Queue(name) = &binding.destination {
                    queues.push(&**name);
                }
            });
    }
    queues
}

/// The queues that are bound to an exchange with any key, also through other exchanges.
fn queues_behind<'a>(vhost: &'a Vhost, first: &str) -> Vec<&'a str> {
    let mut queues = Vec::new();
    let mut visited = SortedSet::new();
    let mut unvisited = Vec::from_iter(vhost.exchanges.get(first));

    while let Some(exchange) = unvisited.pop() {
        for binding in exchange.bindings.iter() {
            match &binding.destination {
                Destination::Queue(name) => queues.push(&**name),
                Destination::Exchange(name) if visited.insert(&**name) => {
                    unvisited.extend(vhost.exchanges.get(name))
                }
                Destination::Exchange(_) => {}
            }
        }
    }
    queues
}

/// True if the queue gets only advisory topics. Such a queue is not reported, because JMS clients
/// subscribe to advisories on their own, and ack them late.
fn has_only_advisories(queue: &Queue) -> bool {
    let topics = queue
        .spec
        .arguments
        .get(jms::TOPICS)
        .and_then(Value::as_str);
    topics.is_some_and(|list| {
        Address::parse_list(list, AddressKind::Topic)
            .iter()
            .all(Address::is_advisory)
    })
}

/// True while a message is between two queues, or a change is not stored.
fn is_moving(queues: &Queues) -> bool {
    let is_leaving = |queue: &Queue| {
        !queue.leaving.is_empty() || queue.dead.window.iter().any(|it| it.is_leased)
    };
    let is_shovelling = |phase: &Phase| match phase {
        Phase::Starting => true,
        Phase::Running(transfer) => !transfer.waiting.is_empty(),
        Phase::Terminated(_) => false,
    };
    queues.uncommitted_bytes() > 0
        || !queues.topics.appending.is_empty()
        || queues.queues.values().any(|queue| is_leaving(queue))
        || queues
            .shovels
            .all
            .values()
            .any(|shovel| is_shovelling(&shovel.phase))
}

fn describe<'a>(queues: &'a Queues, queue: &'a Queue, is_bound: bool) -> QueueProgress<'a> {
    let consumers = || {
        queue
            .consumers
            .iter()
            .filter_map(|id| Some((*id, queues.consumers.get(id)?)))
    };
    let last_reader = queue.last_reader.as_deref();
    let mut progress = QueueProgress {
        id: queue.id.0,
        vhost: &queue.vhost,
        name: &queue.name,
        is_stream: queue.topic().is_some(),
        is_paused: queue.job_pause.as_ref().is_some_and(|pause| pause.holds()),
        is_for_replies: queue.role == Role::Reply,
        is_bound,
        consumers: consumers()
            .map(|(id, consumer)| describe_consumer(queues, id, consumer))
            .collect(),
        last_reader: last_reader.map(|reader| LastReaderProgress {
            client: describe_client(&reader.client),
            is_open: queues.sessions.contains_key(&reader.session),
            has_auto_acked: reader.has_auto_acked,
        }),
        ready: if is_wanted(queues, queue) {
            queue.ready.len()
        } else {
            0
        },
        unacked: queue.held.len(),
        running_jobs: running_jobs(queues, queue),
        topic_readers: queue.source.iter().map(|source| source.reader.0).collect(),
        published: queue.counters.published,
        delivered: queue.counters.delivered,
    };

    if progress.is_stream {
        // Only the sessions hold a stream's deliveries, also after their consumers have ended.
        let held = queues
            .sessions
            .values()
            .flat_map(|session| session.held.iter());
        progress.unacked = held.filter(|held| held.queue == queue.id).count();
        progress
            .topic_readers
            .extend(queue.consumers.iter().map(|id| id.0));
        for session in
            consumers().filter_map(|(_, consumer)| queues.sessions.get(&consumer.session))
        {
            progress.ready += session
                .link
                .as_ref()
                .map_or(0, |link| link.records.len() as u64);
        }
    }
    progress
}

/// The ids of the first jobs that workers hold. Empty for other queues.
fn running_jobs<'a>(queues: &'a Queues, queue: &Queue) -> Vec<&'a str> {
    if !queue.name.starts_with("jobs.") {
        return Vec::new();
    }
    let held = queue.held.iter_from(0).take(JOBS_MAX);
    held.filter_map(|entry| queues.store.message(entry.message))
        .filter_map(|job| job.header(jms::fields::GROUP_ID)?.as_str())
        .collect()
}

/// False if all selectors have refused the ready messages, so that no consumer will get them.
fn is_wanted(queues: &Queues, queue: &Queue) -> bool {
    let may_take = |Consumer { search, .. }: &Consumer| {
        queue.ready.by_level().any(|(level, entries)| {
            search.first_again(level).is_some()
                || entries.iter_from(search.from(level)).next().is_some()
        })
    };
    queue.selection.subscribers == 0
        || queue
            .consumers
            .iter()
            .any(|id| queue.is_active(*id) && queues.consumers.get(id).is_some_and(may_take))
}

fn describe_consumer<'a>(
    queues: &Queues,
    id: ConsumerId,
    consumer: &'a Consumer,
) -> ConsumerProgress<'a> {
    let session = queues.sessions.get(&consumer.session);
    ConsumerProgress {
        client: describe_client(&consumer.client),
        // A stream's consumer has an open request until its reader has found its start.
        is_starting: !consumer.is_started || queues.topics.open.contains_key(&id.0),
        has_got_messages: consumer.has_got_messages(),
        has_auto_acked: consumer.has_auto_acked(),
        has_acked_outside_transaction: session
            .is_some_and(|session| session.has_acked_outside_transaction),
    }
}

fn describe_client(client: &Client) -> ClientProgress<'_> {
    let property = |key: &str| client.properties.get(key).and_then(Value::as_str);
    ClientProgress {
        id: property("connection_name")
            .or(property("container_id"))
            .unwrap_or_default(),
        address: &client.name,
        protocol: client.protocol.unwrap_or_default(),
        product: property("product").unwrap_or_default(),
        is_shovel: client.protocol == Some(SHOVEL_PROTOCOL),
    }
}
