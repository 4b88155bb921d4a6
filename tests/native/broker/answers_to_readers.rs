//! Fetch, ListOffsets, FindCoordinator and DescribeLogDirs at their edges, as Apache Kafka answers
//! them.

use crate::support::Bench;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId as Node;
use tabmq_protocol::messages::*;
use tabmq_protocol::{ErrorCode, Response, StrBytes};

const BROKER: Node = Node(1);

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

/// One broker. Partition 0 of the topic `t` has three batches of 1000 bytes and more, and partition
/// 1 is empty.
fn cluster() -> Bench {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BROKER, "t", 2, 1);
    bench.settled("t", 2, 1);
    for _ in 0..3 {
        bench.produce(BROKER, "t", 0, &[7; 1000]);
    }
    bench
}

fn at(partition: i32, offset: i64) -> fetch_request::FetchPartition {
    fetch_request::FetchPartition::default()
        .with_partition(partition)
        .with_fetch_offset(offset)
        .with_partition_max_bytes(1 << 20)
}

fn fetch(
    bench: &mut Bench,
    request: FetchRequest,
    asked: fetch_request::FetchPartition,
) -> fetch_response::PartitionData {
    let topic = fetch_request::FetchTopic::default()
        .with_topic(TopicName(text("t")))
        .with_partitions(vec![asked]);
    let Response::Fetch(mut response) =
        bench.ask(BROKER, 12, request.with_topics(vec![topic]).into())
    else {
        panic!()
    };
    response.responses.remove(0).partitions.remove(0)
}

fn delete_before(bench: &mut Bench, offset: i64) {
    let partition = delete_records_request::DeleteRecordsPartition::default().with_offset(offset);
    let topic = delete_records_request::DeleteRecordsTopic::default()
        .with_name(TopicName(text("t")))
        .with_partitions(vec![partition]);
    bench.ask(
        BROKER,
        2,
        DeleteRecordsRequest::default()
            .with_topics(vec![topic])
            .with_timeout_ms(5000)
            .into(),
    );
}

#[test]
fn only_a_committed_read_that_succeeds_has_a_list_of_aborted_transactions() {
    let mut bench = cluster();
    for (isolation, partition, offset, has_list) in [
        (0, 0, 0, false),
        (0, 1, 0, false),
        (1, 0, 0, true),
        (1, 1, 0, true),
        (1, 0, 9, false),
        // Kafka has an empty list for a partition that does not exist.
        (0, 9, 0, true),
    ] {
        let data = fetch(
            &mut bench,
            FetchRequest::default().with_isolation_level(isolation),
            at(partition, offset),
        );
        assert_eq!(
            data.aborted_transactions,
            has_list.then(Vec::new),
            "{isolation} {partition} {offset}"
        );
    }
}

#[test]
fn a_fetch_out_of_range_has_no_offsets() {
    let mut bench = cluster();
    delete_before(&mut bench, 1);
    for offset in [-1, 0, 4] {
        let data = fetch(&mut bench, FetchRequest::default(), at(0, offset));
        let found = (
            data.error_code,
            data.log_start_offset,
            data.high_watermark,
            data.last_stable_offset,
        );
        assert_eq!(
            found,
            (ErrorCode::OffsetOutOfRange.code(), -1, -1, -1),
            "{offset}"
        );
    }
}

#[test]
fn a_client_that_names_a_follower_which_the_partition_lacks_is_refused() {
    let mut bench = cluster();
    for (replica, partition, epoch, error) in [
        (1, 0, -1, Some(ErrorCode::NotLeaderOrFollower)),
        (7, 0, -1, Some(ErrorCode::NotLeaderOrFollower)),
        (1, 0, 0, Some(ErrorCode::UnknownLeaderEpoch)),
        (1, 9, -1, Some(ErrorCode::UnknownTopicOrPartition)),
        // The id of debugging tools.
        (-2, 0, -1, None),
    ] {
        let request = FetchRequest::default().with_replica_id(BrokerId(replica));
        let data = fetch(
            &mut bench,
            request,
            at(partition, 0).with_current_leader_epoch(epoch),
        );
        assert_eq!(
            ErrorCode::try_from_code(data.error_code),
            error,
            "{replica} {partition} {epoch}"
        );
        assert_eq!(data.records.unwrap().is_empty(), error.is_some());
    }
}

#[test]
fn a_fetch_waits_for_min_bytes_only_while_the_log_can_not_fill_it() {
    let mut bench = cluster();
    for (min_bytes, max_bytes, partition_bytes, waits) in [
        (5000, 1500, 1 << 20, false),
        (1500, 1500, 1 << 20, false),
        (1400, 1 << 20, 1500, false),
        (1600, 1 << 20, 1500, true),
        (5000, 4000, 1 << 20, true),
    ] {
        let request = FetchRequest::default()
            .with_min_bytes(min_bytes)
            .with_max_bytes(max_bytes)
            .with_max_wait_ms(2000);
        let begun = bench.world.now();
        let data = fetch(
            &mut bench,
            request,
            at(0, 0).with_partition_max_bytes(partition_bytes),
        );
        assert!(!data.records.unwrap().is_empty());
        let waited = bench.world.now().since(begun) >= Duration::from_secs(2);
        assert_eq!(waited, waits, "{min_bytes} {max_bytes} {partition_bytes}");
    }
}

#[test]
fn the_earliest_offset_has_the_epoch_of_its_record_or_else_the_leaders() {
    let mut bench = cluster();
    let epoch = |bench: &mut Bench, partition, timestamp| {
        let asked = list_offsets_request::ListOffsetsPartition::default()
            .with_partition_index(partition)
            .with_timestamp(timestamp);
        let topic = list_offsets_request::ListOffsetsTopic::default()
            .with_name(TopicName(text("t")))
            .with_partitions(vec![asked]);
        let request = ListOffsetsRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_topics(vec![topic]);
        let Response::ListOffsets(response) = bench.ask(BROKER, 8, request.into()) else {
            panic!()
        };
        response.topics[0].partitions[0].leader_epoch
    };
    assert_eq!([epoch(&mut bench, 1, -2), epoch(&mut bench, 1, -4)], [0, 0]);
    bench.world.crash(BROKER);
    bench.world.start(BROKER);
    bench.ready();
    bench.settled("t", 2, 1);
    let current = epoch(&mut bench, 0, -1);
    assert!(current > 0);
    assert_eq!(
        [epoch(&mut bench, 0, -2), epoch(&mut bench, 1, -2)],
        [0, current]
    );
    delete_before(&mut bench, 3);
    assert_eq!(epoch(&mut bench, 0, -2), current);
}

fn coordinator(bench: &mut Bench, version: i16, key: &str) -> (Option<ErrorCode>, i32) {
    let request = FindCoordinatorRequest::default()
        .with_key_type(2)
        .with_coordinator_keys(vec![text(key)]);
    let Response::FindCoordinator(response) = bench.ask(BROKER, version, request.into()) else {
        panic!()
    };
    (
        ErrorCode::try_from_code(response.coordinators[0].error_code),
        response.coordinators[0].node_id.0,
    )
}

/// One topic id, as Kafka writes it and in hex.
const ID: [&str; 2] = ["-_8AESIzRFVmd4iZqrvM3Q", "fbff00112233445566778899aabbccdd"];

#[test]
fn a_wrong_share_key_is_an_invalid_request() {
    let mut bench = cluster();
    let keys = [
        "x",
        "",
        "g:ID",
        ":ID:0",
        " :ID:0",
        "g:ID:x",
        "g:ID:",
        "g:IDA:0",
        "g:topic:0",
        "g:ID:2147483648",
    ];
    for (version, key) in keys.map(|key| (6, key)).into_iter().chain([(5, "g:ID:0")]) {
        let found = coordinator(&mut bench, version, &key.replace("ID", ID[0]));
        assert_eq!(
            found,
            (Some(ErrorCode::InvalidRequest), -1),
            "{key} in version {version}"
        );
    }
}

#[test]
fn a_share_key_names_the_same_coordinator_however_its_topic_id_is_written() {
    let mut bench = Bench::new(1, 3);
    bench.ready();
    coordinator(&mut bench, 6, &format!("g:{}:0", ID[0]));
    bench.world.run_for(Duration::from_secs(2));
    for partition in 0..20 {
        let [kafkas, own] =
            ID.map(|id| coordinator(&mut bench, 6, &format!("a:group:{id}:{partition}")));
        assert_eq!((kafkas.0, kafkas), (None, own), "{partition}");
    }
}

#[test]
fn a_log_directory_in_memory_has_a_size_of_which_records_take_a_part() {
    let mut bench = cluster();
    let sizes = |bench: &mut Bench| {
        let request = DescribeLogDirsRequest::default().with_topics(None);
        let Response::DescribeLogDirs(response) = bench.ask(BROKER, 4, request.into()) else {
            panic!()
        };
        (
            response.results[0].total_bytes,
            response.results[0].usable_bytes,
        )
    };
    let (total, usable) = sizes(&mut bench);
    assert!(0 < usable && usable < total);
    bench.produce(BROKER, "t", 0, &[7; 100_000]);
    assert!(sizes(&mut bench).1 < usable - 100_000);
}
