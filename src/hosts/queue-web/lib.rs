//! The queue server for JavaScript. Ports, timers and the clock are in `www/sdk/amqp/driver.js`: a
//! call into this crate takes one input or ends a turn, and a turn gives its outputs to a `Sink`.

#![cfg(target_arch = "wasm32")]

mod export;
mod faults;
mod rules;
mod sink;

use bytes::Bytes;
use wasm_bindgen::prelude::*;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_client::{CallId, ClientInput, ConnId, NetOutput};
use tabmq_management::Request;
use tabmq_queue_server::{
    Input, Limits, Options, Output, Peer, PortUsers, ProtocolKind, RabbitMqVersion, Server,
    Sharing, SocketId,
};

pub use export::JournalExport;
pub use faults::QueueFault;
pub use rules::{BindingKeys, PolicyChooser};
pub use sink::Sink;
pub use tabmq_sasl_web::SaslLoginHost;

/// Lets a panic throw its message. The wasm instance can't be used afterwards.
#[wasm_bindgen(js_name = throwPanics)]
pub fn throw_panics() {
    std::panic::set_hook(Box::new(|panic| {
        wasm_bindgen::throw_str(&panic.to_string())
    }));
}

/// The settings of a server whose journal other processes may use too.
#[wasm_bindgen]
pub struct JournalSharing(Sharing);

#[wasm_bindgen]
impl JournalSharing {
    /// See `Sharing`.
    #[wasm_bindgen(constructor)]
    pub fn new(
        is_standby: bool,
        session_timeout_ms: u32,
        definitions: Option<String>,
        refuses_guest: bool,
    ) -> Self {
        Self(Sharing {
            is_standby,
            session_timeout: Duration::from_millis(session_timeout_ms.into()),
            definitions,
            refuses_guest,
        })
    }
}

/// A queue server. Each `now` is in ms, by the monotonic clock. Numbers of 64 bits are doubles,
/// which are exact here.
#[wasm_bindgen]
pub struct QueueServer {
    server: Server,
    sink: Sink,
    warnings_taken: usize,
}

#[wasm_bindgen]
impl QueueServer {
    /// A server that begins to load in its first turn. `hosts` and `ports` are the addresses of
    /// brokers.
    #[wasm_bindgen(constructor)]
    pub fn new(
        now: f64,
        hosts: Vec<String>,
        ports: Vec<u16>,
        seed: f64,
        cache_bytes: usize,
        sink: Sink,
        sharing: Option<JournalSharing>,
    ) -> Self {
        let bootstrap = hosts.into_iter().zip(ports).collect();
        let options = Options {
            bootstrap,
            seed: seed as u64,
            cache_bytes,
        };
        let server = match sharing {
            Some(JournalSharing(sharing)) => Server::sharing(instant(now), options, sharing),
            None => Server::new(instant(now), options),
        };
        Self {
            server,
            sink,
            warnings_taken: 0,
        }
    }

    /// Keeps the queues apart from Kafka's topics. Call it before the first turn.
    #[wasm_bindgen(js_name = separateFromKafka)]
    pub fn separate_from_kafka(&mut self) {
        self.server.separate_from_kafka();
    }

    /// Lets JMS clients in without a login. See `Server::open_jms`.
    #[wasm_bindgen(js_name = openJms)]
    pub fn open_jms(&mut self) {
        self.server.open_jms();
    }

    /// After loading, the topics that belong to separate queues although their names don't say so.
    #[wasm_bindgen(js_name = keptTopics)]
    pub fn kept_topics(&self) -> Vec<String> {
        self.server
            .kept_topics()
            .iter()
            .map(|topic| topic.to_string())
            .collect()
    }

    /// Takes RabbitMQ's release series, such as `3.13`, and the limits of a `rabbitmq.conf`. Call
    /// it before the first turn.
    #[wasm_bindgen(js_name = setLimits)]
    pub fn set_limits(
        &mut self,
        series: Option<String>,
        max_message_size: Option<usize>,
        consumer_timeout_ms: Option<f64>,
    ) {
        let timeout = consumer_timeout_ms.map(|ms| Duration::from_millis(ms as u64));
        let version = series
            .as_deref()
            .and_then(RabbitMqVersion::parse)
            .unwrap_or_default();
        self.server
            .set_limits(Limits::new(version, max_message_size, timeout));
    }

    /// True while a sharing server is ready to take the journal and awaits `admit` or `decline`.
    #[wasm_bindgen(js_name = isAsking)]
    pub fn is_asking(&self) -> bool {
        self.server.is_asking()
    }

    /// Lets the server take the journal. Standbys show `label` as the location of the active
    /// server.
    pub fn admit(&mut self, now: f64, label: String) {
        self.server.admit(instant(now), label);
    }

    /// Keeps the server a standby. `reason` says why it waits.
    pub fn decline(&mut self, now: f64, reason: String) {
        self.server.decline(instant(now), reason);
    }

    /// Tells the server whether the host's thread that carries the clients' bytes is stalled.
    #[wasm_bindgen(js_name = setHostStalled)]
    pub fn set_host_stalled(&mut self, now: f64, is_stalled: bool) {
        self.server.set_host_stalled(instant(now), is_stalled);
    }

    /// Why a standby waits, while it does.
    #[wasm_bindgen(js_name = standbyReason)]
    pub fn standby_reason(&self) -> Option<String> {
        self.server.standby_reason().map(str::to_owned)
    }

    /// A connection to a broker is open.
    #[wasm_bindgen(js_name = brokerOpened)]
    pub fn broker_opened(&mut self, now: f64, conn: f64) {
        self.take(now, Input::Kafka(ClientInput::Opened(ConnId(conn as u64))));
    }

    /// Bytes have arrived from a broker.
    #[wasm_bindgen(js_name = brokerBytes)]
    pub fn broker_bytes(&mut self, now: f64, conn: f64, bytes: Vec<u8>) {
        self.take(
            now,
            Input::Kafka(ClientInput::Bytes(ConnId(conn as u64), Bytes::from(bytes))),
        );
    }

    /// A connection to a broker is closed, or could not be opened.
    #[wasm_bindgen(js_name = brokerClosed)]
    pub fn broker_closed(&mut self, now: f64, conn: f64) {
        self.take(now, Input::Kafka(ClientInput::Closed(ConnId(conn as u64))));
    }

    /// Takes a reading of the wall clock, between two of the monotonic clock. Call it before the
    /// inputs of each turn.
    #[wasm_bindgen(js_name = setDate)]
    pub fn set_date(&mut self, before: f64, date: f64, after: f64) {
        let skew = self
            .server
            .skew()
            .after_reading(instant(before), instant(date), instant(after));
        self.server.set_skew(skew);
    }

    /// The time that `turn` has returned has come.
    pub fn tick(&mut self, now: f64) {
        self.take(now, Input::Kafka(ClientInput::Tick));
    }

    /// A client has connected. `name` is the connection's name in the management API. For
    /// `protocol`, see `ProtocolKind::parse`.
    pub fn accepted(
        &mut self,
        now: f64,
        socket: u32,
        name: String,
        protocol: &str,
        is_in_process: bool,
    ) {
        match ProtocolKind::parse(protocol) {
            Some(protocol) => {
                let peer = Peer {
                    protocol,
                    is_in_process,
                };
                self.take(now, Input::Accepted(SocketId(socket), name, peer));
            }
            None => self.sink.close(socket),
        }
    }

    /// Sets the users of the port that a client connected to. Call it before the client's first
    /// bytes.
    #[wasm_bindgen(js_name = setPortUsers)]
    pub fn set_port_users(&mut self, socket: u32, names: Vec<String>, passwords: Vec<String>) {
        let users = PortUsers::new(names.into_iter().zip(passwords).collect());
        self.server.set_port_users(SocketId(socket), users);
    }

    /// Bytes have arrived from a client.
    pub fn bytes(&mut self, now: f64, socket: u32, bytes: Vec<u8>) {
        self.take(now, Input::Bytes(SocketId(socket), Bytes::from(bytes)));
    }

    /// This many more of the sent bytes have reached a client.
    pub fn written(&mut self, now: f64, socket: u32, bytes: usize) {
        self.take(now, Input::Written(SocketId(socket), bytes));
    }

    /// A client's socket is closed.
    pub fn closed(&mut self, now: f64, socket: u32) {
        self.take(now, Input::Closed(SocketId(socket)));
    }

    /// A request of the management API. `login` is a user and a password, or empty.
    pub fn request(
        &mut self,
        now: f64,
        call: f64,
        method: String,
        path: String,
        body: String,
        login: Vec<String>,
    ) {
        let login = <[String; 2]>::try_from(login)
            .ok()
            .map(|[user, password]| (user, password));
        self.take(
            now,
            Input::Request(
                CallId(call as u64),
                Request {
                    method,
                    path,
                    body,
                    login,
                },
            ),
        );
    }

    /// Replaces the injected faults.
    #[wasm_bindgen(js_name = setFaults)]
    pub fn set_faults(&mut self, faults: Vec<QueueFault>) {
        self.server
            .set_faults(faults.iter().map(faults::rule_of).collect());
    }

    /// See `Server::advance_to`.
    #[wasm_bindgen(js_name = advanceTo)]
    pub fn advance_to(&mut self, ahead_ms: f64) {
        self.server
            .advance_to(Duration::from_millis(ahead_ms as u64));
    }

    /// See `Server::is_advancing`.
    #[wasm_bindgen(js_name = isAdvancing)]
    pub fn is_advancing(&self) -> bool {
        self.server.is_advancing()
    }

    /// Switches the events on or off.
    pub fn trace(&mut self, now: f64, is_on: bool) {
        self.take(now, Input::Trace(is_on));
    }

    /// Switches the recording of recent traffic on or off.
    pub fn record(&mut self, now: f64, is_on: bool) {
        self.server.set_recording(instant(now), is_on);
    }

    /// Closes all connections, commits what is left, and ends with the state `stopped`.
    #[wasm_bindgen(js_name = shutDown)]
    pub fn shut_down(&mut self, now: f64) {
        self.take(now, Input::ShutDown);
    }

    /// Why the state stays `loading`, if a broker has given a reason.
    pub fn obstacle(&self) -> Option<String> {
        self.server.obstacle()
    }

    /// The next warning for the console, such as one of a setting without effect.
    #[wasm_bindgen(js_name = nextWarning)]
    pub fn next_warning(&mut self) -> Option<String> {
        if let Some(warning) = self.server.pop_warning() {
            return Some(warning);
        }
        let warning = self.server.queues()?.warnings().get(self.warnings_taken)?;
        self.warnings_taken += 1;
        Some(warning.clone())
    }

    /// Acts on all inputs since the last turn. Returns the time of the next `tick`, if one is
    /// needed.
    pub fn turn(&mut self, now: f64) -> Option<f64> {
        self.server.turn(instant(now));
        // Triggered faults are reported first, so that a test knows of one before its client sees
        // the effect.
        for hit in self.server.take_hits() {
            self.sink.hit(
                hit.id,
                &hit.client_id,
                hit.queue.as_deref(),
                hit.exchange.as_deref(),
            );
        }

        // A message between threads costs as much as a copy of many kB, so all bytes of a turn go
        // to a socket in one message.
        let mut sends = SortedMap::<SocketId, Vec<Bytes>>::new();
        let mut closes = Vec::new();
        let mut states = Vec::new();
        let mut events = Vec::new();
        let deadline = loop {
            match self.server.poll_output() {
                Output::Kafka(output) => self.to_broker(output),
                Output::Send(socket, bytes) => sends.entry(socket).or_default().push(bytes),
                Output::Read(socket, bytes) => self.sink.read(socket.0, bytes),
                Output::Close(socket) => closes.push(socket),
                Output::Response(call, response) => {
                    self.sink
                        .respond(call.0 as f64, response.status, &response.body)
                }
                Output::State(state) => states.push(state),
                Output::Event(event) => events.push(event),
                Output::Wait(deadline) => break deadline,
            }
        };

        for (socket, pieces) in sends {
            match pieces.as_slice() {
                [only] => self.sink.send(socket.0, only),
                _ => self.sink.send(socket.0, &pieces.concat()),
            }
        }
        for socket in closes {
            self.sink.close(socket.0);
        }

        let damage = self.server.take_damage();
        if !damage.is_empty() {
            self.sink.damage(&json(&damage));
        }
        if !events.is_empty() {
            self.sink.events(&json(&events));
        }

        // States are reported last, because the host terminates the worker as soon as it learns
        // that the server has ended.
        for state in states {
            self.sink.state(&json(&state));
        }
        deadline.map(|at| at.0 as f64)
    }

    fn take(&mut self, now: f64, input: Input) {
        self.server.take(instant(now), input);
    }

    fn to_broker(&self, output: NetOutput) {
        match output {
            NetOutput::Connect { conn, host, port } => {
                self.sink.connect_broker(conn.0 as f64, &host, port)
            }
            NetOutput::Disconnect(conn) => self.sink.close_broker(conn.0 as f64),
            NetOutput::Send { conn, bytes } => self.sink.send_broker(conn.0 as f64, &bytes),
        }
    }
}

fn instant(ms: f64) -> Instant {
    Instant(ms as u64)
}

fn json(value: &impl serde::Serialize) -> String {
    // Serializing fails only for a map whose keys are not strings, and states and events have no
    // maps.
    serde_json::to_string(value).unwrap_or_default()
}
