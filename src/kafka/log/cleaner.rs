//! Compaction (`cleanup.policy=compact`) keeps the latest record of each key (Kafka's `LogCleaner`
//! and `LogCleanerManager`). Only closed segments can be cleaned, below the high watermark and
//! older than `min.compaction.lag.ms`. The part that no cleaning has reached yet is *dirty*. A
//! cleaning makes two passes, each in slices, so that the broker can answer requests in between:
//!
//! 1. It reads the dirty part and notes the latest offset of each key. If the keys fill the buffer,
//!    the next cleaning does the rest.
//! 2. It reads the log again from its start. It removes a record if a later one has the same key,
//!    or if it is a tombstone that has expired. Each slice replaces its part of the log in one
//!    transaction, so a crash leaves a complete log. Small segments are merged.
//!
//! The records of aborted transactions are removed. A transaction's marker is removed once none of
//! its records is left, and `delete.retention.ms` has passed, like a tombstone.
//!
//! Offsets, leader epochs and the last sequence number of each producer do not change. A truncation
//! or a failed write ends the cleaning, and the next one starts again; a deletion of the log's
//! beginning waits until the cleaning ends. A log in which records are missing, although no
//! cleaning has removed any, is damaged. Only its segments after the damage are cleaned, and they
//! keep their tombstones and markers, which may apply to earlier records.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::STEP_BYTES;
use super::io_queue::CHUNK_BYTES_MAX;
use super::open_transactions::AbortedTxn;
use super::partition_log::{PartitionLog, facts_of};
use super::seal::{SEAL_BYTES_EACH, seal, stored_batches};
use super::segment::{Segment, SegmentFacts};
use crate::io::{Chunk, IoOp};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, ProducerId};
use tabmq_protocol::batch::{BatchError, BatchHeader};
use tabmq_protocol::checksum::crc32c;
use tabmq_protocol::compacted::{Compacted, Tombstones, compact_batch, compact_marker};
use tabmq_protocol::compression::Meter;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::decode_records;

/// The bytes that one slice reads.
const SLICE_BYTES: usize = 256 * 1024;
/// The most bytes that one slice reads on a full storage.
const RECLAIM_SLICE_BYTES_MAX: u64 = 4 << 20;
/// The memory that a key takes in addition to its own bytes.
const KEY_OVERHEAD: usize = 64;

/// The configs of compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CompactionRules {
    /// `min.compaction.lag.ms`.
    pub min_lag: Duration,
    /// `max.compaction.lag.ms`.
    pub max_lag: Option<Duration>,
    /// `delete.retention.ms`.
    pub delete_retention: Duration,
}

/// A cleaning that makes room on a full storage. It ignores `min.compaction.lag.ms`, and applies
/// the committed tombstones of the active segment too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reclaiming {
    /// Only applies tombstones, and only where that frees a quarter of a slice. The log stays
    /// dirty.
    Quick,
    /// Removes all that an ordinary cleaning does.
    Thorough,
}

/// How dirty a log is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Dirt {
    /// The dirty share of the bytes that can be cleaned, in thousandths.
    pub permille: u32,
    /// True if a record has waited longer than `max.compaction.lag.ms`.
    pub overdue: bool,
}

/// The progress of a cleaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CleaningProgress {
    /// How much of the work is done, in thousandths: 0 to 999.
    pub permille: u32,
    /// It cleans up to here (exclusive).
    pub to: Offset,
}

/// The result of a cleaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cleaned {
    /// The log's start.
    pub from: Offset,
    /// Clean up to here.
    pub to: Offset,
    /// Bytes before.
    pub bytes_before: u64,
    /// Bytes now.
    pub bytes_after: u64,
    /// The number of removed records.
    pub records_removed: u64,
}

/// A cleaning in progress.
#[derive(Debug, Clone)]
pub(super) struct Cleaning {
    /// The end (exclusive) of the part that is cleaned: the first pass noted the keys up to here.
    to: Offset,
    /// The end (exclusive) of the first pass. Beyond `to` it notes only tombstones.
    noted_to: Offset,
    reclaiming: Option<Reclaiming>,
    slice_bytes: usize,
    rules: CompactionRules,
    now: Instant,
    budget: usize,
    /// The latest offset of each key, within the budget.
    keys: BTreeMap<Bytes, Offset>,
    /// The memory that the keys take, in bytes.
    held: usize,
    /// The aborted transactions: the first offset of each, by producer and marker.
    aborted: SortedMap<(ProducerId, Offset), Offset>,
    /// Producers of which the second pass has kept a record of the current transaction.
    kept_of: SortedSet<ProducerId>,
    /// The batches of the next slice that the second pass has compacted already, by base offset.
    compacted: SortedMap<Offset, Compacted>,
    /// The start of the next slice.
    at: Offset,
    noting: bool,
    /// The segment that is being cleaned, in its new form.
    segment: Option<Segment>,
    /// Segments from which no record was removed so far, as first and next offset.
    dense: Vec<(Offset, Offset)>,
    /// Segments that were complete when the cleaning began: a gap in one of them is damage.
    whole: Vec<(Offset, Offset)>,
    /// Where the first pass began.
    dirty_from: Offset,
    /// Where the second one begins.
    from: Offset,
    /// And markers.
    keeps_tombstones: bool,
    bytes_before: u64,
    bytes_after: u64,
    records_removed: u64,
}

/// A slice that is being written.
#[derive(Debug, Clone)]
pub(super) struct Rewritten {
    /// The segment as its stored row describes it.
    segment: Segment,
    /// The segment that was merged into it.
    merged: Option<Offset>,
}

/// Lets the cleaning that is under way keep all tombstones and markers.
pub fn keep_tombstones(log: &mut PartitionLog) {
    if let Some(cleaning) = &mut log.cleaning {
        cleaning.keeps_tombstones = true;
    }
}

impl PartitionLog {
    /// How dirty the log is; `None` if there is nothing to clean.
    pub fn dirt(&self, now: Instant, high_watermark: Offset) -> Option<Dirt> {
        let rules = self.config.compaction?;
        let first_dirty = self.first_dirty();
        let end = self.cleanable_end(now, high_watermark, rules.min_lag);
        let mut clean = 0;
        let mut dirty = 0;
        let mut oldest = None;
        for (segment, next) in self.segments.iter().zip(self.segments.iter().skip(1)) {
            if segment.base >= end {
                break;
            }
            if next.base <= first_dirty {
                clean += segment.facts.size_bytes;
            } else {
                dirty += segment.facts.size_bytes;
                let first = segment.facts.first_timestamp.filter(|first| *first > 0);
                oldest = oldest.into_iter().chain(first).min();
            }
        }
        let waited = |first: i64| now.as_timestamp().saturating_sub(first);
        let overdue = match (rules.max_lag, oldest) {
            (Some(max), Some(first)) => {
                waited(first) > i64::try_from(max.as_millis()).unwrap_or(i64::MAX)
            }
            _ => false,
        };
        (dirty > 0).then(|| Dirt {
            permille: (dirty * 1000 / (clean + dirty)) as u32,
            overdue,
        })
    }

    /// True during a cleaning, and while the last slice of an ended one is being written.
    pub fn is_cleaning(&self) -> bool {
        self.cleaning.is_some() || self.rewritten.is_some()
    }

    /// The progress of the current cleaning.
    pub fn cleaning_progress(&self) -> Option<CleaningProgress> {
        self.cleaning.as_ref().map(Cleaning::progress)
    }

    /// The result of a cleaning that has ended since the last call.
    pub fn take_cleaned(&mut self) -> Option<Cleaned> {
        self.cleaned.take()
    }

    /// Starts a cleaning that holds at most `budget` bytes of keys. Submit the operations of
    /// `take_io` afterwards.
    pub fn begin_cleaning(&mut self, now: Instant, high_watermark: Offset, budget: usize) {
        self.begin_passes(now, high_watermark, budget, None);
    }

    /// As `begin_cleaning`, on a full storage.
    pub fn begin_reclaiming(
        &mut self,
        now: Instant,
        high_watermark: Offset,
        budget: usize,
        how: Reclaiming,
    ) {
        self.begin_passes(now, high_watermark, budget, Some(how));
    }

    /// Closes the active segment if it has more than `bytes`, so that it can be cleaned.
    pub fn roll_above(&mut self, now: Instant, bytes: u64) {
        if self.is_settled() && !self.deleted && self.active().facts.size_bytes > bytes {
            self.roll(now);
        }
    }

    pub(super) fn is_reclaiming(&self) -> bool {
        self.cleaning
            .as_ref()
            .is_some_and(|cleaning| cleaning.reclaiming.is_some())
    }

    fn begin_passes(
        &mut self,
        now: Instant,
        high_watermark: Offset,
        budget: usize,
        reclaiming: Option<Reclaiming>,
    ) {
        let Some(rules) = self
            .config
            .compaction
            .filter(|_| !self.is_cleaning() && self.is_settled())
        else {
            return;
        };
        let to = self.cleanable_end(
            now,
            high_watermark,
            reclaiming.map_or(rules.min_lag, |_| Duration::ZERO),
        );
        let (noted_to, slice_bytes) = match reclaiming {
            None => (to, SLICE_BYTES),
            // A data folder frees a segment's file only when all its chunks are replaced.
            Some(_) => (
                self.last_stable_offset(high_watermark)
                    .min(self.durable_end),
                (self.config.segment_bytes / 4 * 5).min(RECLAIM_SLICE_BYTES_MAX) as usize,
            ),
        };
        let from = self.cleanable_start();
        let at = self.first_dirty();
        if at >= noted_to || to <= from {
            return;
        }
        // From here on the chunks in storage differ from those in memory, and may have fewer
        // offsets.
        self.tail.evict_below(to);
        let ends: Vec<Offset> = self.segments.iter().skip(1).map(|next| next.base).collect();
        let mut dense = Vec::new();
        for (segment, end) in self
            .segments
            .iter_mut()
            .zip(ends)
            .filter(|(segment, _)| (from..to).contains(&segment.base))
        {
            if !std::mem::replace(&mut segment.sparse, true) {
                dense.push((segment.base, end));
            }
        }
        let by_marker =
            |aborted: AbortedTxn| ((aborted.producer_id, aborted.marker), aborted.first);
        let aborted = self
            .aborted_between(from, noted_to)
            .into_iter()
            .map(by_marker)
            .collect();
        self.cleaned = None;
        self.cleaning = Some(Cleaning {
            aborted,
            kept_of: SortedSet::new(),
            compacted: SortedMap::new(),
            to,
            noted_to,
            reclaiming,
            slice_bytes,
            rules,
            now,
            budget,
            keys: BTreeMap::new(),
            held: 0,
            at,
            noting: true,
            segment: None,
            whole: dense.clone(),
            dense,
            dirty_from: at,
            from,
            keeps_tombstones: from > self.first_base(),
            bytes_before: 0,
            bytes_after: 0,
            records_removed: 0,
        });
        self.queue.read_to_clean(at, slice_bytes);
    }

    /// Stops the current cleaning. The slices that are already written stay.
    pub fn abort_cleaning(&mut self) {
        if let Some(cleaning) = self.cleaning.take() {
            if !self.queue.forget_cleaning() {
                self.rewritten = None;
            }
            self.nothing_is_missing_in(&cleaning.dense);
        }
    }

    /// Segments that a cleaning leaves as they were.
    fn nothing_is_missing_in(&mut self, dense: &[(Offset, Offset)]) {
        for segment in &mut self.segments {
            segment.sparse &= dense.iter().all(|(base, _)| *base != segment.base);
        }
    }

    /// Handles a slice that was read.
    pub(super) fn continue_cleaning(&mut self, chunks: &[Chunk]) {
        let Some(mut cleaning) = self.cleaning.take() else {
            return;
        };
        let step = match cleaning.noting {
            true => cleaning.note(chunks, |base| self.is_sealed(base)),
            false => self.clean(&mut cleaning, chunks),
        };
        match step {
            // An unreadable or missing batch ends the cleaning, because cleaning a damaged log
            // could remove the wrong records.
            Err(_) => {
                self.damage.uncleanable = Some(cleaning.at);
                return self.nothing_is_missing_in(&cleaning.dense);
            }
            Ok(Step::Read) => self.queue.read_to_clean(cleaning.at, cleaning.slice_bytes),
            Ok(Step::Write(op)) => self.queue.rewrite(op),
            Ok(Step::End) => {
                self.nothing_is_missing_in(&cleaning.dense);
                self.cleaned = Some(Cleaned {
                    from: cleaning.from,
                    to: cleaning.to,
                    bytes_before: cleaning.bytes_before,
                    bytes_after: cleaning.bytes_after,
                    records_removed: cleaning.records_removed,
                });
                return;
            }
        }
        self.cleaning = Some(cleaning);
    }

    /// Handles a slice that was written. Its cleaning may have been stopped in the meantime.
    pub(super) fn slice_rewritten(&mut self) {
        if let Some(Rewritten { segment, merged }) = self.rewritten.take() {
            // The log may have been truncated below this slice in the meantime.
            let is_closed = |base| {
                self.segments
                    .iter()
                    .rev()
                    .skip(1)
                    .any(|known| known.base == base)
            };
            if is_closed(segment.base) && merged.is_none_or(is_closed) {
                self.segments.retain(|known| Some(known.base) != merged);
                let at = self
                    .segments
                    .iter()
                    .position(|known| known.base == segment.base);
                if let Some((at, next)) =
                    at.and_then(|at| Some((at, self.segments.get(at + 1)?.base)))
                {
                    self.queue
                        .renew_row(&self.closed_row(&segment, next), merged);
                    self.segments[at] = segment;
                }
            }
        }
        if let Some(cleaning) = &self.cleaning {
            self.queue.read_to_clean(cleaning.at, cleaning.slice_bytes);
        }
    }

    /// The base of the first segment after all known damage, or else that of the active one.
    fn cleanable_start(&self) -> Offset {
        // Another replica may yet show that a withheld transaction was committed.
        let damage = self
            .damage
            .withheld
            .last()
            .map(|txn| txn.marker)
            .max(self.damage.uncleanable);
        self.segments
            .iter()
            .find(|segment| Some(segment.base) > damage)
            .unwrap_or(self.active())
            .base
    }

    /// The first dirty offset.
    pub fn first_dirty(&self) -> Offset {
        let start = self.cleanable_start();
        let mut at = start;
        for (index, segment) in self
            .segments
            .iter()
            .enumerate()
            .filter(|(_, segment)| segment.base >= start)
        {
            let Some(to) = segment.cleaned_to else { break };
            at = to;
            if self
                .segments
                .get(index + 1)
                .is_none_or(|next| next.base > to)
            {
                break;
            }
        }
        at
    }

    fn cleanable_end(&self, now: Instant, high_watermark: Offset, min_lag: Duration) -> Offset {
        // A truncation writes the last chunk in memory again, so it must be the same as in storage.
        let stable = self.last_stable_offset(high_watermark);
        let limit = stable
            .min(self.durable_end)
            .min(self.tail.last().map_or(self.log_end, |c| c.base));
        let young = now
            .as_timestamp()
            .saturating_sub(i64::try_from(min_lag.as_millis()).unwrap_or(i64::MAX));
        let mut end = self.first_base();
        for (segment, next) in self.segments.iter().zip(self.segments.iter().skip(1)) {
            let too_young =
                min_lag > Duration::ZERO && segment.facts.max_timestamp.is_some_and(|t| t > young);
            if next.base > limit || too_young {
                break;
            }
            end = next.base;
        }
        end
    }

    /// Does the second pass over one slice.
    fn clean(&mut self, cleaning: &mut Cleaning, chunks: &[Chunk]) -> Result<Step, BatchError> {
        let Some(found) = self
            .segments
            .iter()
            .rposition(|segment| segment.base <= cleaning.at)
        else {
            return Ok(Step::End);
        };
        let (Some(known), Some(next)) = (self.segments.get(found), self.segments.get(found + 1))
        else {
            return Ok(Step::End);
        };
        if known.base >= cleaning.to {
            return Ok(Step::End);
        }
        let end = next.base;
        let mine: Vec<&Chunk> = chunks
            .iter()
            .filter(|chunk| chunk.base >= cleaning.at && chunk.base < end)
            .collect();
        if !self.compact_slice(cleaning, &mine, known.sealed)? {
            return Ok(Step::Read);
        }
        if cleaning.is_quick() && !cleaning.frees_much(&mine, known.sealed) {
            cleaning.compacted.clear();
        }
        // The read may have ended within the segment.
        let beyond = chunks.iter().any(|chunk| chunk.base >= end);
        let slice_end = last_offset_of(&mine).filter(|_| !beyond).unwrap_or(end);
        let whole = slice_end >= end;
        let mut segment = cleaning
            .segment
            .take()
            .filter(|segment| segment.base == known.base);
        let segment = segment.get_or_insert_with(|| Segment {
            facts: Default::default(),
            time_index: Vec::new(),
            sparse: !cleaning.dense.iter().any(|(base, _)| *base == known.base),
            ..known.clone()
        });
        let index_bytes = Segment::index_bytes(self.config.segment_bytes);
        let mut kept: Vec<(Offset, Bytes)> = Vec::new();
        let mut changed = false;
        let sizes_before = (cleaning.bytes_before, cleaning.bytes_after);
        let mut at = cleaning.at;
        for chunk in &mine {
            for entry in stored_batches(chunk, known.sealed) {
                let (header, range) = entry?;
                cleaning.check_gap(at, header.base_offset)?;
                at = header.next_offset();
                let bytes = chunk.bytes.slice(range);
                cleaning.bytes_before += bytes.len() as u64;
                let bytes = match cleaning
                    .compacted
                    .remove(&header.base_offset)
                    .unwrap_or(Compacted::Unchanged)
                {
                    Compacted::Unchanged => bytes,
                    Compacted::Gone => {
                        if let Some(at) = segment
                            .aborted
                            .iter()
                            .position(|aborted| aborted.marker == header.base_offset)
                        {
                            segment.aborted.remove(at);
                            self.aborts_forgotten += 1;
                        }
                        cleaning.records_removed += u64::from(header.record_count.unsigned_abs());
                        changed = true;
                        continue;
                    }
                    Compacted::Rewritten(new) => {
                        let left = BatchHeader::parse(&new)?.record_count;
                        cleaning.records_removed +=
                            u64::from((header.record_count - left).unsigned_abs());
                        changed = true;
                        new
                    }
                };
                cleaning.bytes_after += bytes.len() as u64;
                let header = BatchHeader::parse(&bytes)?;
                segment.note(&facts_of(&header, header.base_offset, &bytes), index_bytes);
                kept.push((header.base_offset, bytes));
            }
        }
        cleaning.check_gap(at, slice_end)?;
        let from = cleaning.at;
        cleaning.at = slice_end;
        segment.sparse |= changed;
        let packed = pack(kept);
        changed |= cleaning.reclaiming.is_none() && packed.len() * 2 <= mine.len();
        let chunks = if changed { packed } else { Vec::new() };
        let to = if changed { slice_end } else { from };
        if !whole {
            cleaning.segment = Some(segment.clone());
            if !changed {
                return Ok(Step::Read);
            }
            // The other sums in the row change when the whole segment is cleaned.
            let (before, after) = sizes_before;
            let gone =
                (cleaning.bytes_before - before).saturating_sub(cleaning.bytes_after - after);
            let size_bytes = known.facts.size_bytes.saturating_sub(gone);
            let facts = SegmentFacts {
                size_bytes,
                ..known.facts
            };
            let smaller = Segment {
                facts,
                sparse: segment.sparse,
                aborted: segment.aborted.clone(),
                ..known.clone()
            };
            cleaning
                .dense
                .retain(|(base, _)| !smaller.sparse || *base != smaller.base);
            let rows = vec![self.closed_row(&smaller, end)];
            let segment = Segment {
                sparse: true,
                ..smaller
            };
            self.rewritten = Some(Rewritten {
                segment,
                merged: None,
            });
            return Ok(Step::Write(IoOp::Rewrite {
                log: self.id,
                from,
                to,
                chunks,
                rows,
                gone: Vec::new(),
            }));
        }
        let cleaned_to = if cleaning.is_quick() {
            known.cleaned_to
        } else {
            Some(cleaning.to.min(end))
        };
        if cleaning.reclaiming.is_some() && !changed && from == known.base {
            // A row for each segment of a long log would use up the reserve.
            self.segments[found].cleaned_to = cleaned_to;
            return Ok(Step::Read);
        }
        let mut finished = Segment {
            cleaned_to,
            ..segment.clone()
        };
        let mut gone = Vec::new();
        if let Some(before) = found.checked_sub(1).and_then(|at| self.segments.get(at))
            && !cleaning.is_quick()
            && before.base >= cleaning.from
            && let Some(merged) = before.merged_with(&finished, self.config.segment_bytes, end)
        {
            gone.push(finished.base);
            finished = merged;
        }
        cleaning
            .dense
            .retain(|(base, _)| *base != known.base && *base != finished.base);
        let rows = vec![self.closed_row(&finished, end)];
        self.rewritten = Some(Rewritten {
            segment: finished,
            merged: gone.first().copied(),
        });
        Ok(Step::Write(IoOp::Rewrite {
            log: self.id,
            from,
            to,
            chunks,
            rows,
            gone,
        }))
    }

    /// Compacts the batches of a slice. False if they are too much work for one step: the slice is
    /// then read again.
    fn compact_slice(
        &self,
        cleaning: &mut Cleaning,
        chunks: &[&Chunk],
        sealed: bool,
    ) -> Result<bool, BatchError> {
        let meter = Meter::start();
        for chunk in chunks {
            for entry in stored_batches(chunk, sealed) {
                let (header, range) = entry?;
                if cleaning.compacted.contains_key(&header.base_offset) {
                    continue;
                }
                if meter.work() >= STEP_BYTES {
                    return Ok(false);
                }
                let producer = header
                    .producer_id
                    .and_then(|id| self.producers.producer(id));
                let is_last =
                    producer.is_some_and(|producer| producer.is_last(header.last_offset()));
                let compacted = cleaning.compact(&header, &chunk.bytes.slice(range), is_last)?;
                cleaning.compacted.insert(header.base_offset, compacted);
            }
        }
        Ok(true)
    }
}

/// What a cleaning does next.
enum Step {
    Read,
    Write(IoOp),
    End,
}

impl Cleaning {
    fn is_quick(&self) -> bool {
        self.reclaiming == Some(Reclaiming::Quick)
    }

    /// True if the compacted batches of a slice are smaller by a quarter.
    fn frees_much(&self, chunks: &[&Chunk], sealed: bool) -> bool {
        let mut before = 0;
        let mut after = 0;
        for (header, range) in chunks
            .iter()
            .flat_map(|chunk| stored_batches(chunk, sealed).map_while(Result::ok))
        {
            before += range.len();
            after += match self.compacted.get(&header.base_offset) {
                Some(Compacted::Gone) => 0,
                Some(Compacted::Rewritten(new)) => new.len(),
                _ => range.len(),
            };
        }
        after <= before / 4 * 3
    }

    /// Progress, measured in the offsets that both passes read.
    fn progress(&self) -> CleaningProgress {
        let between = |from: Offset, to: Offset| to.0.saturating_sub(from.0).max(0);
        let (noted, cleaned) = match self.noting {
            true => (between(self.dirty_from, self.at.min(self.to)), 0),
            false => (
                between(self.dirty_from, self.to),
                between(self.from, self.at),
            ),
        };
        let all = between(self.dirty_from, self.to) + between(self.from, self.to);
        let permille = (noted + cleaned).saturating_mul(1000) / all.max(1);
        CleaningProgress {
            permille: permille.clamp(0, 999) as u32,
            to: self.to,
        }
    }

    /// Does the first pass over one slice.
    fn note(
        &mut self,
        chunks: &[Chunk],
        is_sealed: impl Fn(Offset) -> bool,
    ) -> Result<Step, BatchError> {
        let before = self.at;
        let meter = Meter::start();
        'slice: for chunk in chunks {
            for entry in stored_batches(chunk, is_sealed(chunk.base)) {
                let (header, range) = entry?;
                if header.next_offset() <= self.at {
                    continue;
                }
                self.check_gap(self.at, header.base_offset)?;
                if header.base_offset >= self.noted_to {
                    self.at = self.noted_to;
                    break 'slice;
                }
                if header.is_control() || self.is_aborted(&header) {
                    self.at = header.next_offset();
                    continue;
                }
                // The buffer takes at least one batch, so that every cleaning makes progress.
                if self.held > self.budget {
                    (self.to, self.noted_to) =
                        (self.to.min(header.base_offset), header.base_offset);
                    break 'slice;
                }
                if meter.work() >= STEP_BYTES {
                    break 'slice;
                }
                for record in decode_records(&chunk.bytes.slice(range))? {
                    let Some(key) = record.key else { continue };
                    if record.value.is_some() && (self.is_quick() || record.offset >= self.to) {
                        continue;
                    }
                    if !self.keys.contains_key(&key) {
                        self.held += key.len() + KEY_OVERHEAD;
                    }
                    // Copied, because a reference would keep the whole slice in memory.
                    self.keys
                        .insert(Bytes::copy_from_slice(&key), record.offset);
                }
                self.at = header.next_offset();
            }
        }
        // No more chunks: the rest of the range is a gap.
        if self.at == before {
            self.check_gap(self.at, self.to)?;
        }
        if self.at >= self.noted_to || self.at == before {
            self.noting = false;
            self.at = self.from;
        }
        Ok(Step::Read)
    }

    /// True if the gap from `at` to `next` is damage: it is in a segment that was complete.
    fn check_gap(&self, at: Offset, next: Offset) -> Result<(), BatchError> {
        let touched = |(base, end): &(Offset, Offset)| at < next && *base < next && at < *end;
        match self.whole.iter().any(touched) {
            true => Err(BatchError::Inconsistent("batches are missing")),
            false => Ok(()),
        }
    }

    /// True if the batch belongs to an aborted transaction.
    fn is_aborted(&self, header: &BatchHeader) -> bool {
        let Some(id) = header.producer_id.filter(|_| header.is_transactional()) else {
            return false;
        };
        let next = self.aborted.range((id, header.base_offset)..).next();
        next.is_some_and(|((of, _), first)| *of == id && *first <= header.base_offset)
    }

    fn compact(
        &mut self,
        header: &BatchHeader,
        bytes: &Bytes,
        is_last: bool,
    ) -> Result<Compacted, BatchError> {
        let tombstones = Tombstones {
            now: self.now.as_timestamp(),
            retention_ms: i64::try_from(self.rules.delete_retention.as_millis())
                .unwrap_or(i64::MAX),
            // A quick cleaning may leave the record that a tombstone deletes.
            below: if self.is_quick() || self.keeps_tombstones {
                Offset::ZERO
            } else {
                self.to
            },
        };
        let producer = header.producer_id.filter(|_| header.is_transactional());
        if let Some(id) = producer
            && TxnMarker::read(header, bytes).is_some()
        {
            let has_records = self.kept_of.remove(&id) || is_last || self.keeps_tombstones;
            return compact_marker(bytes, tombstones, has_records);
        }
        let aborted = self.is_aborted(header);
        let compacted = compact_batch(bytes, tombstones, is_last, |record| {
            let latest = record.key.as_ref().map(|key| self.keys.get(key));
            match latest {
                _ if aborted => false,
                _ if record.offset >= self.to => true,
                // A record without a key is removed, as in Kafka.
                None => false,
                Some(latest) => latest.is_none_or(|latest| record.offset >= *latest),
            }
        })?;
        if let Some(id) = producer.filter(|_| !aborted && compacted != Compacted::Gone) {
            self.kept_of.insert(id);
        }
        Ok(match compacted {
            Compacted::Rewritten(new) if self.is_quick() => {
                Compacted::Rewritten(without_horizon(&new))
            }
            other => other,
        })
    }
}

/// The time for which a tombstone is kept must not begin before its record is gone.
fn without_horizon(batch: &[u8]) -> Bytes {
    const CHECKSUM_AT: usize = 17;
    const ATTRIBUTES_AT: usize = 21;
    const DELETE_HORIZON: u8 = 0x40;
    let mut batch = batch.to_vec();
    batch[ATTRIBUTES_AT + 1] &= !DELETE_HORIZON;
    let checksum = crc32c(&batch[ATTRIBUTES_AT..]);
    batch[CHECKSUM_AT..ATTRIBUTES_AT].copy_from_slice(&checksum.to_be_bytes());
    batch.into()
}

fn last_offset_of(chunks: &[&Chunk]) -> Option<Offset> {
    let last = chunks.last()?;
    stored_batches(last, false)
        .map_while(Result::ok)
        .last()
        .map(|(header, _)| header.next_offset())
}

/// Puts batches into as few chunks as possible.
fn pack(batches: Vec<(Offset, Bytes)>) -> Vec<Chunk> {
    let mut runs: Vec<(Offset, usize, Vec<Bytes>)> = Vec::new();
    for (base, bytes) in batches {
        match runs.last_mut() {
            Some((_, size, run)) if *size + bytes.len() + SEAL_BYTES_EACH <= CHUNK_BYTES_MAX => {
                *size += bytes.len() + SEAL_BYTES_EACH;
                run.push(bytes);
            }
            _ => runs.push((base, bytes.len() + SEAL_BYTES_EACH, vec![bytes])),
        }
    }
    runs.into_iter()
        .map(|(base, _, run)| seal(base, run.iter()))
        .collect()
}
