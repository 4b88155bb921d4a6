//! The replicas on this broker, by log.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, PartitionIndex};

use super::partition::Partition;

/// One list of replicas for each topic, indexed by partition and keyed by the id of the topic's
/// first log. A request for many partitions then needs no search for each.
#[derive(Debug, Clone, Default)]
pub(crate) struct Partitions(SortedMap<LogId, Vec<Option<Box<Partition>>>>);

/// The key of a log's topic, and its index there. A negative index wraps around, and is beyond the
/// end of any list.
fn key_and_index(log: &LogId) -> (LogId, usize) {
    (
        LogId {
            partition: PartitionIndex(0),
            ..*log
        },
        log.partition.0 as usize,
    )
}

impl Partitions {
    pub(crate) fn get(&self, log: &LogId) -> Option<&Partition> {
        let (topic, at) = key_and_index(log);
        self.0.get(&topic)?.get(at)?.as_deref()
    }

    pub(crate) fn get_mut(&mut self, log: &LogId) -> Option<&mut Partition> {
        let (topic, at) = key_and_index(log);
        self.0.get_mut(&topic)?.get_mut(at)?.as_deref_mut()
    }

    pub(crate) fn contains_key(&self, log: &LogId) -> bool {
        self.get(log).is_some()
    }

    pub(crate) fn insert(&mut self, log: LogId, partition: Partition) {
        let (topic, at) = key_and_index(&log);
        let replicas = self.0.entry(topic).or_default();
        replicas.resize_with(replicas.len().max(at + 1), || None);
        replicas[at] = Some(Box::new(partition));
    }

    pub(crate) fn remove(&mut self, log: &LogId) -> Option<Partition> {
        let (topic, at) = key_and_index(log);
        let replicas = self.0.get_mut(&topic)?;
        let removed = replicas.get_mut(at)?.take()?;
        while replicas.pop_if(|last| last.is_none()).is_some() {}
        if replicas.is_empty() {
            self.0.remove(&topic);
        }
        Some(*removed)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Partition> {
        self.0.values().flatten().filter_map(Option::as_deref)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.0
            .values_mut()
            .flatten()
            .filter_map(Option::as_deref_mut)
    }
}
