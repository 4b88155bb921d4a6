//! The names of groups that were deleted, so that their former members are told to join again.
//!
//! Kafka answers such a member with GROUP_ID_NOT_FOUND, which is fatal in Java's client and in
//! librdkafka. That is rare in Kafka, because only an empty group can be deleted. But `reset`
//! removes the members of a running app first.
//!
//! In such a group, a connection also gets the same member id however often it asks for one.
//! kafkajs joins once for each broker that reports a deleted topic, all on one connection. With an
//! id for each join, the rebalance would wait for members that don't exist. No generation can have
//! two members that join on one connection: it serves one request at a time, and a JoinGroup is
//! answered only when all members have joined.

use std::collections::VecDeque;

use super::consumer_group::GroupChange;
use super::schema::GroupRecord;

/// The most names that a partition remembers.
const NAMES_MAX: usize = 1000;

/// The names of recently deleted groups. They come from the log's tombstones, so the next
/// coordinator knows the same names.
#[derive(Debug, Clone, Default)]
pub(super) struct DeletedGroups {
    /// Oldest first.
    names: VecDeque<String>,
}

impl DeletedGroups {
    pub(crate) fn replay(&mut self, record: &GroupRecord) {
        let is_deletion = matches!(
            record,
            GroupRecord::Group { value: None, .. }
                | GroupRecord::Consumer {
                    change: GroupChange::Epoch(None),
                    ..
                }
        );
        if !is_deletion {
            return;
        }

        if self.names.len() == NAMES_MAX {
            self.names.pop_front();
        }
        self.names.push_back(record.group().to_owned());
    }

    /// True if a group of this name was deleted, even if a new group has the name by now.
    pub(crate) fn contains(&self, group: &str) -> bool {
        self.names.iter().any(|name| name == group)
    }
}
