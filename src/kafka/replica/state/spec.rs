//! The types in which the broker describes the cluster to its replicas, and the replicas describe
//! role changes to the coordinators.

use bytes::Bytes;

use tabmq_base::config::TopicConfig;
use tabmq_base::types::{
    BrokerEpoch, BrokerId, LeaderEpoch, LogId, Offset, PartitionEpoch, ProducerId, TopicId,
    TopicPartition,
};

/// The state of a partition in the metadata log.
#[derive(Debug, Clone, PartialEq)]
pub struct PartitionSpec {
    /// Topic name and partition index.
    pub tp: TopicPartition,
    /// The id of the topic.
    pub topic_id: TopicId,
    /// The leader. `None` while no replica of the ISR is alive.
    pub leader: Option<BrokerId>,
    /// Incremented with each election.
    pub leader_epoch: LeaderEpoch,
    /// Incremented with each change of this state.
    pub partition_epoch: PartitionEpoch,
    /// Replicas, preferred leader first.
    pub replicas: Vec<BrokerId>,
    /// The in-sync replicas.
    pub isr: Vec<BrokerId>,
    /// The topic's configuration, with defaults filled in.
    pub config: TopicConfig,
}

impl PartitionSpec {
    /// The id of the partition's log, the same on each replica.
    pub fn log_id(&self) -> LogId {
        LogId {
            topic_id: self.topic_id,
            partition: self.tp.partition,
        }
    }
}

/// A broker that is registered, unfenced and not shutting down: it may join an ISR (KIP-841,
/// KIP-903).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveBroker {
    /// The broker's id.
    pub id: BrokerId,
    /// The epoch of its registration.
    pub epoch: BrokerEpoch,
    /// The host name that clients connect to.
    pub host: String,
    /// The port that clients connect to.
    pub port: u16,
    /// `broker.rack`.
    pub rack: Option<String>,
}

/// A transaction's marker that was appended to a partition of an internal topic, for the topic's
/// coordinator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MarkerWritten {
    /// The partition.
    pub tp: TopicPartition,
    /// The offset after the marker.
    pub end: Offset,
    /// The producer whose transaction has ended.
    pub producer_id: ProducerId,
    /// True for a commit, false for an abort.
    pub commit: bool,
}

/// A change of this broker's role in a partition of an internal topic. Coordinators load and unload
/// their state by it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RoleChange {
    /// This broker has become the leader.
    BecameLeader {
        /// The partition.
        tp: TopicPartition,
        /// The leader epoch.
        epoch: LeaderEpoch,
    },
    /// This broker is no longer the leader in `epoch`.
    Resigned {
        /// The partition.
        tp: TopicPartition,
        /// The last leader epoch in which it led.
        epoch: LeaderEpoch,
    },
    /// This broker still leads, but a write has failed: the records from `end` on are lost.
    CutBack {
        /// The partition.
        tp: TopicPartition,
        /// The leader epoch.
        epoch: LeaderEpoch,
        /// The new log end offset.
        end: Offset,
    },
}

/// Identifies a coordinator's read that waits for storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LocalReadId(pub u64);

/// The result of a coordinator's read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LocalRead {
    /// Whole batches from the offset on; empty at the log end.
    Batches(Bytes),
    /// `take_local_reads` will return the batches.
    Pending(LocalReadId),
}
