//! Runs a broker in its Web Worker, or in its thread in Node.
//!
//! The broker is a state machine that does no I/O. This host turns each message, timer and storage
//! result into an `Input`, and carries out all of the broker's `Output`s before the next input.

mod acl_refusal;
mod clients;
mod config;
mod config_names;
mod config_report;
mod created_topics;
mod failures;
mod faults;
mod io;
mod logins;
mod page;
mod producer_hosts;
mod progress;
mod sleep;
mod store;
mod trimming;

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use js_sys::Function;
use wasm_bindgen::JsValue;
use wasm_bindgen::prelude::wasm_bindgen;
use web_sys::MessagePort;

use tabmq_base::config::BrokerConfig;
use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_broker::{Broker, Conn, Input, Output};
use tabmq_effects::Lane;

use super::args::FromJs;
use super::clock;
use super::indexed_db::Reserve;
use super::timer::{self, Timer};
use super::transport::{LinkFaults, PeerLink};
use clients::Clients;
use config_report::ConfigReport;
use created_topics::CreationReport;
use failures::StorageHealth;
use io::IoQueue;
use page::{Page, report_panics};
use producer_hosts::HostReport;
use store::Store;
use trimming::PendingTrims;

/// How long events are collected before they go to the page. This is about one animation frame.
const EVENTS_EVERY_MS: u32 = 16;

/// Time between two reports of metrics to the page, while the broker is active.
const METRICS_EVERY_MS: u32 = 500;

/// Time between two reports while the broker only exchanges heartbeats and empty fetches.
const IDLE_METRICS_EVERY: Duration = Duration::from_secs(5);
/// A little more than the time over which the page calculates rates (`www/sdk/events/metrics.js`).
const RATES_WINDOW: Duration = Duration::from_secs(3);

/// The size of the storage is measured once per this number of metrics reports.
const REPORTS_A_MEASUREMENT: u32 = 20;

/// A broker with its storage, connections and timers in this worker.
#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
pub struct BrokerHost {
    inner: Rc<Inner>,
}

/// The host's state. Callbacks hold it weakly, so that dropping the `BrokerHost` frees it.
struct Inner {
    broker: RefCell<Broker>,
    store: Store,
    io: IoQueue,
    failures: Cell<StorageHealth>,
    peers: RefCell<SortedMap<BrokerId, Rc<PeerLink>>>,
    clients: Clients,
    configs: ConfigReport,
    producer_hosts: HostReport,
    creations: CreationReport,
    trimming: PendingTrims,
    timer: Rc<Timer>,
    page: Page,
    /// A function to call once, at the end of the next turn: see `BrokerHost::progress`.
    on_turn: Cell<Option<Function>>,
    metrics_scheduled: Cell<bool>,
    /// True if a client, an event or storage has kept the broker busy in this turn.
    is_active: Cell<bool>,
    /// Metrics are reported until this time even if the broker is idle, so that the page's rates
    /// fall to zero.
    reports_until: Cell<Instant>,
    reported_at: Cell<Instant>,
    /// The number of metrics reports so far.
    reports: Cell<u32>,
    /// True once the broker is ready to stop. The page is told when storage is idle, too.
    stopping: Cell<bool>,
    /// True once another owner has the storage, or `end` was called. From then on the broker does
    /// nothing and sends nothing.
    fenced: Cell<bool>,
    /// True once `end` was called.
    ending: Cell<bool>,
    this: Weak<Inner>,
}

#[cfg_attr(feature = "app", wasm_bindgen(js_namespace = __tabmq))]
#[cfg_attr(not(feature = "app"), wasm_bindgen)]
impl BrokerHost {
    /// Opens the storage and starts the broker. `post` gets the messages for the page, and
    /// `reserve` is the space that the database keeps for when its quota is reached.
    ///
    /// Besides the broker's own options, `config` has `database` and `ownerEpoch`. The first names
    /// the database; without it, everything is kept in memory. The second is the number of the
    /// cluster's owner: see `beginOwnership`.
    pub async fn open(
        config: JsValue,
        post: Function,
        reserve: Option<Reserve>,
    ) -> Result<BrokerHost, JsValue> {
        report_panics(post.clone());
        let broker_config = BrokerConfig::from_js(&config)?;

        let opened = Store::of_config(&config, reserve).await;
        let (store, mut opened) = opened.map_err(|reason| crate::client::coded_error(&reason))?;
        // Without this mark, the controller compares the logs of all replicas before it elects a
        // leader.
        if crate::args::field(&config, "prefersLongestLog").unwrap_or(false) {
            opened.meta.remove("clean-shutdown");
        }

        let mut broker = Broker::with_skew(
            broker_config,
            opened,
            clock::seed(),
            clock::now(),
            clock::skew(),
        );
        broker.watch_senders();
        broker.set_fault_rules(faults::RULES);
        if config::has_test_profile(&config) {
            broker.use_test_profile();
        }

        let inner = Rc::new_cyclic(|this| Inner {
            broker: RefCell::new(broker),
            store,
            io: IoQueue::default(),
            failures: Cell::default(),
            peers: RefCell::default(),
            clients: Clients::default(),
            configs: ConfigReport::default(),
            timer: Timer::new(this, |inner: &Inner| inner.handle_input(Input::Tick)),
            producer_hosts: HostReport::default(),
            creations: CreationReport::default(),
            trimming: PendingTrims::default(),
            page: Page::new(post),
            on_turn: Cell::new(None),
            metrics_scheduled: Cell::new(false),
            is_active: Cell::new(true),
            reports_until: Cell::new(Instant(0)),
            reported_at: Cell::new(Instant(0)),
            reports: Cell::new(0),
            stopping: Cell::new(false),
            fenced: Cell::new(false),
            ending: Cell::new(false),
            this: this.clone(),
        });

        inner.report_damage();
        inner.carry_out();
        inner.schedule_room_poll();
        Ok(BrokerHost { inner })
    }

    /// Connects this broker with a peer, which has the other end of the port.
    #[wasm_bindgen(js_name = connectPeer)]
    pub fn connect_peer(&self, broker: i32, port: MessagePort) {
        let id = BrokerId(broker);
        self.disconnect_peer(broker);

        let this = self.inner.this.clone();
        let for_idle_change = self.inner.this.clone();
        let receive = move |lane, is_response, bytes| {
            if let Some(inner) = this.upgrade() {
                let from = Conn::Peer {
                    broker: id,
                    lane,
                    outbound: is_response,
                };
                inner.handle_input(Input::Frame { from, bytes });
            }
        };
        let link = PeerLink::open(port, receive, move || {
            if let Some(inner) = for_idle_change.upgrade() {
                inner.turn(|_, _| {});
            }
        });

        self.inner.peers.borrow_mut().insert(id, link);
        self.each_peer_conn(id, |conn| Input::Opened {
            conn,
            host: String::new(),
        });
    }

    /// Closes all connections with a peer whose worker has ended.
    #[wasm_bindgen(js_name = disconnectPeer)]
    pub fn disconnect_peer(&self, broker: i32) {
        let id = BrokerId(broker);
        let link = self.inner.peers.borrow_mut().remove(&id);
        if let Some(link) = link {
            link.close();
            self.each_peer_conn(id, Input::Closed);
        }
    }

    /// Accepts a client's connection: a port that carries Kafka's protocol, and `null` to close.
    ///
    /// `host` names the client's tab or worker. For a client that came through TCP, `host` is its
    /// address, and `reached` is the address at which it has reached this broker. The broker then
    /// also reports the bytes that it has read: see `clients`.
    ///
    /// `listener` is the number of the client's listener, 0 by default. `login` is `required`, or
    /// `optional` for a client that may log in but doesn't have to. `user` is the name from its
    /// certificate, which a login replaces.
    #[wasm_bindgen(js_name = connectClient)]
    pub fn connect_client(
        &self,
        port: MessagePort,
        host: String,
        reached: Option<String>,
        listener: Option<u8>,
        login: Option<String>,
        user: Option<String>,
    ) {
        let conn = self.open_client(port, host, reached, listener.unwrap_or(0));
        if let Some(user) = user {
            self.inner.broker.borrow_mut().set_user(conn, user);
        }
        match login.as_deref() {
            None => {}
            Some("optional") => self
                .inner
                .broker
                .borrow_mut()
                .offer_login(conn, logins::nonce()),
            Some(_) => self
                .inner
                .turn(|broker, now| broker.require_login(now, conn, logins::nonce())),
        }
    }

    fn open_client(
        &self,
        port: MessagePort,
        host: String,
        reached: Option<String>,
        listener: u8,
    ) -> Conn {
        let this = self.inner.this.clone();
        let conn = self.inner.clients.open(
            port,
            host.clone(),
            reached.is_some(),
            move |number, data| {
                if let Some(inner) = this.upgrade() {
                    inner.client_message(number, data);
                }
            },
        );

        self.inner.handle_input(Input::Opened { conn, host });
        if let Some(reached) = reached {
            self.inner
                .broker
                .borrow_mut()
                .set_listener(conn, listener, reached);
        }
        conn
    }

    /// Sets the brokers' addresses on a listener: lists of `[id, port]` and of `[id, host]`.
    pub fn advertise(&self, listener: u8, ports: &JsValue, hosts: &JsValue) -> Result<(), JsValue> {
        self.inner
            .broker
            .borrow_mut()
            .advertise(listener, by_broker(ports)?, by_broker(hosts)?);
        Ok(())
    }

    /// Closes the connections of a tab or worker that has ended, and those of the tab's workers.
    #[wasm_bindgen(js_name = disconnectHost)]
    pub fn disconnect_host(&self, host: &str) {
        for number in self.inner.clients.of_host(host) {
            self.inner.client_message(number, &JsValue::NULL);
        }
    }

    /// Sets the faults for frames that this broker sends to a peer.
    #[wasm_bindgen(js_name = setLink)]
    pub fn set_link(&self, broker: i32, cut: bool, delay_ms: u32, loss_ratio: f64) {
        if let Some(link) = self.inner.peers.borrow().get(&BrokerId(broker)) {
            link.set_faults(LinkFaults {
                cut,
                delay_ms,
                loss_ratio,
            });
        }
        self.wake();
    }

    /// Wakes the cluster if it sleeps. Call it before this worker is frozen, or the peers would not
    /// notice that.
    pub fn wake(&self) {
        self.inner.turn(Broker::wake);
    }

    /// Begins a controlled shutdown. Posts `{ type: 'stopped' }` when it is done.
    #[wasm_bindgen(js_name = shutDown)]
    pub fn shut_down(&self) {
        self.inner.handle_input(Input::ShutDown);
    }

    /// Shuts down cleanly together with the other brokers. Posts `{ type: 'stopped' }` when it is
    /// done.
    pub fn halt(&self) {
        self.inner.turn(Broker::halt);
    }

    /// Simulates a crash in a worker that must not be terminated: one whose storage is in memory,
    /// or whose browser does not clean up after it (see `webkit`). The broker stops at once. When
    /// its current transaction has ended, closes the database and posts `{ type: 'ended' }`.
    pub fn end(&self) {
        self.inner.fenced.set(true);
        self.inner.ending.set(true);
        if !self.inner.io.is_running() {
            self.inner.finish_ending();
        }
    }

    fn each_peer_conn(&self, broker: BrokerId, input: impl Fn(Conn) -> Input) {
        for lane in Lane::ALL {
            for outbound in [false, true] {
                self.inner.handle_input(input(Conn::Peer {
                    broker,
                    lane,
                    outbound,
                }));
            }
        }
    }
}

/// Reads a list of `[id, value]`.
fn by_broker<T: FromJs>(list: &JsValue) -> Result<Vec<(BrokerId, T)>, JsValue> {
    let list: Vec<(i32, T)> = FromJs::from_js(list)?;
    Ok(list
        .into_iter()
        .map(|(id, value)| (BrokerId(id), value))
        .collect())
}

/// True for the events that go to the page at the end of their turn.
fn is_urgent(event: &ClusterEvent) -> bool {
    match event {
        // The start of a cluster or a broker waits for these.
        ClusterEvent::ControllerActive { .. } | ClusterEvent::BrokerState { state: "running" } => {
            true
        }
        // The controller's view of that start must not arrive after the broker's.
        ClusterEvent::BrokerUnfenced { .. } => true,
        // The cluster's model should know of a change when its call resolves.
        ClusterEvent::TopicCreated { .. }
        | ClusterEvent::PartitionsCreated { .. }
        | ClusterEvent::TopicDeleted { .. } => true,
        // The package's consumers join again when they hear of it, before their next heartbeat.
        ClusterEvent::GroupState {
            state: "PreparingRebalance" | "Assigning" | "Reconciling",
            ..
        } => true,
        _ => false,
    }
}

impl Inner {
    /// Runs a turn with one input.
    fn handle_input(&self, input: Input) {
        let is_housekeeping = matches!(
            input,
            Input::Tick
                | Input::Frame {
                    from: Conn::Peer { .. },
                    ..
                }
        );
        self.is_active.set(self.is_active.get() || !is_housekeeping);
        self.turn(|broker, now| broker.handle(now, input));
    }

    /// Calls the broker at the current time, and carries out its outputs. A fenced broker is not
    /// called.
    fn turn(&self, handle: impl FnOnce(&mut Broker, Instant)) {
        if self.fenced.get() {
            return;
        }

        let counts_time = self.broker.borrow().counts_time();
        let started_ms = if counts_time { clock::now_ms() } else { 0.0 };
        self.broker.borrow_mut().set_skew(clock::skew());
        handle(&mut self.broker.borrow_mut(), clock::now());
        self.trimming
            .advance(&mut self.broker.borrow_mut(), clock::now());
        self.creations.follow(&self.broker.borrow(), &self.page);
        self.carry_out();

        if counts_time {
            let took = Duration::from_secs_f64((clock::now_ms() - started_ms).max(0.0) / 1000.0);
            self.broker
                .borrow_mut()
                .handle(clock::now(), Input::Worked(took));
            self.carry_out();
        }
    }

    fn client_message(&self, number: u64, data: &JsValue) {
        if let Some(input) = self.clients.receive(number, data) {
            self.handle_input(input);
        }
    }

    /// Carries out all of the broker's outputs, and then starts storage operations and reports.
    fn carry_out(&self) {
        let now = clock::now();
        self.agree_on_sleep(now);
        let config_names = self.configs.changed(now, &self.broker.borrow());
        if let Some(config_names) = config_names {
            self.page.post_report("configs", &config_names);
        }

        let mut has_urgent_event = false;
        loop {
            let output = self.broker.borrow_mut().poll_output();
            match output {
                Output::Send { to, bytes } => self.send(to, &bytes),
                Output::Close(Conn::Client(number)) => self.clients.close(number),
                Output::Close(Conn::Peer { .. }) => {}
                Output::Submit { io, op } => {
                    self.is_active.set(true);
                    self.io.push(io, op);
                }
                Output::Event(ClusterEvent::ReadyToStop) => self.stopping.set(true),
                // A test whose client was refused may close the cluster as soon as the response is
                // sent, and the warning would be lost.
                Output::Event(
                    event @ (ClusterEvent::ConnectionRefused { .. }
                    | ClusterEvent::AccessDenied { .. }),
                ) => {
                    self.is_active.set(true);
                    self.page.push_event(now, event);
                    self.page.flush_events();
                }
                Output::Event(event) => {
                    self.is_active.set(true);
                    self.producer_hosts
                        .follow(&event, &self.broker.borrow(), &self.page);
                    has_urgent_event |= is_urgent(&event);
                    self.page.push_event(now, event);
                }
                Output::Wait(deadline) => {
                    self.timer.schedule(deadline);
                    break;
                }
            }
        }

        if has_urgent_event {
            self.page.flush_events();
        }
        self.clients
            .report_read(|conn| self.broker.borrow().is_behind(conn));

        self.run_io();
        self.schedule_events();
        self.schedule_metrics(now);
        if let Some(on_turn) = self.on_turn.take() {
            let _ = on_turn.call0(&JsValue::NULL);
        }

        if self.stopping.get() && !self.io.is_running() {
            self.page.flush_events();
            self.page.post_type("stopped");
        }
    }

    fn send(&self, to: Conn, bytes: &[u8]) {
        match to {
            Conn::Client(number) => {
                if let Some(taken) = self.clients.send(number, bytes) {
                    self.broker.borrow_mut().handle(clock::now(), taken);
                }
            }
            Conn::Peer {
                broker,
                lane,
                outbound,
            } => {
                let link = self.peers.borrow().get(&broker).cloned();
                if let Some(link) = link {
                    link.send(lane, !outbound, bytes);
                }
            }
        }
    }

    fn schedule_events(&self) {
        if self.page.begin_flush() {
            self.after(EVENTS_EVERY_MS, |inner| {
                inner.page.flush_due_events(clock::now());
                inner.schedule_events();
            });
        }
    }

    fn schedule_metrics(&self, now: Instant) {
        if self.is_active.take() {
            self.reports_until.set(now + RATES_WINDOW);
        }

        let is_due =
            now < self.reports_until.get() || now >= self.reported_at.get() + IDLE_METRICS_EVERY;
        if is_due && !self.metrics_scheduled.replace(true) {
            self.after(METRICS_EVERY_MS, Inner::report_metrics);
        }
    }

    fn report_metrics(&self) {
        self.metrics_scheduled.set(false);
        self.reported_at.set(clock::now());

        if self
            .reports
            .replace(self.reports.get() + 1)
            .is_multiple_of(REPORTS_A_MEASUREMENT)
        {
            self.measure();
        }
        self.page.post_metrics(&self.broker.borrow());
    }

    /// Runs `action` later, if the broker still exists then.
    fn after(&self, delay_ms: u32, action: fn(&Inner)) {
        let this = self.this.clone();
        timer::after(delay_ms, move || {
            if let Some(inner) = this.upgrade() {
                action(&inner);
            }
        });
    }
}
