//! RabbitMQ's definitions.json.

pub mod export;
pub(crate) mod import;
