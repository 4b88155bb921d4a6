//! Which messages a stream's consumer wants. RabbitMQ filters whole chunks with a Bloom filter;
//! this filter is exact.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::{Message, Table, Value};

pub(crate) const FILTER: &str = "x-stream-filter";
pub(crate) const MATCH_UNFILTERED: &str = "x-stream-match-unfiltered";

/// The filter values that a stream's consumer asks for.
#[derive(Debug, Clone)]
pub(crate) struct StreamFilter {
    values: BTreeSet<Bytes>,
    matches_unfiltered: bool,
}

impl StreamFilter {
    /// `None` if a consumer with these arguments wants all messages.
    pub(crate) fn of(arguments: &Table) -> Option<Self> {
        let values = match arguments.get(FILTER)? {
            Value::Array(values) => values.iter().filter_map(text).cloned().collect(),
            value => BTreeSet::from([text(value)?.clone()]),
        };
        Some(Self {
            values,
            matches_unfiltered: arguments.get(MATCH_UNFILTERED) == Some(&Value::Bool(true)),
        })
    }

    pub(crate) fn matches(&self, message: &Message) -> bool {
        let value = message.header("x-stream-filter-value").and_then(text);
        // As in RabbitMQ, an empty value counts as none.
        self.matches_unfiltered && value.is_none_or(Bytes::is_empty)
            || value.is_some_and(|value| self.values.contains(value))
    }
}

fn text(value: &Value) -> Option<&Bytes> {
    if let Value::Text(text) = value {
        Some(text)
    } else {
        None
    }
}
