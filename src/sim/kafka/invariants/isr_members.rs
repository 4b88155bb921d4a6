//! Every member of an ISR is active, and has every committed record (KIP-497, KIP-903: the
//! controller refuses an ISR from a stale leader, or with an earlier incarnation). A fenced broker
//! may not join an ISR (KIP-841). Only the last member stays when it is fenced, because it alone
//! has every record. Checked when the first broker replays a state of the metadata.

use std::collections::BTreeMap;

use tabmq_base::types::{LogId, Offset, PartitionEpoch};
use tabmq_controller::MetadataImage;

use super::commits_durable::stored_end;
use super::{Checked, History, Losses, Violation, World};

#[derive(Debug, Clone, Default)]
pub(super) struct IsrMembers {
    newest: Offset,
    checked_epochs: BTreeMap<LogId, PartitionEpoch>,
}

impl IsrMembers {
    /// The highest offset up to which any broker has replayed the metadata log.
    pub(super) fn newest(&self) -> Offset {
        self.newest
    }

    pub(super) fn replayed(
        &mut self,
        world: &World,
        replayed: Offset,
        image: &MetadataImage,
        history: &History,
        losses: &Losses,
    ) -> Checked {
        if replayed <= self.newest {
            return Ok(());
        }
        self.newest = replayed;

        for (topic_id, topic, partition, state) in image.partitions() {
            let log = LogId {
                topic_id,
                partition,
            };
            if self.checked_epochs.insert(log, state.partition_epoch) == Some(state.partition_epoch)
            {
                continue;
            }

            let name = format!("{}-{partition}", topic.name);
            let inactive = state.isr.iter().find(|id| !image.is_active(**id));
            if let Some(id) = inactive.filter(|_| state.isr.len() > 1) {
                return violation(format!(
                    "broker {id} is in the ISR of {name}, but is not active: {state:?}"
                ));
            }

            let end = history.log(log).map(|log| log.end()).unwrap_or_default();
            for id in &state.isr {
                let stored_up_to = stored_end(world, *id, log);
                if stored_up_to < end && !losses.may_miss(*id, image) {
                    let what = format!(
                        "broker {id} is in the ISR of {name} with records up to {stored_up_to}, but {end} is committed"
                    );
                    return violation(what);
                }
            }
        }
        Ok(())
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "isr_members",
        what,
    })
}
