//! A queue's messages with the fields of JMS, and the retry of those in `ActiveMQ.DLQ`.

use serde_json::{Value as Json, json};
use tabmq_jms::{BodyKind, JmsMessage};
use tabmq_queues::Delivery;
use tabmq_queues::jms::{Address, fields};

use super::allow;
use crate::messages::dead_letters::{died_in, send_back};
use crate::messages::message::{Format, payload_json};
use crate::messages::transfer::Transfer;
use crate::request::call::Call;
use crate::request::json::{merged, table_json, text_json};
use crate::request::response::Reply;

pub(crate) fn browse(call: &mut Call, queue: &str) -> Reply<Transfer> {
    allow(call)?;
    let vhost = call.queues.jms_vhost();
    Transfer::browse(call, vhost, queue, message_json)
}

pub(crate) fn retry(call: &mut Call, queue: &str) -> Reply<Transfer> {
    allow(call)?;
    let vhost = call.queues.jms_vhost();
    Transfer::retry(call, vhost, queue, send_back)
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
