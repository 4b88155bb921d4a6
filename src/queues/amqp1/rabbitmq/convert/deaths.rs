//! The header `x-death` as the annotation `x-opt-deaths`, and back.

use tabmq_queues::{Table, Value as Field};

use super::values::{field, timestamp, utf8};
use crate::types::Value;

pub(super) const HEADER: &str = "x-death";
pub(super) const ANNOTATION: &str = "x-opt-deaths";

/// Converts `x-death` to the annotation. `None` if it isn't a list of deaths, which can happen
/// because any client can send this header.
pub(super) fn annotation(header: &Field) -> Option<Value> {
    let Field::Array(deaths) = header else {
        return None;
    };
    let deaths: Vec<Value> = deaths.iter().map(map).collect::<Option<_>>()?;
    (!deaths.is_empty()).then_some(Value::Array(deaths))
}

fn map(death: &Field) -> Option<Value> {
    let Field::Table(death) = death else {
        return None;
    };
    let text = |field: &Field| {
        if let Field::Text(text) = field {
            Some(utf8(text))
        } else {
            None
        }
    };
    let (Field::Timestamp(time), Field::Array(keys)) =
        (death.get("time")?, death.get("routing-keys")?)
    else {
        return None;
    };
    let ttl = death
        .get("original-expiration")
        .and_then(|ms| ms.as_str()?.parse().ok());
    let entries = [
        ("ttl", ttl.map_or(Value::Null, Value::Uint)),
        ("queue", Value::String(text(death.get("queue")?)?)),
        ("reason", Value::Symbol(text(death.get("reason")?)?)),
        (
            "count",
            Value::Ulong(death.get("count")?.as_integer()?.try_into().ok()?),
        ),
        // The header has only the first time.
        ("first-time", timestamp(*time)),
        ("last-time", timestamp(*time)),
        ("exchange", Value::String(text(death.get("exchange")?)?)),
        (
            "routing-keys",
            Value::Array(keys.iter().filter_map(text).map(Value::String).collect()),
        ),
    ];
    let entries = entries.into_iter().skip(usize::from(ttl.is_none()));
    Some(Value::Map(
        entries
            .map(|(name, value)| (Value::symbol(name), value))
            .collect(),
    ))
}

/// Converts the annotation back to `x-death`, for a dead letter that a client publishes again.
pub(super) fn header(annotation: &Value) -> Option<Field> {
    let Value::Array(deaths) = annotation else {
        return None;
    };
    deaths
        .iter()
        .map(table)
        .collect::<Option<_>>()
        .map(Field::Array)
}

fn table(death: &Value) -> Option<Field> {
    let mut table = Table::default();
    if let Some(ms) = death.get("ttl").and_then(Value::as_integer) {
        table.set("original-expiration", Field::text(ms.to_string()));
    }
    for name in [
        "count",
        "reason",
        "queue",
        "time",
        "exchange",
        "routing-keys",
    ] {
        table.set(
            name,
            field(death.get(if name == "time" { "first-time" } else { name })?)?,
        );
    }
    Some(Field::Table(table))
}
