//! AMQP 1.0, as RabbitMQ 4.2 and ActiveMQ Classic speak it. They share the wire, but not the
//! meaning of addresses and outcomes.
//!
//! ```text
//! bytes ─► Endpoint (sessions, links, credit) ─► Request ─┬─► rabbitmq ─► Queues
//!                                                         └─► activemq ─► the JMS client
//! ```
//!
//! `types`, `frame` and `sections` are the wire format, for either side.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod activemq;
mod endpoint;
mod field;
pub mod frame;
mod limits;
mod performatives;
pub mod rabbitmq;
pub mod sections;
mod shown;
mod stored;
pub mod types;

pub use activemq::ActiveMq;
pub use error::Error;
pub use shown::value_in;
use types::error;
