//! AMQP 0-9-1, as RabbitMQ 4.2 speaks it.
//!
//! `frame` and `method` are the wire format, for either side. `Connection` is the server's side of
//! one socket.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod channel;
mod channels;
mod confirms;
mod connection;
mod consumers;
mod content;
mod exception;
pub mod frame;
mod handshake;
mod heartbeat;
pub mod limits;
pub mod method;
mod outbox;
mod publisher;
#[cfg(test)]
mod tests;
mod topology;

pub use connection::Connection;
pub use consumers::Unacked;
pub use handshake::Rights;
