//! Transactions of a producer (KIP-98, KIP-890): what it sends between `Begin` and `End` becomes visible as a whole, or not
//! at all. Offsets that it sends for a consumer group are committed with the records.
//!
//! ```text
//! New ──► Ready ──► Open ──► Ready ...
//! ```
//!
//! `New`: the transaction coordinator has not given a producer id yet. Partitions are not named beforehand: their leaders
//! add them to the transaction (`transaction.version` 2, Kafka 4.0 or later).

use std::collections::VecDeque;

use crate::protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use crate::protocol::messages::{
    self, EndTxnRequest, EndTxnResponse, InitProducerIdRequest, TransactionalId, TxnOffsetCommitRequest,
};
use crate::protocol::{ErrorCode, Response, StrBytes};
use crate::sorted::SortedMap;
use crate::time::{Duration, Instant, earliest};
use crate::types::{ProducerEpoch, ProducerId, TopicName};

use super::super::coordinator::{Coordinator, KeyType, Turn};
use super::super::net::{Lane, RETRY, Tag};
use super::super::{CallId, ClientError, FailureKind, NetError, wire_topic};
use super::{Place, Producer, ProducerReply, Tried};

const INIT_VERSION_MAX: i16 = 5;
const END_VERSION_MAX: i16 = 5;
const OFFSETS_VERSION_MAX: i16 = 5;

/// The settings of a transactional producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransactionalOptions {
    /// `transactional.id`: a new producer with the same id fences the last one, and aborts its open transaction.
    pub id: String,
    /// `transaction.timeout.ms`: the coordinator aborts a transaction that takes longer.
    pub timeout: Duration,
}

/// Offsets to commit for a group: topic, partition, next offset to read.
pub type GroupOffsets = Vec<(TopicName, i32, i64)>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    New,
    Ready,
    Open,
}

/// Offsets that are to be sent to the transaction.
#[derive(Debug, Clone)]
struct SendingOffsets {
    call: CallId,
    deadline: Instant,
    coordinator: Coordinator,
    member: Option<(String, i32)>,
    offsets: GroupOffsets,
}

/// The request in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Asked {
    Init,
    Offsets,
    End,
}

/// The state of a producer's transactions.
#[derive(Debug, Clone)]
pub(super) struct Transactions {
    options: TransactionalOptions,
    coordinator: Coordinator,
    phase: Phase,
    asked: Option<(Tag, Asked)>,
    retry_at: Option<Instant>,
    /// The last error of a broker, for a call whose deadline passes.
    last_error: Option<ErrorCode>,
    beginning: Option<(CallId, Instant)>,
    offsets: VecDeque<SendingOffsets>,
    ending: Option<(CallId, bool, Instant)>,
    /// True if the open transaction has records or offsets, or may have.
    has_content: bool,
    /// True once EndTxn was sent. It may take effect at any moment, even after the call has timed out.
    is_sealed: bool,
    /// Why the open transaction can only be aborted.
    failed: Option<ClientError>,
    /// Set when a newer producer has the transactional id: this one is of no more use.
    fenced: Option<ClientError>,
}

impl Transactions {
    pub(super) fn new(options: TransactionalOptions, request_timeout: Duration) -> Self {
        let coordinator = Coordinator::new(KeyType::Transaction, options.id.clone(), request_timeout);
        Self {
            options,
            coordinator,
            phase: Phase::New,
            asked: None,
            retry_at: None,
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

    /// Why nothing can be sent now.
    pub(super) fn refuses(&self) -> Option<ClientError> {
        if let Some(error) = self.fenced.as_ref().or(self.failed.as_ref()) {
            return Some(error.clone());
        }
        let open = self.phase == Phase::Open && self.ending.is_none() && !self.is_sealed;
        (!open).then(|| ClientError::new(FailureKind::Invalid, "There is no open transaction."))
    }

    /// Records are sent in the open transaction.
    pub(super) fn sends(&mut self) {
        self.has_content = true;
    }

    /// A batch of the open transaction has failed.
    pub(super) fn fail(&mut self, error: &ClientError) {
        let fences = matches!(
            error.kind,
            FailureKind::Protocol(
                ErrorCode::InvalidProducerEpoch
                    | ErrorCode::ProducerFenced
                    | ErrorCode::InvalidProducerIdMapping
            )
        );
        let place = if fences { &mut self.fenced } else { &mut self.failed };
        place.get_or_insert_with(|| error.clone());
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let calls = [self.beginning.map(|(_, at)| at), self.ending.map(|(_, _, at)| at)];
        let offsets = self
            .offsets
            .front()
            .map(|first| earliest(first.coordinator.next_deadline(), Some(first.deadline)));
        if offsets.is_none() && calls == [None, None] {
            return None;
        }
        let retry = self.retry_at.filter(|_| self.asked.is_none());
        let find = self.coordinator.next_deadline();
        calls.into_iter().chain([offsets.flatten(), retry, find]).fold(None, earliest)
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
                let error = ClientError::new(FailureKind::Invalid, "The last transaction is still open.");
                self.out.reply(call, Err(error));
            }
            None => txns.beginning = Some((call, deadline)),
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
        txns.has_content = true;
        let coordinator = Coordinator::new(KeyType::Group, group, self.options.client.request_timeout);
        txns.offsets.push_back(SendingOffsets { call, deadline, coordinator, member, offsets });
    }

    /// `ProducerCall::End`
    pub(super) fn end_transaction(&mut self, now: Instant, call: CallId, commit: bool) {
        let deadline = now + self.options.delivery_timeout;
        let Some(txns) = &mut self.transactions else {
            return self.out.reply(call, Err(not_transactional()));
        };
        let error = match () {
            () if txns.fenced.is_some() => txns.fenced.clone(),
            () if txns.phase != Phase::Open || txns.ending.is_some() => {
                Some(ClientError::new(FailureKind::Invalid, "There is no open transaction."))
            }
            () if commit => txns.failed.clone(),
            () => None,
        };
        match error {
            Some(error) => self.out.reply(call, Err(error)),
            None => {
                txns.ending = Some((call, commit, deadline));
                if !commit {
                    self.drop_unsent();
                }
            }
        }
    }

    /// The transaction is being aborted: fails everything that is not in flight.
    fn drop_unsent(&mut self) {
        let aborted = ClientError::new(FailureKind::Closed, "The transaction was aborted.");
        self.tried = Tried::default();
        for id in std::mem::take(&mut self.waiting) {
            if let Some(call) = self.sends.get_mut(&id) {
                call.unplaced.clear();
                call.error.get_or_insert_with(|| aborted.clone());
            }
            self.finish_if_done(id);
        }
        let places: Vec<Place> = self.queues.keys().cloned().collect();
        for place in places {
            let Some(queue) = self.queues.get_mut(&place) else { continue };
            let in_flight = usize::from(queue.in_flight.is_some());
            for batch in queue.batches.split_off(in_flight.min(queue.batches.len())) {
                self.batch_failed(&place, batch, aborted.clone());
            }
        }
    }

    /// Does the next step of a transaction.
    pub(super) fn turn_transaction(&mut self, now: Instant) {
        self.expire_transaction(now);
        let idle = self.sends.is_empty() && self.requests.is_empty();
        let Some(txns) = &mut self.transactions else { return };
        if let Some(error) = txns.fenced.clone() {
            let begun = txns.beginning.take().map(|(call, _)| call);
            let ending = txns.ending.take().map(|(call, ..)| call);
            let offsets = txns.offsets.drain(..).map(|sending| sending.call);
            let calls: Vec<CallId> = begun.into_iter().chain(ending).chain(offsets).collect();
            return calls.into_iter().for_each(|call| self.out.reply(call, Err(error.clone())));
        }
        if txns.asked.is_some() || txns.retry_at.is_some_and(|at| at > now) {
            return;
        }
        txns.retry_at = None;
        let timeout = self.options.client.request_timeout;
        match txns.phase {
            Phase::New if txns.beginning.is_some() => {
                let body = InitProducerIdRequest::default()
                    .with_transactional_id(Some(txns.id()))
                    .with_transaction_timeout_ms(
                        i32::try_from(txns.options.timeout.as_millis()).unwrap_or(i32::MAX),
                    )
                    .with_producer_id(messages::ProducerId(-1))
                    .with_producer_epoch(-1);
                let (net, coordinator) = (&mut self.net, &mut txns.coordinator);
                coordinator.find(now, net);
                let tag = Turn { now, net, coordinator }.ask(Lane::Meta, body, INIT_VERSION_MAX, timeout);
                txns.asked = tag.map(|tag| (tag, Asked::Init));
            }
            Phase::Ready => {
                if let Some((call, _)) = txns.beginning.take() {
                    txns.phase = Phase::Open;
                    self.out.reply(call, Ok(ProducerReply::Begun));
                }
            }
            Phase::Open => {
                let Some((id, epoch)) = self.identity else { return };
                if let Some(sending) = txns.offsets.front_mut() {
                    let (member_id, generation) = sending.member.clone().unwrap_or((String::new(), -1));
                    let body = TxnOffsetCommitRequest::default()
                        .with_transactional_id(TransactionalId(StrBytes::from_string(
                            txns.options.id.clone(),
                        )))
                        .with_group_id(sending.coordinator.group_id())
                        .with_producer_id(messages::ProducerId(id.0))
                        .with_producer_epoch(epoch.0)
                        .with_member_id(StrBytes::from_string(member_id))
                        .with_generation_id_or_member_epoch(generation)
                        .with_topics(topics_of(&sending.offsets));
                    let (net, coordinator) = (&mut self.net, &mut sending.coordinator);
                    coordinator.find(now, net);
                    let mut turn = Turn { now, net, coordinator };
                    let tag = turn.ask(Lane::Group, body, OFFSETS_VERSION_MAX, timeout);
                    txns.asked = tag.map(|tag| (tag, Asked::Offsets));
                } else if let Some((call, commit, _)) = txns.ending
                    && idle
                {
                    if commit && let Some(error) = txns.failed.clone() {
                        txns.ending = None;
                        return self.out.reply(call, Err(error));
                    }
                    if !txns.has_content {
                        return self.transaction_ended();
                    }
                    let body = EndTxnRequest::default()
                        .with_transactional_id(txns.id())
                        .with_producer_id(messages::ProducerId(id.0))
                        .with_producer_epoch(epoch.0)
                        .with_committed(commit);
                    let (net, coordinator) = (&mut self.net, &mut txns.coordinator);
                    coordinator.find(now, net);
                    let tag = Turn { now, net, coordinator }.ask(Lane::Meta, body, END_VERSION_MAX, timeout);
                    txns.asked = tag.map(|tag| (tag, Asked::End));
                    txns.is_sealed |= tag.is_some();
                }
            }
            Phase::New => {}
        }
    }

    /// Fails the calls whose deadline has passed.
    fn expire_transaction(&mut self, now: Instant) {
        let Some(txns) = &mut self.transactions else { return };
        let late = match txns.last_error {
            Some(error) => ClientError::protocol(error, None),
            None => {
                ClientError::new(FailureKind::Timeout, "The transaction coordinator did not answer in time.")
            }
        };
        if let Some((call, _)) = txns.beginning.take_if(|(_, at)| *at <= now) {
            self.out.reply(call, Err(late.clone()));
        }
        while let Some(sending) = txns.offsets.pop_front_if(|first| first.deadline <= now) {
            txns.asked = txns.asked.filter(|(_, asked)| *asked != Asked::Offsets);
            txns.failed.get_or_insert_with(|| late.clone());
            self.out.reply(sending.call, Err(late.clone()));
        }
        // The transaction stays open: `End` may be called again.
        if let Some((call, ..)) = txns.ending.take_if(|(.., at)| *at <= now) {
            txns.asked = None;
            self.out.reply(call, Err(late));
        }
    }

    /// Takes a response if it is for the transactions. Otherwise returns it.
    pub(super) fn on_transaction(
        &mut self,
        now: Instant,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<Result<Response, NetError>> {
        let Some(txns) = &mut self.transactions else { return Some(result) };
        let of_offsets = txns.offsets.front_mut().map(|sending| &mut sending.coordinator);
        let finding = match of_offsets.filter(|coordinator| coordinator.finds(tag)) {
            None if txns.coordinator.finds(tag) => Some(&mut txns.coordinator),
            found => found,
        };
        if let Some(coordinator) = finding {
            coordinator.on_response(now, &mut self.net, tag, result);
            return None;
        }
        let Some((_, asked)) = txns.asked.take_if(|(asked, _)| *asked == tag) else { return Some(result) };
        let code = match &result {
            Ok(Response::InitProducerId(body)) => body.error_code,
            Ok(Response::EndTxn(body)) => body.error_code,
            Ok(Response::TxnOffsetCommit(body)) => {
                let partitions = body.topics.iter().flat_map(|topic| &topic.partitions);
                partitions.map(|partition| partition.error_code).find(|code| *code != 0).unwrap_or(0)
            }
            _ => ErrorCode::NetworkException.code(),
        };
        match ErrorCode::try_from_code(code) {
            None => self.transaction_answered(asked, result),
            Some(error) => self.transaction_refused(now, asked, error),
        }
        None
    }

    fn transaction_answered(&mut self, asked: Asked, result: Result<Response, NetError>) {
        let Some(txns) = &mut self.transactions else { return };
        match (asked, result) {
            (Asked::Init, Ok(Response::InitProducerId(body))) => {
                txns.phase = Phase::Ready;
                self.identity = Some((ProducerId(body.producer_id.0), ProducerEpoch(body.producer_epoch)));
            }
            (Asked::Offsets, _) => {
                if let Some(sending) = txns.offsets.pop_front() {
                    self.out.reply(sending.call, Ok(ProducerReply::OffsetsSent));
                }
            }
            (Asked::End, Ok(Response::EndTxn(EndTxnResponse { producer_id, producer_epoch, .. }))) => {
                // An older broker has no epoch for each transaction.
                if producer_epoch >= 0 {
                    self.identity = Some((ProducerId(producer_id.0), ProducerEpoch(producer_epoch)));
                    self.queues.values_mut().for_each(|queue| queue.next_sequence = 0);
                    self.reset = false;
                }
                self.transaction_ended();
            }
            _ => {}
        }
    }

    fn transaction_ended(&mut self) {
        let Some(txns) = &mut self.transactions else { return };
        (txns.phase, txns.has_content, txns.failed, txns.last_error) = (Phase::Ready, false, None, None);
        txns.is_sealed = false;
        if let Some((call, ..)) = txns.ending.take() {
            self.out.reply(call, Ok(ProducerReply::Ended));
        }
    }

    fn transaction_refused(&mut self, now: Instant, asked: Asked, error: ErrorCode) {
        let Some(txns) = &mut self.transactions else { return };
        txns.last_error = Some(error);
        let coordinator = match asked {
            Asked::Init | Asked::End => Some(&mut txns.coordinator),
            Asked::Offsets => txns.offsets.front_mut().map(|sending| &mut sending.coordinator),
        };
        let moved = matches!(
            error,
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable | ErrorCode::NetworkException
        );
        if let Some(coordinator) = coordinator.filter(|_| moved) {
            coordinator.lost(now);
        }
        // An abort must not wait for offsets that may never be accepted, such as those of an unknown topic.
        let needless = asked == Asked::Offsets && matches!(txns.ending, Some((_, false, _)));
        if !needless && (moved || error.is_retriable() || error == ErrorCode::ConcurrentTransactions) {
            txns.retry_at = Some(now + RETRY);
            return;
        }
        let failure = ClientError::protocol(error, None);
        match asked {
            // The coordinator has ended the transaction differently: it took too long, or another producer has the id.
            Asked::End => txns.fenced = Some(failure.clone()),
            Asked::Init | Asked::Offsets => txns.fail(&failure),
        }
        let call = match asked {
            Asked::Init => txns.beginning.take().map(|(call, _)| call),
            Asked::Offsets => txns.offsets.pop_front().map(|sending| sending.call),
            Asked::End => txns.ending.take().map(|(call, ..)| call),
        };
        if asked == Asked::Init {
            // Another attempt may do better, for example with another timeout.
            txns.failed = None;
        }
        if let Some(call) = call {
            self.out.reply(call, Err(failure));
        }
    }
}

fn not_transactional() -> ClientError {
    ClientError::new(FailureKind::Invalid, "The producer has no transactional id.")
}

fn topics_of(offsets: &GroupOffsets) -> Vec<TxnOffsetCommitRequestTopic> {
    let mut topics: SortedMap<&TopicName, Vec<TxnOffsetCommitRequestPartition>> = SortedMap::new();
    for (topic, partition, offset) in offsets {
        topics.entry(topic).or_default().push(
            TxnOffsetCommitRequestPartition::default()
                .with_partition_index(*partition)
                .with_committed_offset(*offset)
                .with_committed_metadata(Some(StrBytes::default())),
        );
    }
    let topic = |(name, partitions): (&TopicName, _)| {
        TxnOffsetCommitRequestTopic::default()
            .with_name(wire_topic(name.as_str()))
            .with_partitions(partitions)
    };
    topics.into_iter().map(topic).collect()
}
