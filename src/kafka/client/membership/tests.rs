//! A member of a group, alone: there is no consumer and no broker, and each test answers its
//! requests.

use tabmq_base::types::BrokerId;
use tabmq_protocol::consumer_protocol::{
    decode_assignment, decode_owned, encode_assignment, encode_subscription,
};
use tabmq_protocol::messages::join_group_response::JoinGroupResponseMember;
use tabmq_protocol::messages::metadata_response::{
    MetadataResponsePartition, MetadataResponseTopic,
};
use tabmq_protocol::messages::{
    HeartbeatResponse, JoinGroupResponse, LeaveGroupResponse, MetadataResponse, SyncGroupResponse,
};
use tabmq_protocol::{ApiKey, Request};

use super::super::assignor::Assignor;
use super::super::coordinator::{Coordinator, KeyType};
use super::super::net::Net;
use super::super::wire_topic;
use super::*;

const SESSION: Duration = Duration::from_secs(10);
const HEARTBEAT: Duration = Duration::from_secs(3);
const REBALANCE: Duration = Duration::from_secs(60);

fn options(assignor: Assignor) -> MemberOptions {
    MemberOptions {
        assignors: vec![assignor.into()],
        session_timeout: SESSION,
        heartbeat_interval: HEARTBEAT,
        rebalance_timeout: REBALANCE,
        request_timeout: Duration::from_secs(30),
    }
}

struct Alone {
    now: Instant,
    net: Net,
    coordinator: Coordinator,
    machine: Box<dyn Membership>,
    host: HostState,
}

impl Alone {
    /// A member that subscribes to a topic of two partitions, and knows its coordinator.
    fn subscribed() -> Self {
        Self::with(Assignor::Range)
    }

    fn with(assignor: Assignor) -> Self {
        let options = options(assignor);
        let request_timeout = options.request_timeout;
        let bootstrap = vec![("broker".to_owned(), 9092)];
        let mut alone = Self {
            now: Instant(1_000_000),
            net: Net::new("alone".to_owned(), bootstrap, request_timeout),
            coordinator: Coordinator::new(KeyType::Group, "readers".to_owned(), request_timeout),
            machine: Box::new(Classic::new(options)),
            host: HostState::default(),
        };
        alone.topic_has(2);
        alone.find_coordinator();
        alone
            .machine
            .subscribe(alone.now, vec![TopicName::from("orders")]);
        alone
    }

    /// The metadata says that the topic has so many partitions.
    fn topic_has(&mut self, partitions: i32) {
        let partitions = (0..partitions)
            .map(|index| MetadataResponsePartition::default().with_partition_index(index));
        let topic = MetadataResponseTopic::default()
            .with_name(Some(wire_topic("orders")))
            .with_partitions(partitions.collect());
        self.net.learn(
            self.now,
            MetadataResponse::default().with_topics(vec![topic]),
        );
    }

    fn find_coordinator(&mut self) {
        self.coordinator
            .found(&mut self.net, BrokerId(1), "broker", 9092);
    }

    fn turn(&mut self) -> (&mut dyn Membership, Turn<'_>) {
        (
            &mut *self.machine,
            Turn {
                now: self.now,
                net: &mut self.net,
                coordinator: &mut self.coordinator,
            },
        )
    }

    /// The request that was sent since the last call, if there was one. Metadata is asked for at
    /// any time.
    fn asked(&mut self) -> Option<(Tag, Request)> {
        let unsent = self.net.take_unsent().into_iter();
        let mut asked: Vec<(Tag, Request)> = unsent
            .filter(|(tag, _)| tag.api != ApiKey::Metadata)
            .collect();
        assert!(asked.len() <= 1, "{asked:?}");
        asked.pop()
    }

    /// Lets some time pass and the member act. Returns what it asks the coordinator.
    fn after(&mut self, time: Duration) -> Option<(Tag, Request)> {
        self.now = self.now + time;
        let host = self.host;
        let (machine, mut turn) = self.turn();
        machine.act(&mut turn, host);
        machine.check_metadata(&turn);
        self.asked()
    }

    /// Answers a request and lets the member act. Returns what it asks next.
    fn answer(
        &mut self,
        asked: Option<(Tag, Request)>,
        response: impl Into<Response>,
    ) -> Option<(Tag, Request)> {
        let (tag, _) = asked.expect("a request to answer");
        let (machine, mut turn) = self.turn();
        machine.on_response(&mut turn, tag, Ok(response.into()));
        self.after(Duration::ZERO)
    }

    fn events(&mut self) -> Vec<Event> {
        std::iter::from_fn(|| self.machine.next_event()).collect()
    }

    /// Joins as the only member.
    fn join(&mut self) {
        let joins = self.after(Duration::ZERO);
        let syncs = self.answer(joins, joined("me", "me", 1, &["me"]));
        assert_eq!(self.answer(syncs, synced(&[0, 1])), None);
        assert!(matches!(self.events()[..], [Event::Assigned { .. }]));
    }

    /// The next heartbeat is answered with this error.
    fn heartbeat(&mut self, error: Option<ErrorCode>) -> Option<(Tag, Request)> {
        let beats = self.after(HEARTBEAT);
        assert!(
            matches!(beats, Some((_, Request::Heartbeat(_)))),
            "{beats:?}"
        );
        let code = error.map_or(0, |error| error.code());
        self.answer(beats, HeartbeatResponse::default().with_error_code(code))
    }
}

fn joined(member: &str, leader: &str, generation: i32, members: &[&str]) -> JoinGroupResponse {
    let id = |id: &str| StrBytes::from_string(id.to_owned());
    let members = members.iter().map(|member| {
        let metadata = encode_subscription(&[TopicName::from("orders")]);
        JoinGroupResponseMember::default()
            .with_member_id(id(member))
            .with_metadata(metadata)
    });
    JoinGroupResponse::default()
        .with_generation_id(generation)
        .with_protocol_name(Some(id("range")))
        .with_leader(id(leader))
        .with_member_id(id(member))
        .with_members(members.collect())
}

fn partitions(partitions: &[i32]) -> Assignment {
    Assignment::from([(TopicName::from("orders"), partitions.to_vec())])
}

fn synced(assigned: &[i32]) -> SyncGroupResponse {
    SyncGroupResponse::default().with_assignment(encode_assignment(&partitions(assigned)))
}

/// The member id with which a request joins the group.
fn joins_as(asked: &Option<(Tag, Request)>) -> Option<&str> {
    match asked {
        Some((_, Request::JoinGroup(body))) => Some(body.member_id.as_str()),
        _ => None,
    }
}

#[test]
fn the_leader_divides_the_partitions_and_each_member_is_told_its_own() {
    let mut alone = Alone::subscribed();
    let joins = alone.after(Duration::ZERO);
    assert_eq!(joins_as(&joins), Some(""));
    let syncs = alone.answer(joins, joined("me", "me", 7, &["me", "other"]));
    let Some((_, Request::SyncGroup(body))) = &syncs else {
        panic!("{syncs:?}")
    };
    let divided = body
        .assignments
        .iter()
        .map(|one| (one.member_id.as_str(), &one.assignment));
    let divided: Vec<_> = divided
        .map(|(member, bytes)| (member, decode_assignment(bytes)))
        .collect();
    assert_eq!(
        divided,
        [
            ("me", Some(partitions(&[0]))),
            ("other", Some(partitions(&[1])))
        ]
    );
    assert_eq!(alone.answer(syncs, synced(&[0])), None);
    let assigned = Event::Assigned {
        generation: Generation(7),
        leader_id: "me".to_owned(),
        assignor: "range".to_owned(),
        partitions: partitions(&[0]),
    };
    assert_eq!(alone.events(), [assigned]);
}

#[test]
fn a_rebalance_waits_for_the_host_but_not_longer_than_the_group() {
    for finishes in [true, false] {
        let mut alone = Alone::subscribed();
        alone.join();
        alone.host.unfinished = true;
        assert_eq!(alone.heartbeat(Some(ErrorCode::RebalanceInProgress)), None);
        assert_eq!(alone.events(), [Event::Revoked(partitions(&[0, 1]))]);
        assert!(alone.machine.waits_for_host());
        alone.host.unfinished = !finishes;
        let joins = alone.after(if finishes { Duration::ZERO } else { REBALANCE });
        assert_eq!(
            joins_as(&joins),
            Some("me"),
            "the host finishes: {finishes}"
        );
        assert!(!alone.machine.waits_for_host());
    }
}

#[test]
fn a_removed_member_loses_its_partitions_and_joins_again_at_once() {
    for (error, id) in [
        (ErrorCode::UnknownMemberId, ""),
        (ErrorCode::IllegalGeneration, "me"),
    ] {
        let mut alone = Alone::subscribed();
        alone.join();
        alone.host.unfinished = true;
        let joins = alone.heartbeat(Some(error));
        assert_eq!(joins_as(&joins), Some(id), "{error:?}");
        let mine = || partitions(&[0, 1]);
        assert_eq!(
            alone.events(),
            [
                Event::Revoked(mine()),
                Event::Lost {
                    partitions: mine(),
                    error
                }
            ]
        );
        assert_eq!(alone.machine.member().generation, None);
    }
}

#[test]
fn a_member_that_hears_nothing_for_a_session_has_lost_its_partitions() {
    let mut alone = Alone::subscribed();
    alone.join();
    assert_eq!(
        alone.machine.next_deadline(alone.now, true),
        Some(alone.now + HEARTBEAT)
    );
    let beats = alone.after(HEARTBEAT);
    assert!(matches!(beats, Some((_, Request::Heartbeat(_)))));
    assert_eq!(
        alone.machine.next_deadline(alone.now, true),
        Some(alone.now + (SESSION - HEARTBEAT))
    );
    alone.after(SESSION - HEARTBEAT);
    assert!(matches!(
        alone.events()[..],
        [Event::Revoked(_), Event::Lost { .. }]
    ));
}

#[test]
fn a_member_whose_host_is_stuck_leaves_and_stays_out_until_the_host_is_back() {
    let mut alone = Alone::subscribed();
    alone.join();
    alone.host = HostState {
        unfinished: true,
        overdue: true,
        closing: false,
    };
    let leaves = alone.after(Duration::ZERO);
    assert!(
        matches!(&leaves, Some((_, Request::LeaveGroup(_)))),
        "{leaves:?}"
    );
    assert!(matches!(
        alone.events()[..],
        [Event::Revoked(_), Event::Lost { .. }]
    ));
    assert_eq!(alone.answer(leaves, LeaveGroupResponse::default()), None);
    assert_eq!(alone.after(REBALANCE), None);
    alone.host = HostState::default();
    assert_eq!(joins_as(&alone.after(Duration::ZERO)), Some(""));
}

#[test]
fn only_the_leader_starts_a_rebalance_when_a_topic_has_grown() {
    for leader in ["me", "other"] {
        let mut alone = Alone::subscribed();
        let joins = alone.after(Duration::ZERO);
        let syncs = alone.answer(joins, joined("me", leader, 1, &["me", "other"]));
        alone.answer(syncs, synced(&[0]));
        alone.events();
        alone.topic_has(3);
        alone.after(Duration::ZERO);
        let revoked = matches!(alone.events()[..], [Event::Revoked(_)]);
        assert_eq!(revoked, leader == "me", "{leader} leads");
    }
}

#[test]
fn a_closing_member_leaves_once_and_does_not_join_again() {
    let mut alone = Alone::subscribed();
    alone.join();
    alone.host.closing = true;
    assert_eq!(alone.heartbeat(Some(ErrorCode::RebalanceInProgress)), None);
    for _ in 0..2 {
        let (machine, mut turn) = alone.turn();
        machine.leave(&mut turn);
    }
    let leaves = alone.asked();
    assert!(
        matches!(&leaves, Some((_, Request::LeaveGroup(_)))),
        "{leaves:?}"
    );
    assert!(!alone.machine.is_out());
    assert_eq!(alone.answer(leaves, LeaveGroupResponse::default()), None);
    assert!(alone.machine.is_out());
}

#[test]
fn a_member_follows_its_coordinator_and_gives_up_only_when_it_is_refused_for_good() {
    let failed = |error: ErrorCode| JoinGroupResponse::default().with_error_code(error.code());
    let mut alone = Alone::subscribed();
    let joins = alone.after(Duration::ZERO);
    assert_eq!(alone.answer(joins, failed(ErrorCode::NotCoordinator)), None);
    assert!(!alone.coordinator.is_known());
    alone.find_coordinator();
    let joins = alone.after(Duration::from_secs(1));
    let required =
        failed(ErrorCode::MemberIdRequired).with_member_id(StrBytes::from_static_str("me"));
    let joins = alone.answer(joins, required);
    assert_eq!(joins_as(&joins), Some("me"));
    assert_eq!(alone.events(), []);
    assert_eq!(
        alone.answer(joins, failed(ErrorCode::GroupAuthorizationFailed)),
        None
    );
    assert_eq!(
        alone.events(),
        [Event::Refused(ClientError::protocol(
            ErrorCode::GroupAuthorizationFailed,
            None
        ))]
    );
    assert_eq!(alone.after(REBALANCE), None);
}

/// The partitions that a member says it still has when it joins.
fn claims(asked: &Option<(Tag, Request)>) -> Assignment {
    let Some((_, Request::JoinGroup(body))) = asked else {
        panic!("{asked:?}")
    };
    decode_owned(&body.protocols[0].metadata)
}

#[test]
fn a_cooperative_member_gives_up_only_the_partition_that_moves_and_joins_again() {
    let mut alone = Alone::with(Assignor::CooperativeSticky);
    alone.join();
    let joins = alone.heartbeat(Some(ErrorCode::RebalanceInProgress));
    alone
        .machine
        .on_error(alone.now, ErrorCode::IllegalGeneration);
    assert_eq!(
        (claims(&joins), alone.events()),
        (partitions(&[0, 1]), vec![])
    );
    let syncs = alone.answer(joins, joined("me", "other", 2, &[]));
    let joins = alone.answer(syncs, synced(&[1, 2]));
    let events = alone.events();
    let [
        Event::Assigned {
            partitions: added, ..
        },
        Event::Revoked(revoked),
    ] = &events[..]
    else {
        panic!("{events:?}")
    };
    assert_eq!((added, revoked), (&partitions(&[2]), &partitions(&[0])));
    assert_eq!(claims(&joins), partitions(&[1, 2]));
}

#[test]
fn a_cooperative_member_that_was_removed_while_it_joined_loses_its_partitions() {
    let mut alone = Alone::with(Assignor::CooperativeSticky);
    alone.join();
    let joins = alone.heartbeat(Some(ErrorCode::RebalanceInProgress));
    let error = ErrorCode::UnknownMemberId;
    let joins = alone.answer(
        joins,
        JoinGroupResponse::default().with_error_code(error.code()),
    );
    assert_eq!(
        alone.events(),
        [Event::Lost {
            partitions: partitions(&[0, 1]),
            error
        }]
    );
    assert!(claims(&joins).is_empty());
}

#[test]
fn a_partition_whose_revocation_is_taken_back_is_assigned_anew() {
    use tabmq_protocol::messages::{
        ConsumerGroupHeartbeatResponse, consumer_group_heartbeat_response as wire,
    };
    let mut alone = Alone::subscribed();
    let mut member = Incremental::new(options(Assignor::Range), "me".to_owned(), None);
    member.subscribe(alone.now, vec![TopicName::from("orders")]);
    for assigned in [vec![0, 1], vec![1], vec![0, 1]] {
        member.heartbeat_now(alone.now);
        member.act(
            &mut alone.turn().1,
            HostState {
                unfinished: true,
                ..HostState::default()
            },
        );
        let (tag, _) = alone.asked().expect("a heartbeat");
        let topics = vec![wire::TopicPartitions::default().with_partitions(assigned)];
        let assignment = wire::Assignment::default().with_topic_partitions(topics);
        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_epoch(1)
            .with_assignment(Some(assignment));
        member.on_response(&mut alone.turn().1, tag, Ok(response.into()));
    }
    member.act(&mut alone.turn().1, HostState::default());
    let last = std::iter::from_fn(|| member.next_event()).last();
    assert!(
        matches!(&last, Some(Event::Assigned { partitions: new, .. }) if *new == partitions(&[0])),
        "{last:?}"
    );
}

#[test]
fn a_member_of_the_new_protocol_confirms_revocations_although_an_assigned_topic_was_deleted() {
    use tabmq_protocol::messages::ConsumerGroupHeartbeatResponse;
    use tabmq_protocol::messages::consumer_group_heartbeat_response::{
        Assignment, TopicPartitions,
    };

    let orders =
        |partitions: &[i32]| TopicPartitions::default().with_partitions(partitions.to_vec());
    let deleted = || orders(&[0]).with_topic_id(uuid::Uuid::max());
    let cases = [
        [vec![orders(&[0, 1])], vec![orders(&[0]), deleted()]],
        [vec![orders(&[0]), deleted()], vec![orders(&[0])]],
    ];
    for assignments in cases {
        let mut alone = Alone::subscribed();
        alone.machine = Box::new(Incremental::new(
            options(Assignor::Range),
            "me".to_owned(),
            None,
        ));
        alone
            .machine
            .subscribe(alone.now, vec![TopicName::from("orders")]);
        let mut asked = alone.after(Duration::ZERO);
        for topics in assignments {
            let response = ConsumerGroupHeartbeatResponse::default()
                .with_member_epoch(1)
                .with_heartbeat_interval_ms(3000)
                .with_assignment(Some(Assignment::default().with_topic_partitions(topics)));
            asked = alone
                .answer(asked, response)
                .or_else(|| alone.after(HEARTBEAT));
        }
        let Some((_, Request::ConsumerGroupHeartbeat(last))) = asked else {
            panic!("{asked:?}")
        };
        assert_eq!(
            last.topic_partitions.expect("it names its partitions")[0].partitions,
            [0]
        );
    }
}
