//! The metadata log on this node, with the voters that its records name and the snapshot that
//! replaces its beginning.

use bytes::Bytes;

use tabmq_base::types::{LeaderEpoch, Offset};
use tabmq_effects::Turn;
use tabmq_log::AppendError;
use tabmq_log::io::IoOp;

use super::ios::{IoPurpose, LogRead};
use super::node::Node;

impl Node {
    /// Writes to storage what the log has queued.
    pub(super) fn submit_log_io(&mut self, turn: &mut Turn<'_>) {
        for op in self.log.take_io() {
            self.ios.submit(turn, IoPurpose::Log, op);
        }
    }

    /// Reads the log's older records from storage.
    pub(super) fn read_stored(
        &mut self,
        turn: &mut Turn<'_>,
        from: Offset,
        op: IoOp,
        io_for: impl FnOnce(LogRead) -> IoPurpose,
    ) {
        let read = LogRead {
            from,
            truncations: self.log.truncations(),
        };
        self.ios.submit(turn, io_for(read), op);
    }

    /// True if the log was not truncated since the read began.
    pub(super) fn is_current(&self, read: LogRead) -> bool {
        read.truncations == self.log.truncations()
    }

    /// The durable log end offset and the epoch of the last durable record. Elections compare them.
    pub(super) fn durable_position(&self) -> (LeaderEpoch, Offset) {
        let end = self.log.durable_end_offset();
        (self.epoch_before(end), end)
    }

    /// The epoch of the record before `end`.
    pub(super) fn epoch_before(&self, end: Offset) -> LeaderEpoch {
        if end == Offset::ZERO {
            return LeaderEpoch::default();
        }
        let in_log = self.log.epoch_at(end.plus(-1));
        in_log
            .or(self.snapshots.start().map(|start| start.epoch))
            .unwrap_or_default()
    }

    /// Appends the leader's records.
    pub(super) fn append_fetched(
        &mut self,
        turn: &mut Turn<'_>,
        records: &Bytes,
    ) -> Result<(), AppendError> {
        self.log.append_as_follower(records, turn.date())?;
        self.voters.appended(records);
        self.submit_log_io(turn);
        Ok(())
    }

    /// Truncates the log to where it agrees with the leader's, whose records of `epoch` end at
    /// `end`.
    pub(super) fn truncate_to_leader(
        &mut self,
        turn: &mut Turn<'_>,
        epoch: LeaderEpoch,
        end: Offset,
    ) {
        let own_end = self
            .log
            .end_offset_for_epoch(epoch)
            .map_or(Offset::ZERO, |(_, end)| end);
        let to = own_end.min(end);
        assert!(
            to >= self.high_watermark,
            "the quorum's leader lacks committed records from offset {to} on: a majority of the voters lost their storage"
        );
        self.log.truncate_to(to);
        self.voters.truncate(self.log.log_end_offset());
        self.submit_log_io(turn);
    }

    /// Makes the log begin at the snapshot in force. A log that ends before the snapshot is emptied
    /// and starts at the snapshot's end. Returns true in that case, because the snapshot may name
    /// other voters.
    pub(super) fn begin_log_at_snapshot(&mut self) -> bool {
        let Some(snapshot) = self.snapshots.latest() else {
            return false;
        };
        let id = snapshot.id;
        let end = self.log.log_end_offset();
        let is_behind = end < id.end || self.epoch_before(end) < id.epoch;
        self.high_watermark = self.high_watermark.max(id.end);
        if is_behind {
            self.voters.begin_at(id.end, snapshot.voters.clone());
            self.log.truncate_fully_and_start_at(id.end);
            self.snapshots.replace_log();
        }
        self.trim_log();
        is_behind
    }

    /// Deletes the records that the snapshot replaces. While the log is busy this does nothing, and
    /// `tick` tries again.
    pub(super) fn trim_log(&mut self) {
        if let Some(start) = self.snapshots.start()
            && self.log.log_start_offset() < start.end
        {
            self.log.trim_before(start.end);
            self.voters.trim(start.end);
        }
    }
}
