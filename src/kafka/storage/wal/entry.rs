//! The stored format of an entry of the write-ahead log. An entry has some or all of the changes of
//! one commit.
//!
//! ```text
//! 4   size of the list
//! 4   CRC-32C of the list
//!     the list. For each change:
//!       16  topic id
//!        4  partition
//!        1  1 if it deletes; then four i64: from and to of the chunks, from and to of the rows
//!        4  number of chunks; then for each: i64 base | u32 size
//!        4  number of rows; then the same for each
//!     the chunks and rows, in that order. They have checksums of their own
//! ```
//!
//! Numbers are big-endian. The database's version guards the format.

use std::borrow::Cow;

use bytes::{Buf, BufMut, Bytes};

use crate::bit_flip::{corrected, with_flips};
use crate::change::{Change, NONE};
use tabmq_base::types::{LogId, Offset, PartitionIndex, TopicId, Uuid};
use tabmq_log::io::{Chunk, SegmentRow};
use tabmq_protocol::checksum::crc32c;

const HEAD_BYTES: usize = 8;
/// The most bytes that a change adds to the list, apart from its chunks and rows.
const CHANGE_BYTES: usize = 61;
/// The most bytes that each chunk or row adds, apart from its contents.
const ITEM_BYTES: usize = 12;

/// Splits changes into entries of at most `bytes_max` bytes. A larger change has an entry to
/// itself.
pub(crate) fn split(changes: Vec<Change>, bytes_max: usize) -> Vec<Vec<Change>> {
    let mut entries = Vec::<Vec<Change>>::new();
    let mut room = 0;
    for change in changes {
        let items = change
            .chunks
            .iter()
            .map(|it| &it.bytes)
            .chain(change.rows.iter().map(|it| &it.bytes));
        let size = CHANGE_BYTES + items.map(|bytes| ITEM_BYTES + bytes.len()).sum::<usize>();
        match entries.last_mut() {
            Some(entry) if size <= room => entry.push(change),
            _ => {
                entries.push(vec![change]);
                room = bytes_max - HEAD_BYTES;
            }
        }
        room = room.saturating_sub(size);
    }
    entries
}

/// Encodes changes as one entry.
pub(crate) fn encode<'a>(changes: &'a [Change]) -> Bytes {
    let mut entry = vec![0; HEAD_BYTES];
    let mut contents = Vec::new();
    let mut size = 0;
    for change in changes {
        entry.put_slice(change.log.topic_id.0.as_bytes());
        entry.put_i32(change.log.partition.0);
        entry.put_u8(change.deletes().into());
        if change.deletes() {
            for range in [&change.chunks_gone, &change.rows_gone] {
                entry.put_i64(range.start.0);
                entry.put_i64(range.end.0);
            }
        }

        let mut list = |entry: &mut Vec<u8>, base: Offset, bytes: &'a [u8]| {
            entry.put_i64(base.0);
            entry.put_u32(bytes.len() as u32);
            contents.push(bytes);
            size += bytes.len();
        };
        entry.put_u32(change.chunks.len() as u32);
        for chunk in &change.chunks {
            list(&mut entry, chunk.base, &chunk.bytes);
        }
        entry.put_u32(change.rows.len() as u32);
        for row in &change.rows {
            list(&mut entry, row.base, &row.bytes);
        }
    }

    let (mut head, list) = entry.split_at_mut(HEAD_BYTES);
    head.put_u32(list.len() as u32);
    head.put_u32(crc32c(list));

    entry.reserve_exact(size);
    for bytes in contents {
        entry.put_slice(bytes);
    }
    entry.into()
}

/// Decodes an entry. Returns no changes if more than one bit of the list is damaged. Their logs
/// then find a gap, as after the loss of any row.
pub fn decode(entry: &Bytes) -> Vec<Change> {
    let changes =
        |list: Cow<'_, [u8]>| changes_of(&mut &list[..], entry.slice(HEAD_BYTES + list.len()..));
    list_of(entry).and_then(changes).unwrap_or_default()
}

/// True if the list needs no correction.
pub(crate) fn is_intact(mut entry: &[u8]) -> bool {
    let (Ok(size), Ok(checksum)) = (entry.try_get_u32(), entry.try_get_u32()) else {
        return false;
    };
    entry
        .get(..size as usize)
        .is_some_and(|list| crc32c(list) == checksum)
}

/// The entry's list of changes. One flipped bit in the list or in its size is corrected.
fn list_of(mut entry: &[u8]) -> Option<Cow<'_, [u8]>> {
    let size = entry.try_get_u32().ok()?;
    let checksum = entry.try_get_u32().ok()?;
    let mut lists = with_flips(size).filter_map(|size| entry.get(..size as usize));
    let intact = lists.find(|list| crc32c(list) == checksum);
    intact
        .map(Cow::Borrowed)
        .or_else(|| corrected(entry.get(..size as usize)?, checksum))
}

fn changes_of(list: &mut &[u8], mut contents: Bytes) -> Option<Vec<Change>> {
    let mut changes = Vec::new();
    while !list.is_empty() {
        let topic_id = TopicId(Uuid::from_bytes(*list.split_off(..16)?.first_chunk()?));
        let log = LogId {
            topic_id,
            partition: PartitionIndex(list.try_get_i32().ok()?),
        };
        let mut change = Change::deletion(log, NONE, NONE);

        if list.try_get_u8().ok()? == 1 {
            for range in [&mut change.chunks_gone, &mut change.rows_gone] {
                *range = Offset(list.try_get_i64().ok()?)..Offset(list.try_get_i64().ok()?);
            }
        }

        for are_rows in [false, true] {
            for _ in 0..list.try_get_u32().ok()? {
                let base = Offset(list.try_get_i64().ok()?);
                let size = list.try_get_u32().ok()? as usize;
                let bytes = contents.split_to(size.min(contents.len()));
                if are_rows {
                    change.rows.push(SegmentRow { base, bytes });
                } else {
                    change.chunks.push(Chunk { base, bytes });
                }
            }
        }
        changes.push(change);
    }
    Some(changes)
}
