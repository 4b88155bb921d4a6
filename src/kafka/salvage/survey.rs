//! Where the brokers have the chunks of each log, and what their segment rows say about it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use tabmq_base::types::{BrokerId, LogId, Offset};
use tabmq_log::io::{Chunk, SegmentRow};
use tabmq_log::{DecodedRow, decode_row, row_end};
use tabmq_protocol::checksum::crc32c;
use tabmq_storage::unbundle;

use crate::chunk::{Contents, OFFSETS, chunks_in};
use crate::host::{Blob, Host, Stopped, WHOLE};

/// The logs that were found in the storage of all brokers.
#[derive(Debug, Default)]
pub struct Survey {
    pub(crate) logs: BTreeMap<LogId, Log>,
    /// The spans whose log is unknown. Each list belongs to one log, and is in ascending order.
    pub(crate) orphans: Vec<Vec<Span>>,
    /// The brokers whose index or write-ahead log is whole, so that they know where their logs end.
    pub(crate) sound: BTreeSet<BrokerId>,
    pub(crate) brokers: BTreeSet<BrokerId>,
}

/// All replicas of a log.
#[derive(Debug, Default)]
pub struct Log {
    pub spans: Vec<Span>,
    pub rows: BTreeMap<BrokerId, BTreeMap<Offset, Bytes>>,
    /// The highest checkpoint of the high watermark.
    pub high_watermark: Offset,
}

/// Consecutive chunks of one replica, which are read at once.
#[derive(Debug, Clone)]
pub struct Span {
    pub broker: BrokerId,
    /// The base of the first chunk.
    pub first: Offset,
    /// The base of the last chunk, if it is known; else `first`.
    pub last: Offset,
    pub status: IndexStatus,
    pub location: Location,
}

/// The status of a span in the broker's index. Among copies of a batch, the one whose status comes
/// first here is preferred.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum IndexStatus {
    Indexed,
    Unindexed,
    Deleted,
}

/// Where the bytes of a span are.
#[derive(Debug, Clone)]
pub enum Location {
    File(Blob, Range<u32>),
    Row(Blob),
    Memory(Bytes),
}

impl Survey {
    pub(crate) fn log(&mut self, id: LogId) -> &mut Log {
        self.logs.entry(id).or_default()
    }

    pub(crate) fn add_row(&mut self, broker: BrokerId, log: LogId, row: SegmentRow) {
        self.log(log)
            .rows
            .entry(broker)
            .or_default()
            .insert(row.base, row.bytes);
    }

    /// Reads a broker's checkpoint (`replica/maintenance/checkpoint.rs`).
    pub(crate) fn add_high_watermarks(&mut self, text: &[u8]) {
        let text = String::from_utf8_lossy(text);
        if text
            .rsplit_once("crc ")
            .is_some_and(|(above, sum)| sum.trim().parse() != Ok(crc32c(above.as_bytes())))
        {
            return;
        }
        for (log, offset) in text.lines().filter_map(|line| line.split_once(' ')) {
            if let (Ok(log), Ok(offset)) = (log.parse(), offset.parse().map(Offset))
                && OFFSETS.contains(&offset)
            {
                let known = &mut self.log(log).high_watermark;
                *known = offset.max(*known);
            }
        }
    }
}

impl Log {
    /// The undamaged segment rows of each replica, ascending.
    pub(crate) fn segments(&self) -> BTreeMap<BrokerId, Vec<DecodedRow>> {
        let decode = |(base, bytes): (&Offset, &Bytes)| {
            decode_row(&SegmentRow {
                base: *base,
                bytes: bytes.clone(),
            })
        };
        self.rows
            .iter()
            .map(|(broker, rows)| (*broker, rows.iter().filter_map(decode).collect()))
            .collect()
    }

    /// The end that a replica's row states for its segment.
    pub(crate) fn segment_end(&self, broker: BrokerId, base: Offset) -> Option<Offset> {
        row_end(&SegmentRow {
            base,
            bytes: self.rows.get(&broker)?.get(&base)?.clone(),
        })
    }

    /// The log start offset.
    pub(crate) fn start(&self) -> Offset {
        self.segments()
            .values()
            .flatten()
            .map(|row| row.log_start)
            .max()
            .unwrap_or_default()
    }

    pub(crate) fn live_spans(&self) -> impl Iterator<Item = &Span> {
        self.spans
            .iter()
            .filter(|span| span.status != IndexStatus::Deleted)
    }
}

impl Span {
    pub(crate) fn in_memory(
        broker: BrokerId,
        Chunk { base, bytes }: Chunk,
        status: IndexStatus,
    ) -> Span {
        Span {
            broker,
            first: base,
            last: base,
            status,
            location: Location::Memory(bytes),
        }
    }

    pub(crate) async fn chunks(&self, host: &impl Host) -> Result<Vec<Chunk>, Stopped> {
        Ok(match &self.location {
            Location::File(blob, range) => {
                let mut bytes = Vec::from(host.read(*blob, range.clone()).await?);
                // Pad a short file, so that its last chunk keeps its size, which tells whether it
                // had more batches.
                bytes.resize(range.len(), 0);
                chunks_in(&bytes.into(), self.first)
                    .into_iter()
                    .map(|(chunk, _)| chunk)
                    .collect()
            }
            Location::Row(blob) => unbundle(&[Chunk {
                base: self.first,
                bytes: host.read(*blob, WHOLE).await?,
            }]),
            Location::Memory(bytes) => vec![Chunk {
                base: self.first,
                bytes: bytes.clone(),
            }],
        })
    }

    pub(crate) async fn read(
        &self,
        host: &impl Host,
        must_be_sealed: bool,
    ) -> Result<Contents, Stopped> {
        let mut contents = Contents::default();
        for chunk in self.chunks(host).await? {
            contents.add(&chunk, must_be_sealed);
        }
        if contents
            .batches
            .last()
            .is_none_or(|batch| batch.header.base_offset < self.last)
        {
            (contents.end_min, contents.is_damaged) =
                (contents.end_min.max(self.last.plus(1)), true);
        }
        Ok(contents)
    }
}
