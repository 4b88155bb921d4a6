//! The requests about groups, their members and their offsets.

use tabmq_protocol::Request;
use tabmq_protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use tabmq_protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use tabmq_protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup;
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use tabmq_protocol::messages::offset_fetch_request::OffsetFetchRequestTopic;
use tabmq_protocol::messages::{
    self, AlterShareGroupOffsetsRequest, DeleteGroupsRequest, DeleteShareGroupOffsetsRequest,
    DescribeGroupsRequest, DescribeShareGroupOffsetsRequest, LeaveGroupRequest,
    OffsetCommitRequest, OffsetFetchRequest, ShareGroupHeartbeatRequest,
};

use super::text;
use crate::wire_topic;

/// The epoch of the heartbeat with which a member leaves.
const LEAVE_EPOCH: i32 = -1;
/// The epoch of the heartbeat with which a static member leaves, and keeps its partitions.
const STATIC_LEAVE_EPOCH: i32 = -2;

pub(super) fn fetch_offsets(group: &str, topics: Option<&[(String, Vec<i32>)]>) -> Request {
    let topics = topics.map(|topics| {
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

pub(super) fn fetch_share_offsets(group: &str) -> Request {
    let group = DescribeShareGroupOffsetsRequestGroup::default()
        .with_group_id(messages::GroupId(text(group)))
        .with_topics(None);
    DescribeShareGroupOffsetsRequest::default()
        .with_groups(vec![group])
        .into()
}

pub(super) fn set_share_offsets(group: &str, topic: &str, partitions: &[(i32, i64)]) -> Request {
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

pub(super) fn delete_share_offsets(group: &str, topics: &[String]) -> Request {
    let topics = topics.iter().map(|topic| {
        DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(wire_topic(topic))
    });
    DeleteShareGroupOffsetsRequest::default()
        .with_group_id(messages::GroupId(text(group)))
        .with_topics(topics.collect())
        .into()
}

pub(super) fn commit_offsets(
    group: &str,
    topic: &str,
    partitions: &[(i32, i64, Option<String>)],
) -> Request {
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

pub(super) fn describe(groups: &[String]) -> Request {
    let groups = groups.iter().map(|group| messages::GroupId(text(group)));
    DescribeGroupsRequest::default()
        .with_groups(groups.collect())
        .into()
}

pub(super) fn delete(groups: &[String]) -> Request {
    let groups = groups.iter().map(|group| messages::GroupId(text(group)));
    DeleteGroupsRequest::default()
        .with_groups_names(groups.collect())
        .into()
}

pub(super) fn remove_members(group: &str, members: &[String], reason: &str) -> Request {
    // Before version 3, a request names one member.
    let first = members
        .first()
        .map(|member| text(member))
        .unwrap_or_default();
    let members = members.iter().map(|member| {
        MemberIdentity::default()
            .with_member_id(text(member))
            .with_reason(Some(text(reason)))
    });
    LeaveGroupRequest::default()
        .with_group_id(messages::GroupId(text(group)))
        .with_member_id(first)
        .with_members(members.collect())
        .into()
}

pub(super) fn remove_share_member(group: &str, member: &str) -> Request {
    ShareGroupHeartbeatRequest::default()
        .with_group_id(messages::GroupId(text(group)))
        .with_member_id(text(member))
        .with_member_epoch(LEAVE_EPOCH)
        .into()
}

pub(super) fn release_static_member(group: &str, member: &str, instance: &str) -> Request {
    messages::ConsumerGroupHeartbeatRequest::default()
        .with_group_id(messages::GroupId(text(group)))
        .with_member_id(text(member))
        .with_instance_id(Some(text(instance)))
        .with_member_epoch(STATIC_LEAVE_EPOCH)
        .into()
}
