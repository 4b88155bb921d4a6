//! An idle cluster sleeps: its brokers exchange nothing. It takes records at once, notices a
//! failure as soon as a busy one does, and keeps the timers of its logs.

use crate::support::{self, Bench};
use tabmq_base::event::ClusterEvent;
use tabmq_base::time::Duration;
use tabmq_base::types::BrokerId;
use tabmq_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig,
};
use tabmq_protocol::messages::*;
use tabmq_protocol::{Response, StrBytes};
use tabmq_sim::{Latencies, World};

const SECOND: Duration = Duration::from_secs(1);
const DAY: Duration = Duration::from_secs(24 * 3600);

fn sleeps(world: &World) -> bool {
    world
        .ids()
        .into_iter()
        .all(|id| world.broker(id).is_some_and(|broker| broker.is_asleep()))
}

/// Three brokers that sleep, with a record in each of three partitions.
fn asleep(seed: u64) -> Bench {
    asleep_with(Bench::new(seed, 3))
}

fn asleep_with(mut bench: Bench) -> Bench {
    bench.world.let_sleep();
    bench.ready();
    bench.create_topic_through(BrokerId(1), "orders", 3, 3);
    bench.settled("orders", 3, 3);
    for partition in 0..3 {
        bench.produce(
            bench.leader("orders", partition),
            "orders",
            partition,
            b"first",
        );
    }
    bench.world.run_until(10 * SECOND, "sleep", sleeps);
    bench
}

fn frames(bench: &Bench) -> u64 {
    let of = |id| {
        bench
            .world
            .broker(id)
            .unwrap()
            .metrics()
            .meters
            .frames_in_per_sec
    };
    bench.world.ids().into_iter().map(of).sum()
}

/// Elections, fencing, pauses and changes of an ISR among the events from this index on.
fn disturbances(bench: &Bench, from: usize) -> Vec<ClusterEvent> {
    use ClusterEvent::*;
    let events = bench.world.events()[from..]
        .iter()
        .map(|(_, _, event)| event.clone());
    events
        .filter(|event| {
            matches!(
                event,
                QuorumRole { .. } | BrokerFenced { .. } | Paused { .. } | PartitionChanged { .. }
            )
        })
        .collect()
}

#[test]
fn sleeping_brokers_exchange_nothing_for_a_day() {
    let mut bench = asleep(1);
    // After an hour they wake once, for a snapshot of the metadata.
    bench.world.run_for(DAY / 12);
    let before = frames(&bench);
    let events = bench.world.events().len();
    bench.world.run_for(DAY);
    assert_eq!(frames(&bench), before);
    assert_eq!(disturbances(&bench, events), []);
}

#[test]
fn after_a_sleep_of_any_length_a_record_is_acked_at_once_and_nothing_is_elected() {
    for seed in 0..4 {
        let mut bench = asleep(seed);
        let events = bench.world.events().len();
        for (round, ms) in [0, 1, 90, 199, 350, 600, 999, 1300, 9000, 40_000, 4_000_000]
            .into_iter()
            .enumerate()
        {
            bench.world.run_until(10 * SECOND, "sleep", sleeps);
            bench.world.run_for(Duration::from_millis(ms));
            let begun = bench.world.now();
            let partition = round as i32 % 3;
            bench.produce(
                bench.leader("orders", partition),
                "orders",
                partition,
                b"next",
            );
            assert!(
                bench.world.now().since(begun) < SECOND / 5,
                "seed {seed}, after {ms} ms"
            );
            assert!(!sleeps(&bench.world));
        }
        bench.world.run_for(60 * SECOND);
        assert_eq!(disturbances(&bench, events), [], "seed {seed}");
    }
}

#[test]
fn a_sleeping_broker_serves_clients() {
    let mut bench = asleep(2);
    let request = MetadataRequest::default().with_topics(None);
    let Response::Metadata(response) = bench.ask(BrokerId(2), 9, request.into()) else {
        panic!()
    };
    assert_eq!(response.brokers.len(), 3);
    assert!(sleeps(&bench.world));
    assert_eq!(
        bench.fetch(bench.leader("orders", 0), "orders", 0),
        [b"first".to_vec()]
    );
}

#[test]
fn a_broker_that_crashes_in_sleep_is_replaced_and_the_others_stay_awake_until_it_is_back() {
    for partition in 0..3 {
        let mut bench = asleep(3);
        bench.world.run_for(60 * SECOND);
        let old = bench.leader("orders", partition);
        bench.world.crash(old);
        bench.world.run_for(3 * SECOND);
        let new = bench.leader("orders", partition);
        assert_ne!(new, old);
        bench.produce(new, "orders", partition, b"second");
        bench.world.run_for(10 * SECOND);
        assert!(!bench.world.broker(new).unwrap().is_idle(bench.world.now()));
        bench.world.start(old);
        bench.settled("orders", 3, 3);
        bench.world.run_until(20 * SECOND, "sleep", sleeps);
    }
}

#[test]
fn what_a_link_has_lost_is_repeated_before_the_cluster_sleeps_again() {
    for (from, to) in [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)] {
        let mut configs = support::configs(3);
        for config in &mut configs {
            // Kafka's defaults, which are longer than the time to fall asleep.
            config.set("request.timeout.ms", "30000").unwrap();
            config.set("replica.lag.time.max.ms", "30000").unwrap();
        }
        let world = World::new(5, support::START, configs, Latencies::default());
        let mut bench = asleep_with(Bench { world });
        let events = bench.world.events().len();
        bench.world.set_cut(BrokerId(from), BrokerId(to), true);
        for partition in 0..3 {
            assert_eq!(
                bench
                    .try_produce(
                        bench.leader("orders", partition),
                        "orders",
                        partition,
                        b"second",
                        1
                    )
                    .0,
                0
            );
        }
        bench.world.set_cut(BrokerId(from), BrokerId(to), false);
        bench.world.run_for(60 * SECOND);
        assert!(
            sleeps(&bench.world),
            "{from} to {to}: {:?}",
            disturbances(&bench, events)
        );
        bench.settled("orders", 3, 3);
        for partition in 0..3 {
            assert_eq!(
                bench
                    .fetch(bench.leader("orders", partition), "orders", partition)
                    .len(),
                2
            );
        }
    }
}

#[test]
fn retention_goes_on_in_sleep() {
    let mut bench = asleep(4);
    let text = StrBytes::from_static_str;
    let config = AlterableConfig::default()
        .with_name(text("retention.ms"))
        .with_value(Some(text("600000")));
    let topic = AlterConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name(text("orders"))
        .with_configs(vec![config]);
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![topic]);
    let Response::IncrementalAlterConfigs(response) = bench.ask(BrokerId(1), 1, request.into())
    else {
        panic!()
    };
    assert_eq!(response.responses[0].error_code, 0);
    bench.world.run_until(10 * SECOND, "sleep", sleeps);
    let events = bench.world.events().len();
    bench.world.run_for(1200 * SECOND);
    let since = &bench.world.events()[events..];
    assert!(
        since
            .iter()
            .any(|(_, _, event)| matches!(event, ClusterEvent::SegmentsDeleted { .. }))
    );
    assert_eq!(disturbances(&bench, events), []);
    assert!(sleeps(&bench.world));
}
