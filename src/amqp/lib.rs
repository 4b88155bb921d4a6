//! AMQP 0-9-1, as RabbitMQ 4.2 speaks it.
#![allow(unused)]
// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod frame;
pub mod method;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_queues::{ConnectionId, Output, Queues};

/// One client's connection: bytes in; bytes and calls on the queues out.
#[derive(Debug, Clone)]
pub struct Connection {}

impl Connection {
    /// `name`: `127.0.0.1:50000 -> 127.0.0.1:5672`.
    pub fn new(now: Instant, id: ConnectionId, name: String) -> Self {
        todo!()
    }
    /// Received bytes, in chunks of any size. They are handled at once, except while the connection is blocked.
    pub fn receive(&mut self, now: Instant, bytes: Bytes, queues: &mut Queues) {
        todo!()
    }
    /// An output of the queues for this connection.
    pub fn output(&mut self, now: Instant, output: Output, queues: &mut Queues) {
        todo!()
    }
    /// With a reason, the connection stops at its next publish. `notify`: also send connection.blocked (not for a short wait).
    pub fn set_blocked(
        &mut self,
        now: Instant,
        reason: Option<&'static str>,
        notify: bool,
        queues: &mut Queues,
    ) {
        todo!()
    }
    /// Sends heartbeats, and ends a connection that is silent.
    pub fn tick(&mut self, now: Instant, queues: &mut Queues) {
        todo!()
    }
    /// When `tick` is due.
    pub fn deadline(&self) -> Option<Instant> {
        todo!()
    }
    /// Moves the deadlines back after the process was paused.
    pub fn postpone(&mut self, by: Duration) {
        todo!()
    }
    /// The number of bytes that `take_bytes` would give.
    pub fn unsent_bytes(&self) -> usize {
        todo!()
    }
    /// All bytes to send.
    pub fn take_bytes(&mut self) -> Vec<u8> {
        todo!()
    }
    /// The number of received bytes that were used since the last call.
    pub fn take_read(&mut self) -> usize {
        todo!()
    }
    /// True if the socket is to be closed after `take_bytes`. The server then calls `Queues::disconnect`.
    pub fn is_closed(&self) -> bool {
        todo!()
    }
}
