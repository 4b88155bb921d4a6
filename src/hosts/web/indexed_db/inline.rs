//! Small entries of the write-ahead log that are stored *inline*: as the value of their
//! transaction's turn (see `turns`). A transaction of one request takes a quarter less time than
//! one of two.
//!
//! The inline entries are always the newest. Whoever deletes their turns puts them into the
//! journal's store, as one bundle: a later transaction of their owner, or the next opening.

use std::cell::RefCell;

use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{IdbCursorDirection, IdbObjectStore, IdbRequest, IdbTransaction};

use tabmq_base::types::Offset;
use tabmq_log::io::Chunk;
use tabmq_storage::bundle;
use tabmq_storage::change::size_of;
use tabmq_storage::database::Commit;
use tabmq_storage::wal::ENTRIES;

use super::connection::store_in;
use super::listing::Record;
use super::migrations::JOURNAL;
use super::rows::{bytes_of, log_key, put_rows};

/// A larger entry costs more by being written twice than it saves.
const ENTRY_BYTES_MAX: usize = 8 << 10;
/// The most bytes of all inline entries. Their bundle is then one row, and needs little room on a
/// full disk.
const BYTES_MAX: usize = 56 << 10;
/// A turn does not store its entry's number. So an opening numbers the inline entries from this far
/// after the last row's number, which is more than a bundle has entries.
const NUMBERS_SKIPPED: i64 = 1000;

/// The inline entries of this opening, oldest first.
#[derive(Default)]
pub(crate) struct Inline(RefCell<Vec<Chunk>>);

impl Inline {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    /// The entry of a commit that has nothing else, if it may be inline.
    pub(crate) fn entry_of<'a>(&self, commit: &'a Commit) -> Option<&'a Chunk> {
        let ([change], []) = (&commit.changes[..], &commit.meta[..]) else {
            return None;
        };
        let room = ENTRY_BYTES_MAX.min(BYTES_MAX - size_of(&self.0.borrow()));
        let [entry] = &change.chunks[..] else {
            return None;
        };
        (change.log == ENTRIES && entry.bytes.len() <= room).then_some(entry)
    }

    /// Call this when an entry is committed inline.
    pub(crate) fn push(&self, entry: &Chunk) {
        self.0.borrow_mut().push(entry.clone());
    }

    /// Puts all entries into the write-ahead log's store. Call `clear` when that is committed.
    pub(crate) fn put(&self, transaction: &IdbTransaction) -> Result<(), JsValue> {
        put_bundle(transaction, &self.0.borrow())
    }

    pub(crate) fn clear(&self) {
        self.0.borrow_mut().clear();
    }
}

/// The requests for the inline entries of the previous opening.
pub(crate) struct InheritedEntries {
    values: IdbRequest,
    last_row: IdbRequest,
}

impl InheritedEntries {
    /// `turns`: the range of all turns in the store `meta`.
    pub(crate) fn ask(meta: &IdbObjectStore, turns: &JsValue) -> Result<InheritedEntries, JsValue> {
        let wal = store_in(&meta.transaction(), JOURNAL)?;
        Ok(InheritedEntries {
            values: meta.get_all_with_key(turns)?,
            last_row: wal.open_key_cursor_with_range_and_direction(
                &JsValue::NULL,
                IdbCursorDirection::Prev,
            )?,
        })
    }

    /// Puts the inherited entries into the write-ahead log's store, once the requests have their
    /// results.
    pub(crate) fn put(&self, transaction: &IdbTransaction) -> Result<(), JsValue> {
        let cursor = self.last_row.result()?;
        let last = if cursor.is_null() {
            None
        } else {
            log_key(&cursor.unchecked_ref::<Record>().key())
        };
        let first = last.map_or(Offset::ZERO, |(_, number)| number.plus(NUMBERS_SKIPPED));
        let mut entries = Vec::new();
        for value in self.values.result()?.unchecked_into::<Array>().iter() {
            if !value.is_null() {
                entries.push(Chunk {
                    base: first.plus(entries.len() as i64),
                    bytes: bytes_of(&value),
                });
            }
        }
        put_bundle(transaction, &entries)
    }
}

fn put_bundle(transaction: &IdbTransaction, entries: &[Chunk]) -> Result<(), JsValue> {
    match entries {
        [] => Ok(()),
        _ => put_rows(&store_in(transaction, JOURNAL)?, ENTRIES, &bundle(entries)),
    }
}
