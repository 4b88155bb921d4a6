//! The members of a consumer group share the partitions of a topic, and divide them anew when one
//! joins or leaves.

use tabmq::{Cluster, Consumer, Error, Record};
use wasm_bindgen_test::wasm_bindgen_test;

use crate::support::{read, step, until};

#[wasm_bindgen_test]
async fn a_group_rebalances_when_a_member_joins_and_leaves_and_reads_each_record_once()
-> Result<(), Error> {
    let cluster = Cluster::builder("rebalance")
        .brokers(3)
        .topic("orders", 4)
        .open()
        .await?;
    let join = || {
        cluster
            .consumer("kitchen")
            .from_beginning()
            .subscribe(["orders"])
    };
    let send_to_each = || {
        cluster
            .producer()
            .send_batch((0..4).map(|n| Record::to("orders").partition(n).value("tea")))
    };

    let mut first = join().await?;
    send_to_each().await?;
    assert_eq!(
        offsets(&mut first, 4).await?,
        [(0, 0), (1, 0), (2, 0), (3, 0)]
    );
    step!("the only member reads partitions [0, 1, 2, 3]");

    // Records that the first member has fetched, but not asked for, do not delay the rebalance.
    send_to_each().await?;
    let mut second = join().await?;
    let halves = [assigned(&first, 2).await, assigned(&second, 2).await];
    assert!(
        halves == [[0, 1], [2, 3]] || halves == [[2, 3], [0, 1]],
        "{halves:?}"
    );
    for (member, half) in [&mut first, &mut second].into_iter().zip(&halves) {
        assert_eq!(offsets(member, 2).await?, [(half[0], 1), (half[1], 1)]);
    }
    step!(
        "a second member joins: the first reads {:?}, the second {:?}",
        halves[0],
        halves[1]
    );

    drop(second);
    assert_eq!(assigned(&first, 4).await, [0, 1, 2, 3]);
    send_to_each().await?;
    assert_eq!(
        offsets(&mut first, 4).await?,
        [(0, 2), (1, 2), (2, 2), (3, 2)]
    );
    step!(
        "the second leaves: the first reads all four again, from the offsets that the second committed"
    );
    cluster.destroy().await
}

async fn assigned(member: &Consumer, count: usize) -> Vec<i32> {
    let assignment = until("the group is stable", async || {
        Some(member.assignment()).filter(|all| all.len() == count)
    })
    .await;
    assignment
        .into_iter()
        .map(|(_, partition)| partition)
        .collect()
}

/// Partition and offset of a member's next records, ascending.
async fn offsets(member: &mut Consumer, count: usize) -> Result<Vec<(i32, i64)>, Error> {
    let mut offsets: Vec<_> = read(member, count)
        .await?
        .iter()
        .map(|it| (it.partition, it.offset))
        .collect();
    offsets.sort_unstable();
    Ok(offsets)
}
