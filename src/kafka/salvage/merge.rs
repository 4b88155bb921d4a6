//! Reads all replicas of a log as one, in the order of the offsets.
//!
//! Where replicas differ, the latest leader epoch wins, and batches of earlier epochs after its
//! start are dropped, as a follower would truncate them (KIP-101). Offsets that no replica has are
//! a gap, unless compaction has removed them.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use tabmq_base::types::{BrokerId, LeaderEpoch, Offset};
use tabmq_log::DecodedRow;

use crate::chunk::Batch;
use crate::host::{Host, Stopped};
use crate::report::Gap;
use crate::survey::{IndexStatus, Log, Span};

/// Orders batches by their base offset, and the copies of a batch with the best one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    base: Offset,
    epoch: Reverse<LeaderEpoch>,
    is_sealed: Reverse<bool>,
    status: IndexStatus,
    record_count: Reverse<i32>,
}

/// Reads the replicas of a log as one log, choosing the best copy of each batch.
#[derive(Clone)]
pub(crate) struct Merge<'a> {
    /// The unread spans, in descending order of their offsets.
    spans: Vec<&'a Span>,
    pending: BTreeMap<Rank, Batch>,
    must_be_sealed: bool,
    /// For each replica, the compacted segments that it has completely, as a map from base to end.
    sparse: BTreeMap<BrokerId, BTreeMap<Offset, Offset>>,
    /// The replica that is compacted furthest, and how far. The others may have values whose
    /// tombstones are gone.
    cleanest: Option<(Offset, BrokerId)>,
    /// The damaged batches that can't be markers: by base offset, their end and epoch.
    lost_records: BTreeMap<Offset, (Offset, LeaderEpoch)>,
    /// Retention has deleted the segments below this offset.
    retained_from: Offset,
    /// The log is known to have reached at least this offset.
    end_min: Offset,
    epoch: LeaderEpoch,
    has_begun: bool,
    /// The offset after the last batch so far.
    pub end: Offset,
    pub gaps: Vec<Gap>,
    /// The end of the last gap so far that may have had a transaction marker.
    pub markers_lost_to: Offset,
    /// True if it has returned a batch that no index names.
    pub has_unindexed: bool,
}

impl<'a> Merge<'a> {
    pub(crate) async fn new(host: &impl Host, log: &'a Log) -> Result<Merge<'a>, Stopped> {
        let segments = log.segments();
        let rows = || segments.values().flatten();
        let first_bases = log
            .rows
            .values()
            .filter_map(|rows| rows.keys().next().copied());
        let mut merge = Merge {
            spans: log.live_spans().collect(),
            pending: BTreeMap::new(),
            must_be_sealed: rows().next().is_some() && rows().all(|row| row.segment.sealed),
            sparse: BTreeMap::new(),
            cleanest: None,
            lost_records: BTreeMap::new(),
            retained_from: first_bases.min().unwrap_or_default(),
            end_min: log.high_watermark,
            epoch: LeaderEpoch(0),
            has_begun: false,
            end: log.start(),
            gaps: Vec::new(),
            markers_lost_to: Offset::ZERO,
            has_unindexed: false,
        };

        merge.spans.sort_by_key(|span| Reverse(span.first));
        for (broker, rows) in &segments {
            for (at, row) in rows.iter().enumerate() {
                // A segment ends where its row says, or at the next row's base. Neither is enough
                // alone: rows in between may be lost, and rows of older versions state no end.
                let next = rows.get(at + 1).map(|next| next.segment.base);
                let next = log
                    .segment_end(*broker, row.segment.base)
                    .into_iter()
                    .chain(next)
                    .min();
                merge.end_min = merge.end_min.max(next.unwrap_or(row.segment.base));
                if row.segment.sparse {
                    merge.check_sparse(host, *broker, row, next).await?;
                }
            }
        }
        Ok(merge)
    }

    /// Also reads what is left of the records below the log start offset.
    pub(crate) fn with_deleted(mut self, log: &'a Log) -> Merge<'a> {
        let start = std::mem::take(&mut self.end);
        self.retained_from = self.retained_from.max(start);
        self.spans.extend(
            log.spans
                .iter()
                .filter(|span| span.status == IndexStatus::Deleted && span.first < start),
        );
        self.spans.sort_by_key(|span| Reverse(span.first));
        self
    }

    /// The next batch. The epoch in its `header` never decreases, but the epoch in its `bytes` may
    /// be damaged.
    pub(crate) async fn next(&mut self, host: &impl Host) -> Result<Option<Batch>, Stopped> {
        loop {
            // Load every span that may have a copy of the next batch.
            let base = self.pending.first_key_value().map(|(rank, _)| rank.base);
            if let Some(span) = self
                .spans
                .pop_if(|span| base.is_none_or(|base| span.first <= base))
            {
                self.load(host, span).await?;
                continue;
            }

            let Some((Rank { base, status, .. }, mut batch)) = self.pending.pop_first() else {
                if let Some(gap) = self.lost(self.end..self.end_min).first() {
                    self.gaps.push(Gap {
                        from: gap.start,
                        to: None,
                    });
                    self.markers_lost_to = self.end_min;
                }
                self.end_min = self.end;
                return Ok(None);
            };

            // Only the log start offset may fall into a batch.
            let overlaps = base < self.end && self.has_begun;
            if overlaps || batch.header.next_offset() <= self.end {
                if batch.is_sealed && batch.header.partition_leader_epoch > self.epoch {
                    self.epoch = batch.header.partition_leader_epoch;
                    self.end_min = self.end_min.max(batch.header.next_offset());
                }
                continue;
            }

            if let Some((_, epoch)) = self.lost_records.get(&base) {
                self.epoch = self.epoch.max(*epoch);
            }
            // A later leader has replaced this batch, or, if it has no seal, its epoch may be
            // damaged.
            if batch.header.partition_leader_epoch < self.epoch {
                if !batch.is_sealed {
                    self.end_min = self.end_min.max(base.plus(1));
                }
                continue;
            }

            for gap in self.lost(self.end..batch.follows) {
                self.gaps.push(Gap {
                    from: gap.start,
                    to: Some(gap.end),
                });
                if self
                    .lost_records
                    .get(&gap.start)
                    .is_none_or(|(end, _)| *end != gap.end)
                {
                    self.markers_lost_to = gap.end;
                }
            }

            if batch.is_sealed {
                self.epoch = batch.header.partition_leader_epoch;
            }
            batch.header.partition_leader_epoch = self.epoch;
            self.end = batch.header.next_offset();
            self.has_begun = true;
            self.has_unindexed |= status == IndexStatus::Unindexed;
            return Ok(Some(batch));
        }
    }

    async fn load(&mut self, host: &impl Host, span: &Span) -> Result<(), Stopped> {
        let contents = span.read(host, self.must_be_sealed).await?;
        self.end_min = self.end_min.max(contents.end_min);
        for lost in contents.lost_records {
            self.lost_records.insert(
                lost.base_offset,
                (lost.next_offset(), lost.partition_leader_epoch),
            );
        }
        for batch in contents.batches {
            let header = &batch.header;
            let base = batch.header.base_offset;
            let is_outdated = self.cleanest.is_some_and(|(to, broker)| {
                let is_from_cleanest = broker == span.broker && span.status == IndexStatus::Indexed;
                !is_from_cleanest && base < to && sparse_end(&self.sparse[&broker], base).is_some()
            });
            if !is_outdated {
                let rank = Rank {
                    base,
                    epoch: Reverse(header.partition_leader_epoch),
                    is_sealed: Reverse(batch.is_sealed),
                    status: span.status,
                    record_count: Reverse(header.record_count),
                };
                self.pending.insert(rank, batch);
            }
        }
        Ok(())
    }

    /// Records a compacted segment if the replica has all of it. Only its size shows that, because
    /// it lacks offsets either way.
    async fn check_sparse(
        &mut self,
        host: &impl Host,
        broker: BrokerId,
        DecodedRow {
            segment, closed, ..
        }: &DecodedRow,
        next: Option<Offset>,
    ) -> Result<(), Stopped> {
        let offsets = segment.base..next.unwrap_or(Offset(i64::MAX));
        let mut size = 0;
        let mut end = segment.base;
        let mut is_damaged = false;
        let below = &self.spans[self.spans.partition_point(|span| span.first >= offsets.end)..];
        for span in below
            .iter()
            .filter(|span| span.broker == broker && span.status == IndexStatus::Indexed)
        {
            let contents = span.read(host, segment.sealed).await?;
            is_damaged |= contents.is_damaged;
            for batch in contents
                .batches
                .iter()
                .filter(|batch| offsets.contains(&batch.header.base_offset))
            {
                size += batch.bytes.len() as u64;
                end = end.max(batch.header.next_offset());
            }
            if span.first <= segment.base {
                break;
            }
        }

        let is_whole = if *closed {
            size == segment.facts.size_bytes
        } else {
            !is_damaged
        };
        if is_whole {
            self.sparse
                .entry(broker)
                .or_default()
                .insert(segment.base, next.unwrap_or(end));
            self.cleanest = self.cleanest.max(segment.cleaned_to.map(|to| (to, broker)));
        }
        Ok(())
    }

    /// Takes a range that has no batches, and returns the parts of it that neither retention nor
    /// compaction explains.
    fn lost(&self, range: Range<Offset>) -> Vec<Range<Offset>> {
        let mut lost = Vec::new();
        let mut at = range.start.max(self.retained_from);
        while at < range.end {
            at = self
                .sparse
                .values()
                .find_map(|sparse| sparse_end(sparse, at))
                .unwrap_or_else(|| {
                    let bases = self
                        .sparse
                        .values()
                        .filter_map(|sparse| sparse.range(at.plus(1)..).next());
                    let end = bases.map(|(base, _)| *base).fold(range.end, Offset::min);
                    lost.push(at..end);
                    end
                });
        }
        lost
    }
}

/// The end of the segment that has this offset.
fn sparse_end(sparse: &BTreeMap<Offset, Offset>, offset: Offset) -> Option<Offset> {
    sparse
        .range(..=offset)
        .next_back()
        .map(|(_, end)| *end)
        .filter(|end| offset < *end)
}
