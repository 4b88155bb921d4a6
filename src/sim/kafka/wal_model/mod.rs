//! The write-ahead log of a browser's storage (`storage::wal`) over a database in memory, with
//! small limits, failing commits and crashes between any two of them. A `FaultyStorage` gives it
//! each write, and compares what it reads.

use std::cell::{Cell, RefCell};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use tabmq_base::rng::Rng;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError, IoOp};
use tabmq_storage::SyncStorage;
use tabmq_storage::change::size_of;
use tabmq_storage::database::{Commit, Database, Read};
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::wal::{Due, ENTRIES, Limits, WriteAheadLog};

/// Runs a future that never waits, because the storage is in memory.
pub(crate) fn at_once<T>(work: impl Future<Output = T>) -> T {
    match pin!(work).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(done) => done,
        Poll::Pending => panic!("a storage in memory does not wait"),
    }
}

/// The in-memory database, whose commits can be made to fail.
#[derive(Debug, Clone, Default)]
struct Rows {
    stored: RefCell<MemoryStorage>,
    /// Set if the next commit fails: true if it takes effect all the same.
    fault: Cell<Option<bool>>,
    puts: Cell<usize>,
}

impl Database for Rows {
    async fn commit(&self, commit: &Commit) -> Result<(), IoError> {
        let fault = self.fault.take();
        let mut stored = self.stored.borrow_mut();
        if fault != Some(false) {
            for change in &commit.changes {
                self.puts
                    .set(self.puts.get() + change.chunks.len() + change.rows.len());
                stored.apply(change.clone());
            }
            for (key, value) in commit.meta.iter().cloned() {
                stored.execute(IoOp::WriteMeta {
                    key,
                    value,
                    flush: false,
                });
            }
        }
        fault.map_or(Ok(()), |_| Err(IoError::QuotaExceeded))
    }

    async fn read(&self, reads: &[Read]) -> Result<Vec<Vec<Chunk>>, IoError> {
        let stored = self.stored.borrow();
        let read = |&Read {
                        log,
                        from,
                        bytes_max,
                    }: &Read| {
            let below = stored
                .read(log, from, 0)
                .first()
                .map_or(0, |first| first.bytes.len());
            let mut rows = stored.read(log, from, bytes_max.saturating_add(below));
            // No more than a database has to bring.
            while let Some((_, rest)) = rows.split_last()
                && let above @ [_, ..] = &rest[rest.partition_point(|row| row.base < from)..]
                && size_of(above) >= bytes_max
            {
                rows.pop();
            }
            rows
        };
        Ok(reads.iter().map(read).collect())
    }
}

/// A write-ahead log over an in-memory database, which stands in for IndexedDB.
#[derive(Debug, Clone)]
pub(crate) struct WalModel {
    rows: Rows,
    wal: WriteAheadLog,
    limits: Limits,
    rng: Rng,
}

impl WalModel {
    /// A database that has `stored`, as an earlier version has written it.
    pub(crate) fn new(stored: MemoryStorage, seed: u64) -> WalModel {
        let mut rng = Rng::new(seed);
        let mut up_to = |max: u64| 1 + rng.below(max) as usize;
        let limits = Limits {
            appends: 0,
            small_bytes: up_to(1000),
            bytes_each: up_to(500),
            bytes: up_to(20_000),
            entries: up_to(60) as i64,
            step_logs: up_to(4),
            row_bytes: up_to(4000),
        };
        let rows = Rows {
            stored: RefCell::new(stored),
            ..Rows::default()
        };
        WalModel {
            rows,
            wal: WriteAheadLog::new(limits),
            limits,
            rng,
        }
    }

    /// Replaces the contents.
    pub(crate) fn reset(&mut self, stored: MemoryStorage) {
        *self = WalModel::new(stored, self.rng.next_u64());
    }

    /// Commits operations, perhaps after a failed attempt. Then it may do a step, which may fail,
    /// and may crash.
    pub(crate) fn write(&mut self, ops: &[&IoOp]) {
        if self.rng.below(50) == 0 {
            self.rows.fault.set(Some(false));
            assert!(at_once(self.wal.write(&self.rows, ops)).is_err());
        }
        assert_eq!(at_once(self.wal.write(&self.rows, ops)), Ok(()));
        let is_idle = self.rng.below(8) == 0;
        self.rows
            .fault
            .set([true, false].get(self.rng.below(20) as usize).copied());
        if self.wal.due() >= if is_idle { Due::WhenIdle } else { Due::Soon } {
            let _ = at_once(self.wal.step(&self.rows));
        } else if is_idle {
            let _ = at_once(self.wal.merge(&self.rows));
        }
        self.rows.fault.set(None);
        if self.rng.below(60) == 0 {
            self.wal = WriteAheadLog::new(self.limits);
        }
    }

    /// Reads, and panics unless the result is what `model` has.
    pub(crate) fn read(
        &self,
        model: &MemoryStorage,
        log: LogId,
        from: Offset,
        bytes_max: usize,
    ) -> Vec<Chunk> {
        let found = at_once(self.wal.read(
            &self.rows,
            &[Read {
                log,
                from,
                bytes_max,
            }],
        ));
        let found = found.unwrap_or_default().concat();
        let expected = model.read(log, from, bytes_max.max(size_of(&found)));
        assert!(
            found == expected,
            "the journal reads {log} at {from} as {found:?}, not as {expected:?}"
        );
        found
    }

    /// Opens the write-ahead log again, and panics unless all its contents are those of `model`.
    pub(crate) fn reopen(&mut self, model: &mut MemoryStorage) {
        self.wal = WriteAheadLog::new(self.limits);
        let mut found = self.rows.stored.get_mut().inventory();
        assert_eq!(at_once(self.wal.complete(&self.rows, &mut found)), Ok(()));
        let mut expected = model.inventory();
        for inventory in [&mut found, &mut expected] {
            inventory.rows.retain(|_, rows| !rows.is_empty());
        }
        assert_eq!(
            (found.meta, found.rows),
            (expected.meta, expected.rows),
            "the journal's inventory"
        );
        let logs = [model.log_ids(), self.rows.stored.get_mut().log_ids()].concat();
        for log in logs.into_iter().filter(|log| *log != ENTRIES) {
            self.read(model, log, Offset::ZERO, usize::MAX);
        }
    }
}

#[cfg(test)]
mod tests;
