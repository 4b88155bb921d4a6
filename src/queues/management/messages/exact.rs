//! Converts messages to JSON and back without loss. RabbitMQ's own form drops the types of headers,
//! and JavaScript would round its large numbers.
//!
//! A text is a string, or `{ "base64": … }` if it is not UTF-8. A header is `[name, type, value]`,
//! and an element of an array is `[type, value]`. Floats and numbers of 64 bits are strings.

use std::str::FromStr;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use serde_json::{Map, Value as Json, json};
use tabmq_queues::{Error, Message, MessageId, Properties, Table, Value, amqp1};

use crate::messages::message::check_properties;
use crate::messages::values;
use crate::request::json::{DEPTH_MAX, Fields, SHORT_BYTES_MAX, invalid, wrong};

/// The largest body that is also given as JSON.
const VALUE_BYTES_MAX: usize = 1 << 20;

/// `body_bytes` is the size of the whole body, of which the first `shown` bytes are given.
///
/// `has_sections` says that the reserved header of AMQP 1.0 was left out. `text` has the start and
/// the end of an encoded string or binary. `json` shows any other value, if its body is given
/// whole.
pub(crate) fn message_json(
    id: MessageId,
    message: &Message,
    body_bytes: usize,
    shown: usize,
) -> Json {
    let mut properties = message.properties.clone();
    amqp1::drop_sections(&mut properties);
    let mut fields = Map::new();
    let mut add = |name: &str, value: Option<Json>| {
        fields.extend(value.map(|value| (name.to_owned(), value)))
    };
    add("delivery_mode", properties.delivery_mode.map(Json::from));
    add("priority", properties.priority.map(Json::from));
    add(
        "timestamp",
        properties
            .timestamp
            .map(|seconds| seconds.to_string().into()),
    );
    for (name, text) in texts(&mut properties) {
        add(name, text.as_deref().map(text_json));
    }

    let mut json = json!({
        "id": id.0,
        "exchange": &*message.exchange,
        "routing_key": text_json(&message.routing_key),
        "properties": Json::Object(fields),
        "headers": properties.headers.as_ref().map(table_json),
        "payload": BASE64_STANDARD.encode(&message.body[..shown.min(message.body.len())]),
        "payload_bytes": body_bytes,
    });

    if amqp1::has_sections(&message.properties) {
        json["has_sections"] = true.into();
    }
    if let Some((text, is_binary)) =
        amqp1::bytes_in(message).filter(|(text, _)| text.end <= body_bytes)
    {
        json["text"] = Json::Array(vec![text.start.into(), text.end.into()]);
        json["is_binary"] = is_binary.into();
    } else if message.body.len() == body_bytes
        && let Some(value) = values::json_of(message, shown.min(VALUE_BYTES_MAX))
    {
        json["json"] = value.into();
    }
    json
}

/// The reverse of `message_json`. It refuses a body that is cut.
pub(crate) fn message_of(fields: Fields) -> Result<Message, Error> {
    let body = base64_of("payload", fields.get("payload").unwrap_or(&Json::Null))?;
    if fields
        .natural("payload_bytes", u64::MAX)?
        .is_some_and(|bytes| bytes != body.len() as u64)
    {
        return Err(invalid("'payload_bytes' is not the size of 'payload'"));
    }

    let given = fields.object("properties")?;
    let byte = |name| {
        Ok::<_, Error>(
            given
                .natural(name, u8::MAX.into())?
                .map(|number| number as u8),
        )
    };
    let mut properties = Properties {
        headers: fields
            .get("headers")
            .map(|headers| table_of(headers, 1))
            .transpose()?,
        delivery_mode: byte("delivery_mode")?,
        priority: byte("priority")?,
        timestamp: given
            .get("timestamp")
            .map(|seconds| number_of("timestamp", seconds))
            .transpose()?,
        ..Properties::default()
    };
    for (name, text) in texts(&mut properties) {
        *text = given
            .get(name)
            .map(|value| short_of(name, value))
            .transpose()?;
    }
    amqp1::drop_sections(&mut properties);
    check_properties(&properties)?;

    let exchange =
        crate::request::json::short("exchange", fields.text("exchange")?.unwrap_or(""))?.into();
    let routing_key = fields
        .get("routing_key")
        .map(|key| short_of("routing_key", key))
        .transpose()?;
    Ok(Message {
        exchange,
        routing_key: routing_key.unwrap_or_default(),
        properties,
        body,
    })
}

fn texts(properties: &mut Properties) -> [(&'static str, &mut Option<Bytes>); 10] {
    [
        ("content_type", &mut properties.content_type),
        ("content_encoding", &mut properties.content_encoding),
        ("correlation_id", &mut properties.correlation_id),
        ("reply_to", &mut properties.reply_to),
        ("expiration", &mut properties.expiration),
        ("message_id", &mut properties.message_id),
        ("type", &mut properties.kind),
        ("user_id", &mut properties.user_id),
        ("app_id", &mut properties.app_id),
        ("cluster_id", &mut properties.cluster_id),
    ]
}

pub(crate) fn text_json(bytes: &[u8]) -> Json {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => json!({ "base64": BASE64_STANDARD.encode(bytes) }),
    }
}

pub(crate) fn table_json(table: &Table) -> Json {
    let header = |(name, value): &(Bytes, Value)| {
        vec![text_json(name), value.type_name().into(), value_json(value)]
    };
    table.0.iter().map(header).map(Json::Array).collect()
}

fn value_json(value: &Value) -> Json {
    match value {
        Value::Void => Json::Null,
        Value::Bool(is_set) => (*is_set).into(),
        Value::I64(_) | Value::Timestamp(_) | Value::F64(_) => value.to_string().into(),
        Value::F32(bits) => f32::from_bits(*bits).to_string().into(),
        Value::Decimal(scale, digits) => Json::Array(vec![(*scale).into(), (*digits).into()]),
        Value::Text(bytes) => text_json(bytes),
        Value::Binary(bytes) => BASE64_STANDARD.encode(bytes).into(),
        Value::Array(values) => values
            .iter()
            .map(|value| Json::Array(vec![value.type_name().into(), value_json(value)]))
            .collect(),
        Value::Table(table) => table_json(table),
        _ => value.as_integer().into(),
    }
}

fn table_of(json: &Json, depth: usize) -> Result<Table, Error> {
    let mut table = Table::default();
    for header in list_of("headers", json)? {
        let [name, kind, value] = list_of("a header", header)? else {
            return Err(wrong("a header", "[name, type, value]", header));
        };
        table.0.push((
            short_of("a header's name", name)?,
            value_of(kind, value, depth)?,
        ));
    }
    Ok(table)
}

fn value_of(kind: &Json, json: &Json, depth: usize) -> Result<Value, Error> {
    if depth > DEPTH_MAX {
        return Err(invalid(format!(
            "a table can have {DEPTH_MAX} levels at most"
        )));
    }
    let name = kind.as_str().unwrap_or("");
    Ok(match name {
        "void" => Value::Void,
        "bool" => Value::Bool(
            json.as_bool()
                .ok_or_else(|| wrong(name, "true or false", json))?,
        ),
        "byte" => Value::I8(number_of(name, json)?),
        "unsignedbyte" => Value::U8(number_of(name, json)?),
        "short" => Value::I16(number_of(name, json)?),
        "unsignedshort" => Value::U16(number_of(name, json)?),
        "signedint" => Value::I32(number_of(name, json)?),
        "unsignedint" => Value::U32(number_of(name, json)?),
        "long" => Value::I64(number_of(name, json)?),
        "timestamp" => Value::Timestamp(number_of(name, json)?),
        "float" => Value::F32(number_of::<f32>(name, json)?.to_bits()),
        "double" => Value::F64(number_of::<f64>(name, json)?.to_bits()),
        "decimal" => match list_of(name, json)? {
            [scale, digits] => Value::Decimal(number_of(name, scale)?, number_of(name, digits)?),
            _ => return Err(wrong(name, "[scale, digits]", json)),
        },
        "longstr" => Value::Text(text_of(name, json)?),
        "binary" => Value::Binary(base64_of(name, json)?),
        "table" => Value::Table(table_of(json, depth + 1)?),
        "array" => {
            let mut values = Vec::new();
            for element in list_of(name, json)? {
                let [kind, value] = list_of("an element", element)? else {
                    return Err(wrong("an element", "[type, value]", element));
                };
                values.push(value_of(kind, value, depth + 1)?);
            }
            Value::Array(values)
        }
        _ => {
            return Err(wrong(
                "a header's type",
                "a type of AMQP, such as longstr or long",
                kind,
            ));
        }
    })
}

fn list_of<'a>(name: &str, json: &'a Json) -> Result<&'a [Json], Error> {
    json.as_array()
        .map(Vec::as_slice)
        .ok_or_else(|| wrong(name, "a list", json))
}

/// A number, or its digits in a string.
fn number_of<T: FromStr>(name: &str, json: &Json) -> Result<T, Error> {
    let text = json
        .as_str()
        .map_or_else(|| json.to_string(), str::to_owned);
    text.parse()
        .map_err(|_| wrong(name, "a number within the range of its type", json))
}

fn base64_of(name: &str, json: &Json) -> Result<Bytes, Error> {
    let bytes = json
        .as_str()
        .and_then(|text| BASE64_STANDARD.decode(text).ok());
    bytes
        .map(Bytes::from)
        .ok_or_else(|| wrong(name, "base64", json))
}

fn text_of(name: &str, json: &Json) -> Result<Bytes, Error> {
    match (json.as_str(), json.get("base64")) {
        (Some(text), _) => Ok(Bytes::copy_from_slice(text.as_bytes())),
        (_, Some(encoded)) => base64_of(name, encoded),
        _ => Err(wrong(name, "a string", json)),
    }
}

fn short_of(name: &str, json: &Json) -> Result<Bytes, Error> {
    let text = Some(text_of(name, json)?).filter(|text| text.len() <= SHORT_BYTES_MAX);
    text.ok_or_else(|| invalid(format!("{name} can have {SHORT_BYTES_MAX} bytes at most")))
}
