//! Runs a broker in its worker: passes inputs to the core and carries out its outputs.
//!
//! Every callback of the browser becomes one `Input`, and all outputs are carried out before the next one. Storage
//! operations wait in a queue: those that arrive during a transaction go into the next one together.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use bytes::Bytes;
use gloo_timers::callback::Timeout;
use js_sys::{ArrayBuffer, Function, Object, Reflect, Uint8Array};
use serde::Serialize;
use wasm_bindgen::closure::Closure;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{MessageEvent, MessagePort};

use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::event::{ClusterEvent, StateKey};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_broker::{Broker, Conn, Input, Output, SEND_BUFFER_BYTES};
use tabmq_effects::Lane;
use tabmq_log::Opened;
use tabmq_log::io::{IoError, IoId, IoOp, IoResult};
use tabmq_replica::Space;
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::{Inventory, Storage, open_logs};

use super::args::{FromJs, Misfit, field};
use super::clock;
use super::indexed_db::{IndexedDb, Reserve};
use super::transport::{LinkFaults, PeerLink};

/// Time in which events are collected before they are sent to the page: one message per frame.
const EVENTS_EVERY_MS: u32 = 16;

/// Time between two reports of metrics to the page, while the broker is active.
const METRICS_EVERY_MS: u32 = 500;

/// The size of the storage is measured once per this number of metrics reports.
const REPORTS_A_MEASUREMENT: u32 = 20;

/// While storage is full it is asked this often whether it has room again: in general, and after a deletion.
const LOOK_FOR_ROOM_MS: (u32, u32) = (1000, 100);

/// The broker reports to a client that came through TCP after it has read this many bytes.
const READ_REPORT_BYTES: usize = 64 * 1024;

/// A page of wasm memory.
const PAGE_BYTES: f64 = 65536.0;

enum Store {
    Memory(Rc<RefCell<MemoryStorage>>),
    IndexedDb(IndexedDb),
}

impl Store {
    async fn open(
        database: Option<&str>,
        owner_epoch: Option<f64>,
        reserve: Option<Reserve>,
    ) -> Result<(Store, Opened), String> {
        let store = match database {
            None => Store::Memory(MEMORY.with(Rc::clone)),
            Some(name) => {
                let db = match owner_epoch {
                    Some(epoch) => IndexedDb::open_as_owner(name, epoch, reserve).await,
                    None => IndexedDb::open(name).await,
                };
                Store::IndexedDb(db.map_err(|error| format!("storage can't be opened: {error:?}"))?)
            }
        };
        let opened = open_logs(&store, clock::now()).await;
        Ok((store, opened.map_err(|error| format!("storage can't be read: {error:?}"))?))
    }

    fn close(&self) {
        if let Store::IndexedDb(db) = self {
            db.close();
        }
    }

    fn is_full(&self) -> bool {
        matches!(self, Store::IndexedDb(db) if db.is_full())
    }

    fn expects_room(&self) -> bool {
        matches!(self, Store::IndexedDb(db) if db.expects_room())
    }

    async fn look_for_room(&self) {
        if let Store::IndexedDb(db) = self {
            db.look_for_room().await;
        }
    }

    fn is_lost(&self) -> bool {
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

/// A broker with its storage, connections and timers in this worker.
#[wasm_bindgen]
pub struct BrokerHost {
    inner: Rc<Inner>,
}

struct Inner {
    broker: RefCell<Broker>,
    store: Store,
    queued_io: RefCell<Vec<(IoId, IoOp)>>,
    io_running: Cell<bool>,
    /// Storage is to be asked whether it has room.
    room_wanted: Cell<bool>,
    /// It will be, in a moment.
    looking: Cell<bool>,
    /// What the page was told of that.
    told_full: Cell<bool>,
    peers: RefCell<SortedMap<BrokerId, Rc<PeerLink>>>,
    clients: RefCell<SortedMap<u64, ClientPort>>,
    next_client: Cell<u64>,
    /// Clients that get a report of the bytes read as soon as their requests are served.
    to_report: RefCell<Vec<u64>>,
    /// The timer for the next `Tick`, and its time.
    timer: RefCell<Option<(Instant, Timeout)>>,
    /// `post(message)` sends a message to the page.
    post: Function,
    events: RefCell<EventBuffer>,
    metrics_scheduled: Cell<bool>,
    reports: Cell<u32>,
    stopping: Cell<bool>,
    /// True once another owner has the storage, or `end` was called. From then on the broker does nothing and sends
    /// nothing.
    fenced: Cell<bool>,
    ending: Cell<bool>,
    this: Weak<Inner>,
}

/// Why a broker must not use its storage any more.
enum Fence {
    /// The database has been taken over by another tab, or by a restarted worker of this broker.
    OtherOwner,
    /// The browser has deleted the database.
    DataDeleted,
}

/// A client posts bytes, `null` to close the connection, and numbers: the bytes of responses that it has taken since
/// its last report, first 0. For a client that posts no number, every response counts as taken when it is posted.
///
/// The broker posts bytes, and `null` when it closes the connection. To a client that came through TCP it also posts
/// numbers: the bytes that it has read since the last one. It reads on when it has served the client's earlier requests.
struct ClientPort {
    port: MessagePort,
    /// The client's tab or worker.
    host: String,
    /// True if the client reports the bytes that it has taken.
    tells: Cell<bool>,
    /// Bytes posted to a client that does not report, and not yet passed on to the broker.
    taken: Cell<usize>,
    /// Bytes read, and not yet reported. `None` for a client that came another way than through TCP.
    read: Option<Cell<usize>>,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

impl Drop for ClientPort {
    fn drop(&mut self) {
        self.port.set_onmessage(None);
    }
}

/// Events to send to the page, in order. Of frequent events only the latest per key is kept.
#[derive(Default)]
struct EventBuffer {
    /// `None` in place of an event that a later one with the same key has replaced.
    events: Vec<Option<(Instant, ClusterEvent)>>,
    latest: SortedMap<StateKey, usize>,
    scheduled: bool,
}

impl EventBuffer {
    fn push(&mut self, now: Instant, event: ClusterEvent) {
        if let Some(key) = event.state_key()
            && let Some(replaced) = self.latest.insert(key, self.events.len())
            && let Some(place) = self.events.get_mut(replaced)
        {
            *place = None;
        }
        self.events.push(Some((now, event)));
    }

    fn take(&mut self) -> impl Iterator<Item = (Instant, ClusterEvent)> + use<> {
        self.scheduled = false;
        self.latest.clear();
        std::mem::take(&mut self.events).into_iter().flatten()
    }
}

#[wasm_bindgen]
impl BrokerHost {
    /// Opens the storage and starts the broker. Besides the broker's own options, `config` has `database`, the name of the
    /// database, without which everything is kept in memory, and `ownerEpoch`, the number of the cluster's owner: see
    /// `beginOwnership`. `post` gets messages for the page; `reserve` is the reserve of the database.
    pub async fn open(
        config: JsValue,
        post: Function,
        reserve: Option<Reserve>,
    ) -> Result<BrokerHost, JsValue> {
        report_panics(post.clone());
        let broker_config = BrokerConfig::from_js(&config)?;
        let database: Option<String> = field(&config, "database")?;
        let opened = Store::open(database.as_deref(), field(&config, "ownerEpoch")?, reserve).await;
        let (store, opened) = opened.map_err(|reason| JsValue::from_str(&reason))?;
        let broker = Broker::new(broker_config, opened, clock::seed(), clock::now());
        let inner = Rc::new_cyclic(|this| Inner {
            broker: RefCell::new(broker),
            store,
            queued_io: RefCell::default(),
            io_running: Cell::new(false),
            room_wanted: Cell::new(false),
            looking: Cell::new(false),
            told_full: Cell::new(false),
            peers: RefCell::default(),
            clients: RefCell::default(),
            next_client: Cell::new(0),
            to_report: RefCell::default(),
            timer: RefCell::default(),
            post,
            events: RefCell::default(),
            metrics_scheduled: Cell::new(false),
            reports: Cell::new(0),
            stopping: Cell::new(false),
            fenced: Cell::new(false),
            ending: Cell::new(false),
            this: this.clone(),
        });
        inner.carry_out();
        inner.look_for_room_soon();
        Ok(BrokerHost { inner })
    }

    /// Connects this broker with a peer, which has the other end of the port.
    #[wasm_bindgen(js_name = connectPeer)]
    pub fn connect_peer(&self, broker: i32, port: MessagePort) {
        let id = BrokerId(broker);
        self.disconnect_peer(broker);
        let this = self.inner.this.clone();
        let link = PeerLink::open(port, move |lane, answer, bytes| {
            if let Some(inner) = this.upgrade() {
                let from = Conn::Peer { broker: id, lane, outbound: answer };
                inner.give(Input::Frame { from, bytes });
            }
        });
        self.inner.peers.borrow_mut().insert(id, link);
        self.each_peer_conn(id, |conn| Input::Opened { conn, host: String::new() });
    }

    /// The peer's worker has ended: closes all connections with it.
    #[wasm_bindgen(js_name = disconnectPeer)]
    pub fn disconnect_peer(&self, broker: i32) {
        let id = BrokerId(broker);
        let link = self.inner.peers.borrow_mut().remove(&id);
        if let Some(link) = link {
            link.close();
            self.each_peer_conn(id, Input::Closed);
        }
    }

    /// Accepts a client's connection: a port that carries Kafka's protocol, and `null` to close. `host`: the client's
    /// tab or worker. For a client that came through TCP, `host` is its address, and `reached` the address at which it has
    /// reached this broker. The broker then also reports the bytes that it has read: see `ClientPort`.
    #[wasm_bindgen(js_name = connectClient)]
    pub fn connect_client(&self, port: MessagePort, host: String, reached: Option<String>) {
        let number = self.inner.next_client.get() + 1;
        self.inner.next_client.set(number);
        let this = self.inner.this.clone();
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            if let Some(inner) = this.upgrade() {
                inner.client_message(number, &event.data());
            }
        });
        // Setting the handler starts the port, but no message arrives before this function returns.
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        let client = ClientPort {
            port,
            host: host.clone(),
            tells: Cell::new(false),
            taken: Cell::new(0),
            read: reached.as_ref().map(|_| Cell::new(0)),
            _on_message: on_message,
        };
        self.inner.clients.borrow_mut().insert(number, client);
        let conn = Conn::Client(number);
        self.inner.give(Input::Opened { conn, host });
        if let Some(host) = reached {
            self.inner.give(Input::Reached { conn, host });
        }
    }

    /// Sets the TCP port of each broker: a list of `[id, port]`.
    pub fn advertise(&self, ports: &JsValue) -> Result<(), JsValue> {
        let ports: Vec<(i32, u16)> = FromJs::from_js(ports)?;
        self.inner.give(Input::Ports(ports.into_iter().map(|(id, port)| (BrokerId(id), port)).collect()));
        Ok(())
    }

    /// A tab or worker has ended: closes its connections, and those of the tab's workers.
    #[wasm_bindgen(js_name = disconnectHost)]
    pub fn disconnect_host(&self, host: &str) {
        let clients = self.inner.clients.borrow();
        let is_on_host = |client: &ClientPort| {
            client.host.strip_prefix(host).is_some_and(|below| below.is_empty() || below.starts_with('/'))
        };
        let of_host = clients.iter().filter(|(_, client)| is_on_host(client));
        let numbers: Vec<u64> = of_host.map(|(number, _)| *number).collect();
        drop(clients);
        for number in numbers {
            self.inner.client_message(number, &JsValue::NULL);
        }
    }

    /// Sets the faults for frames that this broker sends to a peer.
    #[wasm_bindgen(js_name = setLink)]
    pub fn set_link(&self, broker: i32, cut: bool, delay_ms: u32, loss_ratio: f64) {
        if let Some(link) = self.inner.peers.borrow().get(&BrokerId(broker)) {
            link.set_faults(LinkFaults { cut, delay_ms, loss_ratio });
        }
    }

    /// Begins a controlled shutdown. Posts `{ type: 'stopped' }` when it is done.
    #[wasm_bindgen(js_name = shutDown)]
    pub fn shut_down(&self) {
        self.inner.give(Input::ShutDown);
    }

    /// Simulates a crash in a worker that must not be terminated: one whose storage is in memory, or whose browser does not
    /// clean up after it (see `webkit`). The broker stops at once. When its current transaction has ended, closes the
    /// database and posts `{ type: 'ended' }`.
    pub fn end(&self) {
        self.inner.fenced.set(true);
        self.inner.ending.set(true);
        if !self.inner.io_running.get() {
            self.inner.let_go();
        }
    }

    fn each_peer_conn(&self, broker: BrokerId, input: impl Fn(Conn) -> Input) {
        for lane in Lane::ALL {
            for outbound in [false, true] {
                self.inner.give(input(Conn::Peer { broker, lane, outbound }));
            }
        }
    }
}

impl Inner {
    fn give(&self, input: Input) {
        if self.fenced.get() {
            return;
        }
        let counts_time = self.broker.borrow().counts_time();
        let begun = if counts_time { clock::now_ms() } else { 0.0 };
        self.broker.borrow_mut().handle(clock::now(), input);
        self.carry_out();
        if counts_time {
            let took = Duration::from_secs_f64((clock::now_ms() - begun).max(0.0) / 1000.0);
            self.broker.borrow_mut().handle(clock::now(), Input::Worked(took));
            self.carry_out();
        }
    }

    fn client_message(&self, number: u64, data: &JsValue) {
        if let Some(buffer) = data.dyn_ref::<ArrayBuffer>() {
            let bytes = Bytes::from(Uint8Array::new(buffer).to_vec());
            if let Some(client) = self.clients.borrow().get(&number)
                && let Some(read) = &client.read
            {
                let before = read.replace(read.get() + bytes.len());
                if before < READ_REPORT_BYTES && read.get() >= READ_REPORT_BYTES {
                    self.to_report.borrow_mut().push(number);
                }
            }
            self.give(Input::Frame { from: Conn::Client(number), bytes });
        } else if let Some(bytes) = data.as_f64() {
            if let Some(client) = self.clients.borrow().get(&number) {
                client.tells.set(true);
            }
            self.give(Input::Taken { by: Conn::Client(number), bytes: bytes as usize });
        } else if let Some(client) = self.take_client(number) {
            client.port.close();
            self.give(Input::Closed(Conn::Client(number)));
        }
    }

    fn take_client(&self, number: u64) -> Option<ClientPort> {
        self.clients.borrow_mut().remove(&number)
    }

    fn carry_out(&self) {
        let now = clock::now();
        loop {
            let output = self.broker.borrow_mut().poll_output();
            match output {
                Output::Send { to, bytes } => self.send(to, &bytes),
                Output::Close(conn) => self.close(conn),
                Output::Submit { io, op } => self.queued_io.borrow_mut().push((io, op)),
                Output::Event(ClusterEvent::ReadyToStop) => self.stopping.set(true),
                Output::Event(event) => self.events.borrow_mut().push(now, event),
                Output::Wait(deadline) => {
                    self.schedule(deadline);
                    break;
                }
            }
        }
        self.report_read();
        self.run_io();
        self.schedule_events();
        self.schedule_metrics();
        if self.stopping.get() && !self.io_running.get() {
            self.flush_events();
            self.post_type("stopped");
        }
    }

    fn report_read(&self) {
        self.to_report.borrow_mut().retain(|number| {
            let is_behind = self.broker.borrow().is_behind(Conn::Client(*number));
            if !is_behind
                && let Some(client) = self.clients.borrow().get(number)
                && let Some(read) = &client.read
            {
                // `postMessage` does not fail even if the other end is closed.
                let _ = client.port.post_message(&JsValue::from(read.take() as f64));
            }
            is_behind
        });
    }

    fn send(&self, to: Conn, bytes: &[u8]) {
        match to {
            Conn::Client(number) => {
                if let Some(client) = self.clients.borrow().get(&number) {
                    let buffer = Uint8Array::from(bytes).buffer();
                    let transfer = js_sys::Array::of1(&buffer);
                    // Cannot fail: a buffer can be transferred.
                    let _ = client.port.post_message_with_transferable(&buffer, &transfer);
                    if !client.tells.get() {
                        client.taken.set(client.taken.get() + bytes.len());
                    }
                    if client.taken.get() >= SEND_BUFFER_BYTES / 2 {
                        let input = Input::Taken { by: to, bytes: client.taken.take() };
                        self.broker.borrow_mut().handle(clock::now(), input);
                    }
                }
            }
            Conn::Peer { broker, lane, outbound } => {
                let link = self.peers.borrow().get(&broker).cloned();
                if let Some(link) = link {
                    link.send(lane, !outbound, bytes);
                }
            }
        }
    }

    fn close(&self, conn: Conn) {
        if let Conn::Client(number) = conn
            && let Some(client) = self.take_client(number)
        {
            let _ = client.port.post_message(&JsValue::NULL);
            client.port.close();
        }
    }

    /// If the deadline moves back, the old timer stays and sets the next one when it fires: cheaper than a new timer in
    /// each turn.
    fn schedule(&self, deadline: Option<Instant>) {
        let mut timer = self.timer.borrow_mut();
        let early = |(at, _): &(Instant, Timeout)| deadline.is_none_or(|deadline| *at <= deadline);
        if timer.as_ref().is_some_and(early) {
            return;
        }
        *timer = deadline.map(|at| {
            let wait = at.since(clock::now()).as_millis().min(60_000) as u32;
            let this = self.this.clone();
            let timeout = Timeout::new(wait, move || {
                if let Some(inner) = this.upgrade() {
                    inner.timer.borrow_mut().take();
                    inner.give(Input::Tick);
                }
            });
            (at, timeout)
        });
    }

    fn run_io(&self) {
        if self.io_running.get() || (self.queued_io.borrow().is_empty() && !self.room_wanted.get()) {
            return;
        }
        self.io_running.set(true);
        let Some(inner) = self.this.upgrade() else { return };
        spawn_local(async move {
            loop {
                if inner.room_wanted.take() {
                    inner.store.look_for_room().await;
                    if inner.ending.get() {
                        return inner.let_go();
                    }
                    inner.tell_space();
                }
                let ops = std::mem::take(&mut *inner.queued_io.borrow_mut());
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
            inner.io_running.set(false);
            inner.carry_out();
        });
    }

    /// Tells the page when storage is full, and when it has room again; until then it is asked every second.
    fn tell_space(&self) {
        let full = self.store.is_full();
        if self.told_full.replace(full) != full {
            let event = if full { ClusterEvent::StorageFull } else { ClusterEvent::StorageHasRoom };
            self.events.borrow_mut().push(clock::now(), event);
            self.schedule_events();
            self.give(Input::StorageFull(full));
            if full {
                self.look_for_room_soon();
            }
        }
    }

    fn look_for_room_soon(&self) {
        if self.looking.replace(true) {
            return;
        }
        let this = self.this.clone();
        let look = move || {
            if let Some(inner) = this.upgrade().filter(|inner| !inner.fenced.get()) {
                inner.looking.set(false);
                inner.room_wanted.set(true);
                inner.run_io();
                if inner.told_full.get() {
                    inner.look_for_room_soon();
                }
            }
        };
        let (seldom, often) = LOOK_FOR_ROOM_MS;
        Timeout::new(if self.store.expects_room() { often } else { seldom }, look).forget();
    }

    fn schedule_events(&self) {
        let mut events = self.events.borrow_mut();
        if events.scheduled || events.events.is_empty() {
            return;
        }
        events.scheduled = true;
        let this = self.this.clone();
        Timeout::new(EVENTS_EVERY_MS, move || {
            if let Some(inner) = this.upgrade() {
                inner.flush_events();
            }
        })
        .forget();
    }

    fn schedule_metrics(&self) {
        if self.metrics_scheduled.replace(true) {
            return;
        }
        let this = self.this.clone();
        Timeout::new(METRICS_EVERY_MS, move || {
            if let Some(inner) = this.upgrade() {
                inner.metrics_scheduled.set(false);
                inner.post_metrics();
            }
        })
        .forget();
    }

    fn post_metrics(&self) {
        if self.reports.replace(self.reports.get() + 1).is_multiple_of(REPORTS_A_MEASUREMENT) {
            self.measure();
        }
        // Metrics, like events, are plain objects.
        let plain = serde_wasm_bindgen::Serializer::json_compatible();
        if let Ok(report) = self.broker.borrow().metrics().serialize(&plain) {
            let message = message("metrics");
            let _ = js_sys::Reflect::set(&message, &"report".into(), &report);
            self.post(&message);
        }
    }

    /// Asks the browser for the size of the storage, which all brokers of an origin share.
    fn measure(&self) {
        let (Store::IndexedDb(_), Some(inner)) = (&self.store, self.this.upgrade()) else { return };
        spawn_local(async move {
            if let Ok((quota, usage)) = storage_estimate().await {
                let space =
                    Space { total_bytes: quota as i64, usable_bytes: (quota - usage).max(0.0) as i64 };
                inner.give(Input::Measured(space));
            }
        });
    }

    fn flush_events(&self) {
        let events = self.events.borrow_mut().take();
        let list = js_sys::Array::new();
        for (at, event) in events {
            // Cannot fail: an event has only numbers, strings and lists.
            if let Ok(value) = serde_wasm_bindgen::to_value(&event) {
                let _ = js_sys::Reflect::set(&value, &"at".into(), &JsValue::from_f64(at.0 as f64));
                if event.state_key().is_some() {
                    let _ = js_sys::Reflect::set(&value, &"frequent".into(), &JsValue::TRUE);
                }
                list.push(&value);
            }
        }
        if list.length() > 0 {
            let message = message("events");
            let _ = js_sys::Reflect::set(&message, &"events".into(), &list);
            let memory = JsValue::from_f64(core::arch::wasm32::memory_size::<0>() as f64 * PAGE_BYTES);
            let _ = js_sys::Reflect::set(&message, &"memoryBytes".into(), &memory);
            self.post(&message);
        }
    }

    /// Ends the broker's work, because its storage is lost.
    fn fence(&self, why: Fence) {
        self.fenced.set(true);
        self.flush_events();
        let message = message("crashed");
        let (field, reason) = match why {
            Fence::OtherOwner => (
                "fenced",
                "fenced: another tab has taken the cluster over, and storage takes nothing from this broker any more",
            ),
            Fence::DataDeleted => ("dataDeleted", "its data was deleted while it was running"),
        };
        let _ = js_sys::Reflect::set(&message, &"reason".into(), &reason.into());
        let _ = js_sys::Reflect::set(&message, &field.into(), &JsValue::TRUE);
        self.post(&message);
    }

    fn let_go(&self) {
        self.store.close();
        self.post_type("ended");
    }

    fn post_type(&self, kind: &str) {
        self.post(&message(kind));
    }

    fn post(&self, message: &JsValue) {
        // Fails only if the page is gone.
        let _ = self.post.call1(&JsValue::NULL, message);
    }
}

fn message(kind: &str) -> JsValue {
    let message: JsValue = js_sys::Object::new().into();
    let _ = js_sys::Reflect::set(&message, &"type".into(), &kind.into());
    message
}

/// `navigator.storage.estimate()`: quota and usage in bytes.
async fn storage_estimate() -> Result<(f64, f64), JsValue> {
    let get = |of: &JsValue, name: &str| Reflect::get(of, &name.into());
    let storage = get(&get(&js_sys::global(), "navigator")?, "storage")?;
    let estimate: Function = get(&storage, "estimate")?.dyn_into()?;
    let found = JsFuture::from(estimate.call0(&storage)?.dyn_into::<js_sys::Promise>()?).await?;
    let bytes = |name| get(&found, name)?.as_f64().ok_or(JsValue::NULL);
    Ok((bytes("quota")?, bytes("usage")?))
}

/// The options that the page sets for a broker. `config`: broker configs by Kafka's names.
impl FromJs for BrokerConfig {
    fn from_js(value: &JsValue) -> Result<Self, Misfit> {
        let profile: String = field(value, "profile")?;
        let profile = match profile.as_str() {
            "lab" => Profile::Lab,
            "kafka" => Profile::Kafka,
            _ => return Err(Misfit::new(format!("profile '{profile}' is neither 'lab' nor 'kafka'"))),
        };
        let voters: Vec<i32> = field(value, "voters")?;
        let voters = voters.into_iter().map(BrokerId).collect();
        let mut broker = BrokerConfig::new(profile, BrokerId(field(value, "nodeId")?), voters);
        broker.cluster_id = field(value, "clusterId")?;
        broker.host = field(value, "host")?;
        broker.port = field(value, "port")?;
        let configs: Object = Reflect::get(value, &"config".into()).unwrap_or_default().into();
        for (name, value) in Vec::<(String, String)>::from_js(&Object::entries(&configs))? {
            broker.set(&name, &value).map_err(|error| Misfit::new(error.to_string()))?;
        }
        Ok(broker)
    }
}

thread_local! {
    /// What brokers without a database store. It outlives them, as a disk does: the next broker of this worker opens it.
    static MEMORY: Rc<RefCell<MemoryStorage>> = Rc::default();
    /// The function that reports a panic to the page. It is here because a panic hook can't hold a JavaScript function.
    static PAGE: RefCell<Option<Function>> = const { RefCell::new(None) };
}

/// A panic (a broken invariant) ends this broker. Reports its message to the page.
fn report_panics(post: Function) {
    PAGE.set(Some(post));
    std::panic::set_hook(Box::new(|info| {
        let message = message("crashed");
        let _ = js_sys::Reflect::set(&message, &"reason".into(), &info.to_string().into());
        PAGE.with_borrow(|page| page.as_ref().map(|post| post.call1(&JsValue::NULL, &message)));
    }));
}
