//! Messages between AMQP 1.0 and the queues' one form, by the rules of RabbitMQ's `mc_amqp` and
//! `mc_amqpl`.
//!
//! A client's message gets the properties that 0-9-1 would show, for routing and for other
//! protocols, and keeps its own bytes as `stored` describes. Only its header and its annotations
//! are written again when it is delivered.

mod deaths;
mod incoming;
mod outgoing;
#[cfg(test)]
mod tests;
pub(crate) mod text;
mod values;

pub(crate) use incoming::{modified, to_queues};
pub(crate) use outgoing::{bare_properties, from_queues};
pub(crate) use values::{fits, map, table};

/// What `reply-to` has before the name of a queue.
const QUEUES: &str = "/queues/";
/// The annotation with the `type` of 0-9-1.
const BASIC_TYPE: &str = "x-basic-type";
/// The annotation with more routing keys, which is the header `CC`.
const CC: &str = "x-cc";
const EXCHANGE: &str = "x-exchange";
const ROUTING_KEY: &str = "x-routing-key";
