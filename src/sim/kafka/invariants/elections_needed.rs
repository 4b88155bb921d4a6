//! A voter begins a new epoch only if a majority of the voters, itself included, has been without a
//! leader at some time since its pre-vote began (KIP-996). So a voter that was cut off does not
//! depose a working leader.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, LeaderEpoch};
use tabmq_quorum::Quorum;

use super::{Checked, Violation};

#[derive(Debug, Clone, Default)]
pub(super) struct ElectionsNeeded {
    /// The brokers that currently hear no leader.
    leaderless: BTreeSet<BrokerId>,
    /// When each broker last heard no leader.
    last_leaderless_at: BTreeMap<BrokerId, Instant>,
    /// When each prospective voter began its pre-vote.
    pre_vote_since: BTreeMap<BrokerId, Instant>,
    /// The last epoch in which each broker was a candidate.
    candidate_in_epoch: BTreeMap<BrokerId, LeaderEpoch>,
}

impl ElectionsNeeded {
    pub(super) fn quorum(&mut self, now: Instant, broker: BrokerId, quorum: &Quorum) -> Checked {
        if quorum.hears_leader() {
            self.leaderless.remove(&broker);
        } else {
            self.leaderless.insert(broker);
            self.last_leaderless_at.insert(broker, now);
        }

        let epoch = quorum.epoch();
        match quorum.role_name() {
            "prospective" => {
                self.pre_vote_since.entry(broker).or_insert(now);
            }
            "candidate" if self.candidate_in_epoch.insert(broker, epoch) != Some(epoch) => {
                let pre_vote_began = self.pre_vote_since.remove(&broker);
                let leaderless_voters_since = |at: Instant| {
                    let was_leaderless = |id: &BrokerId| {
                        self.leaderless.contains(id)
                            || self
                                .last_leaderless_at
                                .get(id)
                                .is_some_and(|last| *last >= at)
                    };
                    quorum.voters().filter(was_leaderless).count()
                };

                let majority = quorum.voters().len() / 2 + 1;
                if majority > 1 && pre_vote_began.map_or(0, leaderless_voters_since) < majority {
                    let what = format!(
                        "broker {broker} begins epoch {epoch}, although a majority hears its leader"
                    );
                    return Err(Violation {
                        invariant: "elections_needed",
                        what,
                    });
                }
            }
            _ => {
                self.pre_vote_since.remove(&broker);
            }
        }
        Ok(())
    }
}
