//! If two logs have a batch with the same offset and epoch, they are equal up to that batch (Raft,
//! section 5.3 and figure 3, "Log Matching"; KIP-101 and KIP-279 for partitions). Checked by
//! induction: a batch with the same offset and epoch has the same content and the same previous
//! batch on all replicas.
//!
//! The check reads each replica's storage, whether the broker runs or not. A leader that never
//! stored a batch may lose it (after a failed write) and write another batch at that offset, as
//! long as no follower has the first one.

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LogId, Offset};

use super::{BatchMark, Checked, LogView, Violation};

type Batches = BTreeMap<Offset, StoredBatch>;

#[derive(Debug, Clone, Default)]
pub(super) struct LogMatching {
    logs: BTreeMap<LogId, BTreeMap<BrokerId, Batches>>,
}

/// A batch in a replica's log, with the batch before it.
#[derive(Debug, Clone)]
struct StoredBatch {
    batch: BatchMark,
    before: Option<BatchMark>,
}

impl LogMatching {
    /// Forgets a replica's batches. Call it when the end of the log was truncated, or the broker
    /// has started again.
    pub(super) fn forget(&mut self, broker: BrokerId, log: LogId) {
        if let Some(replicas) = self.logs.get_mut(&log) {
            replicas.remove(&broker);
        }
    }

    /// Checks a batch in a replica's storage. `before` is the previous batch; `None` at the
    /// beginning of the log.
    pub(super) fn batch(
        &mut self,
        view: &LogView<'_>,
        batch: &BatchMark,
        before: Option<&BatchMark>,
    ) -> Checked {
        let replicas = self.logs.entry(view.id).or_default();
        for (other, batches) in replicas.iter().filter(|(other, _)| **other != view.broker) {
            let Some(seen) = batches.get(&batch.base) else {
                continue;
            };
            let predecessors = seen.before.zip(before.copied());
            let differs =
                seen.batch != *batch || predecessors.is_some_and(|(theirs, ours)| theirs != ours);
            if seen.batch.epoch == batch.epoch && differs {
                let what = format!(
                    "{} on broker {} has {batch:?} after {before:?}, on broker {other} it has {:?} after {:?}",
                    view.name(),
                    view.broker,
                    seen.batch,
                    seen.before
                );
                return Err(Violation {
                    invariant: "log_matching",
                    what,
                });
            }
        }

        let seen = StoredBatch {
            batch: *batch,
            before: before.copied(),
        };
        replicas
            .entry(view.broker)
            .or_default()
            .insert(batch.base, seen);
        Ok(())
    }
}
