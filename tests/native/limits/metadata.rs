//! Topics, partitions, configs and quotas.

use tabmq_base::event::ClusterEvent;
use tabmq_protocol::ErrorCode::*;
use tabmq_protocol::messages::{BrokerId as NodeId, *};

use super::*;
use tabmq_base::types::BrokerId;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const CLIENT_METRICS: i8 = 16;

fn topics(prefix: &str, count: usize) -> Vec<CreatableTopic> {
    (0..count)
        .map(|at| topic(format!("{prefix}.{at}"), 1, &[]))
        .collect()
}

fn grow(bench: &mut Bench, topic: &str, count: i32) -> Outcome {
    let topic = create_partitions_request::CreatePartitionsTopic::default().with_name(name(topic));
    let request = CreatePartitionsRequest::default()
        .with_topics(vec![topic.with_count(count).with_assignments(None)]);
    let Response::CreatePartitions(response) = bench.ask(ONE, 3, request.into()) else {
        panic!()
    };
    outcome(
        response.results[0].error_code,
        &response.results[0].error_message,
    )
}

fn delete(bench: &mut Bench, topics: Vec<CreatableTopic>) {
    let request = DeleteTopicsRequest::default()
        .with_topic_names(topics.into_iter().map(|topic| topic.name).collect());
    let Response::DeleteTopics(response) = bench.ask(ONE, 5, request.into()) else {
        panic!()
    };
    assert!(response.responses.iter().all(|one| one.error_code == 0));
}

fn metadata(bench: &mut Bench, names: Option<Vec<TopicName>>) -> MetadataResponse {
    let asked = |name| metadata_request::MetadataRequestTopic::default().with_name(Some(name));
    let request = MetadataRequest::default()
        .with_topics(names.map(|names| names.into_iter().map(asked).collect()));
    let Response::Metadata(response) = bench.ask(ONE, 12, request.into()) else {
        panic!()
    };
    response
}

/// Sets configs. An empty value unsets one.
fn alter(bench: &mut Bench, (kind, resource): (i8, &str), configs: &[(&str, &str)]) -> Outcome {
    let config = |(name, value): &(&str, &str)| {
        incremental_alter_configs_request::AlterableConfig::default()
            .with_name(text(*name))
            .with_config_operation(value.is_empty().into())
            .with_value(Some(text(*value)))
    };
    let resource = incremental_alter_configs_request::AlterConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(text(resource))
        .with_configs(configs.iter().map(config).collect());
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let Response::IncrementalAlterConfigs(response) = bench.ask(ONE, 1, request.into()) else {
        panic!()
    };
    outcome(
        response.responses[0].error_code,
        &response.responses[0].error_message,
    )
}

#[test]
fn a_full_cluster_refuses_more_and_still_restarts_lists_and_shrinks() {
    let mut bench = cluster(1);
    assert_eq!(create(&mut bench, topics("a", 10_000)), Ok(()));
    assert_eq!(create(&mut bench, topics("b", 10_000)), Ok(()));
    let full = refused(
        PolicyViolation,
        "A cluster may have at most 20000 topics, not 20001.",
    );
    assert_eq!(create(&mut bench, topics("c", 1)), full);
    for (topic, count) in [
        ("a.0", 10_000),
        ("a.1", 10_000),
        ("a.2", 10_000),
        ("a.3", 10_000),
        ("a.4", 5),
    ] {
        assert_eq!(grow(&mut bench, topic, count), Ok(()));
    }
    let full = refused(
        PolicyViolation,
        "A cluster may have at most 60000 replicas of partitions, not 60001.",
    );
    assert_eq!(grow(&mut bench, "a.4", 6), full);
    assert_eq!(
        create(&mut bench, vec![topic("__consumer_offsets", 1, &[])]),
        Ok(())
    );

    bench.world.crash(ONE);
    bench.world.start(ONE);
    bench.ready();
    assert_eq!(bench.produce(ONE, "a.2", 9999, b"value"), 0);
    assert_eq!(metadata(&mut bench, None).topics.len(), 20_001);
    assert_eq!(grow(&mut bench, "a.4", 6), full);
    delete(&mut bench, topics("b", 10_000));
    assert_eq!(
        create(&mut bench, vec![topic("b_0", 10_000, &[])]),
        Ok(()),
        "no collision with a deleted topic"
    );
}

#[test]
fn a_request_creates_up_to_10000_partitions_without_costing_the_controller_its_role() {
    let mut bench = cluster(3);
    let too_many = refused(
        PolicyViolation,
        "A request may have at most 10000 new partitions, not 10001.",
    );
    let by_hand = (0..10_001).map(|index| {
        create_topics_request::CreatableReplicaAssignment::default()
            .with_partition_index(index)
            .with_broker_ids(vec![NodeId(1)])
    });
    assert_eq!(
        create(
            &mut bench,
            vec![topic("t", -1, &[]).with_assignments(by_hand.collect())]
        ),
        too_many
    );
    assert_eq!(
        create(
            &mut bench,
            vec![topic("t", 10_000, &[]), topic("u", 1, &[])]
        ),
        too_many
    );
    assert_eq!(create(&mut bench, topics(&"t".repeat(200), 10_000)), Ok(()));
    let elections = bench
        .world
        .events()
        .iter()
        .filter(|(.., event)| matches!(event, ClusterEvent::ControllerActive { .. }));
    assert_eq!(elections.count(), 1);

    let last = format!("{}.9999", "t".repeat(200));
    let is_fenced = |bench: &Bench| {
        bench
            .world
            .events()
            .iter()
            .any(|(.., event)| matches!(event, ClusterEvent::BrokerFenced { .. }))
    };
    bench.world.crash(BrokerId(3));
    bench.world.run_for(Duration::from_secs(3));
    assert!(
        !is_fenced(&bench),
        "30,000 replicas add 3 s to a session of 1 s"
    );
    bench.settled(&last, 1, 2);
    assert_eq!(bench.produce(bench.leader(&last, 0), &last, 0, b"value"), 0);
}

#[test]
fn a_topic_has_up_to_10000_partitions() {
    let mut bench = cluster(1);
    assert_eq!(create(&mut bench, vec![topic("t", 1001, &[])]), Ok(()));
    assert_eq!(
        grow(&mut bench, "t", 10_001),
        refused(
            PolicyViolation,
            "A topic may have at most 10000 partitions, not 10001."
        )
    );
    assert_eq!(
        grow(&mut bench, "t", i32::MAX).unwrap_err().0,
        PolicyViolation
    );
    assert_eq!(grow(&mut bench, "t", 10_000), Ok(()));
    assert_eq!(
        metadata(&mut bench, Some(vec![name("t"); 30_000]))
            .topics
            .len(),
        1,
        "repeats are described once"
    );
}

#[test]
fn metadata_requests_create_missing_topics_a_thousand_at_a_time() {
    let mut bench = cluster(1);
    let names: Vec<TopicName> = topics("t", 1001)
        .into_iter()
        .map(|topic| topic.name)
        .collect();
    for known in [0, 1000, 1001] {
        let topics = metadata(&mut bench, Some(names.clone())).topics;
        assert_eq!(
            topics.iter().filter(|topic| topic.error_code == 0).count(),
            known
        );
        bench.world.run_for(Duration::from_millis(10));
    }
}

#[test]
fn wrong_resources_and_counts_get_kafkas_errors() {
    let mut bench = cluster(1);
    let (retention, wrong) = (("retention.ms", "1"), ("retention.ms", "soon"));
    for (resource, config, error) in [
        ((TOPIC, "bad name"), retention, InvalidTopicException),
        ((TOPIC, "bad name"), wrong, InvalidTopicException),
        ((TOPIC, ""), retention, InvalidRequest),
        ((TOPIC, "missing"), retention, UnknownTopicOrPartition),
        ((TOPIC, "missing"), wrong, InvalidConfig),
        ((BROKER, "9"), ("log.retention.ms", "1"), InvalidRequest),
        ((BROKER, "-1"), ("log.retention.ms", "1"), InvalidRequest),
    ] {
        assert_eq!(
            alter(&mut bench, resource, &[config]).unwrap_err().0,
            error,
            "{resource:?} {config:?}"
        );
    }
    for count in [0, -2] {
        let neither = topic("t", count.into(), &[]).with_replication_factor(count);
        assert_eq!(
            create(&mut bench, vec![neither]).unwrap_err().0,
            InvalidReplicationFactor
        );
    }
    assert_eq!(
        create(
            &mut bench,
            vec![topic("t", 1, &[("max.message.bytes", "20000000")])]
        ),
        Ok(())
    );
    assert_eq!(
        alter(
            &mut bench,
            (BROKER, ""),
            &[("message.max.bytes", "2147483647")]
        ),
        Ok(())
    );
}

#[test]
fn configs_are_limited_in_length_number_and_total_size() {
    let mut bench = cluster(1);
    let longest = "m".repeat(32_767);
    let too_long = refused(
        InvalidConfig,
        "The value of a config may have at most 32767 bytes, not 32768.",
    );
    assert_eq!(
        alter(
            &mut bench,
            (CLIENT_METRICS, "0"),
            &[("metrics", &format!("{longest}m"))]
        ),
        too_long
    );
    assert_eq!(
        create(
            &mut bench,
            vec![topic("t", 1, &[("retention.ms", &format!("{longest}m"))])]
        ),
        too_long
    );

    let names: Vec<String> = (0..1001).map(|at| format!("plugin.{at}")).collect();
    let configs: Vec<(&str, &str)> = names
        .iter()
        .map(|name| (name.as_str(), longest.as_str()))
        .collect();
    let too_many = refused(
        PolicyViolation,
        "A resource may have at most 1000 configs, not 1001.",
    );
    assert_eq!(alter(&mut bench, (BROKER, "1"), &configs), too_many);
    assert_eq!(alter(&mut bench, (BROKER, "1"), &configs[..1000]), Ok(()));

    let mut subscribe = |at: i32, value: &str| {
        alter(
            &mut bench,
            (CLIENT_METRICS, &at.to_string()),
            &[("metrics", value)],
        )
    };
    (0..22).for_each(|at| assert_eq!(subscribe(at, &longest), Ok(())));
    let (error, message) = subscribe(22, &longest).unwrap_err();
    assert!(
        error == PolicyViolation
            && message.contains("at most 33554432 bytes of configs and quotas"),
        "{message}"
    );
    assert_eq!(
        (subscribe(0, ""), subscribe(22, &longest)),
        (Ok(()), Ok(()))
    );

    let quota = |client: &str| {
        let entity =
            alter_client_quotas_request::EntityData::default().with_entity_type(text("client-id"));
        let op = alter_client_quotas_request::OpData::default()
            .with_key(text("producer_byte_rate"))
            .with_value(1e6);
        alter_client_quotas_request::EntryData::default()
            .with_entity(vec![entity.with_entity_name(Some(text(client)))])
            .with_ops(vec![op])
    };
    let request = AlterClientQuotasRequest::default().with_entries(vec![
        quota(&longest),
        quota("a"),
        quota("a"),
    ]);
    let Response::AlterClientQuotas(response) = bench.ask(ONE, 1, request.into()) else {
        panic!()
    };
    let codes: Vec<i16> = response
        .entries
        .iter()
        .map(|entry| entry.error_code)
        .collect();
    assert_eq!(codes, [PolicyViolation.code(), 0, InvalidRequest.code()]);
}
