//! Brokers whose stored records a fault has removed. Until the cluster has noticed the loss, missing records on such a
//! broker are no violation.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::types::{BrokerEpoch, BrokerId, LogId};
use tabmq_broker::Broker;
use tabmq_controller::MetadataImage;

use super::World;

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub struct Losses {
    by_broker: BTreeMap<BrokerId, Loss>,
}

#[derive(Debug, Clone)]
struct Loss {
    /// The broker epoch at the time of the loss.
    epoch: BrokerEpoch,
    /// The partitions whose ISR the broker has not left since the loss.
    logs: BTreeSet<LogId>,
}

impl Losses {
    /// Notes that a broker is about to lose records of these logs.
    pub(super) fn happens(&mut self, world: &World, broker: BrokerId, logs: BTreeSet<LogId>) {
        let known = world.broker(broker).and_then(|running| running.image().broker(broker));
        let epoch = known.map(|known| known.epoch).unwrap_or_default();
        self.by_broker.insert(broker, Loss { epoch, logs });
    }

    /// True while a broker may lack records of a log although it counts as in sync.
    pub(super) fn may_miss(&self, broker: BrokerId, log: LogId) -> bool {
        self.by_broker.get(&broker).is_some_and(|loss| loss.logs.contains(&log))
    }

    /// Takes the ISR that a partition's leader knows. A broker that has registered again and is not in the ISR has to
    /// catch up, so its loss no longer matters. (Before that, the leader may add the broker to the ISR once more,
    /// because of a fetch from before the loss.)
    pub(super) fn isr_is(&mut self, log: LogId, isr: &[BrokerId], image: &MetadataImage) {
        for (broker, loss) in &mut self.by_broker {
            let registered = image.broker(*broker).is_some_and(|known| known.epoch > loss.epoch);
            if registered && !isr.contains(broker) {
                loss.logs.remove(&log);
            }
        }
    }

    /// True while a broker that lost writes counts as in sync. The cluster survives one such broker, with acks=all and
    /// a `min.insync.replicas` of 2. If the other replicas fail as well, this broker may become leader (KIP-966's last
    /// known leader).
    pub fn in_sight(&self, world: &World) -> bool {
        let images = || world.ids().into_iter().filter_map(|id| world.broker(id)).map(Broker::image);
        self.by_broker.iter().any(|(broker, loss)| {
            loss.logs.iter().any(|log| {
                images()
                    .filter_map(|image| image.partition(log.topic_id, log.partition))
                    .any(|state| state.isr.contains(broker))
            })
        })
    }
}
