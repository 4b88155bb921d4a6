//! Serves Produce (key 0, versions 3-13): appends a producer's batches to the partitions that this
//! broker leads. `intake` has checked the batches before, and `acks` holds the response back until
//! they are acknowledged.
//!
//! - Each partition takes exactly one batch, of magic 2. The broker checks it, sets its offsets and
//!   leader epoch, and stores it as received, or recompressed if the topic's `compression.type` is
//!   another codec.
//! - acks=0 gets no response. On an error the connection is closed, as in Kafka, so that the client
//!   notices. acks=1 is answered when the batch is in the leader's storage, acks=all when the high
//!   watermark has passed it.
//! - A request is answered when all its partitions are decided or its timeout is over. Partitions
//!   that are undecided by then get REQUEST_TIMED_OUT.
//! - A batch that an idempotent producer sends again (KIP-98) is answered with the offset of the
//!   first one, and waits like it.
//! - Versions below 7 may not carry zstd (KIP-110): UNSUPPORTED_COMPRESSION_TYPE.
//! - v10 names the current leader with NOT_LEADER_OR_FOLLOWER (KIP-951). v13 has topic ids
//!   (KIP-516).
//! - The first transactional batch of a producer in a partition needs a partition that the
//!   transaction coordinator has verified (`transactions`).

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Duration;
use tabmq_base::types::{LeaderEpoch, LogId, Offset, TopicPartition};
use tabmq_effects::{Reply, ReplyToken, Turn};
use tabmq_log::{AppendError, AppendInfo, NewRecords};
use tabmq_protocol::messages::produce_response::{
    BatchIndexAndErrorMessage, LeaderIdAndEpoch, PartitionProduceResponse, TopicProduceResponse,
};
use tabmq_protocol::messages::{self, ProduceResponse};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::acks::{Acks, AwaitingAcks, PendingAppend, PendingResponse};
use super::intake::{CheckedBatch, ProduceValidation, by_id, too_large};
use super::record_errors::Refusal;
use super::transactions::{self, Verified};
use crate::maintenance::reclaim::leader_refuses;
use crate::state::directory::Directory;
use crate::state::partition::AppendRefusal;
use crate::state::replicas::Replicas;

/// The first version that names the current leader beside an error.
const CURRENT_LEADER_VERSION: i16 = 10;

/// The response to a Produce, while its appends wait for their acknowledgement.
#[derive(Debug, Clone)]
pub(crate) struct PendingProduceResponse {
    token: ReplyToken,
    version: i16,
    response: ProduceResponse,
}

/// The position of a partition in a Produce response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PartitionSlot {
    topic: usize,
    partition: usize,
}

/// The produce requests that wait for the high watermark or for the leader's storage.
pub(crate) type Produces = Acks<PendingProduceResponse>;

/// A batch that was appended now, or earlier if it is a duplicate.
pub(crate) struct Appended {
    log: LogId,
    pub(crate) epoch: LeaderEpoch,
    log_start: Offset,
    pub(crate) info: AppendInfo,
}

impl Produces {
    /// Appends the batches of a Produce, all of which are checked.
    pub(crate) fn serve(
        &mut self,
        replicas: &mut Replicas,
        turn: &mut Turn<'_>,
        validated: ProduceValidation,
    ) {
        let ProduceValidation {
            token,
            version,
            request,
            verified,
            batches,
            ..
        } = validated;
        let acks_all = request.acks == -1;

        let mut batches = batches.into_iter();
        let mut pending = Vec::new();
        let mut responses = Vec::new();
        for (topic_index, topic) in request.topic_data.into_iter().enumerate() {
            let mut partitions = Vec::new();
            for (partition_index, (data, batch)) in topic
                .partition_data
                .into_iter()
                .zip(&mut batches)
                .enumerate()
            {
                let response = PartitionProduceResponse::default().with_index(data.index);
                let outcome = batch
                    .and_then(|batch| append_checked(replicas, turn, batch, &verified, acks_all));
                partitions.push(match outcome {
                    Ok(Appended {
                        log,
                        epoch,
                        log_start,
                        info,
                    }) => {
                        let required = info.last_offset.plus(1);
                        let slot = PartitionSlot {
                            topic: topic_index,
                            partition: partition_index,
                        };
                        pending.push(PendingAppend {
                            slot,
                            log,
                            required,
                            epoch,
                        });
                        response
                            .with_base_offset(info.first_offset.0)
                            .with_log_append_time_ms(info.log_append_time.unwrap_or(-1))
                            .with_log_start_offset(log_start.0)
                    }
                    Err(refusal) => response
                        .with_base_offset(-1)
                        .with_log_start_offset(refusal.log_start.map_or(-1, |start| start.0))
                        .with_error_code(refusal.code.code())
                        .with_error_message(refusal.message.map(StrBytes::from_string))
                        .with_record_errors(
                            refusal.records.into_iter().map(record_error).collect(),
                        ),
                });
            }
            responses.push(
                TopicProduceResponse::default()
                    .with_name(topic.name)
                    .with_topic_id(topic.topic_id)
                    .with_partition_responses(partitions),
            );
        }

        let response = ProduceResponse::default().with_responses(responses);
        if request.acks == 0 {
            turn.fx
                .replies
                .push_back((token, unacknowledged(&response)));
        } else {
            let deadline = turn.now + Duration::from_millis(request.timeout_ms.max(0) as u64);
            let answer = PendingProduceResponse {
                token,
                version,
                response,
            };
            self.complete_or_park(
                replicas,
                turn,
                AwaitingAcks {
                    answer,
                    acks_all,
                    pending,
                },
                deadline,
            );
        }
    }
}

/// Appends a coordinator's records as leader. Returns the end offset (exclusive).
pub(crate) fn append_as_leader(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    tp: &TopicPartition,
    records: &Bytes,
    acks_all: bool,
) -> Result<Offset, ErrorCode> {
    let log = replicas
        .directory
        .log_id(tp)
        .ok_or(ErrorCode::UnknownTopicOrPartition)?;
    let appended =
        append(replicas, turn, log, records.into(), acks_all).map_err(|refusal| refusal.code)?;
    Ok(appended.info.last_offset.plus(1))
}

/// Appends the checked batch of one partition.
fn append_checked(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    CheckedBatch {
        log,
        records: checked,
        stored,
    }: CheckedBatch,
    verified: &Verified,
    acks_all: bool,
) -> Result<Appended, Refusal> {
    let partition = replicas
        .partitions
        .get(&log)
        .ok_or(ErrorCode::NotLeaderOrFollower)?;
    let log_start = Some(partition.log.log_start_offset());

    let header = &checked.header;
    if let Some(id) = header.producer_id.filter(|_| header.is_transactional()) {
        transactions::check(
            partition,
            id,
            header.producer_epoch,
            verified.get(&partition.tp),
        )
        .map_err(|error| Refusal::from(error).with_log_start(log_start))?;
    }

    let records = stored
        .as_ref()
        .map_or(NewRecords::Checked(&checked), NewRecords::Unchecked);
    let appended = append(replicas, turn, log, records, acks_all)
        .map_err(|refusal| refusal.with_log_start(log_start))?;

    if !appended.info.duplicate {
        turn.fx.counts.messages_in += u64::from(header.record_count.unsigned_abs());
        turn.fx.counts.bytes_in += stored.as_ref().map_or(checked.batch().len(), Bytes::len) as u64;
    }
    Ok(appended)
}

/// Appends records to a partition that this broker leads, and submits the write to storage.
pub(crate) fn append(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    records: NewRecords<'_>,
    acks_all: bool,
) -> Result<Appended, Refusal> {
    if replicas.suspended {
        return Err(ErrorCode::NotLeaderOrFollower.into());
    }
    if replicas
        .partitions
        .get(&log)
        .is_some_and(|it| leader_refuses(replicas, it, records.bytes()))
    {
        return Err(Refusal {
            message: Some(replicas.storage_full_message.clone()),
            ..ErrorCode::KafkaStorageError.into()
        });
    }

    let partition = replicas
        .partitions
        .get_mut(&log)
        .ok_or(ErrorCode::NotLeaderOrFollower)?;
    let info = partition
        .append_as_leader(turn.date(), records, acks_all)
        .map_err(refusal)?;

    if let Some(base) = info.rolled {
        let topic = partition.tp.topic.clone();
        let partition = partition.tp.partition;
        turn.fx.event(ClusterEvent::SegmentRolled {
            topic,
            partition,
            base,
        });
    }

    replicas.ios.submit_log(turn, partition);
    replicas.touched.insert(log);

    let epoch = partition.leader_epoch;
    let log_start = partition.log.log_start_offset();
    Ok(Appended {
        log,
        epoch,
        log_start,
        info,
    })
}

/// Adds the current leader to each NOT_LEADER_OR_FOLLOWER (KIP-951).
fn add_current_leaders(directory: &Directory, version: i16, response: &mut ProduceResponse) {
    for topic in &mut response.responses {
        for partition in &mut topic.partition_responses {
            if partition.error_code != ErrorCode::NotLeaderOrFollower.code() {
                continue;
            }
            let found =
                directory.resolve(by_id(version), &topic.name, topic.topic_id, partition.index);
            let Some((leader, epoch)) = found.ok().and_then(|(_, known)| known.leader()) else {
                continue;
            };

            partition.current_leader = LeaderIdAndEpoch::default()
                .with_leader_id(messages::BrokerId(leader.0))
                .with_leader_epoch(epoch.0);
            if let Some(endpoint) = directory.endpoint(leader)
                && !response
                    .node_endpoints
                    .iter()
                    .any(|known| known.node_id.0 == leader.0)
            {
                response.node_endpoints.push(
                    messages::produce_response::NodeEndpoint::default()
                        .with_node_id(messages::BrokerId(leader.0))
                        .with_host(StrBytes::from_string(endpoint.host.clone()))
                        .with_port(i32::from(endpoint.port))
                        .with_rack(endpoint.rack.clone().map(StrBytes::from_string)),
                );
            }
        }
    }
}

impl PendingResponse for PendingProduceResponse {
    type Slot = PartitionSlot;

    fn fail(&mut self, &PartitionSlot { topic, partition }: &Self::Slot, error: ErrorCode) {
        let topic = self.response.responses.get_mut(topic);
        if let Some(entry) = topic.and_then(|topic| topic.partition_responses.get_mut(partition)) {
            entry.error_code = error.code();
        }
    }

    fn send(mut self, replicas: &Replicas, turn: &mut Turn<'_>) {
        if self.version >= CURRENT_LEADER_VERSION {
            add_current_leaders(&replicas.directory, self.version, &mut self.response);
        }
        turn.fx.reply(self.token, self.response);
    }
}

/// The reply for acks=0. Nothing is sent, but an error closes the connection.
fn unacknowledged(response: &ProduceResponse) -> Reply {
    let partitions = response
        .responses
        .iter()
        .flat_map(|topic| &topic.partition_responses);
    match partitions
        .map(|partition| partition.error_code)
        .find_map(ErrorCode::try_from_code)
    {
        Some(error) => Reply::Close(error),
        None => Reply::None,
    }
}

/// Translates the reason for a refused append into Kafka's error code and message.
fn refusal(refusal: AppendRefusal) -> Refusal {
    let error = match refusal {
        AppendRefusal::Code(code) => return code.into(),
        AppendRefusal::Log(error) => error,
    };

    let (code, message) = match error {
        AppendError::NoBatches => (ErrorCode::InvalidRecord, None),
        AppendError::CorruptBatch(error) => (error.code(), None),
        AppendError::RecordTooLarge { size, max } => return too_large(size, max),
        AppendError::RecordListTooLarge { size, max } => (
            ErrorCode::RecordListTooLarge,
            Some(format!(
                "The record batches have {size} bytes; segment.bytes is {max}."
            )),
        ),
        AppendError::OutOfOrderSequence {
            producer_id,
            expected,
            got,
        } => (
            ErrorCode::OutOfOrderSequenceNumber,
            Some(format!(
                "Producer {producer_id} sent sequence {got}; expected was {}.",
                expected.unwrap_or(0)
            )),
        ),
        AppendError::InvalidProducerEpoch {
            producer_id,
            current,
            got,
        } => (
            ErrorCode::InvalidProducerEpoch,
            Some(format!(
                "Producer {producer_id} sent epoch {got}; the current one is {current}."
            )),
        ),
        AppendError::NotInTransaction { producer_id } => (
            ErrorCode::InvalidTxnState,
            Some(format!(
                "Producer {producer_id} has an open transaction; the batch does not belong to it."
            )),
        ),
        AppendError::CoordinatorFenced { .. } => (ErrorCode::TransactionCoordinatorFenced, None),
        AppendError::OffsetsNotContiguous { .. } => (ErrorCode::UnknownServerError, None),
        AppendError::EpochWentBack { .. } => (ErrorCode::NotLeaderOrFollower, None),
        AppendError::StorageFailed | AppendError::Truncating => {
            (ErrorCode::KafkaStorageError, None)
        }
        AppendError::Deleted => (ErrorCode::UnknownTopicOrPartition, None),
    };
    Refusal {
        message,
        ..code.into()
    }
}

fn record_error((at, message): (i32, String)) -> BatchIndexAndErrorMessage {
    BatchIndexAndErrorMessage::default()
        .with_batch_index(at)
        .with_batch_index_error_message(Some(StrBytes::from_string(message)))
}
