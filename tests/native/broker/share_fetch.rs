//! ShareFetch (KIP-932) waits for records as its request says.

use crate::support::Bench;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicName, Uuid};
use tabmq_protocol::messages::*;
use tabmq_protocol::{Request, Response, StrBytes, encode_request};

const GROUP_RESOURCE: i8 = 32;

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

/// Opens a session with the first `partitions` of a topic.
fn request(topic: Uuid, partitions: i32) -> ShareFetchRequest {
    let partition =
        |index| share_fetch_request::FetchPartition::default().with_partition_index(index);
    let asked = share_fetch_request::FetchTopic::default()
        .with_topic_id(topic)
        .with_partitions((0..partitions).map(partition).collect());
    ShareFetchRequest::default()
        .with_group_id(Some(GroupId(text("g"))))
        .with_member_id(Some(text("member")))
        .with_max_wait_ms(5000)
        .with_max_bytes(1 << 20)
        .with_max_records(500)
        .with_topics(vec![asked])
}

/// Fetches in a new session. Returns the number of bytes, and how long the response took in ms.
fn fetch(bench: &mut Bench, topic: Uuid, min_bytes: i32, max_wait_ms: i32) -> (usize, u128) {
    let request = request(topic, 1)
        .with_min_bytes(min_bytes)
        .with_max_wait_ms(max_wait_ms);
    let begun = bench.world.now();
    let Response::ShareFetch(response) = bench.ask(BrokerId(1), 2, request.into()) else {
        panic!()
    };
    let partitions = response
        .responses
        .iter()
        .flat_map(|topic| &topic.partitions);
    (
        partitions.map(|data| data.records.len()).sum(),
        bench.world.now().since(begun).as_millis(),
    )
}

/// One broker with the topic `t` of two partitions, which the group `g` reads from the beginning.
fn cluster() -> (Bench, Uuid) {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BrokerId(1), "t", 2, 1);
    bench.settled("t", 2, 1);
    let broker = bench.world.broker(BrokerId(1)).unwrap();
    let topic = broker
        .image()
        .topic_named(&TopicName::from("t"))
        .unwrap()
        .0
        .0;
    let earliest = incremental_alter_configs_request::AlterableConfig::default()
        .with_name(text("share.auto.offset.reset"))
        .with_value(Some(text("earliest")));
    let resource = incremental_alter_configs_request::AlterConfigsResource::default()
        .with_resource_type(GROUP_RESOURCE)
        .with_resource_name(text("g"))
        .with_configs(vec![earliest]);
    let alter: Request = IncrementalAlterConfigsRequest::default()
        .with_resources(vec![resource])
        .into();
    bench.ask(BrokerId(1), 1, alter);
    (bench, topic)
}

#[test]
fn a_fetch_waits_for_its_min_bytes_but_no_longer_than_its_max_wait() {
    let (mut bench, topic) = cluster();
    bench.produce(BrokerId(1), "t", 0, &[7; 1000]);

    // The first fetch also creates the topic with the group's state.
    assert!(fetch(&mut bench, topic, 1, 20_000).0 > 1000);
    let (bytes, took) = fetch(&mut bench, topic, 1000, 5000);
    assert!(bytes > 1000 && took < 2000, "{bytes} bytes after {took} ms");
    let (bytes, took) = fetch(&mut bench, topic, 2500, 5000);
    assert!(
        bytes > 1000 && took >= 5000,
        "{bytes} bytes after {took} ms"
    );
    // Now there are enough.
    for _ in 0..2 {
        bench.send_produce("t", &"x".repeat(1000));
    }
    let (bytes, took) = fetch(&mut bench, topic, 2500, 5000);
    assert!(bytes > 2500 && took < 2000, "{bytes} bytes after {took} ms");
}

#[test]
fn a_batch_that_another_partition_has_crowded_out_comes_with_the_next_fetch() {
    let (mut bench, topic) = cluster();
    // Another member, whose connection stays open, keeps both partitions loaded.
    let other = request(topic, 2)
        .with_member_id(Some(text("other")))
        .with_max_wait_ms(10);
    let conn = bench.world.connect(BrokerId(1));
    bench
        .world
        .send(conn, encode_request(2, 1, None, other.into()).unwrap());
    bench.world.run_for(Duration::from_secs(5));
    for partition in 0..2 {
        bench.produce(BrokerId(1), "t", partition, &[7; 600_000]);
    }
    let fetches = (0..2).map(|epoch| request(topic, 2).with_share_session_epoch(epoch).into());
    for response in bench.ask_all(BrokerId(1), 2, fetches.collect()) {
        let Response::ShareFetch(response) = response else {
            panic!()
        };
        let partitions = response
            .responses
            .iter()
            .flat_map(|topic| &topic.partitions);
        assert_eq!(
            partitions.flat_map(|data| &data.acquired_records).count(),
            1
        );
    }
}

#[test]
fn a_fetch_that_is_full_does_not_wait_for_its_min_bytes() {
    let (mut bench, topic) = cluster();
    for _ in 0..3 {
        bench.produce(BrokerId(1), "t", 0, &[7; 600_000]);
    }
    fetch(&mut bench, topic, 1, 20_000);
    let (bytes, took) = fetch(&mut bench, topic, 2 << 20, 5000);
    assert!(
        (600_000..1 << 20).contains(&bytes) && took < 2000,
        "{bytes} bytes after {took} ms"
    );
}
