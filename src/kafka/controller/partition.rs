//! A partition's state in the metadata image, and a change of it.

use tabmq_base::types::{BrokerId, LeaderEpoch, PartitionEpoch};

/// One partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PartitionState {
    /// The replicas, preferred leader first. During a reassignment: the target replicas, followed
    /// by those to be removed.
    pub replicas: Vec<BrokerId>,
    /// Replicas that the reassignment removes.
    pub removing: Vec<BrokerId>,
    /// Replicas that the reassignment adds.
    pub adding: Vec<BrokerId>,
    /// The in-sync replicas.
    pub isr: Vec<BrokerId>,
    /// The eligible leader replicas (KIP-966): those that left the ISR when it fell below
    /// `min.insync.replicas`. Nothing was committed since, so they have every committed record and
    /// may lead while the ISR is empty.
    pub elr: Vec<BrokerId>,
    /// The last known ELR (KIP-966): replicas that would be eligible if they had not restarted, and
    /// the last leader of a partition that has none.
    pub last_known_elr: Vec<BrokerId>,
    /// The leader; `None` while no replica may lead.
    pub leader: Option<BrokerId>,
    /// The leader epoch: each election raises it.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch: each change raises it.
    pub partition_epoch: PartitionEpoch,
}

/// A change of a partition; `None` in a field that stays as it is.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PartitionChange {
    /// The new ISR.
    pub isr: Option<Vec<BrokerId>>,
    /// The new leader, or `Some(None)` for no leader. It raises the leader epoch even if the leader
    /// is the same.
    pub leader: Option<Option<BrokerId>>,
    /// The new replicas.
    pub replicas: Option<Vec<BrokerId>>,
    /// The new list of replicas to be removed.
    pub removing: Option<Vec<BrokerId>>,
    /// The new list of replicas to be added.
    pub adding: Option<Vec<BrokerId>>,
    /// The new eligible leader replicas.
    pub elr: Option<Vec<BrokerId>>,
    /// The new last known ELR.
    pub last_known_elr: Option<Vec<BrokerId>>,
}

impl PartitionState {
    /// True during a reassignment (KIP-455).
    pub fn is_reassigning(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }

    /// True if the partition has no leader, and a replica that had all its records has restarted.
    /// Its leader is then elected by comparing logs.
    pub fn needs_recovery(&self) -> bool {
        self.leader.is_none()
            && self.replicas.len() > 1
            && self.last_known_elr.iter().any(|id| !self.elr.contains(id))
    }

    /// Applies a change.
    pub fn apply(&mut self, change: &PartitionChange) {
        let lists = [
            (&mut self.replicas, &change.replicas),
            (&mut self.removing, &change.removing),
            (&mut self.adding, &change.adding),
            (&mut self.isr, &change.isr),
            (&mut self.elr, &change.elr),
            (&mut self.last_known_elr, &change.last_known_elr),
        ];
        for (list, changed) in lists {
            if let Some(changed) = changed {
                list.clone_from(changed);
            }
        }
        if let Some(leader) = change.leader {
            self.leader = leader;
            self.leader_epoch = self.leader_epoch.next();
        }
        self.partition_epoch = PartitionEpoch(self.partition_epoch.0 + 1);
    }
}

impl PartitionChange {
    /// True if nothing changes.
    pub(crate) fn is_empty(&self) -> bool {
        *self == PartitionChange::default()
    }
}
