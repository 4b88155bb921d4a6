//! The calls on the queues and their types.
#![allow(unused, missing_docs)]

use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;
use tabmq_base::time::{Duration, Instant};

use crate::{Error, Event, Message, Name, Table};

/// A client's connection, numbered by the server. It owns exclusive queues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct ConnectionId(pub u64);
/// What holds consumers and unacknowledged messages, and gets outputs in order: a channel of AMQP. The protocol numbers it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionId {
    pub connection: ConnectionId,
    pub number: u32,
}
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct ConsumerId(pub u64);
/// A message, in all queues that it was routed to. Below 2^53.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct MessageId(pub u64);
/// One delivery that waits for its acknowledgement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeliveryId(pub u64);

/// Who a connection is.
#[derive(Debug, Clone, Default)]
pub struct Client {
    pub vhost: Name,
    pub user: Name,
    /// `127.0.0.1:50000 -> 127.0.0.1:5672`.
    pub name: String,
    /// `AMQP 0-9-1`; `None` for a connection that the management API does not list.
    pub protocol: Option<&'static str>,
    pub properties: Table,
    /// False for the server's own work, to which no permissions apply.
    pub is_checked: bool,
}
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExchangeSpec {
    pub kind: String,
    pub durable: bool,
    pub auto_delete: bool,
    pub internal: bool,
    pub arguments: Table,
}
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QueueSpec {
    pub durable: bool,
    pub exclusive: bool,
    pub auto_delete: bool,
    pub arguments: Table,
}
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Declared {
    pub name: Name,
    pub ready: u64,
    pub consumers: u32,
}
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Destination {
    Queue(Name),
    Exchange(Name),
}
/// A binding, without its source.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Binding {
    pub destination: Destination,
    pub key: Bytes,
    pub arguments: Table,
}
#[derive(Debug, Clone, Default)]
pub struct ConsumerSpec {
    pub tag: Bytes,
    pub no_ack: bool,
    pub exclusive: bool,
    /** 0: no limit. */
    pub prefetch: u32,
    pub arguments: Table,
}
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Ack,
    Requeue,
    Reject,
}

/// A message for a session.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// `None` if it needs no acknowledgement.
    pub id: Option<DeliveryId>,
    /// `None` for a get or a browse.
    pub consumer: Option<ConsumerId>,
    pub message: Arc<Message>,
    pub message_id: MessageId,
    /// Headers of this delivery alone, such as `x-delivery-count` and `x-stream-offset`.
    pub extra_headers: Table,
    pub redelivered: bool,
    /// The queue's ready messages after this one.
    pub remaining: u64,
}

/// For a protocol. `Barrier`, `Delivery` and `Cancelled` keep their order within a session. `Confirm`s keep no order with them.
#[derive(Debug, Clone)]
pub enum Output {
    /// See `Queues::barrier`.
    Barrier(SessionId),
    Delivery(SessionId, Delivery),
    /// The consumer's queue was deleted.
    Cancelled(SessionId, ConsumerId),
    /// The publish with this ticket is committed in all its queues, or one has refused it.
    Confirm {
        session: SessionId,
        ticket: u64,
        accepted: bool,
    },
    /// The session must close with this error: an ack is overdue, or a topic has refused what it asked for.
    Failed(SessionId, Error),
    /// The connection must close: an operator has asked, or its virtual host or user was deleted.
    Evicted {
        connection: ConnectionId,
        reason: String,
    },
}

/// A record of the journal. The latest value of each key is the state; `None` is a tombstone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    pub key: Bytes,
    pub value: Option<Bytes>,
}
/// Why the journal can't be loaded: a newer format, or damage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoadError(pub String);

/// Where a consumer of a stream starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StreamOffset {
    First,
    Last,
    Next,
    Offset(i64),
    Time(Instant),
}
/// A consumer of a stream, or a queue with `x-kafka-topic`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(pub u64);
/// What the queues need of Kafka's topics, other than the journal.
#[derive(Debug, Clone)]
pub enum TopicRequest {
    /// Create the topic of a stream unless it exists, then call `topic_done`.
    Create {
        id: u64,
        topic: Name,
        configs: Vec<(&'static str, String)>,
    },
    /// Delete a topic, then call `topic_done`.
    Delete {
        id: u64,
        topic: Name,
    },
    /// Append a message, in order and once, then call `topic_done`.
    Append {
        id: u64,
        topic: Name,
        message: Arc<Message>,
    },
    /// Begin to read all partitions: those in `positions` at these offsets, the others at `from`.
    Open {
        reader: ReaderId,
        topic: Name,
        from: StreamOffset,
        positions: Vec<(i32, i64)>,
    },
    /// The reader takes this many more records through `topic_record`.
    Credit {
        reader: ReaderId,
        records: u32,
    },
    Close(ReaderId),
}

#[derive(Debug, Clone)]
pub struct Options {
    /// For generated names and salts.
    pub seed: u64,
    /// The most bytes of stored messages in memory.
    pub cache_bytes: usize,
}

/// See the crate's head.
#[derive(Debug, Clone)]
pub struct Queues {}

/// For protocols. Time is that of the last `tick`.
impl Queues {
    /// Checks a password. The error has RabbitMQ's text for a refused login, without the mechanism.
    pub fn authenticate(&self, user: &str, password: &[u8]) -> bool {
        todo!()
    }
    /// `NotAllowed` if the virtual host is missing or not the user's.
    pub fn connect(&mut self, connection: ConnectionId, client: Client) -> Result<(), Error> {
        todo!()
    }
    /// Closes its sessions and deletes its exclusive queues. An unknown connection is no error.
    pub fn disconnect(&mut self, connection: ConnectionId) {
        todo!()
    }
    /// While false, the connection's consumers are passed over, because its client does not read.
    pub fn set_writable(&mut self, connection: ConnectionId, is_writable: bool) {
        todo!()
    }
    pub fn open_session(&mut self, session: SessionId) {
        todo!()
    }
    /// Cancels its consumers, requeues what it holds, and drops its outputs.
    pub fn close_session(&mut self, session: SessionId) {
        todo!()
    }
    /// Asks for one `Output::Barrier`. It comes after the session's earlier deliveries, when what the session has declared, bound,
    /// purged or deleted is committed. With `all`, its publishes and acknowledgements must be committed too.
    pub fn barrier(&mut self, session: SessionId, all: bool) {
        todo!()
    }
    /// `prefix` and 22 random characters.
    pub fn generate_name(&mut self, prefix: &str) -> Name {
        todo!()
    }
    /// `None`: passive.
    pub fn declare_exchange(
        &mut self,
        session: SessionId,
        name: &str,
        spec: Option<ExchangeSpec>,
    ) -> Result<(), Error> {
        todo!()
    }
    pub fn delete_exchange(&mut self, session: SessionId, name: &str, if_unused: bool) -> Result<(), Error> {
        todo!()
    }
    /// `None`: passive. The empty name asks for a generated one.
    pub fn declare_queue(
        &mut self,
        session: SessionId,
        name: &str,
        spec: Option<QueueSpec>,
    ) -> Result<Declared, Error> {
        todo!()
    }
    pub fn delete_queue(
        &mut self,
        session: SessionId,
        name: &str,
        if_unused: bool,
        if_empty: bool,
    ) -> Result<u64, Error> {
        todo!()
    }
    pub fn purge(&mut self, session: SessionId, queue: &str) -> Result<u64, Error> {
        todo!()
    }
    pub fn bind(&mut self, session: SessionId, source: &str, binding: Binding) -> Result<(), Error> {
        todo!()
    }
    pub fn unbind(&mut self, session: SessionId, source: &str, binding: Binding) -> Result<(), Error> {
        todo!()
    }
    /// The checks of `publish` alone, for a transaction.
    pub fn check_publish(&self, session: SessionId, message: &Message) -> Result<(), Error> {
        todo!()
    }
    /// Returns the message if it has no route. With a ticket, one `Output::Confirm` follows. Handles CC, BCC, user_id and direct reply-to.
    pub fn publish(
        &mut self,
        session: SessionId,
        message: Message,
        ticket: Option<u64>,
    ) -> Result<Option<Message>, Error> {
        todo!()
    }
    /// The consumer gets nothing until `start`, so that a barrier can precede its deliveries. Also for `amq.rabbitmq.reply-to`.
    pub fn consume(
        &mut self,
        session: SessionId,
        queue: &str,
        spec: ConsumerSpec,
    ) -> Result<ConsumerId, Error> {
        todo!()
    }
    pub fn start(&mut self, consumer: ConsumerId) {
        todo!()
    }
    /// Requeues nothing. Deliveries that are on their way still come out.
    pub fn cancel(&mut self, consumer: ConsumerId) {
        todo!()
    }
    /// The prefetch that the session's consumers share; 0: no limit.
    pub fn set_session_prefetch(&mut self, session: SessionId, prefetch: u32) -> Result<(), Error> {
        todo!()
    }
    /// True if an `Output::Delivery` without a consumer will follow.
    pub fn get(&mut self, session: SessionId, queue: &str, no_ack: bool) -> Result<bool, Error> {
        todo!()
    }
    /// Shows ready messages and changes nothing. Returns how many `Output::Delivery` without a consumer will follow.
    pub fn browse(&mut self, session: SessionId, queue: &str, skip: u64, count: u32) -> Result<u32, Error> {
        todo!()
    }
    /// Settles deliveries of this session, all before anything is dispatched. Those of a deleted queue are ignored.
    pub fn settle(&mut self, session: SessionId, deliveries: &[DeliveryId], outcome: Outcome) {
        todo!()
    }
    /// The records of all that `calls` does are committed together.
    pub fn atomically<T>(&mut self, calls: impl FnOnce(&mut Self) -> T) -> T {
        todo!()
    }
}

/// For the server.
impl Queues {
    pub fn new(now: Instant, options: Options) -> Self {
        todo!()
    }
    /// Takes the journal's records, in order, before any other call.
    pub fn load(&mut self, offset: i64, record: Record) -> Result<(), LoadError> {
        todo!()
    }
    /// Ends loading. After an empty journal it makes the virtual host `/` and the user guest.
    pub fn loaded(&mut self, now: Instant) -> Result<(), LoadError> {
        todo!()
    }
    /// Sets the time, and does what is due. Cheap if nothing is. The server calls it before each input.
    pub fn tick(&mut self, now: Instant) {
        todo!()
    }
    pub fn deadline(&self) -> Option<Instant> {
        todo!()
    }
    /// Moves the deadlines back after the process was paused.
    pub fn postpone(&mut self, by: Duration) {
        todo!()
    }
    /// The next output. Dispatch runs only a bounded way ahead of this, and goes on here.
    pub fn pop_output(&mut self) -> Option<Output> {
        todo!()
    }
    /// The next records, to be written as one batch of at most 900 KiB. It never ends within what must be committed together.
    pub fn take_batch(&mut self) -> Option<Vec<Record>> {
        todo!()
    }
    /// The oldest batch that was taken is committed, from this offset on.
    pub fn committed(&mut self, base_offset: i64) {
        todo!()
    }
    /// The bytes of records that are not committed, taken or not.
    pub fn uncommitted_bytes(&self) -> usize {
        todo!()
    }
    /// While the disk is full, deliveries of committed messages go on, and `trim_offset` counts uncommitted tombstones too.
    pub fn set_disk_full(&mut self, is_full: bool) {
        todo!()
    }
    /// Nothing before this offset is needed any more.
    pub fn trim_offset(&self) -> i64 {
        todo!()
    }
    /// The lowest offset of a record that is wanted and not in memory. The server fetches from there, and gives all to `read`.
    pub fn wanted_offset(&self) -> Option<i64> {
        todo!()
    }
    /// A record of the journal that was read again.
    pub fn read(&mut self, offset: i64, record: Record) {
        todo!()
    }
    /// The journal has no record in this range that `read` was not given.
    pub fn read_range(&mut self, offsets: std::ops::Range<i64>) {
        todo!()
    }
    pub fn pop_topic_request(&mut self) -> Option<TopicRequest> {
        todo!()
    }
    pub fn topic_done(&mut self, id: u64, result: Result<bool, String>) {
        todo!()
    }
    pub fn topic_record(&mut self, reader: ReaderId, partition: i32, offset: i64, message: Message) {
        todo!()
    }
    /// The topics that exist and are not internal, with their numbers of records. In the virtual host `/`, each is a stream.
    pub fn set_topics(&mut self, topics: Vec<(Name, u64)>) {
        todo!()
    }
    pub fn set_tracing(&mut self, is_on: bool) {
        todo!()
    }
    pub fn pop_event(&mut self) -> Option<Event> {
        todo!()
    }
}

pub use crate::access::{Permission, User};
pub use crate::policy::Policy;
pub use crate::settings::QueueSettings;
use crate::view::*;

/// What an operator says about a virtual host.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VhostSpec {
    pub description: String,
    pub tags: Vec<String>,
    /// The type of a queue that is declared without `x-queue-type`; `None`: classic.
    pub default_queue_type: Option<String>,
}

/// For operators. No permissions are checked. A put returns true if it has created the thing; a missing thing is `NotFound`.
impl Queues {
    /// Asks for one `Output::Barrier` for this session, which need not be open, when all that was done until now is committed.
    pub fn sync(&mut self, session: SessionId) {
        todo!()
    }
    pub fn put_vhost(&mut self, name: &str, spec: VhostSpec) -> Result<bool, Error> {
        todo!()
    }
    /// Deletes all that is in it, and evicts its connections.
    pub fn delete_vhost(&mut self, name: &str) -> Result<(), Error> {
        todo!()
    }
    pub fn put_user(&mut self, name: &str, user: User) -> Result<bool, Error> {
        todo!()
    }
    /// Deletes the user's permissions, and evicts the user's connections.
    pub fn delete_user(&mut self, name: &str) -> Result<(), Error> {
        todo!()
    }
    pub fn put_permission(&mut self, vhost: &str, user: &str, permission: Permission) -> Result<bool, Error> {
        todo!()
    }
    pub fn delete_permission(&mut self, vhost: &str, user: &str) -> Result<(), Error> {
        todo!()
    }
    /// Applies to the existing queues and exchanges at once.
    pub fn put_policy(&mut self, vhost: &str, name: &str, policy: Policy) -> Result<bool, Error> {
        todo!()
    }
    pub fn delete_policy(&mut self, vhost: &str, name: &str) -> Result<(), Error> {
        todo!()
    }
    /// Makes an `Output::Evicted`. False if there is no such connection.
    pub fn evict(&mut self, connection: ConnectionId, reason: &str) -> bool {
        todo!()
    }
    /// Puts a message into one queue, as it is and past all exchanges. False if the queue is full and has refused it.
    pub fn publish_to_queue(
        &mut self,
        session: SessionId,
        queue: &str,
        message: Message,
    ) -> Result<bool, Error> {
        todo!()
    }
    /// Random bits, for a password's salt.
    pub fn random(&mut self) -> u64 {
        todo!()
    }

    pub fn vhosts(&self) -> impl Iterator<Item = (&Name, &VhostSpec)> {
        std::iter::empty()
    }
    pub fn vhost(&self, name: &str) -> Option<&VhostSpec> {
        todo!()
    }
    pub fn users(&self) -> impl Iterator<Item = (&Name, &User)> {
        std::iter::empty()
    }
    pub fn user(&self, name: &str) -> Option<&User> {
        todo!()
    }
    /// By user. Like all lists, empty for a missing virtual host.
    pub fn permissions(&self, vhost: &str) -> impl Iterator<Item = (&Name, &Permission)> {
        std::iter::empty()
    }
    pub fn permission(&self, vhost: &str, user: &str) -> Option<&Permission> {
        todo!()
    }
    pub fn policies(&self, vhost: &str) -> impl Iterator<Item = (&Name, &Policy)> {
        std::iter::empty()
    }
    pub fn policy(&self, vhost: &str, name: &str) -> Option<&Policy> {
        todo!()
    }
    pub fn exchanges(&self, vhost: &str) -> impl Iterator<Item = ExchangeView<'_>> {
        std::iter::empty()
    }
    pub fn exchange(&self, vhost: &str, name: &str) -> Option<ExchangeView<'_>> {
        todo!()
    }
    /// With their sources; without the implicit ones of the default exchange.
    pub fn bindings(&self, vhost: &str) -> impl Iterator<Item = (&Name, &Binding)> {
        std::iter::empty()
    }
    pub fn bindings_from(&self, vhost: &str, source: &str) -> impl Iterator<Item = &Binding> {
        std::iter::empty()
    }
    pub fn bindings_to(
        &self,
        vhost: &str,
        destination: &Destination,
    ) -> impl Iterator<Item = (&Name, &Binding)> {
        std::iter::empty()
    }
    /// In `/` also the Kafka topics, with `is_declared: false`.
    pub fn queues(&self, vhost: &str) -> impl Iterator<Item = QueueView<'_>> {
        std::iter::empty()
    }
    pub fn queue(&self, vhost: &str, name: &str) -> Option<QueueView<'_>> {
        todo!()
    }
    /// In the order of delivery.
    pub fn ready_messages(&self, vhost: &str, queue: &str) -> impl Iterator<Item = MessageView<'_>> {
        std::iter::empty()
    }
    pub fn consumers(&self, vhost: &str) -> impl Iterator<Item = ConsumerView<'_>> {
        std::iter::empty()
    }
    pub fn consumers_of(&self, vhost: &str, queue: &str) -> impl Iterator<Item = ConsumerView<'_>> {
        std::iter::empty()
    }
    /// What a consumer has not acknowledged, oldest first.
    pub fn held_messages(&self, consumer: ConsumerId) -> impl Iterator<Item = MessageView<'_>> {
        std::iter::empty()
    }
    /// All of them, also those with `protocol: None`.
    pub fn connections(&self) -> impl Iterator<Item = ConnectionView<'_>> {
        std::iter::empty()
    }
    pub fn connection(&self, connection: ConnectionId) -> Option<ConnectionView<'_>> {
        todo!()
    }
    pub fn sessions(&self, connection: ConnectionId) -> impl Iterator<Item = SessionView> {
        std::iter::empty()
    }
    pub fn counters(&self) -> Counters {
        todo!()
    }
    pub fn now(&self) -> Instant {
        todo!()
    }
    /// The bytes of messages that are not in the journal, and so can't leave memory.
    pub fn transient_bytes(&self) -> usize {
        todo!()
    }
}
