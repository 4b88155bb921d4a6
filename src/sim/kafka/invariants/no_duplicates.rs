//! A record of an idempotent producer is in the log once, however often the producer sent it
//! (KIP-98, "Idempotent Producer Guarantees"). A record may be missing only if the producer gave
//! its batch up.

use std::collections::BTreeMap;

use tabmq_base::types::{Offset, TopicPartition};
use tabmq_protocol::records::Record;

use super::super::records::RecordName;
use super::{Checked, Violation};

/// The committed offsets of each producer's records.
#[derive(Debug, Clone, Default)]
pub struct NoDuplicates {
    places: BTreeMap<RecordName, Vec<(TopicPartition, Offset)>>,
}

impl NoDuplicates {
    pub(super) fn record(&mut self, tp: &TopicPartition, record: &Record) -> Checked {
        let Some(name) = record.value.as_deref().and_then(RecordName::read) else {
            return Ok(());
        };
        let places = self.places.entry(name.clone()).or_default();
        places.push((tp.clone(), record.offset));
        if !name.idempotent || places.len() == 1 {
            return Ok(());
        }
        Err(Violation {
            invariant: "no_duplicates",
            what: format!("{name} is committed more than once: {places:?}"),
        })
    }

    /// The partitions and offsets at which a record is committed.
    pub(crate) fn places(&self, name: &RecordName) -> &[(TopicPartition, Offset)] {
        self.places.get(name).map_or(&[], Vec::as_slice)
    }
}
