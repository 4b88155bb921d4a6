//! The RECEIPT and ERROR frames that wait for the queues.
//!
//! A SEND's receipt waits for its confirm. Every other reply waits for a barrier, so that it leaves
//! in order, after the earlier deliveries, and after the commit of what it reports.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use tabmq_queues::{ConsumerId, Queues, SessionId};

use super::headers;
use crate::frame::Frame;

/// What happens at a barrier.
#[derive(Debug, Clone)]
pub(crate) enum Reply {
    Write(Vec<u8>),
    /// This consumer has had its last delivery.
    Forget(ConsumerId),
    /// This SUBSCRIBE has waited for the look-up of a Kafka topic.
    Subscribe(Frame),
}

/// The pending receipts and errors of one connection.
#[derive(Debug, Clone)]
pub(crate) struct Replies {
    session: SessionId,
    ordered: VecDeque<Reply>,
    /// The receipt ids of SEND frames, by ticket.
    unconfirmed: BTreeMap<u64, Bytes>,
    last_ticket: u64,
}

impl Replies {
    pub(crate) fn new(session: SessionId) -> Self {
        Self {
            session,
            ordered: VecDeque::new(),
            unconfirmed: BTreeMap::new(),
            last_ticket: 0,
        }
    }

    /// The number of replies that wait.
    pub(crate) fn count(&self) -> usize {
        self.ordered.len() + self.unconfirmed.len()
    }

    /// Adds a reply that waits for the earlier deliveries and declarations.
    pub(crate) fn add(&mut self, reply: Reply, queues: &mut Queues) {
        self.ordered.push_back(reply);
        queues.barrier(self.session, false);
    }

    /// Adds a reply that also waits until the earlier messages and acks are committed.
    pub(crate) fn add_after_commit(&mut self, bytes: Vec<u8>, queues: &mut Queues) {
        self.ordered.push_back(Reply::Write(bytes));
        queues.barrier(self.session, true);
    }

    /// Takes the reply of an `Output::Barrier`.
    pub(crate) fn pop(&mut self) -> Option<Reply> {
        self.ordered.pop_front()
    }

    /// The ticket for the next publish.
    pub(crate) fn next_ticket(&self) -> u64 {
        self.last_ticket + 1
    }

    /// Notes that the queues have taken the publish with `next_ticket`.
    pub(crate) fn expect_confirm(&mut self, receipt: Bytes) {
        self.last_ticket += 1;
        self.unconfirmed.insert(self.last_ticket, receipt);
    }

    /// Takes the receipt id of an `Output::Confirm`.
    pub(crate) fn confirmed(&mut self, ticket: u64) -> Option<Bytes> {
        self.unconfirmed.remove(&ticket)
    }
}

/// A RECEIPT frame.
pub(crate) fn receipt(id: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    headers::write(
        &mut bytes,
        "RECEIPT",
        |frame| _ = frame.header("receipt-id", id),
        &[],
    );
    bytes
}
