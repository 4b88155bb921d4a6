//! The message of a SEND frame, and the MESSAGE frame of a message.

use bytes::Bytes;
use tabmq_base::sorted::SortedSet;
use tabmq_jms::{BodyKind, Client, Context, Dispatch, Error, JmsMessage};
use tabmq_queues::Value;
use tabmq_queues::jms::fields;

use super::destinations::Destinations;
use crate::frame::{Frame, Writer};

/// The headers that the server writes. A property of such a name would hide them, or be mistaken
/// for them.
const OWN: [&str; 15] = [
    "ack",
    "browser",
    "content-length",
    "correlation-id",
    "destination",
    "expires",
    "message-id",
    "original-destination",
    "persistent",
    "priority",
    "receipt",
    "redelivered",
    "subscription",
    "timestamp",
    "transaction",
];

pub(crate) fn read(
    frame: &Frame,
    destinations: &mut Destinations,
    client: &mut Client,
    context: &mut Context,
) -> Result<JmsMessage, Error> {
    let mut message = JmsMessage {
        id: context.queues.new_jms_id().into(),
        priority: 4,
        timestamp: context.queues.date().as_timestamp(),
        body_kind: body_kind(frame)?,
        body: frame.body.clone(),
        ..JmsMessage::default()
    };
    for (name, value) in &frame.headers {
        let text = || String::from_utf8_lossy(value);
        let number = || number(&String::from_utf8_lossy(name), value);
        match &name[..] {
            b"persistent" => message.is_persistent = value == "true",
            b"JMSDeliveryMode" => message.is_persistent = value == "PERSISTENT" || value == "2",
            b"priority" | b"JMSPriority" => message.priority = number()?.clamp(0, 9) as u8,
            b"expires" | b"JMSExpiration" => message.expiration = number()?,
            b"timestamp" | b"JMSTimestamp" => message.timestamp = number()?,
            b"type" | b"JMSType" => message.kind = Some(value.clone()),
            b"correlation-id" | b"JMSCorrelationID" => message.correlation_id = Some(value.clone()),
            b"reply-to" if Destinations::has_prefix(&text()) => {
                message.reply_to = destinations
                    .parse(&text(), client, context)?
                    .into_iter()
                    .next();
            }
            b"JMSXGroupSeq" => message.properties.0.push((
                name.clone(),
                Value::I32(number()?.clamp(-1, i32::MAX.into()) as i32),
            )),
            b"JMSXUserID" => {}
            _ if OWN.iter().any(|own| name == own) => {}
            _ => message
                .properties
                .0
                .push((name.clone(), Value::Text(value.clone()))),
        }
    }
    Ok(message)
}

pub(crate) fn number(name: &str, value: &Bytes) -> Result<i64, Error> {
    let text = String::from_utf8_lossy(value);
    text.trim_ascii().parse().map_err(|_| {
        Error::new(format!(
            "The header {name} must be a whole number, not '{text}'"
        ))
    })
}

fn body_kind(frame: &Frame) -> Result<BodyKind, Error> {
    match frame.text("amq-msg-type") {
        None if frame.header("content-length").is_some() => Ok(BodyKind::Bytes),
        None => Ok(BodyKind::Text),
        Some(kind) if kind.eq_ignore_ascii_case("text") => Ok(BodyKind::Text),
        Some(kind) if kind.eq_ignore_ascii_case("bytes") => Ok(BodyKind::Bytes),
        Some(kind) => Err(Error::new(format!("Unsupported message type '{kind}'"))),
    }
}

/// Writes the rest of a frame that has its `subscription` and its `ack`.
pub(crate) fn write(frame: &mut Writer, dispatch: &Dispatch, destinations: &Destinations) {
    let Dispatch {
        message,
        destination,
        redeliveries,
        is_first_of_group,
        ..
    } = dispatch;
    let is_text = matches!(
        message.body_kind,
        BodyKind::Text | BodyKind::NoText | BodyKind::None
    );
    let original = Vec::from_iter(
        message
            .original_destination
            .iter()
            .map(|part| destinations.name(part)),
    );
    frame
        .header("destination", destinations.name(destination))
        .header("message-id", &message.id)
        .header("expires", message.expiration.to_string())
        .header("priority", [b'0' + message.priority])
        .header("timestamp", message.timestamp.to_string())
        .optional("persistent", message.is_persistent.then_some("true"))
        .optional("redelivered", (*redeliveries > 0).then_some("true"))
        .optional("correlation-id", message.correlation_id.as_ref())
        .optional(
            "reply-to",
            message.reply_to.as_ref().map(|to| destinations.name(to)),
        )
        .optional("type", message.kind.as_ref())
        .optional(
            "original-destination",
            (!original.is_empty()).then(|| original.join(",")),
        )
        .optional(fields::FIRST_OF_GROUP, is_first_of_group.then_some("true"))
        .optional(
            "content-length",
            (!is_text || message.body.contains(&0)).then(|| message.body.len().to_string()),
        );
    let mut written = SortedSet::new();
    written.extend(message.kind.as_ref().map(|_| &b"type"[..]));
    written.extend(message.reply_to.as_ref().map(|_| &b"reply-to"[..]));
    written.insert(fields::FIRST_OF_GROUP.as_bytes());
    for (name, value) in &message.properties.0 {
        if name.is_empty() || OWN.iter().any(|own| name == own) || !written.insert(name) {
            continue;
        }
        match value {
            Value::Text(text) | Value::Binary(text) => frame.header(name, text),
            _ => frame.header(name, printed(value)),
        };
    }
    frame.end(&message.body);
}

/// The value as Java prints it.
fn printed(value: &Value) -> String {
    match value {
        Value::Binary(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        Value::Array(values) => format!(
            "[{}]",
            Vec::from_iter(values.iter().map(printed)).join(", ")
        ),
        Value::Table(table) => {
            let pairs = table
                .0
                .iter()
                .map(|(name, it)| format!("{}={}", String::from_utf8_lossy(name), printed(it)));
            format!("{{{}}}", Vec::from_iter(pairs).join(", "))
        }
        _ => fields::operand(value).to_string(),
    }
}
