//! After the last fault the cluster recovers: every partition has a leader, all its replicas are in
//! sync and have every record, and all brokers have the same metadata (openraft's turmoil tests:
//! heal, then require progress). Each function here describes what has not happened yet. `run` sets
//! the deadline, in virtual time.

use tabmq_broker::Broker;

use super::{History, World};

/// Describes the first broker, leader or ISR that has not recovered; `None` if all have.
pub fn metadata_caught_up(world: &World) -> Option<String> {
    let mut replayed = None;
    for id in world.ids() {
        let Some(broker) = world.broker(id).filter(|broker| Broker::is_running(broker)) else {
            return Some(format!("broker {id} does not run"));
        };
        if *replayed.get_or_insert(broker.replayed()) != broker.replayed() {
            return Some(format!(
                "broker {id} has replayed {} of the metadata",
                broker.replayed()
            ));
        }

        let quorum = broker.quorum();
        if quorum
            .voter_directory(id)
            .is_some_and(|directory| !directory.is_nil() && directory != quorum.directory())
        {
            return Some(format!(
                "broker {id} is a voter with a storage that it has lost"
            ));
        }

        for (_, topic, partition, state) in broker.image().partitions() {
            if state.leader.is_none() || state.isr.len() != state.replicas.len() {
                let name = &topic.name;
                return Some(format!("broker {id} has {name}-{partition} as {state:?}"));
            }
        }
    }
    None
}

/// Like `metadata_caught_up`, but every replica must also have exactly the committed records.
pub(crate) fn all_caught_up(world: &World, history: &History) -> Option<String> {
    if let Some(missing) = metadata_caught_up(world) {
        return Some(missing);
    }

    for id in world.ids() {
        let Some(broker) = world.broker(id) else {
            continue;
        };
        for (topic_id, topic, partition, state) in broker.image().partitions() {
            if !state.replicas.contains(&id) {
                continue;
            }
            let tp = tabmq_base::types::TopicPartition {
                topic: topic.name.clone(),
                partition,
            };
            let log = tabmq_base::types::LogId {
                topic_id,
                partition,
            };
            let end = history.log(log).map(|log| log.end()).unwrap_or_default();
            let status = broker.replicas().status(&tp);
            let caught_up = status.as_ref().is_some_and(|status| {
                status.log_end == end && status.high_watermark == end && status.durable_end == end
            });
            if !caught_up {
                return Some(format!("{tp} on broker {id} is not at {end}: {status:?}"));
            }
        }
    }
    None
}
