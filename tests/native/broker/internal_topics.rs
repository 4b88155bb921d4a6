//! Internal topics are created with the same configs as in Apache Kafka, whether a client or a
//! coordinator needs them first.

use crate::support::{Bench, START, configs};
use tabmq_base::types::BrokerId;
use tabmq_protocol::messages::{
    CreateTopicsRequest, DescribeConfigsRequest, MetadataRequest, MetadataResponse, TopicName,
    create_topics_request::CreatableTopic, describe_configs_request::DescribeConfigsResource,
    metadata_request::MetadataRequestTopic, metadata_response::MetadataResponseTopic,
};
use tabmq_protocol::{ErrorCode, Response, StrBytes};
use tabmq_sim::{Latencies, World};

const BROKER: BrokerId = BrokerId(1);
const TOPIC: i8 = 2;

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

/// Sends a Metadata request that creates missing topics.
fn metadata(bench: &mut Bench, topics: &[&str]) -> Vec<MetadataResponseTopic> {
    let asked = topics.iter().map(|topic| {
        MetadataRequestTopic::default()
            .with_name(Some(TopicName(text(topic))))
            .with_topic_id(Default::default())
    });
    let request = MetadataRequest::default()
        .with_topics(Some(asked.collect()))
        .with_allow_auto_topic_creation(true);
    let Response::Metadata(MetadataResponse { topics, .. }) = bench.ask(BROKER, 12, request.into())
    else {
        panic!("no Metadata response")
    };
    topics
}

fn config(bench: &mut Bench, topic: &str, name: &str) -> String {
    let resource = DescribeConfigsResource::default()
        .with_resource_type(TOPIC)
        .with_resource_name(text(topic))
        .with_configuration_keys(Some(vec![text(name)]));
    let request = DescribeConfigsRequest::default().with_resources(vec![resource]);
    let Response::DescribeConfigs(response) = bench.ask(BROKER, 4, request.into()) else {
        panic!("no DescribeConfigs response")
    };
    response.results[0].configs[0]
        .value
        .as_ref()
        .map(ToString::to_string)
        .unwrap_or_default()
}

#[test]
fn an_internal_topic_that_a_client_asks_for_has_the_configs_its_coordinator_needs() {
    let mut configs = configs(3);
    for config in &mut configs {
        config
            .set("offsets.topic.segment.bytes", "1000000")
            .unwrap();
    }
    let mut bench = Bench {
        world: World::new(1, START, configs, Latencies::default()),
    };
    bench.ready();
    for (topic, policy, others) in [
        (
            "__consumer_offsets",
            "compact",
            &[
                ("compression.type", "producer"),
                ("segment.bytes", "1000000"),
            ][..],
        ),
        (
            "__transaction_state",
            "compact",
            &[
                ("min.insync.replicas", "2"),
                ("compression.type", "uncompressed"),
            ],
        ),
        (
            "__share_group_state",
            "compact",
            &[("min.insync.replicas", "2")],
        ),
    ] {
        let first = metadata(&mut bench, &[topic]);
        assert_eq!(
            first[0].error_code,
            ErrorCode::UnknownTopicOrPartition.code()
        );
        assert!(first[0].is_internal);
        bench.settled(topic, 4, 3);
        let found = metadata(&mut bench, &[topic]);
        assert_eq!(
            (found[0].error_code, found[0].is_internal),
            (0, true),
            "{topic}"
        );
        assert_eq!(
            config(&mut bench, topic, "cleanup.policy"),
            policy,
            "{topic}"
        );
        for (name, value) in others {
            assert_eq!(config(&mut bench, topic, name), *value, "{topic}");
        }
    }
}

#[test]
fn no_topic_can_have_the_name_of_the_metadata_log() {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    let name = "__cluster_metadata";
    // The controller handles the two topics in this order, so when the second exists, the first has
    // been refused.
    metadata(&mut bench, &[name, "asked-for-later"]);
    bench.settled("asked-for-later", 1, 1);
    assert_eq!(
        metadata(&mut bench, &[name])[0].error_code,
        ErrorCode::UnknownTopicOrPartition.code()
    );

    let topic = CreatableTopic::default()
        .with_name(TopicName(text(name)))
        .with_num_partitions(1)
        .with_replication_factor(1);
    let request = CreateTopicsRequest::default()
        .with_topics(vec![topic])
        .with_timeout_ms(5000);
    let Response::CreateTopics(refused) = bench.ask(BROKER, 7, request.into()) else {
        panic!()
    };
    assert_eq!(
        refused.topics[0].error_code,
        ErrorCode::InvalidRequest.code()
    );
    let told = refused.topics[0].error_message.as_deref();
    assert_eq!(
        told,
        Some("Creation of internal topic __cluster_metadata is prohibited.")
    );
}
