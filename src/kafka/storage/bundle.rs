//! A *bundle* is several chunks of a log in one row of a database, under the base of the first. A
//! row costs IndexedDB as much as some 10 kB of contents.
//!
//! ```text
//! 4        0xFF, "BDL". A batch begins with its offset, and so never with 0xFF
//! 4        N: number of chunks
//! 12 each  i64 base | u32 size
//! 4        CRC-32C of all above
//!          the chunks
//! ```
//!
//! Numbers are big-endian. One flipped bit in the head is corrected. A bundle with more damage in
//! its head is treated as a single chunk, which the log then finds to be damaged.

use std::borrow::Cow;

use bytes::{Buf, BufMut};

use super::bit_flip::{corrected, with_flips};
use super::change::{ALL, Change, size_of};
use super::memory::MemoryStorage;
use tabmq_base::types::Offset;
use tabmq_log::CHUNK_BYTES_MAX;
use tabmq_log::io::Chunk;
use tabmq_protocol::checksum::crc32c;

const MARK: [u8; 4] = *b"\xffBDL";
/// The bytes that each chunk adds to the head.
const BYTES_EACH: usize = 12;

/// Makes one row of these chunks. There must be at least one.
pub fn bundle(chunks: &[Chunk]) -> Chunk {
    if let [only] = chunks
        && !only.bytes.starts_with(&MARK)
    {
        return only.clone();
    }
    let mut bytes = Vec::with_capacity(size_of(chunks) + BYTES_EACH * (chunks.len() + 1));
    bytes.put_slice(&MARK);
    bytes.put_u32(chunks.len() as u32);
    for chunk in chunks {
        bytes.put_i64(chunk.base.0);
        bytes.put_u32(chunk.bytes.len() as u32);
    }
    bytes.put_u32(crc32c(&bytes));
    for chunk in chunks {
        bytes.put_slice(&chunk.bytes);
    }
    Chunk {
        base: chunks[0].base,
        bytes: bytes.into(),
    }
}

/// Makes rows of these chunks. Small chunks share a row of up to `CHUNK_BYTES_MAX`.
pub(crate) fn bundles(chunks: &[Chunk]) -> Vec<Chunk> {
    let mut rows = Vec::new();
    let mut first = 0;
    let mut size = 0;
    for (at, chunk) in chunks.iter().enumerate() {
        size += chunk.bytes.len() + BYTES_EACH;
        if chunks
            .get(at + 1)
            .is_none_or(|next| size + next.bytes.len() > CHUNK_BYTES_MAX)
        {
            rows.push(bundle(&chunks[first..=at]));
            first = at + 1;
            size = 0;
        }
    }
    rows
}

/// The chunks in these rows. If a row is cut short, the chunk at the cut is incomplete, and the
/// later ones are missing.
pub fn unbundle(rows: &[Chunk]) -> Vec<Chunk> {
    let mut chunks = Vec::new();
    for row in rows {
        let Some(head) = head_of(&row.bytes) else {
            chunks.push(row.clone());
            continue;
        };
        let mut list = &head[8..];
        let mut rest = row.bytes.slice(list.len() + BYTES_EACH..);
        while !list.is_empty() {
            let base = Offset(list.get_i64());
            let size = list.get_u32() as usize;
            let is_cut = size > rest.len();
            chunks.push(Chunk {
                base,
                bytes: rest.split_to(size.min(rest.len())),
            });
            if is_cut {
                break;
            }
        }
    }
    chunks
}

/// The number of chunks that a row was written with.
pub(crate) fn count_of(row: &Chunk) -> usize {
    head_of(&row.bytes).map_or(1, |head| head.len() / BYTES_EACH)
}

/// A bundle's head without its checksum. `None` for any other row.
fn head_of(row: &[u8]) -> Option<Cow<'_, [u8]>> {
    let mut start = row.get(..8)?;
    if (start.get_u32() ^ u32::from_be_bytes(MARK)).count_ones() > 1 {
        return None;
    }
    with_flips(start.get_u32())
        .filter(|count| *count > 0)
        .find_map(|count| {
            let (head, rest) =
                row.split_at_checked((count as usize).checked_mul(BYTES_EACH)?.checked_add(8)?)?;
            let head = corrected(head, u32::from_be_bytes(*rest.first_chunk()?))?;
            (head[..4] == MARK && head[4..8] == count.to_be_bytes()).then_some(head)
        })
}

/// The ends of the range of chunks that a change deletes, where they may fall into a bundle.
pub(crate) fn ends_of(change: &Change) -> Vec<Offset> {
    let mut ends = Vec::new();
    for end in [change.chunks_gone.start, change.chunks_gone.end] {
        if !change.chunks_gone.is_empty() && end > Offset::ZERO && end < ALL.end {
            ends.push(end);
        }
    }
    ends
}

/// Turns a change of chunks into one of rows. `rows` must have each row into which an end of its
/// range falls: the chunks of such a row that are outside the range are put again.
pub(crate) fn in_rows(change: &mut Change, rows: &MemoryStorage) {
    let range = change.chunks_gone.clone();
    let split_row_at = |end: Offset| {
        let mut before = unbundle(rows.below(change.log, end).as_slice());
        let after = before.split_off(before.partition_point(|chunk| chunk.base < end));
        (before, after)
    };
    if !range.is_empty() {
        let (mut before, within) = split_row_at(range.start);
        // The truncation after a failed write stores the last chunk again. If that changes nothing,
        // write no row, because the disk may be full.
        if !within.is_empty() && within == change.chunks && range.end == ALL.end {
            change.chunks.clear();
            return;
        }
        change.chunks.append(&mut split_row_at(range.end).1);
        if !within.is_empty() {
            change.chunks_gone.start = before.first().map_or(range.start, |first| first.base);
            before.append(&mut change.chunks);
            change.chunks = before;
        }
    }
    change.chunks = bundles(&change.chunks);
}
