//! A broker's storage in IndexedDB. Each broker has its own database.
//!
//! ```text
//! store     key              value
//! meta      key              Uint8Array
//! segments  [log, base]      Uint8Array: one row per segment
//! chunks    see `rows`       Uint8Array: a run of whole record batches, or a piece of it
//! ```
//!
//! `log` is the text of a `LogId`. Consecutive writes, of all logs, share a transaction (group commit), and so do
//! consecutive reads. When the cluster's owner opens the database, earlier owners can no longer write to it: see
//! `turns`. For earlier formats see `migrations`.

mod catalog;
mod connection;
mod garbage;
mod migrations;
mod reading;
mod reclaiming;
mod reserve;
mod rows;
mod turns;
mod webkit;

use std::cell::{Cell, RefCell};

use gloo_timers::future::TimeoutFuture;
use rexie::{KeyRange, ObjectStore, Rexie, Store, Transaction, TransactionMode};
use wasm_bindgen::JsValue;
use web_sys::IdbTransaction;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError, IoId, IoOp, IoResult, SegmentRow};
use tabmq_storage::space::{Remedy, Space};
use tabmq_storage::{Inventory, Storage};

use connection::{Connection, Mode, delete_database, io_error};
use migrations::{CHUNKS, META, SEGMENTS, VERSION};
use reading::{Reading, RowSize};
use reclaiming::{Reclaiming, count_anew};
use rows::{bytes_of, key_of, log_key, range, rows_of, span, value_of};
use turns::Turns;

pub use reserve::Reserve;
pub use webkit::keeps_what_workers_leave;

/// How often a refused write looks for room before it fails.
const LOOKS_MAX: usize = 5;
/// Time between two looks if this broker has deleted nothing, in milliseconds.
const LOOK_WAIT_MS: u32 = 200;

/// The database of one broker.
pub struct IndexedDb {
    name: String,
    connection: Connection,
    /// `None` if the database was opened without an owner. Then nobody can take it over.
    turns: Option<Turns>,
    abort_next: Cell<bool>,
    /// Logs whose last write failed. They refuse appends until a truncation succeeds.
    poisoned: RefCell<SortedSet<LogId>>,
    /// The mean row size of each log, from its last read.
    row_sizes: RefCell<SortedMap<LogId, RowSize>>,
    reserve: Option<Reserve>,
    space: Cell<Space>,
    reclaiming: Reclaiming,
}

/// What was tried to make room for one write.
#[derive(Default)]
struct Tries {
    counted_anew: bool,
    looks: usize,
}

impl Storage for IndexedDb {
    async fn execute(&self, ops: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut results = Vec::with_capacity(ops.len());
        let mut ops = ops.into_iter().peekable();
        while let Some(first) = ops.next() {
            let reads = is_read(&first.1);
            let mut run = vec![first];
            while let Some(next) = ops.next_if(|(_, op)| is_read(op) == reads) {
                run.push(next);
            }
            if reads {
                results.extend(self.read_run(run).await);
            } else {
                results.extend(self.write_run(run).await);
            }
        }
        results
    }

    async fn inventory(&self) -> Result<Inventory, IoError> {
        // A short-lived connection of its own, because rexie does not close it when a newer version wants to migrate.
        let db = rexie(&self.name).await?;
        let inventory = read_inventory(&db).await;
        db.close();
        inventory
    }
}

impl IndexedDb {
    /// Opens or creates the database `name`. Migrates an older format, refuses a newer one.
    pub async fn open(name: &str) -> Result<IndexedDb, IoError> {
        Ok(IndexedDb {
            name: name.to_owned(),
            connection: Connection::open(name).await?,
            turns: None,
            abort_next: Cell::new(false),
            poisoned: RefCell::default(),
            row_sizes: RefCell::default(),
            reserve: None,
            space: Cell::default(),
            reclaiming: Reclaiming::default(),
        })
    }

    /// Opens the database as the cluster's owner with number `epoch`. From then on writes of earlier owners have no
    /// effect. Fails if a later owner has the database. Uses the reserve if the quota is reached.
    pub async fn open_as_owner(
        name: &str,
        epoch: f64,
        reserve: Option<Reserve>,
    ) -> Result<IndexedDb, IoError> {
        let mut db = IndexedDb::open(name).await?;
        db.reserve = reserve;
        let mut tries = Tries::default();
        db.turns = loop {
            match Turns::begin(&db.connection, epoch).await {
                Err(IoError::QuotaExceeded) if db.make_room(&mut tries).await => {}
                begun => break Some(begun?),
            }
        };
        Ok(db)
    }

    /// True while clients' records are refused because the quota is reached.
    pub fn is_full(&self) -> bool {
        self.space.get().is_full()
    }

    /// Sets the reserve aside again if there is room. Ask now and then while it is full, and once after opening; not while
    /// operations are under way.
    pub async fn look_for_room(&self) {
        if self.is_full() {
            self.reclaim().await;
        }
        // Without a reserve only a write can tell.
        let space = match &self.reserve {
            Some(reserve) => reserve.restore().await,
            None => Space::Open,
        };
        self.enter(space);
        if !self.is_full() {
            self.reclaiming.end();
        }
    }

    /// The other brokers are told before a part of the reserve is released: they would fill it with records.
    fn enter(&self, space: Space) {
        let was = self.space.replace(space);
        if let Some(reserve) = self.reserve.as_ref().filter(|_| was.is_full() != space.is_full()) {
            reserve.tell_peers(space.is_full());
        }
    }

    /// The quota has refused a write. False when there is nothing more to do about it.
    async fn make_room(&self, tries: &mut Tries) -> bool {
        if self.is_full() && !std::mem::replace(&mut tries.counted_anew, true) {
            // One that fails is followed by a refusal, and that by the next remedy.
            let _ = count_anew(&self.name).await;
            return true;
        }
        tries.counted_anew = false;
        let mut space = self.space.get();
        let remedy = space.refused();
        self.enter(space);
        match (remedy, &self.reserve) {
            (Remedy::Release(part), Some(reserve)) => reserve.give(part).await,
            (Remedy::LeaveOut | Remedy::Release(_), _) => {}
            (Remedy::Nothing, _) => {
                tries.looks += 1;
                if tries.looks > LOOKS_MAX {
                    return false;
                }
                if !self.reclaim().await {
                    // Another broker may be at it: all databases of a site count together.
                    TimeoutFuture::new(LOOK_WAIT_MS).await;
                }
            }
        }
        true
    }

    /// False when there is nothing to give back any more.
    async fn reclaim(&self) -> bool {
        self.reclaiming.is_under_way() && self.reclaiming.step(&self.connection, &self.name).await.is_ok()
    }

    /// True while the browser is being made to give back the space of what was deleted: room may be there soon.
    pub fn expects_room(&self) -> bool {
        self.is_full() && self.reclaiming.is_under_way()
    }

    /// True once another owner, or a restarted worker of the same broker, has the database. Writes have no effect any more.
    pub fn is_lost(&self) -> bool {
        self.turns.as_ref().is_some_and(Turns::are_lost)
    }

    fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Deletes the database `name`.
    pub async fn delete(name: &str) -> Result<(), IoError> {
        delete_database(name).await
    }

    /// Closes the connection, so that the database can be deleted or opened elsewhere.
    pub fn close(&self) {
        self.connection.close();
    }

    /// Makes the next write's transaction fail. For tests.
    pub fn abort_next_write(&self) {
        self.abort_next.set(true);
    }

    async fn write_run(&self, run: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut tries = Tries::default();
        let (outcome, refused, poisoned) = loop {
            if !self.is_full() && self.reserve.as_ref().is_some_and(Reserve::peers_full) {
                self.space.set(Space::Full);
            }
            let (refused, poisoned) = self.refusals(&run);
            let taken = run.iter().zip(&refused).filter(|(_, refused)| refused.is_none());
            let outcome = self.write(taken.map(|((_, op), _)| op)).await;
            if outcome == Err(IoError::QuotaExceeded) && self.make_room(&mut tries).await {
                continue;
            }
            break (outcome, refused, poisoned);
        };
        if outcome.is_ok() {
            *self.poisoned.borrow_mut() = poisoned;
            if self.reclaiming.remember(run.iter().map(|(_, op)| op)) && self.is_full() {
                // At once: until then what is deleted counts twice, and others can't write.
                self.reclaim().await;
            }
        } else {
            self.poisoned.borrow_mut().extend(run.iter().filter_map(|(_, op)| op.log()));
        }
        let result = |refused| match (refused, &outcome) {
            (Some(error), _) | (None, Err(error)) => IoResult::Failed(IoError::clone(error)),
            (None, Ok(())) => IoResult::Done,
        };
        run.iter().zip(&refused).map(|((id, _), refused)| (*id, result(refused.as_ref()))).collect()
    }

    /// Why each operation of a run is left out, if it is; and the logs that are poisoned when the others are done. Left out are a
    /// poisoned log's appends (one that is truncated in this run is sound again from there on), and what is not taken while
    /// storage is full.
    fn refusals(&self, run: &[(IoId, IoOp)]) -> (Vec<Option<IoError>>, SortedSet<LogId>) {
        let space = self.space.get();
        let mut poisoned = self.poisoned.borrow().clone();
        let refusal = |(_, op): &(IoId, IoOp)| {
            let log = op.log();
            match op {
                IoOp::Append { log, .. } if poisoned.contains(log) => return Some(IoError::Poisoned),
                IoOp::Truncate { log, .. } | IoOp::DeleteLog { log } => {
                    poisoned.remove(log);
                }
                _ if space.takes(op) => {}
                _ => {
                    poisoned.extend(log);
                    return Some(IoError::QuotaExceeded);
                }
            }
            None
        };
        let refusals = run.iter().map(refusal).collect();
        (refusals, poisoned)
    }

    async fn write(&self, ops: impl Iterator<Item = &IoOp>) -> Result<(), IoError> {
        let ops: Vec<&IoOp> = ops.collect();
        if ops.is_empty() {
            return Ok(());
        }
        // Uses as few stores as possible: if a worker ends during the transaction, only these are blocked.
        let only_meta = ops.iter().all(|op| op.log().is_none());
        let only_chunks = ops.iter().all(|op| matches!(op, IoOp::Append { rows, .. } if rows.is_empty()));
        let stores: &[&str] = match (only_meta, only_chunks) {
            (true, _) => &[META],
            (_, true) if self.turns.is_none() => &[CHUNKS],
            (_, true) => &[META, CHUNKS],
            _ => &[META, SEGMENTS, CHUNKS],
        };
        let strict = ops.iter().any(|op| op.flushes());
        let abort = self.abort_next.take();
        let requests = |transaction: &IdbTransaction| {
            self.turns.iter().try_for_each(|turns| turns.take(transaction))?;
            ops.iter().try_for_each(|op| put(transaction, op))?;
            if abort { transaction.abort() } else { Ok(()) }
        };
        let Some(turns) = &self.turns else {
            return self.connection.transact(stores, Mode::Write { strict }, requests).await;
        };
        turns.prepare(&self.connection).await?;
        let outcome = self.connection.transact(stores, turns.mode(strict), requests).await;
        turns.taken(&self.connection, outcome).await
    }

    /// The reads of a run share transactions until each is complete.
    async fn read_run(&self, run: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let known = self.row_sizes.borrow().clone();
        let mut reads: Vec<Reading> = run.iter().map(|(_, op)| Reading::new(op, &known)).collect();
        let mut failure = None;
        while failure.is_none() && reads.iter().any(Reading::wants_more) {
            let requests = |transaction: &IdbTransaction| {
                let chunks = transaction.object_store(CHUNKS)?;
                reads.iter_mut().try_for_each(|read| read.ask(&chunks))
            };
            failure = match self.connection.transact(&[CHUNKS], Mode::Read, requests).await {
                Ok(()) => reads.iter_mut().find_map(|read| read.take().err()),
                Err(error) => Some(error),
            };
        }
        self.row_sizes.borrow_mut().extend(reads.iter().filter_map(Reading::row_size));
        let result = |read: Reading| match &failure {
            Some(error) => IoResult::Failed(error.clone()),
            None => IoResult::Read(read.finish()),
        };
        run.into_iter().zip(reads).map(|((id, _), read)| (id, result(read))).collect()
    }
}

async fn read_inventory(db: &Rexie) -> Result<Inventory, IoError> {
    let transaction = db.transaction(&[META, SEGMENTS], TransactionMode::ReadOnly).map_err(io_error)?;
    let mut inventory = Inventory::default();
    for (key, value) in entries(&store(&transaction, META)?).await? {
        if let Some(key) = key.as_string() {
            inventory.meta.insert(key, bytes_of(&value));
        }
    }
    for (key, value) in entries(&store(&transaction, SEGMENTS)?).await? {
        if let Some((log, base)) = log_key(&key) {
            let rows = inventory.rows.entry(log).or_default();
            rows.push(SegmentRow { base, bytes: bytes_of(&value) });
        }
    }
    Ok(inventory)
}

fn text(error: &IoError) -> JsValue {
    JsValue::from_str(&format!("{error:?}"))
}

/// Opens an existing database of the current version.
async fn rexie(name: &str) -> Result<Rexie, IoError> {
    Rexie::builder(name)
        .version(VERSION)
        .add_object_store(ObjectStore::new(META))
        .add_object_store(ObjectStore::new(SEGMENTS))
        .add_object_store(ObjectStore::new(CHUNKS))
        .build()
        .await
        .map_err(io_error)
}

fn is_read(op: &IoOp) -> bool {
    matches!(op, IoOp::Read { .. })
}

/// Makes the requests of one operation. The end of the transaction shows whether they succeed.
fn put(transaction: &IdbTransaction, op: &IoOp) -> Result<(), JsValue> {
    let delete = |name: &str, range: Result<KeyRange, IoError>| {
        let range: JsValue = range.map_err(|error| text(&error))?.into();
        transaction.object_store(name)?.delete(&range).map(drop)
    };
    match op {
        IoOp::WriteMeta { key, value, .. } => {
            let store = transaction.object_store(META)?;
            store.put_with_key(&value_of(value), &JsValue::from_str(key)).map(drop)
        }
        IoOp::Append { log, chunks, rows, .. } => put_all(transaction, *log, chunks, rows),
        IoOp::Truncate { log, to, keep, rows } => {
            // Also deletes the old rows of the chunk to keep: there may have been more pieces.
            delete(CHUNKS, range(*log, keep.as_ref().map_or(*to, |kept| kept.base.min(*to))))?;
            delete(SEGMENTS, range(*log, *to))?;
            put_all(transaction, *log, keep.as_slice(), rows)
        }
        IoOp::Rewrite { log, from, to, chunks, rows, gone } => {
            // IndexedDB refuses an empty key range.
            if from < to {
                delete(CHUNKS, span(*log, *from, *to))?;
            }
            for base in gone {
                transaction.object_store(SEGMENTS)?.delete(&key_of(*log, *base))?;
            }
            put_all(transaction, *log, chunks, rows)
        }
        IoOp::DeleteBefore { log, before } => {
            delete(CHUNKS, span(*log, Offset::ZERO, *before))?;
            delete(SEGMENTS, span(*log, Offset::ZERO, *before))
        }
        IoOp::DeleteLog { log } => {
            delete(CHUNKS, range(*log, Offset::ZERO))?;
            delete(SEGMENTS, range(*log, Offset::ZERO))
        }
        IoOp::Read { .. } => unreachable!("a read is not written"),
    }
}

fn put_all(
    transaction: &IdbTransaction,
    log: LogId,
    chunks: &[Chunk],
    rows: &[SegmentRow],
) -> Result<(), JsValue> {
    if !chunks.is_empty() {
        let store = transaction.object_store(CHUNKS)?;
        for (key, value) in chunks.iter().flat_map(|chunk| rows_of(log, chunk)) {
            store.put_with_key(&value, &key)?;
        }
    }
    if !rows.is_empty() {
        let store = transaction.object_store(SEGMENTS)?;
        for row in rows {
            store.put_with_key(&value_of(&row.bytes), &key_of(log, row.base))?;
        }
    }
    Ok(())
}

fn store(transaction: &Transaction, name: &str) -> Result<Store, IoError> {
    transaction.store(name).map_err(io_error)
}

/// All keys and values, ascending. Uses two bulk requests, because a cursor needs a round trip per record.
async fn entries(store: &Store) -> Result<Vec<(JsValue, JsValue)>, IoError> {
    let (keys, values) = (store.get_all_keys(None, None), store.get_all(None, None));
    let (keys, values) = (keys.await.map_err(io_error)?, values.await.map_err(io_error)?);
    Ok(keys.into_iter().zip(values).collect())
}
