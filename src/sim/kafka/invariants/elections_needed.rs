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
    /// The brokers that hear no leader now, and when each broker last heard none.
    without: BTreeSet<BrokerId>,
    last_without: BTreeMap<BrokerId, Instant>,
    asks_since: BTreeMap<BrokerId, Instant>,
    stood: BTreeMap<BrokerId, LeaderEpoch>,
}

impl ElectionsNeeded {
    pub(super) fn quorum(&mut self, now: Instant, broker: BrokerId, quorum: &Quorum) -> Checked {
        if quorum.hears_leader() {
            self.without.remove(&broker);
        } else {
            self.without.insert(broker);
            self.last_without.insert(broker, now);
        }
        let epoch = quorum.epoch();
        match quorum.role_name() {
            "prospective" => {
                self.asks_since.entry(broker).or_insert(now);
            }
            "candidate" if self.stood.insert(broker, epoch) != Some(epoch) => {
                let asked = self.asks_since.remove(&broker);
                let since = |at: Instant| {
                    let lost = |id: &BrokerId| {
                        self.without.contains(id)
                            || self.last_without.get(id).is_some_and(|lost| *lost >= at)
                    };
                    quorum.voters().filter(lost).count()
                };
                let needed = quorum.voters().len() / 2 + 1;
                if needed > 1 && asked.map_or(0, since) < needed {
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
                self.asks_since.remove(&broker);
            }
        }
        Ok(())
    }
}
