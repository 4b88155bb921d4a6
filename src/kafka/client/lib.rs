//! The clients: producer, consumer, share consumer, admin, and the copier, which reads and writes
//! whole record batches. Each is a state machine over `Net` that does no I/O itself. They speak the
//! Kafka protocol only, so they work with any Kafka broker.
//!
//! A client takes one `ClientInput` at a time. After each, the host reads `ClientOutput`s until
//! `Wait`. Every call has a deadline and gets exactly one result.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod admin;
mod assignor;
mod broker_watch;
mod closing;
mod consumer;
mod coordinator;
mod copier;
mod error;
mod fetcher;
mod membership;
pub mod net;
mod partitioner;
mod producer;
mod share;
mod transactional;

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant, Skew};

pub use admin::{
    Acl, Admin, AdminCall, AdminReply, ConfigChange, HangingTransaction, NewPartitions,
    NewReplicas, NewTopic, TransactionFilter,
};
pub use assignor::{Assignor, Strategy};
pub use broker_watch::BrokerWatch;
pub use consumer::{
    Consumer, ConsumerCall, ConsumerEvent, ConsumerNotice, ConsumerOptions, ConsumerReply,
    GroupProtocol,
};
pub use copier::{Bound, Copier, CopierCall, CopierReply, ReadBatches, Writes};
pub use error::{ClientError, FailureKind, Resource};
pub use fetcher::{EARLIEST, FetchedBatch, LATEST};
pub use net::{ConnId, NetError, NetOutput, PartitionMeta};
pub use partitioner::{Partitioner, murmur2, partition_of_key};
pub use producer::{
    Delay, GroupOffsets, IN_FLIGHT_MAX, PipelineCounts, Producer, ProducerCall, ProducerOptions,
    ProducerRecord, ProducerReply, RecordOutcome, SendResult, TransactionalOptions,
};
pub use share::{Outcome, ShareBatch, ShareCall, ShareConsumer, ShareOptions, ShareReply};

/// Identifies a call of the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub u64);

/// Settings that all clients share.
#[derive(Debug, Clone)]
pub struct ClientOptions {
    /// `client.id`.
    pub client_id: String,
    /// `bootstrap.servers`: addresses of any of the cluster's brokers.
    pub bootstrap: Vec<(String, u16)>,
    /// `request.timeout.ms`: a request without a response fails after this time.
    pub request_timeout: Duration,
}

/// An input from the host.
#[derive(Debug, Clone)]
pub enum ClientInput<C> {
    /// A call; a `Reply` with the same id will follow.
    Call(CallId, C),
    /// A requested connection is open.
    Opened(ConnId),
    /// A connection was closed, or could not be opened.
    Closed(ConnId),
    /// Received bytes, in chunks of any size.
    Bytes(ConnId, Bytes),
    /// Time has passed.
    Tick,
}

/// An output to the host.
#[derive(Debug, Clone)]
pub enum ClientOutput<R, E> {
    /// An operation on a connection.
    Net(NetOutput),
    /// The result of a call.
    Reply(CallId, Result<R, ClientError>),
    /// An event that belongs to no call.
    Event(E),
    /// No more outputs. The host sends `Tick` at this time at the latest.
    Wait(Option<Instant>),
}

/// The interface between a client and its host.
pub trait Client {
    /// Its calls.
    type Call;
    /// Their results.
    type Reply;
    /// Its events.
    type Event;

    /// Tells a client that needs dates how they differ from `now`. Call it before an input.
    fn set_skew(&mut self, _: Skew) {}
    /// Takes one input. The client acts on it in the next `turn`.
    fn take(&mut self, now: Instant, input: ClientInput<Self::Call>);
    /// Acts on all inputs taken since the last turn. Their records may share batches and requests.
    fn turn(&mut self, now: Instant);
    /// Takes one input and acts on it at once.
    fn handle(&mut self, now: Instant, input: ClientInput<Self::Call>) {
        self.take(now, input);
        self.turn(now);
    }
    /// The next output; after `Wait` there are no more.
    fn poll_output(&mut self) -> ClientOutput<Self::Reply, Self::Event>;
}

/// The outputs of a client other than operations on connections.
#[derive(Debug, Clone)]
struct OutputQueue<R, E> {
    replies: VecDeque<(CallId, Result<R, ClientError>)>,
    events: VecDeque<E>,
}

impl<R, E> Default for OutputQueue<R, E> {
    fn default() -> Self {
        Self {
            replies: VecDeque::new(),
            events: VecDeque::new(),
        }
    }
}

impl<R, E> OutputQueue<R, E> {
    fn reply(&mut self, call: CallId, result: Result<R, ClientError>) {
        self.replies.push_back((call, result));
    }

    fn pop(&mut self, net: &mut net::Net) -> Option<ClientOutput<R, E>> {
        if let Some(output) = net.pop_output() {
            return Some(ClientOutput::Net(output));
        }
        if let Some(event) = self.events.pop_front() {
            return Some(ClientOutput::Event(event));
        }
        self.replies
            .pop_front()
            .map(|(call, result)| ClientOutput::Reply(call, result))
    }
}

/// Moves a deadline at least 5 ms into the future. If a deadline has passed and is still set, its
/// work is waiting for something else, such as a connection or metadata, so an immediate tick would
/// only spin.
fn not_before(now: Instant, deadline: Option<Instant>) -> Option<Instant> {
    deadline.map(|at| at.max(now + Duration::from_millis(5)))
}

/// The protocol's type for a topic name.
fn wire_topic(topic: &str) -> tabmq_protocol::messages::TopicName {
    tabmq_protocol::messages::TopicName(tabmq_protocol::StrBytes::from_string(topic.to_owned()))
}
