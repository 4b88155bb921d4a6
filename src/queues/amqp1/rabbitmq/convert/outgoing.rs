//! A message of the queues, as a client receives it.

use bytes::Bytes;
use tabmq_queues::amqp1::{ENCODED, TYPED, is_hidden};
use tabmq_queues::{Delivery, FAILURES, Message, Properties, Value as Field};

use super::text::{percent_encoded, uuid};
use super::values::{field, string_or_binary, timestamp, utf8, value};
use super::{BASIC_TYPE, CC, EXCHANGE, QUEUES, ROUTING_KEY, deaths, incoming};
use crate::sections::{Sections, property};
use crate::stored;
use crate::types::{Fields, Reader, Value, code};

/// RabbitMQ does not test whether a longer header is UTF-8, and sends it as a binary.
const STRING_BYTES_MAX: usize = 4096;
/// Only this many headers are checked for duplicates. Other protocols allow so many that a search
/// for each name would stall the server.
const SEARCHED_HEADERS_MAX: usize = 2 * incoming::ENTRIES_MAX;
/// The most `TYPED` headers that are read. Each needs such a search, and a Kafka client can write
/// any number of them.
const TYPED_HEADERS_MAX: usize = 256;

/// The payload of a transfer.
pub(crate) fn from_queues(delivery: &Delivery) -> Bytes {
    let message = &*delivery.message;
    let sections = original(&delivery.message);
    let bare = sections
        .as_ref()
        .map(|sections| &sections.payload[sections.bare..]);
    let annotations = annotations(delivery, sections.as_ref());
    let mut payload = Vec::with_capacity(256 + bare.unwrap_or(&message.body).len());
    header(delivery, annotations.get(deaths::ANNOTATION).is_some()).write(&mut payload);
    Value::described(code::MESSAGE_ANNOTATIONS, annotations).write(&mut payload);
    match bare {
        Some(bare) => payload.extend_from_slice(bare),
        None => write_bare(message, &mut payload),
    }
    payload.into()
}

/// The properties and the application properties that a client would receive.
pub(crate) fn bare_properties(message: &Message) -> (Fields, Value) {
    match original(message) {
        Some(sections) => (sections.properties, sections.application_properties),
        None => (
            properties(&message.properties),
            application_properties(message),
        ),
    }
}

/// The sections that the sender has sent, if this dialect would accept them. ActiveMQ's dialect
/// stores sections too, but checks neither `user-id` nor the number of entries.
fn original(message: &Message) -> Option<Sections> {
    stored::restore(message).filter(|sections| {
        let is_checked = |id: Option<Bytes>| id.is_none() || id == message.properties.user_id;
        incoming::user_id(sections).is_ok_and(is_checked)
            && incoming::entries(sections) <= incoming::ENTRIES_MAX
    })
}

fn header(delivery: &Delivery, has_died: bool) -> Value {
    let properties = &delivery.message.properties;
    let narrow = |number: u64| Value::Uint(number.try_into().unwrap_or(u32::MAX));
    let ttl = properties
        .expiration
        .as_ref()
        .and_then(|ms| std::str::from_utf8(ms).ok()?.parse().ok());
    let failures = delivery
        .extra_headers
        .get(FAILURES)
        .and_then(Field::as_integer)
        .unwrap_or(0);
    let fields = vec![
        Value::Bool(properties.is_persistent()),
        properties.priority.map_or(Value::Null, Value::Ubyte),
        ttl.map_or(Value::Null, narrow),
        Value::Bool(!delivery.redelivered && failures == 0 && !has_died),
        narrow(failures as u64),
    ];
    Value::composite(code::HEADER, fields)
}

/// The sender's own annotations, and each `x-` header that did not come from its sections.
fn annotations(delivery: &Delivery, sections: Option<&Sections>) -> Value {
    let message = &*delivery.message;
    let mut all =
        sections.map_or_else(Vec::new, |sections| sections.annotations.entries().to_vec());

    let mut sent = None;
    for (at, (name, field)) in headers(message).iter().enumerate() {
        let Some((key, value)) = annotation(name, field) else {
            continue;
        };
        let is_from_sender = |sections| {
            sent.get_or_insert_with(|| incoming::headers(sections))
                .get(name)
                == Some(field)
        };
        if at >= SEARCHED_HEADERS_MAX {
            all.push((Value::Symbol(key), value));
        } else if !sections.is_some_and(is_from_sender) {
            replace(&mut all, key, value);
        }
    }

    let mut set = |name, value| replace(&mut all, name, value);
    for (name, value) in typed(message) {
        set(name, value);
    }
    for (name, value) in delivery
        .extra_headers
        .0
        .iter()
        .filter_map(|(name, field)| annotation(name, field))
    {
        set(name, value);
    }
    if let Some(kind) = message
        .properties
        .kind
        .as_ref()
        .filter(|_| sections.is_none())
    {
        set(BASIC_TYPE.into(), Value::String(utf8(kind)));
    }

    set(EXCHANGE.into(), Value::string(&*message.exchange));
    set(
        ROUTING_KEY.into(),
        Value::String(utf8(&message.routing_key)),
    );
    Value::Map(all)
}

/// The modified annotations that have kept their types, unless their headers have changed since.
fn typed(message: &Message) -> impl Iterator<Item = (Bytes, Value)> {
    let all = headers(message)
        .iter()
        .filter(|(name, _)| name.starts_with(TYPED.as_bytes()));
    all.take(TYPED_HEADERS_MAX).filter_map(|(name, encoded)| {
        let Field::Binary(encoded) = encoded else {
            return None;
        };
        let name = name.slice(TYPED.len()..);
        let value = Reader::new(encoded).value().ok()?;
        (name.starts_with(b"x-")
            && *message.properties.headers.as_ref()?.get(&name)? == field(&value)?)
        .then(|| (utf8(&name), value))
    })
}

/// Sets an annotation. It removes all entries with this name, because a sender may have used it
/// twice, or as a string instead of a symbol.
fn replace(all: &mut Vec<(Value, Value)>, name: Bytes, value: Value) {
    all.retain(|(other, _)| other.as_text() != Some(&name));
    all.push((Value::Symbol(name), value));
}

fn annotation(name: &Bytes, field: &Field) -> Option<(Bytes, Value)> {
    if name == deaths::HEADER
        && let Some(deaths) = deaths::annotation(field)
    {
        return Some((deaths::ANNOTATION.into(), deaths));
    }
    if name == "CC" && matches!(field, Field::Array(_)) {
        return Some((CC.into(), value(field)));
    }
    (name.starts_with(b"x-") && !is_hidden(name) && name != FAILURES)
        .then(|| (utf8(name), value(field)))
}

fn headers(message: &Message) -> &[(Bytes, Field)] {
    message
        .properties
        .headers
        .as_ref()
        .map_or(&[], |headers| &headers.0)
}

/// Writes the bare message for a message from another protocol.
fn write_bare(message: &Message, to: &mut Vec<u8>) {
    let properties = properties(&message.properties);
    if (0..=property::GROUP_ID).any(|at| *properties.get(at) != Value::Null) {
        properties.into_value().write(to);
    }
    let application_properties = application_properties(message);
    if !application_properties.entries().is_empty() {
        Value::described(code::APPLICATION_PROPERTIES, application_properties).write(to);
    }

    // Pass encoded sections on only if they begin with the body. Otherwise a publisher could
    // claim a `user-id` that was not checked.
    let is_encoded = message
        .properties
        .kind
        .as_ref()
        .is_some_and(|kind| kind == ENCODED)
        && Sections::read(message.body.clone())
            .is_ok_and(|it| it.body.start == 0 && !it.parts.is_empty());
    match is_encoded {
        true => to.extend_from_slice(&message.body),
        false => Value::described(code::DATA, Value::Binary(message.body.clone())).write(to),
    }
}

fn properties(properties: &Properties) -> Fields {
    let id = |id: &Bytes| uuid(id).map_or_else(|| string_or_binary(id), Value::Uuid);
    let symbol = |text: &Bytes| Value::Symbol(utf8(text));
    let address = |queue: &Bytes| Value::string([QUEUES, &percent_encoded(queue)].concat());
    let mut fields = Fields::new(code::PROPERTIES);
    for (at, value) in [
        (property::MESSAGE_ID, properties.message_id.as_ref().map(id)),
        (
            property::USER_ID,
            properties.user_id.clone().map(Value::Binary),
        ),
        (
            property::REPLY_TO,
            properties.reply_to.as_ref().map(address),
        ),
        (
            property::CORRELATION_ID,
            properties.correlation_id.as_ref().map(id),
        ),
        (
            property::CONTENT_TYPE,
            properties.content_type.as_ref().map(symbol),
        ),
        (
            property::CONTENT_ENCODING,
            properties.content_encoding.as_ref().map(symbol),
        ),
        (property::CREATION_TIME, properties.timestamp.map(timestamp)),
        (
            property::GROUP_ID,
            properties.app_id.as_ref().map(|id| Value::String(utf8(id))),
        ),
    ] {
        fields.set(at, value.unwrap_or_default());
    }
    fields
}

fn application_properties(message: &Message) -> Value {
    let entries = headers(message)
        .iter()
        .filter(|(name, _)| !name.starts_with(b"x-"))
        .filter_map(|(name, field)| {
            let value = match field {
                Field::Array(_) | Field::Table(_) => return None,
                Field::Text(text) if text.len() > STRING_BYTES_MAX => Value::Binary(text.clone()),
                _ => value(field),
            };
            Some((Value::String(utf8(name)), value))
        });
    Value::Map(entries.collect())
}
