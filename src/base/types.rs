//! A type for every kind of number and name. A missing value is `None`; only `protocol/` uses the
//! protocol's `-1`.

use crate::coded;
use crate::coded::Coded;
use std::fmt;
use std::sync::Arc;

pub use uuid::Uuid;

/// The topic of the Raft log, which has the cluster's metadata.
pub const METADATA_TOPIC: &str = "__cluster_metadata";
/// The name of the topic with groups and their offsets.
pub(crate) const OFFSETS_TOPIC: &str = "__consumer_offsets";

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl From<$inner> for $name {
            fn from(value: $inner) -> Self {
                Self(value)
            }
        }
    };
}

number! {
    /// A broker's node id, which is also its id as a voter. Never negative.
    BrokerId(i32)
}
number! {
    /// The epoch the controller gives a broker at registration: the offset of its
    /// `RegisterBrokerRecord` (KIP-631).
    BrokerEpoch(i64)
}
number! {
    /// The position of a record in a partition, counted from 0. End offsets are exclusive.
    Offset(i64)
}
number! {
    /// Incremented with each election of a partition's or the quorum's leader (KIP-101; Raft calls
    /// it term).
    LeaderEpoch(i32)
}
number! {
    /// Incremented with each change of a partition in the metadata log. Fences old `AlterPartition`
    /// requests (KIP-497).
    PartitionEpoch(i32)
}
number! {
    /// The index of a partition in its topic, from 0.
    PartitionIndex(i32)
}
number! {
    /// An idempotent producer's id, unique in the cluster (KIP-98).
    ProducerId(i64)
}
number! {
    /// Fences older producers with the same producer id (KIP-98).
    ProducerEpoch(i16)
}
number! {
    /// Incremented with each rebalance of a consumer group.
    Generation(i32)
}

impl Offset {
    /// The first offset of every log.
    pub const ZERO: Offset = Offset(0);

    /// The offset `count` records later.
    pub fn plus(self, count: i64) -> Offset {
        Offset(self.0 + count)
    }
}

impl LeaderEpoch {
    /// The epoch after this one.
    pub fn next(self) -> LeaderEpoch {
        LeaderEpoch(self.0 + 1)
    }
}

impl ProducerEpoch {
    /// The epoch after this one. The largest epoch stays as it is.
    pub fn next(self) -> ProducerEpoch {
        ProducerEpoch(self.0.saturating_add(1))
    }
}

/// A topic's id (KIP-516): random, except for the metadata log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct TopicId(pub Uuid);

impl TopicId {
    /// The reserved id of `__cluster_metadata` (Kafka's `Uuid.METADATA_TOPIC_ID`).
    pub const METADATA: TopicId = TopicId(Uuid::from_u128(1));
}

impl fmt::Debug for TopicId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.simple())
    }
}

impl fmt::Display for TopicId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.simple())
    }
}

/// A topic's name. Cheap to clone.
#[derive(Clone, PartialEq, Eq, Hash, serde::Serialize)]
pub struct TopicName(Arc<str>);

/// Names are ordered by their text. Most comparisons are between clones, and so need no `memcmp`.
impl Ord for TopicName {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        if Arc::ptr_eq(&self.0, &other.0) {
            std::cmp::Ordering::Equal
        } else {
            self.0.cmp(&other.0)
        }
    }
}

impl PartialOrd for TopicName {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl TopicName {
    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<&str> for TopicName {
    fn from(name: &str) -> Self {
        Self(name.into())
    }
}

impl fmt::Debug for TopicName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for TopicName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A partition, named by its topic's name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
pub struct TopicPartition {
    /// The topic.
    pub topic: TopicName,
    /// The partition's index in the topic.
    pub partition: PartitionIndex,
}

impl TopicPartition {
    /// `topic`-`partition`.
    pub fn new(topic: impl Into<TopicName>, partition: i32) -> Self {
        Self {
            topic: topic.into(),
            partition: PartitionIndex(partition),
        }
    }
}

impl fmt::Debug for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

impl fmt::Display for TopicPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}

/// Identifies a log in a broker's storage. It has the topic id, so that a topic which is deleted
/// and created again gets a new log.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct LogId {
    /// The topic's id.
    pub topic_id: TopicId,
    /// The partition's index in the topic.
    pub partition: PartitionIndex,
}

impl LogId {
    /// The Raft log `__cluster_metadata-0`.
    pub const METADATA: LogId = LogId {
        topic_id: TopicId::METADATA,
        partition: PartitionIndex(0),
    };
    /// Not a partition: the id under which the metadata log's snapshots are stored (format:
    /// `quorum/snapshot.rs`).
    pub const SNAPSHOTS: LogId = LogId {
        topic_id: TopicId::METADATA,
        partition: PartitionIndex(1),
    };
}

/// By topic id, then by partition. Most comparisons are within a topic, and so need no `memcmp`.
impl Ord for LogId {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        let ours = self.topic_id.0.as_bytes();
        let theirs = other.topic_id.0.as_bytes();
        if u128::from_ne_bytes(*ours) == u128::from_ne_bytes(*theirs) {
            self.partition.0.cmp(&other.partition.0)
        } else {
            ours.cmp(theirs)
        }
    }
}

impl PartialOrd for LogId {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for LogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic_id, self.partition)
    }
}

impl fmt::Display for LogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic_id, self.partition)
    }
}

impl std::str::FromStr for LogId {
    type Err = ();

    /// Parses the format of `Display`.
    fn from_str(text: &str) -> Result<Self, ()> {
        let (topic, partition) = text.rsplit_once('-').ok_or(())?;
        Ok(LogId {
            topic_id: TopicId(Uuid::try_parse(topic).map_err(|_| ())?),
            partition: PartitionIndex(partition.parse().map_err(|_| ())?),
        })
    }
}

/// The compression codec of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Compression {
    /// Not compressed.
    #[default]
    None,
    /// gzip.
    Gzip,
    /// snappy.
    Snappy,
    /// lz4.
    Lz4,
    /// zstd.
    Zstd,
}

impl Compression {
    /// All codecs, in the order of their bits.
    pub const ALL: [Compression; 5] = [
        Compression::None,
        Compression::Gzip,
        Compression::Snappy,
        Compression::Lz4,
        Compression::Zstd,
    ];

    /// The codec in the lowest three bits of a batch's attributes.
    pub fn from_bits(bits: i16) -> Option<Compression> {
        Some(match bits & 7 {
            0 => Compression::None,
            1 => Compression::Gzip,
            2 => Compression::Snappy,
            3 => Compression::Lz4,
            4 => Compression::Zstd,
            _ => return None,
        })
    }

    /// The codec's value for the lowest three bits of a batch's attributes.
    pub fn bits(self) -> i16 {
        self as i16
    }

    /// The codec with this name in `compression.type`.
    pub(crate) fn named(name: &str) -> Option<Compression> {
        Compression::ALL
            .into_iter()
            .find(|codec| codec.name() == name)
    }

    fn name(self) -> &'static str {
        match self {
            Compression::None => "uncompressed",
            Compression::Gzip => "gzip",
            Compression::Snappy => "snappy",
            Compression::Lz4 => "lz4",
            Compression::Zstd => "zstd",
        }
    }
}

impl std::fmt::Display for Compression {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}

/// Kafka's longest topic name, in bytes.
const NAME_LENGTH_MAX: usize = 249;

/// Kafka's rules for topic names.
pub fn check_topic_name(name: &str) -> Result<(), String> {
    topic_name_fault(name).map_or(Ok(()), |fault| Err(fault.text))
}

/// What [`check_topic_name`] finds, with its code.
pub fn topic_name_fault(name: &str) -> Option<Coded> {
    let legal = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    Some(match name {
        "" => coded!("topicNameEmpty", "Topic name is invalid: it is empty."),
        "." | ".." => coded!(
            "topicNameDots",
            "Topic name is invalid: '{name}' is not allowed.",
            name
        ),
        _ if name.len() > NAME_LENGTH_MAX => coded!(
            "topicNameLong",
            "Topic name is invalid: it is longer than {max} characters.",
            max = NAME_LENGTH_MAX
        ),
        _ if !name.chars().all(legal) => coded!(
            "topicNameCharacters",
            "Topic name is invalid: '{name}' contains one or more characters other than ASCII letters, digits, '.', '_' and '-'.",
            name
        ),
        _ => return None,
    })
}
