//! RabbitMQ's endpoints for what a server has: accounts, topology, clients and its own status.

pub(crate) mod accounts;
pub(crate) mod bindings;
pub(crate) mod clients;
pub(crate) mod health;
pub(crate) mod parameters;
pub(crate) mod status;
pub(crate) mod topic_permissions;
pub(crate) mod topology;
pub(crate) mod unsupported;
