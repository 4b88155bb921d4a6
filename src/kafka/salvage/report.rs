//! The result of a salvage. `www/sdk/files/manifest.js` describes the entries of topics, groups and
//! positions.

use std::collections::BTreeMap;

use serde::Serialize;
use tabmq_base::coded::Coded;
use tabmq_base::types::{Offset, PartitionIndex};

use crate::acls::AclEntry;

pub(crate) type Configs = BTreeMap<String, String>;
/// By topic, and then by the partition's number as text.
pub(crate) type ByPartition<T> = BTreeMap<String, BTreeMap<String, T>>;

/// What the snapshot's manifest needs, and what the snapshot lacks.
#[derive(Debug, Default, Serialize)]
pub struct Report {
    pub(crate) topics: Vec<TopicEntry>,
    pub(crate) groups: Vec<GroupEntry>,
    pub(crate) positions: Vec<Position>,
    pub(crate) acls: Vec<AclEntry>,
    pub(crate) missing: Vec<Missing>,
    pub(crate) warnings: Vec<Coded>,
}

/// A topic in the manifest.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TopicEntry {
    pub topic: String,
    pub replication_factor: usize,
    pub configs: Configs,
    pub partitions: Vec<PartitionEntry>,
}

/// A partition in the manifest.
#[derive(Debug, Default, Serialize)]
pub(crate) struct PartitionEntry {
    pub start: Offset,
    pub end: Offset,
    pub records: u64,
    pub bytes: u64,
}

/// A group in the manifest, with its committed offsets.
#[derive(Debug, Default, Serialize)]
pub(crate) struct GroupEntry {
    pub group: String,
    pub r#type: &'static str,
    pub configs: Configs,
    pub offsets: ByPartition<Offset>,
    pub metadata: ByPartition<String>,
}

/// How far a queue has read a partition.
#[derive(Debug, Serialize)]
pub(crate) struct Position {
    pub queue: u64,
    pub topic: String,
    pub partition: PartitionIndex,
    pub offset: Offset,
}

/// Offsets of a partition that the snapshot lacks.
#[derive(Debug, Serialize)]
pub(crate) struct Missing {
    pub topic: String,
    pub partition: PartitionIndex,
    pub from: Offset,
    pub to: Option<Offset>,
}

/// Offsets that no replica has. `to` is exclusive, and `None` if the end of the log is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Gap {
    pub from: Offset,
    pub to: Option<Offset>,
}

impl Report {
    /// Adds these gaps of a partition to the list of missing offsets.
    pub(crate) fn lacks(&mut self, topic: &str, partition: PartitionIndex, gaps: &[Gap]) {
        let missing = |&Gap { from, to }| Missing {
            topic: topic.to_owned(),
            partition,
            from,
            to,
        };
        self.missing.extend(gaps.iter().map(missing));
    }
}
