//! Messages as JSON.

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use serde_json::{Value as Json, json};
use tabmq_queues::{Delivery, Error, Message, Properties, amqp1};

use crate::request::json::{Fields, invalid, merged, short, table_json, text_json};

/// The most bytes of a message's properties. They must fit into one frame of a consumer, which has
/// 128 KiB by default.
const PROPERTIES_BYTES_MAX: usize = 128_000;

/// How a message's body is shown.
#[derive(Debug, Clone, Copy)]
pub struct Format {
    /// False: a body in UTF-8 is shown as a string.
    pub is_base64: bool,
    /// The most bytes that are shown.
    pub truncate: Option<u64>,
}

/// The message of a request to publish.
pub(crate) fn message_of(fields: Fields, exchange: &str) -> Result<Message, Error> {
    fields.require(&["routing_key", "properties", "payload", "payload_encoding"])?;
    let routing_key = fields.name("routing_key")?.to_owned().into();
    let payload = fields.0["payload"]
        .as_str()
        .ok_or_else(|| invalid("payload_not_string"))?;
    let body = match fields.required("payload_encoding")? {
        "string" => payload.as_bytes().to_vec(),
        "base64" => {
            // Some encoders break their lines.
            let digits: Vec<u8> = payload
                .bytes()
                .filter(|byte| !byte.is_ascii_whitespace())
                .collect();
            BASE64_STANDARD
                .decode(digits)
                .map_err(|_| invalid("'payload' is not base64"))?
        }
        other => {
            return Err(invalid(format!(
                "'payload_encoding' must be string or base64, not {other}"
            )));
        }
    };
    let mut properties = properties_of(fields.object("properties")?)?;
    amqp1::drop_sections(&mut properties);
    check_properties(&properties)?;
    Ok(Message {
        exchange: exchange.into(),
        routing_key,
        properties,
        body: body.into(),
    })
}

pub(crate) fn check_properties(properties: &Properties) -> Result<(), Error> {
    let mut encoded = Vec::new();
    tabmq_queues::codec::write_properties(&mut encoded, properties);
    if encoded.len() > PROPERTIES_BYTES_MAX {
        return Err(invalid(format!(
            "'properties' can have {PROPERTIES_BYTES_MAX} bytes at most"
        )));
    }
    Ok(())
}

fn properties_of(fields: Fields) -> Result<Properties, Error> {
    let text = |name: &str| -> Result<Option<Bytes>, Error> {
        fields
            .text(name)?
            .map(|text| Ok(short(name, text)?.to_owned().into()))
            .transpose()
    };
    let byte = |name| {
        Ok::<_, Error>(
            fields
                .natural(name, u8::MAX.into())?
                .map(|number| number as u8),
        )
    };
    Ok(Properties {
        content_type: text("content_type")?,
        content_encoding: text("content_encoding")?,
        headers: fields
            .get("headers")
            .map(|_| fields.table("headers"))
            .transpose()?,
        delivery_mode: byte("delivery_mode")?,
        priority: byte("priority")?,
        correlation_id: text("correlation_id")?,
        reply_to: text("reply_to")?,
        expiration: text("expiration")?,
        message_id: text("message_id")?,
        timestamp: fields.natural("timestamp", i64::MAX as u64)?,
        kind: text("type")?,
        user_id: text("user_id")?,
        app_id: text("app_id")?,
        cluster_id: text("cluster_id")?,
    })
}

/// An item of the response to `get`.
pub(crate) fn delivery_json(delivery: &Delivery, format: Format) -> Json {
    let message = &delivery.message;
    let json = json!({
        "redelivered": delivery.redelivered,
        "exchange": &*message.exchange,
        "routing_key": text_json(&message.routing_key),
        "message_count": delivery.remaining,
        "properties": properties_json(delivery),
    });
    merged(payload_json(&message.body, format), json)
}

pub(crate) fn payload_json(body: &[u8], format: Format) -> Json {
    let shown = &body[..format
        .truncate
        .map_or(body.len(), |most| most.min(body.len() as u64) as usize)];
    let (payload, encoding) = match std::str::from_utf8(shown) {
        Ok(text) if !format.is_base64 => (text.to_owned(), "string"),
        _ => (BASE64_STANDARD.encode(shown), "base64"),
    };
    json!({ "payload": payload, "payload_encoding": encoding, "payload_bytes": body.len() })
}

fn properties_json(delivery: &Delivery) -> Json {
    let mut properties = delivery.message.properties.clone();
    amqp1::drop_sections(&mut properties);
    let text = |bytes: &Option<Bytes>| bytes.as_deref().map(text_json);
    let extra = Some(&delivery.extra_headers).filter(|extra| !extra.0.is_empty());
    let mut json = json!({
        "content_type": text(&properties.content_type),
        "content_encoding": text(&properties.content_encoding),
        "headers": properties.headers.iter().chain(extra).map(table_json).reduce(merged),
        "delivery_mode": properties.delivery_mode,
        "priority": properties.priority,
        "correlation_id": text(&properties.correlation_id),
        "reply_to": text(&properties.reply_to),
        "expiration": text(&properties.expiration),
        "message_id": text(&properties.message_id),
        "timestamp": properties.timestamp,
        "type": text(&properties.kind),
        "user_id": text(&properties.user_id),
        "app_id": text(&properties.app_id),
        "cluster_id": text(&properties.cluster_id),
    });
    if let Json::Object(fields) = &mut json {
        fields.retain(|_, value| !value.is_null());
        // As RabbitMQ writes an empty object here.
        if fields.is_empty() {
            return Json::Array(Vec::new());
        }
    }
    json
}
