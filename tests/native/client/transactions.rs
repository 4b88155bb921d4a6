//! Transactional producers: what is committed is there once and as a whole, whatever crashes.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_client::*;
use tabmq_protocol::ErrorCode;
use tabmq_sim::Latencies;
use tabmq_sim::clients::Handle;

use super::load::{Reader, run_all};
use super::rig::*;

pub const PARTITIONS: i32 = 3;

fn options(id: &str) -> ProducerOptions {
    options_for(id, ms(5000))
}

pub fn options_for(id: &str, timeout: Duration) -> ProducerOptions {
    let transactional = Some(TransactionalOptions {
        id: id.to_owned(),
        timeout,
    });
    ProducerOptions {
        transactional,
        delivery_timeout: ms(20_000),
        ..producer_options()
    }
}

/// One record with this value for each partition.
pub fn to_all(value: &str) -> ProducerCall {
    let records = (0..PARTITIONS)
        .map(|partition| ProducerRecord {
            partition: Some(partition),
            ..record("key", value)
        })
        .collect();
    send(records)
}

/// How a transaction ended, as its producer knows.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Outcome {
    Committed,
    Aborted,
    Unknown,
}

/// Sends a value to all partitions in a transaction of its own.
pub fn transact(
    rig: &mut Rig,
    producer: &Handle<impl Client<Call = ProducerCall>>,
    value: &str,
    commit: bool,
) -> Result<Outcome, ClientError> {
    rig.answer(producer, ProducerCall::Begin, ms(30_000))?;
    let sent = rig.answer(producer, to_all(value), ms(30_000));
    let commit = commit && sent.is_ok();
    match rig.answer(producer, ProducerCall::End { commit }, ms(30_000)) {
        Ok(_) => Ok(if commit {
            Outcome::Committed
        } else {
            Outcome::Aborted
        }),
        Err(error) if error.retriable() => Ok(Outcome::Unknown),
        Err(error) => Err(error),
    }
}

/// Each value is in all partitions or in none, as its transaction ended, and no transaction is left
/// open.
pub fn check(rig: &mut Rig, outcomes: &BTreeMap<String, Outcome>, seed: u64) {
    rig.heal(PARTITIONS as usize);
    rig.run_for(ms(10_000));
    let mut seen = Vec::new();
    for partition in 0..PARTITIONS {
        let leader = rig.bench.leader(TOPIC, partition);
        let values: Vec<String> = rig
            .bench
            .fetch_committed(leader, TOPIC, partition)
            .into_iter()
            .map(|value| String::from_utf8(value).unwrap())
            .collect();
        let once: BTreeSet<String> = values.iter().cloned().collect();
        assert_eq!(
            once.len(),
            values.len(),
            "seed {seed}: a value is there twice: {values:?}"
        );
        for (value, outcome) in outcomes {
            let expected = match outcome {
                Outcome::Committed => true,
                Outcome::Aborted => false,
                Outcome::Unknown => continue,
            };
            assert_eq!(
                once.contains(value),
                expected,
                "seed {seed}: {value} of {outcome:?} in {partition}"
            );
        }
        seen.push(once);
    }
    assert!(
        seen.iter().all(|values| *values == seen[0]),
        "seed {seed}: {seen:?}"
    );
}

#[test]
fn a_follower_writes_four_times_for_each_transaction_that_follows_another() {
    // The next transaction begins before the last one's marker is written, or after that.
    for pause in [0, 8] {
        let mut rig = Rig::with_topic(1, 1);
        let producer = rig.producer(options("busy"));
        let none = Latencies {
            network_max: ms(0),
            storage_max: ms(0),
        };
        rig.bench.world.set_latencies(ms(2), none);
        let mut writes_after = |count: u64| {
            for _ in 0..count {
                for call in [
                    ProducerCall::Begin,
                    send(vec![record("k", "v")]),
                    ProducerCall::End { commit: true },
                ] {
                    rig.answer(&producer, call, ms(30_000)).unwrap();
                }
                rig.run_for(ms(pause));
            }
            [1, 2, 3].map(|id| rig.bench.world.storage(BrokerId(id)).unwrap().writes())
        };
        let before = writes_after(2);
        let after = writes_after(20);
        let least = (0..3).map(|at| (after[at] - before[at]) / 20).min();
        // Its beginning with the end of the last one, its records, its decision, its marker.
        assert_eq!(least, Some(4), "after a pause of {pause} ms");
    }
}

#[test]
fn transactions_stay_whole_through_crashes_and_cut_links() {
    for seed in 0..30 {
        let mut rng = Rng::new(seed);
        let latencies = Latencies {
            network_max: ms(1 + rng.below(10)),
            storage_max: ms(1 + rng.below(10)),
        };
        let mut rig = Rig::with(seed, latencies);
        rig.create_topic(PARTITIONS);
        let mut producer = rig.producer(options("shop"));
        let mut outcomes = BTreeMap::new();
        for number in 0..12 {
            let victim = BrokerId(1 + rng.below(3) as i32);
            let crashes = rng.below(3) == 0;
            if crashes {
                rig.bench.world.crash(victim);
            }
            let value = format!("{number}");
            match transact(&mut rig, &producer, &value, rng.below(4) > 0) {
                Ok(outcome) => {
                    outcomes.insert(value, outcome);
                }
                Err(error) => panic!("seed {seed}: {error:?}"),
            }
            if crashes {
                rig.bench.world.start(victim);
                rig.heal(PARTITIONS as usize);
            }
            if rng.below(4) == 0 {
                // Its process ends in the middle of a transaction, and another takes its place.
                rig.answer(&producer, ProducerCall::Begin, ms(30_000))
                    .unwrap();
                let value = format!("left {number}");
                let id = producer.call(&mut rig.bench.world, to_all(&value));
                rig.run_for(ms(rng.below(50)));
                let _ = id;
                rig.clients.kill(&mut rig.bench.world, &producer);
                outcomes.insert(value, Outcome::Aborted);
                producer = rig.producer(options("shop"));
            }
        }
        check(&mut rig, &outcomes, seed);
    }
}

#[test]
fn a_new_producer_fences_the_last_one() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let zombie = rig.producer(options("shop"));
    rig.answer(&zombie, ProducerCall::Begin, ms(5000)).unwrap();
    rig.answer(&zombie, to_all("zombie"), ms(5000)).unwrap();
    let producer = rig.producer(options("shop"));
    assert_eq!(
        transact(&mut rig, &producer, "new", true),
        Ok(Outcome::Committed)
    );
    let fenced = protocol_error(rig.answer(&zombie, ProducerCall::End { commit: true }, ms(5000)));
    assert!(
        [ErrorCode::ProducerFenced, ErrorCode::InvalidProducerEpoch].contains(&fenced),
        "{fenced:?}"
    );
    let again = rig.answer(&zombie, ProducerCall::Begin, ms(5000));
    assert_eq!(
        protocol_error(again),
        fenced,
        "a fenced producer stays fenced"
    );
    check(
        &mut rig,
        &[
            ("zombie".into(), Outcome::Aborted),
            ("new".into(), Outcome::Committed),
        ]
        .into(),
        1,
    );
}

#[test]
fn offsets_are_committed_with_the_records_and_only_then() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let producer = rig.producer(options("shop"));
    let offsets = |next| ProducerCall::SendOffsets {
        group: "readers".to_owned(),
        member: None,
        offsets: vec![(TopicName::from(TOPIC), 0, next)],
    };
    let admin = rig.admin();
    for (next, commit, expected) in [(3, true, 3), (7, false, 3)] {
        rig.answer(&producer, ProducerCall::Begin, ms(5000))
            .unwrap();
        rig.answer(&producer, to_all(&format!("{next}")), ms(5000))
            .unwrap();
        rig.answer(&producer, offsets(next), ms(5000)).unwrap();
        rig.answer(&producer, ProducerCall::End { commit }, ms(5000))
            .unwrap();
        rig.run_for(ms(500));
        let call = AdminCall::FetchOffsets {
            group: "readers".to_owned(),
            topics: None,
        };
        let AdminReply::Committed(found) = rig.answer(&admin, call, ms(5000)).unwrap() else {
            panic!()
        };
        assert_eq!(found[0].partitions[0].offset, expected.to_string());
    }
}

#[test]
fn calls_outside_a_transaction_are_refused_at_once() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let producer = rig.producer(options("shop"));
    let kind = |answer: Result<ProducerReply, ClientError>| answer.unwrap_err().kind;
    assert_eq!(
        kind(rig.answer(&producer, to_all("early"), ms(10))),
        FailureKind::Invalid
    );
    assert_eq!(
        kind(rig.answer(&producer, ProducerCall::End { commit: true }, ms(10))),
        FailureKind::Invalid
    );
    rig.answer(&producer, ProducerCall::Begin, ms(5000))
        .unwrap();
    assert_eq!(
        kind(rig.answer(&producer, ProducerCall::Begin, ms(10))),
        FailureKind::Invalid
    );
    rig.answer(&producer, ProducerCall::End { commit: true }, ms(5000))
        .unwrap();
    let plain = rig.producer(producer_options());
    assert_eq!(
        kind(rig.answer(&plain, ProducerCall::Begin, ms(10))),
        FailureKind::Invalid
    );
}

#[test]
fn a_consumer_gets_the_records_of_committed_transactions_and_with_read_uncommitted_all() {
    let mut rig = Rig::with_topic(8, 1);
    let one = |value| send(vec![record("key", value)]);
    let [first, second] = ["first", "second"].map(|id| rig.producer(options_for(id, ms(60_000))));
    for producer in [&first, &second] {
        rig.answer(producer, ProducerCall::Begin, ms(5000)).unwrap();
    }
    // Two transactions at once, and the records of one producer in an aborted and in a committed
    // one.
    for (producer, value) in [
        (&first, "aborted"),
        (&second, "committed"),
        (&first, "aborted"),
    ] {
        rig.answer(producer, one(value), ms(5000)).unwrap();
    }
    rig.answer(&first, ProducerCall::End { commit: false }, ms(5000))
        .unwrap();
    rig.answer(&first, ProducerCall::Begin, ms(5000)).unwrap();
    rig.answer(&first, one("after"), ms(5000)).unwrap();
    rig.answer(&first, ProducerCall::End { commit: true }, ms(5000))
        .unwrap();
    let mut values = |read_committed, group: &str| {
        let group_id = Some(group.to_owned());
        let options = ConsumerOptions {
            read_committed,
            group_id,
            ..consumer_options(group, Assignor::Range)
        };
        let mut reader = Reader::start(&mut rig, options);
        run_all(&mut rig, None, &mut [&mut reader], ms(5000));
        reader
            .got
            .iter()
            .map(|got| got.2.clone())
            .collect::<Vec<_>>()
    };
    // The second transaction is open: the last stable offset is at its first record.
    assert_eq!(values(true, "early"), [] as [&str; 0]);
    assert_eq!(
        values(false, "all"),
        ["aborted", "committed", "aborted", "after"]
    );
    rig.answer(&second, ProducerCall::End { commit: true }, ms(5000))
        .unwrap();
    let mut reader = Reader::start(
        &mut rig,
        ConsumerOptions {
            read_committed: true,
            ..consumer_options("late", Assignor::Range)
        },
    );
    run_all(&mut rig, None, &mut [&mut reader], ms(5000));
    let values: Vec<&str> = reader.got.iter().map(|got| got.2.as_str()).collect();
    assert_eq!(values, ["committed", "after"]);
}

#[test]
fn a_record_that_never_got_into_a_batch_fails_the_commit() {
    let mut rig = Rig::with_topic(1, PARTITIONS);
    let producer = rig.producer(options("shop"));
    rig.answer(&producer, ProducerCall::Begin, ms(30_000))
        .unwrap();
    rig.answer(&producer, to_all("half"), ms(30_000)).unwrap();
    let nowhere = ProducerRecord {
        partition: Some(99),
        ..record("key", "other half")
    };
    rig.answer(&producer, send(vec![nowhere]), ms(30_000))
        .unwrap_err();
    rig.answer(&producer, ProducerCall::End { commit: true }, ms(30_000))
        .unwrap_err();
    rig.answer(&producer, ProducerCall::End { commit: false }, ms(30_000))
        .unwrap();
}

/// A call of a transaction, which may have to wait for metadata or fail. Records that it sends to
/// `TOPIC` have `value`.
pub fn any_call(rng: &mut Rng, value: &str) -> ProducerCall {
    let one = |partition| {
        vec![ProducerRecord {
            partition,
            ..record("key", value)
        }]
    };
    match rng.below(8) {
        0 => send_to(&format!("new-{value}"), one(None), -1, None),
        1 => send_to("not a name", one(None), -1, None),
        2 => send(one(Some(PARTITIONS))),
        3 => send_to(&format!("late-{value}"), one(None), -1, Some(ms(1))),
        4 => {
            let offsets = vec![(TopicName::from(TOPIC), 0, 1)];
            ProducerCall::SendOffsets {
                group: "readers".to_owned(),
                member: None,
                offsets,
            }
        }
        _ => to_all(value),
    }
}

#[test]
fn a_transaction_can_end_while_its_calls_wait() {
    for seed in 0..20 {
        let mut rig = Rig::with_topic(seed, PARTITIONS);
        let mut rng = Rng::new(seed);
        let producer = rig.producer(options("writer"));
        let mut outcomes = BTreeMap::new();
        for round in 0..8 {
            rig.answer(&producer, ProducerCall::Begin, ms(30_000))
                .unwrap();
            let mut values = Vec::new();
            for number in 0..=rng.below(3) {
                let value = format!("{round}-{number}");
                let call = any_call(&mut rng, &value);
                if matches!(&call, ProducerCall::Send { topics, .. } if topics[0].0.as_str() == TOPIC)
                {
                    values.push(value);
                }
                producer.call(&mut rig.bench.world, call);
                rig.run_for(ms(rng.below(3) * rng.below(10)));
            }
            let commit = ProducerCall::End { commit: true };
            let is_committed =
                rng.below(2) == 0 && rig.answer(&producer, commit, ms(30_000)).is_ok();
            if !is_committed {
                rig.answer(&producer, ProducerCall::End { commit: false }, ms(30_000))
                    .unwrap();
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
        }
        check(&mut rig, &outcomes, seed);
    }
}

#[test]
fn a_transaction_that_follows_another_waits_for_its_markers_and_for_no_timer() {
    let mut rig = Rig::with(
        1,
        Latencies {
            network_max: Duration::ZERO,
            storage_max: Duration::ZERO,
        },
    );
    rig.create_topic(PARTITIONS);
    let producer = rig.producer(options("busy"));
    assert_eq!(
        transact(&mut rig, &producer, "first", true),
        Ok(Outcome::Committed)
    );
    let start = rig.now();
    for number in 0..20 {
        assert_eq!(
            transact(&mut rig, &producer, &number.to_string(), true),
            Ok(Outcome::Committed)
        );
    }
    assert!(
        rig.now().since(start) < ms(10),
        "{:?}",
        rig.now().since(start)
    );
}
