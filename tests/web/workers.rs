//! A cluster of three brokers, each in a Web Worker with its own IndexedDB database, with a producer and a consumer.

use tabmq::web::partition_of;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::cluster::{BROKERS, Cluster, values};
use crate::support::step;

#[wasm_bindgen_test]
async fn a_consumer_reads_what_a_producer_sent_through_three_brokers_in_web_workers() {
    let cluster = Cluster::start("produce").await;
    let admin = cluster.admin();
    admin.create_topic("orders", 3).await;
    for partition in admin.partitions("orders").await {
        step!(
            "partition {}: leader {}, in-sync replicas {:?}",
            partition.id,
            partition.leader,
            partition.isr
        );
    }

    let producer = cluster.producer();
    let mut sent = Vec::new();
    for (key, value) in [("ada", "tea"), ("grace", "coffee"), ("edsger", "milk"), ("ada", "scones")] {
        let record = producer.send("orders", key, value).await;
        assert_eq!(record.partition, partition_of(key.as_bytes(), 3));
        step!("{key}: {value} is acknowledged at partition {}, offset {}", record.partition, record.offset);
        sent.push(record);
    }

    let consumer = cluster.consumer("kitchen", "orders").await;
    let mut read = consumer.read(sent.len()).await;
    // Records have an order within their partition only. This sort keeps it.
    sent.sort_by_key(|record| record.partition);
    read.sort_by_key(|record| record.partition);
    assert_eq!(read, sent);
    step!("the consumer has read {:?}", values(&read));
}

#[wasm_bindgen_test]
async fn records_and_committed_offsets_are_there_after_all_workers_were_terminated() {
    let cluster = Cluster::start("restart").await;
    cluster.admin().create_topic("orders", 1).await;
    let producer = cluster.producer();
    producer.send("orders", "ada", "tea").await;
    let consumer = cluster.consumer("kitchen", "orders").await;
    assert_eq!(values(&consumer.read(1).await), ["tea"]);
    consumer.leave().await;
    producer.send("orders", "ada", "scones").await;
    step!("tea and scones are acknowledged, and the group has read tea");

    for id in BROKERS {
        cluster.kill(id);
    }
    for id in BROKERS {
        cluster.start_broker(id).await;
    }
    step!("all three workers are terminated, and new ones have opened the databases");

    let consumer = cluster.consumer("kitchen", "orders").await;
    assert_eq!(values(&consumer.read(1).await), ["scones"]);
    let newcomer = cluster.consumer("billing", "orders").await;
    assert_eq!(values(&newcomer.read(2).await), ["tea", "scones"]);
    step!("the group goes on with scones, and a new group reads both");
}
