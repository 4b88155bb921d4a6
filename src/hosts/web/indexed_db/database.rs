//! The IndexedDB transactions behind `tabmq_storage`'s `Database`: commits, reads, and the listing
//! of what is stored. An owner's commits are fenced: see `turns`.

use std::cell::{Cell, RefCell};
use std::ops::Range;

use js_sys::Array;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::IdbTransaction;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError, SegmentRow};
use tabmq_storage::Inventory;
use tabmq_storage::change::Change;
use tabmq_storage::database::{Commit, Database, Read};

use super::connection::{Connection, Mode, store_in, thrown};
use super::inline::Inline;
use super::listing::Listing;
use super::migrations::{CHUNKS, JOURNAL, META, SEGMENTS};
use super::reading::{ChunkRead, RowSize, text};
use super::rows::{between_logs, bytes_of, key_of, log_key, put_rows, span, store_of, value_of};
use super::turns::Turns;
use super::unreadable::Unreadable;

/// How many keys of chunks opening lists for each log.
const LISTED_KEYS_EACH: u32 = 4;

/// The object stores of one broker's database.
pub(crate) struct Stores {
    pub connection: Connection,
    /// `None` if the database was opened without an owner. Then nobody can take it over.
    pub turns: Option<Turns>,
    pub inline: Inline,
    pub unreadable: Unreadable,
    pub abort_next: Cell<bool>,
    /// The mean row size of each log, from its last read.
    row_sizes: RefCell<SortedMap<LogId, RowSize>>,
}

impl Stores {
    pub(crate) fn new(connection: Connection) -> Stores {
        Stores {
            connection,
            turns: None,
            inline: Inline::default(),
            unreadable: Unreadable::default(),
            abort_next: Cell::new(false),
            row_sizes: RefCell::default(),
        }
    }

    /// All small values and segment rows. Uses bulk requests, because a cursor needs a round trip
    /// for each.
    pub(crate) async fn inventory(&self) -> Result<Inventory, IoError> {
        let requests = |transaction: &IdbTransaction| {
            let all = |name| Listing::of(&transaction.object_store(name)?, &JsValue::UNDEFINED, 0);
            Ok([all(META)?, all(SEGMENTS)?])
        };
        let stores = match self
            .connection
            .transact(&[META, SEGMENTS], Mode::Read, requests)
            .await
        {
            Ok([meta, segments]) => [meta.lists()?, segments.lists()?],
            Err(_) => [
                self.unreadable.all(&self.connection, META).await?,
                self.unreadable.all(&self.connection, SEGMENTS).await?,
            ],
        };

        let mut inventory = Inventory::default();
        let mut inline_owner = None;
        for (keys, values) in stores {
            for (key, value) in keys.iter().zip(values.iter()) {
                if let Some(key) = key.as_string() {
                    inventory.meta.insert(key, bytes_of(&value));
                } else if let Some((log, base)) = log_key(&key) {
                    inventory.rows.entry(log).or_default().push(SegmentRow {
                        base,
                        bytes: bytes_of(&value),
                    });
                } else if !value.is_null() {
                    inline_owner = key.unchecked_ref::<Array>().get(0).as_f64();
                }
            }
        }

        if let (None, Some(epoch)) = (&self.turns, inline_owner) {
            // Inline entries are stored with the owner's turns. Only a new opening may move them
            // out.
            Turns::begin(&self.connection, epoch).await?;
        }
        Ok(inventory)
    }

    /// Adds the logs that have chunks, but have lost their only segment row. Otherwise they would
    /// begin anew, and overwrite these chunks.
    pub(crate) async fn add_logs_without_rows(
        &self,
        inventory: &mut Inventory,
    ) -> Result<(), IoError> {
        // One listing covers many small logs. After its end, each gap between two known logs takes
        // a request.
        let limit = LISTED_KEYS_EACH * (inventory.rows.len() as u32 + 1);
        let list = |transaction: &IdbTransaction| {
            transaction
                .object_store(CHUNKS)?
                .get_all_keys_with_key_and_limit(&JsValue::UNDEFINED, limit)
        };
        let keys = self
            .connection
            .transact(&[CHUNKS], Mode::Read, list)
            .await?;
        let keys: Array = keys
            .result()
            .map_err(|error| thrown(&error))?
            .unchecked_into();

        let mut last = None;
        for (log, _) in keys.iter().filter_map(|key| log_key(&key)) {
            inventory.rows.entry(*last.insert(log)).or_default();
        }
        if keys.length() < limit {
            return Ok(());
        }

        let last = last.map(|log| log.to_string()).unwrap_or_default();
        let mut known: Vec<String> = inventory
            .rows
            .keys()
            .map(LogId::to_string)
            .filter(|log| *log > last)
            .collect();
        known.extend([last, char::MAX.to_string()]);
        known.sort_unstable();
        let mut gaps: Vec<(String, &String)> = known.iter().cloned().zip(&known[1..]).collect();
        while !gaps.is_empty() {
            let requests = |transaction: &IdbTransaction| {
                let chunks = transaction.object_store(CHUNKS)?;
                let first_in = |(after, before): &(String, &String)| {
                    chunks.get_key(
                        &between_logs(after, before)
                            .map_err(|error| text(&error))?
                            .into(),
                    )
                };
                gaps.iter().map(first_in).collect::<Result<Vec<_>, _>>()
            };

            let requests = self
                .connection
                .transact(&[CHUNKS], Mode::Read, requests)
                .await?;
            for ((after, before), request) in std::mem::take(&mut gaps).into_iter().zip(requests) {
                if let Some((log, _)) = log_key(&request.result().map_err(|error| thrown(&error))?)
                {
                    inventory.rows.entry(log).or_default();
                    gaps.extend(
                        Some((log.to_string(), before))
                            .filter(|(log, _)| *log > after && log < before),
                    );
                }
            }
        }
        Ok(())
    }
}

impl Database for Stores {
    async fn commit(&self, commit: &Commit) -> Result<(), IoError> {
        // Uses as few stores as possible: the others can be read meanwhile, and if a worker ends
        // during the transaction, only these are blocked.
        let mut stores = vec![META];
        for change in &commit.changes {
            include(&mut stores, store_of(change.log));
            if !change.rows.is_empty() || !change.rows_gone.is_empty() {
                include(&mut stores, SEGMENTS);
            }
        }

        let mut mode = Mode::Write {
            strict: commit.flush,
        };
        let mut inline = None;
        // Tidying deletes the rows of earlier turns, so their inline entries must move with it.
        let mut tidies = false;
        if let Some(turns) = &self.turns {
            turns.prepare(&self.connection).await?;
            mode = turns.mode(commit.flush);
            inline = self
                .inline
                .entry_of(commit)
                .filter(|_| !turns.need_tidying());
            let follows_inline = !self.inline.is_empty() && stores.contains(&JOURNAL);
            tidies = inline.is_none() && (turns.need_tidying() || follows_inline);
        }
        if inline.is_some() {
            stores.truncate(1);
        } else if tidies {
            include(&mut stores, JOURNAL);
        }

        let abort = self.abort_next.take();
        let requests = |transaction: &IdbTransaction| {
            if let Some(turns) = &self.turns {
                turns.take(
                    transaction,
                    &inline.map_or(JsValue::NULL, |entry| value_of(&entry.bytes)),
                    tidies,
                )?;
            }
            if tidies {
                self.inline.put(transaction)?;
            }
            for (key, value) in &commit.meta {
                transaction
                    .object_store(META)?
                    .put_with_key(&value_of(value), &JsValue::from_str(key))?;
            }
            if inline.is_none() {
                commit
                    .changes
                    .iter()
                    .try_for_each(|change| request(transaction, change))?;
            }
            if abort { transaction.abort() } else { Ok(()) }
        };
        let outcome = self.connection.transact(&stores, mode, requests).await;

        let Some(turns) = &self.turns else {
            return outcome;
        };
        turns.taken(&self.connection, outcome, tidies).await?;
        match inline {
            Some(entry) => self.inline.push(entry),
            None if tidies => self.inline.clear(),
            None => {}
        }
        Ok(())
    }

    async fn read(&self, reads: &[Read]) -> Result<Vec<Vec<Chunk>>, IoError> {
        if let Ok(found) = StrictStores(self).read(reads).await {
            return Ok(found);
        }

        let mut found = Vec::new();
        for read in reads {
            // Boxed, so that it does not enlarge the future of every read.
            found.push(Box::pin(self.unreadable.read(&self.connection, *read)).await?);
        }
        Ok(found)
    }
}

/// A view of the stores in which a read fails if one of its values is unreadable. Work that
/// replaces the rows that it has read needs this, or it would make the loss permanent.
pub(crate) struct StrictStores<'a>(pub &'a Stores);

impl Database for StrictStores<'_> {
    async fn commit(&self, commit: &Commit) -> Result<(), IoError> {
        self.0.commit(commit).await
    }

    /// The reads share transactions until each is complete.
    async fn read(&self, reads: &[Read]) -> Result<Vec<Vec<Chunk>>, IoError> {
        let Stores {
            connection,
            row_sizes,
            ..
        } = self.0;
        let mut stores = Vec::new();
        let mut readings = Vec::new();
        for read in reads {
            include(&mut stores, store_of(read.log));
            readings.push(ChunkRead::new(read, row_sizes.borrow().get(&read.log)));
        }

        while readings.iter().any(ChunkRead::wants_more) {
            let requests = |transaction: &IdbTransaction| {
                readings
                    .iter_mut()
                    .try_for_each(|reading| reading.ask(transaction))
            };
            connection.transact(&stores, Mode::Read, requests).await?;
            readings.iter_mut().try_for_each(ChunkRead::take)?;
        }

        row_sizes
            .borrow_mut()
            .extend(readings.iter().filter_map(ChunkRead::row_size));
        Ok(readings.into_iter().map(ChunkRead::finish).collect())
    }
}

fn include(stores: &mut Vec<&'static str>, store: &'static str) {
    if !stores.contains(&store) {
        stores.push(store);
    }
}

/// Makes the requests of one change. The end of the transaction shows whether they succeed.
fn request(transaction: &IdbTransaction, change: &Change) -> Result<(), JsValue> {
    let log = change.log;
    let delete = |store: &str, range: &Range<Offset>| {
        // IndexedDB refuses an empty key range.
        if !range.is_empty() {
            let keys = span(log, range.start, range.end).map_err(|error| text(&error))?;
            transaction.object_store(store)?.delete(&keys.into())?;
        }
        Ok::<(), JsValue>(())
    };

    delete(store_of(log), &change.chunks_gone)?;
    delete(SEGMENTS, &change.rows_gone)?;
    for chunk in &change.chunks {
        put_rows(&store_in(transaction, store_of(log))?, log, chunk)?;
    }
    for row in &change.rows {
        store_in(transaction, SEGMENTS)?
            .put_with_key(&value_of(&row.bytes), &key_of(log, row.base))?;
    }
    Ok(())
}
