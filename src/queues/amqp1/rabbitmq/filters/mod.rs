//! The filters of a source that reads a stream. As in RabbitMQ, one that is unknown or wrong is
//! left out of the answer, and has no effect.

mod properties;
mod sql;
#[cfg(test)]
mod tests;

use std::rc::Rc;

use tabmq_queues::{MessageFilter, Table, Value as Field};

use self::properties::ByProperties;
use self::sql::BySql;
use crate::types::{Value, code};

/// What a source's filters ask for.
#[derive(Debug, Default)]
pub(crate) struct Filters {
    /// The equivalent arguments of a stream's consumer in AMQP 0-9-1.
    pub arguments: Table,
    /// The entries of the filter set in the answer.
    pub in_effect: Vec<(Value, Value)>,
    pub matcher: Option<Rc<dyn MessageFilter>>,
}

/// Reads a filter set. Of two filters that exclude each other, the later one counts. An SQL filter
/// and the filters on properties exclude each other.
pub(crate) fn read(filter_set: &Value) -> Filters {
    let mut filters = Filters::default();
    let mut by_properties = ByProperties::default();
    let mut by_sql = None;
    for (key, filter) in filter_set.entries().iter().rev() {
        let (descriptor, value) = match filter {
            Value::Described(described) => (&described.0, &described.1),
            // RabbitMQ's JavaScript client leaves out the descriptors.
            _ => (key, filter),
        };
        let is_in_effect = match descriptor.as_code() {
            Some(_) if by_sql.is_some() => false,
            Some(code::SQL_FILTER) => {
                by_sql = BySql::of(key, value).filter(|_| by_properties.is_empty());
                by_sql.is_some()
            }
            Some(section) => by_properties.add(section, value).is_some(),
            None => add_argument(&mut filters.arguments, descriptor, value).is_some(),
        };
        if is_in_effect {
            let filter = Value::Described(Box::new((descriptor.clone(), value.clone())));
            filters.in_effect.insert(0, (key.clone(), filter));
        }
    }

    filters.matcher = match by_sql {
        Some(by_sql) => Some(Rc::new(by_sql)),
        None if by_properties.is_empty() => None,
        None => Some(Rc::new(by_properties)),
    };
    filters
}

fn add_argument(arguments: &mut Table, descriptor: &Value, value: &Value) -> Option<()> {
    let text = |value: &Value| value.as_text().cloned().map(Field::Text);
    let (name, argument) = match (
        descriptor.as_str()?.strip_prefix("rabbitmq:stream-")?,
        value,
    ) {
        ("offset-spec", Value::Timestamp(ms)) => (
            "x-stream-offset",
            Field::Timestamp((*ms).max(0) as u64 / 1000),
        ),
        ("offset-spec", Value::Ulong(n)) => (
            "x-stream-offset",
            Field::I64((*n).min(i64::MAX as u64) as i64),
        ),
        ("offset-spec", _) => (
            "x-stream-offset",
            text(value).or(value.as_integer().filter(|n| *n >= 0).map(Field::I64))?,
        ),
        ("filter", Value::List(all) | Value::Array(all)) => (
            "x-stream-filter",
            Field::Array(all.iter().filter_map(text).collect()),
        ),
        ("filter", _) => ("x-stream-filter", text(value)?),
        ("match-unfiltered", Value::Bool(is)) => ("x-stream-match-unfiltered", Field::Bool(*is)),
        _ => return None,
    };
    arguments
        .get(name)
        .is_none()
        .then(|| arguments.set(name, argument))
}
