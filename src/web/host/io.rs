//! Runs a broker's storage operations, and watches the room in its storage.
//!
//! Operations wait in a queue: those that arrive during a transaction go into the next one together.

use std::cell::{Cell, RefCell};

use wasm_bindgen_futures::spawn_local;

use tabmq_base::event::ClusterEvent;
use tabmq_broker::Input;
use tabmq_log::io::{IoError, IoId, IoOp, IoResult};
use tabmq_replica::Space;
use tabmq_storage::Storage;

use super::Inner;
use super::page::Fence;
use super::store::{Store, storage_estimate};
use crate::clock;

/// While storage is full it is asked this often whether it has room again: in general, and after a deletion.
const LOOK_FOR_ROOM_MS: (u32, u32) = (1000, 100);

/// The work that waits for the storage.
#[derive(Default)]
pub struct IoQueue {
    queued: RefCell<Vec<(IoId, IoOp)>>,
    running: Cell<bool>,
    /// Storage is to be asked whether it has room.
    room_wanted: Cell<bool>,
    /// It will be, in a moment.
    looking: Cell<bool>,
    /// What the page was told of that.
    told_full: Cell<bool>,
}

impl IoQueue {
    pub fn push(&self, io: IoId, op: IoOp) {
        self.queued.borrow_mut().push((io, op));
    }

    pub fn is_running(&self) -> bool {
        self.running.get()
    }
}

impl Inner {
    pub(super) fn run_io(&self) {
        if self.io.running.get() || (self.io.queued.borrow().is_empty() && !self.io.room_wanted.get()) {
            return;
        }
        self.io.running.set(true);
        let Some(inner) = self.this.upgrade() else { return };
        spawn_local(async move {
            loop {
                if inner.io.room_wanted.take() {
                    inner.store.look_for_room().await;
                    if inner.ending.get() {
                        return inner.let_go();
                    }
                    inner.tell_space();
                }
                let ops = std::mem::take(&mut *inner.io.queued.borrow_mut());
                if ops.is_empty() {
                    break;
                }
                let results = inner.store.execute(ops).await;
                if inner.ending.get() {
                    return inner.let_go();
                }
                if inner.store.is_lost() {
                    return inner.fence(Fence::OtherOwner);
                }
                if results.iter().any(|(_, result)| *result == IoResult::Failed(IoError::Deleted)) {
                    return inner.fence(Fence::DataDeleted);
                }
                inner.tell_space();
                for (io, result) in results {
                    inner.give(Input::Completed { io, result });
                }
            }
            inner.io.running.set(false);
            inner.carry_out();
        });
    }

    /// Tells the page when storage is full, and when it has room again; until then it is asked every second.
    fn tell_space(&self) {
        let full = self.store.is_full();
        if self.io.told_full.replace(full) != full {
            let event = if full { ClusterEvent::StorageFull } else { ClusterEvent::StorageHasRoom };
            self.page.push_event(clock::now(), event, None);
            self.schedule_events();
            self.give(Input::StorageFull(full));
            if full {
                self.look_for_room_soon();
            }
        }
    }

    pub(super) fn look_for_room_soon(&self) {
        if self.io.looking.replace(true) {
            return;
        }
        let (seldom, often) = LOOK_FOR_ROOM_MS;
        self.after(if self.store.expects_room() { often } else { seldom }, |inner| {
            if !inner.fenced.get() {
                inner.io.looking.set(false);
                inner.io.room_wanted.set(true);
                inner.run_io();
                if inner.io.told_full.get() {
                    inner.look_for_room_soon();
                }
            }
        });
    }

    /// Asks the browser for the size of the storage, which all brokers of an origin share.
    pub(super) fn measure(&self) {
        let (Store::IndexedDb(_), Some(inner)) = (&self.store, self.this.upgrade()) else { return };
        spawn_local(async move {
            if let Ok((quota, usage)) = storage_estimate().await {
                let space =
                    Space { total_bytes: quota as i64, usable_bytes: (quota - usage).max(0.0) as i64 };
                inner.give(Input::Measured(space));
            }
        });
    }

    /// Ends the broker's work, because its storage is lost.
    fn fence(&self, why: Fence) {
        self.fenced.set(true);
        self.page.flush_events();
        self.page.post_fenced(why);
    }

    pub(super) fn let_go(&self) {
        self.store.close();
        self.page.post_type("ended");
    }
}
