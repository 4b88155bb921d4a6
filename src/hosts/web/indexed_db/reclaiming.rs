//! Makes the browser give back the space of deleted rows.
//!
//! Chromium's LevelDB writes the deleted data once more, so that it can undo the transaction, and
//! frees both copies when it compacts. On its own, it compacts only after much more has been
//! written. In Chromium 156, a database of 12 MB whose rows were all deleted counted 28 MB
//! indefinitely. Two things make it compact:
//!
//! - Deleting a database, however small. LevelDB writes what it has in memory, and then compacts
//!   that database's range of keys.
//! - Reading missing keys where the deleted rows were. Each read has to consult two files, and
//!   after some hundred such reads LevelDB merges the two.
//!
//! Together they free the space within a second or two, and they do no harm in other browsers. For
//! Firefox, see `Reserve::restore`.
//!
//! A broker does not know what was deleted before it started. A *search* therefore reads before and
//! after the logs that it has.

use std::cell::{Cell, RefCell};

use js_sys::Array;
use rexie::KeyRange;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::IdbTransaction;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::LogId;
use tabmq_log::io::{IoError, IoOp};
use tabmq_storage::wal::ENTRIES;

use super::connection::{Connection, Mode, delete_database, open_without_logs, thrown};
use super::migrations::{CHUNKS, JOURNAL, SEGMENTS};
use super::rows::{log_key, store_of};

/// The most logs with deleted rows that are remembered.
const LOGS_MAX: usize = 64;
/// The number of steps after a deletion. Space that is not free by then will not be.
const STEPS: usize = 60;
/// Logs that one step of a search visits.
const SEARCHED_LOGS: usize = 4;
/// A storage that stays full searches again after so many polls for room, and then after twice as
/// many each time.
const POLLS_MIN: usize = 4;
/// The steps of such a search.
const LATER_STEPS: usize = 8;
/// The reads of one step. They are few, so that brokers can write and read in between.
const READS: usize = 200;
/// Offsets that are looked for in each log, up to 2^32.
const OFFSETS: usize = 500;
/// The factor from one of these offsets to the next: 2^(32/500). `exp2` would add a table of 4 kB
/// to the wasm.
const OFFSET_FACTOR: f64 = 1.045360100205165;

/// The logs whose rows were deleted, and the progress of freeing their space.
#[derive(Default)]
pub(super) struct Reclaiming {
    logs: RefCell<SortedSet<LogId>>,
    steps_left: Cell<usize>,
    reads: Cell<usize>,
    searches: Cell<bool>,
    has_deleted: Cell<bool>,
    /// The polls for room without a step, since the last deletion.
    polls: Cell<usize>,
}

impl Reclaiming {
    /// Remembers the deletions among these operations; true when there are some.
    pub(crate) fn remember<'a>(&self, ops: impl Iterator<Item = &'a IoOp>) -> bool {
        let mut deletes = false;
        for op in ops {
            let frees = matches!(op, IoOp::DeleteLog { .. } | IoOp::DeleteBefore { .. })
                || op.is_reclaiming();
            if let Some(log) = op.log().filter(|_| frees) {
                self.remember_log(log);
                deletes = true;
            }
        }
        deletes
    }

    /// Remembers that rows of this log were deleted.
    pub(crate) fn remember_log(&self, log: LogId) {
        let mut logs = self.logs.borrow_mut();
        if logs.len() == LOGS_MAX {
            logs.pop_first();
        }
        logs.insert(log);
        self.has_deleted.set(true);
        self.steps_left.set(STEPS);
        self.polls.set(0);
    }

    /// Begins to search for deleted rows.
    pub(crate) fn begin_search(&self) {
        self.remember_log(ENTRIES);
        self.searches.set(true);
    }

    /// Counts a poll for room of a full storage. On a busy machine the steps may have ended before
    /// the browser was done.
    pub(crate) fn note_poll(&self) {
        if self.is_under_way() {
            return;
        }

        let polls = self.polls.get() + 1;
        if polls >= POLLS_MIN && polls.is_power_of_two() {
            self.begin_search();
            self.steps_left.set(LATER_STEPS);
        }
        self.polls.set(polls);
    }

    /// True if rows were deleted, or a search has begun, since the last call.
    pub(crate) fn take_has_deleted(&self) -> bool {
        self.has_deleted.take()
    }

    /// True while another step may free something.
    pub(crate) fn is_under_way(&self) -> bool {
        self.steps_left.get() > 0
    }

    /// Stops reclaiming because there is room. The browser frees the rest in its own time.
    pub(crate) fn end(&self) {
        self.steps_left.set(0);
        self.searches.set(false);
        self.polls.set(0);
        self.logs.borrow_mut().clear();
    }

    /// Makes the browser free some of the deleted rows' space.
    pub(crate) async fn step(
        &self,
        connection: &Connection,
        database: &str,
    ) -> Result<(), IoError> {
        self.steps_left.set(self.steps_left.get().saturating_sub(1));
        count_anew(database).await?;
        if self.searches.get() {
            search(connection).await?;
        }

        let logs: Vec<LogId> = self.logs.borrow().iter().copied().collect();
        let from = self.reads.get();
        self.reads.set(from + READS);
        let requests = |transaction: &IdbTransaction| {
            for read in from..from + READS {
                let Some(log) = logs.get(read % logs.len().max(1)) else {
                    break;
                };
                // The log's former length is unknown, so the offsets grow exponentially.
                let at = read / logs.len() % OFFSETS;
                let offset = OFFSET_FACTOR.powi(at as i32).floor();
                // A fractional offset is a key that never had a row.
                transaction.object_store(store_of(*log))?.get(&Array::of2(
                    &JsValue::from_str(&log.to_string()),
                    &JsValue::from_f64(offset + 0.5),
                ))?;
            }
            Ok(())
        };
        connection
            .transact(&[CHUNKS, JOURNAL], Mode::Read, requests)
            .await
    }
}

/// Reads before and after some logs. To find the next key, LevelDB walks over the deleted ones,
/// which counts as reads of their files.
async fn search(connection: &Connection) -> Result<(), IoError> {
    let keys = |transaction: &IdbTransaction| transaction.object_store(SEGMENTS)?.get_all_keys();
    let keys = connection.transact(&[SEGMENTS], Mode::Read, keys).await?;
    let keys: Array = keys
        .result()
        .map_err(|error| thrown(&error))?
        .unchecked_into();
    let mut logs: Vec<LogId> = keys
        .iter()
        .filter_map(|key| Some(log_key(&key)?.0))
        .collect();
    logs.dedup();

    let first = (js_sys::Math::random() * logs.len() as f64) as usize;
    let mut probe_keys = vec![Array::new()];
    for log in logs.iter().cycle().skip(first).take(SEARCHED_LOGS) {
        probe_keys.extend(
            [-1.0, f64::MAX].map(|offset| Array::of2(&log.to_string().into(), &offset.into())),
        );
    }

    let requests = |transaction: &IdbTransaction| {
        let store = transaction.object_store(CHUNKS)?;
        for after in probe_keys
            .iter()
            .filter_map(|key| KeyRange::lower_bound(key, None).ok())
        {
            store.get_key(&after.into())?;
        }
        probe_keys
            .iter()
            .cycle()
            .take(READS)
            .try_for_each(|key| store.get(key).map(drop))
    };
    connection.transact(&[CHUNKS], Mode::Read, requests).await
}

/// Makes the browser count again what is stored. Chromium counts the files of LevelDB after a
/// write, maybe in the middle of a compaction, when old and new files are both there; and it keeps
/// that figure until another write succeeds.
pub(super) async fn count_anew(database: &str) -> Result<(), IoError> {
    let passing = format!("{database}/passing");
    open_without_logs(&passing).await?.close();
    delete_database(&passing).await
}
