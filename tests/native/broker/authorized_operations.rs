//! What clients are told they may do: everything, as by Apache Kafka without an authorizer.

use crate::support::Bench;
use tabmq_base::types::BrokerId;
use tabmq_protocol::messages::*;
use tabmq_protocol::{Response, StrBytes};

const TOPIC: &str = "orders";
const GROUP: &str = "readers";

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn topic_name(value: &str) -> TopicName {
    TopicName(text(value))
}

fn cluster() -> Bench {
    let mut bench = Bench::new(5, 1);
    bench.ready();
    bench.create_topic_through(BrokerId(1), TOPIC, 1, 1);
    let find = FindCoordinatorRequest::default().with_coordinator_keys(vec![text(GROUP)]);
    bench.ask(BrokerId(1), 6, find.into());
    bench.settled("__consumer_offsets", 4, 1);
    bench
}

/// The answers are Apache Kafka 4.4.0's: `AclOperation`'s numbers as bits.
#[test]
fn everybody_may_do_everything_and_is_told_so_where_it_is_asked_for() {
    let bits = |operations: &[i32]| {
        operations
            .iter()
            .fold(0, |bits, operation| bits | 1 << operation)
    };
    let topic = bits(&[3, 4, 5, 6, 7, 8, 10, 11]);
    let cluster_wide = bits(&[5, 7, 8, 9, 10, 11, 12]);
    let mut bench = cluster();
    for (asks, of_topics, of_cluster) in [(true, topic, cluster_wide), (false, i32::MIN, i32::MIN)]
    {
        let named = |name: &str| {
            metadata_request::MetadataRequestTopic::default().with_name(Some(topic_name(name)))
        };
        let request = MetadataRequest::default()
            .with_topics(Some(vec![named(TOPIC), named("missing")]))
            .with_include_topic_authorized_operations(asks)
            .with_include_cluster_authorized_operations(asks);
        let Response::Metadata(answer) = bench.ask(BrokerId(1), 9, request.into()) else {
            panic!()
        };
        let found = answer
            .topics
            .iter()
            .map(|topic| topic.topic_authorized_operations);
        assert_eq!(found.collect::<Vec<_>>(), [of_topics, of_topics]);
        assert_eq!(answer.cluster_authorized_operations, of_cluster);
        let request =
            DescribeClusterRequest::default().with_include_cluster_authorized_operations(asks);
        let Response::DescribeCluster(answer) = bench.ask(BrokerId(1), 1, request.into()) else {
            panic!()
        };
        assert_eq!(answer.cluster_authorized_operations, of_cluster);
        let request = DescribeGroupsRequest::default()
            .with_groups(vec![GroupId(text(GROUP))])
            .with_include_authorized_operations(asks);
        let Response::DescribeGroups(answer) = bench.ask(BrokerId(1), 5, request.into()) else {
            panic!()
        };
        let of_groups = if asks {
            bits(&[3, 6, 8, 10, 11])
        } else {
            i32::MIN
        };
        assert_eq!(answer.groups[0].authorized_operations, of_groups);
    }
    let asked = ["missing", TOPIC].map(|name| {
        describe_topic_partitions_request::TopicRequest::default().with_name(topic_name(name))
    });
    let request = DescribeTopicPartitionsRequest::default()
        .with_topics(asked.to_vec())
        .with_response_partition_limit(10);
    let Response::DescribeTopicPartitions(answer) = bench.ask(BrokerId(1), 0, request.into())
    else {
        panic!()
    };
    let found = answer
        .topics
        .iter()
        .map(|found| found.topic_authorized_operations);
    assert_eq!(found.collect::<Vec<_>>(), [topic, topic]);
}
