//! A cluster that clients can connect to over TCP: the real brokers in one thread, with real time and storage in
//! memory. Each broker listens on its own port of 127.0.0.1.
//!
//! One thread runs all brokers, one input at a time. Each connection has a thread that reads from its socket and one
//! that writes to it.

use std::collections::{BTreeMap, VecDeque};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, SyncSender, channel, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use tabmq::broker::{Broker, Conn, Input, Output};
use tabmq::config::BrokerConfig;
use tabmq::effects::Lane;
use tabmq::storage::memory::MemoryStorage;
use tabmq::time::Instant;
use tabmq::types::BrokerId;

/// Maximum number of events that wait for the brokers' thread.
const HAPPENINGS_MAX: usize = 64;

/// A running cluster. Dropping it stops the cluster.
pub struct TcpCluster {
    /// The addresses of all brokers, separated by commas.
    pub bootstrap: String,
    happenings: SyncSender<Happening>,
    brokers: Option<JoinHandle<()>>,
}

enum Happening {
    /// A client has connected to a broker.
    Accepted(BrokerId, TcpStream),
    Received(BrokerId, u64, Bytes),
    /// A client's socket has taken bytes.
    Taken(BrokerId, u64, usize),
    Closed(BrokerId, u64),
    /// Asks whether all brokers are registered and unfenced.
    AreRunning(Sender<bool>),
    Stop,
}

struct Node {
    broker: Broker,
    storage: MemoryStorage,
    wake_at: Option<Instant>,
}

struct Client {
    broker: BrokerId,
    stream: TcpStream,
    /// Responses for the thread that writes.
    responses: Sender<Bytes>,
    /// Tells the thread that reads to continue.
    read_on: Sender<()>,
    /// True while the thread that reads waits.
    is_held: bool,
}

impl TcpCluster {
    /// Starts the brokers and waits until they run. The first listens on `port`, the others on the next ones. 0: on any
    /// free ports.
    pub fn start(mut configs: Vec<BrokerConfig>, port: u16) -> TcpCluster {
        let (happenings, inbox) = sync_channel(HAPPENINGS_MAX);
        let mut addresses = Vec::new();
        for (at, config) in configs.iter_mut().enumerate() {
            let wanted = if port == 0 { 0 } else { port + at as u16 };
            let listener = TcpListener::bind(("127.0.0.1", wanted)).expect("a free port");
            config.host = "127.0.0.1".to_owned();
            config.port = listener.local_addr().expect("a bound socket has an address").port();
            addresses.push(format!("{}:{}", config.host, config.port));
            let (id, happenings) = (config.node_id, happenings.clone());
            thread::spawn(move || {
                for stream in listener.incoming().flatten() {
                    if happenings.send(Happening::Accepted(id, stream)).is_err() {
                        return;
                    }
                }
            });
        }
        let to_brokers = happenings.clone();
        let brokers = thread::spawn(move || Cluster::new(configs, to_brokers).run(&inbox));
        let cluster = TcpCluster { bootstrap: addresses.join(","), happenings, brokers: Some(brokers) };
        let begun = std::time::Instant::now();
        while !cluster.are_running() {
            assert!(begun.elapsed().as_secs() < 60, "the brokers do not run after a minute");
            thread::sleep(std::time::Duration::from_millis(5));
        }
        cluster
    }

    fn are_running(&self) -> bool {
        let (answer, answered) = channel();
        self.happenings.send(Happening::AreRunning(answer)).expect("the brokers' thread runs");
        answered.recv().expect("the brokers' thread runs")
    }
}

impl Drop for TcpCluster {
    fn drop(&mut self) {
        // Fails if the brokers' thread has panicked, which the join below reports.
        let _ = self.happenings.send(Happening::Stop);
        let ended = self.brokers.take().map(JoinHandle::join);
        if !thread::panicking() {
            assert!(ended.is_none_or(|ended| ended.is_ok()), "a broker has panicked");
        }
    }
}

/// The state of the brokers' thread.
struct Cluster {
    nodes: BTreeMap<BrokerId, Node>,
    clients: BTreeMap<u64, Client>,
    next_client: u64,
    /// The next inputs for the brokers, in order.
    inputs: VecDeque<(BrokerId, Input)>,
    happenings: SyncSender<Happening>,
}

fn now() -> Instant {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is right");
    Instant(since.as_millis() as u64)
}

impl Cluster {
    fn new(configs: Vec<BrokerConfig>, happenings: SyncSender<Happening>) -> Cluster {
        let mut nodes = BTreeMap::new();
        let mut inputs = VecDeque::new();
        let ids: Vec<BrokerId> = configs.iter().map(|config| config.node_id).collect();
        for config in configs {
            let id = config.node_id;
            let storage = MemoryStorage::default();
            let broker = Broker::new(config, storage.recovered(), now().0 + id.0 as u64, now());
            nodes.insert(id, Node { broker, storage, wake_at: None });
            for broker in ids.iter().copied().filter(|other| *other != id) {
                for lane in Lane::ALL {
                    let ends = [false, true].map(|outbound| Conn::Peer { broker, lane, outbound });
                    inputs.extend(ends.map(|conn| (id, Input::Opened { conn, host: String::new() })));
                }
            }
        }
        Cluster { nodes, clients: BTreeMap::new(), next_client: 0, inputs, happenings }
    }

    fn run(mut self, inbox: &Receiver<Happening>) {
        loop {
            while let Some((id, input)) = self.inputs.pop_front() {
                self.give(id, input);
            }
            self.read_on();
            let wake_at = self.nodes.values().filter_map(|node| node.wake_at).min();
            let wait = wake_at.map_or(1000, |at| at.0.saturating_sub(now().0));
            match inbox.recv_timeout(std::time::Duration::from_millis(wait)) {
                Ok(Happening::Stop) | Err(RecvTimeoutError::Disconnected) => break,
                Ok(happening) => self.happened(happening),
                Err(RecvTimeoutError::Timeout) => {}
            }
            let now = now();
            let due = self.nodes.iter().filter(|(_, node)| node.wake_at.is_some_and(|at| at <= now));
            self.inputs.extend(due.map(|(id, _)| (*id, Input::Tick)));
        }
        for client in self.clients.values() {
            let _ = client.stream.shutdown(Shutdown::Both);
        }
    }

    fn happened(&mut self, happening: Happening) {
        match happening {
            Happening::Accepted(id, stream) => self.accept(id, stream),
            Happening::Received(id, number, bytes) => {
                if let Some(client) = self.clients.get_mut(&number) {
                    client.is_held = true;
                    self.inputs.push_back((id, Input::Frame { from: Conn::Client(number), bytes }));
                }
            }
            Happening::Taken(id, number, bytes) => {
                self.inputs.push_back((id, Input::Taken { by: Conn::Client(number), bytes }));
            }
            Happening::Closed(id, number) => {
                if self.clients.remove(&number).is_some() {
                    self.inputs.push_back((id, Input::Closed(Conn::Client(number))));
                }
            }
            Happening::AreRunning(answer) => {
                let all = self.nodes.values().all(|node| node.broker.is_running());
                let _ = answer.send(all);
            }
            Happening::Stop => {}
        }
    }

    /// Continues to read from sockets whose requests have been served.
    fn read_on(&mut self) {
        for (number, client) in &mut self.clients {
            let node = self.nodes.get(&client.broker);
            if client.is_held && node.is_some_and(|node| !node.broker.is_behind(Conn::Client(*number))) {
                client.is_held = false;
                let _ = client.read_on.send(());
            }
        }
    }

    fn accept(&mut self, id: BrokerId, stream: TcpStream) {
        self.next_client += 1;
        let number = self.next_client;
        let (responses, to_write) = channel::<Bytes>();
        // Fails if the client is gone, which the thread that reads notices.
        let _ = stream.set_nodelay(true);
        let (Ok(mut reading), Ok(mut writing)) = (stream.try_clone(), stream.try_clone()) else { return };
        let happenings = self.happenings.clone();
        thread::spawn(move || {
            for bytes in to_write {
                let written = writing.write_all(&bytes).is_ok();
                if !written || happenings.send(Happening::Taken(id, number, bytes.len())).is_err() {
                    return;
                }
            }
        });
        let happenings = self.happenings.clone();
        let (read_on, may_read) = channel();
        thread::spawn(move || {
            let mut chunk = vec![0; 64 * 1024];
            loop {
                let read = reading.read(&mut chunk).unwrap_or(0);
                let happening = match read {
                    0 => Happening::Closed(id, number),
                    _ => Happening::Received(id, number, Bytes::copy_from_slice(&chunk[..read])),
                };
                if happenings.send(happening).is_err() || read == 0 || may_read.recv().is_err() {
                    return;
                }
            }
        });
        self.clients.insert(number, Client { broker: id, stream, responses, read_on, is_held: false });
        let host = "/127.0.0.1".to_owned();
        self.inputs.push_back((id, Input::Opened { conn: Conn::Client(number), host }));
    }

    fn give(&mut self, id: BrokerId, input: Input) {
        let Some(node) = self.nodes.get_mut(&id) else { return };
        let begun = std::time::Instant::now();
        node.broker.handle(now(), input);
        if node.broker.counts_time() {
            node.broker.handle(now(), Input::Worked(begun.elapsed()));
        }
        loop {
            match node.broker.poll_output() {
                Output::Send { to: Conn::Client(number), bytes } => {
                    if let Some(client) = self.clients.get(&number) {
                        // Fails if the client is gone: the thread has ended then.
                        let _ = client.responses.send(bytes);
                    }
                }
                Output::Send { to: Conn::Peer { broker, lane, outbound }, bytes } => {
                    let from = Conn::Peer { broker: id, lane, outbound: !outbound };
                    self.inputs.push_back((broker, Input::Frame { from, bytes }));
                }
                Output::Close(Conn::Client(number)) => {
                    if let Some(client) = self.clients.remove(&number) {
                        let _ = client.stream.shutdown(Shutdown::Both);
                    }
                }
                Output::Close(conn @ Conn::Peer { .. }) => panic!("{id} closed {conn:?}"),
                Output::Submit { io, op } => {
                    let result = node.storage.execute(op);
                    self.inputs.push_back((id, Input::Completed { io, result }));
                }
                Output::Event(_) => {}
                Output::Wait(at) => {
                    node.wake_at = at;
                    return;
                }
            }
        }
    }
}
