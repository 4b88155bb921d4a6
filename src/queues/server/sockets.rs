//! The clients' sockets, each with its protocol handler, its timer and its send window. A turn
//! touches only the sockets that it concerns.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_jms::{Broker, Context};
use tabmq_queues::faults::Disruption;
use tabmq_queues::{ConnectionId, PortUsers, Queues, SessionId};

use crate::handler::Block;
use crate::host::{Output, SocketId, WINDOW_BYTES};
use crate::jobs::Roster;
use crate::journal::StorageFault;
use crate::protocol::{Peer, Protocol};

/// The most sockets. Another one is closed at once.
pub const CONNECTIONS_MAX: usize = 10_000;
const NOT_SEPARATE: &str = "This port asks for no login, and the stored data does not keep ActiveMQ's destinations apart from RabbitMQ's queues";

/// A client's socket that is being served.
#[derive(Debug, Clone)]
struct Socket {
    id: SocketId,
    protocol: Protocol,
    /// The bytes that were sent, and not reported as `Input::Written`.
    unwritten: usize,
    /// The value that `Queues::set_writable` was last given.
    is_writable: bool,
    /// The value that `ProtocolHandler::set_block` was last given.
    block: Option<Block>,
    /// Its entry in `Sockets::timers`, which may be earlier than the protocol's deadline.
    timer: Option<Instant>,
    /// True while it is in `Sockets::touched`.
    is_touched: bool,
    /// An injected fault delays the socket's new outgoing bytes until this time.
    delayed_until: Instant,
    /// The delayed bytes, each with the time at which they are sent.
    delayed: VecDeque<(Instant, Bytes)>,
}

/// A socket that was accepted before the queues were loaded.
#[derive(Debug, Clone)]
struct PendingSocket {
    id: SocketId,
    name: String,
    peer: Peer,
    users: Option<PortUsers>,
    received: Vec<Bytes>,
}

/// All sockets of clients.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sockets {
    connections: SortedMap<SocketId, ConnectionId>,
    waiting: SortedMap<ConnectionId, PendingSocket>,
    open: SortedMap<ConnectionId, Socket>,
    timers: SortedSet<(Instant, ConnectionId)>,
    /// The sockets that may have something for the host.
    touched: Vec<ConnectionId>,
    /// The sockets that are blocked, in the order in which they were blocked.
    blocked: VecDeque<ConnectionId>,
    /// The connections of `tabmq/jobs`.
    jobs: Roster,
    /// True if a connection of jobs has asked for a removal since `take_awaited_removal`.
    awaits_removal: bool,
    /// The sockets that an injected fault has cut off. Each closes when its client's writes are
    /// committed.
    cut: SortedMap<ConnectionId, SocketId>,
    /// The sockets that were cut off and whose writes are committed. The next `flush` closes them.
    closing: Vec<SocketId>,
    broker: Broker,
}

impl Sockets {
    /// Adds a socket, which waits for `start`. False if there are too many.
    pub(crate) fn accept(
        &mut self,
        id: SocketId,
        connection: ConnectionId,
        name: String,
        peer: Peer,
    ) -> bool {
        let has_room = self.connections.len() < CONNECTIONS_MAX;
        if has_room {
            self.connections.insert(id, connection);
            self.waiting.insert(
                connection,
                PendingSocket {
                    id,
                    name,
                    peer,
                    users: None,
                    received: Vec::new(),
                },
            );
        }
        has_room
    }

    /// Sets who may log in on a socket.
    pub(crate) fn set_port_users(&mut self, id: SocketId, users: PortUsers) {
        let Some(connection) = self.connections.get(&id) else {
            return;
        };
        if let Some(waiting) = self.waiting.get_mut(connection) {
            waiting.users = Some(users);
        } else if let Some(socket) = self.open.get_mut(connection) {
            socket.protocol.set_port_users(users);
        }
    }

    /// Begins to serve the oldest waiting socket, and returns it with the bytes that it has
    /// received. With `refuses_jms`, a JMS client of another process is told the reason and closed.
    pub(crate) fn start(
        &mut self,
        now: Instant,
        refuses_jms: bool,
        queues: &mut Queues,
    ) -> Option<(SocketId, Vec<Bytes>)> {
        let connection = *self.waiting.keys().next()?;
        let PendingSocket {
            id,
            name,
            peer,
            users,
            received,
        } = self.waiting.remove(&connection)?;

        let mut protocol = Protocol::new(now, connection, name, peer);
        if let Some(users) = users {
            protocol.set_port_users(users);
        }

        if refuses_jms && !peer.is_in_process && matches!(protocol, Protocol::Jms(_)) {
            let evicted = tabmq_queues::Output::Evicted {
                connection,
                reason: NOT_SEPARATE.to_owned(),
            };
            protocol.output(
                evicted,
                &mut Context {
                    now,
                    broker: &mut self.broker,
                    queues,
                },
            );
        }

        let socket = Socket {
            id,
            protocol,
            unwritten: 0,
            is_writable: true,
            block: None,
            timer: None,
            is_touched: false,
            delayed_until: Instant(0),
            delayed: VecDeque::new(),
        };
        self.open.insert(connection, socket);
        self.touch(connection);
        Some((id, received))
    }

    /// Keeps the bytes of a waiting socket.
    pub(crate) fn keep(&mut self, id: SocketId, bytes: Bytes) {
        if let Some(waiting) = self
            .connections
            .get(&id)
            .and_then(|connection| self.waiting.get_mut(connection))
        {
            waiting.received.push(bytes);
        }
    }

    /// Returns an open socket, and marks it for the next `flush`.
    fn touch(&mut self, connection: ConnectionId) -> Option<(&mut Socket, &mut Broker)> {
        let socket = self.open.get_mut(&connection)?;
        socket.mark_touched(connection, &mut self.touched);
        if matches!(socket.protocol, Protocol::Jobs(_)) {
            self.jobs.wake(connection);
        }
        Some((socket, &mut self.broker))
    }

    /// Takes bytes of a client. Its publishes wait if there is a block.
    pub(crate) fn receive(
        &mut self,
        now: Instant,
        id: SocketId,
        bytes: Bytes,
        block: Option<Block>,
        queues: &mut Queues,
    ) {
        let Some(&connection) = self.connections.get(&id) else {
            return;
        };

        if let Some(block) = block {
            self.block(now, connection, block, queues);
        }

        if let Some((socket, broker)) = self.touch(connection) {
            socket.protocol.receive(
                bytes,
                &mut Context {
                    now,
                    broker,
                    queues,
                },
            );
        }
    }

    fn block(&mut self, now: Instant, connection: ConnectionId, block: Block, queues: &mut Queues) {
        let Some((socket, broker)) = self
            .touch(connection)
            .filter(|(socket, _)| socket.block != Some(block))
        else {
            return;
        };
        socket.protocol.set_block(
            Some(block),
            &mut Context {
                now,
                broker,
                queues,
            },
        );
        if socket.block.replace(block).is_none() {
            self.blocked.push_back(connection);
        }
    }

    /// The connections that may not publish, each with RabbitMQ's word for its state.
    pub(crate) fn states(&self) -> impl Iterator<Item = (ConnectionId, &'static str)> {
        self.blocked.iter().filter_map(|connection| {
            let socket = self.open.get(connection)?;
            let state = match (socket.block?.is_alarm, socket.protocol.is_held_up()) {
                (true, true) => "blocked",
                (true, false) => "blocking",
                (false, true) => "flow",
                (false, false) => return None,
            };
            Some((*connection, state))
        })
    }

    /// Tells all sockets of a block.
    pub(crate) fn block_all(&mut self, now: Instant, block: Block, queues: &mut Queues) {
        for connection in self.open.keys().copied().collect::<Vec<_>>() {
            self.block(now, connection, block, queues);
        }
    }

    /// Unblocks the socket that has been blocked longest. False if there is none.
    pub(crate) fn unblock_next(&mut self, now: Instant, queues: &mut Queues) -> bool {
        let Some(connection) = self.blocked.pop_front() else {
            return false;
        };
        if let Some((socket, broker)) = self.touch(connection) {
            socket.block = None;
            socket.protocol.set_block(
                None,
                &mut Context {
                    now,
                    broker,
                    queues,
                },
            );
        }
        true
    }

    /// Notes that this many more bytes have reached a client, which makes room in its window.
    pub(crate) fn written(&mut self, id: SocketId, bytes: usize, queues: &mut Queues) {
        let Some(&connection) = self.connections.get(&id) else {
            return;
        };
        if let Some((socket, _)) = self.touch(connection) {
            socket.unwritten = socket.unwritten.saturating_sub(bytes);
            socket.check_window(connection, queues);
        }
    }

    /// Gives an output of the queues to its socket.
    pub(crate) fn output(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        output: tabmq_queues::Output,
        queues: &mut Queues,
    ) {
        if let Some((socket, broker)) = self.touch(connection) {
            socket.protocol.output(
                output,
                &mut Context {
                    now,
                    broker,
                    queues,
                },
            );
            socket.check_window(connection, queues);
        } else {
            self.closing.extend(self.cut.remove(&connection));
        }
    }

    /// Carries out what injected faults ask for. True if the queues may have new outputs.
    fn disrupt(&mut self, now: Instant, queues: &mut Queues) -> bool {
        let mut has_cut = false;
        while let Some((connection, disruption)) = queues.faults().disruptions.pop_front() {
            let Some((socket, _)) = self.touch(connection) else {
                continue;
            };
            if let Disruption::Delay(until) = disruption {
                socket.delayed_until = socket.delayed_until.max(until);
                continue;
            }

            let id = socket.id;
            self.remove(now, id, Some(queues));
            self.cut.insert(connection, id);
            queues.sync(SessionId {
                connection,
                number: 0,
            });
            has_cut = true;
        }
        has_cut
    }

    /// Tells the protocols that a reset has deleted all messages, and ends the delays of injected
    /// faults.
    pub(crate) fn messages_deleted(&mut self, now: Instant, queues: &mut Queues) {
        for connection in Vec::from_iter(self.open.keys().copied()) {
            let Some((socket, broker)) = self.touch(connection) else {
                continue;
            };
            socket.delayed_until = Instant::default();
            socket.delayed.iter_mut().for_each(|(at, _)| *at = now);
            socket.protocol.messages_deleted(&mut Context {
                now,
                broker,
                queues,
            });
        }
    }

    /// Acts on what has happened to the destinations of JMS. True if the queues may have new
    /// outputs.
    pub(crate) fn serve_notices(&mut self, queues: &mut Queues) -> bool {
        self.broker.serve(queues)
    }

    /// Serves the connections of jobs that were touched, that wait, or whose jobs have changed.
    /// True if it must be called again, after the queues' new outputs.
    pub(crate) fn serve_jobs(
        &mut self,
        now: Instant,
        is_blocked: bool,
        fault: Option<StorageFault>,
        queues: &mut Queues,
    ) -> bool {
        let mut has_worked = false;
        let mut news = Vec::new();

        self.jobs.wake_changed(queues);
        for connection in self.jobs.take_due() {
            let Some(socket) = self.open.get_mut(&connection) else {
                continue;
            };
            socket.mark_touched(connection, &mut self.touched);
            let Protocol::Jobs(jobs) = &mut socket.protocol else {
                continue;
            };

            let was_open = jobs.jobs_name().is_some();
            has_worked |= jobs.serve(now, is_blocked, fault, queues);
            news.extend(jobs.take_notices());
            self.awaits_removal |= std::mem::take(&mut jobs.awaits_removal);

            if let Some(name) = jobs.jobs_name().filter(|_| !was_open) {
                self.jobs.add(name, connection);
            }
            if jobs.is_waiting() {
                self.jobs.wake(connection);
            }
        }

        for (name, notices) in news {
            for connection in self.jobs.of(&name) {
                if let Some((
                    Socket {
                        protocol: Protocol::Jobs(jobs),
                        ..
                    },
                    _,
                )) = self.touch(connection)
                {
                    jobs.tell(&notices, queues);
                }
            }
        }
        self.jobs.wake_changed(queues) || has_worked
    }

    /// True if a program has begun to wait for the removal of a job since the last call.
    pub(crate) fn take_awaited_removal(&mut self) -> bool {
        std::mem::take(&mut self.awaits_removal)
    }

    /// Forgets a socket, and takes its connection from the queues.
    pub(crate) fn remove(&mut self, now: Instant, id: SocketId, queues: Option<&mut Queues>) {
        let Some(connection) = self.connections.remove(&id) else {
            return;
        };
        self.waiting.remove(&connection);

        if let (Some(mut socket), Some(queues)) = (self.open.remove(&connection), queues) {
            if let Protocol::Jobs(jobs) = &socket.protocol
                && let Some(name) = jobs.jobs_name()
            {
                self.jobs.remove(name, connection);
            }

            socket.protocol.end(&mut Context {
                now,
                broker: &mut self.broker,
                queues,
            });
            queues.disconnect(connection);
            socket.timer.map(|at| self.timers.remove(&(at, connection)));
            if socket.block.is_some() {
                self.blocked.retain(|other| *other != connection);
            }
        }
    }

    /// Runs the timers that are due.
    pub(crate) fn tick(&mut self, now: Instant, queues: &mut Queues) {
        while let Some(&(at, connection)) = self.timers.first().filter(|(at, _)| *at <= now) {
            self.timers.remove(&(at, connection));
            if let Some((socket, broker)) = self.touch(connection) {
                socket.timer = None;
                socket.protocol.tick(&mut Context {
                    now,
                    broker,
                    queues,
                });
            }
        }
    }

    /// Gives the host the outputs of the touched sockets. True if a socket has closed, because the
    /// queues may then have new outputs.
    pub(crate) fn flush(
        &mut self,
        now: Instant,
        queues: &mut Queues,
        outputs: &mut VecDeque<Output>,
    ) -> bool {
        let mut has_closed = self.disrupt(now, queues);
        outputs.extend(self.closing.drain(..).map(Output::Close));

        for connection in std::mem::take(&mut self.touched) {
            let Some(socket) = self.open.get_mut(&connection) else {
                continue;
            };

            socket.is_touched = false;
            let (read, sent) = socket.flush(now, socket.protocol.is_closed(), outputs);
            queues.count_bytes(connection, read, sent);

            if socket.protocol.is_closed() && socket.delayed.is_empty() {
                let id = socket.id;
                outputs.push_back(Output::Close(id));
                self.remove(now, id, Some(queues));
                has_closed = true;
                continue;
            }
            socket.check_window(connection, queues);

            // Each frame postpones the heartbeat's deadline. The timer is only ever moved forward,
            // so it may fire and find nothing due.
            let deadline = socket
                .protocol
                .deadline()
                .filter(|_| !socket.protocol.is_closed());
            if let Some(at) = earliest(deadline, socket.delayed.front().map(|(at, _)| *at))
                .filter(|at| socket.timer.is_none_or(|current| *at < current))
            {
                socket
                    .timer
                    .replace(at)
                    .map(|old| self.timers.remove(&(old, connection)));
                self.timers.insert((at, connection));
            }
        }
        has_closed
    }

    /// Closes all sockets, and tells their clients why.
    pub(crate) fn close_all(
        &mut self,
        now: Instant,
        reason: &str,
        queues: Option<&mut Queues>,
        outputs: &mut VecDeque<Output>,
    ) {
        let mut all = std::mem::take(self);

        if let Some(queues) = queues {
            for (&connection, socket) in &mut all.open {
                let evicted = tabmq_queues::Output::Evicted {
                    connection,
                    reason: reason.to_owned(),
                };
                let context = &mut Context {
                    now,
                    broker: &mut all.broker,
                    queues,
                };
                socket.protocol.output(evicted, context);
                socket.flush(now.max(socket.delayed_until), true, outputs);
                socket.protocol.end(context);
                queues.disconnect(connection);
            }
        }

        let cut = all.cut.into_values().chain(all.closing);
        outputs.extend(all.connections.into_keys().chain(cut).map(Output::Close));
    }

    /// Moves all deadlines back. A timer that is then too early finds nothing due.
    pub(crate) fn postpone(&mut self, by: Duration) {
        self.open
            .values_mut()
            .for_each(|socket| socket.protocol.postpone(by));
    }

    /// When `tick` is due.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.timers.first().map(|(at, _)| *at)
    }
}

impl Socket {
    /// Adds the socket to `Sockets::touched`, unless it is there.
    fn mark_touched(&mut self, connection: ConnectionId, touched: &mut Vec<ConnectionId>) {
        if !std::mem::replace(&mut self.is_touched, true) {
            touched.push(connection);
        }
    }

    /// Stops deliveries when the window is full, and resumes them when it is half empty.
    fn check_window(&mut self, connection: ConnectionId, queues: &mut Queues) {
        let bound = if self.is_writable {
            WINDOW_BYTES
        } else {
            WINDOW_BYTES / 2
        };
        let is_writable = self.unwritten + self.protocol.unsent_bytes() < bound;
        if std::mem::replace(&mut self.is_writable, is_writable) != is_writable {
            queues.set_writable(connection, is_writable);
        }
    }

    /// Sends the protocol's bytes while the window has room. Otherwise they stay with the protocol,
    /// which then stops reading from a client that only sends requests. Returns the numbers of
    /// bytes that were read and sent.
    fn flush(
        &mut self,
        now: Instant,
        is_last: bool,
        outputs: &mut VecDeque<Output>,
    ) -> (usize, usize) {
        let unwritten = self.unwritten;

        while let Some((_, bytes)) = self.delayed.pop_front_if(|(at, _)| *at <= now) {
            outputs.push_back(Output::Send(self.id, bytes));
        }

        if self.protocol.unsent_bytes() > 0 && (is_last || self.unwritten < WINDOW_BYTES) {
            let bytes = self.protocol.take_bytes();
            self.unwritten += bytes.len();
            if self.delayed_until > now {
                self.delayed.push_back((self.delayed_until, bytes.into()));
            } else {
                outputs.push_back(Output::Send(self.id, bytes.into()));
            }
        }

        let read = self.protocol.take_read();
        if read > 0 {
            outputs.push_back(Output::Read(self.id, read));
        }
        (read, self.unwritten - unwritten)
    }
}
