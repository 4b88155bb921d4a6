//! Runs a broker's storage operations, and watches the room in its storage.
//!
//! Writes that arrive during a transaction go into the next one together. Reads run beside them
//! (`storage::scheduler`). Between two transactions, and when nothing else is to do, the storage
//! tidies up: it flushes its write-ahead log and merges rows.

use std::cell::{Cell, RefCell};
use std::pin::Pin;

use wasm_bindgen_futures::spawn_local;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{PartitionIndex, TopicName};
use tabmq_broker::Input;
use tabmq_log::io::{IoError, IoId, IoOp, IoResult};
use tabmq_replica::Space;
use tabmq_storage::Storage;
use tabmq_storage::scheduler::{Run, Scheduler};
use tabmq_storage::wal::Due;

use super::Inner;
use super::page::Fence;
use super::store::{Store, storage_estimate};
use crate::clock;

/// A full storage is polled for room this often.
const ROOM_POLL_MS: u32 = 1000;
/// The same interval after a deletion, when room is expected soon.
const ROOM_POLL_AFTER_DELETION_MS: u32 = 100;
/// Storage is idle after this many ms without an operation.
const IDLE_MS: u32 = 1000;
/// Rows are merged only while this many bytes are free, because a browser frees the old rows late.
const MERGING_ROOM_BYTES: f64 = 1024.0 * 1024.0 * 1024.0;

type Results = Vec<(IoId, IoResult)>;

/// The work that waits for the storage.
#[derive(Default)]
pub(crate) struct IoQueue {
    scheduler: RefCell<Scheduler>,
    /// True while the task runs that writes and tidies up.
    is_writing: Cell<bool>,
    /// True during a merge, beside which nothing may be read.
    is_merging: Cell<bool>,
    activity: Cell<Activity>,
    awaits_idle: Cell<bool>,
    free_bytes: Cell<f64>,
    /// True if the storage is to be polled for room before the next write.
    room_wanted: Cell<bool>,
    /// True while the timer for the next poll runs.
    room_poll_scheduled: Cell<bool>,
    /// True if the last report to the page said that the storage is full.
    reported_full: Cell<bool>,
}

/// Whether operations are being submitted.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Activity {
    #[default]
    Busy,
    /// No operation was submitted since the timer for `IDLE_MS` was set.
    Quiet,
    Idle,
}

impl IoQueue {
    pub(crate) fn push(&self, io: IoId, op: IoOp) {
        self.scheduler.borrow_mut().push(io, op);
        self.activity.set(Activity::Busy);
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_writing.get() || self.scheduler.borrow().is_reading()
    }
}

impl Inner {
    /// Starts the reads that may begin, and the task that writes unless it is running.
    pub(super) fn run_io(&self) {
        let io = &self.io;
        let Some(inner) = self.this.upgrade().filter(|_| !self.fenced.get()) else {
            return;
        };

        let reads = if io.is_merging.get() {
            Vec::new()
        } else {
            io.scheduler.borrow_mut().take_reads()
        };
        if let Some(&(first, _)) = reads.first() {
            let inner = inner.clone();
            spawn_local(async move {
                let results = inner.execute(reads).await;
                inner.io.scheduler.borrow_mut().reads_ended(first);
                inner.complete(results);
                inner.task_ended();
            });
        }

        let tidies = io.room_wanted.get() || io.activity.get() == Activity::Idle;
        if !io.is_writing.get() && (tidies || io.scheduler.borrow().may_write()) {
            io.is_writing.set(true);
            spawn_local(async move {
                inner.write_and_tidy().await;
                inner.io.is_writing.set(false);
                inner.await_idle();
                inner.task_ended();
            });
        }

        self.watch_calls();
    }

    /// Boxed, so that the wasm has its code once.
    fn execute(&self, run: Run) -> Pin<Box<dyn Future<Output = Results> + '_>> {
        Box::pin(self.store.execute(run))
    }

    async fn write_and_tidy(&self) {
        let io = &self.io;
        // After a step that has failed, the next one waits for a write.
        let mut may_tidy = true;
        while !self.fenced.get() {
            if io.room_wanted.take() {
                self.store.look_for_room().await;
                self.report_space();
            }

            let is_behind = may_tidy && self.due() == Due::Now;
            let writes = if is_behind {
                Vec::new()
            } else {
                io.scheduler.borrow_mut().take_writes()
            };
            let wrote = !writes.is_empty();
            if wrote {
                let results = self.execute(writes).await;
                io.scheduler.borrow_mut().writes_ended();
                self.complete(results);
            }

            may_tidy = (may_tidy || wrote) && self.tidy().await;
            if !wrote && !may_tidy && !io.scheduler.borrow().may_write() {
                break;
            }
        }
    }

    fn due(&self) -> Due {
        match &self.store {
            Store::IndexedDb(db) if !self.stopping.get() && !self.fenced.get() => db.due(),
            _ => Due::Never,
        }
    }

    fn may_merge(&self) -> bool {
        let has_room = self.io.free_bytes.get() >= MERGING_ROOM_BYTES;
        matches!(&self.store, Store::IndexedDb(db) if db.may_merge() && has_room && !self.stopping.get())
    }

    /// Does one step of flushing or merging, if one is due. True if it has succeeded.
    async fn tidy(&self) -> bool {
        let (Store::IndexedDb(db), io) = (&self.store, &self.io) else {
            return false;
        };
        let is_idle = io.activity.get() == Activity::Idle && !io.scheduler.borrow().is_reading();
        if self.due() >= if is_idle { Due::WhenIdle } else { Due::Soon } {
            return db.move_some().await;
        }

        io.is_merging.set(is_idle && self.may_merge());
        let merged = io.is_merging.get() && db.merge_some().await;
        io.is_merging.set(false);
        merged
    }

    /// Sets a timer if something is left for an idle storage.
    fn await_idle(&self) {
        let io = &self.io;
        if io.activity.get() == Activity::Idle {
            io.activity.set(Activity::Busy);
        } else if (self.due() > Due::Never || self.may_merge()) && !io.awaits_idle.replace(true) {
            io.activity.set(Activity::Quiet);
            self.after(IDLE_MS, |inner| {
                inner.io.awaits_idle.set(false);
                if inner.io.activity.get() == Activity::Quiet {
                    inner.io.activity.set(Activity::Idle);
                    inner.run_io();
                } else {
                    inner.await_idle();
                }
            });
        }
    }

    /// Passes results to the broker, unless its storage is lost.
    fn complete(&self, results: Results) {
        if self.fenced.get() {
            return;
        }
        if self.store.is_lost() {
            return self.fence(Fence::OtherOwner);
        }
        if results
            .iter()
            .any(|(_, result)| matches!(result, IoResult::Failed(IoError::Deleted)))
        {
            return self.fence(Fence::DataDeleted);
        }

        self.report_space();
        self.note_failures(&results);
        self.turn(|broker, now| broker.handle_completed(now, results));
    }

    fn task_ended(&self) {
        if !self.fenced.get() {
            self.carry_out();
        } else if self.ending.get() && !self.io.is_running() {
            self.finish_ending();
        }
    }

    /// Reports the damage that only the storage can find: entries of the write-ahead log that no
    /// longer say whose records they had, and a folder's files that belong to no known log.
    pub(super) fn report_damage(&self) {
        let report = |topic: &str, end, bytes_cut, why: Coded| {
            let topic = TopicName::from(topic);
            let partition = PartitionIndex(0);
            let reason = why.text.clone();
            let event = ClusterEvent::LogRecovered {
                topic,
                partition,
                end,
                bytes_cut,
                reason,
                coded: Box::new(why),
            };
            self.page.push_event(clock::now(), event);
        };

        match &self.store {
            Store::IndexedDb(db) => {
                for (end, size) in db.take_damaged_entries() {
                    let why = coded!("journalEntry", "an entry of the journal is unreadable");
                    report("(journal)", end, size as u64, why);
                }
            }
            Store::Folder(folder) => {
                for (file, size) in folder.borrow_mut().take_set_aside() {
                    let why = format!(
                        "the index does not list its file number {}, which is set aside",
                        file.0
                    );
                    report("(folder)", Default::default(), size, Coded::other(&why));
                }
            }
            Store::Memory(_) => {}
        }
    }

    /// Tells the page when storage is full, and when it has free space again. A full storage is
    /// polled to find that out.
    fn report_space(&self) {
        let full = self.store.is_full();
        if !self.fenced.get() && self.io.reported_full.replace(full) != full {
            let why = self.store.why_full().filter(|_| full);
            let event = if full {
                let coded = why.as_deref().map(|why| Box::new(Coded::other(why)));
                ClusterEvent::StorageFull { coded }
            } else {
                ClusterEvent::StorageHasRoom
            };
            self.page.push_event(clock::now(), event);
            self.schedule_events();
            if let Some(why) = why {
                self.broker.borrow_mut().set_storage_full_message(why);
            }
            self.handle_input(Input::StorageFull(full));
            if full {
                self.schedule_room_poll();
            }
        }
    }

    pub(super) fn schedule_room_poll(&self) {
        if self.io.room_poll_scheduled.replace(true) {
            return;
        }

        self.after(
            if self.store.expects_room() {
                ROOM_POLL_AFTER_DELETION_MS
            } else {
                ROOM_POLL_MS
            },
            |inner| {
                if !inner.fenced.get() {
                    inner.io.room_poll_scheduled.set(false);
                    inner.io.room_wanted.set(true);
                    inner.run_io();
                    if inner.io.reported_full.get() {
                        inner.schedule_room_poll();
                    }
                }
            },
        );
    }

    /// Asks the browser for the size of the storage, which all brokers of an origin share.
    pub(super) fn measure(&self) {
        let (Store::IndexedDb(_), Some(inner)) = (&self.store, self.this.upgrade()) else {
            return;
        };
        spawn_local(async move {
            if let Ok((quota, usage)) = storage_estimate().await {
                inner.io.free_bytes.set(quota - usage);
                let space = Space {
                    total_bytes: quota as i64,
                    usable_bytes: (quota - usage).max(0.0) as i64,
                };
                inner.handle_input(Input::Measured(space));
            }
        });
    }

    /// Ends the broker's work, because its storage is lost.
    fn fence(&self, why: Fence) {
        self.fenced.set(true);
        self.page.flush_events();
        self.page.post_fenced(why);
    }

    /// Completes `BrokerHost::end`, once no storage operation is running.
    pub(super) fn finish_ending(&self) {
        self.store.close();
        self.page.post_type("ended");
    }
}
