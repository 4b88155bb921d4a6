//! Truncates the end of a log, when it diverges from the leader's log or after a failed write.
//! Deletes the beginning of a log, for retention and DeleteRecords.
//!
//! A truncation to an offset in the tail needs no bytes from storage. A truncation below the tail
//! takes two steps:
//!
//! 1. It reads, in slices, from the start of the segment that becomes the active one up to the new
//!    end. This rebuilds the producer state and the segment's size and timestamps, and finds the
//!    beginning of the chunk that contains the new end.
//! 2. It truncates the storage, and replaces that chunk by its part below the new end.
//!
//! In the meantime the log already has its new end: reads below it continue, and appends are
//! refused (`AppendError::Truncating`).

use super::batch_facts::Batch;
use super::io_queue::CHUNK_BYTES_MAX;
use super::partition_log::{PartitionLog, facts_of};
use super::producer_state::ProducerState;
use super::seal::stored_batches;
use super::segment::Segment;
use super::tail::{StateBefore, Tail, TailChunk};
use crate::io::Chunk;
use tabmq_base::time::Instant;
use tabmq_base::types::Offset;

/// How many bytes a scan reads at a time.
const SCAN_BYTES: usize = 1024 * 1024;

/// The first step of a truncation below the tail.
#[derive(Debug, Clone)]
pub(super) struct Scan {
    /// The new end of the log.
    to: Offset,
    /// The next offset to read. The scan began at the segment's base.
    at: Offset,
    /// True if offsets may be missing in the segment.
    sparse: bool,
    /// True if all chunks of the segment are sealed.
    sealed: bool,
    /// The log's state at `at`.
    state: StateBefore,
}

/// The result of scanning some chunks for the log's new end.
enum ScanStep {
    More,
    /// The batches to keep from the chunk that contains the new end; empty if the new end is
    /// between two chunks.
    Found(Vec<Batch>),
}

impl PartitionLog {
    /// Truncates the log to `offset`. A batch that contains `offset` is removed as a whole. Does
    /// nothing if `offset` is at or above the log end offset. If it is below the log start offset,
    /// the log becomes empty and begins at `offset`, as in Kafka. Returns the log end offset; while
    /// `is_truncating` is true, it may still decrease to the beginning of a batch.
    pub fn truncate_to(&mut self, offset: Offset) -> Offset {
        self.damage.truncate_from_end(offset);
        // The damage of a lost row may begin below the log start offset.
        self.damage
            .without_rows
            .take_if(|_| offset <= self.log_start);

        if self.deleted || offset >= self.log_end {
            return self.log_end;
        }
        if offset < self.log_start {
            self.restart_at(offset);
        } else {
            self.truncate_in_memory(offset);
            self.queue_cut();
        }
        self.log_end
    }

    /// Empties the log and lets it begin at `offset`. A follower does this if its log ends before
    /// the leader's log begins.
    pub fn truncate_fully_and_start_at(&mut self, offset: Offset) {
        if !self.deleted {
            self.restart_at(offset);
        }
    }

    /// Raises the log start offset to `offset` (at most the durable end) and deletes the segments
    /// below it. Returns the log start offset: unchanged while storage fails or a truncation or
    /// cleaning is in progress (try again later). The caller ensures that `offset` is at most the
    /// high watermark.
    pub fn delete_before(&mut self, offset: Offset, now: Instant) -> Offset {
        let offset = offset.min(self.durable_end);
        // Stop a cleaning that makes room if a whole segment can be deleted, which frees space much
        // faster.
        if self.is_reclaiming()
            && self
                .segments
                .get(1)
                .is_some_and(|second| second.base <= offset)
        {
            self.abort_cleaning();
        }
        let is_busy = self.failed || self.scan.is_some() || self.is_cleaning();
        if offset <= self.log_start || self.deleted || is_busy {
            return self.log_start;
        }

        self.log_start = offset;
        self.epochs.truncate_from_start(offset);
        self.damage.truncate_from_start(offset);

        if offset == self.log_end && self.active().facts.size_bytes > 0 {
            // All records are deleted, so a new segment is opened and the active one is deleted as
            // a whole, as in Kafka.
            self.roll(now);
        } else {
            let row = self.open_row();
            self.queue.put_rows(vec![row], self.log_end);
        }
        self.queue.request_flush(offset);

        let deleted_count = self
            .segments
            .iter()
            .skip(1)
            .take_while(|next| next.base <= offset)
            .count();
        self.segments.drain(..deleted_count);
        if deleted_count > 0 {
            self.queue.delete_before(self.first_base());
        }
        self.log_start
    }

    /// Like `delete_before`, but deletes single chunks of the active segment too, if the chunk that
    /// contains `offset` is in memory. This is meant for a log that never gets a second segment.
    /// Its row and chunks change in one transaction. Returns the log start offset: unchanged while
    /// a write failure, a truncation or a cleaning is in progress (try again later).
    pub fn trim_before(&mut self, offset: Offset) -> Offset {
        let offset = offset.min(self.durable_end);
        if offset <= self.log_start || self.deleted || !self.is_settled() || self.is_cleaning() {
            return self.log_start;
        }

        self.log_start = offset;
        self.epochs.truncate_from_start(offset);
        self.damage.truncate_from_start(offset);
        self.checkpoint = None;

        let from = self.first_base();
        let mut deleted_bases: Vec<Offset> =
            self.segments.iter().map(|segment| segment.base).collect();
        let deleted_count = self
            .segments
            .iter()
            .skip(1)
            .take_while(|next| next.base <= offset)
            .count();
        self.segments.drain(..deleted_count);
        self.tail.evict_below(offset);

        let base = self.tail.start();
        if self.segments.len() == 1 && (self.active().base..=offset).contains(&base) {
            let producers = self.tail.begin_segment();
            let (_, facts) = self.tail.state_at_end(base);
            let active = self.active_mut();
            active.base = base;
            active.producers_at_base = producers;
            active.facts = facts;
            active.time_index.retain(|entry| entry.offset >= base);
        }

        deleted_bases.retain(|base| self.segments.iter().all(|segment| segment.base != *base));
        let row = self.open_row();
        self.queue.trim(from, self.first_base(), row, deleted_bases);
        self.log_start
    }

    /// Deletes the whole log. Later appends are refused. The owner may drop the log once `io_idle`
    /// is true.
    pub fn delete_all(&mut self) {
        if !self.deleted {
            self.abort_cleaning();
            self.deleted = true;
            self.failed = false;
            self.scan = None;
            self.queue.delete_log();
        }
    }

    /// Tries the truncation after a failed write again. Call it on a timer while `storage_failed`
    /// is true.
    pub fn retry_storage(&mut self) {
        match (self.failed && self.queue.is_idle(), self.deleted) {
            (true, true) => self.queue.delete_log(),
            (true, false) => self.queue_cut(),
            (false, _) => {}
        }
    }

    /// Handles a failed write: truncates the log in memory to its durable end.
    pub(super) fn write_failed(&mut self, deletion: bool) {
        debug_assert!(
            self.tail.start() <= self.durable_end,
            "the tail has all that is not durable"
        );
        self.must_repeat_deletion |= self.queue.void() | deletion;
        self.abort_cleaning();
        let had_failed = std::mem::replace(&mut self.failed, true);
        if self.deleted {
            return;
        }

        if self.scan.is_none() {
            self.truncate_in_memory(self.durable_end);
        }
        // The first truncation of the storage is submitted at once. If it fails as well, the owner
        // calls `retry_storage`.
        if !had_failed {
            self.queue_cut();
        }
    }

    /// Handles a truncation of the storage that has succeeded.
    pub(super) fn cut_done(&mut self) {
        self.failed = false;
        self.evict();
        if !self.queue.holds_cut() {
            self.emptied = false;
            // The truncation has written the log start offset, unless that has moved since.
            if !self.queue.holds_requested_flush() {
                self.durable_start = self.log_start;
            }
        }
        if std::mem::take(&mut self.must_repeat_deletion) {
            self.queue.delete_before(self.first_base());
        }
    }

    /// Continues a truncation with the chunks that it needs.
    pub(super) fn continue_scan(&mut self, chunks: &[Chunk]) {
        let Some(mut scan) = self.scan.take() else {
            return;
        };
        match scan.step(chunks) {
            ScanStep::More => self.scan = Some(scan),
            ScanStep::Found(kept) => {
                let starts_segment = scan.state.facts.size_bytes == 0;
                self.tail = Tail::new(scan.at, scan.state);
                for (i, batch) in kept.into_iter().enumerate() {
                    self.tail.push(batch, i == 0, i == 0 && starts_segment);
                }
                let end = self.tail.last().map_or(scan.at, |chunk| chunk.next);
                self.end_at(end);
            }
        }
        self.queue_cut();
    }

    /// Empties the log, and lets it begin at `offset`.
    fn restart_at(&mut self, offset: Offset) {
        self.abort_cleaning();
        let producers = ProducerState::default();
        self.segments = vec![Segment::open(
            offset,
            self.active().created,
            producers.encode(),
        )];
        self.tail = Tail::new(offset, StateBefore::default());
        self.epochs.clear();
        self.damage = Default::default();
        self.checkpoint = None;
        self.log_start = offset;
        self.durable_end = offset;
        self.truncations += 1;

        self.forget_scan();
        self.end_at(offset);
        self.emptied = true;
        self.queue_cut();
    }

    /// Truncates the log in memory to `to`. Starts a scan if `to` is below the tail.
    fn truncate_in_memory(&mut self, to: Offset) {
        debug_assert!(to <= self.log_end, "a truncation never extends the log");
        self.abort_cleaning();
        self.truncations += 1;
        let scanning = self.forget_scan();
        if to >= self.tail.start() && !scanning {
            let end = self.tail.truncate(to);
            self.end_at(end);
            return;
        }

        while self.segments.len() > 1 && self.active().base > to {
            self.segments.pop();
        }
        let base = self.active().base;
        let producers = ProducerState::decode(&self.active().producers_at_base).unwrap_or_default();
        let state = StateBefore {
            producers,
            ..StateBefore::default()
        };
        if base == to {
            self.tail = Tail::new(to, state);
        } else {
            self.tail = Tail::new(to, StateBefore::default());
            self.scan = Some(Scan {
                to,
                at: base,
                sparse: self.active().sparse,
                sealed: self.active().sealed,
                state,
            });
        }
        self.end_at(to);
    }

    /// Cuts the segments, the epochs and the producer state back to `end`, to which the tail was
    /// already truncated.
    fn end_at(&mut self, end: Offset) {
        while self.segments.len() > 1 && self.active().base > end {
            self.segments.pop();
        }
        let (producers, facts) = self.tail.state_at_end(self.active().base);
        self.producers = producers;
        let active = self.active_mut();
        active.facts = facts;
        active.truncate_indexes(end);

        self.checkpoint.take_if(|checkpoint| checkpoint.at >= end);
        self.epochs.truncate_from_end(end);
        self.damage.truncate_from_end(end);

        self.log_end = end;
        self.log_start = self.log_start.min(end);
        self.durable_end = self.durable_end.min(end);
        self.queue.clamp(end);
    }

    /// Queues a truncation of the storage to the end in memory, or the next read of the scan if
    /// there is one.
    pub(super) fn queue_cut(&mut self) {
        if let Some(scan) = &self.scan {
            self.queue.scan(scan.at, SCAN_BYTES);
            return;
        }

        // The last chunk is written again, because in storage it may end above the new end.
        let first_base = self.first_base();
        // A large chunk is the exception: it has only one batch, so it can't end above the new end.
        // Writing it again would use up the reserve when the storage is full.
        let is_stored =
            |chunk: &TailChunk| chunk.size > CHUNK_BYTES_MAX && chunk.next <= self.durable_end;
        let keep = self
            .tail
            .last()
            .filter(|chunk| chunk.base >= first_base && !is_stored(chunk));
        let keep = keep.map(TailChunk::to_chunk);

        let to = if self.emptied {
            Offset::ZERO
        } else {
            self.log_end
        };
        let rows = self.end_rows();
        self.row_written = true;
        self.queue.cut(to, keep, rows);
    }

    /// Abandons the scan. True if there was one.
    fn forget_scan(&mut self) -> bool {
        self.queue.forget_scans();
        self.scan.take().is_some()
    }

    pub(super) fn first_base(&self) -> Offset {
        self.segments
            .first()
            .map_or(self.log_start, |segment| segment.base)
    }
}

impl Scan {
    /// Adds the next chunks of the segment to the rebuilt state, up to the new end.
    fn step(&mut self, chunks: &[Chunk]) -> ScanStep {
        let started_at = self.at;
        for chunk in chunks {
            if self.sparse && chunk.base < self.at {
                // This chunk is below `at`: a read whose offset falls into a gap returns the chunk
                // before it.
                continue;
            }
            // Chunks are missing in storage, or all others are above the new end: the log ends
            // here.
            if chunk.base != self.at && !(self.sparse && chunk.base < self.to) {
                return ScanStep::Found(Vec::new());
            }

            let (batches, is_whole_chunk) = self.batches_below_end(chunk);
            let Some(next) = batches
                .last()
                .map(|batch| batch.facts.next)
                .filter(|_| is_whole_chunk)
            else {
                return ScanStep::Found(batches);
            };

            // No chunk needs to start the segment here, because the scan began at its base with an
            // empty state.
            self.state.note(&batches, false);
            self.at = next;
            if next >= self.to {
                return ScanStep::Found(Vec::new());
            }
        }

        // The read returned nothing new: there are no more chunks.
        if self.at == started_at {
            ScanStep::Found(Vec::new())
        } else {
            ScanStep::More
        }
    }

    /// The chunk's batches that end at or below the new end, and true if these are all its batches.
    fn batches_below_end(&self, chunk: &Chunk) -> (Vec<Batch>, bool) {
        let mut batches = Vec::new();
        for entry in stored_batches(chunk, self.sealed) {
            let Ok((header, range)) = entry else {
                return (batches, false);
            };
            let bytes = chunk.bytes.slice(range);
            let facts = facts_of(&header, header.base_offset, &bytes);
            if facts.next > self.to {
                return (batches, false);
            }
            batches.push(Batch { facts, bytes });
        }
        (batches, true)
    }
}
