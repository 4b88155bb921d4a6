//! The consumers of a channel, and its deliveries that wait for their acks.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_queues::{ConsumerId, DeliveryId, Error, ErrorKind};

/// One consumer of a channel.
#[derive(Debug, Clone)]
struct Consumer {
    tag: Bytes,
    no_ack: bool,
}

/// The consumers of a channel, with their tags.
#[derive(Debug, Clone, Default)]
pub(crate) struct Consumers {
    /// The consumers that are not cancelled. The tag of a cancelled one is free at once.
    active: SortedMap<Bytes, ConsumerId>,
    /// All consumers, including the cancelled ones whose last deliveries may still come.
    all: SortedMap<ConsumerId, Consumer>,
}

impl Consumers {
    pub(crate) fn is_active(&self, tag: &[u8]) -> bool {
        self.active.contains_key(tag)
    }

    pub(crate) fn add(&mut self, id: ConsumerId, tag: Bytes, no_ack: bool) {
        self.active.insert(tag.clone(), id);
        self.all.insert(id, Consumer { tag, no_ack });
    }

    pub(crate) fn tag(&self, id: ConsumerId) -> Option<&Bytes> {
        self.all.get(&id).map(|consumer| &consumer.tag)
    }

    /// The active consumers that don't acknowledge.
    pub(crate) fn without_acks(&self) -> impl Iterator<Item = ConsumerId> {
        self.active
            .values()
            .copied()
            .filter(|id| self.all.get(id).is_some_and(|consumer| consumer.no_ack))
    }

    /// Frees the tag.
    pub(crate) fn cancel(&mut self, tag: &[u8]) -> Option<ConsumerId> {
        self.active.remove(tag)
    }

    /// Forgets a consumer. Returns its tag if it was active.
    pub(crate) fn remove(&mut self, id: ConsumerId) -> Option<Bytes> {
        let tag = self.all.remove(&id)?.tag;
        (self.active.get(&tag) == Some(&id)).then(|| {
            self.active.remove(&tag);
            tag
        })
    }
}

/// The delivery tags of a channel.
#[derive(Debug, Clone, Default)]
pub struct Unacked {
    last_tag: u64,
    by_tag: BTreeMap<u64, DeliveryId>,
}

impl Unacked {
    /// The tag for a delivery, from 1. One without an id needs no ack.
    pub fn add(&mut self, id: Option<DeliveryId>) -> u64 {
        self.last_tag += 1;
        if let Some(id) = id {
            self.by_tag.insert(self.last_tag, id);
        }
        self.last_tag
    }

    /// Removes a tag, with `multiple` also the lower ones, and gives each to `take` in order. 0
    /// with `multiple` means all.
    pub fn remove(
        &mut self,
        tag: u64,
        multiple: bool,
        mut take: impl FnMut(u64, DeliveryId),
    ) -> Result<(), Error> {
        let last = match self.by_tag.remove(&tag) {
            None if tag == 0 && multiple => None,
            None => {
                return Err(
                    ErrorKind::PreconditionFailed.because(format!("unknown delivery tag {tag}"))
                );
            }
            id => id,
        };
        while multiple
            && let Some(first) = self
                .by_tag
                .first_entry()
                .filter(|first| tag == 0 || *first.key() < tag)
        {
            take(*first.key(), first.remove());
        }
        if let Some(id) = last {
            take(tag, id);
        }
        Ok(())
    }

    /// Undoes `remove`, for a rollback.
    pub(crate) fn restore(&mut self, tag: u64, id: DeliveryId) {
        self.by_tag.insert(tag, id);
    }
}
