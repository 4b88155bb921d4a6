//! The bytes that a connection has to send.

use std::borrow::Cow;

use bytes::{BufMut, Bytes};
use tabmq_queues::{Delivery, Message, Properties, amqp1, codec};

use crate::frame::{self, BASIC_CLASS, Kind};
use crate::limits::FRAME_BYTES_MIN;
use crate::method::Method;

/// A new buffer gets the size of the last one, up to this many bytes.
const CAPACITY_HINT_MAX: usize = 1 << 20;
/// The delivery tag, the bits and the end of a basic.ack frame.
const ACK_TAIL_BYTES: usize = 10;

/// Where a frame ends, among all bytes that a connection has written.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Position(u64);

/// The encoded frames that a connection has not sent yet.
#[derive(Debug, Clone)]
pub struct Outbox {
    /// The most bytes of a frame in either direction.
    pub frame_max: u32,
    bytes: Vec<u8>,
    /// How many of `bytes` are deliveries to consumers.
    delivery_bytes: usize,
    taken: u64,
    heartbeat_bytes: u64,
    capacity_hint: usize,
}

impl Outbox {
    pub(crate) fn new() -> Self {
        Self {
            frame_max: FRAME_BYTES_MIN,
            bytes: Vec::new(),
            delivery_bytes: 0,
            taken: 0,
            heartbeat_bytes: 0,
            capacity_hint: 0,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    /// The bytes that answer the client's own frames. The only way to limit them is to stop
    /// reading. Deliveries don't count, because the server limits those.
    pub(crate) fn reply_bytes(&self) -> usize {
        self.bytes.len() - self.delivery_bytes
    }

    /// All bytes ever written, without heartbeats.
    pub(crate) fn written(&self) -> u64 {
        self.taken + self.bytes.len() as u64 - self.heartbeat_bytes
    }

    pub(crate) fn take(&mut self) -> Vec<u8> {
        if self.delivery_bytes > 0 {
            self.capacity_hint = self.bytes.len().min(CAPACITY_HINT_MAX);
        }
        self.taken += self.bytes.len() as u64;
        self.delivery_bytes = 0;
        std::mem::take(&mut self.bytes)
    }

    pub(crate) fn protocol_header(&mut self) {
        self.bytes.extend_from_slice(&frame::PROTOCOL_HEADER);
    }

    /// Writes a heartbeat, unless bytes wait anyway.
    pub(crate) fn heartbeat(&mut self) {
        if self.bytes.is_empty() {
            frame::write_heartbeat(&mut self.bytes);
            self.heartbeat_bytes += self.bytes.len() as u64;
        }
    }

    pub(crate) fn method(&mut self, channel: u16, method: &Method) {
        frame::write_method(&mut self.bytes, channel, method);
    }

    /// Writes basic.ack for one publish.
    pub(crate) fn ack(&mut self, channel: u16, delivery_tag: u64) -> Position {
        self.method(
            channel,
            &Method::BasicAck {
                delivery_tag,
                multiple: false,
            },
        );
        Position(self.taken + self.bytes.len() as u64)
    }

    /// Extends the basic.ack at `position` to all publishes up to `delivery_tag`. False if that
    /// frame has been taken for sending.
    pub(crate) fn extend_ack(&mut self, position: Position, delivery_tag: u64) -> bool {
        if position.0 <= self.taken {
            return false;
        }
        let end = (position.0 - self.taken) as usize;
        let mut tail = &mut self.bytes[end - ACK_TAIL_BYTES..end];
        tail.put_u64(delivery_tag);
        tail.put_u8(1);
        true
    }

    /// Writes basic.deliver. It makes no `Method`, which would copy the exchange's name for each
    /// message.
    pub(crate) fn deliver(
        &mut self,
        channel: u16,
        consumer_tag: &[u8],
        delivery_tag: u64,
        delivery: &Delivery,
    ) {
        let start = self.bytes.len();
        self.bytes.reserve(self.capacity_hint.saturating_sub(start));
        frame::write_frame(&mut self.bytes, Kind::Method, channel, |to| {
            to.put_u16(BASIC_CLASS);
            to.put_u16(60);
            codec::write_short(to, consumer_tag);
            to.put_u64(delivery_tag);
            to.put_u8(delivery.redelivered.into());
            codec::write_short(to, delivery.message.exchange.as_bytes());
            codec::write_short(to, &delivery.message.routing_key);
        });
        self.content(channel, &properties_of(delivery), &delivery.message.body);
        self.delivery_bytes += self.bytes.len() - start;
    }

    pub(crate) fn get_ok(&mut self, channel: u16, delivery_tag: u64, delivery: &Delivery) {
        let method = Method::BasicGetOk {
            delivery_tag,
            redelivered: delivery.redelivered,
            exchange: Bytes::copy_from_slice(delivery.message.exchange.as_bytes()),
            routing_key: delivery.message.routing_key.clone(),
            message_count: count(delivery.remaining),
        };
        self.method(channel, &method);
        self.content(channel, &properties_of(delivery), &delivery.message.body);
    }

    /// Writes basic.return for a message without a route.
    pub(crate) fn unroutable(&mut self, channel: u16, message: Message) {
        let method = Method::BasicReturn {
            reply_code: 312,
            reply_text: Bytes::from_static(b"NO_ROUTE"),
            exchange: Bytes::copy_from_slice(message.exchange.as_bytes()),
            routing_key: message.routing_key,
        };
        self.method(channel, &method);
        self.content(channel, &message.properties, &message.body);
    }

    fn content(&mut self, channel: u16, properties: &Properties, body: &[u8]) {
        frame::write_content(&mut self.bytes, channel, properties, body, self.frame_max);
    }
}

/// A number of messages, in the 32 bits that a method has for it.
pub(crate) fn count(messages: u64) -> u32 {
    messages.try_into().unwrap_or(u32::MAX)
}

fn properties_of(delivery: &Delivery) -> Cow<'_, Properties> {
    let mut properties = Cow::Borrowed(&delivery.message.properties);
    if amqp1::has_hidden(&properties) {
        amqp1::drop_sections(properties.to_mut());
    }
    for (name, value) in &delivery.extra_headers.0 {
        properties
            .to_mut()
            .headers
            .get_or_insert_default()
            .set(name, value.clone());
    }
    properties
}
