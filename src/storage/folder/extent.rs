//! An *extent* is a run of a log's chunks that lie one after another in a data file. There each chunk is:
//!
//! ```text
//! 8   base
//! 4   size
//! 4   CRC-32C of both
//!     the chunk, which has checksums of its own
//! ```
//!
//! The index has an extent as a chunk, under the base of its first chunk:
//!
//! ```text
//! 4   number of the file
//! 4   position of the first byte
//! 4   position after the last byte
//! 8   base of the last chunk
//! ```
//!
//! Numbers are big-endian.

use bytes::{Buf, BufMut, Bytes};

use super::files::{FileId, Files};
use tabmq_base::types::Offset;
use tabmq_log::io::{Chunk, IoError};
use tabmq_protocol::checksum::crc32c;

pub const HEAD_BYTES: u32 = 16;

#[derive(Debug, Clone, Copy)]
pub struct Extent {
    pub first: Offset,
    pub last: Offset,
    pub file: FileId,
    pub start: u32,
    pub end: u32,
}

/// A chunk with its position in the file.
pub struct Placed {
    pub chunk: Chunk,
    pub start: u32,
    pub end: u32,
    pub is_damaged: bool,
}

impl Extent {
    /// `indexed` comes from `to_chunk`, through an entry with a checksum.
    pub fn of(indexed: &Chunk) -> Extent {
        let mut bytes = &indexed.bytes[..];
        let (file, start, end) = (FileId(bytes.get_u32()), bytes.get_u32(), bytes.get_u32());
        Extent { first: indexed.base, last: Offset(bytes.get_i64()), file, start, end }
    }

    pub fn to_chunk(self) -> Chunk {
        let mut bytes = Vec::with_capacity(20);
        for number in [self.file.0, self.start, self.end] {
            bytes.put_u32(number);
        }
        bytes.put_i64(self.last.0);
        Chunk { base: self.first, bytes: bytes.into() }
    }

    /// All that follows a damaged head is taken for one chunk, in which its log then finds the damage.
    pub fn read(self, files: &mut dyn Files) -> Result<Vec<Placed>, IoError> {
        let mut bytes = vec![0; (self.end - self.start) as usize];
        files.read(self.file, self.start.into(), &mut bytes)?;
        let (mut rest, mut found) = (Bytes::from(bytes), Vec::new());
        let (mut start, mut least) = (self.start, self.first);
        while !rest.is_empty() {
            let head = head_of(&rest).filter(|(base, _)| (least..=self.last).contains(base));
            let (base, bytes) = match head {
                Some((base, size)) => (base, rest.split_to(size).slice(HEAD_BYTES as usize..)),
                None => (if found.is_empty() { self.first } else { self.last }, rest.split_off(0)),
            };
            let end = self.end - rest.len() as u32;
            found.push(Placed { chunk: Chunk { base, bytes }, start, end, is_damaged: head.is_none() });
            (start, least) = (end, base.plus(1));
        }
        Ok(found)
    }

    /// The part that has these chunks of it, if there are any.
    pub fn part(self, chunks: &[Placed]) -> Option<Extent> {
        let (first, last) = (chunks.first()?, chunks.last()?);
        let (start, end) = (first.start, last.end);
        Some(Extent { first: first.chunk.base, last: last.chunk.base, file: self.file, start, end })
    }
}

/// Adds the head of a chunk.
pub fn put_head(to: &mut Vec<u8>, chunk: &Chunk) {
    let start = to.len();
    to.put_i64(chunk.base.0);
    to.put_u32(chunk.bytes.len() as u32);
    to.put_u32(crc32c(&to[start..]));
}

/// The base of the first chunk, and its size with the head.
fn head_of(bytes: &[u8]) -> Option<(Offset, usize)> {
    let mut head = bytes.get(..HEAD_BYTES as usize)?;
    let (base, size) = (Offset(head.get_i64()), head.get_u32().checked_add(HEAD_BYTES)? as usize);
    (head.get_u32() == crc32c(&bytes[..12]) && size <= bytes.len()).then_some((base, size))
}
