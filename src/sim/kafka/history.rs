//! The committed history of a run: for each log, every batch below any replica's high watermark,
//! once and in order. Invariants compare replicas, clients and coordinators with it.

use std::collections::BTreeMap;

use bytes::Bytes;

use tabmq_base::types::{LeaderEpoch, LogId, Offset, TopicPartition};
use tabmq_protocol::batch::{BatchHeader, batches};
use tabmq_protocol::records::{Record, decode_records};

/// A committed batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BatchMark {
    /// The batch's first offset.
    pub base: Offset,
    /// The offset after the batch's last record.
    pub next: Offset,
    /// The leader epoch in which the batch was written.
    pub epoch: LeaderEpoch,
    /// The checksum of the rest of the batch.
    pub crc: u32,
}

impl From<&BatchHeader> for BatchMark {
    fn from(header: &BatchHeader) -> Self {
        BatchMark {
            base: header.base_offset,
            next: header.next_offset(),
            epoch: header.partition_leader_epoch,
            crc: header.crc,
        }
    }
}

/// One log's committed batches.
#[derive(Debug, Clone, Default)]
pub(crate) struct Committed {
    /// The partition; `None` for the metadata log.
    pub tp: Option<TopicPartition>,
    batches: BTreeMap<Offset, BatchMark>,
    /// For each leader epoch, the offset up to which it committed records.
    ends: BTreeMap<LeaderEpoch, Offset>,
    /// The records by offset; only for partitions.
    records: BTreeMap<Offset, Record>,
    end: Offset,
}

impl Committed {
    /// The end of the committed records.
    pub(crate) fn end(&self) -> Offset {
        self.end
    }

    /// The end of the records that were committed before `epoch`. (Records that were written in an
    /// earlier epoch may be committed much later.)
    pub(crate) fn end_before(&self, epoch: LeaderEpoch) -> Offset {
        self.ends
            .range(..epoch)
            .next_back()
            .map_or(Offset::ZERO, |(_, end)| *end)
    }

    /// The batch that begins at `base`.
    pub(crate) fn batch(&self, base: Offset) -> Option<&BatchMark> {
        self.batches.get(&base)
    }

    /// The batch that contains `offset` and begins before it.
    pub(crate) fn batch_around(&self, offset: Offset) -> Option<&BatchMark> {
        self.batches
            .range(..offset)
            .next_back()
            .map(|(_, batch)| batch)
            .filter(|batch| batch.next > offset)
    }

    /// The record at `offset`.
    pub(crate) fn record(&self, offset: Offset) -> Option<&Record> {
        self.records.get(&offset)
    }

    /// All records, in order.
    pub(crate) fn records(&self) -> impl Iterator<Item = &Record> {
        self.records.values()
    }
}

/// All logs of a run, including those of deleted topics.
#[derive(Debug, Clone, Default)]
pub struct History {
    logs: BTreeMap<LogId, Committed>,
    names: BTreeMap<TopicPartition, LogId>,
}

impl History {
    /// The committed part of a log.
    pub(crate) fn log(&self, log: LogId) -> Option<&Committed> {
        self.logs.get(&log)
    }

    /// The committed part of the newest partition with this name.
    pub(crate) fn named(&self, tp: &TopicPartition) -> Option<&Committed> {
        self.logs.get(self.names.get(tp)?)
    }

    /// All partitions that have committed records.
    pub(crate) fn partitions(&self) -> impl Iterator<Item = &Committed> {
        self.logs.values().filter(|log| log.tp.is_some())
    }

    /// Adds the batches that were committed in `epoch`, from the known end up to `high_watermark`.
    /// Returns the new records without those of transactions, which only take effect when their
    /// transaction ends.
    pub(crate) fn extend(
        &mut self,
        log: LogId,
        tp: Option<&TopicPartition>,
        bytes: &Bytes,
        high_watermark: Offset,
        epoch: LeaderEpoch,
    ) -> Vec<Record> {
        if let Some(tp) = tp {
            self.names.insert(tp.clone(), log);
        }

        let committed = self.logs.entry(log).or_default();
        committed.tp = tp.cloned();

        let mut plain_records = Vec::new();
        let mut transactional_records = Vec::new();
        for (header, range) in batches(bytes).map_while(Result::ok) {
            if header.base_offset < committed.end {
                continue;
            }
            if header.next_offset() > high_watermark {
                break;
            }
            committed
                .batches
                .insert(header.base_offset, BatchMark::from(&header));
            committed.end = header.next_offset();
            committed.ends.insert(epoch, committed.end);
            if tp.is_some() && !header.is_control() {
                // The invariant `replicas_agree` reports batches that can't be read.
                let records = decode_records(&bytes.slice(range)).unwrap_or_default();
                if header.is_transactional() {
                    &mut transactional_records
                } else {
                    &mut plain_records
                }
                .extend(records);
            }
        }

        committed.records.extend(
            plain_records
                .iter()
                .chain(&transactional_records)
                .map(|record| (record.offset, record.clone())),
        );
        plain_records
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_protocol::batch;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    #[test]
    fn a_batch_counts_for_the_epoch_that_committed_it_not_for_the_one_that_wrote_it() {
        // Seed 359 of the simulator: a leader of epoch 0 left the ISR before its last batch was
        // committed. It committed that batch when it led again, in epoch 2. The leader of epoch 1
        // did not need to have it.
        let written = |base: i64| {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            builder.push(0, None, Some(b"x"), &[]);
            let mut batch = builder.build().to_vec();
            batch::set_base_offset(&mut batch, Offset(base));
            batch::set_leader_epoch(&mut batch, LeaderEpoch(0));
            Bytes::from(batch)
        };
        let mut history = History::default();
        history.extend(
            LogId::METADATA,
            None,
            &written(0),
            Offset(1),
            LeaderEpoch(0),
        );
        history.extend(
            LogId::METADATA,
            None,
            &written(1),
            Offset(2),
            LeaderEpoch(2),
        );
        let log = history
            .log(LogId::METADATA)
            .expect("something is committed");
        let ends = [0, 1, 2, 3].map(|epoch| log.end_before(LeaderEpoch(epoch)).0);
        assert_eq!(ends, [0, 1, 1, 2]);
    }
}
