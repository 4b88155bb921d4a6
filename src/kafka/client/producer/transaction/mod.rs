//! Transactions of a producer (KIP-98, KIP-890): what it sends between `Begin` and `End` becomes
//! visible as a whole, or not at all. Offsets that it sends for a consumer group are committed with
//! the records.
//!
//! ```text
//! New ──► Ready ──► Open ──► Ready ...
//!                     └────► Renewing ──► Ready ...
//! ```
//!
//! `New`: the transaction coordinator has not given a producer id yet. `Renewing`: the outcome is
//! decided, and the producer gets a new epoch (KIP-360), because the cluster has changed its
//! transaction version, or because the protocol before KIP-890 (`classic.rs`) needs an epoch bump.
//! This file handles the application's calls, and `steps.rs` sends the requests.

mod classic;
mod steps;

use std::collections::VecDeque;

use tabmq_base::coded;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{TopicName, TopicPartition};
use tabmq_protocol::messages::TransactionalId;
use tabmq_protocol::{ErrorCode, StrBytes};

use super::super::coordinator::{Coordinator, KeyType};
use super::super::net::{Backoff, Tag, TransactionProtocol};
use super::super::{CallId, ClientError, FailureKind};
use super::{BlockedCalls, Producer};
use classic::{Classic, Participant};

/// The settings of a transactional producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransactionalOptions {
    /// `transactional.id`: a new producer with the same id fences the last one, and aborts its open
    /// transaction.
    pub id: String,
    /// `transaction.timeout.ms`: the coordinator aborts a transaction that takes longer.
    pub timeout: Duration,
}

/// Offsets to commit for a group: topic, partition, next offset to read.
pub type GroupOffsets = Vec<(TopicName, i32, i64)>;

/// Where the producer is in the cycle of its transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    New,
    Ready,
    Open,
    Renewing,
}

/// Offsets that are to be sent to the transaction.
#[derive(Debug, Clone)]
struct SendingOffsets {
    call: CallId,
    deadline: Instant,
    coordinator: Coordinator,
    /// The id and generation of the group's member that has read the records.
    member: Option<(String, i32)>,
    offsets: GroupOffsets,
}

/// The kinds of requests that a transaction sends, one at a time.
#[derive(Debug, Clone, PartialEq, Eq)]
enum TxnRequest {
    Init,
    /// Adds partitions, or one group.
    Add(Vec<Participant>),
    /// Adds a partition or group again, so that it gets the abort marker, which fences the writes
    /// that are still on their way to it.
    Hold(Participant),
    Offsets,
    End,
}

/// A `ProducerCall::Begin` that has no result yet.
#[derive(Debug, Clone, Copy)]
struct BeginCall {
    call: CallId,
    deadline: Instant,
}

/// A `ProducerCall::End` that has no result yet.
#[derive(Debug, Clone, Copy)]
struct EndCall {
    call: CallId,
    /// True to commit, false to abort.
    commit: bool,
    deadline: Instant,
}

/// The state of a producer's transactions.
#[derive(Debug, Clone)]
pub(super) struct Transactions {
    options: TransactionalOptions,
    coordinator: Coordinator,
    phase: Phase,
    /// The state of the protocol before KIP-890. `None` with transaction version 2.
    classic: Option<Classic>,
    in_flight: Option<(Tag, TxnRequest)>,
    retry_at: Option<Instant>,
    backoff: Backoff,
    /// The last error of a broker, for a call whose deadline passes.
    last_error: Option<ErrorCode>,
    beginning: Option<BeginCall>,
    offsets: VecDeque<SendingOffsets>,
    ending: Option<EndCall>,
    /// True if the coordinator may know of the open transaction.
    has_content: bool,
    /// True once EndTxn was sent. It may take effect at any moment, even after the call has timed
    /// out.
    is_sealed: bool,
    /// Why the open transaction can only be aborted.
    failed: Option<ClientError>,
    /// Set when a newer producer has the transactional id: this one is of no more use.
    fenced: Option<ClientError>,
}

impl Transactions {
    pub(super) fn new(options: TransactionalOptions, request_timeout: Duration) -> Self {
        let coordinator =
            Coordinator::new(KeyType::Transaction, options.id.clone(), request_timeout);
        Self {
            options,
            coordinator,
            phase: Phase::New,
            classic: None,
            in_flight: None,
            retry_at: None,
            backoff: Backoff::default(),
            last_error: None,
            beginning: None,
            offsets: VecDeque::new(),
            ending: None,
            has_content: false,
            is_sealed: false,
            failed: None,
            fenced: None,
        }
    }

    pub(super) fn id(&self) -> TransactionalId {
        TransactionalId(StrBytes::from_string(self.options.id.clone()))
    }

    /// Adds the transactional id to an error.
    pub(super) fn name_in(&self, error: ClientError) -> ClientError {
        self.coordinator.name_in(error)
    }

    pub(super) fn protocol(&self) -> TransactionProtocol {
        if self.classic.is_some() {
            TransactionProtocol::Classic
        } else {
            TransactionProtocol::V2
        }
    }

    /// True while the partition's batches must wait until it is added to the transaction.
    pub(super) fn lacks(&self, tp: &TopicPartition) -> bool {
        self.classic
            .as_ref()
            .is_some_and(|classic| classic.lacks(&Participant::Partition(tp.clone())))
    }

    /// Records that a failed batch may still reach the partition.
    pub(super) fn may_still_get(&mut self, tp: &TopicPartition) {
        if let Some(classic) = &mut self.classic {
            classic.may_still_get(Participant::Partition(tp.clone()));
        }
    }

    /// The error for a call that sends records or offsets now. `None` if it may send them.
    pub(super) fn refuses(&self) -> Option<ClientError> {
        if let Some(error) = self.fenced.as_ref().or(self.failed.as_ref()) {
            return Some(error.clone());
        }
        let open = self.phase == Phase::Open && self.ending.is_none() && !self.is_sealed;
        (!open).then(|| {
            ClientError::of(
                FailureKind::Invalid,
                coded!("txnNone", "There is no open transaction."),
            )
        })
    }

    /// Records that the open transaction has sent a batch.
    pub(super) fn sends(&mut self) {
        self.has_content = true;
    }

    /// Records that a batch of the open transaction has failed.
    pub(super) fn fail(&mut self, error: &ClientError) {
        let is_fenced = matches!(
            error.kind,
            FailureKind::Protocol(
                ErrorCode::InvalidProducerEpoch
                    | ErrorCode::ProducerFenced
                    | ErrorCode::InvalidProducerIdMapping
            )
        );
        let failure = if is_fenced {
            &mut self.fenced
        } else {
            &mut self.failed
        };
        failure.get_or_insert_with(|| error.clone());
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let calls = [
            self.beginning.map(|begin| begin.deadline),
            self.ending.map(|end| end.deadline),
        ];
        let offsets = self
            .offsets
            .front()
            .map(|first| earliest(first.coordinator.next_deadline(), Some(first.deadline)));

        let has_no_pending_add = self
            .classic
            .as_ref()
            .is_none_or(|classic| !classic.is_adding);
        let is_idle = offsets.is_none()
            && calls == [None, None]
            && has_no_pending_add
            && self.phase != Phase::Renewing;
        if is_idle || self.fenced.is_some() {
            return None;
        }

        let retry = self.retry_at.filter(|_| self.in_flight.is_none());
        let coordinator_lookup = self.coordinator.next_deadline();
        calls
            .into_iter()
            .chain([offsets.flatten(), retry, coordinator_lookup])
            .fold(None, earliest)
    }
}

impl Producer {
    /// `ProducerCall::Begin`
    pub(super) fn begin_transaction(&mut self, now: Instant, call: CallId) {
        let deadline = now + self.options.delivery_timeout;
        let Some(txns) = &mut self.transactions else {
            return self.out.reply(call, Err(not_transactional()));
        };
        let busy = txns.phase == Phase::Open || txns.beginning.is_some();
        match txns.fenced.clone() {
            Some(error) => self.out.reply(call, Err(error)),
            None if busy => {
                let error = ClientError::of(
                    FailureKind::Invalid,
                    coded!("txnOpen", "The last transaction is still open."),
                );
                self.out.reply(call, Err(error));
            }
            None => txns.beginning = Some(BeginCall { call, deadline }),
        }
    }

    /// `ProducerCall::SendOffsets`
    pub(super) fn send_offsets(
        &mut self,
        now: Instant,
        call: CallId,
        group: String,
        member: Option<(String, i32)>,
        offsets: GroupOffsets,
    ) {
        let deadline = now + self.options.delivery_timeout;
        let Some(txns) = &mut self.transactions else {
            return self.out.reply(call, Err(not_transactional()));
        };
        if let Some(error) = txns.refuses() {
            return self.out.reply(call, Err(error));
        }

        // In transaction version 2, TxnOffsetCommit itself adds the group to the transaction.
        txns.has_content |= txns.classic.is_none();
        let coordinator =
            Coordinator::new(KeyType::Group, group, self.options.client.request_timeout);
        txns.offsets.push_back(SendingOffsets {
            call,
            deadline,
            coordinator,
            member,
            offsets,
        });
    }

    /// `ProducerCall::End`
    pub(super) fn end_transaction(&mut self, now: Instant, call: CallId, commit: bool) {
        let deadline = now + self.options.delivery_timeout;
        let Some(txns) = &mut self.transactions else {
            return self.out.reply(call, Err(not_transactional()));
        };

        let error = match () {
            () if txns.fenced.is_some() => txns.fenced.clone(),
            () if txns.phase != Phase::Open || txns.ending.is_some() => Some(ClientError::of(
                FailureKind::Invalid,
                coded!("txnNone", "There is no open transaction."),
            )),
            () if commit => txns.failed.clone(),
            () => None,
        };

        match error {
            Some(error) => self.out.reply(call, Err(error)),
            None => {
                txns.ending = Some(EndCall {
                    call,
                    commit,
                    deadline,
                });
                if !commit {
                    self.drop_unsent();
                }
            }
        }
    }

    /// The transaction is being aborted: fails everything that is not in flight.
    fn drop_unsent(&mut self) {
        let aborted = aborted();
        self.blocked_calls = BlockedCalls::default();
        for id in std::mem::take(&mut self.waiting) {
            if let Some(call) = self.sends.get_mut(&id) {
                call.unplaced.clear();
                call.error.get_or_insert_with(|| aborted.clone());
            }
            self.finish_if_done(id);
        }
        self.fail_unsent(self.queues.keys().cloned().collect(), &aborted);
    }
}

fn not_transactional() -> ClientError {
    ClientError::of(
        FailureKind::Invalid,
        coded!("txnNoId", "The producer has no transactional id."),
    )
}

fn aborted() -> ClientError {
    ClientError::of(
        FailureKind::Closed,
        coded!("txnAborted", "The transaction was aborted."),
    )
}
