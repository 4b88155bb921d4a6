//! A consumer receives only committed records, as they are in the log, and without a gap (Kafka's
//! design, "Replicated Logs"; Maelstrom's names: unseen and skip). After a rebalance it begins at
//! the group's committed offset or before it.

use tabmq_base::types::{Offset, TopicPartition};
use tabmq_client::FetchedBatch;

use super::{Checked, History, Violation};

/// Compares each batch that a consumer receives with the committed history.
#[derive(Debug, Default)]
pub(crate) struct ConsumersSeeCommitted;

impl ConsumersSeeCommitted {
    /// Checks a batch that a consumer received. `expected` is the offset after the previous batch
    /// of the same assignment; `committed` is the group's committed offset.
    pub(crate) fn given(
        &self,
        history: &History,
        batch: &FetchedBatch,
        expected: Option<i64>,
        committed: Option<Offset>,
    ) -> Checked {
        let tp = TopicPartition::new(batch.topic.as_str(), batch.partition);
        let log = history.named(&tp);
        let first = batch.records.first().map_or(0, |record| record.offset.0);
        match expected {
            Some(expected) if expected != first => {
                return violation(format!(
                    "a consumer of {tp} received offset {first} instead of {expected}"
                ));
            }
            None if first > committed.map_or(0, |committed| committed.0) => {
                return violation(format!(
                    "a consumer of {tp} began at offset {first}, but its group has committed {committed:?}"
                ));
            }
            _ => {}
        }

        for (expected_offset, record) in (first..).zip(&batch.records) {
            let committed_record = log.and_then(|log| log.record(record.offset));
            if committed_record != Some(record) {
                return violation(format!(
                    "a consumer of {tp} received {record:?}, but {committed_record:?} is committed"
                ));
            }
            if record.offset.0 != expected_offset {
                return violation(format!(
                    "a consumer of {tp} received offset {} instead of {expected_offset}",
                    record.offset
                ));
            }
        }

        let end = log.map_or(0, |log| log.end().0);
        if batch.high_watermark > end {
            return violation(format!(
                "a consumer of {tp} received the high watermark {}, but the committed records end at {end}",
                batch.high_watermark
            ));
        }
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "consumers_see_committed",
        what,
    })
}
