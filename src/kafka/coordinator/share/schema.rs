//! The records of `__share_group_state`, in the schemas of Kafka's `share-coordinator` module: a
//! `ShareSnapshotKey` (type 0) and a `ShareSnapshotValue` (version 0), which has the whole state. A
//! null value is a tombstone. Kafka also writes `ShareUpdateValue`s (type 1) with a part of the
//! state; this code does not.

use bytes::Bytes;

use tabmq_base::types::{LogId, PartitionIndex, TopicId};
use tabmq_protocol::messages::share_snapshot_value::StateBatch as Batch;
use tabmq_protocol::messages::{ShareSnapshotKey, ShareSnapshotValue};
use tabmq_protocol::{StrBytes, decode_numbered, encode_numbered};

use super::{ShareKey, ShareState, StateBatch};

const KEY_TYPE: i16 = 0;
const VALUE_VERSION: i16 = 0;

/// The state of a partition, as one share group reads it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShareRecord {
    /// The group and the partition.
    pub key: ShareKey,
    /// `None` is a tombstone.
    pub value: Option<ShareState>,
    /// Time of the write, in ms since the Unix epoch.
    pub written_at: i64,
}

impl ShareRecord {
    /// The key and the value.
    pub fn encode(&self) -> (Bytes, Option<Bytes>) {
        let key = ShareSnapshotKey::default()
            .with_group_id(StrBytes::from_string(self.key.group.clone()))
            .with_topic_id(self.key.log.topic_id.0)
            .with_partition(self.key.log.partition.0);

        let value = self.value.as_ref().map(|state| {
            let batches = state.batches.iter().map(|batch| {
                Batch::default()
                    .with_first_offset(batch.first)
                    .with_last_offset(batch.last)
                    .with_delivery_state(batch.state)
                    .with_delivery_count(batch.deliveries)
            });
            let value = ShareSnapshotValue::default()
                .with_state_epoch(state.epoch)
                .with_leader_epoch(state.leader_epoch)
                .with_start_offset(state.start)
                .with_delivery_complete_count(state.finished)
                .with_create_timestamp(self.written_at)
                .with_write_timestamp(self.written_at)
                .with_state_batches(batches.collect());
            encode_numbered(VALUE_VERSION, value)
        });
        (encode_numbered(KEY_TYPE, key), value)
    }

    /// Decodes a record. `None` if it is of an unknown kind.
    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<ShareRecord> {
        if i16::from_be_bytes(*key.first_chunk()?) != KEY_TYPE {
            return None;
        }

        let key: ShareSnapshotKey = decode_numbered(key.clone(), KEY_TYPE)?;
        let log = LogId {
            topic_id: TopicId(key.topic_id),
            partition: PartitionIndex(key.partition),
        };
        let key = ShareKey {
            group: key.group_id.to_string(),
            log,
        };
        let Some(value) = value else {
            return Some(ShareRecord {
                key,
                value: None,
                written_at: 0,
            });
        };

        let value: ShareSnapshotValue = decode_numbered(value.clone(), VALUE_VERSION)?;
        let batches = value.state_batches.into_iter().map(|batch| StateBatch {
            first: batch.first_offset,
            last: batch.last_offset,
            state: batch.delivery_state,
            deliveries: batch.delivery_count,
        });
        let state = ShareState {
            epoch: value.state_epoch,
            leader_epoch: value.leader_epoch,
            start: value.start_offset,
            finished: value.delivery_complete_count,
            batches: batches.collect(),
        };
        Some(ShareRecord {
            key,
            value: Some(state),
            written_at: value.write_timestamp,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_read_as_they_were_written() {
        let log = LogId {
            topic_id: TopicId(uuid::Uuid::from_u128(7)),
            partition: PartitionIndex(3),
        };
        let key = ShareKey {
            group: "g".into(),
            log,
        };
        let batches = vec![StateBatch {
            first: 5,
            last: 9,
            state: 2,
            deliveries: 1,
        }];
        let state = ShareState {
            epoch: 2,
            leader_epoch: 4,
            start: 5,
            finished: 5,
            batches,
        };
        for (value, written_at) in [(Some(state), 1000), (None, 0)] {
            let record = ShareRecord {
                key: key.clone(),
                value,
                written_at,
            };
            let (key, value) = record.encode();
            assert_eq!(ShareRecord::decode(&key, value.as_ref()), Some(record));
            assert_eq!(
                ShareRecord::decode(&key.slice(..key.len() - 1), value.as_ref()),
                None
            );
        }
    }
}
