//! The changes that AMQP 1.0 links have made to a message in one queue: its count of failures, and
//! its annotations. Few entries have any, so they are kept in a separate map, encoded as at the end
//! of an entry's record.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::{Buf, Bytes};

use super::record::{FAILURES_BYTES, entry_key};
use crate::amqp1::{TYPED, is_hidden};
use crate::codec::{read_table, write_table};
use crate::entry::QueueId;
use crate::{Message, MessageId, Table, Value};

/// The most annotations of an entry, and their bytes.
pub(crate) const ANNOTATIONS_MAX: (usize, usize) = (64, 16 << 10);
/// The limit for all amendments together, which are never paged out. Beyond it, no annotations are
/// added.
pub(crate) const AMENDED_BYTES_MAX: usize = 64 << 20;

/// The failure counts and annotations that AMQP 1.0 links have added to entries.
#[derive(Debug, Clone, Default)]
pub(crate) struct Amendments {
    by_key: BTreeMap<Bytes, Bytes>,
    /// The total size of the values.
    pub bytes: usize,
}

impl Amendments {
    /// An entry's encoded amendments. Empty if it has none.
    pub(crate) fn get(&self, queue: QueueId, message: MessageId) -> &[u8] {
        if self.bytes == 0 {
            return &[];
        }
        self.by_key
            .get(&entry_key(queue.0, message.0)[..])
            .map_or(&[], |value| value)
    }

    /// Sets an entry's encoded amendments. An empty value removes them.
    pub(crate) fn set(&mut self, queue: QueueId, message: MessageId, value: &[u8]) {
        if self.bytes + value.len() == 0 {
            return;
        }
        let key = entry_key(queue.0, message.0);
        let old = match value {
            [] => self.by_key.remove(&key[..]),
            _ => self
                .by_key
                .insert(Bytes::copy_from_slice(&key), Bytes::copy_from_slice(value)),
        };
        self.bytes = self.bytes + value.len() - old.map_or(0, |old| old.len());
    }

    pub(crate) fn failures(&self, queue: QueueId, message: MessageId) -> u32 {
        self.get(queue, message).try_get_u32().unwrap_or(0)
    }

    pub(crate) fn add_failures(&mut self, queue: QueueId, message: MessageId, more: u32) {
        if more > 0 {
            let failures = self
                .failures(queue, message)
                .saturating_add(more)
                .to_be_bytes();
            self.set(
                queue,
                message,
                &[&failures, self.table(queue, message)].concat(),
            );
        }
    }

    /// Adds or replaces annotations. False, without a change, if they would exceed a limit.
    pub(crate) fn merge(&mut self, queue: QueueId, message: MessageId, more: &Table) -> bool {
        let mut all = self.annotations(queue, message);
        more.0
            .iter()
            .for_each(|(name, value)| amend(&mut all, name, value.clone()));
        let mut value = self.failures(queue, message).to_be_bytes().to_vec();
        write_table(&mut value, &all);
        all.0.retain(|(name, _)| !is_hidden(name));
        // If they don't fit, drop the hidden headers that record their types, and keep the values.
        if value.len() > ANNOTATIONS_MAX.1 {
            value.truncate(FAILURES_BYTES);
            write_table(&mut value, &all);
        }
        let fits = all.0.len() <= ANNOTATIONS_MAX.0
            && value.len() <= ANNOTATIONS_MAX.1
            && self.bytes + value.len() <= AMENDED_BYTES_MAX;
        if fits {
            self.set(queue, message, &value);
        }
        fits
    }

    /// The message with this entry's annotations among its headers.
    pub(crate) fn apply(
        &self,
        queue: QueueId,
        id: MessageId,
        mut message: Arc<Message>,
    ) -> Arc<Message> {
        for (name, value) in self.annotations(queue, id).0 {
            amend(
                Arc::make_mut(&mut message)
                    .properties
                    .headers
                    .get_or_insert_default(),
                &name,
                value,
            );
        }
        message
    }

    fn annotations(&self, queue: QueueId, message: MessageId) -> Table {
        match self.table(queue, message) {
            [] => Table::default(),
            table => read_table(&mut Bytes::copy_from_slice(table)).unwrap_or_default(),
        }
    }

    fn table(&self, queue: QueueId, message: MessageId) -> &[u8] {
        self.get(queue, message)
            .get(FAILURES_BYTES..)
            .unwrap_or_default()
    }
}

/// Sets a header, and removes the hidden header with its old value's type. If the new value has
/// such a header, that is set after it.
fn amend(headers: &mut Table, name: &[u8], value: Value) {
    headers
        .0
        .retain(|(other, _)| other.strip_prefix(TYPED.as_bytes()) != Some(name));
    headers.set(name, value);
}
