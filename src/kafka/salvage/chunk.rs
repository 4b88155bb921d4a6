//! Finds the chunks in a part of a data file, and the undamaged batches in a chunk. Both searches
//! continue after damage.

use std::ops::Range;

use bytes::{Buf, Bytes};
use tabmq_base::types::Offset;
use tabmq_log::io::Chunk;
use tabmq_log::stored_batches;
use tabmq_protocol::batch::{BatchHeader, MAGIC_AT, validate_stored};
use tabmq_protocol::checksum::crc32c;

/// The offsets that JavaScript can count. Any other one is damage.
pub(crate) const OFFSETS: Range<Offset> = Offset::ZERO..Offset(1 << 52);
/// The size of a chunk's head in a data file (`storage/folder/extent.rs`).
pub(crate) const HEAD_BYTES: usize = 16;
/// The end of a seal (`log/seal.rs`).
const SEAL_MARK: &[u8] = b"SEAL";
/// The size of each transaction marker.
const MARKER_BYTES: usize = 78;
/// The search gives up when failed checksums have covered this many times the chunk's size.
/// Otherwise a record value that is full of batch headers would take quadratic time.
const RECHECKS_MAX: usize = 16;

/// A batch whose checksum is right.
#[derive(Debug, Clone)]
pub(crate) struct Batch {
    pub header: BatchHeader,
    pub bytes: Bytes,
    /// True if a seal confirms the base offset and the leader epoch, which the checksum leaves out.
    pub is_sealed: bool,
    /// The end of the batch directly before it in its chunk, or else its own base. Compaction has
    /// removed the offsets between.
    pub follows: Offset,
}

/// What could be read of one or more chunks.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    pub batches: Vec<Batch>,
    /// The sealed headers of damaged batches that can't be transaction markers.
    pub lost_records: Vec<BatchHeader>,
    /// The log ended here or later, as far as unreadable bytes tell.
    pub end_min: Offset,
    pub is_damaged: bool,
}

impl Contents {
    /// Adds a chunk, or several whose borders are lost. No batch is below its base.
    /// `must_be_sealed`: see `stored_batches`.
    pub(crate) fn add(&mut self, chunk: &Chunk, must_be_sealed: bool) {
        let Chunk { base, bytes } = chunk;
        let is_intact =
            bytes.ends_with(SEAL_MARK) && stored_batches(chunk, true).all(|found| found.is_ok());
        let (sums, sealed_to) = if is_intact {
            (Vec::new(), bytes.len())
        } else {
            seals(bytes)
        };

        let first_added = self.batches.len();
        let mut recheck_bytes_left = bytes.len().saturating_mul(RECHECKS_MAX);
        let mut at = 0;
        let mut read_to = 0;
        let mut next_offset = *base;
        let mut previous_sum_at = None::<usize>;
        while at < bytes.len() && recheck_bytes_left > 0 {
            let Some((header, batch)) = batch_at(bytes, at) else {
                at = if is_intact { bytes.len() } else { at + 1 };
                continue;
            };

            let offsets = header.base_offset..header.next_offset();
            // A damaged offset can make a header equal to another one in its chunk, so the checksum
            // must also be at the right position in the seal.
            let sum = sum_of(&sums, &batch, at).filter(|sum| match previous_sum_at {
                Some(previous) if at == read_to => sum.at == previous + 4,
                _ => at > 0 || sum.is_first,
            });
            let is_sealed = is_intact || sum.is_some();

            // What looks like a batch may be a record's value within a damaged batch, so it needs a
            // seal or a fitting offset.
            let belongs_to_chunk = is_sealed
                || offsets.start == next_offset
                || (at >= sealed_to && offsets.start >= *base);
            if belongs_to_chunk && validate_stored(&batch).is_ok() {
                let follows = if at == read_to && at > 0 && is_sealed {
                    next_offset
                } else {
                    offsets.start
                };
                self.is_damaged |= at != read_to;
                at += batch.len();
                read_to = at;
                next_offset = offsets.end;
                previous_sum_at = sum.map(|sum| sum.at);
                self.batches.push(Batch {
                    header,
                    bytes: batch,
                    is_sealed,
                    follows,
                });
            } else if is_sealed {
                at += batch.len();
                self.lost_records
                    .extend((batch.len() != MARKER_BYTES).then_some(header));
            } else {
                recheck_bytes_left = recheck_bytes_left.saturating_sub(if belongs_to_chunk {
                    batch.len()
                } else {
                    0
                });
                at += 1;
            }
        }

        let rest = &bytes[read_to..];
        let ends_without_seal = rest.is_empty() && read_to > 0 && !must_be_sealed;
        if !ends_without_seal && !is_seal_of(&self.batches[first_added..], rest) {
            self.end_min = self.end_min.max(next_offset.plus(1));
            self.is_damaged = true;
        }
    }
}

/// What looks like a batch at this position. Its checksum is not checked.
pub(crate) fn batch_at(bytes: &Bytes, at: usize) -> Option<(BatchHeader, Bytes)> {
    let header = BatchHeader::parse(&bytes[at..]).ok()?;
    let size = header.size_in_bytes();
    (size <= bytes.len() - at && OFFSETS.contains(&header.base_offset))
        .then(|| (header, bytes.slice(at..at + size)))
}

fn head_sum(batch: &[u8]) -> [u8; 4] {
    crc32c(&batch[..=MAGIC_AT]).to_be_bytes()
}

/// A checksum in a seal.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SealChecksum {
    value: [u8; 4],
    at: usize,
    is_first: bool,
}

/// The first checksum after the position `at` that matches the batch's header.
fn sum_of<'a>(sums: &'a [SealChecksum], batch: &[u8], at: usize) -> Option<&'a SealChecksum> {
    let value = head_sum(batch);
    sums.get(sums.partition_point(|sum| (sum.value, sum.at) < (value, at)))
        .filter(|sum| sum.value == value)
}

/// The checksums in all seals, sorted, and the position after the last seal.
fn seals(bytes: &[u8]) -> (Vec<SealChecksum>, usize) {
    let mut sums = Vec::new();
    let mut end = 0;
    for (at, _) in bytes
        .windows(SEAL_MARK.len())
        .enumerate()
        .filter(|(_, word)| *word == SEAL_MARK)
    {
        let Some((count, before)) = bytes[end..at].as_rchunks::<4>().1.split_last() else {
            continue;
        };
        if let Some(first) = before
            .len()
            .checked_sub(u32::from_be_bytes(*count) as usize)
        {
            let sum = |n: usize| SealChecksum {
                value: before[n],
                at: at - 4 * (before.len() + 1 - n),
                is_first: n == first,
            };
            sums.extend((first..before.len()).map(sum));
            end = at + SEAL_MARK.len();
        }
    }
    sums.sort_unstable();
    (sums, end)
}

/// True if `rest`, which follows the batches, is their seal and hides no other batch. The seal may
/// be damaged.
fn is_seal_of(batches: &[Batch], rest: &[u8]) -> bool {
    let (Some(first), Some(last)) = (batches.first(), batches.last()) else {
        return false;
    };
    let sums = &rest[..rest.len().saturating_sub(8)];
    sums.ends_with(&head_sum(&last.bytes))
        || (sums.len() == 4 * batches.len()
            && (rest.ends_with(SEAL_MARK) || rest[4..].iter().all(|byte| *byte == 0)))
        || (sums.len() <= 4 * batches.len() && rest.starts_with(&head_sum(&first.bytes)))
}

/// The base and the size of the chunk whose head `bytes` begin with.
pub(crate) fn head_of(bytes: &[u8]) -> Option<(Offset, usize)> {
    let mut head = bytes.get(..HEAD_BYTES)?;
    let base = Offset(head.get_i64());
    let size = head.get_u32() as usize;
    let is_plausible = size > 0 && (Offset(-1)..OFFSETS.end).contains(&base);
    (is_plausible && head.get_u32() == crc32c(&bytes[..12])).then_some((base, size))
}

/// The chunks in a part of a data file, each with the range that it takes. Bytes without a head get
/// the base of the chunk before them, or else `first`.
pub(crate) fn chunks_in(bytes: &Bytes, first: Offset) -> Vec<(Chunk, Range<usize>)> {
    let mut chunks = Vec::new();
    let mut at = 0;
    let mut base = first;
    while at < bytes.len() {
        let contents = match head_of(&bytes[at..]) {
            Some((head_base, size)) => {
                base = head_base;
                at + HEAD_BYTES..bytes.len().min((at + HEAD_BYTES).saturating_add(size))
            }
            None => {
                at..(at..bytes.len())
                    .find(|at| head_of(&bytes[*at..]).is_some())
                    .unwrap_or(bytes.len())
            }
        };
        chunks.push((
            Chunk {
                base,
                bytes: bytes.slice(contents.clone()),
            },
            at..contents.end,
        ));
        at = contents.end;
    }
    chunks
}
