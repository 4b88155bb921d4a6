//! What the broker replays: committed batches, each once and in order, and the snapshot that
//! replaces the first ones.

use bytes::Bytes;

use tabmq_base::types::Offset;
use tabmq_effects::Turn;
use tabmq_log::ReadOutcome;
use tabmq_log::io::Chunk;
use tabmq_protocol::batch::batches;

use super::Snapshot;
use super::ios::{IoPurpose, LogRead};
use super::node::Node;

/// The most bytes that one read for replay brings.
const REPLAY_BYTES: usize = 1024 * 1024;

/// The next input of the broker's replay.
#[derive(Debug, Clone)]
pub enum Committed {
    /// Replaces everything that was replayed before.
    Snapshot(Snapshot),
    /// The batches that follow.
    Batches(Bytes),
}

/// How far the broker has replayed.
#[derive(Debug, Clone, Default)]
pub(super) struct Replay {
    /// The next offset that the broker replays.
    pub(super) at: Offset,
    /// Committed batches that were read from storage and are to be replayed next.
    ahead: Option<Bytes>,
    /// True while a read is under way.
    reading: bool,
}

impl Replay {
    /// What to replay next; `None` while there is no more.
    pub(super) fn next(&mut self, node: &mut Node, turn: &mut Turn<'_>) -> Option<Committed> {
        if let Some(snapshot) = node
            .snapshots
            .latest()
            .filter(|snapshot| snapshot.id.end > self.at)
            .cloned()
        {
            self.ahead = None;
            self.at = snapshot.id.end;
            node.snapshots.replayed_snapshot();
            return Some(Committed::Snapshot(snapshot));
        }
        if let Some(bytes) = self.ahead.take() {
            return self.hand_out(node, bytes);
        }
        if self.reading {
            return None;
        }
        match node
            .log
            .read(self.at, node.high_watermark, REPLAY_BYTES, true)
        {
            ReadOutcome::Batches(bytes) => self.hand_out(node, bytes),
            ReadOutcome::NeedsIo(op) => {
                self.reading = true;
                node.read_stored(turn, self.at, op, IoPurpose::Replay);
                None
            }
            ReadOutcome::OutOfRange => None,
        }
    }

    fn hand_out(&mut self, node: &mut Node, bytes: Bytes) -> Option<Committed> {
        let last = batches(&bytes).filter_map(Result::ok).last()?;
        self.at = last.0.next_offset();
        node.snapshots.replayed(bytes.len());
        Some(Committed::Batches(bytes))
    }

    /// Handles the end of a read. `chunks` is `None` if the read failed.
    pub(super) fn read_ended(&mut self, node: &Node, read: LogRead, chunks: Option<&[Chunk]>) {
        self.reading = false;
        if let Some(chunks) = chunks
            && node.is_current(read)
            && read.from == self.at
        {
            // The replay stops at damaged storage: without one of its records the metadata image
            // would be wrong.
            let bytes = node
                .log
                .supply(chunks, read.from, node.high_watermark, REPLAY_BYTES, true)
                .ok();
            self.ahead = bytes.filter(|bytes| !bytes.is_empty());
        }
    }
}
