//! Replays the stored entries, and keeps the journal's rules if one of them is damaged.
//!
//! Besides its records, a damaged entry may have had the note of a move, or the first row of a log. Without the note, chunks
//! that were moved would hide the later rows of their log. Without the row, the log begins anew, and would find its old chunks
//! among the new ones. So both kinds of chunks are dropped, and a round deletes the entry before the next write.

use std::slice;

use bytes::Bytes;

use super::{ENDS_AT_ONCE, ENTRIES, Journal, entry};
use crate::Inventory;
use crate::bundle::{count_of, unbundle};
use crate::change::{ALL, Change, size_of};
use crate::database::{Database, Read};
use tabmq_base::types::Offset;
use tabmq_log::io::{Chunk, IoError};

impl Journal {
    /// Adds the unmoved segment rows to those of the database.
    pub async fn complete(&self, db: &impl Database, inventory: &mut Inventory) -> Result<(), IoError> {
        self.replay(db).await?;
        let state = &mut *self.state.borrow_mut();
        for log in state.unmoved.log_ids() {
            for row in state.unmoved.contents(log).rows {
                let rows = inventory.rows.entry(log).or_default();
                rows.retain(|stored| stored.base != row.base);
                rows.insert(rows.partition_point(|stored| stored.base < row.base), row);
            }
            if state.has_damaged && !inventory.rows.contains_key(&log) {
                state.unmoved.apply(Change::deletion(log, ALL, ALL));
            }
        }
        Ok(())
    }

    /// The number and the size of each entry that was found damaged since the last call. Its changes are lost.
    pub fn take_damaged(&self) -> Vec<(Offset, usize)> {
        std::mem::take(&mut self.state.borrow_mut().damaged)
    }

    /// Takes in the stored entries that are not known yet.
    pub(super) async fn replay(&self, db: &impl Database) -> Result<(), IoError> {
        while !self.state.borrow().is_replayed {
            let read = Read { log: ENTRIES, from: self.state.borrow().next, bytes_max: self.limits.bytes };
            let found = db.read(&[read]).await?.pop().unwrap_or_default();
            for stored in entries_in(&found) {
                // Another call may have been faster.
                if self.state.borrow().is_replayed {
                    return Ok(());
                }
                let changes = entry::decode(&stored.bytes);
                if changes.is_empty() {
                    self.drop_moved(db, stored.base).await?;
                }
                self.state.borrow_mut().take_in(&stored, changes);
            }
            self.state.borrow_mut().is_replayed |=
                size_of(&found) < read.bytes_max || found.iter().all(|row| row.base < read.from);
        }
        Ok(())
    }

    /// Drops what is unmoved of the logs whose rows reach that far, unless the entry `number` is taken in already.
    async fn drop_moved(&self, db: &impl Database, number: Offset) -> Result<(), IoError> {
        let mut firsts = Vec::new();
        for log in self.state.borrow().unmoved.log_ids() {
            if let Some(first) = self.state.borrow().unmoved.within(log, &ALL).first() {
                firsts.push(Read { log, from: first.base, bytes_max: 0 });
            }
        }
        for reads in firsts.chunks(ENDS_AT_ONCE) {
            for (read, rows) in reads.iter().zip(db.read(reads).await?) {
                let state = &mut *self.state.borrow_mut();
                if state.next <= number && rows.last().is_some_and(|row| row.base >= read.from) {
                    state.unmoved.apply(Change::deletion(read.log, ALL, ALL));
                }
            }
        }
        Ok(())
    }
}

/// The entries in these rows. An empty one stands for those that a bundle has lost with its end.
fn entries_in(rows: &[Chunk]) -> Vec<Chunk> {
    let mut entries = Vec::new();
    for row in rows {
        let mut found = unbundle(slice::from_ref(row));
        if found.len() < count_of(row) {
            found.push(Chunk { base: row.base.plus(found.len() as i64), bytes: Bytes::new() });
        }
        entries.append(&mut found);
    }
    entries
}
