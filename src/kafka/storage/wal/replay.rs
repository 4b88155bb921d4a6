//! Replays the entries of the write-ahead log, and keeps its rules if an entry is damaged.
//!
//! A damaged or missing entry may have recorded that a log was moved to its rows. Without that
//! record, the moved chunks would count as unflushed and hide the later rows of their log, so their
//! copies in memory are dropped. A flush sets the entry aside before the next write.

use std::slice;

use bytes::Bytes;

use super::{ENDS_AT_ONCE, ENTRIES, WriteAheadLog, entry};
use crate::Inventory;
use crate::bundle::{count_of, unbundle};
use crate::change::{ALL, Change, size_of};
use crate::database::{Database, Read};
use tabmq_base::types::Offset;
use tabmq_log::io::{Chunk, IoError};

/// A smaller gap in the numbers means that entries are missing. A database may skip more numbers
/// when it is opened.
const GAP_MAX: i64 = 500;

impl WriteAheadLog {
    /// Adds the unflushed segment rows to those of the database.
    pub async fn complete(
        &self,
        db: &impl Database,
        inventory: &mut Inventory,
    ) -> Result<(), IoError> {
        self.replay(db).await?;
        let state = self.state.borrow();
        for log in state.unflushed.log_ids() {
            // A log is listed even if it has lost its only row.
            let rows = inventory.rows.entry(log).or_default();
            for row in state.unflushed.contents(log).rows {
                rows.retain(|stored| stored.base != row.base);
                rows.insert(rows.partition_point(|stored| stored.base < row.base), row);
            }
        }
        Ok(())
    }

    /// The number and the size of each entry that was found damaged since the last call. Its
    /// changes are lost. The size is 0 if the entry is missing, or was corrected.
    pub fn take_damaged(&self) -> Vec<(Offset, usize)> {
        std::mem::take(&mut self.state.borrow_mut().damaged)
    }

    /// Applies the stored entries that are not known yet.
    pub(super) async fn replay(&self, db: &impl Database) -> Result<(), IoError> {
        while !self.state.borrow().is_replayed {
            let read = Read {
                log: ENTRIES,
                from: self.state.borrow().next,
                bytes_max: self.limits.bytes,
            };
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
                let state = &mut *self.state.borrow_mut();
                if stored.base >= state.next
                    && !changes.is_empty()
                    && !entry::is_intact(&stored.bytes)
                {
                    state.has_damaged = true;
                    state.damaged.push((stored.base, 0));
                }
                state.apply_entry(&stored, changes);
            }

            self.state.borrow_mut().is_replayed |=
                size_of(&found) < read.bytes_max || found.iter().all(|row| row.base < read.from);
        }
        Ok(())
    }

    /// Drops the unflushed data of each log whose rows in the database already reach that data.
    /// Does nothing if the entry `number` was applied already.
    async fn drop_moved(&self, db: &impl Database, number: Offset) -> Result<(), IoError> {
        let mut firsts = Vec::new();
        for log in self.state.borrow().unflushed.log_ids() {
            if let Some(first) = self.state.borrow().unflushed.within(log, &ALL).first() {
                firsts.push(Read {
                    log,
                    from: first.base,
                    bytes_max: 0,
                });
            }
        }

        for reads in firsts.chunks(ENDS_AT_ONCE) {
            for (read, rows) in reads.iter().zip(db.read(reads).await?) {
                let state = &mut *self.state.borrow_mut();
                if state.next <= number && rows.last().is_some_and(|row| row.base >= read.from) {
                    state.unflushed.apply(Change::deletion(read.log, ALL, ALL));
                }
            }
        }
        Ok(())
    }
}

/// The entries in these rows. An empty entry stands for the entries of a missing row, or for those
/// that a bundle has lost with its end.
fn entries_in(rows: &[Chunk]) -> Vec<Chunk> {
    let mut entries: Vec<Chunk> = Vec::new();
    for row in rows {
        if let Some(last) = entries
            .last()
            .filter(|last| (2..GAP_MAX).contains(&(row.base.0 - last.base.0)))
            && entry::is_intact(&last.bytes)
        {
            entries.push(Chunk {
                base: last.base.plus(1),
                bytes: Bytes::new(),
            });
        }

        let mut found = unbundle(slice::from_ref(row));
        if found.len() < count_of(row) {
            found.push(Chunk {
                base: row.base.plus(found.len() as i64),
                bytes: Bytes::new(),
            });
        }
        entries.append(&mut found);
    }
    entries
}
