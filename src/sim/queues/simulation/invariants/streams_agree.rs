//! A stream has each message once, at an offset that all its readers agree on, and a channel gets
//! rising offsets.

use std::collections::BTreeMap;

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::{Number, Seen};

/// What readers have received from a run's only stream.
#[derive(Debug, Clone, Default)]
pub(super) struct StreamsAgree {
    numbers: BTreeMap<i64, Number>,
    offsets: BTreeMap<Number, i64>,
    /// The last offset that each channel has received.
    last_offset: BTreeMap<u64, i64>,
}

impl StreamsAgree {
    pub(super) fn end(&self) -> i64 {
        self.numbers
            .last_key_value()
            .map_or(0, |(offset, _)| offset + 1)
    }

    pub(super) fn delivered(&mut self, seen: &Seen<'_>) -> Checked {
        let headers = seen.message.properties.headers.as_ref();
        let Some(offset) = headers.and_then(|headers| headers.get("x-stream-offset")?.as_integer())
        else {
            return violation(format!("{seen} without an offset"));
        };

        let number = *self.numbers.entry(offset).or_insert(seen.number);
        let known_offset = *self.offsets.entry(seen.number).or_insert(offset);
        if (number, known_offset) != (seen.number, offset) {
            return violation(format!(
                "{seen} at {offset}, but {number} is there, and it is at {known_offset}"
            ));
        }

        match self.last_offset.insert(seen.reader.channel, offset) {
            Some(last_offset) if last_offset >= offset => {
                violation(format!("{seen} at {offset}, after {last_offset}"))
            }
            _ => Ok(()),
        }
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "streams_agree",
        what,
    })
}
