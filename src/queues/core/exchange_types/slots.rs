//! The bindings of an exchange that picks one of them, as a row of numbered buckets.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use tabmq_base::sorted::SortedSet;

use crate::{Binding, Destination};

/// Maps the number of a bucket to the binding that owns it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Slots {
    /// True for a consistent-hash exchange: a destination has as many buckets as the key of its
    /// oldest binding says, and the oldest comes first. Otherwise each binding has one bucket, in
    /// the order of names.
    is_weighted: bool,
    /// The bindings with their ranks. Each new binding gets a higher rank.
    bindings: BTreeMap<Binding, u64>,
    last_rank: u64,
    /// Each destination with the end of its buckets. It is built on demand, so that many changes in
    /// a row cost one pass.
    row: OnceCell<Vec<(u64, Destination)>>,
}

/// The number in a binding key.
pub(crate) fn weight(binding: &Binding) -> Option<i128> {
    str::from_utf8(&binding.key).ok()?.parse().ok()
}

impl Slots {
    pub(crate) fn weighted() -> Self {
        Self {
            is_weighted: true,
            ..Self::default()
        }
    }

    /// The rank that a binding has, or would get.
    pub(crate) fn rank(&self, binding: &Binding) -> u64 {
        self.bindings
            .get(binding)
            .copied()
            .unwrap_or(self.last_rank + 1)
    }

    pub(crate) fn insert(&mut self, binding: Binding, rank: u64) {
        self.last_rank = self.last_rank.max(rank);
        self.bindings.insert(binding, rank);
        self.row.take();
    }

    pub(crate) fn remove(&mut self, binding: &Binding) {
        self.bindings.remove(binding);
        self.row.take();
    }

    /// Picks a destination. `bucket` gets the number of buckets, at least 1, and returns an index.
    pub(crate) fn pick(&self, bucket: impl FnOnce(u64) -> u64) -> Option<&Destination> {
        let row = self.row.get_or_init(|| self.build());
        let bucket = bucket(row.last()?.0);
        Some(&row.get(row.partition_point(|(end, _)| *end <= bucket))?.1)
    }

    fn build(&self) -> Vec<(u64, Destination)> {
        let ordered = self.bindings.iter().map(|(binding, rank)| {
            let is_queue = matches!(binding.destination, Destination::Queue(_));
            (
                if self.is_weighted {
                    *rank
                } else {
                    is_queue.into()
                },
                binding,
            )
        });
        let mut row = Vec::new();
        let mut seen = SortedSet::new();
        let mut end = 0;
        for (_, binding) in SortedSet::from_iter(ordered) {
            if !self.is_weighted {
                end += 1;
            } else if seen.insert(&binding.destination) {
                end += weight(binding).map_or(1, |weight| weight.clamp(1, u32::MAX.into()) as u64);
            } else {
                continue;
            }
            row.push((end, binding.destination.clone()));
        }
        row
    }
}
