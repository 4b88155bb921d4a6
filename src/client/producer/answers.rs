//! Handles responses and deadlines, and gives each call its result.

use tabmq_base::coded;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_protocol::messages::ProduceResponse;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::super::net::{Backoff, Pace, RETRY, Tag};
use super::super::{CallId, ClientError, FailureKind, NetError};
use super::{Batch, Place, Producer, ProducerReply, Queue, SendResult, Tried};

/// How a failed attempt ended that is to be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Attempt {
    NotSent,
    /// The batch may have been appended.
    Unknown,
    Failed(ErrorCode),
}

/// Where a leader appended a batch, as far as it said so.
#[derive(Debug, Clone, Copy, Default)]
struct Appended {
    base_offset: Option<i64>,
    log_append_time: Option<i64>,
    log_start_offset: Option<i64>,
}

impl Producer {
    pub(super) fn on_result(&mut self, now: Instant, tag: Tag, result: Result<Response, NetError>) {
        if self.init == Some(tag) {
            return self.on_identity(now, result);
        }
        let Some(result) = self.on_transaction(now, tag, result) else { return };
        let Some(places) = self.requests.remove(&tag) else { return };
        for place in &places {
            if let Some(queue) = self.queues.get_mut(place).filter(|queue| queue.in_flight == Some(tag)) {
                queue.in_flight = None;
            }
        }
        match result {
            Ok(Response::Produce(body)) => self.on_produced(now, places, &body),
            Err(error @ NetError::Unsupported(_)) => {
                for place in &places {
                    if let Some(batch) = self.pop_front(place) {
                        self.batch_failed(place, batch, self.net.failure(&error));
                    }
                }
            }
            Err(NetError::Unreachable) => {
                self.net.refresh(now);
                for place in &places {
                    self.retry(now, place, Attempt::NotSent);
                }
            }
            _ => {
                self.net.refresh(now);
                for place in &places {
                    self.retry(now, place, Attempt::Unknown);
                }
            }
        }
    }

    fn on_produced(&mut self, now: Instant, places: Vec<Place>, body: &ProduceResponse) {
        let mut answers = SortedMap::new();
        for topic in &body.responses {
            answers
                .extend(topic.partition_responses.iter().map(|one| ((topic.name.as_str(), one.index), one)));
        }
        for place in places {
            let answer = answers.get(&(place.0.as_str(), place.1));
            let unacked = |queue: &Queue| queue.batches.front().is_some_and(|front| front.acks == 0);
            if self.queues.get(&place).is_some_and(unacked) {
                if let Some(batch) = self.pop_front(&place) {
                    self.batch_done(&place, batch, Appended::default());
                }
                continue;
            }
            let Some(answer) = answer else {
                self.retry(now, &place, Attempt::Unknown);
                continue;
            };
            match ErrorCode::try_from_code(answer.error_code) {
                None => {
                    if let Some(batch) = self.pop_front(&place) {
                        let known = |value: i64| (value >= 0).then_some(value);
                        let appended = Appended {
                            base_offset: known(answer.base_offset),
                            log_append_time: known(answer.log_append_time_ms),
                            log_start_offset: known(answer.log_start_offset),
                        };
                        self.batch_done(&place, batch, appended);
                    }
                }
                Some(ErrorCode::DuplicateSequenceNumber) => {
                    if let Some(batch) = self.pop_front(&place) {
                        self.batch_done(&place, batch, Appended::default());
                    }
                }
                // Its transaction can only be aborted; then the numbers begin anew.
                Some(error) if self.transactions.is_some() && !error.is_retriable() => {
                    if let Some(batch) = self.pop_front(&place) {
                        let message = answer.error_message.as_ref().map(|message| message.as_str());
                        let failure = ClientError::protocol(error, message).to(ApiKey::Produce);
                        self.batch_failed(&place, batch, failure);
                    }
                }
                Some(
                    error @ (ErrorCode::OutOfOrderSequenceNumber
                    | ErrorCode::UnknownProducerId
                    | ErrorCode::InvalidProducerEpoch),
                ) => {
                    self.reset = true;
                    self.retry(now, &place, Attempt::Failed(error));
                    if let Some(front) = self.queues.get_mut(&place).and_then(|q| q.batches.front_mut()) {
                        front.refused = front.producer.is_some();
                    }
                }
                Some(error) if error.is_retriable() => {
                    if error == ErrorCode::UnknownTopicOrPartition {
                        self.net.is_missing(&place.0);
                    }
                    if error == ErrorCode::KafkaStorageError
                        && let Some(front) = self.queues.get_mut(&place).and_then(|q| q.batches.front_mut())
                    {
                        front.storage_fault = answer.error_message.as_ref().map(|it| it.as_str().to_owned());
                    }
                    self.net.refresh(now);
                    self.retry(now, &place, Attempt::Failed(error));
                }
                Some(error) => {
                    if self.split_refused(&place, error).is_some() {
                        continue;
                    }
                    if let Some(batch) = self.pop_front(&place) {
                        let message = answer.error_message.as_ref().map(|message| message.as_str());
                        let failure = ClientError::protocol(error, message).to(ApiKey::Produce);
                        self.batch_failed(&place, batch, failure);
                        // The broker has not used its sequence number.
                        self.reset |= self.options.idempotent;
                    }
                }
            }
        }
    }

    /// Sends the first batch again after a pause.
    fn retry(&mut self, now: Instant, place: &Place, attempt: Attempt) {
        let Some(queue) = self.queues.get_mut(place) else { return };
        let Some(front) = queue.batches.front_mut().filter(|front| front.attempts > 0) else { return };
        match attempt {
            Attempt::NotSent => {}
            Attempt::Unknown => front.unknown = true,
            Attempt::Failed(error) => {
                front.last_error = Some(error);
                // After these errors the batch may still be in a log. A leader that was replaced while the batch waited
                // for its replicas only says that it no longer leads; a leader whose storage failed may have replicated
                // the batch before.
                front.unknown |= [
                    ErrorCode::RequestTimedOut,
                    ErrorCode::NotEnoughReplicasAfterAppend,
                    ErrorCode::NotLeaderOrFollower,
                    ErrorCode::KafkaStorageError,
                ]
                .contains(&error)
                    && !(mutated(Mutation::DeposedMeansNotAppended)
                        && error == ErrorCode::NotLeaderOrFollower);
            }
        }
        queue.retry_at = Some(match attempt {
            // Connections have their own backoff.
            Attempt::NotSent => now + RETRY * front.attempts.min(2),
            _ => queue.backoff.retry_at(now, Pace::REQUEST, self.net.salt()),
        });
    }

    fn pop_front(&mut self, place: &Place) -> Option<Batch> {
        let queue = self.queues.get_mut(place)?;
        // The batch may have expired in the meantime; then another one is first now.
        queue.batches.pop_front_if(|front| front.attempts > 0)
    }

    fn batch_done(&mut self, place: &Place, batch: Batch, appended: Appended) {
        self.release(&batch);
        if let Some(queue) = self.queues.get_mut(place) {
            queue.backoff = Backoff::default();
        }
        for (id, first) in &batch.parts {
            if let Some(call) = self.sends.get_mut(id) {
                call.open_parts -= 1;
                let result = SendResult {
                    topic: place.0.clone(),
                    partition: place.1,
                    base_offset: appended.base_offset.map(|base| base + first),
                    log_append_time: appended.log_append_time,
                    log_start_offset: appended.log_start_offset,
                };
                // A call with several batches in a partition gets the offset of its first record there.
                call.results.entry(place.clone()).or_insert(result);
            }
            self.finish_if_done(*id);
        }
    }

    pub(super) fn batch_failed(&mut self, place: &Place, batch: Batch, mut error: ClientError) {
        self.release(&batch);
        // In a transaction, the denial of one topic fails the batches of the others, too.
        if error.topic.is_none() {
            error = error.at(place.0.as_str(), Some(place.1));
        }
        if let Some(transactions) = &mut self.transactions {
            if error.code() == Some(ErrorCode::TransactionalIdAuthorizationFailed) {
                error = transactions.name_in(error);
            }
            transactions.fail(&error);
            if batch.unknown {
                transactions.may_still_get(place);
            }
        }
        for (id, _) in &batch.parts {
            if let Some(call) = self.sends.get_mut(id) {
                call.open_parts -= 1;
                call.error.get_or_insert_with(|| error.clone());
            }
            self.finish_if_done(*id);
        }
    }

    /// Fails the batches of these partitions that are not in flight.
    pub(super) fn fail_unsent(&mut self, places: Vec<Place>, error: &ClientError) {
        for place in places {
            let Some(queue) = self.queues.get_mut(&place) else { continue };
            let in_flight = usize::from(queue.in_flight.is_some());
            for batch in queue.batches.split_off(in_flight.min(queue.batches.len())) {
                self.batch_failed(&place, batch, error.clone());
            }
        }
    }

    /// Fails the batches of topics that the metadata refuses. They would wait for a leader until their deadline.
    pub(super) fn fail_refused_topics(&mut self) {
        let refusal = |place: &Place| Some((place.clone(), self.net.topic_refusal(&place.0)?));
        for (place, error) in Vec::from_iter(self.queues.keys().filter_map(refusal)) {
            let front = self.queues.get(&place).and_then(|queue| queue.batches.front());
            self.reset |= front.is_some_and(|front| front.producer.is_some());
            self.fail_unsent(vec![place], &error);
        }
    }

    /// Frees the batch's part of the buffer.
    fn release(&mut self, batch: &Batch) {
        if self.tried.lacked_room {
            self.tried = Tried::default();
        }
        let empty = BatchBuilder::new(BatchOptions::default()).size_in_bytes();
        self.buffered = self.buffered.saturating_sub(batch.builder.size_in_bytes() - empty);
    }

    pub(super) fn finish_if_done(&mut self, id: CallId) {
        let done = self.sends.get(&id).is_some_and(|call| call.open_parts == 0 && call.unplaced.is_empty());
        if done && let Some(call) = self.sends.remove(&id) {
            if let (Some(transactions), Some(error)) = (&mut self.transactions, &call.error) {
                transactions.fail(error);
            }
            let results = call.results.into_values().collect();
            self.out.reply(id, call.error.map_or(Ok(ProducerReply::Sent(results)), Err));
        }
    }

    fn not_sent(&self) -> ClientError {
        match self.net.is_connected() {
            true => ClientError::of(FailureKind::Timeout, coded!("notSent", "Not sent in time."))
                .after(self.net.last_error()),
            false => ClientError::of(
                FailureKind::Connection,
                coded!("unreached", "No broker could be reached in time."),
            ),
        }
    }

    /// Fails the calls whose deadline has passed, and sets empty queues aside.
    pub(super) fn expire(&mut self, now: Instant) {
        let mut places = Vec::new();
        self.queues.retain(|place, queue| {
            let is_idle = queue.batches.is_empty() && queue.in_flight.is_none();
            if is_idle {
                self.idle.insert(place.clone(), std::mem::take(queue));
            } else if queue.batches.iter().any(|batch| batch.deadline <= now) {
                places.push(place.clone());
            }
            !is_idle
        });
        for place in places {
            while let Some(queue) = self.queues.get_mut(&place) {
                let Some(at) = queue.batches.iter().position(|batch| batch.deadline <= now) else { break };
                let in_flight = at == 0 && queue.in_flight.is_some();
                let Some(mut batch) = queue.batches.remove(at) else { break };
                // The sequence now lacks this batch, or the batch is in the log and the producer does not know it.
                self.reset |= batch.producer.is_some();
                batch.unknown |= in_flight;
                let error = match batch.last_error.or(self.net.partition_error(&place.0, place.1)) {
                    Some(error) => {
                        let is_storage = error == ErrorCode::KafkaStorageError;
                        ClientError::protocol(error, batch.storage_fault.as_deref().filter(|_| is_storage))
                    }
                    None if batch.unknown => ClientError::of(
                        FailureKind::Timeout,
                        coded!("unacked", "Not acked in time; it may be in the log."),
                    ),
                    None => self.not_sent(),
                };
                self.batch_failed(&place, batch, error);
            }
        }
        while let Some((deadline, id)) = self.deadlines.first().copied().filter(|(at, _)| *at <= now) {
            self.deadlines.remove(&(deadline, id));
            let not_sent = self.not_sent();
            let Some(call) = self.sends.get_mut(&id) else { continue };
            if let Some((topic, _)) = call.unplaced.pop_front() {
                call.unplaced.clear();
                let known = self.net.topic(&topic).and_then(|meta| meta.error);
                let error = match known {
                    Some(error) => ClientError::protocol(error, None),
                    None => not_sent,
                };
                call.error.get_or_insert(error.at(topic.as_str(), None));
            }
            self.finish_if_done(id);
        }
        while self.waiting.pop_front_if(|id| !self.sends.contains_key(id)).is_some() {
            self.tried.count = self.tried.count.saturating_sub(1);
        }
    }
}
