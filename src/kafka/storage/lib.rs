//! The interface of a broker's storage. The core only describes operations (`log::io`), and a host
//! executes them in a `Storage`: in memory (`memory`, `bounded`), in memory with faults
//! (`sim::storage`), in files (`folder`), or in IndexedDB (`web::indexed_db`). A new storage needs
//! no change of the core, but has to pass `conformance`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod bit_flip;
pub mod bounded;
mod bundle;
pub mod change;
pub mod conformance;
pub mod database;
pub mod folder;
pub mod memory;
pub mod scheduler;
pub mod space;
pub mod wal;

pub use bundle::{bundle, unbundle};
pub use wal::entry::decode as decode_entry;

use std::cell::RefCell;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, Offset};
use tabmq_log::io::{Chunk, IoError, IoId, IoOp, IoResult, Recovered, RecoveredLog, SegmentRow};
use tabmq_log::{LogOpening, Opened};

/// Approximate number of bytes of chunks in memory at once while logs are opened.
const OPENING_BYTES: usize = 4 * 1024 * 1024;
/// The number of logs that are read at the same time.
const OPENING_LOGS: usize = 32;

/// A broker's storage. `log::io` has its rules, and `conformance` checks them.
pub trait Storage {
    /// Executes operations in order, and returns their results in the same order.
    #[expect(async_fn_in_trait, reason = "hosts have one thread")]
    async fn execute(&self, ops: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)>;

    /// All small values, and the segment rows of each log.
    #[expect(async_fn_in_trait, reason = "hosts have one thread")]
    async fn inventory(&self) -> Result<Inventory, IoError>;
}

/// A storage that completes each operation at once. In a `RefCell` it is a `Storage`.
pub trait SyncStorage {
    /// Executes one operation.
    fn execute(&mut self, op: IoOp) -> IoResult;

    /// What a broker that starts now finds.
    fn inventory(&mut self) -> Inventory;
}

impl<S: SyncStorage> Storage for RefCell<S> {
    async fn execute(&self, ops: Vec<(IoId, IoOp)>) -> Vec<(IoId, IoResult)> {
        let mut storage = self.borrow_mut();
        ops.into_iter()
            .map(|(io, op)| (io, storage.execute(op)))
            .collect()
    }

    async fn inventory(&self) -> Result<Inventory, IoError> {
        Ok(self.borrow_mut().inventory())
    }
}

/// The contents of a storage except for the chunks.
#[derive(Debug, Clone, Default)]
pub struct Inventory {
    /// All small values.
    pub meta: SortedMap<String, bytes::Bytes>,
    /// Each log's segment rows, ascending by base.
    pub rows: SortedMap<LogId, Vec<SegmentRow>>,
}

impl From<Recovered> for Inventory {
    fn from(Recovered { meta, logs }: Recovered) -> Self {
        Self {
            meta,
            rows: logs.into_iter().map(|(id, log)| (id, log.rows)).collect(),
        }
    }
}

/// Opens every log in a storage. It scans the chunks after each log's checkpoint, or else those of
/// its last segment, one after another, so that hundreds of logs need little more memory than one.
pub async fn open_logs(storage: &impl Storage, now: Instant) -> Result<Opened, IoError> {
    open_logs_with(storage, now, &mut |_, _| {}).await
}

/// Like `open_logs`, but also shows the scanned chunks to `inspect`.
pub async fn open_logs_with(
    storage: &impl Storage,
    now: Instant,
    inspect: &mut dyn FnMut(LogId, &[Chunk]),
) -> Result<Opened, IoError> {
    let Inventory { meta, rows } = storage.inventory().await?;
    let mut logs = SortedMap::new();
    let mut starts = Vec::new();
    for (log, rows) in rows {
        let segment = last_base(&rows);
        let opening = LogOpening::from(RecoveredLog {
            rows,
            tail: Vec::new(),
        });
        starts.push(match opening.checkpoint() {
            Some(at) => Progress {
                log,
                at,
                fallback: Some(segment),
            },
            None => Progress {
                log,
                at: segment,
                fallback: None,
            },
        });
        logs.insert(log, opening);
    }

    let scan = |id: LogId, mut chunks: Vec<Chunk>| {
        inspect(id, &chunks);
        // Copy the chunks: the log keeps its last ones, and they would keep their whole bundle in
        // memory.
        for chunk in &mut chunks {
            chunk.bytes = bytes::Bytes::copy_from_slice(&chunk.bytes);
        }
        if let Some(opening) = logs.get_mut(&id) {
            LogOpening::scan(opening, id, chunks, now);
        }
    };
    read_ends(storage, starts, scan).await?;

    // A log that has lost a segment row needs a second scan, from the segment before
    // (`LogOpening::begin_rescan`).
    let rescans = logs.iter_mut().filter_map(|(log, opening)| {
        Some(Progress {
            log: *log,
            at: opening.begin_rescan(*log, now)?,
            fallback: None,
        })
    });
    read_ends(storage, rescans.collect(), |id, chunks| {
        if let Some(opening) = logs.get_mut(&id) {
            opening.rescan(id, chunks, now);
        }
    })
    .await?;
    Ok(Opened { meta, logs })
}

/// The complete contents of a storage, in memory at once. For tests and tools that inspect a
/// storage.
pub async fn recovered(storage: &impl Storage) -> Result<Recovered, IoError> {
    let Inventory { meta, rows } = storage.inventory().await?;
    let mut tails: SortedMap<LogId, Vec<Chunk>> = SortedMap::new();
    let starts = rows.iter().map(|(log, rows)| Progress {
        log: *log,
        at: last_base(rows),
        fallback: None,
    });
    read_ends(storage, starts.collect(), |id, chunks| {
        tails.entry(id).or_default().extend(chunks)
    })
    .await?;

    let with_tail = |(id, rows)| {
        (
            id,
            RecoveredLog {
                rows,
                tail: tails.remove(&id).unwrap_or_default(),
            },
        )
    };
    Ok(Recovered {
        meta,
        logs: rows.into_iter().map(with_tail).collect(),
    })
}

fn last_base(rows: &[SegmentRow]) -> Offset {
    rows.last().map_or(Offset::ZERO, |row| row.base)
}

/// The progress of reading a log to its end.
struct Progress {
    log: LogId,
    at: Offset,
    /// Where to begin instead, if no chunk begins at `at`.
    fallback: Option<Offset>,
}

/// Calls `on_chunks` with the chunks from each start to the end of its log, in slices. The chunks
/// of a log come in order; slices of several logs alternate.
async fn read_ends(
    storage: &impl Storage,
    mut waiting: Vec<Progress>,
    mut on_chunks: impl FnMut(LogId, Vec<Chunk>),
) -> Result<(), IoError> {
    while !waiting.is_empty() {
        let reading = waiting.split_off(waiting.len().saturating_sub(OPENING_LOGS));
        let bytes_max = OPENING_BYTES / reading.len();
        let reads = reading.iter().zip(0..).map(|(progress, io)| {
            (
                IoId(io),
                IoOp::Read {
                    log: progress.log,
                    from: progress.at,
                    bytes_max,
                },
            )
        });
        let results = storage.execute(reads.collect()).await;

        for (mut progress, (_, result)) in reading.into_iter().zip(results) {
            let mut chunks = match result {
                IoResult::Read(chunks) => chunks,
                IoResult::Failed(error) => return Err(error),
                IoResult::Done => unreachable!("a read gives chunks"),
            };
            // The first chunk may begin before the requested offset. It counts towards the read's
            // limit all the same.
            let reached_end = change::size_of(&chunks) < bytes_max;
            chunks.retain(|chunk| chunk.base >= progress.at);
            if let Some(at) = progress.fallback.take()
                && chunks.first().is_none_or(|first| first.base != progress.at)
            {
                waiting.push(Progress { at, ..progress });
            } else if let Some(last) = chunks.last() {
                progress.at = last.base.plus(1);
                on_chunks(progress.log, chunks);
                waiting.extend((!reached_end).then_some(progress));
            }
        }
    }
    Ok(())
}
