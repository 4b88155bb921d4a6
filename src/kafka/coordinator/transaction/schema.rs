//! The records of `__transaction_state`, in the schemas of Kafka's `transaction-coordinator`
//! module, so that Kafka's tools can read them. Keys and values each begin with their schema's
//! version as an int16.
//!
//! ```text
//! TransactionLogKey 0      transactional id string
//! TransactionLogValue 1    producer id int64, producer epoch int16, timeout int32 (ms), status int8,
//!                          partitions nullable array of: topic string, partitions int32 array,
//!                          last update int64 (ms), start int64 (ms, -1 without)
//!                          tagged: 0 previous producer id int64, 1 next producer id int64, 2 transaction version int16,
//!                          10000 the producer's host string (not in Kafka)
//! ```
//!
//! This code writes value 1, as Kafka does from `transaction.version` 1 on, and reads value 0 too.
//! A null value is a tombstone.

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{ProducerEpoch, ProducerId, TopicName, TopicPartition};
use tabmq_protocol::messages::transaction_log_value::PartitionsSchema;
use tabmq_protocol::messages::{TransactionLogKey, TransactionLogValue};
use tabmq_protocol::{StrBytes, decode_numbered, encode_numbered};

use super::state::{Status, Transaction};

const KEY_VERSION: i16 = 0;
const VALUE_VERSION: i16 = 1;

/// The state of a transactional id; `None` is a tombstone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TxnRecord {
    /// The transactional id.
    pub id: String,
    /// Its state.
    pub value: Option<Transaction>,
    /// The host of its producer: a tab or worker that the producer can't outlive.
    pub host: Option<String>,
}

impl TxnRecord {
    /// The key and the value.
    pub fn encode(&self) -> (Bytes, Option<Bytes>) {
        let id = StrBytes::from_string(self.id.clone());
        let key = TransactionLogKey::default().with_transactional_id(id);

        let host = StrBytes::from_string(self.host.clone().unwrap_or_default());
        let value = self.value.as_ref().map(|txn| encode(txn).with_host(host));
        (
            encode_numbered(KEY_VERSION, key),
            value.map(|value| encode_numbered(VALUE_VERSION, value)),
        )
    }

    /// Decodes a record. `None` if it is of an unknown kind.
    pub fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<Self> {
        let id = decode_numbered::<TransactionLogKey>(key.clone(), KEY_VERSION)?
            .transactional_id
            .to_string();
        let Some(value) = value else {
            return Some(Self::tombstone(id));
        };

        let value: TransactionLogValue = decode_numbered(value.clone(), VALUE_VERSION)?;
        Some(Self {
            id,
            host: (!value.host.is_empty()).then(|| value.host.to_string()),
            value: Some(decode(value)?),
        })
    }

    pub(super) fn tombstone(id: String) -> Self {
        Self {
            id,
            value: None,
            host: None,
        }
    }
}

fn encode(txn: &Transaction) -> TransactionLogValue {
    let mut topics: SortedMap<&TopicName, Vec<i32>> = SortedMap::new();
    for tp in txn.partitions.iter() {
        topics.entry(&tp.topic).or_default().push(tp.partition.0);
    }
    let topics = topics.into_iter().map(|(topic, partitions)| {
        PartitionsSchema::default()
            .with_topic(StrBytes::from_string(topic.to_string()))
            .with_partition_ids(partitions)
    });
    let id = |id: Option<ProducerId>| id.map_or(-1, |id| id.0);
    TransactionLogValue::default()
        .with_producer_id(txn.producer_id.0)
        .with_previous_producer_id(id(txn.previous_id))
        .with_next_producer_id(id(txn.next_id))
        .with_producer_epoch(txn.epoch.0)
        .with_transaction_timeout_ms(txn.timeout_ms)
        .with_transaction_status(txn.status as i8)
        .with_transaction_partitions((txn.status != Status::Empty).then(|| topics.collect()))
        .with_transaction_last_update_timestamp_ms(txn.updated_at)
        .with_transaction_start_timestamp_ms(txn.started_at.unwrap_or(-1))
        .with_client_transaction_version(txn.version)
}

fn decode(value: TransactionLogValue) -> Option<Transaction> {
    let id = |id: i64| (id >= 0).then_some(ProducerId(id));
    let topics = value.transaction_partitions.into_iter().flatten();
    let partitions = topics.flat_map(|topic| {
        let name = TopicName::from(topic.topic.as_str());
        let partitions = topic.partition_ids.into_iter();
        partitions.map(move |index| TopicPartition {
            topic: name.clone(),
            partition: index.into(),
        })
    });
    Some(Transaction {
        producer_id: ProducerId(value.producer_id),
        epoch: ProducerEpoch(value.producer_epoch),
        last_epoch: None,
        previous_id: id(value.previous_producer_id),
        next_id: id(value.next_producer_id),
        timeout_ms: value.transaction_timeout_ms,
        status: Status::of(value.transaction_status)?,
        partitions: partitions.collect(),
        updated_at: value.transaction_last_update_timestamp_ms,
        started_at: Some(value.transaction_start_timestamp_ms).filter(|at| *at >= 0),
        version: value.client_transaction_version,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::sorted::SortedSet;

    fn transaction() -> Transaction {
        let partitions = [("a", 0), ("a", 2), ("b", 1)];
        Transaction {
            producer_id: ProducerId(7),
            epoch: ProducerEpoch(3),
            last_epoch: None,
            previous_id: Some(ProducerId(5)),
            next_id: None,
            timeout_ms: 60_000,
            status: Status::Ongoing,
            partitions: partitions
                .map(|(topic, index)| TopicPartition::new(topic, index))
                .into_iter()
                .collect(),
            updated_at: 2000,
            started_at: Some(1000),
            version: 2,
        }
    }

    #[test]
    fn records_are_read_as_they_were_written() {
        let empty = Transaction {
            status: Status::Empty,
            partitions: SortedSet::new(),
            started_at: None,
            previous_id: None,
            version: 0,
            ..transaction()
        };
        for value in [Some(transaction()), Some(empty), None] {
            let record = TxnRecord {
                id: "orders".to_owned(),
                value,
                host: None,
            };
            let (key, value) = record.encode();
            assert_eq!(TxnRecord::decode(&key, value.as_ref()), Some(record));
            assert_eq!(
                TxnRecord::decode(&key.slice(..key.len() - 1), value.as_ref()),
                None
            );
        }
    }

    #[test]
    fn the_host_is_the_last_tagged_field() {
        let record = TxnRecord {
            id: "orders".to_owned(),
            value: Some(transaction()),
            host: Some("/a".to_owned()),
        };
        let (key, value) = record.encode();

        assert_eq!(TxnRecord::decode(&key, value.as_ref()), Some(record));
        // The tag 10000, the field's size, and a compact string.
        assert!(value.unwrap().ends_with(&[0x90, 0x4e, 3, 3, b'/', b'a']));
    }

    #[test]
    fn a_value_of_version_0_is_read() {
        let mut bytes: Vec<u8> = Vec::new();
        bytes.extend(0i16.to_be_bytes());
        bytes.extend(7i64.to_be_bytes());
        bytes.extend(3i16.to_be_bytes());
        bytes.extend(60_000i32.to_be_bytes());
        bytes.push(1);
        bytes.extend(1i32.to_be_bytes());
        bytes.extend([0, 1, b'a']);
        bytes.extend(2i32.to_be_bytes());
        bytes.extend([0i32.to_be_bytes(), 2i32.to_be_bytes()].concat());
        bytes.extend([2000i64.to_be_bytes(), 1000i64.to_be_bytes()].concat());
        let mut expected = Transaction {
            previous_id: None,
            version: 0,
            ..transaction()
        };
        expected.partitions.remove(&TopicPartition::new("b", 1));
        assert_eq!(
            decode_numbered(bytes.into(), VALUE_VERSION).and_then(decode),
            Some(expected)
        );
    }
}
