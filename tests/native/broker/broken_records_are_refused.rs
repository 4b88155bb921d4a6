//! An invalid batch is refused with Kafka's error code, and none of its records is written. Kafka
//! checks a produced batch and each of its records in `ByteBufferLogInputStream`,
//! `ProduceRequest.validateRecords`, `UnifiedLog.analyzeAndValidateRecords` and `LogValidator`.

use crate::support::Bench;
use bytes::Bytes;
use tabmq_base::types::{BrokerId, ProducerEpoch, ProducerId};
use tabmq_protocol::messages::{BrokerId as BrokerIdOfWire, *};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ErrorCode, Request, Response, StrBytes};

/// A batch whose header claims `count` records, followed by `body`.
fn forged(count: i32, body: &[u8]) -> Bytes {
    let mut batch = vec![0; 61];
    batch[16] = 2;
    batch[23..27].copy_from_slice(&(count - 1).to_be_bytes());
    batch[43..57].fill(0xff);
    batch[57..61].copy_from_slice(&count.to_be_bytes());
    batch.extend_from_slice(body);
    let length = batch.len() as i32 - 12;
    batch[8..12].copy_from_slice(&length.to_be_bytes());
    let crc = crc32c::crc32c(&batch[21..]);
    batch[17..21].copy_from_slice(&crc.to_be_bytes());
    batch.into()
}

fn produce(bench: &mut Bench, leader: BrokerId, records: Bytes) -> (i16, i64) {
    let data = produce_request::PartitionProduceData::default().with_records(Some(records));
    let topic = produce_request::TopicProduceData::default()
        .with_name(TopicName(StrBytes::from_static_str("orders")))
        .with_partition_data(vec![data]);
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(5000)
        .with_topic_data(vec![topic]);
    let Response::Produce(response) = bench.ask(leader, 9, Request::from(request)) else {
        panic!()
    };
    let answer = &response.responses[0].partition_responses[0];
    (answer.error_code, answer.base_offset)
}

fn bench() -> (Bench, BrokerId) {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BrokerId(1), "orders", 1, 1);
    bench.settled("orders", 1, 1);
    let leader = bench.leader("orders", 0);
    (bench, leader)
}

#[test]
fn a_batch_that_claims_two_billion_records_in_61_bytes_moves_no_offset() {
    let (mut bench, leader) = bench();
    let answer = produce(&mut bench, leader, forged(i32::MAX, b""));
    assert_eq!(answer, (ErrorCode::InvalidRecord.code(), -1));
    assert_eq!(bench.produce(leader, "orders", 0, b"next"), 0);
}

#[test]
fn random_bytes_with_a_valid_checksum_are_not_appended() {
    let (mut bench, leader) = bench();
    assert_eq!(
        produce(&mut bench, leader, forged(1, b"noise")),
        (ErrorCode::InvalidRecord.code(), -1)
    );
}

/// Two records with keys, of an idempotent producer.
fn good(bench: &Bench) -> Vec<u8> {
    let producer = Some((ProducerId(1), ProducerEpoch(0), 0));
    let mut builder = BatchBuilder::new(BatchOptions {
        producer,
        ..BatchOptions::default()
    });
    for key in [b"a", b"b"] {
        builder.push(
            bench.world.now().as_timestamp(),
            Some(key),
            Some(b"value"),
            &[],
        );
    }
    builder.build().to_vec()
}

fn set<const N: usize>(batch: &mut [u8], at: usize, value: [u8; N]) {
    batch[at..at + N].copy_from_slice(&value);
}

/// Changes a field of a batch, and corrects the checksum.
fn sealed<const N: usize>(batch: &mut [u8], at: usize, value: [u8; N]) {
    set(batch, at, value);
    let crc = crc32c::crc32c(&batch[21..]);
    set(batch, 17, crc.to_be_bytes());
}

#[test]
fn each_invalid_field_gets_kafkas_error_and_nothing_is_written() {
    use ErrorCode::{CorruptMessage, InvalidRecord};
    let (mut bench, leader) = bench();
    let stored = |bench: &Bench| {
        bench
            .world
            .storage(leader)
            .map(|storage| storage.size_bytes())
    };
    type Change = fn(&mut Vec<u8>);
    let wrong: [(&str, Change, ErrorCode); 19] = [
        ("no bytes", Vec::clear, InvalidRecord),
        (
            "a record's bit",
            |b| *b.last_mut().unwrap() ^= 1,
            CorruptMessage,
        ),
        ("the checksum", |b| b[20] ^= 1, CorruptMessage),
        ("magic 0", |b| b[16] = 0, InvalidRecord),
        ("magic 1", |b| b[16] = 1, InvalidRecord),
        ("magic 3", |b| b[16] = 3, CorruptMessage),
        ("magic -1", |b| b[16] = 0xff, CorruptMessage),
        ("a length beyond the end", |b| b[11] += 1, InvalidRecord),
        (
            "bytes cut off the end",
            |b| b.truncate(b.len() - 3),
            InvalidRecord,
        ),
        ("a length within the batch", |b| b[11] -= 1, CorruptMessage),
        (
            "a length below a header's",
            |b| set(b, 8, 13i32.to_be_bytes()),
            CorruptMessage,
        ),
        (
            "a negative length",
            |b| set(b, 8, (-5i32).to_be_bytes()),
            CorruptMessage,
        ),
        ("a base offset", |b| b[7] = 1, InvalidRecord),
        (
            "a last offset delta too large",
            |b| sealed(b, 23, 2i32.to_be_bytes()),
            InvalidRecord,
        ),
        (
            "a negative last offset delta",
            |b| sealed(b, 23, (-1i32).to_be_bytes()),
            InvalidRecord,
        ),
        (
            "a count too small",
            |b| sealed(b, 57, 1i32.to_be_bytes()),
            InvalidRecord,
        ),
        (
            "no record",
            |b| sealed(b, 57, 0i32.to_be_bytes()),
            InvalidRecord,
        ),
        (
            "a negative count",
            |b| sealed(b, 57, (-2i32).to_be_bytes()),
            InvalidRecord,
        ),
        (
            "a producer without a sequence",
            |b| sealed(b, 53, (-1i32).to_be_bytes()),
            InvalidRecord,
        ),
    ];
    let before = stored(&bench);
    for (what, change, code) in wrong {
        let mut batch = good(&bench);
        change(&mut batch);
        assert_eq!(
            produce(&mut bench, leader, batch.into()),
            (code.code(), -1),
            "{what}"
        );
        assert_eq!(stored(&bench), before, "{what}");
    }
    // Record count and last offset delta agree with each other, but not with the number of records.
    for count in [1i32, 3] {
        let mut batch = good(&bench);
        sealed(&mut batch, 23, (count - 1).to_be_bytes());
        sealed(&mut batch, 57, count.to_be_bytes());
        assert_eq!(
            produce(&mut bench, leader, batch.into()),
            (InvalidRecord.code(), -1),
            "{count} records"
        );
        assert_eq!(stored(&bench), before);
    }
    let batch = good(&bench).into();
    assert_eq!(
        produce(&mut bench, leader, batch),
        (0, 0),
        "the same without a fault"
    );
}

#[test]
fn a_wrong_maximum_timestamp_is_corrected() {
    let (mut bench, leader) = bench();
    let now = bench.world.now().as_timestamp();
    let mut batch = good(&bench);
    sealed(&mut batch, 35, (now - 100_000).to_be_bytes());
    assert_eq!(produce(&mut bench, leader, batch.into()), (0, 0));
    let data = list_offsets_request::ListOffsetsPartition::default().with_timestamp(now);
    let topic = list_offsets_request::ListOffsetsTopic::default()
        .with_name(TopicName(StrBytes::from_static_str("orders")))
        .with_partitions(vec![data]);
    let request = ListOffsetsRequest::default()
        .with_replica_id(BrokerIdOfWire(-1))
        .with_topics(vec![topic]);
    let Response::ListOffsets(response) = bench.ask(leader, 7, Request::from(request)) else {
        panic!()
    };
    let answer = &response.topics[0].partitions[0];
    assert_eq!(
        (answer.error_code, answer.offset, answer.timestamp),
        (0, 0, now)
    );
}

/// Error code, log start offset, indexes of the invalid records, and message of the first one in
/// the response.
fn blamed(bench: &mut Bench, leader: BrokerId, records: Bytes) -> (i16, i64, Vec<i32>, String) {
    let data = produce_request::PartitionProduceData::default().with_records(Some(records));
    let topic = produce_request::TopicProduceData::default()
        .with_name(TopicName(StrBytes::from_static_str("orders")))
        .with_partition_data(vec![data]);
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(5000)
        .with_topic_data(vec![topic]);
    let Response::Produce(response) = bench.ask(leader, 9, Request::from(request)) else {
        panic!()
    };
    let answer = &response.responses[0].partition_responses[0];
    assert_eq!(answer.error_code == 0, answer.error_message.is_none());
    let places = answer
        .record_errors
        .iter()
        .map(|error| error.batch_index)
        .collect();
    let first = answer
        .record_errors
        .first()
        .and_then(|error| error.batch_index_error_message.as_ref());
    let first = first.map(|message| message.to_string()).unwrap_or_default();
    (answer.error_code, answer.log_start_offset, places, first)
}

fn set_config(bench: &mut Bench, name: &str, value: &str) {
    let text = |text: &str| StrBytes::from_string(text.to_owned());
    let config = incremental_alter_configs_request::AlterableConfig::default()
        .with_name(text(name))
        .with_value(Some(text(value)));
    let resource = incremental_alter_configs_request::AlterConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name(text("orders"))
        .with_configs(vec![config]);
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let Response::IncrementalAlterConfigs(response) = bench.ask(BrokerId(1), 1, request.into())
    else {
        panic!()
    };
    assert_eq!(response.responses[0].error_code, 0);
}

#[test]
fn the_response_names_the_records_that_the_topic_refuses() {
    let (mut bench, leader) = bench();
    set_config(&mut bench, "cleanup.policy", "compact");
    set_config(&mut bench, "message.timestamp.before.max.ms", "60000");
    set_config(&mut bench, "message.timestamp.after.max.ms", "30000");
    let now = bench.world.now().as_timestamp();
    let batch = |records: &[(Option<&str>, i64)]| {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        for (key, timestamp) in records {
            builder.push(*timestamp, key.map(str::as_bytes), Some(b"value"), &[]);
        }
        builder.build()
    };
    let keyless = batch(&[(Some("a"), now), (None, now), (Some("b"), now), (None, now)]);
    let message = "Compacted topic cannot accept message without key in topic partition orders-0";
    assert_eq!(
        blamed(&mut bench, leader, keyless),
        (
            ErrorCode::InvalidRecord.code(),
            0,
            vec![1, 3],
            message.to_owned()
        )
    );
    let old = now - 70_000;
    let ahead = now + 40_000;
    let untimely = batch(&[(Some("a"), old), (Some("b"), now), (Some("c"), ahead)]);
    let (code, _, places, message) = blamed(&mut bench, leader, untimely);
    assert_eq!(
        (code, places),
        (ErrorCode::InvalidTimestamp.code(), vec![0, 2])
    );
    assert!(message.starts_with(&format!(
        "Timestamp {old} of message with offset 0 is out of range."
    )));
    // What is no batch does not come as far as the log.
    let (code, log_start, ..) = blamed(&mut bench, leader, Bytes::new());
    assert_eq!((code, log_start), (ErrorCode::InvalidRecord.code(), -1));
    let right = batch(&[(Some("a"), now), (Some("b"), now)]);
    assert_eq!(
        blamed(&mut bench, leader, right),
        (0, 0, vec![], String::new())
    );
}

#[test]
fn a_batch_marked_as_log_append_time_is_accepted_or_refused_as_in_kafka() {
    let (mut bench, leader) = bench();
    let mut batch = good(&bench);
    sealed(&mut batch, 21, 8i16.to_be_bytes());
    assert_eq!(produce(&mut bench, leader, batch.clone().into()), (0, 0));
    set_config(&mut bench, "message.timestamp.type", "LogAppendTime");
    assert_eq!(
        produce(&mut bench, leader, batch.into()),
        (ErrorCode::InvalidTimestamp.code(), -1)
    );
}
