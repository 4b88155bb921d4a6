//! Searches a log for the next record that a consumer would get.
//!
//! A commit below the log's end does not always mean that work is left: only transaction markers or
//! aborted records may follow it, or compaction may have removed the rest.

use bytes::Bytes;
use serde::Serialize;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;
use tabmq_replica::{LocalRead, LocalReadId};

use crate::Broker;

/// The bytes that one probe reads at a time.
const PROBE_BYTES: usize = 256 << 10;
/// The most results that are kept for a host that may never ask again.
const RESULTS_MAX: usize = 10_000;

/// Asks for the first record that a consumer gets from an offset on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Probe {
    log: LogId,
    from: Offset,
    read_committed: bool,
}

impl Probe {
    /// With `read_committed`, the search passes over aborted records.
    pub fn new(log: LogId, from: Offset, read_committed: bool) -> Self {
        Self {
            log,
            from,
            read_committed,
        }
    }
}

/// How far a search has come.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct SearchResult {
    offset: i64,
    /// False if the search must go on from `offset`.
    is_record: bool,
}

/// The probes that wait for a read from storage, and the results that the host has not taken.
#[derive(Debug, Clone, Default)]
pub(crate) struct Probes {
    reading: SortedMap<LocalReadId, Probe>,
    results: SortedMap<Probe, SearchResult>,
}

impl Broker {
    /// Searches for the probe's record. `None` if this broker doesn't lead the log, or must read
    /// from storage first.
    pub(super) fn probe(&mut self, now: Instant, probe: Probe) -> Option<SearchResult> {
        let result = self.probes.results.remove(&probe);
        if result.is_some() || self.probes.reading.values().any(|it| *it == probe) {
            return result;
        }

        let partition = self.partition_of(probe.log)?;
        let turn = &mut Turn {
            now,
            fx: &mut self.fx,
        };
        match self
            .replicas
            .read_local(turn, &partition, probe.from, PROBE_BYTES)
            .ok()?
        {
            LocalRead::Batches(bytes) => self.search(probe, &bytes),
            LocalRead::Pending(id) => {
                self.probes.reading.insert(id, probe);
                None
            }
        }
    }

    /// Handles a completed read from storage, if it is a probe's.
    pub(crate) fn probe_read(&mut self, id: LocalReadId, read: &Result<Bytes, ErrorCode>) {
        if let (Some(probe), Ok(bytes)) = (self.probes.reading.remove(&id), read)
            && let Some(result) = self.search(probe, bytes)
        {
            if self.probes.results.len() >= RESULTS_MAX {
                self.probes.results.clear();
            }
            self.probes.results.insert(probe, result);
        }
    }

    fn partition_of(&self, log: LogId) -> Option<TopicPartition> {
        Some(TopicPartition {
            topic: self.image.topic(log.topic_id)?.name.clone(),
            partition: log.partition,
        })
    }

    /// Finds the first record in `bytes` that a consumer would get. It skips markers, aborted
    /// records and compacted offsets, and stops at the high watermark or the last stable offset.
    fn search(&self, probe: Probe, bytes: &Bytes) -> Option<SearchResult> {
        let log = self.replicas.log(&self.partition_of(probe.log)?)?;
        let (_, _, high_watermark) = self.replicas.led(probe.log)?;
        let readable_end = if probe.read_committed {
            log.last_stable_offset(high_watermark)
        } else {
            high_watermark
        };
        let readable = batches(bytes)
            .flatten()
            .take_while(|(header, _)| header.next_offset() <= readable_end);

        let mut offset = probe.from;
        for (header, range) in readable {
            let is_aborted = || {
                let aborted = log.aborted_between(header.base_offset, header.next_offset());
                header.is_transactional()
                    && aborted
                        .iter()
                        .any(|txn| Some(txn.producer_id) == header.producer_id)
            };
            let has_later_record = || {
                header.record_count > header.last_offset_delta
                    || decode_records(&bytes.slice(range))
                        .map_or(true, |all| all.iter().any(|it| it.offset >= offset))
            };

            if !(header.is_control() || probe.read_committed && is_aborted()) && has_later_record()
            {
                return Some(SearchResult {
                    offset: offset.max(header.base_offset).0,
                    is_record: true,
                });
            }
            offset = header.next_offset();
        }
        Some(SearchResult {
            offset: offset.0,
            is_record: false,
        })
    }
}
