//! The partitions and live brokers of the cluster, as this broker knows them: names and ids of
//! partitions, their leaders, and the brokers that may join an ISR.

use tabmq_base::config::InternalTopic;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{
    BrokerEpoch, BrokerId, LeaderEpoch, LogId, PartitionEpoch, PartitionIndex, TopicId, TopicName,
    TopicPartition, Uuid,
};
use tabmq_protocol::{ErrorCode, messages};

use super::spec::{LiveBroker, PartitionSpec};

/// A partition, hosted here or not.
#[derive(Debug, Clone)]
pub(crate) struct KnownPartition {
    pub(crate) tp: TopicPartition,
    leader: Option<BrokerId>,
    leader_epoch: LeaderEpoch,
    partition_epoch: PartitionEpoch,
}

impl KnownPartition {
    /// The leader and its epoch.
    pub(crate) fn leader(&self) -> Option<(BrokerId, LeaderEpoch)> {
        Some((self.leader?, self.leader_epoch))
    }
}

/// All partitions of the cluster, and the brokers that are alive.
#[derive(Debug, Clone, Default)]
pub(crate) struct Directory {
    partitions: SortedMap<LogId, KnownPartition>,
    topics: SortedMap<TopicName, TopicId>,
    /// `None` before the first `set_live`; until then every broker counts as alive.
    live: Option<SortedMap<BrokerId, LiveBroker>>,
}

impl Directory {
    /// Stores the state of a partition, unless a later one is known.
    pub(crate) fn learn(&mut self, spec: &PartitionSpec) {
        let known = KnownPartition {
            tp: spec.tp.clone(),
            leader: spec.leader,
            leader_epoch: spec.leader_epoch,
            partition_epoch: spec.partition_epoch,
        };
        let id = spec.log_id();
        if self
            .partitions
            .get(&id)
            .is_none_or(|old| old.partition_epoch <= known.partition_epoch)
        {
            self.partitions.insert(id, known);
        }
        self.topics.insert(spec.tp.topic.clone(), spec.topic_id);
    }

    /// Forgets a partition that was deleted.
    pub(crate) fn forget(&mut self, log: LogId) {
        let Some(KnownPartition { tp, .. }) = self.partitions.remove(&log) else {
            return;
        };
        // A later topic may have the same name.
        if self.topics.get(&tp.topic) == Some(&log.topic_id) && !self.has_topic(log.topic_id) {
            self.topics.remove(&tp.topic);
        }
    }

    /// Replaces the set of live brokers.
    pub(crate) fn set_live(&mut self, brokers: Vec<LiveBroker>) {
        self.live = Some(
            brokers
                .into_iter()
                .map(|broker| (broker.id, broker))
                .collect(),
        );
    }

    fn has_topic(&self, topic_id: TopicId) -> bool {
        let first = LogId {
            topic_id,
            partition: PartitionIndex(i32::MIN),
        };
        self.partitions
            .range(first..)
            .next()
            .is_some_and(|(log, _)| log.topic_id == topic_id)
    }

    /// The partition that a request names by topic id or by topic name.
    pub(crate) fn resolve(
        &self,
        by_id: bool,
        name: &messages::TopicName,
        topic_id: Uuid,
        partition: i32,
    ) -> Result<(LogId, &KnownPartition), ErrorCode> {
        let partition = PartitionIndex(partition);
        let topic_id = if by_id {
            TopicId(topic_id)
        } else {
            let topic_id = self.topics.get(&TopicName::from(name.as_str())).copied();
            topic_id.ok_or(ErrorCode::UnknownTopicOrPartition)?
        };
        let log = LogId {
            topic_id,
            partition,
        };
        match self.partitions.get(&log) {
            Some(known) => Ok((log, known)),
            None if by_id && !self.has_topic(topic_id) => Err(ErrorCode::UnknownTopicId),
            None => Err(ErrorCode::UnknownTopicOrPartition),
        }
    }

    /// The partition that a request names by its topic's name.
    pub(crate) fn named(
        &self,
        topic: &messages::TopicName,
        partition: i32,
    ) -> Result<LogId, ErrorCode> {
        self.resolve(false, topic, Uuid::nil(), partition)
            .map(|(log, _)| log)
    }

    /// A partition's log.
    pub(crate) fn log_id(&self, tp: &TopicPartition) -> Option<LogId> {
        let topic_id = *self.topics.get(&tp.topic)?;
        Some(LogId {
            topic_id,
            partition: tp.partition,
        })
    }

    /// The name of a partition's topic.
    pub(crate) fn topic_of(&self, log: LogId) -> Option<&TopicName> {
        self.partitions.get(&log).map(|known| &known.tp.topic)
    }

    /// The leader of a partition and its epoch, if known.
    pub(crate) fn leader(&self, log: LogId) -> Option<(BrokerId, LeaderEpoch)> {
        self.partitions.get(&log)?.leader()
    }

    /// The address of a live broker.
    pub(crate) fn endpoint(&self, broker: BrokerId) -> Option<&LiveBroker> {
        self.live.as_ref()?.get(&broker)
    }

    /// True if the broker is alive, or if the live brokers are not known yet.
    pub(crate) fn is_alive(&self, broker: BrokerId) -> bool {
        self.live
            .as_ref()
            .is_none_or(|live| live.contains_key(&broker))
    }

    /// True if `epoch` is from before the broker's current registration.
    pub(crate) fn is_stale(&self, broker: BrokerId, epoch: Option<BrokerEpoch>) -> bool {
        self.endpoint(broker)
            .zip(epoch)
            .is_some_and(|(live, epoch)| epoch < live.epoch)
    }

    /// True when the broker may join an ISR (KIP-841, KIP-903).
    pub(crate) fn is_eligible(&self, broker: BrokerId, epoch: Option<BrokerEpoch>) -> bool {
        let live = self
            .live
            .as_ref()
            .filter(|_| !mutated(Mutation::AcceptIneligibleReplica));
        let Some(live) = live else { return true };
        live.get(&broker)
            .is_some_and(|live| epoch.is_none_or(|epoch| epoch == live.epoch))
    }
}

/// True for topics that only brokers write.
pub(crate) fn is_internal(topic: &TopicName) -> bool {
    InternalTopic::named(topic.as_str()).is_some()
}

/// Converts a leader epoch of the protocol, where -1 means none.
pub(crate) fn epoch_of(epoch: i32) -> Option<LeaderEpoch> {
    (epoch >= 0).then_some(LeaderEpoch(epoch))
}
