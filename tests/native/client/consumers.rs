//! Consumers, alone and in groups, when members or brokers crash.

use std::collections::BTreeSet;

use tabmq_base::rng::Rng;
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_client::*;

use super::load::*;
use super::rig::*;

#[test]
fn two_consumers_divide_the_partitions_and_one_takes_over_when_the_other_leaves() {
    for seed in 0..25 {
        let assignor = if seed % 2 == 0 {
            Assignor::Range
        } else {
            Assignor::RoundRobin
        };
        let mut rig = Rig::with_topic(seed, 6);
        let producer = rig.producer(producer_options());
        let mut load = Load::new(producer);
        let mut a = Reader::start(&mut rig, consumer_options("a", assignor));
        run_all(&mut rig, Some(&mut load), &mut [&mut a], ms(4000));
        assert_eq!(assigned_count(&a), 6, "seed {seed}");
        let mut b = Reader::start(&mut rig, consumer_options("b", assignor));
        run_all(&mut rig, Some(&mut load), &mut [&mut a, &mut b], ms(4000));
        assert_eq!(
            (assigned_count(&a), assigned_count(&b)),
            (3, 3),
            "seed {seed}"
        );
        let before = a.got.len();
        assert!(!b.got.is_empty(), "seed {seed}");
        // Consumer a leaves the group, in one of five ways.
        let left_at = rig.now();
        match seed % 5 {
            0 | 1 => {
                let call = a.consumer.call(&mut rig.bench.world, ConsumerCall::Close);
                run_all(&mut rig, Some(&mut load), &mut [&mut b], ms(1500));
                assert!(
                    !a.consumer.look().unanswered().contains(&call),
                    "seed {seed}: close"
                );
            }
            // Its page is closed: processed offsets are still committed, without waiting for a
            // response.
            2 => {
                a.consumer.call(&mut rig.bench.world, ConsumerCall::Depart);
                rig.clients.silence(&a.consumer);
                run_all(&mut rig, Some(&mut load), &mut [&mut b], ms(1500));
            }
            3 => {
                rig.clients.kill(&mut rig.bench.world, &a.consumer);
                run_all(&mut rig, Some(&mut load), &mut [&mut b], ms(5000));
            }
            _ => {
                rig.clients.silence(&a.consumer);
                run_all(&mut rig, Some(&mut load), &mut [&mut b], ms(5000));
            }
        }
        assert_eq!(
            assigned_count(&b),
            6,
            "seed {seed}: after {:?}",
            rig.now().since(left_at)
        );
        assert_eq!(a.got.len(), before, "seed {seed}");
        load.finish(&mut rig);
        run_all(&mut rig, None, &mut [&mut b], ms(2000));
        check_read(seed, &load, &[&a, &b]);
        if seed % 5 < 3 {
            let all: Vec<_> = a.got.iter().chain(&b.got).collect();
            let unique: BTreeSet<_> = all.iter().collect();
            assert_eq!(
                all.len(),
                unique.len(),
                "seed {seed}: read twice, though nobody died"
            );
        }
        // A new member of the group begins at the committed offsets.
        let call = b.consumer.call(&mut rig.bench.world, ConsumerCall::Close);
        rig.run_for(ms(1000));
        assert!(
            !b.consumer.look().unanswered().contains(&call),
            "seed {seed}: close"
        );
        let mut c = Reader::start(&mut rig, consumer_options("c", assignor));
        run_all(&mut rig, None, &mut [&mut c], ms(4000));
        assert_eq!((assigned_count(&c), c.got.len()), (6, 0), "seed {seed}");
    }
}

#[test]
fn the_first_group_of_a_cluster_waits_little_longer_than_its_coordinators_topic_takes() {
    let mut rig = Rig::with_topic(1, 1);
    rig.bench.world.set_latencies(
        ms(2),
        tabmq_sim::Latencies {
            network_max: ms(0),
            storage_max: ms(0),
        },
    );
    let [first, second] = ["first", "second"].map(|group| {
        let options = consumer_options(group, Assignor::Range);
        let begun = rig.now();
        let reader = Reader::start(
            &mut rig,
            ConsumerOptions {
                group_id: Some(group.to_owned()),
                ..options
            },
        );
        let is_assigned =
            |(_, event): &(_, ConsumerEvent)| matches!(event, ConsumerEvent::Assigned { .. });
        rig.run_until(ms(10_000), "it joins", |_| {
            reader.consumer.look().events.iter().any(is_assigned)
        });
        rig.now().since(begun)
    });
    assert!(first < second + ms(40), "{first:?} and {second:?}");
}

#[test]
fn a_member_removed_by_an_admin_gives_up_its_partitions_at_once() {
    let patient = |name| ConsumerOptions {
        session_timeout: ms(600_000),
        max_poll_interval: ms(600_000),
        heartbeat_interval: ms(100_000),
        ..consumer_options(name, Assignor::Range)
    };
    let mut rig = Rig::with_topic(1, 6);
    let mut gone = Reader::start(&mut rig, patient("gone"));
    run_all(&mut rig, None, &mut [&mut gone], ms(2000));
    let member = gone
        .consumer
        .look()
        .events
        .iter()
        .find_map(|(_, event)| match event {
            ConsumerEvent::Assigned { member_id, .. } => Some(member_id.clone()),
            _ => None,
        });
    rig.clients.kill(&mut rig.bench.world, &gone.consumer);
    let mut left = Reader::start(&mut rig, patient("left"));
    run_all(&mut rig, None, &mut [&mut left], ms(2000));
    assert_eq!(
        assigned_count(&left),
        0,
        "the group waits for the member that is gone"
    );
    let admin = rig.admin();
    let remove = AdminCall::RemoveMembers {
        group: "readers".to_owned(),
        members: vec![member.unwrap()],
        reason: "its tab is gone".to_owned(),
    };
    for attempt in ["the member leaves", "who has left already is no error"] {
        rig.answer(&admin, remove.clone(), ms(1000))
            .unwrap_or_else(|error| panic!("{attempt}: {error:?}"));
    }
    run_all(&mut rig, None, &mut [&mut left], ms(1000));
    assert_eq!(assigned_count(&left), 6);

    // The next heartbeat is far away, but a member that learns of the rebalance sends one at once.
    let mut new = Reader::start(&mut rig, patient("new"));
    run_all(&mut rig, None, &mut [&mut left, &mut new], ms(1000));
    assert_eq!((assigned_count(&left), assigned_count(&new)), (6, 0));
    left.consumer
        .call(&mut rig.bench.world, ConsumerCall::Heartbeat);
    run_all(&mut rig, None, &mut [&mut left, &mut new], ms(1000));
    assert_eq!((assigned_count(&left), assigned_count(&new)), (3, 3));
}

#[test]
fn consumers_continue_when_a_broker_crashes_even_the_coordinator() {
    for seed in 0..30 {
        let mut rig = Rig::with_topic(seed, 6);
        let producer = rig.producer(producer_options());
        let mut load = Load::new(producer);
        let mut a = Reader::start(&mut rig, consumer_options("a", Assignor::Range));
        let mut b = Reader::start(&mut rig, consumer_options("b", Assignor::Range));
        run_all(&mut rig, Some(&mut load), &mut [&mut a, &mut b], ms(5000));
        let mut rng = Rng::new(seed);
        for round in 0..3 {
            let victim = BrokerId(1 + rng.below(3) as i32);
            rig.bench.world.crash(victim);
            let read = a.got.len() + b.got.len();
            run_all(&mut rig, Some(&mut load), &mut [&mut a, &mut b], ms(3000));
            assert!(
                a.got.len() + b.got.len() > read + 60,
                "seed {seed} round {round}: stalled"
            );
            rig.bench.world.start(victim);
            run_all(&mut rig, Some(&mut load), &mut [&mut a, &mut b], ms(3000));
            rig.heal(6);
        }
        load.finish(&mut rig);
        run_all(&mut rig, None, &mut [&mut a, &mut b], ms(5000));
        assert_eq!(assigned_count(&a) + assigned_count(&b), 6, "seed {seed}");
        check_read(seed, &load, &[&a, &b]);
    }
}

#[test]
fn a_consumer_without_a_group_reads_all_partitions_including_new_ones() {
    let mut rig = Rig::with_topic(1, 2);
    let producer = rig.producer(producer_options());
    let options = ConsumerOptions {
        group_id: None,
        ..consumer_options("a", Assignor::Range)
    };
    let mut reader = Reader::start(&mut rig, options);
    let mut load = Load {
        keys: 50,
        ..Load::new(producer)
    };
    run_all(&mut rig, Some(&mut load), &mut [&mut reader], ms(2000));
    let admin = rig.admin();
    rig.answer(
        &admin,
        AdminCall::CreatePartitions {
            topics: vec![(TOPIC.to_owned(), 4, Vec::new())],
            validate_only: false,
        },
        ms(3000),
    )
    .unwrap();
    run_all(&mut rig, Some(&mut load), &mut [&mut reader], ms(15_000));
    load.finish(&mut rig);
    run_all(&mut rig, None, &mut [&mut reader], ms(2000));
    check_read(1, &load, &[&reader]);
    let partitions: BTreeSet<i32> = reader
        .got
        .iter()
        .map(|(partition, ..)| *partition)
        .collect();
    assert_eq!(partitions.len(), 4, "{partitions:?}");
    let told: Vec<usize> = reader
        .consumer
        .take_events()
        .into_iter()
        .filter_map(|(_, event)| match event {
            ConsumerEvent::Assigned { partitions, .. } => {
                partitions.get(&TopicName::from(TOPIC)).map(Vec::len)
            }
            _ => None,
        })
        .collect();
    assert_eq!(
        told,
        [2, 4],
        "what it reads is told when it is known from where"
    );
    let commit = vec![(TopicName::from(TOPIC), 0, 1, None)];
    let error = rig
        .answer(&reader.consumer, ConsumerCall::Commit(commit), ms(10))
        .unwrap_err();
    assert_eq!(error.kind, FailureKind::Invalid);
}

/// KIP-62: heartbeats continue while a handler is stuck, so `max.poll.interval.ms` must remove the
/// member.
#[test]
fn a_member_that_keeps_a_batch_too_long_leaves_the_group_until_it_returns_the_batch() {
    for seed in 0..10 {
        let mut rig = Rig::with_topic(seed, 4);
        let producer = rig.producer(producer_options());
        let stuck_options = ConsumerOptions {
            max_poll_interval: ms(3000),
            max_poll_records: Some(2),
            ..consumer_options("stuck", Assignor::Range)
        };
        let stuck = Reader::start(&mut rig, stuck_options);
        let poll = stuck.consumer.call(
            &mut rig.bench.world,
            ConsumerCall::Poll {
                batches_max: 1,
                wait: ms(20_000),
            },
        );
        let mut load = Load {
            keys: 50,
            ..Load::new(producer)
        };
        let mut other = Reader::start(&mut rig, consumer_options("other", Assignor::Range));
        run_all(&mut rig, Some(&mut load), &mut [&mut other], ms(2500));
        let held =
            stuck
                .consumer
                .take_replies()
                .into_iter()
                .find_map(|(_, call, reply)| match reply {
                    Ok(ConsumerReply::Batches(batches)) if call == poll => batches.first().cloned(),
                    _ => None,
                });
        let held = held.unwrap_or_else(|| panic!("seed {seed}: it has a batch"));
        assert!(
            held.records.len() <= 2,
            "seed {seed}: {} records",
            held.records.len()
        );
        // Longer than its session timeout and the poll interval.
        run_all(&mut rig, Some(&mut load), &mut [&mut other], ms(12_000));
        let lost = |event: &(Instant, ConsumerEvent)| matches!(event.1, ConsumerEvent::Lost);
        assert!(stuck.consumer.look().events.iter().any(lost), "seed {seed}");
        let last = stuck
            .consumer
            .look()
            .events
            .last()
            .map(|(_, event)| event.clone());
        assert_eq!(
            last,
            Some(ConsumerEvent::Lost),
            "seed {seed}: it stays away"
        );
        assert_eq!(
            assigned_count(&other),
            4,
            "seed {seed}: the other one has all"
        );
        let next = held.records.last().map_or(0, |record| record.offset.0 + 1);
        let topic = held.topic;
        let partition = held.partition;
        stuck.consumer.call(
            &mut rig.bench.world,
            ConsumerCall::Processed {
                topic,
                partition,
                next,
            },
        );
        let mut stuck = stuck;
        run_all(
            &mut rig,
            Some(&mut load),
            &mut [&mut stuck, &mut other],
            ms(6000),
        );
        assert_eq!(
            (assigned_count(&stuck), assigned_count(&other)),
            (2, 2),
            "seed {seed}: it is back"
        );
        load.finish(&mut rig);
        run_all(&mut rig, None, &mut [&mut stuck, &mut other], ms(3000));
        check_read(seed, &load, &[&stuck, &other]);
    }
}

#[test]
fn seek_pause_resume_and_manual_commits_work() {
    let mut rig = Rig::with_topic(2, 1);
    let producer = rig.producer(producer_options());
    let records = |from: u32| {
        (from..from + 5)
            .map(|n| record("k", &format!("k:{n}")))
            .collect::<Vec<_>>()
    };
    rig.answer(&producer, send(records(0)), ms(3000)).unwrap();
    rig.answer(&producer, send(records(5)), ms(3000)).unwrap();
    let options = ConsumerOptions {
        auto_commit: None,
        ..consumer_options("a", Assignor::Range)
    };
    let consumer = rig.clients.add(Consumer::new(options.clone()));
    let topic = TopicName::from(TOPIC);
    let early = ConsumerCall::Commit(vec![(topic.clone(), 0, 1, None)]);
    assert_eq!(
        rig.answer(&consumer, early, ms(10)).unwrap_err().kind,
        FailureKind::Invalid
    );
    let subscribe = ConsumerCall::Subscribe {
        topics: vec![topic.clone()],
        from_beginning: true,
    };
    rig.answer(&consumer, subscribe, ms(10)).unwrap();
    rig.answer(&consumer, ConsumerCall::Start, ms(10)).unwrap();
    let poll = |rig: &mut Rig, wait: u64| {
        let call = ConsumerCall::Poll {
            batches_max: 1,
            wait: ms(wait),
        };
        let Ok(ConsumerReply::Batches(batches)) = rig.answer(&consumer, call, ms(wait + 10)) else {
            panic!()
        };
        batches
            .first()
            .map(|b| b.records.iter().map(|r| r.offset.0).collect::<Vec<_>>())
    };
    let seek = |offset| ConsumerCall::Seek {
        topic: TopicName::from(TOPIC),
        partition: 0,
        offset,
    };
    let done = |next| ConsumerCall::Processed {
        topic: TopicName::from(TOPIC),
        partition: 0,
        next,
    };
    let first = poll(&mut rig, 8000).expect("a batch");
    assert_eq!(first.first(), Some(&0));
    // While the handler has a batch, it gets no other batch of the partition.
    assert_eq!(poll(&mut rig, 1000), None);
    // A seek while the handler has a batch overrides the end of the batch.
    rig.answer(&consumer, seek(7), ms(10)).unwrap();
    rig.answer(&consumer, done(first.last().unwrap() + 1), ms(10))
        .unwrap();
    assert_eq!(poll(&mut rig, 3000), Some(vec![7, 8, 9]));
    // Only part of the batch is processed: the rest is delivered again.
    rig.answer(&consumer, done(8), ms(10)).unwrap();
    assert_eq!(poll(&mut rig, 3000), Some(vec![8, 9]));
    rig.answer(&consumer, done(10), ms(10)).unwrap();
    rig.answer(
        &consumer,
        ConsumerCall::Pause(vec![(topic.clone(), vec![])]),
        ms(10),
    )
    .unwrap();
    rig.answer(&producer, send(records(10)), ms(3000)).unwrap();
    assert_eq!(poll(&mut rig, 2000), None);
    rig.answer(
        &consumer,
        ConsumerCall::Resume(vec![(topic.clone(), vec![0])]),
        ms(10),
    )
    .unwrap();
    rig.answer(
        &consumer,
        ConsumerCall::Resume(vec![(topic.clone(), vec![])]),
        ms(10),
    )
    .unwrap();
    assert_eq!(poll(&mut rig, 3000), Some(vec![10, 11, 12, 13, 14]));
    let commit = ConsumerCall::Commit(vec![(topic.clone(), 0, 12, Some("here".to_owned()))]);
    rig.answer(&consumer, commit, ms(3000)).unwrap();
    let admin = rig.admin();
    let asked = AdminCall::FetchOffsets {
        group: "readers".to_owned(),
        topics: None,
    };
    let Ok(AdminReply::Committed(topics)) = rig.answer(&admin, asked, ms(3000)) else {
        panic!()
    };
    assert_eq!(topics[0].partitions[0].offset, "12");
    assert_eq!(topics[0].partitions[0].metadata.as_deref(), Some("here"));
    // Out of range: continues at the subscription's start.
    rig.answer(&consumer, done(15), ms(10)).unwrap();
    rig.answer(&consumer, seek(5000), ms(10)).unwrap();
    // The reset ends a poll, so that the host reports it.
    assert_eq!(poll(&mut rig, 3000), None);
    assert_eq!(
        poll(&mut rig, 3000).and_then(|offsets| offsets.first().copied()),
        Some(0)
    );
    rig.answer(&consumer, done(1), ms(10)).unwrap();
    rig.answer(&consumer, ConsumerCall::Close, ms(6000))
        .unwrap();
    // Another member begins at the committed offset.
    let consumer = rig.clients.add(Consumer::new(options));
    let subscribe = ConsumerCall::Subscribe {
        topics: vec![topic.clone()],
        from_beginning: true,
    };
    rig.answer(&consumer, subscribe, ms(10)).unwrap();
    rig.answer(&consumer, ConsumerCall::Start, ms(10)).unwrap();
    let call = ConsumerCall::Poll {
        batches_max: 1,
        wait: ms(8000),
    };
    let Ok(ConsumerReply::Batches(batches)) = rig.answer(&consumer, call, ms(8010)) else {
        panic!()
    };
    assert_eq!(batches[0].records[0].offset.0, 12);
}

#[test]
fn a_consumer_sent_to_an_old_leader_does_not_start_over() {
    let mut shown = 0;
    for seed in 0..12 {
        let mut rig = Rig::with_topic(seed, 1);
        let producer = rig.producer(producer_options());
        rig.answer(&producer, send(vec![record("a", "a:1")]), ms(3000))
            .unwrap();
        let mut first = Reader::start(&mut rig, consumer_options("first", Assignor::Range));
        run_all(&mut rig, None, &mut [&mut first], ms(2000));
        let behind = rig.bench.leader(TOPIC, 0);
        if [rig.controller(), rig.coordinator()].contains(&behind) {
            continue;
        }
        // The leader is cut off from the other brokers, but clients still reach it.
        for other in rig
            .bench
            .world
            .ids()
            .into_iter()
            .filter(|other| *other != behind)
        {
            rig.bench.world.set_cut(behind, other, true);
            rig.bench.world.set_cut(other, behind, true);
        }
        for number in 2..6 {
            let value = format!("a:{number}");
            rig.answer(&producer, send(vec![record("a", &value)]), ms(20_000))
                .unwrap();
        }
        // The consumer learns of the new leader with one of its next Metadata requests.
        run_all(&mut rig, None, &mut [&mut first], ms(25_000));
        assert_eq!(first.got.len(), 5, "seed {seed}");
        rig.answer(&first.consumer, ConsumerCall::Close, ms(6000))
            .unwrap();
        let bootstrap = vec![(format!("broker-{behind}"), 9092)];
        let client = ClientOptions {
            bootstrap,
            ..client_options("second")
        };
        let options = ConsumerOptions {
            client,
            ..consumer_options("second", Assignor::Range)
        };
        let mut second = Reader::start(&mut rig, options);
        run_all(&mut rig, None, &mut [&mut second], ms(8000));
        rig.answer(&producer, send(vec![record("a", "a:6")]), ms(20_000))
            .unwrap();
        run_all(&mut rig, None, &mut [&mut second], ms(8000));
        assert_eq!(second.got, [(0, 5, "a:6".to_owned())], "seed {seed}");
        shown += 1;
    }
    assert!(shown > 0, "no seed showed it");
}

#[test]
fn an_offset_can_be_committed_although_the_coordinator_learns_late_of_the_topic() {
    let mut shown = 0;
    for seed in 0..12 {
        // A coordinator without followers, which continues while it is cut off from the controller.
        let configs = [
            ("offsets.topic.replication.factor", "1"),
            ("auto.create.topics.enable", "false"),
        ];
        let mut rig = Rig::with_configs(seed, &configs);
        let mut reader = Reader::start(&mut rig, consumer_options("reader", Assignor::Range));
        run_all(&mut rig, None, &mut [&mut reader], ms(2000));
        let controller = rig.controller();
        let coordinator = rig.coordinator();
        if coordinator == controller {
            continue;
        }
        rig.bench.world.set_cut(controller, coordinator, true);
        rig.bench.create_topic_through(controller, TOPIC, 1, 1);
        if rig.bench.leader(TOPIC, 0) == coordinator {
            continue;
        }
        rig.run_for(ms(50));
        let (code, _) = rig
            .bench
            .try_produce(rig.bench.leader(TOPIC, 0), TOPIC, 0, b"a:1", 1);
        assert_eq!(code, 0, "seed {seed}");
        for _ in 0..100 {
            run_all(&mut rig, None, &mut [&mut reader], ms(50));
        }
        let read_meanwhile = !reader.got.is_empty();
        rig.bench.world.set_cut(controller, coordinator, false);
        run_all(&mut rig, None, &mut [&mut reader], ms(4000));
        assert_eq!(reader.got, [(0, 0, "a:1".to_owned())], "seed {seed}");
        let admin = rig.admin();
        let asked = AdminCall::FetchOffsets {
            group: "readers".to_owned(),
            topics: None,
        };
        let Ok(AdminReply::Committed(topics)) = rig.answer(&admin, asked, ms(3000)) else {
            panic!()
        };
        let committed: Vec<&str> = topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .map(|partition| partition.offset.as_str())
            .collect();
        assert_eq!(committed, ["1"], "seed {seed}");
        shown += usize::from(read_meanwhile);
    }
    assert!(shown > 0, "no seed showed it");
}

fn committed(rig: &mut Rig) -> Vec<String> {
    let admin = rig.admin();
    let asked = AdminCall::FetchOffsets {
        group: "readers".to_owned(),
        topics: None,
    };
    let Ok(AdminReply::Committed(topics)) = rig.answer(&admin, asked, ms(3000)) else {
        panic!()
    };
    topics
        .iter()
        .flat_map(|topic| &topic.partitions)
        .map(|partition| partition.offset.clone())
        .collect()
}

/// Polls for a batch of one partition. Returns its offsets.
fn poll_offsets(
    rig: &mut Rig,
    consumer: &tabmq_sim::clients::Handle<Consumer>,
    wait: u64,
) -> Vec<i64> {
    let call = ConsumerCall::Poll {
        batches_max: 1,
        wait: ms(wait),
    };
    let Ok(ConsumerReply::Batches(batches)) = rig.answer(consumer, call, ms(wait + 10)) else {
        panic!()
    };
    batches
        .iter()
        .flat_map(|batch| &batch.records)
        .map(|record| record.offset.0)
        .collect()
}

fn subscribed(rig: &mut Rig, options: ConsumerOptions) -> tabmq_sim::clients::Handle<Consumer> {
    let consumer = rig.clients.add(Consumer::new(options));
    let topics = vec![TopicName::from(TOPIC)];
    rig.answer(
        &consumer,
        ConsumerCall::Subscribe {
            topics,
            from_beginning: true,
        },
        ms(10),
    )
    .unwrap();
    rig.answer(&consumer, ConsumerCall::Start, ms(10)).unwrap();
    consumer
}

#[test]
fn a_handler_that_reports_progress_keeps_its_batch_and_its_progress_is_committed() {
    let mut rig = Rig::with_topic(4, 1);
    let producer = rig.producer(producer_options());
    let records = (0..6).map(|n| record("k", &format!("k:{n}"))).collect();
    rig.answer(&producer, send(records), ms(3000)).unwrap();
    let options = ConsumerOptions {
        max_poll_interval: ms(2000),
        ..consumer_options("a", Assignor::Range)
    };
    let consumer = subscribed(&mut rig, options);
    assert_eq!(poll_offsets(&mut rig, &consumer, 8000), [0, 1, 2, 3, 4, 5]);
    // Three times as long as a handler may keep a batch without reporting progress.
    for next in 1..=5 {
        rig.run_for(ms(1200));
        let topic = TopicName::from(TOPIC);
        rig.answer(
            &consumer,
            ConsumerCall::Progress {
                topic,
                partition: 0,
                next,
            },
            ms(10),
        )
        .unwrap();
    }
    rig.run_for(ms(500));
    assert_eq!(committed(&mut rig), ["5"]);
    let lost = |event: &(Instant, ConsumerEvent)| matches!(event.1, ConsumerEvent::Lost);
    assert!(
        !consumer.look().events.iter().any(lost),
        "it has left its group"
    );
    // Progress beyond the end of the batch is ignored.
    let topic = TopicName::from(TOPIC);
    rig.answer(
        &consumer,
        ConsumerCall::Progress {
            topic,
            partition: 0,
            next: 7,
        },
        ms(10),
    )
    .unwrap();
    rig.run_for(ms(500));
    assert_eq!(committed(&mut rig), ["5"]);
    // Without a report of progress the member leaves its group.
    rig.run_for(ms(2500));
    assert!(consumer.look().events.iter().any(lost));
}

#[test]
fn a_seek_works_before_the_first_assignment_and_to_the_start_and_the_end() {
    let mut rig = Rig::with_topic(5, 1);
    let producer = rig.producer(producer_options());
    let records = (0..6).map(|n| record("k", &format!("k:{n}"))).collect();
    rig.answer(&producer, send(records), ms(3000)).unwrap();
    let consumer = subscribed(&mut rig, consumer_options("a", Assignor::Range));
    let seek = |offset| ConsumerCall::Seek {
        topic: TopicName::from(TOPIC),
        partition: 0,
        offset,
    };
    let done = |next| ConsumerCall::Processed {
        topic: TopicName::from(TOPIC),
        partition: 0,
        next,
    };
    rig.answer(&consumer, seek(4), ms(10)).unwrap();
    assert_eq!(poll_offsets(&mut rig, &consumer, 8000), [4, 5]);
    rig.answer(&consumer, done(6), ms(10)).unwrap();
    rig.answer(&consumer, seek(EARLIEST), ms(10)).unwrap();
    assert_eq!(poll_offsets(&mut rig, &consumer, 3000), [0, 1, 2, 3, 4, 5]);
    // The next commit has the offset of the seek, whatever the handler reports about its batch.
    rig.answer(&consumer, seek(LATEST), ms(10)).unwrap();
    rig.answer(&consumer, done(2), ms(10)).unwrap();
    assert!(poll_offsets(&mut rig, &consumer, 1000).is_empty());
    assert_eq!(committed(&mut rig), ["6"]);
    rig.answer(&producer, send(vec![record("k", "k:6")]), ms(3000))
        .unwrap();
    assert_eq!(poll_offsets(&mut rig, &consumer, 3000), [6]);
}

#[test]
fn open_clients_do_not_bring_a_deleted_topic_back_and_read_it_when_it_is_made_again() {
    let mut rig = Rig::with_topic(3, 2);
    let producer = rig.producer(producer_options());
    rig.answer(&producer, send(vec![record("a", "before")]), ms(3000))
        .unwrap();
    let mut reader = Reader::start(&mut rig, consumer_options("a", Assignor::Range));
    run_all(&mut rig, None, &mut [&mut reader], ms(3000));
    let admin = rig.admin();
    rig.answer(
        &admin,
        AdminCall::DeleteTopics(vec![TOPIC.to_owned()]),
        ms(3000),
    )
    .unwrap();
    // Longer than metadata may be old.
    run_all(&mut rig, None, &mut [&mut reader], ms(15_000));
    let broker = rig.bench.world.broker(BrokerId(1)).unwrap();
    assert!(
        broker
            .image()
            .topic_named(&TopicName::from(TOPIC))
            .is_none()
    );
    // A send needs the topic.
    rig.answer(&producer, send(vec![record("a", "after")]), ms(5000))
        .unwrap();
    run_all(&mut rig, None, &mut [&mut reader], ms(15_000));
    let values: Vec<&str> = reader
        .got
        .iter()
        .map(|(.., value)| value.as_str())
        .collect();
    assert_eq!(values, ["before", "after"]);
}

#[test]
fn a_topic_that_is_deleted_and_made_again_is_read_from_its_beginning() {
    for group in [Some("readers".to_owned()), None] {
        let mut rig = Rig::with_topic(3, 1);
        let producer = rig.producer(producer_options());
        rig.answer(&producer, send(vec![record("a", "old"); 3]), ms(3000))
            .unwrap();
        rig.answer(&producer, ProducerCall::Close, ms(1000))
            .unwrap();
        let options = ConsumerOptions {
            create_topics: false,
            group_id: group.clone(),
            ..consumer_options("a", Assignor::Range)
        };
        let mut reader = Reader::start(&mut rig, options);
        run_all(&mut rig, None, &mut [&mut reader], ms(3000));
        assert_eq!(reader.got.len(), 3);
        let admin = rig.admin();
        rig.answer(
            &admin,
            AdminCall::DeleteTopics(vec![TOPIC.to_owned()]),
            ms(3000),
        )
        .unwrap();
        rig.create_topic(1);
        let producer = rig.producer(producer_options());
        let records = (0..5).map(|n| record("a", &format!("new {n}"))).collect();
        rig.answer(&producer, send(records), ms(5000)).unwrap();
        run_all(&mut rig, None, &mut [&mut reader], ms(15_000));
        let values: Vec<&str> = reader.got[3..]
            .iter()
            .map(|(.., value)| value.as_str())
            .collect();
        assert_eq!(
            values,
            ["new 0", "new 1", "new 2", "new 3", "new 4"],
            "{group:?}"
        );
    }
}

#[test]
fn a_paused_partition_stays_paused_over_rebalances() {
    let mut rig = Rig::with_topic(5, 2);
    let producer = rig.producer(producer_options());
    let mut first = Reader::start(&mut rig, consumer_options("first", Assignor::Range));
    run_all(&mut rig, None, &mut [&mut first], ms(3000));
    let pause = |partitions| vec![(TopicName::from(TOPIC), partitions)];
    first
        .consumer
        .call(&mut rig.bench.world, ConsumerCall::Pause(pause(vec![0])));
    let mut second = Reader::start(&mut rig, consumer_options("second", Assignor::Range));
    run_all(&mut rig, None, &mut [&mut first, &mut second], ms(3000));
    assert_eq!(
        (first.assigned.clone(), second.assigned.clone()),
        (vec![0], vec![1])
    );
    second
        .consumer
        .call(&mut rig.bench.world, ConsumerCall::Close);
    run_all(&mut rig, None, &mut [&mut first], ms(3000));
    assert_eq!(first.assigned, [0, 1]);
    let to = |partition| ProducerRecord {
        partition: Some(partition),
        ..record("a", "a:1")
    };
    rig.answer(&producer, send(vec![to(0), to(1)]), ms(3000))
        .unwrap();
    run_all(&mut rig, None, &mut [&mut first], ms(3000));
    let partitions = |reader: &Reader| reader.got.iter().map(|got| got.0).collect::<Vec<_>>();
    assert_eq!(partitions(&first), [1]);
    first
        .consumer
        .call(&mut rig.bench.world, ConsumerCall::Resume(pause(vec![0])));
    run_all(&mut rig, None, &mut [&mut first], ms(3000));
    assert_eq!(partitions(&first), [1, 0]);
}

#[test]
fn a_seek_right_after_the_start_wins_over_where_reading_would_begin() {
    let mut rig = Rig::with_topic(6, 1);
    let producer = rig.producer(producer_options());
    let records = (0..6).map(|n| record("k", &format!("k:{n}"))).collect();
    rig.answer(&producer, send(records), ms(3000)).unwrap();
    let commit = ConsumerCall::Commit(vec![(TopicName::from(TOPIC), 0, 6, None)]);
    let first = subscribed(&mut rig, consumer_options("first", Assignor::Range));
    poll_offsets(&mut rig, &first, 8000);
    rig.answer(&first, commit, ms(3000)).unwrap();
    let done = ConsumerCall::Processed {
        topic: TopicName::from(TOPIC),
        partition: 0,
        next: 6,
    };
    rig.answer(&first, done, ms(10)).unwrap();
    rig.answer(&first, ConsumerCall::Close, ms(6000)).unwrap();
    for group in [Some("readers"), None] {
        for (offset, read) in [(EARLIEST, vec![0, 1, 2, 3, 4, 5]), (4, vec![4, 5])] {
            let group_id = group.map(str::to_owned);
            let options = ConsumerOptions {
                group_id,
                ..consumer_options("next", Assignor::Range)
            };
            let next = rig.clients.add(Consumer::new(options));
            let topic = TopicName::from(TOPIC);
            let subscribe = ConsumerCall::Subscribe {
                topics: vec![topic.clone()],
                from_beginning: false,
            };
            rig.answer(&next, subscribe, ms(10)).unwrap();
            rig.answer(&next, ConsumerCall::Start, ms(10)).unwrap();
            rig.answer(
                &next,
                ConsumerCall::Seek {
                    topic,
                    partition: 0,
                    offset,
                },
                ms(10),
            )
            .unwrap();
            assert_eq!(
                poll_offsets(&mut rig, &next, 8000),
                read,
                "group {group:?}, offset {offset}"
            );
            rig.clients.kill(&mut rig.bench.world, &next);
        }
    }
}

/// Otherwise two handlers would work on one partition, and the end of the first would pass for that
/// of the second.
#[test]
fn a_partition_that_was_lost_is_handed_out_again_when_the_host_has_given_its_batch_back() {
    let mut rig = Rig::with_topic(7, 1);
    let producer = rig.producer(producer_options());
    let records = (0..6).map(|n| record("k", &format!("k:{n}"))).collect();
    rig.answer(&producer, send(records), ms(3000)).unwrap();
    let consumer = subscribed(&mut rig, consumer_options("a", Assignor::Range));
    assert_eq!(poll_offsets(&mut rig, &consumer, 8000), [0, 1, 2, 3, 4, 5]);
    let assigned = |event: &(Instant, ConsumerEvent)| match &event.1 {
        ConsumerEvent::Assigned { member_id, .. } => Some(member_id.clone()),
        _ => None,
    };
    let member = consumer.look().events.iter().find_map(assigned).unwrap();
    let admin = rig.admin();
    let group = "readers".to_owned();
    let reason = "a test".to_owned();
    let remove = AdminCall::RemoveMembers {
        group,
        members: vec![member],
        reason,
    };
    rig.answer(&admin, remove, ms(1000)).unwrap();
    assert!(
        poll_offsets(&mut rig, &consumer, 4000).is_empty(),
        "its handler still has the first batch"
    );
    assert_eq!(
        consumer.look().events.iter().filter_map(assigned).count(),
        2,
        "it is in the group again"
    );
    let done = ConsumerCall::Processed {
        topic: TopicName::from(TOPIC),
        partition: 0,
        next: 3,
    };
    rig.answer(&consumer, done, ms(10)).unwrap();
    assert_eq!(
        poll_offsets(&mut rig, &consumer, 3000),
        [0, 1, 2, 3, 4, 5],
        "nothing was committed of it"
    );
}
