//! What a replica knows of its own losses. `maintenance/damage.rs` describes how it reacts to them.

use std::ops::Range;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LeaderEpoch, Offset};
use tabmq_log::PartitionLog;

use super::kept::KeptBatches;

/// The damage that a replica has found in its log, and the state of its repair.
#[derive(Debug, Clone, Default)]
pub(crate) struct KnownDamage {
    /// The offset from which the replica must fetch the log again.
    pub(crate) first_offset: Option<Offset>,
    /// True if committed records may be missing at the end of the log, until the replica is in sync
    /// again.
    pub(crate) has_lost_end: bool,
    /// True while the replica follows with its damage, outside the ISR. It fetches nothing until
    /// `repair` is done with it.
    pub(crate) awaits_repair: bool,
    /// True if a repair has failed, because the leader lacked the same records.
    pub(crate) is_shared: bool,
    /// What a repair has kept of the truncated log.
    pub(crate) kept: KeptBatches,
    /// The offsets at which reads have failed. Readers may find the same damage many times.
    pub(crate) reported: SortedSet<Offset>,
    /// The ranges that readers have skipped.
    pub(crate) lost: SortedSet<(Offset, Offset)>,
    /// Set until the replica leads, or is in sync with a leader.
    pub(crate) lost_end: Option<LostEnd>,
    /// Transactions without a marker that the leader has aborted in this epoch, until they are
    /// reported.
    pub(crate) stale: Vec<(LeaderEpoch, Range<Offset>)>,
}

/// How far a log reached before it lost its end.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LostEnd {
    pub(crate) stored: Offset,
    pub(crate) committed: Offset,
}

impl KnownDamage {
    /// The damage of a log that was just opened, as far as other replicas can repair it.
    /// `high_watermark` comes from the checkpoint.
    pub(crate) fn at_opening(
        log: &mut PartitionLog,
        high_watermark: Offset,
        replicas: usize,
    ) -> KnownDamage {
        if replicas == 1 {
            return KnownDamage::default();
        }

        let end = log.log_end_offset();
        // Truncate a hole at the log's end: followers could not fetch past it, and no readable
        // record follows it.
        if let Some(hole) = log.holes().last().filter(|hole| hole.end >= end).cloned() {
            log.truncate_to(hole.start);
        }

        let has_lost_end = log.log_end_offset() < end.max(high_watermark);
        // Short files suggest a power cut, which hits all replicas. Their last checkpoints may be
        // older than the lost records, so the log's former end counts too.
        let stored = if log.had_short_files() {
            end.max(high_watermark)
        } else {
            high_watermark
        };
        let lost_end = has_lost_end.then_some(LostEnd {
            stored,
            committed: high_watermark,
        });
        KnownDamage {
            first_offset: log.damaged_from(),
            has_lost_end,
            lost_end,
            ..KnownDamage::default()
        }
    }

    /// Updates the state of the repair for the replica's new role.
    pub(crate) fn assigned(&mut self, follows: bool, is_in_sync: bool) {
        // A repair truncates the log, but a member of the ISR must keep every record that it has.
        self.awaits_repair =
            follows && !is_in_sync && self.first_offset.is_some() && !self.is_shared;
        self.has_lost_end &= !is_in_sync;
        self.lost_end.take_if(|_| follows && is_in_sync);
    }
}
