//! ActiveMQ's dialect, which Qpid JMS speaks. A link is a producer or a consumer of the JMS client, or leads to the coordinator of
//! transactions.

mod ids;
mod inbound;
mod links;
mod outbound;
mod server;
mod transfers;

pub use server::ActiveMq;
