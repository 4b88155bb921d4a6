//! A storage in memory. It starts empty, and its contents are lost with it.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;

use super::{Inventory, SyncStorage};
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoOp, IoResult, Recovered, RecoveredLog, SegmentRow};

#[derive(Debug, Clone, Default)]
struct StoredLog {
    chunks: BTreeMap<Offset, Bytes>,
    rows: BTreeMap<Offset, Bytes>,
}

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub struct MemoryStorage {
    meta: SortedMap<String, Bytes>,
    logs: SortedMap<LogId, StoredLog>,
}

impl MemoryStorage {
    /// Executes an operation. It never fails.
    pub fn execute(&mut self, op: IoOp) -> IoResult {
        match op {
            IoOp::Read { log, from, bytes_max } => return IoResult::Read(self.read(log, from, bytes_max)),
            IoOp::Append { log, chunks, rows, .. } => self.logs.entry(log).or_default().put(chunks, rows),
            IoOp::Truncate { log, to, keep, rows } => {
                let log = self.logs.entry(log).or_default();
                let from = keep.as_ref().map_or(to, |kept| kept.base.min(to));
                log.chunks.retain(|base, _| *base < from);
                log.rows.retain(|base, _| *base < to);
                log.put(keep.into_iter().collect(), rows);
            }
            IoOp::Rewrite { log, from, to, chunks, rows, gone } => {
                let log = self.logs.entry(log).or_default();
                log.chunks.retain(|base, _| !(from..to).contains(base));
                log.rows.retain(|base, _| !gone.contains(base));
                log.put(chunks, rows);
            }
            IoOp::DeleteBefore { log, before } => {
                let log = self.logs.entry(log).or_default();
                log.chunks.retain(|base, _| *base >= before);
                log.rows.retain(|base, _| *base >= before);
            }
            IoOp::DeleteLog { log } => {
                self.logs.remove(&log);
            }
            IoOp::WriteMeta { key, value, .. } => {
                self.meta.insert(key, value);
            }
        }
        IoResult::Done
    }

    /// The chunks that an `IoOp::Read` returns.
    pub fn read(&self, log: LogId, from: Offset, bytes_max: usize) -> Vec<Chunk> {
        let Some(log) = self.logs.get(&log) else { return Vec::new() };
        let first = log.chunks.range(..=from).next_back().map_or(from, |(base, _)| *base);
        let mut found = Vec::new();
        let mut size = 0;
        for entry in log.chunks.range((Bound::Included(first), Bound::Unbounded)) {
            if size >= bytes_max && found.len() >= 2 {
                break;
            }
            size += entry.1.len();
            found.push(to_chunk(entry));
        }
        found
    }

    /// The contents that a broker gets when it opens this storage.
    pub fn recovered(&self) -> Recovered {
        let mut logs = SortedMap::new();
        for (id, log) in &self.logs {
            let active = log.rows.last_key_value().map_or(Offset(i64::MIN), |(base, _)| *base);
            let found = RecoveredLog {
                rows: log.rows.iter().map(to_row).collect(),
                tail: log.chunks.range(active..).map(to_chunk).collect(),
            };
            if !found.rows.is_empty() || !found.tail.is_empty() {
                logs.insert(*id, found);
            }
        }
        Recovered { meta: self.meta.clone(), logs }
    }

    /// Size of all chunks, rows and small values in bytes.
    pub fn size_bytes(&self) -> usize {
        let of_logs = self.logs.values().flat_map(|log| log.chunks.values().chain(log.rows.values()));
        of_logs.chain(self.meta.values()).map(Bytes::len).sum()
    }

    /// All chunks of a log, in order.
    pub fn chunks(&self, log: LogId) -> Vec<Chunk> {
        self.logs.get(&log).map(|log| log.chunks.iter().map(to_chunk).collect()).unwrap_or_default()
    }

    /// The last chunk of a log.
    pub fn last_chunk(&self, log: LogId) -> Option<Chunk> {
        self.logs.get(&log)?.chunks.last_key_value().map(to_chunk)
    }

    /// The base offset of a log's active segment.
    pub fn last_base(&self, log: LogId) -> Option<Offset> {
        self.logs.get(&log)?.rows.keys().next_back().copied()
    }

    /// The last row of a log.
    pub fn last_row(&self, log: LogId) -> Option<Bytes> {
        self.logs.get(&log)?.rows.last_key_value().map(|(_, bytes)| bytes.clone())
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
        self.recovered().into()
    }
}

impl StoredLog {
    fn put(&mut self, chunks: Vec<Chunk>, rows: Vec<SegmentRow>) {
        self.chunks.extend(chunks.into_iter().map(|chunk| (chunk.base, chunk.bytes)));
        self.rows.extend(rows.into_iter().map(|row| (row.base, row.bytes)));
    }
}

fn to_chunk((base, bytes): (&Offset, &Bytes)) -> Chunk {
    Chunk { base: *base, bytes: bytes.clone() }
}

fn to_row((base, bytes): (&Offset, &Bytes)) -> SegmentRow {
    SegmentRow { base: *base, bytes: bytes.clone() }
}
