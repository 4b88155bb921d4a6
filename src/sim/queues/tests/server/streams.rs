//! Kafka's topics as streams, and as sources of queues.

use std::ops::Range;

use tabmq_base::types::Compression;
use tabmq_client::{AdminCall, ProducerCall, ProducerRecord};
use tabmq_queue_server::{JOURNAL_TOPIC, SocketId};
use tabmq_queue_sim::methods::*;
use tabmq_queue_sim::{Harness, Method};
use tabmq_queues::{Table, Value};

use crate::support::*;

fn argument(name: &str, value: Value) -> Table {
    [(name, value)].into_iter().collect()
}

fn stream() -> Table {
    argument("x-queue-type", Value::text("stream"))
}

fn records(numbers: Range<u64>, partitions: u64) -> Vec<ProducerRecord> {
    let record = |number| ProducerRecord {
        value: Some(body(number, 1)),
        partition: Some((number % partitions) as i32),
        ..ProducerRecord::default()
    };
    numbers.map(record).collect()
}

fn send(h: &mut Harness, numbers: Range<u64>, compression: Compression) {
    let topics = vec![("t".into(), records(numbers, 1))];
    h.call_producer(ProducerCall::Send {
        topics,
        acks: -1,
        compression,
        timeout: None,
    })
    .unwrap();
}

fn consumer(h: &mut Harness, from: Value) -> SocketId {
    let socket = h.connect();
    h.call(socket, qos(10));
    let reply = h.call(
        socket,
        consume("t", false, argument("x-stream-offset", from)),
    );
    assert!(matches!(reply, Method::BasicConsumeOk { .. }), "{reply:?}");
    socket
}

fn take(h: &mut Harness, socket: SocketId, count: usize) -> Vec<u64> {
    let mut next = |_| {
        let delivered = h.next_delivery(socket);
        h.send(socket, ack(delivered.tag));
        number_of(&delivered.message.body)
    };
    (0..count).map(&mut next).collect()
}

fn sorted(mut numbers: Vec<u64>) -> Vec<u64> {
    numbers.sort_unstable();
    numbers
}

#[test]
fn a_new_topic_is_found_at_once_and_read_from_any_offset() {
    let mut h = Harness::new(1, 3);
    // By now the server has listed the topics, and won't do so again for several seconds.
    h.run_for(SECOND);
    send(&mut h, 0..10, Compression::None);
    let socket = h.connect();
    let found = Method::QueueDeclareOk {
        queue: "t".into(),
        message_count: 10,
        consumer_count: 0,
    };
    assert_eq!(h.call(socket, check_queue("t")), found);
    h.run_for(2 * SECOND);
    let between = h.world.now().0 / 1000;
    send(&mut h, 10..20, Compression::None);
    send(&mut h, 20..30, Compression::None);
    h.admin(AdminCall::DeleteRecords {
        topic: "t".to_owned(),
        topic_id: None,
        partitions: vec![(0, 3)],
    })
    .unwrap();

    let starts = [
        (Value::text("first"), 3),
        (Value::text("last"), 20),
        (Value::text("next"), 30),
        (Value::I64(0), 3),
        (Value::I64(15), 15),
        (Value::I64(35), 35),
        (Value::Timestamp(between), 10),
        (Value::Timestamp(between + 1000), 30),
    ];
    let consumers = starts.map(|(from, first)| (consumer(&mut h, from), first));
    send(&mut h, 30..40, Compression::None);
    for (socket, first) in consumers {
        assert_eq!(take(&mut h, socket, 40 - first as usize), all(first..40));
    }
}

#[test]
fn the_last_batch_of_a_burst_into_a_new_stream_is_not_its_first() {
    let mut h = Harness::new(1, 1);
    let socket = h.connect();
    h.call(socket, declare_queue("t", stream()));
    (0..100).for_each(|number| h.publish(socket, &message("", "t", body(number, 1))));
    let first = consumer(&mut h, Value::text("first"));
    assert_eq!(take(&mut h, first, 100), all(0..100));
    let last = consumer(&mut h, Value::text("last"));
    assert_ne!(take(&mut h, last, 1), [0]);
}

#[test]
fn a_missing_or_internal_topic_is_no_stream() {
    let mut h = Harness::new(2, 1);
    for method in [
        check_queue("missing"),
        check_queue(JOURNAL_TOPIC),
        consume("__transaction_state", false, Table::default()),
        declare_queue("q", argument("x-kafka-topic", Value::text(JOURNAL_TOPIC))),
    ] {
        let socket = h.connect();
        let reply = h.call(socket, method);
        assert!(
            matches!(
                reply,
                Method::ChannelClose { .. } | Method::ConnectionClose { .. }
            ),
            "{reply:?}"
        );
    }
}

#[test]
fn only_committed_records_are_delivered_in_any_compression() {
    let mut h = Harness::new(3, 3);
    create_topic(&mut h, "t", 1, &[]);
    let early = consumer(&mut h, Value::text("first"));
    h.use_transactions();
    let codecs = [
        Compression::Gzip,
        Compression::Snappy,
        Compression::Lz4,
        Compression::Zstd,
    ];
    for (round, codec) in (0..).zip(codecs) {
        for (numbers, commit) in [(900..905, false), (round * 5..round * 5 + 5, true)] {
            h.call_producer(ProducerCall::Begin).unwrap();
            send(&mut h, numbers, codec);
            h.run_for(SECOND / 2);
            h.call_producer(ProducerCall::End { commit }).unwrap();
        }
    }

    let late = consumer(&mut h, Value::text("first"));
    for socket in [early, late] {
        assert_eq!(take(&mut h, socket, 20), all(0..20));
    }
}

#[test]
fn a_consumer_reads_all_partitions_through_a_failover() {
    let mut h = Harness::new(4, 3);
    create_topic(&mut h, "t", 3, &[]);
    h.produce("t", records(0..300, 3)).unwrap();
    let socket = consumer(&mut h, Value::text("first"));
    let mut numbers = take(&mut h, socket, 100);
    let topics = vec![("t".to_owned(), 4, Vec::new())];
    h.admin(AdminCall::CreatePartitions {
        topics,
        validate_only: false,
    })
    .unwrap();
    h.world.crash(h.leader("t", 0).unwrap());
    h.run_for(11 * SECOND);
    h.produce("t", records(300..400, 4)).unwrap();
    numbers.extend(take(&mut h, socket, 300));
    assert_eq!(sorted(numbers), all(0..400));
}

#[test]
fn an_exchange_feeds_a_topic_in_order_and_once() {
    let mut h = Harness::new(5, 3);
    let socket = h.connect();
    h.call(socket, declare_queue("t", stream()));
    h.call(socket, bind("t", "amq.topic", "order.*"));
    h.call(socket, confirm_select());
    let order = |number| {
        let mut message = message("amq.topic", "order.paid", body(number, 1));
        message.properties.headers = Some(argument("count", Value::I16(7)));
        message.properties.content_type = Some("text/plain".into());
        message
    };
    for number in 0..100 {
        h.publish(socket, &order(number));
        h.run_for(SECOND / 1000);
        if number == 50 {
            h.world.crash(h.leader("t", 0).unwrap());
        }
    }
    assert!(h.confirmed(socket, 100));
    let records = h.records("t", 0);
    assert_eq!(
        records
            .iter()
            .map(|one| number_of(one.value.as_ref().unwrap()))
            .collect::<Vec<_>>(),
        all(0..100)
    );
    assert_eq!(records[0].key, Some("order.paid".into()));
    assert_eq!(
        records[0].headers.to_vec()[0],
        ("count".to_owned(), Some("7".into()))
    );

    let reader = consumer(&mut h, Value::I64(99));
    let mut delivered = h.next_delivery(reader).message;
    assert_eq!(
        delivered
            .properties
            .headers
            .as_mut()
            .unwrap()
            .remove("x-stream-offset"),
        Some(Value::I64(99))
    );
    assert_eq!(delivered, order(99));
}

#[test]
fn a_stream_that_makes_its_topic_takes_more_than_kafkas_default_size() {
    let mut h = Harness::new(6, 1);
    let socket = h.connect();
    h.call(socket, declare_queue("t", stream()));
    h.call(socket, confirm_select());
    h.publish(socket, &message("", "t", body(1, 2_000_000)));
    assert!(h.confirmed(socket, 1));
}

#[test]
fn a_message_that_is_too_large_for_its_topic_gets_a_nack() {
    let mut h = Harness::new(6, 1);
    create_topic(&mut h, "t", 1, &[("max.message.bytes", "1000000")]);
    let socket = h.connect();
    h.call(socket, declare_queue("t", stream()));
    h.call(socket, confirm_select());
    for (number, size) in [(1, 2_000_000), (2, 10)] {
        h.publish(socket, &message("", "t", body(number, size)));
        assert_eq!(h.confirmed(socket, number), size == 10);
    }
}

#[test]
fn a_stream_that_is_deleted_and_declared_again_is_empty() {
    let mut h = Harness::new(7, 3);
    let socket = h.connect();
    h.call(socket, confirm_select());
    for number in 1..4 {
        h.call(socket, declare_queue("t", stream()));
        h.publish(socket, &message("", "t", body(number, 1)));
        assert!(h.confirmed(socket, number));
        let reader = consumer(&mut h, Value::text("first"));
        assert_eq!(take(&mut h, reader, 1), [number]);
        assert!(matches!(
            h.call(socket, delete_queue("t")),
            Method::QueueDeleteOk { .. }
        ));
    }
    assert!(matches!(
        h.call(socket, check_queue("t")),
        Method::ChannelClose {
            reply_code: 404,
            ..
        }
    ));
}

#[test]
fn a_queue_takes_each_record_of_its_topic_once() {
    let mut h = Harness::new(8, 3);
    let socket = h.connect();
    h.call(
        socket,
        declare_queue("q", argument("x-kafka-topic", Value::text("t"))),
    );
    create_topic(&mut h, "t", 2, &[]);
    for round in 0..8 {
        h.produce("t", records(round * 50..round * 50 + 50, 2))
            .unwrap();
        h.run_for(SECOND / 200 * round as u32);
        h.restart_server();
    }
    h.run_for(2 * SECOND);
    assert_eq!(sorted(drain(&mut h)), all(0..400));
    delete_topic(&mut h, "t");
    create_topic(&mut h, "t", 1, &[]);
    h.produce("t", records(400..403, 1)).unwrap();
    assert_eq!(work_off(&mut h, 3), all(400..403));
}

#[test]
fn a_topic_that_is_replaced_while_no_server_runs_is_taken_from_its_beginning() {
    let mut h = Harness::new(9, 1);
    let socket = h.connect();
    h.call(
        socket,
        declare_queue("q", argument("x-kafka-topic", Value::text("t"))),
    );
    for numbers in [0..4, 4..14, 14..16] {
        h.kill_server();
        if numbers.start > 0 {
            delete_topic(&mut h, "t");
        }
        create_topic(&mut h, "t", 2, &[]);
        h.produce("t", records(numbers.clone(), 2)).unwrap();
        for expected in [all(numbers), Vec::new()] {
            h.start_server();
            h.run_for(2 * SECOND);
            assert_eq!(sorted(drain(&mut h)), expected);
            h.run_for(SECOND);
            h.kill_server();
        }
        h.start_server();
    }
}
