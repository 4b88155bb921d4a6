//! A producer's records in one partition are in the order in which it sent them (Kafka's design,
//! "Guarantees"). This compares the first offset of each acknowledged record: a record that the
//! producer gave up may still arrive, and without idempotence a retry may write a record twice.

use std::collections::{BTreeMap, BTreeSet};

use super::super::records::RecordName;
use super::{Checked, History, Violation};

/// Checks that each producer's acknowledged records are in the order of their sends.
#[derive(Debug, Default)]
pub(crate) struct PartitionOrder {
    acked: BTreeSet<RecordName>,
}

impl PartitionOrder {
    /// Notes records that were acknowledged with acks=1 or acks=all.
    pub(crate) fn acked(&mut self, names: &[RecordName]) {
        self.acked.extend(names.iter().cloned());
    }

    /// Checks the order at the end of a run.
    pub(crate) fn at_the_end(&self, history: &History) -> Checked {
        for log in history.partitions() {
            let mut seen = BTreeSet::new();
            let mut last_numbers: BTreeMap<String, u64> = BTreeMap::new();
            for record in log.records() {
                let Some(name) = record.value.as_deref().and_then(RecordName::read) else {
                    continue;
                };
                if !self.acked.contains(&name) || !seen.insert(name.clone()) {
                    continue;
                }

                let previous = last_numbers.insert(name.producer.clone(), name.number);
                if let Some(previous) = previous.filter(|previous| *previous > name.number) {
                    let what = format!(
                        "in {:?}, {name} at {} comes after {previous}",
                        log.tp, record.offset
                    );
                    return Err(Violation {
                        invariant: "partition_order",
                        what,
                    });
                }
            }
        }
        Ok(())
    }
}
