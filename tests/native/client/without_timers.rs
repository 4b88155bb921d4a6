//! While nothing fails, an event wakes each step of a client. The clients here never get a `Tick`,
//! so a step that waits for one of their timers does not end. On instant links and storage, a step
//! must take no time, so no broker's timer fires either.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_client::*;
use tabmq_sim::clients::Handle;
use tabmq_sim::{Latencies, World};

use super::rig::*;
use super::transactions::options_for;
use crate::support::{self, Bench};

/// The limit of a step with latencies. It is below a fetch's wait, whose end would start a turn of
/// the client.
const SLOW_STEP: Duration = Duration::from_millis(190);

/// A client whose host has no timer.
struct Untimed<C>(C);

impl<C: Client> Client for Untimed<C> {
    type Call = C::Call;
    type Reply = C::Reply;
    type Event = C::Event;

    fn take(&mut self, now: Instant, input: ClientInput<C::Call>) {
        assert!(!matches!(input, ClientInput::Tick));
        self.0.take(now, input);
    }

    fn turn(&mut self, now: Instant) {
        self.0.turn(now);
    }

    fn poll_output(&mut self) -> ClientOutput<C::Reply, C::Event> {
        match self.0.poll_output() {
            ClientOutput::Wait(_) => ClientOutput::Wait(None),
            output => output,
        }
    }
}

struct Cluster {
    rig: Rig,
    brokers: i32,
    step_limit: Duration,
}

/// Runs a test on one and on three brokers. Random latencies vary the order in which the brokers
/// learn of a change.
fn on_each_cluster(test: impl Fn(&mut Cluster)) {
    let instant = Latencies {
        network_max: Duration::ZERO,
        storage_max: Duration::ZERO,
    };
    for brokers in [1, 3] {
        test(&mut Cluster::new(
            0,
            brokers,
            instant.clone(),
            Duration::ZERO,
        ));
        for seed in 1..=4 {
            test(&mut Cluster::new(
                seed,
                brokers,
                Latencies::default(),
                SLOW_STEP,
            ));
        }
    }
}

impl Cluster {
    fn new(seed: u64, brokers: i32, latencies: Latencies, step_limit: Duration) -> Self {
        let mut configs = support::configs(brokers);
        for config in &mut configs {
            config.set("group.initial.rebalance.delay.ms", "0").unwrap();
            config
                .set(
                    "transaction.state.log.replication.factor",
                    &brokers.to_string(),
                )
                .unwrap();
            config.set("transaction.state.log.min.isr", "1").unwrap();
        }

        let mut bench = Bench {
            world: World::new(seed, support::START, configs, latencies),
        };
        bench.ready();
        bench.world.run_for(ms(1000));
        Self {
            rig: Rig {
                seed,
                bench,
                clients: Default::default(),
            },
            brokers,
            step_limit,
        }
    }

    fn options(&self, name: &str) -> ClientOptions {
        let mut options = client_options(name);
        options.bootstrap.truncate(self.brokers as usize);
        options
    }

    fn add<C: Client + 'static>(&mut self, client: C) -> Handle<Untimed<C>> {
        self.rig.clients.add(Untimed(client))
    }

    fn admin(&mut self) -> Handle<Untimed<Admin>> {
        self.add(Admin::new(self.options("admin"), ms(10_000)))
    }

    fn producer(&mut self, options: ProducerOptions) -> Handle<Untimed<Producer>> {
        self.add(Producer::new(
            ProducerOptions {
                client: self.options("writer"),
                ..options
            },
            1,
        ))
    }

    /// Starts a member that subscribes to `TOPIC`.
    fn member(
        &mut self,
        protocol: GroupProtocol,
        from_beginning: bool,
    ) -> Handle<Untimed<Consumer>> {
        let options = consumer_options("reader", Assignor::Range);
        let mut consumer = Consumer::new(ConsumerOptions {
            client: self.options("reader"),
            protocol,
            ..options
        });
        consumer.set_prompt_commits(true);

        let consumer = self.add(consumer);
        self.call(
            &consumer,
            ConsumerCall::Subscribe {
                topics: vec![TOPIC.into()],
                from_beginning,
            },
        );
        self.call(&consumer, ConsumerCall::Start);
        consumer
    }

    #[track_caller]
    fn until(&mut self, condition: impl FnMut(&World) -> bool) {
        let Rig {
            seed,
            bench,
            clients,
        } = &mut self.rig;
        let began = bench.world.now();
        let has_ended = clients.run_until(&mut bench.world, SLOW_STEP, condition)
            && bench.world.now().since(began) <= self.step_limit;
        assert!(
            has_ended,
            "seed {seed}, {} brokers: the step waits for a timer",
            self.brokers
        );
    }

    /// Makes a call that must succeed without a timer.
    #[track_caller]
    fn call<C: Client>(&mut self, client: &Handle<C>, call: C::Call) -> C::Reply {
        let id = client.call(&mut self.rig.bench.world, call);
        self.until(|_| !client.look().unanswered().contains(&id));

        let (.., result) = client
            .take_replies()
            .into_iter()
            .find(|(_, call, _)| *call == id)
            .unwrap();
        result.unwrap()
    }

    /// Waits for an event that was not taken yet, and takes all.
    #[track_caller]
    fn event<C: Client>(&mut self, client: &Handle<C>, is_wanted: impl Fn(&C::Event) -> bool) {
        self.until(|_| {
            client
                .look()
                .events
                .iter()
                .any(|(_, event)| is_wanted(event))
        });
        client.take_events();
    }
}

fn create(topic: &str, partitions: i32) -> AdminCall {
    let topic = NewTopic {
        topic: topic.to_owned(),
        partitions: Some(partitions),
        replication_factor: None,
        replicas: Vec::new(),
        configs: Vec::new(),
    };
    AdminCall::CreateTopics {
        topics: vec![topic],
        validate_only: false,
    }
}

fn list_offsets(topic: &str) -> AdminCall {
    AdminCall::ListOffsets {
        topic: topic.to_owned(),
        timestamp: LATEST,
        partitions: None,
        read_committed: false,
    }
}

fn send_one(topic: &str) -> ProducerCall {
    send_to(topic, vec![record("a", "apples")], -1, None)
}

fn is_assigned(count: usize) -> impl Fn(&ConsumerEvent) -> bool {
    move |event| matches!(event, ConsumerEvent::Assigned { partitions, .. } if partitions.values().flatten().count() == count)
}

fn protocols() -> [GroupProtocol; 2] {
    [
        GroupProtocol::Classic,
        GroupProtocol::Consumer {
            member_id: "member".to_owned(),
            assignor: None,
        },
    ]
}

#[test]
fn sends_to_one_topic_after_another() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        let producer = cluster.producer(producer_options());
        for number in 0..20 {
            cluster.call(&admin, create(&format!("existing-{number}"), 1));
        }

        for number in 0..20 {
            cluster.call(&producer, send_one(&format!("existing-{number}")));
            cluster.call(&producer, send_one(&format!("new-{number}")));
        }
    });
}

#[test]
fn sends_of_a_producer_that_outlives_its_topics() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        let producer = cluster.producer(producer_options());
        for round in 0..6 {
            if round % 2 == 1 {
                cluster.call(&admin, create(TOPIC, 1));
            }
            cluster.call(&producer, send_one(TOPIC));
            cluster.call(&admin, AdminCall::DeleteTopics(vec![TOPIC.to_owned()]));
        }
    });
}

#[test]
fn a_send_to_a_partition_that_was_just_added() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        let producer = cluster.producer(producer_options());
        cluster.call(&producer, send_one(TOPIC));

        let topics = vec![(TOPIC.to_owned(), 2, Vec::new())];
        cluster.call(
            &admin,
            AdminCall::CreatePartitions {
                topics,
                validate_only: false,
            },
        );
        cluster.call(
            &producer,
            send(vec![ProducerRecord {
                partition: Some(1),
                ..record("a", "apples")
            }]),
        );
    });
}

#[test]
fn calls_of_an_admin() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        cluster.call(&admin, AdminCall::ListGroups);
        cluster.call(&admin, create(TOPIC, 3));
        for _ in 0..50 {
            cluster.call(&admin, list_offsets(TOPIC));
            cluster.call(&admin, AdminCall::DescribeCluster);
        }

        cluster.call(
            &admin,
            AdminCall::FetchOffsets {
                group: "readers".to_owned(),
                topics: None,
            },
        );
        cluster.call(&admin, AdminCall::Close);
    });
}

#[test]
fn the_first_member_of_a_new_topic_joins_reads_commits_and_leaves() {
    for protocol in protocols() {
        on_each_cluster(|cluster| {
            let consumer = cluster.member(protocol.clone(), true);
            cluster.event(&consumer, is_assigned(1));

            let producer = cluster.producer(producer_options());
            for next in 1..=10 {
                cluster.call(&producer, send_one(TOPIC));
                let polled = cluster.call(
                    &consumer,
                    ConsumerCall::Poll {
                        batches_max: 1,
                        wait: ms(1000),
                    },
                );
                assert!(matches!(polled, ConsumerReply::Batches(batches) if batches.len() == 1));

                cluster.call(
                    &consumer,
                    ConsumerCall::Processed {
                        topic: TOPIC.into(),
                        partition: 0,
                        next,
                    },
                );
                let committed = ConsumerEvent::Committed(vec![(TOPIC.into(), 0, next)]);
                cluster.event(&consumer, |event| *event == committed);
            }

            cluster.call(&consumer, ConsumerCall::Close);
            cluster.call(&producer, ProducerCall::Close);
        });
    }
}

#[test]
fn a_second_member_joins_when_the_first_hears_of_the_rebalance() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        cluster.call(&admin, create(TOPIC, 2));
        let first = cluster.member(GroupProtocol::Classic, false);
        cluster.event(&first, is_assigned(2));

        // The host passes on the broker's event, and the member asks with a heartbeat.
        let seen = cluster.rig.bench.world.events().len();
        let second = cluster.member(GroupProtocol::Classic, false);
        cluster.until(|world| {
            world.events()[seen..].iter().any(|(.., event)| {
                matches!(
                    event,
                    ClusterEvent::GroupState {
                        state: "PreparingRebalance",
                        ..
                    }
                )
            })
        });
        cluster.call(&first, ConsumerCall::Heartbeat);

        for member in [&first, &second] {
            cluster.event(member, is_assigned(1));
        }
        for member in [&first, &second] {
            cluster.call(member, ConsumerCall::Close);
        }
    });
}

#[test]
fn a_member_joins_as_soon_as_a_restarted_broker_leads_again() {
    for protocol in protocols() {
        let mut cluster = Cluster::new(1, 1, Latencies::default(), SLOW_STEP);
        let earlier = cluster.member(protocol.clone(), true);
        cluster.event(&earlier, is_assigned(1));
        cluster.call(&earlier, ConsumerCall::Close);

        let bench = &mut cluster.rig.bench;
        bench.world.crash(BrokerId(1));
        bench.world.start(BrokerId(1));
        bench.world.slow_storage(BrokerId(1), ms(15));
        bench.ready();
        bench.settled("__consumer_offsets", 4, 1);
        bench.settled(TOPIC, 1, 1);

        let later = cluster.member(protocol, true);
        cluster.event(&later, is_assigned(1));
    }
}

#[test]
fn the_first_transaction_and_that_of_the_next_producer_with_its_id() {
    on_each_cluster(|cluster| {
        for _ in 0..2 {
            let producer = cluster.producer(options_for("billing", ms(5000)));
            for commit in [true, false, true] {
                cluster.call(&producer, ProducerCall::Begin);
                cluster.call(&producer, send_one(TOPIC));
                let offsets = vec![(TopicName::from(TOPIC), 0, 1)];
                cluster.call(
                    &producer,
                    ProducerCall::SendOffsets {
                        group: "readers".to_owned(),
                        member: None,
                        offsets,
                    },
                );
                cluster.call(&producer, ProducerCall::End { commit });
            }
        }
    });
}

#[test]
fn the_first_share_consumer_joins_reads_acknowledges_and_leaves() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        let earliest = (
            "share.auto.offset.reset".to_owned(),
            Some("earliest".to_owned()),
        );
        let resources = vec![(32, "workers".to_owned(), vec![earliest])];
        cluster.call(
            &admin,
            AdminCall::AlterConfigs {
                resources,
                validate_only: false,
            },
        );
        let producer = cluster.producer(producer_options());
        cluster.call(&producer, send_one(TOPIC));

        let worker = cluster.add(ShareConsumer::new(ShareOptions {
            client: cluster.options("worker"),
            group_id: "workers".to_owned(),
            member_id: tabmq_base::rng::Rng::new(1).uuid().to_string(),
            records_max: 1,
            strict_limit: true,
            fetch_wait: ms(500),
            create_topics: true,
            extends_locks: true,
            is_end_uncounted: false,
        }));
        cluster.call(&worker, ShareCall::Subscribe(vec![TOPIC.into()]));
        cluster.call(&worker, ShareCall::Start);

        let polled = cluster.call(
            &worker,
            ShareCall::Poll {
                records_max: 1,
                wait: ms(1000),
            },
        );
        let ShareReply::Batches(batches) = polled else {
            panic!("{polled:?}")
        };
        let delivery = batches[0].first_delivery;
        cluster.call(
            &worker,
            ShareCall::Acknowledge {
                delivery,
                outcome: Outcome::Accept,
            },
        );
        cluster.call(&worker, ShareCall::Close);
    });
}

#[test]
fn a_copy_in_a_transaction() {
    on_each_cluster(|cluster| {
        let admin = cluster.admin();
        let producer = cluster.producer(producer_options());
        cluster.call(&producer, send_one(TOPIC));
        cluster.call(&admin, create("copy", 1));

        let copier = cluster.add(Copier::new(
            cluster.options("copier"),
            ms(10_000),
            Some("copier".to_owned()),
        ));
        let read = CopierCall::Read {
            topic: TOPIC.into(),
            partition: 0,
            from: None,
            bytes_max: None,
            patience: None,
        };
        let CopierReply::Read(read) = cluster.call(&copier, read) else {
            panic!()
        };
        cluster.call(
            &copier,
            CopierCall::Append {
                topic: "copy".into(),
                partition: 0,
                batches: read.bytes,
            },
        );

        // The copier waits for the record that completes its transaction, which the coordinator
        // writes within 10 ms.
        cluster.step_limit = cluster.step_limit.max(ms(10));
        cluster.call(
            &copier,
            CopierCall::End {
                topic: "copy".into(),
                partition: 0,
                commit: true,
            },
        );
    });
}
