//! The samples of docs/browser/rust.md, which tests/docs/rust-samples.test.mjs compares with this
//! file, and calls that the guide only names.

use futures_util::{StreamExt, TryStreamExt};
use tabmq::{
    Cluster, Error, FailedRecord, Message, NewTopic, Outbox, OutboxRequest, Profile, PullRequest,
    Record, RowStatus, Verdict,
};
use wasm_bindgen::prelude::*;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{AbortSignal, Response};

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
    let refusing = cluster.outbox_for(["prices.own"]).start(async |_| Ok(Verdict::Status(422, String::new()))).await?;
    cluster.table("prices.own").await?.put("tea", &1_u8).await?;
    assert!(refusing.flush().await.is_err());
    decide::<u8>(&refusing).await?;
    refusing.flush().await?;
    drop(refusing);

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
    #[derive(Default, serde::Serialize, serde::Deserialize)]
    struct Todo { title: String, is_done: bool }

    let cluster = Cluster::builder(format!("todos-{user_id}")).open().await?;
    let lists = cluster.table::<String>("lists").await?;
    let todos = cluster.table::<Todo>("todos").await?;
    let outbox = cluster.outbox_for(["lists", "todos"]).pull(pull).start(send).await?;

    lists.put("1", &"Home".into()).await?;    // stored, shown in every tab, and sent
    todos.update("7", |todo| Todo { is_done: true, ..todo.unwrap_or_default() }).await?;
    todos.delete("3").await?;
    outbox.flush().await?;                    // the server has everything up to here
    assert_eq!(todos.status("7")?, RowStatus::Synced);

    cluster.destroy().await?;                 // at the logout
    Ok(())
}

#[rustfmt::skip]
async fn send(request: OutboxRequest) -> Result<web_sys::Response, JsValue> {
    post("/api/changes", request.to_json()?, request.signal()).await
}

async fn pull(request: PullRequest) -> Result<web_sys::Response, JsValue> {
    let since: u64 = request.cursor()?.unwrap_or(0);
    get(&format!("/api/changes?since={since}"), request.signal()).await
}

async fn post(_path: &str, _body: String, _signal: &AbortSignal) -> Result<Response, JsValue> {
    Response::new()
}

async fn get(_path: &str, _signal: &AbortSignal) -> Result<Response, JsValue> {
    Response::new_with_opt_str(Some(r#"{ "rows": [], "cursor": 1 }"#))
}

#[rustfmt::skip]
async fn decide<Todo: serde::de::DeserializeOwned>(outbox: &Outbox) -> Result<(), Error> {
    let prefers = |mine: Option<Todo>, _| mine.is_some();
    for FailedRecord { record, error, .. } in outbox.failed(100).await? {
        let (mine, theirs): (Option<Todo>, Option<Todo>) = (record.json()?, record.base_json()?);
        if error.status() == Some(412) && prefers(mine, theirs) {
            outbox.retry(&record.id).await?;
        } else {
            outbox.cancel(&record.id).await?;    // the table shows the server's row again
        }
    }
    Ok(())
}

#[rustfmt::skip]
#[wasm_bindgen]
pub async fn run(cluster: JsValue) -> Result<(), JsValue> {
    let cluster = tabmq::Cluster::from_js(cluster)?;    // JavaScript calls run(await createCluster({ name: 'shop' }))
    cluster.producer().send(tabmq::Record::to("orders").value("tea")).await?;
    Ok(())
}
