//! Error responses of the APIs that repeat the error for each thing the request names (`error each`
//! in the API table). They are the same as from Kafka's `getErrorResponse`.

use tabmq_base::sorted::SortedSet;

use super::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnTopicResult,
};
use super::messages::alter_configs_response::AlterConfigsResourceResponse as Altered;
use super::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use super::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult,
};
use super::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use super::messages::api_versions_response::ApiVersion;
use super::messages::create_acls_response::AclCreationResult;
use super::messages::create_partitions_response::CreatePartitionsTopicResult;
use super::messages::create_topics_response::CreatableTopicResult;
use super::messages::delete_acls_response::DeleteAclsFilterResult;
use super::messages::delete_groups_response::DeletableGroupResult;
use super::messages::delete_records_response::{
    DeleteRecordsPartitionResult, DeleteRecordsTopicResult,
};
use super::messages::delete_topics_response::DeletableTopicResult;
use super::messages::describe_configs_response::DescribeConfigsResult;
use super::messages::describe_groups_response::DescribedGroup;
use super::messages::describe_producers_response as producers;
use super::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponseTopic;
use super::messages::describe_transactions_response::TransactionState;
use super::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult;
use super::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use super::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use super::messages::find_coordinator_response::Coordinator;
use super::messages::incremental_alter_configs_response::AlterConfigsResourceResponse as Incremented;
use super::messages::list_offsets_response::{
    ListOffsetsPartitionResponse, ListOffsetsTopicResponse,
};
use super::messages::metadata_response::MetadataResponseTopic;
use super::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use super::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponseTopic,
};
use super::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderTopicResult,
};
use super::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use super::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use super::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use super::messages::*;

use super::{ApiKey, ErrorCode, Refuse, StrBytes, supported_versions};

/// The first version of FindCoordinator for several coordinators at once.
const FIND_BATCHED: i16 = 4;
/// The first version of Fetch with topic ids. Its error response has no topics.
const FETCH_BY_ID: i16 = 13;
/// OffsetFetch has an error for each partition in versions 0 and 1, one for the whole response in 2
/// to 7, and one for each group from 8.
const OFFSET_FETCH_WHOLE: i16 = 2;
const OFFSET_FETCH_BATCHED: i16 = 8;
/// The first version of AddPartitionsToTxn for several transactions.
const ADD_BATCHED: i16 = 4;
/// The first version of JoinGroup whose protocol name may be null.
const JOIN_NULL_PROTOCOL: i16 = 7;

fn text(message: &str) -> StrBytes {
    StrBytes::from_string(message.to_owned())
}

impl Refuse for ApiVersionsRequest {
    type Answer = ApiVersionsResponse;

    /// The response to an unknown version contains only the API ApiVersions, so that the client can
    /// choose a supported version (KIP-511).
    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> ApiVersionsResponse {
        let (min, max) = supported_versions(ApiKey::ApiVersions);
        let named = (error == ErrorCode::UnsupportedVersion).then(|| {
            ApiVersion::default()
                .with_api_key(ApiKey::ApiVersions as i16)
                .with_min_version(min)
                .with_max_version(max)
        });
        ApiVersionsResponse::default()
            .with_error_code(error.code())
            .with_api_keys(Vec::from_iter(named))
    }
}

impl Refuse for AlterUserScramCredentialsRequest {
    type Answer = AlterUserScramCredentialsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let error_code = error.code();
        let error_message = Some(text(message));
        let mut seen = SortedSet::new();
        let refused = AlterUserScramCredentialsResult {
            error_code,
            error_message,
            ..Default::default()
        };
        let names = self
            .deletions
            .iter()
            .map(|it| &it.name)
            .chain(self.upsertions.iter().map(|it| &it.name));
        let names = names.filter(|name| seen.insert(name.as_str())).cloned();
        Self::Answer::default()
            .with_results(names.map(|name| refused.clone().with_user(name)).collect())
    }
}

impl Refuse for CreateAclsRequest {
    type Answer = CreateAclsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let refused = AclCreationResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)));
        Self::Answer::default().with_results(vec![refused; self.creations.len()])
    }
}

impl Refuse for DeleteAclsRequest {
    type Answer = DeleteAclsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let refused = DeleteAclsFilterResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)));
        Self::Answer::default().with_filter_results(vec![refused; self.filters.len()])
    }
}

impl Refuse for ProduceRequest {
    type Answer = ProduceResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> ProduceResponse {
        let topics = self.topic_data.iter().map(|topic| {
            let partitions = topic.partition_data.iter().map(|partition| {
                PartitionProduceResponse::default()
                    .with_index(partition.index)
                    .with_error_code(error.code())
                    .with_base_offset(-1)
                    .with_log_append_time_ms(-1)
                    .with_log_start_offset(-1)
            });
            TopicProduceResponse::default()
                .with_name(topic.name.clone())
                .with_topic_id(topic.topic_id)
                .with_partition_responses(partitions.collect())
        });
        ProduceResponse::default().with_responses(topics.collect())
    }
}

impl Refuse for InitProducerIdRequest {
    type Answer = InitProducerIdResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> InitProducerIdResponse {
        InitProducerIdResponse::default()
            .with_error_code(error.code())
            .with_producer_epoch(-1)
    }
}

impl Refuse for TxnOffsetCommitRequest {
    type Answer = TxnOffsetCommitResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> TxnOffsetCommitResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                TxnOffsetCommitResponsePartition::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error.code())
            });
            TxnOffsetCommitResponseTopic::default()
                .with_name(topic.name.clone())
                .with_topic_id(topic.topic_id)
                .with_partitions(partitions.collect())
        });
        TxnOffsetCommitResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for AddPartitionsToTxnRequest {
    type Answer = AddPartitionsToTxnResponse;

    /// From version 4 on, one error for the whole response.
    fn refuse(&self, version: i16, error: ErrorCode, _: &str) -> AddPartitionsToTxnResponse {
        let response = AddPartitionsToTxnResponse::default();
        if version >= ADD_BATCHED {
            return response.with_error_code(error.code());
        }
        let topics = self.v3_and_below_topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|index| {
                AddPartitionsToTxnPartitionResult::default()
                    .with_partition_index(*index)
                    .with_partition_error_code(error.code())
            });
            AddPartitionsToTxnTopicResult::default()
                .with_name(topic.name.clone())
                .with_results_by_partition(partitions.collect())
        });
        response.with_results_by_topic_v3_and_below(topics.collect())
    }
}

impl Refuse for WriteTxnMarkersRequest {
    type Answer = WriteTxnMarkersResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> WriteTxnMarkersResponse {
        let markers = self.markers.iter().map(|marker| {
            let topics = marker.topics.iter().map(|topic| {
                let partitions = topic.partition_indexes.iter().map(|index| {
                    WritableTxnMarkerPartitionResult::default()
                        .with_partition_index(*index)
                        .with_error_code(error.code())
                });
                WritableTxnMarkerTopicResult::default()
                    .with_name(topic.name.clone())
                    .with_partitions(partitions.collect())
            });
            WritableTxnMarkerResult::default()
                .with_producer_id(marker.producer_id)
                .with_topics(topics.collect())
        });
        WriteTxnMarkersResponse::default().with_markers(markers.collect())
    }
}

impl Refuse for DescribeTransactionsRequest {
    type Answer = DescribeTransactionsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> DescribeTransactionsResponse {
        let states = self.transactional_ids.iter().map(|id| {
            TransactionState::default()
                .with_transactional_id(id.clone())
                .with_error_code(error.code())
        });
        DescribeTransactionsResponse::default().with_transaction_states(states.collect())
    }
}

impl Refuse for FetchRequest {
    type Answer = FetchResponse;

    fn refuse(&self, version: i16, error: ErrorCode, _: &str) -> FetchResponse {
        let topics = self
            .topics
            .iter()
            .filter(|_| version < FETCH_BY_ID)
            .map(|topic| {
                let partitions = topic.partitions.iter().map(|partition| {
                    PartitionData::default()
                        .with_partition_index(partition.partition)
                        .with_error_code(error.code())
                        .with_high_watermark(-1)
                });
                FetchableTopicResponse::default()
                    .with_topic(topic.topic.clone())
                    .with_partitions(partitions.collect())
            });
        FetchResponse::default()
            .with_error_code(error.code())
            .with_responses(topics.collect())
    }
}

impl Refuse for ListOffsetsRequest {
    type Answer = ListOffsetsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> ListOffsetsResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                ListOffsetsPartitionResponse::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error.code())
            });
            ListOffsetsTopicResponse::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        ListOffsetsResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for MetadataRequest {
    type Answer = MetadataResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> MetadataResponse {
        let topics = self.topics.iter().flatten().map(|topic| {
            MetadataResponseTopic::default()
                // Some versions allow a null name in the request but not in the response.
                .with_name(Some(topic.name.clone().unwrap_or_default()))
                .with_topic_id(topic.topic_id)
                .with_error_code(error.code())
        });
        MetadataResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for DescribeTopicPartitionsRequest {
    type Answer = DescribeTopicPartitionsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> DescribeTopicPartitionsResponse {
        let topics = self.topics.iter().map(|topic| {
            DescribeTopicPartitionsResponseTopic::default()
                .with_name(Some(topic.name.clone()))
                .with_error_code(error.code())
        });
        DescribeTopicPartitionsResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for FindCoordinatorRequest {
    type Answer = FindCoordinatorResponse;

    fn refuse(&self, version: i16, error: ErrorCode, message: &str) -> FindCoordinatorResponse {
        let no_broker = BrokerId(-1);
        if version < FIND_BATCHED {
            return FindCoordinatorResponse::default()
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
                .with_node_id(no_broker)
                .with_port(-1);
        }
        let coordinators = self.coordinator_keys.iter().map(|key| {
            Coordinator::default()
                .with_key(key.clone())
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
                .with_node_id(no_broker)
                .with_port(-1)
        });
        FindCoordinatorResponse::default().with_coordinators(coordinators.collect())
    }
}

impl Refuse for DescribeConfigsRequest {
    type Answer = DescribeConfigsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> DescribeConfigsResponse {
        let results = self.resources.iter().map(|resource| {
            DescribeConfigsResult::default()
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone())
        });
        DescribeConfigsResponse::default().with_results(results.collect())
    }
}

impl Refuse for DeleteRecordsRequest {
    type Answer = DeleteRecordsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> DeleteRecordsResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                DeleteRecordsPartitionResult::default()
                    .with_partition_index(partition.partition_index)
                    .with_low_watermark(-1)
                    .with_error_code(error.code())
            });
            DeleteRecordsTopicResult::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        DeleteRecordsResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for OffsetForLeaderEpochRequest {
    type Answer = OffsetForLeaderEpochResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> OffsetForLeaderEpochResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                EpochEndOffset::default()
                    .with_partition(partition.partition)
                    .with_error_code(error.code())
            });
            OffsetForLeaderTopicResult::default()
                .with_topic(topic.topic.clone())
                .with_partitions(partitions.collect())
        });
        OffsetForLeaderEpochResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for DescribeProducersRequest {
    type Answer = DescribeProducersResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> DescribeProducersResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partition_indexes.iter().map(|index| {
                producers::PartitionResponse::default()
                    .with_partition_index(*index)
                    .with_error_code(error.code())
                    .with_error_message(Some(text(message)))
            });
            producers::TopicResponse::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        DescribeProducersResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for JoinGroupRequest {
    type Answer = JoinGroupResponse;

    fn refuse(&self, version: i16, error: ErrorCode, _: &str) -> JoinGroupResponse {
        let unknown = (version < JOIN_NULL_PROTOCOL).then(StrBytes::default);
        JoinGroupResponse::default()
            .with_error_code(error.code())
            .with_generation_id(-1)
            .with_protocol_name(unknown)
            .with_member_id(self.member_id.clone())
    }
}

impl Refuse for OffsetCommitRequest {
    type Answer = OffsetCommitResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> OffsetCommitResponse {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                OffsetCommitResponsePartition::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error.code())
            });
            OffsetCommitResponseTopic::default()
                .with_name(topic.name.clone())
                .with_topic_id(topic.topic_id)
                .with_partitions(partitions.collect())
        });
        OffsetCommitResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for OffsetFetchRequest {
    type Answer = OffsetFetchResponse;

    fn refuse(&self, version: i16, error: ErrorCode, _: &str) -> OffsetFetchResponse {
        if version >= OFFSET_FETCH_BATCHED {
            let groups = self.groups.iter().map(|group| {
                OffsetFetchResponseGroup::default()
                    .with_group_id(group.group_id.clone())
                    .with_error_code(error.code())
            });
            return OffsetFetchResponse::default().with_groups(groups.collect());
        }
        if version >= OFFSET_FETCH_WHOLE {
            return OffsetFetchResponse::default().with_error_code(error.code());
        }
        let topics = self.topics.iter().flatten().map(|topic| {
            let partitions = topic.partition_indexes.iter().map(|index| {
                OffsetFetchResponsePartition::default()
                    .with_partition_index(*index)
                    .with_committed_offset(-1)
                    .with_metadata(Some(StrBytes::default()))
                    .with_error_code(error.code())
            });
            OffsetFetchResponseTopic::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        OffsetFetchResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for ConsumerGroupDescribeRequest {
    type Answer = ConsumerGroupDescribeResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> Self::Answer {
        let groups = self.group_ids.iter().map(|group| {
            consumer_group_describe_response::DescribedGroup::default()
                .with_group_id(group.clone())
                .with_error_code(error.code())
        });
        ConsumerGroupDescribeResponse::default().with_groups(groups.collect())
    }
}

macro_rules! share_state {
    ($request:ident, $response:ident, $module:ident, $result:ident) => {
        impl Refuse for $request {
            type Answer = $response;

            fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> $response {
                let topics = self.topics.iter().map(|topic| {
                    let partitions = topic.partitions.iter().map(|asked| {
                        $module::PartitionResult::default()
                            .with_partition(asked.partition)
                            .with_error_code(error.code())
                            .with_error_message(Some(text(message)))
                    });
                    $module::$result::default()
                        .with_topic_id(topic.topic_id)
                        .with_partitions(partitions.collect())
                });
                $response::default().with_results(topics.collect())
            }
        }
    };
}

share_state!(
    ReadShareGroupStateRequest,
    ReadShareGroupStateResponse,
    read_share_group_state_response,
    ReadStateResult
);
share_state!(
    WriteShareGroupStateRequest,
    WriteShareGroupStateResponse,
    write_share_group_state_response,
    WriteStateResult
);
share_state!(
    DeleteShareGroupStateRequest,
    DeleteShareGroupStateResponse,
    delete_share_group_state_response,
    DeleteStateResult
);

share_state!(
    InitializeShareGroupStateRequest,
    InitializeShareGroupStateResponse,
    initialize_share_group_state_response,
    InitializeStateResult
);
share_state!(
    ReadShareGroupStateSummaryRequest,
    ReadShareGroupStateSummaryResponse,
    read_share_group_state_summary_response,
    ReadStateSummaryResult
);

impl Refuse for DescribeShareGroupOffsetsRequest {
    type Answer = DescribeShareGroupOffsetsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> Self::Answer {
        let groups = self.groups.iter().map(|group| {
            describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup::default()
                .with_group_id(group.group_id.clone())
                .with_error_code(error.code())
        });
        DescribeShareGroupOffsetsResponse::default().with_groups(groups.collect())
    }
}

impl Refuse for ShareGroupDescribeRequest {
    type Answer = ShareGroupDescribeResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> Self::Answer {
        let groups = self.group_ids.iter().map(|group| {
            share_group_describe_response::DescribedGroup::default()
                .with_group_id(group.clone())
                .with_error_code(error.code())
        });
        ShareGroupDescribeResponse::default().with_groups(groups.collect())
    }
}

impl Refuse for DescribeGroupsRequest {
    type Answer = DescribeGroupsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> DescribeGroupsResponse {
        let groups = self.groups.iter().map(|group| {
            DescribedGroup::default()
                .with_group_id(group.clone())
                .with_error_code(error.code())
        });
        DescribeGroupsResponse::default().with_groups(groups.collect())
    }
}

impl Refuse for DeleteGroupsRequest {
    type Answer = DeleteGroupsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> DeleteGroupsResponse {
        let results = self.groups_names.iter().map(|group| {
            DeletableGroupResult::default()
                .with_group_id(group.clone())
                .with_error_code(error.code())
        });
        DeleteGroupsResponse::default().with_results(results.collect())
    }
}

impl Refuse for CreateTopicsRequest {
    type Answer = CreateTopicsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> CreateTopicsResponse {
        let topics = self.topics.iter().map(|topic| {
            CreatableTopicResult::default()
                .with_name(topic.name.clone())
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
        });
        CreateTopicsResponse::default().with_topics(topics.collect())
    }
}

impl Refuse for DeleteTopicsRequest {
    type Answer = DeleteTopicsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> DeleteTopicsResponse {
        let by_name = self
            .topic_names
            .iter()
            .map(|name| (Some(name.clone()), Default::default()));
        let by_name_or_id = self
            .topics
            .iter()
            .map(|topic| (topic.name.clone(), topic.topic_id));
        let topics = by_name.chain(by_name_or_id).map(|(name, id)| {
            DeletableTopicResult::default()
                .with_name(name)
                .with_topic_id(id)
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
        });
        DeleteTopicsResponse::default().with_responses(topics.collect())
    }
}

impl Refuse for CreatePartitionsRequest {
    type Answer = CreatePartitionsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> CreatePartitionsResponse {
        let topics = self.topics.iter().map(|topic| {
            CreatePartitionsTopicResult::default()
                .with_name(topic.name.clone())
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
        });
        CreatePartitionsResponse::default().with_results(topics.collect())
    }
}

impl Refuse for AlterConfigsRequest {
    type Answer = AlterConfigsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> AlterConfigsResponse {
        let resources = self.resources.iter().map(|resource| {
            Altered::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone())
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
        });
        AlterConfigsResponse::default().with_responses(resources.collect())
    }
}

impl Refuse for IncrementalAlterConfigsRequest {
    type Answer = IncrementalAlterConfigsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> IncrementalAlterConfigsResponse {
        let resources = self.resources.iter().map(|resource| {
            Incremented::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone())
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
        });
        IncrementalAlterConfigsResponse::default().with_responses(resources.collect())
    }
}

impl Refuse for ElectLeadersRequest {
    type Answer = ElectLeadersResponse;

    /// Each partition has the error as well, because version 0 has no error for the whole response.
    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> ElectLeadersResponse {
        let topics = self.topic_partitions.iter().flatten().map(|topic| {
            let partitions = topic.partitions.iter().map(|index| {
                PartitionResult::default()
                    .with_partition_id(*index)
                    .with_error_code(error.code())
                    .with_error_message(Some(text(message)))
            });
            ReplicaElectionResult::default()
                .with_topic(topic.topic.clone())
                .with_partition_result(partitions.collect())
        });
        ElectLeadersResponse::default()
            .with_error_code(error.code())
            .with_replica_election_results(topics.collect())
    }
}

impl Refuse for AlterPartitionReassignmentsRequest {
    type Answer = AlterPartitionReassignmentsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                ReassignablePartitionResponse::default()
                    .with_partition_index(partition.partition_index)
                    .with_error_code(error.code())
                    .with_error_message(Some(text(message)))
            });
            ReassignableTopicResponse::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        Self::Answer::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)))
            .with_responses(topics.collect())
    }
}

impl Refuse for DescribeUserScramCredentialsRequest {
    type Answer = DescribeUserScramCredentialsResponse;

    /// As in Kafka, the results have no names.
    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> Self::Answer {
        let refused = DescribeUserScramCredentialsResult::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)));
        Self::Answer::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)))
            .with_results(vec![refused; self.users.as_ref().map_or(0, Vec::len)])
    }
}

impl Refuse for DescribeClientQuotasRequest {
    type Answer = DescribeClientQuotasResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> DescribeClientQuotasResponse {
        DescribeClientQuotasResponse::default()
            .with_error_code(error.code())
            .with_error_message(Some(text(message)))
            .with_entries(None)
    }
}

impl Refuse for AlterClientQuotasRequest {
    type Answer = AlterClientQuotasResponse;

    fn refuse(&self, _: i16, error: ErrorCode, message: &str) -> AlterClientQuotasResponse {
        let entries = self.entries.iter().map(|entry| {
            let entity = entry.entity.iter().map(|part| {
                alter_client_quotas_response::EntityData::default()
                    .with_entity_type(part.entity_type.clone())
                    .with_entity_name(part.entity_name.clone())
            });
            alter_client_quotas_response::EntryData::default()
                .with_error_code(error.code())
                .with_error_message(Some(text(message)))
                .with_entity(entity.collect())
        });
        AlterClientQuotasResponse::default().with_entries(entries.collect())
    }
}

impl Refuse for AlterReplicaLogDirsRequest {
    type Answer = AlterReplicaLogDirsResponse;

    fn refuse(&self, _: i16, error: ErrorCode, _: &str) -> AlterReplicaLogDirsResponse {
        let topics = self.dirs.iter().flat_map(|dir| &dir.topics).map(|topic| {
            let partitions = topic.partitions.iter().map(|index| {
                AlterReplicaLogDirPartitionResult::default()
                    .with_partition_index(*index)
                    .with_error_code(error.code())
            });
            AlterReplicaLogDirTopicResult::default()
                .with_topic_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        AlterReplicaLogDirsResponse::default().with_results(topics.collect())
    }
}
