//! Reads the files of a topic, one at a time and in any order. It checks everything. One fault
//! makes it refuse the whole set, with an error that names the file and the byte.

use bytes::Bytes;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{LeaderEpoch, Offset, PartitionIndex, ProducerId, TopicName};
use tabmq_protocol::batch::{
    BATCH_HEADER_BYTES, BatchError, BatchHeader, MAGIC_AT, validate_stored,
};
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::check_records;

use super::checkpoint::{self, EpochStart};
use super::fault::{Fault, FileError};
use super::index::{OffsetEntry, TimeEntry, parse_offsets, parse_times};
use super::path::{FileKind, FilePath};
use super::producible::{is_producible, rewrite};

/// A summary of the files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicFacts {
    /// The topic in their paths.
    pub topic: TopicName,
    /// The partitions in the order of their numbers, which run from 0 without gaps.
    pub partitions: Vec<PartitionFacts>,
    /// The largest batch, in bytes.
    pub batch_bytes_max: usize,
}

/// A summary of a partition's files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionFacts {
    /// The paths of its .log files, in the order of their offsets.
    pub logs: Vec<String>,
    /// The offset in the name of the first one.
    pub start: Offset,
    /// The number of records, without those in `left_out`.
    pub records: u64,
    /// The offset after the last record; `None` if there are no records.
    pub end: Option<Offset>,
    /// The batches that a consumer with `read_committed` does not see, by their first offsets:
    /// markers, and records of aborted and open transactions. An import of the committed records
    /// leaves them out.
    pub left_out: SortedSet<Offset>,
}

/// Reads the files of a topic. It keeps only the data that it has to compare, not their bytes.
#[derive(Debug, Default)]
pub struct TopicReader {
    topic: Option<TopicName>,
    partitions: SortedMap<PartitionIndex, Files>,
    batch_bytes_max: usize,
    ignores_indexes: bool,
}

/// The files of a partition with their paths, by the offset in their names.
#[derive(Debug, Default)]
struct Files {
    first_path: String,
    logs: SortedMap<Offset, (String, Vec<BatchPosition>)>,
    offset_indexes: SortedMap<Offset, (String, Vec<OffsetEntry>)>,
    time_indexes: SortedMap<Offset, (String, Vec<TimeEntry>)>,
    epochs: Option<(String, Vec<EpochStart>)>,
}

/// The position and offsets of a batch in its file. If the indexes are ignored, it may stand for
/// consecutive batches of one epoch, outside transactions.
#[derive(Debug, Clone, Copy)]
struct BatchPosition {
    at: usize,
    base: Offset,
    last: Offset,
    epoch: LeaderEpoch,
    max_timestamp: i64,
    records: u32,
    txn: Option<TxnPart>,
}

/// A batch's role in its producer's transaction.
#[derive(Debug, Clone, Copy)]
struct TxnPart {
    producer: ProducerId,
    /// The marker that ends it; `None` for records.
    marker: Option<TxnMarker>,
}

impl TopicReader {
    /// A reader that does not check the index files. It therefore keeps nothing for each batch
    /// outside transactions.
    pub fn without_indexes() -> Self {
        Self {
            ignores_indexes: true,
            ..Self::default()
        }
    }

    /// Reads one file. After an error, the reader cannot be used any more.
    pub fn read(&mut self, path: &str, bytes: &Bytes) -> Result<(), FileError> {
        self.read_part(path, 0, bytes)
    }

    /// Reads a .log file in parts, so that a host can do other work in between. `from`: the part's
    /// position in the file. The parts come in order, and all but the last end with a whole batch.
    pub fn read_part(&mut self, path: &str, from: usize, bytes: &Bytes) -> Result<(), FileError> {
        let error_at = |(at, fault): (usize, Fault)| FileError::new(path, from + at, fault);
        let name = FilePath::parse(path).map_err(|fault| error_at((0, fault)))?;

        let topic = self.topic.get_or_insert_with(|| name.topic.clone());
        if *topic != name.topic {
            return Err(error_at((0, Fault::OtherTopic(topic.clone()))));
        }

        let files = self.partitions.entry(name.partition).or_default();
        if files.first_path.is_empty() {
            files.first_path = path.to_owned();
        }

        let owned_path = path.to_owned();
        let is_duplicate = match name.kind {
            FileKind::Log(base) => {
                let is_duplicate = from == 0 && files.logs.contains_key(&base);
                if !is_duplicate {
                    let (_, positions) = files.logs.entry(base).or_insert((owned_path, Vec::new()));
                    let log = bytes.slice(..log_end(bytes));
                    let largest = read_log(base, from, &log, positions, self.ignores_indexes)
                        .map_err(error_at)?;
                    self.batch_bytes_max = self.batch_bytes_max.max(largest);
                }
                is_duplicate
            }
            FileKind::OffsetIndex(_) | FileKind::TimeIndex(_) if self.ignores_indexes => false,
            FileKind::OffsetIndex(base) => {
                let entries = parse_offsets(base, bytes).map_err(error_at)?;
                files
                    .offset_indexes
                    .insert(base, (owned_path, entries))
                    .is_some()
            }
            FileKind::TimeIndex(base) => {
                let entries = parse_times(base, bytes).map_err(error_at)?;
                files
                    .time_indexes
                    .insert(base, (owned_path, entries))
                    .is_some()
            }
            FileKind::LeaderEpochs => {
                let epochs = checkpoint::parse(bytes).map_err(error_at)?;
                files.epochs.replace((owned_path, epochs)).is_some()
            }
            // An import finds aborted transactions by their markers.
            FileKind::TxnIndex(_) | FileKind::Ignored => false,
        };
        if is_duplicate {
            Err(error_at((0, Fault::Twice)))
        } else {
            Ok(())
        }
    }

    /// Call this after the last file. Checks that the files fit each other.
    pub fn finish(self) -> Result<TopicFacts, FileError> {
        let mut partitions = Vec::new();
        for (number, files) in &self.partitions {
            let expected = PartitionIndex(partitions.len() as i32);
            if *number != expected {
                return Err(FileError::new(
                    &files.first_path,
                    0,
                    Fault::PartitionMissing(expected),
                ));
            }
            if files.logs.is_empty()
                && files.offset_indexes.is_empty()
                && files.time_indexes.is_empty()
            {
                return Err(FileError::new(&files.first_path, 0, Fault::NoLog));
            }
            partitions.push(files.check()?);
        }
        let topic = self
            .topic
            .ok_or_else(|| FileError::new("(no file)", 0, Fault::NoLog))?;
        Ok(TopicFacts {
            topic,
            partitions,
            batch_bytes_max: self.batch_bytes_max,
        })
    }
}

/// The position after the last batch of a log file. If the broker preallocates files, zeros follow
/// until the segment is closed. Kafka removes them when it starts, too.
pub fn log_end(bytes: &[u8]) -> usize {
    let mut at = 0;
    while let Some(header) = bytes
        .get(at..)
        .and_then(|rest| BatchHeader::parse(rest).ok())
    {
        at += header.size_in_bytes();
    }
    // A few zeros could be the beginning of an incomplete batch. But a batch's magic byte is never
    // zero, so zeros that reach beyond it are padding.
    let is_padded = bytes
        .get(at..)
        .is_some_and(|rest| rest.len() > MAGIC_AT && rest.iter().all(|byte| *byte == 0));
    if is_padded { at } else { bytes.len() }
}

/// Checks each batch of a log file from the position `from` on, with its records, and adds it to
/// `positions`. Returns the size of the largest.
fn read_log(
    base: Offset,
    from: usize,
    bytes: &Bytes,
    positions: &mut Vec<BatchPosition>,
    merges_runs: bool,
) -> Result<usize, (usize, Fault)> {
    let mut at = 0;
    let mut largest = 0;
    while at < bytes.len() {
        let rest = bytes.slice(at..);
        let left = rest.len();
        let header = BatchHeader::parse(&rest).map_err(|error| match error {
            BatchError::CutShort if left < BATCH_HEADER_BYTES => (
                at,
                Fault::BatchCut {
                    claimed: BATCH_HEADER_BYTES as u64,
                    left: left as u64,
                },
            ),
            error => (at, Fault::Batch(error)),
        })?;
        let size = header.size_in_bytes();
        if size > left {
            return Err((
                at,
                Fault::BatchCut {
                    claimed: size as u64,
                    left: left as u64,
                },
            ));
        }

        let batch = rest.slice(..size);
        let checked = match is_producible(&header) {
            _ if header.is_control() => validate_stored(&batch).map(drop),
            true => check_records(&batch).map(drop),
            false => rewrite(&batch).map(drop),
        };
        checked.map_err(|error| (at, Fault::Batch(error)))?;
        let marker = TxnMarker::read(&header, &batch);
        if header.is_control() && marker.is_none() && header.record_count > 0 {
            return Err((
                at,
                Fault::Batch(BatchError::Records("a control record can't be read")),
            ));
        }

        let producer = header.producer_id.filter(|_| header.is_transactional());
        let expected = positions
            .last()
            .map_or(base, |previous| previous.last.plus(1));
        // No batch may end at the largest possible offset, because there is no next offset.
        let out_of_order = header.base_offset < expected || header.last_offset().0 == i64::MAX;
        if out_of_order || header.last_offset().0 - base.0 > i64::from(i32::MAX) {
            return Err((
                at,
                Fault::OffsetNotAscending {
                    base: header.base_offset,
                    expected,
                },
            ));
        }
        if let Some(previous) = positions
            .last()
            .filter(|previous| previous.epoch > header.partition_leader_epoch)
        {
            return Err((at, Fault::EpochWentBack(previous.epoch)));
        }

        let position = BatchPosition {
            at: from + at,
            base: header.base_offset,
            last: header.last_offset(),
            epoch: header.partition_leader_epoch,
            max_timestamp: header.max_timestamp,
            records: header.record_count.unsigned_abs(),
            txn: producer.map(|producer| TxnPart { producer, marker }),
        };
        match positions.last_mut() {
            Some(run)
                if merges_runs
                    && run.txn.or(position.txn).is_none()
                    && run.epoch == position.epoch =>
            {
                run.last = position.last;
                run.records = run.records.saturating_add(position.records);
            }
            _ => positions.push(position),
        }
        at += size;
        largest = largest.max(size);
    }
    Ok(largest)
}

impl Files {
    fn check(&self) -> Result<PartitionFacts, FileError> {
        let start = self.logs.keys().next().copied().unwrap_or_default();
        let left_out = self.left_out();
        let mut facts = PartitionFacts {
            logs: Vec::new(),
            start,
            records: 0,
            end: None,
            left_out,
        };

        let mut previous: Option<BatchPosition> = None;
        for (path, batches) in self.logs.values() {
            for batch in batches {
                self.check_batch(path, previous, batch)?;
                previous = Some(*batch);
                if !facts.left_out.contains(&batch.base) {
                    facts.records += u64::from(batch.records);
                }
                facts.end = Some(batch.last.plus(1));
            }
            facts.logs.push(path.clone());
        }

        for (base, (path, entries)) in &self.offset_indexes {
            check_entries(path, entries, 8, self.logs.get(base), |entry, batches| {
                let found =
                    batches.binary_search_by_key(&(entry.position as usize), |batch| batch.at);
                let batch = found.ok().and_then(|index| batches.get(index));
                // Older versions of Kafka write the last offset of several batches that were
                // appended together.
                let end = batches.last().map(|batch| batch.last);
                batch.is_some_and(|batch| batch.base <= entry.offset) && end >= Some(entry.offset)
            })?;
        }

        for (base, (path, entries)) in &self.time_indexes {
            check_entries(path, entries, 12, self.logs.get(base), |entry, batches| {
                let index = batches.partition_point(|batch| batch.last < entry.offset);
                let batch = batches
                    .get(index)
                    .filter(|batch| batch.base <= entry.offset);
                batch.is_some_and(|batch| batch.max_timestamp == entry.timestamp)
            })?;
        }
        Ok(facts)
    }

    /// See `PartitionFacts::left_out`.
    fn left_out(&self) -> SortedSet<Offset> {
        // List every transactional batch, and strike out the records of a transaction when it
        // commits. The list stays in the log's order, which makes building the sorted set cheap.
        let mut hidden: Vec<Option<Offset>> = Vec::new();
        let mut open_txns: SortedMap<ProducerId, Vec<usize>> = SortedMap::new();
        for batch in self.logs.values().flat_map(|(_, batches)| batches) {
            let Some(TxnPart { producer, marker }) = batch.txn else {
                continue;
            };
            match marker {
                None => open_txns.entry(producer).or_default().push(hidden.len()),
                Some(marker) => {
                    let records = open_txns.remove(&producer).unwrap_or_default();
                    records
                        .into_iter()
                        .filter(|_| marker.commit)
                        .for_each(|index| hidden[index] = None);
                }
            }
            hidden.push(Some(batch.base));
        }
        hidden.into_iter().flatten().collect()
    }

    fn check_batch(
        &self,
        path: &str,
        previous: Option<BatchPosition>,
        batch: &BatchPosition,
    ) -> Result<(), FileError> {
        let fail = |fault| Err(FileError::new(path, batch.at, fault));
        if let Some(previous) = previous {
            let expected = previous.last.plus(1);
            if batch.base < expected {
                return fail(Fault::OffsetNotAscending {
                    base: batch.base,
                    expected,
                });
            }
            if batch.epoch < previous.epoch {
                return fail(Fault::EpochWentBack(previous.epoch));
            }
        }

        // Records below the first known epoch were deleted, together with their epoch.
        let checkpointed = self.epochs.as_ref().map_or(&[][..], |(_, epochs)| epochs);
        let begun_count = checkpointed.partition_point(|epoch| epoch.start <= batch.base);
        match begun_count
            .checked_sub(1)
            .and_then(|last| checkpointed.get(last))
        {
            Some(checkpointed)
                if batch.epoch >= LeaderEpoch(0) && checkpointed.epoch != batch.epoch =>
            {
                fail(Fault::EpochDiffers {
                    batch: batch.epoch,
                    checkpoint: checkpointed.epoch,
                })
            }
            _ => Ok(()),
        }
    }
}

/// Checks that an index file has a log file, and that each of its entries `fits` the log's batches.
fn check_entries<E>(
    path: &str,
    entries: &[E],
    entry_bytes: usize,
    log: Option<&(String, Vec<BatchPosition>)>,
    fits: impl Fn(&E, &[BatchPosition]) -> bool,
) -> Result<(), FileError> {
    let Some((_, batches)) = log else {
        return Err(FileError::new(path, 0, Fault::IndexWithoutLog));
    };
    match entries.iter().position(|entry| !fits(entry, batches)) {
        Some(index) => Err(FileError::new(
            path,
            index * entry_bytes,
            Fault::EntryDiffersFromLog,
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    #[test]
    fn without_indexes_the_facts_are_the_same_and_batches_take_no_memory() {
        let batch = |base: i64| {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            (0..2).for_each(|_| builder.push(0, None, None, &[]));
            [&base.to_be_bytes()[..], &builder.build()[8..]].concat()
        };
        let log = Bytes::from([0, 2, 7, 9].map(batch).concat());
        let [(all, exact), (few, merged)] =
            [TopicReader::default(), TopicReader::without_indexes()].map(|mut reader| {
                reader.read("a-0/00000000000000000000.log", &log).unwrap();
                let logs = reader
                    .partitions
                    .values()
                    .flat_map(|files| files.logs.values());
                (
                    logs.map(|(_, places)| places.len()).sum::<usize>(),
                    reader.finish().unwrap(),
                )
            });
        assert_eq!((all, few, exact.partitions[0].records), (4, 1, 8));
        assert_eq!(merged, exact);
    }
}
