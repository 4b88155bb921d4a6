//! The clients: producer, consumer, share consumer, admin and copier. Each is a state machine over `Net` that does no I/O itself. They
//! speak the Kafka protocol only, so they work with any Kafka broker.
//!
//! A client takes one `ClientInput` at a time. After each, the host reads `ClientOutput`s until `Wait`. Every call has
//! a deadline and gets exactly one result.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod admin;
mod assignor;
mod broker_watch;
mod closing;
mod consumer;
mod coordinator;
mod copier;
mod fetcher;
mod membership;
pub mod net;
mod partitioner;
mod producer;
mod share;
mod transactional;

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::topic_name_fault;
use tabmq_protocol::{ApiKey, ErrorCode};

pub use admin::{
    Admin, AdminCall, AdminReply, ConfigChange, HangingTransaction, NewPartitions, NewReplicas, NewTopic,
    Resource, TransactionFilter,
};
pub use assignor::{Assignor, Strategy};
pub use broker_watch::BrokerWatch;
pub use consumer::{Consumer, ConsumerCall, ConsumerEvent, ConsumerOptions, ConsumerReply, GroupProtocol};
pub use copier::{BatchCall, BatchClient, BatchReply, Copier, CopierCall, CopierReply, ReadBatches, Writes};
pub use fetcher::{EARLIEST, FetchedBatch, LATEST};
pub use net::{ConnId, NetError, NetOutput, PartitionMeta};
pub use partitioner::{Partitioner, murmur2, partition_of_key};
pub use producer::{
    Delay, GroupOffsets, Producer, ProducerCall, ProducerOptions, ProducerRecord, ProducerReply, SendResult,
    TransactionalOptions,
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

/// The kind of a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// A broker answered with one of Kafka's error codes.
    Protocol(ErrorCode),
    /// The call's deadline passed without a response. The call may have taken effect.
    Timeout,
    /// The call's deadline passed before any broker could be reached.
    Connection,
    /// The client was closed.
    Closed,
    /// The call is invalid.
    Invalid,
    /// The broker is too old for the call. The message says what it needs.
    Unsupported,
}

/// The failure of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientError {
    /// Its kind.
    pub kind: FailureKind,
    /// A message for people.
    pub message: String,
    /// The topic concerned.
    pub topic: Option<String>,
    /// The partition concerned.
    pub partition: Option<i32>,
    /// The errors of other topics of the same call, when topics are created.
    pub others: Vec<ClientError>,
    /// The code of `message`, if there is one beside Kafka's. See [`ClientError::coded`].
    pub own_code: Option<Box<Coded>>,
}

impl ClientError {
    /// A failure of this kind, with a message for the user.
    pub fn new(kind: FailureKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            topic: None,
            partition: None,
            others: Vec::new(),
            own_code: None,
        }
    }

    fn of(kind: FailureKind, coded: Coded) -> Self {
        Self { own_code: Some(Box::new(coded.clone())), ..Self::new(kind, coded.text) }
    }

    /// The failure as a code with values. A broker's error has Kafka's name as its code, unless the client knows more.
    pub fn coded(&self) -> Coded {
        let mut coded = match (&self.own_code, self.kind) {
            (Some(coded), _) => Coded::clone(coded),
            (None, FailureKind::Protocol(error)) => Coded { text: self.message.clone(), ..error.coded() },
            (None, _) => Coded::other(&self.message),
        };
        coded.values.extend(self.topic.clone().map(|topic| ("topic", topic)));
        coded.values.extend(self.partition.map(|partition| ("partition", partition.to_string())));
        coded
    }

    fn protocol(error: ErrorCode, message: Option<&str>) -> Self {
        let name = tabmq_protocol::error::wire_name(error);
        Self::new(FailureKind::Protocol(error), message.map_or(name, ToOwned::to_owned))
    }

    /// A broker's error to a request of this API. UNSUPPORTED_VERSION says what the cluster needs.
    fn refusal(error: ErrorCode, api: ApiKey) -> Self {
        Self::protocol(error, (error == ErrorCode::UnsupportedVersion).then(|| net::lack(api)).as_deref())
    }

    fn at(mut self, topic: &str, partition: Option<i32>) -> Self {
        if self.kind == FailureKind::Protocol(ErrorCode::InvalidTopicException) {
            self.own_code = topic_name_fault(topic).map(Box::new);
        }
        self.topic = Some(topic.to_owned());
        self.partition = partition;
        self
    }

    /// True if the same call may succeed later.
    pub fn retriable(&self) -> bool {
        match self.kind {
            FailureKind::Protocol(error) => error.is_retriable(),
            FailureKind::Timeout | FailureKind::Connection => true,
            FailureKind::Closed | FailureKind::Invalid | FailureKind::Unsupported => false,
        }
    }
}

impl From<&NetError> for ClientError {
    fn from(error: &NetError) -> Self {
        match error {
            NetError::Unreachable => {
                Self::of(FailureKind::Connection, coded!("brokerAway", "The broker could not be reached."))
            }
            NetError::Disconnected => {
                Self::of(FailureKind::Connection, coded!("connectionLost", "The connection was lost."))
            }
            NetError::TimedOut => {
                Self::of(FailureKind::Timeout, coded!("unanswered", "The broker did not answer in time."))
            }
            NetError::Undecodable => Self::of(
                FailureKind::Connection,
                coded!("undecodable", "The broker's answer could not be read."),
            ),
            NetError::Unsupported(api) => Self::new(FailureKind::Unsupported, net::lack(*api)),
        }
    }
}

/// The outputs of a client other than operations on connections.
#[derive(Debug, Clone)]
struct Outbox<R, E> {
    replies: VecDeque<(CallId, Result<R, ClientError>)>,
    events: VecDeque<E>,
}

impl<R, E> Default for Outbox<R, E> {
    fn default() -> Self {
        Self { replies: VecDeque::new(), events: VecDeque::new() }
    }
}

impl<R, E> Outbox<R, E> {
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
        self.replies.pop_front().map(|(call, result)| ClientOutput::Reply(call, result))
    }
}

/// A deadline that has passed but remains waits for something else, such as a connection or metadata. A tick at once
/// would only spin.
fn not_before(now: Instant, deadline: Option<Instant>) -> Option<Instant> {
    deadline.map(|at| at.max(now + Duration::from_millis(5)))
}

/// The protocol's type for a topic name.
fn wire_topic(topic: &str) -> tabmq_protocol::messages::TopicName {
    tabmq_protocol::messages::TopicName(tabmq_protocol::StrBytes::from_string(topic.to_owned()))
}
