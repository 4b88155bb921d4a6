//! The clients of the ActiveMQ-compatible side. A sender is a publisher that speaks STOMP, and a
//! receiver is a worker that does.
//!
//! - `spec`: the fields of their commands. `stomp`: their frames. `subscriptions`: the names of
//!   their topics' queues.

pub mod spec;
pub mod stomp;
pub mod subscriptions;
