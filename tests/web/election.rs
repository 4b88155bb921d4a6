//! A partition's leader is killed with `Worker.terminate()` while a producer sends to it.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::cluster::Cluster;
use crate::support::step;

#[wasm_bindgen_test]
async fn a_killed_leader_is_replaced_and_no_acknowledged_record_is_lost_or_doubled() {
    let cluster = Cluster::start("election").await;
    let (admin, producer) = (cluster.admin(), cluster.producer());
    admin.create_topic("orders", 1).await;
    let send = |n: i32| producer.send("orders", "ada", &format!("order {n}"));

    let mut acked = Vec::new();
    for n in 0..20 {
        acked.push(send(n).await);
    }
    let before = admin.wait_for("orders", "all replicas are in sync", |now| now.isr.len() == 3).await;
    let killed = before.leader;
    step!("broker {killed} leads in epoch {}, and has acknowledged 20 records", before.leader_epoch);

    let in_flight: Vec<_> = (20..40).map(send).collect();
    cluster.kill(killed);
    step!("its worker is terminated with 20 more records in flight");

    let after =
        admin.wait_for("orders", "another broker leads", |now| ![killed, -1].contains(&now.leader)).await;
    assert!(after.leader_epoch > before.leader_epoch);
    step!(
        "broker {} is elected in epoch {}, with in-sync replicas {:?}",
        after.leader,
        after.leader_epoch,
        after.isr
    );

    // The producer finds the new leader and sends again by itself.
    for send in in_flight {
        acked.push(send.await);
    }
    assert!(acked.iter().map(|record| record.offset).eq(0..40), "{acked:?}");
    let consumer = cluster.consumer("audit", "orders").await;
    assert_eq!(consumer.read(40).await, acked);
    step!("a consumer reads all 40 records, each once and in order");

    cluster.start_broker(killed).await;
    let healed =
        admin.wait_for("orders", "the killed broker is in sync", |now| now.isr.contains(&killed)).await;
    step!("broker {killed} restarts from its database and catches up: in-sync replicas {:?}", healed.isr);
}
