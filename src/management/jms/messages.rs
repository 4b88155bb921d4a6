//! A queue's messages with the fields of JMS, and the retry of those in `ActiveMQ.DLQ`.

use serde_json::{Value as Json, json};
use tabmq_jms::{BodyKind, JmsMessage};
use tabmq_queues::jms::{Address, AddressKind, VHOST, fields};
use tabmq_queues::{Delivery, Message, Queues, SessionId};

use super::allow;
use crate::call::Call;
use crate::json::{merged, table_json, text_json};
use crate::message::{Format, payload_json};
use crate::response::Reply;
use crate::transfer::Transfer;

/// The properties that a message gets with its death. A part of a composite send has an original destination too, but not these.
const ORIGINAL_EXPIRATION: &str = "originalExpiration";
const CAUSE: &str = "dlqDeliveryFailureCause";

pub fn browse(call: &mut Call, queue: &str) -> Reply<Transfer> {
    allow(call)?;
    Transfer::browse(call, VHOST, queue, message_json)
}

pub fn retry(call: &mut Call, queue: &str) -> Reply<Transfer> {
    allow(call)?;
    Transfer::retry(call, VHOST, queue, send_back)
}

pub(super) fn message_json(delivery: &Delivery, format: Format) -> Json {
    let message = JmsMessage::of(&delivery.message, delivery.message_id);
    let json = json!({
        "id": text_json(&message.id),
        "destination": Address::of(&delivery.message).to_string(),
        "died_in": died_in(&delivery.message).map(|address| address.to_string()),
        "persistent": message.is_persistent,
        "priority": message.priority,
        "redelivered": delivery.redelivered,
        "timestamp": message.timestamp,
        "expiration": message.expiration,
        "due": fields::integer(&delivery.message, fields::DUE),
        "correlation_id": message.correlation_id.as_deref().map(text_json),
        "reply_to": message.reply_to.map(|address| address.to_string()),
        "type": message.kind.as_deref().map(text_json),
        "class": class_of(message.body_kind),
        "properties": table_json(&message.properties),
    });
    merged(json, payload_json(&message.body, format))
}

fn class_of(kind: BodyKind) -> &'static str {
    match kind {
        BodyKind::None => "Message",
        BodyKind::Text | BodyKind::NoText => "TextMessage",
        BodyKind::Bytes => "BytesMessage",
        BodyKind::Map => "MapMessage",
        BodyKind::Object => "ObjectMessage",
        BodyKind::Stream => "StreamMessage",
    }
}

/// The destination of a dead letter before its death.
fn died_in(message: &Message) -> Option<Address> {
    fields::integer(message, ORIGINAL_EXPIRATION)?;
    let original = std::str::from_utf8(fields::text(message, fields::ORIGINAL_DESTINATION)?).ok()?;
    Some(Address::parse(original, AddressKind::Queue))
}

/// As in ActiveMQ, a dead letter of a topic goes to all of the topic's subscriptions.
pub(crate) fn send_back(queues: &mut Queues, session: SessionId, dead_letter: &Message) -> bool {
    let Some(to) = died_in(dead_letter) else { return false };
    let mut message = dead_letter.clone();
    if let Some(headers) = &mut message.properties.headers {
        for name in [fields::ORIGINAL_DESTINATION, ORIGINAL_EXPIRATION, CAUSE] {
            headers.remove(name);
        }
    }
    if queues.check_send(&to, &message).is_err() {
        return false;
    }
    if to.kind.is_queue() {
        // Unlike `send`, this tells at once if the queue is full.
        (message.exchange, message.routing_key) = (to.exchange(), to.key().to_string().into());
        return queues.publish_to_queue(session, &to.key(), message) == Ok(true);
    }
    queues.send(session, &to, message, None);
    true
}
