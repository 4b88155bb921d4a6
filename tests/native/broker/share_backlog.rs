//! A share group works off a backlog: the broker reads each byte of storage about once, and members
//! need few requests.

use std::collections::BTreeSet;

use crate::support;
use crate::support::Bench;
use crate::support::clients::{client_options, ms, producer_options};
use bytes::Bytes;
use tabmq_base::types::{BrokerId, Compression, TopicName};
use tabmq_client::*;
use tabmq_log::io::IoOp;
use tabmq_protocol::ApiKey;
use tabmq_sim::clients::{Clients, Handle};
use tabmq_sim::{Latencies, TapEvent, World};

const BROKER: BrokerId = BrokerId(1);
const TOPIC: &str = "tasks";
const DEAD: &str = "dlq.tasks";

#[derive(Debug, Clone, Copy)]
struct Case {
    partitions: i32,
    /// Of each partition.
    batches: usize,
    batch_records: usize,
    record_bytes: usize,
    /// Each batch is a transaction, and every fourth is aborted.
    transactions: bool,
    members: usize,
    records_max: i32,
    strict_limit: bool,
    /// The time that a member works on the records of a fetch.
    work_ms: u64,
    /// What becomes of every tenth record at its first delivery.
    tenth: Outcome,
    /// The members stop after this many records.
    wanted: usize,
}

const PLAIN: Case = Case {
    partitions: 1,
    batches: 40,
    batch_records: 1000,
    record_bytes: 100,
    transactions: false,
    members: 1,
    records_max: 2000,
    strict_limit: true,
    work_ms: 0,
    tenth: Outcome::Accept,
    wanted: 12_000,
};

struct Run {
    bench: Bench,
    clients: Clients,
}

/// What it took to deliver the records.
#[derive(Debug, Default)]
struct Cost {
    read_bytes: usize,
    reads: usize,
    fetches: usize,
}

fn client(name: &str) -> ClientOptions {
    let mut options = client_options(name);
    options.bootstrap.truncate(1);
    options
}

impl Run {
    fn answer<C: Client>(&mut self, client: &Handle<C>, call: C::Call) {
        let id = client.call(&mut self.bench.world, call);
        let is_answered = |_: &_| !client.look().unanswered().contains(&id);
        assert!(
            self.clients
                .run_until(&mut self.bench.world, ms(30_000), is_answered)
        );
        assert_eq!(client.take_replies().pop().unwrap().2.err(), None);
    }

    /// A broker that has the backlog only in its storage.
    fn with_backlog(case: Case) -> Run {
        let mut configs = support::configs(1);
        for name in [
            "transaction.state.log.replication.factor",
            "transaction.state.log.min.isr",
        ] {
            configs[0].set(name, "1").unwrap();
        }
        let world = World::new(1, support::START, configs, Latencies::default());
        let mut run = Run {
            bench: Bench { world },
            clients: Clients::default(),
        };
        run.bench.ready();
        run.bench
            .create_topic_through(BROKER, TOPIC, case.partitions, 1);
        run.bench.settled(TOPIC, case.partitions as usize, 1);
        let resource = |kind, name: &str, configs: &[(&str, &str)]| {
            let configs = configs
                .iter()
                .map(|(name, value)| (name.to_string(), Some(value.to_string())));
            (kind, name.to_owned(), configs.collect())
        };
        let group = [
            ("share.auto.offset.reset", "earliest"),
            ("share.isolation.level", "read_committed"),
            ("errors.deadletterqueue.topic.name", DEAD),
            ("errors.deadletterqueue.copy.record.enable", "true"),
        ];
        let brokers = [("errors.deadletterqueue.auto.create.topics.enable", "true")];
        let resources = vec![resource(32, "workers", &group), resource(4, "", &brokers)];
        let admin = run.clients.add(Admin::new(client("admin"), ms(10_000)));
        run.answer(
            &admin,
            AdminCall::AlterConfigs {
                resources,
                validate_only: false,
            },
        );

        let transactional = case.transactions.then(|| TransactionalOptions {
            id: "one".to_owned(),
            timeout: ms(10_000),
        });
        let options = ProducerOptions {
            client: client("producer"),
            batch_bytes: 1 << 20,
            transactional,
            ..producer_options()
        };
        let producer = run.clients.add(Producer::new(options, 1));
        for (batch, partition) in
            (0..case.batches).flat_map(|at| (0..case.partitions).map(move |to| (at, to)))
        {
            let commit = !case.transactions || batch % 4 != 3;
            let value = Some(Bytes::from(vec![u8::from(commit); case.record_bytes]));
            let record = ProducerRecord {
                partition: Some(partition),
                value,
                ..ProducerRecord::default()
            };
            let topics = vec![(TopicName::from(TOPIC), vec![record; case.batch_records])];
            if case.transactions {
                run.answer(&producer, ProducerCall::Begin);
            }
            run.answer(
                &producer,
                ProducerCall::Send {
                    topics,
                    acks: -1,
                    compression: Compression::None,
                    timeout: None,
                },
            );
            if case.transactions {
                run.answer(&producer, ProducerCall::End { commit });
            }
        }
        run.clients.run_for(&mut run.bench.world, ms(500));
        run.bench.world.crash(BROKER);
        run.bench.world.start(BROKER);
        run.bench.ready();
        run.bench.settled(TOPIC, case.partitions as usize, 1);
        run
    }

    fn member(&mut self, case: Case, number: usize) -> Handle<ShareConsumer> {
        let member = self.clients.add(ShareConsumer::new(ShareOptions {
            client: client("member"),
            group_id: "workers".to_owned(),
            member_id: format!("member-{number}"),
            records_max: case.records_max,
            strict_limit: case.strict_limit,
            fetch_wait: ms(500),
            create_topics: false,
            extends_locks: true,
            is_end_uncounted: false,
        }));
        member.call(
            &mut self.bench.world,
            ShareCall::Subscribe(vec![TopicName::from(TOPIC)]),
        );
        member.call(&mut self.bench.world, ShareCall::Start);
        member
    }

    fn count(&mut self, cost: &mut Cost) {
        let world = &mut self.bench.world;
        let topic = world
            .broker(BROKER)
            .unwrap()
            .image()
            .topic_named(&TopicName::from(TOPIC))
            .unwrap()
            .0;
        for report in world.take_reports() {
            match report {
                TapEvent::Submitted(
                    _,
                    _,
                    IoOp::Read {
                        log,
                        from,
                        bytes_max,
                    },
                ) if log.topic_id == topic => {
                    let chunks = world.storage(BROKER).unwrap().read(log, from, bytes_max);
                    cost.read_bytes += chunks.iter().map(|chunk| chunk.bytes.len()).sum::<usize>();
                    cost.reads += 1;
                }
                TapEvent::Sent {
                    is_request: true,
                    bytes,
                    ..
                } => {
                    cost.fetches +=
                        usize::from(bytes[4..6] == (ApiKey::ShareFetch as i16).to_be_bytes());
                }
                _ => {}
            }
        }
    }
}

/// Lets the members work, and checks what they get and how much storage is read for it. Also gives
/// the finished records.
fn work_off(case: Case) -> (Cost, BTreeSet<(i32, i64)>, Run) {
    let mut run = Run::with_backlog(case);
    let mut cost = Cost::default();
    let mut finished = BTreeSet::new();
    run.bench.world.take_reports();
    let members: Vec<_> = (0..case.members)
        .map(|number| run.member(case, number))
        .collect();
    let limit = run.bench.world.now() + ms(600_000);
    while finished.len() < case.wanted {
        assert!(
            run.bench.world.now() < limit,
            "{} records after {cost:?}",
            finished.len()
        );
        for member in members
            .iter()
            .filter(|member| member.look().unanswered().is_empty())
        {
            member.call(
                &mut run.bench.world,
                ShareCall::Poll {
                    records_max: usize::MAX,
                    wait: ms(1000),
                },
            );
        }
        let has_reply = |_: &_| {
            members
                .iter()
                .any(|member| !member.look().replies.is_empty())
        };
        run.clients
            .run_until(&mut run.bench.world, ms(2000), has_reply);
        run.clients.run_for(&mut run.bench.world, ms(case.work_ms));
        for member in &members {
            for (_, _, reply) in member.take_replies() {
                let ShareReply::Batches(batches) = reply.unwrap() else {
                    continue;
                };
                for ShareBatch {
                    first_delivery,
                    delivery_count,
                    batch,
                } in batches
                {
                    for (delivery, record) in (first_delivery..).zip(&batch.records) {
                        assert_eq!(record.value.as_ref().unwrap()[0], 1, "an aborted record");
                        let is_tenth = record.offset.0 % 10 == 0 && delivery_count == 1;
                        let outcome = if is_tenth {
                            case.tenth
                        } else {
                            Outcome::Accept
                        };
                        assert!(
                            outcome == Outcome::Release
                                || finished.insert((batch.partition, record.offset.0))
                        );
                        member.call(
                            &mut run.bench.world,
                            ShareCall::Finish { delivery, outcome },
                        );
                    }
                }
            }
        }
        run.count(&mut cost);
    }
    let delivered = finished.len() * case.record_bytes;
    assert!(
        (delivered / 2..2 * delivered).contains(&cost.read_bytes),
        "{cost:?} for {delivered} bytes: {case:?}"
    );
    (cost, finished, run)
}

#[test]
fn fetches_are_full_and_take_one_read_at_most_however_long_the_backlog_is() {
    for batches in [14, 100] {
        let (cost, finished, _) = work_off(Case { batches, ..PLAIN });
        assert_eq!(finished, (0..12_000).map(|offset| (0, offset)).collect());
        assert!(cost.fetches <= 8 && cost.reads <= 8, "{cost:?}");
    }
}

#[test]
fn members_that_take_few_records_or_are_slow_cause_no_more_reads() {
    let few = Case {
        batch_records: 50,
        batches: 100,
        record_bytes: 1000,
        wanted: 500,
        ..PLAIN
    };
    work_off(Case {
        records_max: 1,
        ..few
    });
    work_off(Case {
        records_max: 7,
        work_ms: 2000,
        ..few
    });
}

#[test]
fn a_large_batch_is_read_once_for_all_its_parts() {
    work_off(Case {
        batches: 10,
        batch_records: 900,
        record_bytes: 1000,
        records_max: 50,
        wanted: 4000,
        ..PLAIN
    });
    work_off(Case {
        batches: 30,
        batch_records: 1,
        record_bytes: 900_000,
        records_max: 1,
        wanted: 10,
        ..PLAIN
    });
}

#[test]
fn a_fetch_gets_many_batches_of_one_record() {
    let (cost, ..) = work_off(Case {
        batches: 3000,
        batch_records: 1,
        record_bytes: 500,
        records_max: 500,
        wanted: 2000,
        ..PLAIN
    });
    assert!(cost.fetches <= 6, "{cost:?}");
}

#[test]
fn several_members_share_what_was_read() {
    work_off(Case {
        members: 5,
        records_max: 100,
        work_ms: 3,
        ..PLAIN
    });
}

#[test]
fn partitions_take_turns() {
    let (_, finished, _) = work_off(Case {
        partitions: 4,
        batches: 20,
        records_max: 100,
        ..PLAIN
    });
    for partition in 0..4 {
        assert!(
            finished.contains(&(partition, 2000)),
            "partition {partition}"
        );
    }
}

#[test]
fn partitions_that_do_not_fit_into_memory_together_are_read_once() {
    let large = Case {
        partitions: 32,
        batches: 4,
        batch_records: 9,
        record_bytes: 100_000,
        ..PLAIN
    };
    work_off(Case {
        records_max: 3,
        wanted: 32 * 4 * 9,
        ..large
    });
}

#[test]
fn records_that_come_again_are_not_read_again() {
    work_off(Case {
        members: 2,
        records_max: 100,
        tenth: Outcome::Release,
        ..PLAIN
    });
}

#[test]
fn dead_letters_are_copied_from_what_was_read() {
    let (_, _, mut run) = work_off(Case {
        records_max: 200,
        tenth: Outcome::Reject,
        ..PLAIN
    });
    let letters = run.bench.fetch(BROKER, DEAD, 0);
    assert!(
        letters.len() > 1000 && letters.iter().all(|value| *value == [1; 100]),
        "{}",
        letters.len()
    );
}

#[test]
fn markers_and_aborted_records_are_read_once() {
    work_off(Case {
        transactions: true,
        batches: 120,
        batch_records: 200,
        records_max: 150,
        ..PLAIN
    });
}

#[test]
fn a_member_that_takes_whole_batches_gets_each_for_one_read() {
    let (cost, ..) = work_off(Case {
        strict_limit: false,
        records_max: 500,
        ..PLAIN
    });
    assert!(cost.fetches <= 14, "{cost:?}");
}
