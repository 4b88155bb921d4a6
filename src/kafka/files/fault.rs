//! The faults of a topic's files, and their positions.

use std::fmt;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::types::{LeaderEpoch, Offset, PartitionIndex, TopicName};
use tabmq_protocol::batch::BatchError;

/// The fault for which a set of files is refused. No topic was created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileError {
    /// The path of the file.
    pub file: String,
    /// The position of the fault in bytes, from 0.
    pub at: u64,
    /// The fault.
    pub fault: Fault,
}

/// The kind of a fault. The remedy is always to copy the whole directory again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// There is no log file.
    NoLog,
    /// The path is not `<topic>-<partition>/<file>`, as in Kafka.
    ForeignPath,
    /// A file that Kafka does not keep in a partition's directory.
    ForeignFile,
    /// The directory belongs to another topic than the ones before.
    OtherTopic(TopicName),
    /// The file was already read.
    Twice,
    /// This partition is missing: partitions are numbered from 0 without gaps.
    PartitionMissing(PartitionIndex),
    /// A batch is longer than the rest of the file.
    BatchCut {
        /// The length of the batch, in bytes.
        claimed: u64,
        /// The rest of the file, in bytes.
        left: u64,
    },
    /// A batch is damaged.
    Batch(BatchError),
    /// A batch begins below the end of the one before or below the offset in the file's name, or
    /// its offsets are too large.
    OffsetNotAscending {
        /// The base offset of the batch.
        base: Offset,
        /// The lowest valid base offset.
        expected: Offset,
    },
    /// A batch's leader epoch is lower than that of the one before.
    EpochWentBack(LeaderEpoch),
    /// The checkpoint gives another epoch for the batch at this byte.
    EpochDiffers {
        /// The epoch in the batch.
        batch: LeaderEpoch,
        /// The epoch in the checkpoint.
        checkpoint: LeaderEpoch,
    },
    /// An index without its log.
    IndexWithoutLog,
    /// The file's length is not a multiple of the length of an entry.
    EntryCut,
    /// An entry is not above the one before.
    EntryNotAscending,
    /// An entry does not fit the log: there is no batch at its position, or the batch has another
    /// offset or timestamp.
    EntryDiffersFromLog,
    /// The checkpoint does not have Kafka's format.
    CheckpointMalformed(&'static str),
}

impl FileError {
    pub(super) fn new(file: &str, at: usize, fault: Fault) -> Self {
        Self {
            file: file.to_owned(),
            at: at as u64,
            fault,
        }
    }
}

impl FileError {
    /// The error as a code with its parameters and an English message.
    pub fn coded(&self) -> Coded {
        coded!("file", "{file}, byte {at}", file = self.file, at = self.at)
            .because(self.fault.coded())
    }
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.coded().text)
    }
}

impl Fault {
    /// The error as a code with its parameters and an English message.
    pub(crate) fn coded(&self) -> Coded {
        match self {
            Fault::NoLog => coded!("noLog", "there is no .log file among these files"),
            Fault::ForeignPath => coded!(
                "foreignPath",
                "not a path of Kafka's (<topic>-<partition>/<file>)"
            ),
            Fault::ForeignFile => {
                coded!(
                    "foreignFile",
                    "not a file that Kafka keeps in a partition's directory"
                )
            }
            Fault::OtherTopic(topic) => {
                coded!(
                    "otherTopic",
                    "of another topic than '{topic}', which came before",
                    topic
                )
            }
            Fault::Twice => coded!("twice", "this file is there twice"),
            Fault::PartitionMissing(partition) => {
                coded!(
                    "partitionMissing",
                    "partition {partition} is missing before this one",
                    partition
                )
            }
            Fault::BatchCut { claimed, left } => {
                coded!(
                    "batchCut",
                    "the batch is cut short: it claims {claimed} bytes, {left} are left",
                    claimed,
                    left
                )
            }
            Fault::Batch(error) => error.coded(),
            Fault::OffsetNotAscending { base, expected } => {
                coded!(
                    "offsetBack",
                    "the batch begins at offset {base}, where at least {expected} was expected",
                    base,
                    expected
                )
            }
            Fault::EpochWentBack(before) => {
                coded!(
                    "epochBelow",
                    "the batch's leader epoch is below {before}, that of the batch before",
                    before
                )
            }
            Fault::EpochDiffers { batch, checkpoint } => {
                coded!(
                    "epochDiffers",
                    "the batch's leader epoch is {batch}, the checkpoint says {checkpoint}",
                    batch,
                    checkpoint
                )
            }
            Fault::IndexWithoutLog => coded!("indexAlone", "an index without its .log"),
            Fault::EntryCut => coded!("entryCut", "the last entry is cut short"),
            Fault::EntryNotAscending => {
                coded!(
                    "entryNotAfter",
                    "the entry does not come after the one before"
                )
            }
            Fault::EntryDiffersFromLog => coded!("entryWrong", "the entry does not fit the .log"),
            Fault::CheckpointMalformed(what) => {
                coded!("checkpointMalformed", "{detail}", detail = what)
            }
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.coded().text)
    }
}
