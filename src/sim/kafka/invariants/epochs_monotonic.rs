//! Epochs never decrease: neither a node's quorum epoch, which survives restarts once it is stored
//! (Raft, section 5.1, "terms act as a logical clock"; figure 2, persistent state), nor a replica's
//! leader epoch while its broker runs (KIP-101).

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LeaderEpoch, LogId};
use tabmq_quorum::QuorumState;

use super::{Checked, FaultyStorage, LogView, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct EpochsMonotonic {
    /// Each broker's last quorum epoch, with the incarnation that had it.
    quorum: BTreeMap<BrokerId, (u64, LeaderEpoch)>,
    /// The newest state that each broker has stored.
    stored: BTreeMap<BrokerId, QuorumState>,
    /// Each replica's last leader epoch, with the incarnation that had it.
    partitions: BTreeMap<(BrokerId, LogId), (u64, LeaderEpoch)>,
}

impl EpochsMonotonic {
    pub(super) fn quorum(
        &mut self,
        broker: BrokerId,
        incarnation: u64,
        epoch: LeaderEpoch,
        storage: &FaultyStorage,
    ) -> Checked {
        let stored = storage.quorum_state();
        let last_stored = self.stored.entry(broker).or_insert(stored);
        // A node votes once in an epoch, and never changes that vote.
        let voted_again = stored.epoch == last_stored.epoch
            && last_stored.voted_for.is_some()
            && stored.voted_for != last_stored.voted_for;
        if stored.epoch < last_stored.epoch || voted_again {
            return violation(format!(
                "broker {broker} had stored {last_stored:?}, and now {stored:?}"
            ));
        }
        *last_stored = stored;

        // After a restart, a broker may fall back to the epoch that it has stored.
        let last = self.quorum.entry(broker).or_insert((incarnation, epoch));
        let floor = if last.0 == incarnation {
            last.1
        } else {
            stored.epoch
        };
        if epoch < floor {
            return violation(format!(
                "broker {broker} went back from quorum epoch {floor} to {epoch}"
            ));
        }
        *last = (incarnation, epoch);
        Ok(())
    }

    /// Forgets a broker's epochs, because it has lost its storage.
    pub(super) fn forget(&mut self, broker: BrokerId) {
        self.stored.remove(&broker);
        self.quorum.remove(&broker);
    }

    pub(super) fn partition(&mut self, view: &LogView<'_>, epoch: LeaderEpoch) -> Checked {
        let last = self
            .partitions
            .entry((view.broker, view.id))
            .or_insert((view.incarnation, epoch));
        if last.0 == view.incarnation && epoch < last.1 {
            let name = view.name();
            let broker = view.broker;
            return violation(format!(
                "{name} on broker {broker} went back from epoch {} to {epoch}",
                last.1
            ));
        }
        *last = (view.incarnation, epoch);
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "epochs_monotonic",
        what,
    })
}
