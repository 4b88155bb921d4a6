//! The share coordinator (KIP-932): each share group's progress in each partition, kept on
//! `__share_group_state`.
//!
//! The leader of a partition gives its records to the members of share groups (`tabmq_share`). It
//! reads the group's state here when the group begins to read the partition, and writes it after
//! each change. The state of a partition that no group has read yet is empty. A leader that reads
//! the state fences the leaders before it: they can no longer write.
//!
//! | file | contents |
//! |---|---|
//! | `shard` | one partition of the topic |
//! | `requests` | the five APIs: InitializeShareGroupState 0 and others |
//! | `schema` | the records, in Kafka's own format |

mod requests;
pub mod schema;
mod shard;

use std::fmt;

use tabmq_base::config::BrokerConfig;
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::Duration;
use tabmq_base::types::{LogId, PartitionIndex, TopicId};
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;

use super::runtime::{self, partition_for};
use shard::Shard;

/// The coordinator of the share groups' partitions whose state this broker leads.
pub type ShareCoordinator = runtime::Runtime<Shard>;
/// One turn on one partition.
type ShardTurn<'a> = runtime::ShardTurn<'a, Shard>;

/// State that the shards of all partitions share.
#[derive(Debug, Clone)]
pub struct Shared {
    write_timeout: Duration,
    /// The number of partitions of `__share_group_state`.
    partitions: usize,
}

/// A partition, as one share group reads it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ShareKey {
    /// The group.
    pub group: String,
    /// The partition.
    pub log: LogId,
}

impl fmt::Display for ShareKey {
    /// The key with which FindCoordinator finds the coordinator.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}:{}:{}",
            self.group, self.log.topic_id, self.log.partition
        )
    }
}

/// A share group's progress in a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareState {
    /// The group's epoch when its offset was last altered. A leader that has read an earlier state
    /// can't write.
    pub epoch: i32,
    /// A leader with an earlier epoch can't write.
    pub leader_epoch: i32,
    /// The first offset that is not finished. -1 if the group has not begun.
    pub start: i64,
    /// The number of offsets from `start` on that are finished.
    pub finished: i32,
    /// The records from `start` on that were delivered before.
    pub batches: Vec<StateBatch>,
}

impl Default for ShareState {
    fn default() -> Self {
        Self {
            epoch: 0,
            leader_epoch: -1,
            start: -1,
            finished: 0,
            batches: Vec::new(),
        }
    }
}

/// Consecutive offsets in the same state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateBatch {
    /// The first offset.
    pub first: i64,
    /// The last offset.
    pub last: i64,
    /// 0 available, 2 acknowledged, 4 archived.
    pub state: i8,
    /// How often the records were delivered.
    pub deliveries: i16,
}

impl ShareCoordinator {
    /// A coordinator without partitions.
    pub fn new(config: &BrokerConfig) -> Self {
        let partitions = config.value("share.coordinator.state.topic.num.partitions");
        let partitions = partitions.and_then(|count| count.parse().ok()).unwrap_or(1);
        Self::leading_nothing(Shared {
            write_timeout: config.request_timeout(),
            partitions,
        })
    }

    /// Sets the number of partitions of `__share_group_state`, once it exists.
    pub fn set_partitions(&mut self, partitions: Option<usize>) {
        self.shared.partitions = partitions.unwrap_or(self.shared.partitions).max(1);
    }

    /// Deletes the states of deleted topics.
    pub fn topics_deleted(&mut self, turn: &mut Turn<'_>, topics: &[TopicId]) {
        let topics: SortedSet<TopicId> = topics.iter().copied().collect();
        for partition in self.led() {
            self.on_shard(turn, partition, |shard, turn| {
                shard.delete(turn, |key| topics.contains(&key.log.topic_id));
            });
        }
    }

    /// The partition that has the state of `key`, or the reason why this broker does not serve it.
    fn partition_of(&self, key: &ShareKey) -> Result<PartitionIndex, ErrorCode> {
        if key.log.partition.0 < 0 || !super::fits_schema(&key.group) {
            return Err(ErrorCode::InvalidRequest);
        }
        let partition = partition_for(&key.to_string(), self.shared.partitions);
        self.check_serves(partition).map(|()| partition)
    }
}
