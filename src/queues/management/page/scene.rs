//! Everything that the web UI's diagram shows of a virtual host, in one response.

use serde_json::{Value as Json, json};
use tabmq_base::time::Duration;
use tabmq_queues::amqp1::given_name;
use tabmq_queues::jms::{self, Address, AddressKind};
use tabmq_queues::settings::{ExchangeSettings, Overflow, Resource};
use tabmq_queues::{ConsumerView, EntryState, EntryView, QueueSettings, QueueView, Queues, Value};

use crate::request::call::Call;
use crate::request::json::{table_json, text_json};
use crate::request::response::Reply;
use crate::resources::{bindings, clients};

/// The default of the parameter `messages`, and its largest value.
const MESSAGES: u64 = 12;
const MESSAGES_MAX: u64 = 1000;
/// How much of a body is shown, in bytes.
const TEXT_BYTES_MAX: usize = 100;
/// The largest map or list that is decoded for each frame.
const VALUE_BYTES_MAX: usize = 1024;

/// The scene shows the messages and connections of all users, so it is only for administrators.
pub(crate) fn get(call: &Call, vhost: &str) -> Reply<Json> {
    call.administrator()?;
    call.see(vhost)?;
    Ok(scene(call.queues, vhost, messages_wanted(call)?))
}

/// The exchanges, bindings, queues, consumers and connections of a virtual host, with the first
/// `messages` of each queue and consumer. Ids are those of the events. The implicit bindings of the
/// default exchange are left out, and so is what serves the advisories and schedules of JMS.
pub fn scene(queues: &Queues, vhost: &str, messages: usize) -> Json {
    let is_drawn = |exchange: &str| {
        vhost != queues.jms_vhost() || ![jms::ADVISORIES, jms::SCHEDULER].contains(&exchange)
    };
    let shown = Vec::from_iter(
        queues
            .queues(vhost)
            .filter(|queue| !has_only_advisories(queue)),
    );

    let exchanges = queues.exchanges(vhost).filter(|exchange| is_drawn(exchange.name)).map(|exchange| {
        let resource = Resource { what: "exchange", name: exchange.name, vhost };
        let settings = ExchangeSettings::new(resource, exchange.spec, exchange.policy.map(|(_, policy)| policy));
        let alternate = settings.ok().and_then(|settings| settings.alternate);
        json!({ "name": &**exchange.name, "type": &*exchange.spec.kind, "alternate_exchange": alternate.as_deref() })
    });

    let bindings = queues
        .bindings(vhost)
        .filter(|(source, _)| is_drawn(source))
        .map(|(source, binding)| {
            let (kind, destination) = bindings::parts(&binding.destination);
            json!({
                "source": &**source,
                "destination": destination,
                "destination_type": kind,
                "routing_key": text_json(&binding.key),
                "arguments": table_json(&binding.arguments),
            })
        });

    let all_queues = shown.iter().map(|queue| {
        let waiting = queues.waiting_entries(vhost, queue.name).take(messages);
        queue_json(
            queues,
            vhost,
            queue,
            waiting.map(|view| message_json(queues, view)).collect(),
        )
    });

    let consumers = shown
        .iter()
        .flat_map(|queue| queues.consumers_of(vhost, queue.name))
        .map(|consumer| {
            let held = queues.consumer_entries(consumer.id).take(messages);
            consumer_json(
                queues,
                &consumer,
                held.map(|view| message_json(queues, view)).collect(),
            )
        });

    json!({
        "exchanges": Json::from_iter(exchanges),
        "bindings": Json::from_iter(bindings),
        "queues": Json::from_iter(all_queues),
        "consumers": Json::from_iter(consumers),
        "connections": connections(queues, vhost),
    })
}

pub(crate) fn has_only_advisories(queue: &QueueView) -> bool {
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

pub(crate) fn messages_wanted(call: &Call) -> Reply<usize> {
    Ok(call
        .url
        .natural("messages", MESSAGES_MAX)?
        .unwrap_or(MESSAGES) as usize)
}

/// A delivery that has not left the server counts as ready.
pub(crate) fn queue_json(queues: &Queues, vhost: &str, queue: &QueueView, messages: Json) -> Json {
    let unsent = queues.unsent_count(vhost, queue.name);
    json!({
        "name": &**queue.name,
        "type": queue.settings.kind.as_str(),
        "durable": queue.spec.durable,
        "exclusive": queue.owner.is_some(),
        "auto_delete": queue.spec.auto_delete,
        "declared": queue.is_declared,
        "arguments": table_json(&queue.spec.arguments),
        "limits": limits_json(queue.settings),
        "ready": queue.ready + unsent,
        "unacked": queue.unacked - unsent,
        "dead_letter_exchange": queue.settings.dead_letter_exchange.as_deref(),
        "dead_letter_routing_key": queue.settings.dead_letter_key.as_deref().map(text_json),
        "messages": messages,
    })
}

/// The limits that result from the arguments and the policy. Times are in ms.
fn limits_json(settings: &QueueSettings) -> Json {
    let ms = |time: Option<Duration>| time.map(|time| time.as_millis() as u64);
    json!({
        "message_ttl": ms(settings.message_ttl),
        "expires": ms(settings.expires),
        "max_length": settings.max_length,
        "max_length_bytes": settings.max_bytes,
        "overflow": match settings.overflow {
            Overflow::DropHead => "drop-head",
            Overflow::RejectPublish => "reject-publish",
            Overflow::RejectPublishDlx => "reject-publish-dlx",
        },
        "delivery_limit": settings.delivery_limit,
        "max_priority": Some(settings.max_priority).filter(|priority| *priority > 0),
        "single_active_consumer": settings.single_active,
    })
}

pub(crate) fn consumer_json(queues: &Queues, consumer: &ConsumerView, messages: Json) -> Json {
    json!({
        "id": consumer.id.0,
        "tag": text_json(&consumer.spec.tag),
        "queue": &**consumer.queue,
        "connection": consumer.session.connection.0,
        "prefetch": consumer.spec.prefetch,
        "no_ack": consumer.spec.no_ack,
        "active": consumer.is_active,
        "unacked": queues.consumer_unacked(consumer.id),
        "messages": messages,
    })
}

pub(crate) fn connections(queues: &Queues, vhost: &str) -> Json {
    let connections = clients::listed(queues).filter(|it| *it.client.vhost == *vhost);
    connections
        .map(
            |it| json!({ "id": it.id.0, "name": &*it.client.name, "label": given_name(it.client) }),
        )
        .collect()
}

pub(crate) fn message_json(queues: &Queues, view: EntryView) -> Json {
    let message = queues.message_in_memory(view.id);
    let text = message.map(|message| {
        let json = crate::messages::values::json_of(message, VALUE_BYTES_MAX);
        let body = json
            .as_ref()
            .map_or(tabmq_queues::amqp1::shown_body(message), String::as_bytes);
        let start = body.get(..TEXT_BYTES_MAX).unwrap_or(body);
        // The cut can fall within a character.
        String::from_utf8_lossy(start)
            .trim_end_matches('\u{fffd}')
            .to_owned()
    });
    json!({
        "id": view.id.0,
        "routing_key": message.map(|message| text_json(&message.routing_key)),
        "text": text,
        "redelivered": view.redelivered,
        "delivered_before": view.was_delivered,
        "pending": view.state == EntryState::Pending,
    })
}
