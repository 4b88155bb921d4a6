//! A log's storage operations, in order. An operation is *pending* while more can be added to it,
//! and *outstanding* once it was given to the storage.
//!
//! - Appends that are pending together become one operation, and small batches share a chunk.
//! - A truncation is submitted only when nothing is outstanding. After a failed write, a truncation
//!   makes the storage accept appends again. If it were submitted behind an append that fails, it
//!   would let later appends in after a gap.
//! - A deletion of the log's beginning also waits until nothing is outstanding. Storage accepts it
//!   even after a failed write. If that write had the row of a new segment, the deletion would
//!   remove the last stored row, and with it the end of the log.
//! - An append is flushed if it brings the unflushed records to `flush_messages`, or on request.

use std::collections::VecDeque;
use std::ops::Range;

use bytes::Bytes;

use super::seal::{SEAL_BYTES_EACH, seal};
use crate::io::{Chunk, Claim, IoOp, SegmentRow};
use tabmq_base::types::{LogId, Offset};

/// The largest chunk made of several batches. Beyond 64 KiB IndexedDB on LevelDB stores a value as
/// a file of its own, at a third of the speed.
pub const CHUNK_BYTES_MAX: usize = 60 * 1024;

/// Appends are merged into one operation up to this size, so that transactions stay short.
pub const APPEND_BYTES_MAX: usize = 1024 * 1024;

/// A chunk to which more batches can be added.
#[derive(Debug, Clone)]
struct PendingChunk {
    base: Offset,
    size: usize,
    batches: Vec<Bytes>,
}

/// An operation that was not submitted yet.
#[derive(Debug, Clone)]
enum Pending {
    Append {
        chunks: Vec<PendingChunk>,
        rows: Vec<SegmentRow>,
        size: usize,
        end: Offset,
        records: u64,
        /// The argument of `request_flush`, if that was called.
        start: Option<Offset>,
    },
    Other {
        op: IoOp,
        kind: Outstanding,
    },
}

impl Pending {
    fn is(&self, wanted: Outstanding) -> bool {
        matches!(self, Pending::Other { kind, .. } if *kind == wanted)
    }

    /// True for a truncation or a deletion of the log's beginning, which must not follow an
    /// operation that may still fail.
    fn must_wait_for_idle(&self) -> bool {
        let Pending::Other { op, kind } = self else {
            return false;
        };
        let trims = matches!(op, IoOp::Rewrite { .. }) && *kind == Outstanding::Delete;
        trims || matches!(op, IoOp::Truncate { .. } | IoOp::DeleteBefore { .. })
    }
}

/// An outstanding operation, and what its success means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outstanding {
    /// Everything below `end` is durable. After a requested flush, so is the log start offset `start`.
    Append { end: Offset, start: Option<Offset> },
    /// The log has the same end in storage as in memory, and storage accepts appends again.
    Cut,
    /// The chunks that a truncation needs were read.
    Scan,
    /// The chunks that a cleaning needs were read.
    Clean,
    /// A slice of a cleaning was written.
    Rewrite,
    /// The log or its beginning was deleted.
    Delete,
    /// The result is ignored: the operation was submitted before a failure, or is no longer needed.
    Void,
}

/// The pending and the outstanding storage operations of one log.
#[derive(Debug, Clone)]
pub(super) struct IoQueue {
    log: LogId,
    pending: VecDeque<Pending>,
    outstanding: VecDeque<Outstanding>,
    /// The records that were submitted since the last operation that flushes.
    unflushed: u64,
    /// See `LogConfig::flush_messages`.
    pub flush_messages: u64,
    /// What appends may use of the storage's reserve.
    pub claim: Claim,
}

impl IoQueue {
    pub(crate) fn new(log: LogId) -> IoQueue {
        IoQueue {
            log,
            pending: VecDeque::new(),
            outstanding: VecDeque::new(),
            unflushed: 0,
            flush_messages: u64::MAX,
            claim: Claim::None,
        }
    }

    /// Queues one batch. True if it begins a new chunk.
    pub(crate) fn append(
        &mut self,
        base: Offset,
        next: Offset,
        bytes: Bytes,
        begins_chunk: bool,
    ) -> bool {
        let batch_size = bytes.len() + SEAL_BYTES_EACH;
        let chunks = self.grow_append(batch_size, base..next);
        match chunks.last_mut() {
            Some(chunk) if !begins_chunk && chunk.size + batch_size <= CHUNK_BYTES_MAX => {
                chunk.size += batch_size;
                chunk.batches.push(bytes);
                false
            }
            _ => {
                chunks.push(PendingChunk {
                    base,
                    size: batch_size,
                    batches: vec![bytes],
                });
                true
            }
        }
    }

    /// Queues rows, if possible in the same transaction as the appends before and after them.
    pub(crate) fn put_rows(&mut self, new: Vec<SegmentRow>, log_end: Offset) {
        if let Some(Pending::Append { rows, .. }) = self.pending.back_mut() {
            rows.retain(|row| new.iter().all(|other| other.base != row.base));
            rows.extend(new);
            return;
        }
        self.pending.push_back(Pending::Append {
            chunks: Vec::new(),
            rows: new,
            size: 0,
            end: log_end,
            records: 0,
            start: None,
        });
    }

    /// Makes the append at the end of the queue flush the log. Call it after `append` or
    /// `put_rows`. `log_start`: the log start offset that the flush makes durable.
    pub(crate) fn request_flush(&mut self, log_start: Offset) {
        debug_assert!(
            matches!(self.pending.back(), Some(Pending::Append { .. })),
            "a flush needs an append to carry it"
        );
        if let Some(Pending::Append { start, .. }) = self.pending.back_mut() {
            *start = Some(log_start);
        }
    }

    /// True while a requested flush is pending or outstanding.
    pub(crate) fn holds_requested_flush(&self) -> bool {
        let is_pending = |op: &Pending| matches!(op, Pending::Append { start: Some(_), .. });
        let is_outstanding =
            |op: &Outstanding| matches!(op, Outstanding::Append { start: Some(_), .. });
        self.pending.iter().any(is_pending) || self.outstanding.iter().any(is_outstanding)
    }

    /// The number of submitted records that no submitted flush covers.
    pub(crate) fn unflushed(&self) -> u64 {
        self.unflushed
    }

    /// Queues a truncation. It replaces a pending one at the end of the queue.
    pub(crate) fn cut(&mut self, to: Offset, keep: Option<Chunk>, rows: Vec<SegmentRow>) {
        self.pending
            .pop_back_if(|pending| pending.is(Outstanding::Cut));

        let op = IoOp::Truncate {
            log: self.log,
            to,
            keep,
            rows,
        };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Cut,
        });
    }

    /// Updates the rows of pending truncations after a slice of a cleaning was written: they were
    /// queued with the segment's old row, and perhaps with the row of `gone`, which was merged into
    /// it.
    pub(crate) fn renew_row(&mut self, new: &SegmentRow, gone: Option<Offset>) {
        for pending in &mut self.pending {
            if let Pending::Other {
                op: IoOp::Truncate { rows, .. },
                ..
            } = pending
            {
                rows.retain(|row| Some(row.base) != gone);
                rows.iter_mut()
                    .filter(|row| row.base == new.base)
                    .for_each(|row| *row = new.clone());
            }
        }
    }

    /// Queues a read for a truncation.
    pub(crate) fn scan(&mut self, from: Offset, bytes_max: usize) {
        let op = IoOp::Read {
            log: self.log,
            from,
            bytes_max,
        };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Scan,
        });
    }

    /// Queues a read for a cleaning.
    pub(crate) fn read_to_clean(&mut self, from: Offset, bytes_max: usize) {
        let op = IoOp::Read {
            log: self.log,
            from,
            bytes_max,
        };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Clean,
        });
    }

    /// Queues a slice of a cleaning.
    pub(crate) fn rewrite(&mut self, op: IoOp) {
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Rewrite,
        });
    }

    /// Ends a cleaning: removes its pending operations and ignores the results of its reads. True
    /// if a slice is still being written.
    pub(crate) fn forget_cleaning(&mut self) -> bool {
        self.pending
            .retain(|pending| !pending.is(Outstanding::Rewrite));
        self.forget(Outstanding::Clean);
        self.outstanding.contains(&Outstanding::Rewrite)
    }

    /// Queues a deletion of the log's beginning.
    pub(crate) fn delete_before(&mut self, before: Offset) {
        let op = IoOp::DeleteBefore {
            log: self.log,
            before,
        };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Delete,
        });
    }

    /// Queues a deletion of the log's beginning up to `to`, within a segment. Afterwards the
    /// segment begins there.
    pub(crate) fn trim(&mut self, from: Offset, to: Offset, row: SegmentRow, gone: Vec<Offset>) {
        let op = IoOp::Rewrite {
            log: self.log,
            from,
            to,
            chunks: Vec::new(),
            rows: vec![row],
            gone,
        };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Delete,
        });
    }

    /// Drops the pending operations and queues the deletion of the log.
    pub(crate) fn delete_log(&mut self) {
        self.void();
        let op = IoOp::DeleteLog { log: self.log };
        self.pending.push_back(Pending::Other {
            op,
            kind: Outstanding::Delete,
        });
    }

    /// The next operations to submit, in order.
    pub(crate) fn take(&mut self) -> Vec<IoOp> {
        let mut ops = Vec::new();
        while let Some(next) = self.pending.front() {
            if next.must_wait_for_idle() && !self.outstanding.is_empty() {
                break;
            }

            match self.pending.pop_front() {
                None => break,
                Some(Pending::Append {
                    chunks,
                    rows,
                    end,
                    records,
                    start,
                    ..
                }) => {
                    self.outstanding
                        .push_back(Outstanding::Append { end, start });
                    let chunks = chunks.iter().map(PendingChunk::to_chunk).collect();
                    self.unflushed = self.unflushed.saturating_add(records);
                    let flush = start.is_some() || self.unflushed >= self.flush_messages;
                    let claim = self.claim;
                    ops.push(IoOp::Append {
                        log: self.log,
                        chunks,
                        rows,
                        flush,
                        claim,
                    });
                }
                Some(Pending::Other { op, kind }) => {
                    self.outstanding.push_back(kind);
                    ops.push(op);
                }
            }
            if ops.last().is_some_and(IoOp::flushes) {
                self.unflushed = 0;
            }
        }
        ops
    }

    /// Removes the oldest outstanding operation, whose result has arrived.
    pub(crate) fn pop_outstanding(&mut self) -> Option<Outstanding> {
        self.outstanding.pop_front()
    }

    /// Call this when the log is truncated to `end`: a queued append then makes records durable
    /// only up to there.
    pub(crate) fn clamp(&mut self, end: Offset) {
        let pending = self.pending.iter_mut().filter_map(|pending| match pending {
            Pending::Append { end, .. } => Some(end),
            _ => None,
        });
        let outstanding = self
            .outstanding
            .iter_mut()
            .filter_map(|outstanding| match outstanding {
                Outstanding::Append { end, .. } => Some(end),
                _ => None,
            });
        pending
            .chain(outstanding)
            .for_each(|reached| *reached = (*reached).min(end));
    }

    /// Drops the pending operations and ignores the results of the outstanding ones, except a slice
    /// of a cleaning. True if there was a deletion among them.
    pub(crate) fn void(&mut self) -> bool {
        let is_deletion = |pending: &Pending| {
            matches!(
                pending,
                Pending::Other {
                    kind: Outstanding::Delete,
                    ..
                }
            )
        };
        let had_deletion =
            self.pending.iter().any(is_deletion) || self.outstanding.contains(&Outstanding::Delete);

        self.pending.clear();
        let others = self
            .outstanding
            .iter_mut()
            .filter(|outstanding| **outstanding != Outstanding::Rewrite);
        others.for_each(|outstanding| *outstanding = Outstanding::Void);
        had_deletion
    }

    /// Drops the pending reads of a truncation and ignores the results of the outstanding ones.
    pub(crate) fn forget_scans(&mut self) {
        self.forget(Outstanding::Scan);
    }

    fn forget(&mut self, kind: Outstanding) {
        self.pending.retain(|pending| !pending.is(kind));
        let of_kind = self
            .outstanding
            .iter_mut()
            .filter(|outstanding| **outstanding == kind);
        of_kind.for_each(|outstanding| *outstanding = Outstanding::Void);
    }

    /// True if a truncation is pending or outstanding.
    pub(crate) fn holds_cut(&self) -> bool {
        self.pending
            .iter()
            .any(|pending| pending.is(Outstanding::Cut))
            || self.outstanding.contains(&Outstanding::Cut)
    }

    /// True if no operation is pending or outstanding.
    pub(crate) fn is_idle(&self) -> bool {
        self.pending.is_empty() && self.outstanding.is_empty()
    }

    /// True if no operation is pending or outstanding except those of a cleaning.
    pub(crate) fn end_is_idle(&self) -> bool {
        let is_cleaning =
            |kind: &Outstanding| matches!(kind, Outstanding::Clean | Outstanding::Rewrite);
        let pending = |op: &Pending| matches!(op, Pending::Other { kind, .. } if is_cleaning(kind));
        self.pending.iter().all(pending) && self.outstanding.iter().all(is_cleaning)
    }

    /// Counts a batch in the append at the end of the queue if it fits, else in a new one. Returns
    /// the chunks of that append.
    fn grow_append(
        &mut self,
        added_bytes: usize,
        offsets: Range<Offset>,
    ) -> &mut Vec<PendingChunk> {
        let may_grow = match self.pending.back() {
            Some(Pending::Append { size, .. }) => {
                *size == 0 || size + added_bytes <= APPEND_BYTES_MAX
            }
            _ => false,
        };
        if !may_grow {
            let append = Pending::Append {
                chunks: Vec::new(),
                rows: Vec::new(),
                size: 0,
                end: offsets.end,
                records: 0,
                start: None,
            };
            self.pending.push_back(append);
        }

        match self.pending.back_mut() {
            Some(Pending::Append {
                chunks,
                size,
                end,
                records,
                ..
            }) => {
                *size += added_bytes;
                *end = offsets.end;
                *records += offsets.end.0.abs_diff(offsets.start.0);
                chunks
            }
            _ => unreachable!("an append was pushed above when the last one is none"),
        }
    }
}

impl PendingChunk {
    fn to_chunk(&self) -> Chunk {
        seal(self.base, self.batches.iter())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::unsealed;

    fn queue() -> IoQueue {
        IoQueue::new(LogId::METADATA)
    }

    fn append(queue: &mut IoQueue, base: i64, size: usize) -> bool {
        queue.append(
            Offset(base),
            Offset(base + 1),
            vec![base as u8; size].into(),
            false,
        )
    }

    fn sizes(op: &IoOp) -> Vec<usize> {
        match op {
            IoOp::Append { chunks, .. } => {
                chunks.iter().map(|chunk| unsealed(chunk).len()).collect()
            }
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn small_appends_of_one_turn_share_an_operation_and_a_chunk() {
        let mut queue = queue();
        assert!(append(&mut queue, 0, 100));
        assert!(!append(&mut queue, 1, 100));
        let ops = queue.take();
        assert_eq!(ops.iter().map(sizes).collect::<Vec<_>>(), [[200]]);
        assert!(
            append(&mut queue, 2, 100),
            "what was handed out does not grow"
        );
    }

    #[test]
    fn a_chunk_of_several_batches_stays_below_the_limit_and_a_larger_batch_is_its_own() {
        let mut queue = queue();
        for (base, size) in [(0, 40_000), (1, 30_000), (2, 100_000), (3, 10)] {
            assert!(append(&mut queue, base, size));
        }
        assert_eq!(
            queue.take().iter().map(sizes).collect::<Vec<_>>(),
            [[40_000, 30_000, 100_000, 10]]
        );
    }

    #[test]
    fn an_append_flushes_when_enough_records_are_unflushed_or_on_request() {
        let mut queue = queue();
        queue.flush_messages = 3;
        let flushes = |base| {
            append(&mut queue, base, 10);
            if base == 3 {
                queue.request_flush(Offset::ZERO);
            }
            queue.take()[0].flushes()
        };
        assert_eq!(
            (0..7).map(flushes).collect::<Vec<_>>(),
            [false, false, true, true, false, false, true]
        );
    }

    #[test]
    fn a_truncation_waits_until_nothing_is_outstanding() {
        let mut queue = queue();
        append(&mut queue, 0, 10);
        queue.cut(Offset(0), None, Vec::new());
        assert_eq!(queue.take().len(), 1);
        assert_eq!(queue.take().len(), 0);
        assert_eq!(
            queue.pop_outstanding(),
            Some(Outstanding::Append {
                end: Offset(1),
                start: None
            })
        );
        assert!(matches!(queue.take().as_slice(), [IoOp::Truncate { .. }]));
    }
}
