//! Commits that take effect only if the group has no offset for the partition yet.
//!
//! tabmq's consumer offers the start of a new partition even if another member gets that partition.
//! In a group of KIP-848, nothing keeps such a commit from arriving after that member's first
//! progress, which it would undo. The consumer marks an offer with null metadata, which Kafka
//! stores like an empty string.

use tabmq_base::types::{PartitionIndex, TopicId, TopicName};
use tabmq_protocol::messages::OffsetCommitRequest;

use super::GroupCoordinator;
use crate::partition_for;

impl GroupCoordinator {
    /// Removes the offers for partitions that have an offset, also in an open transaction. The
    /// response then lacks these partitions, so call this only for requests of tabmq's own clients.
    ///
    /// If the other commit is then lost or aborted, the partition's member still has its own
    /// position, and commits again.
    pub fn drop_late_offers(&self, request: &mut OffsetCommitRequest) {
        let group = request.group_id.as_str();
        let Some(shard) = self.shard(partition_for(group, self.offsets_partitions())) else {
            return;
        };

        for topic in &mut request.topics {
            let name = self
                .shared
                .name_of(TopicId(topic.topic_id))
                .unwrap_or_else(|| topic.name.clone());
            let name = TopicName::from(name.as_str());
            let committed = shard
                .hard
                .offsets_of(group)
                .and_then(|offsets| offsets.get(&name));
            let has_offset = |index| {
                committed.is_some_and(|offsets| offsets.contains_key(&index))
                    || shard.hard.is_pending(group, &name, index)
            };

            topic.partitions.retain(|partition| {
                partition.committed_metadata.is_some()
                    || !has_offset(PartitionIndex(partition.partition_index))
            });
        }
    }
}
