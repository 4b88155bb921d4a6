//! All brokers end, storage is damaged or deleted, and they start again: a record survives while
//! one replica has it.

use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LogId, Offset, TopicName};
use tabmq_log::io::IoOp;
use tabmq_protocol::messages::UpdateFeaturesRequest;
use tabmq_protocol::messages::update_features_request::FeatureUpdateKey;
use tabmq_sim::{Latencies, World};

use crate::support::{Bench, START, configs, leader_in};

const ALL: [BrokerId; 3] = [BrokerId(1), BrokerId(2), BrokerId(3)];
const ORDERS: [[usize; 3]; 3] = [[0, 1, 2], [1, 2, 0], [2, 0, 1]];
const ONE_IN_SYNC: (&str, &str) = ("min.insync.replicas", "1");

fn values() -> Vec<Vec<u8>> {
    (0..6).map(|number| vec![number; 20]).collect()
}

/// Three brokers with records in the topic `t`, and the id of its log.
fn filled(settings: &[(&str, &str)]) -> (Bench, LogId) {
    let mut configs = configs(3);
    for (name, value) in settings {
        configs
            .iter_mut()
            .for_each(|config| config.set(name, value).unwrap());
    }
    let mut bench = Bench {
        world: World::new(1, START, configs, Latencies::default()),
    };
    bench.ready();
    bench.create_topic_through(ALL[0], "t", 1, 3);
    bench.settled("t", 1, 3);
    all_vote(&mut bench);
    for value in values() {
        bench.produce(bench.leader("t", 0), "t", 0, &value);
    }
    let topic_id = bench
        .world
        .broker(ALL[0])
        .unwrap()
        .image()
        .topic_id(&TopicName::from("t"))
        .unwrap();
    (
        bench,
        LogId {
            topic_id,
            partition: 0.into(),
        },
    )
}

fn all_vote(bench: &mut Bench) {
    bench.world.run_until(
        Duration::from_secs(10),
        "each broker votes with its storage",
        |world| {
            let quorum = |id| world.broker(id).unwrap().quorum();
            ALL.iter()
                .all(|id| quorum(*id).voter_directory(*id) == Some(quorum(*id).directory()))
        },
    );
}

/// A copy of the cluster in which all brokers have ended.
fn ended(bench: &Bench, is_clean: bool) -> Bench {
    let mut world = bench.world.clone();
    ALL.iter().for_each(|id| {
        if is_clean {
            world.halt(*id)
        } else {
            world.crash(*id)
        }
    });
    world.run_until(Duration::from_secs(1), "all end", |world| {
        ALL.iter().all(|id| world.broker(*id).is_none())
    });
    Bench { world }
}

fn start(bench: &mut Bench, order: &[usize], apart_ms: u64) {
    for at in order {
        bench.world.start(ALL[*at]);
        bench.world.run_for(Duration::from_millis(apart_ms));
    }
}

fn assert_whole(bench: &mut Bench, case: &str) {
    println!("{case}");
    bench.ready();
    bench.settled("t", 1, 3);
    all_vote(bench);
    bench.world.run_for(Duration::from_secs(1));
    assert_eq!(bench.fetch_from_leader("t", 0), values(), "{case}");
}

fn flip(world: &mut World, id: BrokerId, log: LogId, chunk: usize) {
    let storage = world.storage_mut(id).unwrap();
    let base = storage.chunks(log)[chunk].base;
    assert!(storage.corrupt_chunk(log, base, |bytes| bytes[40] ^= 1));
}

fn delete_from(world: &mut World, id: BrokerId, log: LogId, to: Offset) {
    world.storage_mut(id).unwrap().execute(IoOp::Truncate {
        log,
        to,
        keep: None,
        rows: Vec::new(),
    });
}

type Damage = fn(&mut World, BrokerId, LogId);
const DAMAGES: [(&str, Damage); 7] = [
    ("no storage", |world, id, _| world.lose_storage(id)),
    ("no log", |world, id, log| {
        delete_from(world, id, log, Offset(0))
    }),
    ("no last record", |world, id, log| {
        delete_from(world, id, log, Offset(5))
    }),
    ("a bit of the first record", |world, id, log| {
        flip(world, id, log, 0)
    }),
    ("a bit of the last record", |world, id, log| {
        flip(world, id, log, 5)
    }),
    ("no metadata", |world, id, _| {
        delete_from(world, id, LogId::METADATA, Offset(0))
    }),
    ("a bit of the metadata", |world, id, _| {
        flip(world, id, LogId::METADATA, 1)
    }),
];

#[test]
fn the_others_repair_any_one_broker_whatever_the_configs_and_the_order_of_starts() {
    let mut without_elr = filled(&[]);
    let off = FeatureUpdateKey::default()
        .with_feature(tabmq_controller::ELR_FEATURE.into())
        .with_upgrade_type(2);
    without_elr.0.ask(
        ALL[0],
        1,
        UpdateFeaturesRequest::default()
            .with_feature_updates(vec![off])
            .into(),
    );
    let unclean = filled(&[ONE_IN_SYNC, ("unclean.leader.election.enable", "true")]);
    for (setup, (running, log)) in [filled(&[]), filled(&[ONE_IN_SYNC]), unclean, without_elr]
        .iter()
        .enumerate()
    {
        for (what, damage) in DAMAGES {
            for (round, (id, order)) in ALL
                .iter()
                .flat_map(|id| ORDERS.map(|order| (*id, order)))
                .enumerate()
            {
                let mut bench = ended(running, round % 2 == 0);
                damage(&mut bench.world, id, *log);
                start(&mut bench, &order, [0, 100, 0, 4000][(round + setup) % 4]);
                assert_whole(
                    &mut bench,
                    &format!("setup {setup}: {what} on {id}, {order:?}"),
                );
            }
        }
    }
}

#[test]
fn one_broker_repairs_the_other_two() {
    let (running, log) = filled(&[ONE_IN_SYNC]);
    for (what, damage) in DAMAGES {
        for order in ORDERS {
            let mut bench = ended(&running, true);
            ALL[..2]
                .iter()
                .for_each(|id| damage(&mut bench.world, *id, log));
            // Two logs that lack the same end look complete, so the third must not be late.
            start(
                &mut bench,
                &order,
                if what == "no storage" { 5000 } else { 100 },
            );
            assert_whole(&mut bench, &format!("{what}, {order:?}"));
        }
    }
}

#[test]
fn each_broker_in_turn_can_lose_its_storage() {
    let (mut bench, _) = filled(&[]);
    for id in ALL {
        bench = ended(&bench, true);
        bench.world.lose_storage(id);
        start(&mut bench, &ORDERS[0], 0);
        assert_whole(&mut bench, &format!("broker {id}"));
    }
}

#[test]
fn two_brokers_serve_everything_while_the_third_stays_down() {
    for (running, _) in [filled(&[]), filled(&[ONE_IN_SYNC])] {
        for order in ORDERS {
            let mut bench = ended(&running, false);
            start(&mut bench, &order[..2], 3000);
            bench.settled("t", 1, 2);
            assert_eq!(bench.fetch_from_leader("t", 0), values());
        }
    }
}

#[test]
fn a_partition_waits_for_the_only_replica_that_was_in_sync() {
    let (mut running, _) = filled(&[ONE_IN_SYNC]);
    running.create_topic_through(ALL[0], "pair", 1, 2);
    running.settled("pair", 1, 2);
    let image = running.world.broker(ALL[0]).unwrap().image();
    let replicas = image
        .topic_named(&"pair".into())
        .unwrap()
        .1
        .partitions
        .values()
        .next()
        .unwrap()
        .replicas
        .clone();
    running.world.crash(replicas[1]);
    running.settled("pair", 1, 1);
    running.produce(replicas[0], "pair", 0, b"alone");

    let mut bench = ended(&running, false);
    ALL.iter()
        .filter(|id| **id != replicas[0])
        .for_each(|id| bench.world.start(*id));
    bench.world.run_for(Duration::from_secs(10));
    assert_eq!(
        leader_in(bench.world.broker(replicas[1]).unwrap(), "pair", 0),
        None
    );
    bench.world.start(replicas[0]);
    bench.ready();
    bench.settled("pair", 1, 2);
    assert_eq!(bench.fetch_from_leader("pair", 0), [b"alone"]);
}

#[test]
fn the_voter_with_the_longest_metadata_log_wins_although_the_others_are_a_majority() {
    let (mut running, _) = filled(&[]);
    running.world.crash(ALL[0]);
    let end = running
        .world
        .broker(ALL[1])
        .unwrap()
        .quorum()
        .log_end_offset();
    running.settled("t", 1, 2);
    running.create_topic_through(ALL[1], "late", 1, 2);
    for order in ORDERS {
        let mut bench = ended(&running, false);
        delete_from(&mut bench.world, ALL[1], LogId::METADATA, end);
        start(&mut bench, &order, 400);
        bench.ready();
        bench.settled("late", 1, 2);
    }
}

#[test]
fn nothing_is_deleted_if_no_copy_can_be_repaired() {
    let (running, log) = filled(&[]);
    for (damaged, chunks) in [(LogId::METADATA, [0, 1, 2]), (log, [2, 2, 2])] {
        let mut bench = ended(&running, true);
        ALL.iter()
            .zip(chunks)
            .for_each(|(id, at)| flip(&mut bench.world, *id, damaged, at));
        let stored = |world: &World| {
            ALL.map(|id| [damaged, log].map(|log| world.storage(id).unwrap().chunks(log)))
        };
        let before = stored(&bench.world);
        start(&mut bench, &ORDERS[0], 0);
        bench.world.run_for(Duration::from_secs(20));
        assert_eq!(stored(&bench.world), before);
    }
}

#[test]
fn after_a_clean_shutdown_the_preferred_replicas_lead_and_no_election_is_unclean() {
    let (mut running, _) = filled(&[]);
    running.create_topic_through(ALL[0], "single", 3, 1);
    running.create_topic_through(ALL[0], "spread", 3, 3);
    let mut bench = ended(&running, true);
    start(&mut bench, &ORDERS[0], 0);
    assert_whole(&mut bench, "healthy");
    for (.., state) in bench.world.broker(ALL[0]).unwrap().image().partitions() {
        assert_eq!(state.leader, Some(state.replicas[0]));
    }
    let is_unclean = |event: &ClusterEvent| {
        matches!(event, ClusterEvent::PartitionChanged { unclean: true, .. })
    };
    assert_eq!(
        bench
            .world
            .events()
            .iter()
            .find(|(.., event)| is_unclean(event)),
        None
    );
}
