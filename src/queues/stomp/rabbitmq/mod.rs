//! The dialect of RabbitMQ 4.2's STOMP plugin, in which a connection works like one AMQP channel.
//!
//! ```text
//! bytes ─► Connection ─► Login, then Session ─► Queues
//! ```

mod audit;
mod connection;
mod declaration;
mod destination;
mod headers;
mod login;
mod message;
mod refusal;
mod replies;
mod session;
mod subscriptions;
#[cfg(test)]
mod tests;
mod transactions;

pub use connection::Connection;
