//! Open and ended transactions of a log.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{Offset, ProducerId};

/// A transaction that a marker has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EndedTxn {
    /// The producer.
    pub producer_id: ProducerId,
    /// The offset of its first record.
    pub first: Offset,
    /// The offset of the marker.
    pub marker: Offset,
    /// True for a commit, false for an abort.
    pub committed: bool,
}

/// An aborted transaction, as the log lists it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AbortedTxn {
    /// The producer.
    pub producer_id: ProducerId,
    /// The offset of its first record.
    pub first: Offset,
    /// The offset of the marker.
    pub marker: Offset,
    /// The last stable offset right after this transaction ended: the first offset of the oldest
    /// open transaction, or else the offset after the marker. Later aborted transactions begin at
    /// or above it.
    pub stable: Offset,
}

impl AbortedTxn {
    /// The `stable` of a transaction whose outcome is unknown: see `losses`.
    pub(super) const WITHHELD: Offset = Offset(-1);

    pub(super) fn is_withheld(&self) -> bool {
        self.stable == Self::WITHHELD
    }
}

/// The transactions that hold the last stable offset back.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Unstable {
    /// The first offsets of the open transactions.
    open: SortedSet<Offset>,
    /// The first offsets and the markers of ended transactions, while the markers may not be
    /// committed. Ascending by marker.
    ended: Vec<(Offset, Offset)>,
}

impl Unstable {
    pub(crate) fn begin(&mut self, first: Offset) {
        self.open.insert(first);
    }

    pub(crate) fn end(&mut self, first: Offset, marker: Offset) {
        self.open.remove(&first);
        self.ended.push((first, marker));
    }

    pub(crate) fn forget_open(&mut self) {
        self.open.clear();
    }

    /// The first offset of the open transactions.
    pub(crate) fn first_open(&self) -> Option<Offset> {
        self.open.iter().next().copied()
    }

    /// The first offset of the transactions that are open, or whose markers are not below
    /// `high_watermark`.
    pub(crate) fn first(&self, high_watermark: Offset) -> Option<Offset> {
        let ended = self
            .ended
            .iter()
            .filter(|(_, marker)| *marker >= high_watermark);
        ended
            .map(|(first, _)| *first)
            .chain(self.first_open())
            .min()
    }

    /// Forgets the ended transactions whose markers are below `high_watermark`.
    pub(crate) fn committed(&mut self, high_watermark: Offset) {
        self.ended.retain(|(_, marker)| *marker >= high_watermark);
    }

    pub(crate) fn ended(&self) -> &[(Offset, Offset)] {
        &self.ended
    }
}
