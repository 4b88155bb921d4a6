//! A broker's storage: its database, or this worker's memory.

use std::cell::RefCell;
use std::rc::Rc;

use js_sys::{Function, Reflect};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_log::Opened;
use tabmq_log::io::{IoError, IoId, IoOp, IoResult};
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::{Inventory, Storage, open_logs};

use crate::clock;
use crate::indexed_db::{IndexedDb, Reserve};

thread_local! {
    /// What brokers without a database store. It outlives them, as a disk does: the next broker of this worker opens it.
    static MEMORY: Rc<RefCell<MemoryStorage>> = Rc::default();
}

pub enum Store {
    Memory(Rc<RefCell<MemoryStorage>>),
    IndexedDb(Box<IndexedDb>),
}

impl Store {
    pub async fn open(
        database: Option<&str>,
        owner_epoch: Option<f64>,
        reserve: Option<Reserve>,
    ) -> Result<(Store, Opened), Coded> {
        let store = match database {
            None => Store::Memory(MEMORY.with(Rc::clone)),
            Some(name) => {
                let db = match owner_epoch {
                    Some(epoch) => IndexedDb::open_as_owner(name, epoch, reserve).await,
                    None => IndexedDb::open(name).await,
                };
                Store::IndexedDb(Box::new(db.map_err(|error| {
                    coded!("storageNotOpened", "storage can't be opened").because(error.coded())
                })?))
            }
        };
        let opened = open_logs(&store, clock::now()).await;
        Ok((
            store,
            opened
                .map_err(|error| coded!("storageNotRead", "storage can't be read").because(error.coded()))?,
        ))
    }

    pub fn close(&self) {
        if let Store::IndexedDb(db) = self {
            db.close();
        }
    }

    pub fn is_full(&self) -> bool {
        matches!(self, Store::IndexedDb(db) if db.is_full())
    }

    pub fn expects_room(&self) -> bool {
        matches!(self, Store::IndexedDb(db) if db.expects_room())
    }

    pub async fn look_for_room(&self) {
        if let Store::IndexedDb(db) = self {
            db.look_for_room().await;
        }
    }

    pub fn is_lost(&self) -> bool {
        matches!(self, Store::IndexedDb(db) if db.is_lost())
    }
}

impl Storage for Store {
    async fn execute(&self, ops: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        match self {
            Store::Memory(memory) => memory.execute(ops).await,
            Store::IndexedDb(db) => db.execute(ops).await,
        }
    }

    async fn inventory(&self) -> Result<Inventory, IoError> {
        match self {
            Store::Memory(memory) => memory.inventory().await,
            Store::IndexedDb(db) => db.inventory().await,
        }
    }
}

/// `navigator.storage.estimate()`: quota and usage in bytes.
pub async fn storage_estimate() -> Result<(f64, f64), JsValue> {
    let get = |of: &JsValue, name: &str| Reflect::get(of, &name.into());
    let storage = get(&get(&js_sys::global(), "navigator")?, "storage")?;
    let estimate: Function = get(&storage, "estimate")?.dyn_into()?;
    let found = JsFuture::from(estimate.call0(&storage)?.dyn_into::<js_sys::Promise>()?).await?;
    let bytes = |name| get(&found, name)?.as_f64().ok_or(JsValue::NULL);
    Ok((bytes("quota")?, bytes("usage")?))
}
