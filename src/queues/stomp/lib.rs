//! STOMP 1.0 to 1.2, in the dialects of ActiveMQ Classic and of RabbitMQ.
//!
//! `frame` is the wire format, for either side and both dialects. `Stomp` is the server's side of
//! ActiveMQ's dialect, for a `tabmq_jms::Connection`. `rabbitmq::Connection` is that of RabbitMQ's.
//!
//! Each connection has its own dialect, because the two brokers give the same frames different
//! meanings, and a compose file can have both.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod activemq;
pub mod frame;
pub mod rabbitmq;

pub use activemq::Stomp;
