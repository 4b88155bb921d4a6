//! Deletes old records: by retention, and by DeleteRecords (key 21, KIP-107).
//!
//! As in Kafka, each replica applies retention to its own log, and a follower also adopts its
//! leader's log start offset. The response to DeleteRecords waits until the log start offset of
//! every live replica has passed the deleted records, and is on the disk.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LogId, Offset};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_log::RetentionReason;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::delete_records_response::{
    DeleteRecordsPartitionResult, DeleteRecordsTopicResult,
};
use tabmq_protocol::messages::{DeleteRecordsRequest, DeleteRecordsResponse};

use crate::purgatory::Purgatory;
use crate::state::directory::is_internal;
use crate::state::leader::FollowerProgress;
use crate::state::partition::Partition;
use crate::state::replicas::{PeriodicTask, Replicas};

/// The offset in a request that stands for the high watermark.
const TO_HIGH_WATERMARK: i64 = -1;

/// A DeleteRecords that waits for the disk or for followers.
#[derive(Debug, Clone)]
pub(crate) struct DelayedDeletion {
    token: ReplyToken,
    response: DeleteRecordsResponse,
    pending: Vec<PendingDeletion>,
}

/// One partition of a DeleteRecords that waits.
#[derive(Debug, Clone, Copy)]
struct PendingDeletion {
    /// The indexes of its topic and its partition in the response.
    topic: usize,
    partition: usize,
    log: LogId,
    /// The log start offset that every live replica must reach.
    start: Offset,
}

/// Deletes from all logs the segments that retention no longer keeps, and the state of expired
/// producers.
pub(crate) fn retain(replicas: &mut Replicas, turn: &mut Turn<'_>) {
    replicas.periodic_tasks.set(
        PeriodicTask::Retention,
        turn.now + replicas.config.log_retention_check_interval(),
    );

    for partition in replicas.partitions.values_mut() {
        partition.log.expire_producers(turn.date());
        let Some(expired) = partition.log.retain(turn.date(), partition.high_watermark) else {
            continue;
        };
        turn.fx.event(ClusterEvent::SegmentsDeleted {
            topic: partition.tp.topic.clone(),
            partition: partition.tp.partition,
            from: expired.from,
            to: expired.to,
            bytes: expired.bytes,
            reason: match expired.reason {
                RetentionReason::Time => "retention.ms",
                RetentionReason::Size => "retention.bytes",
            },
        });
        replicas.touched.insert(partition.id);
        replicas.ios.submit_log(turn, partition);
    }
}

/// The DeleteRecords that wait for the disk or for followers.
#[derive(Debug, Clone, Default)]
pub(crate) struct Deletions {
    parked: Purgatory<DelayedDeletion>,
}

impl Deletions {
    /// Serves DeleteRecords.
    pub(crate) fn serve(
        &mut self,
        replicas: &mut Replicas,
        call: &mut Call<'_>,
        request: DeleteRecordsRequest,
    ) {
        let turn = &mut call.turn;
        let mut response = DeleteRecordsResponse::default();
        let mut pending = Vec::new();
        for topic in request.topics {
            let mut topic_result =
                DeleteRecordsTopicResult::default().with_name(topic.name.clone());
            for requested in topic.partitions {
                let log = replicas
                    .directory
                    .named(&topic.name, requested.partition_index)
                    .and_then(|log| {
                        // The offsets are those of an earlier topic, so a retry can't help.
                        let is_meant = topic.topic_id.is_nil() || topic.topic_id == log.topic_id.0;
                        is_meant.then_some(log).ok_or(ErrorCode::OffsetOutOfRange)
                    });
                let deleted =
                    log.and_then(|log| advance_log_start(replicas, turn, log, requested.offset));
                let result = DeleteRecordsPartitionResult::default()
                    .with_partition_index(requested.partition_index)
                    .with_low_watermark(-1);
                topic_result.partitions.push(match deleted {
                    Ok((log, start)) => {
                        let topic = response.topics.len();
                        let partition = topic_result.partitions.len();
                        pending.push(PendingDeletion {
                            topic,
                            partition,
                            log,
                            start,
                        });
                        result.with_low_watermark(start.0)
                    }
                    Err(error) => result.with_error_code(error.code()),
                });
            }
            response.topics.push(topic_result);
        }

        let mut deletion = DelayedDeletion {
            token: call.token,
            response,
            pending,
        };
        deletion.remove_completed(replicas);
        if deletion.pending.is_empty() {
            turn.fx.reply(deletion.token, deletion.response);
        } else {
            let logs = deletion.pending.iter().map(|pending| pending.log).collect();
            let deadline = turn.now + Duration::from_millis(request.timeout_ms.max(0) as u64);
            self.parked.park(deletion, logs, deadline);
        }
    }

    /// Completes the deletions that were only waiting for this log.
    pub(crate) fn wake(&mut self, replicas: &Replicas, turn: &mut Turn<'_>, log: LogId) {
        for id in self.parked.watchers(log) {
            let Some(deletion) = self.parked.operation_mut(id) else {
                continue;
            };
            deletion.remove_completed(replicas);
            if deletion.pending.is_empty()
                && let Some(deletion) = self.parked.remove(id)
            {
                turn.fx.reply(deletion.token, deletion.response);
            }
        }
    }

    /// Answers the deletions whose timeout is over.
    pub(crate) fn expire(&mut self, turn: &mut Turn<'_>) {
        while let Some(mut deletion) = self.parked.pop_due(turn.now) {
            for pending in std::mem::take(&mut deletion.pending) {
                deletion.fail(pending, ErrorCode::RequestTimedOut);
            }
            turn.fx.reply(deletion.token, deletion.response);
        }
    }

    /// When `expire` has something to do.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.parked.next_deadline()
    }
}

/// Raises the log start offset on this broker. Returns the offset that every replica must reach.
fn advance_log_start(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    offset: i64,
) -> Result<(LogId, Offset), ErrorCode> {
    let partition = replicas
        .partitions
        .get_mut(&log)
        .ok_or(ErrorCode::NotLeaderOrFollower)?;
    partition.leading_in(None)?;
    if is_internal(&partition.tp.topic) {
        return Err(ErrorCode::InvalidTopicException);
    }
    if !partition.config.delete {
        return Err(ErrorCode::PolicyViolation);
    }

    let to = match offset {
        TO_HIGH_WATERMARK => partition.high_watermark,
        offset => Offset(offset),
    };
    if to < Offset::ZERO || to > partition.high_watermark {
        return Err(ErrorCode::OffsetOutOfRange);
    }

    let start = partition.log.delete_before(to, turn.date());
    if start < to {
        return Err(ErrorCode::KafkaStorageError);
    }
    replicas.ios.submit_log(turn, partition);
    replicas.touched.insert(log);
    Ok((log, start))
}

impl DelayedDeletion {
    /// Removes from `pending` the partitions whose live replicas have all stored the deletion, and
    /// fails those that this broker no longer leads.
    fn remove_completed(&mut self, replicas: &Replicas) {
        for pending in std::mem::take(&mut self.pending) {
            let partition = replicas.partitions.get(&pending.log);
            let Some((partition, leader)) = partition.zip(partition.and_then(Partition::leading))
            else {
                self.fail(pending, ErrorCode::NotLeaderOrFollower);
                continue;
            };
            let is_behind = |(id, follower): (BrokerId, &FollowerProgress)| {
                replicas.directory.is_alive(id)
                    && follower.log_start.is_none_or(|start| start < pending.start)
            };
            if partition.log.durable_start_offset() < pending.start
                || leader.followers().any(is_behind)
            {
                self.pending.push(pending);
            }
        }
    }

    fn fail(&mut self, pending: PendingDeletion, error: ErrorCode) {
        let topic = self.response.topics.get_mut(pending.topic);
        if let Some(result) = topic.and_then(|topic| topic.partitions.get_mut(pending.partition)) {
            result.error_code = error.code();
            result.low_watermark = -1;
        }
    }
}
