//! A new leader of a compacted log has it up to the last offset that was committed in earlier
//! epochs. This is `leader_completeness` by offsets alone: each replica compacts at its own time,
//! so their batches can't be compared.

use std::collections::BTreeMap;

use tabmq_base::types::{LeaderEpoch, LogId, Offset};

use super::{Checked, Look, Violation};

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

    pub(super) fn look(&mut self, look: &Look<'_>, elected: bool) -> Checked {
        let (Some(ends), Some(epoch)) = (self.committed.get_mut(&look.id), look.leads) else {
            return Ok(());
        };
        ends.insert(epoch, look.high_watermark);
        let committed = ends
            .range(..epoch)
            .map(|(_, end)| *end)
            .max()
            .unwrap_or_default();
        let end = look.log.damaged_from().unwrap_or(look.log.log_end_offset());
        if !elected || end >= committed {
            return Ok(());
        }
        let broker = look.broker;
        let name = look.name();
        let what = format!(
            "broker {broker} leads {name} in epoch {epoch} with records up to {end}, but {committed} is committed"
        );
        Err(Violation {
            invariant: "compacted_logs_complete",
            what,
        })
    }
}
