//! Runs queue servers against the brokers of a `World`, and carries the bytes of their clients'
//! sockets.
//!
//! The owner of the world passes each `ToClient` to `take`, calls `wake` at `next_at`, and reads
//! `pop` after both.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::CallId;
use tabmq_management::{Request, Response};
use tabmq_queue_server::{
    Input, Options, Output, Peer, ProtocolKind, Server, Sharing, SocketId, State, WINDOW_BYTES,
};
use tabmq_queues::{Event, Queues};
use tabmq_sim::{ToClient, World};

use crate::process::Process;

/// One start of a queue server, counted from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ServerId(pub u32);

/// An event that a host reports to its owner.
#[derive(Debug, Clone)]
pub enum HostEvent {
    /// Bytes have reached a client.
    Bytes(SocketId, Bytes),
    /// A client's socket was closed, or could not be opened.
    Closed(SocketId),
    /// The response to a request; `None` if its server has ended without one.
    Response(CallId, Option<Response>),
    /// A server's state has changed.
    State(ServerId, State),
    /// A step of a message, while tracing is on.
    Event(ServerId, Event),
}

/// Bytes on their way through a socket. `None` is the end of the stream.
#[derive(Debug, Clone)]
enum Transit {
    ToServer(Option<Bytes>),
    FromServer(Option<Bytes>),
}

/// A connection between a client and a queue server, with the buffers of both ends.
#[derive(Debug, Clone, Default)]
struct Socket {
    /// `None` when the server's end is closed.
    server: Option<ServerId>,
    /// The client, until the server has accepted the socket.
    unaccepted: Option<Peer>,
    is_client_gone: bool,
    /// What has arrived at the server's end, and waits for room in the window.
    arrived: VecDeque<Option<Bytes>>,
    /// Bytes that the server has got and not reported as read.
    unread: usize,
    /// Set while the client does not read. It holds what has arrived at the client's end.
    held: Option<Vec<Option<Bytes>>>,
    /// The time of the last arrival in each direction. Later bytes never arrive before it.
    to_server_at: Instant,
    from_server_at: Instant,
}

/// The simulated machine on which queue servers run, with their clients' sockets. A clone continues
/// exactly as the original would.
#[derive(Clone)]
pub struct Host {
    /// The cache size of each server that starts from now on.
    pub cache_bytes: usize,
    /// The shortest time that bytes take through a socket.
    pub latency_min: Duration,
    /// The most that is added to `latency_min`, at random.
    pub latency_spread: Duration,
    rng: Rng,
    is_tracing: bool,
    processes: BTreeMap<ServerId, Process>,
    newest: ServerId,
    /// The server that gets new sockets and requests.
    target: ServerId,
    sockets: BTreeMap<SocketId, Socket>,
    transits: BTreeMap<(Instant, u64), (SocketId, Transit)>,
    requests: BTreeMap<CallId, ServerId>,
    events: VecDeque<HostEvent>,
    next_socket: u32,
    next_number: u64,
}

impl Host {
    /// A host without a server.
    pub fn new(seed: u64) -> Self {
        Self {
            cache_bytes: 64 << 20,
            latency_min: Duration::ZERO,
            latency_spread: Duration::from_millis(2),
            rng: Rng::new(seed),
            is_tracing: false,
            processes: BTreeMap::new(),
            newest: ServerId(0),
            target: ServerId(0),
            sockets: BTreeMap::new(),
            transits: BTreeMap::new(),
            requests: BTreeMap::new(),
            events: VecDeque::new(),
            next_socket: 0,
            next_number: 0,
        }
    }

    /// Starts a server, which gets all new sockets and requests. An earlier one runs on until it is
    /// fenced.
    pub fn start(&mut self, world: &mut World) -> ServerId {
        self.start_with(world, None)
    }

    /// Starts a server that shares its journal, as with `--journal`. Unless it is a standby, it
    /// gets all new sockets and requests.
    pub fn start_sharing(&mut self, world: &mut World, sharing: Sharing) -> ServerId {
        self.start_with(world, Some(sharing))
    }

    /// Gives a server all new sockets and requests.
    pub fn route_to(&mut self, id: ServerId) {
        self.target = id;
    }

    /// Sets whether a standby declines each takeover, as if its port were in use.
    pub fn set_declining(&mut self, id: ServerId, declines: bool) {
        if let Some(process) = self.processes.get_mut(&id) {
            process.declines = declines;
        }
    }

    fn start_with(&mut self, world: &mut World, sharing: Option<Sharing>) -> ServerId {
        self.newest.0 += 1;
        if sharing.as_ref().is_none_or(|sharing| !sharing.is_standby) {
            self.target = self.newest;
        }

        let bootstrap = world
            .ids()
            .iter()
            .map(|id| (format!("broker-{id}"), 9092))
            .collect();
        let options = Options {
            bootstrap,
            seed: self.rng.next_u64(),
            cache_bytes: self.cache_bytes,
        };

        let date = world.wall_clock().date(world.now());
        let mut process = Process::new(match sharing {
            Some(sharing) => Server::sharing(date, options, sharing),
            None => Server::new(date, options),
        });
        process.push(Input::Trace(self.is_tracing));
        self.processes.insert(self.newest, process);
        self.turn(world, self.newest);
        self.newest
    }

    /// Ends a server's process at once. What it has sent still arrives; then its sockets close.
    pub fn kill(&mut self, world: &mut World, id: ServerId) {
        let Some(mut process) = self.processes.remove(&id) else {
            return;
        };
        process.hang_up(world);

        let own_sockets = self
            .sockets
            .iter()
            .filter(|(_, socket)| socket.server == Some(id));
        for socket in own_sockets.map(|(socket, _)| *socket).collect::<Vec<_>>() {
            self.close_at_server(world.now(), socket);
        }

        let unanswered = self.requests.extract_if(.., |_, server| *server == id);
        self.events
            .extend(unanswered.map(|(call, _)| HostEvent::Response(call, None)));
    }

    /// Asks a server to commit what is left, and to end.
    pub fn shut_down(&mut self, id: ServerId) {
        self.push(id, Input::ShutDown);
    }

    /// Pauses a server, or resumes it. While it is paused its inputs wait, and no connection
    /// closes.
    pub fn set_paused(&mut self, id: ServerId, is_paused: bool) {
        if let Some(process) = self.processes.get_mut(&id) {
            process.is_paused = is_paused;
        }
    }

    /// Switches `HostEvent::Event` on or off, also for later servers.
    pub fn set_tracing(&mut self, is_on: bool) {
        self.is_tracing = is_on;
        self.processes
            .values_mut()
            .for_each(|process| process.push(Input::Trace(is_on)));
    }

    /// The server that was started last, whether it runs or not.
    pub fn newest(&self) -> ServerId {
        self.newest
    }

    /// A server's state; `None` when it has ended.
    pub fn state(&self, id: ServerId) -> Option<&State> {
        self.processes.get(&id).map(|process| &process.state)
    }

    /// A server that has not ended.
    pub fn server(&self, id: ServerId) -> Option<&Server> {
        self.processes.get(&id).map(Process::server)
    }

    /// The queues of the server that gets new sockets, once they are loaded.
    pub fn queues(&self) -> Option<&Queues> {
        self.server(self.target)?.queues()
    }

    /// Opens a socket to the newest server, or that of `route_to`. Bytes may be sent at once;
    /// without a server, `HostEvent::Closed` follows.
    pub fn connect(&mut self, now: Instant) -> SocketId {
        self.connect_to(now, ProtocolKind::Amqp)
    }

    /// Like `connect`, for any protocol.
    pub fn connect_to(&mut self, now: Instant, protocol: ProtocolKind) -> SocketId {
        self.connect_as(now, Peer::remote(protocol))
    }

    pub(crate) fn connect_as(&mut self, now: Instant, peer: Peer) -> SocketId {
        self.next_socket += 1;
        let id = SocketId(self.next_socket);
        self.sockets.insert(
            id,
            Socket {
                server: Some(self.target),
                unaccepted: Some(peer),
                ..Socket::default()
            },
        );
        match self.processes.contains_key(&self.target) {
            true => self.carry(now, id, Transit::ToServer(Some(Bytes::new()))),
            false => self.close_at_server(now, id),
        }
        id
    }

    /// As `Host::connect`, for a client of `tabmq/jobs`.
    pub fn connect_jobs(&mut self, now: Instant) -> SocketId {
        self.connect_as(now, Peer::in_process(ProtocolKind::Jobs))
    }

    /// Calls `Server::advance_to` in the next turn of the server that gets new sockets.
    pub fn advance_to(&mut self, ahead: Duration) {
        if let Some(process) = self.processes.get_mut(&self.target) {
            process.advance_to(ahead);
        }
    }

    /// Sends a client's bytes.
    pub fn send(&mut self, now: Instant, socket: SocketId, bytes: Bytes) {
        self.carry(now, socket, Transit::ToServer(Some(bytes)));
    }

    /// Closes a client's end, after the bytes that it has sent. The client gets no more events.
    pub fn close(&mut self, now: Instant, id: SocketId) {
        self.carry(now, id, Transit::ToServer(None));
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        socket.is_client_gone = true;
        if socket.server.is_none() {
            self.sockets.remove(&id);
        }
    }

    /// Breaks a socket: bytes on their way are lost, and both ends see it close.
    pub(crate) fn reset(&mut self, id: SocketId) {
        let Some(socket) = self.sockets.remove(&id) else {
            return;
        };
        if let Some(server) = socket.server.filter(|_| socket.unaccepted.is_none()) {
            self.push(server, Input::Closed(id));
        }
        if !socket.is_client_gone {
            self.events.push_back(HostEvent::Closed(id));
        }
    }

    /// Sets whether a client reads its socket.
    pub fn set_reading(&mut self, id: SocketId, is_reading: bool) {
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        if is_reading {
            socket
                .held
                .take()
                .into_iter()
                .flatten()
                .for_each(|bytes| self.reach_client(id, bytes));
        } else {
            socket.held.get_or_insert_default();
        }
    }

    /// The bytes of a client that have reached the server's end, and that the server has not used.
    pub fn unread_bytes(&self, id: SocketId) -> usize {
        let waiting = |socket: &Socket| {
            socket
                .arrived
                .iter()
                .flatten()
                .map(Bytes::len)
                .sum::<usize>()
        };
        self.sockets
            .get(&id)
            .map_or(0, |socket| socket.unread + waiting(socket))
    }

    /// Gives the server of `connect` a request of the management API. One `HostEvent::Response`
    /// follows.
    pub(crate) fn request(&mut self, request: Request) -> CallId {
        self.next_number += 1;
        let call = CallId(self.next_number);
        if self.processes.contains_key(&self.target) {
            self.requests.insert(call, self.target);
            self.push(self.target, Input::Request(call, request));
        } else {
            self.events.push_back(HostEvent::Response(call, None));
        }
        call
    }

    /// Takes what has arrived from a broker. Returns false if it is for another client.
    pub fn take(&mut self, world: &mut World, what: &ToClient) -> bool {
        let owner = self
            .processes
            .iter_mut()
            .find_map(|(id, process)| process.take(what).then_some(*id));
        owner.map(|id| self.turn(world, id)).is_some()
    }

    /// When `wake` is due. It may be in the past.
    pub(crate) fn next_at(&self) -> Option<Instant> {
        let transit = self.transits.first_key_value().map(|((at, _), _)| *at);
        self.processes
            .values()
            .map(Process::next_at)
            .fold(transit, earliest)
    }

    /// Delivers the bytes that are due, and gives one turn to each server that has work.
    pub fn wake(&mut self, world: &mut World) {
        let now = world.now();
        while let Some(first) = self
            .transits
            .first_entry()
            .filter(|first| first.key().0 <= now)
        {
            match first.remove() {
                (id, Transit::ToServer(bytes)) => self.reach_server(id, bytes),
                (id, Transit::FromServer(bytes)) => self.reach_client(id, bytes),
            }
        }

        let due = self
            .processes
            .iter()
            .filter(|(_, process)| process.next_at().is_some_and(|at| at <= now));
        for id in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.turn(world, id);
        }
    }

    /// Takes the next event.
    pub fn pop(&mut self) -> Option<HostEvent> {
        self.events.pop_front()
    }

    fn push(&mut self, id: ServerId, input: Input) {
        if let Some(process) = self.processes.get_mut(&id) {
            process.push(input);
        }
    }

    fn turn(&mut self, world: &mut World, id: ServerId) {
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        let outputs = process.turn(world);
        let now = world.now();
        let has_ended = matches!(
            process.state,
            State::Fenced | State::Failed(_) | State::Stopped
        );

        for output in outputs {
            match output {
                Output::Send(socket, bytes) => {
                    self.carry(now, socket, Transit::FromServer(Some(bytes)))
                }
                Output::Read(socket, count) => self.read(socket, count),
                Output::Close(socket) => self.close_at_server(now, socket),
                Output::Response(call, response) => {
                    assert!(
                        self.requests.remove(&call).is_some(),
                        "{call:?} was answered twice"
                    );
                    self.events
                        .push_back(HostEvent::Response(call, Some(response)));
                }
                Output::State(state) => self.events.push_back(HostEvent::State(id, state)),
                Output::Event(event) => self.events.push_back(HostEvent::Event(id, event)),
                Output::Kafka(_) | Output::Wait(_) => {}
            }
        }

        if has_ended {
            self.kill(world, id);
        }
    }

    /// Schedules bytes for the other end of a socket, unless the server's end is closed.
    fn carry(&mut self, now: Instant, id: SocketId, transit: Transit) {
        let Some(socket) = self
            .sockets
            .get_mut(&id)
            .filter(|socket| socket.server.is_some())
        else {
            return;
        };

        let spread =
            Duration::from_millis(self.rng.below(self.latency_spread.as_millis() as u64 + 1));
        let last = if matches!(transit, Transit::ToServer(_)) {
            &mut socket.to_server_at
        } else {
            &mut socket.from_server_at
        };
        *last = (*last).max(now + self.latency_min + spread);
        self.next_number += 1;
        self.transits
            .insert((*last, self.next_number), (id, transit));
    }

    fn close_at_server(&mut self, now: Instant, id: SocketId) {
        self.carry(now, id, Transit::FromServer(None));
        if let Some(socket) = self.sockets.get_mut(&id) {
            socket.server = None;
        }
    }

    fn reach_server(&mut self, id: SocketId, bytes: Option<Bytes>) {
        if let Some(socket) = self.sockets.get_mut(&id) {
            socket.arrived.push_back(bytes);
            self.read(id, 0);
        }
    }

    /// Opens a socket's window by `count`, and gives its server what fits.
    fn read(&mut self, id: SocketId, count: usize) {
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        let Some(process) = socket
            .server
            .and_then(|server| self.processes.get_mut(&server))
        else {
            return;
        };

        assert!(
            count <= socket.unread,
            "the server has read more of {id:?} than it got"
        );
        socket.unread -= count;

        if let Some(peer) = socket.unaccepted.take() {
            let port = 50_000 + id.0 % 15_000;
            let server_port = peer.protocol.usual_port();
            process.push(Input::Accepted(
                id,
                format!("127.0.0.1:{port} -> 127.0.0.1:{server_port}"),
                peer,
            ));
        }

        while socket.unread < WINDOW_BYTES
            && let Some(arrived) = socket.arrived.pop_front()
        {
            let Some(mut bytes) = arrived else {
                process.push(Input::Closed(id));
                self.sockets.remove(&id);
                return;
            };
            let fitting = bytes.split_to(bytes.len().min(WINDOW_BYTES - socket.unread));
            if !bytes.is_empty() {
                socket.arrived.push_front(Some(bytes));
            }
            if !fitting.is_empty() {
                socket.unread += fitting.len();
                process.push(Input::Bytes(id, fitting));
            }
        }
    }

    fn reach_client(&mut self, id: SocketId, bytes: Option<Bytes>) {
        let Some(socket) = self.sockets.get_mut(&id) else {
            return;
        };
        let server = socket.server;
        let is_client_open = !socket.is_client_gone;
        match (&mut socket.held, bytes) {
            (Some(held), bytes) if is_client_open => held.push(bytes),
            (_, Some(bytes)) => {
                if let Some(server) = server {
                    self.push(server, Input::Written(id, bytes.len()));
                }
                self.events
                    .extend(is_client_open.then_some(HostEvent::Bytes(id, bytes)));
            }
            (_, None) => {
                self.sockets.remove(&id);
                self.events
                    .extend(is_client_open.then_some(HostEvent::Closed(id)));
            }
        }
    }
}
