//! The limits of ACLs, and requests that name very many things.

use tabmq_protocol::messages::ListOffsetsRequest;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};

use super::*;

const INVALID_REQUEST: i16 = 42;
const POLICY_VIOLATION: i16 = 44;

fn numbered(n: usize) -> AclCreation {
    allow(
        &format!("u{n}"),
        Operation::Read,
        ResourceType::Topic,
        TOPIC,
    )
}

#[test]
fn a_cluster_takes_100_000_acls_and_one_filter_deletes_them() {
    let (mut bench, named) = cluster(1, &[]);
    for first in (0..100_000).step_by(10_000) {
        create(&mut bench, (first..first + 10_000).map(numbered).collect());
    }
    let codes = try_create(&mut bench, BROKER, vec![numbered(100_000), numbered(5)]);
    assert_eq!(codes, [POLICY_VIOLATION, 0]);
    let response = ask_as(
        &mut bench,
        BROKER,
        "u99999",
        12,
        request(ApiKey::Fetch, 12, &named),
    );
    assert_eq!(errors_in(&response), [0; 0]);

    let of_user = |n| all_acls().with_principal(Some(numbered(n).principal));
    let wide = DeleteAclsRequest::default().with_filters((0..100).map(of_user).collect());
    assert_eq!(
        errors_in(&bench.ask(BROKER, 3, wide.into())),
        [INVALID_REQUEST; 100]
    );

    let exact = |n| {
        of_user(n)
            .with_resource_type(ResourceType::Topic as i8)
            .with_pattern_type(PatternType::Literal as i8)
            .with_resource_name(Some(text(TOPIC)))
    };
    let narrow = DeleteAclsRequest::default().with_filters((0..5000).map(exact).collect());
    assert_eq!(errors_in(&bench.ask(BROKER, 3, narrow.into())), [0; 0]);
    assert_eq!(delete_all(&mut bench, BROKER), 95_000);
}

#[test]
fn the_largest_acls_that_fit_can_be_deleted_through_any_broker() {
    let (mut bench, _) = cluster(3, &[]);
    let long = |n: usize, bytes: usize| numbered(n).with_resource_name(text(&"x".repeat(bytes)));
    assert_eq!(
        try_create(&mut bench, BROKER, vec![long(0, 32_768)]),
        [INVALID_REQUEST]
    );

    let mut codes = Vec::new();
    for first in (0..390).step_by(15) {
        let acls = (first..first + 15).map(|n| long(n, 32_767));
        codes.extend(try_create(&mut bench, BROKER, acls.collect()));
    }
    assert_eq!(codes, [&[0; 383][..], &[POLICY_VIOLATION; 7]].concat());

    let controller = bench
        .world
        .broker(BROKER)
        .unwrap()
        .quorum()
        .leader()
        .unwrap();
    assert_eq!(delete_all(&mut bench, BrokerId(controller.0 % 3 + 1)), 383);
}

#[test]
fn refusals_of_one_topic_come_in_the_order_of_the_request() {
    let (mut bench, _) = cluster(1, &[]);
    let topic = |indexes: [i32; 2]| {
        let partitions = indexes.map(|it| ListOffsetsPartition::default().with_partition_index(it));
        ListOffsetsTopic::default()
            .with_name(text(TOPIC).into())
            .with_partitions(partitions.into())
    };
    let request = ListOffsetsRequest::default().with_topics(vec![topic([0, 1]), topic([2, 3])]);
    let Response::ListOffsets(response) = ask_as(&mut bench, BROKER, "ann", 7, request.into())
    else {
        panic!()
    };
    // Any other order would mean insertions, whose cost grows with the square of their number.
    let indexes = response.topics[0]
        .partitions
        .iter()
        .map(|it| it.partition_index);
    assert_eq!(Vec::from_iter(indexes), [0, 1, 2, 3]);
}

#[test]
fn each_of_30_000_refused_topics_gets_its_error_but_not_an_event() {
    let (mut bench, _) = cluster(1, &[]);
    let topics = (0..30_000).map(|n| {
        ListOffsetsTopic::default()
            .with_name(text(&format!("t{n}")).into())
            .with_partitions(vec![ListOffsetsPartition::default()])
    });
    let request = ListOffsetsRequest::default().with_topics(topics.collect());
    let response = ask_as(&mut bench, BROKER, "ann", 7, request.into());
    assert_eq!(errors_in(&response), [TOPIC_REFUSED; 30_000]);
    assert_eq!(denials(&bench).len(), 100);
}
