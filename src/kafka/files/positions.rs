//! How far the queues with `x-kafka-topic` have read their topics. A restored topic has another id,
//! and maybe other offsets, so a snapshot saves these records of the `__queues` topic, and a
//! restore writes them again.

use bytes::{Buf, Bytes};

use tabmq_base::types::{Offset, PartitionIndex, TopicId, Uuid};
use tabmq_journal::record;
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;

/// A queue's position in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueuePosition {
    /// The queue's id in the journal.
    pub queue: u64,
    /// The partition.
    pub partition: PartitionIndex,
    /// The topic and its next offset. `None` for a tombstone. A record of version 1 has the nil id.
    pub next: Option<(TopicId, Offset)>,
}

impl QueuePosition {
    /// The positions in some batches of the journal, in order.
    pub fn all_in(log: &Bytes) -> impl Iterator<Item = Self> {
        let records = batches(log)
            .flatten()
            .flat_map(|(_, at)| decode_records(&log.slice(at)).unwrap_or_default());
        records.filter_map(|record| Self::read(&record.key?, record.value.as_deref()))
    }

    /// Reads a journal record. Returns `None` if its key is not that of a position.
    pub fn read(key: &[u8], value: Option<&[u8]>) -> Option<Self> {
        let mut key = key.strip_prefix(&[record::POSITION])?;
        let queue = record::read_id(&mut key).ok()?;
        let partition = PartitionIndex(key.try_get_i32().ok()?);
        let next = value.and_then(|value| record::read_position(&mut value.get(1..)?).ok());
        let next = next.map(|(offset, topic)| (TopicId(Uuid::from_u128(topic)), Offset(offset)));
        key.is_empty().then_some(Self {
            queue,
            partition,
            next,
        })
    }

    /// Like `read`, but `None` for a value that can't be read.
    pub(crate) fn stored(key: &[u8], value: &[u8]) -> Option<Self> {
        Self::read(key, Some(value)).filter(|position| position.next.is_some())
    }

    /// The key of its record.
    pub fn key(&self) -> Vec<u8> {
        record::position_key(self.queue, self.partition.0)
    }

    /// The value of its record.
    pub fn value(&self) -> Option<Vec<u8>> {
        self.next
            .map(|(topic, offset)| record::position(offset.0, topic.0.as_u128()))
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    #[test]
    fn positions_read_back_and_other_records_are_skipped() {
        let next = Some((TopicId(Uuid::from_u128(3 << 100)), Offset(1 << 40)));
        let position = QueuePosition {
            queue: 7,
            partition: PartitionIndex(2),
            next,
        };
        let key = position.key();
        let value = position.value().unwrap();
        let copy = [&key[..], b"x"].concat();
        let other_kind = [&[16], &key[1..]].concat();
        let version_1 = [1; 9];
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
        let old = QueuePosition {
            next: Some((TopicId(Uuid::nil()), Offset(0x0101_0101_0101_0101))),
            ..position
        };
        let gone = QueuePosition {
            next: None,
            ..position
        };
        assert_eq!(
            QueuePosition::all_in(&builder.build()).collect::<Vec<_>>(),
            [position, old, gone]
        );
    }
}
