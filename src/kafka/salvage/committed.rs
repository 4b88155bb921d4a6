//! The batches of a log that a consumer with `read_committed` gets.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use tabmq_base::types::{Offset, ProducerId};
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::{Record, decode_records};

use crate::chunk::Batch;
use crate::host::{Host, Stopped};
use crate::merge::Merge;
use crate::report::Gap;

/// Why a transaction's records are left out.
#[derive(Clone, Copy)]
enum Uncommitted {
    AbortedOrOpen,
    /// A gap may have had its marker.
    InDoubt,
}

/// The transactions that are left out, by producer and first offset, each with its end.
type ExcludedTxns = BTreeMap<(ProducerId, Offset), (Offset, Uncommitted)>;

/// Reads the merged replicas of a log, without markers and without transactions that are not
/// committed.
pub(crate) struct Committed<'a> {
    pub merge: Merge<'a>,
    /// The producers whose commit is decided, but may lack its markers.
    committing: BTreeSet<ProducerId>,
    /// Computed at the first transactional batch, so that a log without transactions is read only
    /// once.
    excluded: Option<ExcludedTxns>,
}

impl<'a> Committed<'a> {
    pub(crate) fn new(merge: Merge<'a>, committing: &BTreeSet<ProducerId>) -> Self {
        Committed {
            merge,
            committing: committing.clone(),
            excluded: None,
        }
    }

    pub(crate) async fn next(&mut self, host: &impl Host) -> Result<Option<Batch>, Stopped> {
        while let Some(batch) = self.merge.next(host).await? {
            let header = &batch.header;
            let base = batch.header.base_offset;
            if header.is_control() || header.record_count == 0 {
                continue;
            }
            let Some(producer) = header.producer_id.filter(|_| header.is_transactional()) else {
                return Ok(Some(batch));
            };
            if self.excluded.is_none() {
                self.excluded = Some(self.find_excluded_txns(host, batch.clone()).await?);
            }

            let txns_of_producer = (producer, Offset::ZERO)..=(producer, base);
            let latest = self
                .excluded
                .as_ref()
                .and_then(|excluded| excluded.range(txns_of_producer).next_back());
            match latest.map(|(_, txn)| *txn).filter(|(end, _)| base < *end) {
                None => return Ok(Some(batch)),
                Some((_, Uncommitted::InDoubt)) => self.record_as_gap(&batch),
                Some((_, Uncommitted::AbortedOrOpen)) => {}
            }
        }
        Ok(None)
    }

    /// Calls `on_record` with each remaining record.
    pub(crate) async fn replay(
        &mut self,
        host: &impl Host,
        on_record: &mut dyn FnMut(Record),
    ) -> Result<(), Stopped> {
        let start = self.merge.end;
        while let Some(batch) = self.next(host).await? {
            match decode_records(&batch.bytes) {
                Ok(records) => records
                    .into_iter()
                    .filter(|record| record.offset >= start)
                    .for_each(&mut *on_record),
                Err(_) => self.record_as_gap(&batch),
            }
        }
        Ok(())
    }

    fn record_as_gap(&mut self, Batch { header, .. }: &Batch) {
        let from = self
            .merge
            .gaps
            .pop_if(|gap| gap.to == Some(header.base_offset))
            .map(|gap| gap.from);
        self.merge.gaps.push(Gap {
            from: from.unwrap_or(header.base_offset),
            to: Some(header.next_offset()),
        });
    }

    /// Reads a copy of the merge from `first` to its end, to learn each transaction's outcome.
    async fn find_excluded_txns(
        &self,
        host: &impl Host,
        first: Batch,
    ) -> Result<ExcludedTxns, Stopped> {
        let mut merge = self.merge.clone();
        let mut next = Some(first);
        let mut open = BTreeMap::<ProducerId, Range<Offset>>::new();
        let mut excluded = ExcludedTxns::new();
        let mut exclude = |producer, offsets: Range<Offset>, why| {
            excluded.insert((producer, offsets.start), (offsets.end, why));
        };

        while let Some(Batch { header, bytes, .. }) = next {
            if let Some(producer) = header.producer_id.filter(|_| header.is_transactional()) {
                let mut open_txn = open.remove(&producer);
                if let Some(offsets) =
                    open_txn.take_if(|offsets| offsets.end < merge.markers_lost_to)
                {
                    exclude(producer, offsets, Uncommitted::InDoubt);
                }
                if !header.is_control() {
                    open.insert(
                        producer,
                        open_txn.map_or(header.base_offset, |open_txn| open_txn.start)
                            ..header.next_offset(),
                    );
                } else if let Some(offsets) = open_txn
                    && !TxnMarker::read(&header, &bytes).is_some_and(|marker| marker.commit)
                {
                    exclude(producer, offsets, Uncommitted::AbortedOrOpen);
                }
            }
            next = merge.next(host).await?;
        }

        for (producer, offsets) in open {
            if offsets.end < merge.markers_lost_to {
                exclude(producer, offsets, Uncommitted::InDoubt);
            } else if !self.committing.contains(&producer) {
                exclude(producer, offsets, Uncommitted::AbortedOrOpen);
            }
        }
        Ok(excluded)
    }
}
