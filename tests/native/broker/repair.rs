//! Every replica is damaged: together they still serve each record that one of them has.

use tabmq_base::rng::Rng;
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LogId, Offset};
use tabmq_protocol::batch::BatchHeader;
use tabmq_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use tabmq_protocol::messages::{FetchRequest, TopicName};
use tabmq_protocol::{ErrorCode, encode_request};
use tabmq_sim::{Latencies, World};

use crate::support::{Bench, START, all_values, configs, leader_in};

const RECORDS: u8 = 24;
/// Opening finds all damage in one large segment. With small ones, most is found by reading.
const SEGMENT_BYTES: [&str; 2] = ["1048576", "1024"];

fn value(offset: u8) -> Vec<u8> {
    vec![offset; 200]
}

/// A cluster that has ended, with the topic `t`, its log and its replicas.
fn stored(replicas: usize, segment_bytes: &str) -> (World, LogId, Vec<BrokerId>) {
    let mut configs = configs(3);
    configs
        .iter_mut()
        .for_each(|config| config.set("log.segment.bytes", segment_bytes).unwrap());
    let mut bench = Bench {
        world: World::new(1, START, configs, Latencies::default()),
    };
    bench.ready();
    bench.create_topic_through(BrokerId(1), "t", 1, replicas as i16);
    bench.settled("t", 1, replicas);
    for offset in 0..RECORDS {
        bench.produce(bench.leader("t", 0), "t", 0, &value(offset));
    }
    let mut world = bench.world;
    let (topic_id, _, partition, state) = world
        .broker(BrokerId(1))
        .unwrap()
        .image()
        .partitions()
        .next()
        .unwrap();
    let replicas = state.replicas.clone();
    world.ids().into_iter().for_each(|id| world.crash(id));
    (
        world,
        LogId {
            topic_id,
            partition,
        },
        replicas,
    )
}

fn start_with_damage(world: &World, log: LogId, damage: &[(BrokerId, u8)]) -> Bench {
    let mut bench = Bench {
        world: world.clone(),
    };
    for (id, offset) in damage {
        let storage = bench.world.storage_mut(*id).unwrap();
        assert!(
            storage.corrupt_chunk(log, Offset(i64::from(*offset)), |bytes| bytes[100] =
                !offset)
        );
    }
    world.ids().into_iter().for_each(|id| bench.world.start(id));
    bench.ready();
    bench
}

/// Reads as a consumer does. `None` stands for a record that the broker skips as lost.
fn read(bench: &mut Bench) -> Vec<Option<Vec<u8>>> {
    let mut found = Vec::new();
    for _ in 0..1000 {
        bench.world.run_for(Duration::from_millis(5));
        let Some(leader) = leader_in(bench.world.broker(BrokerId(1)).unwrap(), "t", 0) else {
            continue;
        };
        let data = bench.fetch_at(leader, "t", 0, found.len() as i64, 0);
        let first = BatchHeader::parse(data.records.as_deref().unwrap_or_default());
        match ErrorCode::try_from_code(data.error_code) {
            None if first.is_ok_and(|header| header.is_control()) => found.push(None),
            None => found.extend(all_values(data).into_iter().map(Some)),
            Some(ErrorCode::CorruptMessage) => panic!("offset {} stops consumers", found.len()),
            Some(_) => {}
        }
        if found.len() == usize::from(RECORDS) {
            break;
        }
    }
    found
}

/// Sends a fetch. Waiting for the response could take as long as a whole repair.
fn ask_for_record(world: &mut World, broker: BrokerId, offset: i64) {
    let partition = FetchPartition::default()
        .with_fetch_offset(offset)
        .with_partition_max_bytes(1 << 20);
    let topic = FetchTopic::default()
        .with_topic(TopicName("t".into()))
        .with_partitions(vec![partition]);
    let request = FetchRequest::default()
        .with_max_bytes(1 << 20)
        .with_topics(vec![topic]);

    let conn = world.connect(broker);
    world.send(
        conn,
        encode_request(11, 1, Some("bench"), request.into()).unwrap(),
    );
}

fn missing(found: &[Option<Vec<u8>>]) -> Vec<u8> {
    (0..RECORDS)
        .filter(|offset| found.get(usize::from(*offset)) != Some(&Some(value(*offset))))
        .collect()
}

#[test]
fn replicas_that_are_damaged_in_different_places_repair_each_other() {
    for (count, segment_bytes) in [2, 3]
        .into_iter()
        .flat_map(|count| SEGMENT_BYTES.map(|bytes| (count, bytes)))
    {
        let (world, log, replicas) = stored(count, segment_bytes);
        for seed in 0..40 {
            let mut rng = Rng::new(seed);
            let mut offsets = Vec::from_iter(0..RECORDS);
            let victims = replicas
                .iter()
                .cycle()
                .take(count * (1 + seed as usize % 3));
            let damage = Vec::from_iter(victims.map(|id| {
                (
                    *id,
                    offsets.remove(rng.below(offsets.len() as u64) as usize),
                )
            }));
            let mut bench = start_with_damage(&world, log, &damage);
            assert_eq!(
                missing(&read(&mut bench)),
                [0; 0],
                "segments of {segment_bytes} bytes, {damage:?}"
            );
            bench.settled("t", 1, count);
        }
    }
}

#[test]
fn a_record_that_no_replica_has_costs_only_itself() {
    for (count, segment_bytes) in [2, 3]
        .into_iter()
        .flat_map(|count| SEGMENT_BYTES.map(|bytes| (count, bytes)))
    {
        let (world, log, replicas) = stored(count, segment_bytes);
        let mut bench = start_with_damage(
            &world,
            log,
            &Vec::from_iter(replicas.iter().map(|id| (*id, 7))),
        );
        assert_eq!(
            missing(&read(&mut bench)),
            [7],
            "{count} replicas, segments of {segment_bytes} bytes"
        );
        bench.settled("t", 1, count);
        assert_eq!(
            bench.produce(bench.leader("t", 0), "t", 0, b"more"),
            i64::from(RECORDS)
        );
    }
}

#[test]
fn a_repair_that_is_interrupted_at_any_moment_loses_nothing() {
    for segment_bytes in SEGMENT_BYTES {
        let (world, log, ids) = stored(2, segment_bytes);
        let mut repairing = start_with_damage(
            &world,
            log,
            &[(ids[0], 2), (ids[0], 12), (ids[1], 5), (ids[1], 15)],
        );
        let mut truncated = 0;
        for step in 0..150 {
            if let Some(leader) = leader_in(repairing.world.broker(ids[0]).unwrap(), "t", 0) {
                ask_for_record(&mut repairing.world, leader, 2);
            }
            repairing.world.run_for(Duration::from_millis(1));
            let is_short =
                |id: &BrokerId| repairing.world.storage(*id).unwrap().chunks(log).len() < 12;
            truncated += usize::from(ids.iter().any(is_short));
            let mut ended = repairing.world.clone();
            world.ids().into_iter().for_each(|id| {
                if step % 2 == 0 {
                    ended.crash(id)
                } else {
                    ended.halt(id)
                }
            });
            ended.run_for(Duration::from_secs(1));
            let found = read(&mut start_with_damage(&ended, log, &[]));
            assert_eq!(
                missing(&found),
                [0; 0],
                "segments of {segment_bytes} bytes, step {step}"
            );
        }
        assert!(truncated > 0);
    }
}
