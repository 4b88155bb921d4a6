//! Makes producers idempotent. The log remembers the last batches of each producer, so that it can
//! recognise a retry and refuse a batch that is out of order (KIP-98, KIP-360; Kafka 4.1's
//! `ProducerStateManager` and `ProducerAppendInfo`).
//!
//! The rules for a batch from a client, if the log has batches of its producer:
//! - a lower epoch than the known one is refused;
//! - a higher epoch must start at sequence 0;
//! - in the same epoch the first sequence must follow the last one (after `i32::MAX` comes 0);
//! - a batch with the epoch and exactly the sequences of one of the producer's last five batches is
//!   a duplicate, and gets the response of the original.
//!
//! An unknown producer may start at any sequence, because all its records may have been deleted.
//! (Before 2.4 Kafka answered `UNKNOWN_PRODUCER_ID`; there is no such error here.) A follower does
//! not check these rules, because the leader has done so.
//!
//! The row of each new segment contains a snapshot of this state. All numbers are big-endian; an
//! absent one is -1:
//!
//! ```text
//! u32 producers, then for each, ascending by id:
//!   i64 producer id | i16 epoch | i64 last timestamp (ms)
//!   i64 first offset of its open transaction | i64 offset of its last marker | i32 coordinator epoch of that marker
//!   u8 batches (0-5), then for each, oldest first:
//!     i32 last sequence | i64 last offset | i32 last offset - first offset | i64 timestamp (ms)
//! u32 ended transactions whose markers may not be committed, then for each, ascending by marker:
//!   i64 first offset | i64 offset of the marker
//! ```
//!
//! Snapshots from releases without transactions have neither the third line nor the last two.
//!
//! Kafka's snapshot files have only the last batch of each producer. This snapshot has all five, so
//! that a retry after a restart is still recognised.

use std::collections::VecDeque;

use bytes::{BufMut, Bytes, BytesMut};

use super::batch_facts::{BatchFacts, ProducerFacts, TxnRole};
use super::codec::Reader;
use super::error::AppendError;
use super::open_transactions::{EndedTxn, Unstable};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId};
use tabmq_protocol::batch::sequence_after;

/// How many batches of each producer are kept: as many as an idempotent client may have in flight.
pub(crate) const BATCHES_RETAINED: usize = 5;

/// What is kept of a batch to recognise a duplicate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchMetadata {
    /// Sequence of the last record.
    pub last_sequence: i32,
    /// Offset of the last record.
    pub last_offset: Offset,
    /// Last offset minus first offset.
    pub offset_delta: i32,
    /// The batch's largest timestamp, ms.
    pub timestamp: i64,
}

impl BatchMetadata {
    /// Offset of the first record.
    pub(crate) fn first_offset(&self) -> Offset {
        self.last_offset.plus(-i64::from(self.offset_delta))
    }
}

/// The state of one producer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProducerEntry {
    /// Its epoch.
    pub epoch: ProducerEpoch,
    /// The largest timestamp of its latest batch, in ms. The producer's expiry counts from it.
    pub last_timestamp: i64,
    /// The first offset of its open transaction.
    pub txn_start: Option<Offset>,
    /// The last marker that ended one of its transactions.
    pub last_marker: Option<LastMarker>,
    batches: VecDeque<BatchMetadata>,
}

/// The last marker of a producer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastMarker {
    /// Its offset.
    pub offset: Offset,
    /// The leader epoch in which the transaction coordinator decided it.
    pub coordinator_epoch: i32,
}

impl ProducerEntry {
    fn new(epoch: ProducerEpoch, last_timestamp: i64) -> Self {
        Self {
            epoch,
            last_timestamp,
            txn_start: None,
            last_marker: None,
            batches: VecDeque::new(),
        }
    }

    /// Its last batches in this epoch, oldest first, at most `BATCHES_RETAINED`.
    pub fn batches(&self) -> impl Iterator<Item = &BatchMetadata> {
        self.batches.iter()
    }

    /// True if the batch that ends at `offset` is the producer's last, or its last marker.
    /// Compaction keeps both: they have the producer's last sequence number and epoch.
    pub(super) fn is_last(&self, offset: Offset) -> bool {
        self.batches
            .back()
            .is_some_and(|batch| batch.last_offset == offset)
            || self
                .last_marker
                .is_some_and(|marker| marker.offset == offset)
    }

    /// Sequence of the last record written in this epoch.
    pub fn last_sequence(&self) -> Option<i32> {
        self.batches.back().map(|batch| batch.last_sequence)
    }
}

/// All producers of a log.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProducerState {
    producers: SortedMap<ProducerId, ProducerEntry>,
    unstable: Unstable,
}

impl ProducerState {
    /// The earlier batch that `batch` repeats, if it is one of its producer's last five.
    pub(crate) fn duplicate_of(&self, batch: &BatchFacts) -> Option<BatchMetadata> {
        let producer = batch.producer?;
        let last = sequence_after(producer.first_sequence?, batch.offset_delta());
        let entry = self
            .producers
            .get(&producer.id)
            .filter(|entry| entry.epoch == producer.epoch)?;
        let is_same = |earlier: &&BatchMetadata| {
            earlier.last_sequence == last && earlier.offset_delta == batch.offset_delta()
        };
        entry.batches.iter().find(is_same).copied()
    }

    /// Checks the batches of one append from a client, in order, by the rules above. Does not
    /// change the state.
    pub(crate) fn check<'a>(
        &self,
        batches: impl IntoIterator<Item = &'a BatchFacts>,
    ) -> Result<(), AppendError> {
        // The epoch and last sequence of each producer after the append's earlier batches.
        let mut pending: SortedMap<ProducerId, (ProducerEpoch, Option<i32>)> = SortedMap::new();
        for batch in batches {
            let Some(producer) = batch.producer else {
                continue;
            };

            let known = self.producers.get(&producer.id);
            if let Some(known) = known {
                check_txn(known, &producer)?;
            }

            let before = match pending.get(&producer.id) {
                Some(state) => Some(*state),
                None => known.map(|entry| (entry.epoch, entry.last_sequence())),
            };
            check_sequence(before, &producer)?;

            let last = producer
                .first_sequence
                .map(|first| sequence_after(first, batch.offset_delta()));
            let previous_last_sequence = before
                .filter(|(epoch, _)| *epoch == producer.epoch)
                .and_then(|(_, last)| last);
            pending.insert(
                producer.id,
                (producer.epoch, last.or(previous_last_sequence)),
            );
        }
        Ok(())
    }

    /// Adds a batch that was appended to the log. Returns the transaction that it has ended.
    pub(crate) fn note(&mut self, batch: &BatchFacts) -> Option<EndedTxn> {
        let producer = batch.producer?;
        let new = || ProducerEntry::new(producer.epoch, batch.max_timestamp);
        let entry = self.producers.entry(producer.id).or_insert_with(new);
        if entry.epoch != producer.epoch {
            entry.epoch = producer.epoch;
            entry.batches.clear();
        }
        entry.last_timestamp = batch.max_timestamp;

        let mut ended = None;
        match producer.txn {
            TxnRole::None => {}
            TxnRole::Records => {
                if entry.txn_start.is_none() {
                    entry.txn_start = Some(batch.base);
                    self.unstable.begin(batch.base);
                }
            }
            TxnRole::Marker(marker) => {
                let offset = batch.base;
                let coordinator_epoch = marker.coordinator_epoch;
                entry.last_marker = Some(LastMarker {
                    offset,
                    coordinator_epoch,
                });
                // A transaction without records in this log has no effect on it.
                if let Some(first) = entry.txn_start.take() {
                    self.unstable.end(first, offset);
                    let producer_id = producer.id;
                    let committed = marker.commit;
                    ended = Some(EndedTxn {
                        producer_id,
                        first,
                        marker: offset,
                        committed,
                    });
                }
            }
        }

        let Some(first) = producer.first_sequence else {
            return ended;
        };
        if entry.batches.len() == BATCHES_RETAINED {
            entry.batches.pop_front();
        }
        entry.batches.push_back(BatchMetadata {
            last_sequence: sequence_after(first, batch.offset_delta()),
            last_offset: batch.last(),
            offset_delta: batch.offset_delta(),
            timestamp: batch.max_timestamp,
        });
        ended
    }

    /// Ends the open transactions without markers. Returns their producers and first offsets.
    pub(super) fn abandon_open(&mut self) -> Vec<(ProducerId, Offset)> {
        self.unstable.forget_open();
        self.producers
            .iter_mut()
            .filter_map(|(id, entry)| Some((*id, entry.txn_start.take()?)))
            .collect()
    }

    /// Removes producers whose last batch is older than `after` at `now_ms`, unless they have an
    /// open transaction.
    pub(crate) fn expire(&mut self, now_ms: i64, after: Duration) {
        let after = i64::try_from(after.as_millis()).unwrap_or(i64::MAX);
        self.producers.retain(|_, entry| {
            entry.txn_start.is_some() || now_ms.saturating_sub(entry.last_timestamp) < after
        });
    }

    /// The first offset of the open transactions.
    pub(super) fn first_open_txn(&self) -> Option<Offset> {
        self.unstable.first_open()
    }

    /// The first offset of the transactions that are open, or whose markers are not below
    /// `high_watermark`.
    pub(super) fn first_unstable(&self, high_watermark: Offset) -> Option<Offset> {
        self.unstable.first(high_watermark)
    }

    /// Forgets the ended transactions whose markers are below `high_watermark`.
    pub(super) fn committed(&mut self, high_watermark: Offset) {
        self.unstable.committed(high_watermark);
    }

    /// The state of a producer, if there is any.
    pub fn producer(&self, id: ProducerId) -> Option<&ProducerEntry> {
        self.producers.get(&id)
    }

    /// All producers, ascending by id (for DescribeProducers).
    pub fn iter(&self) -> impl Iterator<Item = (ProducerId, &ProducerEntry)> {
        self.producers.iter().map(|(id, entry)| (*id, entry))
    }

    /// Encodes the state as a snapshot, in the format that the module's documentation shows.
    pub(crate) fn encode(&self) -> Bytes {
        let mut out = BytesMut::new();
        out.put_u32(self.producers.len() as u32);
        for (id, entry) in &self.producers {
            out.put_i64(id.0);
            out.put_i16(entry.epoch.0);
            out.put_i64(entry.last_timestamp);
            out.put_i64(entry.txn_start.map_or(-1, |start| start.0));
            out.put_i64(entry.last_marker.map_or(-1, |marker| marker.offset.0));
            out.put_i32(
                entry
                    .last_marker
                    .map_or(-1, |marker| marker.coordinator_epoch),
            );

            out.put_u8(entry.batches.len() as u8);
            for batch in &entry.batches {
                out.put_i32(batch.last_sequence);
                out.put_i64(batch.last_offset.0);
                out.put_i32(batch.offset_delta);
                out.put_i64(batch.timestamp);
            }
        }

        out.put_u32(self.unstable.ended().len() as u32);
        for (first, marker) in self.unstable.ended() {
            out.put_i64(first.0);
            out.put_i64(marker.0);
        }
        out.freeze()
    }

    /// Reads a snapshot; `None` if the bytes are not one.
    pub(crate) fn decode(bytes: &[u8]) -> Option<ProducerState> {
        Self::read(bytes, true)
    }

    /// Reads a snapshot from a release without transactions.
    pub(super) fn decode_without_txns(bytes: &[u8]) -> Option<ProducerState> {
        Self::read(bytes, false)
    }

    fn read(bytes: &[u8], with_txns: bool) -> Option<ProducerState> {
        let mut reader = Reader(bytes);
        let mut state = ProducerState::default();
        let optional_offset = |offset: i64| (offset >= 0).then_some(Offset(offset));
        for _ in 0..reader.u32()? {
            let id = ProducerId(reader.i64()?);
            let epoch = ProducerEpoch(reader.i16()?);
            let mut entry = ProducerEntry::new(epoch, reader.i64()?);
            if with_txns {
                entry.txn_start = optional_offset(reader.i64()?);
                let offset = optional_offset(reader.i64()?);
                let coordinator_epoch = reader.i32()?;
                entry.last_marker = offset.map(|offset| LastMarker {
                    offset,
                    coordinator_epoch,
                });
                entry
                    .txn_start
                    .into_iter()
                    .for_each(|start| state.unstable.begin(start));
            }

            for _ in 0..reader.u8()? {
                entry.batches.push_back(BatchMetadata {
                    last_sequence: reader.i32()?,
                    last_offset: Offset(reader.i64()?),
                    offset_delta: reader.i32()?,
                    timestamp: reader.i64()?,
                });
            }
            state.producers.insert(id, entry);
        }

        let ended_count = if with_txns { reader.u32()? } else { 0 };
        for _ in 0..ended_count {
            state
                .unstable
                .end(Offset(reader.i64()?), Offset(reader.i64()?));
        }
        reader.0.is_empty().then_some(state)
    }
}

/// Refuses records outside the producer's open transaction, and markers of a coordinator that was
/// replaced.
fn check_txn(known: &ProducerEntry, producer: &ProducerFacts) -> Result<(), AppendError> {
    match producer.txn {
        TxnRole::None if known.txn_start.is_some() && producer.epoch == known.epoch => {
            Err(AppendError::NotInTransaction {
                producer_id: producer.id,
            })
        }
        TxnRole::Marker(marker) => match known.last_marker {
            Some(last) if marker.coordinator_epoch < last.coordinator_epoch => {
                Err(AppendError::CoordinatorFenced {
                    current: last.coordinator_epoch,
                    got: marker.coordinator_epoch,
                })
            }
            _ => Ok(()),
        },
        TxnRole::None | TxnRole::Records => Ok(()),
    }
}

/// Checks a batch's epoch and first sequence. `before` is its producer's epoch and last sequence so
/// far, or `None` for an unknown producer.
fn check_sequence(
    before: Option<(ProducerEpoch, Option<i32>)>,
    producer: &ProducerFacts,
) -> Result<(), AppendError> {
    let Some((epoch, last)) = before else {
        return Ok(());
    };
    if producer.epoch < epoch {
        return Err(AppendError::InvalidProducerEpoch {
            producer_id: producer.id,
            current: epoch,
            got: producer.epoch,
        });
    }

    let Some(first) = producer.first_sequence else {
        return Ok(());
    };
    let expected = if producer.epoch > epoch {
        Some(0)
    } else {
        last.map(|last| sequence_after(last, 1))
    };
    match expected {
        Some(expected) if expected == first => Ok(()),
        // After a control batch the epoch is known but has no sequence yet: it starts at 0, as in
        // Kafka.
        None if first == 0 => Ok(()),
        _ => Err(AppendError::OutOfOrderSequence {
            producer_id: producer.id,
            expected,
            got: first,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::LeaderEpoch;

    fn batch(epoch: i16, first_sequence: i32, base: i64, records: i64) -> BatchFacts {
        BatchFacts {
            base: Offset(base),
            next: Offset(base + records),
            size: 100,
            epoch: Some(LeaderEpoch(0)),
            max_timestamp: 1000 + base,
            producer: Some(ProducerFacts {
                id: ProducerId(7),
                epoch: ProducerEpoch(epoch),
                first_sequence: Some(first_sequence),
                txn: TxnRole::None,
            }),
        }
    }

    fn state(batches: &[BatchFacts]) -> ProducerState {
        let mut state = ProducerState::default();
        batches.iter().for_each(|b| assert_eq!(state.note(b), None));
        state
    }

    #[test]
    fn an_unknown_producer_may_start_at_any_sequence() {
        assert_eq!(
            ProducerState::default().check(&[batch(3, 17, 0, 2)]),
            Ok(())
        );
    }

    #[test]
    fn a_skipped_or_repeated_sequence_is_out_of_order() {
        let state = state(&[batch(0, 0, 0, 10)]);
        assert_eq!(state.check(&[batch(0, 10, 10, 1)]), Ok(()));
        for got in [11, 9, 0] {
            let error = AppendError::OutOfOrderSequence {
                producer_id: ProducerId(7),
                expected: Some(10),
                got,
            };
            assert_eq!(state.check(&[batch(0, got, 10, 1)]), Err(error));
        }
    }

    #[test]
    fn one_append_may_carry_several_batches_in_sequence() {
        let state = state(&[batch(0, 0, 0, 10)]);
        assert_eq!(
            state.check(&[batch(0, 10, 10, 2), batch(0, 12, 12, 1)]),
            Ok(())
        );
        assert!(
            state
                .check(&[batch(0, 10, 10, 2), batch(0, 13, 12, 1)])
                .is_err()
        );
    }

    #[test]
    fn a_new_epoch_starts_at_zero_and_fences_the_old_one() {
        let mut state = state(&[batch(1, 0, 0, 10)]);
        assert!(matches!(
            state.check(&[batch(2, 10, 10, 1)]),
            Err(AppendError::OutOfOrderSequence { .. })
        ));
        assert_eq!(state.check(&[batch(2, 0, 10, 1)]), Ok(()));
        state.note(&batch(2, 0, 10, 1));
        let error = AppendError::InvalidProducerEpoch {
            producer_id: ProducerId(7),
            current: ProducerEpoch(2),
            got: ProducerEpoch(1),
        };
        assert_eq!(state.check(&[batch(1, 10, 11, 1)]), Err(error));
        assert_eq!(state.duplicate_of(&batch(1, 0, 11, 10)), None);
    }

    #[test]
    fn the_last_five_batches_are_recognised_and_no_more() {
        let batches: Vec<_> = (0..6)
            .map(|i| batch(0, i * 2, i64::from(i) * 2, 2))
            .collect();
        let state = state(&batches);
        assert_eq!(state.duplicate_of(&batches[0]), None);
        for original in &batches[1..] {
            let found = state.duplicate_of(&BatchFacts {
                base: Offset(90),
                next: Offset(92),
                ..*original
            });
            assert_eq!(found.map(|b| b.first_offset()), Some(original.base));
        }
        assert_eq!(
            state.duplicate_of(&batch(0, 2, 90, 1)),
            None,
            "other bounds are no duplicate"
        );
    }

    #[test]
    fn sequences_wrap_to_zero() {
        let state = state(&[batch(0, i32::MAX - 1, 0, 2)]);
        assert_eq!(state.check(&[batch(0, 0, 2, 1)]), Ok(()));
        assert!(state.check(&[batch(0, 1, 2, 1)]).is_err());
        let across = batch(0, i32::MAX, 2, 3);
        assert_eq!(sequence_after(i32::MAX, across.offset_delta()), 1);
    }

    #[test]
    fn a_snapshot_reads_back_whole_and_not_cut_short() {
        let state = state(&[batch(0, 0, 0, 10), batch(0, 10, 10, 1)]);
        let bytes = state.encode();
        assert_eq!(ProducerState::decode(&bytes), Some(state));
        assert_eq!(ProducerState::decode(&bytes[..bytes.len() - 1]), None);
    }

    #[test]
    fn a_producer_that_stops_writing_expires() {
        let mut state = state(&[batch(0, 0, 0, 10)]);
        state.expire(1999, Duration::from_millis(1000));
        assert!(state.producer(ProducerId(7)).is_some());
        state.expire(2000, Duration::from_millis(1000));
        assert!(state.producer(ProducerId(7)).is_none());
    }
}
