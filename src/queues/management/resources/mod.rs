//! RabbitMQ's endpoints for what a server has: accounts, topology, clients and its own status.

pub mod accounts;
pub mod bindings;
pub mod clients;
pub mod health;
pub mod parameters;
pub mod status;
pub mod topology;
pub mod unsupported;
