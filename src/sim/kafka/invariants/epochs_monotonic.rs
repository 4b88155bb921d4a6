//! Epochs never decrease: neither a node's quorum epoch, which survives restarts once it is stored
//! (Raft, section 5.1, "terms act as a logical clock"; figure 2, persistent state), nor a replica's
//! leader epoch while its broker runs (KIP-101).

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LeaderEpoch, LogId};
use tabmq_quorum::QuorumState;

use super::{Checked, FaultyStorage, Look, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct EpochsMonotonic {
    quorum: BTreeMap<BrokerId, (u64, LeaderEpoch)>,
    /// The newest state that each broker has stored.
    stored: BTreeMap<BrokerId, QuorumState>,
    partitions: BTreeMap<(BrokerId, LogId), (u64, LeaderEpoch)>,
}

impl EpochsMonotonic {
    pub(super) fn quorum(
        &mut self,
        broker: BrokerId,
        life: u64,
        epoch: LeaderEpoch,
        storage: &FaultyStorage,
    ) -> Checked {
        let stored = storage.quorum_state();
        let known = self.stored.entry(broker).or_insert(stored);
        // A node votes once in an epoch, and never changes that vote.
        let voted_again = stored.epoch == known.epoch
            && known.voted_for.is_some()
            && stored.voted_for != known.voted_for;
        if stored.epoch < known.epoch || voted_again {
            return violation(format!(
                "broker {broker} had stored {known:?}, and now {stored:?}"
            ));
        }
        *known = stored;
        let last = self.quorum.entry(broker).or_insert((life, epoch));
        let floor = if last.0 == life { last.1 } else { stored.epoch };
        if epoch < floor {
            return violation(format!(
                "broker {broker} went back from quorum epoch {floor} to {epoch}"
            ));
        }
        *last = (life, epoch);
        Ok(())
    }

    /// Forgets a broker's epochs, because it has lost its storage.
    pub(super) fn forget(&mut self, broker: BrokerId) {
        self.stored.remove(&broker);
        self.quorum.remove(&broker);
    }

    pub(super) fn partition(&mut self, look: &Look<'_>, epoch: LeaderEpoch) -> Checked {
        let last = self
            .partitions
            .entry((look.broker, look.id))
            .or_insert((look.life, epoch));
        if last.0 == look.life && epoch < last.1 {
            let name = look.name();
            let broker = look.broker;
            return violation(format!(
                "{name} on broker {broker} went back from epoch {} to {epoch}",
                last.1
            ));
        }
        *last = (look.life, epoch);
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "epochs_monotonic",
        what,
    })
}
