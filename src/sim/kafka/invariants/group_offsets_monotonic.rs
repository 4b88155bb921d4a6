//! A group's committed offset never decreases without a reset (Maelstrom's name: non-monotonic),
//! and a successful commit is in the log of `__consumer_offsets` (Kafka's `GroupCoordinator`
//! answers when the records are below the high watermark). Deleting a topic deletes its offsets. No
//! consumer seeks back in these runs.

use std::collections::BTreeMap;

use tabmq_base::types::{Offset, PartitionIndex, TopicName};
use tabmq_coordinator::group::schema::GroupRecord;
use tabmq_protocol::records::Record;

use super::{Checked, Violation};

/// The committed offsets in the log of `__consumer_offsets`.
#[derive(Debug, Clone, Default)]
pub struct GroupOffsetsMonotonic {
    committed: BTreeMap<(String, TopicName, PartitionIndex), Offset>,
}

impl GroupOffsetsMonotonic {
    pub(super) fn record(&mut self, record: &Record) -> Checked {
        let Some(key) = &record.key else {
            return Ok(());
        };
        let decoded = GroupRecord::decode(key, record.value.as_ref());
        let Some(GroupRecord::Offset {
            group,
            topic,
            partition,
            value,
        }) = decoded
        else {
            return Ok(());
        };

        let group_partition = (group, topic, partition);
        let Some(value) = value else {
            self.committed.remove(&group_partition);
            return Ok(());
        };

        let before = self.committed.insert(group_partition.clone(), value.offset);
        match before.filter(|before| *before > value.offset) {
            None => Ok(()),
            Some(before) => violation(format!(
                "{group_partition:?} went back from {before} to {}",
                value.offset
            )),
        }
    }

    /// A group's committed offset for a partition.
    pub(crate) fn committed(
        &self,
        group: &str,
        topic: &TopicName,
        partition: i32,
    ) -> Option<Offset> {
        self.committed
            .get(&(group.to_owned(), topic.clone(), PartitionIndex(partition)))
            .copied()
    }

    /// Checks a successful commit of a consumer.
    pub(crate) fn answered(
        &self,
        group: &str,
        topic: &TopicName,
        partition: i32,
        offset: i64,
    ) -> Checked {
        let committed = self.committed(group, topic, partition);
        if committed.is_some_and(|committed| committed.0 >= offset) {
            return Ok(());
        }
        violation(format!(
            "{group}'s commit of {offset} in {topic}-{partition} succeeded, but {committed:?} is committed"
        ))
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "group_offsets_monotonic",
        what,
    })
}
