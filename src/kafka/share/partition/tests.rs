use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;
use tabmq_base::config::{BrokerConfig, Profile};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;

fn config() -> ShareGroupConfig {
    let broker = BrokerConfig::new(Profile::Kafka, BrokerId(1), vec![BrokerId(1)]);
    ShareGroupConfig {
        locks_max: 40,
        ..ShareGroupConfig::new(&broker, &SortedMap::new())
    }
}

fn take(
    partition: &mut SharePartition,
    member: &str,
    records: i64,
    read: &[(i64, i64)],
) -> Vec<Acquired> {
    let config = config();
    let Some(position) = partition.position(&config) else {
        return Vec::new();
    };
    let read: Vec<_> = read
        .iter()
        .copied()
        .filter(|(_, last)| *last >= position)
        .collect();
    let wanted = AcquireRequest {
        now: Instant(0),
        member: &Rc::from(member),
        config: &config,
        records,
        is_strict_limit: true,
        together: 5,
    };
    partition.acquire(wanted, position, &read)
}

fn ack(
    partition: &mut SharePartition,
    member: &str,
    first: i64,
    last: i64,
    kind: i8,
) -> Result<(), ErrorCode> {
    let ack = Ack {
        first,
        last,
        types: vec![kind],
        is_uncounted: false,
    };
    partition
        .acknowledge(Instant(0), member, &[ack], &config())
        .map(|_| ())
        .map_err(|(error, _)| error)
}

#[test]
fn an_acknowledgement_is_refused_unless_the_member_has_all_of_the_records() {
    let mut partition = SharePartition::new(5, &[], &config());
    let invalid = Err(ErrorCode::InvalidRecordState);
    assert_eq!(ack(&mut partition, "a", 5, 5, ACCEPT), invalid);
    assert_eq!(
        take(&mut partition, "a", 4, &[(0, 9)]),
        [Acquired {
            first: 5,
            last: 8,
            deliveries: 1
        }]
    );
    assert_eq!(ack(&mut partition, "b", 5, 5, ACCEPT), invalid);
    assert_eq!(
        ack(&mut partition, "a", 8, 9, ACCEPT),
        Err(ErrorCode::InvalidRequest)
    );
    assert_eq!(ack(&mut partition, "a", 5, 6, ACCEPT), Ok(()));
    assert_eq!(ack(&mut partition, "a", 6, 7, ACCEPT), invalid);
    // What the group has finished before is finished.
    assert_eq!(ack(&mut partition, "a", 0, 4, ACCEPT), Ok(()));
}

#[test]
fn an_uncounted_release_gives_back_one_delivery_of_the_member_and_no_more() {
    let mut partition = SharePartition::new(0, &[], &config());
    let first_delivery = |first, last| {
        [Acquired {
            first,
            last,
            deliveries: 1,
        }]
    };
    take(&mut partition, "b", 1, &[(0, 2)]);
    for _ in 0..config().deliveries_max + 1 {
        let taken = take(&mut partition, "a", 2, &[(0, 2)]);
        assert_eq!(taken, first_delivery(1, 2));
        // The protocol lets two batches share an offset.
        let twice = [1, 1].map(|offset| Ack {
            first: offset,
            last: offset,
            types: vec![RELEASE],
            is_uncounted: true,
        });
        let write = partition.acknowledge(Instant(0), "a", &twice, &config());
        assert_eq!(write, Ok(None));
        partition.release_uncounted("a");
    }
    assert_eq!(ack(&mut partition, "b", 0, 0, ACCEPT), Ok(()));
}

#[test]
fn an_acknowledgement_takes_effect_when_it_is_written() {
    let mut partition = SharePartition::new(0, &[], &config());
    take(&mut partition, "a", 3, &[(0, 2)]);
    ack(&mut partition, "a", 0, 1, ACCEPT).unwrap();
    let state = partition.begin_write(0, 1).unwrap();
    assert_eq!((state.start, state.batches.len()), (2, 1));
    assert_eq!(partition.begin_write(0, 1), None, "one write at a time");
    partition.end_write(false);
    assert_eq!(partition.start, 0, "the member still has them");
    ack(&mut partition, "a", 0, 1, ACCEPT).unwrap();
    partition.begin_write(0, 1).unwrap();
    partition.end_write(true);
    assert_eq!(partition.start, 2);
}

#[test]
fn a_record_before_its_last_delivery_goes_alone_and_is_archived_after_it() {
    let batch = StateBatch {
        first: 0,
        last: 2,
        state: 0,
        deliveries: 4,
    };
    let mut partition = SharePartition::new(0, &[batch], &config());
    for offset in 0..3 {
        let alone = [Acquired {
            first: offset,
            last: offset,
            deliveries: 5,
        }];
        assert_eq!(take(&mut partition, "a", 10, &[(0, 9)]), alone);
    }
    partition.release("a", &config());
    assert_eq!(
        (partition.start, partition.position(&config())),
        (3, Some(3))
    );
}

#[test]
fn a_late_acknowledgement_waits_until_the_end_of_its_record_is_written() {
    let batch = StateBatch {
        first: 0,
        last: 0,
        state: 0,
        deliveries: 4,
    };
    let mut partition = SharePartition::new(0, &[batch], &config());
    take(&mut partition, "a", 1, &[(0, 0)]);
    partition.release("a", &config());
    let late = [Ack {
        first: 0,
        last: 0,
        types: vec![ACCEPT],
        is_uncounted: false,
    }];
    assert_eq!(
        partition.acknowledge(Instant(0), "a", &late, &config()),
        Ok(Some(1))
    );
    partition.begin_write(0, 1).unwrap();
    partition.end_write(true);
    assert_eq!(
        partition.acknowledge(Instant(0), "a", &late, &config()),
        Ok(None)
    );
}

#[test]
fn a_delivery_that_ends_with_the_leader_does_not_count() {
    let mut partition = SharePartition::begun(0);
    let first = take(&mut partition, "a", 1, &[(0, 0)]);
    let state = partition.begin_write(0, 1).unwrap();
    assert_eq!(
        take(
            &mut SharePartition::new(state.start, &state.batches, &config()),
            "a",
            1,
            &[(0, 0)]
        ),
        first
    );
}

#[test]
fn a_record_is_dead_when_that_is_written_and_stays_so_until_it_is_archived() {
    let config = ShareGroupConfig {
        dead_letters: true,
        ..config()
    };
    let batch = StateBatch {
        first: 0,
        last: 0,
        state: 0,
        deliveries: 4,
    };
    let mut partition = SharePartition::new(0, &[batch], &config);
    take(&mut partition, "a", 1, &[(0, 9)]);
    take(&mut partition, "a", 1, &[(1, 1)]);
    partition.release("a", &config);
    assert_eq!(partition.dead(), [], "not written yet");
    partition.begin_write(0, 1).unwrap();
    partition.end_write(false);
    partition.expire(Instant(1), &config);
    take(&mut partition, "b", 1, &[(1, 1)]);
    let reject = Ack {
        first: 1,
        last: 1,
        types: vec![REJECT],
        is_uncounted: false,
    };
    partition
        .acknowledge(Instant(1), "b", &[reject], &config)
        .unwrap();
    let state = partition.begin_write(0, 1).unwrap();
    assert_eq!((state.start, state.finished), (0, 0));
    partition.end_write(true);
    let dead = [
        DeadRange {
            first: 0,
            last: 0,
            deliveries: 5,
            rejected: false,
        },
        DeadRange {
            first: 1,
            last: 1,
            deliveries: 2,
            rejected: true,
        },
    ];
    assert_eq!(partition.dead(), dead);
    // The next leader has the same to do.
    let mut next = SharePartition::new(state.start, &state.batches, &config);
    assert_eq!(next.dead(), dead);
    next.archive_dead(&dead);
    assert_eq!((next.start, next.begin_write(0, 2).unwrap().start), (2, 2));
}

#[test]
fn an_event_says_who_has_which_records_and_which_nobody_has_any_more() {
    let mut partition = SharePartition::begun(0);
    take(&mut partition, "a", 2, &[(0, 9)]);
    take(&mut partition, "b", 1, &[(0, 9)]);
    ack(&mut partition, "a", 0, 0, ACCEPT).unwrap();
    partition.release("b", &config());
    let tp = TopicPartition {
        topic: "orders".into(),
        partition: 0.into(),
    };
    let event = partition.event("g", tp.clone(), LeaderEpoch(4), Skew::default());
    let until = config().lock_duration.as_millis() as i64;
    let held = HeldRecords {
        first: Offset(1),
        last: Offset(1),
        member: "a".to_owned(),
        deliveries: 1,
        locked_until: until,
    };
    let told = ClusterEvent::SharedRecords {
        group: "g".to_owned(),
        topic: tp.topic,
        partition: tp.partition,
        leader_epoch: LeaderEpoch(4),
        start: Offset(0),
        end: Offset(3),
        finished: 1,
        acquired: 1,
        held: vec![held],
        returned: vec![(Offset(2), Offset(2), 1)],
    };
    assert_eq!(event, told);
    assert!(!partition.has_unreported_changes());
    partition.begin_write(0, 4);
    partition.end_write(true);
    assert!(
        partition.has_unreported_changes(),
        "the group has finished the first record"
    );
}

#[derive(Debug, Clone)]
enum Step {
    Take(usize, i64),
    Ack(usize, i8),
    Write(bool),
    Leave(usize),
    Expire,
    /// Another broker becomes the leader.
    Elect,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        4 => (0usize..3, 1i64..9).prop_map(|(member, count)| Step::Take(member, count)),
        4 => (0usize..3, 1i8..=3).prop_map(|(member, kind)| Step::Ack(member, kind)),
        4 => any::<bool>().prop_map(Step::Write),
        1 => (0usize..3).prop_map(Step::Leave),
        1 => Just(Step::Expire),
        1 => Just(Step::Elect),
    ];
    prop::collection::vec(step, 0..60)
}

proptest! {
    #[test]
    fn each_record_has_one_holder_and_is_delivered_until_it_is_finished(
        steps in steps(),
        sizes in prop::collection::vec((1i64..6, 0i64..3), 1..12),
    ) {
        let mut end = 0;
        let log: Vec<(i64, i64)> = sizes.iter().map(|(size, hole)| {
            let first = end + hole;
            end = first + size;
            (first, end - 1)
        }).collect();
        let config = config();
        let mut partition = SharePartition::begun(0);
        let mut written = ShareState { start: 0, ..ShareState::default() };
        let mut writing: Option<(ShareState, Vec<i64>)> = None;
        let mut holders: BTreeMap<i64, usize> = BTreeMap::new();
        let mut answered: Vec<i64> = Vec::new();
        let mut finished: Vec<i64> = Vec::new();
        let drain = (0..400).flat_map(|_| [Step::Take(0, 9), Step::Ack(0, ACCEPT), Step::Write(true), Step::Write(true)]);
        for step in steps.into_iter().chain([Step::Write(true), Step::Expire]).chain(drain) {
            match step {
                Step::Take(member, count) => {
                    for one in take(&mut partition, &member.to_string(), count, &log) {
                        prop_assert!(one.deliveries <= config.deliveries_max);
                        for offset in one.first..=one.last {
                            prop_assert!(log.iter().any(|(first, last)| (*first..=*last).contains(&offset)));
                            prop_assert!(!finished.contains(&offset), "{offset} was finished");
                            prop_assert_eq!(holders.insert(offset, member), None, "{} has a holder", offset);
                        }
                    }
                }
                Step::Ack(member, kind) => {
                    let held: Vec<i64> = holders.iter().filter(|(_, of)| **of == member).map(|(at, _)| *at).collect();
                    for offset in held {
                        if ack(&mut partition, &member.to_string(), offset, offset, kind).is_ok() {
                            answered.push(if kind == RELEASE { -1 - offset } else { offset });
                        }
                    }
                }
                Step::Write(done) => match writing.take() {
                    None => if let Some(state) = partition.begin_write(0, 1) {
                        writing = Some((state, std::mem::take(&mut answered)));
                    },
                    Some((state, acks)) => {
                        partition.end_write(done);
                        if done {
                            written = state;
                            for ack in acks {
                                let offset = if ack < 0 { -1 - ack } else { ack };
                                holders.remove(&offset);
                                if ack >= 0 {
                                    finished.push(offset);
                                }
                            }
                        }
                    }
                },
                Step::Leave(member) => {
                    partition.release(&member.to_string(), &config);
                    let waits = |at: &i64| {
                        let of_write = writing.iter().flat_map(|(_, acks)| acks);
                        answered.iter().chain(of_write).any(|ack| *ack == *at || *ack == -1 - *at)
                    };
                    holders.retain(|at, of| *of != member || waits(at));
                }
                Step::Expire => {
                    partition.expire(Instant(0) + config.lock_duration + Duration::from_millis(1), &config);
                    let waits = |at: &i64| {
                        let of_write = writing.iter().flat_map(|(_, acks)| acks);
                        answered.iter().chain(of_write).any(|ack| *ack == *at || *ack == -1 - *at)
                    };
                    holders.retain(|at, _| waits(at));
                }
                Step::Elect => {
                    partition = SharePartition::new(written.start, &written.batches, &config);
                    writing = None;
                    answered = Vec::new();
                    holders.clear();
                }
            }
        }
        prop_assert_eq!((partition.start, partition.end()), (end, end), "{:?}", partition);
    }
}
