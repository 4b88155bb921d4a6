//! The numbers that name things while a server runs.

use serde::Serialize;

/// A client's connection, numbered by the server. It owns exclusive queues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct ConnectionId(pub u64);

/// A session, like an AMQP channel: it holds consumers and unacknowledged messages, and gets
/// outputs in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionId {
    /// The connection that it is part of.
    pub connection: ConnectionId,
    /// Chosen by the protocol, and free again after `close_session`.
    pub number: u32,
}

/// A consumer. Below 2^53.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct ConsumerId(pub u64);

/// A message, in all queues that it was routed to. Below 2^53. A stored message keeps it through a
/// restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct MessageId(pub u64);

/// One delivery that waits for its acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeliveryId(pub u64);

/// A consumer of a stream, or a queue with `x-kafka-topic`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(pub u64);
