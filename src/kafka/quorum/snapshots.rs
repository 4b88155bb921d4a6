//! The snapshots that a node keeps. Storage keeps them one after another in a log of their own
//! (`LogId::SNAPSHOTS`), addressed by byte position. A row (`snapshot.rs`) is written once all
//! bytes of a snapshot are durable; only then is the snapshot in force, and the log's beginning may
//! be deleted. Bytes after the last row belong to a snapshot that was never completed; the next
//! snapshot truncates them first.

use std::collections::VecDeque;

use bytes::BytesMut;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{LogId, Offset};
use tabmq_effects::Turn;
use tabmq_log::io::{Chunk, Claim, IoId, IoOp, IoResult, RecoveredLog, SegmentRow};
use tabmq_log::{APPEND_BYTES_MAX, CHUNK_BYTES_MAX, PartitionLog};

use super::ios::{IoPurpose, PendingIo};
use super::snapshot::{read_row, row};
use super::{STORAGE_RETRY, Snapshot, SnapshotId};

/// A snapshot that is being written to storage.
#[derive(Debug, Clone)]
struct Writing {
    snapshot: Snapshot,
    base: Offset,
    start: SnapshotId,
    written: usize,
    /// All bytes are written, and the row is being written.
    counts: bool,
    io: IoId,
    fetched: bool,
}

/// How the writing of a snapshot ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SnapshotOutcome {
    /// The snapshot is in force.
    InForce,
    /// Storage failed. A snapshot that came from the leader (`fetched`) must be fetched again.
    Failed { fetched: bool },
}

/// A node's stored snapshots: the one in force, and the one being written.
#[derive(Debug, Clone)]
pub(super) struct Snapshots {
    /// The last one is in force. The one before it may still be in transfer to another node.
    kept: VecDeque<Snapshot>,
    /// Where the log may begin; `None` for offset 0.
    start: Option<SnapshotId>,
    /// The byte position of the next snapshot in storage.
    next_base: Offset,
    /// The byte position of the snapshot that was opened, if storage had older ones.
    outdated_before: Option<Offset>,
    writing: Option<Writing>,
    /// Bytes of the log that were replayed since the last snapshot.
    bytes_since: u64,
    /// A new snapshot is due after this many bytes.
    bytes_max: u64,
    /// A new snapshot is due when the last one is this old; zero: never.
    interval: Duration,
    /// The time at which the last snapshot was completed, or at which the node started.
    made_at: Instant,
    /// When to write again; set while storage fails.
    retry_at: Option<Instant>,
}

impl Snapshots {
    /// A node without a snapshot.
    pub(super) fn none(config: &BrokerConfig, now: Instant) -> Snapshots {
        Snapshots {
            outdated_before: None,
            kept: VecDeque::new(),
            start: None,
            next_base: Offset::ZERO,
            writing: None,
            bytes_since: 0,
            bytes_max: config
                .metadata_max_record_bytes_between_snapshots()
                .unsigned_abs(),
            interval: config.metadata_max_snapshot_interval(),
            made_at: now,
            retry_at: None,
        }
    }

    /// Opens the snapshots that storage holds; `None` if the one in force is damaged.
    pub(super) fn open(
        config: &BrokerConfig,
        now: Instant,
        recovered: RecoveredLog,
    ) -> Option<Snapshots> {
        let mut snapshots = Snapshots::none(config, now);
        let Some(row) = recovered.rows.last() else {
            return Some(snapshots);
        };
        let mut bytes = BytesMut::new();
        for chunk in recovered.tail.iter().filter(|chunk| chunk.base >= row.base) {
            if chunk.base == row.base.plus(bytes.len() as i64) {
                bytes.extend_from_slice(&chunk.bytes);
            }
        }
        let found = read_row(&row.bytes).ok().and_then(|(id, size, start)| {
            let size = usize::try_from(size)
                .ok()
                .filter(|size| *size <= bytes.len())?;
            Some((Snapshot::read(id, bytes.freeze().slice(..size))?, start))
        });
        let (snapshot, start) = found?;
        snapshots.next_base = row.base.plus(snapshot.bytes.len() as i64);
        snapshots.start = Some(start);
        snapshots.kept.push_back(snapshot);
        snapshots.outdated_before = (recovered.rows.len() > 1).then_some(row.base);
        Some(snapshots)
    }

    /// True if the log continues the snapshot that was opened, or begins at offset 0 without one.
    pub(super) fn fit(&self, log: &PartitionLog) -> bool {
        let start = self.start.unwrap_or_default();
        let id = self.latest().map(|found| found.id).unwrap_or_default();
        // A fetched snapshot replaces the whole log. The node's own was made from records that the
        // log still has.
        let has_records = start.end < id.end
            && start.epoch <= id.epoch
            && id.end <= log.log_end_offset()
            && log.epoch_at(id.end.plus(-1)) == Some(id.epoch);
        log.log_start_offset() <= start.end && (start == id || has_records)
    }

    /// Deletes the older snapshots that opening found.
    pub(super) fn delete_outdated(&self, turn: &mut Turn<'_>, ios: &mut PendingIo) {
        if let Some(before) = self.outdated_before {
            ios.submit(
                turn,
                IoPurpose::Snapshots,
                IoOp::DeleteBefore {
                    log: LogId::SNAPSHOTS,
                    before,
                },
            );
        }
    }

    /// Deletes the stored snapshots, of which none is in use.
    pub(super) fn delete_stored(&self, turn: &mut Turn<'_>, ios: &mut PendingIo) {
        ios.submit(
            turn,
            IoPurpose::Snapshots,
            IoOp::DeleteLog {
                log: LogId::SNAPSHOTS,
            },
        );
    }

    /// The snapshot in force.
    pub(super) fn latest(&self) -> Option<&Snapshot> {
        self.kept.back()
    }

    /// The snapshot `id`, if this node still has it.
    pub(super) fn named(&self, id: SnapshotId) -> Option<&Snapshot> {
        self.kept.iter().find(|snapshot| snapshot.id == id)
    }

    /// Where the log may begin; `None` for offset 0.
    pub(super) fn start(&self) -> Option<SnapshotId> {
        self.start
    }

    /// True while a fetched snapshot is being written.
    pub(super) fn installing(&self) -> bool {
        self.writing.as_ref().is_some_and(|writing| writing.fetched)
    }

    /// Notes that the broker has replayed this many bytes of the log.
    pub(super) fn replayed(&mut self, bytes: usize) {
        self.bytes_since += bytes as u64;
    }

    /// Notes that the broker has replayed the snapshot in force.
    pub(super) fn replayed_snapshot(&mut self) {
        self.bytes_since = 0;
    }

    /// Makes the log begin at the snapshot in force, which replaces all of its records.
    pub(super) fn replace_log(&mut self) {
        self.start = self.latest().map(|snapshot| snapshot.id);
    }

    /// The time at which the next snapshot is due; `None` without new records, or while a snapshot
    /// is being written.
    pub(super) fn due_at(&self, replayed: Offset) -> Option<Instant> {
        let end = self
            .latest()
            .map_or(Offset::ZERO, |snapshot| snapshot.id.end);
        if self.writing.is_some() || self.bytes_since == 0 || replayed <= end {
            return None;
        }
        let by_time = (!self.interval.is_zero()).then(|| self.made_at + self.interval);
        let at = if self.bytes_since >= self.bytes_max {
            Some(self.made_at)
        } else {
            by_time
        }?;
        Some(at.max(self.retry_at.unwrap_or(at)))
    }

    /// Writes this node's own snapshot.
    pub(super) fn write(&mut self, turn: &mut Turn<'_>, ios: &mut PendingIo, snapshot: Snapshot) {
        // The log keeps the records since the previous snapshot, so that a node that is a little
        // behind needs no snapshot.
        let start = self
            .latest()
            .map_or(SnapshotId::default(), |before| before.id);
        self.bytes_since = 0;
        self.begin_writing(turn, ios, snapshot, start, false);
    }

    /// Writes a complete snapshot that came from the leader.
    pub(super) fn install(&mut self, turn: &mut Turn<'_>, ios: &mut PendingIo, snapshot: Snapshot) {
        let start = snapshot.id;
        self.begin_writing(turn, ios, snapshot, start, true);
    }

    fn begin_writing(
        &mut self,
        turn: &mut Turn<'_>,
        ios: &mut PendingIo,
        snapshot: Snapshot,
        start: SnapshotId,
        fetched: bool,
    ) {
        let base = self.next_base;
        // Removes an incomplete snapshot, and makes the storage accept writes again after a
        // failure.
        let cut = IoOp::Truncate {
            log: LogId::SNAPSHOTS,
            to: base,
            keep: None,
            rows: Vec::new(),
        };
        let io = ios.submit(turn, IoPurpose::Snapshots, cut);
        self.writing = Some(Writing {
            snapshot,
            base,
            start,
            written: 0,
            counts: false,
            io,
            fetched,
        });
    }

    /// Handles the end of an operation on the snapshots, and continues the write in progress.
    /// `None` until that write ends.
    pub(super) fn io_ended(
        &mut self,
        turn: &mut Turn<'_>,
        ios: &mut PendingIo,
        io: IoId,
        result: &IoResult,
    ) -> Option<SnapshotOutcome> {
        // A failed deletion of an old snapshot needs no retry: the next snapshot deletes it, too.
        let mut writing = self.writing.take_if(|writing| writing.io == io)?;
        if let IoResult::Failed(error) = result {
            turn.fx.event(ClusterEvent::storage_failed(error.coded()));
            self.retry_at = Some(turn.now + STORAGE_RETRY);
            if !writing.fetched {
                self.bytes_since = self.bytes_max;
            }
            return Some(SnapshotOutcome::Failed {
                fetched: writing.fetched,
            });
        }
        if writing.counts {
            self.put_in_force(turn, ios, writing);
            return Some(SnapshotOutcome::InForce);
        }
        let append = writing.next_append();
        writing.io = ios.submit(turn, IoPurpose::Snapshots, append);
        self.writing = Some(writing);
        None
    }

    fn put_in_force(&mut self, turn: &mut Turn<'_>, ios: &mut PendingIo, writing: Writing) {
        let Writing {
            snapshot,
            base,
            start,
            fetched,
            ..
        } = writing;
        let id = snapshot.id;
        let bytes = snapshot.bytes.len();
        self.next_base = base.plus(bytes as i64);
        self.start = Some(start).filter(|start| start.end > Offset::ZERO);
        self.made_at = turn.now;
        self.retry_at = None;
        self.kept.push_back(snapshot);
        if self.kept.len() > 2 {
            self.kept.pop_front();
        }
        let delete = IoOp::DeleteBefore {
            log: LogId::SNAPSHOTS,
            before: base,
        };
        ios.submit(turn, IoPurpose::Snapshots, delete);
        let end = id.end;
        let epoch = id.epoch;
        let bytes = bytes as u64;
        turn.fx.event(ClusterEvent::MetadataSnapshot {
            end,
            epoch,
            bytes,
            fetched,
        });
    }
}

impl Writing {
    /// The next bytes to write, with the row if they are the last.
    fn next_append(&mut self) -> IoOp {
        let size = self.snapshot.bytes.len();
        self.counts = self.written == size;
        let mut chunks = Vec::new();
        let slice_end = size.min(self.written + APPEND_BYTES_MAX);
        while self.written < slice_end {
            let to = slice_end.min(self.written + CHUNK_BYTES_MAX);
            let bytes = self.snapshot.bytes.slice(self.written..to);
            chunks.push(Chunk {
                base: self.base.plus(self.written as i64),
                bytes,
            });
            self.written = to;
        }
        let row = self.counts.then(|| SegmentRow {
            base: self.base,
            bytes: row(self.snapshot.id, size as i64, self.start),
        });
        let rows = row.into_iter().collect();
        IoOp::Append {
            log: LogId::SNAPSHOTS,
            chunks,
            rows,
            flush: self.counts,
            claim: Claim::Whole,
        }
    }
}
