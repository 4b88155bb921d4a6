//! Converts between the ledger's messages, which have the form of AMQP 0-9-1, and the bytes of AMQP
//! 1.0.

use bytes::Bytes;
use tabmq_amqp1::sections::{Sections, header, property};
use tabmq_amqp1::types::{Fields, Value, code};
use tabmq_queues::{Message, Properties, Table, Value as Header};

use crate::methods;
use crate::simulation::ledger::Number;

/// Marks the messages that an AMQP 1.0 sender has published. It is their `group-id`, which AMQP
/// 0-9-1 shows as `app_id`.
const GROUP: &str = "amqp1";

/// A persistent message of a sender.
pub(super) fn new(number: Number, exchange: &str, key: &str, padding: usize) -> Message {
    let mut message = methods::message(exchange, key, number.body(padding));
    message.properties.app_id = Some(GROUP.into());
    message.properties.headers = Some(Table::from_iter([("number", Header::I32(number.0 as i32))]));
    message
}

pub(super) fn address(exchange: &str, key: &str) -> String {
    if exchange.is_empty() {
        format!("/queues/{key}")
    } else {
        format!("/exchanges/{exchange}/{key}")
    }
}

/// The payload of a transfer. A transient message has no header.
pub(super) fn payload(number: Number, message: &Message) -> Vec<u8> {
    let mut payload = Vec::new();
    if message.properties.is_persistent() {
        let priority = message
            .properties
            .priority
            .map_or(Value::Null, Value::Ubyte);
        Value::composite(code::HEADER, vec![Value::Bool(true), priority]).write(&mut payload);
    }
    payload.extend(bare(number, message).unwrap_or_default());
    payload
}

/// The bare message and the footer, if an AMQP 1.0 sender has published the message. They have
/// parts that a conversion to AMQP 0-9-1 and back would lose or change.
pub(super) fn bare(number: Number, message: &Message) -> Option<Vec<u8>> {
    message.properties.app_id.as_ref()?;
    let mut properties = Fields::new(code::PROPERTIES);
    let key = String::from_utf8_lossy(&message.routing_key);
    properties.set(
        property::TO,
        Value::string(address(&message.exchange, &key)),
    );
    properties.set(property::GROUP_ID, Value::string(GROUP));

    let data = |part| Value::described(code::DATA, Value::Binary(message.body.slice(part)));
    let middle = message.body.len() / 2;
    let mut bytes = Vec::new();
    for section in [
        properties.into_value(),
        Value::described(
            code::APPLICATION_PROPERTIES,
            Value::Map(vec![(Value::string("number"), Value::Int(number.0 as i32))]),
        ),
        data(0..middle),
        data(middle..message.body.len()),
        Value::described(
            code::FOOTER,
            Value::Map(vec![(Value::symbol("x-sum"), Value::Ulong(7))]),
        ),
    ] {
        section.write(&mut bytes);
    }
    Some(bytes)
}

/// A received message, and whether it is redelivered.
pub(super) fn read(sections: &Sections) -> (Message, bool) {
    let text = |value: Option<&Value>| value.and_then(Value::as_text).cloned();
    let entries = sections
        .annotations
        .entries()
        .iter()
        .chain(sections.application_properties.entries());
    let headers = entries.filter_map(|(name, value)| {
        let value = match value {
            Value::Int(number) => Header::I32(*number),
            Value::Long(number) => Header::I64(*number),
            _ => Header::Text(text(Some(value))?),
        };
        Some((text(Some(name))?, value))
    });

    let app_id = text(Some(sections.properties.get(property::GROUP_ID)));
    let header_flag = |index| *sections.header.get(index) == Value::Bool(true);
    let properties = Properties {
        headers: Some(headers.collect()),
        delivery_mode: if header_flag(header::DURABLE) {
            Some(2)
        } else {
            app_id.is_none().then_some(1)
        },
        priority: sections
            .header
            .get(header::PRIORITY)
            .as_integer()
            .map(|priority| priority as u8),
        app_id,
        ..Properties::default()
    };

    let parts = sections
        .parts
        .iter()
        .map(|part| &sections.payload[part.content.clone()]);
    let message = Message {
        exchange: sections
            .annotations
            .get("x-exchange")
            .and_then(Value::as_str)
            .unwrap_or("?")
            .into(),
        routing_key: text(sections.annotations.get("x-routing-key")).unwrap_or_default(),
        properties,
        body: Bytes::from(Vec::from_iter(parts).concat()),
    };
    (message, !header_flag(header::FIRST_ACQUIRER))
}
