//! The requests about topics, their partitions and their records.

use tabmq_base::types::Uuid;
use tabmq_protocol::Request;
use tabmq_protocol::messages::alter_partition_reassignments_request::{
    ReassignablePartition, ReassignableTopic,
};
use tabmq_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsTopic,
};
use tabmq_protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use tabmq_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsTopic,
};
use tabmq_protocol::messages::delete_topics_request::DeleteTopicState;
use tabmq_protocol::messages::elect_leaders_request::TopicPartitions;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::{
    self, AlterPartitionReassignmentsRequest, CreatePartitionsRequest, CreateTopicsRequest,
    DeleteRecordsRequest, DeleteTopicsRequest, ElectLeadersRequest, ListOffsetsRequest,
    ListPartitionReassignmentsRequest, MetadataRequest,
};

use super::{PATIENCE_MS, text};
use crate::admin::calls::{NewPartitions, NewReplicas, NewTopic};
use crate::wire_topic;

pub(super) fn create(topics: &[NewTopic], validate_only: bool) -> Request {
    let topics = topics.iter().map(|topic| {
        let configs = topic.configs.iter().map(|(name, value)| {
            CreatableTopicConfig::default()
                .with_name(text(name))
                .with_value(Some(text(value)))
        });
        let assignments = topic.replicas.iter().map(|(partition, replicas)| {
            CreatableReplicaAssignment::default()
                .with_partition_index(*partition)
                .with_broker_ids(replicas.iter().map(|id| messages::BrokerId(*id)).collect())
        });
        CreatableTopic::default()
            .with_assignments(assignments.collect())
            .with_name(wire_topic(&topic.topic))
            .with_num_partitions(topic.partitions.unwrap_or(-1))
            .with_replication_factor(topic.replication_factor.unwrap_or(-1))
            .with_configs(configs.collect())
    });
    CreateTopicsRequest::default()
        .with_topics(topics.collect())
        .with_validate_only(validate_only)
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn delete(topics: &[String]) -> Request {
    let states = topics
        .iter()
        .map(|t| DeleteTopicState::default().with_name(Some(wire_topic(t))));
    DeleteTopicsRequest::default()
        .with_topics(states.collect())
        // Versions before 6 have only this list.
        .with_topic_names(topics.iter().map(|topic| wire_topic(topic)).collect())
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn create_partitions(topics: &[NewPartitions], validate_only: bool) -> Request {
    let topics = topics.iter().map(|(topic, count, replicas)| {
        let assignments = replicas.iter().map(|ids| {
            CreatePartitionsAssignment::default()
                .with_broker_ids(ids.iter().map(|id| messages::BrokerId(*id)).collect())
        });
        CreatePartitionsTopic::default()
            .with_name(wire_topic(topic))
            .with_count(*count)
            .with_assignments((!replicas.is_empty()).then(|| assignments.collect()))
    });
    CreatePartitionsRequest::default()
        .with_topics(topics.collect())
        .with_validate_only(validate_only)
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn metadata(topics: Option<&[String]>) -> Request {
    let topics = topics.map(|topics| {
        topics
            .iter()
            .map(|t| MetadataRequestTopic::default().with_name(Some(wire_topic(t))))
            .collect()
    });
    MetadataRequest::default()
        .with_topics(topics)
        .with_allow_auto_topic_creation(false)
        .into()
}

pub(super) fn list_offsets(
    topic: &str,
    timestamp: i64,
    read_committed: bool,
    led: &[i32],
) -> Request {
    let asked = led.iter().map(|partition| {
        ListOffsetsPartition::default()
            .with_partition_index(*partition)
            .with_timestamp(timestamp)
    });
    let topic = ListOffsetsTopic::default()
        .with_name(wire_topic(topic))
        .with_partitions(asked.collect());
    ListOffsetsRequest::default()
        .with_isolation_level(i8::from(read_committed))
        .with_replica_id(messages::BrokerId(-1))
        .with_topics(vec![topic])
        .into()
}

pub(super) fn delete_records(
    topic: &str,
    id: Option<Uuid>,
    wanted: &[(i32, i64)],
    led: &[i32],
) -> Request {
    let wanted = wanted
        .iter()
        .filter(|(partition, _)| led.contains(partition));
    let asked = wanted.map(|(partition, offset)| {
        DeleteRecordsPartition::default()
            .with_partition_index(*partition)
            .with_offset(*offset)
    });
    let topic = DeleteRecordsTopic::default()
        .with_topic_id(id.unwrap_or_default())
        .with_name(wire_topic(topic))
        .with_partitions(asked.collect());
    DeleteRecordsRequest::default()
        .with_topics(vec![topic])
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn alter_reassignments(topics: &[(String, Vec<NewReplicas>)]) -> Request {
    let topics = topics.iter().map(|(topic, partitions)| {
        let partitions = partitions.iter().map(|(partition, replicas)| {
            let ids = |ids: &Vec<i32>| ids.iter().map(|id| messages::BrokerId(*id)).collect();
            ReassignablePartition::default()
                .with_partition_index(*partition)
                .with_replicas(replicas.as_ref().map(ids))
        });
        ReassignableTopic::default()
            .with_name(wire_topic(topic))
            .with_partitions(partitions.collect())
    });
    AlterPartitionReassignmentsRequest::default()
        .with_topics(topics.collect())
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn list_reassignments(topics: Option<&[(String, Vec<i32>)]>) -> Request {
    let topics = topics.map(|topics| {
        let asked = topics.iter().map(|(topic, partitions)| {
            ListPartitionReassignmentsTopics::default()
                .with_name(wire_topic(topic))
                .with_partition_indexes(partitions.clone())
        });
        asked.collect()
    });
    ListPartitionReassignmentsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(PATIENCE_MS)
        .into()
}

pub(super) fn elect_leaders(unclean: bool, partitions: Option<&[(String, Vec<i32>)]>) -> Request {
    let asked = partitions.map(|topics| {
        let asked = topics.iter().map(|(topic, partitions)| {
            TopicPartitions::default()
                .with_topic(wire_topic(topic))
                .with_partitions(partitions.clone())
        });
        asked.collect()
    });
    ElectLeadersRequest::default()
        .with_election_type(i8::from(unclean))
        .with_topic_partitions(asked)
        .with_timeout_ms(PATIENCE_MS)
        .into()
}
