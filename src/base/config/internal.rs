//! The table of internal topics: their names, their coordinators, and the configs that they are
//! created with. Code that treats internal topics differently must ask this module.
//!
//! Each coordinator (of groups, transactions, share groups) keeps its state in one internal topic.
//! The broker that leads a partition of the topic coordinates the groups or transactions in that
//! partition. The quorum's log has a similar name, but is not a topic.

use super::BrokerConfig;

/// The kinds of keys that have a coordinator, with FindCoordinator's `KeyType`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyType {
    /// Groups, by group id.
    Group = 0,
    /// Transactions, by transactional id.
    Transaction = 1,
    /// Partitions of share groups, by group id, topic id and partition.
    Share = 2,
}

/// An internal topic: one row of `INTERNAL_TOPICS`.
#[derive(Debug, PartialEq, Eq)]
pub struct InternalTopic {
    /// The topic's name.
    pub name: &'static str,
    /// The kind of keys whose state the topic has.
    pub keys: KeyType,
    /// The broker config that sets the number of partitions.
    partitions: &'static str,
    /// The broker config that sets the number of replicas.
    replication_factor: &'static str,
    /// The topic configs.
    configs: &'static [(&'static str, Value)],
}

/// A topic config's value.
#[derive(Debug, PartialEq, Eq)]
enum Value {
    /// A fixed value.
    Is(&'static str),
    /// The value of this broker config.
    Of(&'static str),
}

/// The arguments for creating an internal topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Creation {
    /// Number of partitions.
    pub partitions: i32,
    /// Number of replicas of each partition.
    pub replication_factor: i16,
    /// The topic configs.
    pub configs: Vec<(&'static str, String)>,
}

/// The name of the quorum's log. It does not appear in the brokers' metadata, and no topic may have
/// this name.
pub const METADATA_TOPIC: &str = crate::types::METADATA_TOPIC;

/// Groups and their committed offsets.
pub const OFFSETS_TOPIC: &InternalTopic = &InternalTopic {
    name: crate::types::OFFSETS_TOPIC,
    keys: KeyType::Group,
    partitions: "offsets.topic.num.partitions",
    replication_factor: "offsets.topic.replication.factor",
    configs: &[
        ("cleanup.policy", Value::Is("compact")),
        ("compression.type", Value::Is("producer")),
        ("segment.bytes", Value::Of("offsets.topic.segment.bytes")),
    ],
};

/// Producers' transactions.
pub const TRANSACTIONS_TOPIC: &InternalTopic = &InternalTopic {
    name: "__transaction_state",
    keys: KeyType::Transaction,
    partitions: "transaction.state.log.num.partitions",
    replication_factor: "transaction.state.log.replication.factor",
    configs: &[
        ("cleanup.policy", Value::Is("compact")),
        ("compression.type", Value::Is("uncompressed")),
        (
            "min.insync.replicas",
            Value::Of("transaction.state.log.min.isr"),
        ),
        (
            "segment.bytes",
            Value::Of("transaction.state.log.segment.bytes"),
        ),
        ("unclean.leader.election.enable", Value::Is("false")),
    ],
};

/// How far share groups are in each partition.
pub const SHARES_TOPIC: &InternalTopic = &InternalTopic {
    name: "__share_group_state",
    keys: KeyType::Share,
    partitions: "share.coordinator.state.topic.num.partitions",
    replication_factor: "share.coordinator.state.topic.replication.factor",
    configs: &[
        // Each record here has the whole state of its key. In Kafka a record may have only a part
        // of it, so Kafka's coordinator itself deletes obsolete records, and the policy is
        // `delete`.
        ("cleanup.policy", Value::Is("compact")),
        ("compression.type", Value::Is("producer")),
        (
            "min.insync.replicas",
            Value::Of("share.coordinator.state.topic.min.isr"),
        ),
        (
            "segment.bytes",
            Value::Of("share.coordinator.state.topic.segment.bytes"),
        ),
    ],
};

/// All internal topics, with the configs that Kafka creates them with.
pub const INTERNAL_TOPICS: &[&InternalTopic] = &[OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC];

impl InternalTopic {
    /// The internal topic of this name.
    pub fn named(name: &str) -> Option<&'static InternalTopic> {
        INTERNAL_TOPICS
            .iter()
            .copied()
            .find(|topic| topic.name == name)
    }

    /// The arguments with which `broker` creates the topic.
    pub fn creation(&self, broker: &BrokerConfig) -> Creation {
        let value = |name| broker.value(name).unwrap_or_default();
        let configs = self.configs.iter().map(|(name, given)| match given {
            Value::Is(word) => (*name, (*word).to_owned()),
            Value::Of(config) => (*name, value(config).into_owned()),
        });
        Creation {
            partitions: value(self.partitions).parse().unwrap_or(-1),
            replication_factor: value(self.replication_factor).parse().unwrap_or(-1),
            configs: configs.collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Profile, check_topic_configs};
    use crate::types::BrokerId;

    #[test]
    fn every_internal_topic_is_created_with_configs_that_exist() {
        for profile in [Profile::Kafka, Profile::Lab] {
            let broker = BrokerConfig::new(profile, BrokerId(1), vec![BrokerId(1)]);
            for topic in INTERNAL_TOPICS {
                let creation = topic.creation(&broker);
                assert!(
                    creation.partitions > 0 && creation.replication_factor == 3,
                    "{creation:?}"
                );
                let own = creation
                    .configs
                    .into_iter()
                    .map(|(name, value)| (name.to_owned(), value));
                assert_eq!(
                    check_topic_configs(&broker, &own.collect()),
                    Ok(()),
                    "{}",
                    topic.name
                );
                assert_eq!(InternalTopic::named(topic.name), Some(*topic));
            }
        }
    }
}
