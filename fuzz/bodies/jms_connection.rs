//! Two connections of STOMP, OpenWire or AMQP 1.0 to real queues, with any frames, bytes, waits,
//! commits and blocks. The server does not spin, and when the connections have ended no message is
//! held, and no consumer and no temporary destination is left.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_jms::{Broker, Connection, Context, Wire};
use tabmq_queues::{
    ConnectionId, Message, Options, Output, QueueSpec, Queues, ReaderId, TopicRequest,
};

use super::script::Script;

/// The kinds of steps, in the low bits of a step's first byte. Bit 3 chooses the client.
pub const FRAME: u8 = 0;
pub const BYTES: u8 = 2;
pub const END: u8 = 3;
pub const COMMIT: u8 = 4;
pub const WAIT: u8 = 5;
/// With bit 4; without it the block ends.
pub const BLOCK: u8 = 6;
pub const HANDSHAKE: u8 = 7;
pub const SECOND: u8 = 8;

/// The server's side of a connection.
pub trait Socket {
    type Wire;
    fn open(now: Instant, id: ConnectionId, wire: Self::Wire) -> Self;
    /// True if such a queue may be left when all connections have ended.
    fn may_leave(queue: &QueueSpec) -> bool;
    fn call(&mut self, call: Call, context: &mut Context);
    fn due_at(&self) -> Option<Instant>;
    /// The bytes to send, and whether it has closed.
    fn flush(&mut self) -> (Vec<u8>, bool);
}

pub enum Call {
    Receive(Bytes),
    Output(Output),
    SetBlocked(bool),
    Tick,
    End,
}

impl Socket for Connection {
    type Wire = Box<dyn Wire>;

    fn open(now: Instant, id: ConnectionId, wire: Self::Wire) -> Self {
        Self::new(now, id, id.0.to_string(), wire)
    }

    fn may_leave(queue: &QueueSpec) -> bool {
        queue.durable
    }

    fn call(&mut self, call: Call, context: &mut Context) {
        match call {
            Call::Receive(bytes) => self.receive(&bytes, context),
            Call::Output(output) => self.output(output, context),
            Call::SetBlocked(is_blocked) => self.set_blocked(is_blocked, context),
            Call::Tick => self.tick(context),
            Call::End => self.end(context),
        }
    }

    fn due_at(&self) -> Option<Instant> {
        self.deadline()
    }

    fn flush(&mut self) -> (Vec<u8>, bool) {
        self.take_read();
        (self.take_bytes(), self.is_closed())
    }
}

/// What differs between the protocols.
pub struct Protocol<S: Socket = Connection> {
    pub wire: fn() -> S::Wire,
    pub handshake: fn(client: usize) -> Vec<u8>,
    /// Makes a frame of any bytes.
    pub frame: fn(&[u8]) -> Vec<u8>,
    /// Checks that the server's bytes are whole frames, and counts the messages.
    pub count: fn(&[u8]) -> usize,
}

struct Server<S> {
    now: Instant,
    queues: Queues,
    broker: Broker,
    /// Each with its id.
    connections: [(ConnectionId, S); 2],
    next_offset: i64,
}

/// Runs the steps, and returns the number of messages that the clients got.
pub fn deliveries<S: Socket>(data: &[u8], protocol: &Protocol<S>) -> usize {
    let now = Instant(1_000_000);
    let mut queues = Queues::new(
        now,
        Options {
            seed: 1,
            cache_bytes: 1 << 30,
        },
    );
    queues.loaded(now).expect("an empty journal loads");
    let connections = [0, 1].map(|id| connection(now, id, protocol));
    let mut server = Server {
        now,
        queues,
        broker: Broker::default(),
        connections,
        next_offset: 0,
    };
    let mut script = Script(data);
    let mut deliveries = 0;
    while !script.is_over() {
        server.step(&mut script, protocol);
        deliveries += server.flush(protocol);
    }
    (0..2).for_each(|client| server.replace(client, protocol));
    let queues = &server.queues;
    assert!(
        queues
            .queues("/")
            .all(|queue| queue.unacked == 0 && S::may_leave(queue.spec)),
        "nothing is held or temporary"
    );
    assert!(
        !queues
            .exchanges("/")
            .any(|exchange| exchange.name.starts_with("temp-topic://"))
    );
    assert_eq!(queues.consumers("/").count(), 0);
    deliveries
}

/// A step that sends this frame.
pub fn step(client: u8, frame: &[u8]) -> Vec<u8> {
    [
        &[
            FRAME | client,
            u8::try_from(frame.len()).expect("a seed's frame is short"),
        ],
        frame,
    ]
    .concat()
}

fn connection<S: Socket>(now: Instant, id: u64, protocol: &Protocol<S>) -> (ConnectionId, S) {
    (
        ConnectionId(id),
        S::open(now, ConnectionId(id), (protocol.wire)()),
    )
}

impl<S: Socket> Server<S> {
    fn step(&mut self, script: &mut Script, protocol: &Protocol<S>) {
        let step = script.byte();
        let client = usize::from(step & SECOND != 0);
        let bytes = match step & 7 {
            BYTES => script.bytes().to_vec(),
            END => return self.replace(client, protocol),
            COMMIT => return self.commit(),
            WAIT => return self.wait(u64::from(script.byte()).pow(2)),
            BLOCK => return self.call(client, Call::SetBlocked(step & 16 != 0)),
            HANDSHAKE => (protocol.handshake)(client),
            _ => (protocol.frame)(script.bytes()),
        };
        self.call(client, Call::Receive(bytes.into()));
    }

    fn call(&mut self, client: usize, call: Call) {
        let Self {
            now,
            queues,
            broker,
            connections,
            ..
        } = self;
        connections[client].1.call(
            call,
            &mut Context {
                now: *now,
                broker,
                queues,
            },
        );
    }

    /// Closes a client's socket, and opens another.
    fn replace(&mut self, client: usize, protocol: &Protocol<S>) {
        self.call(client, Call::End);
        let id = self.connections[client].0;
        self.queues.disconnect(id);
        self.connections[client] = connection(self.now, id.0 + 2, protocol);
    }

    fn commit(&mut self) {
        // A schedule without a period fires again with each commit.
        for batch in std::iter::from_fn(|| self.queues.take_batch()).collect::<Vec<_>>() {
            self.queues.committed(self.next_offset);
            self.next_offset += batch.len() as i64;
        }
        // Each stream has as many empty records as its readers ask for.
        for request in std::iter::from_fn(|| self.queues.pop_topic_request()).collect::<Vec<_>>() {
            match request {
                TopicRequest::Create { id, .. }
                | TopicRequest::Delete { id, .. }
                | TopicRequest::Append { id, .. }
                | TopicRequest::List { id }
                | TopicRequest::Open {
                    reader: ReaderId(id),
                    ..
                } => self.queues.topic_done(id, Ok(true)),
                TopicRequest::Credit { reader, records: 0 } => self.queues.caught_up(reader, 1),
                TopicRequest::Credit { reader, records } => {
                    (0..records)
                        .for_each(|_| self.queues.topic_record(reader, 0, 0, Message::default()));
                }
                TopicRequest::Close(_) => {}
            }
        }
    }

    fn wait(&mut self, ms: u64) {
        self.now = self.now + Duration::from_millis(ms);
        self.queues.tick(self.now);
        for client in 0..2 {
            self.call(client, Call::Tick);
            assert!(
                self.connections[client]
                    .1
                    .due_at()
                    .is_none_or(|at| at > self.now),
                "a tick does what is due"
            );
        }
    }

    /// Passes the outputs on, and counts the messages that the clients get.
    fn flush(&mut self, protocol: &Protocol<S>) -> usize {
        loop {
            self.broker.serve(&mut self.queues);
            let Some(output) = self.queues.pop_output() else {
                break;
            };
            let id = match &output {
                Output::Evicted { connection, .. } => *connection,
                Output::Barrier(session)
                | Output::Delivery(session, _)
                | Output::Cancelled(session, _)
                | Output::Failed(session, _)
                | Output::Confirm { session, .. } => session.connection,
            };
            if let Some(client) = self.connections.iter().position(|(own, _)| *own == id) {
                self.call(client, Call::Output(output));
            }
        }
        let mut count = 0;
        for client in 0..2 {
            let (bytes, is_closed) = self.connections[client].1.flush();
            count += (protocol.count)(&bytes);
            if is_closed {
                self.replace(client, protocol);
            }
        }
        count
    }
}
