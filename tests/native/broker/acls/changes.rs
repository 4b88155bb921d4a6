//! ACLs hold while they change, while brokers fail, and within sessions.

use tabmq_protocol::encode_request;
use tabmq_protocol::messages::{
    ConsumerGroupHeartbeatRequest, FetchRequest, FetchResponse, GroupId,
};
use tabmq_sim::ToClient;

use super::*;

const ALLOWS_BY_DEFAULT: (&str, &str) = ("allow.everyone.if.no.acl.found", "true");

fn deny(user: &str) -> AclCreation {
    allow(user, Operation::All, ResourceType::Topic, TOPIC)
        .with_permission_type(Permission::Deny as i8)
}

fn may_describe(bench: &mut Bench, broker: BrokerId, user: &str, named: &Named<'_>) -> bool {
    let response = ask_as(bench, broker, user, 9, request(ApiKey::Metadata, 9, named));
    !errors_in(&response).contains(&TOPIC_REFUSED)
}

#[test]
fn a_change_holds_at_every_broker_when_it_is_answered() {
    let (mut bench, named) = cluster(3, &[]);
    let ids = bench.world.ids();
    for &through in &ids {
        let acl = allow("ann", Operation::Read, ResourceType::Topic, TOPIC);
        assert_eq!(try_create(&mut bench, through, vec![acl]), [0]);
        for &id in &ids {
            let described = bench
                .world
                .broker(id)
                .unwrap()
                .image()
                .acls()
                .describe(&all_acls());
            assert_eq!(described.resources.len(), 1);
        }
        assert!(
            ids.iter()
                .all(|id| may_describe(&mut bench, *id, "ann", &named))
        );

        assert_eq!(delete_all(&mut bench, through), 1);
        assert!(
            !ids.iter()
                .any(|id| may_describe(&mut bench, *id, "ann", &named))
        );
    }
}

#[test]
fn acls_outlive_the_controller_a_snapshot_and_a_restart_of_all() {
    let (mut bench, named) = cluster(3, &[]);
    let ids = bench.world.ids();
    create(
        &mut bench,
        vec![allow("ann", Operation::Read, ResourceType::Topic, TOPIC)],
    );

    let controller = bench
        .world
        .broker(BROKER)
        .unwrap()
        .quorum()
        .leader()
        .unwrap();
    bench.world.crash(controller);
    let other = *ids.iter().find(|id| **id != controller).unwrap();
    let many = (0..2000).map(|n| {
        allow(
            &format!("user-{n}"),
            Operation::Read,
            ResourceType::Topic,
            TOPIC,
        )
    });
    assert!(
        try_create(&mut bench, other, many.collect())
            .iter()
            .all(|code| *code == 0)
    );
    bench
        .world
        .run_until(Duration::from_secs(10), "there is a snapshot", |world| {
            world
                .broker(other)
                .unwrap()
                .quorum()
                .latest_snapshot()
                .is_some()
        });
    bench.world.start(controller);
    bench.ready();

    ids.iter().for_each(|id| bench.world.crash(*id));
    ids.iter().for_each(|id| bench.world.start(*id));
    for &id in &ids {
        for (user, may) in [("ann", true), ("user-1999", true), ("bob", false)] {
            assert_eq!(
                may_describe(&mut bench, id, user, &named),
                may,
                "{user} at {id}"
            );
        }
    }
    assert_eq!(delete_all(&mut bench, BROKER), 2001);
}

#[test]
fn a_broker_that_may_lack_acls_serves_no_restricted_user() {
    let (mut bench, named) = cluster(3, &[ALLOWS_BY_DEFAULT]);
    let late = BrokerId(3);
    bench.world.crash(late);
    create(&mut bench, vec![deny("ann")]);

    let cut = |bench: &mut Bench, is_cut| {
        for other in [BrokerId(1), BrokerId(2)] {
            bench.world.set_cut(late, other, is_cut);
            bench.world.set_cut(other, late, is_cut);
        }
    };
    cut(&mut bench, true);
    bench.world.start(late);
    let conn = connect_as(&mut bench, late, "ann");
    let asked = request(ApiKey::Metadata, 9, &named);
    bench
        .world
        .send(conn, encode_request(9, 1, None, asked).unwrap());
    bench.world.run_for(Duration::from_secs(11));
    let arrived: Vec<_> = std::iter::from_fn(|| bench.world.pop_inbox()).collect();
    assert!(
        arrived
            .iter()
            .any(|it| matches!(it, ToClient::Closed(closed) if *closed == conn))
    );
    assert!(
        !arrived
            .iter()
            .any(|it| matches!(it, ToClient::Bytes(from, _) if *from == conn))
    );

    let asks = |bench: &mut Bench, user| {
        let now = bench.world.now();
        let broker = bench.world.broker_mut(late).unwrap();
        broker.is_allowed(
            now,
            user,
            "::1",
            (Operation::Read, ResourceType::Topic),
            TOPIC,
        )
    };
    assert_eq!(
        [asks(&mut bench, "ann"), asks(&mut bench, "admin")],
        [None, Some(true)]
    );

    cut(&mut bench, false);
    assert!(!may_describe(&mut bench, late, "ann", &named));
    assert_eq!(asks(&mut bench, "ann"), Some(false));
}

#[test]
fn a_request_that_outlives_its_connection_keeps_its_user() {
    let (mut bench, named) = cluster(1, &[("super.users", "User:ANONYMOUS")]);
    bench.world.crash(BROKER);
    bench.world.slow_storage(BROKER, Duration::from_millis(50));
    bench.world.start(BROKER);

    let conn = connect_as(&mut bench, BROKER, "ann");
    let Request::DeleteTopics(delete) = request(ApiKey::DeleteTopics, 5, &named) else {
        panic!()
    };
    let delete = delete.with_topic_names(vec![text(TOPIC).into()]);
    bench
        .world
        .send(conn, encode_request(5, 1, None, delete.into()).unwrap());
    bench.world.disconnect(conn);
    assert!(!bench.world.broker(BROKER).unwrap().is_running());
    bench.ready();
    bench.world.run_for(Duration::from_secs(2));

    assert_eq!(denials(&bench), ["User:ann Delete Topic orders"]);
    assert_eq!(id_of(&bench, TOPIC), named.id);
}

fn fetch(bench: &mut Bench, conn: ClientConn, request: FetchRequest) -> FetchResponse {
    let Response::Fetch(response) = bench.ask_on(conn, 13, vec![request.into()]).remove(0) else {
        panic!()
    };
    response
}

#[test]
fn a_fetch_session_follows_the_rights_of_each_fetch() {
    let (mut bench, named) = cluster(1, &[]);
    let read = || vec![allow("ann", Operation::Read, ResourceType::Topic, TOPIC)];
    create(&mut bench, read());
    let ann = connect_as(&mut bench, BROKER, "ann");
    let bob = connect_as(&mut bench, BROKER, "bob");
    let Request::Fetch(full) = request(ApiKey::Fetch, 13, &named) else {
        panic!()
    };
    let session = fetch(&mut bench, ann, full.with_session_epoch(0)).session_id;

    let mut epochs = 1..;
    let mut next = |bench: &mut Bench, conn| {
        let request = FetchRequest::default()
            .with_session_id(session)
            .with_session_epoch(epochs.next().unwrap());
        let response = fetch(bench, conn, request);
        let data = response.responses.first().map(|topic| &topic.partitions[0]);
        data.map(|it| {
            (
                it.error_code,
                it.records.as_ref().is_some_and(|it| !it.is_empty()),
            )
        })
    };
    // The partition is idle when another user goes on with the session, and when the right ends.
    assert_eq!(next(&mut bench, ann), None);
    assert_eq!(next(&mut bench, bob), Some((TOPIC_REFUSED, false)));
    assert_eq!(next(&mut bench, ann), Some((0, false)));
    assert_eq!(next(&mut bench, ann), None);
    delete_all(&mut bench, BROKER);
    assert_eq!(next(&mut bench, ann), Some((TOPIC_REFUSED, false)));

    bench.produce(BROKER, TOPIC, 0, b"secret");
    assert_eq!(next(&mut bench, ann), Some((TOPIC_REFUSED, false)));
    create(&mut bench, read());
    assert_eq!(next(&mut bench, ann), Some((0, true)));
}

#[test]
fn a_waiting_share_fetch_gets_nothing_of_a_topic_that_joins_its_session() {
    let (mut bench, named) = cluster(1, &[]);
    bench.create_topic_through(BROKER, "secret", 1, 1);
    let secret = Named {
        topic: "secret",
        id: id_of(&bench, "secret"),
        group: GROUP.to_owned(),
        broker: BROKER.0,
    };
    let share_fetch = |named: &Named<'_>, epoch, max_wait_ms| {
        let Request::ShareFetch(fetch) = request(ApiKey::ShareFetch, 2, named) else {
            panic!()
        };
        Request::from(
            fetch
                .with_share_session_epoch(epoch)
                .with_max_wait_ms(max_wait_ms)
                .with_min_bytes(1),
        )
    };
    // Sets the group's start in both topics.
    for _ in 0..3 {
        bench.ask(BROKER, 2, share_fetch(&secret, 0, 500));
        bench.ask(BROKER, 2, share_fetch(&named, 0, 500));
    }
    let acls = vec![
        allow("ann", Operation::Read, ResourceType::Group, GROUP),
        allow("ann", Operation::Read, ResourceType::Topic, TOPIC),
    ];
    create(&mut bench, acls);

    let waiting = connect_as(&mut bench, BROKER, "ann");
    let other = connect_as(&mut bench, BROKER, "ann");
    bench.world.send(
        waiting,
        encode_request(2, 1, None, share_fetch(&named, 0, 5000)).unwrap(),
    );
    bench.world.run_for(Duration::from_millis(10));
    let refused = bench.ask_on(other, 2, vec![share_fetch(&secret, 1, 0)]);
    assert_eq!(errors_in(&refused[0]), [TOPIC_REFUSED]);
    bench.send_produce("secret", "salary");
    bench.world.run_for(Duration::from_secs(6));

    let arrived = std::iter::from_fn(|| bench.world.pop_inbox());
    let responses = Vec::from_iter(arrived.filter_map(|it| match it {
        ToClient::Bytes(conn, bytes) if conn == waiting => Some(format!("{bytes:?}")),
        _ => None,
    }));
    assert!(
        matches!(&responses[..], [only] if !only.contains("salary")),
        "{responses:?}"
    );
    let trusted = bench.ask(BROKER, 2, share_fetch(&secret, 0, 500));
    assert!(format!("{trusted:?}").contains("salary"));
}

#[test]
fn a_refused_fetch_is_not_shown_as_reading() {
    let (mut bench, named) = cluster(1, &[]);
    let conn = connect_as(&mut bench, BROKER, "ann");
    let is_shown = |bench: &mut Bench| {
        bench.ask_on(conn, 13, vec![request(ApiKey::Fetch, 13, &named)]);
        let mut events = bench.world.events().iter();
        let has_event = events.any(|(.., it)| matches!(it, ClusterEvent::ConsumerFetched { .. }));
        let now = bench.world.now();
        let progress = bench.world.broker_mut(BROKER).unwrap().progress(now, &[]);
        (has_event, format!("{progress:?}").contains("ReaderReport"))
    };
    assert_eq!(is_shown(&mut bench), (false, false));
    create(
        &mut bench,
        vec![allow("ann", Operation::Read, ResourceType::Topic, TOPIC)],
    );
    assert_eq!(is_shown(&mut bench), (true, true));
}

#[test]
fn a_pattern_matches_what_one_member_may_describe_and_does_not_alternate() {
    let (mut bench, named) = cluster(1, &[("group.consumer.assignment.interval.ms", "0")]);
    bench.create_topic_through(BROKER, "other", 1, 1);
    start_groups(&mut bench, &named);
    let mut acls = vec![allow("*", Operation::Read, ResourceType::Group, GROUP)];
    acls.push(allow("ann", Operation::Read, ResourceType::Topic, TOPIC));
    acls.push(allow("bob", Operation::Read, ResourceType::Topic, "*"));
    create(&mut bench, acls);

    let beat = |bench: &mut Bench, user: &str, epoch| {
        let heartbeat = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(text(GROUP)))
            .with_member_id(text(user))
            .with_member_epoch(epoch)
            .with_rebalance_timeout_ms(10_000)
            .with_subscribed_topic_regex(Some(text("o.*")))
            .with_topic_partitions(Some(Vec::new()));
        let Response::ConsumerGroupHeartbeat(response) =
            ask_as(bench, BROKER, user, 1, heartbeat.into())
        else {
            panic!()
        };
        assert_eq!(response.error_code, 0);
        let topics = response.assignment.unwrap().topic_partitions;
        (
            response.member_epoch,
            Vec::from_iter(topics.iter().map(|it| it.topic_id)),
        )
    };
    let (first, topics) = beat(&mut bench, "ann", 0);
    assert_eq!(topics, [named.id]);

    let (shared, _) = beat(&mut bench, "bob", 0);
    assert_eq!(beat(&mut bench, "ann", first).0, shared);
    assert_eq!(beat(&mut bench, "bob", shared), (shared, Vec::new()));

    create(
        &mut bench,
        vec![allow("ann", Operation::Read, ResourceType::Topic, "other")],
    );
    let (later, _) = beat(&mut bench, "ann", shared);
    assert_eq!(
        beat(&mut bench, "bob", shared),
        (later, vec![id_of(&bench, "other")])
    );
    assert_eq!(denials(&bench), [""; 0]);
}

#[test]
fn a_refusal_is_reported_once_until_the_acls_change() {
    let (mut bench, named) = cluster(1, &[]);
    let send_all = |bench: &mut Bench| {
        for key in [
            ApiKey::Produce,
            ApiKey::Fetch,
            ApiKey::Heartbeat,
            ApiKey::ListGroups,
            ApiKey::Produce,
        ] {
            ask_as(bench, BROKER, "ann", 4, request(key, 4, &named));
        }
    };
    let expected = [
        "User:ann Write Topic orders",
        "User:ann Read Topic orders",
        "User:ann Read Group readers",
    ];
    send_all(&mut bench);
    send_all(&mut bench);
    assert_eq!(denials(&bench), expected);

    create(
        &mut bench,
        vec![allow("ann", Operation::Write, ResourceType::Topic, TOPIC)],
    );
    send_all(&mut bench);
    assert_eq!(denials(&bench)[3..], expected[1..]);
}
