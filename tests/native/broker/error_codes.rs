//! The error codes of single requests are those of Apache Kafka 4.4.0.
//!
//! `make compare` sends the same requests to a real Kafka broker, and compares its responses with
//! the table.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support;
use crate::support::Bench;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_coordinator::partition_for;
use tabmq_protocol::messages::{BrokerId as NodeId, *};
use tabmq_protocol::{ApiKey, Request, Response, StrBytes, decode_response, encode_request};

/// Partition 0 of a topic, as a share group reads it.
const SHARE_KEY: &str = "s:AAAAAAAAQACAAAAAAAAAAQ:0";

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn name(value: &str) -> TopicName {
    TopicName(text(value))
}

/// A request, what it tests, and the error codes in its response, in the order of the fields.
struct Case {
    what: &'static str,
    version: i16,
    request: Request,
    codes: &'static [i16],
}

fn case(
    what: &'static str,
    version: i16,
    request: impl Into<Request>,
    codes: &'static [i16],
) -> Case {
    Case {
        what,
        version,
        request: request.into(),
        codes,
    }
}

fn creatable(
    topic: &str,
    partitions: i32,
    replication: i16,
) -> create_topics_request::CreatableTopic {
    create_topics_request::CreatableTopic::default()
        .with_name(name(topic))
        .with_num_partitions(partitions)
        .with_replication_factor(replication)
}

fn create(topics: Vec<create_topics_request::CreatableTopic>) -> CreateTopicsRequest {
    CreateTopicsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(5000)
}

fn assigned(topic: &str, replicas: &[&[i32]]) -> create_topics_request::CreatableTopic {
    let assignments = replicas.iter().enumerate().map(|(index, ids)| {
        create_topics_request::CreatableReplicaAssignment::default()
            .with_partition_index(index as i32)
            .with_broker_ids(ids.iter().map(|id| NodeId(*id)).collect())
    });
    creatable(topic, -1, -1).with_assignments(assignments.collect())
}

fn more(
    topic: &str,
    count: i32,
    replicas: Option<&[&[i32]]>,
) -> create_partitions_request::CreatePartitionsTopic {
    let assignments = replicas.map(|replicas| {
        let of = |ids: &&[i32]| {
            create_partitions_request::CreatePartitionsAssignment::default()
                .with_broker_ids(ids.iter().map(|id| NodeId(*id)).collect())
        };
        replicas.iter().map(of).collect()
    });
    create_partitions_request::CreatePartitionsTopic::default()
        .with_name(name(topic))
        .with_count(count)
        .with_assignments(assignments)
}

fn grow(topics: Vec<create_partitions_request::CreatePartitionsTopic>) -> CreatePartitionsRequest {
    CreatePartitionsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(5000)
}

fn doomed(topic: Option<&str>, id: u128) -> delete_topics_request::DeleteTopicState {
    delete_topics_request::DeleteTopicState::default()
        .with_name(topic.map(name))
        .with_topic_id(Uuid::from_u128(id))
}

fn delete(topics: Vec<delete_topics_request::DeleteTopicState>) -> DeleteTopicsRequest {
    DeleteTopicsRequest::default()
        .with_topics(topics)
        .with_timeout_ms(5000)
}

fn offsets(topic: &str, asked: &[(i32, i64)]) -> ListOffsetsRequest {
    let partitions = asked.iter().map(|(index, timestamp)| {
        list_offsets_request::ListOffsetsPartition::default()
            .with_partition_index(*index)
            .with_timestamp(*timestamp)
    });
    let topic = list_offsets_request::ListOffsetsTopic::default()
        .with_name(name(topic))
        .with_partitions(partitions.collect());
    ListOffsetsRequest::default()
        .with_replica_id(NodeId(-1))
        .with_topics(vec![topic])
}

fn metadata(topics: &[&str], create: bool) -> MetadataRequest {
    let topics = topics.iter().map(|topic| {
        metadata_request::MetadataRequestTopic::default().with_name(Some(name(topic)))
    });
    MetadataRequest::default()
        .with_topics(Some(topics.collect()))
        .with_allow_auto_topic_creation(create)
}

fn quorum(topic: &str, partition: i32) -> DescribeQuorumRequest {
    let asked = describe_quorum_request::PartitionData::default().with_partition_index(partition);
    let asked = describe_quorum_request::TopicData::default()
        .with_topic_name(name(topic))
        .with_partitions(vec![asked]);
    DescribeQuorumRequest::default().with_topics(vec![asked])
}

fn listed(topics: &[&str], cursor: Option<(&str, i32)>) -> DescribeTopicPartitionsRequest {
    let topics = topics.iter().map(|topic| {
        describe_topic_partitions_request::TopicRequest::default().with_name(name(topic))
    });
    let cursor = cursor.map(|(topic, index)| {
        describe_topic_partitions_request::Cursor::default()
            .with_topic_name(name(topic))
            .with_partition_index(index)
    });
    DescribeTopicPartitionsRequest::default()
        .with_topics(topics.collect())
        .with_response_partition_limit(10)
        .with_cursor(cursor)
}

fn software(name: &str, version: &str) -> ApiVersionsRequest {
    ApiVersionsRequest::default()
        .with_client_software_name(text(name))
        .with_client_software_version(text(version))
}

fn feature(name: &str, level: i16, upgrade_type: i8) -> UpdateFeaturesRequest {
    let update = update_features_request::FeatureUpdateKey::default()
        .with_feature(text(name))
        .with_max_version_level(level)
        .with_upgrade_type(upgrade_type);
    UpdateFeaturesRequest::default()
        .with_feature_updates(vec![update])
        .with_timeout_ms(5000)
}

fn truncate(topic: &str, partition: i32, offset: i64) -> DeleteRecordsRequest {
    let asked = delete_records_request::DeleteRecordsPartition::default()
        .with_partition_index(partition)
        .with_offset(offset);
    let asked = delete_records_request::DeleteRecordsTopic::default()
        .with_name(name(topic))
        .with_partitions(vec![asked]);
    DeleteRecordsRequest::default()
        .with_topics(vec![asked])
        .with_timeout_ms(5000)
}

fn coordinators(kind: i8, keys: &[&str]) -> FindCoordinatorRequest {
    FindCoordinatorRequest::default()
        .with_key_type(kind)
        .with_coordinator_keys(keys.iter().map(|key| text(key)).collect())
}

fn elect(kind: i8, partitions: &[(&str, i32)]) -> ElectLeadersRequest {
    let asked = partitions.iter().map(|(topic, index)| {
        elect_leaders_request::TopicPartitions::default()
            .with_topic(name(topic))
            .with_partitions(vec![*index])
    });
    ElectLeadersRequest::default()
        .with_election_type(kind)
        .with_topic_partitions(Some(asked.collect()))
        .with_timeout_ms(5000)
}

fn reassign(
    topic: &str,
    partition: i32,
    replicas: Option<&[i32]>,
) -> AlterPartitionReassignmentsRequest {
    let asked = alter_partition_reassignments_request::ReassignablePartition::default()
        .with_partition_index(partition)
        .with_replicas(replicas.map(|ids| ids.iter().map(|id| NodeId(*id)).collect()));
    let asked = alter_partition_reassignments_request::ReassignableTopic::default()
        .with_name(name(topic))
        .with_partitions(vec![asked]);
    AlterPartitionReassignmentsRequest::default()
        .with_topics(vec![asked])
        .with_timeout_ms(5000)
}

fn commit(group: &str, generation: i32, member: &str, topic: &str) -> OffsetCommitRequest {
    let asked = offset_commit_request::OffsetCommitRequestPartition::default()
        .with_committed_metadata(Some(text("")));
    let asked = offset_commit_request::OffsetCommitRequestTopic::default()
        .with_name(name(topic))
        .with_partitions(vec![asked]);
    OffsetCommitRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_generation_id_or_member_epoch(generation)
        .with_member_id(text(member))
        .with_topics(vec![asked])
}

/// A heartbeat with all that a member tells when it joins.
fn member(group: &str, id: &str, epoch: i32) -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_member_id(text(id))
        .with_member_epoch(epoch)
        .with_rebalance_timeout_ms(10_000)
        .with_subscribed_topic_names(Some(vec![name("t")]))
        .with_topic_partitions(Some(Vec::new()))
}

fn forget(group: &str, topic: &str) -> OffsetDeleteRequest {
    let asked = offset_delete_request::OffsetDeleteRequestPartition::default();
    let asked = offset_delete_request::OffsetDeleteRequestTopic::default()
        .with_name(name(topic))
        .with_partitions(vec![asked]);
    OffsetDeleteRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(vec![asked])
}

/// A fetch of `t` by a client whose last record had the epoch `last_fetched`.
fn describe_shares(
    group: &str,
    topic: &str,
    partitions: &[i32],
) -> DescribeShareGroupOffsetsRequest {
    let asked =
        describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestTopic::default()
            .with_topic_name(name(topic))
            .with_partitions(partitions.to_vec());
    let asked =
        describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup::default()
            .with_group_id(GroupId(text(group)))
            .with_topics(Some(vec![asked]));
    DescribeShareGroupOffsetsRequest::default().with_groups(vec![asked])
}

fn alter_shares(group: &str, topic: &str, partitions: &[i32]) -> AlterShareGroupOffsetsRequest {
    let asked = partitions.iter().map(|index| {
        alter_share_group_offsets_request::AlterShareGroupOffsetsRequestPartition::default()
            .with_partition_index(*index)
    });
    let asked = alter_share_group_offsets_request::AlterShareGroupOffsetsRequestTopic::default()
        .with_topic_name(name(topic))
        .with_partitions(asked.collect());
    AlterShareGroupOffsetsRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(vec![asked])
}

fn delete_shares(group: &str, topic: &str) -> DeleteShareGroupOffsetsRequest {
    let asked = delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic::default();
    let asked = vec![asked.with_topic_name(name(topic))];
    DeleteShareGroupOffsetsRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(asked)
}

fn share_member(group: &str, epoch: i32) -> ShareGroupHeartbeatRequest {
    ShareGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_member_id(text("member"))
        .with_member_epoch(epoch)
        .with_subscribed_topic_names(Some(vec![name("t")]))
}

fn fetch(last_fetched: i32) -> FetchRequest {
    let asked = fetch_request::FetchPartition::default()
        .with_last_fetched_epoch(last_fetched)
        .with_partition_max_bytes(1000);
    let asked = fetch_request::FetchTopic::default()
        .with_topic(name("t"))
        .with_partitions(vec![asked]);
    FetchRequest::default()
        .with_max_bytes(1000)
        .with_topics(vec![asked])
}

fn produce(topic: &str, records: Vec<u8>) -> ProduceRequest {
    let data = produce_request::PartitionProduceData::default().with_records(Some(records.into()));
    let data = produce_request::TopicProduceData::default()
        .with_name(name(topic))
        .with_partition_data(vec![data]);
    ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(5000)
        .with_topic_data(vec![data])
}

/// An empty message of magic 1, which is shorter than the header of a batch.
fn old_message() -> Vec<u8> {
    let message: Vec<u8> = [[1, 0].as_slice(), &[0; 8], &[255; 8]].concat();
    let mut crc = flate2::Crc::new();
    crc.update(&message);
    let length = (message.len() as i32 + 4).to_be_bytes();
    [
        [0; 8].as_slice(),
        &length,
        &crc.sum().to_be_bytes(),
        &message,
    ]
    .concat()
}

fn move_to(dir: &str, topic: &str) -> AlterReplicaLogDirsRequest {
    let asked = alter_replica_log_dirs_request::AlterReplicaLogDirTopic::default()
        .with_name(name(topic))
        .with_partitions(vec![0]);
    let asked = alter_replica_log_dirs_request::AlterReplicaLogDir::default()
        .with_path(text(dir))
        .with_topics(vec![asked]);
    AlterReplicaLogDirsRequest::default().with_dirs(vec![asked])
}

fn set_quota(entity: &[(&str, Option<&str>)], key: &str, value: f64) -> AlterClientQuotasRequest {
    let entity = entity.iter().map(|(kind, name)| {
        alter_client_quotas_request::EntityData::default()
            .with_entity_type(text(kind))
            .with_entity_name(name.map(text))
    });
    let op = alter_client_quotas_request::OpData::default()
        .with_key(text(key))
        .with_value(value);
    let entry = alter_client_quotas_request::EntryData::default()
        .with_entity(entity.collect())
        .with_ops(vec![op]);
    AlterClientQuotasRequest::default().with_entries(vec![entry])
}

fn quotas(kinds: &[(&str, i8)]) -> DescribeClientQuotasRequest {
    let components = kinds.iter().map(|(kind, how)| {
        describe_client_quotas_request::ComponentData::default()
            .with_entity_type(text(kind))
            .with_match_type(*how)
            .with_matched(None)
    });
    DescribeClientQuotasRequest::default().with_components(components.collect())
}

/// The order matters: later cases need topics and groups that earlier ones create.
fn cases() -> Vec<Case> {
    vec![
        case("a topic", 7, create(vec![creatable("t", 2, 1)]), &[0]),
        case(
            "a topic that exists",
            7,
            create(vec![creatable("t", 2, 1)]),
            &[36],
        ),
        case(
            "the metadata log",
            7,
            create(vec![creatable("__cluster_metadata", 1, 1)]),
            &[42],
        ),
        case(
            "an invalid name",
            7,
            create(vec![creatable("bad name", 1, 1)]),
            &[17],
        ),
        case(
            "the name of dots",
            7,
            create(vec![creatable("..", 1, 1)]),
            &[17],
        ),
        case(
            "a topic twice",
            7,
            create(vec![creatable("u", 1, 1), creatable("u", 1, 1)]),
            &[42],
        ),
        case(
            "no partitions",
            7,
            create(vec![creatable("u", 0, 1)]),
            &[37],
        ),
        case("no replicas", 7, create(vec![creatable("u", 1, 0)]), &[38]),
        case(
            "more replicas than brokers",
            7,
            create(vec![creatable("u", 1, 9)]),
            &[38],
        ),
        case(
            "unequal assignments",
            7,
            create(vec![assigned("u", &[&[1], &[1, 2]])]),
            &[39],
        ),
        case(
            "an assignment that names a broker twice",
            7,
            create(vec![assigned("u", &[&[1, 1]])]),
            &[39],
        ),
        case(
            "an assignment to an unknown broker",
            7,
            create(vec![assigned("u", &[&[77]])]),
            &[39],
        ),
        case(
            "an empty assignment",
            7,
            create(vec![assigned("u", &[&[]])]),
            &[39],
        ),
        case(
            "a number beside assignments",
            7,
            create(vec![assigned("u", &[&[1]]).with_num_partitions(1)]),
            &[42],
        ),
        case(
            "more partitions, twice",
            3,
            grow(vec![more("t", 3, None), more("t", 3, None)]),
            &[42],
        ),
        case("fewer partitions", 3, grow(vec![more("t", 1, None)]), &[37]),
        case(
            "as many partitions",
            3,
            grow(vec![more("t", 2, None)]),
            &[37],
        ),
        case(
            "more partitions of an unknown topic",
            3,
            grow(vec![more("nosuch", 3, None)]),
            &[3],
        ),
        case(
            "too few assignments",
            3,
            grow(vec![more("t", 4, Some(&[&[1]]))]),
            &[39],
        ),
        case(
            "an assignment of another width",
            3,
            grow(vec![more("t", 3, Some(&[&[1, 2]]))]),
            &[39],
        ),
        case(
            "a new partition on an unknown broker",
            3,
            grow(vec![more("t", 3, Some(&[&[77]]))]),
            &[39],
        ),
        case(
            "a topic deleted twice by name",
            6,
            delete(vec![doomed(Some("t"), 0), doomed(Some("t"), 0)]),
            &[42],
        ),
        case(
            "a topic deleted by nothing",
            6,
            delete(vec![doomed(None, 0)]),
            &[42],
        ),
        case(
            "a topic deleted by name and id",
            6,
            delete(vec![doomed(Some("t"), 7)]),
            &[42],
        ),
        case(
            "an unknown topic deleted",
            6,
            delete(vec![doomed(Some("nosuch"), 0)]),
            &[3],
        ),
        case(
            "an unknown id deleted",
            6,
            delete(vec![doomed(None, 7)]),
            &[100],
        ),
        case(
            "an unknown id deleted twice",
            6,
            delete(vec![doomed(None, 7), doomed(None, 7)]),
            &[42],
        ),
        case(
            "an old deletion of a topic twice",
            5,
            DeleteTopicsRequest::default()
                .with_topic_names(vec![name("t"), name("t")])
                .with_timeout_ms(5000),
            &[42],
        ),
        case(
            "metadata of an invalid name",
            9,
            metadata(&["bad name"], false),
            &[17, 0],
        ),
        case(
            "metadata of an invalid name that may be created",
            9,
            metadata(&["bad name"], true),
            &[17, 0],
        ),
        case(
            "metadata of an unknown topic",
            9,
            metadata(&["nosuch"], false),
            &[3, 0],
        ),
        case(
            "metadata of a topic that is being created",
            9,
            metadata(&["made"], true),
            &[3, 0],
        ),
        case(
            "offsets of a partition twice",
            7,
            offsets("t", &[(0, -1), (0, -1)]),
            &[42],
        ),
        case(
            "offsets of an unknown topic",
            7,
            offsets("nosuch", &[(0, -1)]),
            &[3],
        ),
        case(
            "the largest timestamp in a version that lacks it",
            6,
            offsets("t", &[(0, -3)]),
            &[35],
        ),
        case(
            "the local log start in a version that lacks it",
            7,
            offsets("t", &[(0, -4)]),
            &[35],
        ),
        case(
            "the last tiered offset in a version that lacks it",
            8,
            offsets("t", &[(0, -5)]),
            &[35],
        ),
        case(
            "a negative timestamp without a meaning",
            10,
            offsets("t", &[(0, -99)]),
            &[35],
        ),
        case(
            "a cluster's endpoints of controllers",
            1,
            DescribeClusterRequest::default().with_endpoint_type(2),
            &[114],
        ),
        case(
            "a cluster's endpoints of an unknown type",
            1,
            DescribeClusterRequest::default().with_endpoint_type(9),
            &[115],
        ),
        case(
            "the quorum of another topic",
            2,
            quorum("nosuch", 0),
            &[0, 3],
        ),
        case(
            "the quorum of another partition",
            2,
            quorum("__cluster_metadata", 1),
            &[0, 3],
        ),
        case(
            "a software name with spaces",
            3,
            software("my client", "1.0"),
            &[42],
        ),
        case("no software name", 3, software("", ""), &[42]),
        case("a software name", 3, software("my-client", "1.0"), &[0]),
        case(
            "a client that meant another cluster",
            5,
            software("my-client", "1.0")
                .with_cluster_id(Some(text("other")))
                .with_node_id(1),
            &[129],
        ),
        case(
            "a cluster without a node",
            5,
            software("a", "1").with_cluster_id(Some(text("other"))),
            &[42],
        ),
        case(
            "a node without a cluster",
            5,
            software("a", "1").with_node_id(1),
            &[42],
        ),
        case(
            "partitions from a cursor before the first",
            0,
            listed(&["t"], Some(("t", -1))),
            &[42],
        ),
        case(
            "partitions of an unknown topic",
            0,
            listed(&["nosuch"], None),
            &[3],
        ),
        case(
            "partitions of an invalid name",
            0,
            listed(&["bad name"], None),
            &[17],
        ),
        case(
            "a feature that is unknown",
            1,
            feature("no.such", 1, 1),
            &[95],
        ),
        case(
            "a feature without an upgrade type",
            1,
            feature("metadata.version", 7, 0),
            &[95],
        ),
        case("a feature without its name", 1, feature("", 1, 1), &[95]),
        case(
            "a feature at a level that is unknown",
            1,
            feature("metadata.version", 999, 1),
            &[95],
        ),
        case(
            "a feature downgraded as an upgrade",
            1,
            feature("metadata.version", 8, 1),
            &[95],
        ),
        case(
            "a feature at another level without an upgrade type",
            1,
            feature("metadata.version", 25, 0),
            &[95],
        ),
        case(
            "a feature downgraded as such",
            1,
            feature("metadata.version", 25, 2),
            &[95],
        ),
        case(
            "a feature with an unknown upgrade type",
            1,
            feature("metadata.version", 25, 9),
            &[95],
        ),
        case(
            "records deleted beyond the end",
            2,
            truncate("t", 0, 5),
            &[1],
        ),
        case(
            "records deleted to a negative offset",
            2,
            truncate("t", 0, -5),
            &[1],
        ),
        case(
            "records deleted to the high watermark",
            2,
            truncate("t", 0, -1),
            &[0],
        ),
        case(
            "records deleted of an unknown topic",
            2,
            truncate("nosuch", 0, 0),
            &[3],
        ),
        case(
            "records deleted of an unknown partition",
            2,
            truncate("t", 9, 0),
            &[3],
        ),
        case(
            "a coordinator of an unknown type",
            4,
            coordinators(9, &["g"]),
            &[0, 42],
        ),
        case(
            "an election of an unknown type",
            2,
            elect(9, &[("t", 0)]),
            &[42, 42],
        ),
        case(
            "an election that is not needed",
            2,
            elect(0, &[("t", 0)]),
            &[0, 84],
        ),
        case(
            "an election of an unknown partition",
            2,
            elect(0, &[("nosuch", 0)]),
            &[0, 3],
        ),
        case(
            "an unclean election that is not needed",
            2,
            elect(1, &[("t", 0)]),
            &[0, 84],
        ),
        case(
            "a reassignment of an unknown topic",
            0,
            reassign("nosuch", 0, Some(&[1])),
            &[0, 3],
        ),
        case(
            "a reassignment to nobody",
            0,
            reassign("t", 0, Some(&[])),
            &[0, 39],
        ),
        case(
            "a reassignment to an unknown broker",
            0,
            reassign("t", 0, Some(&[77])),
            &[0, 39],
        ),
        case(
            "a reassignment to a broker twice",
            0,
            reassign("t", 0, Some(&[1, 1])),
            &[0, 39],
        ),
        case(
            "no reassignment to cancel",
            0,
            reassign("t", 0, None),
            &[0, 85],
        ),
        case(
            "an unknown broker unregistered",
            0,
            UnregisterBrokerRequest::default().with_broker_id(NodeId(77)),
            &[102],
        ),
        case(
            "a coordinator where no group ever was",
            4,
            coordinators(0, &["g"]),
            &[0, 15],
        ),
        case(
            "the coordinator of the group without a name",
            4,
            coordinators(0, &[""]),
            &[0, 0],
        ),
        case(
            "a commit from outside of any group",
            8,
            commit("g", -1, "", "t"),
            &[0],
        ),
        case(
            "a commit from outside, without a group",
            8,
            commit("", -1, "", "t"),
            &[0],
        ),
        case(
            "a commit by an unknown member",
            8,
            commit("g", 5, "nobody", "t"),
            &[25],
        ),
        case(
            "a commit by an unknown member for an unknown topic",
            8,
            commit("g", 5, "nobody", "nosuch"),
            &[3],
        ),
        case(
            "offsets forgotten of an unknown topic",
            0,
            forget("g", "nosuch"),
            &[0, 3],
        ),
        case("a member of no group", 1, member("", "a", 0), &[42]),
        case(
            "a member without an id",
            1,
            member("consumers", "", 0),
            &[42],
        ),
        case(
            "a member of an unknown group",
            1,
            member("consumers", "a", 3),
            &[69],
        ),
        case(
            "a member that leaves an unknown group",
            1,
            member("consumers", "a", -1),
            &[69],
        ),
        case(
            "a member of an unknown epoch",
            1,
            member("consumers", "a", -3),
            &[42],
        ),
        case(
            "a dynamic member that goes away",
            1,
            member("consumers", "a", -2),
            &[42],
        ),
        case(
            "a first member without a timeout",
            1,
            member("consumers", "a", 0).with_rebalance_timeout_ms(-1),
            &[42],
        ),
        case(
            "a first member without topics",
            1,
            member("consumers", "a", 0).with_subscribed_topic_names(None),
            &[42],
        ),
        case(
            "a first member without partitions",
            1,
            member("consumers", "a", 0).with_topic_partitions(None),
            &[42],
        ),
        case(
            "a member with an unknown assignor",
            1,
            member("consumers", "a", 0).with_server_assignor(Some(text("nosuch"))),
            &[112],
        ),
        case(
            "a member with a broken expression",
            1,
            member("consumers", "a", 0).with_subscribed_topic_regex(Some(text("["))),
            &[128],
        ),
        case("a first member", 1, member("consumers", "a", 0), &[0]),
        case(
            "a member with a later epoch",
            1,
            member("consumers", "a", 9),
            &[110],
        ),
        case("an unknown member", 1, member("consumers", "b", 1), &[25]),
        case(
            "an unknown static member",
            1,
            member("consumers", "b", 1).with_instance_id(Some(text("i"))),
            &[25],
        ),
        case(
            "a commit of a member with a later epoch",
            9,
            commit("consumers", 9, "a", "t"),
            &[113],
        ),
        case(
            "a commit of a member in an old version",
            8,
            commit("consumers", 1, "a", "t"),
            &[35],
        ),
        case(
            "a commit from outside of a group with members",
            9,
            commit("consumers", -1, "", "t"),
            &[25],
        ),
        case(
            "a member that leaves",
            1,
            member("consumers", "a", -1),
            &[0],
        ),
        case(
            "offsets forgotten without a group",
            0,
            forget("", "t"),
            &[24],
        ),
        case(
            "offsets forgotten of an unknown group",
            0,
            forget("other", "t"),
            &[69],
        ),
        case(
            "a fetch after an epoch that has not been",
            12,
            fetch(99),
            &[0, 1],
        ),
        case(
            "a produced message of magic 1",
            9,
            produce("t", old_message()),
            &[87],
        ),
        case(
            "a replica moved to an unknown folder",
            2,
            move_to("/nowhere", "t"),
            &[57],
        ),
        case(
            "a quota of nobody",
            1,
            set_quota(&[], "producer_byte_rate", 1.0),
            &[42],
        ),
        case(
            "a quota without a name",
            1,
            set_quota(&[("user", Some(""))], "producer_byte_rate", 1.0),
            &[42],
        ),
        case(
            "a quota of an unknown kind",
            1,
            set_quota(&[("cat", None)], "producer_byte_rate", 1.0),
            &[42],
        ),
        case(
            "a quota of a user at an address",
            1,
            set_quota(&[("user", None), ("ip", None)], "producer_byte_rate", 1.0),
            &[42],
        ),
        case(
            "a quota of a client",
            1,
            set_quota(&[("client-id", None)], "producer_byte_rate", 1e9),
            &[0],
        ),
        case("quotas of an unknown kind", 1, quotas(&[("cat", 2)]), &[35]),
        case(
            "quotas of users, twice",
            1,
            quotas(&[("user", 2), ("user", 2)]),
            &[42],
        ),
        case(
            "quotas of users at addresses",
            1,
            quotas(&[("user", 2), ("ip", 2)]),
            &[42],
        ),
        case(
            "quotas matched in an unknown way",
            1,
            quotas(&[("user", 9)]),
            &[42],
        ),
        case("all quotas", 1, quotas(&[]), &[0]),
        case(
            "offsets of a share group that does not exist",
            1,
            describe_shares("s", "t", &[0, 9]),
            &[0, 0, 0],
        ),
        case(
            "offsets in a topic that does not exist",
            1,
            describe_shares("s", "nowhere", &[0]),
            &[0, 0],
        ),
        case(
            "to delete offsets of a share group that does not exist",
            0,
            delete_shares("s", "t"),
            &[69],
        ),
        case(
            "new offsets of a share group without a name",
            0,
            alter_shares("", "t", &[0]),
            &[24],
        ),
        // Creates the topic with the groups' states, and waits for it.
        case(
            "new offsets of a share group",
            0,
            alter_shares("s", "t", &[0, 9]),
            &[0, 0, 3],
        ),
        case(
            "the coordinator of a share group's partition",
            6,
            coordinators(2, &[SHARE_KEY]),
            &[0, 0],
        ),
        case(
            "new offsets in a topic that does not exist",
            0,
            alter_shares("s", "nowhere", &[0]),
            &[0, 3],
        ),
        case(
            "offsets of a share group",
            1,
            describe_shares("s", "t", &[0, 1, 9]),
            &[0, 0, 0, 0],
        ),
        case(
            "to delete offsets of a share group",
            0,
            delete_shares("s", "t"),
            &[0, 0],
        ),
        case("to delete them again", 0, delete_shares("s", "t"), &[0, 3]),
        case(
            "to delete offsets in a topic that does not exist",
            0,
            delete_shares("s", "nowhere"),
            &[0, 3],
        ),
        case("a member of a share group", 1, share_member("s", 0), &[0]),
        case(
            "new offsets of a share group with a member",
            0,
            alter_shares("s", "t", &[0]),
            &[68],
        ),
        case(
            "to delete offsets of a share group with a member",
            0,
            delete_shares("s", "t"),
            &[68],
        ),
        case(
            "a member leaves a share group",
            1,
            share_member("s", -1),
            &[0],
        ),
        case(
            "new offsets of a consumer group, as if it were a share group",
            0,
            alter_shares("g", "t", &[0]),
            &[69],
        ),
        case("to delete those, too", 0, delete_shares("g", "t"), &[69]),
        case(
            "a member id longer than a UUID",
            1,
            share_member("s", 0).with_member_id(text(&"m".repeat(37))),
            &[42],
        ),
        case(
            "a consumer group without a name",
            1,
            ConsumerGroupDescribeRequest::default().with_group_ids(vec![GroupId::default()]),
            &[24],
        ),
        case(
            "a share group without a name",
            1,
            ShareGroupDescribeRequest::default().with_group_ids(vec![GroupId::default()]),
            &[24],
        ),
        case(
            "a producer epoch without a producer id",
            5,
            InitProducerIdRequest::default()
                .with_transactional_id(None)
                .with_producer_epoch(0),
            &[42],
        ),
    ]
}

/// All error codes in a response, in the order of the fields.
fn codes(response: &Response) -> Vec<i16> {
    let shown = format!("{response:?}");
    let mut rest = shown.as_str();
    let mut codes = Vec::new();
    while let Some(at) = rest.find(" error_code: ") {
        rest = &rest[at + " error_code: ".len()..];
        let end = rest
            .find(|c: char| c != '-' && !c.is_ascii_digit())
            .unwrap();
        codes.push(rest[..end].parse().unwrap());
    }
    codes
}

fn differences(mut ask: impl FnMut(i16, Request) -> Response) -> Vec<String> {
    let mut differences = Vec::new();
    for Case {
        what,
        version,
        request,
        codes: expected,
    } in cases()
    {
        let found = codes(&ask(version, request));
        if found != expected {
            differences.push(format!("{what}: {found:?}, not {expected:?}"));
        }
    }
    differences
}

#[test]
fn requests_get_kafkas_error_codes() {
    let mut bench = Bench::new(4, 3);
    bench.ready();
    let differences = differences(|version, request| {
        let made = support::leader_in(bench.world.broker(BrokerId(1)).unwrap(), "t", 0).is_some();
        let coordinator =
            |group: &str| bench.leader("__consumer_offsets", partition_for(group, 4).0);
        // Requests for partitions go to the leader, those for groups to the coordinator, all others
        // to any broker.
        let broker = match &request {
            Request::ListOffsets(_)
            | Request::DeleteRecords(_)
            | Request::Fetch(_)
            | Request::Produce(_)
                if made =>
            {
                bench.leader("t", 0)
            }
            Request::OffsetCommit(asked) => coordinator(&asked.group_id),
            Request::OffsetDelete(asked) => coordinator(&asked.group_id),
            Request::ConsumerGroupHeartbeat(asked) => coordinator(&asked.group_id),
            Request::ShareGroupHeartbeat(asked) => coordinator(&asked.group_id),
            Request::AlterShareGroupOffsets(asked) => coordinator(&asked.group_id),
            Request::DeleteShareGroupOffsets(asked) => coordinator(&asked.group_id),
            _ => BrokerId(1),
        };
        let response = bench.ask(broker, version, request);
        bench.world.run_for(Duration::from_millis(500));
        response
    });
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
#[ignore = "needs a broker of Kafka's: KAFKA=host:port"]
fn kafka_gives_the_error_codes_of_the_table() {
    let address = std::env::var("KAFKA").expect("KAFKA=host:port");
    let differences = differences(|version, request| {
        let key: ApiKey = request.key();
        let mut stream = TcpStream::connect(&address).unwrap();
        stream
            .write_all(&encode_request(version, 1, Some("table"), request.clone()).unwrap())
            .unwrap();
        let mut length = [0; 4];
        stream.read_exact(&mut length).unwrap();
        let mut frame = vec![0; u32::from_be_bytes(length) as usize];
        stream.read_exact(&mut frame).unwrap();
        // As above, because a broker finishes some work after its response.
        std::thread::sleep(Duration::from_millis(500));
        decode_response(key, version, frame.into()).unwrap().1
    });
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
