//! How far the queues with `x-kafka-topic` have read their topics. A restored topic has another id, and maybe other offsets,
//! so a snapshot saves these records of the `__queues` topic, and a restore writes them again. `queues/store/record.rs`
//! defines their format.

use bytes::{Buf, Bytes};

use tabmq_base::types::{Offset, PartitionIndex, TopicId, Uuid};
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::{Record, decode_records};

const KIND: u8 = 8;
const VERSION: u8 = 2;

/// A queue's position in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueuePosition {
    /// The queue's id in the journal.
    pub queue: u64,
    /// The partition.
    pub partition: PartitionIndex,
    /// The topic and its next offset. `None` for a tombstone, and for a record of version 1, which names no topic.
    pub next: Option<(TopicId, Offset)>,
}

impl QueuePosition {
    /// The positions in some batches of the journal, in order.
    pub fn all_in(log: &Bytes) -> impl Iterator<Item = Self> {
        let records =
            batches(log).flatten().flat_map(|(_, at)| decode_records(&log.slice(at)).unwrap_or_default());
        records.filter_map(Self::read)
    }

    fn read(Record { key, value, .. }: Record) -> Option<Self> {
        let mut key = key.filter(|key| key.len() == 13 && key[0] == KIND)?.slice(1..);
        let value = value.filter(|value| value.len() == 25 && value[0] == VERSION);
        let next = value.map(|value| {
            let mut value = value.slice(1..);
            let offset = Offset(value.get_i64());
            (TopicId(Uuid::from_u128(value.get_u128())), offset)
        });
        Some(Self { queue: key.get_u64(), partition: PartitionIndex(key.get_i32()), next })
    }

    /// A position of any version. One of version 1 has the nil id, and belongs to the topic that the queue names.
    pub(crate) fn stored(key: &[u8], value: &[u8]) -> Option<Self> {
        let mut key = key.strip_prefix(&[KIND]).filter(|key| key.len() == 12)?;
        let mut value = value.get(1..)?;
        let (offset, topic) = (value.try_get_i64().ok()?, value.try_get_u128().unwrap_or(0));
        let next = Some((TopicId(Uuid::from_u128(topic)), Offset(offset)));
        Some(Self { queue: key.get_u64(), partition: PartitionIndex(key.get_i32()), next })
    }

    /// The key of its record.
    pub fn key(&self) -> Vec<u8> {
        [&[KIND][..], &self.queue.to_be_bytes(), &self.partition.0.to_be_bytes()].concat()
    }

    /// The value of its record.
    pub fn value(&self) -> Option<Vec<u8>> {
        self.next
            .map(|(topic, offset)| [&[VERSION][..], &offset.0.to_be_bytes(), topic.0.as_bytes()].concat())
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    #[test]
    fn positions_read_back_and_other_records_are_skipped() {
        let next = Some((TopicId(Uuid::from_u128(3 << 100)), Offset(1 << 40)));
        let position = QueuePosition { queue: 7, partition: PartitionIndex(2), next };
        let (key, value) = (position.key(), position.value().unwrap());
        let (copy, other_kind, version_1) = ([&key[..], b"x"].concat(), [&[16], &key[1..]].concat(), [1; 9]);
        let mut builder = BatchBuilder::new(BatchOptions::default());
        for (key, value) in [
            (Some(&key[..]), Some(&value[..])),
            (Some(&copy), Some(&value)),
            (Some(&other_kind), Some(&value)),
            (None, Some(&value)),
            (Some(&key), Some(&version_1)),
            (Some(&key), None),
        ] {
            builder.push(0, key, value, &[]);
        }
        let gone = QueuePosition { next: None, ..position };
        assert_eq!(QueuePosition::all_in(&builder.build()).collect::<Vec<_>>(), [position, gone, gone]);
    }
}
