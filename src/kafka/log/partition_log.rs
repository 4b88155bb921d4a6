//! The log of one partition: its segments, its tail in memory, its leader epochs and its producers.
//! It does no I/O itself.
//!
//! How to use it:
//!
//! - After each call that changes the log, and after `io_done`, submit the operations of `take_io`
//!   in order. Call `io_done` once for each, in the same order.
//! - Memory is ahead of storage: `log_end_offset` includes every appended record,
//!   `durable_end_offset` only those in storage.
//! - A read of records that are not in memory returns an operation. Submit it, and pass its chunks
//!   to `supply`, not to `io_done`.
//! - After a failed write the log drops what is not durable and truncates the storage to the same
//!   end. Until that succeeds it refuses appends (`storage_failed`). If the truncation fails as
//!   well, call `retry_storage` after a while.

use std::ops::Range;

use bytes::{Bytes, BytesMut};

use super::batch_facts::{Batch, BatchFacts, ProducerFacts, TxnRole};
use super::cleaner::{Cleaned, Cleaning, Rewritten};
use super::config::LogConfig;
use super::damage::Damage;
use super::epoch_cache::EpochCache;
use super::error::AppendError;
use super::io_queue::{IoQueue, Outstanding};
use super::producer_state::ProducerState;
use super::segment::{Checkpoint, Segment, SegmentFacts, Trailer};
use super::tail::Tail;
use super::truncation::Scan;
use crate::io::{IoError, IoOp, IoResult, SegmentRow};
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::Instant;
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_protocol::batch::{self, BatchError, BatchHeader};
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::CheckedRecords;

/// The result of an append.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AppendInfo {
    /// The offset of the first record. For a duplicate, it is that of the original batch.
    pub first_offset: Offset,
    /// The offset of the last record. For a duplicate, it is that of the original batch.
    pub last_offset: Offset,
    /// The time written into the batches, ms; `None` if they keep their own timestamps
    /// (`CreateTime`).
    pub log_append_time: Option<i64>,
    /// The largest timestamp, ms; `None` if the batches have no timestamps.
    pub max_timestamp: Option<i64>,
    /// True if the batch is a duplicate of one of its producer's last five, and was not appended.
    /// The response is that of the original batch, and must wait until that one is durable.
    pub duplicate: bool,
    /// The base offset of the segment that was opened for the append. If a follower opened several,
    /// it is that of the last one.
    pub rolled: Option<Offset>,
}

/// The batches for an append by a leader.
#[derive(Debug, Clone, Copy)]
pub enum NewRecords<'a> {
    /// Batches that are not checked yet.
    Unchecked(&'a Bytes),
    /// A batch whose records were checked: the log does not read its bytes again.
    Checked(&'a CheckedRecords),
}

impl<'a> From<&'a Bytes> for NewRecords<'a> {
    fn from(records: &'a Bytes) -> Self {
        NewRecords::Unchecked(records)
    }
}

impl<'a> From<&'a CheckedRecords> for NewRecords<'a> {
    fn from(records: &'a CheckedRecords) -> Self {
        NewRecords::Checked(records)
    }
}

impl NewRecords<'_> {
    /// The batches.
    pub fn bytes(&self) -> &Bytes {
        match self {
            NewRecords::Unchecked(records) => records,
            NewRecords::Checked(records) => records.batch(),
        }
    }

    /// The batches, checked, with their byte ranges.
    fn batches(&self) -> Result<Vec<(BatchHeader, Range<usize>)>, BatchError> {
        let records = match self {
            NewRecords::Unchecked(records) => records,
            NewRecords::Checked(records) => {
                return Ok(vec![(records.header.clone(), 0..records.batch().len())]);
            }
        };
        let checked = |found: Result<(BatchHeader, Range<usize>), BatchError>| {
            let (_, range) = found?;
            let batch = records.get(range.clone()).unwrap_or_default();
            Ok((batch::validate_batch(batch)?, range))
        };
        batch::batches(records).map(checked).collect()
    }
}

/// The result of a read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadOutcome {
    /// Whole batches; empty when there is nothing to read below the limit.
    Batches(Bytes),
    /// The records are not in memory: submit this operation, and pass its chunks to `supply`.
    NeedsIo(IoOp),
    /// The offset is below the log start or above the log end (`OFFSET_OUT_OF_RANGE`).
    OutOfRange,
}

/// What the result of an operation changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IoOutcome {
    /// The operation succeeded.
    Done {
        /// The durable end offset, which may be the same as before.
        durable_end_offset: Offset,
    },
    /// The operation failed. The log dropped what is not durable; none of it was or will be
    /// acknowledged.
    Failed {
        /// The storage's error.
        error: IoError,
        /// The log end offset now, equal to the durable end.
        log_end_offset: Offset,
    },
}

/// The log of one partition, like Kafka's `UnifiedLog`. It changes in memory at once, and queues
/// the storage operations that make the changes durable.
#[derive(Debug, Clone)]
pub struct PartitionLog {
    pub(super) id: LogId,
    pub(super) config: LogConfig,
    pub(super) log_start: Offset,
    pub(super) log_end: Offset,
    pub(super) durable_start: Offset,
    pub(super) durable_end: Offset,
    /// The segments in ascending order. There is always at least one, and the last is active.
    pub(super) segments: Vec<Segment>,
    /// True if the active segment's row is in storage or submitted.
    pub(super) row_written: bool,
    /// The checkpoint in the active segment's row.
    pub(super) checkpoint: Option<Checkpoint>,
    /// The number of appended bytes between two checkpoints.
    pub(super) checkpoint_bytes: Option<u64>,
    pub(super) epochs: EpochCache,
    pub(super) producers: ProducerState,
    pub(super) tail: Tail,
    pub(super) queue: IoQueue,
    pub(super) damage: Damage,
    /// A truncation that waits for bytes from storage.
    pub(super) scan: Option<Scan>,
    /// True after a failed write, until the truncation that follows has succeeded.
    pub(super) failed: bool,
    /// True if a failed write made the log drop a pending deletion of its oldest records.
    pub(super) must_repeat_deletion: bool,
    /// True if the log was emptied and storage was not told yet.
    pub(super) emptied: bool,
    pub(super) deleted: bool,
    pub(super) truncations: u64,
    /// How many aborted transactions the cleaner has removed from the index.
    pub(super) aborts_forgotten: u64,
    pub(super) cleaning: Option<Cleaning>,
    /// The changes to apply once storage has written the cleaner's current slice.
    pub(super) rewritten: Option<Rewritten>,
    pub(super) cleaned: Option<Cleaned>,
}

impl PartitionLog {
    /// The log's id.
    pub fn id(&self) -> LogId {
        self.id
    }

    /// The log start offset: the first offset that can be read.
    pub fn log_start_offset(&self) -> Offset {
        self.log_start
    }

    /// The log start offset that is on the disk. A power cut can't bring back the records below it.
    pub fn durable_start_offset(&self) -> Offset {
        self.durable_start
    }

    /// The log end offset: the offset of the next record. Includes records that are only in memory.
    pub fn log_end_offset(&self) -> Offset {
        self.log_end
    }

    /// The durable end offset: every record below it is in storage.
    pub fn durable_end_offset(&self) -> Offset {
        self.durable_end
    }

    /// Size of all batches, in bytes.
    pub fn size_bytes(&self) -> u64 {
        self.segments
            .iter()
            .map(|segment| segment.facts.size_bytes)
            .sum()
    }

    /// The latest leader epoch of a record.
    pub fn latest_epoch(&self) -> Option<LeaderEpoch> {
        self.epochs.latest()
    }

    /// The leader epochs of the log.
    pub fn epochs(&self) -> &EpochCache {
        &self.epochs
    }

    /// The leader epoch of the record at `offset`; at the log end the latest.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs.epoch_at(offset)
    }

    /// The largest known epoch at or below `epoch` and its exclusive end offset (KIP-101, KIP-279);
    /// see `EpochCache::end_offset_for`.
    pub fn end_offset_for_epoch(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.epochs.end_offset_for(epoch, self.log_end)
    }

    /// Segments, ascending; the last is active.
    pub fn segments(&self) -> &[Segment] {
        &self.segments
    }

    /// The last batches of each idempotent producer.
    pub fn producers(&self) -> &ProducerState {
        &self.producers
    }

    /// True while the log refuses appends after a failed write.
    pub fn storage_failed(&self) -> bool {
        self.failed
    }

    /// True if no operation of this log is pending or outstanding.
    pub fn io_idle(&self) -> bool {
        self.queue.is_idle()
    }

    /// True if no operation on the log's end is pending or outstanding.
    pub fn end_is_idle(&self) -> bool {
        self.queue.end_is_idle()
    }

    /// True while appends are refused because a truncation waits for bytes from storage.
    pub fn is_truncating(&self) -> bool {
        self.scan.is_some()
    }

    /// How often the log was truncated, also after failed writes. If this changed during a read,
    /// `supply` still returns correct batches, but perhaps fewer than possible: read again.
    pub fn truncations(&self) -> u64 {
        self.truncations
    }

    /// A number that changes when the chunks that a reader has kept become invalid: after a
    /// truncation, or when the log no longer knows that their records were aborted.
    pub fn edition(&self) -> u64 {
        self.truncations + self.aborts_forgotten
    }

    /// The settings.
    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Changes the settings, from the next call on.
    pub fn set_config(&mut self, config: LogConfig) {
        self.config = config;
    }

    /// The memory that the log's end takes, in bytes.
    pub fn cached_bytes(&self) -> usize {
        self.tail.memory()
    }

    /// Removes the oldest durable batches from memory until `cached_bytes` is at most `bytes`.
    pub fn evict_to(&mut self, bytes: usize) {
        if self.is_settled() {
            self.tail.evict_to(self.durable_end, bytes);
        }
    }

    /// Appends batches of a producer or a coordinator, as leader in `epoch`. Checks them, gives
    /// them offsets, and recognizes duplicates. Appends all batches or none.
    pub fn append_as_leader<'a>(
        &mut self,
        records: impl Into<NewRecords<'a>>,
        epoch: LeaderEpoch,
        now: Instant,
    ) -> Result<AppendInfo, AppendError> {
        self.check_writable()?;
        let records: NewRecords = records.into();
        if let Some(latest) = self.epochs.latest().filter(|latest| *latest > epoch) {
            return Err(AppendError::EpochWentBack { latest, got: epoch });
        }
        let validated = records.batches().map_err(AppendError::CorruptBatch)?;
        let records = records.bytes();

        // Offsets, the epoch and the append time are written into a copy, so the log is unchanged
        // if a later check fails.
        let mut patched = BytesMut::from(records.as_ref());
        let log_append_time = self.config.log_append_time.then(|| now.as_timestamp());
        let mut next_offset = self.log_end;
        let mut assigned = Vec::new();
        for (header, range) in validated {
            let size = range.len();
            let max = self.config.max_message_bytes;
            if size > max {
                return Err(AppendError::RecordTooLarge { size, max });
            }

            // The ranges are within the appended bytes, and `patched` is as long as those.
            let Some(copy) = patched.get_mut(range.clone()) else {
                continue;
            };
            batch::set_base_offset(copy, next_offset);
            batch::set_leader_epoch(copy, epoch);
            if let Some(time) = log_append_time {
                batch::set_log_append_time(copy, time);
            }

            let max_timestamp = log_append_time.unwrap_or(header.max_timestamp);
            let facts = BatchFacts {
                epoch: Some(epoch),
                max_timestamp,
                ..facts_of(&header, next_offset, copy)
            };
            next_offset = facts.next;
            assigned.push((facts, range));
        }

        // A producer that has missed a response sends its batch again, and must get the original's
        // offsets (KIP-98).
        let duplicate = assigned
            .iter()
            .find_map(|(facts, _)| self.producers.duplicate_of(facts));
        if let Some(original) = duplicate.filter(|_| !mutated(Mutation::AcceptDuplicateSequence)) {
            return Ok(AppendInfo {
                first_offset: original.first_offset(),
                last_offset: original.last_offset,
                log_append_time: log_append_time.map(|_| original.timestamp),
                max_timestamp: Some(original.timestamp),
                duplicate: true,
                rolled: None,
            });
        }

        if !mutated(Mutation::AcceptDuplicateSequence) {
            self.producers
                .check(assigned.iter().map(|(facts, _)| facts))?;
        }
        if records.len() as u64 > self.config.segment_bytes {
            return Err(AppendError::RecordListTooLarge {
                size: records.len(),
                max: self.config.segment_bytes,
            });
        }

        let patched = patched.freeze();
        let batches = assigned.into_iter().map(|(facts, range)| Batch {
            facts,
            bytes: patched.slice(range),
        });
        self.append(batches.collect(), log_append_time, now)
    }

    /// Appends batches fetched from the leader, which have their offsets and epochs already and
    /// must continue the log. Appends all or none.
    pub fn append_as_follower(
        &mut self,
        records: &Bytes,
        now: Instant,
    ) -> Result<AppendInfo, AppendError> {
        self.check_writable()?;

        // The records are copied, so that the tail does not keep the whole fetch response in
        // memory.
        let copy = Bytes::copy_from_slice(records);
        let mut expected = self.log_end;
        let mut latest = self.epochs.latest();
        let mut fetched = Vec::new();
        for entry in batch::batches(&copy) {
            let (_, range) = entry.map_err(AppendError::CorruptBatch)?;
            let bytes = copy.slice(range);
            let header = batch::validate_stored(&bytes).map_err(AppendError::CorruptBatch)?;

            // Offsets are missing if the leader has compacted its log.
            if header.base_offset < expected {
                return Err(AppendError::OffsetsNotContiguous {
                    expected,
                    got: header.base_offset,
                });
            }
            let facts = facts_of(&header, header.base_offset, &bytes);
            if let (Some(latest), Some(got)) = (latest, facts.epoch)
                && got < latest
            {
                return Err(AppendError::EpochWentBack { latest, got });
            }

            expected = facts.next;
            latest = latest.max(facts.epoch);
            fetched.push(Batch { facts, bytes });
        }

        // The batches are appended one by one, because together they may be larger than a segment.
        let mut combined: Option<AppendInfo> = None;
        for batch in fetched {
            let info = self.append(vec![batch], None, now)?;
            combined = Some(match combined {
                None => info,
                Some(before) => AppendInfo {
                    first_offset: before.first_offset,
                    max_timestamp: before.max_timestamp.max(info.max_timestamp),
                    rolled: info.rolled.or(before.rolled),
                    ..info
                },
            });
        }
        combined.ok_or(AppendError::NoBatches)
    }

    /// The number of records that a power cut could remove after all submitted operations are done.
    pub fn unflushed_records(&self) -> u64 {
        self.queue.unflushed()
    }

    /// Queues a flush of the log to the disk.
    pub fn flush(&mut self) {
        // A log that is not settled will be truncated, which flushes it.
        if self.is_settled() && !self.deleted {
            let row = self.open_row();
            self.queue.put_rows(vec![row], self.log_end);
            self.queue.request_flush(self.log_start);
        }
    }

    /// The operations to submit now, in order.
    pub fn take_io(&mut self) -> Vec<IoOp> {
        debug_assert!(
            self.log_start <= self.durable_end,
            "only durable records are deleted"
        );
        debug_assert!(
            self.durable_end <= self.log_end,
            "storage is never ahead of memory"
        );
        self.queue.flush_messages = self.config.flush_messages;
        self.queue.claim = self.config.claim;
        self.queue.take()
    }

    /// Handles the result of the oldest outstanding operation.
    ///
    /// # Panics
    /// If no operation is outstanding, or the result is of another kind: the host has broken the
    /// order.
    pub fn io_done(&mut self, result: &IoResult) -> IoOutcome {
        let outstanding = self.queue.pop_outstanding();
        assert!(
            outstanding.is_some(),
            "{}: a result came, but no operation is outstanding",
            self.id
        );

        match (outstanding, result) {
            (Some(Outstanding::Void) | None, _) => {}
            // The slice belongs to a cleaning that an earlier failure ended.
            (Some(Outstanding::Rewrite), IoResult::Failed(_)) if self.cleaning.is_none() => {
                self.rewritten = None;
            }
            (Some(kind), IoResult::Failed(error)) => {
                self.write_failed(kind == Outstanding::Delete);
                return IoOutcome::Failed {
                    error: error.clone(),
                    log_end_offset: self.log_end,
                };
            }
            (Some(Outstanding::Scan), IoResult::Read(chunks)) => self.continue_scan(chunks),
            (Some(Outstanding::Clean), IoResult::Read(chunks)) => {
                self.continue_cleaning(&self.without_superseded(chunks))
            }
            (Some(Outstanding::Rewrite), IoResult::Done) => self.slice_rewritten(),
            (Some(Outstanding::Append { end, start }), IoResult::Done) => {
                debug_assert!(end <= self.log_end, "a truncation clamps queued appends");
                self.durable_start = start.unwrap_or(self.durable_start);
                self.durable_end = self.durable_end.max(end);
                self.evict();
            }
            (Some(Outstanding::Cut), IoResult::Done) => self.cut_done(),
            (Some(Outstanding::Delete), IoResult::Done) => self.failed &= !self.deleted,
            (Some(_), _) => panic!(
                "{}: storage gave the result of another kind of operation",
                self.id
            ),
        }

        IoOutcome::Done {
            durable_end_offset: self.durable_end,
        }
    }

    /// Reads whole batches, from the one that contains `from` up to offset `up_to` (exclusive) or
    /// `bytes_max` bytes. With `min_one` the first batch is returned even if it is larger, as in a
    /// Kafka fetch.
    pub fn read(
        &self,
        from: Offset,
        up_to: Offset,
        bytes_max: usize,
        min_one: bool,
    ) -> ReadOutcome {
        if from < self.log_start || from > self.log_end {
            return ReadOutcome::OutOfRange;
        }
        let up_to = up_to.min(self.log_end);
        if from >= up_to || (bytes_max == 0 && !min_one) {
            return ReadOutcome::Batches(Bytes::new());
        }

        match self.tail.read(from, up_to, bytes_max, min_one) {
            Some(bytes) => ReadOutcome::Batches(bytes),
            None => ReadOutcome::NeedsIo(IoOp::Read {
                log: self.id,
                from,
                bytes_max,
            }),
        }
    }

    fn check_writable(&self) -> Result<(), AppendError> {
        match () {
            () if self.deleted => Err(AppendError::Deleted),
            () if self.failed => Err(AppendError::StorageFailed),
            () if self.scan.is_some() => Err(AppendError::Truncating),
            () => Ok(()),
        }
    }

    /// Appends batches that were checked. Fails only if there are none.
    fn append(
        &mut self,
        batches: Vec<Batch>,
        log_append_time: Option<i64>,
        now: Instant,
    ) -> Result<AppendInfo, AppendError> {
        let (Some(first), Some(last)) = (batches.first(), batches.last()) else {
            return Err(AppendError::NoBatches);
        };
        debug_assert!(self.check_writable().is_ok(), "the log takes appends");
        let first_offset = first.facts.base;
        let last_offset = last.facts.last();
        let size: usize = batches.iter().map(|batch| batch.facts.size).sum();
        let max_timestamp = batches
            .iter()
            .map(|batch| batch.facts.max_timestamp)
            .max()
            .filter(|t| *t >= 0);

        let rolled = self
            .should_roll(size, max_timestamp, last_offset, now)
            .then(|| self.roll(now));

        let sparse = first_offset > self.log_end && !self.active().sparse;
        self.active_mut().sparse |= sparse;
        let mut begins_chunk = first_offset == self.log_end && self.take_checkpoint();
        if !self.row_written || sparse || begins_chunk {
            let row = self.open_row();
            self.queue.put_rows(vec![row], self.log_end);
            self.row_written = true;
        }

        batches
            .into_iter()
            .for_each(|batch| self.append_batch(batch, std::mem::take(&mut begins_chunk)));
        self.evict();

        Ok(AppendInfo {
            first_offset,
            last_offset,
            log_append_time,
            max_timestamp,
            duplicate: false,
            rolled,
        })
    }

    /// Adds one batch to the indexes, to the queue of writes and to the tail.
    fn append_batch(&mut self, batch: Batch, begins_chunk: bool) {
        let facts = batch.facts;
        debug_assert!(facts.base >= self.log_end, "offsets ascend");
        debug_assert!(
            facts.epoch.is_none() || facts.epoch >= self.epochs.latest(),
            "epochs never go back"
        );
        debug_assert_eq!(
            self.tail
                .last()
                .map_or(self.tail.start(), |chunk| chunk.next),
            self.log_end,
            "the tail ends where the log ends"
        );

        let index_bytes = Segment::index_bytes(self.config.segment_bytes);
        if let Some(epoch) = facts.epoch {
            self.epochs.assign(epoch, facts.base);
        }
        self.note_producer(&facts);

        let active = self.active_mut();
        let starts_segment = active.facts.size_bytes == 0;
        active.note(&facts, index_bytes);

        let new_chunk = self.queue.append(
            facts.base,
            facts.next,
            batch.bytes.clone(),
            starts_segment || begins_chunk,
        );
        // A coordinator never repeats a marker that was acknowledged. If a power cut removed one,
        // its transaction would stay open and block `read_committed` consumers.
        if matches!(
            facts.producer,
            Some(ProducerFacts {
                txn: TxnRole::Marker(_),
                ..
            })
        ) {
            self.queue.request_flush(self.log_start);
        }
        self.tail.push(batch, new_chunk, starts_segment);
        self.log_end = facts.next;
    }

    /// True if an append of `size` bytes, up to the offset `last`, needs a new segment (Kafka's
    /// `LogSegment.shouldRoll`).
    fn should_roll(
        &self,
        size: usize,
        max_timestamp: Option<i64>,
        last: Offset,
        now: Instant,
    ) -> bool {
        let active = self.active();
        let SegmentFacts {
            size_bytes,
            first_timestamp,
            ..
        } = active.facts;
        if self.damage.guessed_end == Some(self.log_end) && active.base < self.log_end {
            return true;
        }
        if size_bytes == 0 {
            return false;
        }

        let waited_ms = match first_timestamp {
            Some(first) => max_timestamp.unwrap_or(-1).saturating_sub(first),
            None => now.since(active.created).as_millis() as i64,
        };
        // Kafka's index files store an offset in 32 bits, relative to the segment's base.
        size_bytes + size as u64 > self.config.segment_bytes
            || waited_ms > i64::try_from(self.config.segment_ms.as_millis()).unwrap_or(i64::MAX)
            || last.0 - active.base.0 > i64::from(i32::MAX)
    }

    /// Closes the active segment, opens a new one at the log end, and queues the rows of both.
    pub(super) fn roll(&mut self, now: Instant) -> Offset {
        self.expire_producers(now);
        let base = self.log_end;
        self.checkpoint = None;
        self.segments
            .push(Segment::open(base, now, self.producers.encode()));

        let rows = self.end_rows();
        self.queue.put_rows(rows, self.log_end);
        self.row_written = true;
        base
    }

    /// The rows of the active segment and of the one before it.
    pub(super) fn end_rows(&self) -> Vec<SegmentRow> {
        let active = self.active();
        let mut rows = Vec::new();
        if let Some(closed) = self
            .segments
            .len()
            .checked_sub(2)
            .and_then(|at| self.segments.get(at))
        {
            rows.push(self.closed_row(closed, active.base));
        }
        rows.push(self.open_row());
        rows
    }

    /// The row of a closed segment that ends at `end`.
    pub(super) fn closed_row(&self, segment: &Segment, end: Offset) -> SegmentRow {
        segment.encode_with(
            true,
            self.log_start,
            &self.epochs.slice(segment.base, end),
            Some(Trailer::End(end)),
        )
    }

    /// Removes old batches from the tail when it is too large. During a truncation the tail only
    /// grows, because storage may still have the batches that were cut off.
    pub(super) fn evict(&mut self) {
        if self.is_settled() {
            self.tail.evict(self.durable_end, self.config.tail_bytes);
        }
    }

    /// The offset up to which storage agrees with the log: its end, or during a truncation the
    /// start of the tail.
    pub(super) fn stored_end(&self) -> Offset {
        if self.is_settled() {
            self.log_end
        } else {
            self.tail.start()
        }
    }

    /// True if no truncation is under way, and no failed write has left storage in doubt.
    pub(super) fn is_settled(&self) -> bool {
        !self.failed && self.scan.is_none() && !self.queue.holds_cut()
    }

    pub(super) fn active(&self) -> &Segment {
        let Some(active) = self.segments.last() else {
            unreachable!("a log has an active segment from recovery on")
        };
        active
    }

    pub(super) fn active_mut(&mut self) -> &mut Segment {
        let Some(active) = self.segments.last_mut() else {
            unreachable!("a log has an active segment from recovery on")
        };
        active
    }
}

/// The facts about a whole batch whose base offset will be `base`.
pub(super) fn facts_of(header: &BatchHeader, base: Offset, batch: &[u8]) -> BatchFacts {
    let producer = header.producer_id.map(|id| ProducerFacts {
        id,
        epoch: header.producer_epoch,
        first_sequence: (header.base_sequence >= 0 && !header.is_control())
            .then_some(header.base_sequence),
        txn: match TxnMarker::read(header, batch) {
            Some(marker) => TxnRole::Marker(marker),
            None if header.is_transactional() && !header.is_control() => TxnRole::Records,
            None => TxnRole::None,
        },
    });

    let epoch = header.partition_leader_epoch;
    BatchFacts {
        base,
        next: base.plus(i64::from(header.last_offset_delta) + 1),
        size: batch.len(),
        epoch: (epoch.0 >= 0).then_some(epoch),
        max_timestamp: header.max_timestamp,
        producer,
    }
}
