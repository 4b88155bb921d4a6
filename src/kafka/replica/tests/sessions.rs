//! Fetch sessions (KIP-227): responses contain only changes.

use super::harness::*;
use tabmq_base::mutation::{Mutation, switch_on};
use tabmq_base::types::{BrokerId, TopicPartition};
use tabmq_effects::ReplyToken;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use tabmq_protocol::messages::{self, FetchRequest, FetchResponse};
use tabmq_protocol::{ErrorCode, Response};

/// A fetch of version 12, by names, in a session.
fn request(
    session: (i32, i32),
    named: &[(&TopicPartition, i64)],
    max_wait_ms: i32,
) -> FetchRequest {
    let topic = |(tp, offset): &(&TopicPartition, i64)| {
        let partition = FetchPartition::default()
            .with_partition(tp.partition.0)
            .with_fetch_offset(*offset)
            .with_partition_max_bytes(1 << 20);
        FetchTopic::default()
            .with_topic(wire_name(tp))
            .with_partitions(vec![partition])
    };
    FetchRequest::default()
        .with_max_wait_ms(max_wait_ms)
        .with_min_bytes(1)
        .with_max_bytes(1 << 20)
        .with_session_id(session.0)
        .with_session_epoch(session.1)
        .with_topics(named.iter().map(topic).collect())
}

fn response(cluster: &Cluster, token: ReplyToken) -> Option<FetchResponse> {
    match cluster.reply(token, 12)? {
        Response::Fetch(response) => Some(response),
        other => panic!("{other:?}"),
    }
}

/// Sends a fetch that is answered at once. Returns error, session id, and the topics in the
/// response with their records.
fn fetch(cluster: &mut Cluster, request: FetchRequest) -> (i16, i32, Vec<(String, Vec<String>)>) {
    let token = cluster.send(1, 12, request);
    let response = response(cluster, token).expect("an answer at once");
    let told = response.responses.iter().flat_map(|topic| {
        let name = topic.topic.to_string();
        let records = |data: &tabmq_protocol::messages::fetch_response::PartitionData| {
            values(data.records.as_ref().unwrap())
        };
        topic
            .partitions
            .iter()
            .map(move |data| (name.clone(), records(data)))
    });
    (response.error_code, response.session_id, told.collect())
}

/// A cluster of one broker with topics `a` and `b`, and a session that has read both from the
/// beginning.
fn opened() -> (Cluster, TopicPartition, TopicPartition, i32) {
    let mut cluster = Cluster::new(1);
    let a = cluster.create("a", &[1], 1);
    let b = cluster.create("b", &[1], 1);
    let (error, session, told) = fetch(&mut cluster, request((0, 0), &[(&a, 0), (&b, 0)], 0));
    assert_eq!(told, [("a".to_owned(), vec![]), ("b".to_owned(), vec![])]);
    assert!(error == 0 && session > 0);
    (cluster, a, b, session)
}

fn told(topic: &str, values: &[&str]) -> (String, Vec<String>) {
    (
        topic.to_owned(),
        values.iter().map(|value| (*value).to_owned()).collect(),
    )
}

#[test]
fn a_response_has_only_partitions_that_changed() {
    let (mut cluster, a, b, session) = opened();
    cluster.produce_and_wait(1, &a, 1, &["x"]);
    let found = fetch(&mut cluster, request((session, 1), &[], 0));
    assert_eq!(found, (0, session, vec![told("a", &["x"])]));
    let found = fetch(&mut cluster, request((session, 2), &[(&a, 1)], 0));
    assert_eq!(
        found,
        (0, session, vec![]),
        "there is nothing new of either"
    );
    cluster.produce_and_wait(1, &b, 1, &["y"]);
    let found = fetch(&mut cluster, request((session, 3), &[], 0));
    assert_eq!(found, (0, session, vec![told("b", &["y"])]));
}

#[test]
fn a_fetch_in_a_session_waits_for_any_of_its_partitions() {
    let (mut cluster, _, b, session) = opened();
    let waiting = cluster.send(1, 12, request((session, 1), &[], 500));
    cluster.run_for(100);
    assert_eq!(response(&cluster, waiting), None);
    cluster.produce_and_wait(1, &b, 1, &["y"]);
    let answer = response(&cluster, waiting).unwrap();
    assert_eq!(answer.responses.len(), 1);
    assert_eq!(answer.responses[0].topic, wire_name(&b));
}

#[test]
fn a_waiting_fetch_hears_of_the_end_of_a_leadership_that_began_while_its_broker_was_suspended() {
    let mut cluster = Cluster::new(2);
    let tp = cluster.create("t", &[2, 1], 1);
    cluster.with(BrokerId(1), |manager, _| manager.suspend());
    cluster.elect(&tp, Some(1), &[1, 2]);
    cluster.set_cut(1, 2, true);
    cluster.with(BrokerId(1), |manager, turn| manager.resume(turn));
    let (_, session, _) = fetch(&mut cluster, request((0, 0), &[(&tp, 0)], 0));
    let waiting = cluster.send(1, 12, request((session, 1), &[], 500));
    assert_eq!(response(&cluster, waiting), None);
    cluster.elect(&tp, Some(2), &[1, 2]);
    let answer = response(&cluster, waiting).expect("an answer at once");
    assert_eq!(
        answer.responses[0].partitions[0].error_code,
        ErrorCode::NotLeaderOrFollower.code()
    );
}

#[test]
fn a_partition_removed_from_the_session_is_not_in_the_response() {
    let (mut cluster, a, b, session) = opened();
    cluster.produce_and_wait(1, &a, 1, &["x"]);
    cluster.produce_and_wait(1, &b, 1, &["y"]);
    let forgets = ForgottenTopic::default()
        .with_topic(wire_name(&a))
        .with_partitions(vec![0]);
    let request = request((session, 1), &[], 0).with_forgotten_topics_data(vec![forgets]);
    assert_eq!(
        fetch(&mut cluster, request),
        (0, session, vec![told("b", &["y"])])
    );
}

#[test]
fn a_session_without_partitions_is_closed() {
    let (mut cluster, a, b, session) = opened();
    let forgets = |tp| {
        ForgottenTopic::default()
            .with_topic(wire_name(tp))
            .with_partitions(vec![0])
    };
    let all =
        request((session, 1), &[], 500).with_forgotten_topics_data(vec![forgets(&a), forgets(&b)]);
    assert_eq!(fetch(&mut cluster, all), (0, 0, vec![]));
    let gone = ErrorCode::FetchSessionIdNotFound.code();
    assert_eq!(
        fetch(&mut cluster, request((session, 2), &[], 0)),
        (gone, 0, vec![])
    );
}

#[test]
fn a_session_accepts_only_its_next_epoch_and_its_own_kind_of_topic_names() {
    let (mut cluster, a, _, session) = opened();
    let refused = |error: ErrorCode| (error.code(), 0, vec![]);
    let found = fetch(&mut cluster, request((session, 2), &[], 0));
    assert_eq!(found, refused(ErrorCode::InvalidFetchSessionEpoch));
    let found = fetch(&mut cluster, request((session ^ 1, 1), &[], 0));
    assert_eq!(found, refused(ErrorCode::FetchSessionIdNotFound));
    let token = cluster.send(1, 13, request((session, 1), &[], 0));
    let Some(Response::Fetch(answer)) = cluster.reply(token, 13) else {
        panic!("no answer")
    };
    assert_eq!(
        answer.error_code,
        ErrorCode::FetchSessionTopicIdError.code()
    );
    let (error, other, _) = fetch(&mut cluster, request((session, 0), &[(&a, 0)], 0));
    assert!(
        error == 0 && other != session,
        "epoch 0 closes it and opens another"
    );
    assert_eq!(
        fetch(&mut cluster, request((session, 1), &[], 0)),
        refused(ErrorCode::FetchSessionIdNotFound)
    );
}

#[test]
fn an_error_is_in_each_response_and_so_is_the_recovery_after_it() {
    let (mut cluster, a, _, session) = opened();
    cluster.elect(&a, None, &[1]);
    for epoch in 1..=2 {
        let token = cluster.send(1, 12, request((session, epoch), &[], 500));
        let answer = response(&cluster, token).expect("an error does not wait");
        let partition = &answer.responses[0].partitions[0];
        assert_eq!(partition.error_code, ErrorCode::NotLeaderOrFollower.code());
    }
    cluster.elect(&a, Some(1), &[1]);
    let token = cluster.send(1, 12, request((session, 3), &[], 0));
    let answer = response(&cluster, token).unwrap();
    assert_eq!(
        answer.responses[0].partitions[0].error_code, 0,
        "it is whole again, and is told so"
    );
}

#[test]
fn a_partition_that_returned_records_moves_to_the_back_of_the_queue() {
    let (mut cluster, a, b, session) = opened();
    for tp in [&a, &b] {
        cluster.produce_and_wait(1, tp, 1, &["1"]);
        cluster.produce_and_wait(1, tp, 1, &["2"]);
    }
    let mut next = [("a", 0), ("b", 0)];
    let mut order = Vec::new();
    for epoch in 1..=4 {
        let last: Option<&String> = order.last();
        let moved = next
            .iter()
            .find(|(name, _)| last.is_some_and(|last| last == name));
        let tp = |name: &str| if name == "a" { &a } else { &b };
        let named: Vec<_> = moved
            .map(|(name, at)| (tp(name), *at))
            .into_iter()
            .collect();
        let mut request = request((session, epoch), &named, 0);
        request.max_bytes = 1;
        let (_, _, told) = fetch(&mut cluster, request);
        let (name, _) = told.iter().find(|(_, values)| !values.is_empty()).unwrap();
        next.iter_mut()
            .filter(|(other, _)| other == name)
            .for_each(|(_, at)| *at += 1);
        order.push(name.clone());
    }
    assert_eq!(order, ["a", "b", "a", "b"]);
}

#[test]
fn a_follower_gets_many_partitions_in_the_order_of_their_logs_and_each_still_gets_its_turn() {
    let mut cluster = Cluster::new(2);
    let mut partitions: Vec<_> = (0..20)
        .map(|at| cluster.create(&format!("t{at}"), &[1, 2], 1))
        .collect();
    cluster.crash(BrokerId(2));
    partitions.sort_by_key(log_of);
    for tp in &partitions {
        cluster.produce_and_wait(1, tp, 1, &[tp.topic.as_str()]);
    }
    cluster.sends_as_broker = true;
    let mut as_follower = |session, named: &[_], max_bytes| {
        let request = request(session, named, 0).with_replica_id(messages::BrokerId(2));
        fetch(&mut cluster, request.with_max_bytes(max_bytes))
    };
    let all: Vec<_> = partitions
        .iter()
        .map(|tp| told(tp.topic.as_str(), &[tp.topic.as_str()]))
        .collect();
    let backwards: Vec<_> = partitions.iter().rev().map(|tp| (tp, 0)).collect();
    let (_, session, first) = as_follower((0, 0), &backwards, 1 << 20);
    assert_eq!(first, all);
    let turns = (1..=20).flat_map(|epoch| as_follower((session, epoch), &[], 1).2);
    assert_eq!(
        turns.collect::<Vec<_>>(),
        all.iter().rev().cloned().collect::<Vec<_>>()
    );
    assert_eq!(as_follower((session, 21), &[], 1 << 20).2, all);
}

#[test]
fn without_a_free_slot_a_consumer_gets_no_session_and_a_follower_replaces_a_consumers() {
    let mut cluster = Cluster::with_config(2, |config| {
        config
            .set("max.incremental.fetch.session.cache.slots", "1")
            .unwrap()
    });
    let tp = cluster.create("t", &[1], 1);
    let (_, first, _) = fetch(&mut cluster, request((0, 0), &[(&tp, 0)], 0));
    let (_, second, _) = fetch(&mut cluster, request((0, 0), &[(&tp, 0)], 0));
    assert!(first > 0 && second == 0);
    cluster.create("replicated", &[1, 2], 1);
    cluster.run_for(20);
    let gone = ErrorCode::FetchSessionIdNotFound.code();
    assert_eq!(
        fetch(&mut cluster, request((first, 1), &[], 0)),
        (gone, 0, vec![])
    );
}

#[test]
fn a_session_unused_for_two_minutes_is_replaced() {
    let mut cluster = Cluster::with_config(1, |config| {
        config
            .set("max.incremental.fetch.session.cache.slots", "1")
            .unwrap()
    });
    let tp = cluster.create("t", &[1], 1);
    let (_, first, _) = fetch(&mut cluster, request((0, 0), &[(&tp, 0)], 0));
    cluster.run_for(120_001);
    let (_, second, _) = fetch(&mut cluster, request((0, 0), &[(&tp, 0)], 0));
    assert!(second > 0 && second != first);
    assert_eq!(
        cluster.nodes[&BrokerId(1)].manager.fetches.sessions.len(),
        1
    );
}

#[test]
fn a_follower_learns_of_the_high_watermark_soon_even_without_new_records() {
    let mut cluster = Cluster::new(3);
    let tp = cluster.create("t", &[1, 2, 3], 2);
    cluster.run_for(20);
    cluster.produce_and_wait(1, &tp, -1, &["a"]);
    cluster.run_for(30);
    for id in 1..=3 {
        assert_eq!(offsets(&cluster.status(id, &tp)), (1, 1, 1), "broker {id}");
    }
}

#[test]
#[should_panic(expected = "left: (0, 1, 1)")]
fn a_session_that_forgets_the_high_watermark_is_caught() {
    switch_on(Some(Mutation::SessionForgetsHighWatermark));
    a_follower_learns_of_the_high_watermark_soon_even_without_new_records();
}

#[test]
fn with_many_partitions_the_high_watermark_waits_longer_for_new_records_but_not_as_long_as_the_fetch()
 {
    let mut cluster = Cluster::new(2);
    let partitions: Vec<_> = (0..100)
        .map(|at| cluster.create(&format!("t{at}"), &[1, 2], 2))
        .collect();
    cluster.run_for(200);
    cluster.produce_and_wait(1, &partitions[7], -1, &["a"]);
    let known = [50, 50].map(|ms| {
        cluster.run_for(ms);
        cluster.status(2, &partitions[7]).high_watermark.0
    });
    assert_eq!(known, [0, 1]);
}

#[test]
fn a_partition_with_slow_storage_delays_no_other() {
    let mut cluster = Cluster::new(2);
    let slow = cluster.create("slow", &[1, 2], 1);
    let other = cluster.create("other", &[1, 2], 1);
    cluster.run_for(20);
    // The follower got the first topic's record, and its storage holds the write back. Later writes
    // are not held back.
    cluster.hold_storage(2, true);
    let waiting = cluster.produce(1, &slow, -1, batch_of(&["s"]));
    cluster.run_until(50, "the follower has it", |cluster| {
        cluster.status(2, &slow).log_end.0 == 1
    });
    cluster.release_later_storage(2);
    let before = cluster.now;
    cluster.produce_and_wait(1, &other, -1, &["o"]);
    assert!(
        cluster.now.since(before).as_millis() <= 20,
        "{:?}",
        cluster.now.since(before)
    );
    assert_eq!(cluster.produced(waiting), None);
    cluster.hold_storage(2, false);
    cluster.run_for(10);
    assert_eq!(cluster.produced(waiting).unwrap().error_code, 0);
}
