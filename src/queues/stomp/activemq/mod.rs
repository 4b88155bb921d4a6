//! ActiveMQ Classic's dialect, which translates frames into calls on a JMS client.

mod audit;
mod commands;
mod destinations;
mod message;
mod options;
mod server;

pub use server::Stomp;
