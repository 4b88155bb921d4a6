//! Reports the progress of share groups, so that a test can wait until records are finished.

use serde::Serialize;

use tabmq_base::types::{LeaderEpoch, LogId};

use super::{PartitionEntry, ShareKey, Shares};

/// Beyond this many unloaded partitions with unfinished records, all are forgotten.
const LEFT_BEHIND_MAX: usize = 10_000;

/// The progress of one share group in one partition.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ShareProgress {
    group: String,
    /// The first offset that is not finished.
    start: i64,
    /// True once the start offset is stored. Until then, a new leader could choose another one.
    has_begun: bool,
    read_committed: bool,
    /// The ids of the members that fetch this partition.
    members: Vec<String>,
}

impl Shares {
    /// The progress in each share partition whose state this broker has loaded.
    pub fn share_progress(&self) -> impl Iterator<Item = (LogId, ShareProgress)> {
        self.partitions.iter().filter_map(|(key, shared)| {
            let records = shared.records.as_ref()?;
            let progress = ShareProgress {
                group: key.group.clone(),
                start: records.start(),
                has_begun: records.has_stored_start(),
                read_committed: shared.config.read_committed,
                members: self
                    .schedule
                    .sessions(key)
                    .iter()
                    .map(|session| session.1.clone())
                    .collect(),
            };
            Some((key.log, progress))
        })
    }
}

/// A share group has got records of a partition, and has not finished them all.
#[derive(Debug, Clone, Copy)]
pub struct Unfinished {
    /// The leader's epoch. In a later one, another leader may have seen them finished.
    pub epoch: LeaderEpoch,
    /// The first offset that was never delivered.
    pub end: i64,
}

impl PartitionEntry {
    fn unfinished(&self) -> Option<Unfinished> {
        let records = self.records.as_ref()?;
        (records.end() > records.start()).then_some(Unfinished {
            epoch: self.epoch,
            end: records.end(),
        })
    }
}

impl Shares {
    /// Before a partition is unloaded because its last member has gone.
    pub(super) fn note_left_behind(&mut self, key: &ShareKey) {
        if self.left_behind.len() >= LEFT_BEHIND_MAX {
            self.left_behind.clear();
        }
        match self
            .partitions
            .get(key)
            .and_then(PartitionEntry::unfinished)
        {
            Some(unfinished) => self.left_behind.insert(key.clone(), unfinished),
            None => self.left_behind.remove(key),
        };
    }

    /// The logs and groups with unfinished records, including those whose members have all gone.
    pub fn unfinished_shares(&self) -> impl Iterator<Item = (LogId, &str, Unfinished)> {
        let loaded = self
            .partitions
            .iter()
            .filter_map(|(key, shared)| Some((key, shared.unfinished()?)));
        let left = self.left_behind.iter().map(|(key, it)| (key, *it));
        loaded
            .chain(left)
            .map(|(key, it)| (key.log, key.group.as_str(), it))
    }
}
