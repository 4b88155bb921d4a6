//! A client's message as JMS has it, converted as by ActiveMQ's transformer `jms`. The queues keep
//! its own bytes too.

use std::ops::Range;

use bytes::Bytes;
use tabmq_jms::{BodyKind, Error, Exception, JmsMessage};
use tabmq_queues::jms::fields;
use tabmq_queues::{Message, Table, Value as Jms};

use super::links::parse_address;
use super::{MESSAGE_BYTES_MAX, ids};
use crate::sections::{Sections, header, property};
use crate::stored;
use crate::types::{Value, code};

pub(crate) const JAVA_OBJECT: &str = "application/x-java-serialized-object";
pub(crate) const DEFAULT_PRIORITY: u8 = 4;
/// The prefix of a property that stands for a message annotation.
pub(crate) const ANNOTATION: &str = "JMS_AMQP_MA_";
/// The fields that are properties in JMS.
pub(crate) const PROPERTIES: [(usize, &str); 4] = [
    (property::CONTENT_TYPE, "JMS_AMQP_ContentType"),
    (property::CONTENT_ENCODING, "JMS_AMQP_ContentEncoding"),
    (property::GROUP_ID, fields::GROUP_ID),
    (property::REPLY_TO_GROUP_ID, "JMS_AMQP_ReplyToGroupID"),
];
/// The most bytes of a property of the queues.
const SHORT_BYTES_MAX: usize = 255;
/// A key of this many bytes fits in OpenWire, even if OpenWire encodes each byte as three.
const KEY_BYTES_MAX: usize = u16::MAX as usize / 3;

pub(crate) fn malformed(error: crate::Error) -> Error {
    Exception::MessageFormat.because(error.description)
}

/// Converts a message. Also returns the ranges of its body within the client's bytes. `date` is in
/// ms since the Unix epoch.
pub(crate) fn read(
    sections: &Sections,
    date: i64,
) -> Result<(JmsMessage, Vec<Range<usize>>), Error> {
    let Sections {
        header,
        properties: fields,
        ..
    } = sections;
    let time = |index| time_of(fields.get(index)).filter(|ms| *ms != 0);
    let ttl = header
        .number(header::TTL)
        .map_err(malformed)?
        .filter(|ms| *ms > 0);
    let priority = header.number(header::PRIORITY).map_err(malformed)?;
    let (body_kind, body, cuts) = read_body(sections);
    let message = JmsMessage {
        id: ids::to_text(fields.get(property::MESSAGE_ID)).unwrap_or_default(),
        is_persistent: header.flag(header::DURABLE).map_err(malformed)?,
        priority: priority.map_or(DEFAULT_PRIORITY, |priority| priority.min(9) as u8),
        timestamp: time(property::CREATION_TIME).unwrap_or(0),
        expiration: time(property::ABSOLUTE_EXPIRY_TIME)
            .or(ttl.map(|ms| date + i64::from(ms)))
            .unwrap_or(0),
        correlation_id: ids::to_text(fields.get(property::CORRELATION_ID)),
        reply_to: fields
            .get(property::REPLY_TO)
            .as_str()
            .and_then(|to| parse_address(to).0.into_iter().next()),
        kind: fields.get(property::SUBJECT).as_text().cloned(),
        properties: read_properties(sections, date),
        body_kind,
        body,
        ..JmsMessage::default()
    };
    Ok((message, cuts))
}

/// Adds the client's original bytes, and the content type and encoding that RabbitMQ's dialect and
/// the web UI use.
pub(crate) fn complete(
    message: &mut Message,
    sections: &Sections,
    cuts: &[Range<usize>],
) -> Result<(), Error> {
    if cuts.is_empty() && sections.payload.len() + message.body.len() > MESSAGE_BYTES_MAX {
        return Err(Exception::MessageFormat.because(format!(
            "A map or a list is stored for OpenWire too, and both copies together have at most {MESSAGE_BYTES_MAX} bytes"
        )));
    }
    stored::keep(message, &sections.payload, cuts);
    if sections
        .parts
        .first()
        .is_some_and(|part| part.code == code::DATA)
    {
        let short = |index| {
            sections
                .properties
                .get(index)
                .as_text()
                .filter(|it| it.len() <= SHORT_BYTES_MAX)
                .cloned()
        };
        let properties = &mut message.properties;
        properties.content_type = short(property::CONTENT_TYPE).or(properties.content_type.take());
        properties.content_encoding = short(property::CONTENT_ENCODING);
    }
    Ok(())
}

fn read_properties(sections: &Sections, date: i64) -> Table {
    let mut table = Table::default();
    // If two properties have the same name, the first one counts.
    let mut add =
        |name: Bytes, value: Option<Jms>| table.0.extend(value.map(|value| (name, value)));
    for (index, name) in PROPERTIES {
        add(
            name.into(),
            sections
                .properties
                .get(index)
                .as_text()
                .cloned()
                .map(Jms::Text),
        );
    }
    let sequence = sections
        .properties
        .get(property::GROUP_SEQUENCE)
        .as_integer();
    let has_group = sections
        .properties
        .get(property::GROUP_ID)
        .as_text()
        .is_some();
    add(
        fields::GROUP_SEQUENCE.into(),
        sequence
            .filter(|it| *it != 0 && has_group)
            .map(|it| Jms::I32(it as i32)),
    );

    let annotation = |name| sections.annotations.get(name);
    let number = |name| {
        annotation(name)
            .and_then(time_of)
            .filter(|number| *number > 0)
    };
    let delay = number("x-opt-delivery-time")
        .map(|at| at - date)
        .filter(|ms| *ms > 0);
    add(
        "AMQ_SCHEDULED_DELAY".into(),
        delay.or(number("x-opt-delivery-delay")).map(Jms::I64),
    );
    add(
        "AMQ_SCHEDULED_REPEAT".into(),
        number("x-opt-delivery-repeat").map(Jms::I64),
    );
    add(
        "AMQ_SCHEDULED_PERIOD".into(),
        number("x-opt-delivery-period").map(Jms::I64),
    );
    add(
        "AMQ_SCHEDULED_CRON".into(),
        annotation("x-opt-delivery-cron").and_then(to_property),
    );

    for (name, value) in sections.annotations.entries() {
        // Qpid JMS's annotations only repeat what the message has in its fields.
        let is_shown = |name: &&Bytes| {
            !name.starts_with(b"x-opt-jms-") && ANNOTATION.len() + name.len() <= SHORT_BYTES_MAX
        };
        if let Some(name) = name.as_text().filter(is_shown) {
            add(
                [ANNOTATION.as_bytes(), name].concat().into(),
                to_property(value),
            );
        }
    }
    for (name, value) in sections.application_properties.entries() {
        if let Some(name) = name.as_text() {
            add(name.clone(), to_property(value));
        }
    }
    table
}

fn time_of(value: &Value) -> Option<i64> {
    if let Value::Timestamp(ms) = value {
        Some(*ms)
    } else {
        value.as_integer()
    }
}

fn read_body(sections: &Sections) -> (BodyKind, Bytes, Vec<Range<usize>>) {
    let Sections { payload, parts, .. } = sections;
    let content_type = sections.properties.get(property::CONTENT_TYPE).as_str();
    let binary = if content_type == Some(JAVA_OBJECT) {
        BodyKind::Object
    } else {
        BodyKind::Bytes
    };
    let says_text = content_type.is_some_and(is_text);
    let cuts = Vec::from_iter(parts.iter().map(|part| part.content.clone()));
    let is_utf8 =
        || matches!(&cuts[..], [one] if std::str::from_utf8(&payload[one.clone()]).is_ok());

    let kind = match parts.first().map(|part| (part.code, part.format)) {
        None if says_text => BodyKind::NoText,
        None if binary == BodyKind::Object
            || content_type.is_none_or(|it| it == "application/octet-stream") =>
        {
            binary
        }
        None => BodyKind::None,
        Some((code::DATA, _)) if says_text && is_utf8() => BodyKind::Text,
        Some((code::DATA, _) | (code::VALUE, 0xa0 | 0xb0)) => binary,
        Some((code::VALUE, 0x40)) => BodyKind::NoText,
        Some((code::VALUE, 0xa1 | 0xb1)) => BodyKind::Text,
        Some(_) => {
            let value = sections.value().ok().filter(|_| parts.len() == 1);
            return match value.as_ref().and_then(to_item) {
                Some(map @ Jms::Table(_)) => {
                    (BodyKind::Map, tabmq_openwire::write_body(&map), Vec::new())
                }
                Some(list @ Jms::Array(_)) => (
                    BodyKind::Stream,
                    tabmq_openwire::write_body(&list),
                    Vec::new(),
                ),
                // As in ActiveMQ, a body that JMS can't represent becomes the whole message's
                // bytes.
                _ => (
                    BodyKind::Bytes,
                    Bytes::new(),
                    Vec::from_iter(std::iter::once(0..payload.len())),
                ),
            };
        }
    };
    (kind, Bytes::new(), cuts)
}

/// True for the types of text, unless their charset is not UTF-8.
fn is_text(content_type: &str) -> bool {
    let lower = content_type.to_ascii_lowercase().replace([' ', '"'], "");
    let mut pieces = lower.split(';');
    let says_text = match pieces.next().and_then(|media| media.split_once('/')) {
        Some(("text", _)) => true,
        Some(("application", "xml" | "xml-dtd" | "json" | "javascript" | "ecmascript")) => true,
        Some(("application", rest)) => rest.ends_with("+xml") || rest.ends_with("+json"),
        _ => false,
    };
    says_text
        && pieces
            .filter_map(|it| it.strip_prefix("charset="))
            .all(|it| matches!(it, "utf-8" | "utf8"))
}

/// A value in a map or a stream. `None` if it has a part that OpenWire can't hold.
fn to_item(value: &Value) -> Option<Jms> {
    let entry = |(name, value): &(Value, Value)| {
        Some((
            name.as_text()
                .filter(|name| name.len() <= KEY_BYTES_MAX)?
                .clone(),
            to_item(value)?,
        ))
    };
    match value {
        Value::Char(unit) => u16::try_from(*unit).ok().map(Jms::U16),
        Value::List(items) => items
            .iter()
            .map(to_item)
            .collect::<Option<_>>()
            .map(Jms::Array),
        Value::Map(entries) => entries
            .iter()
            .map(entry)
            .collect::<Option<_>>()
            .map(|it| Jms::Table(Table(it))),
        _ => to_property(value),
    }
}

/// An unsigned number gets the signed type of its width if it fits, and else the next one. `None`
/// if JMS has no such type.
fn to_property(value: &Value) -> Option<Jms> {
    Some(match *value {
        Value::Null => Jms::Void,
        Value::Bool(is) => Jms::Bool(is),
        Value::Byte(n) => Jms::I8(n),
        Value::Short(n) => Jms::I16(n),
        Value::Int(n) => Jms::I32(n),
        Value::Long(n) | Value::Timestamp(n) => Jms::I64(n),
        Value::Ubyte(n) => n.try_into().map_or(Jms::I16(n.into()), Jms::I8),
        Value::Ushort(n) => n.try_into().map_or(Jms::I32(n.into()), Jms::I16),
        Value::Uint(n) => n.try_into().map_or(Jms::I64(n.into()), Jms::I32),
        Value::Ulong(n) => Jms::I64(n as i64),
        Value::Float(n) => Jms::F32(n.to_bits()),
        Value::Double(n) => Jms::F64(n.to_bits()),
        Value::Char(point) => Jms::text(char::from_u32(point)?.to_string()),
        Value::Uuid(ref bytes) => Jms::text(ids::uuid(bytes)),
        Value::Binary(ref bytes) => Jms::Binary(bytes.clone()),
        Value::String(ref text) | Value::Symbol(ref text) => Jms::Text(text.clone()),
        _ => return None,
    })
}
