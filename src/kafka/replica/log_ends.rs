//! Tells the controller where the logs of partitions without a leader end, so that it can elect the
//! best replica.

use tabmq_protocol::ErrorCode;
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::offset_for_leader_epoch_request::OffsetForLeaderPartition;
use tabmq_protocol::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderTopicResult,
};
use tabmq_protocol::messages::{
    OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, TopicName,
};

use super::ReplicaManager;

impl ReplicaManager {
    /// Answers the controller with each log's durable end and last epoch. They come with
    /// CORRUPT_MESSAGE if the log is damaged before its end, and with KAFKA_STORAGE_ERROR if it has
    /// lost its end.
    pub fn log_ends(&self, request: &OffsetForLeaderEpochRequest) -> OffsetForLeaderEpochResponse {
        let topics = request.topics.iter().map(|topic| {
            let ends = topic
                .partitions
                .iter()
                .map(|requested| self.log_end(&topic.topic, requested));
            OffsetForLeaderTopicResult::default()
                .with_topic(topic.topic.clone())
                .with_partitions(ends.collect())
        });
        OffsetForLeaderEpochResponse::default().with_topics(topics.collect())
    }

    fn log_end(&self, topic: &TopicName, requested: &OffsetForLeaderPartition) -> EpochEndOffset {
        let answer = EpochEndOffset::default().with_partition(requested.partition);
        let log = self
            .replicas
            .directory
            .named(topic, requested.partition)
            .ok();
        let partition = log.and_then(|log| self.replicas.partitions.get(&log));
        // In another epoch the log may still change.
        let Some(partition) = partition
            .filter(|partition| partition.leader_epoch.0 == requested.current_leader_epoch)
        else {
            return answer.with_error_code(ErrorCode::UnknownLeaderEpoch.code());
        };

        let end = partition.log.durable_end_offset();
        let epoch = partition
            .log
            .epoch_at(end.plus(-1))
            .filter(|_| end > partition.log.log_start_offset());

        let fault = match partition.damage.first_offset {
            Some(_) => Some(ErrorCode::CorruptMessage),
            None => partition
                .damage
                .has_lost_end
                .then_some(ErrorCode::KafkaStorageError),
        };
        answer
            .with_error_code(code_of(fault))
            .with_leader_epoch(epoch.map_or(-1, |epoch| epoch.0))
            .with_end_offset(end.0)
    }
}
