//! RabbitMQ's dialect. Each link has a session of the queues, whose number is the link's id.

mod address;
mod attach;
mod connection;
mod consume;
mod convert;
mod filters;
mod lenient;
mod link;
mod links;
mod management;
mod publish;
mod refusal;
#[cfg(test)]
mod tests;

pub use connection::Connection;
pub use convert::text::urn;
