//! What a replica knows of its own losses. `damage` has its reactions.

use tabmq_base::types::Offset;
use tabmq_log::PartitionLog;

#[derive(Debug, Clone, Default)]
pub(super) struct KnownDamage {
    /// The offset from which the replica must fetch the log again.
    pub(super) first_offset: Option<Offset>,
    /// True if committed records may be missing at the end of the log, until the replica is in sync again.
    pub(super) has_lost_end: bool,
    /// True if the controller put the replica into the ISR with its damage and with others, because none has a better log.
    pub(super) is_shared: bool,
    /// The offset in the last event. Readers may find the same damage many times.
    pub(super) reported: Option<Offset>,
}

impl KnownDamage {
    /// The damage of a log that was just opened, as far as other replicas can repair it. `high_watermark`: the
    /// checkpointed one.
    pub(super) fn at_opening(log: &mut PartitionLog, high_watermark: Offset, replicas: usize) -> KnownDamage {
        if replicas == 1 {
            return KnownDamage::default();
        }
        let end = log.log_end_offset();
        // Followers could not fetch past a hole, and no readable record follows this one.
        if let Some(hole) = log.holes().last().filter(|hole| hole.end >= end).cloned() {
            log.truncate_to(hole.start);
        }
        let has_lost_end = log.log_end_offset() < end.max(high_watermark);
        KnownDamage { first_offset: log.damaged_from(), has_lost_end, ..KnownDamage::default() }
    }
}
