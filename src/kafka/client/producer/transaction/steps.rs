//! The requests of a transaction, one at a time, and what their responses mean.

use tabmq_base::coded;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{ProducerEpoch, ProducerId, TopicName, TopicPartition};
use tabmq_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use tabmq_protocol::messages::{self, AddOffsetsToTxnRequest, TxnOffsetCommitRequest};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use super::super::super::coordinator::Turn;
use super::super::super::net::{Backoff, BackoffPolicy, Lane, RETRY, Tag, TransactionProtocol};
use super::super::super::transactional::{Writer, failure_of, version_max};
use super::super::super::{CallId, ClientError, FailureKind, NetError, wire_topic};
use super::super::{Producer, ProducerReply};
use super::{
    BeginCall, Classic, EndCall, GroupOffsets, Participant, Phase, Transactions, TxnRequest,
    aborted,
};

impl Producer {
    /// Does the next step of a transaction.
    pub(in super::super) fn turn_transaction(&mut self, now: Instant) {
        self.expire_transaction(now);
        self.fail_in_vain();
        let Some(txns) = self
            .transactions
            .as_mut()
            .filter(|txns| txns.fenced.is_none())
        else {
            return;
        };
        if txns.in_flight.is_some() || txns.retry_at.is_some_and(|at| at > now) {
            return;
        }
        txns.retry_at = None;
        let Some(step) = self.next_step() else {
            return;
        };
        let Some(txns) = &mut self.transactions else {
            return;
        };
        let (producer_id, epoch) = self
            .identity
            .map_or((-1, -1), |(id, epoch)| (id.0, epoch.0));
        let body = txns.request(
            &step,
            Writer {
                transactional_id: Some(txns.id()),
                producer_id,
                epoch,
            },
        );
        let version_max = version_max(txns.protocol(), body.key());
        let (lane, coordinator) = match txns.offsets.front_mut() {
            Some(sending) if step == TxnRequest::Offsets => (Lane::Group, &mut sending.coordinator),
            _ => (Lane::Meta, &mut txns.coordinator),
        };
        coordinator.find(now, &mut self.net);
        let mut turn = Turn {
            now,
            net: &mut self.net,
            coordinator,
        };
        if let Some(tag) = turn.ask(lane, body, version_max, self.options.client.request_timeout) {
            txns.has_content |= matches!(step, TxnRequest::Add(_));
            txns.is_sealed |= step == TxnRequest::End;
            txns.in_flight = Some((tag, step));
        }
    }

    /// The request that is due. Steps that need none are done at once.
    fn next_step(&mut self) -> Option<TxnRequest> {
        let partitions = self.partitions_to_add();
        let led = partitions
            .into_iter()
            .filter(|tp| self.net.leader(&tp.topic, tp.partition.0).is_some());
        let partitions: Vec<Participant> = led.map(Participant::Partition).collect();
        let txns = self.transactions.as_mut()?;
        if let Some(classic) = &mut txns.classic {
            classic.is_adding = !partitions.is_empty();
        }
        let late = txns.classic.as_ref().and_then(Classic::next_to_hold);
        match txns.phase {
            Phase::New => txns.beginning.map(|_| TxnRequest::Init),
            Phase::Renewing => Some(late.map_or(TxnRequest::Init, TxnRequest::Hold)),
            Phase::Ready => {
                let BeginCall { call, .. } = txns.beginning.take()?;
                txns.phase = Phase::Open;
                self.out.reply(call, Ok(ProducerReply::Begun));
                None
            }
            Phase::Open if !partitions.is_empty() => Some(TxnRequest::Add(partitions)),
            Phase::Open if !txns.offsets.is_empty() => {
                let group = txns.group()?;
                let lacks = txns
                    .classic
                    .as_ref()
                    .is_some_and(|classic| classic.lacks(&group));
                Some(if lacks {
                    TxnRequest::Add(vec![group])
                } else {
                    TxnRequest::Offsets
                })
            }
            Phase::Open => {
                let EndCall { call, commit, .. } = txns
                    .ending
                    .filter(|_| self.sends.is_empty() && self.requests.is_empty())?;
                if commit && let Some(error) = txns.failed.clone() {
                    txns.ending = None;
                    self.out.reply(call, Err(error));
                    return None;
                }
                if !txns.has_content {
                    self.transaction_ended();
                    return None;
                }
                // After an EndTxn without an answer, only another one tells how the transaction has
                // ended.
                let late = late.filter(|_| !commit && !txns.is_sealed);
                if late.is_some() {
                    txns.failed.get_or_insert_with(aborted);
                }
                Some(late.map_or(TxnRequest::End, TxnRequest::Hold))
            }
        }
    }

    /// The partitions whose batches wait until they are added to the transaction.
    fn partitions_to_add(&self) -> Vec<TopicPartition> {
        let Some(txns) = &self.transactions else {
            return Vec::new();
        };
        let waiting = self
            .queues
            .iter()
            .filter(|(tp, queue)| !queue.batches.is_empty() && txns.lacks(tp));
        waiting.map(|(tp, _)| tp.clone()).collect()
    }

    /// Fails what waits in vain, because the transaction has failed or the producer is fenced.
    fn fail_in_vain(&mut self) {
        let Some(txns) = &mut self.transactions else {
            return;
        };
        let Some(error) = txns.fenced.clone().or_else(|| txns.failed.clone()) else {
            return;
        };
        if txns.fenced.is_some() {
            let begun = txns.beginning.take().map(|begin| begin.call);
            let offsets = txns.offsets.drain(..).map(|sending| sending.call);
            let calls: Vec<CallId> = begun.into_iter().chain(offsets).collect();
            calls
                .into_iter()
                .for_each(|call| self.out.reply(call, Err(error.clone())));
            self.answer_end(Some(error.clone()));
        }
        // After a gap in the sequence numbers, no batch can be sent before the next epoch.
        let in_vain = if self.needs_new_id {
            self.queues.keys().cloned().collect()
        } else {
            self.partitions_to_add()
        };
        self.fail_unsent(in_vain, &error);
    }

    /// Answers `End`. An error does not count if the transaction has ended as the call wanted.
    fn answer_end(&mut self, error: Option<ClientError>) {
        let Some(txns) = &mut self.transactions else {
            return;
        };
        if let Some(EndCall { call, .. }) = txns.ending.take() {
            let error = error.filter(|_| txns.phase == Phase::Open);
            self.out
                .reply(call, error.map_or(Ok(ProducerReply::Ended), Err));
        }
    }

    /// Fails the calls whose deadline has passed.
    fn expire_transaction(&mut self, now: Instant) {
        let Some(txns) = &mut self.transactions else {
            return;
        };
        let last_error = txns.last_error;
        let net = &self.net;
        let late = || match last_error {
            Some(error) => ClientError::protocol(error, None),
            None => ClientError::of(
                FailureKind::Timeout,
                coded!(
                    "txnLate",
                    "The transaction coordinator did not answer in time."
                ),
            )
            .after(net.last_error()),
        };
        if let Some(BeginCall { call, .. }) = txns.beginning.take_if(|begin| begin.deadline <= now)
        {
            self.out.reply(call, Err(late()));
        }
        while let Some(call) = txns
            .offsets
            .front()
            .filter(|first| first.deadline <= now)
            .map(|first| first.call)
        {
            txns.forget(|step| *step == TxnRequest::Offsets);
            txns.offsets.pop_front();
            txns.failed.get_or_insert_with(late);
            self.out.reply(call, Err(late()));
        }
        // An open transaction stays open: `End` may be called again.
        if txns.ending.is_some_and(|end| end.deadline <= now) {
            let is_open = txns.phase == Phase::Open;
            txns.forget(|step| is_open && matches!(step, TxnRequest::End | TxnRequest::Hold(_)));
            self.answer_end(Some(late()));
        }
    }

    /// Takes a response if it is for the transactions. Otherwise returns it.
    pub(in super::super) fn on_transaction(
        &mut self,
        now: Instant,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<Result<Response, NetError>> {
        let Some(txns) = &mut self.transactions else {
            return Some(result);
        };
        let of_offsets = txns
            .offsets
            .front_mut()
            .map(|sending| &mut sending.coordinator);
        let of_offsets = of_offsets.filter(|coordinator| coordinator.finds(tag));
        let is_of_group = of_offsets.is_some();
        let finding = match of_offsets {
            None if txns.coordinator.finds(tag) => Some(&mut txns.coordinator),
            found => found,
        };
        if let Some(coordinator) = finding {
            let failure = coordinator.on_response(now, &mut self.net, tag, result)?;
            // The step that waits for this coordinator fails as if it had got the error itself.
            let step = txns.in_flight.is_none().then(|| self.next_step())??;
            if (step == TxnRequest::Offsets) == is_of_group {
                self.transaction_refused(now, step, failure);
            }
            return None;
        }
        let Some((_, step)) = txns.in_flight.take_if(|(sent, _)| *sent == tag) else {
            return Some(result);
        };
        if result
            .as_ref()
            .is_err_and(|error| *error != NetError::Unreachable)
        {
            txns.may_still_arrive(&step);
        }
        // No request to add something has succeeded, so the coordinator may have nothing to abort.
        let is_empty =
            step == TxnRequest::End && txns.classic.as_ref().is_some_and(Classic::is_empty);
        let failure = failure_of(&self.net, tag.api, &result);
        match failure
            .filter(|error| !(is_empty && error.code() == Some(ErrorCode::InvalidTxnState)))
        {
            None => self.transaction_answered(step, result),
            Some(failure) => {
                let failure = match (failure.code(), txns.offsets.front()) {
                    (Some(ErrorCode::GroupAuthorizationFailed), Some(sending)) => {
                        sending.coordinator.name_in(failure)
                    }
                    _ => txns.name_in(failure),
                };
                self.transaction_refused(now, step, failure);
            }
        }
        None
    }

    fn transaction_answered(&mut self, step: TxnRequest, result: Result<Response, NetError>) {
        let Some(txns) = &mut self.transactions else {
            return;
        };
        txns.backoff = Backoff::default();
        match (step, result, &mut txns.classic) {
            (TxnRequest::Init, Ok(Response::InitProducerId(body)), classic) => {
                let is_classic = self.net.transaction_protocol() == TransactionProtocol::Classic;
                *classic = is_classic.then(Classic::default);
                txns.phase = Phase::Ready;
                self.begin_epoch(body.producer_id.0, body.producer_epoch);
                self.answer_end(None);
            }
            (TxnRequest::Add(participants), _, Some(classic)) => classic.add(participants),
            (TxnRequest::Hold(participant), _, Some(classic)) => {
                classic.held(&participant, txns.phase == Phase::Open);
                self.transaction_ended();
            }
            (TxnRequest::Offsets, ..) => {
                if let Some(sending) = txns.offsets.pop_front() {
                    self.out.reply(sending.call, Ok(ProducerReply::OffsetsSent));
                }
            }
            (TxnRequest::End, Ok(Response::EndTxn(body)), classic) => {
                if classic.is_none() && body.producer_epoch >= 0 {
                    self.begin_epoch(body.producer_id.0, body.producer_epoch);
                }
                self.transaction_ended();
            }
            _ => {}
        }
    }

    fn begin_epoch(&mut self, id: i64, epoch: i16) {
        self.identity = Some((ProducerId(id), ProducerEpoch(epoch)));
        self.queues
            .values_mut()
            .for_each(|queue| queue.next_sequence = 0);
        self.idle.clear();
        self.needs_new_id = false;
    }

    /// The outcome is decided. A new epoch is asked for at once: later, the request could abort the
    /// transaction of a newer producer with this id.
    fn transaction_ended(&mut self) {
        let Some(txns) = self
            .transactions
            .as_mut()
            .filter(|txns| txns.phase == Phase::Open)
        else {
            return;
        };
        let is_spoiled = txns
            .classic
            .as_mut()
            .is_some_and(|classic| classic.end() || txns.failed.is_some());
        let renews =
            txns.has_content && (is_spoiled || txns.protocol() != self.net.transaction_protocol());
        (
            txns.has_content,
            txns.is_sealed,
            txns.failed,
            txns.last_error,
        ) = (false, false, None, None);
        txns.phase = if renews {
            Phase::Renewing
        } else {
            Phase::Ready
        };
        if !renews {
            self.answer_end(None);
        }
    }

    fn transaction_refused(&mut self, now: Instant, step: TxnRequest, failure: ClientError) {
        let Some(txns) = &mut self.transactions else {
            return;
        };
        let error = failure.code().unwrap_or(ErrorCode::UnsupportedVersion);
        txns.last_error = Some(error).filter(|error| error.is_retriable());
        let coordinator = match step {
            TxnRequest::Offsets => txns
                .offsets
                .front_mut()
                .map(|sending| &mut sending.coordinator),
            _ => Some(&mut txns.coordinator),
        };
        let moved = matches!(
            error,
            ErrorCode::NotCoordinator
                | ErrorCode::CoordinatorNotAvailable
                | ErrorCode::NetworkException
        );
        if let Some(coordinator) = coordinator.filter(|_| moved) {
            coordinator.lost(now);
        }
        let is_unknown = error == ErrorCode::UnknownTopicOrPartition;
        if is_unknown {
            self.net.refresh(now);
        }
        let of_offsets = step == TxnRequest::Offsets
            || txns
                .group()
                .is_some_and(|one| step == TxnRequest::Add(vec![one]));
        // An abort must not wait for offsets that may never be accepted, or for a topic that is
        // gone.
        let needless = (of_offsets && txns.ending.is_some_and(|end| !end.commit))
            || (is_unknown && matches!(step, TxnRequest::Hold(_)));
        if !needless && error.is_retriable() {
            // The search for a coordinator has its own backoff.
            let at = if moved {
                now + RETRY
            } else {
                txns.backoff
                    .retry_at(now, BackoffPolicy::REQUEST, self.net.salt())
            };
            txns.retry_at = Some(at);
            return;
        }
        match step {
            TxnRequest::End if error == ErrorCode::TransactionAbortable => {
                txns.fail(&failure);
                self.answer_end(Some(failure));
            }
            // The coordinator has ended the transaction differently: it took too long, or another
            // producer has the id.
            TxnRequest::End => txns.fenced = Some(failure),
            TxnRequest::Init if txns.phase == Phase::Renewing => txns.fenced = Some(failure),
            TxnRequest::Init | TxnRequest::Hold(_) => {
                // Unless the producer is fenced, another attempt may do better, for example with
                // another timeout.
                let failed = txns.failed.clone();
                txns.fail(&failure);
                txns.failed = failed;
                if let (TxnRequest::Hold(participant), Some(classic)) = (&step, &mut txns.classic) {
                    classic.give_up(participant);
                } else if let Some(BeginCall { call, .. }) = txns.beginning.take() {
                    self.out.reply(call, Err(failure));
                }
            }
            TxnRequest::Add(_) | TxnRequest::Offsets => {
                txns.fail(&failure);
                if let Some(sending) = txns.offsets.pop_front_if(|_| of_offsets) {
                    self.out.reply(sending.call, Err(failure));
                }
            }
        }
    }
}

impl Transactions {
    /// The group of the next offsets.
    fn group(&self) -> Option<Participant> {
        Some(Participant::Group(
            self.offsets.front()?.coordinator.group_id(),
        ))
    }

    /// Stops waiting for the response to such a request.
    fn forget(&mut self, is_such: impl FnOnce(&TxnRequest) -> bool) {
        if let Some((_, step)) = self.in_flight.take_if(|(_, step)| is_such(step)) {
            self.may_still_arrive(&step);
        }
    }

    /// A request has no response, but a broker may still serve it.
    fn may_still_arrive(&mut self, step: &TxnRequest) {
        let group = self.group().filter(|_| *step == TxnRequest::Offsets);
        if let Some(classic) = &mut self.classic {
            classic.has_stray_request = true;
            group
                .into_iter()
                .for_each(|group| classic.may_still_get(group));
        }
    }

    fn request(&self, step: &TxnRequest, writer: Writer) -> Request {
        let participants = match step {
            TxnRequest::Add(participants) => participants.as_slice(),
            TxnRequest::Hold(participant) => std::slice::from_ref(participant),
            TxnRequest::Init => {
                let is_held = self.classic.as_ref().is_some_and(Classic::is_held);
                let epoch = writer.epoch.saturating_add(is_held.into());
                let timeout_ms =
                    i32::try_from(self.options.timeout.as_millis()).unwrap_or(i32::MAX);
                return Writer { epoch, ..writer }.init(timeout_ms);
            }
            TxnRequest::End => return writer.end(self.ending.is_some_and(|end| end.commit)),
            TxnRequest::Offsets => {
                let mut body = TxnOffsetCommitRequest::default()
                    .with_transactional_id(self.id())
                    .with_producer_id(messages::ProducerId(writer.producer_id))
                    .with_producer_epoch(writer.epoch);
                if let Some(sending) = self.offsets.front() {
                    let (member_id, generation) =
                        sending.member.clone().unwrap_or((String::new(), -1));
                    body = body
                        .with_group_id(sending.coordinator.group_id())
                        .with_member_id(StrBytes::from_string(member_id))
                        .with_generation_id_or_member_epoch(generation)
                        .with_topics(topics_of(&sending.offsets));
                }
                return body.into();
            }
        };
        match participants {
            [Participant::Group(group)] => AddOffsetsToTxnRequest::default()
                .with_transactional_id(self.id())
                .with_producer_id(messages::ProducerId(writer.producer_id))
                .with_producer_epoch(writer.epoch)
                .with_group_id(group.clone())
                .into(),
            _ => {
                let partitions = participants.iter().filter_map(Participant::partition);
                writer.add_partitions(partitions.map(|tp| (&tp.topic, tp.partition.0)))
            }
        }
    }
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
