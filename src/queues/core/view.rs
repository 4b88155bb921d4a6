//! What an operator sees. Views borrow from `Queues`, change nothing, and have exact counts.

use std::sync::Arc;

use tabmq_base::time::Instant;

use crate::{
    Client, ConnectionId, ConsumerId, ConsumerSpec, ExchangeSpec, Message, MessageId, Name, Policy,
    QueueSettings, QueueSpec, SessionId,
};

/// Numbers of messages since the server started.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// The published messages. A queue counts those that it has admitted.
    pub published: u64,
    /// Given to consumers and gets, redeliveries too.
    pub delivered: u64,
    /// Acknowledged by a client.
    pub acked: u64,
    /// Delivered with the flag `redelivered`.
    pub redelivered: u64,
}

/// An exchange.
#[derive(Debug, Clone)]
pub struct ExchangeView<'a> {
    /// Empty for the default exchange.
    pub name: &'a Name,
    /// The exchange as it was declared.
    pub spec: &'a ExchangeSpec,
    /// The policy that applies, with its name.
    pub policy: Option<(&'a Name, &'a Policy)>,
    /// Messages that wait for their due time.
    pub delayed: u64,
}

/// A queue.
#[derive(Debug, Clone)]
pub struct QueueView<'a> {
    /// Its name in its virtual host.
    pub name: &'a Name,
    /// The queue as it was declared.
    pub spec: &'a QueueSpec,
    /// What its arguments and its policy amount to.
    pub settings: &'a QueueSettings,
    /// The policy that applies, with its name.
    pub policy: Option<(&'a Name, &'a Policy)>,
    /// The connection of an exclusive queue.
    pub owner: Option<ConnectionId>,
    /// The Kafka topic of a stream.
    pub topic: Option<&'a Name>,
    /// False for a stream that is only a Kafka topic, which nobody has declared.
    pub is_declared: bool,
    /// Messages that wait for a consumer; for a stream, its records.
    pub ready: u64,
    /// Messages that wait for their ack.
    pub unacked: u64,
    /// The total size of the ready messages' bodies.
    pub ready_bytes: u64,
    /// The total size of the unacknowledged messages' bodies.
    pub unacked_bytes: u64,
    /// The number of its consumers.
    pub consumers: u32,
    /// Since the server started.
    pub counters: Counters,
}

/// A message in a queue.
#[derive(Debug, Clone)]
pub struct MessageView<'a> {
    /// Its id, which the events use too.
    pub id: MessageId,
    /// `None` while it is only in the journal.
    pub message: Option<&'a Arc<Message>>,
    /// The `redelivered` flag of its next delivery if it is ready, or of the current one if not.
    pub redelivered: bool,
    /// True if the journal keeps it in this queue.
    pub is_stored: bool,
}

/// A message's place in a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EntryView {
    /// The message's id, which the events use too.
    pub id: MessageId,
    /// Whether a client has it.
    pub state: EntryState,
    /// The connection that has got it, if that is known.
    pub holder: Option<ConnectionId>,
    /// The protocol's flag, which each stored message has after a restart.
    pub redelivered: bool,
    /// True if a client has certainly had it before. Only a quorum queue remembers that through a
    /// restart.
    pub was_delivered: bool,
    /// When its time to live ends.
    pub expires_at: Option<Instant>,
}

/// The state of the message in an `EntryView`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EntryState {
    /// No client gets it until the journal has stored it.
    Pending,
    /// It waits for a consumer.
    Ready,
    /// A client has got it, and has not settled it.
    Unacked,
}

/// A consumer.
#[derive(Debug, Clone)]
pub struct ConsumerView<'a> {
    /// Its id, which the events use too.
    pub id: ConsumerId,
    /// The session that gets its deliveries.
    pub session: SessionId,
    /// The name of its queue.
    pub queue: &'a Name,
    /// Its tag, prefetch and arguments.
    pub spec: &'a ConsumerSpec,
    /// False while another one is the single active consumer.
    pub is_active: bool,
    /// Its deliveries that wait for their ack.
    pub unacked: u32,
}

/// A connection.
#[derive(Debug, Clone)]
pub struct ConnectionView<'a> {
    /// Its id, which the events use too.
    pub id: ConnectionId,
    /// Its user, virtual host and name.
    pub client: &'a Client,
    /// When it was opened.
    pub connected_at: Instant,
    /// The number of its open sessions.
    pub sessions: u32,
}

/// A session.
#[derive(Debug, Clone)]
pub struct SessionView {
    /// Its connection and number.
    pub id: SessionId,
    /// The number of its consumers.
    pub consumers: u32,
    /// Its deliveries that wait for their ack.
    pub unacked: u64,
    /// Its publishes that wait for their confirm.
    pub unconfirmed: u64,
    /// The prefetch that its consumers share; 0: no limit.
    pub prefetch: u32,
}
