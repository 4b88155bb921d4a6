//! The clients with brokers from Kafka 3.0 on: transactions never hang, and what a broker lacks is
//! named at once.

use std::collections::BTreeMap;

use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicName, Uuid};
use tabmq_client::*;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ApiKey, ErrorCode, Response};

use super::link::*;
use super::rig::*;
use super::transactions::{Outcome, PARTITIONS, any_call, check, options_for, to_all, transact};

const LONG: Duration = Duration::from_secs(60);

fn producer() -> Producer {
    let client = ClientOptions {
        request_timeout: ms(2000),
        ..client_options("producer")
    };
    Producer::new(
        ProducerOptions {
            client,
            ..options_for("shop", LONG)
        },
        1,
    )
}

fn worker() -> ShareConsumer {
    ShareConsumer::new(ShareOptions {
        client: client_options("worker"),
        group_id: "workers".to_owned(),
        member_id: "member".to_owned(),
        records_max: 1,
        strict_limit: false,
        fetch_wait: ms(500),
        create_topics: false,
        extends_locks: true,
        is_end_uncounted: false,
    })
}

fn offsets(next: i64) -> ProducerCall {
    let offsets = vec![(TopicName::from(TOPIC), 0, next)];
    ProducerCall::SendOffsets {
        group: "readers".to_owned(),
        member: None,
        offsets,
    }
}

/// The producers of partition 0 of a topic, a second from now.
fn producers(rig: &mut Rig, topic: &str) -> Vec<(i32, bool)> {
    rig.run_for(ms(1000));
    let admin = rig.admin();
    let call = AdminCall::DescribeProducers {
        topic: topic.to_owned(),
        partitions: Some(vec![0]),
    };
    let Ok(AdminReply::Producers(found)) = rig.answer(&admin, call, LONG) else {
        panic!()
    };
    let producers = found[0].active_producers.iter();
    producers
        .map(|one| {
            (
                one.producer_epoch,
                one.current_transaction_start_offset.is_some(),
            )
        })
        .collect()
}

#[test]
fn transactions_with_records_and_offsets_work_with_each_release() {
    for release in RELEASES {
        let mut rig = Rig::with_topic(1, PARTITIONS);
        let (producer, link) = rig.behind(Link::to(release), producer());
        let mut outcomes = BTreeMap::new();
        for (next, commit) in [(1, true), (2, false), (3, true), (4, false)] {
            for call in [
                ProducerCall::Begin,
                to_all(&next.to_string()),
                offsets(next),
                ProducerCall::End { commit },
            ] {
                rig.answer(&producer, call, ms(5000)).unwrap();
            }
            outcomes.insert(
                next.to_string(),
                if commit {
                    Outcome::Committed
                } else {
                    Outcome::Aborted
                },
            );
        }
        check(&mut rig, &outcomes, 1);
        let (admin, _) = rig.behind(Link::to(release), Admin::new(client_options("admin"), LONG));
        let call = AdminCall::FetchOffsets {
            group: "readers".to_owned(),
            topics: None,
        };
        let Ok(AdminReply::Committed(found)) = rig.answer(&admin, call, LONG) else {
            panic!()
        };
        assert_eq!(found[0].partitions[0].offset, "3");
        assert_eq!(
            producers(&mut rig, TOPIC),
            [(0, false)],
            "all have one epoch"
        );
        assert!(!link.borrow().times(ApiKey::AddOffsetsToTxn).is_empty());
    }
}

#[test]
fn the_next_transaction_follows_a_change_of_the_transaction_version() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let (producer, link) = rig.behind(Link::default(), producer());
    let mut outcomes = BTreeMap::new();
    for (round, is_classic) in [true, false, true].into_iter().enumerate() {
        // The client hears of features when it connects. One more transaction has the earlier
        // protocol.
        link.borrow_mut().change = Some(Box::new(move |response| {
            if let (Response::ApiVersions(body), true) = (response, is_classic) {
                body.finalized_features.clear();
            }
        }));
        rig.bench
            .world
            .ids()
            .into_iter()
            .for_each(|id| rig.bench.world.drop_clients(id));
        for number in 0..2 {
            link.borrow_mut().requests.clear();
            let value = format!("{round}-{number}");
            outcomes.insert(
                value.clone(),
                transact(&mut rig, &producer, &value, true).unwrap(),
            );
        }
        assert_eq!(
            link.borrow().times(ApiKey::AddPartitionsToTxn).is_empty(),
            !is_classic
        );
    }
    assert!(
        outcomes
            .values()
            .all(|outcome| *outcome == Outcome::Committed)
    );
    check(&mut rig, &outcomes, 1);
}

#[test]
fn classic_transactions_stay_whole_whatever_fails_or_is_lost() {
    use ApiKey::*;
    for seed in 0..24 {
        let mut rig = Rig::with_topic(seed, PARTITIONS);
        let mut rng = Rng::new(seed);
        let (producer, link) = rig.behind(Link::to(RELEASES[seed as usize % 4]), producer());
        let mut outcomes = BTreeMap::new();
        for round in 0..8 {
            let apis = [
                Produce,
                AddPartitionsToTxn,
                AddOffsetsToTxn,
                TxnOffsetCommit,
                EndTxn,
                InitProducerId,
            ];
            link.borrow_mut().loses = Some((apis[rng.below(6) as usize], rng.below(3) as u32));
            rig.answer(&producer, ProducerCall::Begin, LONG).unwrap();
            let victim = (rng.below(5) == 0).then(|| BrokerId(1 + rng.below(3) as i32));
            let mut values = Vec::new();
            for number in 0..=rng.below(3) {
                let value = format!("{round}-{number}");
                let mut call = any_call(&mut rng, &value);
                if let ProducerCall::Send {
                    topics, timeout, ..
                } = &mut call
                    && topics[0].0.as_str() == TOPIC
                {
                    *timeout = (rng.below(3) == 0).then(|| ms(rng.below(1500)));
                    values.push(value);
                }
                producer.call(&mut rig.bench.world, call);
                rig.run_for(ms(rng.below(3) * rng.below(40)));
                victim
                    .into_iter()
                    .filter(|_| number == 0)
                    .for_each(|id| rig.bench.world.crash(id));
            }
            let commit = ProducerCall::End { commit: true };
            let is_committed = rng.below(3) > 0 && rig.answer(&producer, commit, LONG).is_ok();
            if !is_committed {
                let aborted = rig.answer(&producer, ProducerCall::End { commit: false }, LONG);
                aborted.unwrap_or_else(|error| panic!("seed {seed}, round {round}: {error:?}"));
            }
            assert!(
                producer.look().unanswered().is_empty(),
                "seed {seed}: a call outlives its transaction"
            );
            let outcome = if is_committed {
                Outcome::Committed
            } else {
                Outcome::Aborted
            };
            outcomes.extend(values.into_iter().map(|value| (value, outcome)));
            victim.into_iter().for_each(|id| rig.bench.world.start(id));
            rig.heal(PARTITIONS as usize);
        }
        check(&mut rig, &outcomes, seed);
        assert!(
            producers(&mut rig, TOPIC)
                .iter()
                .all(|(_, is_open)| !is_open),
            "seed {seed}"
        );
    }
}

/// Before Kafka 3.6, only a marker with a newer epoch keeps such a write from beginning a
/// transaction that never ends.
#[test]
fn a_write_that_may_arrive_after_its_transaction_is_fenced() {
    for (lost, topic) in [
        (ApiKey::Produce, TOPIC),
        (ApiKey::TxnOffsetCommit, "__consumer_offsets"),
    ] {
        let mut rig = Rig::with_configs(1, &[("offsets.topic.num.partitions", "1")]);
        rig.create_topic(1);
        let (producer, _) = rig.behind(
            Link {
                loses: Some((lost, 1)),
                ..Link::to(Release::V3_5)
            },
            producer(),
        );
        let one = |value| send_to(TOPIC, vec![record("key", value)], -1, Some(ms(1000)));
        rig.answer(&producer, ProducerCall::Begin, LONG).unwrap();
        rig.answer(&producer, offsets(1), LONG).unwrap();
        let commit = rig.answer(&producer, one("first"), LONG).is_ok();
        assert_eq!(commit, lost != ApiKey::Produce);
        rig.answer(&producer, ProducerCall::End { commit }, LONG)
            .unwrap();
        assert_eq!(
            producers(&mut rig, topic),
            [(1, false)],
            "the lost {lost:?} has epoch 0"
        );
        for call in [
            ProducerCall::Begin,
            one("next"),
            ProducerCall::End { commit: true },
        ] {
            rig.answer(&producer, call, LONG).unwrap();
        }
        rig.run_for(ms(1000));
        let read = rig
            .bench
            .fetch_committed(rig.bench.leader(TOPIC, 0), TOPIC, 0);
        assert_eq!(read, [&b"first"[..], b"next"][usize::from(!commit)..]);
    }
}

#[test]
fn a_fenced_producer_with_a_lost_write_leaves_its_successor_alone() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let (zombie, _) = rig.behind(
        Link {
            loses: Some((ApiKey::Produce, 9)),
            ..Link::to(Release::V3_0)
        },
        producer(),
    );
    rig.answer(&zombie, ProducerCall::Begin, LONG).unwrap();
    rig.answer(
        &zombie,
        send_to(TOPIC, vec![record("key", "zombie")], -1, Some(ms(1000))),
        LONG,
    )
    .unwrap_err();
    let (successor, _) = rig.behind(Link::to(Release::V3_0), producer());
    rig.answer(&successor, ProducerCall::Begin, LONG).unwrap();
    rig.answer(&successor, to_all("new"), LONG).unwrap();
    let aborted = rig.answer(&zombie, ProducerCall::End { commit: false }, LONG);
    assert_eq!(protocol_error(aborted), ErrorCode::ProducerFenced);
    rig.answer(&successor, ProducerCall::End { commit: true }, LONG)
        .unwrap();
    check(&mut rig, &[("new".into(), Outcome::Committed)].into(), 1);
}

#[test]
fn an_import_keeps_its_transactions_with_each_release() {
    for release in RELEASES {
        let mut rig = Rig::with_topic(1, 1);
        let copier = Copier::new(client_options("copier"), LONG, Some("import".to_owned()));
        let (copier, _) = rig.behind(Link::to(release), copier);
        let topic = || TopicName::from(TOPIC);
        for (value, commit) in [("a", true), ("b", false), ("c", true)] {
            let mut batch = BatchBuilder::new(BatchOptions::default());
            batch.push(rig.now().as_timestamp(), None, Some(value.as_bytes()), &[]);
            let append = CopierCall::Append {
                topic: topic(),
                partition: 0,
                batches: batch.build(),
            };
            for call in [
                append.clone(),
                append,
                CopierCall::End {
                    topic: topic(),
                    partition: 0,
                    commit,
                },
            ] {
                rig.answer(&copier, call, ms(5000)).unwrap();
            }
        }
        let read = rig
            .bench
            .fetch_committed(rig.bench.leader(TOPIC, 0), TOPIC, 0);
        assert_eq!(read, [b"a", b"a", b"c", b"c"]);
    }
}

#[test]
fn an_admin_call_works_or_names_the_release_that_it_needs() {
    use AdminCall::*;
    let topic = || TOPIC.to_owned();
    let group = || "g".to_owned();
    let filtered = |duration, pattern| {
        ListTransactions(TransactionFilter {
            duration,
            pattern,
            ..Default::default()
        })
    };
    let at = |timestamp| ListOffsets {
        topic: topic(),
        timestamp,
        partitions: None,
        read_committed: true,
    };
    let alter = |kind, name| AlterConfigs {
        resources: vec![(kind, name, Vec::new())],
        validate_only: true,
    };
    // Each call, the first of `RELEASES` that serves it, and what the error names.
    let calls = [
        (DescribeCluster, 0, ""),
        (DescribeQuorum, 1, "Kafka 3.3"),
        (DescribeLogDirs(1), 0, ""),
        (FetchTopicMetadata(None), 0, ""),
        (
            CreatePartitions {
                topics: vec![(topic(), 2, Vec::new())],
                validate_only: true,
            },
            0,
            "",
        ),
        (
            DeleteRecords {
                topic: topic(),
                topic_id: None,
                partitions: vec![(0, 0)],
            },
            0,
            "",
        ),
        (
            CommitOffsets {
                group: "h".to_owned(),
                topic: topic(),
                partitions: vec![(0, 0, None)],
            },
            0,
            "",
        ),
        (ListGroups, 0, ""),
        (DescribeGroups(vec![group()]), 0, ""),
        (ListPartitionReassignments(None), 0, ""),
        (
            ElectLeaders {
                unclean: true,
                partitions: None,
            },
            0,
            "",
        ),
        (
            DescribeProducers {
                topic: topic(),
                partitions: None,
            },
            0,
            "",
        ),
        (ForceTerminateTransaction("t".to_owned()), 0, ""),
        (DescribeConfigs(vec![(2, topic())]), 0, ""),
        (alter(2, topic()), 0, ""),
        (filtered(None, None), 0, ""),
        (at(-1), 0, ""),
        (at(-4), 1, "Kafka 3.5"),
        (UnregisterBroker(9), 1, "Kafka 3.3"),
        (filtered(Some(0), None), 2, "Kafka 3.8"),
        (
            RemoveRaftVoter {
                id: 9,
                directory: Uuid::from_u128(9),
            },
            2,
            "Kafka 3.9",
        ),
        (filtered(None, Some("a".to_owned())), 3, "Kafka 4.1"),
        (DescribeConfigs(vec![(32, group())]), 3, "Kafka 4.0"),
        (alter(32, group()), 3, "Kafka 4.0"),
        (ListConfigResources(2), 3, "Kafka 4.1"),
        (FetchShareOffsets(group()), 3, "Kafka 4.1"),
        (
            SetShareOffsets {
                group: group(),
                topic: topic(),
                partitions: vec![(0, 0)],
            },
            3,
            "Kafka 4.1",
        ),
        (
            DeleteShareOffsets {
                group: group(),
                topics: vec![topic()],
            },
            3,
            "Kafka 4.1",
        ),
        (
            RemoveShareMember {
                group: group(),
                member: "m".to_owned(),
            },
            3,
            "Kafka 4.1",
        ),
    ];
    for release in RELEASES {
        let mut rig = Rig::with_topic(1, 1);
        let (admin, _) = rig.behind(
            Link::to(release),
            Admin::new(client_options("admin"), ms(2000)),
        );
        for (call, first, needs) in &calls {
            let error = rig.answer(&admin, call.clone(), LONG).err();
            assert!(
                error.as_ref().is_none_or(|error| !error.retriable()),
                "{release:?}, {call:?}: {error:?}"
            );
            let lacks = error
                .as_ref()
                .filter(|error| error.kind == FailureKind::Unsupported);
            let is_named = lacks.map(|error| error.message.contains(needs));
            assert_eq!(
                is_named,
                ((release as usize) < *first).then_some(true),
                "{release:?}, {call:?}: {error:?}"
            );
            assert!(
                *first > 0 || error.is_none(),
                "{release:?}, {call:?}: {error:?}"
            );
        }
    }
}

#[test]
fn a_member_of_a_newer_kind_of_group_names_what_it_needs() {
    // Kafka 3.9, and a newer one without the feature, offer the request and then refuse it.
    let refuses = || -> Link {
        let change = |response: &mut Response| match response {
            Response::ConsumerGroupHeartbeat(body) => {
                body.error_code = ErrorCode::UnsupportedVersion.code()
            }
            Response::ShareGroupHeartbeat(body) => {
                body.error_code = ErrorCode::UnsupportedVersion.code()
            }
            _ => {}
        };
        Link {
            change: Some(Box::new(change)),
            ..Link::default()
        }
    };
    let crash = |events: Vec<(_, ConsumerEvent)>| match &events[..] {
        [(_, ConsumerEvent::Crashed(error))] if !error.retriable() => error.message.clone(),
        other => panic!("{other:?}"),
    };
    for link in [
        || Link::to(Release::V3_0),
        || Link::to(Release::V3_5),
        refuses,
    ] {
        let mut rig = Rig::with_topic(1, 1);
        let topics = vec![TopicName::from(TOPIC)];
        let protocol = GroupProtocol::Consumer {
            member_id: "member".to_owned(),
            assignor: None,
        };
        let options = ConsumerOptions {
            protocol,
            ..consumer_options("reader", Assignor::Range)
        };
        let (consumer, _) = rig.behind(link(), Consumer::new(options));
        let (worker, _) = rig.behind(link(), worker());
        let world = &mut rig.bench.world;
        consumer.call(
            world,
            ConsumerCall::Subscribe {
                topics: topics.clone(),
                from_beginning: true,
            },
        );
        consumer.call(world, ConsumerCall::Start);
        worker.call(world, ShareCall::Subscribe(topics));
        worker.call(world, ShareCall::Start);
        rig.run_for(ms(1000));
        assert!(
            crash(consumer.take_events())
                .ends_with("Kafka 4.0 or later, with the feature group.version 1.")
        );
        assert!(
            crash(worker.take_events())
                .ends_with("Kafka 4.1 or later, with the feature share.version 1.")
        );
        rig.answer(&consumer, ConsumerCall::Close, ms(10)).unwrap();
        rig.answer(&worker, ShareCall::Close, ms(10)).unwrap();
    }
}

#[test]
fn a_broker_that_refuses_the_newer_handshake_gets_the_oldest() {
    let mut rig = Rig::with_topic(1, 1);
    let change = |response: &mut Response| match response {
        // Only version 3 has features.
        Response::ApiVersions(body) if !body.supported_features.is_empty() => {
            body.error_code = ErrorCode::UnsupportedVersion.code();
            body.api_keys.clear();
        }
        _ => {}
    };
    let link = Link {
        change: Some(Box::new(change)),
        ..Link::default()
    };
    let (producer, link) = rig.behind(link, Producer::new(producer_options(), 1));
    rig.answer(&producer, send(vec![record("a", "a:1")]), ms(1000))
        .unwrap();
    assert!(
        link.borrow()
            .requests
            .iter()
            .any(|(_, one)| one.key == ApiKey::ApiVersions && one.version == 0)
    );
}

#[test]
fn a_renewal_is_refused_before_kafka_4_2_and_the_record_can_still_be_accepted() {
    let mut rig = Rig::with_topic(1, 1);
    let (worker, link) = rig.behind(Link::to(Release::V4_1), worker());
    worker.call(
        &mut rig.bench.world,
        ShareCall::Subscribe(vec![TopicName::from(TOPIC)]),
    );
    worker.call(&mut rig.bench.world, ShareCall::Start);
    let poll = || ShareCall::Poll {
        records_max: 1,
        wait: ms(8000),
    };
    // A share group begins at the end of a topic.
    rig.answer(&worker, poll(), LONG).unwrap();
    let producer = rig.producer(producer_options());
    rig.answer(&producer, send(vec![record("a", "a:1")]), LONG)
        .unwrap();
    let Ok(ShareReply::Batches(batches)) = rig.answer(&worker, poll(), LONG) else {
        panic!()
    };
    let acknowledge = |outcome| ShareCall::Acknowledge {
        delivery: batches[0].first_delivery,
        outcome,
    };
    let error = rig
        .answer(&worker, acknowledge(tabmq_client::Outcome::Renew), ms(1000))
        .unwrap_err();
    assert!(error.message.contains("Kafka 4.2"), "{error:?}");
    assert!(link.borrow().times(ApiKey::ShareAcknowledge).is_empty());
    rig.answer(
        &worker,
        acknowledge(tabmq_client::Outcome::Accept),
        ms(1000),
    )
    .unwrap();
}

#[test]
fn a_deletion_succeeds_if_its_controller_resigns_and_the_next_one_commits_it() {
    let mut rig = Rig::with_topic(1, 1);
    let mut is_first = true;
    let change = move |response: &mut Response| {
        if let Response::DeleteTopics(body) = response
            && std::mem::take(&mut is_first)
        {
            body.responses[0].error_code = ErrorCode::NotController.code();
        }
    };
    let link = Link {
        change: Some(Box::new(change)),
        ..Link::default()
    };
    let (admin, _) = rig.behind(link, Admin::new(client_options("admin"), LONG));
    let delete = || AdminCall::DeleteTopics(vec![TOPIC.to_owned()]);
    rig.answer(&admin, delete(), LONG).unwrap();
    rig.answer(&admin, delete(), LONG).unwrap_err();
}

#[test]
fn a_call_that_a_broker_does_not_pass_on_goes_to_the_broker_that_it_is_for() {
    for seed in 1..=6 {
        let mut rig = Rig::with_topic(seed, 1);
        let mut refused = Vec::new();
        let change = move |response: &mut Response| {
            match response {
                _ if refused.contains(&response.key()) => {}
                Response::ElectLeaders(body) => {
                    body.replica_election_results[0].partition_result[0].error_code =
                        ErrorCode::NotController.code();
                }
                Response::IncrementalAlterConfigs(body) => {
                    body.responses[0].error_code = ErrorCode::InvalidRequest.code();
                }
                _ => {}
            }
            refused.push(response.key());
        };
        let link = Link {
            change: Some(Box::new(change)),
            ..Link::default()
        };
        let (admin, link) = rig.behind(link, Admin::new(client_options("admin"), LONG));
        rig.answer(&admin, AdminCall::ListGroups, LONG).unwrap();
        let partitions = Some(vec![(TOPIC.to_owned(), vec![0])]);
        rig.answer(
            &admin,
            AdminCall::ElectLeaders {
                unclean: false,
                partitions,
            },
            LONG,
        )
        .unwrap();
        assert_eq!(
            link.borrow().hosts[&ApiKey::ElectLeaders],
            format!("broker-{}", rig.controller().0)
        );
        let id = (1 + seed % 3).to_string();
        let call = AdminCall::AlterConfigs {
            resources: vec![(4, id.clone(), Vec::new())],
            validate_only: true,
        };
        rig.answer(&admin, call, LONG).unwrap();
        assert_eq!(
            link.borrow().hosts[&ApiKey::IncrementalAlterConfigs],
            format!("broker-{id}")
        );
    }
}
