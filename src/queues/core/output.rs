//! What the queues give to protocols, and what they exchange with the server.

use std::sync::Arc;

use bytes::Bytes;
use tabmq_base::time::Instant;

use crate::{
    ConnectionId, ConsumerId, DeliveryId, Error, Message, MessageId, Name, ReaderId, SessionId,
    Table,
};

/// The answer to a queue's declaration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Declared {
    /// The name that was asked for, or a generated one.
    pub name: Name,
    /// Messages that wait for a consumer; for a stream, its records.
    pub ready: u64,
    /// The number of its consumers.
    pub consumers: u32,
}

/// A message for a session.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// `None` if it needs no acknowledgement.
    pub id: Option<DeliveryId>,
    /// `None` for a get or a browse.
    pub consumer: Option<ConsumerId>,
    /// The message, without its header `BCC`.
    pub message: Arc<Message>,
    /// The message's id, which the events use too.
    pub message_id: MessageId,
    /// Headers of this delivery alone, such as `x-delivery-count` and `x-stream-offset`.
    pub extra_headers: Table,
    /// True if a client may have seen it.
    pub redelivered: bool,
    /// The queue's ready messages after this one.
    pub remaining: u64,
}

/// An output of the queues for a protocol. `Barrier`, `Delivery` and `Cancelled` keep their order
/// within a session. `Confirm`s keep no order with them.
#[derive(Debug, Clone)]
pub enum Output {
    /// See `Queues::barrier`.
    Barrier(SessionId),
    /// A message for a consumer, a get or a browse.
    Delivery(SessionId, Delivery),
    /// The consumer's queue was deleted.
    Cancelled(SessionId, ConsumerId),
    /// A publish is committed in all its queues, or one has refused it.
    Confirm {
        /// The publisher.
        session: SessionId,
        /// The ticket that was given to `publish`.
        ticket: u64,
        /// False if a queue has refused it. The others keep their copies.
        accepted: bool,
    },
    /// The session must close with this error: an ack is overdue, or a topic has refused what it
    /// asked for.
    Failed(SessionId, Error),
    /// A connection must close: an operator has asked, or its virtual host or user was deleted.
    Evicted {
        /// The connection, which exists until the server calls `disconnect`.
        connection: ConnectionId,
        /// The reason to give to the client.
        reason: String,
    },
}

impl Output {
    /// The connection that it is for.
    pub fn connection(&self) -> ConnectionId {
        match self {
            Self::Barrier(session)
            | Self::Delivery(session, _)
            | Self::Cancelled(session, _)
            | Self::Failed(session, _)
            | Self::Confirm { session, .. } => session.connection,
            Self::Evicted { connection, .. } => *connection,
        }
    }
}

/// A record of the journal. The latest value of each key is the state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// Never empty.
    pub key: Bytes,
    /// `None` is a tombstone.
    pub value: Option<Bytes>,
}

/// Where a reader of a topic starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StreamOffset {
    /// At the oldest record.
    First,
    /// At the last batch.
    Last,
    /// After the last record.
    Next,
    /// At this offset, or the nearest that exists.
    Offset(i64),
    /// At the first record of this time or later.
    Time(Instant),
}

/// What the queues need of Kafka's topics, other than the journal. The requests for one topic must
/// take effect in order.
#[derive(Debug, Clone)]
#[expect(
    missing_docs,
    reason = "`id` is for `topic_done`; the variants describe the other fields"
)]
pub enum TopicRequest {
    /// Create the topic of a stream with these configs unless it exists, then call `topic_done`.
    Create {
        id: u64,
        topic: Name,
        configs: Vec<(&'static str, String)>,
    },
    /// Delete a topic, then call `topic_done`.
    Delete { id: u64, topic: Name },
    /// Append a message, in order and once, then call `topic_done`.
    Append {
        id: u64,
        topic: Name,
        message: Arc<Message>,
    },
    /// Get the newest list of topics, then call `set_topics` and `topic_done`.
    List { id: u64 },
    /// Begin to read all partitions: those that `positions` gives at these offsets, the others at
    /// `from`. When these offsets are known, call `topic_done` with the reader's number.
    Open {
        reader: ReaderId,
        topic: Name,
        from: StreamOffset,
    },
    /// The reader takes this many more records through `topic_record`. With 0, call
    /// `Queues::caught_up` when it has given all that is there.
    Credit { reader: ReaderId, records: u32 },
    /// The reader has ended.
    Close(ReaderId),
}
