//! While nothing fails, each step of a start is woken by the event that it waits for.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_broker::Broker;
use tabmq_protocol::frame::FrameReader;
use tabmq_protocol::messages::{self, *};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, decode_response, encode_request};
use tabmq_sim::{ClientConn, Latencies, TapEvent, ToClient, World};

use crate::support::clients::ms;
use crate::support::{Bench, START, configs};

const TOPIC: &str = "orders";
const SEEDS: std::ops::RangeInclusive<u64> = 1..=20;

/// Without latencies, only a timer can make virtual time pass.
const NO_LATENCIES: Latencies = Latencies {
    network_max: Duration::ZERO,
    storage_max: Duration::ZERO,
};

/// Starts the brokers in this order, with a pause after each but the last.
fn start(seed: u64, order: &[i32], pause: Duration, latencies: Latencies) -> Bench {
    let mut world = World::new(seed, START, Vec::new(), latencies);
    world.take_reports();
    let mut configs = configs(order.len() as i32);
    for config in &mut configs {
        config
            .set(
                "transaction.state.log.replication.factor",
                &order.len().to_string(),
            )
            .unwrap();
        config.set("transaction.state.log.min.isr", "1").unwrap();
    }
    for (at, id) in order.iter().enumerate() {
        if at > 0 {
            world.run_for(pause);
        }
        world.join(configs[*id as usize - 1].clone());
    }
    Bench { world }
}

/// Creates a topic with a leader on each broker, and has each leader acknowledge a record.
fn produce_first_records(bench: &mut Bench) {
    let brokers = bench.world.ids();
    let count = brokers.len();
    bench.ready();
    bench.create_topic_through(brokers[count - 1], TOPIC, count as i32, count as i16);
    for partition in 0..count as i32 {
        assert_eq!(
            bench.produce(bench.leader(TOPIC, partition), TOPIC, partition, b"first"),
            0
        );
    }
}

/// The brokers whose timer has fired since the last call.
fn fired_timers(world: &mut World) -> Vec<BrokerId> {
    let fired = world
        .take_reports()
        .into_iter()
        .filter_map(|report| match report {
            TapEvent::Woke(id) => Some(id),
            _ => None,
        });
    fired.collect()
}

/// A connection on which a client has named its software.
struct Session {
    conn: ClientConn,
    reader: FrameReader,
}

impl Session {
    fn open(world: &mut World, broker: BrokerId, software: &'static str) -> Self {
        let mut session = Self {
            conn: world.connect(broker),
            reader: FrameReader::new(1 << 20),
        };
        let request = ApiVersionsRequest::default()
            .with_client_software_name(software.into())
            .with_client_software_version("1".into());
        session.ask(world, 3, request.into());
        session
    }

    fn ask(&mut self, world: &mut World, version: i16, request: Request) -> Response {
        let key = request.key();
        self.send(world, version, request);
        self.receive(world, key, version)
    }

    fn send(&mut self, world: &mut World, version: i16, request: Request) {
        world.send(
            self.conn,
            encode_request(version, 1, Some("test"), request).unwrap(),
        );
    }

    fn receive(&mut self, world: &mut World, key: ApiKey, version: i16) -> Response {
        let until = world.now() + ms(5000);
        loop {
            while let Some(arrived) = world.pop_inbox() {
                if let ToClient::Bytes(_, bytes) = arrived {
                    self.reader.push(bytes);
                }
            }
            if let Some(frame) = self.reader.next() {
                return decode_response(key, version, frame.unwrap()).unwrap().1;
            }
            assert!(world.step(until), "no response to {key:?}");
        }
    }

    /// The error of a topic in a Metadata request that may create it.
    fn topic_error(&mut self, world: &mut World) -> Option<ErrorCode> {
        let Response::Metadata(response) = self.ask(world, 12, creating_metadata()) else {
            panic!()
        };
        ErrorCode::try_from_code(response.topics[0].error_code)
    }
}

fn creating_metadata() -> Request {
    let name = messages::TopicName(TOPIC.into());
    let topic = metadata_request::MetadataRequestTopic::default().with_name(Some(name));
    MetadataRequest::default()
        .with_topics(Some(vec![topic]))
        .with_allow_auto_topic_creation(true)
        .into()
}

#[test]
fn no_timer_fires_from_the_start_until_the_first_records_are_acknowledged() {
    let orders: [&[i32]; 5] = [&[1], &[1, 2], &[1, 2, 3], &[3, 2, 1], &[2, 1, 3]];
    for order in orders {
        for pause in [ms(0), ms(20)] {
            let mut bench = start(1, order, pause, NO_LATENCIES);
            let last_start = bench.world.now();

            produce_first_records(&mut bench);

            assert_eq!(fired_timers(&mut bench.world), [], "{order:?}, {pause:?}");
            assert_eq!(bench.world.now(), last_start);
        }
    }
}

#[test]
fn no_timer_fires_until_the_brokers_run_in_whichever_order_their_messages_arrive() {
    for seed in SEEDS {
        let mut bench = start(seed, &[1, 2, 3], ms(0), Latencies::default());
        bench.ready();
        assert_eq!(fired_timers(&mut bench.world), [], "seed {seed}");
    }
}

#[test]
fn the_first_election_follows_the_connection_of_a_voter_that_starts_late() {
    // By then the timers of the other voters have fired.
    for pause in [ms(230), ms(1010)] {
        for order in [[1, 2], [2, 1]] {
            let mut bench = start(1, &order, pause, NO_LATENCIES);
            let last_start = bench.world.now();

            produce_first_records(&mut bench);

            assert_eq!(bench.world.now(), last_start, "{order:?}, {pause:?}");
        }
    }
}

#[test]
fn no_timer_fires_from_a_restart_of_all_brokers_until_a_record_is_acknowledged() {
    for order in [&[1][..], &[1, 2, 3], &[3, 2, 1]] {
        let mut bench = start(1, order, ms(0), NO_LATENCIES);
        produce_first_records(&mut bench);
        bench.world.run_for(ms(3000));
        order.iter().for_each(|id| bench.world.crash(BrokerId(*id)));
        bench.world.take_reports();

        order.iter().for_each(|id| bench.world.start(BrokerId(*id)));
        bench.ready();
        bench.settled(TOPIC, order.len(), order.len());

        assert_eq!(
            bench.produce(bench.leader(TOPIC, 0), TOPIC, 0, b"second"),
            1
        );
        assert_eq!(fired_timers(&mut bench.world), [], "{order:?}");
    }
}

#[test]
fn a_broker_that_joins_a_running_cluster_finds_the_leader_without_a_timer() {
    let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
    bench.ready();

    bench.world.join(configs(4).remove(3));
    bench.ready();

    assert_eq!(fired_timers(&mut bench.world), []);
}

#[test]
fn the_lowest_voter_does_not_disturb_the_leader_of_a_cluster_that_it_joins() {
    let leader_and_epoch = |broker: &Broker| (broker.quorum().leader(), broker.quorum().epoch());
    let lowest = BrokerId(1);
    for seed in SEEDS {
        let mut world = World::new(seed, START, configs(3).split_off(1), Latencies::default());
        world.run_for(ms(3000));
        let before = leader_and_epoch(world.broker(BrokerId(2)).unwrap());
        assert!(before.0.is_some());
        let events_before = world.events().len();

        // It joins for the first time, with a log that is as long as the leader's, and without its
        // storage.
        world.join(configs(3).remove(0));
        world.run_for(ms(3000));
        world.crash(lowest);
        world.start(lowest);
        world.run_for(ms(5000));
        world.lose_storage(lowest);
        world.start(lowest);
        world.run_for(ms(5000));

        for id in world.ids() {
            let broker = world.broker(id).unwrap();
            assert!(broker.is_running(), "seed {seed}: {id}");
            assert_eq!(leader_and_epoch(broker), before, "seed {seed}: {id}");
        }
        for (_, id, event) in &world.events()[events_before..] {
            let has_changed_role =
                *id != lowest && matches!(event, ClusterEvent::QuorumRole { .. });
            assert!(!has_changed_role, "seed {seed}: {id} has {event:?}");
        }
    }
}

#[test]
fn a_leader_whose_storage_is_slow_takes_the_first_record_of_a_new_topic() {
    let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
    bench.ready();
    bench.world.run_for(ms(3000));
    let slow = BrokerId(3);
    bench.world.slow_storage(slow, ms(40));

    // The response would wait for the slow broker. Another client finds the topic in the
    // controller's metadata before that.
    let topic = create_topics_request::CreatableTopic::default()
        .with_name(messages::TopicName(TOPIC.into()))
        .with_num_partitions(3)
        .with_replication_factor(3);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]);
    let conn = bench.world.connect(BrokerId(1));
    bench.world.send(
        conn,
        encode_request(7, 1, Some("bench"), request.into()).unwrap(),
    );
    bench
        .world
        .run_until(ms(40), "the controller has the topic", |world| {
            crate::support::leader_in(world.broker(BrokerId(1)).unwrap(), TOPIC, 0).is_some()
        });
    let partition = (0..3)
        .find(|partition| bench.leader(TOPIC, *partition) == slow)
        .unwrap();

    assert_eq!(
        crate::support::leader_in(bench.world.broker(slow).unwrap(), TOPIC, partition),
        None
    );
    assert_eq!(bench.produce(slow, TOPIC, partition, b"first"), 0);
}

#[test]
fn only_our_client_gets_a_new_topic_in_the_response_that_creates_it() {
    for (software, error) in [
        ("tabmq", None),
        ("other", Some(ErrorCode::UnknownTopicOrPartition)),
    ] {
        let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
        bench.ready();
        let world = &mut bench.world;

        assert_eq!(
            Session::open(world, BrokerId(2), software).topic_error(world),
            error
        );
        assert_eq!(fired_timers(world), []);
    }
}

#[test]
fn a_request_waits_neither_for_a_topic_that_is_refused_nor_long_for_a_controller_that_is_frozen() {
    let brokers = configs(3);
    let mut world = World::new(1, START, brokers[..2].to_vec(), NO_LATENCIES);
    world.run_for(ms(3000));
    let controller = world
        .broker(BrokerId(1))
        .unwrap()
        .quorum()
        .leader()
        .unwrap();
    let mut session = Session::open(&mut world, BrokerId(3 - controller.0), "tabmq");
    let before = world.now();

    // Two brokers can't have three replicas.
    assert_eq!(
        session.topic_error(&mut world),
        Some(ErrorCode::UnknownTopicOrPartition)
    );
    assert_eq!(world.now(), before);

    world.pause(controller);
    assert_eq!(
        session.topic_error(&mut world),
        Some(ErrorCode::UnknownTopicOrPartition)
    );
    assert_eq!(world.now(), before + ms(200));
}

#[test]
fn the_first_transactional_producer_gets_its_id_without_a_refusal() {
    for order in [&[1][..], &[1, 2, 3]] {
        for seed in SEEDS {
            let mut bench = start(seed, order, ms(0), Latencies::default());
            bench.ready();
            bench.world.run_for(ms(3000));
            let world = &mut bench.world;

            let find = FindCoordinatorRequest::default()
                .with_key("billing".into())
                .with_key_type(1);
            let response = Session::open(world, BrokerId(order.len() as i32), "tabmq").ask(
                world,
                3,
                find.into(),
            );
            let Response::FindCoordinator(found) = response else {
                panic!()
            };
            assert_eq!(found.error_code, 0, "seed {seed}");

            let init = InitProducerIdRequest::default()
                .with_transactional_id(Some(TransactionalId("billing".into())))
                .with_transaction_timeout_ms(1000);
            let response =
                Session::open(world, BrokerId(found.node_id.0), "tabmq").ask(world, 4, init.into());
            let Response::InitProducerId(granted) = response else {
                panic!()
            };
            assert_eq!(granted.error_code, 0, "seed {seed}");
        }
    }
}

#[test]
fn no_timer_fires_until_all_replicas_have_deleted_a_record_that_was_just_acknowledged() {
    let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
    produce_first_records(&mut bench);

    let partitions = vec![delete_records_request::DeleteRecordsPartition {
        partition_index: 0,
        offset: 1,
    }];
    let name = messages::TopicName(TOPIC.into());
    let topics = vec![delete_records_request::DeleteRecordsTopic {
        name,
        partitions,
        ..Default::default()
    }];
    let request = DeleteRecordsRequest {
        topics,
        timeout_ms: 5000,
    };
    let Response::DeleteRecords(response) = bench.ask(bench.leader(TOPIC, 0), 2, request.into())
    else {
        panic!()
    };

    let result = &response.topics[0].partitions[0];
    assert_eq!((result.error_code, result.low_watermark), (0, 1));
    assert_eq!(fired_timers(&mut bench.world), []);
}

#[test]
fn no_timer_fires_during_a_controlled_shutdown() {
    let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
    produce_first_records(&mut bench);

    for id in [BrokerId(1), BrokerId(3)] {
        bench.world.stop(id);
        bench.world.run_until(ms(5000), "it has stopped", |world| {
            world.broker(id).is_none()
        });
        assert_eq!(fired_timers(&mut bench.world), [], "{id}");
        bench.world.start(id);
        bench.ready();
        bench.settled(TOPIC, 3, 3);
        bench.world.take_reports();
    }
}

#[test]
fn a_reset_begins_by_serving_the_requests_that_wait() {
    let mut bench = start(1, &[1, 2, 3], ms(0), NO_LATENCIES);
    bench.ready();
    let world = &mut bench.world;
    let mut session = Session::open(world, BrokerId(1), "tabmq");
    // The creation can't be committed.
    world.pause(BrokerId(2));
    world.pause(BrokerId(3));
    session.send(world, 12, creating_metadata());
    world.run_for(ms(20));
    assert!(world.pop_inbox().is_none());

    let held_at = world.now();
    world
        .broker_mut(BrokerId(1))
        .unwrap()
        .hold_clients(held_at, Some(Vec::new()));
    // Any input makes the simulator collect the broker's outputs.
    world.connect(BrokerId(1));
    session.receive(world, ApiKey::Metadata, 12);
    assert_eq!(world.now(), held_at);
}

/// The errors of another client's transactions, each of which begins as soon as the last one has
/// ended.
fn errors_of_transactions(has_test_profile: bool) -> Vec<i16> {
    let mut bench = start(1, &[1, 2, 3], ms(0), Latencies::default());
    produce_first_records(&mut bench);
    let world = &mut bench.world;
    for id in world.ids().into_iter().filter(|_| has_test_profile) {
        world.broker_mut(id).unwrap().use_test_profile();
    }

    let id = TransactionalId("billing".into());
    let find = FindCoordinatorRequest::default()
        .with_key("billing".into())
        .with_key_type(1);
    let Response::FindCoordinator(found) =
        Session::open(world, BrokerId(1), "tabmq").ask(world, 3, find.into())
    else {
        panic!()
    };
    let coordinator = BrokerId(found.node_id.0);
    let init = InitProducerIdRequest::default()
        .with_transactional_id(Some(id.clone()))
        .with_transaction_timeout_ms(1000);
    let Response::InitProducerId(producer) =
        Session::open(world, coordinator, "tabmq").ask(world, 4, init.into())
    else {
        panic!()
    };

    let topic = add_partitions_to_txn_request::AddPartitionsToTxnTopic::default()
        .with_name(messages::TopicName(TOPIC.into()))
        .with_partitions(vec![0, 1, 2]);
    let add = AddPartitionsToTxnRequest::default()
        .with_v3_and_below_transactional_id(id.clone())
        .with_v3_and_below_producer_id(producer.producer_id)
        .with_v3_and_below_producer_epoch(producer.producer_epoch)
        .with_v3_and_below_topics(vec![topic]);
    let end = EndTxnRequest::default()
        .with_transactional_id(id)
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
        .with_committed(true);

    let mut session = Session::open(world, coordinator, "other");
    let mut errors = Vec::new();
    for _ in 0..5 {
        let Response::AddPartitionsToTxn(added) = session.ask(world, 3, add.clone().into()) else {
            panic!()
        };
        errors.push(
            added.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code,
        );
        session.ask(world, 3, end.clone().into());
    }
    errors
}

#[test]
fn only_in_the_test_profile_a_transaction_waits_for_the_end_of_the_last_one() {
    assert!(errors_of_transactions(false).contains(&ErrorCode::ConcurrentTransactions.code()));
    assert_eq!(errors_of_transactions(true), [0; 5]);
}
