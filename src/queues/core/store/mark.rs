//! Positions in the order of the journal's writes.

/// A point in the order of writes. When it is committed, all earlier writes are. The default is
/// always committed.
///
/// Marks and ids come from one counter, so a stored message's id is also the mark of its first
/// records.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Mark(pub u64);
