//! A *checkpoint* is the state of a log at the beginning of a chunk in its active segment. It is
//! stored in that segment's row, so that opening scans only the chunks from there on. It counts
//! only if that chunk is in storage.

use super::partition_log::PartitionLog;
use super::segment::{Checkpoint, Segment, Trailer};
use crate::io::SegmentRow;

/// A checkpoint follows the last one after at least this many times the size of the state in its
/// row.
const BYTES_PER_STATE_BYTE: u64 = 8;

impl PartitionLog {
    /// Makes the log write a checkpoint after about this many bytes of batches, or after a quarter
    /// of a segment. Without this call it writes none.
    pub fn set_checkpoint_bytes(&mut self, bytes: u64) {
        self.checkpoint_bytes = Some(bytes);
    }

    /// Takes a checkpoint at the log's end if one is due. The caller must queue the row, and begin
    /// a chunk.
    pub(super) fn take_checkpoint(&mut self) -> bool {
        let Some(every) = self.checkpoint_bytes else {
            return false;
        };
        let (size, state) = self
            .checkpoint
            .as_ref()
            .map_or((0, 0), |last| (last.facts.size_bytes, last.producers.len()));
        let Segment {
            producers_at_base,
            time_index,
            aborted,
            ..
        } = self.active();
        let state = state
            + producers_at_base.len()
            + size_of_val(&time_index[..])
            + size_of_val(&aborted[..]);
        let every = every
            .min(self.config.segment_bytes / 4)
            .max(BYTES_PER_STATE_BYTE * state as u64);
        let facts = self.active().facts;
        let is_due = facts.size_bytes > size + every;
        if is_due {
            self.checkpoint = Some(Checkpoint {
                at: self.log_end,
                facts,
                producers: self.producers.encode(),
            });
        }
        is_due
    }

    /// The active segment's row.
    pub(super) fn open_row(&self) -> SegmentRow {
        let active = self.active();
        let checkpoint = self.checkpoint.as_ref();
        let epochs = self.epochs.slice(
            active.base,
            checkpoint.map_or(active.base, |checkpoint| checkpoint.at),
        );
        active.encode_with(
            false,
            self.log_start,
            &epochs,
            checkpoint.cloned().map(Trailer::Checkpoint),
        )
    }
}
