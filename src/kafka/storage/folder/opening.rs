//! Opens a folder. It first compares the index with the data files and changes nothing, so that a
//! refused folder stays untouched. Then it repairs the folder.
//!
//! | finding | what happens |
//! |---|---|
//! | a data file is missing or short | The index stays as it is, and the log gets a hole. |
//! | whole chunks that the index lacks continue their log | They are added to the index. |
//! | these are several writes of the metadata log | Refused: the index has lost what was flushed, such as votes. |
//! | a data file has only what the index has deleted, or a torn chunk | It is deleted. |
//! | any other data file that the index lacks | It is set aside. |

use std::ops::Range;

use bytes::Bytes;

use super::extent::{self, Extent, HEAD_BYTES, LABEL_BYTES};
use super::index::Index;
use super::{DataFile, EXTENT_BYTES_MAX, FileId, Files, Folder, reserve};
use crate::change::{ALL, Change, NONE};
use crate::space::Space;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{LogId, Offset, TopicId};
use tabmq_log::io::{Chunk, IoError};
use tabmq_log::{CHUNK_BYTES_MAX, Opened, intact_batches, unsealed};

const SHORT_INDEX: &str = "its index is cut short, or older than its other files";
/// The most unlisted bytes that are read of a file. No data file has that many, but a foreign file
/// may be larger than the memory.
const UNLISTED_BYTES_MAX: u32 = 256 << 20;

/// Bytes of a data file that the index did not list when the folder was opened.
struct Unlisted {
    file: FileId,
    log: Option<LogId>,
    bytes: u64,
    /// True if they are part of their log again. Otherwise they are kept, but not served.
    is_restored: bool,
}

/// The result of comparing the index with the data files.
#[derive(Default)]
pub(super) struct Findings {
    sizes: SortedMap<FileId, u64>,
    /// The offsets that were lost with missing and short files. At a log's end, a range reaches to
    /// the base of the last chunk.
    missing: Vec<(LogId, Range<Offset>)>,
    unlisted: Vec<Unlisted>,
    /// The changes that restore unlisted chunks. They are applied in memory, and `repair` writes
    /// them to the index file.
    restored: Vec<Change>,
    restored_chunks: usize,
    to_set_aside: Vec<FileId>,
}

impl Folder {
    /// Opens a folder, which may be empty: `inspect`, and then `repair`.
    #[cfg(test)]
    pub(crate) fn open(files: Box<dyn Files>, is_only_voter: bool) -> Result<Folder, IoError> {
        let mut folder = Folder::inspect(files, is_only_voter)?;
        folder.repair()?;
        Ok(folder)
    }

    /// Opens a folder for reading, and changes no file. The only voter of a quorum refuses an
    /// incomplete metadata log, because it would forget topics, and then delete their records.
    pub fn inspect(mut files: Box<dyn Files>, is_only_voter: bool) -> Result<Folder, IoError> {
        let sizes: SortedMap<FileId, u64> = files.list()?.into_iter().collect();
        let data_files: Vec<FileId> = sizes
            .range(FileId::FIRST_DATA..)
            .map(|(file, _)| *file)
            .collect();
        let (index, listed_ends) = match sizes.get(&FileId::INDEX) {
            Some(size) => Index::open(&mut *files, *size)?,
            None if data_files.is_empty() => Default::default(),
            None => return Err(refusal("its index is missing")),
        };
        let last_file = data_files.last().max(listed_ends.keys().next_back());

        let mut folder = Folder {
            files,
            index,
            data: SortedMap::new(),
            next_file: last_file.map_or(FileId::FIRST_DATA, |last_file| {
                FileId(last_file.0.saturating_add(1))
            }),
            poisoned: SortedSet::new(),
            space: Space::Open,
            refused_bytes: 0,
            unused: Vec::from_iter(sizes.get(&FileId::NEXT_INDEX).map(|_| FileId::NEXT_INDEX)),
            overlong: Vec::new(),
            findings: Findings {
                sizes,
                ..Findings::default()
            },
            is_repaired: false,
        };

        for log in folder.index.contents.log_ids() {
            folder.check_log(log, &listed_ends, is_only_voter)?;
        }
        for file in data_files {
            match listed_ends.get(&file) {
                _ if folder.data.contains_key(&file) => {}
                Some(end) if folder.size_of(file) <= *end => folder.unused.push(file),
                end => folder.check_unlisted(file, end.copied().unwrap_or(0))?,
            }
        }

        // Files without a label do not name their logs, so any of them could hold the metadata log
        // that the index lacks.
        let unlabelled_count = folder
            .findings
            .unlisted
            .iter()
            .filter(|unlisted| unlisted.log.is_none())
            .count();
        if unlabelled_count > 1 && !folder.index.contents.has_log(LogId::METADATA) {
            return Err(refusal(SHORT_INDEX));
        }
        Ok(folder)
    }

    /// Makes an inspected folder ready for writes.
    pub fn repair(&mut self) -> Result<(), IoError> {
        if self.is_repaired {
            return Ok(());
        }
        match self.findings.sizes.get(&FileId::INDEX) {
            Some(size) => self.index.cut_torn(&mut *self.files, *size)?,
            None => self.index = Index::create(&mut *self.files)?,
        }

        let reserved = self.size_of(FileId::RESERVE);
        self.space = reserve::found(&mut *self.files, reserved.into());

        let restored = self.findings.restored.clone();
        if !restored.is_empty() {
            self.sync(Some(&restored.iter().map(|change| change.log).collect()))?;
            self.with_reserve(&mut |folder| folder.commit(&restored), None)?;
            self.files.sync(FileId::INDEX)?;
        }

        for file in &self.findings.to_set_aside {
            // After a failure, the next opening finds the file again.
            let _ = self.files.set_aside(*file);
        }
        self.remove_unused();
        self.is_repaired = true;
        Ok(())
    }

    /// Informs each opened log of the data that its files or the index lacked.
    pub fn tell_logs(&mut self, opened: &mut Opened) {
        // Any crash may leave one unlisted chunk, so that is not worth a warning.
        let is_ordinary_crash = self.findings.restored_chunks == 1;
        self.findings.unlisted.retain(|unlisted| {
            let log = unlisted.log.filter(|log| *log != LogId::SNAPSHOTS);
            let Some(opening) = log.and_then(|log| opened.logs.get_mut(&log)) else { return true };
            if !unlisted.is_restored {
                opening
                    .note_finding("its files have bytes that the index does not list, which are set aside");
            } else if !is_ordinary_crash {
                opening.note_finding(
                    "the index lacked its last writes, as after a power cut or in a copy of a running folder",
                );
            }
            false
        });

        for (log, offsets) in &self.findings.missing {
            let Some(opening) = opened.logs.get_mut(log) else {
                continue;
            };
            opening.note_missing(offsets.clone());
            // A torn write loses only the last chunk, so a larger loss is damage.
            if offsets.end > offsets.start.plus(1) {
                opening.note_stored(offsets.end);
            }
        }
    }

    /// The files that were set aside, with their sizes, unless `tell_logs` has found their log.
    pub fn take_set_aside(&mut self) -> Vec<(FileId, u64)> {
        let unlisted = self
            .findings
            .unlisted
            .drain(..)
            .filter(|unlisted| !unlisted.is_restored);
        unlisted
            .map(|unlisted| (unlisted.file, unlisted.bytes))
            .collect()
    }

    fn size_of(&self, file: FileId) -> u32 {
        self.findings
            .sizes
            .get(&file)
            .map_or(0, |size| u32::try_from(*size).unwrap_or(u32::MAX))
    }

    /// Compares a log's extents with the sizes of their files.
    fn check_log(
        &mut self,
        log: LogId,
        listed_ends: &SortedMap<FileId, u32>,
        is_only_voter: bool,
    ) -> Result<(), IoError> {
        let listed_end = |file| listed_ends.get(&file).copied().unwrap_or(0);
        for extent in self.index.contents.chunks(log).iter().map(Extent::of) {
            let file = extent.file;
            let size = self.size_of(extent.file);
            let is_closed = size < listed_end(file);
            self.data.insert(
                file,
                DataFile {
                    log,
                    size,
                    is_synced: size == 0,
                    is_closed,
                },
            );
            if size < extent.end && is_only_voter && log.topic_id == TopicId::METADATA {
                let why = format!(
                    "its file number {}, of the metadata log, is missing or too short",
                    file.0
                );
                return Err(refusal(&why));
            } else if size < extent.end {
                self.check_short(log, extent)?;
            }
        }
        match self
            .last_extent(log)
            .filter(|last| self.size_of(last.file) > last.end)
        {
            Some(last) if listed_end(last.file) > last.end => {
                self.overlong.push((last.file, last.end))
            }
            Some(last) => self.check_unlisted(last.file, last.end)?,
            None => {}
        }
        Ok(())
    }

    /// Finds the offsets of an extent that its file lacks.
    fn check_short(&mut self, log: LogId, extent: Extent) -> Result<(), IoError> {
        let size = self.size_of(extent.file);
        let remaining_chunks = if size > extent.start {
            extent.read(&mut *self.files)?
        } else {
            Vec::new()
        };
        let last_intact = remaining_chunks
            .iter()
            .rev()
            .find_map(|placed| intact_batches(&placed.chunk, true).pop());
        let from = last_intact.map_or(extent.first, |(header, _)| header.next_offset());

        let contents = &self.index.contents;
        let after_extent = extent.last.plus(1);
        let next = contents
            .within(log, &(after_extent..ALL.end))
            .first()
            .map(|next| next.base);
        let to = next
            .or(contents.last_base(log))
            .map_or(after_extent, |next| next.max(after_extent));

        self.findings.missing.push((log, from..to));
        Ok(())
    }

    /// Decides whether to restore, set aside or delete the bytes of a file from `start` on, which
    /// the index has never listed.
    fn check_unlisted(&mut self, file: FileId, start: u32) -> Result<(), IoError> {
        let mut label = [0; LABEL_BYTES as usize];
        self.files.read(file, 0, &mut label)?;
        let labelled = extent::labelled(&label);
        let owner = self.data.get(&file).map(|data| data.log);
        let log = owner.or(labelled);
        let is_deleted = start > 0 && owner.is_none();
        let start = if labelled.is_some() {
            start.max(LABEL_BYTES)
        } else {
            start
        };

        let size = self.size_of(file).saturating_sub(start);
        let mut bytes = vec![0; size.min(UNLISTED_BYTES_MAX) as usize];
        self.files.read(file, start.into(), &mut bytes)?;
        let (chunks, rest) = whole_chunks(bytes.into());
        if chunks.is_empty() && extent::is_torn(&rest) {
            self.unused.extend(owner.is_none().then_some(file));
            return Ok(());
        }

        // Two chunks that would fit into one come from separate writes, because a single write
        // would have packed them together.
        let are_two_writes =
            |pair: &[Chunk]| pair[0].bytes.len() + pair[1].bytes.len() <= CHUNK_BYTES_MAX;
        if log == Some(LogId::METADATA) && chunks.windows(2).any(are_two_writes) {
            return Err(refusal(SHORT_INDEX));
        }

        // Without a label, the file may still have the records that a truncation has removed from
        // its log.
        let continued_log =
            labelled.filter(|log| !is_deleted && self.is_continued_by(*log, &chunks));
        match continued_log {
            Some(log) => self.restore(log, file, start, &chunks),
            None if owner.is_none() => self.findings.to_set_aside.push(file),
            None => {}
        }
        self.findings.unlisted.push(Unlisted {
            file,
            log,
            bytes: size.into(),
            is_restored: continued_log.is_some(),
        });
        Ok(())
    }

    /// True if these unlisted chunks can be appended to the log.
    fn is_continued_by(&self, log: LogId, chunks: &[Chunk]) -> bool {
        let is_next = |first: &Chunk| {
            self.last_extent(log)
                .is_none_or(|last| last.last < first.base)
                && self
                    .index
                    .contents
                    .last_base(log)
                    .is_none_or(|segment| segment <= first.base)
                && !intact_batches(first, true).is_empty()
        };
        // A power cut may tear a write anywhere, and the only voter would refuse its log with that
        // chunk.
        let is_intact = |chunk: &Chunk| {
            let size: usize = intact_batches(chunk, true)
                .iter()
                .map(|(_, range)| range.len())
                .sum();
            size == unsealed(chunk).len()
        };
        log != LogId::SNAPSHOTS
            && chunks.first().is_some_and(is_next)
            && (log != LogId::METADATA || chunks.iter().all(is_intact))
    }

    /// Adds chunks that lie in a file from `start` on to the index in memory.
    fn restore(&mut self, log: LogId, file: FileId, mut start: u32, chunks: &[Chunk]) {
        let mut extents: Vec<Extent> = Vec::new();
        for Chunk { base, bytes } in chunks {
            let end = start + HEAD_BYTES + bytes.len() as u32;
            match extents
                .last_mut()
                .filter(|open| end - open.start <= EXTENT_BYTES_MAX)
            {
                Some(open) => (open.last, open.end) = (*base, end),
                None => extents.push(Extent {
                    first: *base,
                    last: *base,
                    file,
                    start,
                    end,
                }),
            }
            start = end;
        }

        self.findings.restored_chunks += chunks.len();
        let chunks = extents.into_iter().map(Extent::to_chunk).collect();
        let change = Change {
            chunks,
            ..Change::deletion(log, NONE, NONE)
        };
        self.index.contents.apply(change.clone());
        self.findings.restored.push(change);
        self.data.insert(
            file,
            DataFile {
                log,
                size: self.size_of(file),
                is_synced: false,
                is_closed: false,
            },
        );
    }
}

/// The ascending chunks with which these bytes of a data file begin, and the rest.
fn whole_chunks(mut rest: Bytes) -> (Vec<Chunk>, Bytes) {
    let mut chunks: Vec<Chunk> = Vec::new();
    while let Some((base, size)) = extent::head_of(&rest)
        && chunks.last().is_none_or(|last| last.base < base)
    {
        chunks.push(Chunk {
            base,
            bytes: rest.split_to(size).slice(HEAD_BYTES as usize..),
        });
    }
    (chunks, rest)
}

fn refusal(why: &str) -> IoError {
    IoError::Other(format!("{why}; the files stay as they are"))
}
