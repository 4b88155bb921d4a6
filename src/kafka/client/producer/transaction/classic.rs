//! What a producer must remember with the classic protocol (KIP-98), where brokers before Kafka 3.6
//! check little.
//!
//! The coordinator ends a transaction only in the partitions and groups that were added to it. A
//! write anywhere else stays open for good, and so does one that arrives after the end. Consumers
//! of committed records stop there. So:
//!
//! - Nothing is written to a participant before the coordinator has confirmed that it is added.
//! - After a failure, or a request without a response, the next transaction has a new epoch. That
//!   restarts the sequence numbers, and the coordinator refuses the stray request.
//! - If a write may still arrive, EndTxn is not enough, because its markers have the write's epoch.
//!   The producer *holds* the participant: it adds it again, which proves that a transaction is
//!   open and still its own. Then InitProducerId makes the coordinator abort that transaction with
//!   the next epoch, and the participant refuses the write. No producer ever gets that epoch, so
//!   the request can name it as the producer's own.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::TopicPartition;
use tabmq_protocol::messages::GroupId;

/// Where a transaction writes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Participant {
    Partition(TopicPartition),
    Group(GroupId),
}

impl Participant {
    pub(crate) fn partition(&self) -> Option<&TopicPartition> {
        if let Self::Partition(tp) = self {
            Some(tp)
        } else {
            None
        }
    }
}

/// The state of one epoch.
#[derive(Debug, Clone, Default)]
pub(super) struct Classic {
    /// The participants of the open transaction.
    added: SortedSet<Participant>,
    /// True while batches wait until their partitions are added.
    pub is_adding: bool,
    /// True if a request has got no response.
    pub has_stray_request: bool,
    /// The participants that may still get a write, and are not held yet.
    late: SortedSet<Participant>,
    is_held: bool,
}

impl Classic {
    pub(crate) fn lacks(&self, participant: &Participant) -> bool {
        !self.added.contains(participant)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.added.is_empty()
    }

    pub(crate) fn add(&mut self, participants: Vec<Participant>) {
        self.added.extend(participants);
    }

    /// Records that a write without a response may still reach the participant.
    pub(crate) fn may_still_get(&mut self, participant: Participant) {
        self.has_stray_request = true;
        self.late.insert(participant);
    }

    pub(crate) fn next_to_hold(&self) -> Option<Participant> {
        self.late.first().cloned()
    }

    /// Records that the coordinator has added the participant again. `has_all` is true if that
    /// transaction also has the other participants, which then need not be held.
    pub(crate) fn held(&mut self, participant: &Participant, has_all: bool) {
        self.is_held = true;
        self.late.retain(|late| !has_all && late != participant);
    }

    /// Forgets a participant that can't be held, for example because its topic is deleted.
    pub(crate) fn give_up(&mut self, participant: &Participant) {
        self.late.remove(participant);
    }

    /// True if the next InitProducerId will abort a transaction.
    pub(crate) fn is_held(&self) -> bool {
        self.is_held
    }

    /// Ends the transaction, once its outcome is decided. True if the next one needs a new epoch.
    pub(crate) fn end(&mut self) -> bool {
        self.added.clear();
        self.has_stray_request
    }
}
