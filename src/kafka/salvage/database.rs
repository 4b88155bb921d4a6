//! Surveys a broker's database, and replays its write-ahead log (`storage/wal/`).

use bytes::Bytes;
use tabmq_base::types::{BrokerId, LogId, Offset};
use tabmq_log::io::{Chunk, SegmentRow};
use tabmq_replica::HIGH_WATERMARK_CHECKPOINT_KEY;
use tabmq_storage::SyncStorage;
use tabmq_storage::memory::MemoryStorage;
use tabmq_storage::{decode_entry, unbundle};

use crate::chunk::{Contents, OFFSETS};
use crate::folder::log_of;
use crate::host::{Blob, Host, Stopped, WHOLE};
use crate::survey::{IndexStatus, Location, Span, Survey};

/// When a broker opens its database, it continues the entry numbers this far after the last row
/// (`web/indexed_db/inline.rs`).
const NUMBERS_SKIPPED: i64 = 1000;
/// The key prefix of a damaged entry that a broker has kept.
const SET_ASIDE: &str = "set-aside/";
/// Two sizes in the list at the head of an entry: the bytes from an append's log id to its first
/// chunk, and the bytes that describe each chunk.
const LISTED_LOG_BYTES: usize = 25;
const LISTED_CHUNK_BYTES: usize = 12;

/// A row of a database. The pieces of a chunk are one row.
#[derive(Debug, Clone, serde::Deserialize)]
pub struct Row {
    /// Its object store, or `turns` for a turn, which may have an entry of the write-ahead log.
    pub store: String,
    /// The log in its key, or the key of a small value.
    pub name: String,
    /// The number in its key.
    pub base: i64,
    /// Its value.
    pub blob: Blob,
}

impl Survey {
    /// Adds a broker's database. The rows of each store are in the order of their keys, and the
    /// turns come last.
    pub async fn add_database(
        &mut self,
        host: &impl Host,
        broker: BrokerId,
        rows: &[Row],
    ) -> Result<(), Stopped> {
        let mut entries = Vec::new();
        let mut expected_numbers = None::<[Offset; 2]>;
        let mut is_sound = !rows.is_empty();
        for row in rows {
            let base = Offset(row.base).clamp(OFFSETS.start, OFFSETS.end);
            let span = Span {
                broker,
                first: base,
                last: base,
                status: IndexStatus::Indexed,
                location: Location::Row(row.blob),
            };
            let value = host.read(row.blob, WHOLE);
            match (row.store.as_str(), row.name.parse::<LogId>()) {
                ("chunks", Ok(log)) => self.log(log).spans.push(span),
                ("chunks", Err(())) => self.orphans.push(vec![span]),
                ("segments", Ok(log)) => self.add_row(
                    broker,
                    log,
                    SegmentRow {
                        base,
                        bytes: value.await?,
                    },
                ),
                ("journal", _) => {
                    let row_entries = unbundle(&[Chunk {
                        base,
                        bytes: value.await?,
                    }]);
                    // A row with another number means that the row before it is missing.
                    is_sound &= expected_numbers
                        .is_none_or(|expected_numbers| expected_numbers.contains(&base));
                    expected_numbers = Some([
                        base.plus(row_entries.len() as i64),
                        base.plus(NUMBERS_SKIPPED),
                    ]);
                    entries.extend(row_entries.into_iter().map(|entry| entry.bytes));
                }
                ("turns", _) => {
                    entries.extend(Some(value.await?).filter(|entry| !entry.is_empty()))
                }
                ("meta", _) if row.name == HIGH_WATERMARK_CHECKPOINT_KEY => {
                    self.add_high_watermarks(&value.await?)
                }
                ("meta", _) if row.name.starts_with(SET_ASIDE) => entries.push(value.await?),
                _ => {}
            }
        }

        is_sound &= self.replay(broker, entries);
        self.brokers.insert(broker);
        self.sound.extend(is_sound.then_some(broker));
        Ok(())
    }

    /// Returns false if an entry is damaged.
    fn replay(&mut self, broker: BrokerId, entries: Vec<Bytes>) -> bool {
        let mut unflushed = MemoryStorage::default();
        let mut damaged = Vec::new();
        for entry in entries {
            let changes = decode_entry(&entry);
            damaged.extend(changes.is_empty().then_some(entry));
            changes
                .into_iter()
                .for_each(|change| unflushed.apply(change));
        }

        for (&log, rows) in &unflushed.inventory().rows {
            rows.iter()
                .for_each(|row| self.add_row(broker, log, row.clone()));
            let spans = unflushed
                .chunks(log)
                .into_iter()
                .map(|chunk| Span::in_memory(broker, chunk, IndexStatus::Indexed));
            self.log(log).spans.extend(spans);
        }
        damaged
            .iter()
            .for_each(|entry| self.add_damaged_entry(broker, entry));
        damaged.is_empty()
    }

    /// Finds the chunks by their batches, and then looks each one up in what is left of the entry's
    /// list.
    fn add_damaged_entry(&mut self, broker: BrokerId, entry: &Bytes) {
        let mut contents = Contents::default();
        contents.add(
            &Chunk {
                base: Offset::ZERO,
                bytes: entry.clone(),
            },
            true,
        );
        let mut list_position = 0;
        let mut previous_log = None;
        for batches in contents
            .batches
            .chunk_by(|a, b| a.bytes.as_ptr_range().end == b.bytes.as_ptr())
        {
            let base = batches[0].header.base_offset;
            let start = batches[0].bytes.as_ptr().addr() - entry.as_ptr().addr();
            let size = batches
                .iter()
                .map(|batch| batch.bytes.len() + 4)
                .sum::<usize>()
                + 8;

            let list_item = [&base.0.to_be_bytes()[..], &(size as u32).to_be_bytes()].concat();
            let skipped = entry[list_position..start]
                .windows(LISTED_CHUNK_BYTES)
                .position(|bytes| bytes == list_item);
            let log = match skipped {
                Some(0) => previous_log,
                Some(skipped @ LISTED_LOG_BYTES..) => entry
                    [list_position + skipped - LISTED_LOG_BYTES..]
                    .first_chunk()
                    .map(log_of),
                _ => None,
            };
            list_position += skipped.map_or(0, |skipped| skipped + LISTED_CHUNK_BYTES);
            previous_log = log;

            let bytes = entry.slice(start..entry.len().min(start + size));
            let span = Span::in_memory(broker, Chunk { base, bytes }, IndexStatus::Unindexed);
            match log.and_then(|log| self.logs.get_mut(&log)) {
                Some(log) => log.spans.push(span),
                None => self.orphans.push(vec![span]),
            }
        }
    }
}
