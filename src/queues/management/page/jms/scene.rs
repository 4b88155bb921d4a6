//! The scene of `crate::page::scene` in the terms of JMS. A topic stands where an exchange does,
//! and a selector where a key does.

use serde_json::{Value as Json, json};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_queues::jms::{self, Address, AddressKind, fields};
use tabmq_queues::{Destination, EntryView, Name, QueueView, Queues, Table, Value};

use super::{allow, selector_in};
use crate::page::scene::{connections, consumer_json, message_json, messages_wanted, queue_json};
use crate::request::call::Call;
use crate::request::json::{merged, text_json};
use crate::request::response::Reply;

/// The most topics to which one subscription with a wildcard is linked.
const MATCHES_MAX: usize = 60;
/// The most properties of a message that are named, and the most characters of each one's value.
const PROPERTIES_MAX: usize = 4;
const VALUE_CHARS_MAX: usize = 40;

pub(crate) fn get(call: &Call) -> Reply<Json> {
    allow(call)?;
    Ok(jms_scene(call.queues, messages_wanted(call)?))
}

/// Like `scene`, for the destinations of JMS. `exchanges` are the topics, and each binding links
/// one to a subscription or to a queue that copies it. Subscriptions to advisories, and Kafka's
/// topics that nobody has declared, are left out.
pub fn jms_scene(queues: &Queues, messages: usize) -> Json {
    let vhost = queues.jms_vhost();
    let (topics, links) = topics_and_links(queues);
    let linked = SortedSet::from_iter(links.iter().map(|(_, queue)| queue.clone()));
    let is_shown = |queue: &QueueView| {
        queue.is_declared
            && (Address::of_queue(queue.name).is_some() || linked.contains(queue.name))
    };
    let shown = Vec::from_iter(queues.queues(vhost).filter(is_shown));

    let exchanges = topics
        .iter()
        .map(|(name, sent)| json!({ "name": &**name, "type": "topic", "enqueued": *sent }));
    let bindings = links.iter().map(|(topic, queue)| {
        let selector = queues
            .queue(vhost, queue)
            .and_then(|queue| selector_in(&queue.spec.arguments));
        json!({
            "source": &**topic,
            "destination": &**queue,
            "destination_type": "queue",
            "routing_key": selector.unwrap_or(""),
            "arguments": json!({}),
        })
    });
    let all_queues = shown.iter().map(|queue| {
        let ready = queues.waiting_entries(vhost, queue.name).take(messages);
        let more = json!({
            "dead_letter_exchange": Json::Null,
            "dead_letter_routing_key": Json::Null,
            "subscription": Address::of_queue(queue.name).is_none().then(|| subscription_json(&queue.spec.arguments)),
            "enqueued": queue.counters.published,
            "dispatched": queue.counters.delivered,
            "dequeued": dequeued(queue),
        });
        merged(queue_json(queues, vhost, queue, ready.map(|view| jms_message_json(queues, view)).collect()), more)
    });
    let consumers = shown.iter().flat_map(|queue| queues.consumers_of(vhost, queue.name)).map(|consumer| {
        let held = queues.consumer_entries(consumer.id).take(messages);
        let more =
            json!({ "selector": selector_in(&consumer.spec.arguments), "groups": queues.groups_of(consumer.id) });
        merged(consumer_json(queues, &consumer, held.map(|view| jms_message_json(queues, view)).collect()), more)
    });
    json!({
        "jms": true,
        "exchanges": Json::from_iter(exchanges),
        "bindings": Json::from_iter(bindings),
        "queues": Json::from_iter(all_queues),
        "consumers": Json::from_iter(consumers),
        "connections": connections(queues, vhost),
        "scheduled": queues.scheduled().count(),
    })
}

/// The messages that have left, by any way. Acks alone would miss `ack:auto`, and the difference
/// alone those from the journal.
fn dequeued(queue: &QueueView) -> u64 {
    queue.counters.acked.max(
        queue
            .counters
            .published
            .saturating_sub(queue.ready + queue.unacked),
    )
}

/// The topics with the numbers of their messages, and each pair of a topic and a queue that gets
/// them. A pattern that fits no topic stands for itself.
fn topics_and_links(queues: &Queues) -> (SortedMap<Name, u64>, SortedSet<(Name, Name)>) {
    let mut topics =
        SortedMap::from_iter(queues.topics().map(|(name, sent)| (name.clone(), *sent)));
    let wanted = Vec::from_iter(queues.bindings(queues.jms_vhost()).filter_map(
        |(exchange, binding)| {
            let Destination::Queue(queue) = &binding.destination else {
                return None;
            };
            Some((topic_of(exchange, &binding.key)?, queue.clone()))
        },
    ));
    // The list of topics does not survive a restart, but their subscriptions do.
    for (topic, _) in wanted.iter().filter(|(topic, _)| !topic.is_pattern()) {
        topics.entry(topic.key()).or_default();
    }
    let mut links = SortedSet::new();
    for (topic, queue) in wanted {
        let fits = |name: &&Name| topic.matches(&Address::parse(name, AddressKind::Topic));
        let mut names = Vec::new();
        if topic.is_pattern() {
            names.extend(topics.keys().filter(fits).take(MATCHES_MAX).cloned());
        }
        if names.is_empty() {
            names.push(topic.key());
        }
        links.extend(names.into_iter().map(|name| (name, queue.clone())));
    }
    for (topic, _) in links.iter() {
        topics.entry(topic.clone()).or_default();
    }
    (topics, links)
}

/// The topic or pattern that a binding asks for. `None` for an advisory, and for an exchange that
/// only AMQP has.
fn topic_of(exchange: &str, key: &[u8]) -> Option<Address> {
    let temporary = Address::parse(exchange, AddressKind::Topic);
    if temporary.kind == AddressKind::TempTopic {
        return Some(temporary);
    }
    let key = String::from_utf8_lossy(key);
    let start = key
        .strip_suffix('#')
        .filter(|start| start.is_empty() || start.ends_with('.'));
    let name = start.map_or_else(|| key.to_string(), |start| format!("{start}>"));
    let topic = Address {
        kind: AddressKind::Topic,
        name: name.into(),
    };
    (!topic.name.is_empty() && !topic.is_advisory() && *topic.exchange() == *exchange)
        .then_some(topic)
}

fn subscription_json(arguments: &Table) -> Json {
    let text = |name| arguments.get(name).and_then(Value::as_str);
    let topics = Address::parse_list(text(jms::TOPICS).unwrap_or(""), AddressKind::Topic);
    json!({
        "client_id": text(jms::CLIENT_ID).unwrap_or(""),
        "name": text(jms::SUBSCRIPTION_NAME),
        "topics": Json::from_iter(topics.iter().map(|topic| topic.key().to_string())),
        "selector": selector_in(arguments),
    })
}

/// With its group, and the first of the properties that a selector could ask for.
fn jms_message_json(queues: &Queues, view: EntryView) -> Json {
    let Some(message) = queues.message_in_memory(view.id) else {
        return message_json(queues, view);
    };
    let headers = message
        .properties
        .headers
        .iter()
        .flat_map(|headers| &headers.0);
    let is_own = |name: &[u8]| {
        !tabmq_queues::amqp1::is_hidden(name)
            && !name.starts_with(fields::PREFIX.as_bytes())
            && !name.starts_with(b"JMSX")
    };
    let properties = headers
        .filter(|(name, _)| is_own(name))
        .take(PROPERTIES_MAX)
        .map(|(name, value)| {
            let value = String::from_iter(value.to_string().chars().take(VALUE_CHARS_MAX));
            format!("{}={value}", String::from_utf8_lossy(name))
        });
    let more = json!({
        "group": fields::text(message, fields::GROUP_ID).map(|name| text_json(name)),
        "properties": Json::from_iter(properties),
    });
    merged(message_json(queues, view), more)
}
