//! Finds the intact batches of a damaged chunk. A batch is intact if its own checksum is right, and
//! the chunk's seal confirms its offset and leader epoch. In a chunk without a seal, it must follow
//! the batch before it instead.

use std::ops::Range;

use super::seal::{END_BYTES, SEAL_BYTES_EACH, parts, sum};
use crate::io::Chunk;
use tabmq_base::types::Offset;
use tabmq_protocol::batch::{self, BATCH_HEADER_BYTES, BatchHeader, MAGIC_AT};

/// The size of each transaction marker.
const MARKER_BYTES: usize = 78;

/// An intact batch with its position in the chunk, or else the position of damaged bytes.
pub(super) type Piece = Result<(BatchHeader, Range<usize>), Range<usize>>;

/// The intact batches of a chunk with their byte ranges, also those after damage. `sparse`: offsets
/// may be missing between two batches, because the log is compacted.
pub fn intact_batches(chunk: &Chunk, sparse: bool) -> Vec<(BatchHeader, Range<usize>)> {
    pieces(chunk, sparse, false).into_iter().flatten().collect()
}

/// Splits a chunk into intact batches and damage. `sealed`: without a seal, the chunk has lost its
/// end.
pub(super) fn pieces(chunk: &Chunk, sparse: bool, sealed: bool) -> Vec<Piece> {
    let (bytes, sums) = split_seal(&chunk.bytes);
    let valid_batches = match sums {
        Some(sums) => search_by_seal(bytes, sums),
        None => walk_by_length(bytes, sparse),
    };
    let lacks_batches = sums.map_or(sealed, |sums| {
        valid_batches.len() < sums.len() / SEAL_BYTES_EACH
    });

    let mut pieces = Vec::new();
    let mut at = 0;
    let mut next_offset = chunk.base;
    for (header, range) in valid_batches {
        // A batch whose offset does not fit its position belongs to another chunk.
        if header.base_offset < next_offset
            || (range.start == 0) != (header.base_offset == chunk.base)
        {
            break;
        }
        if at < range.start {
            pieces.push(Err(at..range.start));
        }
        at = range.end;
        next_offset = header.next_offset();
        pieces.push(Ok((header, range)));
    }

    if at < bytes.len() || at == 0 || (lacks_batches && pieces.iter().all(Result::is_ok)) {
        pieces.push(Err(at..bytes.len()));
    }
    pieces
}

/// The offset after the batches in these damaged bytes, as far as their headers tell. The batches
/// begin at offset `base`.
pub(super) fn likely_end(mut bytes: &[u8], mut base: Offset) -> Offset {
    while let Some(head) = bytes.first_chunk::<BATCH_HEADER_BYTES>() {
        let mut head = *head;
        head[MAGIC_AT] = 2;
        let Ok(header) = BatchHeader::parse(&head) else {
            break;
        };

        // A header gives the number of its offsets in two ways, and the damage may be in either
        // field.
        let offsets = i64::from(header.last_offset_delta) + 1;
        let records = i64::from(header.record_count);
        let is_plausible = |count: &i64| offsets == records || *count <= bytes.len() as i64;
        let count = [offsets, records]
            .into_iter()
            .filter(is_plausible)
            .fold(1, i64::max);
        base = Offset(base.0.saturating_add(count));
        bytes = bytes.get(header.size_in_bytes()..).unwrap_or_default();
    }
    base
}

/// The offsets of these damaged bytes, if they are one batch that can't be a transaction marker.
pub(super) fn lost_records(bytes: &[u8]) -> Option<Range<Offset>> {
    let header = BatchHeader::parse(bytes).ok()?;
    let end = Offset(
        header
            .base_offset
            .0
            .checked_add(i64::from(header.last_offset_delta) + 1)?,
    );
    (header.size_in_bytes() == bytes.len() && bytes.len() != MARKER_BYTES)
        .then_some(header.base_offset..end)
}

/// The batches and the checksums of the seal, even if the seal's count or mark is damaged.
fn split_seal(bytes: &[u8]) -> (&[u8], Option<&[u8]>) {
    let mut sums = Vec::new();
    for (_, range) in batch::batches(bytes).map_while(Result::ok) {
        sums.extend(sum(&bytes[range.clone()]).to_be_bytes());
        let (batches, seal) = bytes.split_at(range.end);
        if seal.len() == sums.len() + END_BYTES && seal.starts_with(&sums) {
            return (batches, Some(&seal[..sums.len()]));
        }
    }
    parts(bytes)
}

/// The valid batches that the seal lists, wherever they begin. So a batch within a record's value
/// does not count.
fn search_by_seal(bytes: &[u8], sums: &[u8]) -> Vec<(BatchHeader, Range<usize>)> {
    let sums: Vec<u32> = sums
        .as_chunks()
        .0
        .iter()
        .copied()
        .map(u32::from_be_bytes)
        .collect();
    let mut valid_batches = Vec::new();
    let mut at = 0;
    let mut end = 0;
    while at < bytes.len() {
        let is_listed = |batch: &&[u8]| {
            let sum = sum(batch);
            let remaining_sums = sums.get(valid_batches.len()..).unwrap_or_default();
            // Damage to a header changes many bits of its checksum. If only one differs, the damage
            // is in the seal.
            let is_next = at == end
                && remaining_sums
                    .first()
                    .is_some_and(|next| (next ^ sum).count_ones() <= 1);
            is_next || remaining_sums.contains(&sum)
        };

        let rest = &bytes[at..];
        let batch = BatchHeader::parse(rest)
            .ok()
            .and_then(|header| rest.get(..header.size_in_bytes()));
        match batch.filter(is_listed).map(batch::validate_stored) {
            Some(Ok(header)) => {
                end = at + header.size_in_bytes();
                valid_batches.push((header, at..end));
                at = end;
            }
            _ => at += 1,
        }
    }
    valid_batches
}

/// The valid batches, as far as the length of each leads to the next.
fn walk_by_length(bytes: &[u8], sparse: bool) -> Vec<(BatchHeader, Range<usize>)> {
    let mut valid_batches = Vec::new();
    let mut next = None;
    for (header, range) in batch::batches(bytes).map_while(Result::ok) {
        let follows = next
            .take()
            .is_none_or(|next| sparse || header.base_offset == next);
        if follows && batch::validate_stored(&bytes[range.clone()]).is_ok() {
            next = Some(header.next_offset());
            valid_batches.push((header, range));
        }
    }
    valid_batches
}
