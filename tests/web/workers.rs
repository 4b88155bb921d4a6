//! A cluster of three brokers, each in a Web Worker with its own IndexedDB database, with a
//! producer and a consumer.

use futures_util::{FutureExt, StreamExt, TryStreamExt};
use tabmq::{Cluster, Error, NewTopic, Record};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{read, step, texts, until};

#[wasm_bindgen_test]
async fn a_consumer_reads_what_a_producer_sent_through_three_brokers_in_web_workers()
-> Result<(), Error> {
    let cluster = Cluster::builder("shop")
        .brokers(3)
        .topic("orders", 3)
        .open()
        .await?;
    let stored = cluster
        .producer()
        .send(Record::to("orders").key("ann").value("two apples"))
        .await?;
    step!(
        "the record is acknowledged at partition {}, offset {}",
        stored.partition,
        stored.offset
    );

    let mut consumer = cluster
        .consumer("billing")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    let message = consumer.next().await.unwrap()?;
    assert_eq!((message.partition, message.offset), (stored.partition, 0));
    assert_eq!(message.key.as_deref(), Some(b"ann".as_slice()));
    assert_eq!(message.text(), "two apples");
    consumer.commit(&message).await?;
    step!("the consumer has read {:?}", message.text());
    cluster.destroy().await
}

#[wasm_bindgen_test]
async fn records_and_committed_offsets_are_there_after_a_reopen() -> Result<(), Error> {
    let cluster = Cluster::builder("reopen")
        .brokers(3)
        .topic_with(NewTopic::new("orders", 1).replicas(3))
        .open()
        .await?;
    cluster
        .producer()
        .send_batch(["tea", "scones"].map(|value| Record::to("orders").value(value)))
        .await?;
    let mut consumer = cluster
        .consumer("kitchen")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    assert_eq!(texts(&read(&mut consumer, 1).await?), ["tea"]);
    assert_eq!(consumer.next().await.unwrap()?.text(), "scones");
    consumer.close().await?;
    cluster.close().await?;
    step!("the group has read tea and scones, but committed only tea");

    let cluster = Cluster::builder("reopen").open().await?;
    let mut consumer = cluster.consumer("kitchen").subscribe(["orders"]).await?;
    assert_eq!(texts(&read(&mut consumer, 1).await?), ["scones"]);
    let mut newcomer = cluster
        .consumer("billing")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    assert_eq!(texts(&read(&mut newcomer, 2).await?), ["tea", "scones"]);
    step!(
        "new workers have opened the databases: the group goes on with scones, and a new group reads both"
    );
    cluster.destroy().await
}

#[wasm_bindgen_test]
async fn a_new_group_gets_each_record_sent_after_subscribe_until_it_commits() -> Result<(), Error> {
    let cluster = Cluster::builder("latest").in_memory().open().await?;
    let send = |value| cluster.producer().send(Record::to("orders").value(value));
    send("earlier").await?;
    let mut consumer = cluster.consumer("kitchen").subscribe(["orders"]).await?;
    send("tea").await?;
    assert_eq!(consumer.next().await.unwrap()?.text(), "tea");
    consumer.close().await?;

    let mut consumer = cluster.consumer("kitchen").subscribe(["orders"]).await?;
    send("scones").await?;
    assert_eq!(texts(&read(&mut consumer, 2).await?), ["tea", "scones"]);
    cluster.close().await
}

#[wasm_bindgen_test]
async fn close_waits_for_the_sends_that_have_begun() -> Result<(), Error> {
    let cluster = Cluster::builder("flush").topic("orders", 1).open().await?;
    let sends: Vec<_> = (0..100)
        .map(|_| cluster.producer().send(Record::to("orders").value("tea")))
        .collect();
    cluster.close().await?;
    for (offset, sent) in (0..).zip(sends) {
        assert_eq!(sent.await?.offset, offset);
    }
    Cluster::builder("flush").open().await?.destroy().await
}

#[wasm_bindgen_test]
async fn a_batch_keeps_its_bytes_headers_timestamps_and_tombstones() -> Result<(), Error> {
    let cluster = Cluster::builder("batch").in_memory().open().await?;
    let records = [
        Record::to("a")
            .key("")
            .value([0, 255])
            .timestamp(1234)
            .header("a", "1")
            .header("7", "")
            .header("a", "2")
            .header("__proto__", "값")
            .header("\u{feff}", ""),
        Record::to("b").value("elsewhere"),
        Record::to("a").key("gone"),
    ];
    assert_eq!(cluster.producer().send_batch(records).await?.len(), 2);
    assert_eq!(cluster.producer().send_batch([]).await?, []);

    let messages = read(
        &mut cluster
            .consumer("g")
            .from_beginning()
            .subscribe(["a"])
            .await?,
        2,
    )
    .await?;
    let [first, tombstone] = &messages[..] else {
        unreachable!()
    };
    assert_eq!(
        (&first.key, &first.value, first.timestamp),
        (&Some("".into()), &Some(vec![0, 255].into()), 1234)
    );
    assert_eq!(
        first.headers,
        [
            ("a", "1"),
            ("7", ""),
            ("a", "2"),
            ("__proto__", "값"),
            ("\u{feff}", "")
        ]
        .map(|(name, value)| (name.to_owned(), Some(value.into())))
    );
    assert_eq!(first.header("a"), Some(b"2".as_slice()));
    assert_eq!((tombstone.offset, &tombstone.value), (1, &None));
    cluster.close().await
}

#[wasm_bindgen_test]
async fn topics_are_created_grown_and_deleted_and_a_reset_restores_those_of_the_start()
-> Result<(), Error> {
    let cluster = Cluster::builder("admin")
        .in_memory()
        .topic("orders", 1)
        .open()
        .await?;
    let admin = cluster.admin();
    let mut events = cluster.events();
    assert!(events.next().now_or_never().is_none(), "no earlier events");
    admin
        .create_topic(NewTopic::new("prices", 2).config("cleanup.policy", "compact"))
        .await?;
    loop {
        let event = events.next().await.unwrap();
        if event.kind() == "topicCreated" && event.get("topic") == Some("prices".to_owned()) {
            break;
        }
    }
    admin.ensure_topic(NewTopic::new("prices", 4)).await?;
    assert_eq!(admin.partitions("prices").await?.len(), 4);
    admin.delete_topic("orders").await?;
    until("only prices is left", async || {
        (admin.topics().await.unwrap() == ["prices"]).then_some(())
    })
    .await;
    cluster.reset().await?;
    assert_eq!(admin.topics().await?, ["orders"]);
    cluster.close().await?;
    while events.next().await.is_some() {}
    Ok(())
}

#[wasm_bindgen_test]
async fn a_committer_never_commits_past_an_unfinished_message() -> Result<(), Error> {
    let cluster = Cluster::builder("unordered").in_memory().open().await?;
    cluster
        .producer()
        .send_batch(vec![Record::to("orders"); 5])
        .await?;
    for (first, finished) in [(0, vec![0, 2]), (1, vec![2, 1, 0])] {
        let mut consumer = cluster
            .consumer("g")
            .from_beginning()
            .subscribe(["orders"])
            .await?;
        let committer = consumer.committer();
        let messages: Vec<_> = consumer.by_ref().take(3).try_collect().await?;
        assert_eq!(messages[0].offset, first);
        drop(consumer);
        for index in finished {
            committer.commit(&messages[index]).await?;
        }
    }
    assert_eq!(
        cluster
            .consumer("g")
            .subscribe(["orders"])
            .await?
            .next()
            .await
            .unwrap()?
            .offset,
        4
    );
    cluster.close().await
}

#[wasm_bindgen_test]
async fn a_cluster_fits_the_context_of_a_ui_framework() -> Result<(), Error> {
    fn provide<T: Clone + PartialEq + Send + Sync + 'static>(value: &T) -> T {
        value.clone()
    }
    let open = || Cluster::builder("context").in_memory().open();
    let cluster = open().await?;
    assert_eq!(provide(&cluster), cluster);
    assert_eq!(provide(&cluster.producer()), cluster.producer());
    assert_ne!(open().await?, cluster);
    cluster.close().await
}

#[wasm_bindgen_test]
async fn reading_without_a_group_begins_at_each_partitions_offset() -> Result<(), Error> {
    let cluster = Cluster::builder("offsets")
        .in_memory()
        .topic("orders", 3)
        .open()
        .await?;
    let send = |partition| {
        cluster
            .producer()
            .send(Record::to("orders").partition(partition))
    };
    for partition in [0, 0, 1, 2] {
        send(partition).await?;
    }
    let messages = cluster.read("orders", [(0, 1), (2, i64::MAX)]).await?;
    send(2).await?;
    let mut places: Vec<_> = messages
        .take(3)
        .map_ok(|it| (it.partition, it.offset))
        .try_collect()
        .await?;
    places.sort_unstable();
    assert_eq!(places, [(0, 1), (1, 0), (2, 1)]);
    cluster.close().await
}
