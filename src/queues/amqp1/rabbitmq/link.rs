//! What the dialect keeps of a link.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_queues::{ConsumerId, Name};

use super::publish::Publisher;
use crate::endpoint::{LinkId, Request};
use crate::error::Error;
use crate::performatives::Attach;

/// What RabbitMQ's dialect keeps of a link.
#[derive(Debug, Clone, Default)]
pub(crate) struct Link {
    pub role: Role,
    /// One for each barrier that its session has asked for, in their order.
    pub waits: VecDeque<PendingAction>,
    /// The queue that ends with it.
    pub temporary: Option<Name>,
    /// True once its last wait is `PendingAction::Detach`.
    pub is_ending: bool,
}

/// The purpose for which the client uses a link.
#[derive(Debug, Clone, Default)]
pub(crate) enum Role {
    #[default]
    Unattached,
    Publisher(Publisher),
    Consumer(ConsumerId),
    /// The two links to `/management`.
    Requests(Pair),
    /// With the answers that wait for credit.
    Answers(Pair, VecDeque<Bytes>),
}

/// The channel and the name that two links to `/management` share.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pair {
    pub channel: u16,
    pub name: Bytes,
}

/// What a link does when its next barrier returns.
#[derive(Debug, Clone)]
pub(crate) enum PendingAction {
    /// The request names a queue that may be a new Kafka topic. The connection is not read until it
    /// is handled.
    Topic(Request),
    Attach(Box<Attach>),
    Drain,
    /// An answer of the management node.
    Answer(Bytes),
    /// The queue of this other link was deleted.
    Deleted(LinkId),
    Detach(Option<Error>),
}
