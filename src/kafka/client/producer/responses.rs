//! Handles the responses to Produce requests: completes, retries or fails each batch, and gives a
//! call its result when all its records have one.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::TopicPartition;
use tabmq_protocol::messages::ProduceResponse;
use tabmq_protocol::messages::produce_response::PartitionProduceResponse;
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::super::net::{Backoff, BackoffPolicy, RETRY, Tag};
use super::super::{CallId, ClientError, NetError};
use super::batch::{Batch, Origin};
use super::splitting::is_about_content;
use super::{
    BlockedCalls, PartitionQueue, Producer, ProducerReply, RecordOutcome, SendCall, SendResult,
};

/// How an attempt has failed, if it is to be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum FailedAttempt {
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
    /// Handles the result of any of the producer's requests: a response, or a network error.
    pub(super) fn on_result(&mut self, now: Instant, tag: Tag, result: Result<Response, NetError>) {
        if self.init == Some(tag) {
            return self.on_identity(now, result);
        }
        let Some(result) = self.on_transaction(now, tag, result) else {
            return;
        };

        let Some(partitions) = self.requests.remove(&tag) else {
            return;
        };
        for tp in &partitions {
            if let Some(queue) = self
                .queues
                .get_mut(tp)
                .filter(|queue| queue.in_flight == Some(tag))
            {
                queue.in_flight = None;
            }
        }

        match result {
            Ok(Response::Produce(body)) => self.on_produced(now, partitions, &body),
            Err(error @ NetError::Unsupported(_)) => {
                for tp in &partitions {
                    if let Some(batch) = self.pop_front(tp) {
                        self.batch_failed(tp, batch, self.net.failure(&error));
                    }
                }
            }
            Err(NetError::Unreachable) => {
                self.net.refresh(now);
                for tp in &partitions {
                    self.retry(now, tp, FailedAttempt::NotSent);
                }
            }
            _ => {
                self.net.refresh(now);
                for tp in &partitions {
                    self.retry(now, tp, FailedAttempt::Unknown);
                }
            }
        }
    }

    /// Decides from a Produce response what happens to the batch of each partition in the request.
    fn on_produced(
        &mut self,
        now: Instant,
        partitions: Vec<TopicPartition>,
        body: &ProduceResponse,
    ) {
        let mut responses = SortedMap::new();
        for topic in &body.responses {
            responses.extend(
                topic
                    .partition_responses
                    .iter()
                    .map(|response| ((topic.name.as_str(), response.index), response)),
            );
        }

        for tp in partitions {
            let response = responses.get(&(tp.topic.as_str(), tp.partition.0));
            let expects_no_response =
                |queue: &PartitionQueue| queue.batches.front().is_some_and(|front| front.acks == 0);
            if self.queues.get(&tp).is_some_and(expects_no_response) {
                if let Some(batch) = self.pop_front(&tp) {
                    self.batch_done(&tp, batch, Appended::default());
                }
                continue;
            }

            let Some(response) = response else {
                self.retry(now, &tp, FailedAttempt::Unknown);
                continue;
            };
            match ErrorCode::try_from_code(response.error_code) {
                None => {
                    if let Some(batch) = self.pop_front(&tp) {
                        let known = |value: i64| (value >= 0).then_some(value);
                        let appended = Appended {
                            base_offset: known(response.base_offset),
                            log_append_time: known(response.log_append_time_ms),
                            log_start_offset: known(response.log_start_offset),
                        };
                        self.batch_done(&tp, batch, appended);
                    }
                }
                Some(ErrorCode::DuplicateSequenceNumber) => {
                    if let Some(batch) = self.pop_front(&tp) {
                        self.batch_done(&tp, batch, Appended::default());
                    }
                }
                Some(error)
                    if is_about_content(error)
                        && self
                            .split_refused(&tp, response.error_message.as_deref())
                            .is_some() => {}
                // The transaction can only be aborted, and that restarts the sequence numbers.
                Some(error) if self.transactions.is_some() && !error.is_retriable() => {
                    self.fail_first_batch(&tp, error, response);
                }
                Some(
                    error @ (ErrorCode::OutOfOrderSequenceNumber
                    | ErrorCode::UnknownProducerId
                    | ErrorCode::InvalidProducerEpoch),
                ) => {
                    self.needs_new_id = true;
                    self.retry(now, &tp, FailedAttempt::Failed(error));
                    if let Some(front) = self
                        .queues
                        .get_mut(&tp)
                        .and_then(|queue| queue.batches.front_mut())
                    {
                        front.refused = front.producer.is_some();
                    }
                }
                Some(error) if error.is_retriable() => {
                    if error == ErrorCode::UnknownTopicOrPartition {
                        self.net.is_missing(&tp.topic);
                    }
                    if error == ErrorCode::KafkaStorageError
                        && let Some(front) = self
                            .queues
                            .get_mut(&tp)
                            .and_then(|queue| queue.batches.front_mut())
                    {
                        front.storage_fault = response
                            .error_message
                            .as_ref()
                            .map(|message| message.as_str().to_owned());
                    }
                    self.net.refresh(now);
                    self.retry(now, &tp, FailedAttempt::Failed(error));
                }
                Some(error) => {
                    self.fail_first_batch(&tp, error, response);
                    // Only a refusal of the content proves that the broker has not used the
                    // sequence number.
                    self.needs_new_id |= self.options.idempotent && !is_about_content(error);
                }
            }
        }
    }

    /// Fails the first batch with the broker's error.
    fn fail_first_batch(
        &mut self,
        tp: &TopicPartition,
        error: ErrorCode,
        response: &PartitionProduceResponse,
    ) {
        let Some(mut batch) = self.pop_front(tp) else {
            return;
        };
        batch.unknown |= error == ErrorCode::UnknownServerError;
        let message = response
            .error_message
            .as_ref()
            .map(|message| message.as_str());
        self.batch_failed(
            tp,
            batch,
            ClientError::protocol(error, message).to(ApiKey::Produce),
        );
    }

    /// Sends the first batch again after a pause.
    fn retry(&mut self, now: Instant, tp: &TopicPartition, attempt: FailedAttempt) {
        let Some(queue) = self.queues.get_mut(tp) else {
            return;
        };
        let Some(front) = queue.batches.front_mut().filter(|front| front.attempts > 0) else {
            return;
        };

        match attempt {
            FailedAttempt::NotSent => {}
            FailedAttempt::Unknown => front.unknown = true,
            FailedAttempt::Failed(error) => {
                front.last_error = Some(error);
                // After these errors the batch may still be in a log. A leader that was replaced
                // while the batch waited for its replicas only says that it no longer leads; a
                // leader whose storage failed may have replicated the batch before.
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
            FailedAttempt::NotSent => now + RETRY * front.attempts.min(2),
            _ => queue
                .backoff
                .retry_at(now, BackoffPolicy::REQUEST, self.net.salt()),
        });
    }

    fn pop_front(&mut self, tp: &TopicPartition) -> Option<Batch> {
        let queue = self.queues.get_mut(tp)?;
        // The batch may have expired in the meantime; then another one is first now.
        queue.batches.pop_front_if(|front| front.attempts > 0)
    }

    /// Reports an acknowledged batch to the calls that have records in it.
    fn batch_done(&mut self, tp: &TopicPartition, batch: Batch, appended: Appended) {
        self.release(&batch);
        if let Some(queue) = self.queues.get_mut(tp) {
            queue.backoff = Backoff::default();
            if batch.split_from_unknown && batch.producer.is_some() {
                queue
                    .batches
                    .iter_mut()
                    .for_each(|piece| piece.split_from_unknown = false);
            }
        }

        let outcome = if batch.acks == 0 {
            RecordOutcome::Unknown
        } else {
            RecordOutcome::Stored
        };
        for part in batch.awaited_parts() {
            if let Some(call) = self.sends.get_mut(&part.call) {
                call.settle(&batch.origins[part.records.clone()], outcome);
                let result = SendResult {
                    topic: tp.topic.clone(),
                    partition: tp.partition.0,
                    base_offset: appended
                        .base_offset
                        .map(|base| base + part.records.start as i64),
                    log_append_time: appended.log_append_time,
                    log_start_offset: appended.log_start_offset,
                };
                // A call with several batches in a partition gets the offset of its first record
                // there.
                call.results.entry(tp.clone()).or_insert(result);
            }
            self.finish_if_done(part.call);
        }
    }

    /// Fails a batch that was taken out of its queue.
    pub(super) fn batch_failed(&mut self, tp: &TopicPartition, batch: Batch, error: ClientError) {
        self.reuse_sequence(tp, &batch);
        // Not even the pieces that follow may get the number of this one.
        self.needs_new_id |= batch.unknown && batch.producer.is_some();
        self.fail_calls(tp, &batch, error);
    }

    /// Like `batch_failed`, but leaves the sequence numbers alone.
    pub(super) fn fail_calls(
        &mut self,
        tp: &TopicPartition,
        batch: &Batch,
        mut error: ClientError,
    ) {
        self.release(batch);
        // In a transaction, the denial of one topic fails the batches of the others, too.
        if error.topic.is_none() {
            error = error.at(tp.topic.as_str(), Some(tp.partition.0));
        }
        if let Some(transactions) = &mut self.transactions {
            if error.code() == Some(ErrorCode::TransactionalIdAuthorizationFailed) {
                error = transactions.name_in(error);
            }
            transactions.fail(&error);
            if batch.may_be_stored() {
                transactions.may_still_get(tp);
            }
        }

        let outcome = if batch.may_be_stored() {
            RecordOutcome::Unknown
        } else {
            RecordOutcome::Failed
        };
        for part in batch.awaited_parts() {
            self.records_failed(
                part.call,
                &batch.origins[part.records.clone()],
                outcome,
                &error,
            );
        }
    }

    pub(super) fn records_failed(
        &mut self,
        id: CallId,
        records: &[Origin],
        outcome: RecordOutcome,
        error: &ClientError,
    ) {
        if let Some(call) = self.sends.get_mut(&id) {
            call.settle(records, outcome);
            call.error.get_or_insert_with(|| error.clone());
        }
        self.finish_if_done(id);
    }

    /// Fails the batches of these partitions that are not in flight.
    pub(super) fn fail_unsent(&mut self, partitions: Vec<TopicPartition>, error: &ClientError) {
        for tp in partitions {
            let Some(queue) = self.queues.get_mut(&tp) else {
                continue;
            };
            for batch in queue.batches.split_off(queue.batches_in_flight()) {
                self.batch_failed(&tp, batch, error.clone());
            }
        }
    }

    /// Fails the batches of topics that the metadata refuses. They would wait for a leader until
    /// their deadline.
    pub(super) fn fail_refused_topics(&mut self) {
        let refusal = |tp: &TopicPartition| Some((tp.clone(), self.net.topic_refusal(&tp.topic)?));
        for (tp, error) in Vec::from_iter(self.queues.keys().filter_map(refusal)) {
            self.fail_unsent(vec![tp], &error);
        }
    }

    /// Frees the batch's part of the buffer.
    pub(super) fn release(&mut self, batch: &Batch) {
        if self.blocked_calls.lacked_room {
            self.blocked_calls = BlockedCalls::default();
        }
        self.buffered -= batch.bytes;
    }

    /// Gives a call its result, if none of its records is still waiting.
    pub(super) fn finish_if_done(&mut self, id: CallId) {
        let done = self
            .sends
            .get(&id)
            .is_some_and(|call| call.open_records == 0 && call.unplaced.is_empty());
        if done && let Some(call) = self.sends.remove(&id) {
            if let (Some(transactions), Some(error)) = (&mut self.transactions, &call.error) {
                transactions.fail(error);
            }
            if call.is_tracked && call.error.is_some() {
                self.outcomes.push((id, call.outcomes));
            }

            let results = call.results.into_values().collect();
            self.out
                .reply(id, call.error.map_or(Ok(ProducerReply::Sent(results)), Err));
        }
    }
}

impl SendCall {
    /// Notes what has become of records that were in a batch.
    fn settle(&mut self, records: &[Origin], outcome: RecordOutcome) {
        self.open_records -= records.len();
        for origin in records {
            self.outcomes[origin.index] = outcome;
        }
    }
}
