//! Kafka's SASL logins (KIP-43, KIP-152) with PLAIN and SCRAM, for brokers and clients.

pub mod client;
mod mechanism;
pub mod scram;
mod secret;
pub mod server;
pub mod users;

pub use mechanism::{Mechanism, ScramMechanism};
pub use secret::Secret;
