//! The queue server and AMQP clients in the simulator's world.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod client;
mod harness;
mod host;
mod kafka;
pub mod methods;
mod process;

pub use client::{AmqpClient, Login, Received};
pub use harness::{CHANNEL, Delivered, Harness, Peer};
pub use host::{Heard, Host, ServerId};
pub use tabmq_amqp::method::Method;
