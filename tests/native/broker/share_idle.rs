//! An input visits only the share partitions that it concerns. Searches in maps stand for the work.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::support::Bench;
use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SEARCHES;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_protocol::messages::*;
use tabmq_protocol::{Response, StrBytes, encode_request};

const BROKER: BrokerId = BrokerId(1);
const PARTITIONS: i32 = 1000;

/// Opens a session of the group `g` with partitions of the topic `t`.
fn fetch(bench: &Bench, member: String, partitions: Range<i32>) -> ShareFetchRequest {
    let (id, _) = bench
        .world
        .broker(BROKER)
        .unwrap()
        .image()
        .topic_named(&TopicName::from("t"))
        .unwrap();
    let partition =
        |index| share_fetch_request::FetchPartition::default().with_partition_index(index);
    let topic = share_fetch_request::FetchTopic::default()
        .with_topic_id(id.0)
        .with_partitions(partitions.map(partition).collect());
    ShareFetchRequest::default()
        .with_group_id(Some(GroupId(StrBytes::from_static_str("g"))))
        .with_member_id(Some(StrBytes::from_string(member)))
        .with_max_wait_ms(600_000)
        .with_max_bytes(1 << 20)
        .with_max_records(500)
        .with_topics(vec![topic])
}

/// A broker with `PARTITIONS` partitions. Each member waits for more bytes than will come, in
/// `each` of them.
fn waiting_members(members: i32, each: i32) -> Bench {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BROKER, "t", PARTITIONS, 1);
    bench.settled("t", PARTITIONS as usize, 1);
    for member in 0..members {
        let request = fetch(
            &bench,
            format!("idle-{member}"),
            member * each..(member + 1) * each,
        );
        let conn = bench.world.connect(BROKER);
        bench.world.send(
            conn,
            encode_request(2, 1, None, request.with_min_bytes(1 << 20).into()).unwrap(),
        );
    }
    bench.world.run_for(Duration::from_secs(10));
    let loaded = bench
        .world
        .events()
        .iter()
        .filter_map(|(_, _, event)| match event {
            ClusterEvent::SharedRecords { partition, .. } => Some(partition.0),
            _ => None,
        });
    assert_eq!(
        loaded.collect::<BTreeSet<_>>(),
        (0..members * each).collect()
    );
    bench
}

/// The searches for ten seconds of ticks, for a produce, and for the fetch of one more member that
/// gets its record.
fn work(mut bench: Bench) -> [u64; 3] {
    let start = SEARCHES.get();
    bench.world.run_for(Duration::from_secs(10));
    let ticked = SEARCHES.get();
    bench.produce(BROKER, "t", 0, b"task");
    let produced = SEARCHES.get();
    let request = fetch(&bench, "busy".to_owned(), 0..1);
    let Response::ShareFetch(response) = bench.ask(BROKER, 2, request.into()) else {
        panic!()
    };
    assert_eq!(
        response.responses[0].partitions[0].acquired_records.len(),
        1
    );
    [ticked - start, produced - ticked, SEARCHES.get() - produced]
}

#[test]
fn ticks_a_produce_and_a_fetch_take_no_more_work_beside_a_thousand_idle_share_partitions() {
    let few = work(waiting_members(1, 1));
    for (members, each) in [(1, PARTITIONS), (100, PARTITIONS / 100)] {
        let many = work(waiting_members(members, each));
        // A visit takes several searches. The ten seconds may have a heartbeat more or less.
        let limits = [few[0] + 500, few[1] + 50, few[2] + 50];
        assert!(
            many.iter().zip(limits).all(|(many, limit)| *many < limit),
            "{few:?} searches with one share partition, {many:?} with {members} members of {each}"
        );
    }
}
