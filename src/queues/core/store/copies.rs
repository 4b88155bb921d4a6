//! Writes a backup copy of each definition in a later batch. The definitions share one batch, so
//! damage to it would otherwise lose all queues and users.

use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};

use super::record;
use super::state::Store;

/// How long copies wait for other records, so that they cost no write of their own.
const LINGER: Duration = Duration::from_millis(500);

impl Store {
    /// Copies the definitions that were committed since the last call.
    pub(crate) fn write_copies(&mut self, now: Instant) {
        self.keeps_copies = true;
        if !self.uncopied.is_empty()
            && !self.journal.has_open_batch()
            && now < *self.copies_due_at.get_or_insert(now + LINGER)
        {
            return;
        }
        self.copies_due_at = None;
        for key in std::mem::take(&mut self.uncopied) {
            if let Some((value, _)) = self.definitions.get(&key) {
                self.write_definition(record::copy_key(&key), Some(record::copy(value)));
                self.copied.insert(key);
            }
        }
        if self.awaits_copies && self.journal.is_committed(self.definitions_written.1) {
            self.awaits_copies = false;
            self.definitions_written.1 = self.journal.mark();
        }
    }

    pub(super) fn delete_copy(&mut self, key: &[u8]) {
        if self.copied.remove(key) {
            self.write_definition(record::copy_key(key), None);
        }
    }

    /// Takes the loaded copies, by the keys of their definitions, and restores the definitions that
    /// are lost.
    pub(super) fn restore_from(&mut self, copies: BTreeMap<Bytes, Bytes>) {
        for (key, value) in &copies {
            if self.definition_offsets.get(key)
                < self.definition_offsets.get(&record::copy_key(key))
            {
                self.define(key.to_vec(), value.to_vec());
            }
        }
        let stale = self
            .definitions
            .iter()
            .filter(|(key, (value, _))| copies.get(*key) != Some(value));
        self.uncopied = stale
            .map(|(key, _)| key.clone())
            .filter(|key| record::needs_copy(key))
            .collect();
        self.copied = copies.into_keys().collect();
    }
}
