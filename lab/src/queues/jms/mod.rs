//! The clients of the ActiveMQ-compatible side. A sender is a publisher, and a receiver a worker,
//! that speaks STOMP.
//!
//! - `spec`: the fields of their commands. `stomp`: their frames. `subscriptions`: the names of
//!   their topics' queues.

pub mod spec;
pub mod stomp;
pub mod subscriptions;
