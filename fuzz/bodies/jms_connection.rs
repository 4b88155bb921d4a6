//! Two connections of one protocol of JMS to real queues, with any frames, bytes, waits, commits and blocks. The server does not
//! spin, and when the connections have ended no message is held, and no consumer and no temporary destination is left.

use tabmq::jms::{Broker, Connection, Context, Wire};
use tabmq::queues::{ConnectionId, Options, Output, Queues};
use tabmq::time::{Duration, Instant};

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

/// What differs between the protocols.
pub struct Protocol {
    pub wire: fn() -> Box<dyn Wire>,
    pub handshake: fn(client: usize) -> Vec<u8>,
    /// Makes a frame of any bytes.
    pub frame: fn(&[u8]) -> Vec<u8>,
    /// Checks that the server's bytes are whole frames, and counts the messages.
    pub count: fn(&[u8]) -> usize,
}

struct Server {
    now: Instant,
    queues: Queues,
    broker: Broker,
    /// Each with its id.
    connections: [(ConnectionId, Connection); 2],
    next_offset: i64,
}

/// Runs the steps, and returns the number of messages that the clients got.
pub fn deliveries(data: &[u8], protocol: &Protocol) -> usize {
    let now = Instant(1_000_000);
    let mut queues = Queues::new(now, Options { seed: 1, cache_bytes: 1 << 30 });
    queues.loaded(now).expect("an empty journal loads");
    let connections = [0, 1].map(|id| connection(now, id, protocol));
    let mut server = Server { now, queues, broker: Broker::default(), connections, next_offset: 0 };
    let (mut script, mut deliveries) = (Script(data), 0);
    while !script.is_over() {
        server.step(&mut script, protocol);
        deliveries += server.flush(protocol);
    }
    (0..2).for_each(|client| server.replace(client, protocol));
    let queues = &server.queues;
    assert!(
        queues.queues("/").all(|queue| queue.unacked == 0 && queue.spec.durable),
        "nothing is held or temporary"
    );
    assert!(!queues.exchanges("/").any(|exchange| exchange.name.starts_with("temp-topic://")));
    assert_eq!(queues.consumers("/").count(), 0);
    deliveries
}

/// A step that sends this frame.
pub fn step(client: u8, frame: &[u8]) -> Vec<u8> {
    [&[FRAME | client, u8::try_from(frame.len()).expect("a seed's frame is short")], frame].concat()
}

fn connection(now: Instant, id: u64, protocol: &Protocol) -> (ConnectionId, Connection) {
    (ConnectionId(id), Connection::new(now, ConnectionId(id), id.to_string(), (protocol.wire)()))
}

impl Server {
    fn step(&mut self, script: &mut Script, protocol: &Protocol) {
        let step = script.byte();
        let client = usize::from(step & SECOND != 0);
        let bytes = match step & 7 {
            BYTES => script.bytes().to_vec(),
            END => return self.replace(client, protocol),
            COMMIT => return self.commit(),
            WAIT => return self.wait(u64::from(script.byte()).pow(2)),
            BLOCK => {
                return self
                    .with(client, |connection, context| connection.set_blocked(step & 16 != 0, context));
            }
            HANDSHAKE => (protocol.handshake)(client),
            _ => (protocol.frame)(script.bytes()),
        };
        self.with(client, |connection, context| connection.receive(&bytes.into(), context));
    }

    fn with(&mut self, client: usize, call: impl FnOnce(&mut Connection, &mut Context)) {
        let Self { now, queues, broker, connections, .. } = self;
        call(&mut connections[client].1, &mut Context { now: *now, broker, queues });
    }

    /// Closes a client's socket, and opens another.
    fn replace(&mut self, client: usize, protocol: &Protocol) {
        self.with(client, Connection::end);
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
    }

    fn wait(&mut self, ms: u64) {
        self.now = self.now + Duration::from_millis(ms);
        self.queues.tick(self.now);
        for client in 0..2 {
            self.with(client, |connection, context| {
                connection.tick(context);
                assert!(connection.deadline().is_none_or(|at| at > context.now), "a tick does what is due");
            });
        }
    }

    /// Passes the outputs on, and counts the messages that the clients get.
    fn flush(&mut self, protocol: &Protocol) -> usize {
        loop {
            self.broker.serve(&mut self.queues);
            let Some(output) = self.queues.pop_output() else { break };
            let id = match &output {
                Output::Evicted { connection, .. } => *connection,
                Output::Barrier(session)
                | Output::Delivery(session, _)
                | Output::Cancelled(session, _)
                | Output::Failed(session, _)
                | Output::Confirm { session, .. } => session.connection,
            };
            if let Some(client) = self.connections.iter().position(|(own, _)| *own == id) {
                self.with(client, |connection, context| connection.output(output, context));
            }
        }
        let mut count = 0;
        for client in 0..2 {
            let connection = &mut self.connections[client].1;
            count += (protocol.count)(&connection.take_bytes());
            connection.take_read();
            if connection.is_closed() {
                self.replace(client, protocol);
            }
        }
        count
    }
}
