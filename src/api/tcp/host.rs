//! Runs the brokers with real time, and with storage in memory.
//!
//! One thread runs all brokers, one input at a time. Each connection has a thread that reads from
//! its socket and one that writes to it.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{BuildHasher, RandomState};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::LazyLock;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, SyncSender, channel};
use std::thread;
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use tabmq_base::config::BrokerConfig;
use tabmq_base::time::{Instant, Skew};
use tabmq_base::types::BrokerId;
use tabmq_broker::{ANONYMOUS, Broker, Conn, Input, Output};
use tabmq_effects::Lane;
use tabmq_storage::memory::MemoryStorage;

/// A message to the brokers' thread, from a socket's thread or from the `TcpCluster`.
pub enum Event {
    /// A client has connected to a broker.
    Accepted(BrokerId, TcpStream),
    Received(BrokerId, u64, Bytes),
    /// Bytes have been written to a client's socket.
    Taken(BrokerId, u64, usize),
    Closed(BrokerId, u64),
    Kill(BrokerId, Sender<Result<(), String>>),
    Start(BrokerId, Sender<Result<(), String>>),
    /// Answered as soon as `is_settled`.
    AwaitReady(Sender<()>),
    Stop,
}

/// A running broker with its storage.
struct Node {
    broker: Broker,
    storage: MemoryStorage,
    wake_at: Option<Instant>,
}

/// A client's TCP connection to a broker.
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

impl Drop for Client {
    fn drop(&mut self) {
        // Ends both threads of the connection.
        let _ = self.stream.shutdown(Shutdown::Both);
    }
}

/// The state of the brokers' thread.
pub struct Cluster {
    configs: BTreeMap<BrokerId, BrokerConfig>,
    has_test_profile: bool,
    nodes: BTreeMap<BrokerId, Node>,
    /// The storage of brokers that were killed.
    killed: BTreeMap<BrokerId, MemoryStorage>,
    awaiting_ready: Vec<Sender<()>>,
    clients: BTreeMap<u64, Client>,
    next_client: u64,
    /// The next inputs for the brokers, in order.
    inputs: VecDeque<(BrokerId, Input)>,
    events: SyncSender<Event>,
}

/// The monotonic clock. It begins at the date of its first use.
fn now() -> Instant {
    static START: LazyLock<(SystemTime, std::time::Instant)> =
        LazyLock::new(|| (SystemTime::now(), std::time::Instant::now()));
    let since = START.0.duration_since(UNIX_EPOCH).unwrap_or_default() + START.1.elapsed();
    Instant(since.as_millis() as u64)
}

/// The skew that follows `known`.
fn read_skew(known: Skew) -> Skew {
    let before = now();
    let date = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    known.after_reading(before, Instant(date.as_millis() as u64), now())
}

fn connections_with(broker: BrokerId) -> impl Iterator<Item = Conn> {
    Lane::ALL.into_iter().flat_map(move |lane| {
        [false, true].map(|outbound| Conn::Peer {
            broker,
            lane,
            outbound,
        })
    })
}

impl Cluster {
    pub fn new(
        configs: Vec<BrokerConfig>,
        has_test_profile: bool,
        events: SyncSender<Event>,
    ) -> Cluster {
        let mut cluster = Cluster {
            configs: configs
                .iter()
                .map(|config| (config.node_id, config.clone()))
                .collect(),
            has_test_profile,
            nodes: BTreeMap::new(),
            killed: BTreeMap::new(),
            awaiting_ready: Vec::new(),
            clients: BTreeMap::new(),
            next_client: 0,
            inputs: VecDeque::new(),
            events,
        };
        configs
            .into_iter()
            .for_each(|config| cluster.add(config, MemoryStorage::default()));
        cluster
    }

    fn add(&mut self, config: BrokerConfig, storage: MemoryStorage) {
        let id = config.node_id;
        for (one, other) in self
            .nodes
            .keys()
            .flat_map(|peer| [(id, *peer), (*peer, id)])
        {
            self.inputs.extend(connections_with(other).map(|conn| {
                (
                    one,
                    Input::Opened {
                        conn,
                        host: String::new(),
                    },
                )
            }));
        }

        let seed = RandomState::new().hash_one(id.0);
        let mut broker = Broker::with_skew(
            config,
            storage.recovered().into(),
            seed,
            now(),
            read_skew(Skew::default()),
        );
        if self.has_test_profile {
            broker.use_test_profile();
        }

        self.nodes.insert(
            id,
            Node {
                broker,
                storage,
                wake_at: Some(now()),
            },
        );
    }

    fn config(&self, id: BrokerId) -> Result<&BrokerConfig, String> {
        self.configs
            .get(&id)
            .ok_or_else(|| format!("there is no broker {id}"))
    }

    fn start(&mut self, id: BrokerId) -> Result<(), String> {
        let mut config = self.config(id)?.clone();
        config.has_run = true;
        let storage = self
            .killed
            .remove(&id)
            .ok_or_else(|| format!("broker {id} is running"))?;
        self.add(config, storage);
        Ok(())
    }

    fn kill(&mut self, id: BrokerId) -> Result<(), String> {
        self.config(id)?;
        let node = self
            .nodes
            .remove(&id)
            .ok_or_else(|| format!("broker {id} is not running"))?;
        self.killed.insert(id, node.storage);
        self.clients.retain(|_, client| client.broker != id);
        for peer in self.nodes.keys() {
            self.inputs
                .extend(connections_with(id).map(|conn| (*peer, Input::Closed(conn))));
        }
        Ok(())
    }

    /// True if all live brokers may lead and know this of each other, or if they are too few to get
    /// there.
    fn is_settled(&self) -> bool {
        let Some((id, first)) = self.nodes.first_key_value() else {
            return true;
        };
        let voters = &self.configs[id].voters;
        let live = voters
            .iter()
            .filter(|voter| self.nodes.contains_key(voter))
            .count();
        let is_ready = |node: &Node| {
            node.broker.is_running() && node.broker.replayed() == first.broker.replayed()
        };
        2 * live <= voters.len() || self.nodes.values().all(is_ready)
    }

    pub fn run(mut self, inbox: &Receiver<Event>) {
        loop {
            while let Some((id, input)) = self.inputs.pop_front() {
                self.handle_input(id, input);
            }
            self.read_on();
            if !self.awaiting_ready.is_empty() && self.is_settled() {
                self.awaiting_ready
                    .drain(..)
                    .for_each(|answer| _ = answer.send(()));
            }

            let wake_at = self.nodes.values().filter_map(|node| node.wake_at).min();
            let wait = wake_at.map_or(1000, |at| at.0.saturating_sub(now().0));
            match inbox.recv_timeout(std::time::Duration::from_millis(wait)) {
                Ok(Event::Stop) | Err(RecvTimeoutError::Disconnected) => break,
                Ok(event) => self.handle_event(event),
                Err(RecvTimeoutError::Timeout) => {}
            }

            let now = now();
            let due = self
                .nodes
                .iter()
                .filter(|(_, node)| node.wake_at.is_some_and(|at| at <= now));
            self.inputs.extend(due.map(|(id, _)| (*id, Input::Tick)));
        }
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Accepted(id, stream) if self.nodes.contains_key(&id) => self.accept(id, stream),
            Event::Received(id, number, bytes) => {
                if let Some(client) = self.clients.get_mut(&number) {
                    client.is_held = true;
                    self.inputs.push_back((
                        id,
                        Input::Frame {
                            from: Conn::Client(number),
                            bytes,
                        },
                    ));
                }
            }
            Event::Taken(id, number, bytes) if self.clients.contains_key(&number) => {
                self.inputs.push_back((
                    id,
                    Input::Taken {
                        by: Conn::Client(number),
                        bytes,
                    },
                ));
            }
            Event::Closed(id, number) => {
                if self.clients.remove(&number).is_some() {
                    self.inputs
                        .push_back((id, Input::Closed(Conn::Client(number))));
                }
            }
            Event::Kill(id, answer) => _ = answer.send(self.kill(id)),
            Event::Start(id, answer) => _ = answer.send(self.start(id)),
            Event::AwaitReady(answer) => self.awaiting_ready.push(answer),
            Event::Accepted(..) | Event::Taken(..) | Event::Stop => {}
        }
    }

    /// Continues to read from sockets whose requests have been served.
    fn read_on(&mut self) {
        for (number, client) in &mut self.clients {
            let node = self.nodes.get(&client.broker);
            if client.is_held
                && node.is_some_and(|node| !node.broker.is_behind(Conn::Client(*number)))
            {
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
        let (Ok(mut reading), Ok(mut writing)) = (stream.try_clone(), stream.try_clone()) else {
            return;
        };

        let events = self.events.clone();
        thread::spawn(move || {
            for bytes in to_write {
                let written = writing.write_all(&bytes).is_ok();
                if !written || events.send(Event::Taken(id, number, bytes.len())).is_err() {
                    return;
                }
            }
        });

        let events = self.events.clone();
        let (read_on, may_read) = channel();
        thread::spawn(move || {
            let mut chunk = vec![0; 64 * 1024];
            loop {
                let read = reading.read(&mut chunk).unwrap_or(0);
                let event = match read {
                    0 => Event::Closed(id, number),
                    _ => Event::Received(id, number, Bytes::copy_from_slice(&chunk[..read])),
                };
                if events.send(event).is_err() || read == 0 || may_read.recv().is_err() {
                    return;
                }
            }
        });

        self.clients.insert(
            number,
            Client {
                broker: id,
                stream,
                responses,
                read_on,
                is_held: false,
            },
        );
        let host = "/127.0.0.1".to_owned();
        self.inputs.push_back((
            id,
            Input::Opened {
                conn: Conn::Client(number),
                host,
            },
        ));
    }

    fn handle_input(&mut self, id: BrokerId, input: Input) {
        let Some(node) = self.nodes.get_mut(&id) else {
            return;
        };

        let begun = std::time::Instant::now();
        node.broker.set_skew(read_skew(node.broker.skew()));
        let opened = match input {
            Input::Opened {
                conn: conn @ Conn::Client(_),
                ..
            } => Some(conn),
            _ => None,
        };
        node.broker.handle(now(), input);
        if let Some(conn) = opened {
            node.broker.set_user(conn, ANONYMOUS.to_owned());
        }
        if node.broker.counts_time() {
            node.broker.handle(now(), Input::Worked(begun.elapsed()));
        }

        loop {
            match node.broker.poll_output() {
                Output::Send {
                    to: Conn::Client(number),
                    bytes,
                } => {
                    if let Some(client) = self.clients.get(&number) {
                        // Fails if the client is gone: the thread has ended then.
                        let _ = client.responses.send(bytes);
                    }
                }
                Output::Send {
                    to:
                        Conn::Peer {
                            broker,
                            lane,
                            outbound,
                        },
                    bytes,
                } => {
                    let from = Conn::Peer {
                        broker: id,
                        lane,
                        outbound: !outbound,
                    };
                    self.inputs
                        .push_back((broker, Input::Frame { from, bytes }));
                }
                Output::Close(Conn::Client(number)) => _ = self.clients.remove(&number),
                Output::Submit { io, op } => {
                    let result = node.storage.execute(op);
                    self.inputs.push_back((id, Input::Completed { io, result }));
                }
                Output::Close(Conn::Peer { .. }) | Output::Event(_) => {}
                Output::Wait(at) => {
                    node.wake_at = at;
                    return;
                }
            }
        }
    }
}
