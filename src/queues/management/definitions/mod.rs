//! RabbitMQ's definitions.json.

pub mod export;
pub mod import;
