//! After a pause, a broker appends no records in a leader epoch that ended during the pause,
//! however soon a request arrives: it first checks its leadership. (Kafka does not check; there,
//! only acks=all protects a producer, because such records are never acknowledged.)

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerId, LeaderEpoch, LogId, Offset};

use super::{Checked, LogView, Violation, World};

/// A leadership that had ended before its leader returned from a pause.
#[derive(Debug, Clone)]
struct EndedLeadership {
    incarnation: u64,
    epoch: LeaderEpoch,
    log_end: Offset,
}

/// Checks that a broker that returns from a pause appends nothing in an epoch that has ended.
#[derive(Debug, Clone, Default)]
pub struct NoStaleLeaders {
    ended: BTreeMap<(BrokerId, LogId), EndedLeadership>,
}

impl NoStaleLeaders {
    /// Notes the ended leaderships of a broker that returns from a long pause.
    pub(crate) fn comes_back(&mut self, world: &World, id: BrokerId) {
        let Some(broker) = world.broker(id) else {
            return;
        };
        let others: Vec<_> = world
            .ids()
            .into_iter()
            .filter(|other| *other != id)
            .collect();

        for tp in broker.replicas().hosted() {
            let replicas = broker.replicas();
            let incarnation = world.incarnation(id);
            let (Some(status), Some(log)) = (replicas.status(tp), replicas.log(tp)) else {
                continue;
            };

            let newest = others.iter().filter_map(|other| {
                let image = world.broker(*other)?.image();
                Some(
                    image
                        .partition(log.id().topic_id, log.id().partition)?
                        .leader_epoch,
                )
            });
            if status.role == "leader"
                && newest
                    .max()
                    .is_some_and(|newest| newest > status.leader_epoch)
            {
                let ended = EndedLeadership {
                    incarnation,
                    epoch: status.leader_epoch,
                    log_end: status.log_end,
                };
                self.ended.insert((id, log.id()), ended);
            }
        }
    }

    pub(super) fn check(&mut self, view: &LogView<'_>) -> Checked {
        let Some(ended) = self.ended.get(&(view.broker, view.id)) else {
            return Ok(());
        };
        if ended.incarnation != view.incarnation || view.leads != Some(ended.epoch) {
            self.ended.remove(&(view.broker, view.id));
            return Ok(());
        }
        if view.log.log_end_offset() <= ended.log_end {
            return Ok(());
        }
        let what = format!(
            "broker {} appended to {} in epoch {} after a pause during which that epoch had ended",
            view.broker,
            view.name(),
            ended.epoch
        );
        Err(Violation {
            invariant: "no_stale_leaders",
            what,
        })
    }
}
