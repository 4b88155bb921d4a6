//! Calls that share a producer, its batches and its producer id do not share their fate.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::rng::Rng;
use tabmq_base::types::BrokerId;
use tabmq_client::*;
use tabmq_protocol::{ErrorCode, Response};

use super::link::Link;
use super::rig::*;

const BATCH_BYTES_MAX: &str = "2000";

fn keyless(value: &str) -> ProducerRecord {
    ProducerRecord {
        key: None,
        ..record("", value)
    }
}

fn to(partition: i32, value: &str) -> ProducerRecord {
    ProducerRecord {
        partition: Some(partition),
        ..keyless(value)
    }
}

/// A rig whose topic has one partition on each broker, without other replicas.
fn unreplicated(mut rig: Rig) -> Rig {
    rig.bench.create_topic_through(BrokerId(1), TOPIC, 3, 1);
    rig.bench.settled(TOPIC, 3, 1);
    rig
}

/// The numbers with which the values of each partition begin.
fn stored_numbers(rig: &mut Rig, replicas: usize) -> Vec<Vec<u64>> {
    rig.bench.settled(TOPIC, 3, replicas);
    let number = |value: Vec<u8>| String::from_utf8(value).unwrap().trim().parse().unwrap();
    let log = |partition| {
        rig.bench
            .fetch_from_leader(TOPIC, partition)
            .into_iter()
            .map(number)
            .collect()
    };
    (0..3).map(log).collect()
}

#[test]
fn through_crashes_only_calls_that_are_too_large_or_too_hasty_fail_and_the_rest_is_stored_once_in_order()
 {
    for seed in 0..20 {
        let mut rng = Rng::new(seed);
        let mut rig = Rig::with_configs(seed, &[("message.max.bytes", BATCH_BYTES_MAX)]);
        let replicas = if seed % 2 == 0 { 1 } else { 3 };
        rig.bench
            .create_topic_through(BrokerId(1), TOPIC, 3, replicas as i16);
        rig.bench.settled(TOPIC, 3, replicas);
        let partitioner = if seed % 4 < 2 {
            Partitioner::Sticky
        } else {
            Partitioner::RoundRobin
        };
        let producer = rig.producer(ProducerOptions {
            partitioner,
            ..producer_options()
        });

        let victim = BrokerId(1 + rng.below(3) as i32);
        let mut numbers = BTreeMap::new();
        let mut may_fail = BTreeSet::new();
        let mut keyless_numbers = BTreeSet::new();
        let mut crashed_at = rig.now();
        let mut outage = ms(0);
        for number in 0..400 {
            match number {
                100 => {
                    rig.bench.world.crash(victim);
                    crashed_at = rig.now();
                }
                300 => {
                    rig.bench.world.start(victim);
                    outage = rig.now().since(crashed_at);
                }
                _ if rng.below(8) == 0 => rig.run_for(ms(rng.below(300))),
                _ => {}
            }

            let is_large = rng.below(25) == 0;
            let timeout = (rng.below(8) == 0).then(|| ms(1 + rng.below(500)));
            let value = format!("{number:width$}", width = if is_large { 3000 } else { 300 });
            let record = if rng.below(2) == 0 {
                keyless(&value)
            } else {
                record(&format!("{number}"), &value)
            };
            if record.key.is_none() {
                keyless_numbers.insert(number);
            }
            let call = producer.call(
                &mut rig.bench.world,
                send_to(TOPIC, vec![record], -1, timeout),
            );
            numbers.insert(call, number);
            if is_large || timeout.is_some() {
                may_fail.insert(call);
            }
        }
        rig.run_until(ms(30_000), "all sends end", |_| {
            producer.look().unanswered().is_empty()
        });

        let logs = stored_numbers(&mut rig, replicas);
        let stored: BTreeSet<u64> = logs.concat().into_iter().collect();
        assert_eq!(
            stored.len(),
            logs.concat().len(),
            "seed {seed}: a duplicate"
        );
        // Records without a key give up their order when they have waited 5 seconds for a leader.
        let may_move =
            |number: &u64| replicas == 1 && keyless_numbers.contains(number) && outage > ms(4000);
        let is_in_order =
            |log: &Vec<u64>| log.iter().filter(|number| !may_move(number)).is_sorted();
        assert!(logs.iter().all(is_in_order), "seed {seed}: {logs:?}");
        for (_, call, result) in producer.take_replies() {
            match result {
                Ok(_) => assert!(
                    stored.contains(&numbers[&call]),
                    "seed {seed}: {call:?} is lost"
                ),
                Err(error) => assert!(may_fail.contains(&call), "seed {seed}: {error:?}"),
            }
        }
    }
}

#[test]
fn a_call_that_times_out_in_one_partition_holds_up_no_other_partition() {
    let mut rig = Rig::with_topic(1, 3);
    let (producer, link) = rig.behind(Link::default(), Producer::new(producer_options(), 1));
    link.borrow_mut().change = Some(Box::new(|response| {
        let Response::Produce(body) = response else {
            return;
        };
        for partition in body.responses[0]
            .partition_responses
            .iter_mut()
            .filter(|one| one.index < 2)
        {
            partition.error_code = ErrorCode::RequestTimedOut.code();
        }
    }));

    // Both batches may be in their logs, so the end of the second one needs a new producer id.
    producer.call(&mut rig.bench.world, send(vec![to(0, "0")]));
    rig.answer(
        &producer,
        send_to(TOPIC, vec![to(1, "1")], -1, Some(ms(500))),
        ms(1000),
    )
    .unwrap_err();
    rig.answer(&producer, send(vec![to(2, "2")]), ms(1000))
        .unwrap();

    link.borrow_mut().change = None;
    rig.answer(&producer, send(vec![to(0, "3")]), ms(3000))
        .unwrap();
    assert_eq!(stored_numbers(&mut rig, 3), [vec![0, 3], vec![1], vec![2]]);
}

#[test]
fn a_refused_batch_that_an_earlier_attempt_has_stored_is_not_stored_again_in_pieces() {
    let mut rig = Rig::with_topic(1, 3);
    let options = ProducerOptions {
        linger: ms(100),
        ..producer_options()
    };
    let (producer, link) = rig.behind(Link::default(), Producer::new(options, 1));
    // As if the topic's limit was lowered between the attempts.
    let mut errors = [ErrorCode::RequestTimedOut, ErrorCode::MessageTooLarge].into_iter();
    link.borrow_mut().change = Some(Box::new(move |response| {
        if let Response::Produce(body) = response
            && let Some(error) = errors.next()
        {
            body.responses[0].partition_responses[0].error_code = error.code();
        }
    }));

    for number in ["0", "1", "2", "3"] {
        producer.call(&mut rig.bench.world, send(vec![to(0, number)]));
    }
    rig.run_until(ms(5000), "all sends end", |_| {
        producer.look().unanswered().is_empty()
    });
    rig.answer(&producer, send(vec![to(0, "4")]), ms(3000))
        .unwrap();
    assert_eq!(stored_numbers(&mut rig, 3)[0], [0, 1, 2, 3, 4]);
}

#[test]
fn waiting_records_without_a_key_leave_a_partition_that_loses_its_leader() {
    for victim in 1..=3 {
        let mut rig = unreplicated(Rig::new(1));
        let producer = rig.producer(ProducerOptions {
            linger: ms(5000),
            ..producer_options()
        });
        for number in ["0", "1", "2"] {
            producer.call(&mut rig.bench.world, send(vec![keyless(number)]));
        }
        rig.run_for(ms(100));

        rig.bench.world.crash(BrokerId(victim));
        rig.run_until(ms(15_000), "all sends end", |_| {
            producer.look().unanswered().is_empty()
        });
        assert!(
            producer
                .take_replies()
                .iter()
                .all(|(.., result)| result.is_ok())
        );

        rig.bench.world.start(BrokerId(victim));
        assert_eq!(stored_numbers(&mut rig, 1).concat(), [0, 1, 2]);
    }
}

#[test]
fn a_burst_without_keys_is_stored_although_a_leader_has_crashed_unnoticed() {
    let mut rig = unreplicated(Rig::new(1));
    rig.bench.world.crash(BrokerId(3));
    let producer = rig.producer(producer_options());

    let burst = (0..600)
        .map(|number| keyless(&number.to_string()))
        .collect();
    rig.answer(&producer, send(burst), ms(20_000)).unwrap();

    rig.bench.world.start(BrokerId(3));
    let mut stored = stored_numbers(&mut rig, 1).concat();
    stored.sort_unstable();
    assert_eq!(stored, Vec::from_iter(0..600));
}

#[test]
fn a_send_to_a_deleted_topic_fails_soon_if_topics_are_not_created_automatically() {
    let mut rig = Rig::with_topic(1, 3);
    let producer = rig.producer(ProducerOptions {
        create_topics: false,
        ..producer_options()
    });
    rig.answer(&producer, send(vec![keyless("0")]), ms(3000))
        .unwrap();
    let admin = rig.admin();
    rig.answer(
        &admin,
        AdminCall::DeleteTopics(vec![TOPIC.to_owned()]),
        ms(3000),
    )
    .unwrap();
    rig.run_for(ms(500));

    // Much shorter than the delivery timeout of 30 s.
    let answer = rig.answer(&producer, send(vec![keyless("1")]), ms(7000));
    assert_eq!(protocol_error(answer), ErrorCode::UnknownTopicOrPartition);
}
