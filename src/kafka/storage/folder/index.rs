//! The index says what a folder contains: the extents and segment rows of each log, and the small
//! values (the storage's key-value metadata). Its file is a series of entries, each of which
//! commits one operation:
//!
//! ```text
//! 4   size of the body
//! 4   CRC-32C of the body
//! 4   CRC-32C of both
//!     the body. Either:
//!       1   0
//!           changes of logs, as in `wal/entry.rs`, with extents for chunks
//!     or:
//!       1   1
//!       4   size of the key
//!           the key and then the small value
//! ```
//!
//! Numbers are big-endian. The version of the cluster's folder guards the format. A broken entry at
//! the end is a torn write, and is dropped. A broken entry that is followed by an intact one is
//! damage: the index does not open, and nothing is changed.

use bytes::{Buf, BufMut, Bytes};

use super::extent::Extent;
use super::files::{FileId, Files, check_size};
use crate::SyncStorage;
use crate::change::Change;
use crate::memory::MemoryStorage;
use crate::wal::entry;
use tabmq_base::sorted::SortedMap;
use tabmq_log::io::{IoError, IoOp};
use tabmq_protocol::checksum::crc32c;

const HEAD_BYTES: usize = 12;
const CHANGES: u8 = 0;
const SMALL_VALUE: u8 = 1;
/// The file is compacted when its size exceeds twice that of its contents by this many bytes.
const SLACK_BYTES: u64 = if cfg!(test) { 512 } else { 1024 * 1024 };

/// A folder's index in memory, with the size of its file.
#[derive(Default)]
pub(crate) struct Index {
    pub contents: MemoryStorage,
    size: u64,
    compact_at: u64,
}

impl Index {
    /// The index of an empty folder.
    pub(crate) fn create(files: &mut dyn Files) -> Result<Index, IoError> {
        let mut index = Index::default();
        index.compact(files)?;
        Ok(index)
    }

    /// Reads a file of `size` bytes, and changes nothing. Also returns how many bytes of each data
    /// file its entries have listed, including what later entries have deleted.
    pub(crate) fn open(
        files: &mut dyn Files,
        size: u64,
    ) -> Result<(Index, SortedMap<FileId, u32>), IoError> {
        let mut index = Index::default();
        let mut bytes = vec![0; size as usize];
        files.read(FileId::INDEX, 0, &mut bytes)?;

        let mut at = 0;
        let mut listed_ends = SortedMap::new();
        let mut has_compacted_part = false;
        let no_changes = [&[CHANGES], &entry::encode(&[])[..]].concat();
        while let Some(body) = body_of(&bytes[at..]) {
            index.apply(body, &mut |extent| {
                let end = listed_ends.entry(extent.file).or_default();
                *end = extent.end.max(*end);
            });
            has_compacted_part |= body == no_changes;
            at += HEAD_BYTES + body.len();
        }

        // `compact` writes the entries up to the first empty one and installs them by an atomic
        // rename, so they are never torn. A broken entry among them is damage.
        if !has_compacted_part || (at..bytes.len()).any(|later| body_of(&bytes[later..]).is_some())
        {
            return Err(IoError::Other(format!(
                "its index is damaged at byte {at}; the files stay as they are"
            )));
        }

        index.size = at as u64;
        index.compact_at = 2 * index.contents.size_bytes() as u64 + SLACK_BYTES;
        Ok((index, listed_ends))
    }

    /// Removes a torn entry from the end of a file of `size` bytes.
    pub(crate) fn cut_torn(&self, files: &mut dyn Files, size: u64) -> Result<(), IoError> {
        if size > self.size {
            files.truncate(FileId::INDEX, self.size)
        } else {
            Ok(())
        }
    }

    pub(crate) fn commit(
        &mut self,
        files: &mut dyn Files,
        changes: &[Change],
    ) -> Result<(), IoError> {
        let mut entry = Vec::new();
        put_changes(&mut entry, changes);
        self.append_entry(files, &entry)
    }

    pub(crate) fn commit_small_value(
        &mut self,
        files: &mut dyn Files,
        key: &str,
        value: &[u8],
    ) -> Result<(), IoError> {
        let mut entry = Vec::new();
        put_small_value(&mut entry, key, value);
        self.append_entry(files, &entry)
    }

    /// Compacts the file if most of it is outdated. After a failure the old file stays in use.
    pub(crate) fn tidy(&mut self, files: &mut dyn Files) {
        if self.size > self.compact_at && self.compact(files).is_err() {
            let _ = files.remove(FileId::NEXT_INDEX);
            self.compact_at = self.size + SLACK_BYTES;
        }
    }

    fn append_entry(&mut self, files: &mut dyn Files, entry: &[u8]) -> Result<(), IoError> {
        check_size(files, FileId::INDEX, self.size)?;
        if let Err(error) = files.write(FileId::INDEX, self.size, entry) {
            // If the partial entry can't be removed, the next entry overwrites it.
            let _ = files.truncate(FileId::INDEX, self.size);
            return Err(error);
        }
        self.size += entry.len() as u64;
        self.apply(&entry[HEAD_BYTES..], &mut |_| {});
        Ok(())
    }

    /// Applies an entry to the contents, and calls `on_extent` for each of its extents. It copies
    /// what it keeps, so that the entry's buffer can be freed.
    fn apply(&mut self, mut body: &[u8], on_extent: &mut dyn FnMut(Extent)) {
        if body.get_u8() == SMALL_VALUE {
            let key_bytes = body.get_u32() as usize;
            let (key, value) = body.split_at(key_bytes);
            let key = String::from_utf8_lossy(key).into_owned();
            let value = Bytes::copy_from_slice(value);
            self.contents.execute(IoOp::WriteMeta {
                key,
                value,
                flush: false,
            });
            return;
        }

        for mut change in entry::decode(&Bytes::copy_from_slice(body)) {
            for chunk in &mut change.chunks {
                on_extent(Extent::of(chunk));
                chunk.bytes = Bytes::copy_from_slice(&chunk.bytes);
            }
            for row in &mut change.rows {
                row.bytes = Bytes::copy_from_slice(&row.bytes);
            }
            self.contents.apply(change);
        }
    }

    fn compact(&mut self, files: &mut dyn Files) -> Result<(), IoError> {
        let mut bytes = Vec::new();
        for log in self.contents.log_ids() {
            put_changes(&mut bytes, &[self.contents.contents(log)]);
        }
        for (key, value) in &self.contents.inventory().meta {
            put_small_value(&mut bytes, key, value);
        }
        // An empty entry marks the end of the compacted part for `open`. There are two, so that the
        // marker and the contents survive if the last entry is cut off.
        put_changes(&mut bytes, &[]);
        put_changes(&mut bytes, &[]);

        files.remove(FileId::NEXT_INDEX)?;
        files.write(FileId::NEXT_INDEX, 0, &bytes)?;
        files.sync(FileId::NEXT_INDEX)?;
        files.rename(FileId::NEXT_INDEX, FileId::INDEX)?;

        self.size = bytes.len() as u64;
        self.compact_at = 2 * self.size + SLACK_BYTES;
        Ok(())
    }
}

fn put_changes(to: &mut Vec<u8>, changes: &[Change]) {
    put_entry(to, &[&[CHANGES], &entry::encode(changes)]);
}

fn put_small_value(to: &mut Vec<u8>, key: &str, value: &[u8]) {
    put_entry(
        to,
        &[
            &[SMALL_VALUE],
            &(key.len() as u32).to_be_bytes(),
            key.as_bytes(),
            value,
        ],
    );
}

fn put_entry(to: &mut Vec<u8>, parts: &[&[u8]]) {
    let start = to.len();
    to.put_slice(&[0; HEAD_BYTES]);
    for part in parts {
        to.put_slice(part);
    }

    let (head, body) = to[start..].split_at_mut(HEAD_BYTES);
    let mut sums = &mut head[..8];
    sums.put_u32(body.len() as u32);
    sums.put_u32(crc32c(body));
    let sum = crc32c(&head[..8]);
    head[8..].copy_from_slice(&sum.to_be_bytes());
}

/// The body of the entry with which `bytes` begin, if it is whole.
fn body_of(bytes: &[u8]) -> Option<&[u8]> {
    let (mut head, rest) = bytes.split_at_checked(HEAD_BYTES)?;
    let size = head.get_u32() as usize;
    let sum = head.get_u32();
    let is_head = size > 0 && head.get_u32() == crc32c(&bytes[..8]);
    rest.get(..size)
        .filter(|body| is_head && crc32c(body) == sum)
}
