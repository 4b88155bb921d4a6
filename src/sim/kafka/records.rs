//! The names of a run's records, and the log of the results that its clients got.

use std::fmt;

use bytes::Bytes;

use tabmq_base::time::Instant;

/// Lines for a run's trace, each with its time.
pub(super) type TraceLines = Vec<(Instant, String)>;

/// The name of a record, unique in a run: its value begins with it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RecordName {
    /// True if the record may not be in the log twice.
    pub idempotent: bool,
    /// Its producer.
    pub producer: String,
    /// The record's number among those of its producer.
    pub number: u64,
}

impl RecordName {
    /// Reads the name at the beginning of a record's value; `None` if the value has none.
    pub(crate) fn read(value: &[u8]) -> Option<RecordName> {
        let end = value.iter().position(|byte| *byte == b'.')?;
        let name = std::str::from_utf8(value.get(..end)?).ok()?;
        let (producer, number) = name.split_once('-')?;
        Some(RecordName {
            idempotent: producer.starts_with("idempotent"),
            producer: producer.to_owned(),
            number: number.parse().ok()?,
        })
    }

    pub(super) fn value(&self, padding: usize) -> Bytes {
        let mut value = format!("{self}.").into_bytes();
        value.resize(value.len() + padding, b' ');
        value.into()
    }
}

impl fmt::Display for RecordName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.producer, self.number)
    }
}
