//! A storage in memory. It starts empty, and its contents are lost with it.

use std::ops::Range;

use bytes::Bytes;

use super::change::{Change, NONE};
use super::{Inventory, SyncStorage};
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoOp, IoResult, Recovered, RecoveredLog, SegmentRow};

/// The chunks and segment rows of one log, each in ascending order of base. Rows are kept as
/// `Chunk`s, so that the same functions handle both lists.
#[derive(Debug, Clone, Default)]
struct StoredLog {
    chunks: Vec<Chunk>,
    rows: Vec<Chunk>,
}

/// A storage that keeps all logs and small values in memory.
#[derive(Debug, Clone, Default)]
pub struct MemoryStorage {
    meta: SortedMap<String, Bytes>,
    logs: SortedMap<LogId, StoredLog>,
}

impl MemoryStorage {
    /// Executes an operation. It never fails.
    pub fn execute(&mut self, op: IoOp) -> IoResult {
        match op {
            IoOp::Read {
                log,
                from,
                bytes_max,
            } => return IoResult::Read(self.read(log, from, bytes_max)),
            IoOp::WriteMeta { key, value, .. } => drop(self.meta.insert(key, value)),
            op => Change::each_of(op, &mut |change| self.apply(change)),
        }
        IoResult::Done
    }

    /// Applies one change. A log that has no chunk and no row left is removed.
    pub fn apply(&mut self, change: Change) {
        let log = self.logs.entry(change.log).or_default();
        for (stored, deleted) in [
            (&mut log.chunks, change.chunks_gone),
            (&mut log.rows, change.rows_gone),
        ] {
            if !deleted.is_empty() {
                stored.drain(count_below(stored, deleted.start)..count_below(stored, deleted.end));
            }
        }
        for chunk in change.chunks {
            put(&mut log.chunks, chunk);
        }
        for SegmentRow { base, bytes } in change.rows {
            put(&mut log.rows, Chunk { base, bytes });
        }
        if log.chunks.is_empty() && log.rows.is_empty() {
            self.logs.remove(&change.log);
        }
    }

    /// A change that puts all chunks and rows of a log.
    pub(crate) fn contents(&self, log: LogId) -> Change {
        let rows = self
            .logs
            .get(&log)
            .map(|log| log.rows.iter().map(to_row).collect())
            .unwrap_or_default();
        Change {
            chunks: self.chunks(log),
            rows,
            ..Change::deletion(log, NONE, NONE)
        }
    }

    /// The last chunk with a base below `end`.
    pub(crate) fn below(&self, log: LogId, end: Offset) -> Option<Chunk> {
        let chunks = &self.logs.get(&log)?.chunks;
        chunks[..count_below(chunks, end)].last().cloned()
    }

    /// The chunks with a base in a range.
    pub(crate) fn within(&self, log: LogId, bases: &Range<Offset>) -> &[Chunk] {
        let Some(StoredLog { chunks, .. }) = self.logs.get(&log) else {
            return &[];
        };
        chunks
            .get(count_below(chunks, bases.start)..count_below(chunks, bases.end))
            .unwrap_or_default()
    }

    pub(crate) fn has_row(&self, log: LogId, base: Offset) -> bool {
        let row = self
            .logs
            .get(&log)
            .and_then(|log| log.rows.get(count_below(&log.rows, base)));
        row.is_some_and(|row| row.base == base)
    }

    pub(crate) fn has_log(&self, log: LogId) -> bool {
        self.logs.contains_key(&log)
    }

    pub(crate) fn log_count(&self) -> usize {
        self.logs.len()
    }

    /// The logs that have a chunk or a row.
    pub fn log_ids(&self) -> Vec<LogId> {
        self.logs.keys().copied().collect()
    }

    /// The chunks that an `IoOp::Read` returns.
    pub fn read(&self, log: LogId, from: Offset, bytes_max: usize) -> Vec<Chunk> {
        let Some(log) = self.logs.get(&log) else {
            return Vec::new();
        };
        let first = count_below(&log.chunks, Offset(from.0.saturating_add(1))).saturating_sub(1);
        let mut chunks = Vec::new();
        let mut size = 0;
        for chunk in &log.chunks[first..] {
            if size >= bytes_max && chunks.len() >= 2 {
                break;
            }
            size += chunk.bytes.len();
            chunks.push(chunk.clone());
        }
        chunks
    }

    /// The contents that a broker gets when it opens this storage.
    pub fn recovered(&self) -> Recovered {
        let mut logs = SortedMap::new();
        for (id, log) in &self.logs {
            let active = log.rows.last().map_or(Offset(i64::MIN), |row| row.base);
            let recovered = RecoveredLog {
                rows: log.rows.iter().map(to_row).collect(),
                tail: log.chunks[count_below(&log.chunks, active)..].to_vec(),
            };
            logs.insert(*id, recovered);
        }
        Recovered {
            meta: self.meta.clone(),
            logs,
        }
    }

    /// Size of all chunks, rows and small values in bytes.
    pub fn size_bytes(&self) -> usize {
        let of_logs = self
            .logs
            .values()
            .flat_map(|log| log.chunks.iter().chain(&log.rows))
            .map(|stored| &stored.bytes);
        of_logs.chain(self.meta.values()).map(Bytes::len).sum()
    }

    /// All chunks of a log, in order.
    pub fn chunks(&self, log: LogId) -> Vec<Chunk> {
        self.logs
            .get(&log)
            .map(|log| log.chunks.clone())
            .unwrap_or_default()
    }

    /// The last chunk of a log.
    pub fn last_chunk(&self, log: LogId) -> Option<Chunk> {
        self.logs.get(&log)?.chunks.last().cloned()
    }

    /// The base offset of a log's active segment.
    pub fn last_base(&self, log: LogId) -> Option<Offset> {
        self.logs.get(&log)?.rows.last().map(|row| row.base)
    }

    /// The last row of a log.
    pub fn last_row(&self, log: LogId) -> Option<Bytes> {
        self.logs
            .get(&log)?
            .rows
            .last()
            .map(|row| row.bytes.clone())
    }

    /// The small value with this key.
    pub fn meta(&self, key: &str) -> Option<&Bytes> {
        self.meta.get(key)
    }
}

impl SyncStorage for MemoryStorage {
    fn execute(&mut self, op: IoOp) -> IoResult {
        MemoryStorage::execute(self, op)
    }

    fn inventory(&mut self) -> Inventory {
        let mut rows = SortedMap::new();
        for (id, log) in &self.logs {
            rows.insert(*id, log.rows.iter().map(to_row).collect());
        }
        Inventory {
            meta: self.meta.clone(),
            rows,
        }
    }
}

fn count_below(stored: &[Chunk], end: Offset) -> usize {
    // A shortcut for the most common caller, an append.
    if stored.last().is_none_or(|last| last.base < end) {
        return stored.len();
    }
    stored.partition_point(|chunk| chunk.base < end)
}

fn put(stored: &mut Vec<Chunk>, chunk: Chunk) {
    let at = count_below(stored, chunk.base);
    match stored.get_mut(at) {
        Some(old) if old.base == chunk.base => *old = chunk,
        _ => stored.insert(at, chunk),
    }
}

fn to_row(Chunk { base, bytes }: &Chunk) -> SegmentRow {
    SegmentRow {
        base: *base,
        bytes: bytes.clone(),
    }
}
