//! The replicas on this broker, by log.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::LogId;

use super::partition::Partition;

/// The values are boxed, because an insertion moves its neighbours.
#[derive(Debug, Clone, Default)]
pub(super) struct Partitions(SortedMap<LogId, Box<Partition>>);

impl Partitions {
    pub fn get(&self, log: &LogId) -> Option<&Partition> {
        Some(self.0.get(log)?)
    }

    pub fn get_mut(&mut self, log: &LogId) -> Option<&mut Partition> {
        Some(self.0.get_mut(log)?)
    }

    pub fn contains_key(&self, log: &LogId) -> bool {
        self.0.contains_key(log)
    }

    pub fn insert(&mut self, log: LogId, partition: Partition) {
        self.0.insert(log, Box::new(partition));
    }

    pub fn remove(&mut self, log: &LogId) -> Option<Partition> {
        Some(*self.0.remove(log)?)
    }

    pub fn values(&self) -> impl Iterator<Item = &Partition> {
        self.0.values().map(Box::as_ref)
    }

    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.0.values_mut().map(Box::as_mut)
    }
}
