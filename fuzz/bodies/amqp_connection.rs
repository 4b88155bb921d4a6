//! Two AMQP connections to real queues, with any frames, bytes, waits, commits and blocks. The
//! server sends only whole frames and does not spin, and when the connections have ended no message
//! is held and no consumer is left.

use bytes::Bytes;
use tabmq_amqp::Connection;
use tabmq_amqp::frame::{self, Kind, PROTOCOL_HEADER, Splitter};
use tabmq_amqp::method::Method;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{ConnectionId, Options, Output, Properties, Queues, Table, TopicRequest, Value};

use super::script::Script;

/// The kinds of steps, in the low bits of a step's first byte. Bit 3 chooses the client, and the
/// bits above the channel.
const METHOD: u8 = 0;
const CONTENT: u8 = 2;
const BYTES: u8 = 3;
const COMMIT: u8 = 4;
const WAIT: u8 = 5;
const BLOCK: u8 = 6;
const HANDSHAKE: u8 = 7;

struct Server {
    now: Instant,
    queues: Queues,
    connections: [Connection; 2],
    next_offset: i64,
}

pub fn run(data: &[u8]) {
    deliveries(data);
}

/// Runs the steps, and returns the number of messages that the clients got.
pub fn deliveries(data: &[u8]) -> usize {
    let mut script = Script(data);
    let mut server = Server::new();
    let mut deliveries = 0;
    while !script.is_over() {
        server.step(&mut script);
        deliveries += server.flush();
    }
    (0..2).for_each(|client| server.queues.disconnect(ConnectionId(client)));
    assert!(
        server.queues.queues("/").all(|queue| queue.unacked == 0),
        "no message is held"
    );
    assert_eq!(server.queues.consumers("/").count(), 0);
    deliveries
}

impl Server {
    fn new() -> Self {
        let now = Instant(1_000_000);
        let mut queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 1 << 30,
            },
        );
        queues.loaded(now).expect("an empty journal loads");
        let connections =
            [0, 1].map(|client| Connection::new(now, ConnectionId(client), client.to_string()));
        Self {
            now,
            queues,
            connections,
            next_offset: 0,
        }
    }

    fn step(&mut self, script: &mut Script) {
        let step = script.byte();
        let client = usize::from(step >> 3 & 1);
        let channel = u16::from(step >> 4 & 3);
        let mut bytes = Vec::new();
        match step & 7 {
            CONTENT => {
                let body = script.bytes();
                let properties = script.bytes();
                let head = [
                    &[0, 60, 0, 0][..],
                    &(body.len() as u64).to_be_bytes(),
                    properties,
                ]
                .concat();
                frame::write_frame(&mut bytes, Kind::Header, channel, |to| to.extend(head));
                body.chunks(100).for_each(|part| {
                    frame::write_frame(&mut bytes, Kind::Body, channel, |to| to.extend(part))
                });
            }
            BYTES => bytes.extend(script.bytes()),
            COMMIT => self.commit(),
            WAIT => self.wait(u64::from(script.byte()).pow(2)),
            BLOCK => {
                let reason = (channel > 1).then_some("low on disk");
                self.connections[client].set_blocked(
                    self.now,
                    reason,
                    channel == 3,
                    &mut self.queues,
                );
            }
            HANDSHAKE => bytes = handshake(channel),
            _ => frame::write_frame(&mut bytes, Kind::Method, channel, |to| {
                to.extend(script.bytes())
            }),
        }
        self.connections[client].receive(self.now, bytes.into(), &mut self.queues);
    }

    fn commit(&mut self) {
        while let Some(batch) = self.queues.take_batch() {
            self.queues.committed(self.next_offset);
            self.next_offset += batch.len() as i64;
        }
        while let Some(request) = self.queues.pop_topic_request() {
            if let TopicRequest::Create { id, .. }
            | TopicRequest::Delete { id, .. }
            | TopicRequest::Append { id, .. }
            | TopicRequest::List { id } = request
            {
                self.queues.topic_done(id, Ok(true));
            }
        }
    }

    fn wait(&mut self, ms: u64) {
        self.now = self.now + Duration::from_millis(ms);
        self.queues.tick(self.now);
        for connection in &mut self.connections {
            connection.tick(self.now, &mut self.queues);
            assert!(
                connection
                    .deadline()
                    .is_none_or(|deadline| deadline > self.now),
                "a tick does what is due"
            );
        }
    }

    /// Passes the outputs on, checks what the clients get, and counts the messages in it.
    fn flush(&mut self) -> usize {
        while let Some(output) = self.queues.pop_output() {
            let id = match &output {
                Output::Evicted { connection, .. } => *connection,
                Output::Barrier(session)
                | Output::Delivery(session, _)
                | Output::Cancelled(session, _)
                | Output::Failed(session, _)
                | Output::Confirm { session, .. } => session.connection,
            };
            self.connections[id.0 as usize].output(self.now, output, &mut self.queues);
        }
        let mut splitter = Splitter::default();
        for (id, connection) in (0..).zip(&mut self.connections) {
            splitter.push(
                Some(connection.take_bytes())
                    .filter(|bytes| *bytes != PROTOCOL_HEADER)
                    .unwrap_or_default()
                    .into(),
            );
            connection.take_read();
            if connection.is_closed() {
                self.queues.disconnect(ConnectionId(id));
            }
        }
        let frames = std::iter::from_fn(|| {
            splitter
                .next_frame(usize::MAX)
                .expect("the server's frames are sound")
        });
        let methods = frames
            .filter(|frame| frame.kind == Kind::Method)
            .map(|frame| Method::decode(frame.payload));
        let count = methods
            .filter(|method| method.as_ref().expect("a sound method").has_content())
            .count();
        assert!(splitter.is_empty(), "the server sends whole frames");
        count
    }
}

fn handshake(heartbeat: u16) -> Vec<u8> {
    let capabilities =
        ["connection.blocked", "consumer_cancel_notify"].map(|name| (name, Value::Bool(true)));
    let client_properties =
        Table::from_iter([("capabilities", Value::Table(Table::from_iter(capabilities)))]);
    let mechanism = "PLAIN".into();
    let response = "\0guest\0guest".into();
    let locale = Bytes::new();
    let mut bytes = PROTOCOL_HEADER.to_vec();
    frame::write_method(
        &mut bytes,
        0,
        &Method::ConnectionStartOk {
            client_properties,
            mechanism,
            response,
            locale,
        },
    );
    frame::write_method(
        &mut bytes,
        0,
        &Method::ConnectionTuneOk {
            channel_max: 2,
            frame_max: 8192,
            heartbeat,
        },
    );
    frame::write_method(
        &mut bytes,
        0,
        &Method::ConnectionOpen {
            virtual_host: "/".into(),
        },
    );
    frame::write_method(&mut bytes, 1, &Method::ChannelOpen);
    bytes
}

/// The inputs with which a run starts. Each gets a message.
#[rustfmt::skip]
pub fn seeds() -> Vec<Vec<u8>> {
    let sized = |write: &dyn Fn(&mut Vec<u8>)| {
        let mut bytes = vec![0];
        write(&mut bytes);
        bytes[0] = (bytes.len() - 1) as u8;
        bytes
    };
    let call = |client: u8, method: Method| [vec![METHOD | client << 3 | 1 << 4], sized(&|to| method.encode(to))].concat();
    let q = || Bytes::from("q");
    let x = || Bytes::from("x");
    let none = Table::default;
    let properties = Properties {
        headers: Some(Table::from_iter([("CC", Value::Array(vec![Value::text("q")])), ("x-delay", Value::I32(0))])),
        delivery_mode: Some(2), priority: Some(1), expiration: Some("9000".into()), ..Properties::default()
    };
    let publish = [
        call(0, Method::BasicPublish { exchange: x(), routing_key: "a.b".into(), mandatory: true, immediate: false }),
        vec![CONTENT | 1 << 4, 1, b'm'],
        sized(&|to| tabmq_queues::codec::write_properties(to, &properties)),
    ].concat();
    let dead = ("x-dead-letter-exchange", Value::text("x"));
    let kinds = [
        vec![("x-max-priority", Value::U8(3)), ("x-message-ttl", Value::I32(5000)), dead.clone()],
        vec![("x-queue-type", Value::text("quorum")), ("x-delivery-limit", Value::I32(1)), dead],
        vec![("x-max-length", Value::I32(2)), ("x-overflow", Value::text("reject-publish")), ("x-expires", Value::I32(9000))],
        vec![("x-single-active-consumer", Value::Bool(true))],
    ];
    let modes = [(Method::ConfirmSelect { nowait: false }, Method::BasicRecover { requeue: true }), (Method::TxSelect, Method::TxCommit)];
    let mut seeds = Vec::new();
    for (arguments, (select, end)) in kinds.iter().flat_map(|kind| modes.clone().map(|mode| (Table::from_iter(kind.clone()), mode))) {
        seeds.push([
            vec![HANDSHAKE, HANDSHAKE | 1 << 3 | 3 << 4],
            call(0, Method::ExchangeDeclare { exchange: x(), kind: "topic".into(), passive: false, durable: true, auto_delete: false, internal: false, nowait: false, arguments: none() }),
            call(0, Method::QueueDeclare { queue: q(), passive: false, durable: true, exclusive: false, auto_delete: false, nowait: false, arguments }),
            call(0, Method::QueueBind { queue: q(), exchange: x(), routing_key: "a.#".into(), nowait: true, arguments: none() }),
            call(0, select), vec![COMMIT], publish.repeat(3), call(0, end.clone()), vec![COMMIT],
            call(1, Method::BasicQos { prefetch_size: 0, prefetch_count: 1, global: false }),
            call(1, Method::BasicConsume { queue: q(), consumer_tag: x(), no_local: false, no_ack: false, exclusive: false, nowait: false, arguments: none() }),
            call(1, Method::BasicNack { delivery_tag: 1, multiple: false, requeue: true }), vec![COMMIT],
            call(0, Method::BasicGet { queue: q(), no_ack: false }),
            call(0, Method::BasicAck { delivery_tag: 0, multiple: true }),
            vec![BLOCK | 3 << 4], publish.clone(), vec![WAIT, 30, BLOCK], call(0, end),
            call(1, Method::BasicCancel { consumer_tag: x(), nowait: false }),
            call(1, Method::QueuePurge { queue: q(), nowait: false }),
            call(1, Method::QueueDelete { queue: q(), if_unused: false, if_empty: false, nowait: false }),
            call(0, Method::ChannelClose { reply_code: 200, reply_text: x(), class_id: 0, method_id: 0 }),
            vec![COMMIT, BYTES, 8, 8, 0, 0, 0, 0, 0, 0, 0xCE, WAIT, 200],
        ].concat());
    }
    seeds
}
