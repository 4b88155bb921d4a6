//! The list of a log's holes and lost segment rows.

use std::ops::Range;

use super::open_transactions::AbortedTxn;
use tabmq_base::types::Offset;

/// The damage that a log knows it has.
#[derive(Debug, Clone, Default)]
pub(super) struct Damage {
    /// The holes in ascending order. They neither overlap nor touch.
    pub holes: Vec<Range<Offset>>,
    /// The offsets that a replica must fetch again to rebuild its lost segment rows. Their records
    /// can be read.
    pub without_rows: Option<Range<Offset>>,
    /// A copy of the segments' withheld transactions.
    pub withheld: Vec<AbortedTxn>,
    /// The offsets of the last damaged batch that the scan has found, unless it may be a
    /// transaction marker.
    pub lost_records: Option<Range<Offset>>,
    /// The end of a log whose last chunk was empty when it was opened. That chunk may have had more
    /// offsets than guessed, and may become readable again. So the next append begins a new
    /// segment, whose base shows which of the chunk's offsets were used again: see
    /// `without_superseded`.
    pub guessed_end: Option<Offset>,
    /// True if the storage reported lost offsets when the log was opened.
    pub had_short_files: bool,
    /// Where the last cleaning that failed has stopped.
    pub uncleanable: Option<Offset>,
}

impl Damage {
    /// Adds a hole, and merges it with the holes that it overlaps or touches.
    pub(crate) fn add_hole(&mut self, mut hole: Range<Offset>) {
        if hole.is_empty() {
            return;
        }
        debug_assert!(
            self.holes.is_sorted_by(|a, b| a.end < b.start),
            "holes ascend and don't touch"
        );
        let first = self.holes.partition_point(|known| known.end < hole.start);
        let end = self.holes.partition_point(|known| known.start <= hole.end);
        for known in self.holes.drain(first..end) {
            hole = hole.start.min(known.start)..hole.end.max(known.end);
        }
        self.holes.insert(first, hole);
    }

    /// Forgets the damage at and above `end`.
    pub(crate) fn truncate_from_end(&mut self, end: Offset) {
        self.holes.retain(|hole| hole.start < end);
        self.holes
            .iter_mut()
            .for_each(|hole| hole.end = hole.end.min(end));
        self.without_rows.take_if(|offsets| offsets.start >= end);
        self.withheld.retain(|txn| txn.marker < end);
        self.uncleanable.take_if(|at| *at >= end);
        self.guessed_end.take_if(|at| *at > end);
    }

    /// Forgets the damage below `start`.
    pub(crate) fn truncate_from_start(&mut self, start: Offset) {
        self.holes.retain(|hole| hole.end > start);
        self.holes
            .iter_mut()
            .for_each(|hole| hole.start = hole.start.max(start));
        self.without_rows.take_if(|offsets| offsets.end <= start);
        self.withheld.retain(|txn| txn.marker > start);
    }
}
