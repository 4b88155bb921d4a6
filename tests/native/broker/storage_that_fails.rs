//! Requests that wait for a failed write get the error at once, not at their timeout. Deletions
//! work when the storage is full.

use crate::support::Bench;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_log::io::IoError;
use tabmq_protocol::messages::*;
use tabmq_protocol::{ErrorCode, Response, StrBytes};

const BROKER: BrokerId = BrokerId(1);

/// Commits an offset of partition 0 of `t` as a simple consumer, for a group without members.
fn commit(bench: &mut Bench, broker: BrokerId, offset: i64) -> Option<ErrorCode> {
    let partition = offset_commit_request::OffsetCommitRequestPartition::default()
        .with_committed_offset(offset)
        .with_committed_leader_epoch(-1);
    let topic = offset_commit_request::OffsetCommitRequestTopic::default()
        .with_name(TopicName(StrBytes::from_static_str("t")))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(StrBytes::from_static_str("readers")))
        .with_generation_id_or_member_epoch(-1)
        .with_topics(vec![topic]);
    let Response::OffsetCommit(response) = bench.ask(broker, 8, request.into()) else {
        panic!()
    };
    ErrorCode::try_from_code(response.topics[0].partitions[0].error_code)
}

/// Finds the group's coordinator, and commits until it succeeds. Gives the coordinator.
fn coordinated(bench: &mut Bench) -> BrokerId {
    let key = StrBytes::from_static_str("readers");
    for _ in 0..100 {
        let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![key.clone()]);
        bench.ask(BROKER, 4, request.into());
        if let Some(broker) = bench
            .world
            .ids()
            .into_iter()
            .find(|id| commit(bench, *id, 1).is_none())
        {
            return broker;
        }
        bench.world.run_for(Duration::from_millis(50));
    }
    panic!("no coordinator");
}

#[test]
fn a_commit_whose_write_fails_is_answered_at_once_and_the_next_one_works() {
    let mut bench = Bench::new(1, 1);
    bench.ready();
    bench.create_topic_through(BROKER, "t", 1, 1);
    coordinated(&mut bench);
    bench
        .world
        .storage_mut(BROKER)
        .unwrap()
        .fail_writes(Some(IoError::QuotaExceeded));
    let asked = bench.world.now();
    let error = commit(&mut bench, BROKER, 2).expect("an error");
    assert!(error.is_retriable(), "{error}");
    let took = bench.world.now().since(asked);
    assert!(took < Duration::from_millis(500), "it took {took:?}");
    bench.world.storage_mut(BROKER).unwrap().fail_writes(None);
    bench.world.run_for(Duration::from_secs(3));
    assert_eq!(commit(&mut bench, BROKER, 3), None);
}

const BROKERS: [BrokerId; 3] = [BrokerId(1), BrokerId(2), BrokerId(3)];

fn delete_topic(bench: &mut Bench, name: &'static str) {
    let topic = delete_topics_request::DeleteTopicState::default()
        .with_name(Some(TopicName(StrBytes::from_static_str(name))));
    let request = DeleteTopicsRequest::default()
        .with_topics(vec![topic])
        .with_timeout_ms(5000);
    let Response::DeleteTopics(response) = bench.ask(BROKER, 6, request.into()) else {
        panic!()
    };
    assert_eq!(response.responses[0].error_code, 0);
}

/// Three brokers with records in two topics, and their storages: `old` is to be deleted.
fn with_records() -> Bench {
    let mut bench = Bench::new(7, 3);
    bench.ready();
    for topic in ["old", "t"] {
        bench.create_topic_through(BROKER, topic, 1, 3);
        bench.settled(topic, 1, 3);
    }
    let leader = bench.leader("old", 0);
    for _ in 0..5 {
        bench.produce(leader, "old", 0, &[b'x'; 20_000]);
    }
    bench
}

fn stored(bench: &mut Bench) -> usize {
    BROKERS
        .iter()
        .map(|id| bench.world.storage_mut(*id).unwrap().size_bytes())
        .sum()
}

#[test]
fn a_topic_is_deleted_whichever_write_of_its_deletion_finds_the_quota_reached() {
    for writes in 1..=12 {
        let mut bench = with_records();
        let before = stored(&mut bench);
        for id in BROKERS {
            bench
                .world
                .storage_mut(id)
                .unwrap()
                .fill_after(Some(writes));
        }
        delete_topic(&mut bench, "old");
        bench.world.run_for(Duration::from_secs(3));
        let after = stored(&mut bench);
        assert!(
            after + 250_000 < before,
            "full after {writes} writes: {before} bytes, and {after} now"
        );
    }
}

#[test]
fn with_the_quota_reached_records_are_refused_and_groups_and_the_controller_go_on() {
    let mut bench = with_records();
    let coordinator = coordinated(&mut bench);
    let epoch = bench.world.broker(BROKER).unwrap().quorum().epoch();
    for id in BROKERS {
        bench.world.storage_mut(id).unwrap().fill_after(Some(1));
    }
    let leader = bench.leader("t", 0);
    for _ in 0..5 {
        let (error, _) = bench.try_produce(leader, "t", 0, &[b'x'; 1000], -1);
        let refused = ErrorCode::try_from_code(error).expect("the records are refused");
        assert!(refused.is_retriable(), "{refused}");
        bench.world.run_for(Duration::from_secs(1));
    }
    assert_eq!(commit(&mut bench, coordinator, 4), None);
    bench.create_topic_through(BROKER, "another", 1, 3);
    assert_eq!(
        bench.world.broker(BROKER).unwrap().quorum().epoch(),
        epoch,
        "the controller stays"
    );
    assert!(
        BROKERS
            .iter()
            .any(|id| bench.world.storage_mut(*id).unwrap().is_full())
    );
    delete_topic(&mut bench, "old");
    bench.world.run_for(Duration::from_secs(3));
    let leader = bench.leader("t", 0);
    assert_eq!(
        bench
            .try_produce(leader, "t", 0, b"there is room again", -1)
            .0,
        0
    );
}

/// In a browser each of these writes would take a part of the reserve.
#[test]
fn producers_that_go_on_while_the_quota_is_reached_cause_no_writes() {
    let mut bench = with_records();
    for id in BROKERS {
        bench.world.storage_mut(id).unwrap().fill_after(Some(1));
    }
    let writes = |bench: &mut Bench| -> u64 {
        BROKERS
            .iter()
            .map(|id| bench.world.storage_mut(*id).unwrap().writes())
            .sum()
    };
    let refused_for = |bench: &mut Bench, rounds| {
        let before = writes(bench);
        for _ in 0..rounds {
            let leader = bench.leader("t", 0);
            assert_ne!(bench.try_produce(leader, "t", 0, &[b'x'; 1000], -1).0, 0);
            bench.world.run_for(Duration::from_millis(100));
        }
        writes(bench) - before
    };
    refused_for(&mut bench, 20);
    let idle = {
        let before = writes(&mut bench);
        bench.world.run_for(Duration::from_secs(20));
        writes(&mut bench) - before
    };
    let refused = refused_for(&mut bench, 200);
    assert!(
        refused <= idle + 5,
        "{refused} writes, and {idle} without producers"
    );
}
