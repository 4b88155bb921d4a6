//! Encodes a message for a consumer. One from an AMQP 1.0 sender keeps its original bytes, and any
//! other is written as by ActiveMQ's transformer `jms`.

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_jms::{BodyKind, Dispatch, JmsMessage};
use tabmq_queues::jms::fields;
use tabmq_queues::{Message, Value as Jms};
use tabmq_selector::Operand;

use super::ids::{self, string};
use super::inbound::{ANNOTATION, DEFAULT_PRIORITY, JAVA_OBJECT, PROPERTIES};
use crate::sections::{Sections, header, property};
use crate::stored;
use crate::types::{Fields, Reader, Value, code};

/// The properties that the server adds. AMQP 1.0 forbids changing the bare message, so they are
/// sent as annotations with the prefix `x-opt-`.
const ADDED: [&str; 3] = [
    "dlqDeliveryFailureCause",
    "originalExpiration",
    fields::JOB_ID,
];
/// The beginning of the properties that schedule a message. The queues remove them when it is due.
const SCHEDULED: &[u8] = b"AMQ_SCHEDULED_";

pub(crate) fn encode(dispatch: &Dispatch, stored: &Message, date: Instant) -> Bytes {
    let message = &dispatch.message;
    let date = date.as_timestamp();
    let mut to = Vec::with_capacity(message.body.len() + 256);
    match stored::restore(stored) {
        Some(sections) => {
            write_header(dispatch, sections.header.clone(), date, &mut to);
            write_original(message, sections, date, &mut to);
        }
        None => {
            write_header(dispatch, Fields::new(code::HEADER), date, &mut to);
            write_converted(dispatch, stored, &mut to);
        }
    }
    to.into()
}

fn write_header(dispatch: &Dispatch, mut header: Fields, date: i64, to: &mut Vec<u8>) {
    let Dispatch {
        message,
        redeliveries,
        ..
    } = dispatch;
    let ttl = (message.expiration > 0)
        .then(|| (message.expiration - date).clamp(1, u32::MAX.into()) as u32);
    header.set(
        header::DURABLE,
        if message.is_persistent {
            Value::Bool(true)
        } else {
            Value::Null
        },
    );
    if message.priority != DEFAULT_PRIORITY && *header.get(header::PRIORITY) == Value::Null {
        header.set(header::PRIORITY, Value::Ubyte(message.priority));
    }
    header.set(header::TTL, ttl.map_or(Value::Null, Value::Uint));
    // The server does not know who has had a message that was released.
    header.set(header::FIRST_ACQUIRER, Value::Null);
    header.set(
        header::DELIVERY_COUNT,
        if *redeliveries > 0 {
            Value::Uint(*redeliveries)
        } else {
            Value::Null
        },
    );
    if (0..=header::DELIVERY_COUNT).any(|index| *header.get(index) != Value::Null) {
        header.into_value().write(to);
    }
}

fn write_original(message: &JmsMessage, sections: Sections, date: i64, to: &mut Vec<u8>) {
    let Sections {
        payload,
        annotations,
        mut properties,
        application_properties,
        bare,
        ..
    } = sections;
    let mut annotations = annotations.entries().to_vec();
    for name in ADDED {
        if let Some(value) = message
            .properties
            .get(name)
            .filter(|it| is_added(it, application_properties.get(name)))
        {
            let key = Value::symbol(["x-opt-", name].concat());
            annotations.retain(|(other, _)| *other != key);
            annotations.push((key, of_property(value)));
        }
    }
    write_map(code::MESSAGE_ANNOTATIONS, annotations, to);

    let mut bare = payload.slice(bare..);
    // Replace an expiry time that has passed. A dead letter or a scheduled message can outlive it,
    // and Qpid JMS would drop such a message unseen.
    if let Value::Timestamp(expiry @ 1..) = *properties.get(property::ABSOLUTE_EXPIRY_TIME)
        && expiry <= date
        && expiry != message.expiration
    {
        let mut reader = Reader::new(&bare);
        if reader.skip().is_ok() {
            bare = bare.slice(reader.position()..);
            properties.set(
                property::ABSOLUTE_EXPIRY_TIME,
                timestamp(message.expiration),
            );
            properties.into_value().write(to);
        }
    }

    // Remove the scheduling properties, or a client that forwards the message would schedule it
    // again.
    let is_spent = |key: &Value| {
        key.as_text().is_some_and(|name| {
            name.starts_with(SCHEDULED) && message.properties.get(name).is_none()
        })
    };
    let entries = application_properties.entries();
    match entries
        .iter()
        .any(|(key, _)| is_spent(key))
        .then(|| find_application_properties(&bare))
        .flatten()
    {
        Some(place) => {
            let kept = entries
                .iter()
                .filter(|(key, _)| !is_spent(key))
                .cloned()
                .collect();
            to.extend_from_slice(&bare[..place.start]);
            write_map(code::APPLICATION_PROPERTIES, kept, to);
            to.extend_from_slice(&bare[place.end..]);
        }
        None => to.extend_from_slice(&bare),
    }
}

fn find_application_properties(bare: &Bytes) -> Option<Range<usize>> {
    let mut reader = Reader::new(bare);
    loop {
        let start = reader.position();
        let section = reader.descriptor().ok()?.as_code();
        reader.skip().ok()?;
        if section == Some(code::APPLICATION_PROPERTIES) {
            return Some(start..reader.position());
        }
    }
}

/// False for a property that the client has sent.
fn is_added(value: &Jms, sent: Option<&Value>) -> bool {
    sent != Some(&of_property(value))
}

fn write_converted(dispatch: &Dispatch, stored: &Message, to: &mut Vec<u8>) {
    let Dispatch {
        message,
        destination,
        ..
    } = dispatch;
    let kind =
        |name, address: &tabmq_jms::Address| (Value::symbol(name), Value::Byte(address.kind as i8));
    let mut annotations = vec![kind("x-opt-jms-dest", destination)];
    let mut properties = Fields::new(code::PROPERTIES);
    properties.set(property::MESSAGE_ID, ids::of_text(&message.id));
    properties.set(property::TO, Value::string(destination.to_string()));
    properties.set(
        property::SUBJECT,
        message.kind.as_ref().map(string).unwrap_or_default(),
    );
    if let Some(reply_to) = &message.reply_to {
        annotations.push(kind("x-opt-jms-reply-to", reply_to));
        properties.set(property::REPLY_TO, Value::string(reply_to.to_string()));
    }
    properties.set(
        property::CORRELATION_ID,
        message
            .correlation_id
            .as_ref()
            .map(ids::of_text)
            .unwrap_or_default(),
    );
    properties.set(
        property::ABSOLUTE_EXPIRY_TIME,
        timestamp(message.expiration),
    );
    properties.set(property::CREATION_TIME, timestamp(message.timestamp));

    let mut application = Vec::new();
    for (name, value) in &message.properties.0 {
        if let Some(&(index, _)) = PROPERTIES.iter().find(|(_, known)| name == known) {
            let text = value.to_string();
            let is_symbol = matches!(index, property::CONTENT_TYPE | property::CONTENT_ENCODING);
            properties.set(
                index,
                if is_symbol {
                    Value::symbol(text)
                } else {
                    Value::string(text)
                },
            );
        } else if name == fields::GROUP_SEQUENCE {
            let sequence = fields::integer(stored, fields::GROUP_SEQUENCE).filter(|it| *it > 0);
            properties.set(
                property::GROUP_SEQUENCE,
                sequence.map_or(Value::Null, |it| Value::Uint(it as u32)),
            );
        } else if let Some(name) = name.strip_prefix(ANNOTATION.as_bytes()) {
            annotations.extend(
                (!name.starts_with(b"x-opt-jms-"))
                    .then(|| (Value::symbol(name), of_property(value))),
            );
        } else if !name.starts_with(SCHEDULED) && !matches!(value, Jms::Table(_) | Jms::Array(_)) {
            // Application properties are simple values.
            application.push((string(name), of_property(value)));
        }
    }

    let data = || Value::described(code::DATA, Value::Binary(message.body.clone()));
    let body = match message.body_kind {
        BodyKind::None => None,
        BodyKind::Text => Some(Value::described(code::VALUE, string(&message.body))),
        BodyKind::NoText => Some(Value::described(code::VALUE, Value::Null)),
        BodyKind::Bytes => Some(data()),
        BodyKind::Object => {
            properties.set(property::CONTENT_TYPE, Value::symbol(JAVA_OBJECT));
            Some(data())
        }
        kind => Some(
            match tabmq_openwire::read_body(message.body.clone(), kind == BodyKind::Map) {
                Ok(values) => Value::described(code::VALUE, of_item(&values)),
                // It is damaged or has too many values, so it stays in OpenWire's encoding, and
                // says so.
                Err(_) => {
                    let content_type = stored.properties.content_type.clone();
                    properties.set(
                        property::CONTENT_TYPE,
                        content_type.map_or(Value::Null, Value::Symbol),
                    );
                    data()
                }
            },
        ),
    };

    write_map(code::MESSAGE_ANNOTATIONS, annotations, to);
    properties.into_value().write(to);
    write_map(code::APPLICATION_PROPERTIES, application, to);
    body.inspect(|body| body.write(to));
}

fn write_map(section: u64, entries: Vec<(Value, Value)>, to: &mut Vec<u8>) {
    if !entries.is_empty() {
        Value::described(section, Value::Map(entries)).write(to);
    }
}

fn timestamp(ms: i64) -> Value {
    if ms == 0 {
        Value::Null
    } else {
        Value::Timestamp(ms)
    }
}

/// A value in a map or a stream.
pub(crate) fn of_item(value: &Jms) -> Value {
    match value {
        Jms::U16(unit) => Value::Char((*unit).into()),
        Jms::Array(items) => Value::List(items.iter().map(of_item).collect()),
        Jms::Table(table) => Value::Map(
            table
                .0
                .iter()
                .map(|(name, it)| (string(name), of_item(it)))
                .collect(),
        ),
        _ => of_property(value),
    }
}

fn of_property(value: &Jms) -> Value {
    match (value, fields::operand(value)) {
        (Jms::Text(text), _) => string(text),
        (Jms::Binary(bytes), _) => Value::Binary(bytes.clone()),
        (_, Operand::Bool(is)) => Value::Bool(is),
        (_, Operand::Byte(n)) => Value::Byte(n),
        (_, Operand::Short(n)) => Value::Short(n),
        (_, Operand::Int(n)) => Value::Int(n),
        (_, Operand::Long(n)) => Value::Long(n),
        (_, Operand::Float(n)) => Value::Float(n),
        (_, Operand::Double(n)) => Value::Double(n),
        _ => Value::Null,
    }
}
