//! What a client sends, as a message of the queues.

use bytes::Bytes;
use tabmq_queues::amqp1::{ENCODED, TYPED};
use tabmq_queues::{Message, Properties, Table, Value as Field, codec};

use super::text::{percent_decoded, urn};
use super::values::{self, SHORT_BYTES_MAX, field, name, seconds, short};
use super::{BASIC_TYPE, CC, EXCHANGE, QUEUES, ROUTING_KEY, deaths};
use crate::error::{Condition, Error};
use crate::sections::{Sections, header, property};
use crate::stored;
use crate::types::{Value, code};

/// The most bytes outside a body, both as they were sent and as AMQP 0-9-1 writes them. In 0-9-1
/// they must fit a frame of 128 KiB, together with the headers that deaths and `modified` add.
pub(super) const PROPERTIES_BYTES_MAX: usize = 100 << 10;
/// The most annotations and application properties together, because tables are searched linearly.
pub(super) const ENTRIES_MAX: usize = 1024;

/// The message, without an exchange and a routing key. A bad `x-cc` or `user-id` is an
/// `invalid-field`.
pub(crate) fn to_queues(sections: &Sections) -> Result<Message, Error> {
    let Some(first) = sections.parts.first() else {
        return Err(Condition::DECODE_ERROR.because("message has no body"));
    };
    check(sections)?;
    let mut message = Message {
        properties: properties(sections)?,
        ..Message::default()
    };

    let mut written = Vec::with_capacity(256);
    codec::write_properties(&mut written, &message.properties);
    check_size(written.len())?;

    let cuts = if first.code == code::DATA {
        Vec::from_iter(sections.parts.iter().map(|part| part.content.clone()))
    } else {
        message.properties.kind = Some(ENCODED.into());
        Vec::from_iter(Some(sections.body.start..sections.payload.len()))
    };
    stored::keep(&mut message, &sections.payload, &cuts);
    Ok(message)
}

/// The headers for the annotations of the outcome `modified`. If a header loses its annotation's
/// type, a reserved header keeps the original encoding.
pub(crate) fn modified(all: &Value) -> Table {
    let mut headers = annotations(all);
    for (key, value) in all.entries() {
        if let Some(name) = name(key).filter(|name| TYPED.len() + name.len() <= SHORT_BYTES_MAX)
            && headers
                .get(&name)
                .is_some_and(|field| values::value(field) != *value)
        {
            let mut encoded = Vec::new();
            value.write(&mut encoded);
            headers.set(
                [TYPED.as_bytes(), &name].concat(),
                Field::Binary(encoded.into()),
            );
        }
    }
    headers
}

/// The headers for message annotations. `x-cc` is not among them.
fn annotations(annotations: &Value) -> Table {
    let mut headers = Table::default();
    for (key, value) in annotations.entries() {
        let Some(name) = name(key).filter(|name| name.starts_with(b"x-")) else {
            continue;
        };
        let is_internal = name.starts_with(b"x-basic-")
            || [CC, EXCHANGE, ROUTING_KEY, deaths::HEADER]
                .iter()
                .any(|reserved| name == reserved);
        if name == deaths::ANNOTATION {
            headers
                .0
                .extend(deaths::header(value).map(|all| (deaths::HEADER.into(), all)));
        } else if !is_internal {
            headers.0.extend(field(value).map(|field| (name, field)));
        }
    }
    headers
}

fn check(sections: &Sections) -> Result<(), Error> {
    check_size(sections.payload.len() - sections.body.len())?;
    if entries(sections) > ENTRIES_MAX {
        let text =
            format!("a message has more than {ENTRIES_MAX} annotations and application properties");
        return Err(Condition::MESSAGE_SIZE_EXCEEDED.because(text));
    }
    match sections.annotations.get(CC) {
        None => Ok(()),
        Some(Value::List(keys)) if keys.iter().all(|key| matches!(key, Value::String(_))) => Ok(()),
        Some(_) => {
            Err(Condition::INVALID_FIELD.because("the annotation 'x-cc' must be a list of strings"))
        }
    }
}

pub(super) fn entries(sections: &Sections) -> usize {
    sections.annotations.entries().len() + sections.application_properties.entries().len()
}

fn check_size(bytes: usize) -> Result<(), Error> {
    if bytes <= PROPERTIES_BYTES_MAX {
        return Ok(());
    }
    let text = format!(
        "a message has {bytes} bytes outside its body, and may have {PROPERTIES_BYTES_MAX}"
    );
    Err(Condition::MESSAGE_SIZE_EXCEEDED.because(text))
}

fn properties(sections: &Sections) -> Result<Properties, Error> {
    let get = |at| sections.properties.get(at);
    let annotation = |name| sections.annotations.get(name);
    let basic = |name| {
        annotation(name)
            .and_then(Value::as_integer)
            .and_then(|n| u8::try_from(n).ok())
    };
    let is_durable = match sections.header.get(header::DURABLE) {
        Value::Null => basic("x-basic-delivery-mode") == Some(2),
        _ => sections.header.flag(header::DURABLE)?,
    };
    let priority = sections
        .header
        .number(header::PRIORITY)?
        .map(|n| n.min(255) as u8);
    let ttl = sections
        .header
        .number(header::TTL)?
        .map(|ms| ms.to_string().into());
    Ok(Properties {
        content_type: short(get(property::CONTENT_TYPE)),
        content_encoding: short(get(property::CONTENT_ENCODING)),
        headers: Some(headers(sections)),
        delivery_mode: is_durable.then_some(2),
        priority: priority.or_else(|| basic("x-basic-priority")),
        correlation_id: id(get(property::CORRELATION_ID)),
        reply_to: get(property::REPLY_TO).as_text().and_then(reply_to),
        expiration: ttl.or_else(|| short(annotation("x-basic-expiration")?)),
        message_id: id(get(property::MESSAGE_ID)),
        timestamp: seconds(get(property::CREATION_TIME)),
        kind: annotation(BASIC_TYPE).and_then(short),
        user_id: user_id(sections)?,
        app_id: short(get(property::GROUP_ID)),
        cluster_id: None,
    })
}

/// The headers with which a message enters the queues. Of two with one name, the first counts.
pub(super) fn headers(sections: &Sections) -> Table {
    let mut headers = annotations(&sections.annotations);
    let mut add = |name: Bytes, field: Option<Field>| {
        if headers.get(&name).is_none() {
            headers.0.extend(field.map(|field| (name, field)));
        }
    };
    add("CC".into(), sections.annotations.get(CC).and_then(field));

    for (name, at) in [
        ("x-message-id", property::MESSAGE_ID),
        ("x-correlation-id", property::CORRELATION_ID),
    ] {
        match sections.properties.get(at) {
            Value::Binary(id) => add(name.into(), Some(Field::Binary(id.clone()))),
            Value::String(id) if id.len() > SHORT_BYTES_MAX => {
                add(name.into(), Some(Field::Text(id.clone())))
            }
            _ => {}
        }
    }

    for (key, value) in sections.application_properties.entries() {
        // Skip a list named CC or BCC, because the queues would route by it.
        let is_list = matches!(value, Value::List(_) | Value::Array(_));
        if let Some(name) = name(key).filter(|name| !is_list || name != "CC" && name != "BCC") {
            add(name, field(value));
        }
    }
    headers
}

fn id(id: &Value) -> Option<Bytes> {
    match id {
        Value::Uuid(uuid) => Some(urn(uuid).into()),
        Value::Ulong(number) => Some(number.to_string().into()),
        _ => short(id),
    }
}

fn reply_to(address: &Bytes) -> Option<Bytes> {
    let name = match address.strip_prefix(QUEUES.as_bytes()) {
        Some(queue) => percent_decoded(queue)?.into(),
        None => address.clone(),
    };
    (name.len() <= SHORT_BYTES_MAX).then_some(name)
}

/// The `user-id`. An invalid one is refused instead of omitted, because the queues must check what
/// a consumer will see.
pub(super) fn user_id(sections: &Sections) -> Result<Option<Bytes>, Error> {
    match sections.properties.get(property::USER_ID) {
        Value::Null => Ok(None),
        Value::Binary(id) | Value::String(id) if id.len() <= SHORT_BYTES_MAX => {
            Ok(Some(id.clone()))
        }
        _ => Err(Condition::INVALID_FIELD.because("user-id must be a binary of at most 255 bytes")),
    }
}
