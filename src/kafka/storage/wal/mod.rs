//! The write-ahead log, which reduces the number of rows that a commit writes to a `Database`. A
//! commit that appends a little to many logs would need a row for each log. Instead it becomes one
//! *entry* of the write-ahead log. The data in the entries is *unflushed*: it is kept in memory,
//! and read from there, until a flush moves it into the rows of its own log, as bundles: rows that
//! hold several chunks.
//!
//! Each commit keeps three rules, so a crash between any two loses nothing:
//!
//! - A log consists of its rows in the database, followed by its unflushed data.
//! - Replaying the stored entries restores the unflushed data. When a log's data moves to its rows,
//!   an entry records that as a deletion.
//! - While a log has unflushed data, all its changes are in entries. A deletion goes both into an
//!   entry and to the log's rows, so that it frees space at once. Moving the log first would need
//!   space.
//!
//! A *flush* moves all logs that have unflushed data when it begins, a few in each step. Its last
//! step deletes the earlier entries. Besides its chunks, a log has a *segment row* with the
//! metadata of each segment. A busy log soon replaces the one that holds its latest checkpoint, so
//! a step copies that row into its own entry instead of moving it.
//!
//! The flag `Commit::flush` has nothing to do with such a flush: it asks the database to sync a
//! commit to the disk. Every commit that moves or rewrites records sets it. A browser keeps a large
//! row in a file of its own, so a power cut could otherwise keep the deletion of the old rows, but
//! lose the new ones.

pub(crate) mod entry;
mod merging;
mod reading;
mod replay;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;

use super::bundle::{ends_of, in_rows};
use super::change::{ALL, Change, NONE, size_of};
use super::database::{Commit, Database, Read};
use super::memory::MemoryStorage;
use merging::ClosedSegments;
use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId};
use tabmq_log::io::{Chunk, Claim, IoError, IoOp};
use tabmq_protocol::checksum::crc32c;

/// The id under which the entries are stored, each as a chunk whose base is its number. No
/// partition has this id.
pub const ENTRIES: LogId = LogId {
    topic_id: TopicId::METADATA,
    partition: PartitionIndex(2),
};

/// The number of rows that are read at once to find bundles.
const ENDS_AT_ONCE: usize = 16;

/// After this many consecutive commits that append less than `SMALL_COMMIT_BYTES`, the next such
/// commit becomes an entry, which a database may store faster. A lower number would not pay,
/// because a large append to the same log must first move the log's unflushed data.
const SMALL_COMMITS: usize = 8;
const SMALL_COMMIT_BYTES: usize = 2 << 10;

/// The limits that decide when the write-ahead log is used and flushed. Tests and the simulator
/// make them small.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// A commit is an entry if it has more small appends than this.
    pub appends: usize,
    /// An append is small below this size.
    pub small_bytes: usize,
    /// A flush begins when the entries have this many bytes for each log with unflushed data. The
    /// threshold is `bytes_each * max(logs, 32)`.
    pub bytes_each: usize,
    /// A flush also begins when the entries have this many bytes in all. At twice as many, writes
    /// wait for it.
    pub bytes: usize,
    /// A flush also begins when there are this many entries. At twice as many, writes wait for it.
    pub entries: i64,
    /// The most logs that one step moves.
    pub step_logs: usize,
    /// The size of a large row, and about the most that one step moves.
    pub row_bytes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        let small_bytes = 8 << 10;
        let bytes_each = 32 << 10;
        let bytes = 8 << 20;
        let row_bytes = 1 << 20;
        Limits {
            appends: 4,
            small_bytes,
            bytes_each,
            bytes,
            entries: 1024,
            step_logs: 128,
            row_bytes,
        }
    }
}

/// How soon the next step of a flush is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Due {
    /// There is nothing worth moving.
    Never,
    /// The step is due when the storage has nothing else to do.
    WhenIdle,
    /// The step is due between two writes.
    Soon,
    /// The step is due before the next write.
    Now,
}

/// A storage's write-ahead log, with its unflushed data in memory.
///
/// Writes and the steps of a flush must run one after another. Reads may overlap with each other,
/// with a flush, and with the writes of other logs.
#[derive(Debug, Clone, Default)]
pub struct WriteAheadLog {
    limits: Limits,
    entry_bytes_max: Option<usize>,
    state: RefCell<State>,
    /// The reads of logs that are under way in the database.
    reads: Cell<usize>,
    /// The number of consecutive commits that have appended little.
    small_commits: Cell<usize>,
}

/// A write-ahead log that splits the changes of a commit into entries of at most this size, unless
/// a single change is larger.
pub fn with_entries_of(bytes_max: usize) -> WriteAheadLog {
    WriteAheadLog {
        entry_bytes_max: Some(bytes_max),
        ..WriteAheadLog::default()
    }
}

/// What is known of the stored entries. A replay rebuilds it from the database.
#[derive(Debug, Clone, Default)]
struct State {
    /// False until the entries are replayed, and after a failed commit, which may have stored one.
    is_replayed: bool,
    unflushed: MemoryStorage,
    /// No stored entry has a lower number.
    first: Offset,
    /// The number of the next entry.
    next: Offset,
    /// The size of each stored entry, oldest first, and their sum.
    sizes: VecDeque<usize>,
    bytes: usize,
    /// The entries below this number may hold records that were deleted since, or rows that a flush
    /// has copied into later entries.
    stale_until: Offset,
    /// The number and the size of each stored entry that could not be read.
    damaged: Vec<(Offset, usize)>,
    /// True until a flush has deleted the damaged entries.
    has_damaged: bool,
    /// The bytes of the damaged entries, which that flush saves under the metadata keys
    /// `set-aside/…`.
    unreadable: Vec<bytes::Bytes>,
    flush: Option<Flush>,
    /// The closed segments whose rows may be merged.
    closed: ClosedSegments,
}

/// A flush in progress.
#[derive(Debug, Clone)]
struct Flush {
    /// The logs that are still to be moved.
    logs: Vec<LogId>,
    /// The number of entries that were stored when the flush began.
    entries: usize,
    /// The number of the first entry that the flush does not delete.
    until: Offset,
}

impl WriteAheadLog {
    /// A write-ahead log with other limits than the default.
    pub fn new(limits: Limits) -> WriteAheadLog {
        WriteAheadLog {
            limits,
            ..WriteAheadLog::default()
        }
    }

    /// Executes writes in one transaction.
    pub async fn write(&self, db: &impl Database, ops: &[&IoOp]) -> Result<(), IoError> {
        self.replay(db).await?;

        // A write to a log's rows would wait for the reads under way, even for those of other logs.
        // An entry does not wait, so it is preferred during reads.
        let appends = if self.extend_small_commit_streak(ops) || self.reads.get() > 0 {
            0
        } else {
            self.limits.appends
        };

        let limits = Limits {
            appends,
            ..self.limits
        };
        let (commit, entry) = self.state.borrow().plan(&limits, ops);
        self.commit(db, commit, entry).await?;

        let state = &mut *self.state.borrow_mut();
        for op in ops {
            if matches!(op, IoOp::DeleteLog { .. } | IoOp::DeleteBefore { .. }) {
                state.stale_until = state.next;
            }
            state.closed.note(op, self.limits.row_bytes);
        }
        Ok(())
    }

    /// Counts a commit. True if it is small, and follows at least `SMALL_COMMITS` small ones.
    fn extend_small_commit_streak(&self, ops: &[&IoOp]) -> bool {
        let mut bytes = 0;
        for op in ops {
            match op {
                // Don't prefer an entry for the metadata log: a damaged entry would silently
                // truncate it, and a single voter would then forget topics.
                IoOp::Append {
                    log: LogId::METADATA,
                    ..
                } => return false,
                IoOp::Append { chunks, .. } => bytes += size_of(chunks),
                _ => {}
            }
        }

        self.small_commits.update(|small_commits| {
            if bytes < SMALL_COMMIT_BYTES {
                SMALL_COMMITS.min(small_commits) + 1
            } else {
                0
            }
        });
        self.small_commits.get() > SMALL_COMMITS
    }

    /// How soon `step` is needed.
    pub fn due(&self) -> Due {
        self.due_within(usize::MAX)
    }

    /// Like `due`, for a storage that has only about `bytes` to spare. During a flush, the data is
    /// stored twice.
    pub fn due_within(&self, bytes: usize) -> Due {
        let state = self.state.borrow();
        let limits = Limits {
            bytes: self.limits.bytes.min(bytes),
            ..self.limits
        };
        let entries = state.sizes.len() as i64;
        let bytes_max = limits
            .bytes
            .min(limits.bytes_each * state.unflushed.log_count().max(32));

        match () {
            () if state.has_damaged => Due::Now,
            () if state.bytes >= 2 * limits.bytes || entries >= 2 * limits.entries => Due::Now,
            () if state.flush.is_some()
                || state.bytes >= bytes_max
                || entries >= limits.entries =>
            {
                Due::Soon
            }
            () if state.stale_until > state.next.plus(-entries)
                || state.bytes >= limits.row_bytes =>
            {
                Due::WhenIdle
            }
            () => Due::Never,
        }
    }

    /// True until a flush has deleted the entries that could not be read.
    pub fn has_damaged(&self) -> bool {
        self.state.borrow().has_damaged
    }

    /// True if a flush would free at least twice the space that it needs.
    pub fn frees_space(&self) -> bool {
        let state = self.state.borrow();
        state.bytes > 0 && 2 * state.unflushed.size_bytes() <= state.bytes
    }

    /// Does the next step of a flush, in one transaction. True if it was the last.
    pub async fn step(&self, db: &impl Database) -> Result<bool, IoError> {
        self.replay(db).await?;
        let mut flush = self.state.borrow_mut().take_flush();

        let mut commit = Commit::default();
        let mut entry = Vec::new();
        let mut size = 0;
        while entry.len() < self.limits.step_logs
            && size < self.limits.row_bytes
            && let Some(log) = flush.logs.pop()
        {
            size += self.state.borrow().plan_move(log, &mut commit, &mut entry);
        }

        let mut keeps_segment_rows = false;
        for (moved, in_entry) in commit.changes.iter_mut().zip(&mut entry) {
            // A segment row that lies before the moved chunks only updates a checkpoint, and stays
            // in the write-ahead log. The row of a new segment must move, or a damaged entry could
            // leave moved chunks without their segment row.
            if matches!((&moved.rows[..], &moved.chunks[..]), ([row], [first, ..]) if row.base < first.base)
            {
                std::mem::swap(&mut moved.rows, &mut in_entry.rows);
                keeps_segment_rows = true;
            }
        }

        let is_last = flush.logs.is_empty();
        // If no unflushed data remains, no entry is needed, not even one that records this move.
        let flushes_all = is_last
            && !keeps_segment_rows
            && entry.len() == self.state.borrow().unflushed.log_count();
        if is_last {
            let until = if flushes_all { ALL.end } else { flush.until };
            // The range begins at the first stored entry, because LevelDB would otherwise walk over
            // all the entries that it has already deleted.
            commit.changes.push(Change::deletion(
                ENTRIES,
                self.state.borrow().first..until,
                NONE,
            ));
            for bytes in &self.state.borrow().unreadable {
                commit
                    .meta
                    .push((format!("set-aside/{:08x}", crc32c(bytes)), bytes.clone()));
            }
        }

        let committed = self
            .commit(db, commit, if flushes_all { Vec::new() } else { entry })
            .await;
        let state = &mut *self.state.borrow_mut();
        if flushes_all {
            // The state is reset even after a failure, because a replay finds the entries if they
            // are still there.
            *state = State {
                is_replayed: committed.is_ok(),
                closed: state.closed.clone(),
                ..State::default()
            };
        }
        committed?;

        if keeps_segment_rows {
            state.stale_until = state.next;
        }
        if is_last && !flushes_all {
            state.first = flush.until;
            state.has_damaged = false;
            state.unreadable.clear();
            state.bytes -= state.sizes.drain(..flush.entries).sum::<usize>();
        }
        state.flush = (!is_last).then_some(flush);
        Ok(is_last)
    }

    /// Commits `commit` and `entry` in one transaction. The changes in `commit` refer to chunks,
    /// and are first translated into changes of database rows.
    async fn commit(
        &self,
        db: &impl Database,
        mut commit: Commit,
        entry: Vec<Change>,
    ) -> Result<(), IoError> {
        // A change may begin or end within a bundle, so the rows at its ends are needed.
        let mut ends = Vec::new();
        for change in commit.changes.iter().filter(|change| change.log != ENTRIES) {
            for end in ends_of(change) {
                ends.push(Read {
                    log: change.log,
                    from: end.plus(-1),
                    bytes_max: 0,
                });
            }
        }
        let mut rows = MemoryStorage::default();
        for reads in ends.chunks(ENDS_AT_ONCE) {
            for (read, mut chunks) in reads.iter().zip(db.read(reads).await?) {
                chunks.truncate(1);
                rows.apply(Change {
                    chunks,
                    ..Change::deletion(read.log, NONE, NONE)
                });
            }
        }

        for change in &mut commit.changes {
            in_rows(change, &rows);
            if !ends.is_empty() {
                rows.apply(change.clone());
            }
        }

        let entries = entry::split(entry, self.entry_bytes_max.unwrap_or(usize::MAX));
        let numbered = entries.iter().zip(self.state.borrow().next.0..);
        let stored: Vec<Chunk> = numbered
            .map(|(entry, number)| Chunk {
                base: Offset(number),
                bytes: entry::encode(entry),
            })
            .collect();
        if !stored.is_empty() {
            commit.changes.push(Change {
                chunks: stored.clone(),
                ..Change::deletion(ENTRIES, NONE, NONE)
            });
        }

        let committed = db.commit(&commit).await;
        let state = &mut *self.state.borrow_mut();
        state.is_replayed &= committed.is_ok();
        if committed.is_ok() {
            stored
                .iter()
                .zip(entries)
                .for_each(|(stored, entry)| state.apply_entry(stored, entry));
        }
        committed
    }
}

impl State {
    /// Applies a stored entry to the unflushed data, unless it was applied before. An entry without
    /// changes is damaged.
    fn apply_entry(&mut self, stored: &Chunk, changes: Vec<Change>) {
        if stored.base >= self.next {
            self.next = stored.base.plus(1);
            self.sizes.push_back(stored.bytes.len());
            self.bytes += stored.bytes.len();
            if changes.is_empty() {
                self.has_damaged = true;
                self.damaged.push((stored.base, stored.bytes.len()));
                self.unreadable
                    .extend(Some(stored.bytes.clone()).filter(|bytes| !bytes.is_empty()));
            }

            for change in changes {
                self.unflushed.apply(change);
            }
        }
    }

    /// Divides the operations into the changes that go straight to their logs' rows, and those that
    /// go into an entry.
    fn plan(&self, limits: &Limits, ops: &[&IoOp]) -> (Commit, Vec<Change>) {
        debug_assert!(self.is_replayed, "a write knows all unflushed data");
        let mut commit = Commit::default();
        let mut entry = Vec::new();

        // A log is bulky if it has any operation other than a small append. Its unflushed data may
        // have to move first.
        let mut bulky_logs = SortedSet::new();
        let mut moved = SortedSet::new();
        let mut small_appends = 0;
        for op in ops {
            commit.flush |= op.flushes();
            match (op, op.log()) {
                (IoOp::WriteMeta { key, value, .. }, _) => {
                    commit.meta.push((key.clone(), value.clone()))
                }
                (IoOp::Append { chunks, .. }, _) if size_of(chunks) < limits.small_bytes => {
                    small_appends += 1
                }
                (_, Some(log)) => {
                    bulky_logs.insert(log);
                    // A move needs space, so skip it for operations that a full storage still
                    // accepts: those that claim the reserve. A rewrite is the exception: its chunks
                    // lie before rows of the database, whereas unflushed data must follow them.
                    let rewrites = matches!(op, IoOp::Rewrite { chunks, .. } if !chunks.is_empty());
                    commit.flush |= rewrites;
                    if (rewrites || op.claim() == Claim::None) && moved.insert(log) {
                        self.plan_move(log, &mut commit, &mut entry);
                    }
                }
                (_, None) => {}
            }
        }

        for op in ops {
            Change::each_of(IoOp::clone(op), &mut |change| {
                let log = change.log;
                let starts_in_entry = small_appends > limits.appends && !bulky_logs.contains(&log);
                if !starts_in_entry && (moved.contains(&log) || !self.unflushed.has_log(log)) {
                    return commit.changes.push(change);
                }

                if change.deletes() {
                    let chunks_gone = change.chunks_gone.clone();
                    let rows_gone = change.rows_gone.clone();
                    commit
                        .changes
                        .push(Change::deletion(log, chunks_gone, rows_gone));
                }
                entry.push(change);
            });
        }
        (commit, entry)
    }

    /// Adds the move of a log, if it has unflushed data. Returns the size of its chunks.
    fn plan_move(&self, log: LogId, commit: &mut Commit, entry: &mut Vec<Change>) -> usize {
        let contents = self.unflushed.contents(log);
        let size = size_of(&contents.chunks);
        if self.unflushed.has_log(log) {
            commit.flush = true;
            commit.changes.push(contents);
            entry.push(Change::deletion(log, ALL, ALL));
        }
        size
    }

    /// The current flush, or else a new one. After a step that fails, the next one begins anew.
    fn take_flush(&mut self) -> Flush {
        debug_assert!(
            self.is_replayed,
            "a flush knows all entries that it deletes"
        );
        let entries = self.sizes.len();
        let until = self.next;
        self.flush.take().unwrap_or_else(|| Flush {
            logs: self.unflushed.log_ids(),
            entries,
            until,
        })
    }
}
