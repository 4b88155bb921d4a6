//! Tracks the brokers whose stored records a fault has removed. Until such a broker has registered
//! again, the cluster can't know of the loss, so records that it lacks are not a violation.

use std::collections::BTreeMap;

use tabmq_base::types::{BrokerEpoch, BrokerId};
use tabmq_broker::Broker;
use tabmq_controller::MetadataImage;

use super::World;

/// The losses of a run.
#[derive(Debug, Clone, Default)]
pub struct Losses {
    /// The last broker epoch in which each broker ran.
    epochs: BTreeMap<BrokerId, BrokerEpoch>,
    /// The broker epoch in which each broker has lost records.
    lost_in: BTreeMap<BrokerId, BrokerEpoch>,
}

impl Losses {
    /// Notes a broker's epoch.
    pub(super) fn replayed(&mut self, id: BrokerId, broker: &Broker) {
        if let Some(registered) = broker.image().broker(id) {
            let highest_epoch = self.epochs.entry(id).or_default();
            *highest_epoch = registered.epoch.max(*highest_epoch);
        }
    }

    /// Notes that a broker is about to lose records.
    pub(super) fn happens(&mut self, world: &World, id: BrokerId) {
        let registered_epochs = images(world).filter_map(|image| Some(image.broker(id)?.epoch));
        self.lost_in.insert(
            id,
            registered_epochs
                .chain(self.epochs.get(&id).copied())
                .max()
                .unwrap_or_default(),
        );
    }

    /// True if the broker has lost records, and this metadata is from before its next registration.
    pub(super) fn may_miss(&self, id: BrokerId, image: &MetadataImage) -> bool {
        self.lost_in.get(&id).is_some_and(|lost_epoch| {
            image
                .broker(id)
                .is_none_or(|registration| registration.epoch <= *lost_epoch)
        })
    }

    /// True while some running broker's metadata is from before a loss.
    pub(crate) fn in_sight(&self, world: &World) -> bool {
        self.lost_in
            .keys()
            .any(|id| images(world).any(|image| self.may_miss(*id, image)))
    }

    /// True if no broker has lost records so far.
    pub(crate) fn is_empty(&self) -> bool {
        self.lost_in.is_empty()
    }
}

fn images(world: &World) -> impl Iterator<Item = &MetadataImage> {
    world
        .ids()
        .into_iter()
        .filter_map(|id| world.broker(id))
        .map(Broker::image)
}
