//! A small AMQP 1.0 client without I/O. It logs in as guest, and has one session with one link at a
//! time.
//!
//! It splits and joins transfers, and tracks the session's window. The caller manages the link's
//! credit. It panics if the server breaks the protocol, because that is a bug in the server.

use std::collections::VecDeque;

use bytes::{Buf, Bytes, BytesMut};
use tabmq_amqp1::frame::{self, Frame};
use tabmq_amqp1::types::{Fields, Value, code};

/// The first value of the client's counters. It is close to the maximum, so that they soon wrap
/// around.
pub(crate) const FIRST_COUNT: u32 = u32::MAX - 5;
/// An upper bound for the bytes of a transfer frame before its payload.
const TRANSFER_BYTES: usize = 64;
const HANDLE: Value = Value::Uint(0);

/// What the server has sent.
#[derive(Debug, Clone)]
pub enum Incoming {
    /// Any performative but a transfer.
    Frame(Fields),
    /// A whole message, with its delivery id.
    Message(u32, Bytes),
}

/// The client's end of one AMQP 1.0 connection.
#[derive(Debug, Clone)]
pub struct Amqp1Client {
    /// The number of transfer frames that the server may send after each flow. It must not shrink.
    pub window: u32,
    frame_bytes_max: u32,
    next_incoming: u32,
    window_end: u32,
    next_outgoing: u32,
    next_delivery: u32,
    /// The delivery id and the bytes so far of a message that comes in several transfers.
    partial: Option<(u32, Vec<u8>)>,
    input: BytesMut,
    received: VecDeque<Incoming>,
    unsent: Vec<u8>,
}

impl Amqp1Client {
    /// Creates a client with its SASL exchange, open and begin ready to send. The frame size
    /// applies in both directions.
    pub fn new(frame_bytes_max: u32, window: u32) -> Self {
        let mut client = Self {
            window,
            frame_bytes_max,
            next_incoming: 0,
            window_end: window,
            next_outgoing: FIRST_COUNT,
            next_delivery: FIRST_COUNT,
            partial: None,
            input: BytesMut::new(),
            received: VecDeque::new(),
            unsent: frame::SASL_HEADER.to_vec(),
        };
        client.send(code::SASL_INIT, vec![Value::symbol("ANONYMOUS")]);
        client.unsent.extend(frame::HEADER);
        // The container id is empty, because ActiveMQ allows only one connection for each
        // non-empty id.
        client.send(
            code::OPEN,
            vec![Value::string(""), Value::Null, Value::Uint(frame_bytes_max)],
        );
        let numbers = [FIRST_COUNT, window, u32::MAX].map(Value::Uint);
        client.send(code::BEGIN, [&[Value::Null][..], &numbers].concat());
        client
    }

    /// Attaches a sender. Without an address, each message needs a `to`.
    pub(crate) fn attach_sender(&mut self, address: Option<&str>) {
        let target = Value::composite(code::TARGET, Vec::from_iter(address.map(Value::string)));
        let mut fields = vec![Value::string("sender"), HANDLE, Value::Bool(false)];
        fields.resize(10, Value::Null);
        (fields[6], fields[9]) = (target, Value::Uint(FIRST_COUNT));
        self.send(code::ATTACH, fields);
    }

    /// Attaches a receiver without credit. Each filter is a descriptor and a value.
    pub fn attach_receiver(
        &mut self,
        address: &str,
        is_presettled: bool,
        filters: &[(&str, Value)],
    ) {
        let filters = filters.iter().map(|(name, value)| {
            (
                Value::symbol(name),
                Value::Described(Box::new((Value::symbol(name), value.clone()))),
            )
        });

        let mut source = Fields::new(code::SOURCE);
        source.set(0, Value::string(address));
        source.set(7, Value::Map(filters.collect()));
        let name = Value::string("receiver");
        let mode = Value::Ubyte(is_presettled.into());
        self.send(
            code::ATTACH,
            vec![
                name,
                HANDLE,
                Value::Bool(true),
                mode,
                Value::Null,
                source.into_value(),
            ],
        );
    }

    /// Closes the link.
    pub fn detach(&mut self) {
        self.send(code::DETACH, vec![HANDLE, Value::Bool(true)]);
    }

    /// Opens the session's window again. `link` sets a receiver's delivery count and credit.
    pub fn flow(&mut self, link: Option<(u32, u32)>, drain: bool, echo: bool) {
        self.window_end = self.next_incoming + self.window;
        let mut fields = [
            self.next_incoming,
            self.window,
            self.next_outgoing,
            u32::MAX,
        ]
        .map(Value::Uint)
        .to_vec();
        fields.extend(
            link.into_iter()
                .flat_map(|(count, credit)| [HANDLE, Value::Uint(count), Value::Uint(credit)]),
        );
        fields.resize(8, Value::Null);
        fields.extend([drain, echo].map(Value::Bool));
        self.send(code::FLOW, fields);
    }

    /// True if the server can send no transfer until the next `flow`.
    pub fn is_window_closed(&self) -> bool {
        self.next_incoming == self.window_end
    }

    /// Sends a message, and returns its delivery id. With `is_aborted`, an additional frame aborts
    /// the delivery.
    pub fn transfer(&mut self, payload: &[u8], is_settled: bool, is_aborted: bool) -> u32 {
        let id = self.next_delivery;
        self.next_delivery = id.wrapping_add(1);

        let parts = payload.chunks(self.frame_bytes_max as usize - TRANSFER_BYTES);
        let mut parts = parts.chain(is_aborted.then_some(&[][..])).peekable();
        while let Some(part) = parts.next() {
            let has_more = parts.peek().is_some();
            let tag = Value::Binary(Bytes::copy_from_slice(&id.to_be_bytes()));
            let mut fields = vec![HANDLE, Value::Uint(id), tag, Value::Uint(0)];
            fields.extend([is_settled, has_more].map(Value::Bool));
            fields.resize(9, Value::Null);
            fields.push(Value::Bool(is_aborted && !has_more));
            frame::write(&mut self.unsent, 0, code::TRANSFER, fields, part);
            self.next_outgoing = self.next_outgoing.wrapping_add(1);
        }
        id
    }

    /// Settles the received messages from one id to another.
    pub fn settle(&mut self, first: u32, last: u32, state: Value) {
        let yes = Value::Bool(true);
        self.send(
            code::DISPOSITION,
            vec![
                yes.clone(),
                Value::Uint(first),
                Value::Uint(last),
                yes,
                state,
            ],
        );
    }

    /// Sends an empty frame.
    pub fn heartbeat(&mut self) {
        self.unsent.extend(frame::HEARTBEAT);
    }

    /// The bytes to send, if there are any.
    pub fn take_bytes(&mut self) -> Option<Bytes> {
        (!self.unsent.is_empty()).then(|| std::mem::take(&mut self.unsent).into())
    }

    /// Takes the server's bytes, in chunks of any size.
    pub fn receive(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
        while self.input.len() >= frame::HEADER.len() {
            if self.input.starts_with(b"AMQP") {
                self.input.advance(frame::HEADER.len());
                continue;
            }
            let Some(length) = frame::measure(&self.input).expect("a frame has a valid size")
            else {
                return;
            };
            assert!(
                length <= self.frame_bytes_max as usize,
                "a frame has {length} bytes"
            );
            if let Some(frame) =
                frame::read(&self.input.split_to(length).freeze()).expect("a frame is valid")
            {
                self.on_frame(frame);
            }
        }
    }

    /// Takes the next item that the server has sent.
    pub fn pop(&mut self) -> Option<Incoming> {
        self.received.pop_front()
    }

    fn send(&mut self, code: u64, fields: Vec<Value>) {
        frame::write(&mut self.unsent, 0, code, fields, &[]);
    }

    fn on_frame(
        &mut self,
        Frame {
            performative: fields,
            payload,
            ..
        }: Frame,
    ) {
        if fields.code != code::TRANSFER {
            self.partial.take_if(|_| fields.code == code::DETACH);
            return self.received.push_back(Incoming::Frame(fields));
        }
        assert!(
            !self.is_window_closed(),
            "a transfer is beyond the session's window"
        );

        self.next_incoming += 1;
        let first = || {
            (
                fields.required(1).expect("a delivery has an id"),
                Vec::new(),
            )
        };
        let (id, mut bytes) = self.partial.take().unwrap_or_else(first);
        bytes.extend_from_slice(&payload);
        match fields.get(5) {
            Value::Bool(true) => self.partial = Some((id, bytes)),
            _ => self.received.push_back(Incoming::Message(id, bytes.into())),
        }
    }
}
