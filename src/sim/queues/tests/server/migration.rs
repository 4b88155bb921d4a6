//! Tests that a migration reads from a journal what the server has written, and that a server
//! refuses a journal whose migration has not ended.

use bytes::Bytes;
use tabmq_client::ProducerRecord;
use tabmq_files::journal::{FENCE_KEY, Index, Marker};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_queue_server::{JOURNAL_TOPIC, State};
use tabmq_queue_sim::Harness;

use crate::support::*;

fn index(h: &mut Harness) -> Index {
    h.run_for(SECOND);
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for record in h.records(JOURNAL_TOPIC, 0) {
        builder.push(0, record.key.as_deref(), record.value.as_deref(), &[]);
    }
    let mut index = Index::new(0);
    index.add(&builder.build(), i64::MAX).unwrap();
    index
}

fn put(h: &mut Harness, path: &str, body: &str) {
    let (status, answer) = h.api("PUT", path, body);
    assert!(status < 300, "{path}: {answer}");
}

#[test]
fn the_index_has_the_servers_queues_and_topics() {
    let mut h = Harness::new(1, 1);
    let new = index(&mut h);
    assert!(new.has_only_defaults() && !new.is_newer);
    let mut other = h.clone();
    put(
        &mut other,
        "/api/users/guest",
        r#"{"password":"other","tags":"administrator"}"#,
    );
    assert!(!index(&mut other).has_only_defaults());

    put(&mut h, "/api/vhosts/shop", "{}");
    put(
        &mut h,
        "/api/permissions/shop/guest",
        r#"{"configure":".*","write":".*","read":".*"}"#,
    );
    let stream = r#"{"durable":true,"arguments":{"a":[1,{"b":2.5}],"c":true,"d":7,"x-queue-type":"stream"}}"#;
    for path in ["%2F/events", "%2F/caf%C3%A9%20au%20lait", "shop/events"] {
        put(&mut h, &format!("/api/queues/{path}"), stream);
    }
    put(
        &mut h,
        "/api/queues/%2F/work",
        r#"{"durable":true,"arguments":{"x-kafka-topic":"events"}}"#,
    );
    let delayed =
        r#"{"type":"x-delayed-message","durable":true,"arguments":{"x-delayed-type":"direct"}}"#;
    put(&mut h, "/api/exchanges/%2F/later", delayed);
    for (name, offset) in [("numbered", "5"), ("named", "\"next\"")] {
        let ends = r#""src-uri":"amqp://","src-queue":"caf\u00e9 au lait","dest-uri":"amqp://","dest-queue":"work""#;
        let value =
            format!(r#"{{"value":{{{ends},"src-consumer-args":{{"x-stream-offset":{offset}}}}}}}"#);
        put(
            &mut h,
            &format!("/api/parameters/shovel/%2F/{name}"),
            &value,
        );
    }
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..4, 10);
    publish(&mut h, socket, 4..5, 700_000);
    h.publish(
        socket,
        &tabmq_queue_sim::methods::message("", "events", body(0, 1)),
    );
    assert!(h.confirmed(socket, 6));
    h.get(socket, "q", true).unwrap();

    let index = index(&mut h);
    let mut described = Vec::new();
    for queue in index.queues() {
        described.push(format!(
            "{:?} {} {} {}",
            queue.kind,
            queue.vhost,
            queue.name,
            index.count(queue.id, 0)
        ));
        let exists = |topic: &String| h.leader(topic, 0).is_some();
        assert_eq!(
            queue.topic.as_ref().is_some_and(exists),
            !["q", "later"].contains(&&*queue.name),
            "{queue:?}"
        );
    }
    described.sort();
    let expected = "Exchange / later 0, Queue / q 4, Queue / work 1, Stream / café au lait 0, Stream / events 0, Stream shop events 0";
    assert_eq!(described.join(", "), expected);
    assert_eq!(
        Vec::from_iter(index.positions().map(|it| it.next.unwrap().1.0)),
        [1]
    );
    assert_eq!(
        Vec::from_iter(index.shovels_with_offsets()),
        [("/".to_owned(), "numbered".to_owned())]
    );
}

#[test]
fn a_server_refuses_a_journal_until_its_migration_has_ended() {
    let mut h = Harness::new(2, 1);
    let running = h.host.newest();
    let socket = publisher(&mut h);
    publish(&mut h, socket, 0..3, 10);
    assert!(h.confirmed(socket, 3));
    let write = |h: &mut Harness, key: &[u8], value: Option<&[u8]>| {
        let [key, value] = [Some(key), value].map(|part| part.map(Bytes::copy_from_slice));
        h.produce(
            JOURNAL_TOPIC,
            vec![ProducerRecord {
                key,
                value,
                ..Default::default()
            }],
        )
        .unwrap();
    };

    write(&mut h, FENCE_KEY, Some(&Marker::FENCE));
    for source in ["a", "b"] {
        write(&mut h, &Marker::key(source), Some(&Marker::value(0)));
    }
    wait_for_state(&mut h, running, State::Fenced);

    for source in ["b", "a"] {
        let server = h.start_server();
        assert!(
            matches!(h.state_of(server), State::Failed(reason) if reason.contains("tabmq migrate"))
        );
        write(&mut h, &Marker::key(source), None);
    }
    let server = h.start_server();
    assert_eq!(h.host.server(server).unwrap().clone().take_damage(), []);
    assert_eq!(drain(&mut h), all(0..3));
}
