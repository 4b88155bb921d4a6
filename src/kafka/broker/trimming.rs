//! Lets the host delete old records for `reset` and `advanceTime` (`www/sdk/cluster/logs.js`).
//! These calls are not requests, so faults, quotas and a hold of the clients don't affect them.

use serde::Serialize;

use tabmq_base::config::InternalTopic;
use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, TopicName};
use tabmq_effects::Turn;
use tabmq_replica::Trim;

use super::Broker;

/// The partitions that clients write, as one broker knows them.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LogList {
    /// How far it has replayed the metadata log. `None` while it can't vouch for its metadata.
    replayed: Option<i64>,
    date: i64,
    retention_check_ms: u64,
    partitions: Vec<ListedPartition>,
}

/// One partition in a `LogList`.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ListedPartition {
    topic: TopicName,
    topic_id: String,
    index: i32,
    replicas: Vec<i32>,
    epoch: i32,
    /// `None` unless this broker leads the partition in that epoch.
    log: Option<ListedLog>,
}

/// The offsets and the retention of a partition's log.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ListedLog {
    start: i64,
    high_watermark: i64,
    end: i64,
    retention_ms: Option<f64>,
}

impl Broker {
    /// Lists all partitions but those of Kafka's internal topics.
    pub fn list_logs(&self, now: Instant) -> LogList {
        let of_clients = self
            .image
            .partitions()
            .filter(|(_, topic, ..)| InternalTopic::named(topic.name.as_str()).is_none());
        let partitions = of_clients.map(|(topic_id, topic, partition, state)| {
            let led = self.replicas.led_log(LogId {
                topic_id,
                partition,
            });
            ListedPartition {
                topic: topic.name.clone(),
                topic_id: topic_id.0.to_string(),
                index: partition.0,
                replicas: state.replicas.iter().map(|id| id.0).collect(),
                epoch: state.leader_epoch.0,
                log: led
                    .filter(|log| log.epoch == state.leader_epoch)
                    .map(|log| ListedLog {
                        start: log.start.0,
                        high_watermark: log.high_watermark.0,
                        end: log.end.0,
                        retention_ms: log.retention.map(|retention| retention.as_millis() as f64),
                    }),
            }
        });

        LogList {
            replayed: (self.caught_up && !self.replicas.is_suspended()).then_some(self.replayed.0),
            date: self.skew().date(now).as_timestamp(),
            retention_check_ms: self.config.log_retention_check_interval().as_millis() as u64,
            partitions: partitions.collect(),
        }
    }

    /// Applies `trims` to this broker's replicas, and removes those that are done. Call it again
    /// with the remaining ones after each turn.
    pub fn trim_logs(&mut self, now: Instant, trims: &mut Vec<Trim>) {
        self.wake(now);
        self.replicas.trim(
            &mut Turn {
                now,
                fx: &mut self.fx,
            },
            trims,
        );
        self.settle(now);
    }

    /// Sends the responses that injected faults hold back, since a reset keeps their connections.
    pub fn end_delays(&mut self, now: Instant) {
        self.faults.end_delays(now);
        self.settle(now);
    }
}
