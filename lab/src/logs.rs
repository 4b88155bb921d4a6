//! Keeps the ledger's partitions equal to the logs of their leaders. It reads the logs themselves,
//! so "in the log" and "lost" depend on nothing that a broker or a client claims.

use std::collections::BTreeSet;

use bytes::Bytes;
use tabmq_base::types::{BrokerId, Offset, TopicPartition};
use tabmq_log::PartitionLog;
use tabmq_protocol::batch::{BatchHeader, batches};
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::{Record, decode_records};
use tabmq_sim::World;
use tabmq_sim::invariants::read;
use tabmq_sim::storage::FaultyStorage;

use crate::command::{Content, Name};
use crate::fact::{FactKind, Node, RecordId, RecordLocation};
use crate::frames::{id_of, source_of_dead_letter};
use crate::ledger::{Entry, Ledger, Partition, Progress, SendOutcome, Slot};
use crate::recorder::Recorder;

/// Updates the ledger from the replicas of a broker that has handled an input.
pub(crate) fn update_ledger(
    world: &World,
    id: BrokerId,
    ledger: &mut Ledger,
    recorder: &mut Recorder,
) {
    let (Some(broker), Some(storage)) = (world.broker(id), world.storage(id)) else {
        return;
    };
    for (tp, partition) in &mut ledger.partitions {
        let (Some(status), Some(log)) = (broker.replicas().status(tp), broker.replicas().log(tp))
        else {
            continue;
        };
        let segments = log.segments().iter().map(|segment| segment.base).collect();
        let progress = Progress {
            start: status.log_start,
            high_watermark: status.high_watermark,
            end: status.log_end,
            segments,
        };
        if status.role == "leader"
            && partition
                .source
                .is_none_or(|(_, epoch)| epoch <= status.leader_epoch)
        {
            let source = Some((log.id(), status.leader_epoch));
            let is_new_leader = std::mem::replace(&mut partition.source, source) != source;
            let records = &mut ledger.records;
            Leader {
                id,
                tp,
                log,
                storage,
                partition,
                records,
                recorder,
            }
            .follow(is_new_leader, progress.clone());
        }
        partition.progress.insert(id, progress);
    }
}

/// Each batch of a run of batches.
pub(crate) fn each_batch(bytes: &Bytes) -> impl Iterator<Item = (BatchHeader, Bytes)> {
    batches(bytes)
        .map_while(Result::ok)
        .map(|(header, range)| (header, bytes.slice(range)))
}

/// A record's number in the ledger, if a producer of the Lab has sent it to this partition's topic.
pub(crate) fn known_id(
    records: &[Entry],
    tp: &TopicPartition,
    record: &Record,
) -> Option<RecordId> {
    id_of(record).filter(|id| {
        records
            .get(*id)
            .is_some_and(|entry| entry.topic == tp.topic)
    })
}

/// A partition's leader, with the parts of the ledger that are updated from its log.
struct Leader<'a> {
    id: BrokerId,
    tp: &'a TopicPartition,
    log: &'a PartitionLog,
    storage: &'a FaultyStorage,
    partition: &'a mut Partition,
    records: &'a mut Vec<Entry>,
    recorder: &'a mut Recorder,
}

impl Leader<'_> {
    /// Brings the ledger's partition up to the leader's log, and records what has changed.
    fn follow(mut self, is_new_leader: bool, progress: Progress) {
        let before = std::mem::replace(&mut self.partition.offsets, progress.clone());
        let agreed_end = if is_new_leader {
            self.drop_diverging(&progress)
        } else {
            before.end
        };

        for (header, batch) in each_batch(&read(
            self.log,
            self.storage,
            agreed_end.max(progress.start),
            progress.end,
        )) {
            self.append(&header, &batch);
        }

        if std::mem::take(&mut self.partition.is_compacted)
            || is_new_leader
            || progress.start != before.start
        {
            self.mark_deleted(&progress);
        }

        if progress.high_watermark > before.high_watermark {
            let committed = self
                .partition
                .slots
                .range(before.high_watermark..progress.high_watermark);
            let committed = committed.map(|(_, slot)| slot.record).collect();
            self.note(
                committed,
                FactKind::Committed {
                    place: self.place(progress.high_watermark),
                },
            );
        }
    }

    /// Removes the records that a new leader does not have. Returns the offset after the last one
    /// that stays.
    fn drop_diverging(&mut self, progress: &Progress) -> Offset {
        let slots = &mut self.partition.slots;
        let differs = |offset: Offset, slot: &Slot| {
            offset >= progress.end
                || (!slot.is_deleted && self.log.epoch_at(offset) != Some(slot.epoch))
        };
        if let Some((&first, _)) = slots
            .range(progress.start..)
            .find(|(offset, slot)| differs(**offset, slot))
        {
            let truncated: Vec<RecordId> = slots
                .split_off(&first)
                .into_values()
                .map(|slot| slot.record)
                .collect();
            truncated
                .iter()
                .for_each(|id| self.records[*id].copies -= 1);
            let lost = truncated
                .iter()
                .map(|id| &self.records[*id])
                .filter(|entry| entry.copies == 0);
            let acked = lost
                .filter(|entry| matches!(entry.send_outcome, SendOutcome::Acked(_)))
                .count();
            self.note(
                truncated,
                FactKind::Lost {
                    place: self.place(first),
                    acked,
                },
            );
        }
        self.partition
            .slots
            .last_key_value()
            .map_or(progress.start, |(offset, _)| offset.plus(1))
    }

    fn append(&mut self, header: &BatchHeader, batch: &Bytes) {
        let transactional_producer = header.producer_id.filter(|_| header.is_transactional());
        if header.is_control() {
            let is_aborted = TxnMarker::read(header, batch).is_some_and(|marker| !marker.commit);
            for slot in self.partition.slots.values_mut().filter(|slot| {
                transactional_producer.is_some() && slot.open == transactional_producer
            }) {
                slot.open = None;
                slot.is_aborted = is_aborted;
            }
            return;
        }

        let mut appended = Vec::new();
        for record in decode_records(batch).unwrap_or_default() {
            let id = known_id(self.records, self.tp, &record)
                .unwrap_or_else(|| self.add_foreign_record(&record));
            self.records[id].copies += 1;
            self.records[id].place = Some(self.place(record.offset));
            let slot = Slot {
                record: id,
                epoch: header.partition_leader_epoch,
                open: transactional_producer,
                is_aborted: false,
                is_deleted: false,
            };
            self.partition.slots.insert(record.offset, slot);
            appended.push(id);
        }
        self.note(
            appended,
            FactKind::Appended {
                place: self.place(header.base_offset),
            },
        );
    }

    /// Adds a ledger entry for a record that no producer of the Lab has sent.
    fn add_foreign_record(&mut self, record: &Record) -> RecordId {
        let id = self.records.len();
        let source = source_of_dead_letter(record);
        let original = source.and_then(|source| {
            self.records
                .iter()
                .rfind(|entry| entry.place.as_ref() == Some(&source))
        });
        let number = original.map_or(record.offset.0 as i32 + 1, |entry| entry.number);
        self.records.push(Entry {
            producer: None,
            number,
            topic: self.tp.topic.clone(),
            key: record
                .key
                .as_ref()
                .map(|key| Name::of(&String::from_utf8_lossy(key))),
            content: Content::Plain,
            original: id,
            sent_at: self.recorder.now,
            send_outcome: SendOutcome::Unknown,
            place: None,
            sent_to: None,
            copies: 0,
        });
        id
    }

    /// Marks the records that retention or compaction has removed.
    fn mark_deleted(&mut self, progress: &Progress) {
        let bytes = read(self.log, self.storage, progress.start, progress.end);
        let records =
            each_batch(&bytes).flat_map(|(_, batch)| decode_records(&batch).unwrap_or_default());
        let kept: BTreeSet<Offset> = records.map(|record| record.offset).collect();
        for (offset, slot) in &mut self.partition.slots {
            slot.is_deleted = *offset < progress.start || !kept.contains(offset);
        }
    }

    fn place(&self, offset: Offset) -> RecordLocation {
        RecordLocation {
            tp: self.tp.clone(),
            offset,
        }
    }

    fn note(&mut self, records: Vec<RecordId>, what: FactKind) {
        self.recorder.note(Node::Broker(self.id), records, what);
    }
}
