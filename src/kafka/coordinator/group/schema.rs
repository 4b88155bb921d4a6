//! The records of `__consumer_offsets`, in the schemas of Kafka's `group-coordinator` module, so
//! that Kafka's tools can read them. A key begins with its type, a value with its version, each as
//! an int16. The fields are in `protocol/messages/coordinator.rs`.
//!
//! | type | key | value | content |
//! |---|---|---|---|
//! | 0, 1 | group, topic, partition | 4; 1 with a retention time | a committed offset |
//! | 2 | group | 3 | a classic group |
//! | 3 | group | 0 | a consumer group (KIP-848): its epoch |
//! | 5 | group, member | 0 | the member's subscription |
//! | 6 | group | 0 | the epoch of the target assignment |
//! | 7 | group, member | 0 | the member's target assignment |
//! | 8 | group, member | 0 | the member's current assignment |
//! | 16 | group, regular expression | 0 | the topics that match it |
//! | 10 to 14 | as 5, 3, 6, 7 and 8 | 0 | the same of a share group (KIP-932) |
//! | 15 | group | 0 | the topics of a share group (`share_topics`) |
//!
//! This code writes the versions in the table, as Kafka does, and reads all versions. A null value
//! is a tombstone.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{
    Generation, LeaderEpoch, LogId, Offset, PartitionIndex, TopicId, TopicName,
};
use tabmq_protocol::messages::consumer_group_current_member_assignment_value::TopicPartitions;
use tabmq_protocol::messages::consumer_group_member_metadata_value::{
    ClassicMemberMetadata, ClassicProtocol,
};
use tabmq_protocol::messages::consumer_group_target_assignment_member_value::TopicPartition;
use tabmq_protocol::messages::group_metadata_value::MemberMetadata;
use tabmq_protocol::messages::share_group_current_member_assignment_value as share_current;
use tabmq_protocol::messages::{
    ConsumerGroupCurrentMemberAssignmentValue, ConsumerGroupMemberMetadataValue,
    ConsumerGroupMetadataValue, ConsumerGroupRegularExpressionValue,
    ConsumerGroupTargetAssignmentMemberValue, ConsumerGroupTargetAssignmentMetadataValue, GroupKey,
    GroupMetadataValue, GroupPartKey, OffsetCommitKey, OffsetCommitValue,
    ShareGroupCurrentMemberAssignmentValue, ShareGroupMemberMetadataValue, ShareGroupMetadataValue,
    ShareGroupStatePartitionMetadataValue,
};
use tabmq_protocol::{StrBytes, decode_numbered, encode_numbered};

use super::consumer_group::{
    ClassicClient, ConsumerGroup, Current, Epoch, GroupChange, GroupKind, MemberState, Owned,
    Pattern, Subscriber, Target, TargetEpoch, by_topic, log_ids,
};

/// A record of `__consumer_offsets`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GroupRecord {
    /// The committed offset of a group in a partition.
    Offset {
        /// The group.
        group: String,
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIndex,
        /// `None` is a tombstone.
        value: Option<OffsetValue>,
    },
    /// A classic group's metadata.
    Group {
        /// The group.
        group: String,
        /// `None` is a tombstone.
        value: Option<GroupValue>,
    },
    /// A change to a consumer group or share group.
    Consumer {
        /// The group.
        group: String,
        /// The kind of group: a consumer group or a share group.
        kind: GroupKind,
        /// The part of the group that changes.
        change: GroupChange,
    },
}

/// A record that deletes an offset.
pub(super) fn tombstone(group: &str, topic: &TopicName, partition: PartitionIndex) -> GroupRecord {
    GroupRecord::Offset {
        group: group.to_owned(),
        topic: topic.clone(),
        partition,
        value: None,
    }
}

/// The records that delete a consumer group or share group.
pub(super) fn deletion(name: &str, group: &ConsumerGroup) -> Vec<GroupRecord> {
    let record = |change| GroupRecord::Consumer {
        group: name.to_owned(),
        kind: group.kind(),
        change,
    };
    group.deletion().into_iter().map(record).collect()
}

/// A committed offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OffsetValue {
    /// The next offset that the group will read.
    pub offset: Offset,
    /// The leader epoch of the record before `offset`, if the consumer sent it (KIP-320).
    pub leader_epoch: Option<LeaderEpoch>,
    /// Any text that the consumer sent with the commit.
    pub metadata: String,
    /// Time of the commit, in ms since the Unix epoch.
    pub commit_timestamp: i64,
    /// Time of expiry, in ms since the Unix epoch, if the commit set one (OffsetCommit 2-4).
    pub expire_timestamp: Option<i64>,
    /// The topic's id, so that the offset does not apply to a later topic of the same name. `None`
    /// below version 4.
    pub topic_id: Option<TopicId>,
}

/// The metadata of a classic group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupValue {
    /// For example `consumer` or `connect`. Empty for a group that never had members.
    pub protocol_type: String,
    /// Incremented with each rebalance.
    pub generation: Generation,
    /// The selected protocol (assignor).
    pub protocol: Option<String>,
    /// The leader's member id.
    pub leader: Option<String>,
    /// Time of the last change of state, in ms since the Unix epoch.
    pub state_timestamp: Option<i64>,
    /// The members of this generation.
    pub members: Vec<MemberValue>,
}

/// A member in a `GroupValue`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberValue {
    /// The member id.
    pub member_id: String,
    /// `group.instance.id` of a static member (KIP-345).
    pub instance_id: Option<String>,
    /// The client id.
    pub client_id: String,
    /// The client's address.
    pub client_host: String,
    /// `None` in version 0.
    pub rebalance_timeout_ms: Option<i32>,
    /// The member is removed if it is silent for longer than this.
    pub session_timeout_ms: i32,
    /// The member's metadata for the selected protocol. The coordinator does not interpret it.
    pub subscription: Bytes,
    /// The member's assignment by the leader. The coordinator does not interpret it.
    pub assignment: Bytes,
}

impl GroupRecord {
    /// The group that the record belongs to.
    pub(crate) fn group(&self) -> &str {
        match self {
            GroupRecord::Offset { group, .. }
            | GroupRecord::Group { group, .. }
            | GroupRecord::Consumer { group, .. } => group,
        }
    }

    /// The key and the value; `None` for a tombstone.
    pub fn encode(&self) -> (Bytes, Option<Bytes>) {
        match self {
            GroupRecord::Offset {
                group,
                topic,
                partition,
                value,
            } => {
                let key = OffsetCommitKey::default()
                    .with_group(text(group))
                    .with_topic(text(topic.as_str()))
                    .with_partition(partition.0);
                (encode_numbered(1, key), value.as_ref().map(encode_offset))
            }
            GroupRecord::Group { group, value } => {
                (group_key(2, group), value.as_ref().map(encode_group))
            }
            GroupRecord::Consumer {
                group,
                kind,
                change,
            } => encode_change(group, *kind, change),
        }
    }

    /// Decodes a record. `None` if it is malformed or of a kind that this coordinator does not
    /// know.
    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<GroupRecord> {
        let kind = i16::from_be_bytes(*key.first_chunk()?);
        match kind {
            0 | 1 => {
                let key: OffsetCommitKey = decode_numbered(key.clone(), kind)?;
                Some(GroupRecord::Offset {
                    group: key.group.to_string(),
                    topic: TopicName::from(key.topic.as_str()),
                    partition: PartitionIndex(key.partition),
                    value: read(value, 4, decode_offset)?,
                })
            }
            2 => {
                let key: GroupKey = decode_numbered(key.clone(), kind)?;
                Some(GroupRecord::Group {
                    group: key.group.to_string(),
                    value: read(value, 4, decode_group)?,
                })
            }
            3 | 6 | 11 | 12 | 15 => {
                let key: GroupKey = decode_numbered(key.clone(), kind)?;
                let change = match kind {
                    3 => {
                        GroupChange::Epoch(read(value, 0, |value: ConsumerGroupMetadataValue| {
                            Epoch {
                                epoch: value.epoch,
                                topics_hash: value.metadata_hash,
                            }
                        })?)
                    }
                    11 => GroupChange::Epoch(read(value, 0, |value: ShareGroupMetadataValue| {
                        Epoch {
                            epoch: value.epoch,
                            topics_hash: value.metadata_hash,
                        }
                    })?),
                    15 => GroupChange::FirstPartitions(read(
                        value,
                        0,
                        |value: ShareGroupStatePartitionMetadataValue| value.initialized_topics,
                    )?),
                    _ => GroupChange::TargetEpoch(read(
                        value,
                        0,
                        |value: ConsumerGroupTargetAssignmentMetadataValue| TargetEpoch {
                            epoch: value.assignment_epoch,
                            computed_at: value.assignment_timestamp,
                        },
                    )?),
                };
                Some(GroupRecord::Consumer {
                    group: key.group.to_string(),
                    kind: kind_of(kind),
                    change,
                })
            }
            5 | 7 | 8 | 10 | 13 | 14 | 16 => {
                let key: GroupPartKey = decode_numbered(key.clone(), kind)?;
                let part = key.part.to_string();
                let change = match kind {
                    5 => GroupChange::Subscriber(part, read(value, 0, decode_subscriber)?),
                    7 | 13 => GroupChange::Target(part, read(value, 0, decode_target)?),
                    10 => GroupChange::Subscriber(part, read(value, 0, decode_share_subscriber)?),
                    14 => GroupChange::Current(part, read(value, 0, decode_share_current)?),
                    8 => GroupChange::Current(part, read(value, 0, decode_current)?),
                    _ => GroupChange::Pattern(part, read(value, 0, decode_pattern)?),
                };
                Some(GroupRecord::Consumer {
                    group: key.group.to_string(),
                    kind: kind_of(kind),
                    change,
                })
            }
            _ => None,
        }
    }
}

/// The kind of group that a record type is for.
fn kind_of(record_type: i16) -> GroupKind {
    if matches!(record_type, 10..=15) {
        GroupKind::Share
    } else {
        GroupKind::Consumer
    }
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Reads a value that may be a tombstone. Returns `Some(None)` for a tombstone, and `None` if the
/// value is malformed.
fn read<M: tabmq_protocol::Message, T>(
    value: Option<&Bytes>,
    newest_version: i16,
    decode: impl FnOnce(M) -> T,
) -> Option<Option<T>> {
    match value {
        Some(value) => {
            decode_numbered(value.clone(), newest_version).map(|value| Some(decode(value)))
        }
        None => Some(None),
    }
}

fn group_key(kind: i16, group: &str) -> Bytes {
    encode_numbered(kind, GroupKey::default().with_group(text(group)))
}

fn encode_offset(value: &OffsetValue) -> Bytes {
    let version = if value.expire_timestamp.is_some() {
        1
    } else {
        4
    };
    let message = OffsetCommitValue::default()
        .with_offset(value.offset.0)
        .with_leader_epoch(value.leader_epoch.map_or(-1, |epoch| epoch.0))
        .with_metadata(text(&value.metadata))
        .with_commit_timestamp(value.commit_timestamp)
        .with_topic_id(
            value
                .topic_id
                .filter(|_| version == 4)
                .map(|id| id.0)
                .unwrap_or_default(),
        )
        .with_expire_timestamp(value.expire_timestamp.unwrap_or(-1));
    encode_numbered(version, message)
}

fn decode_offset(value: OffsetCommitValue) -> OffsetValue {
    OffsetValue {
        offset: Offset(value.offset),
        leader_epoch: (value.leader_epoch >= 0).then_some(LeaderEpoch(value.leader_epoch)),
        metadata: value.metadata.to_string(),
        commit_timestamp: value.commit_timestamp,
        expire_timestamp: (value.expire_timestamp != -1).then_some(value.expire_timestamp),
        topic_id: (!value.topic_id.is_nil()).then_some(TopicId(value.topic_id)),
    }
}

fn encode_group(value: &GroupValue) -> Bytes {
    let members = value.members.iter().map(|member| {
        MemberMetadata::default()
            .with_member_id(text(&member.member_id))
            .with_group_instance_id(member.instance_id.as_deref().map(text))
            .with_client_id(text(&member.client_id))
            .with_client_host(text(&member.client_host))
            .with_rebalance_timeout(member.rebalance_timeout_ms.unwrap_or(-1))
            .with_session_timeout(member.session_timeout_ms)
            .with_subscription(member.subscription.clone())
            .with_assignment(member.assignment.clone())
    });
    let message = GroupMetadataValue::default()
        .with_protocol_type(text(&value.protocol_type))
        .with_generation(value.generation.0)
        .with_protocol(value.protocol.as_deref().map(text))
        .with_leader(value.leader.as_deref().map(text))
        .with_current_state_timestamp(value.state_timestamp.unwrap_or(-1))
        .with_members(members.collect());
    encode_numbered(3, message)
}

fn decode_group(value: GroupMetadataValue) -> GroupValue {
    let members = value.members.into_iter().map(|member| MemberValue {
        member_id: member.member_id.to_string(),
        instance_id: owned(member.group_instance_id),
        client_id: member.client_id.to_string(),
        client_host: member.client_host.to_string(),
        rebalance_timeout_ms: Some(member.rebalance_timeout).filter(|timeout| *timeout != -1),
        session_timeout_ms: member.session_timeout,
        subscription: member.subscription,
        assignment: member.assignment,
    });
    GroupValue {
        protocol_type: value.protocol_type.to_string(),
        generation: Generation(value.generation),
        protocol: owned(value.protocol),
        leader: owned(value.leader),
        state_timestamp: Some(value.current_state_timestamp).filter(|since| *since != -1),
        members: members.collect(),
    }
}

fn owned(text: Option<StrBytes>) -> Option<String> {
    text.map(|text| text.to_string())
}

fn encode_change(group: &str, kind: GroupKind, change: &GroupChange) -> (Bytes, Option<Bytes>) {
    let part = |kind, part: &str| {
        encode_numbered(
            kind,
            GroupPartKey::default()
                .with_group(text(group))
                .with_part(text(part)),
        )
    };
    let is_share = kind == GroupKind::Share;
    match change {
        GroupChange::Epoch(value) if is_share => {
            let value = value.as_ref().map(|value| {
                let message = ShareGroupMetadataValue::default().with_epoch(value.epoch);
                encode_numbered(0, message.with_metadata_hash(value.topics_hash))
            });
            (group_key(11, group), value)
        }
        GroupChange::Subscriber(member, value) if is_share => (
            part(10, member),
            value.as_ref().map(encode_share_subscriber),
        ),
        GroupChange::Current(member, value) if is_share => {
            (part(14, member), value.as_ref().map(encode_share_current))
        }
        GroupChange::Epoch(value) => {
            let value = value.as_ref().map(|value| {
                let message = ConsumerGroupMetadataValue::default().with_epoch(value.epoch);
                encode_numbered(0, message.with_metadata_hash(value.topics_hash))
            });
            (group_key(3, group), value)
        }
        GroupChange::TargetEpoch(value) => {
            let value = value.as_ref().map(|value| {
                let message = ConsumerGroupTargetAssignmentMetadataValue::default()
                    .with_assignment_epoch(value.epoch)
                    .with_assignment_timestamp(value.computed_at);
                encode_numbered(0, message)
            });
            (group_key(if is_share { 12 } else { 6 }, group), value)
        }
        GroupChange::Subscriber(member, value) => {
            (part(5, member), value.as_ref().map(encode_subscriber))
        }
        GroupChange::Target(member, value) => (
            part(if is_share { 13 } else { 7 }, member),
            value.as_ref().map(encode_target),
        ),
        GroupChange::Current(member, value) => {
            (part(8, member), value.as_ref().map(encode_current))
        }
        GroupChange::FirstPartitions(value) => {
            let value = value.clone().map(|topics| {
                encode_numbered(
                    0,
                    ShareGroupStatePartitionMetadataValue::default()
                        .with_initialized_topics(topics),
                )
            });
            (group_key(15, group), value)
        }
        GroupChange::Pattern(pattern, value) => {
            let value = value.as_ref().map(|value| {
                let message = ConsumerGroupRegularExpressionValue::default()
                    .with_topics(
                        value
                            .topics
                            .iter()
                            .map(|topic| text(topic.as_str()))
                            .collect(),
                    )
                    .with_timestamp(value.resolved_at);
                encode_numbered(0, message)
            });
            (part(16, pattern), value)
        }
    }
}

fn encode_subscriber(value: &Subscriber) -> Bytes {
    let classic = value.classic.as_ref().map(|classic| {
        let protocols = classic.protocols.iter().map(|(name, metadata)| {
            ClassicProtocol::default()
                .with_name(text(name))
                .with_metadata(metadata.clone())
        });
        ClassicMemberMetadata::default()
            .with_session_timeout_ms(classic.session_timeout_ms)
            .with_supported_protocols(protocols.collect())
    });
    let message = ConsumerGroupMemberMetadataValue::default()
        .with_instance_id(value.instance.as_deref().map(text))
        .with_rack_id(value.rack.as_deref().map(text))
        .with_client_id(text(&value.client_id))
        .with_client_host(text(&value.client_host))
        .with_subscribed_topic_names(
            value
                .topics
                .iter()
                .map(|topic| text(topic.as_str()))
                .collect(),
        )
        .with_subscribed_topic_regex(value.pattern.as_deref().map(text))
        .with_rebalance_timeout_ms(value.rebalance_timeout_ms)
        .with_server_assignor(value.assignor.as_deref().map(text))
        .with_classic_member_metadata(classic);
    encode_numbered(0, message)
}

fn decode_subscriber(value: ConsumerGroupMemberMetadataValue) -> Subscriber {
    Subscriber {
        instance: owned(value.instance_id),
        rack: owned(value.rack_id),
        client_id: value.client_id.to_string(),
        client_host: value.client_host.to_string(),
        topics: value
            .subscribed_topic_names
            .iter()
            .map(|topic| TopicName::from(topic.as_str()))
            .collect(),
        pattern: owned(value.subscribed_topic_regex),
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        assignor: owned(value.server_assignor),
        // Earlier versions of tabmq left the field out instead of writing null. Its default has no
        // protocols.
        classic: value
            .classic_member_metadata
            .filter(|classic| !classic.supported_protocols.is_empty())
            .map(|classic| ClassicClient {
                session_timeout_ms: classic.session_timeout_ms,
                protocols: classic
                    .supported_protocols
                    .into_iter()
                    .map(|protocol| (protocol.name.to_string(), protocol.metadata))
                    .collect(),
            }),
    }
}

fn encode_share_subscriber(value: &Subscriber) -> Bytes {
    let message = ShareGroupMemberMetadataValue::default()
        .with_rack_id(value.rack.as_deref().map(text))
        .with_client_id(text(&value.client_id))
        .with_client_host(text(&value.client_host))
        .with_subscribed_topic_names(
            value
                .topics
                .iter()
                .map(|topic| text(topic.as_str()))
                .collect(),
        );
    encode_numbered(0, message)
}

fn decode_share_subscriber(value: ShareGroupMemberMetadataValue) -> Subscriber {
    Subscriber {
        rack: owned(value.rack_id),
        client_id: value.client_id.to_string(),
        client_host: value.client_host.to_string(),
        topics: value
            .subscribed_topic_names
            .iter()
            .map(|topic| TopicName::from(topic.as_str()))
            .collect(),
        ..Subscriber::default()
    }
}

fn encode_share_current(value: &Current) -> Bytes {
    let topics = by_topic(value.assigned.keys())
        .into_iter()
        .map(|(topic, partitions)| {
            share_current::TopicPartitions::default()
                .with_topic_id(topic.0)
                .with_partitions(partitions)
        });
    let message = ShareGroupCurrentMemberAssignmentValue::default()
        .with_member_epoch(value.epoch)
        .with_previous_member_epoch(value.previous_epoch)
        .with_state(value.state as i8)
        .with_assigned_partitions(topics.collect());
    encode_numbered(0, message)
}

fn decode_share_current(value: ShareGroupCurrentMemberAssignmentValue) -> Current {
    let epoch = value.member_epoch;
    let assigned = log_ids(value.assigned_partitions, |topic| {
        (topic.topic_id, topic.partitions)
    });
    Current {
        epoch,
        previous_epoch: value.previous_member_epoch,
        state: MemberState::of(value.state),
        assigned: assigned.iter().map(|log| (*log, epoch)).collect(),
        revoking: Owned::new(),
    }
}

fn encode_target(value: &Target) -> Bytes {
    let topics = by_topic(value).into_iter().map(|(topic, partitions)| {
        TopicPartition::default()
            .with_topic_id(topic.0)
            .with_partitions(partitions)
    });
    let message =
        ConsumerGroupTargetAssignmentMemberValue::default().with_topic_partitions(topics.collect());
    encode_numbered(0, message)
}

fn decode_target(value: ConsumerGroupTargetAssignmentMemberValue) -> Target {
    log_ids(value.topic_partitions, |topic| {
        (topic.topic_id, topic.partitions)
    })
}

fn encode_current(value: &Current) -> Bytes {
    let message = ConsumerGroupCurrentMemberAssignmentValue::default()
        .with_member_epoch(value.epoch)
        .with_previous_member_epoch(value.previous_epoch)
        .with_state(value.state as i8)
        .with_assigned_partitions(encode_owned(&value.assigned))
        .with_partitions_pending_revocation(encode_owned(&value.revoking));
    encode_numbered(0, message)
}

fn encode_owned(owned: &Owned) -> Vec<TopicPartitions> {
    let mut topics: SortedMap<TopicId, (Vec<i32>, Vec<i32>)> = SortedMap::new();
    for (log, epoch) in owned {
        let (partitions, epochs) = topics.entry(log.topic_id).or_default();
        partitions.push(log.partition.0);
        epochs.push(*epoch);
    }
    let topics = topics.into_iter().map(|(topic, (partitions, epochs))| {
        TopicPartitions::default()
            .with_topic_id(topic.0)
            .with_partitions(partitions)
            .with_assignment_epochs(Some(epochs))
    });
    topics.collect()
}

fn decode_current(value: ConsumerGroupCurrentMemberAssignmentValue) -> Current {
    let epoch = value.member_epoch;
    Current {
        epoch,
        previous_epoch: value.previous_member_epoch,
        state: MemberState::of(value.state),
        assigned: decode_owned(value.assigned_partitions, epoch),
        revoking: decode_owned(value.partitions_pending_revocation, epoch),
    }
}

/// Older brokers write partitions without an epoch of their own. Those get `member_epoch`.
fn decode_owned(topics: Vec<TopicPartitions>, member_epoch: i32) -> Owned {
    let mut owned = Owned::new();
    for topic in topics {
        let epochs = topic.assignment_epochs.unwrap_or_default();
        for (at, index) in topic.partitions.into_iter().enumerate() {
            let log = LogId {
                topic_id: TopicId(topic.topic_id),
                partition: PartitionIndex(index),
            };
            owned.insert(log, epochs.get(at).copied().unwrap_or(member_epoch));
        }
    }
    owned
}

fn decode_pattern(value: ConsumerGroupRegularExpressionValue) -> Pattern {
    let topics = value
        .topics
        .iter()
        .map(|topic| TopicName::from(topic.as_str()));
    Pattern {
        topics: topics.collect(),
        resolved_at: value.timestamp,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hex(text: &str) -> Bytes {
        let digits: Vec<u8> = text
            .bytes()
            .filter(|byte| !byte.is_ascii_whitespace())
            .collect();
        let byte =
            |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
        digits.chunks(2).map(byte).collect()
    }

    #[test]
    fn a_member_that_is_not_classic_says_so_with_a_null_as_in_kafka() {
        let value = ConsumerGroupMemberMetadataValue::default();
        let with_null = encode_numbered(0, value.clone().with_classic_member_metadata(None));
        // One tagged field: its tag, its size, and null.
        assert!(with_null.ends_with(&hex("01 00 01 00")));
        for bytes in [with_null, encode_numbered(0, value)] {
            assert_eq!(
                decode_subscriber(decode_numbered(bytes, 0).unwrap()).classic,
                None
            );
        }
    }

    fn offset(expire_timestamp: Option<i64>) -> GroupRecord {
        GroupRecord::Offset {
            group: "g1".into(),
            topic: "orders".into(),
            partition: PartitionIndex(3),
            value: Some(OffsetValue {
                offset: Offset(258),
                leader_epoch: expire_timestamp.is_none().then_some(LeaderEpoch(5)),
                metadata: "m".into(),
                commit_timestamp: 1_700_000_000_000,
                expire_timestamp,
                topic_id: expire_timestamp
                    .is_none()
                    .then_some(TopicId(uuid::Uuid::from_u128(9))),
            }),
        }
    }

    fn group() -> GroupRecord {
        GroupRecord::Group {
            group: "g1".into(),
            value: Some(GroupValue {
                protocol_type: "consumer".into(),
                generation: Generation(7),
                protocol: Some("range".into()),
                leader: Some("c-1".into()),
                state_timestamp: Some(1),
                members: vec![MemberValue {
                    member_id: "c-1".into(),
                    instance_id: None,
                    client_id: "c".into(),
                    client_host: "/h".into(),
                    rebalance_timeout_ms: Some(60_000),
                    session_timeout_ms: 10_000,
                    subscription: Bytes::from_static(&[0xAA, 0xBB]),
                    assignment: Bytes::from_static(&[0xCC]),
                }],
            }),
        }
    }

    fn round_trip(record: &GroupRecord) {
        let (key, value) = record.encode();
        assert_eq!(
            GroupRecord::decode(&key, value.as_ref()).as_ref(),
            Some(record)
        );
    }

    #[test]
    fn an_offset_commit_is_byte_for_byte_kafkas_key_1_and_value_4() {
        let (key, value) = offset(None).encode();
        assert_eq!(key, hex("0001 0002 6731 0006 6f7264657273 00000003"));
        let expected = "0004 0000000000000102 00000005 02 6d 0000018bcfe56800 01 00 10 00000000000000000000000000000009";
        assert_eq!(value.unwrap(), hex(expected));
        round_trip(&offset(None));
    }

    #[test]
    fn an_offset_with_its_own_expiry_is_written_as_value_1() {
        let (_, value) = offset(Some(2)).encode();
        let expected = "0001 0000000000000102 0001 6d 0000018bcfe56800 0000000000000002";
        assert_eq!(value.unwrap(), hex(expected));
        round_trip(&offset(Some(2)));
    }

    #[test]
    fn a_group_is_byte_for_byte_kafkas_key_2_and_value_3() {
        let (key, value) = group().encode();
        assert_eq!(key, hex("0002 0002 6731"));
        let expected = "0003 0008 636f6e73756d6572 00000007 0005 72616e6765 0003 632d31 0000000000000001 00000001 \
             0003 632d31 ffff 0001 63 0002 2f68 0000ea60 00002710 00000002 aabb 00000001 cc";
        assert_eq!(value.unwrap(), hex(expected));
        round_trip(&group());
    }

    #[test]
    fn records_of_a_share_group_have_types_of_their_own() {
        let topic = TopicId(uuid::Uuid::from_u128(5));
        let log_id = LogId {
            topic_id: topic,
            partition: PartitionIndex(2),
        };
        let member = || "m".to_owned();
        let subscriber = Subscriber {
            client_id: "c".into(),
            topics: [TopicName::from("jobs")].into_iter().collect(),
            ..Subscriber::default()
        };
        let current = Current {
            epoch: 3,
            assigned: [(log_id, 3)].into_iter().collect(),
            ..Current::default()
        };
        let changes = [
            (10, GroupChange::Subscriber(member(), Some(subscriber))),
            (
                11,
                GroupChange::Epoch(Some(Epoch {
                    epoch: 3,
                    topics_hash: 9,
                })),
            ),
            (
                12,
                GroupChange::TargetEpoch(Some(TargetEpoch {
                    epoch: 3,
                    computed_at: 7,
                })),
            ),
            (
                13,
                GroupChange::Target(member(), Some([log_id].into_iter().collect())),
            ),
            (14, GroupChange::Current(member(), Some(current))),
            (14, GroupChange::Current(member(), None)),
        ];
        for (number, change) in changes {
            let record = GroupRecord::Consumer {
                group: "g1".into(),
                kind: GroupKind::Share,
                change,
            };
            assert_eq!(
                record.encode().0.first_chunk(),
                Some(&i16::to_be_bytes(number))
            );
            round_trip(&record);
        }
    }

    #[test]
    fn a_tombstone_is_a_key_without_a_value() {
        let record = GroupRecord::Group {
            group: "g1".into(),
            value: None,
        };
        assert_eq!(record.encode(), (hex("0002 0002 6731"), None));
        round_trip(&record);
    }

    #[test]
    fn older_and_flexible_versions_are_read() {
        let key = hex("0001 0001 67 0001 74 00000000");
        let value_of = |text: &str| match GroupRecord::decode(&key, Some(&hex(text))) {
            Some(GroupRecord::Offset {
                value: Some(value), ..
            }) => value,
            other => panic!("{other:?}"),
        };
        assert_eq!(
            value_of("0000 0000000000000009 0000 0000000000000005").offset,
            Offset(9)
        );
        assert_eq!(
            value_of("0002 0000000000000009 0000 0000000000000005").commit_timestamp,
            5
        );
        let flexible = value_of("0004 0000000000000009 00000001 02 6d 0000000000000005 00");
        assert_eq!(
            (flexible.leader_epoch, flexible.metadata.as_str()),
            (Some(LeaderEpoch(1)), "m")
        );

        let key = hex("0002 0001 67");
        let version_0 = "0000 0001 63 00000001 ffff ffff 00000001 0001 6d 0001 63 0001 68 00002710 00000000 00000000";
        let version_4 = "0004 02 63 00000001 00 00 0000000000000001 02 02 6d 00 02 63 02 68 0000ea60 00002710 01 01 00 00";
        for (text, rebalance) in [(version_0, None), (version_4, Some(60_000))] {
            match GroupRecord::decode(&key, Some(&hex(text))) {
                Some(GroupRecord::Group {
                    value: Some(value), ..
                }) => {
                    assert_eq!(value.members[0].rebalance_timeout_ms, rebalance);
                    assert_eq!(value.members[0].session_timeout_ms, 10_000);
                }
                other => panic!("{other:?}"),
            }
        }
    }

    #[test]
    fn truncated_and_unknown_records_cause_no_panic() {
        let (key, value) = group().encode();
        let value = value.unwrap();
        for end in 0..value.len() {
            assert_eq!(GroupRecord::decode(&key, Some(&value.slice(..end))), None);
        }
        assert_eq!(GroupRecord::decode(&hex("0063 0001 67"), None), None);
        assert_eq!(GroupRecord::decode(&key, Some(&hex("0009"))), None);
    }
}
