//! One broker with the profile, in virtual time. Its storage completes every write at once.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::BrokerId;
use tabmq_log::io::{IoResult, Recovered};
use tabmq_protocol::consumer_protocol::encode_subscription;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use tabmq_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::{
    ApiVersionsRequest, DeleteTopicsRequest, FetchRequest, FindCoordinatorRequest,
    HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, MetadataRequest, SyncGroupRequest,
};
use tabmq_protocol::{
    ApiKey, ErrorCode, Request, Response, StrBytes, decode_response, encode_request,
};

use crate::{Broker, Conn, Input, Output};

const GROUP: &str = "billing";
const TOPIC: &str = "orders";

struct Rig {
    broker: Broker,
    now: Instant,
    wake_at: Option<Instant>,
    clients: SortedMap<u64, Client>,
}

#[derive(Default)]
struct Client {
    /// The APIs of the requests whose responses the test has not taken.
    sent: VecDeque<ApiKey>,
    received: VecDeque<Bytes>,
}

/// Versions that kafkajs uses, but for ApiVersions.
fn version_of(key: ApiKey) -> i16 {
    match key {
        ApiKey::Fetch => 11,
        ApiKey::Metadata | ApiKey::JoinGroup => 5,
        ApiKey::FindCoordinator | ApiKey::DeleteTopics => 2,
        _ => 3,
    }
}

impl Rig {
    fn new(configs: &[(&str, &str)]) -> Self {
        let id = BrokerId(1);
        let now = Instant(1_800_000_000_000);
        let mut config = BrokerConfig::new(Profile::Kafka, id, vec![id]);
        let for_one_broker = [
            ("offsets.topic.replication.factor", "1"),
            ("group.initial.rebalance.delay.ms", "0"),
        ];
        for (name, value) in for_one_broker.iter().chain(configs) {
            config.set(name, value).unwrap();
        }

        let mut broker = Broker::new(config, Recovered::default(), 1, now);
        broker.use_test_profile();
        let mut rig = Self {
            broker,
            now,
            wake_at: None,
            clients: SortedMap::new(),
        };
        rig.give(Input::Tick);
        rig.run_for(10_000);
        assert!(rig.broker.is_running());
        rig
    }

    fn give(&mut self, input: Input) {
        self.broker.handle(self.now, input);
        loop {
            match self.broker.poll_output() {
                Output::Send {
                    to: Conn::Client(to),
                    bytes,
                } => {
                    self.clients
                        .entry(to)
                        .or_default()
                        .received
                        .push_back(bytes);
                }
                Output::Submit { io, .. } => {
                    self.broker.handle(
                        self.now,
                        Input::Completed {
                            io,
                            result: IoResult::Done,
                        },
                    );
                }
                Output::Event(_) => {}
                Output::Wait(Some(at)) if at <= self.now => {
                    self.broker.handle(self.now, Input::Tick)
                }
                Output::Wait(at) => return self.wake_at = at,
                other => panic!("unexpected: {other:?}"),
            }
        }
    }

    fn run_for(&mut self, ms: u64) {
        let until = self.now + Duration::from_millis(ms);
        while let Some(at) = self.wake_at.filter(|at| *at <= until) {
            self.now = at;
            self.give(Input::Tick);
        }
        self.now = until;
    }

    fn connect(&mut self, software: &'static str) -> u64 {
        let client = self.clients.len() as u64;
        self.give(Input::Opened {
            conn: Conn::Client(client),
            host: String::new(),
        });
        let hello = ApiVersionsRequest::default()
            .with_client_software_name(software.into())
            .with_client_software_version("1".into());
        self.ask(client, hello);
        client
    }

    fn send(&mut self, client: u64, request: impl Into<Request>) {
        let request = request.into();
        let key = request.key();
        self.clients.entry(client).or_default().sent.push_back(key);
        let bytes = encode_request(version_of(key), 1, Some("app"), request).unwrap();
        self.give(Input::Frame {
            from: Conn::Client(client),
            bytes,
        });
    }

    fn receive(&mut self, client: u64) -> Option<Response> {
        let client = self.clients.get_mut(&client)?;
        let frame = client.received.pop_front()?;
        let key = client.sent.pop_front()?;
        Some(
            decode_response(key, version_of(key), frame.slice(4..))
                .unwrap()
                .1,
        )
    }

    /// The response must come before any time has passed.
    fn ask(&mut self, client: u64, request: impl Into<Request>) -> Response {
        self.send(client, request);
        self.receive(client).expect("no response yet")
    }

    /// Returns the ms until the response comes, and its error code.
    fn wait(&mut self, client: u64) -> (u64, i16) {
        for ms in 0..10_000 {
            if let Some(response) = self.receive(client) {
                return (ms, error_of(&response));
            }
            self.run_for(1);
        }
        panic!("no response");
    }

    fn join(&mut self, client: u64, request: JoinGroupRequest) -> JoinGroupResponse {
        let Response::JoinGroup(response) = self.ask(client, request) else {
            panic!("no JoinGroup response")
        };
        response
    }

    /// Makes the client the group's only member, and returns its heartbeat.
    fn become_member(&mut self, client: u64) -> HeartbeatRequest {
        self.ask(client, find_coordinator());
        let id = self.join(client, join_as("")).member_id;
        let generation = self.join(client, join_as(&id)).generation_id;
        let sync = SyncGroupRequest::default()
            .with_group_id(StrBytes::from(GROUP).into())
            .with_member_id(id.clone())
            .with_generation_id(generation);
        self.ask(client, sync);

        HeartbeatRequest::default()
            .with_group_id(StrBytes::from(GROUP).into())
            .with_member_id(id)
            .with_generation_id(generation)
    }

    fn start_rebalance(&mut self) {
        let second = self.connect("other");
        let id = self.join(second, join_as("")).member_id;
        self.send(second, join_as(&id));
    }

    fn recreate_topic(&mut self) {
        let admin = self.connect("other");
        let names = vec![StrBytes::from(TOPIC).into()];
        self.ask(
            admin,
            DeleteTopicsRequest::default()
                .with_topic_names(names)
                .with_timeout_ms(1000),
        );
        self.ask(admin, metadata());
    }
}

fn error_of(response: &Response) -> i16 {
    match response {
        Response::Fetch(it) => it.responses[0].partitions[0].error_code,
        Response::Metadata(it) => it.topics[0].error_code,
        Response::FindCoordinator(it) => it.error_code,
        Response::Heartbeat(it) => it.error_code,
        other => panic!("unexpected: {other:?}"),
    }
}

fn metadata() -> MetadataRequest {
    let topic = MetadataRequestTopic::default().with_name(Some(StrBytes::from(TOPIC).into()));
    MetadataRequest::default().with_topics(Some(vec![topic]))
}

fn find_coordinator() -> FindCoordinatorRequest {
    FindCoordinatorRequest::default().with_key(GROUP.into())
}

fn fetch(max_wait_ms: i32) -> FetchRequest {
    let topic = FetchTopic::default()
        .with_topic(StrBytes::from(TOPIC).into())
        .with_partitions(vec![
            FetchPartition::default().with_partition_max_bytes(1000),
        ]);
    FetchRequest::default()
        .with_topics(vec![topic])
        .with_min_bytes(1)
        .with_max_wait_ms(max_wait_ms)
}

fn join_as(member: &str) -> JoinGroupRequest {
    let protocol = JoinGroupRequestProtocol::default()
        .with_name("range".into())
        .with_metadata(encode_subscription(&[TOPIC.into()]));
    JoinGroupRequest::default()
        .with_group_id(StrBytes::from(GROUP).into())
        .with_member_id(member.to_owned().into())
        .with_session_timeout_ms(45_000)
        .with_rebalance_timeout_ms(300_000)
        .with_protocol_type("consumer".into())
        .with_protocols(vec![protocol])
}

#[test]
fn the_first_requests_for_a_topic_and_a_coordinator_succeed_without_a_timer() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("other");
    assert_eq!(error_of(&rig.ask(client, metadata())), 0);
    assert_eq!(error_of(&rig.ask(client, find_coordinator())), 0);
    assert_eq!(
        rig.join(client, join_as("")).error_code,
        ErrorCode::MemberIdRequired.code()
    );
}

#[test]
fn a_topic_that_cannot_be_created_gets_kafkas_error_without_a_timer() {
    let mut rig = Rig::new(&[
        ("default.replication.factor", "2"),
        ("offsets.topic.replication.factor", "2"),
    ]);
    let client = rig.connect("other");
    assert_eq!(
        error_of(&rig.ask(client, metadata())),
        ErrorCode::UnknownTopicOrPartition.code()
    );
    assert_eq!(
        error_of(&rig.ask(client, find_coordinator())),
        ErrorCode::CoordinatorNotAvailable.code()
    );
}

#[test]
fn idle_fetches_are_short_at_first_and_then_four_a_second() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("other");
    rig.ask(client, metadata());
    let mut wait_of = |max_wait_ms| {
        rig.send(client, fetch(max_wait_ms));
        rig.wait(client).0
    };

    let waits: Vec<u64> = (0..50).map(|_| wait_of(5000)).collect();
    assert!(waits.is_sorted(), "{waits:?}");
    assert_eq!((waits[0], waits[49]), (5, 250));
    assert_eq!(wait_of(100), 100, "a client's shorter wait counts");
}

#[test]
fn idle_fetches_let_the_cluster_sleep() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("other");
    rig.ask(client, metadata());
    for _ in 0..60 {
        rig.send(client, fetch(5000));
        rig.wait(client);
    }
    assert!(rig.broker.is_idle(rig.now));
}

#[test]
fn the_fetches_of_tabmqs_clients_wait_as_long_as_they_ask() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("tabmq");
    rig.ask(client, metadata());
    rig.send(client, fetch(5000));
    assert_eq!(rig.wait(client), (5000, 0));
}

#[test]
fn a_deletion_between_two_short_fetches_is_reported_once() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("other");
    rig.ask(client, metadata());
    rig.send(client, fetch(5000));
    rig.wait(client);

    rig.recreate_topic();
    assert_eq!(
        error_of(&rig.ask(client, fetch(5000))),
        ErrorCode::UnknownTopicOrPartition.code()
    );
    rig.send(client, fetch(5000));
    assert_eq!(rig.wait(client).1, 0);
}

#[test]
fn a_held_heartbeat_tells_of_a_rebalance_without_a_timer() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("confluent-kafka-python");
    let heartbeat = rig.become_member(client);
    rig.send(client, heartbeat.clone());
    assert_eq!(rig.wait(client), (2900, 0));

    rig.send(client, heartbeat);
    rig.run_for(1000);
    rig.start_rebalance();
    assert_eq!(rig.wait(client), (0, ErrorCode::RebalanceInProgress.code()));
}

#[test]
fn a_held_heartbeat_delays_no_other_request() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("apache-kafka-java");
    let heartbeat = rig.become_member(client);
    rig.send(client, heartbeat);
    assert!(rig.receive(client).is_none());

    rig.send(client, metadata());
    assert_eq!([rig.wait(client), rig.wait(client)], [(0, 0), (0, 0)]);
}

#[test]
fn a_held_heartbeat_waits_for_the_end_of_a_reset() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("librdkafka");
    let heartbeat = rig.become_member(client);
    let second = rig.connect("other");
    let id = rig.join(second, join_as("")).member_id;
    rig.send(client, heartbeat);

    rig.broker.hold_clients(rig.now, Some(Vec::new()));
    rig.send(second, join_as(&id));
    rig.run_for(100);
    assert!(rig.receive(client).is_none());

    rig.broker.hold_clients(rig.now, None);
    rig.give(Input::Tick);
    assert_eq!(rig.wait(client), (0, ErrorCode::RebalanceInProgress.code()));
}

#[test]
fn the_heartbeat_of_another_client_is_not_held() {
    let mut rig = Rig::new(&[]);
    let client = rig.connect("sarama");
    let heartbeat = rig.become_member(client);
    assert_eq!(error_of(&rig.ask(client, heartbeat)), 0);
}
