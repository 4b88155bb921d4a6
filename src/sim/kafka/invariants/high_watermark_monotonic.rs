//! A replica's high watermark never decreases while its broker runs: records that consumers have
//! read stay in the log (Kafka's replication design; KIP-207). Elections here are clean; an unclean
//! one may remove committed records by design. The quorum's high watermark is Raft's commit index,
//! which only increases (Raft, figure 2).

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LogId, Offset};

use super::{Checked, LogView, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct HighWatermarkMonotonic {
    /// The incarnation, the high watermark and the log start offset.
    last: BTreeMap<(BrokerId, LogId), (u64, Offset, Offset)>,
}

impl HighWatermarkMonotonic {
    /// Forgets a replica that its broker has removed.
    pub(super) fn forget(&mut self, broker: BrokerId, log: LogId) {
        self.last.remove(&(broker, log));
    }

    pub(super) fn check(&mut self, view: &LogView<'_>) -> Checked {
        let current = (
            view.incarnation,
            view.high_watermark,
            view.log.log_start_offset(),
        );
        let last = self
            .last
            .insert((view.broker, view.id), current)
            .unwrap_or(current);

        // An empty follower goes back to the beginning of the batch that has its leader's log
        // start.
        let is_at_start = view.leads.is_none()
            && view.high_watermark == view.log.log_start_offset()
            && last.1 == last.2;
        let what = if view.high_watermark > view.log.log_end_offset() {
            format!(
                "is {}, beyond the log end offset {}",
                view.high_watermark,
                view.log.log_end_offset()
            )
        } else if last.0 == view.incarnation && view.high_watermark < last.1 && !is_at_start {
            format!("went back from {} to {}", last.1, view.high_watermark)
        } else {
            return Ok(());
        };
        let what = format!(
            "the high watermark of {} on broker {} {what}",
            view.name(),
            view.broker
        );
        Err(Violation {
            invariant: "high_watermark_monotonic",
            what,
        })
    }
}
