//! WriteTxnMarkers (key 27), versions 1-2: the transaction coordinator ends transactions in the
//! partitions led here (KIP-98).

use tabmq_base::types::{LeaderEpoch, LogId, Offset, ProducerEpoch, ProducerId};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_log::NewRecords;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use tabmq_protocol::messages::{WriteTxnMarkersRequest, WriteTxnMarkersResponse};

use super::acks::{Acks, AwaitingAcks, PendingAppend, PendingResponse};
use super::produce::append;
use super::transactions::{Unverified, check_marker};
use crate::state::directory::is_internal;
use crate::state::replicas::Replicas;
use crate::state::spec::MarkerWritten;

/// The transaction version from which on each transaction has a producer epoch of its own
/// (KIP-890).
const EPOCH_PER_TRANSACTION: i8 = 2;

/// The response to WriteTxnMarkers.
#[derive(Debug, Clone)]
pub(crate) struct PendingMarkersResponse {
    token: ReplyToken,
    response: WriteTxnMarkersResponse,
}

/// The position of a partition in a WriteTxnMarkers response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MarkerSlot {
    marker: usize,
    topic: usize,
    partition: usize,
}

/// The WriteTxnMarkers that wait for the high watermark.
pub(crate) type Markers = Acks<PendingMarkersResponse>;

impl PendingResponse for PendingMarkersResponse {
    type Slot = MarkerSlot;

    fn fail(
        &mut self,
        &MarkerSlot {
            marker,
            topic,
            partition,
        }: &Self::Slot,
        error: ErrorCode,
    ) {
        let marker = self.response.markers.get_mut(marker);
        let topic = marker.and_then(|marker| marker.topics.get_mut(topic));
        if let Some(entry) = topic.and_then(|topic| topic.partitions.get_mut(partition)) {
            entry.error_code = error.code();
        }
    }

    fn send(self, _: &Replicas, turn: &mut Turn<'_>) {
        turn.fx.reply(self.token, self.response);
    }
}

impl Markers {
    /// Serves WriteTxnMarkers.
    pub(crate) fn serve(
        &mut self,
        replicas: &mut Replicas,
        call: &mut Call<'_>,
        request: &WriteTxnMarkersRequest,
    ) {
        let turn = &mut call.turn;
        let mut response = WriteTxnMarkersResponse::default();
        let mut pending = Vec::new();
        for (marker_at, asked) in request.markers.iter().enumerate() {
            let marker = TxnMarker {
                commit: asked.transaction_result,
                coordinator_epoch: asked.coordinator_epoch,
            };
            let producer = (
                ProducerId(asked.producer_id.0),
                ProducerEpoch(asked.producer_epoch),
            );
            let raises_epoch = asked.transaction_version >= EPOCH_PER_TRANSACTION;
            let mut result = WritableTxnMarkerResult::default().with_producer_id(asked.producer_id);
            for (topic_at, topic) in asked.topics.iter().enumerate() {
                let mut partitions = Vec::new();
                for (partition_at, index) in topic.partition_indexes.iter().enumerate() {
                    let log = replicas.directory.named(&topic.name, *index);
                    let written = log
                        .and_then(|log| write(replicas, turn, log, producer, marker, raises_epoch));
                    partitions.push(
                        WritableTxnMarkerPartitionResult::default()
                            .with_partition_index(*index)
                            .with_error_code(
                                written.as_ref().err().map_or(0, |error| error.code()),
                            ),
                    );
                    pending.extend(written.map(|(log, required, epoch)| {
                        let slot = MarkerSlot {
                            marker: marker_at,
                            topic: topic_at,
                            partition: partition_at,
                        };
                        PendingAppend {
                            slot,
                            log,
                            required,
                            epoch,
                        }
                    }));
                }
                let topic = WritableTxnMarkerTopicResult::default().with_name(topic.name.clone());
                result.topics.push(topic.with_partitions(partitions));
            }
            response.markers.push(result);
        }

        let deadline = turn.now + replicas.config.request_timeout();
        let answer = PendingMarkersResponse {
            token: call.token,
            response,
        };
        self.complete_or_park(
            replicas,
            turn,
            AwaitingAcks {
                answer,
                acks_all: true,
                pending,
            },
            deadline,
        );
    }
}

/// See `ReplicaManager::abort_stale`. `None` if there is none.
pub(crate) fn abort_stale(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    next: &Unverified,
) -> Option<()> {
    let (id, epoch) = next.producer;
    let partition = replicas
        .named(&next.tp)
        .filter(|partition| partition.leading().is_some())?;
    let known = partition
        .log
        .producers()
        .producer(id)
        .filter(|known| known.epoch < epoch)?;
    let log = partition.id;
    let first = known.txn_start?;
    let producer = (id, known.epoch);
    let coordinator_epoch = known
        .last_marker
        .map_or(0, |marker| marker.coordinator_epoch);
    let abort = TxnMarker {
        commit: false,
        coordinator_epoch,
    };
    if let Ok((_, end, epoch)) = write(replicas, turn, log, producer, abort, false) {
        replicas
            .partitions
            .get_mut(&log)?
            .damage
            .stale
            .push((epoch, first..end.plus(-1)));
    }
    Some(())
}

/// Ends a producer's transaction in one partition. Returns the offset after the marker.
fn write(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    (id, epoch): (ProducerId, ProducerEpoch),
    marker: TxnMarker,
    raises_epoch: bool,
) -> Result<(LogId, Offset, LeaderEpoch), ErrorCode> {
    // In Kafka both epochs of a new producer are -1. A lower one is old, and no marker can be built
    // with producer epoch -1.
    match (epoch.0, marker.coordinator_epoch) {
        (..-1, _) => return Err(ErrorCode::InvalidProducerEpoch),
        (-1, _) => return Err(ErrorCode::UnknownServerError),
        (_, ..-1) => return Err(ErrorCode::TransactionCoordinatorFenced),
        _ => {}
    }
    if raises_epoch && let Some(partition) = replicas.partitions.get(&log) {
        check_marker(partition, id, epoch)?;
    }
    let batch = marker.batch(turn.date().as_timestamp(), id, epoch);
    let appended = append(replicas, turn, log, NewRecords::Unchecked(&batch), true);
    let appended = appended.map_err(|refusal| refusal.code)?;
    let end = appended.info.last_offset.plus(1);
    if let Some(partition) = replicas
        .partitions
        .get(&log)
        .filter(|found| is_internal(&found.tp.topic))
    {
        let tp = partition.tp.clone();
        replicas.markers_written.push(MarkerWritten {
            tp,
            end,
            producer_id: id,
            commit: marker.commit,
        });
    }
    Ok((log, end, appended.epoch))
}
