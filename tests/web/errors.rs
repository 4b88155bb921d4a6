//! Wrong options and calls after the close give errors that name their cause.

use js_sys::Reflect;
use tabmq::{Cluster, Error, ErrorKind, Message, NewTopic, Record, Verdict};
use wasm_bindgen::JsValue;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{fails, until};

#[wasm_bindgen_test]
async fn wrong_options_are_named() {
    let builder = || Cluster::builder("wrong").in_memory();
    for (builder, words) in [
        (Cluster::builder("a/b"), "name"),
        (builder().brokers(0), "brokers"),
        (builder().brokers(u32::MAX), "brokers"),
        (builder().topic("no spaces", 1), "topics"),
        (builder().topic("orders", 0), "topics"),
        (
            builder().topic_with(NewTopic::new("orders", 1).replicas(2)),
            "replicas",
        ),
        (builder().topic("orders", u32::MAX), "topics: partitions: "),
        (builder().config("no.such.config", 1), "no.such.config"),
        (builder().config("no.such.config", 1), "unknownConfig"),
        (builder().config("node.id", 5), "node.id: the cluster sets"),
    ] {
        fails(builder.open().await, ErrorKind::InvalidInput, words);
    }
    fails(
        Cluster::from_js(7.into()),
        ErrorKind::InvalidInput,
        "createCluster",
    );
}

#[wasm_bindgen_test]
async fn wrong_calls_and_calls_after_the_close_are_refused() -> Result<(), Error> {
    let cluster = Cluster::builder("calls")
        .in_memory()
        .topic("orders", 1)
        .open()
        .await?;
    let admin = cluster.admin();
    let producer = cluster.producer();
    fails(cluster.kill(7).await, ErrorKind::InvalidInput, "broker 7");
    fails(
        cluster.consumer("").subscribe(["orders"]).await,
        ErrorKind::InvalidInput,
        "group: ",
    );
    let hasty = cluster
        .consumer("g")
        .max_poll_interval(std::time::Duration::ZERO);
    fails(
        hasty.subscribe(["orders"]).await,
        ErrorKind::InvalidInput,
        "max_poll_interval",
    );
    fails(
        cluster.read("orders", [(0, -1)]).await,
        ErrorKind::InvalidInput,
        "from: ",
    );
    fails(
        Message::from(Record::to("orders").value("tea")).json::<u8>(),
        ErrorKind::InvalidInput,
        "orders-0",
    );
    fails(
        cluster.consumer("g").subscribe([""; 0]).await,
        ErrorKind::InvalidInput,
        "one topic",
    );
    fails(
        admin.create_topic(NewTopic::new("orders", 1)).await,
        ErrorKind::Kafka,
        "TOPIC_ALREADY_EXISTS",
    );
    fails(
        admin.delete_topic("missing").await,
        ErrorKind::Kafka,
        "UNKNOWN_TOPIC_OR_PARTITION",
    );
    fails(
        producer
            .send(Record::to("orders").value(vec![0; 2 << 20]))
            .await,
        ErrorKind::Kafka,
        "MESSAGE_TOO_LARGE",
    );

    producer
        .send_batch(vec![Record::to("orders").value("tea"); 2])
        .await?;
    let mut consumer = cluster
        .consumer("g")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    let message = consumer.next().await.unwrap()?;
    cluster.close().await?;
    for result in [
        producer.send(Record::to("orders")).await.map(drop),
        consumer.commit(&message).await,
        consumer.next().await.unwrap().map(drop),
        cluster.consumer("g").subscribe(["orders"]).await.map(drop),
        admin.topics().await.map(drop),
        cluster.start(1).await,
        cluster.reset().await,
    ] {
        fails(result, ErrorKind::Closed, "'calls' is closed");
    }
    assert!(consumer.next().await.is_none());
    cluster.close().await
}

#[wasm_bindgen_test]
async fn the_texts_of_an_app_and_the_codes_of_errors_cross_javascript_unchanged()
-> Result<(), Error> {
    const TEXT: &str = "groupId: missing, see frameworks.md in the package";
    let cluster = Cluster::builder("texts")
        .in_memory()
        .test_profile()
        .open()
        .await?;
    let producer = cluster.producer();

    let quoting = NewTopic::new("prices", 1).config("retention.ms", TEXT);
    fails(
        cluster.admin().create_topic(quoting).await,
        ErrorKind::Kafka,
        TEXT,
    );

    let too_large = producer
        .send(Record::to("orders").value(vec![0; 2 << 20]))
        .await
        .unwrap_err();
    let thrown = JsValue::from(too_large.clone());
    for field in ["code", "type"] {
        assert_eq!(
            Reflect::get(&thrown, &field.into()).unwrap(),
            "MESSAGE_TOO_LARGE"
        );
    }

    // What `send` returns comes back through JavaScript, as the error of the outbox's state.
    let shown = async |topic: &str, result: Result<Verdict, JsValue>| {
        let outbox = cluster
            .outbox(topic)
            .start(async move |_| result.clone())
            .await?;
        producer.send(Record::to(topic).value("tea")).await?;
        Ok::<_, Error>(until("the error is shown", async || outbox.state().error).await)
    };
    assert_eq!(
        shown("retry", Ok(Verdict::Retry(TEXT.into())))
            .await?
            .to_string(),
        TEXT
    );
    assert_eq!(shown("text", Err(TEXT.into())).await?.to_string(), TEXT);
    assert_eq!(shown("kafka", Err(thrown)).await?, too_large);
    let invalid = cluster
        .consumer("")
        .subscribe(["orders"])
        .await
        .unwrap_err();
    assert_eq!(shown("option", Err(invalid.clone().into())).await?, invalid);
    cluster.close().await
}

#[wasm_bindgen_test]
fn an_error_quotes_only_a_part_of_a_long_value() -> Result<(), Error> {
    let record = Record::to("orders").json(&"x".repeat(1 << 20))?;
    let message = Message::from(record).json::<u8>().unwrap_err().to_string();
    assert!(
        message.len() <= 1000 && message.contains("expected u8"),
        "{}",
        message.len()
    );
    Ok(())
}

#[wasm_bindgen_test]
async fn a_cluster_closes_when_its_last_handle_is_dropped() -> Result<(), Error> {
    let cluster = Cluster::builder("dropped").in_memory().open().await?;
    let producer = cluster.producer();
    let view = Cluster::from_js(cluster.as_js().clone())?;
    drop(cluster);
    producer.send(Record::to("orders").value("tea")).await?;
    drop(producer);
    let error = until("the cluster is closed", async || {
        view.admin().topics().await.err()
    })
    .await;
    assert_eq!(
        (error.kind(), error.is_retriable()),
        (ErrorKind::Closed, false)
    );
    Ok(())
}

#[wasm_bindgen_test]
async fn a_consumer_that_exceeds_its_poll_interval_is_told_and_gets_the_message_again()
-> Result<(), Error> {
    let cluster = Cluster::builder("stalled")
        .in_memory()
        .topic("orders", 1)
        .open()
        .await?;
    cluster
        .producer()
        .send(Record::to("orders").value("tea"))
        .await?;
    let builder = cluster
        .consumer("g")
        .from_beginning()
        .max_poll_interval(std::time::Duration::from_secs(2));
    let mut consumer = builder.subscribe(["orders"]).await?;
    let message = consumer.next().await.unwrap()?;
    until("the partition is lost", async || {
        consumer.assignment().is_empty().then_some(())
    })
    .await;
    fails(
        consumer.commit(&message).await,
        ErrorKind::Kafka,
        "max_poll_interval",
    );
    assert_eq!(consumer.next().await.unwrap()?, message);
    cluster.close().await
}

/// These tests run in a worker. tests/rust/tabs.test.mjs shares a cluster between pages.
#[wasm_bindgen_test]
async fn a_worker_cannot_join_an_open_cluster() -> Result<(), Error> {
    let owner = Cluster::builder("owned").open().await?;
    assert!(owner.is_owner());
    fails(
        Cluster::builder("owned").open().await,
        ErrorKind::Start,
        "inUse",
    );
    owner.destroy().await
}
