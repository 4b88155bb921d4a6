//! Checks the metadata of a quorum's only voter. With a part of it missing, the broker would forget
//! topics, and then delete their records.

use bytes::Bytes;

use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{LogId, TopicId};
use tabmq_log::Opened;
use tabmq_log::io::Chunk;

/// The bytes of the metadata log and of its snapshot.
#[derive(Default)]
pub(crate) struct StoredMetadata {
    log: Vec<Bytes>,
    /// The snapshot is kept in one piece, since its chunks may end within a record.
    snapshot: Vec<u8>,
}

impl StoredMetadata {
    pub(crate) fn note(&mut self, log: LogId, chunks: &[Chunk]) {
        match log {
            LogId::METADATA => self
                .log
                .extend(chunks.iter().map(|chunk| chunk.bytes.clone())),
            LogId::SNAPSHOTS => chunks
                .iter()
                .for_each(|chunk| self.snapshot.extend_from_slice(&chunk.bytes)),
            _ => {}
        }
    }

    /// True if the log has a fault, or if the id of a stored topic occurs nowhere in the metadata.
    /// Only the second check can show that the log's last rows are lost.
    pub(crate) fn is_damaged(&self, opened: &Opened) -> bool {
        let topics = opened
            .logs
            .iter()
            .filter(|(log, found)| log.topic_id != TopicId::METADATA && found.has_rows());
        let mut unknown: SortedSet<[u8; 16]> =
            topics.map(|(log, _)| *log.topic_id.0.as_bytes()).collect();

        // The ids are searched for in the raw bytes. A table of their first two bytes rules out
        // nearly every position.
        let prefix = |id: &[u8]| usize::from(u16::from_be_bytes([id[0], id[1]]));
        let mut prefixes = vec![false; 1 << 16];
        unknown.iter().for_each(|id| prefixes[prefix(id)] = true);
        for bytes in [&self.snapshot[..]]
            .into_iter()
            .chain(self.log.iter().map(|bytes| &bytes[..]))
        {
            if unknown.is_empty() {
                break;
            }
            for id in bytes.windows(16).filter(|id| prefixes[prefix(id)]) {
                unknown.remove(id);
            }
        }
        !unknown.is_empty()
            || opened
                .logs
                .get(&LogId::METADATA)
                .is_some_and(|log| log.has_fault())
    }
}
