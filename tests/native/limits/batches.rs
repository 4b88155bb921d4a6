//! Large batches, and small ones that decompress to large ones.

use bytes::Bytes;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{Compression, TopicPartition};
use tabmq_protocol::ErrorCode::*;
use tabmq_protocol::messages::produce_response::PartitionProduceResponse;
use tabmq_protocol::messages::*;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{Request, encode_request};

use super::*;

const MIB: usize = 1 << 20;
/// The number of batches that each take a step of their own.
const HEAVY: usize = 8;

fn batch(compression: Compression, key: Option<&[u8]>, sizes: &[usize]) -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions {
        compression,
        ..BatchOptions::default()
    });
    sizes.iter().for_each(|size| {
        builder.push(
            support::START.as_timestamp(),
            key,
            Some(&vec![0; *size]),
            &[],
        )
    });
    builder.build()
}

/// Some kB that decompress to more than a step's 16 MiB.
fn heavy() -> Bytes {
    batch(Compression::Zstd, Some(b"key"), &[17 * MIB])
}

fn request(topic: &str, batches: impl IntoIterator<Item = (usize, Bytes)>) -> Request {
    let data = batches.into_iter().map(|(partition, records)| {
        produce_request::PartitionProduceData::default()
            .with_index(partition as i32)
            .with_records(Some(records))
    });
    let topic = produce_request::TopicProduceData::default()
        .with_name(name(topic))
        .with_partition_data(data.collect());
    ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(5000)
        .with_topic_data(vec![topic])
        .into()
}

fn produce(
    bench: &mut Bench,
    topic: &str,
    batches: impl IntoIterator<Item = (usize, Bytes)>,
) -> Vec<PartitionProduceResponse> {
    let Response::Produce(mut response) =
        bench.ask(bench.leader(topic, 0), 9, request(topic, batches))
    else {
        panic!()
    };
    response.responses.remove(0).partition_responses
}

fn produce_one(bench: &mut Bench, topic: &str, batch: Bytes) -> Outcome {
    let response = produce(bench, topic, [(0, batch)]).remove(0);
    outcome(response.error_code, &response.error_message)
}

fn log_end(bench: &Bench, topic: &str) -> i64 {
    bench
        .world
        .broker(ONE)
        .unwrap()
        .replicas()
        .log(&TopicPartition::new(topic, 0))
        .unwrap()
        .log_end_offset()
        .0
}

#[test]
fn other_producers_are_served_during_a_heavy_produce_but_do_not_overtake_it() {
    let mut bench = cluster(1);
    assert_eq!(
        create(
            &mut bench,
            vec![topic("heavy", HEAVY as i32, &[]), topic("light", 1, &[])]
        ),
        Ok(())
    );
    let conn = bench.world.connect(ONE);
    let request = request("heavy", vec![heavy(); HEAVY].into_iter().enumerate());
    bench
        .world
        .send(conn, encode_request(9, 1, None, request).unwrap());
    bench.world.run_for(Duration::from_millis(2));

    assert_eq!(
        produce_one(&mut bench, "light", batch(Compression::Gzip, None, &[10])),
        Ok(())
    );
    assert_eq!(
        log_end(&bench, "heavy"),
        0,
        "the heavy request is still being checked"
    );
    assert_eq!(bench.produce(ONE, "heavy", 0, b"later"), 1);
}

#[test]
fn a_look_up_by_time_decompresses_one_heavy_batch_in_each_step() {
    let mut bench = cluster(1);
    assert_eq!(
        create(&mut bench, vec![topic("t", HEAVY as i32, &[])]),
        Ok(())
    );
    produce(
        &mut bench,
        "t",
        vec![heavy(); HEAVY].into_iter().enumerate(),
    );
    let partitions = (0..HEAVY as i32).map(|index| {
        list_offsets_request::ListOffsetsPartition::default()
            .with_partition_index(index)
            .with_timestamp(1)
    });
    let asked = list_offsets_request::ListOffsetsTopic::default()
        .with_name(name("t"))
        .with_partitions(partitions.collect());
    let begun = bench.world.now();
    let request = ListOffsetsRequest::default().with_topics(vec![asked]);
    let Response::ListOffsets(response) = bench.ask(ONE, 7, request.into()) else {
        panic!()
    };
    let found: Vec<_> = response.topics[0]
        .partitions
        .iter()
        .map(|found| (found.error_code, found.offset))
        .collect();
    assert_eq!(found, [(0, 0); HEAVY]);
    assert!(bench.world.now().since(begun).as_millis() as usize >= HEAVY - 2);
}

#[test]
fn a_compaction_decompresses_one_heavy_batch_in_each_step() {
    let mut bench = cluster(1);
    assert_eq!(
        create(
            &mut bench,
            vec![topic(
                "t",
                1,
                &[("cleanup.policy", "compact"), ("segment.ms", "100")]
            )]
        ),
        Ok(())
    );
    produce(&mut bench, "t", vec![(0, heavy()); HEAVY]);
    bench.world.run_for(Duration::from_millis(200));
    let mut later = BatchBuilder::new(BatchOptions::default());
    later.push(
        bench.world.now().as_timestamp(),
        Some(b"other"),
        Some(b""),
        &[],
    );
    produce(&mut bench, "t", vec![(0, later.build()); 2]);
    let end = |world: &World| {
        world
            .events()
            .iter()
            .find_map(|(at, _, event)| match event {
                ClusterEvent::LogCompacted {
                    records_removed, ..
                } => Some((*at, *records_removed as usize)),
                _ => None,
            })
    };
    bench
        .world
        .run_until(Duration::from_secs(10), "the log is compacted", |world| {
            end(world).is_some()
        });
    let mut events = bench.world.events().iter();
    let (begun, ..) = events
        .find(|(.., event)| matches!(event, ClusterEvent::LogCompacting { .. }))
        .unwrap();
    let (ended, removed) = end(&bench.world).unwrap();
    assert_eq!(removed, HEAVY - 1);
    assert!(
        ended.since(*begun).as_millis() as usize >= 2 * HEAVY - 3,
        "both passes pause"
    );
}

#[test]
fn a_topics_codec_expands_a_request_to_at_most_202_mib() {
    let mut bench = cluster(1);
    let plain = |max| {
        [
            ("compression.type", "uncompressed"),
            ("max.message.bytes", max),
        ]
    };
    assert_eq!(
        create(
            &mut bench,
            vec![
                topic("small", 1, &plain("1000000")),
                topic("large", 1, &plain("20000000"))
            ]
        ),
        Ok(())
    );
    let too_large = refused(
        MessageTooLarge,
        "The record batch has 17825869 bytes; max.message.bytes is 1000000.",
    );
    assert_eq!(produce_one(&mut bench, "small", heavy()), too_large);
    let responses = produce(&mut bench, "large", vec![(0, heavy()); 12]);
    let too_large = refused(
        MessageTooLarge,
        "In their topics' codecs the request's batches have more than 211812352 bytes.",
    );
    assert_eq!(
        outcome(responses[11].error_code, &responses[11].error_message),
        too_large
    );
    assert_eq!(log_end(&bench, "large"), 11);
}

#[test]
fn a_response_lists_10000_invalid_records_and_then_one_of_each_batch() {
    let mut bench = cluster(1);
    assert_eq!(
        create(
            &mut bench,
            vec![topic("t", 1, &[("cleanup.policy", "compact")])]
        ),
        Ok(())
    );
    let responses = produce(
        &mut bench,
        "t",
        vec![(0, batch(Compression::Gzip, None, &[0; 10_001])); 2],
    );
    assert_eq!(
        [
            responses[0].record_errors.len(),
            responses[1].record_errors.len()
        ],
        [10_000, 1]
    );
    assert!(
        responses[1]
            .error_message
            .as_ref()
            .unwrap()
            .contains("10001 record errors in total")
    );
}

#[test]
fn a_batch_that_its_topic_allows_is_replicated_and_read_after_a_failover() {
    let mut bench = cluster(3);
    let allowed = ("max.message.bytes", "30000000");
    assert_eq!(
        create(
            &mut bench,
            vec![
                topic("t", 1, &[allowed]),
                topic("u", 1, &[allowed, ("segment.bytes", "9000000")])
            ]
        ),
        Ok(())
    );
    bench.settled("u", 1, 3);
    let large = batch(Compression::None, None, &[20 * MIB]);
    assert_eq!(
        produce_one(&mut bench, "u", large.clone()).unwrap_err().0,
        RecordListTooLarge,
        "as in Kafka"
    );
    assert_eq!(produce_one(&mut bench, "t", large), Ok(()));
    bench.world.crash(bench.leader("t", 0));
    bench.settled("t", 1, 2);
    assert!(bench.fetch(bench.leader("t", 0), "t", 0) == [vec![0; 20 * MIB]]);
}

#[test]
fn no_batch_has_more_than_101_mib() {
    let mut configs = support::configs(1);
    configs[0].set("message.max.bytes", "2147483647").unwrap();
    configs[0]
        .set("socket.request.max.bytes", "2147483647")
        .unwrap();
    let mut bench = Bench {
        world: World::new(1, support::START, configs, Latencies::default()),
    };
    bench.ready();
    bench.create_topic_through(ONE, "t", 1, 1);
    let sized = |bytes: usize| batch(Compression::None, None, &[bytes - 74]);
    let too_large = refused(
        MessageTooLarge,
        "The record batch has 105906177 bytes; the limit for any batch is 105906176.",
    );
    assert_eq!(
        produce_one(&mut bench, "t", sized(101 * MIB + 1)),
        too_large
    );
    assert_eq!(produce_one(&mut bench, "t", sized(101 * MIB)), Ok(()));
}
