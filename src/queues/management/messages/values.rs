//! A body that is a map, a list or another value, as the JSON that the web UI shows. Members keep
//! their order.

use serde_json::Value as Json;
use tabmq_amqp1::rabbitmq::urn;
use tabmq_amqp1::types::Value;
use tabmq_queues::{Message, amqp1};

use crate::request::json::text_json;

/// `None` for any other body, for a string or a binary, and for a body of more than `bytes_max`.
pub(crate) fn json_of(message: &Message, bytes_max: usize) -> Option<String> {
    if message.body.len() > bytes_max || amqp1::bytes_in(message).is_some() {
        return None;
    }
    let mut json = String::new();
    write(&tabmq_amqp1::value_in(message)?, &mut json)?;
    Some(json)
}

fn write(value: &Value, to: &mut String) -> Option<()> {
    match value {
        Value::List(items) | Value::Array(items) => {
            to.push('[');
            for (at, item) in items.iter().enumerate() {
                *to += if at == 0 { "" } else { "," };
                write(item, to)?;
            }
            to.push(']');
        }
        Value::Map(entries) => {
            to.push('{');
            for (at, (key, item)) in entries.iter().enumerate() {
                let key = scalar(key)?;
                let key = if key.is_string() {
                    key
                } else {
                    key.to_string().into()
                };
                *to += &format!("{}{key}:", if at == 0 { "" } else { "," });
                write(item, to)?;
            }
            to.push('}');
        }
        Value::Described(described) => write(&described.1, to)?,
        _ => *to += &scalar(value)?.to_string(),
    }
    Some(())
}

fn scalar(value: &Value) -> Option<Json> {
    let float = |n: f64| {
        if n.is_finite() {
            n.into()
        } else {
            n.to_string().into()
        }
    };
    Some(match value {
        Value::Null => Json::Null,
        Value::Bool(is) => (*is).into(),
        Value::Ulong(n) => (*n).into(),
        Value::Timestamp(ms) => (*ms).into(),
        Value::Float(n) => float((*n).into()),
        Value::Double(n) => float(*n),
        Value::Char(point) => char::from_u32(*point)?.to_string().into(),
        Value::Uuid(uuid) => urn(uuid).into(),
        Value::String(bytes)
        | Value::Symbol(bytes)
        | Value::Binary(bytes)
        | Value::Decimal(bytes) => text_json(bytes),
        _ => value.as_integer()?.into(),
    })
}
