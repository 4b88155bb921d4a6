//! The values of AMQP 1.0 as the fields of a table, and back.

use bytes::Bytes;
use tabmq_queues::amqp1::is_hidden;
use tabmq_queues::{Table, Value as Field};

use super::text::urn;
use crate::types::Value;

/// The most bytes of a name or a property in the queues.
pub(super) const SHORT_BYTES_MAX: usize = 255;

/// The entries of a map whose keys and values a table can hold. Any other value gives an empty
/// table.
pub(crate) fn table(map: &Value) -> Table {
    Table(
        map.entries()
            .iter()
            .filter_map(|(key, value)| Some((name(key)?, field(value)?)))
            .collect(),
    )
}

/// True if `table` leaves out nothing of it, at any depth.
pub(crate) fn fits(value: &Value) -> bool {
    match value {
        Value::List(items) | Value::Array(items) => items.iter().all(fits),
        Value::Map(entries) => entries
            .iter()
            .all(|(key, value)| name(key).is_some() && fits(value)),
        _ => field(value).is_some(),
    }
}

/// A map whose keys are strings.
pub(crate) fn map(table: &Table) -> Value {
    Value::Map(
        table
            .0
            .iter()
            .map(|(name, field)| (Value::String(utf8(name)), value(field)))
            .collect(),
    )
}

/// A string or a symbol of at most 255 bytes.
pub(super) fn short(value: &Value) -> Option<Bytes> {
    value
        .as_text()
        .filter(|text| text.len() <= SHORT_BYTES_MAX)
        .cloned()
}

pub(super) fn name(key: &Value) -> Option<Bytes> {
    short(key).filter(|name| !is_hidden(name))
}

/// `None` for what 0-9-1 lacks: characters, decimals, described values and times before 1970.
pub(super) fn field(value: &Value) -> Option<Field> {
    Some(match value {
        Value::Null => Field::Void,
        Value::Bool(is) => Field::Bool(*is),
        Value::Ubyte(n) => Field::U8(*n),
        Value::Ushort(n) => Field::U16(*n),
        Value::Uint(n) => Field::U32(*n),
        Value::Ulong(n) => {
            i64::try_from(*n).map_or_else(|_| Field::text(n.to_string()), Field::I64)
        }
        Value::Byte(n) => Field::I8(*n),
        Value::Short(n) => Field::I16(*n),
        Value::Int(n) => Field::I32(*n),
        Value::Long(n) => Field::I64(*n),
        Value::Float(n) => Field::F32(n.to_bits()),
        Value::Double(n) => Field::F64(n.to_bits()),
        Value::Timestamp(_) => Field::Timestamp(seconds(value)?),
        Value::Uuid(uuid) => Field::text(urn(uuid)),
        Value::Binary(bytes) | Value::String(bytes) | Value::Symbol(bytes) => {
            Field::Text(bytes.clone())
        }
        Value::List(items) | Value::Array(items) => {
            Field::Array(items.iter().filter_map(field).collect())
        }
        Value::Map(_) => Field::Table(table(value)),
        Value::Decimal(_) | Value::Char(_) | Value::Described(_) => return None,
    })
}

pub(super) fn value(field: &Field) -> Value {
    match field {
        Field::Void => Value::Null,
        Field::Bool(is) => Value::Bool(*is),
        Field::U8(n) => Value::Ubyte(*n),
        Field::U16(n) => Value::Ushort(*n),
        Field::U32(n) => Value::Uint(*n),
        Field::I8(n) => Value::Byte(*n),
        Field::I16(n) => Value::Short(*n),
        Field::I32(n) => Value::Int(*n),
        Field::I64(n) => Value::Long(*n),
        Field::F32(bits) => Value::Float(f32::from_bits(*bits)),
        Field::F64(bits) => Value::Double(f64::from_bits(*bits)),
        Field::Decimal(scale, n) => {
            Value::Double(f64::from(*n) / (0..*scale).fold(1.0, |x, _| x * 10.0))
        }
        Field::Timestamp(seconds) => timestamp(*seconds),
        Field::Text(text) => string_or_binary(text),
        Field::Binary(bytes) => Value::Binary(bytes.clone()),
        Field::Array(items) => Value::List(items.iter().map(value).collect()),
        Field::Table(table) => Value::Map(
            table
                .0
                .iter()
                .map(|(name, it)| (Value::Symbol(utf8(name)), value(it)))
                .collect(),
        ),
    }
}

pub(super) fn string_or_binary(text: &Bytes) -> Value {
    let is_string = std::str::from_utf8(text).is_ok() && !text.contains(&0);
    if is_string {
        Value::String(text.clone())
    } else {
        Value::Binary(text.clone())
    }
}

/// A text of 0-9-1 may be any bytes, but clients of AMQP 1.0 fail on a string that is not UTF-8.
pub(super) fn utf8(text: &Bytes) -> Bytes {
    match std::str::from_utf8(text) {
        Ok(_) => text.clone(),
        Err(_) => String::from_utf8_lossy(text).into_owned().into(),
    }
}

pub(super) fn seconds(value: &Value) -> Option<u64> {
    if let Value::Timestamp(ms @ 0..) = *value {
        Some(ms as u64 / 1000)
    } else {
        None
    }
}

pub(super) fn timestamp(seconds: u64) -> Value {
    Value::Timestamp(seconds.saturating_mul(1000).min(i64::MAX as u64) as i64)
}
