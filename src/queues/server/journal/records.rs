//! The records of the journal: those of the queues, and the fence that each server writes first.
//!
//! ```text
//! key of a fence     0xff, "fence"
//! value of a fence   u8 version (0), i64 producer id, i16 producer epoch; big-endian
//! ```
//!
//! A migration writes a fence without a producer, and a `Marker` that it deletes when the journal
//! is whole.

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_base::types::{ProducerEpoch, ProducerId};
use tabmq_client::net::{Net, Tag};
use tabmq_files::journal::Marker;
use tabmq_protocol::records::decode_records;
use tabmq_protocol::{ErrorCode, Response};
use tabmq_queues::Record;

use super::fatal::FatalError;
use crate::JOURNAL_TOPIC;
use crate::partition::{Failure, Fetched, Partition, fetched};
use crate::retry::RequestResult;

pub use tabmq_files::journal::FENCE_KEY;

/// The identity of an idempotent producer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Producer {
    pub id: ProducerId,
    pub epoch: ProducerEpoch,
}

/// The value of the fence of the server that has begun as this producer.
pub(crate) fn fence_value(Producer { id, epoch }: Producer) -> Bytes {
    [&[0][..], &id.0.to_be_bytes(), &epoch.0.to_be_bytes()]
        .concat()
        .into()
}

/// What a Fetch of the journal has brought.
#[derive(Debug, Clone)]
pub(crate) enum Page {
    /// Records.
    Records {
        /// The records with their offsets, including fences. Other programs' records are left out.
        records: Vec<(i64, Record)>,
        /// The offsets of the records of other programs.
        foreign: Vec<Range<i64>>,
        /// True if a batch is from an idempotent producer. Tombstones that were written ahead are
        /// not.
        has_ordered: bool,
        /// The keys of the tombstones that were written ahead.
        removals: Vec<Bytes>,
        /// The keys of a migration's markers, in order, each with false for a tombstone.
        markers: Vec<(Bytes, bool)>,
        /// The offsets that were read. There may be none.
        offsets: Range<i64>,
        /// The end of the committed records.
        high_watermark: i64,
    },
    /// No replica can read these offsets.
    Damaged(Range<i64>),
    /// The end of some damage is being looked for. The next Fetch is due at once.
    Searching,
    /// The offset is not in the log.
    OutOfRange,
    /// The Fetch is to be repeated.
    Failed,
}

/// Fetches records, and finds the end of damage.
#[derive(Debug, Clone)]
pub(crate) struct Pages {
    /// All servers of a cluster have this id, unless it has expired or the journal was restored.
    producer: ProducerId,
    search: Option<Search>,
}

/// A search for the first readable offset, when the broker does not tell it: in doubling steps, and
/// then by bisection.
#[derive(Debug, Clone, Copy)]
struct Search {
    from: i64,
    damaged: i64,
    readable: i64,
}

impl Search {
    fn probe(self) -> i64 {
        self.damaged + (self.damaged - self.from + 1).min((self.readable - self.damaged) / 2)
    }
}

impl Pages {
    pub(crate) fn new(producer: ProducerId) -> Self {
        Self {
            producer,
            search: None,
        }
    }

    /// Asks for the records from this offset on.
    pub(crate) fn fetch(
        &mut self,
        now: Instant,
        net: &mut Net,
        partition: &Partition,
        from: i64,
        bytes_max: i32,
    ) -> Option<Tag> {
        self.search.take_if(|search| search.from != from);
        let (offset, bytes_max) = self
            .search
            .map_or((from, bytes_max), |search| (search.probe(), 1));
        partition.fetch(now, net, offset, bytes_max)
    }

    /// The records from the start of `wanted` on, which `fetch` was given.
    pub(crate) fn read(
        &mut self,
        net: &Net,
        answer: RequestResult,
        wanted: Range<i64>,
    ) -> Result<Page, FatalError> {
        let search = self.search.take();
        let told_end = damage_end(&answer);
        let offset = search.map_or(wanted.start, Search::probe);
        let search = match (fetched(answer, offset), search) {
            (Ok(fetched), None) if fetched.is_hole => {
                return Ok(Page::Damaged(wanted.start..fetched.next.min(wanted.end)));
            }
            (Ok(fetched), None) => return Ok(self.decode(&fetched, &wanted)),
            (Err(Failure::Code(ErrorCode::OffsetOutOfRange)), None) => return Ok(Page::OutOfRange),
            (Ok(_) | Err(Failure::Code(ErrorCode::OffsetOutOfRange)), Some(search)) => Search {
                readable: offset,
                ..search
            },
            (Err(Failure::Code(ErrorCode::CorruptMessage)), _) if !lacks_replicas(net) => {
                let readable = search.map_or(wanted.end, |search| search.readable);
                if told_end > offset {
                    return Ok(Page::Damaged(wanted.start..told_end.min(readable)));
                }
                Search {
                    from: wanted.start,
                    damaged: offset,
                    readable,
                }
            }
            (Err(failure), _) => {
                return FatalError::unless_retriable(&failure, "read").map(|()| Page::Failed);
            }
        };
        if search.damaged + 1 >= search.readable {
            return Ok(Page::Damaged(search.from..search.readable));
        }
        self.search = Some(search);
        Ok(Page::Searching)
    }

    fn decode(&self, fetched: &Fetched, wanted: &Range<i64>) -> Page {
        let mut records = Vec::new();
        let mut foreign = Vec::<Range<i64>>::new();
        let mut has_ordered = false;
        let mut removals = Vec::new();
        let mut markers = Vec::new();
        let mut offsets = wanted.start..fetched.next.min(wanted.end);
        for (header, batch) in fetched
            .batches
            .iter()
            .filter(|(header, _)| header.base_offset.0 < wanted.end)
        {
            let own =
                header.base_offset.0.max(wanted.start)..header.next_offset().0.min(wanted.end);
            let is_ours = header.producer_id == Some(self.producer);
            let Ok(decoded) = decode_records(batch) else {
                if own.is_empty() {
                    continue;
                } else if own.start == wanted.start {
                    // Kafka serves a batch without checking it.
                    return Page::Damaged(own);
                }
                offsets.end = own.start;
                break;
            };
            for one in decoded
                .into_iter()
                .filter(|one| own.contains(&one.offset.0))
            {
                let offset = one.offset.0;
                let record = Record {
                    key: one.key.unwrap_or_default(),
                    value: one.value,
                };
                if Marker::source_in(&record.key).is_some() {
                    markers.push((record.key, record.value.is_some()));
                } else if is_ours || is_fence(&record) || !record.is_foreign() {
                    has_ordered |= header.producer_id.is_some() && !is_fence(&record);
                    if header.producer_id.is_none() && record.value.is_none() {
                        removals.push(record.key.clone());
                    }
                    records.push((offset, record));
                } else {
                    let from = foreign
                        .pop_if(|last| last.end == offset)
                        .map_or(offset, |last| last.start);
                    foreign.push(from..offset + 1);
                }
            }
        }
        Page::Records {
            records,
            foreign,
            has_ordered,
            removals,
            markers,
            offsets,
            high_watermark: fetched.high_watermark,
        }
    }
}

fn is_fence(record: &Record) -> bool {
    record.key == FENCE_KEY
        && record
            .value
            .as_ref()
            .is_some_and(|value| value.len() >= 11 && value[0] < b' ')
}

/// Where the brokers of tabmq 0.4 say that damage ends; -1 if they don't.
fn damage_end(answer: &RequestResult) -> i64 {
    let Ok(Response::Fetch(body)) = answer else {
        return -1;
    };
    body.responses
        .iter()
        .flat_map(|topic| &topic.partitions)
        .next()
        .map_or(-1, |data| data.last_stable_offset)
}

/// True while the leader is alone, and waits for replicas that may have what it can't read.
fn lacks_replicas(net: &Net) -> bool {
    let partition = net
        .topic(&JOURNAL_TOPIC.into())
        .and_then(|topic| topic.partitions.get(&0));
    partition.is_some_and(|it| it.replicas.len() > 2 && it.isr.len() < 2)
}
