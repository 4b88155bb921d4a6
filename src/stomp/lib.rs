//! STOMP 1.0 to 1.2, with the headers and meanings of ActiveMQ Classic.
//!
//! `frame` is the wire format, for either side. `Stomp` is the server's side, for a `tabmq_jms::Connection`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod audit;
mod commands;
mod destinations;
pub mod frame;
mod message;
mod server;

pub use server::Stomp;
