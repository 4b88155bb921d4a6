//! Walks through a .log file by the headers of its batches. The file stays with the host, because
//! it may be much larger than the memory that a wasm module should take.

use std::ops::Range;

use bytes::Bytes;

use tabmq_base::types::{Compression, ProducerId};
use tabmq_protocol::batch::{BATCH_HEADER_BYTES, BatchHeader};
use tabmq_protocol::marker::TxnMarker;

/// Headers are read in pieces of this size, so that small batches don't need a read each.
const READ_BYTES: usize = 4096;
/// The bytes of a file that are checked at once.
const PART_BYTES: usize = 1 << 20;
/// A compressed byte counts this many times, because it may stand for thousands.
const COMPRESSED_WEIGHT: usize = 256;

/// The contents of a .log file.
pub trait LogFile {
    /// Its size in bytes.
    fn size(&self) -> usize;
    /// The bytes of a range that is within the file.
    fn read(&self, range: Range<usize>) -> Bytes;
}

impl LogFile for Bytes {
    fn size(&self) -> usize {
        self.len()
    }

    fn read(&self, range: Range<usize>) -> Bytes {
        self.slice(range)
    }
}

/// Yields the batch headers from the position `at` on. It ends where no whole batch follows, as at
/// the zeros of a preallocated file.
pub(super) fn headers(
    log: &impl LogFile,
    mut at: usize,
) -> impl Iterator<Item = (BatchHeader, Range<usize>)> {
    let size = log.size();
    let mut piece = Bytes::new();
    let mut piece_at = at;
    std::iter::from_fn(move || {
        let remaining = size
            .checked_sub(at)
            .filter(|remaining| *remaining >= BATCH_HEADER_BYTES)?;
        if at - piece_at + BATCH_HEADER_BYTES > piece.len() {
            piece = log.read(at..at + remaining.min(READ_BYTES));
            piece_at = at;
        }
        let header = BatchHeader::parse(&piece[at - piece_at..])
            .ok()
            .filter(|header| header.size_in_bytes() <= remaining)?;
        let range = at..at + header.size_in_bytes();
        at = range.end;
        Some((header, range))
    })
}

/// Cuts an unchecked file between batches, into parts that are quick to check. Returns the end of
/// each part.
pub fn part_ends(log: &impl LogFile) -> Vec<usize> {
    let mut ends = Vec::new();
    let mut weight = 0_usize;
    for (header, range) in headers(log, 0) {
        if weight >= PART_BYTES {
            ends.push(range.start);
            weight = 0;
        }
        let factor = if header.compression() == Some(Compression::None) {
            1
        } else {
            COMPRESSED_WEIGHT
        };
        weight = weight.saturating_add(range.len().saturating_mul(factor));
    }
    ends.push(log.size());
    ends
}

/// A step in the import of a file with transactions: consecutive batches that one append can write,
/// or a marker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportStep {
    /// Its bytes in the file.
    pub range: Range<usize>,
    /// The producer, if it belongs to a transaction.
    pub producer: Option<ProducerId>,
    /// For a marker, true if it commits the transaction.
    pub commits: Option<bool>,
}

/// The steps of a checked file, from the position `at` on.
pub fn import_steps(log: &impl LogFile, at: usize) -> impl Iterator<Item = ImportStep> {
    let producer_of =
        |header: &BatchHeader| header.producer_id.filter(|_| header.is_transactional());
    let mut batches = headers(log, at).peekable();
    std::iter::from_fn(move || {
        loop {
            let (header, mut range) = batches.next()?;
            let producer = producer_of(&header);
            if !header.is_control() {
                let continues = |(next, _): &(BatchHeader, _)| {
                    !next.is_control() && producer_of(next) == producer
                };
                while let Some((_, next)) = batches.next_if(continues) {
                    range.end = next.end;
                }
                return Some(ImportStep {
                    range,
                    producer,
                    commits: None,
                });
            }
            // A control batch is skipped if compaction has removed its marker record.
            if let Some(marker) = TxnMarker::read(&header, &log.read(range.clone())) {
                return Some(ImportStep {
                    range,
                    producer,
                    commits: Some(marker.commit),
                });
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use tabmq_base::types::ProducerEpoch;
    use tabmq_protocol::batch::batches;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    use super::*;

    fn batch(options: BatchOptions, value_bytes: usize) -> Bytes {
        let mut builder = BatchBuilder::new(options);
        builder.push(0, None, Some(&vec![7; value_bytes]), &[]);
        builder.build()
    }

    #[test]
    fn every_cut_of_a_file_gives_its_whole_batches() {
        let sizes = [1, 3900, 1, 1, 5000, 30];
        let log = Bytes::from(
            sizes
                .map(|size| batch(BatchOptions::default(), size))
                .concat(),
        );
        for end in 0..=log.len() {
            let cut = log.slice(..end);
            assert!(headers(&cut, 0).eq(batches(&cut).flatten()), "cut at {end}");
        }
        let padded = Bytes::from([&log[..], &[0; 100]].concat());
        assert_eq!(headers(&padded, 0).count(), sizes.len());
    }

    #[test]
    fn parts_end_between_batches_and_the_last_one_has_the_unreadable_rest() {
        let large = batch(BatchOptions::default(), PART_BYTES / 2);
        let log = Bytes::from([&large[..], &large, &large, b"rest"].concat());
        assert_eq!(part_ends(&log), [2 * large.len(), log.len()]);
        assert_eq!(part_ends(&Bytes::new()), [0]);

        let compressed = batch(
            BatchOptions {
                compression: Compression::Gzip,
                ..BatchOptions::default()
            },
            1000,
        );
        let count = (PART_BYTES / COMPRESSED_WEIGHT).div_ceil(compressed.len());
        let log = Bytes::from(compressed.repeat(count + 1));
        assert_eq!(part_ends(&log), [count * compressed.len(), log.len()]);
    }

    #[test]
    fn a_step_is_a_marker_or_the_consecutive_batches_of_one_producer() {
        let id = ProducerId(5);
        let epoch = ProducerEpoch(0);
        let plain = batch(BatchOptions::default(), 1);
        let options = BatchOptions {
            producer: Some((id, epoch, 0)),
            transactional: true,
            ..BatchOptions::default()
        };
        let marker = |commit| {
            TxnMarker {
                commit,
                coordinator_epoch: 0,
            }
            .batch(0, id, epoch)
        };
        let steps = [
            (plain.repeat(2), None, None),
            (batch(options, 1).repeat(3), Some(id), None),
            (marker(true).to_vec(), Some(id), Some(true)),
            (marker(false).to_vec(), Some(id), Some(false)),
            (plain.to_vec(), None, None),
        ];
        let mut log = Vec::new();
        let mut expected = Vec::new();
        for (bytes, producer, commits) in steps {
            expected.push(ImportStep {
                range: log.len()..log.len() + bytes.len(),
                producer,
                commits,
            });
            log.extend(bytes);
        }
        let log = Bytes::from(log);
        assert_eq!(import_steps(&log, 0).collect::<Vec<_>>(), expected);
        assert_eq!(
            import_steps(&log, expected[1].range.end).collect::<Vec<_>>(),
            expected[2..]
        );
    }
}
