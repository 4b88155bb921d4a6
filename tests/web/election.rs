//! A partition's leader is killed with `Worker.terminate()` while a producer sends to it.

use tabmq::{Cluster, Error, NewTopic, Partition, Profile, Record};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{step, until};

#[wasm_bindgen_test]
async fn a_killed_leader_is_replaced_and_no_acknowledged_record_is_lost_or_doubled()
-> Result<(), Error> {
    let topic = NewTopic::new("orders", 1)
        .replicas(3)
        .config("min.insync.replicas", 2);
    let cluster = Cluster::builder("election")
        .brokers(3)
        .profile(Profile::Lab)
        .topic_with(topic)
        .open()
        .await?;
    let send = |n: i64| {
        cluster
            .producer()
            .send(Record::to("orders").value(format!("order {n}")))
    };

    for n in 0..20 {
        assert_eq!(send(n).await?.offset, n);
    }
    let before = wait_for(&cluster, "all replicas are in sync", |now| {
        now.isr.len() == 3
    })
    .await;
    let killed = before.leader.unwrap();
    step!(
        "broker {killed} leads in epoch {}, and has acknowledged 20 records",
        before.leader_epoch
    );

    let in_flight: Vec<_> = (20..40).map(|n| (n, send(n))).collect();
    cluster.kill(killed).await?;
    step!("its worker is terminated with 20 more records in flight");

    let after = wait_for(&cluster, "another broker leads", |now| {
        now.leader.is_some_and(|id| id != killed)
    })
    .await;
    assert!(after.leader_epoch > before.leader_epoch);
    step!(
        "broker {} is elected in epoch {}",
        after.leader.unwrap(),
        after.leader_epoch
    );

    // The producer finds the new leader and sends again by itself.
    for (n, sent) in in_flight {
        assert_eq!(sent.await?.offset, n);
    }
    cluster.start(killed).await?;
    let healed = wait_for(&cluster, "the killed broker is in sync", |now| {
        now.isr.contains(&killed)
    })
    .await;
    step!(
        "broker {killed} restarts from its database and catches up: in-sync replicas {:?}",
        healed.isr
    );

    let mut consumer = cluster
        .consumer("audit")
        .from_beginning()
        .subscribe(["orders"])
        .await?;
    for n in 0..40 {
        assert_eq!(consumer.next().await.unwrap()?.text(), format!("order {n}"));
    }
    step!("a consumer reads all 40 records, each once and in order");
    cluster.destroy().await
}

async fn wait_for(cluster: &Cluster, what: &str, holds: impl Fn(&Partition) -> bool) -> Partition {
    until(what, async || {
        cluster
            .admin()
            .partitions("orders")
            .await
            .ok()?
            .pop()
            .filter(&holds)
    })
    .await
}
