//! Makes the browser give back the space of deleted rows.
//!
//! Chromium's LevelDB writes what a transaction deletes once more, to be able to undo it, and frees
//! both when it compacts. By itself it does that only after much more has been written (measured
//! with Chromium 156: a database of 12 MB, all deleted, counts 28 MB for good). Two things make it
//! compact:
//!
//! - A database that is deleted, however small: its place among the keys is compacted, and what is
//!   in memory is written first.
//! - Reads of keys that are not there, where the deleted rows were. Each has to look into two
//!   files, and after some hundred of them LevelDB merges the two.
//!
//! Together they free the space within a second or two. Other engines take no harm. For Firefox,
//! see `Reserve::restore`.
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
use tabmq_storage::journal::ENTRIES;

use super::connection::{Connection, Mode, delete_database, open_without_logs, thrown};
use super::migrations::{CHUNKS, JOURNAL, SEGMENTS};
use super::rows::{log_key, store_of};

/// Logs with deleted rows that are remembered, at most.
const LOGS_MAX: usize = 64;
/// After so many steps the space of a deletion is given back, or will not be.
const STEPS: usize = 60;
/// Logs that one step of a search visits.
const SEARCHED_LOGS: usize = 4;
/// A storage that stays full searches again after so many looks for room, and then after twice as
/// many each time.
const LOOKS_MIN: usize = 4;
/// The steps of such a search.
const LATER_STEPS: usize = 8;
/// Reads of a step: few, because brokers write and read in between.
const READS: usize = 200;
/// Offsets that are looked for in each log, up to 2^32.
const OFFSETS: usize = 500;
/// The factor from one of these offsets to the next: 2^(32/500). `exp2` would add a table of 4 kB
/// to the wasm.
const OFFSET_FACTOR: f64 = 1.045360100205165;

/// What was deleted, and how much was done about it.
#[derive(Default)]
pub(super) struct Reclaiming {
    logs: RefCell<SortedSet<LogId>>,
    steps_left: Cell<usize>,
    reads: Cell<usize>,
    searches: Cell<bool>,
    has_deleted: Cell<bool>,
    /// The looks for room without a step, since the last deletion.
    looks: Cell<usize>,
}

impl Reclaiming {
    /// Remembers the deletions among these operations; true when there are some.
    pub fn remember<'a>(&self, ops: impl Iterator<Item = &'a IoOp>) -> bool {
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
    pub fn remember_log(&self, log: LogId) {
        let mut logs = self.logs.borrow_mut();
        if logs.len() == LOGS_MAX {
            logs.pop_first();
        }
        logs.insert(log);
        self.has_deleted.set(true);
        self.steps_left.set(STEPS);
        self.looks.set(0);
    }

    /// Begins to search for deleted rows.
    pub fn begin_search(&self) {
        self.remember_log(ENTRIES);
        self.searches.set(true);
    }

    /// Counts a look for room of a full storage. On a busy machine the steps may have ended before
    /// the browser was done.
    pub fn note_look(&self) {
        if self.is_under_way() {
            return;
        }
        let looks = self.looks.get() + 1;
        if looks >= LOOKS_MIN && looks.is_power_of_two() {
            self.begin_search();
            self.steps_left.set(LATER_STEPS);
        }
        self.looks.set(looks);
    }

    /// True if rows were deleted, or a search has begun, since the last call.
    pub fn take_has_deleted(&self) -> bool {
        self.has_deleted.take()
    }

    /// True while another step may free something.
    pub fn is_under_way(&self) -> bool {
        self.steps_left.get() > 0
    }

    /// There is room: the rest is left to the browser.
    pub fn end(&self) {
        self.steps_left.set(0);
        self.searches.set(false);
        self.looks.set(0);
        self.logs.borrow_mut().clear();
    }

    /// Makes the browser free some of it.
    pub async fn step(&self, connection: &Connection, database: &str) -> Result<(), IoError> {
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
                // Near the log's beginning they are close to each other: how far it reached is not
                // known any more.
                let at = read / logs.len() % OFFSETS;
                let offset = OFFSET_FACTOR.powi(at as i32).floor();
                // Between two offsets there never was a row.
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
    let mut places = vec![Array::new()];
    for log in logs.iter().cycle().skip(first).take(SEARCHED_LOGS) {
        places.extend(
            [-1.0, f64::MAX].map(|offset| Array::of2(&log.to_string().into(), &offset.into())),
        );
    }
    let requests = |transaction: &IdbTransaction| {
        let store = transaction.object_store(CHUNKS)?;
        for after in places
            .iter()
            .filter_map(|place| KeyRange::lower_bound(place, None).ok())
        {
            store.get_key(&after.into())?;
        }
        places
            .iter()
            .cycle()
            .take(READS)
            .try_for_each(|place| store.get(place).map(drop))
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
