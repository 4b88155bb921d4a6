//! What a salvage must know of the records in `__queues`.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use tabmq_base::types::{LogId, Offset};
use tabmq_files::QueuePosition;
use tabmq_files::journal::FENCE_KEY;
pub use tabmq_files::journal::TOPIC as QUEUES_TOPIC;
use tabmq_journal::Table;
use tabmq_journal::record::{self, CONTENT, ENTRY, EXCHANGE, FORMAT, QUEUE, VHOST};
use tabmq_protocol::records::{BatchBuilder, BatchOptions, Record};

/// True if these records can only be the queue server's.
pub(crate) fn are_of_queues(records: &[Record]) -> bool {
    let is_distinctive = |record: &Record| match record.key.as_deref().unwrap_or_default() {
        key @ [CONTENT, 0, ..] => key.len() == 13,
        key @ [ENTRY, 0, ..] => key.len() == 17,
        key => key == FENCE_KEY,
    };
    let is_definition =
        |record: &Record| matches!(record.key.as_deref(), Some([VHOST..CONTENT, ..]));
    let has_format = records
        .iter()
        .any(|record| record.key.as_deref() == Some(&[FORMAT]));
    (has_format || records.iter().any(is_distinctive))
        && records
            .iter()
            .all(|record| is_distinctive(record) || is_definition(record))
}

/// The offset up to which a queue has consumed a partition.
#[derive(Clone, Copy)]
pub(crate) struct ConsumedTo {
    /// The queue's id.
    pub queue: u64,
    pub log: LogId,
    pub offset: Offset,
}

/// A summary of the records in `__queues`.
#[derive(Default)]
pub(crate) struct Queues {
    /// The queues' positions in partitions, by the record's key.
    pub positions: BTreeMap<Vec<u8>, ConsumedTo>,
    /// The ids of the queues and exchanges that have a definition.
    defined: BTreeSet<u64>,
    /// The ids of the queues that have had messages.
    with_messages: BTreeSet<u64>,
    /// The record keys of the vhosts that are defined, and of those that a queue or an exchange
    /// uses.
    vhosts_defined: BTreeSet<Vec<u8>>,
    vhosts_used: BTreeSet<Vec<u8>>,
    timestamp: i64,
}

impl Queues {
    pub(crate) fn apply(&mut self, record: &Record) {
        self.timestamp = record.timestamp;
        let mut key = record.key.clone().unwrap_or_default();
        let mut value = record.value.clone();
        if let Some(original) = record::original_key(&key) {
            (key, value) = (original, value.as_deref().map(record::original));
        }

        if let Some(QueuePosition {
            queue,
            partition,
            next,
        }) = QueuePosition::read(&key, value.as_deref())
        {
            self.positions.remove(&key[..]);
            let at = next.map(|(topic_id, offset)| ConsumedTo {
                queue,
                log: LogId {
                    topic_id,
                    partition,
                },
                offset,
            });
            self.positions.extend(at.map(|at| (key.to_vec(), at)));
        }
        // The record's version is ignored, so that a queue in a newer format is not defined a
        // second time.
        match (
            key.first().copied(),
            value.filter(|value| !value.is_empty()),
        ) {
            (Some(VHOST), _) => drop(self.vhosts_defined.insert(key.to_vec())),
            (Some(EXCHANGE | QUEUE), Some(value)) => {
                if let Ok((vhost, _, id, _)) =
                    record::read_head(&mut key.slice(1..), &mut value.slice(1..))
                {
                    self.defined.insert(id);
                    self.vhosts_used.insert(record::key(VHOST, &[&vhost]));
                }
            }
            (Some(ENTRY), Some(_)) => self
                .with_messages
                .extend(record::read_id(&mut &key[1..]).ok()),
            _ => {}
        }
    }

    /// The ids and the new names of the queues whose definitions are lost.
    pub(crate) fn undefined(&self) -> impl Iterator<Item = (u64, String)> {
        self.with_messages
            .difference(&self.defined)
            .map(|id| (*id, format!("salvaged-{id}")))
    }

    /// A batch that defines the lost queues and vhosts again. Without it, the queue server would
    /// delete their messages.
    pub(crate) fn definitions(&self) -> Option<Bytes> {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        let mut vhosts = self.vhosts_used.clone();
        let mut push =
            |key: &[u8], value: &[u8]| batch.push(self.timestamp, Some(key), Some(value), &[]);
        for (id, name) in self.undefined() {
            let value = record::queue(id, false, false, false, &Table::default());
            push(&record::key(QUEUE, &["/", &name]), &value);
            vhosts.insert(record::key(VHOST, &["/"]));
        }
        for vhost in vhosts.difference(&self.vhosts_defined) {
            push(vhost, &record::vhost("", &[], None));
        }
        (!batch.is_empty()).then(|| batch.build())
    }
}
