//! A broker's storage in IndexedDB. Each broker has its own database.
//!
//! ```text
//! store     key              value
//! meta      key              Uint8Array
//! segments  [log, base]      Uint8Array: one row per segment
//! chunks    see `rows`       Uint8Array: a run of whole record batches, a piece of it, or a
//!                            bundle of such chunks
//! journal   as for chunks    Uint8Array: an entry of the write-ahead log (`storage::wal`), a piece of
//!                            it, or a bundle of entries
//! ```
//!
//! `log` is the text of a `LogId`, and `base` is a base offset. The store `journal` holds the
//! write-ahead log, from which appends are later flushed into `chunks`.
//!
//! Consecutive writes, of all logs, share a transaction (group commit), and so do consecutive
//! reads. When the cluster's owner opens the database, earlier owners can no longer write to it:
//! see `turns`. For earlier formats see `migrations`.

mod catalog;
mod connection;
mod database;
mod garbage;
mod inline;
mod listing;
mod migrations;
mod pending;
mod reading;
mod reclaiming;
mod reserve;
mod rows;
mod turns;
mod unreadable;
mod webkit;

use std::cell::{Cell, RefCell};

use gloo_timers::future::TimeoutFuture;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::LogId;
use tabmq_log::Opened;
use tabmq_log::io::{IoError, IoId, IoOp, IoResult};
use tabmq_storage::change::{Change, NONE};
use tabmq_storage::database::{Commit, Database, Read};
use tabmq_storage::space::{RetryStep, Space};
use tabmq_storage::wal::{Due, ENTRIES, WriteAheadLog, with_entries_of};
use tabmq_storage::{Inventory, Storage};

use connection::{Connection, delete_database};
use database::{Stores, StrictStores};
use reclaiming::{Reclaiming, count_anew};
use turns::Turns;

pub(crate) use pending::Pending;
pub use reserve::Reserve;
pub use webkit::keeps_what_workers_leave;

/// How often a refused write polls for room before it fails, once this broker has nothing to
/// reclaim.
const POLLS_MAX: usize = 5;
/// The most parts of other brokers' reserves that one write releases. These brokers may set them
/// aside again meanwhile.
const RELEASES_MAX: usize = 32;
/// Time between two polls for room if this broker has deleted nothing, in milliseconds.
const POLL_WAIT_MS: u32 = 200;
/// Time between two steps of reclaiming for a refused write, in milliseconds.
const RECLAIM_WAIT_MS: u32 = 30;

/// The `Storage` of one broker in a browser.
pub struct IndexedDb {
    name: String,
    stores: Stores,
    wal: WriteAheadLog,
    /// Logs whose last write failed. They refuse appends until a truncation succeeds.
    poisoned: RefCell<SortedSet<LogId>>,
    /// Space that is set aside, and released when the quota is reached: see `reserve`.
    reserve: Option<Reserve>,
    space: Cell<Space>,
    reclaiming: Reclaiming,
}

/// What was tried to make room for one write.
#[derive(Default)]
struct RoomAttempts {
    /// True if the last attempt made the browser recount the space in use.
    was_recounted: bool,
    polls: usize,
    releases: usize,
}

impl Storage for IndexedDb {
    async fn execute(&self, ops: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut results = Vec::with_capacity(ops.len());
        let mut ops = ops.into_iter().peekable();
        while let Some(first) = ops.next() {
            // Consecutive reads share a transaction, and so do consecutive writes.
            let is_read_run = is_read(&first.1);
            let mut run = vec![first];
            while let Some(next) = ops.next_if(|(_, op)| is_read(op) == is_read_run) {
                run.push(next);
            }

            if is_read_run {
                results.extend(self.read_run(run).await);
            } else {
                results.extend(self.write_run(run).await);
            }
        }
        results
    }

    async fn inventory(&self) -> Result<Inventory, IoError> {
        let mut inventory = self.stores.inventory().await?;
        self.wal.complete(&self.stores, &mut inventory).await?;
        self.stores.add_logs_without_rows(&mut inventory).await?;
        Ok(inventory)
    }
}

impl IndexedDb {
    /// Opens or creates the database `name`. Migrates an older format, refuses a newer one.
    pub async fn open(name: &str) -> Result<IndexedDb, IoError> {
        Ok(IndexedDb {
            name: name.to_owned(),
            stores: Stores::new(Connection::open(name).await?),
            // A file can be lost, and an entry has the records of many logs.
            wal: with_entries_of(rows::FILELESS_BYTES_MAX),
            poisoned: RefCell::default(),
            reserve: None,
            space: Cell::default(),
            reclaiming: Reclaiming::default(),
        })
    }

    /// Opens the database as the cluster's owner with number `epoch`. From then on writes of
    /// earlier owners have no effect. Fails if a later owner has the database. Uses the reserve if
    /// the quota is reached.
    pub async fn open_as_owner(
        name: &str,
        epoch: f64,
        reserve: Option<Reserve>,
    ) -> Result<IndexedDb, IoError> {
        let mut db = loop {
            match (IndexedDb::open(name).await, &reserve) {
                (Err(IoError::QuotaExceeded), Some(reserve))
                    if reserve.release_any_part().await => {}
                (opened, _) => break opened?,
            }
        };

        db.reserve = reserve;
        let mut attempts = RoomAttempts::default();
        db.stores.turns = loop {
            match Turns::begin(db.connection(), epoch).await {
                Err(IoError::QuotaExceeded) if db.make_room(&mut attempts).await => {}
                begun => break Some(begun?),
            }
        };
        Ok(db)
    }

    /// True while clients' records are refused because the quota is reached.
    pub fn is_full(&self) -> bool {
        self.space.get().is_full()
    }

    /// Sets the reserve aside again if there is room. Call it once after opening and periodically
    /// while the storage is full, but not while operations are under way.
    pub async fn look_for_room(&self) {
        if self.is_full() {
            self.reclaiming.note_poll();
            if !self.reclaim().await {
                self.connection().recount().await;
            }
        }

        // Without a reserve, only the next write can show whether there is room.
        let space = match &self.reserve {
            Some(reserve) => reserve.restore(self.reclaiming.take_has_deleted()).await,
            None => Space::Open,
        };
        self.enter(space);
        if !self.is_full() {
            self.reclaiming.end();
        }
    }

    /// Changes the state of the space. The other brokers are told before a part of the reserve is
    /// released, because they would fill it with records.
    fn enter(&self, space: Space) {
        let was = self.space.replace(space);
        if let Some(reserve) = self
            .reserve
            .as_ref()
            .filter(|_| was.is_full() != space.is_full())
        {
            reserve.tell_peers(space.is_full());
        }

        if space == Space::AllSpent && was != space {
            // Rows that were deleted, also before this opening, may still count twice.
            self.reclaiming.begin_search();
        }
    }

    /// Tries the next way to make room after the quota has refused a write. False if none is left.
    async fn make_room(&self, attempts: &mut RoomAttempts) -> bool {
        if self.is_full() && !std::mem::replace(&mut attempts.was_recounted, true) {
            // If the recount fails, the write is refused again, which leads to the next remedy.
            let _ = count_anew(&self.name).await;
            return true;
        }

        attempts.was_recounted = false;
        let mut space = self.space.get();
        let step = space.refused();
        self.enter(space);

        match (step, &self.reserve) {
            (RetryStep::Release(part), Some(reserve)) => reserve.release_part(part).await,
            (RetryStep::LeaveOut | RetryStep::Release(_), _) => {}
            (RetryStep::Nothing, Some(reserve))
                if attempts.releases < RELEASES_MAX && reserve.release_any_part().await =>
            {
                attempts.releases += 1;
            }
            (RetryStep::Nothing, _) => {
                let reclaims = self.reclaim().await;
                attempts.polls += usize::from(!reclaims);
                if attempts.polls > POLLS_MAX {
                    return false;
                }
                // The browser compacts in the background. Another broker may also be freeing space,
                // as all databases of a site share the quota.
                TimeoutFuture::new(if reclaims {
                    RECLAIM_WAIT_MS
                } else {
                    POLL_WAIT_MS
                })
                .await;
            }
        }
        true
    }

    /// Takes one step to make the browser free the space of deleted rows. False if there is no more
    /// to free.
    async fn reclaim(&self) -> bool {
        self.reclaiming.is_under_way()
            && self
                .reclaiming
                .step(self.connection(), &self.name)
                .await
                .is_ok()
    }

    /// True while the browser is being made to give back the space of what was deleted: room may be
    /// there soon.
    pub fn expects_room(&self) -> bool {
        self.is_full() && self.reclaiming.is_under_way()
    }

    /// True once another owner, or a restarted worker of the same broker, has the database. Writes
    /// have no effect any more.
    pub fn is_lost(&self) -> bool {
        self.stores.turns.as_ref().is_some_and(Turns::are_lost)
    }

    fn connection(&self) -> &Connection {
        &self.stores.connection
    }

    /// Deletes the database `name`.
    pub async fn delete(name: &str) -> Result<(), IoError> {
        delete_database(name).await
    }

    /// Closes the connection, so that the database can be deleted or opened elsewhere.
    pub fn close(&self) {
        self.connection().close();
    }

    /// Makes the next write's transaction fail. For tests.
    pub fn abort_next_write(&self) {
        self.stores.abort_next.set(true);
    }

    /// See `Unreadable::begin_opening`.
    pub(crate) fn begin_opening(&self) {
        self.stores.unreadable.begin_opening();
    }

    /// See `Unreadable::end_opening`.
    pub(crate) fn end_opening(&self, opened: &mut Opened) {
        self.stores.unreadable.end_opening(opened);
    }

    /// See `WriteAheadLog::take_damaged`.
    pub(crate) fn take_damaged_entries(&self) -> Vec<(tabmq_base::types::Offset, usize)> {
        self.wal.take_damaged()
    }

    /// How soon `move_some` is needed. The reserve must be able to cover a flush that the quota
    /// interrupts. While the storage is full, a flush is due only if it frees space.
    pub fn due(&self) -> Due {
        match self.is_full() {
            false => self.wal.due_within(
                self.reserve
                    .as_ref()
                    .and_then(Reserve::size)
                    .unwrap_or(usize::MAX),
            ),
            true if self.wal.frees_space() => Due::Soon,
            true => Due::Never,
        }
    }

    /// Flushes a part of the write-ahead log into the logs. False if that has failed. Don't call it
    /// while writes are under way.
    pub async fn move_some(&self) -> bool {
        self.move_step().await.is_ok()
    }

    async fn move_step(&self) -> Result<(), IoError> {
        if !self.stores.inline.is_empty() {
            // A step deletes entries by their rows, and reads the rows if it fails, so inline
            // entries need rows first. Any change of the write-ahead log's store gives them rows,
            // even this empty deletion.
            let changes = vec![Change::deletion(ENTRIES, NONE, NONE)];
            self.stores
                .commit(&Commit {
                    changes,
                    ..Commit::default()
                })
                .await?;
        }

        let moved = self.wal.step(&self.stores).await;
        if moved == Ok(true) && self.is_full() {
            self.reclaiming.remember_log(ENTRIES);
            self.reclaim().await;
        }
        moved.map(drop)
    }

    /// True if `merge_some` has something to do.
    pub fn may_merge(&self) -> bool {
        !self.is_full() && self.wal.may_merge()
    }

    /// Merges the chunks of a closed segment into one large row. False if that has failed. Don't
    /// call it while operations are under way.
    pub async fn merge_some(&self) -> bool {
        self.wal.merge(&StrictStores(&self.stores)).await.is_ok()
    }

    /// Writes consecutive operations in one transaction, and repeats it while room can be made.
    async fn write_run(&self, run: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut attempts = RoomAttempts::default();
        let (outcome, refused, poisoned) = loop {
            if !self.is_full() && self.reserve.as_ref().is_some_and(Reserve::peers_full) {
                self.space.set(Space::Full);
            }

            let (refused, poisoned) = self.refusals(&run);
            let accepted = run
                .iter()
                .zip(&refused)
                .filter(|(_, refused)| refused.is_none());
            let accepted: Vec<&IoOp> = accepted.map(|((_, op), _)| op).collect();
            let outcome = if accepted.is_empty() {
                Ok(())
            } else {
                self.write(&accepted).await
            };

            if outcome == Err(IoError::QuotaExceeded) && self.make_room(&mut attempts).await {
                continue;
            }
            break (outcome, refused, poisoned);
        };

        if outcome.is_ok() {
            *self.poisoned.borrow_mut() = poisoned;
            if self.reclaiming.remember(run.iter().map(|(_, op)| op)) && self.is_full() {
                // This can't wait: until then the deleted rows count twice, and other brokers can't
                // write.
                self.reclaim().await;
            }
        } else {
            self.poisoned
                .borrow_mut()
                .extend(run.iter().filter_map(|(_, op)| op.log()));
        }

        let result = |refused| match (refused, &outcome) {
            (Some(error), _) | (None, Err(error)) => IoResult::Failed(IoError::clone(error)),
            (None, Ok(())) => IoResult::Done,
        };
        run.iter()
            .zip(&refused)
            .map(|((id, _), refused)| (*id, result(refused.as_ref())))
            .collect()
    }

    async fn write(&self, ops: &[&IoOp]) -> Result<(), IoError> {
        // A damaged entry must be removed before new writes, even if that spends the reserve. Once
        // the reserve is spent, only metadata and deletions are accepted, and they must not wait.
        while self.wal.has_damaged() && self.space.get() != Space::AllSpent {
            self.move_step().await?;
        }
        match &self.reserve {
            Some(reserve) if !reserve.has_room_for(ops).await => Err(IoError::QuotaExceeded),
            _ => self.wal.write(&self.stores, ops).await,
        }
    }

    /// Returns the error of each operation that is refused, and the logs that are poisoned once the
    /// other operations are done.
    ///
    /// A poisoned log's appends are refused until it is truncated, which may happen within the run.
    /// A full storage also refuses what `Space::takes` does not accept.
    fn refusals(&self, run: &[(IoId, IoOp)]) -> (Vec<Option<IoError>>, SortedSet<LogId>) {
        let space = self.space.get();
        let mut poisoned = self.poisoned.borrow().clone();
        let refusal = |(_, op): &(IoId, IoOp)| {
            let log = op.log();
            match op {
                IoOp::Append { log, .. } if poisoned.contains(log) => {
                    return Some(IoError::Poisoned);
                }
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

    /// Serves consecutive reads together. If that fails, each of them gets the error.
    async fn read_run(&self, run: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut reads = Vec::new();
        for (_, op) in &run {
            if let IoOp::Read {
                log,
                from,
                bytes_max,
            } = *op
            {
                reads.push(Read {
                    log,
                    from,
                    bytes_max,
                });
            }
        }

        let mut found = self
            .wal
            .read(&self.stores, &reads)
            .await
            .map(Vec::into_iter);
        let mut result = || match &mut found {
            Ok(found) => IoResult::Read(found.next().unwrap_or_default()),
            Err(error) => IoResult::Failed(error.clone()),
        };
        run.iter().map(|(id, _)| (*id, result())).collect()
    }
}

fn is_read(op: &IoOp) -> bool {
    matches!(op, IoOp::Read { .. })
}
