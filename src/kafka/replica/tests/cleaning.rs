//! When the cleaner looks for work.

use super::harness::*;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::BrokerId;
use tabmq_protocol::records::{BatchBuilder, BatchOptions};

const TOPICS: [&str; 2] = ["drafts", "notes"];
const VERSIONS: usize = 30;

fn compactions(cluster: &Cluster) -> usize {
    let events = cluster.events.iter();
    events
        .filter(|(_, event)| matches!(event, ClusterEvent::LogCompacted { .. }))
        .count()
}

#[test]
fn a_restart_cleans_the_stored_logs_before_the_backoff_is_over() {
    let mut cluster = Cluster::with_config(1, |config| {
        config.set("log.cleaner.backoff.ms", "15000").unwrap();
    });
    let partitions = TOPICS.map(|topic| {
        cluster.create_with(topic, &[1], |config| {
            config.compact = true;
            config.segment_bytes = 1024;
        })
    });
    cluster.run_for(20);
    for tp in partitions.iter().cycle().take(VERSIONS * TOPICS.len()) {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.push(1_000_000, Some(b"row"), Some(&[b'x'; 300]), &[]);
        let token = cluster.produce(1, tp, -1, batch.build());
        cluster.run_for(20);
        assert_eq!(cluster.produced(token).unwrap().error_code, 0);
    }
    cluster.run_for(5_000);
    assert_eq!(compactions(&cluster), 0, "new logs wait for the backoff");

    cluster.crash(BrokerId(1));
    cluster.start(BrokerId(1));
    cluster.run_for(1_900);
    assert_eq!(compactions(&cluster), 0, "the first clients come first");
    cluster.run_until(1_000, "both logs are compacted", |cluster| {
        compactions(cluster) == TOPICS.len()
    });
    for tp in &partitions {
        assert!(cluster.stored(1, tp).len() < VERSIONS / 3);
    }
}
