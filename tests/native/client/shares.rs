//! Share consumers: several members handle the records of the same partitions.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::sorted::SEARCHES;
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_client::*;
use tabmq_sim::clients::Handle;

use super::departures::ages_ms;
use super::load::*;
use super::rig::*;

/// A member that polls for single records, and has each for one turn.
struct Worker {
    consumer: Handle<ShareConsumer>,
    poll: Option<CallId>,
    in_hand: Vec<(u64, Outcome)>,
    accepted: Vec<String>,
    /// The highest delivery count of each record.
    counts: BTreeMap<String, i16>,
}

impl Worker {
    fn start(rig: &mut Rig, name: &str) -> Self {
        let options = ShareOptions {
            client: client_options(name),
            group_id: "workers".to_owned(),
            member_id: Rng::new(rig.seed ^ u64::from(name.as_bytes()[0]))
                .uuid()
                .to_string(),
            records_max: 3,
            strict_limit: true,
            fetch_wait: ms(500),
            create_topics: false,
            extends_locks: true,
            is_end_uncounted: false,
        };
        let consumer = rig.clients.add(ShareConsumer::new(options));
        let world = &mut rig.bench.world;
        consumer.call(world, ShareCall::Subscribe(vec![TopicName::from(TOPIC)]));
        consumer.call(world, ShareCall::Start);
        Worker {
            consumer,
            poll: None,
            in_hand: Vec::new(),
            accepted: Vec::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Rejects each record whose number ends with 3, releases each whose number ends with 7 at its
    /// first delivery, and accepts all others.
    fn turn(&mut self, rig: &mut Rig) {
        let world = &mut rig.bench.world;
        for (delivery, outcome) in self.in_hand.drain(..) {
            self.consumer
                .call(world, ShareCall::Finish { delivery, outcome });
        }
        for (_, call, result) in self.consumer.take_replies() {
            self.poll = self.poll.filter(|poll| *poll != call);
            let Ok(ShareReply::Batches(batches)) = result else {
                continue;
            };
            for batch in batches {
                for (at, record) in batch.batch.records.iter().enumerate() {
                    let value = String::from_utf8(record.value.clone().unwrap().to_vec()).unwrap();
                    let count = self.counts.entry(value.clone()).or_default();
                    *count = batch.delivery_count.max(*count);
                    let outcome = match value.chars().last() {
                        Some('3') => Outcome::Reject,
                        Some('7') if batch.delivery_count == 1 => Outcome::Release,
                        _ => Outcome::Accept,
                    };
                    if outcome == Outcome::Accept {
                        self.accepted.push(value);
                    }
                    self.in_hand
                        .push((batch.first_delivery + at as u64, outcome));
                }
            }
        }
        if self.poll.is_none() {
            let call = ShareCall::Poll {
                records_max: 1,
                wait: ms(1000),
            };
            self.poll = Some(self.consumer.call(world, call));
        }
    }

    fn is_in_group(&self) -> bool {
        let client = self.consumer.look();
        client
            .events
            .iter()
            .any(|(_, event)| matches!(event, ConsumerEvent::Assigned { .. }))
    }
}

fn work(rig: &mut Rig, load: &mut Load, loads: bool, workers: &mut [Worker], turns: usize) {
    for turn in 0..turns {
        if loads && turn % 4 == 0 {
            load.send_one(&mut rig.bench.world);
        }
        load.gather();
        for worker in workers.iter_mut() {
            worker.turn(rig);
        }
        rig.run_for(ms(5));
    }
}

/// The topic for dead letters. It has one partition.
const DEAD: &str = "dlq.orders";

#[test]
fn each_record_is_accepted_by_one_member_or_becomes_a_dead_letter_and_has_a_second_reader_only_after_a_crash()
 {
    for seed in 0..6 {
        let mut rig = Rig::with_configs(
            seed,
            &[("errors.deadletterqueue.auto.create.topics.enable", "true")],
        );
        rig.create_topic(2);
        let producer = rig.producer(producer_options());
        let mut load = Load::new(producer);
        let configs = [
            ("share.auto.offset.reset", "earliest"),
            ("errors.deadletterqueue.topic.name", DEAD),
            ("errors.deadletterqueue.copy.record.enable", "true"),
        ];
        let configs = configs.map(|(name, value)| (name.to_owned(), Some(value.to_owned())));
        let admin = rig.admin();
        let resources = vec![(32, "workers".to_owned(), configs.into())];
        rig.answer(
            &admin,
            AdminCall::AlterConfigs {
                resources,
                validate_only: false,
            },
            ms(5000),
        )
        .unwrap();
        let mut workers: Vec<Worker> = ["a", "b", "c"]
            .map(|name| Worker::start(&mut rig, name))
            .into();
        work(&mut rig, &mut load, false, &mut workers, 600);
        assert!(workers.iter().all(Worker::is_in_group), "seed {seed}");
        work(&mut rig, &mut load, true, &mut workers, 400);
        let crashes = seed % 3 == 2;
        if crashes {
            let broker = BrokerId((seed / 3 % 3) as i32 + 1);
            rig.bench.world.crash(broker);
            work(&mut rig, &mut load, true, &mut workers, 400);
            rig.bench.world.start(broker);
        }
        work(&mut rig, &mut load, true, &mut workers, 400);
        // One of the members leaves; the others get what it had not finished.
        let call = workers[0]
            .consumer
            .call(&mut rig.bench.world, ShareCall::Close);
        let mut left = vec![workers.remove(0)];
        work(&mut rig, &mut load, true, &mut workers, 400);
        for (delivery, outcome) in std::mem::take(&mut left[0].in_hand) {
            left[0].consumer.call(
                &mut rig.bench.world,
                ShareCall::Finish { delivery, outcome },
            );
        }
        load.finish(&mut rig);
        work(&mut rig, &mut load, false, &mut workers, 3000);
        assert!(
            !left[0].consumer.look().unanswered().contains(&call),
            "seed {seed}: close"
        );
        workers.append(&mut left);

        let accepted: Vec<&String> = workers.iter().flat_map(|worker| &worker.accepted).collect();
        let unique: BTreeSet<&String> = accepted.iter().copied().collect();
        let leader = rig.bench.leader(DEAD, 0);
        let dead = rig
            .bench
            .fetch(leader, DEAD, 0)
            .into_iter()
            .map(|value| String::from_utf8(value).unwrap());
        let dead: Vec<String> = dead.collect();
        for value in &load.acked {
            if value.ends_with('3') {
                let letters = dead.iter().filter(|letter| *letter == value).count();
                assert!(
                    letters > 0 && (crashes || letters == 1),
                    "seed {seed}: {letters} letters for {value}"
                );
                continue;
            }
            assert!(
                unique.contains(value),
                "seed {seed}: {value} was never accepted"
            );
            let counts = workers.iter().filter_map(|worker| worker.counts.get(value));
            let count = counts.max().copied().unwrap_or_default();
            assert!(
                !value.ends_with('7') || count > 1,
                "seed {seed}: {value} was not delivered again"
            );
        }
        assert!(
            dead.iter().all(|value| value.ends_with('3')),
            "seed {seed}: {dead:?}"
        );
        if !crashes {
            assert_eq!(accepted.len(), unique.len(), "seed {seed}: accepted twice");
        }
        assert!(
            workers.iter().all(|worker| !worker.accepted.is_empty()),
            "seed {seed}"
        );
    }
}

/// Searches in maps stand for the work, as in `many_partitions`.
#[test]
fn a_shared_record_and_an_idle_second_take_no_more_work_with_many_partitions() {
    let [few, many] = [30, 600].map(|partitions| {
        let mut rig = Rig::with_topic(1, partitions);
        let load = Load::new(rig.producer(producer_options()));
        let mut worker = Worker::start(&mut rig, "a");
        let mut wait = |rig: &mut Rig, turns: usize| {
            let start = SEARCHES.get();
            for _ in 0..turns {
                worker.turn(rig);
                run_all(rig, None, &mut [], ms(10));
            }
            (SEARCHES.get() - start, worker.accepted.len())
        };
        wait(&mut rig, 500);
        // The least of several tries, since now and then the metadata is asked for, and the
        // checkpoint is written.
        let tries = (1..=4).map(|sent| {
            let last = ProducerRecord {
                partition: Some(partitions - 1),
                ..record("k", "v")
            };
            load.producer.call(&mut rig.bench.world, send(vec![last]));
            let (one, accepted) = wait(&mut rig, 30);
            assert_eq!(accepted, sent);
            (one, wait(&mut rig, 100).0)
        });
        let (one, idle): (Vec<u64>, Vec<u64>) = tries.unzip();
        [one, idle].map(|work| work.into_iter().min().unwrap())
    });
    assert!(
        many.iter()
            .zip(few)
            .all(|(many, few)| *many < few + few / 4),
        "one record, an idle second: {few:?} searches with few partitions, {many:?} with many"
    );
}

/// The number of the group's members, by its coordinator's latest event.
fn member_count(rig: &Rig) -> Option<usize> {
    let mut events = rig.bench.world.events().iter().rev();
    events.find_map(|(.., event)| match event {
        ClusterEvent::GroupState { members, .. } => Some(members.len()),
        _ => None,
    })
}

#[test]
fn a_member_whose_page_outlives_its_departure_does_not_stay_in_the_group() {
    for age_ms in ages_ms() {
        let mut rig = Rig::with_topic(1, 2);
        let _staying = Worker::start(&mut rig, "staying");
        rig.run_for(ms(4000));

        let departing = Worker::start(&mut rig, "departing");
        rig.run_for(ms(age_ms));
        departing
            .consumer
            .call(&mut rig.bench.world, ShareCall::Depart);
        rig.run_for(ms(1000));
        assert_eq!(member_count(&rig), Some(1), "departed after {age_ms} ms");
    }
}

#[test]
fn what_a_member_has_accepted_just_before_its_departure_is_not_delivered_again() {
    for seed in 0..10 {
        let mut rig = Rig::with_topic(seed, 2);
        let mut load = Load::new(rig.producer(producer_options()));
        let mut departing = [Worker::start(&mut rig, "departing")];
        work(&mut rig, &mut load, false, &mut departing, 800);
        work(&mut rig, &mut load, true, &mut departing, 200);
        let will_accept = (0..100).any(|_| {
            work(&mut rig, &mut load, true, &mut departing, 1);
            matches!(departing[0].in_hand[..], [(_, Outcome::Accept)])
        });
        assert!(will_accept, "seed {seed}");

        let [departing] = &mut departing;
        let world = &mut rig.bench.world;
        for (delivery, outcome) in departing.in_hand.drain(..) {
            let finish = ShareCall::Finish { delivery, outcome };
            departing.consumer.call(world, finish);
        }
        departing.consumer.call(world, ShareCall::Depart);
        // The end of its connections releases every record that it has not acknowledged.
        rig.clients.kill(world, &departing.consumer);

        let mut successor = [Worker::start(&mut rig, "successor")];
        work(&mut rig, &mut load, true, &mut successor, 800);
        let accepted = &successor[0].accepted;
        let repeated = accepted.iter().find(|it| departing.accepted.contains(it));
        assert!(!accepted.is_empty(), "seed {seed}");
        assert_eq!(repeated, None, "seed {seed}");
    }
}

#[test]
fn a_topic_that_is_created_after_the_group_has_subscribed_is_read_from_its_start() {
    let mut rig = Rig::new(5);
    let mut worker = Worker::start(&mut rig, "a");
    rig.run_for(ms(5000));

    // The worker does not poll before the record is stored.
    rig.create_topic(1);
    let producer = rig.producer(producer_options());
    rig.answer(&producer, send(vec![record("key", "1")]), ms(5000))
        .unwrap();
    for _ in 0..200 {
        worker.turn(&mut rig);
        rig.run_for(ms(100));
    }
    assert_eq!(worker.accepted, ["1"]);
}
