//! Turns chunks from storage into the result of a read: whole batches, checked, without a gap
//! between them.

use std::ops::Range;

use bytes::Bytes;

use super::damaged_chunk::{Piece, pieces};
use super::partition_log::PartitionLog;
use super::seal::stored_batches;
use super::tail::join;
use crate::io::Chunk;
use tabmq_base::types::Offset;
use tabmq_protocol::batch::{self, BatchHeader};

/// Storage is damaged: a chunk is missing or has changed. Remedy: read it from another replica.
/// Records after the damage can be read (`CORRUPT_MESSAGE`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Damaged {
    /// The first damaged offset.
    pub at: Offset,
    /// The next offset that can be read, if the read got that far.
    pub next: Option<Offset>,
}

impl PartitionLog {
    /// Makes the result of `read` from chunks that were read from storage, with the same arguments.
    /// It ends early at damage, and may be shorter if the end of the log has left memory in the
    /// meantime. Do not pass chunks that were read before a truncation.
    pub fn supply(
        &self,
        chunks: &[Chunk],
        from: Offset,
        up_to: Offset,
        bytes_max: usize,
        min_one: bool,
    ) -> Result<Bytes, Damaged> {
        let up_to = up_to.min(self.log_end);
        if let Some(bytes) = self.tail.read(from, up_to, bytes_max, min_one) {
            return Ok(bytes);
        }

        let up_to = up_to.min(self.stored_end());
        let chunks = &self.without_superseded(chunks);
        let mut selected = SelectedBatches {
            at: from,
            size: 0,
            pieces: Vec::new(),
        };
        let limited = self.select(&mut selected, chunks, up_to, bytes_max, min_one);

        if limited || selected.size > 0 || from >= up_to || self.deleted {
            Ok(join(selected.size, selected.pieces.iter()))
        } else {
            self.supply_despite_damage(chunks, from..up_to, bytes_max, min_one)
        }
    }

    /// Empties each chunk that has become readable again after its offsets were given to newer
    /// records, because it would hide them. Such a chunk left a hole of one offset at the end of
    /// its segment.
    pub fn without_superseded(&self, chunks: &[Chunk]) -> Vec<Chunk> {
        let mut chunks = chunks.to_vec();
        for chunk in &mut chunks {
            let end = chunk.base.plus(1);
            if self
                .segments
                .binary_search_by_key(&end, |segment| segment.base)
                .is_ok()
                && stored_batches(chunk, false)
                    .flatten()
                    .any(|(header, _)| header.next_offset() > end)
            {
                chunk.bytes = Bytes::new();
            }
        }
        chunks
    }

    /// The slow path of `supply`. It checks every batch of a chunk, because the damage may lie
    /// before the wanted ones.
    fn supply_despite_damage(
        &self,
        chunks: &[Chunk],
        wanted: Range<Offset>,
        bytes_max: usize,
        min_one: bool,
    ) -> Result<Bytes, Damaged> {
        let mut at = wanted.start;
        let mut size = 0;
        let mut batches = Vec::new();
        let mut follows_damage = false;
        let pieces = |chunk| {
            self.pieces_of(chunk)
                .into_iter()
                .map(move |piece| (chunk, piece))
        };

        for (chunk, piece) in chunks.iter().flat_map(pieces) {
            let was_damage = std::mem::replace(&mut follows_damage, piece.is_err());
            let Some((header, range)) = piece.ok().filter(|(header, _)| header.next_offset() > at)
            else {
                continue;
            };

            let base = header.base_offset;
            let is_hole = base > at && (was_damage || !self.may_lack(at, base));
            if is_hole && size == 0 {
                return Err(Damaged {
                    at,
                    next: Some(base),
                });
            }

            let fits = size + range.len() <= bytes_max || (size == 0 && min_one);
            if is_hole || !fits || header.next_offset() > wanted.end {
                return Ok(join(size, batches.iter()));
            }
            at = header.next_offset();
            size += range.len();
            batches.push(chunk.bytes.slice(range));
        }

        if size > 0 {
            return Ok(join(size, batches.iter()));
        }
        Err(Damaged {
            at,
            next: self
                .holes()
                .iter()
                .find(|hole| hole.contains(&at))
                .map(|hole| hole.end),
        })
    }

    /// A chunk's intact batches, and the damage between them.
    pub(super) fn pieces_of(&self, chunk: &Chunk) -> Vec<Piece> {
        pieces(
            chunk,
            self.may_lack(chunk.base, chunk.base.plus(1)),
            self.is_sealed(chunk.base),
        )
    }

    /// Adds batches to `selected`. Returns true if a limit ended it, false if the next batch is
    /// missing or damaged.
    fn select(
        &self,
        selected: &mut SelectedBatches,
        chunks: &[Chunk],
        up_to: Offset,
        bytes_max: usize,
        min_one: bool,
    ) -> bool {
        for chunk in chunks {
            if chunk.bytes.is_empty() {
                return false;
            }

            let mut run = 0..0;
            let mut hit_limit = None;
            for found in self.batches_of(chunk) {
                let Some((header, range)) = found else {
                    hit_limit = Some(false);
                    break;
                };
                // Chunks of two reads overlap if the log was compacted between them.
                if header.next_offset() <= selected.at {
                    continue;
                }
                if !self.may_lack(selected.at, header.base_offset) {
                    hit_limit = Some(false);
                    break;
                }
                let fits =
                    selected.size + range.len() <= bytes_max || (selected.size == 0 && min_one);
                if !fits || header.next_offset() > up_to {
                    // If the first batch is damaged, its length and end may be wrong: that is
                    // damage, not a limit. Otherwise the reader would try this batch again forever.
                    hit_limit = Some(selected.size > 0 || has_valid_checksum(chunk, range));
                    break;
                }
                if !has_valid_checksum(chunk, range.clone()) {
                    hit_limit = Some(false);
                    break;
                }

                selected.size += range.len();
                selected.at = header.next_offset();
                run = if run.is_empty() {
                    range
                } else {
                    run.start..range.end
                };
            }

            if !run.is_empty() {
                selected.pieces.push(chunk.bytes.slice(run));
            }
            if let Some(limited) = hit_limit {
                return limited;
            }
        }
        false
    }

    /// A chunk's batches, up to the first damaged one, which is `None`.
    fn batches_of<'a>(
        &'a self,
        chunk: &'a Chunk,
    ) -> impl Iterator<Item = Option<(BatchHeader, Range<usize>)>> + 'a {
        let mut previous_end = None;
        stored_batches(chunk, self.is_sealed(chunk.base)).map(move |found| {
            let (header, range) = found.ok()?;
            let expected = previous_end.replace(header.next_offset());
            let fits = match expected {
                Some(next) => header.base_offset >= next && self.may_lack(next, header.base_offset),
                None => header.base_offset == chunk.base,
            };
            fits.then_some((header, range))
        })
    }

    /// True if a chunk that begins at `base` must have a seal.
    pub(super) fn is_sealed(&self, base: Offset) -> bool {
        self.segments
            .iter()
            .rfind(|segment| segment.base <= base)
            .is_none_or(|segment| segment.sealed)
    }

    /// True if the offsets from `at` to `next` (exclusive) may be missing, because all their
    /// segments are sparse.
    fn may_lack(&self, at: Offset, next: Offset) -> bool {
        let first = self
            .segments
            .partition_point(|segment| segment.base <= at)
            .saturating_sub(1);
        at >= next
            || self
                .segments
                .iter()
                .skip(first)
                .take_while(|s| s.base < next)
                .all(|s| s.sparse)
    }
}

/// True if the batch's checksum is right.
fn has_valid_checksum(chunk: &Chunk, range: Range<usize>) -> bool {
    chunk
        .bytes
        .get(range)
        .is_some_and(|bytes| batch::validate_stored(bytes).is_ok())
}

/// The batches that a read has collected so far.
struct SelectedBatches {
    /// The next offset to read.
    at: Offset,
    size: usize,
    pieces: Vec<Bytes>,
}
