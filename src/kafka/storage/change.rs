//! A write to one log in a uniform shape: ranges that are deleted, then chunks and rows that are
//! put.

use std::ops::Range;

use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoOp, SegmentRow};

/// The range of all bases.
pub(crate) const ALL: Range<Offset> = Offset(i64::MIN)..Offset(i64::MAX);
/// An empty range.
pub const NONE: Range<Offset> = Offset::ZERO..Offset::ZERO;

/// A write to one log: it deletes ranges of chunks and rows, and then puts new ones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The log.
    pub log: LogId,
    /// The bases of the chunks that are deleted.
    pub chunks_gone: Range<Offset>,
    /// The bases of the segment rows that are deleted.
    pub rows_gone: Range<Offset>,
    /// The chunks that are put, ascending.
    pub chunks: Vec<Chunk>,
    /// The segment rows that are put.
    pub rows: Vec<SegmentRow>,
}

impl Change {
    /// A change that puts nothing.
    pub fn deletion(log: LogId, chunks_gone: Range<Offset>, rows_gone: Range<Offset>) -> Change {
        Change {
            log,
            chunks_gone,
            rows_gone,
            chunks: Vec::new(),
            rows: Vec::new(),
        }
    }

    /// Calls `on_change` with each change of an operation, in order. `Read` and `WriteMeta` have
    /// none.
    pub(crate) fn each_of(op: IoOp, on_change: &mut dyn FnMut(Change)) {
        let Some(log) = op.log() else { return };
        let (chunks_gone, rows_gone, chunks, rows) = match op {
            IoOp::Append { chunks, rows, .. } => {
                debug_assert!(
                    chunks.is_sorted_by_key(|chunk| chunk.base),
                    "appended chunks ascend"
                );
                (NONE, NONE, chunks, rows)
            }
            IoOp::Truncate { to, keep, rows, .. } => {
                let from = keep.as_ref().map_or(to, |kept| kept.base.min(to));
                (from..ALL.end, to..ALL.end, Vec::from_iter(keep), rows)
            }
            IoOp::Rewrite {
                from,
                to,
                chunks,
                rows,
                gone,
                ..
            } => {
                for base in gone.into_iter().filter(|base| *base >= Offset::ZERO) {
                    on_change(Change::deletion(log, NONE, base..base.plus(1)));
                }
                (from..to, NONE, chunks, rows)
            }
            IoOp::DeleteBefore { before, .. } => {
                (ALL.start..before, ALL.start..before, Vec::new(), Vec::new())
            }
            IoOp::DeleteLog { .. } => (ALL, ALL, Vec::new(), Vec::new()),
            IoOp::Read { .. } | IoOp::WriteMeta { .. } => return,
        };
        on_change(Change {
            log,
            chunks_gone,
            rows_gone,
            chunks,
            rows,
        });
    }

    /// True if it deletes a range.
    pub(crate) fn deletes(&self) -> bool {
        !self.chunks_gone.is_empty() || !self.rows_gone.is_empty()
    }
}

/// The sum of the chunks' sizes.
pub fn size_of(chunks: &[Chunk]) -> usize {
    chunks.iter().map(|chunk| chunk.bytes.len()).sum()
}
