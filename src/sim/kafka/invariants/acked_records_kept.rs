//! A record that a broker acknowledged with acks=all is committed at the offset in the response,
//! and stays there (Kafka's design, "Availability and Durability Guarantees"; Maelstrom's name for
//! the anomaly: lost write). It stays because a new leader has every committed record
//! (`leader_completeness`), and because replicas never differ in committed records
//! (`replicas_agree`). A record that its producer failed without sending is in no log.

use std::collections::BTreeSet;

use tabmq_base::types::{Offset, TopicPartition};

use super::super::records::RecordName;
use super::{Checked, Checker, Violation};

/// The results that producers got.
#[derive(Debug, Default)]
pub(crate) struct AckedRecordsKept {
    acked: BTreeSet<RecordName>,
    failed: BTreeSet<RecordName>,
}

impl AckedRecordsKept {
    /// Checks that the records of a send with acks=all are committed in `tp`, the first at `base`.
    /// `base` is `None` if the send was a duplicate and the broker has forgotten the original's
    /// offset.
    pub(crate) fn acked(
        &mut self,
        names: &[RecordName],
        tp: &TopicPartition,
        base: Option<Offset>,
        checker: &Checker,
    ) -> Checked {
        for (index, name) in names.iter().enumerate() {
            self.acked.insert(name.clone());
            let places = checker.no_duplicates.places(name);
            let is_committed = match base {
                Some(base) if index == 0 => places.contains(&(tp.clone(), base)),
                _ => places.iter().any(|(partition, _)| partition == tp),
            };
            if !is_committed {
                let what =
                    format!("{name} was acked in {tp} at {base:?}, but is committed at {places:?}");
                return violation(what);
            }
        }
        Ok(())
    }

    /// Notes records that their producer has reported as never sent.
    pub(crate) fn failed(&mut self, names: &[RecordName]) {
        self.failed.extend(names.iter().cloned());
    }

    /// The number of acknowledged records.
    pub(crate) fn count(&self) -> usize {
        self.acked.len()
    }

    /// At the end of a run: checks that no failed record is in a log.
    pub(crate) fn at_the_end(&self, checker: &Checker) -> Checked {
        let committed_anyway = self
            .failed
            .iter()
            .find(|name| !checker.no_duplicates.places(name).is_empty());
        match committed_anyway {
            None => Ok(()),
            Some(name) => violation(format!(
                "{name} is committed, but its producer reported that it was never sent"
            )),
        }
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "acked_records_kept",
        what,
    })
}
