//! Executes a storage's operations in a `Database`, with few rows. A commit that appends a little
//! to many logs is one *entry* of the journal. What the entries put is *unmoved*: it is kept in
//! memory, and read from there, until a *move* puts it into its log as bundles (`bundle`).
//!
//! Each commit keeps three rules, so a crash between any two loses nothing:
//!
//! - A log is its rows in the database, followed by what is unmoved of it.
//! - Replaying the stored entries gives what is unmoved. A move is recorded in an entry too, as a
//!   deletion.
//! - While a log has unmoved data, all its changes are in entries. Its deletions also go to the
//!   database at once: they free space, and need none for a move.
//!
//! A *round* moves all logs that are unmoved when it begins, some in each step. Its last step
//! deletes the earlier entries. A busy log soon replaces its checkpoint, so a step *carries* that
//! row over into its own entry instead of moving it.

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
use merging::Closed;
use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId};
use tabmq_log::io::{Chunk, Claim, IoError, IoOp};
use tabmq_protocol::checksum::crc32c;

/// Not a partition: the id under which the entries are stored, each as a chunk whose base is its
/// number.
pub const ENTRIES: LogId = LogId {
    topic_id: TopicId::METADATA,
    partition: PartitionIndex(2),
};

/// The number of rows that are read at once to find bundles.
const ENDS_AT_ONCE: usize = 16;

/// After this many commits in a row that append less than `SERIES_BYTES`, such a commit is an
/// entry, which a database may store faster. Not sooner, because a large append to the same log
/// must then move it.
const SERIES: usize = 8;
const SERIES_BYTES: usize = 2 << 10;

/// When the journal is used and emptied. Tests and the simulator make these small.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// A commit is an entry if it has more small appends than this.
    pub appends: usize,
    /// An append is small below this size.
    pub small_bytes: usize,
    /// A round begins when the entries have this many bytes for each unmoved log, or for 32 logs if
    /// there are fewer,
    pub bytes_each: usize,
    /// or this many bytes in all,
    pub bytes: usize,
    /// or when there are this many. At twice the last two limits, writes wait for the round.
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

/// How soon the next step of a round is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Due {
    /// There is nothing worth moving.
    Never,
    /// When the storage has nothing else to do.
    WhenIdle,
    /// Between two writes.
    Soon,
    /// Before the next write.
    Now,
}

/// See the file's head. Writes and steps must follow each other. Reads may overlap with each other
/// and with moves, and with the writes of other logs.
#[derive(Debug, Clone, Default)]
pub struct Journal {
    limits: Limits,
    entry_bytes_max: Option<usize>,
    state: RefCell<State>,
    /// The reads of logs that are under way in the database.
    reads: Cell<usize>,
    /// The commits in a row that have appended little.
    series: Cell<usize>,
}

/// A journal that splits the changes of a commit into entries of at most this size, unless a single
/// one is larger.
pub fn with_entries_of(bytes_max: usize) -> Journal {
    Journal {
        entry_bytes_max: Some(bytes_max),
        ..Journal::default()
    }
}

#[derive(Debug, Clone, Default)]
struct State {
    /// False until the entries are replayed, and after a failed commit, which may have stored one.
    is_replayed: bool,
    unmoved: MemoryStorage,
    /// No stored entry has a lower number.
    first: Offset,
    /// The number of the next entry.
    next: Offset,
    /// The size of each stored entry, oldest first, and their sum.
    sizes: VecDeque<usize>,
    bytes: usize,
    /// The entries below this number may have records that were deleted since, or rows that were
    /// carried.
    stale_until: Offset,
    /// The number and the size of each stored entry that could not be read.
    damaged: Vec<(Offset, usize)>,
    /// True until a round has deleted them.
    has_damaged: bool,
    /// Their bytes, which that round keeps as small values.
    unreadable: Vec<bytes::Bytes>,
    round: Option<Round>,
    closed: Closed,
}

#[derive(Debug, Clone)]
struct Round {
    /// The logs that are still to be moved.
    logs: Vec<LogId>,
    /// The number of entries that were stored when it began, and of the next one.
    entries: usize,
    until: Offset,
}

impl Journal {
    /// A journal with other limits than the default.
    pub fn new(limits: Limits) -> Journal {
        Journal {
            limits,
            ..Journal::default()
        }
    }

    /// Executes writes in one transaction.
    pub async fn write(&self, db: &impl Database, ops: &[&IoOp]) -> Result<(), IoError> {
        self.replay(db).await?;
        // A write to a log's rows would wait for the reads, also for those of other logs. An entry
        // does not.
        let appends = if self.continues_series(ops) || self.reads.get() > 0 {
            0
        } else {
            self.limits.appends
        };
        let (commit, entry) = self.state.borrow().plan(
            &Limits {
                appends,
                ..self.limits
            },
            ops,
        );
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

    /// Counts a commit. True if it belongs to a `SERIES` that is long enough.
    fn continues_series(&self, ops: &[&IoOp]) -> bool {
        let mut bytes = 0;
        for op in ops {
            match op {
                // A damaged entry would cut this log unnoticed, and a single voter would forget
                // topics.
                IoOp::Append {
                    log: LogId::METADATA,
                    ..
                } => return false,
                IoOp::Append { chunks, .. } => bytes += size_of(chunks),
                _ => {}
            }
        }
        self.series.update(|series| {
            if bytes < SERIES_BYTES {
                SERIES.min(series) + 1
            } else {
                0
            }
        });
        self.series.get() > SERIES
    }

    /// How soon `step` is needed.
    pub fn due(&self) -> Due {
        self.due_within(usize::MAX)
    }

    /// As `due`, for a storage that can hold only about so many bytes twice, as a round does.
    pub fn due_within(&self, bytes: usize) -> Due {
        let state = self.state.borrow();
        let limits = Limits {
            bytes: self.limits.bytes.min(bytes),
            ..self.limits
        };
        let entries = state.sizes.len() as i64;
        let bytes_max = limits
            .bytes
            .min(limits.bytes_each * state.unmoved.log_count().max(32));
        match () {
            () if state.has_damaged => Due::Now,
            () if state.bytes >= 2 * limits.bytes || entries >= 2 * limits.entries => Due::Now,
            () if state.round.is_some()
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

    /// True until a round has deleted the entries that could not be read.
    #[doc(hidden)]
    pub fn has_damaged(&self) -> bool {
        self.state.borrow().has_damaged
    }

    /// True if a round would free at least twice the space that it needs.
    pub fn frees_space(&self) -> bool {
        let state = self.state.borrow();
        state.bytes > 0 && 2 * state.unmoved.size_bytes() <= state.bytes
    }

    /// Does the next step of a round, in one transaction. True if it was the last.
    pub async fn step(&self, db: &impl Database) -> Result<bool, IoError> {
        self.replay(db).await?;
        let mut round = self.state.borrow_mut().round();
        let mut commit = Commit::default();
        let mut entry = Vec::new();
        let mut size = 0;
        while entry.len() < self.limits.step_logs
            && size < self.limits.row_bytes
            && let Some(log) = round.logs.pop()
        {
            size += self.state.borrow().plan_move(log, &mut commit, &mut entry);
        }
        let mut carries = false;
        for (moved, noted) in commit.changes.iter_mut().zip(&mut entry) {
            // Not the first row of a segment: a damaged entry must not take that from chunks that
            // were moved.
            if matches!((&moved.rows[..], &moved.chunks[..]), ([row], [first, ..]) if row.base < first.base)
            {
                std::mem::swap(&mut moved.rows, &mut noted.rows);
                carries = true;
            }
        }
        let is_last = round.logs.is_empty();
        // Without unmoved data no entry is needed, not even one for this move.
        let empties = is_last && !carries && entry.len() == self.state.borrow().unmoved.log_count();
        if is_last {
            let until = if empties { ALL.end } else { round.until };
            // Not from the start: LevelDB would walk over all the entries that it has deleted.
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
            .commit(db, commit, if empties { Vec::new() } else { entry })
            .await;
        let state = &mut *self.state.borrow_mut();
        if empties {
            // Also after a failure: a replay finds the entries if they are still there.
            *state = State {
                is_replayed: committed.is_ok(),
                closed: state.closed.clone(),
                ..State::default()
            };
        }
        committed?;
        if carries {
            state.stale_until = state.next;
        }
        if is_last && !empties {
            (state.first, state.has_damaged) = (round.until, false);
            state.unreadable.clear();
            state.bytes -= state.sizes.drain(..round.entries).sum::<usize>();
        }
        state.round = (!is_last).then_some(round);
        Ok(is_last)
    }

    /// Commits changes of chunks as changes of rows, together with an entry.
    async fn commit(
        &self,
        db: &impl Database,
        mut commit: Commit,
        entry: Vec<Change>,
    ) -> Result<(), IoError> {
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
                .for_each(|(stored, entry)| state.take_in(stored, entry));
        }
        committed
    }
}

impl State {
    fn take_in(&mut self, stored: &Chunk, changes: Vec<Change>) {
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
                self.unmoved.apply(change);
            }
        }
    }

    /// What of these operations goes to the logs in the database, and what into an entry.
    fn plan(&self, limits: &Limits, ops: &[&IoOp]) -> (Commit, Vec<Change>) {
        let mut commit = Commit::default();
        let mut entry = Vec::new();
        // Logs with other operations than small appends, and logs that are moved first.
        let mut bulky = SortedSet::new();
        let mut moved = SortedSet::new();
        let mut small = 0;
        for op in ops {
            commit.flush |= op.flushes();
            match (op, op.log()) {
                (IoOp::WriteMeta { key, value, .. }, _) => {
                    commit.meta.push((key.clone(), value.clone()))
                }
                (IoOp::Append { chunks, .. }, _) if size_of(chunks) < limits.small_bytes => {
                    small += 1
                }
                (_, Some(log)) => {
                    bulky.insert(log);
                    // A move needs space, so it is not for an operation that a full storage takes.
                    // But the chunks of a rewrite lie before rows of the database, so they can't be
                    // unmoved.
                    let rewrites = matches!(op, IoOp::Rewrite { chunks, .. } if !chunks.is_empty());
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
                let begins = small > limits.appends && !bulky.contains(&log);
                if !begins && (moved.contains(&log) || !self.unmoved.has_log(log)) {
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

    /// Adds the move of a log, if it has unmoved data. Returns the size of its chunks.
    fn plan_move(&self, log: LogId, commit: &mut Commit, entry: &mut Vec<Change>) -> usize {
        let contents = self.unmoved.contents(log);
        let size = size_of(&contents.chunks);
        if self.unmoved.has_log(log) {
            commit.changes.push(contents);
            entry.push(Change::deletion(log, ALL, ALL));
        }
        size
    }

    /// The current round, or else a new one. After a step that fails, the next one begins anew.
    fn round(&mut self) -> Round {
        let entries = self.sizes.len();
        let until = self.next;
        self.round.take().unwrap_or_else(|| Round {
            logs: self.unmoved.log_ids(),
            entries,
            until,
        })
    }
}
