//! Builds responses and parts of them.

use tabmq_base::types::Uuid;
use tabmq_protocol::messages::delete_groups_response::DeletableGroupResult;
use tabmq_protocol::messages::describe_groups_response::DescribedGroup;
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::leave_group_response::MemberResponse;
use tabmq_protocol::messages::offset_commit_request::OffsetCommitRequestTopic;
use tabmq_protocol::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use tabmq_protocol::messages::offset_fetch_request::OffsetFetchRequestGroup;
use tabmq_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions,
    OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};
use tabmq_protocol::messages::{
    GroupId, HeartbeatResponse, JoinGroupResponse, LeaveGroupResponse, OffsetCommitResponse,
    OffsetFetchResponse, SyncGroupResponse, TopicName,
};
use tabmq_protocol::{ErrorCode, GroupRequest, Response, StrBytes};

use super::schema::OffsetValue;

/// Converts a text to the protocol's string type.
pub(super) fn wire(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// The response to `request` with `error` in every error code field that the version has.
pub(super) fn error_response(request: &GroupRequest, version: i16, error: ErrorCode) -> Response {
    match request {
        // Loading is no reason for a member to act, so its heartbeat succeeds, as in Kafka.
        GroupRequest::Heartbeat(_) if error == ErrorCode::CoordinatorLoadInProgress => {
            HeartbeatResponse::default().into()
        }
        request => request.refuse(version, error, ""),
    }
}

/// A JoinGroup response with an error.
pub(super) fn join_error(member: &str, version: i16, error: ErrorCode) -> JoinGroupResponse {
    let response = JoinGroupResponse::default()
        .with_member_id(wire(member))
        .with_generation_id(-1)
        .with_protocol_name(None)
        .with_error_code(error.code());
    for_join_version(response, version)
}

/// Adapts a JoinGroup response to its version.
pub(super) fn for_join_version(mut response: JoinGroupResponse, version: i16) -> JoinGroupResponse {
    if version < 7 && response.protocol_name.is_none() {
        response.protocol_name = Some(wire(""));
    }
    response
}

/// A SyncGroup response with an error.
pub(super) fn sync_error(error: ErrorCode) -> SyncGroupResponse {
    SyncGroupResponse::default().with_error_code(error.code())
}

/// One member's part of a LeaveGroup response.
pub(super) fn leave_result(identity: &MemberIdentity, error: Option<ErrorCode>) -> MemberResponse {
    MemberResponse::default()
        .with_member_id(identity.member_id.clone())
        .with_group_instance_id(identity.group_instance_id.clone())
        .with_error_code(error.map_or(0, |error| error.code()))
}

/// Adapts a LeaveGroup response to its version. Before version 3 a request has one member, whose
/// error becomes the response's.
pub(super) fn for_leave_version(
    mut response: LeaveGroupResponse,
    version: i16,
) -> LeaveGroupResponse {
    if version < 3 {
        let first = std::mem::take(&mut response.members)
            .first()
            .map_or(0, |member| member.error_code);
        if response.error_code == 0 {
            response.error_code = first;
        }
    }
    response
}

/// An OffsetCommit response that accepts every partition.
pub(super) fn accepted(topics: Vec<OffsetCommitRequestTopic>) -> OffsetCommitResponse {
    let topics = topics.into_iter().map(|topic| {
        let partitions = topic.partitions.iter();
        let results = partitions.map(|partition| commit_result(partition.partition_index, None));
        commit_topic(topic.name, topic.topic_id, results.collect())
    });
    OffsetCommitResponse::default().with_topics(topics.collect())
}

/// An OffsetCommit response that refuses every partition.
pub(super) fn commit_error(
    mut response: OffsetCommitResponse,
    error: ErrorCode,
) -> OffsetCommitResponse {
    for partition in response
        .topics
        .iter_mut()
        .flat_map(|topic| &mut topic.partitions)
    {
        partition.error_code = error.code();
    }
    response
}

/// One partition's part of an OffsetCommit response.
pub(super) fn commit_result(
    partition: i32,
    error: Option<ErrorCode>,
) -> OffsetCommitResponsePartition {
    OffsetCommitResponsePartition::default()
        .with_partition_index(partition)
        .with_error_code(error.map_or(0, |error| error.code()))
}

/// One topic's part of an OffsetCommit response.
pub(super) fn commit_topic(
    name: TopicName,
    id: Uuid,
    partitions: Vec<OffsetCommitResponsePartition>,
) -> OffsetCommitResponseTopic {
    OffsetCommitResponseTopic::default()
        .with_name(name)
        .with_topic_id(id)
        .with_partitions(partitions)
}

/// One group's part of an OffsetFetch response, with an error. In version 1 only the partitions
/// have an error code.
pub(super) fn fetch_error(
    version: i16,
    request: &OffsetFetchRequestGroup,
    error: ErrorCode,
) -> OffsetFetchResponseGroup {
    let mut response = OffsetFetchResponseGroup::default()
        .with_group_id(request.group_id.clone())
        .with_error_code(error.code());
    if version < 2 {
        let topics = request.topics.iter().flatten().map(|topic| {
            let partitions = topic
                .partition_indexes
                .iter()
                .map(|index| fetch_partition(*index, None).with_error_code(error.code()));
            OffsetFetchResponseTopics::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        response.topics = topics.collect();
    }
    response
}

/// One group's part of a DescribeGroups response, with an error.
pub(super) fn described_error(group: &GroupId, error: ErrorCode) -> DescribedGroup {
    DescribedGroup::default()
        .with_group_id(group.clone())
        .with_group_state(StrBytes::from_static_str(""))
        .with_error_code(error.code())
}

/// One group's part of a DeleteGroups response.
pub(super) fn deleted(group: &GroupId, error: Option<ErrorCode>) -> DeletableGroupResult {
    DeletableGroupResult::default()
        .with_group_id(group.clone())
        .with_error_code(error.map_or(0, |error| error.code()))
}

/// An OffsetFetch response in the form of its version.
pub(super) fn fetch_response(
    version: i16,
    groups: Vec<OffsetFetchResponseGroup>,
) -> OffsetFetchResponse {
    let mut response = OffsetFetchResponse::default();
    if version >= 8 {
        return response.with_groups(groups);
    }
    for group in groups {
        response.error_code = if version >= 2 { group.error_code } else { 0 };
        response.topics = group.topics.into_iter().map(older_topic).collect();
    }
    response
}

fn older_topic(topic: OffsetFetchResponseTopics) -> OffsetFetchResponseTopic {
    let partitions = topic.partitions.into_iter().map(|partition| {
        OffsetFetchResponsePartition::default()
            .with_partition_index(partition.partition_index)
            .with_committed_offset(partition.committed_offset)
            .with_committed_leader_epoch(partition.committed_leader_epoch)
            .with_metadata(partition.metadata)
            .with_error_code(partition.error_code)
    });
    OffsetFetchResponseTopic::default()
        .with_name(topic.name)
        .with_partitions(partitions.collect())
}

/// One partition's part of an OffsetFetch response. The offset is -1 if there is none.
pub(super) fn fetch_partition(
    index: i32,
    value: Option<&OffsetValue>,
) -> OffsetFetchResponsePartitions {
    let epoch = value.and_then(|value| value.leader_epoch);
    OffsetFetchResponsePartitions::default()
        .with_partition_index(index)
        .with_committed_offset(value.map_or(-1, |value| value.offset.0))
        .with_committed_leader_epoch(epoch.map_or(-1, |epoch| epoch.0))
        .with_metadata(Some(wire(value.map_or("", |value| &value.metadata))))
}
