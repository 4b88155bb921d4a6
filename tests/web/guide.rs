//! The samples of docs/browser/rust.md, which tests/docs/rust-samples.test.mjs compares with this
//! file.

use futures_util::{StreamExt, TryStreamExt};
use tabmq::{Cluster, Error, Message, NewTopic, Profile, Record, Verdict};
use wasm_bindgen::prelude::*;
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::until;

#[wasm_bindgen_test]
#[rustfmt::skip]
async fn the_samples_of_the_guide_run() -> Result<(), Error> {
    let cluster = Cluster::builder("guide").in_memory().brokers(3).profile(Profile::Lab).open().await?;

    let producer = cluster.producer();
    let stored = producer.send(Record::to("orders").key("ann").value("tea").header("trace", [1, 2, 3])).await?;
    assert_eq!(stored.topic, "orders");    // also has `partition` and `offset`

    producer.send_batch((0..1000).map(|n| Record::to("orders").value(format!("order {n}")))).await?;

    let bill = async |message: &Message| cluster.producer().send(Record::to("bills").value(&*message.text())).await;
    let consumer = cluster.consumer("billing").from_beginning().subscribe(["orders"]).await?;
    let committer = &consumer.committer();
    consumer.take(20).try_for_each_concurrent(4, |message| async move {    // from futures::{StreamExt, TryStreamExt}
        bill(&message).await?;
        committer.commit(&message).await.ok();
        Ok(())
    }).await?;

    let stored = cluster.producer().send(Record::to("carts").json(&["tea", "milk"])?).await?;
    let mut messages = cluster.read("carts", [(stored.partition, stored.offset)]).await?;
    let cart: Vec<String> = messages.next().await.unwrap()?.json()?;
    assert_eq!(cart, ["tea", "milk"]);
    drop(messages);

    let replay: Vec<Message> = cluster.read_to_end("carts", []).await?.try_collect().await?;
    assert_eq!(replay.len(), 1);

    let mut consumer = cluster.consumer("audit").subscribe(["carts"]).await?;
    consumer.seek("carts", 0, tabmq::Position::Beginning)?;
    let message = consumer.next().await.unwrap()?;
    consumer.commit(&message).await?;
    assert_eq!(cluster.admin().group_offsets("audit", "carts").await?[0].lag(), Some(0));
    drop(consumer);

    keep_a_table(17).await?;
    match cluster.admin().create_topic(NewTopic::new("orders", 3)).await {
        Err(error) if error.code() == Some("TOPIC_ALREADY_EXISTS") => {}
        result => result?,
    }
    run(cluster.as_js().clone()).await.unwrap();

    let admin = cluster.admin();
    admin.create_topic(NewTopic::new("prices", 6).replicas(3).config("cleanup.policy", "compact")).await?;

    let leader = admin.partitions("prices").await?[0].leader.expect("the partition is online");
    let mut events = cluster.events();
    cluster.kill(leader).await?;
    let new_leader = loop {
        let event = events.next().await.expect("the cluster is open");
        let is_ours = event.get("topic") == Some("prices".to_owned()) && event.get("partition") == Some(0);
        match event.get::<i32>("leader") {
            Some(elected) if event.kind() == "partitionChanged" && is_ours && elected != leader => break elected,
            _ => {}
        }
    };
    cluster.start(leader).await?;
    until("the new leader is listed", async || {
        (admin.partitions("prices").await.ok()?[0].leader == Some(new_leader)).then_some(())
    }).await;

    cluster.close().await
}

#[rustfmt::skip]
async fn keep_a_table(user_id: u32) -> Result<(), Error> {
    let send = async |_| Ok(Verdict::Delivered);
    let from_server = Todo { title: "Milk".into() };

    #[derive(serde::Serialize, serde::Deserialize)]
    struct Todo { title: String }

    let cluster = Cluster::builder(format!("todos-{user_id}")).open().await?;
    let todos = cluster.table::<Todo>("todos").await?;
    let outbox = cluster.outbox("todos").mix_keys().start(send).await?;

    todos.put("7", &Todo { title: "Tea".into() }).await?;    // stored, shown in every tab, and sent
    todos.delete("3").await?;
    todos.put_local("9", &from_server).await?;               // shown, but not sent back
    outbox.flush().await?;                                   // the server has everything up to here
    assert_eq!(todos.get("7")?.unwrap().title, "Tea");

    cluster.destroy().await?;                                // at the logout
    Ok(())
}

#[rustfmt::skip]
#[wasm_bindgen]
pub async fn run(cluster: JsValue) -> Result<(), JsValue> {
    let cluster = tabmq::Cluster::from_js(cluster)?;    // JavaScript calls run(await createCluster({ name: 'shop' }))
    cluster.producer().send(tabmq::Record::to("orders").value("tea")).await?;
    Ok(())
}
