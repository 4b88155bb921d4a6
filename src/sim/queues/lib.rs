//! The queue server and its clients in the simulator's world.
//!
//! - `host` runs servers, each a `process`, and carries their sockets. `client` and `methods`: an
//!   AMQP client. `stomp`: a STOMP client. `amqp1`: a client of AMQP 1.0. `openwire`: frames of
//!   that protocol. `kafka`: Kafka's clients.
//! - `harness`: all of these for tests. `simulation`: seeded runs with faults and invariants.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod amqp1;
mod client;
mod harness;
mod host;
mod kafka;
pub mod methods;
pub mod openwire;
mod process;
pub mod simulation;
mod stomp;

pub use client::{AmqpClient, Login, Received};
pub use harness::{CHANNEL, Delivered, Harness, Peer};
pub use host::{Heard, Host, PackageCalls, ServerId};
pub use stomp::StompClient;
pub use tabmq_amqp::method::Method;
