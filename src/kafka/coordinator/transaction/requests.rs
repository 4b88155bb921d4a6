//! InitProducerId 0-5 with a transactional id, AddPartitionsToTxn 0-5, AddOffsetsToTxn 0-4, EndTxn
//! 0-5.
//!
//! - InitProducerId aborts a transaction that the last producer has left open, and fences that
//!   producer. The client gets CONCURRENT_TRANSACTIONS and repeats the request. 3: the producer
//!   sends its current id and epoch (KIP-360).
//! - AddPartitionsToTxn 4 and later come from partitions' leaders, for several transactions at
//!   once: they verify that a partition belongs to the transaction, or add it (KIP-890).
//! - EndTxn 5: the response has the producer id and epoch of the next transaction (KIP-890).
//! - Below version 2 (4 for InitProducerId), PRODUCER_FENCED is INVALID_PRODUCER_EPOCH (KIP-588).

use tabmq_base::config::OFFSETS_TOPIC;
use tabmq_base::types::{PartitionIndex, ProducerEpoch, ProducerId, TopicName, TopicPartition};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use tabmq_protocol::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use tabmq_protocol::messages::{
    self, AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest,
    AddPartitionsToTxnResponse, EndTxnRequest, EndTxnResponse, InitProducerIdRequest,
    InitProducerIdResponse,
};
use tabmq_protocol::{ErrorCode, Serve};

use super::shard::Shard;
use super::state::{EPOCH_PER_TRANSACTION, End, Init, Producer, Status, Transaction};
use super::{ShardTurn, Shared, TransactionCoordinator};
use crate::runtime::partition_for;

/// The first version of AddPartitionsToTxn for several transactions.
const BATCHED_VERSION: i16 = 4;
/// The first version of EndTxn of clients with an epoch per transaction.
const END_WITH_EPOCH_VERSION: i16 = 5;
/// The transaction version of other clients.
const ONE_EPOCH: i16 = 0;

/// The error in a response of `version`. `fenced_version`: the first one that has PRODUCER_FENCED.
fn error_code_for(error: ErrorCode, version: i16, fenced_version: i16) -> i16 {
    match error {
        ErrorCode::ProducerFenced if version < fenced_version => {
            ErrorCode::InvalidProducerEpoch.code()
        }
        other => other.code(),
    }
}

/// The error that a client gets when a write has failed.
fn write_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => ErrorCode::NotCoordinator,
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => ErrorCode::UnknownServerError,
        // Also when the write has timed out: the request may be repeated.
        _ => ErrorCode::CoordinatorNotAvailable,
    }
}

fn producer((id, epoch): (messages::ProducerId, i16)) -> Producer {
    (ProducerId(id.0), ProducerEpoch(epoch))
}

impl TransactionCoordinator {
    /// Runs a request on the shard of its transactional id, or returns why this broker can't serve
    /// it.
    fn on_transaction(
        &mut self,
        turn: &mut Turn<'_>,
        id: &str,
        act: impl FnOnce(&mut Shard, &mut ShardTurn<'_>) -> Result<(), ErrorCode>,
    ) -> Result<(), ErrorCode> {
        if id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let partition = self.partition_of(id)?;
        let mut result = Ok(());
        self.on_shard(turn, partition, |shard, turn| result = act(shard, turn));
        result
    }
}

impl TransactionCoordinator {
    /// Serves InitProducerId. `host`, which the producer can't outlive, replaces that of the id's
    /// last producer.
    pub fn init_producer(
        &mut self,
        request: InitProducerIdRequest,
        mut call: Call<'_>,
        host: Option<String>,
    ) {
        let token = call.token;
        let version = call.version;
        let id = request
            .transactional_id
            .as_ref()
            .map(|id| id.to_string())
            .unwrap_or_default();
        let timeout_ms = request.transaction_timeout_ms;
        if timeout_ms <= 0 || timeout_ms > self.shared.settings.timeout_max_ms {
            let error = if id.is_empty() {
                ErrorCode::InvalidRequest
            } else {
                ErrorCode::InvalidTransactionTimeout
            };
            return call.reply(refused(error, version));
        }
        let expected = (request.producer_id.0 != -1)
            .then(|| producer((request.producer_id, request.producer_epoch)));
        let served = self.on_transaction(&mut call.turn, &id, |shard, turn| {
            let known = shard.transactions.get(&id);
            let now = turn.date().as_timestamp();
            let decided = turn
                .shared
                .with_new_id(|new_id| Transaction::init(known, expected, timeout_ms, now, new_id))
                .ok_or(ErrorCode::CoordinatorLoadInProgress)??;
            let (next, aborts) = match decided {
                Init::Ready(next) => (next, false),
                Init::Aborts(next) => (next, true),
            };
            let response = InitProducerIdResponse::default()
                .with_producer_id(messages::ProducerId(next.producer_id.0))
                .with_producer_epoch(next.epoch.0);
            turn.write_state(&id, next, host);
            turn.then(move |_, turn, written| {
                let response = match written {
                    Err(error) => refused(write_error(error), version),
                    Ok(()) if aborts => refused(ErrorCode::ConcurrentTransactions, version),
                    Ok(()) => response,
                };
                turn.reply(token, response);
            });
            Ok(())
        });
        if let Err(error) = served {
            call.reply(refused(error, version));
        }
    }
}

fn refused(error: ErrorCode, version: i16) -> InitProducerIdResponse {
    InitProducerIdResponse::default()
        .with_error_code(error_code_for(error, version, 4))
        .with_producer_id(messages::ProducerId(-1))
        .with_producer_epoch(-1)
}

impl Serve<EndTxnRequest, Call<'_>, ()> for TransactionCoordinator {
    fn serve(&mut self, request: EndTxnRequest, mut call: Call<'_>) {
        let token = call.token;
        let version = call.version;
        let id = request.transactional_id.to_string();
        let from = producer((request.producer_id, request.producer_epoch));
        let refuse = move |error| {
            EndTxnResponse::default()
                .with_error_code(error_code_for(error, version, 2))
                .with_producer_id(messages::ProducerId(-1))
                .with_producer_epoch(-1)
        };
        let served = self.on_transaction(&mut call.turn, &id, |shard, turn| {
            let txn = shard
                .transactions
                .get(&id)
                .ok_or(ErrorCode::InvalidProducerIdMapping)?;
            let client = if version >= END_WITH_EPOCH_VERSION {
                EPOCH_PER_TRANSACTION
            } else {
                ONE_EPOCH
            };
            let now = turn.date().as_timestamp();
            let decided = turn
                .shared
                .with_new_id(|new_id| txn.end(from, request.committed, client, now, new_id))
                .ok_or(ErrorCode::CoordinatorLoadInProgress)??;
            let next = match decided {
                End::Done => txn.next_producer(),
                End::Write(next) => {
                    let producer = next.next_producer();
                    shard.write_next(turn, &id, next);
                    producer
                }
            };
            turn.then(move |_, turn, written| {
                let response = match written {
                    Err(error) => refuse(write_error(error)),
                    Ok(()) if version < END_WITH_EPOCH_VERSION => EndTxnResponse::default(),
                    Ok(()) => EndTxnResponse::default()
                        .with_producer_id(messages::ProducerId(next.0.0))
                        .with_producer_epoch(next.1.0),
                };
                turn.reply(token, response);
            });
            Ok(())
        });
        if let Err(error) = served {
            call.reply(refuse(error));
        }
    }
}

impl TransactionCoordinator {
    /// Adds partitions to a producer's transaction. `then` runs when they are added, or were
    /// before. An error is returned if the request is refused at once; then `then` does not run.
    fn add(
        &mut self,
        turn: &mut Turn<'_>,
        (id, from, version): (&str, Producer, i16),
        partitions: &[TopicPartition],
        then: impl FnOnce(&mut ShardTurn<'_>, Result<(), ErrorCode>) + Clone + 'static,
    ) -> Result<(), ErrorCode> {
        let mut then = Some(then);
        self.on_transaction(turn, id, |shard, turn| {
            let txn = shard
                .transactions
                .get(id)
                .ok_or(ErrorCode::InvalidProducerIdMapping)?;
            if let Some(next) = txn.add(from, partitions, version, turn.date().as_timestamp())?
                && let Some(then) = then.take()
            {
                shard.write_next(turn, id, next);
                turn.then(move |_, turn, written| then(turn, written.map_err(write_error)));
            }
            Ok(())
        })?;
        if let Some(then) = then {
            // An earlier request has added them, and may still be waiting for its write.
            let partition = partition_for(id, self.shared.partitions);
            self.read_stable(turn, partition, move |_, turn, written| {
                then(turn, written.map_err(write_error))
            });
        }
        Ok(())
    }

    /// Checks for a partition's leader that the partitions belong to the producer's open
    /// transaction.
    fn verify(
        &mut self,
        id: &str,
        from: Producer,
        partitions: &[TopicPartition],
    ) -> Result<Vec<Option<ErrorCode>>, ErrorCode> {
        if id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        let partition = self.partition_of(id)?;
        // The next coordinator may not know of a partition whose write is in flight, and would
        // write no marker to it.
        let committed = self
            .read(partition, |shard, _| shard.transactions.get(id).cloned())
            .flatten();
        let txn = self
            .shard(partition)
            .and_then(|shard| shard.transactions.get(id));
        let txn = txn.ok_or(ErrorCode::InvalidProducerIdMapping)?;
        txn.verify(from)?;
        let committed = committed.filter(|txn| txn.status == Status::Ongoing);
        let missing = |tp| match txn.partitions.contains(tp) {
            false => Some(ErrorCode::TransactionAbortable),
            true if committed
                .as_ref()
                .is_some_and(|txn| txn.partitions.contains(tp)) =>
            {
                None
            }
            true => Some(ErrorCode::ConcurrentTransactions),
        };
        Ok(partitions.iter().map(missing).collect())
    }
}

impl Serve<AddOffsetsToTxnRequest, Call<'_>, ()> for TransactionCoordinator {
    /// Adds the partition of `__consumer_offsets` that has the group's offsets.
    fn serve(&mut self, request: AddOffsetsToTxnRequest, mut call: Call<'_>) {
        let token = call.token;
        let version = call.version;
        let partition = partition_for(&request.group_id, self.shared.offsets_partitions);
        let partitions = [TopicPartition {
            topic: TopicName::from(OFFSETS_TOPIC.name),
            partition,
        }];
        let from = producer((request.producer_id, request.producer_epoch));
        let answer = move |result: Result<(), ErrorCode>| {
            AddOffsetsToTxnResponse::default().with_error_code(
                result
                    .err()
                    .map_or(0, |error| error_code_for(error, version, 2)),
            )
        };
        let asked = (request.transactional_id.as_str(), from, ONE_EPOCH);
        let added = self.add(&mut call.turn, asked, &partitions, move |turn, added| {
            turn.reply(token, answer(added))
        });
        if added.is_err() {
            call.reply(answer(added));
        }
    }
}

impl TransactionCoordinator {
    /// Serves AddPartitionsToTxn. `exists`: this broker's metadata has the partition. It refuses
    /// any other partition, even if its leader asks: at the transaction's end it would take the
    /// partition for deleted, and write no marker.
    pub fn add_partitions(
        &mut self,
        request: AddPartitionsToTxnRequest,
        mut call: Call<'_>,
        exists: &dyn Fn(&TopicPartition) -> bool,
    ) {
        let token = call.token;
        let version = call.version;
        let transactions = match version {
            BATCHED_VERSION.. => request.transactions,
            _ => vec![
                AddPartitionsToTxnTransaction::default()
                    .with_transactional_id(request.v3_and_below_transactional_id)
                    .with_producer_id(request.v3_and_below_producer_id)
                    .with_producer_epoch(request.v3_and_below_producer_epoch)
                    .with_topics(request.v3_and_below_topics),
            ],
        };
        if transactions.is_empty() {
            return call.reply(AddPartitionsToTxnResponse::default());
        }
        let results = vec![None; transactions.len()];
        self.shared
            .partial_responses
            .insert(token, PartialResponse { version, results });
        for (slot, asked) in transactions.into_iter().enumerate() {
            let id = asked.transactional_id.to_string();
            let from = producer((asked.producer_id, asked.producer_epoch));
            let partitions = partitions_of(&asked.topics);
            let count = partitions.len();
            let errors = if !partitions.iter().all(exists) {
                let error = |tp| match exists(tp) {
                    true => Some(ErrorCode::OperationNotAttempted),
                    false => Some(ErrorCode::UnknownTopicOrPartition),
                };
                partitions.iter().map(error).collect()
            } else if asked.verify_only {
                self.verify(&id, from, &partitions)
                    .unwrap_or_else(|error| vec![Some(error); count])
            } else {
                // Only clients of older versions send this themselves.
                let client = if version < BATCHED_VERSION {
                    ONE_EPOCH
                } else {
                    EPOCH_PER_TRANSACTION
                };
                let asked = asked.clone();
                let added = self.add(
                    &mut call.turn,
                    (&id, from, client),
                    &partitions,
                    move |turn, added| {
                        let part = result(&asked, version, vec![added.err(); count]);
                        let ShardTurn {
                            now, fx, shared, ..
                        } = turn;
                        shared.gathered(&mut Turn { now: *now, fx }, token, slot, part);
                    },
                );
                let Err(error) = added else { continue };
                vec![Some(error); count]
            };
            self.shared
                .gathered(&mut call.turn, token, slot, result(&asked, version, errors));
        }
    }
}

fn partitions_of(topics: &[AddPartitionsToTxnTopic]) -> Vec<TopicPartition> {
    let of_topic = |topic: &AddPartitionsToTxnTopic| {
        let name = TopicName::from(topic.name.as_str());
        let of = move |index: &i32| TopicPartition {
            topic: name.clone(),
            partition: PartitionIndex(*index),
        };
        topic.partitions.iter().map(of).collect::<Vec<_>>()
    };
    topics.iter().flat_map(of_topic).collect()
}

/// One transaction's part of the response. `errors`: one for each partition.
fn result(
    asked: &AddPartitionsToTxnTransaction,
    version: i16,
    errors: Vec<Option<ErrorCode>>,
) -> AddPartitionsToTxnResult {
    let mut errors = errors.into_iter();
    let topics = asked.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|index| {
            AddPartitionsToTxnPartitionResult::default()
                .with_partition_index(*index)
                .with_partition_error_code(
                    errors
                        .next()
                        .flatten()
                        .map_or(0, |error| error_code_for(error, version, 2)),
                )
        });
        AddPartitionsToTxnTopicResult::default()
            .with_name(topic.name.clone())
            .with_results_by_partition(partitions.collect())
    });
    AddPartitionsToTxnResult::default()
        .with_transactional_id(asked.transactional_id.clone())
        .with_topic_results(topics.collect())
}

/// A response to AddPartitionsToTxn, to which several transactions contribute.
#[derive(Debug, Clone)]
pub(super) struct PartialResponse {
    version: i16,
    results: Vec<Option<AddPartitionsToTxnResult>>,
}

impl Shared {
    /// Adds one transaction's part to a response. The response is sent when it is complete.
    fn gathered(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        slot: usize,
        part: AddPartitionsToTxnResult,
    ) {
        let Some(gather) = self.partial_responses.get_mut(&token) else {
            return;
        };
        if let Some(place) = gather.results.get_mut(slot) {
            *place = Some(part);
        }
        if gather.results.iter().rev().any(Option::is_none) {
            return;
        }
        let Some(PartialResponse { version, results }) = self.partial_responses.remove(&token)
        else {
            return;
        };
        let mut results: Vec<AddPartitionsToTxnResult> = results.into_iter().flatten().collect();
        let response = match version {
            BATCHED_VERSION.. => {
                AddPartitionsToTxnResponse::default().with_results_by_transaction(results)
            }
            _ => AddPartitionsToTxnResponse::default().with_results_by_topic_v3_and_below(
                results
                    .pop()
                    .map(|one| one.topic_results)
                    .unwrap_or_default(),
            ),
        };
        turn.fx.reply(token, response);
    }
}
