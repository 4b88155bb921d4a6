//! The members of a consumer group share the partitions of a topic, and divide them anew when one joins or leaves.

use wasm_bindgen_test::wasm_bindgen_test;

use crate::cluster::{Cluster, Consumer, Producer};
use crate::support::step;

#[wasm_bindgen_test]
async fn a_group_rebalances_when_a_member_joins_and_leaves_and_reads_each_record_once() {
    let cluster = Cluster::start("rebalance").await;
    cluster.admin().create_topic("orders", 4).await;
    let producer = cluster.producer();

    let first = cluster.consumer("kitchen", "orders").await;
    assert_eq!(first.assigned(4).await, [0, 1, 2, 3]);
    send_to_each_partition(&producer).await;
    assert_eq!(read(&first, 4).await, [(0, 0), (1, 0), (2, 0), (3, 0)]);
    step!("the only member reads partitions [0, 1, 2, 3]");

    let second = cluster.consumer("kitchen", "orders").await;
    let halves = [first.assigned(2).await, second.assigned(2).await];
    assert!(halves == [[0, 1], [2, 3]] || halves == [[2, 3], [0, 1]], "{halves:?}");
    send_to_each_partition(&producer).await;
    for (member, half) in [&first, &second].into_iter().zip(&halves) {
        assert_eq!(read(member, 2).await, [(half[0], 1), (half[1], 1)]);
    }
    step!("a second member joins: the first reads {:?}, the second {:?}", halves[0], halves[1]);

    second.leave().await;
    assert_eq!(first.assigned(4).await, [0, 1, 2, 3]);
    send_to_each_partition(&producer).await;
    assert_eq!(read(&first, 4).await, [(0, 2), (1, 2), (2, 2), (3, 2)]);
    step!("the second leaves: the first reads all four again, from the offsets that the second committed");
}

async fn send_to_each_partition(producer: &Producer) {
    for partition in 0..4 {
        producer.send_to("orders", Some(partition), "ada", "tea").await;
    }
}

/// Partition and offset of a member's next records, ascending.
async fn read(member: &Consumer, count: usize) -> Vec<(i32, i64)> {
    let mut read: Vec<_> = member.read(count).await.iter().map(|it| (it.partition, it.offset)).collect();
    read.sort_unstable();
    read
}
