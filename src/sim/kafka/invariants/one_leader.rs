//! An epoch has at most one leader: in the quorum (Raft, section 5.2 and figure 3, "Election
//! Safety"; KIP-595) and in each partition (KIP-101, KIP-497). The quorum's leader was elected with
//! votes that a majority has stored (figure 2, persistent state), because a node may forget a vote
//! that is not stored, and vote again.

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LeaderEpoch, LogId};
use tabmq_broker::Broker;

use super::{Checked, FaultyStorage, LogView, Violation, World};

#[derive(Debug, Clone, Default)]
pub(super) struct OneLeader {
    leaders: BTreeMap<(LogId, LeaderEpoch), BrokerId>,
}

impl OneLeader {
    pub(super) fn check(&mut self, world: &World, view: &LogView<'_>) -> Checked {
        let Some(epoch) = view.leads else {
            return Ok(());
        };
        if view.tp.is_none() && !self.leaders.contains_key(&(view.id, epoch)) {
            self.check_stored_votes(world, view.broker, epoch)?;
        }

        let first_leader = *self.leaders.entry((view.id, epoch)).or_insert(view.broker);
        if first_leader == view.broker {
            return Ok(());
        }
        let what = format!(
            "brokers {first_leader} and {} both led {} in epoch {epoch}",
            view.broker,
            view.name()
        );
        Err(Violation {
            invariant: "one_leader",
            what,
        })
    }

    fn check_stored_votes(&self, world: &World, leader: BrokerId, epoch: LeaderEpoch) -> Checked {
        // The voters in the leader's own log elect it, committed or not (KIP-853).
        let Some(quorum) = world.broker(leader).map(Broker::quorum) else {
            return Ok(());
        };
        let voted = |id: &BrokerId| {
            let directory = quorum.voter_directory(*id).unwrap_or_default();
            let stored = world
                .voter_storage(*id, directory)
                .map(FaultyStorage::quorum_state);
            let stored = stored.unwrap_or_default();
            // A voter in a later epoch has overwritten its vote.
            stored.epoch > epoch || (stored.epoch == epoch && stored.voted_for == Some(leader))
        };

        let votes = quorum.voters().filter(voted).count();
        if votes > quorum.voters().len() / 2 {
            return Ok(());
        }
        let what =
            format!("broker {leader} leads the quorum in epoch {epoch} with {votes} votes stored");
        Err(Violation {
            invariant: "one_leader",
            what,
        })
    }
}
