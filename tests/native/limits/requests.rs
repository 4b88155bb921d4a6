//! Connections, the shapes of requests, and the names that coordinators store.

use bytes::Bytes;
use tabmq_base::event::ClusterEvent;
use tabmq_protocol::ErrorCode::*;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::messages::*;
use tabmq_protocol::{DecodeError, Request, decode_request, decode_response, encode_request};
use tabmq_sim::ToClient;

use super::*;

/// One broker with the topic `t`, whose coordinators are ready.
fn coordinating() -> Bench {
    let mut bench = cluster(1);
    let names = [
        "t",
        "__consumer_offsets",
        "__transaction_state",
        "__share_group_state",
    ];
    assert_eq!(
        create(&mut bench, names.map(|name| topic(name, 1, &[])).into()),
        Ok(())
    );
    bench.world.run_for(Duration::from_millis(100));
    bench
}

/// The first error in a response.
fn error_in(response: &Response) -> Option<ErrorCode> {
    let text = format!("{response:?}");
    let mut codes = text
        .split("error_code: ")
        .skip(1)
        .map(|rest| rest.split([',', ' ']).next().unwrap().parse().unwrap());
    codes.find_map(ErrorCode::try_from_code)
}

fn refusals(bench: &mut Bench) -> Vec<String> {
    bench.world.run_for(Duration::from_millis(10));
    let reasons = bench
        .world
        .events()
        .iter()
        .filter_map(|(.., event)| match event {
            ClusterEvent::ConnectionRefused { reason } => Some(reason.clone()),
            _ => None,
        });
    reasons.collect()
}

fn offsets_of(topic: &str, indexes: Vec<i32>) -> offset_fetch_request::OffsetFetchRequestTopic {
    offset_fetch_request::OffsetFetchRequestTopic::default()
        .with_name(name(topic))
        .with_partition_indexes(indexes)
}

fn join(protocols: usize) -> JoinGroupRequest {
    let protocol = |at: usize| {
        join_group_request::JoinGroupRequestProtocol::default().with_name(text(at.to_string()))
    };
    JoinGroupRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_session_timeout_ms(10_000)
        .with_rebalance_timeout_ms(10_000)
        .with_protocol_type(text("any"))
        .with_protocols((0..protocols).map(protocol).collect())
}

fn subscribe(bench: &mut Bench, member: &str, pattern: &str) -> Outcome {
    let request = ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_member_id(text(member))
        .with_rebalance_timeout_ms(10_000)
        .with_topic_partitions(Some(Vec::new()))
        .with_subscribed_topic_regex(Some(text(pattern)));
    let Response::ConsumerGroupHeartbeat(response) = bench.ask(ONE, 1, request.into()) else {
        panic!()
    };
    outcome(response.error_code, &response.error_message)
}

#[test]
fn a_refused_subscription_names_its_fault_or_the_limit() {
    let mut bench = coordinating();
    assert_eq!(
        create(&mut bench, vec![topic("a".repeat(249), 1, &[])]),
        Ok(())
    );
    assert_eq!(subscribe(&mut bench, "m", "\\Qt\\E|\\p{Greek}"), Ok(()));
    assert_eq!(subscribe(&mut bench, "m", &"(a)".repeat(10_000)), Ok(()));
    for (pattern, reason) in [
        (
            "a*+",
            "`a*+` is not a valid regular expression: invalid nested repetition operator.",
        ),
        (&"a".repeat(32_768), "the limit of 32767 bytes."),
        ("(a{1000}){1000}", "the limit of 100000 instructions."),
        ("((a?){1000}){50}", "the limit of 10000000 steps."),
    ] {
        let (error, message) = subscribe(&mut bench, "other", pattern).unwrap_err();
        assert!(
            error == InvalidRegularExpression && message.ends_with(reason),
            "{message}"
        );
    }
}

#[test]
fn a_pattern_that_has_become_too_costly_does_not_stop_its_group() {
    let mut bench = coordinating();
    let costly = "((a?){1000}){50}";
    assert_eq!(subscribe(&mut bench, "m", costly), Ok(()));
    assert_eq!(
        create(&mut bench, vec![topic("a".repeat(249), 1, &[])]),
        Ok(())
    );
    assert_eq!(
        (
            subscribe(&mut bench, "m", costly),
            subscribe(&mut bench, "other", "t")
        ),
        (Ok(()), Ok(()))
    );
}

#[test]
fn ids_that_no_record_can_hold_are_refused() {
    let mut bench = coordinating();
    let topic_id = bench
        .world
        .broker(ONE)
        .unwrap()
        .image()
        .topic_id(&"t".into())
        .unwrap()
        .0;
    for (bytes, error) in [(32_767, None), (32_768, Some(InvalidRequest))] {
        let id = text("i".repeat(bytes));
        let init = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(id.clone())))
            .with_transaction_timeout_ms(1000);
        assert_eq!(error_in(&bench.ask(ONE, 4, init.into())), error);
        let state = initialize_share_group_state_request::InitializeStateData::default()
            .with_topic_id(topic_id)
            .with_partitions(vec![Default::default()]);
        let share = InitializeShareGroupStateRequest::default()
            .with_group_id(id)
            .with_topics(vec![state]);
        assert_eq!(error_in(&bench.ask(ONE, 0, share.into())), error);
    }
}

#[test]
fn a_client_with_the_longest_id_can_join_a_group() {
    let mut bench = coordinating();
    let conn = bench.world.connect(ONE);
    bench.world.send(
        conn,
        encode_request(3, 1, Some(&"c".repeat(32_767)), join(1).into()).unwrap(),
    );
    bench.world.run_for(Duration::from_secs(1));
    let mut reader = FrameReader::new(usize::MAX);
    while let Some(arrived) = bench.world.pop_inbox() {
        if let ToClient::Bytes(_, bytes) = arrived {
            reader.push(bytes);
        }
    }
    let frame = reader.next().expect("a response").unwrap();
    let (_, Response::JoinGroup(joined)) =
        decode_response(Request::from(join(1)).key(), 3, frame).unwrap()
    else {
        panic!()
    };
    let sync = SyncGroupRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_generation_id(joined.generation_id)
        .with_member_id(joined.member_id);
    assert_eq!(error_in(&bench.ask(ONE, 4, sync.into())), None);
}

#[test]
fn a_member_has_up_to_100_protocols() {
    let mut bench = coordinating();
    assert_eq!(
        error_in(&bench.ask(ONE, 3, join(101).into())),
        Some(InvalidRequest)
    );
    assert_eq!(error_in(&bench.ask(ONE, 3, join(100).into())), None);
}

#[test]
fn a_commit_does_not_multiply_a_long_group_id() {
    let mut bench = coordinating();
    for (offsets, error) in [(1, None), (257, Some(InvalidCommitOffsetSize))] {
        let topic = offset_commit_request::OffsetCommitRequestTopic::default()
            .with_name(name("t"))
            .with_partitions(vec![Default::default(); offsets]);
        let commit = OffsetCommitRequest::default()
            .with_group_id(GroupId(text("g".repeat(32_767))))
            .with_topics(vec![topic]);
        assert_eq!(error_in(&bench.ask(ONE, 8, commit.into())), error);
    }
}

#[test]
fn a_request_may_name_the_same_thing_16_times() {
    let requests = |times: usize| -> [(i16, Request); 9] {
        let groups = || vec![GroupId(text("g")); times];
        let broker = |zeros: usize| {
            let resource =
                describe_configs_request::DescribeConfigsResource::default().with_resource_type(4);
            resource.with_resource_name(text(format!("{}1", "0".repeat(zeros))))
        };
        let whole = offset_fetch_request::OffsetFetchRequestGroup::default()
            .with_group_id(GroupId(text("g")));
        let producers = describe_producers_request::TopicRequest::default().with_name(name("t"));
        [
            (
                5,
                DescribeGroupsRequest::default()
                    .with_groups(groups())
                    .into(),
            ),
            (
                0,
                ConsumerGroupDescribeRequest::default()
                    .with_group_ids(groups())
                    .into(),
            ),
            (
                1,
                ShareGroupDescribeRequest::default()
                    .with_group_ids(groups())
                    .into(),
            ),
            (
                2,
                DeleteGroupsRequest::default()
                    .with_groups_names(groups())
                    .into(),
            ),
            (
                0,
                DescribeTransactionsRequest::default()
                    .with_transactional_ids(vec![TransactionalId(text("x")); times])
                    .into(),
            ),
            (
                4,
                DescribeConfigsRequest::default()
                    .with_resources((0..times).map(broker).collect())
                    .into(),
            ),
            (
                0,
                DescribeProducersRequest::default()
                    .with_topics(vec![producers.with_partition_indexes(vec![0]); times])
                    .into(),
            ),
            (
                7,
                OffsetFetchRequest::default()
                    .with_topics(Some(vec![offsets_of("t", vec![0; times])]))
                    .into(),
            ),
            (
                8,
                OffsetFetchRequest::default()
                    .with_groups(vec![whole.with_topics(None); times])
                    .into(),
            ),
        ]
    };
    let mut bench = coordinating();
    for times in [16, 17] {
        for (version, request) in requests(times) {
            let key = request.key();
            let is_refused = error_in(&bench.ask(ONE, version, request)) == Some(InvalidRequest);
            assert_eq!(is_refused, times == 17, "{key:?} v{version}");
        }
    }
}

#[test]
fn the_arrays_of_a_request_have_limits_that_the_refusal_names() {
    let read = |name_bytes: usize, topics: usize, partitions: usize| {
        let topics = vec![offsets_of(&"t".repeat(name_bytes), vec![0; partitions]); topics];
        let frame = encode_request(
            7,
            1,
            None,
            OffsetFetchRequest::default()
                .with_topics(Some(topics))
                .into(),
        );
        decode_request(frame.unwrap().slice(4..))
            .map(drop)
            .map_err(|error: DecodeError| error.to_string())
    };
    for (below, above, limit) in [
        (read(1, 1, 32_768), read(1, 1, 32_769), "32768 elements"),
        (read(1, 16, 32_767), read(1, 16, 32_768), "524288 elements"),
        (read(16_384, 1, 16_384), read(16_384, 1, 16_385), "256 MiB"),
    ] {
        assert_eq!(below, Ok(()));
        assert!(above.unwrap_err().ends_with(limit));
    }
}

#[test]
fn a_broker_has_up_to_10000_connections() {
    let mut bench = cluster(1);
    let conns: Vec<_> = (0..10_000).map(|_| bench.world.connect(ONE)).collect();
    assert_eq!(refusals(&mut bench), [""; 0]);
    bench.world.connect(ONE);
    assert_eq!(
        refusals(&mut bench),
        ["the broker has its limit of 10000 connections"]
    );
    bench.world.disconnect(conns[0]);
    bench.world.run_for(Duration::from_millis(10));
    assert_eq!(create(&mut bench, vec![topic("t", 1, &[])]), Ok(()));
}

#[test]
fn requests_that_never_end_take_at_most_512_mib() {
    let mut bench = cluster(1);
    let mut half = vec![0; 64 << 20];
    half[..4].copy_from_slice(&(100i32 << 20).to_be_bytes());
    let half = Bytes::from(half);
    let mut begin = |count: usize| {
        for _ in 0..count {
            let conn = bench.world.connect(ONE);
            bench.world.send(conn, half.clone());
        }
        refusals(&mut bench)
    };
    assert_eq!(begin(8), [""; 0]);
    assert_eq!(
        begin(1),
        ["clients' unanswered requests are above the limit of 536870912 bytes"]
    );
}
