//! A new leader's compacted log reaches the last offset that was committed in earlier epochs. This
//! is `leader_completeness` by offsets alone: each replica compacts at its own time, so their
//! batches can't be compared.

use std::collections::BTreeMap;

use tabmq_base::types::{LeaderEpoch, LogId, Offset};

use super::{Checked, LogView, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct CompactedLogsComplete {
    /// For each compacted log, the high watermark of each epoch's leader.
    committed: BTreeMap<LogId, BTreeMap<LeaderEpoch, Offset>>,
}

impl CompactedLogsComplete {
    pub(super) fn add(&mut self, log: LogId) {
        self.committed.entry(log).or_default();
    }

    pub(super) fn has(&self, log: LogId) -> bool {
        self.committed.contains_key(&log)
    }

    pub(super) fn check(&mut self, view: &LogView<'_>, elected: bool) -> Checked {
        let (Some(ends), Some(epoch)) = (self.committed.get_mut(&view.id), view.leads) else {
            return Ok(());
        };
        ends.insert(epoch, view.high_watermark);
        let committed = ends
            .range(..epoch)
            .map(|(_, end)| *end)
            .max()
            .unwrap_or_default();
        let end = view.log.damaged_from().unwrap_or(view.log.log_end_offset());
        if !elected || end >= committed {
            return Ok(());
        }

        let broker = view.broker;
        let name = view.name();
        let what = format!(
            "broker {broker} leads {name} in epoch {epoch} with records up to {end}, but {committed} is committed"
        );
        Err(Violation {
            invariant: "compacted_logs_complete",
            what,
        })
    }
}
