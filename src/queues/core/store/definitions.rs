//! Writing and deleting definitions.

use bytes::Bytes;

use super::journal::{CommitAction, Mark};
use super::record;
use super::state::Store;
use crate::Record;

/// An estimate of a definition's size in the journal.
pub(super) fn journal_bytes(key: &[u8], value: &[u8]) -> u64 {
    (key.len() + value.len() + 16) as u64
}

impl Store {
    /// Stores a definition, unless it is stored with this value.
    pub(crate) fn define(&mut self, key: Vec<u8>, value: Vec<u8>) {
        if self
            .definitions
            .get(&key[..])
            .is_some_and(|(old, _)| *old == value)
        {
            return;
        }
        let key = Bytes::from(key);
        let value = Bytes::from(value);
        self.write_definition(key.clone(), Some(value.clone()));
        self.definition_bytes += journal_bytes(&key, &value);
        if let Some((old, _)) = self
            .definitions
            .insert(key.clone(), (value, self.journal.mark()))
        {
            self.definition_bytes -= journal_bytes(&key, &old);
        }
    }

    /// Raises the journal's format to this version, unless it has a later one.
    pub(crate) fn require_format(&mut self, version: u8) {
        self.define(
            vec![record::FORMAT],
            vec![version.max(self.format_version())],
        );
    }

    /// The version of the journal's format, which is at least the one that this build writes.
    pub(super) fn format_version(&self) -> u8 {
        let stored = self.definitions.get(&[record::FORMAT][..]);
        let stored = stored.and_then(|(value, _)| value.first().copied());
        stored.unwrap_or_default().max(record::FORMAT_VERSION)
    }

    /// Deletes a definition, if it is stored.
    pub(crate) fn undefine(&mut self, key: &[u8]) {
        if let Some((key, (value, _))) = self.definitions.remove_entry(key) {
            self.definition_bytes -= journal_bytes(&key, &value);
            self.changes.has_deleted_definition = true;
            self.delete_copy(&key);
            self.write_definition(key, None);
        }
    }

    /// The mark of a definition's last change. A client that redeclares it waits for this mark, and
    /// not for the writes of other clients.
    pub(crate) fn defined_at(&self, key: &[u8]) -> Mark {
        self.definitions
            .get(key)
            .map_or(Mark::default(), |(_, mark)| *mark)
    }

    pub(super) fn write_definition(&mut self, key: Bytes, value: Option<Bytes>) {
        let note = CommitAction::Defined {
            key: key.clone(),
            exists: value.is_some(),
        };
        self.journal.write(Record { key, value }, Some(note));
    }
}
