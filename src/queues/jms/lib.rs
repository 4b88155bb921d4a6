//! JMS on the queues, as ActiveMQ Classic has it: what STOMP, OpenWire and AMQP 1.0 have in common.
//!
//! ```text
//! bytes ─► Connection ─► Wire (a protocol) ─► Client ─► Queues
//!                                               └─► Broker (what all clients share)
//! ```

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod advisory;
mod broker;
mod client;
mod connection;
mod error;
pub mod limits;
mod link;
mod message;
mod producers;

pub use advisory::Advice;
pub use broker::Broker;
pub use client::{
    Client, ConsumerNumber, Context, Dispatch, Encode, Event, Login, Sending, Subscription,
    Verdict, authenticate,
};
pub use connection::{Connection, Progress, Wire};
pub use error::{Error, Exception};
pub use link::Link;
pub use message::{BodyKind, JmsMessage};
pub use tabmq_queues::jms::{Address, AddressKind};

/// The release of ActiveMQ Classic whose behaviour this is.
pub const ACTIVEMQ_VERSION: &str = "6.4.1";
