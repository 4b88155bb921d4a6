//! DescribeLogDirs 1-4 (KIP-113, KIP-827) and DescribeProducers 0 (KIP-664): the logs stored here,
//! and their producers. AlterReplicaLogDirs 1-2 (KIP-113): a replica can only stay where it is, as
//! on a Kafka broker with one log directory.

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{TopicName, TopicPartition, check_topic_name};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use tabmq_protocol::messages::describe_producers_response::{
    PartitionResponse, ProducerState, TopicResponse,
};
use tabmq_protocol::messages::{
    self, AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, DescribeLogDirsRequest,
    DescribeLogDirsResponse, DescribeProducersRequest, DescribeProducersResponse,
};
use tabmq_protocol::{ErrorCode, Refuse, StrBytes};

use crate::state::replicas::Replicas;

/// A broker's one database, which stands for Kafka's log directory.
const LOG_DIR: &str = "/indexeddb";
/// The size of a storage that the host has not measured. Such a storage is in memory, and wasm can
/// address this much.
const MEMORY_BYTES: i64 = 4 << 30;

/// The size of a broker's storage, as measured by its host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Bytes that it can hold.
    pub total_bytes: i64,
    /// Bytes that are free.
    pub usable_bytes: i64,
}

/// Answers DescribeLogDirs. The offset lag of a follower is the distance of its log end from the
/// high watermark.
pub(crate) fn log_dirs(
    replicas: &Replicas,
    space: Option<Space>,
    request: &DescribeLogDirsRequest,
) -> DescribeLogDirsResponse {
    let mut requested_logs = SortedSet::new();
    for topic in request.topics.iter().flatten() {
        for index in &topic.partitions {
            if let Ok(log) = replicas.directory.named(&topic.topic, *index) {
                requested_logs.insert(log);
            }
        }
    }

    let mut topics: Vec<DescribeLogDirsTopic> = Vec::new();
    // The partitions of a topic follow each other.
    for partition in replicas.partitions.values() {
        let TopicPartition {
            topic,
            partition: index,
        } = &partition.tp;
        if request.topics.is_some() && !requested_logs.contains(&partition.id) {
            continue;
        }
        let lag = match partition.leading() {
            Some(_) => 0,
            None => partition.high_watermark.0 - partition.log.log_end_offset().0,
        };
        let described = DescribeLogDirsPartition::default()
            .with_partition_index(index.0)
            .with_partition_size(partition.log.size_bytes() as i64)
            .with_offset_lag(lag.max(0));
        match topics
            .last_mut()
            .filter(|last| last.name.as_str() == topic.as_str())
        {
            Some(last) => last.partitions.push(described),
            None => topics.push(
                DescribeLogDirsTopic::default()
                    .with_name(to_wire_name(topic))
                    .with_partitions(vec![described]),
            ),
        }
    }

    let space = space.unwrap_or_else(|| {
        let used: u64 = replicas
            .partitions
            .values()
            .map(|partition| partition.log.size_bytes())
            .sum();
        Space {
            total_bytes: MEMORY_BYTES,
            usable_bytes: (MEMORY_BYTES - used as i64).max(0),
        }
    });

    let result = DescribeLogDirsResult::default()
        .with_log_dir(StrBytes::from_static_str(LOG_DIR))
        .with_topics(topics)
        .with_total_bytes(space.total_bytes)
        .with_usable_bytes(space.usable_bytes);
    DescribeLogDirsResponse::default().with_results(vec![result])
}

/// Answers AlterReplicaLogDirs.
pub(crate) fn alter_log_dirs(
    replicas: &Replicas,
    request: &AlterReplicaLogDirsRequest,
) -> AlterReplicaLogDirsResponse {
    let mut response = request.refuse(0, ErrorCode::LogDirNotFound, "");
    let dirs = request
        .dirs
        .iter()
        .flat_map(|dir| dir.topics.iter().map(|_| dir.path.as_str()));
    for (topic, _) in response
        .results
        .iter_mut()
        .zip(dirs)
        .filter(|(_, dir)| *dir == LOG_DIR)
    {
        for partition in &mut topic.partitions {
            let outcome = match replicas
                .directory
                .named(&topic.topic_name, partition.partition_index)
            {
                Ok(log) if replicas.partitions.contains_key(&log) => None,
                Ok(_) => Some(ErrorCode::ReplicaNotAvailable),
                Err(error) => Some(error),
            };
            partition.error_code = code_of(outcome);
        }
    }
    response
}

/// Answers DescribeProducers for partitions led here.
pub(crate) fn producers(
    replicas: &Replicas,
    request: &DescribeProducersRequest,
) -> DescribeProducersResponse {
    let topics = request.topics.iter().map(|requested| {
        let partitions = requested.partition_indexes.iter().map(|index| {
            let answer = PartitionResponse::default().with_partition_index(*index);
            match producers_of(replicas, &requested.name, *index) {
                Ok(producers) => answer.with_active_producers(producers),
                Err(error) => answer.with_error_code(error.code()),
            }
        });
        TopicResponse::default()
            .with_name(requested.name.clone())
            .with_partitions(partitions.collect())
    });
    DescribeProducersResponse::default().with_topics(topics.collect())
}

fn producers_of(
    replicas: &Replicas,
    topic: &messages::TopicName,
    index: i32,
) -> Result<Vec<ProducerState>, ErrorCode> {
    check_topic_name(topic).map_err(|_| ErrorCode::InvalidTopicException)?;
    let partition = replicas.led_in(replicas.directory.named(topic, index)?, None)?;
    let producers = partition.log.producers().iter().map(|(id, entry)| {
        ProducerState::default()
            .with_producer_id(messages::ProducerId(id.0))
            .with_producer_epoch(entry.epoch.0.into())
            .with_last_sequence(entry.last_sequence().unwrap_or(-1))
            .with_last_timestamp(entry.last_timestamp)
            .with_coordinator_epoch(
                entry
                    .last_marker
                    .map_or(-1, |marker| marker.coordinator_epoch),
            )
            .with_current_txn_start_offset(entry.txn_start.map_or(-1, |start| start.0))
    });
    Ok(producers.collect())
}

fn to_wire_name(topic: &TopicName) -> messages::TopicName {
    messages::TopicName(StrBytes::from_string(topic.to_string()))
}
