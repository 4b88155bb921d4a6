//! The AMQP properties of a SEND frame's headers, and the headers of a MESSAGE frame.

use tabmq_jms::limits::PROPERTY_BYTES_MAX;
use tabmq_queues::amqp1::is_hidden;
use tabmq_queues::{Delivery, Properties, Table, Value};

use super::destination;
use super::headers::flag;
use super::refusal::{Refusal, number_in};
use crate::frame::{Frame, Writer};

/// AMQP's limit for a property and for a header's name.
const SHORT_BYTES_MAX: usize = 255;
/// What AMQP adds to the name and the value of a header.
const FIELD_OVERHEAD_BYTES: usize = 6;

/// As in RabbitMQ, every header that is no property becomes an AMQP header, `receipt` and
/// `content-length` too.
pub(crate) fn properties(frame: &Frame) -> Result<Properties, Refusal> {
    let mut properties = Properties {
        delivery_mode: (flag(frame, "persistent") == Some(true)).then_some(2),
        priority: number_in(frame, "priority")?,
        timestamp: number_in(frame, "timestamp")?,
        ..Properties::default()
    };
    let mut headers = Table::default();
    let mut bytes = 0;
    let too_long = |what: String, most| {
        Refusal::new("Invalid header", format!("{what} at most {most} bytes.\n"))
    };
    for (name, value) in frame.headers.iter().rev() {
        let property = match &name[..] {
            b"destination" | b"persistent" | b"priority" | b"timestamp" => continue,
            _ if is_hidden(name) => continue,
            b"content-type" => &mut properties.content_type,
            b"content-encoding" => &mut properties.content_encoding,
            b"correlation-id" => &mut properties.correlation_id,
            b"reply-to" => &mut properties.reply_to,
            b"expiration" => &mut properties.expiration,
            b"amqp-message-id" => &mut properties.message_id,
            b"type" => &mut properties.kind,
            b"user-id" => &mut properties.user_id,
            b"app-id" => &mut properties.app_id,
            _ if name.len() > SHORT_BYTES_MAX => {
                return Err(too_long("The name of a header has".into(), SHORT_BYTES_MAX));
            }
            _ => {
                bytes += name.len() + value.len() + FIELD_OVERHEAD_BYTES;
                headers.0.push((name.clone(), Value::Text(value.clone())));
                continue;
            }
        };
        if value.len() > SHORT_BYTES_MAX {
            return Err(too_long(
                format!("'{}' has", String::from_utf8_lossy(name)),
                SHORT_BYTES_MAX,
            ));
        }
        *property = Some(value.clone());
    }
    if bytes > PROPERTY_BYTES_MAX {
        return Err(too_long(
            "The headers of a message have".into(),
            PROPERTY_BYTES_MAX,
        ));
    }
    Ok(Properties {
        headers: Some(headers),
        ..properties
    })
}

/// Writes the message's own headers, in RabbitMQ's order. Of AMQP's headers, only strings and
/// integers of 32 or 64 bits are passed on.
pub(crate) fn write_headers(frame: &mut Writer, delivery: &Delivery) {
    let properties = &delivery.message.properties;
    let extra = &delivery.extra_headers;
    let own = properties
        .headers
        .iter()
        .flat_map(|table| &table.0)
        .filter(|(name, _)| extra.get(name).is_none());
    for (name, value) in own
        .chain(&extra.0)
        .filter(|(name, _)| name != "content-length" && !is_hidden(name))
    {
        match value {
            Value::Text(text) => frame.header(name, text),
            Value::I32(_) | Value::I64(_) => frame.header(name, value.to_string()),
            _ => continue,
        };
    }
    let persistent = |mode: u8| {
        if mode == 2 {
            "true".into()
        } else {
            mode.to_string()
        }
    };
    frame
        .optional("app-id", properties.app_id.as_ref())
        .optional("user-id", properties.user_id.as_ref())
        .optional("type", properties.kind.as_ref())
        .optional(
            "timestamp",
            properties.timestamp.map(|seconds| seconds.to_string()),
        )
        .optional("amqp-message-id", properties.message_id.as_ref())
        .optional("expiration", properties.expiration.as_ref())
        .optional(
            "reply-to",
            properties.reply_to.as_deref().map(destination::of_reply),
        )
        .optional("correlation-id", properties.correlation_id.as_ref())
        .optional(
            "priority",
            properties.priority.map(|priority| priority.to_string()),
        )
        .optional("persistent", properties.delivery_mode.map(persistent))
        .optional("content-encoding", properties.content_encoding.as_ref())
        .optional("content-type", properties.content_type.as_ref());
}
