//! Sends every API in every version as a user without rights, and as one with the rights that the
//! API table names.

use std::collections::BTreeSet;

use tabmq_base::config::KeyType;
use tabmq_protocol::acl::CLUSTER_NAME;
use tabmq_protocol::messages::metadata_request::MetadataRequestTopic;
use tabmq_protocol::messages::{
    FindCoordinatorRequest, InitProducerIdRequest, TopicName, TransactionalId,
};

use super::super::every_api::served;
use super::*;

const REFUSALS: [i16; 4] = [29, 30, 31, 53];
/// Anyone may call these.
const OPEN: [ApiKey; 4] = [
    ApiKey::SaslHandshake,
    ApiKey::ApiVersions,
    ApiKey::SaslAuthenticate,
    ApiKey::DescribeCluster,
];

fn is_refused(response: &Response) -> bool {
    errors_in(response)
        .iter()
        .any(|code| REFUSALS.contains(code))
}

/// Gives the cluster something of each kind that a request could read or change.
fn fill(bench: &mut Bench, named: &Named<'_>) {
    let find = FindCoordinatorRequest::default()
        .with_key_type(KeyType::Transaction as i8)
        .with_coordinator_keys(vec![text("tx")]);
    bench.ask(BROKER, 6, find.into());
    bench.ask(BROKER, 2, request(ApiKey::ShareFetch, 2, named));
    start_groups(bench, named);

    let init = InitProducerIdRequest::default()
        .with_transactional_id(Some(TransactionalId(text("tx"))))
        .with_transaction_timeout_ms(600_000);
    let Response::InitProducerId(producer) = bench.ask(BROKER, 4, init.into()) else {
        panic!()
    };
    let Request::AddPartitionsToTxn(add) = request(ApiKey::AddPartitionsToTxn, 3, named) else {
        panic!()
    };
    let add = add
        .with_v3_and_below_producer_id(producer.producer_id)
        .with_v3_and_below_producer_epoch(producer.producer_epoch);

    let others = [
        (ApiKey::Produce, 9),
        (ApiKey::OffsetCommit, 9),
        (ApiKey::AlterClientQuotas, 1),
        (ApiKey::AlterUserScramCredentials, 0),
    ];
    let others = others.map(|(key, version)| (version, request(key, version, named)));
    for (version, request) in [(3, add.into())].into_iter().chain(others) {
        let response = bench.ask(BROKER, version, request);
        assert_eq!(errors_in(&response), [0; 0], "{response:?}");
    }
    create(
        bench,
        vec![allow("bob", Operation::All, ResourceType::Topic, "*")],
    );
    bench.world.run_for(Duration::from_secs(2));
}

/// The metadata, the extent of each log, and the coordinators' state.
fn state_of(bench: &mut Bench, named: &Named<'_>) -> String {
    let described = [
        (ApiKey::ListGroups, 5),
        (ApiKey::DescribeGroups, 5),
        (ApiKey::DescribeTransactions, 0),
    ];
    let described =
        described.map(|(key, version)| bench.ask(BROKER, version, request(key, version, named)));
    let broker = bench.world.broker(BROKER).unwrap();
    let logs: Vec<_> = broker.replicas().fingerprints().collect();
    format!("{:?} {logs:?} {described:?}", broker.image())
}

#[test]
fn a_user_without_rights_reads_and_changes_nothing() {
    let open = served()
        .map(|(key, _)| key)
        .filter(|key| key.needs().each.is_empty());
    assert_eq!(open.collect::<BTreeSet<_>>(), BTreeSet::from(OPEN));

    // The same seed gives the topic the same id. Nothing else is in the twin.
    let (mut twin, _) = cluster(1, &[]);
    let (mut bench, named) = cluster(1, &[]);
    assert_eq!(id_of(&twin, TOPIC), named.id);
    // In this profile a request waits for the topics that it needs, and creates them first.
    twin.world.broker_mut(BROKER).unwrap().use_test_profile();
    fill(&mut bench, &named);
    let before = state_of(&mut bench, &named);

    let mut without_refusal = BTreeSet::new();
    for (key, version) in served() {
        let asked = request(key, version, &named);
        let response = ask_as(&mut bench, BROKER, "nobody", version, asked.clone());
        assert_eq!(state_of(&mut bench, &named), before, "{key:?} {version}");
        if OPEN.contains(&key) {
            continue;
        }

        let mut from_twin = ask_as(&mut twin, BROKER, "nobody", version, asked);
        if let (Response::Fetch(fetch), Response::Fetch(other)) = (&mut from_twin, &response) {
            fetch.session_id = other.session_id;
        }
        assert_eq!(response, from_twin, "{key:?} {version}");
        if !is_refused(&response) {
            without_refusal.insert(format!("{key:?}"));
        }
    }
    assert_eq!(
        twin.world.broker(BROKER).unwrap().image().topics().count(),
        1
    );
    // Lists are empty, old versions of DescribeLogDirs have no field for an error, and Metadata 10
    // and 11 refuse an id as invalid.
    assert_eq!(
        Vec::from_iter(without_refusal),
        [
            "DescribeLogDirs",
            "ListGroups",
            "ListTransactions",
            "Metadata"
        ]
    );
}

#[test]
fn the_rights_in_the_api_table_are_enough() {
    let (mut bench, named) = cluster(1, &[]);
    fill(&mut bench, &named);
    for (key, version) in served() {
        let user = format!("{key:?}");
        let mut needed = key.needs().each.to_vec();
        match key {
            ApiKey::InitProducerId => needed.push((Operation::Write, ResourceType::Topic)),
            ApiKey::CreateTopics => needed.push((Operation::DescribeConfigs, ResourceType::Topic)),
            ApiKey::AddPartitionsToTxn if version >= 4 => {
                needed.push((Operation::ClusterAction, ResourceType::Cluster));
            }
            _ => {}
        }
        let acls = needed.into_iter().map(|(operation, resource_type)| {
            let name = if resource_type == ResourceType::Cluster {
                CLUSTER_NAME
            } else {
                "*"
            };
            allow(&user, operation, resource_type, name)
        });
        create(&mut bench, acls.collect());

        let response = ask_as(
            &mut bench,
            BROKER,
            &user,
            version,
            request(key, version, &named),
        );
        assert!(!is_refused(&response), "{key:?} {version}: {response:?}");
    }
}

#[test]
fn a_super_user_reaches_no_hidden_topic() {
    let (mut bench, named) = cluster(1, &[]);
    fill(&mut bench, &named);
    let broker = bench.world.broker_mut(BROKER).unwrap();
    broker.hide_queue_topics(vec![TOPIC.to_owned()]);

    let topic_state = |bench: &Bench| {
        let broker = bench.world.broker(BROKER).unwrap();
        let log = broker
            .replicas()
            .fingerprints()
            .find(|(log, ..)| log.topic_id.0 == named.id);
        let configs = tabmq_controller::Resource::Topic(TOPIC.into());
        let topic = broker.image().topic_named(&TOPIC.into());
        format!("{log:?} {topic:?} {:?}", broker.image().configs(&configs))
    };
    let before = topic_state(&bench);
    // EndTxn names no topic. It would end the open transaction, which writes a marker.
    for (key, version) in served().filter(|(key, _)| *key != ApiKey::EndTxn) {
        let response = ask_as(
            &mut bench,
            BROKER,
            "admin",
            version,
            request(key, version, &named),
        );
        let shown = format!("{response:?}");
        let names_it =
            shown.contains(&format!("{TOPIC:?}")) || shown.contains(&named.id.to_string());
        let is_invalid = key == ApiKey::Metadata && errors_in(&response).contains(&42);
        assert!(
            !names_it || is_invalid || is_refused(&response),
            "{key:?} {version}: {shown}"
        );
        assert_eq!(topic_state(&bench), before, "{key:?} {version}");
    }

    // bob has all rights on all topics.
    for (user, topic) in [
        ("admin", "__queues"),
        ("admin", "amq.stream.log"),
        ("admin", "__tabmq_restore"),
        ("bob", "__tabmq_restore"),
    ] {
        let named = Named {
            topic,
            id: Uuid::nil(),
            group: String::new(),
            broker: BROKER.0,
        };
        let response = ask_as(
            &mut bench,
            BROKER,
            user,
            9,
            request(ApiKey::Produce, 9, &named),
        );
        assert_eq!(errors_in(&response), [TOPIC_REFUSED], "{topic}");
    }
    assert_eq!(denials(&bench), [""; 0]);
}

#[test]
fn no_client_can_plan_a_restore_but_it_can_see_a_plan() {
    for has_authorizer in [true, false] {
        let none = [("authorizer.class.name", "")];
        let (mut bench, named) = cluster(1, if has_authorizer { &[] } else { &none });
        let broker = bench.world.broker_mut(BROKER).unwrap();
        broker.hide_queue_topics(Vec::new());
        let errors = |bench: &mut Bench, key, version, topic| {
            let named = Named {
                topic,
                id: Uuid::nil(),
                group: String::new(),
                broker: named.broker,
            };
            let mut request = request(key, version, &named);
            match &mut request {
                Request::CreateTopics(it) => it.topics.retain(|it| &**it.name == topic),
                Request::Metadata(it) => {
                    let asked =
                        MetadataRequestTopic::default().with_name(Some(TopicName(text(topic))));
                    it.topics = Some(vec![asked]);
                    it.allow_auto_topic_creation = true;
                }
                _ => {}
            }
            errors_in(&ask_as(bench, BROKER, "admin", version, request))
        };

        for topic in ["__tabmq_restore", "__tabmq.restore"] {
            assert_eq!(
                errors(&mut bench, ApiKey::CreateTopics, 7, topic),
                [TOPIC_REFUSED]
            );
            assert_eq!(
                errors(&mut bench, ApiKey::Metadata, 9, topic),
                [TOPIC_REFUSED]
            );
        }
        let plan = "__tabmq_restore";
        bench.create_topic_through(BROKER, plan, 1, 1);
        bench.settled(plan, 1, 1);
        assert_eq!(
            errors(&mut bench, ApiKey::Produce, 9, plan),
            [TOPIC_REFUSED]
        );
        assert_eq!(errors(&mut bench, ApiKey::Metadata, 9, plan), [0; 0]);
    }
}

#[test]
fn a_refused_transaction_names_each_topic_once() {
    let (mut bench, named) = cluster(1, &[]);
    let rights = [
        (ResourceType::Topic, TOPIC),
        (ResourceType::TransactionalId, "tx"),
    ];
    let acls = rights.map(|(kind, name)| allow("ann", Operation::Write, kind, name));
    create(&mut bench, acls.into());
    let Request::AddPartitionsToTxn(mut add) = request(ApiKey::AddPartitionsToTxn, 3, &named)
    else {
        panic!()
    };
    let mut secret = add.v3_and_below_topics[0].clone();
    secret.name = TopicName(text("secret"));
    add.v3_and_below_topics[0].partitions = vec![0, 99];
    add.v3_and_below_topics.insert(0, secret);

    let response = ask_as(&mut bench, BROKER, "ann", 3, add.into());
    assert_eq!(errors_in(&response), [TOPIC_REFUSED, 55, 3]);
    assert_eq!(
        format!("{response:?}")
            .matches(&format!("{TOPIC:?}"))
            .count(),
        1
    );
}
