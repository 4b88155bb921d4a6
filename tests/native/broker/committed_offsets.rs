//! How long committed offsets are kept (KIP-211), and how long a commit may take: both are broker
//! configs.

use crate::support::{Bench, START, configs};
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_coordinator::partition_for;
use tabmq_protocol::consumer_protocol::encode_subscription;
use tabmq_protocol::messages::*;
use tabmq_protocol::{Request, Response, StrBytes};
use tabmq_sim::{Latencies, World};

const GROUP: &str = "readers";
const COORDINATOR_NOT_AVAILABLE: i16 = 15;

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn group() -> GroupId {
    GroupId(text(GROUP))
}

/// A cluster with these broker configs, the topics `read` and `left`, and the group's coordinator.
fn cluster(brokers: i32, with: &[(&str, &str)]) -> (Bench, BrokerId) {
    let mut configs = configs(brokers);
    for config in &mut configs {
        with.iter()
            .for_each(|(name, value)| config.set(name, value).unwrap());
    }
    let mut bench = Bench {
        world: World::new(3, START, configs, Latencies::default()),
    };
    bench.ready();
    for topic in ["read", "left"] {
        bench.create_topic_through(BrokerId(1), topic, 1, 1);
    }
    let find = FindCoordinatorRequest::default().with_coordinator_keys(vec![text(GROUP)]);
    bench.ask(BrokerId(1), 6, find.into());
    bench.settled("__consumer_offsets", 4, brokers as usize);
    let coordinator = bench.leader("__consumer_offsets", partition_for(GROUP, 4).0);
    (bench, coordinator)
}

fn commit(topic: &str, generation: i32, member: &StrBytes) -> Request {
    let partition =
        offset_commit_request::OffsetCommitRequestPartition::default().with_committed_offset(5);
    let topic = offset_commit_request::OffsetCommitRequestTopic::default()
        .with_name(TopicName(text(topic)))
        .with_partitions(vec![partition]);
    OffsetCommitRequest::default()
        .with_group_id(group())
        .with_generation_id_or_member_epoch(generation)
        .with_member_id(member.clone())
        .with_topics(vec![topic])
        .into()
}

/// Commits; gives the error.
fn committed(bench: &mut Bench, to: BrokerId, request: Request) -> i16 {
    let Response::OffsetCommit(answer) = bench.ask(to, 8, request) else {
        panic!()
    };
    answer.topics[0].partitions[0].error_code
}

/// A member joins the group and reads the topic `read`. Returns its generation and id.
fn join(bench: &mut Bench, coordinator: BrokerId) -> (i32, StrBytes) {
    let protocol = join_group_request::JoinGroupRequestProtocol::default()
        .with_name(text("range"))
        .with_metadata(encode_subscription(&["read".into()]));
    let join = JoinGroupRequest::default()
        .with_group_id(group())
        .with_session_timeout_ms(600_000)
        .with_rebalance_timeout_ms(600_000)
        .with_protocol_type(text("consumer"))
        .with_protocols(vec![protocol]);
    let Response::JoinGroup(joined) = bench.ask(coordinator, 3, join.into()) else {
        panic!()
    };
    let generation = joined.generation_id;
    let member = joined.member_id;
    let sync = SyncGroupRequest::default()
        .with_group_id(group())
        .with_generation_id(generation)
        .with_member_id(member.clone());
    let Response::SyncGroup(synced) = bench.ask(coordinator, 3, sync.into()) else {
        panic!()
    };
    assert_eq!((joined.error_code, synced.error_code), (0, 0));
    (generation, member)
}

fn leave(bench: &mut Bench, coordinator: BrokerId, member: StrBytes) {
    let leave = LeaveGroupRequest::default()
        .with_group_id(group())
        .with_member_id(member);
    let Response::LeaveGroup(left) = bench.ask(coordinator, 2, leave.into()) else {
        panic!()
    };
    assert_eq!(left.error_code, 0);
}

/// The topics of which the group has offsets.
fn kept(bench: &mut Bench, coordinator: BrokerId) -> Vec<String> {
    let all = offset_fetch_request::OffsetFetchRequestGroup::default()
        .with_group_id(group())
        .with_topics(None);
    let request = OffsetFetchRequest::default().with_groups(vec![all]);
    let Response::OffsetFetch(answer) = bench.ask(coordinator, 8, request.into()) else {
        panic!()
    };
    answer.groups[0]
        .topics
        .iter()
        .map(|topic| topic.name.to_string())
        .collect()
}

/// Offsets are kept for a minute, and looked for every second.
const A_MINUTE: &[(&str, &str)] = &[
    ("offsets.retention.minutes", "1"),
    ("offsets.retention.check.interval.ms", "1000"),
];

#[test]
fn offsets_of_a_group_without_members_are_kept_for_the_retention_after_the_commit() {
    let (mut bench, coordinator) = cluster(1, A_MINUTE);
    assert_eq!(
        committed(&mut bench, coordinator, commit("read", -1, &text(""))),
        0
    );
    bench.world.run_for(Duration::from_secs(55));
    assert_eq!(kept(&mut bench, coordinator), ["read"]);
    bench.world.run_for(Duration::from_secs(7));
    assert_eq!(kept(&mut bench, coordinator), Vec::<String>::new());
}

#[test]
fn offsets_of_a_group_are_kept_while_it_reads_the_topic_and_for_the_retention_after_its_last_member_left()
 {
    let (mut bench, coordinator) = cluster(1, A_MINUTE);
    let (generation, member) = join(&mut bench, coordinator);
    for topic in ["read", "left"] {
        assert_eq!(
            committed(&mut bench, coordinator, commit(topic, generation, &member)),
            0
        );
    }
    assert_eq!(kept(&mut bench, coordinator), ["left", "read"]);
    bench.world.run_for(Duration::from_secs(180));
    assert_eq!(
        kept(&mut bench, coordinator),
        ["read"],
        "it does not read the other topic"
    );
    leave(&mut bench, coordinator, member);
    bench.world.run_for(Duration::from_secs(55));
    assert_eq!(kept(&mut bench, coordinator), ["read"]);
    bench.world.run_for(Duration::from_secs(7));
    assert_eq!(kept(&mut bench, coordinator), Vec::<String>::new());
}

#[test]
fn an_offset_with_its_own_retention_is_kept_while_the_group_reads_the_topic() {
    let (mut bench, coordinator) = cluster(1, A_MINUTE);
    let (generation, member) = join(&mut bench, coordinator);
    let Request::OffsetCommit(request) = commit("read", generation, &member) else {
        panic!()
    };
    let request = request.with_retention_time_ms(10_000);
    let Response::OffsetCommit(answer) = bench.ask(coordinator, 4, request.into()) else {
        panic!()
    };
    assert_eq!(answer.topics[0].partitions[0].error_code, 0);
    bench.world.run_for(Duration::from_secs(180));
    assert_eq!(kept(&mut bench, coordinator), ["read"]);
    leave(&mut bench, coordinator, member);
    bench.world.run_for(Duration::from_secs(2));
    assert_eq!(kept(&mut bench, coordinator), Vec::<String>::new());
}

#[test]
fn a_commit_that_is_not_replicated_fails_after_the_commit_timeout() {
    let (mut bench, coordinator) = cluster(3, &[("offsets.commit.timeout.ms", "700")]);
    for follower in bench
        .world
        .ids()
        .into_iter()
        .filter(|id| *id != coordinator)
    {
        bench.world.set_cut(coordinator, follower, true);
    }
    let begun = bench.world.now();
    let error = committed(&mut bench, coordinator, commit("read", -1, &text("")));
    let took = bench.world.now().since(begun).as_millis();
    assert_eq!(error, COORDINATOR_NOT_AVAILABLE);
    assert!((700..720).contains(&took), "{took} ms");
}
