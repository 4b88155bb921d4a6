//! See `jms_connection`. The first byte chooses the dialect of AMQP 1.0. Each frame of the server
//! can be decoded.

use bytes::Bytes;
use tabmq_amqp1::types::{Fields, Value, code};
use tabmq_amqp1::{ActiveMq, frame, rabbitmq};
use tabmq_base::time::Instant;
use tabmq_jms::Context;
use tabmq_queues::{ConnectionId, Options, QueueSpec, Queues};

use super::jms_connection::{
    self, BLOCK, COMMIT, Call, END, HANDSHAKE, Protocol, SECOND, Socket, WAIT, step,
};

const ACTIVEMQ: Protocol = Protocol {
    wire: || Box::new(ActiveMq::new(false)),
    handshake,
    // The first byte chooses the channel.
    frame: |bytes| {
        let (channel, body) = bytes.split_first().unwrap_or((&0, &[]));
        [
            &(8 + body.len() as u32).to_be_bytes(),
            &[2, 0, 0, channel & 1],
            body,
        ]
        .concat()
    },
    count,
};

const RABBITMQ: Protocol<rabbitmq::Connection> = Protocol {
    wire: || (),
    handshake,
    frame: ACTIVEMQ.frame,
    count,
};

impl Socket for rabbitmq::Connection {
    type Wire = ();

    fn open(now: Instant, id: ConnectionId, (): ()) -> Self {
        // It only asks for the limits.
        let queues = Queues::new(
            now,
            Options {
                seed: 1,
                cache_bytes: 0,
            },
        );
        Self::new(now, id, id.0.to_string(), false, &queues)
    }

    fn may_leave(queue: &QueueSpec) -> bool {
        !queue.exclusive
    }

    fn call(&mut self, call: Call, Context { now, queues, .. }: &mut Context) {
        match call {
            Call::Receive(bytes) => self.receive(*now, &bytes, queues),
            Call::Output(output) => self.output(*now, output, queues),
            // At odd times, a block is an alarm.
            Call::SetBlocked(is_blocked) => {
                self.set_blocked(*now, is_blocked, is_blocked && now.0 % 2 == 1, queues)
            }
            Call::Tick => self.tick(*now, queues),
            Call::End => self.end(queues),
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

pub fn run(data: &[u8]) {
    deliveries(data);
}

pub fn deliveries(data: &[u8]) -> usize {
    match data.split_first() {
        Some((dialect, steps)) if dialect & 1 == 1 => jms_connection::deliveries(steps, &RABBITMQ),
        _ => jms_connection::deliveries(data.get(1..).unwrap_or_default(), &ACTIVEMQ),
    }
}

fn handshake(client: usize) -> Vec<u8> {
    let mut bytes = frame::SASL_HEADER.to_vec();
    frame::write(
        &mut bytes,
        0,
        code::SASL_INIT,
        vec![Value::symbol("ANONYMOUS")],
        &[],
    );
    bytes.extend(frame::HEADER);
    let open = vec![
        Value::string(client.to_string()),
        Value::Null,
        Value::Null,
        Value::Null,
        Value::Uint(9000),
    ];
    frame::write(&mut bytes, 0, code::OPEN, open, &[]);
    frame::write(
        &mut bytes,
        0,
        code::BEGIN,
        vec![Value::Null, Value::Uint(0), Value::Uint(9), Value::Uint(9)],
        &[],
    );
    bytes
}

fn count(bytes: &[u8]) -> usize {
    let mut rest = Bytes::copy_from_slice(bytes);
    let mut count = 0;
    while !rest.is_empty() {
        if rest.starts_with(b"AMQP") {
            rest = rest.slice(frame::HEADER.len()..);
            continue;
        }
        let size = u32::from_be_bytes(*rest.first_chunk().expect("the server sends whole frames"));
        let read =
            frame::read(&rest.split_to(size as usize)).expect("the server's frames are sound");
        count += usize::from(read.is_some_and(|it| it.performative.code == code::TRANSFER));
    }
    count
}

/// The inputs with which a run starts.
#[rustfmt::skip]
pub fn seeds() -> Vec<Vec<u8>> {
    let (text, symbol) = (|text: &str| Value::string(text), |text: &str| Value::symbol(text));
    let yes = Value::Bool(true);
    let number = Value::Uint;
    let list = |code, fields: &[(usize, Value)]| {
        let mut list = Fields::new(code);
        fields.iter().for_each(|(at, value)| list.set(*at, value.clone()));
        list.into_value()
    };
    let map = |entries: &[(&str, Value)]| Value::Map(entries.iter().map(|(key, value)| (text(key), value.clone())).collect());
    let send = |client, values: &[Value]| {
        let mut bytes = vec![0];
        values.iter().for_each(|value| value.write(&mut bytes));
        step(client, &bytes)
    };
    let sender = |handle, target, paired: Value| send(0, &[list(code::ATTACH, &[(0, text("s")), (1, number(handle)), (6, target), (9, number(0)), (13, paired)])]);
    let receiver = |client, handle, source, paired: Value| send(client, &[list(code::ATTACH, &[(0, text("s")), (1, number(handle)), (2, yes.clone()), (5, source), (6, list(code::TARGET, &[(0, text("/management"))])), (13, paired)])]);
    let flow = |client, handle, credit, drain| send(client, &[list(code::FLOW, &[(1, number(99)), (2, number(0)), (3, number(9)), (4, number(handle)), (6, number(credit)), (8, Value::Bool(drain))])]);
    let transfer = |handle, id, state: &Value, sections: &[Value]| send(0, &[&[list(code::TRANSFER, &[(0, number(handle)), (1, number(id)), (2, Value::Binary("t".into())), (7, state.clone())])], sections].concat());
    let settle = |id, state| send(SECOND, &[list(code::DISPOSITION, &[(0, yes.clone()), (1, number(id)), (3, yes.clone()), (4, state)])]);
    let value = |value| Value::described(code::VALUE, value);
    let filter = |name: &str, descriptor, value| (symbol(name), Value::Described(Box::new((descriptor, value))));
    let message = [
        list(code::HEADER, &[(0, yes.clone()), (1, Value::Ubyte(5)), (2, number(9000))]),
        list(code::PROPERTIES, &[(0, Value::Uuid([1; 16])), (3, text("k")), (10, text("g"))]),
        Value::described(code::APPLICATION_PROPERTIES, map(&[("n", Value::Int(2))])),
        value(text("m")),
    ];
    let conversation = |to: &str, source: Value| [
        receiver(SECOND, 0, source, Value::Null), sender(0, list(code::TARGET, &[(0, text(to))]), Value::Null), vec![COMMIT, COMMIT],
        (1..4).flat_map(|id| transfer(0, id, &Value::Null, &message)).collect(), flow(SECOND, 0, 2, false), vec![COMMIT, COMMIT],
        settle(0, list(code::MODIFIED, &[(0, yes.clone()), (2, Value::Map(vec![(symbol("x-opt-a"), text("b"))]))])),
        settle(1, list(code::REJECTED, &[])), vec![BLOCK | 16], transfer(0, 4, &Value::Null, &message), vec![WAIT, 9, BLOCK],
        flow(SECOND, 0, 9, true), vec![COMMIT, COMMIT], settle(2, list(code::ACCEPTED, &[])), settle(3, list(code::RELEASED, &[])),
        send(SECOND, &[list(code::DETACH, &[(0, number(0)), (1, yes.clone())])]), vec![COMMIT],
    ].concat();
    let ending = [send(0, &[list(code::END, &[])]), send(0, &[list(code::CLOSE, &[])]), vec![COMMIT, WAIT, 200, END | SECOND]].concat();
    let source = |address: &str, filters| list(code::SOURCE, &[(0, text(address)), (7, Value::Map(filters))]);
    let dynamic = |code, at, capability: &str| list(code, &[(2, symbol("link-detach")), (4, yes.clone()), (at, symbol(capability))]);
    let mut seeds = Vec::new();
    for kind in ["classic", "quorum", "stream"] {
        let paired = Value::Map(vec![(symbol("paired"), yes.clone())]);
        let request = [
            list(code::PROPERTIES, &[(0, Value::Ulong(1)), (2, text("/queues/q")), (3, text("PUT")), (4, text("$me"))]),
            value(map(&[("arguments", map(&[("x-queue-type", text(kind)), ("x-dead-letter-exchange", text("amq.fanout"))][..2 - usize::from(kind == "stream")]))])),
        ];
        let sql = filter("sql-filter", Value::Ulong(code::SQL_FILTER), text("n = 2 OR n IS NULL"));
        seeds.push([
            vec![1, HANDSHAKE, HANDSHAKE | SECOND],
            sender(1, list(code::TARGET, &[(0, text("/management"))]), paired.clone()), receiver(0, 2, source("/management", Vec::new()), paired),
            vec![COMMIT], flow(0, 2, 9, false), transfer(1, 0, &Value::Null, &request), vec![COMMIT, COMMIT],
            conversation("/queues/q", source("/queues/q", vec![sql])),
            receiver(SECOND, 1, dynamic(code::SOURCE, 10, "temporary-queue"), Value::Null), ending.clone(),
        ].concat());
    }
    seeds.push([vec![1, HANDSHAKE, HANDSHAKE | SECOND], conversation("/topic/a", source("/topic/a", Vec::new())), ending.clone()].concat());
    for address in ["q", "topic://a"] {
        let selector = filter("jms-selector", Value::Ulong(0x468C_0000_0004), text("n = 2"));
        let transaction = Value::Binary("1".into());
        seeds.push([
            vec![0, HANDSHAKE, HANDSHAKE | SECOND], conversation(address, source(address, vec![selector])),
            sender(1, list(code::COORDINATOR, &[]), Value::Null), transfer(1, 5, &Value::Null, &[value(list(code::DECLARE, &[]))]),
            transfer(0, 6, &list(code::TRANSACTIONAL_STATE, &[(0, transaction.clone())]), &message),
            transfer(1, 7, &Value::Null, &[value(list(code::DISCHARGE, &[(0, transaction)]))]),
            sender(2, dynamic(code::TARGET, 6, "temporary-topic"), Value::Null), vec![COMMIT], ending.clone(),
        ].concat());
    }
    seeds
}
