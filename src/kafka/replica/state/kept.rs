//! A repair truncates a follower's log and fetches it again. This file keeps the batches that could
//! not be fetched again, because the leader can't read its copy. They are stored as the metadata
//! value `repair/LOG`, which is emptied when the replica is in sync again. The storage's version
//! guards the format.
//!
//! ```text
//! for each run of batches:
//!   8  the offset that the leader can't read
//!   4  the leader epoch of the record before it, or -1
//!   4  the size of the batches, which follow
//! 4    CRC-32C of all that
//! ```

use bytes::{Buf, BufMut, Bytes};

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LeaderEpoch, LogId, Offset};
use tabmq_log::PartitionLog;
use tabmq_log::io::IoOp;
use tabmq_protocol::checksum::crc32c;

use super::directory::epoch_of;

const KEY_PREFIX: &str = "repair/";

/// The batches that a repair keeps, to append them again after its truncation.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeptBatches(SortedMap<Offset, (Option<LeaderEpoch>, Bytes)>);

impl KeptBatches {
    /// Reads each log's kept batches from a storage's metadata.
    pub(crate) fn of_logs(meta: &SortedMap<String, Bytes>) -> SortedMap<LogId, KeptBatches> {
        let read = |key: &str, value| {
            Some((
                key.strip_prefix(KEY_PREFIX)?.parse().ok()?,
                Self::decode(value)?,
            ))
        };
        meta.iter()
            .filter_map(|(key, value)| read(key, value))
            .collect()
    }

    fn decode(value: &Bytes) -> Option<KeptBatches> {
        let (mut runs, _) = value
            .split_last_chunk()
            .filter(|(runs, sum)| crc32c(runs).to_be_bytes() == **sum)?;
        let mut kept = KeptBatches::default();
        while !runs.is_empty() {
            let at = runs.try_get_i64().ok()?;
            let epoch = runs.try_get_i32().ok()?;
            let size = runs.try_get_u32().ok()?;
            kept.insert(
                Offset(at),
                epoch_of(epoch),
                value.slice_ref(runs.split_off(..size as usize)?),
            );
        }
        Some(kept)
    }

    /// The operation that stores them.
    pub(crate) fn write(&self, log: LogId) -> IoOp {
        let mut value = Vec::new();
        for (at, (epoch, batches)) in self.0.iter() {
            value.put_i64(at.0);
            value.put_i32(epoch.map_or(-1, |epoch| epoch.0));
            value.put_u32(batches.len() as u32);
            value.put_slice(batches);
        }
        if !value.is_empty() {
            value.put_u32(crc32c(&value));
        }
        IoOp::WriteMeta {
            key: format!("{KEY_PREFIX}{log}"),
            value: value.into(),
            flush: true,
        }
    }

    pub(crate) fn insert(
        &mut self,
        at: Offset,
        previous_epoch: Option<LeaderEpoch>,
        batches: Bytes,
    ) {
        self.0.insert(at, (previous_epoch, batches));
    }

    pub(crate) fn bytes(&self) -> usize {
        self.0.values().map(|(_, batches)| batches.len()).sum()
    }

    /// The batches that continue a follower's log.
    pub(crate) fn after(&self, log: &PartitionLog) -> Option<Bytes> {
        let end = log.log_end_offset();
        let (previous_epoch, batches) = self.0.get(&end)?;
        // Compare the epochs, because a later leader may have written other records before these
        // batches.
        (end == log.log_start_offset() || *previous_epoch == log.epoch_at(end.plus(-1)))
            .then(|| batches.clone())
    }
}
