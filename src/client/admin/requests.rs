//! Turns an admin's call into requests.

use tabmq_base::config::METADATA_TOPIC;
use tabmq_protocol::messages::alter_partition_reassignments_request::{
    ReassignablePartition, ReassignableTopic,
};
use tabmq_protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use tabmq_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsTopic,
};
use tabmq_protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use tabmq_protocol::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use tabmq_protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use tabmq_protocol::messages::delete_topics_request::DeleteTopicState;
use tabmq_protocol::messages::describe_configs_request::DescribeConfigsResource;
use tabmq_protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use tabmq_protocol::messages::elect_leaders_request::TopicPartitions;
use tabmq_protocol::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use tabmq_protocol::messages::offset_fetch_request::OffsetFetchRequestTopic;
use tabmq_protocol::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use tabmq_protocol::messages::{
    self, AddRaftVoterRequest, AlterPartitionReassignmentsRequest, AlterShareGroupOffsetsRequest,
    ConsumerGroupDescribeRequest, CreatePartitionsRequest, CreateTopicsRequest, DeleteGroupsRequest,
    DeleteRecordsRequest, DeleteShareGroupOffsetsRequest, DeleteTopicsRequest, DescribeClusterRequest,
    DescribeConfigsRequest, DescribeGroupsRequest, DescribeLogDirsRequest, DescribeProducersRequest,
    DescribeQuorumRequest, DescribeShareGroupOffsetsRequest, DescribeTransactionsRequest,
    ElectLeadersRequest, IncrementalAlterConfigsRequest, InitProducerIdRequest, LeaveGroupRequest,
    ListConfigResourcesRequest, ListGroupsRequest, ListOffsetsRequest, ListPartitionReassignmentsRequest,
    ListTransactionsRequest, MetadataRequest, OffsetCommitRequest, OffsetFetchRequest,
    RemoveRaftVoterRequest, ShareGroupDescribeRequest, ShareGroupHeartbeatRequest, UnregisterBrokerRequest,
    WriteTxnMarkersRequest, add_raft_voter_request, describe_producers_request, describe_quorum_request,
};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

use super::super::wire_topic;
use super::calls::AdminCall;

/// The epoch of the heartbeat with which a member leaves.
const LEAVES: i32 = -1;
/// The epoch of the heartbeat with which a static member leaves, and keeps its partitions.
const AWAY: i32 = -2;

/// The newest API version whose fields a call needs.
pub(super) fn version_max(call: &AdminCall) -> i16 {
    match call {
        AdminCall::FetchOffsets { .. } => 7,
        AdminCall::SetOffsets { .. } | AdminCall::CommitOffsets { .. } => 9,
        AdminCall::FetchTopicMetadata(_) => 12,
        _ => i16::MAX,
    }
}

/// A group that DescribeGroups does not know may be a consumer group, and else a share group: the next request that asks for
/// it.
pub(super) fn follow_up(gathered: &[Response]) -> Option<Request> {
    match gathered {
        [Response::DescribeGroups(body)] => {
            let unknown = body.groups.iter().filter(|group| group.group_state.as_str() == "Dead");
            let ids: Vec<_> = unknown.map(|group| group.group_id.clone()).collect();
            (!ids.is_empty()).then(|| ConsumerGroupDescribeRequest::default().with_group_ids(ids).into())
        }
        [Response::DescribeGroups(_), Response::ConsumerGroupDescribe(body)] => {
            let unknown =
                body.groups.iter().filter(|group| group.error_code == ErrorCode::GroupIdNotFound.code());
            let ids: Vec<_> = unknown.map(|group| group.group_id.clone()).collect();
            (!ids.is_empty()).then(|| ShareGroupDescribeRequest::default().with_group_ids(ids).into())
        }
        _ => None,
    }
}

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

/// The request of a call to one broker. `partitions` are the partitions that this broker leads.
pub(super) fn request(call: &AdminCall, partitions: Option<&[i32]>) -> Request {
    const PATIENCE_MS: i32 = 10_000;
    match call {
        AdminCall::CreateTopics { topics, validate_only } => {
            let topics = topics.iter().map(|topic| {
                let configs = topic.configs.iter().map(|(name, value)| {
                    CreatableTopicConfig::default().with_name(text(name)).with_value(Some(text(value)))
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
                .with_validate_only(*validate_only)
                .with_timeout_ms(PATIENCE_MS)
                .into()
        }
        AdminCall::DeleteTopics(topics) => {
            let states = topics.iter().map(|t| DeleteTopicState::default().with_name(Some(wire_topic(t))));
            DeleteTopicsRequest::default().with_topics(states.collect()).with_timeout_ms(PATIENCE_MS).into()
        }
        AdminCall::CreatePartitions { topics, validate_only } => {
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
                .with_validate_only(*validate_only)
                .with_timeout_ms(PATIENCE_MS)
                .into()
        }
        AdminCall::FetchTopicMetadata(topics) => {
            let topics = topics.as_ref().map(|topics| {
                topics
                    .iter()
                    .map(|t| MetadataRequestTopic::default().with_name(Some(wire_topic(t))))
                    .collect()
            });
            MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(false).into()
        }
        AdminCall::DescribeLogDirs(_) => DescribeLogDirsRequest::default().with_topics(None).into(),
        AdminCall::ListOffsets { topic, timestamp, read_committed, .. } => {
            let asked = partitions.unwrap_or_default().iter().map(|partition| {
                ListOffsetsPartition::default().with_partition_index(*partition).with_timestamp(*timestamp)
            });
            let topic =
                ListOffsetsTopic::default().with_name(wire_topic(topic)).with_partitions(asked.collect());
            ListOffsetsRequest::default()
                .with_isolation_level(i8::from(*read_committed))
                .with_replica_id(messages::BrokerId(-1))
                .with_topics(vec![topic])
                .into()
        }
        AdminCall::DeleteRecords { topic, partitions: wanted } => {
            let led = partitions.unwrap_or_default();
            let wanted = wanted.iter().filter(|(partition, _)| led.contains(partition));
            let asked = wanted.map(|(partition, offset)| {
                DeleteRecordsPartition::default().with_partition_index(*partition).with_offset(*offset)
            });
            let topic =
                DeleteRecordsTopic::default().with_name(wire_topic(topic)).with_partitions(asked.collect());
            DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(PATIENCE_MS).into()
        }
        AdminCall::FetchOffsets { group, topics } => {
            let topics = topics.as_ref().map(|topics| {
                let asked = topics.iter().map(|(topic, partitions)| {
                    OffsetFetchRequestTopic::default()
                        .with_name(wire_topic(topic))
                        .with_partition_indexes(partitions.clone())
                });
                asked.collect()
            });
            OffsetFetchRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_topics(topics)
                .into()
        }
        AdminCall::FetchShareOffsets(group) => {
            let group = DescribeShareGroupOffsetsRequestGroup::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_topics(None);
            DescribeShareGroupOffsetsRequest::default().with_groups(vec![group]).into()
        }
        AdminCall::SetShareOffsets { group, topic, partitions } => {
            let offsets = partitions.iter().map(|(partition, offset)| {
                AlterShareGroupOffsetsRequestPartition::default()
                    .with_partition_index(*partition)
                    .with_start_offset(*offset)
            });
            let topic = AlterShareGroupOffsetsRequestTopic::default()
                .with_topic_name(wire_topic(topic))
                .with_partitions(offsets.collect());
            AlterShareGroupOffsetsRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_topics(vec![topic])
                .into()
        }
        AdminCall::DeleteShareOffsets { group, topics } => {
            let topics = topics.iter().map(|topic| {
                DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(wire_topic(topic))
            });
            DeleteShareGroupOffsetsRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_topics(topics.collect())
                .into()
        }
        AdminCall::SetOffsets { group, topic, partitions } => {
            let partitions = partitions.iter().map(|&(partition, offset)| (partition, offset, None));
            let (group, topic, partitions) = (group.clone(), topic.clone(), partitions.collect());
            request(&AdminCall::CommitOffsets { group, topic, partitions }, None)
        }
        AdminCall::CommitOffsets { group, topic, partitions } => {
            let offsets = partitions.iter().map(|(partition, offset, metadata)| {
                OffsetCommitRequestPartition::default()
                    .with_partition_index(*partition)
                    .with_committed_offset(*offset)
                    .with_committed_leader_epoch(-1)
                    .with_committed_metadata(Some(text(metadata.as_deref().unwrap_or_default())))
            });
            let topic = OffsetCommitRequestTopic::default()
                .with_name(wire_topic(topic))
                .with_partitions(offsets.collect());
            OffsetCommitRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_generation_id_or_member_epoch(-1)
                .with_topics(vec![topic])
                .into()
        }
        AdminCall::DescribeCluster => DescribeClusterRequest::default().into(),
        AdminCall::DescribeConfigs(resources) => {
            let resources = resources.iter().map(|(kind, name)| {
                DescribeConfigsResource::default()
                    .with_resource_type(*kind)
                    .with_resource_name(text(name))
                    .with_configuration_keys(None)
            });
            DescribeConfigsRequest::default()
                .with_resources(resources.collect())
                .with_include_synonyms(true)
                .with_include_documentation(true)
                .into()
        }
        AdminCall::AlterConfigs { resources, validate_only } => {
            let resources = resources.iter().map(|(kind, name, configs)| {
                let configs = configs.iter().map(|(name, value)| {
                    AlterableConfig::default()
                        .with_name(text(name))
                        .with_config_operation(i8::from(value.is_none()))
                        .with_value(value.as_deref().map(text))
                });
                AlterConfigsResource::default()
                    .with_resource_type(*kind)
                    .with_resource_name(text(name))
                    .with_configs(configs.collect())
            });
            IncrementalAlterConfigsRequest::default()
                .with_resources(resources.collect())
                .with_validate_only(*validate_only)
                .into()
        }
        AdminCall::AlterPartitionReassignments(topics) => {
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
        AdminCall::ListPartitionReassignments(topics) => {
            let topics = topics.as_ref().map(|topics| {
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
        AdminCall::ElectLeaders { unclean, partitions } => {
            let asked = partitions.as_ref().map(|topics| {
                let asked = topics.iter().map(|(topic, partitions)| {
                    TopicPartitions::default()
                        .with_topic(wire_topic(topic))
                        .with_partitions(partitions.clone())
                });
                asked.collect()
            });
            ElectLeadersRequest::default()
                .with_election_type(i8::from(*unclean))
                .with_topic_partitions(asked)
                .with_timeout_ms(PATIENCE_MS)
                .into()
        }
        AdminCall::UnregisterBroker(id) => {
            UnregisterBrokerRequest::default().with_broker_id(messages::BrokerId(*id)).into()
        }
        AdminCall::ListConfigResources(kind) => {
            ListConfigResourcesRequest::default().with_resource_types(vec![*kind]).into()
        }
        AdminCall::ListGroups => ListGroupsRequest::default().into(),
        AdminCall::DescribeGroups(groups) => {
            let groups = groups.iter().map(|group| messages::GroupId(text(group)));
            DescribeGroupsRequest::default().with_groups(groups.collect()).into()
        }
        AdminCall::DeleteGroups(groups) => {
            let groups = groups.iter().map(|group| messages::GroupId(text(group)));
            DeleteGroupsRequest::default().with_groups_names(groups.collect()).into()
        }
        AdminCall::ListTransactions(filter) => {
            let producers = filter.producer_ids.iter().map(|id| messages::ProducerId(*id));
            ListTransactionsRequest::default()
                .with_state_filters(filter.states.iter().map(|state| text(state)).collect())
                .with_producer_id_filters(producers.collect())
                .with_duration_filter(filter.duration.unwrap_or(-1))
                .with_transactional_id_pattern(filter.pattern.as_deref().map(text))
                .into()
        }
        AdminCall::DescribeTransaction(id) => {
            DescribeTransactionsRequest::default().with_transactional_ids(vec![text(id).into()]).into()
        }
        AdminCall::DescribeProducers { topic, .. } => {
            let topic = describe_producers_request::TopicRequest::default()
                .with_name(wire_topic(topic))
                .with_partition_indexes(partitions.unwrap_or_default().to_vec());
            DescribeProducersRequest::default().with_topics(vec![topic]).into()
        }
        AdminCall::AbortTransaction(txn) => {
            let topic = WritableTxnMarkerTopic::default()
                .with_name(wire_topic(&txn.topic))
                .with_partition_indexes(vec![txn.partition]);
            let marker = WritableTxnMarker::default()
                .with_producer_id(messages::ProducerId(txn.producer_id))
                .with_producer_epoch(txn.producer_epoch)
                .with_coordinator_epoch(txn.coordinator_epoch)
                .with_transaction_result(false)
                .with_topics(vec![topic]);
            WriteTxnMarkersRequest::default().with_markers(vec![marker]).into()
        }
        // As in Kafka, a new producer with the same id aborts the transaction of the last one.
        AdminCall::ForceTerminateTransaction(id) => InitProducerIdRequest::default()
            .with_transactional_id(Some(text(id).into()))
            .with_transaction_timeout_ms(PATIENCE_MS)
            .with_producer_epoch(-1)
            .into(),
        AdminCall::RemoveMembers { group, members, reason } => {
            let members = members.iter().map(|member| {
                MemberIdentity::default().with_member_id(text(member)).with_reason(Some(text(reason)))
            });
            LeaveGroupRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_members(members.collect())
                .into()
        }
        AdminCall::RemoveShareMember { group, member } => ShareGroupHeartbeatRequest::default()
            .with_group_id(messages::GroupId(text(group)))
            .with_member_id(text(member))
            .with_member_epoch(LEAVES)
            .into(),
        AdminCall::ReleaseStaticMember { group, member, instance } => {
            messages::ConsumerGroupHeartbeatRequest::default()
                .with_group_id(messages::GroupId(text(group)))
                .with_member_id(text(member))
                .with_instance_id(Some(text(instance)))
                .with_member_epoch(AWAY)
                .into()
        }
        AdminCall::DescribeQuorum => {
            let partition = describe_quorum_request::PartitionData::default();
            let topic = describe_quorum_request::TopicData::default()
                .with_topic_name(wire_topic(METADATA_TOPIC))
                .with_partitions(vec![partition]);
            DescribeQuorumRequest::default().with_topics(vec![topic]).into()
        }
        AdminCall::AddRaftVoter { id, directory, host, port } => {
            let listener = add_raft_voter_request::Listener::default()
                .with_name(text("PLAINTEXT"))
                .with_host(text(host))
                .with_port(*port);
            // By default the cluster id would be "", which no cluster has.
            AddRaftVoterRequest::default()
                .with_cluster_id(None)
                .with_timeout_ms(PATIENCE_MS)
                .with_voter_id(*id)
                .with_voter_directory_id(*directory)
                .with_listeners(vec![listener])
                .into()
        }
        AdminCall::RemoveRaftVoter { id, directory } => RemoveRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(*id)
            .with_voter_directory_id(*directory)
            .into(),
        AdminCall::Close => unreachable!("closing asks nobody"),
    }
}
