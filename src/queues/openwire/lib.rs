//! OpenWire, the protocol of ActiveMQ's JMS client, in versions 10 to 12.
//!
//! The server offers only the loose encoding, without a cache and without stack traces. A frame is
//! its size (i32), its type (u8) and its fields; `codec` has their forms. `OpenWire` is the
//! server's side, for a `tabmq_jms::Connection`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod codec;
mod commands;
mod handshake;
mod ids;
mod message;
mod properties;
mod server;
mod text;
pub mod types;

pub use properties::{read_body, write_body};
pub(crate) use server::FRAME_BYTES_MAX;
pub use server::OpenWire;
