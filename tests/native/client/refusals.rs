//! Each client, with each request that it sends refused, missing or old. It reports that at once,
//! or does without.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use tabmq_base::time::Duration;
use tabmq_base::types::{Offset, TopicName};
use tabmq_client::*;
use tabmq_client::{Bound, Copier, CopierCall, Writes};
use tabmq_protocol::error::wire_name;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ApiKey, ErrorCode, supported_versions};
use tabmq_sim::clients::Handle;

use super::link::*;
use super::rig::*;
use super::transactions::options_for;

/// The deadline of each call. A client that retries a fatal error exceeds `SOON` long before.
const LONG: Duration = Duration::from_secs(60);
const SOON: Duration = Duration::from_secs(10);
/// The longest time from a refused request to its report.
const AT_ONCE: Duration = Duration::from_millis(500);

/// One use of a client. `name` is that of its group or transactional id, and is new each time.
struct Run<'a> {
    rig: &'a mut Rig,
    name: String,
    link: Rc<RefCell<Link>>,
}

type Program = Box<dyn Fn(&mut Run<'_>) -> Result<(), ClientError>>;

impl Run<'_> {
    fn with<C: Client + 'static>(
        &mut self,
        client: C,
        steps: impl FnOnce(&mut Rig, &Handle<Linked<C>>) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        let (client, link) = self.rig.behind(self.link.take(), client);
        self.link = link;
        let result = steps(self.rig, &client);
        self.rig.clients.kill(&mut self.rig.bench.world, &client);
        result
    }
}

/// Runs until the client has such an event, or reports a failure.
fn event<C: Client<Event = ConsumerEvent>>(
    rig: &mut Rig,
    client: &Handle<C>,
    is_such: impl Fn(&ConsumerEvent) -> bool,
) -> Result<(), ClientError> {
    let ends = |event: &ConsumerEvent| match event {
        ConsumerEvent::Crashed(error) | ConsumerEvent::PartitionFailed(error) => {
            Some(Err(error.clone()))
        }
        event => is_such(event).then_some(Ok(())),
    };
    let end = || {
        client
            .look()
            .events
            .iter()
            .find_map(|(_, event)| ends(event))
    };
    rig.run_until(SOON, "an event", |_| end().is_some());
    end().unwrap()
}

/// Polls until there are records, or the client reports a failure.
fn records<C: Client<Event = ConsumerEvent>, T>(
    rig: &mut Rig,
    client: &Handle<C>,
    poll: impl Fn(&mut Rig) -> Option<T>,
) -> Result<T, ClientError> {
    let deadline = rig.now() + SOON;
    loop {
        assert!(rig.now() < deadline, "neither records nor a failure");
        if let Some(found) = poll(rig) {
            return Ok(found);
        }
        for (_, event) in &client.look().events {
            if let ConsumerEvent::Crashed(error) | ConsumerEvent::PartitionFailed(error) = event {
                return Err(error.clone());
            }
        }
    }
}

fn one_record() -> ProducerCall {
    send(vec![record("a", "a:1")])
}

fn producer(idempotent: bool) -> Program {
    Box::new(move |run| {
        let options = ProducerOptions {
            idempotent,
            delivery_timeout: LONG,
            ..producer_options()
        };
        run.with(Producer::new(options, 1), |rig, client| {
            rig.answer(client, one_record(), SOON).map(drop)
        })
    })
}

fn transaction(release: Option<Release>) -> Program {
    Box::new(move |run| {
        run.link.borrow_mut().release = release;
        let group = run.name.clone();
        let offsets = vec![(TopicName::from(TOPIC), 0, 1)];
        let offsets = ProducerCall::SendOffsets {
            group,
            member: None,
            offsets,
        };
        run.with(
            Producer::new(options_for(&run.name, LONG), 1),
            |rig, client| {
                let calls = [
                    ProducerCall::Begin,
                    one_record(),
                    offsets,
                    ProducerCall::End { commit: true },
                ];
                calls
                    .into_iter()
                    .try_for_each(|call| rig.answer(client, call, SOON).map(drop))
            },
        )
    })
}

/// The calls of `mirror`.
fn copier(release: Option<Release>) -> Program {
    Box::new(move |run| {
        run.link.borrow_mut().release = release;
        let topic = || TopicName::from(TOPIC);
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.push(1, None, Some(b"copied"), &[]);
        let calls = [
            CopierCall::ListOffset {
                topic: topic(),
                partition: 0,
                bound: Bound::HighWatermark,
            },
            CopierCall::ReadCommitted {
                topic: topic(),
                partition: 0,
                offsets: Offset(0)..Offset(1),
            },
            CopierCall::Init(Writes::InTransactions(LONG)),
            CopierCall::Append {
                topic: topic(),
                partition: 0,
                batches: batch.build(),
            },
            CopierCall::Commit {
                group: run.name.clone(),
                topic: topic(),
                offsets: vec![(0, Offset(1))],
            },
        ];
        run.with(
            Copier::new(client_options("copier"), LONG, Some(run.name.clone())),
            |rig, client| {
                calls
                    .into_iter()
                    .try_for_each(|call| rig.answer(client, call, SOON).map(drop))
            },
        )
    })
}

fn consumer(protocol: Option<GroupProtocol>) -> Program {
    Box::new(move |run| {
        let options = ConsumerOptions {
            group_id: protocol.as_ref().map(|_| run.name.clone()),
            protocol: protocol.clone().unwrap_or(GroupProtocol::Classic),
            ..consumer_options("reader", Assignor::Range)
        };
        run.with(Consumer::new(options), |rig, client| {
            let topic = TopicName::from(TOPIC);
            rig.answer(
                client,
                ConsumerCall::Subscribe {
                    topics: vec![topic.clone()],
                    from_beginning: true,
                },
                SOON,
            )?;
            rig.answer(client, ConsumerCall::Start, SOON)?;
            let poll = ConsumerCall::Poll {
                batches_max: 1,
                wait: ms(100),
            };
            let read = records(rig, client, |rig| {
                match rig.answer(client, poll.clone(), SOON) {
                    Ok(ConsumerReply::Batches(batches)) => {
                        batches.first().map(|batch| batch.offsets().1)
                    }
                    other => panic!("{other:?}"),
                }
            });
            let result = read.and_then(|next| {
                rig.answer(
                    client,
                    ConsumerCall::Processed {
                        topic,
                        partition: 0,
                        next,
                    },
                    SOON,
                )?;
                if protocol.is_some() {
                    event(rig, client, |event| {
                        matches!(event, ConsumerEvent::Committed(_))
                    })?;
                    event(rig, client, |event| {
                        matches!(event, ConsumerEvent::Heartbeat)
                    })?;
                }
                Ok(())
            });
            rig.answer(client, ConsumerCall::Close, AT_ONCE)?;
            result
        })
    })
}

fn share_consumer() -> Program {
    Box::new(|run| {
        let admin = run.rig.admin();
        let earliest = vec![(
            "share.auto.offset.reset".to_owned(),
            Some("earliest".to_owned()),
        )];
        let resources = vec![(32, run.name.clone(), earliest)];
        run.rig
            .answer(
                &admin,
                AdminCall::AlterConfigs {
                    resources,
                    validate_only: false,
                },
                SOON,
            )
            .unwrap();
        run.rig.clients.kill(&mut run.rig.bench.world, &admin);
        run.rig.run_for(ms(200));
        let options = ShareOptions {
            client: client_options("worker"),
            group_id: run.name.clone(),
            member_id: "member".to_owned(),
            records_max: 1,
            strict_limit: true,
            fetch_wait: ms(100),
            create_topics: false,
            extends_locks: true,
            is_end_uncounted: false,
        };
        run.with(ShareConsumer::new(options), |rig, client| {
            rig.answer(
                client,
                ShareCall::Subscribe(vec![TopicName::from(TOPIC)]),
                SOON,
            )?;
            rig.answer(client, ShareCall::Start, SOON)?;
            let poll = ShareCall::Poll {
                records_max: 1,
                wait: ms(100),
            };
            let delivery = records(rig, client, |rig| {
                match rig.answer(client, poll.clone(), SOON) {
                    Ok(ShareReply::Batches(batches)) => {
                        batches.first().map(|batch| batch.first_delivery)
                    }
                    other => panic!("{other:?}"),
                }
            })?;
            rig.answer(
                client,
                ShareCall::Acknowledge {
                    delivery,
                    outcome: Outcome::Accept,
                },
                SOON,
            )
            .map(drop)
        })
    })
}

fn admin(calls: fn(String) -> Vec<AdminCall>) -> Program {
    Box::new(move |run| {
        let calls = calls(run.name.clone());
        run.with(Admin::new(client_options("admin"), LONG), |rig, client| {
            calls
                .into_iter()
                .try_for_each(|call| rig.answer(client, call, SOON).map(drop))
        })
    })
}

fn topic_calls(name: String) -> Vec<AdminCall> {
    let topic = || TOPIC.to_owned();
    let new = NewTopic {
        topic: name.clone(),
        partitions: Some(1),
        replication_factor: Some(1),
        ..Default::default()
    };
    vec![
        AdminCall::FetchTopicMetadata(Some(vec![topic()])),
        AdminCall::ListOffsets {
            topic: topic(),
            timestamp: -1,
            partitions: None,
            read_committed: false,
        },
        AdminCall::DescribeConfigs(vec![(2, topic())]),
        AdminCall::AlterConfigs {
            resources: vec![(2, topic(), Vec::new())],
            validate_only: true,
        },
        AdminCall::CreatePartitions {
            topics: vec![(topic(), 2, Vec::new())],
            validate_only: true,
        },
        AdminCall::DeleteRecords {
            topic: topic(),
            topic_id: None,
            partitions: vec![(0, 0)],
        },
        AdminCall::DescribeProducers {
            topic: topic(),
            partitions: None,
        },
        AdminCall::CreateTopics {
            topics: vec![new],
            validate_only: false,
        },
        AdminCall::DeleteTopics(vec![name]),
    ]
}

fn group_calls(group: String) -> Vec<AdminCall> {
    vec![
        AdminCall::DescribeGroups(vec![group.clone()]),
        AdminCall::CommitOffsets {
            group: group.clone(),
            topic: TOPIC.to_owned(),
            partitions: vec![(0, 0, None)],
        },
        AdminCall::FetchOffsets {
            group: group.clone(),
            topics: Some(vec![(TOPIC.to_owned(), vec![0])]),
        },
        AdminCall::ListGroups,
        AdminCall::DeleteGroups(vec![group]),
    ]
}

fn cluster_calls(id: String) -> Vec<AdminCall> {
    vec![
        AdminCall::DescribeCluster,
        AdminCall::DescribeLogDirs(1),
        AdminCall::DescribeQuorum,
        AdminCall::ListPartitionReassignments(None),
        AdminCall::ForceTerminateTransaction(id.clone()),
        AdminCall::DescribeTransaction(id),
        AdminCall::ListTransactions(TransactionFilter::default()),
    ]
}

struct Case {
    name: &'static str,
    program: Program,
    /// The APIs that it does without if they are missing.
    optional: &'static [ApiKey],
    /// The APIs of which it needs a newer version than the oldest that the client speaks.
    needs: &'static [(ApiKey, i16)],
}

fn cases() -> Vec<Case> {
    use ApiKey::*;
    let case = |name, program, optional, needs| Case {
        name,
        program,
        optional,
        needs,
    };
    let incremental = GroupProtocol::Consumer {
        member_id: "member".to_owned(),
        assignor: None,
    };
    // Every broker that has one of these two protocols has topic ids and member epochs, too.
    let ids = &[(Metadata, 10), (OffsetCommit, 9)][..];
    vec![
        case("plain", producer(false), &[][..], &[][..]),
        case("idempotent", producer(true), &[], &[]),
        case("no-group", consumer(None), &[], &[]),
        case(
            "classic",
            consumer(Some(GroupProtocol::Classic)),
            &[LeaveGroup],
            &[],
        ),
        case("incremental", consumer(Some(incremental)), &[], ids),
        case("share", share_consumer(), &[], ids),
        case(
            "topics",
            admin(topic_calls),
            &[IncrementalAlterConfigs],
            &[],
        ),
        case(
            "groups",
            admin(group_calls),
            &[ConsumerGroupDescribe, ShareGroupDescribe],
            &[],
        ),
        case(
            "cluster",
            admin(cluster_calls),
            &[DescribeCluster],
            &[(FindCoordinator, 1)],
        ),
        case(
            "transaction",
            transaction(None),
            &[],
            &[(FindCoordinator, 1)],
        ),
        case(
            "copier-transaction",
            copier(None),
            &[],
            &[(FindCoordinator, 1)],
        ),
        case(
            "old-copier-transaction",
            copier(Some(Release::V3_9)),
            &[],
            &[(FindCoordinator, 1)],
        ),
        case(
            "old-transaction",
            transaction(Some(Release::V3_9)),
            &[],
            &[(FindCoordinator, 1)],
        ),
    ]
}

struct Table {
    rig: Rig,
    runs: usize,
}

impl Table {
    fn new() -> Self {
        let configs = [
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
        ];
        let mut rig = Rig::with_configs(1, &configs);
        rig.create_topic(1);
        let mut table = Self { rig, runs: 0 };
        table.run(&producer(false), Link::default()).0.unwrap();
        table
    }

    /// The program's result, its name for resources, and its link.
    fn run(&mut self, program: &Program, link: Link) -> (Result<(), ClientError>, String, Link) {
        self.runs += 1;
        let mut run = Run {
            rig: &mut self.rig,
            name: format!("run-{}", self.runs),
            link: Rc::new(link.into()),
        };
        (program(&mut run), run.name.clone(), run.link.take())
    }

    /// The APIs that a case uses, but for the handshake.
    fn apis(&mut self, case: &Case) -> BTreeSet<ApiKey> {
        let (result, _, link) = self.run(&case.program, Link::default());
        assert_eq!(result, Ok(()), "{}", case.name);
        let apis = link.requests.iter().map(|(_, request)| request.key);
        // Admin calls about groups and the cluster name no topic that Metadata could refuse.
        let is_needed =
            |api: &ApiKey| *api != ApiKey::Metadata || !["groups", "cluster"].contains(&case.name);
        apis.filter(|api| *api != ApiKey::ApiVersions && is_needed(api))
            .collect()
    }
}

/// The denials that Kafka has for an API.
fn denials(case: &Case, api: ApiKey) -> &'static [ErrorCode] {
    use ApiKey::*;
    use ErrorCode::{
        ClusterAuthorizationFailed as Cluster, GroupAuthorizationFailed as Group,
        TopicAuthorizationFailed as Topic, TransactionalIdAuthorizationFailed as Id,
    };
    let is_transactional = case.name.ends_with("transaction");
    match api {
        Produce if is_transactional => &[Topic, Id],
        InitProducerId if case.name == "idempotent" => &[Cluster],
        FindCoordinator if is_transactional || case.name == "cluster" => &[Id],
        InitProducerId | EndTxn | DescribeTransactions => &[Id],
        AddPartitionsToTxn => &[Topic, Id],
        AddOffsetsToTxn => &[Group, Id],
        TxnOffsetCommit => &[Topic, Group, Id],
        OffsetCommit | ConsumerGroupHeartbeat | ShareGroupHeartbeat => &[Topic, Group],
        FindCoordinator
        | JoinGroup
        | SyncGroup
        | Heartbeat
        | LeaveGroup
        | OffsetFetch
        | ShareFetch
        | ShareAcknowledge
        | DescribeGroups
        | ConsumerGroupDescribe
        | ShareGroupDescribe
        | DeleteGroups => &[Group],
        DescribeCluster
        | DescribeLogDirs
        | DescribeQuorum
        | ListPartitionReassignments
        | ListGroups
        | ListTransactions => &[Cluster],
        _ => &[Topic],
    }
}

#[test]
fn each_client_reports_a_fatal_error_of_each_request_at_once_with_its_resource() {
    use ApiKey::*;
    let mut table = Table::new();
    for case in cases() {
        for api in table.apis(&case) {
            // As in Java's client, a consumer waits for a topic that has another error: somebody
            // may still create it.
            let other = (api != Metadata).then_some(ErrorCode::InvalidRequest);
            let codes = denials(&case, api)
                .iter()
                .copied()
                .chain([ErrorCode::UnsupportedVersion])
                .chain(other);
            for code in codes {
                let what = format!("{}: {api:?} with {code}", case.name);
                println!("{what}");
                let (result, name, link) = table.run(
                    &case.program,
                    Link {
                        refuses: Some((api, code)),
                        ..Link::default()
                    },
                );
                let is_avoided = api == LeaveGroup
                    || (code == ErrorCode::UnsupportedVersion && case.optional.contains(&api))
                    || (api == DescribeCluster && code == ErrorCode::ClusterAuthorizationFailed);
                if is_avoided {
                    assert_eq!(result, Ok(()), "{what}");
                    continue;
                }
                let error = result.expect_err(&what);
                let what = format!("{what}: {error:?}");
                assert!(
                    error.kind == FailureKind::Protocol(code) && !error.retriable(),
                    "{what}"
                );
                // A consumer may still leave its group afterwards.
                assert!(
                    table.rig.now().since(link.times(api)[0]) <= 2 * AT_ONCE,
                    "{what}"
                );
                let values = error.coded().values;
                let names = |kind, name: &str| values.contains(&(kind, name.to_owned()));
                let is_named = match code {
                    ErrorCode::TopicAuthorizationFailed => {
                        names("topic", TOPIC) || names("topic", &name)
                    }
                    ErrorCode::GroupAuthorizationFailed => names("group", &name),
                    ErrorCode::TransactionalIdAuthorizationFailed => {
                        names("transactionalId", &name)
                    }
                    ErrorCode::UnsupportedVersion => error.message.contains(&format!("{api:?}")),
                    _ => true,
                };
                assert!(is_named, "{what}");
                let has_reason = [
                    FindCoordinator,
                    ConsumerGroupHeartbeat,
                    ShareGroupHeartbeat,
                    ShareFetch,
                    CreateTopics,
                ];
                assert!(
                    !has_reason.contains(&api) || error.message.starts_with(REASON),
                    "{what}"
                );
            }
        }
    }
}

#[test]
fn each_client_works_with_the_oldest_version_that_it_needs_and_names_one_that_is_missing() {
    let mut table = Table::new();
    for case in cases() {
        for api in table.apis(&case) {
            let needed = case
                .needs
                .iter()
                .find(|(key, _)| *key == api)
                .map(|(_, version)| *version);
            let oldest = needed.unwrap_or(supported_versions(api).0);
            let mut lacking = BTreeSet::from([-1]);
            lacking
                .extend((needed.is_none() || api == ApiKey::FindCoordinator).then_some(oldest - 1));
            for newest in lacking.into_iter().chain([oldest]) {
                let what = format!("{}: {api:?} up to {newest}", case.name);
                println!("{what}");
                let (result, ..) = table.run(
                    &case.program,
                    Link {
                        newest: vec![(api, newest)],
                        ..Link::default()
                    },
                );
                if newest == oldest || case.optional.contains(&api) {
                    assert_eq!(result, Ok(()), "{what}");
                    continue;
                }
                let error = result.expect_err(&what);
                let has_version =
                    api == ApiKey::Metadata || error.message.contains(" (needs version ");
                let is_named = error.message.contains(&format!("serve {api:?} "));
                assert!(
                    !error.retriable() && is_named && has_version,
                    "{what}: {error:?}"
                );
            }
        }
    }
}

#[test]
fn without_incremental_alter_configs_a_topic_keeps_the_configs_that_a_call_does_not_name() {
    let mut rig = Rig::with_topic(1, 1);
    let link = Link {
        newest: vec![(ApiKey::IncrementalAlterConfigs, -1)],
        ..Link::default()
    };
    let (admin, _) = rig.behind(link, Admin::new(client_options("admin"), LONG));
    let mut alter = |kind, name: &str, changes: &[(&str, Option<&str>)]| {
        let changes = changes
            .iter()
            .map(|(name, value)| (name.to_string(), value.map(str::to_owned)));
        let resources = vec![(kind, name.to_owned(), changes.collect())];
        let result = rig.answer(
            &admin,
            AdminCall::AlterConfigs {
                resources,
                validate_only: false,
            },
            SOON,
        );
        rig.run_for(ms(500));
        result
    };
    let first = [
        ("retention.ms", Some("1000")),
        ("retention.bytes", Some("2000")),
        ("segment.ms", Some("3000")),
    ];
    alter(2, TOPIC, &first).unwrap();
    alter(
        2,
        TOPIC,
        &[("retention.bytes", None), ("segment.ms", Some("4000"))],
    )
    .unwrap();
    let of_broker = alter(4, "1", &[]).unwrap_err();
    assert!(
        of_broker.message.contains("IncrementalAlterConfigs"),
        "{of_broker:?}"
    );
    let described = rig.answer(
        &admin,
        AdminCall::DescribeConfigs(vec![(2, TOPIC.to_owned())]),
        SOON,
    );
    let Ok(AdminReply::Configs(found)) = described else {
        panic!("{described:?}")
    };
    let own = found[0]
        .config_entries
        .iter()
        .filter(|entry| entry.config_source == 1);
    let own: BTreeSet<_> = own
        .map(|entry| (&*entry.config_name, entry.config_value.as_deref().unwrap()))
        .collect();
    assert_eq!(
        own,
        [("retention.ms", "1000"), ("segment.ms", "4000")].into()
    );
}

#[test]
fn a_producer_notices_at_once_that_a_permission_is_revoked_or_granted() {
    let mut rig = Rig::with_topic(1, 1);
    let (producer, link) = rig.behind(Link::default(), Producer::new(producer_options(), 1));
    rig.answer(&producer, one_record(), SOON).unwrap();
    // The batch waits for another leader, and the metadata then denies its topic.
    link.borrow_mut().refuses = Some((ApiKey::Produce, ErrorCode::NotLeaderOrFollower));
    let call = producer.call(&mut rig.bench.world, one_record());
    rig.run_for(ms(200));
    link.borrow_mut().change = Some(Box::new(|response| {
        if let tabmq_protocol::Response::Metadata(body) = response {
            body.topics[0].error_code = ErrorCode::TopicAuthorizationFailed.code();
            body.topics[0].partitions.clear();
        }
    }));
    rig.run_until(2 * AT_ONCE, "the send fails", |_| {
        !producer.look().unanswered().contains(&call)
    });
    assert_eq!(
        protocol_error(producer.take_replies().remove(0).2),
        ErrorCode::TopicAuthorizationFailed
    );
    link.borrow_mut().refuses = None;
    link.borrow_mut().change = None;
    rig.answer(&producer, one_record(), 2 * AT_ONCE).unwrap();
}

#[test]
fn a_timeout_names_the_error_that_was_retried() {
    let mut rig = Rig::with_topic(1, 1);
    let code = ErrorCode::CoordinatorNotAvailable;
    let refusing = |api| Link {
        refuses: Some((api, code)),
        ..Link::default()
    };
    let hasty = ProducerOptions {
        delivery_timeout: ms(1000),
        ..producer_options()
    };
    let (producer, _) = rig.behind(refusing(ApiKey::InitProducerId), Producer::new(hasty, 1));
    let (writer, _) = rig.behind(
        refusing(ApiKey::FindCoordinator),
        Producer::new(
            ProducerOptions {
                delivery_timeout: ms(1000),
                ..options_for("shop", LONG)
            },
            1,
        ),
    );
    for (client, call) in [(producer, one_record()), (writer, ProducerCall::Begin)] {
        let error = rig.answer(&client, call, SOON).unwrap_err();
        assert!(
            error.retriable() && error.coded().text.contains(&wire_name(code)),
            "{error:?}"
        );
    }
}
