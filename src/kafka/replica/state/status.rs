//! Read-only views of a replica, for the page, metrics and tests.

use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, PartitionEpoch};

use super::partition::{Partition, Role};

/// The state of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// `leader`, `follower` or `offline`.
    pub role: &'static str,
    /// The leader.
    pub leader: Option<BrokerId>,
    /// The leader epoch.
    pub leader_epoch: LeaderEpoch,
    /// Incremented with each change of the partition's metadata.
    pub partition_epoch: PartitionEpoch,
    /// The committed ISR.
    pub isr: Vec<BrokerId>,
    /// The log start offset.
    pub log_start: Offset,
    /// Consumers see records below this.
    pub high_watermark: Offset,
    /// Everything below this is in storage.
    pub durable_end: Offset,
    /// The offset of the next record.
    pub log_end: Offset,
}

/// A fingerprint of a replica's state. It changes whenever the state does, and is cheap to compute
/// and to compare.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaFingerprint {
    leads: bool,
    leader_epoch: LeaderEpoch,
    partition_epoch: PartitionEpoch,
    log_start: Offset,
    high_watermark: Offset,
    durable_end: Offset,
    log_end: Offset,
    truncations: u64,
}

impl ReplicaStatus {
    /// The state of a replica.
    pub(crate) fn of(partition: &Partition) -> Self {
        ReplicaStatus {
            role: match partition.role {
                Role::Leader(_) => "leader",
                Role::Follower { .. } => "follower",
                Role::Offline => "offline",
            },
            leader: partition.leader,
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.partition_epoch,
            isr: partition.isr.clone(),
            log_start: partition.log.log_start_offset(),
            high_watermark: partition.high_watermark,
            durable_end: partition.log.durable_end_offset(),
            log_end: partition.log.log_end_offset(),
        }
    }
}

impl ReplicaFingerprint {
    /// The fingerprint of a replica's current state.
    pub(crate) fn at(partition: &Partition) -> Self {
        ReplicaFingerprint {
            leads: partition.leading().is_some(),
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.partition_epoch,
            log_start: partition.log.log_start_offset(),
            high_watermark: partition.high_watermark,
            durable_end: partition.log.durable_end_offset(),
            log_end: partition.log.log_end_offset(),
            truncations: partition.log.truncations(),
        }
    }
}
