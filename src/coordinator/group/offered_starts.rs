//! Commits that take effect only if the group has no offset for the partition yet.
//!
//! tabmq's consumer offers the start of a new partition even if another member gets that partition. In a group of KIP-848,
//! nothing keeps such a commit from arriving after that member's first progress, which it would undo. The consumer marks an
//! offer with null metadata, which Kafka stores like an empty string.

use tabmq_base::types::{PartitionIndex, TopicId, TopicName};
use tabmq_protocol::messages::OffsetCommitRequest;

use super::GroupCoordinator;
use crate::partition_for;

/// Makes each offer for a partition that has an offset repeat that offset. It is only for requests of tabmq's own clients.
pub fn keep_existing_offsets(groups: &GroupCoordinator, request: &mut OffsetCommitRequest) {
    let group = request.group_id.as_str();
    let shard = groups.shard(partition_for(group, groups.offsets_partitions()));
    let Some(offsets) = shard.and_then(|shard| shard.hard.offsets_of(group)) else { return };

    for topic in &mut request.topics {
        let name = groups.shared.name_of(TopicId(topic.topic_id)).unwrap_or_else(|| topic.name.clone());
        let Some(of_topic) = offsets.get(&TopicName::from(name.as_str())) else { continue };

        for offer in topic.partitions.iter_mut().filter(|partition| partition.committed_metadata.is_none()) {
            if let Some(existing) = of_topic.get(&PartitionIndex(offer.partition_index)) {
                offer.committed_offset = existing.offset.0;
                offer.committed_leader_epoch = existing.leader_epoch.map_or(-1, |epoch| epoch.0);
                offer.committed_metadata = Some(existing.metadata.clone().into());
            }
        }
    }
}
