//! What the app has dropped ends, even if a task still watches it.

use std::cell::Cell;
use std::rc::Rc;

use futures_util::future::join;
use tabmq::{Cluster, Error, ErrorKind, NewTopic, Record, Verdict};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{fails, in_time, until};

async fn open(name: &str) -> Result<Cluster, Error> {
    Cluster::builder(name)
        .in_memory()
        .test_profile()
        .open()
        .await
}

#[wasm_bindgen_test]
async fn a_dropped_outbox_leaves_its_records_to_the_next_one() -> Result<(), Error> {
    let cluster = open("dropped-outbox").await?;
    let table = cluster.table::<u8>("todos").await?;
    let calls = Rc::new(Cell::new(0));
    let counted = Rc::clone(&calls);
    let expired = async move |_| {
        counted.set(counted.get() + 1);
        Ok(Verdict::Retry("401".into()))
    };
    let old = cluster.outbox("todos").start(expired).await?;
    table.put("a", &1).await?;

    let mut states = old.states();
    let watching = async { while states.next().await.is_some() {} };
    let tasks = join(watching, old.flush().into_future());
    let logout = async {
        until("the server is asked", async || {
            (calls.get() > 0).then_some(())
        })
        .await;
        drop(old);
        calls.get()
    };
    let (((), flushed), calls_at_logout) = in_time("the tasks end", join(tasks, logout)).await;
    fails(flushed, ErrorKind::Other, "outboxStopped");

    let new = cluster
        .outbox("todos")
        .start(async |_| Ok(Verdict::Delivered))
        .await?;
    table.put("b", &2).await?;
    new.flush().await?;
    assert_eq!((calls.get(), new.state().delivered), (calls_at_logout, 2));
    cluster.close().await
}

#[wasm_bindgen_test]
async fn the_streams_of_a_dropped_table_and_cluster_end() -> Result<(), Error> {
    let cluster = open("dropped-table").await?;
    let view = Cluster::from_js(cluster.as_js().clone())?;
    let table = cluster.table::<u8>("todos").await?;
    let mut changes = table.changes();
    let mut events = cluster.events();

    let (last, ()) = in_time(
        "the changes end",
        join(changes.next(), async { drop(table) }),
    )
    .await;
    assert_eq!(last, None);

    let watching = async { while events.next().await.is_some() {} };
    in_time("the events end", join(watching, async { drop(cluster) })).await;
    fails(view.admin().topics().await, ErrorKind::Closed, "is closed");
    Ok(())
}

#[wasm_bindgen_test]
async fn a_committer_with_nothing_to_commit_keeps_no_partition() -> Result<(), Error> {
    let cluster = open("dropped-consumer").await?;
    cluster
        .admin()
        .create_topic(NewTopic::new("orders", 2))
        .await?;
    cluster
        .producer()
        .send(Record::to("orders").value("tea"))
        .await?;
    let subscribe = || cluster.consumer("g").from_beginning().subscribe(["orders"]);

    let mut old = subscribe().await?;
    let committer = old.committer();
    let message = old.next().await.unwrap()?;
    drop(old);
    committer.commit(&message).await?;

    let new = subscribe().await?;
    until("the new consumer has both partitions", async || {
        (new.assignment().len() == 2).then_some(())
    })
    .await;
    drop(committer);
    cluster.close().await
}
