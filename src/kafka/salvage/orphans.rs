//! An *orphan* is a run of chunks whose log neither an index nor a file's label names. This module
//! finds the logs of orphans, and recognizes internal logs by their records.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::config::{OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC};
use tabmq_base::types::{
    LeaderEpoch, LogId, METADATA_TOPIC, Offset, PartitionIndex, TopicId, Uuid,
};
use tabmq_controller::MetadataRecord;
use tabmq_coordinator::schema::GroupRecord;
use tabmq_coordinator::share::schema::ShareRecord;
use tabmq_coordinator::transaction::schema::TxnRecord;
use tabmq_protocol::batch::BatchHeader;
use tabmq_protocol::records::{Record, decode_records};

use crate::chunk::{Batch, batch_at};
use crate::host::{Host, Stopped};
use crate::metadata::begins_snapshot;
use crate::queues::{QUEUES_TOPIC, are_of_queues};
use crate::survey::{Location, Span, Survey};

/// The number of records by which a log is recognized.
const SAMPLE_RECORDS: usize = 100;
/// An orphan that fits no known log gets an invented topic id, counted from here. The ids of real
/// topics are random.
const FIRST_INVENTED: u128 = 1 << 32;

pub(crate) fn is_invented(id: TopicId) -> bool {
    (FIRST_INVENTED..2 * FIRST_INVENTED).contains(&id.0.as_u128())
}

/// The internal topic whose records these spans have.
pub(crate) async fn recognize(
    host: &impl Host,
    spans: impl Iterator<Item = &Span>,
) -> Result<Option<&'static str>, Stopped> {
    let mut sample = Vec::new();
    for span in spans {
        for Batch { header, bytes, .. } in span.read(host, false).await?.batches {
            if header.is_control() && !header.is_transactional() {
                return Ok(Some(METADATA_TOPIC));
            }
            if !header.is_control() && sample.len() < SAMPLE_RECORDS {
                sample.extend(decode_records(&bytes).unwrap_or_default());
            }
        }
        if sample.iter().any(|record| record.value.is_some()) || sample.len() >= SAMPLE_RECORDS {
            break;
        }
    }

    let name = sample
        .iter()
        .find(|record| record.value.is_some())
        .and_then(topic_of);
    let name = name.filter(|_| sample.iter().all(|record| topic_of(record) == name));
    Ok(name.or(are_of_queues(&sample).then_some(QUEUES_TOPIC)))
}

/// The internal topic whose format this record has. Decoders ignore trailing bytes, so a record
/// counts only if it encodes to the same bytes again.
fn topic_of(Record { key, value, .. }: &Record) -> Option<&'static str> {
    let value = value.as_ref();
    let Some(key) = key else {
        return (MetadataRecord::decode(value?).ok()?.encode() == *value?)
            .then_some(METADATA_TOPIC);
    };
    let keys = [
        (
            GroupRecord::decode(key, value).map(|record| record.encode().0),
            OFFSETS_TOPIC,
        ),
        (
            TxnRecord::decode(key, value).map(|record| record.encode().0),
            TRANSACTIONS_TOPIC,
        ),
        (
            ShareRecord::decode(key, value).map(|record| record.encode().0),
            SHARES_TOPIC,
        ),
    ];
    keys.into_iter()
        .find(|(encoded, _)| encoded.as_ref() == Some(key))
        .map(|(_, topic)| topic.name)
}

/// The batches of known logs around an offset at which an orphan begins.
#[derive(Default)]
struct Border {
    /// For each log, its batch that ends at this offset.
    ending: BTreeMap<LogId, BatchHeader>,
    /// The logs with a batch that begins at this offset, each with that batch's checksum.
    beginning: BTreeSet<(LogId, u32)>,
}

impl Survey {
    /// Gives each orphan to the log that has the same batches on another broker, or else to the
    /// only log that it continues. Any other orphan begins a log with an invented id.
    pub(crate) async fn place_orphans(&mut self, host: &impl Host) -> Result<(), Stopped> {
        let mut orphans = std::mem::take(&mut self.orphans);
        if orphans.is_empty() {
            return Ok(());
        }
        orphans.sort_by_key(|spans| spans[0].first);
        let mut borders = orphans
            .iter()
            .map(|spans| (spans[0].first, Border::default()))
            .collect();

        let mut internal_topics = BTreeMap::new();
        for (id, log) in &self.logs {
            record_borders(host, &mut borders, *id, log.live_spans()).await?;
            internal_topics.insert(*id, recognize(host, log.live_spans()).await?);
        }

        for (number, spans) in (FIRST_INVENTED..).zip(orphans) {
            let internal_topic = recognize(host, spans.iter()).await?;
            let mut owner = match spans[0].chunks(host).await?.first() {
                Some(chunk)
                    if batch_at(&chunk.bytes, 0).is_some_and(|(header, batch)| {
                        header.is_control() && begins_snapshot(&batch)
                    }) =>
                {
                    Some(LogId::SNAPSHOTS)
                }
                _ => (internal_topic == Some(METADATA_TOPIC)).then_some(LogId::METADATA),
            };
            if owner.is_none()
                && let Some(Batch { header, .. }) =
                    spans[0].read(host, false).await?.batches.first()
            {
                let border = &borders[&spans[0].first];
                owner = self.replica_of(host, &spans, header, border).await?;
                owner = owner.or_else(|| {
                    only_continued_log(header, border, |log| {
                        internal_topics.get(log) == Some(&internal_topic)
                    })
                });
            }

            let invented = LogId {
                topic_id: TopicId(Uuid::from_u128(number)),
                partition: PartitionIndex(0),
            };
            let id = owner.unwrap_or(invented);
            internal_topics.entry(id).or_insert(internal_topic);
            record_borders(host, &mut borders, id, spans.iter()).await?;
            self.log(id).spans.extend(spans);
        }
        Ok(())
    }

    /// The log of which the orphan `spans`, whose first batch is `first`, is a replica.
    async fn replica_of(
        &self,
        host: &impl Host,
        spans: &[Span],
        first: &BatchHeader,
        border: &Border,
    ) -> Result<Option<LogId>, Stopped> {
        for (id, _) in border.beginning.iter().filter(|(_, crc)| *crc == first.crc) {
            let log_spans = &self.logs[id].spans;
            let orphan = &spans[0];
            // Two partitions may begin with equal batches. If this broker already has the offset in
            // that log, the orphan belongs to another one, unless it comes from the write-ahead
            // log, which does repeat a broker's chunks.
            let broker_has_offset = !matches!(orphan.location, Location::Memory(_))
                && log_spans.iter().any(|span| {
                    span.broker == orphan.broker && (span.first..=span.last).contains(&orphan.first)
                });
            if !broker_has_offset && are_consistent(host, spans, log_spans).await? {
                return Ok(Some(*id));
            }
        }
        Ok(None)
    }
}

/// False if the spans have different batches at one offset of one epoch.
async fn are_consistent(host: &impl Host, spans: &[Span], known: &[Span]) -> Result<bool, Stopped> {
    let location = |header: &BatchHeader| (header.base_offset, header.partition_leader_epoch);
    for span in spans {
        let checksums = span.read(host, false).await?.batches;
        let checksums: BTreeMap<(Offset, LeaderEpoch), u32> = checksums
            .iter()
            .map(|batch| (location(&batch.header), batch.header.crc))
            .collect();
        for other in known
            .iter()
            .filter(|other| other.first <= span.last && span.first <= other.last)
        {
            let differs = |batch: &Batch| {
                checksums
                    .get(&location(&batch.header))
                    .is_some_and(|crc| *crc != batch.header.crc)
            };
            if other.read(host, false).await?.batches.iter().any(differs) {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

/// The only log that ends where this batch begins. Among several, the batch's producer decides.
fn only_continued_log(
    first: &BatchHeader,
    border: &Border,
    is_same_kind: impl Fn(&LogId) -> bool,
) -> Option<LogId> {
    let has_next_batch = |log: LogId| {
        border
            .beginning
            .range((log, 0)..=(log, u32::MAX))
            .next()
            .is_some()
    };
    let mut logs = Vec::from_iter(border.ending.iter().filter(|(log, last)| {
        is_same_kind(log)
            && !has_next_batch(**log)
            && last.partition_leader_epoch <= first.partition_leader_epoch
    }));
    if logs.len() > 1 {
        logs.retain(|(_, last)| last.producer_id == first.producer_id);
    }
    if let [(only, _)] = logs[..] {
        Some(*only)
    } else {
        None
    }
}

async fn record_borders(
    host: &impl Host,
    borders: &mut BTreeMap<Offset, Border>,
    log: LogId,
    spans: impl Iterator<Item = &Span>,
) -> Result<(), Stopped> {
    for span in spans {
        for Batch { header, .. } in span.read(host, false).await?.batches {
            if let Some(border) = borders.get_mut(&header.base_offset) {
                border.beginning.insert((log, header.crc));
            }
            if let Some(border) = borders.get_mut(&header.next_offset()) {
                border.ending.insert(log, header);
            }
        }
    }
    Ok(())
}
