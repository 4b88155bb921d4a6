//! What clients get in place of lost records.
//!
//! A *filler* is a commit marker of a producer that does not exist, at the last offset of what it
//! replaces. Every Kafka client steps over it, and tabmq's own readers learn from it that records
//! are missing. Fillers are never stored.
//!
//! If a hole may have held the marker of an open transaction, that transaction is *withheld*: its
//! batches stay in storage, but clients get fillers. Listing it as aborted would not do, because a
//! backup reads only the markers.

use std::ops::Range;

use bytes::Bytes;

use super::open_transactions::AbortedTxn;
use super::partition_log::PartitionLog;
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId};
use tabmq_protocol::batch::{BatchHeader, batches, set_base_offset, set_leader_epoch};
use tabmq_protocol::marker::{FILLER_PRODUCER, TxnMarker};

impl PartitionLog {
    /// The withheld transactions. The `marker` of each is the start of its hole.
    pub fn withheld(&self) -> &[AbortedTxn] {
        &self.damage.withheld
    }

    /// Replaces the withheld batches by fillers. Returns the first transaction whose batches were
    /// replaced.
    pub fn withhold(&self, records: &mut Bytes) -> Option<AbortedTxn> {
        // Most logs withhold nothing.
        self.withheld().first()?;
        let txn_of = |header: &BatchHeader| {
            self.withheld().iter().find(|txn| {
                header.producer_id == Some(txn.producer_id)
                    && (txn.first..txn.marker).contains(&header.base_offset)
            })
        };

        let first = *batches(records)
            .map_while(Result::ok)
            .find_map(|(header, _)| txn_of(&header))?;
        let mut served = Vec::new();
        for (header, range) in batches(records).map_while(Result::ok) {
            match txn_of(&header) {
                Some(_) => served.extend(self.marker(FILLER_PRODUCER, header.last_offset())),
                None => served.extend_from_slice(&records[range]),
            }
        }
        *records = served.into();
        Some(first)
    }

    /// The batches that replace a hole: the abort markers that are known to have been there, and
    /// fillers.
    pub fn fill(&self, mut hole: Range<Offset>) -> Bytes {
        let mut served = Vec::new();
        for txn in self.aborted_between(hole.start, hole.end) {
            if hole.contains(&txn.marker) && !txn.is_withheld() {
                if txn.marker > hole.start {
                    served.extend(self.marker(FILLER_PRODUCER, txn.marker.plus(-1)));
                }
                served.extend(self.marker(txn.producer_id, txn.marker));
                hole.start = txn.marker.plus(1);
            }
        }

        if !hole.is_empty() {
            served.extend(self.marker(FILLER_PRODUCER, hole.end.plus(-1)));
        }
        served.into()
    }

    /// Adds the known abort markers that a read at `from` lacks. In a compacted segment, their loss
    /// leaves no hole.
    pub fn with_abort_markers(&self, mut from: Offset, records: Bytes) -> Bytes {
        let mut served = Vec::new();
        let mut copied_bytes = 0;
        let mut aborted = None;
        for (header, range) in batches(&records).map_while(Result::ok) {
            let gap = std::mem::replace(&mut from, header.next_offset())..header.base_offset;
            if gap.is_empty() {
                continue;
            }

            let aborted =
                aborted.get_or_insert_with(|| self.aborted_between(gap.start, self.log_end));
            let later = &aborted[aborted.partition_point(|txn| txn.marker < gap.start)..];
            for txn in later
                .iter()
                .take_while(|txn| txn.marker < gap.end)
                .filter(|txn| !txn.is_withheld())
            {
                served.extend_from_slice(&records[copied_bytes..range.start]);
                served.extend(self.marker(txn.producer_id, txn.marker));
                copied_bytes = range.start;
            }
        }

        if served.is_empty() {
            records
        } else {
            [&served, &records[copied_bytes..]].concat().into()
        }
    }

    /// True if the log's files were too short when it was opened, as after a power cut.
    pub fn had_short_files(&self) -> bool {
        self.damage.had_short_files
    }

    /// Withholds the open transactions, because a hole begins at the log's end.
    pub(super) fn withhold_open(&mut self) {
        for (producer_id, first) in self.producers.abandon_open() {
            let txn = AbortedTxn {
                producer_id,
                first,
                marker: self.log_end,
                stable: AbortedTxn::WITHHELD,
            };
            self.active_mut().aborted.push(txn);
            self.damage.withheld.push(txn);
        }
    }

    /// A filler, or the abort marker of a real producer.
    fn marker(&self, producer: ProducerId, offset: Offset) -> Vec<u8> {
        let marker = TxnMarker {
            commit: producer == FILLER_PRODUCER,
            coordinator_epoch: 0,
        };
        let mut batch = marker.batch(0, producer, ProducerEpoch(0)).to_vec();
        set_base_offset(&mut batch, offset);
        if let Some(epoch) = self.epoch_at(offset) {
            set_leader_epoch(&mut batch, epoch);
        }
        batch
    }
}
