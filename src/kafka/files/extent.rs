//! What the .log files of a partition contain, and whether one of them is missing.

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::types::Offset;
use tabmq_protocol::records::decode_records;

use super::checkpoint;
use super::log_file::{LogFile, headers};

/// A summary of the batches in a partition's files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Extent {
    /// The offset after the last batch.
    pub end: Offset,
    /// The offset after the first batch.
    pub first_end: Offset,
    /// The size of all batches.
    pub bytes: u64,
    /// The largest timestamp, or -1.
    pub newest: i64,
}

/// The files show that a segment was left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MissingSegment {
    /// The index of the .log file that follows it. `None` if the checkpoint shows it.
    pub before: Option<usize>,
    /// Its first offset.
    pub from: Offset,
    /// The offset after it.
    pub to: Offset,
}

impl MissingSegment {
    /// The error, for the path of the file that shows it.
    pub fn coded(&self, file: &str) -> Coded {
        let from = self.from;
        let to = self.to.0 - 1;
        let cause = coded!(
            "segmentMissing",
            "the segment with the offsets {from} to {to} is missing",
            from,
            to
        );
        coded!("file", "{file}, byte {at}", file, at = 0).because(cause)
    }
}

impl Extent {
    /// `logs` are the checked files in order, each with the offset in its name. Without a
    /// `checkpoint` (the leader epoch file) they count as a deliberate selection of segments, so
    /// none is reported as missing. `is_dense` is true if the topic's configs say that it is not
    /// compacted.
    pub fn of(
        logs: &[(Offset, impl LogFile)],
        checkpoint: Option<&[u8]>,
        is_dense: bool,
    ) -> Result<Self, MissingSegment> {
        let start = logs.first().map_or(Offset::ZERO, |(base, _)| *base);
        let mut end = start;
        let mut first_end = None;
        let mut bytes = 0;
        let mut newest = -1;
        let mut previous_batch = None;
        let mut gap = None;
        let mut is_compacted = false;

        for (index, (base, log)) in logs.iter().enumerate() {
            // Compaction, too, may leave a gap between segments. But it leaves no record without a
            // key before the gap.
            if gap.is_none()
                && *base > end
                && (is_dense || previous_batch.clone().is_some_and(lacks_key))
            {
                gap = Some(MissingSegment {
                    before: Some(index),
                    from: end,
                    to: *base,
                });
            }
            end = end.max(*base);
            for (header, range) in headers(log, 0) {
                is_compacted |=
                    header.next_offset().0.saturating_sub(end.0) > header.record_count.into();
                end = header.next_offset();
                first_end.get_or_insert(end);
                bytes += range.len() as u64;
                newest = newest.max(header.max_timestamp);
                previous_batch = Some((log, range));
            }
        }

        if let Some(checkpoint) = checkpoint {
            // An epoch that starts outside the files shows that the first or last segment is
            // missing.
            let epochs = checkpoint::parse(checkpoint).unwrap_or_default();
            let missing = |from, to| MissingSegment {
                before: None,
                from,
                to,
            };
            let first = epochs
                .first()
                .filter(|epoch| epoch.start < start)
                .map(|epoch| missing(epoch.start, start));
            let last = epochs
                .last()
                .filter(|epoch| epoch.start > end)
                .map(|epoch| missing(end, epoch.start));
            if let Some(missing) = first.or(gap.filter(|_| !is_compacted)).or(last) {
                return Err(missing);
            }
        }
        Ok(Self {
            end,
            first_end: first_end.unwrap_or(end),
            bytes,
            newest,
        })
    }
}

fn lacks_key((log, batch): (&impl LogFile, std::ops::Range<usize>)) -> bool {
    decode_records(&log.read(batch))
        .is_ok_and(|records| records.iter().any(|record| record.key.is_none()))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    /// A file with one batch of two records.
    fn segment(base: i64, key: Option<&[u8]>) -> (Offset, Bytes) {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        (0..2).for_each(|index| builder.push(base + index, key, None, &[]));
        (
            Offset(base),
            [&base.to_be_bytes()[..], &builder.build()[8..]]
                .concat()
                .into(),
        )
    }

    #[test]
    fn the_extent_covers_all_files() {
        let logs = [segment(4, None), segment(6, None)];
        let bytes = (logs[0].1.len() + logs[1].1.len()) as u64;
        let expected = Extent {
            end: Offset(8),
            first_end: Offset(6),
            bytes,
            newest: 7,
        };
        assert_eq!(Extent::of(&logs, Some(b"0\n1\n0 4\n"), true), Ok(expected));
        let empty = Extent {
            end: Offset(9),
            first_end: Offset(9),
            bytes: 0,
            newest: -1,
        };
        assert_eq!(
            Extent::of(&[(Offset(9), Bytes::new())], Some(b"0\n0\n"), true),
            Ok(empty)
        );
    }

    #[test]
    fn a_missing_segment_is_found_unless_compaction_explains_the_gap() {
        let missing = |logs: &[_], checkpoint: &str, is_dense| {
            let found = Extent::of(logs, Some(checkpoint.as_bytes()), is_dense).err();
            found.map(|it| (it.before, it.from.0, it.to.0))
        };
        let keyless = [0, 4].map(|base| segment(base, None));
        let keyed = [0, 4].map(|base| segment(base, Some(b"k")));
        assert_eq!(
            missing(&keyless, "0\n1\n0 0\n", false),
            Some((Some(1), 2, 4))
        );
        assert_eq!(missing(&keyed, "0\n1\n0 0\n", true), Some((Some(1), 2, 4)));
        assert_eq!(missing(&keyed, "0\n1\n0 0\n", false), None);
        assert_eq!(
            missing(&keyed[1..], "0\n1\n0 0\n", false),
            Some((None, 0, 4))
        );
        assert_eq!(
            missing(&keyed[..1], "0\n2\n0 0\n1 5\n", false),
            Some((None, 2, 5))
        );
        assert!(Extent::of(&keyless, None, true).is_ok());
    }
}
