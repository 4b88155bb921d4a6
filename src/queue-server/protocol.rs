//! The protocol of one socket. This is the only file that names protocols: another one is another variant here.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{ConnectionId, Output, Queues};

/// Why publishers must wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Block {
    /// For clients, in RabbitMQ's words where it has any.
    pub reason: &'static str,
    /// True if it may last, so that clients are told.
    pub is_alarm: bool,
}

/// A state machine: bytes in; bytes and calls on the queues out.
#[derive(Debug, Clone)]
pub enum Protocol {
    /// AMQP 0-9-1.
    Amqp(tabmq_amqp::Connection),
}

impl Protocol {
    /// The protocol of a new socket. `name` has its addresses.
    pub fn new(now: Instant, id: ConnectionId, name: String) -> Self {
        Self::Amqp(tabmq_amqp::Connection::new(now, id, name))
    }

    /// Takes bytes of the client.
    pub fn receive(&mut self, now: Instant, bytes: Bytes, queues: &mut Queues) {
        let Self::Amqp(amqp) = self;
        amqp.receive(now, bytes, queues);
    }

    /// Takes an output of the queues.
    pub fn output(&mut self, now: Instant, output: Output, queues: &mut Queues) {
        let Self::Amqp(amqp) = self;
        amqp.output(now, output, queues);
    }

    /// Stops at the next publish, or goes on.
    pub fn set_block(&mut self, now: Instant, block: Option<Block>, queues: &mut Queues) {
        let Self::Amqp(amqp) = self;
        amqp.set_blocked(
            now,
            block.map(|block| block.reason),
            block.is_some_and(|block| block.is_alarm),
            queues,
        );
    }

    /// Does what is due.
    pub fn tick(&mut self, now: Instant, queues: &mut Queues) {
        let Self::Amqp(amqp) = self;
        amqp.tick(now, queues);
    }

    /// When `tick` is due.
    pub fn deadline(&self) -> Option<Instant> {
        let Self::Amqp(amqp) = self;
        amqp.deadline()
    }

    /// Moves the deadlines back.
    pub fn postpone(&mut self, by: Duration) {
        let Self::Amqp(amqp) = self;
        amqp.postpone(by);
    }

    /// The number of bytes that `take_bytes` would give.
    pub fn unsent_bytes(&self) -> usize {
        let Self::Amqp(amqp) = self;
        amqp.unsent_bytes()
    }

    /// All bytes to send.
    pub fn take_bytes(&mut self) -> Bytes {
        let Self::Amqp(amqp) = self;
        amqp.take_bytes().into()
    }

    /// The number of received bytes that were used since the last call.
    pub fn take_read(&mut self) -> usize {
        let Self::Amqp(amqp) = self;
        amqp.take_read()
    }

    /// True if the socket is to be closed after `take_bytes`.
    pub fn is_closed(&self) -> bool {
        let Self::Amqp(amqp) = self;
        amqp.is_closed()
    }
}
