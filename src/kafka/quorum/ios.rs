//! The storage operations of the quorum that are under way.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::Offset;
use tabmq_effects::{ReplyToken, StorageUser, Turn};
use tabmq_log::io::{IoId, IoOp};

/// The purpose of a storage operation. It decides which part of the quorum gets the result.
#[derive(Debug, Clone)]
pub(super) enum IoPurpose {
    /// The log's own operation; the log takes the results in the order of the operations.
    Log,
    /// A write of the epoch and the vote.
    State,
    /// An operation on the snapshots.
    Snapshots,
    /// A read of the records that the broker replays next.
    Replay(LogRead),
    /// A read for another node's fetch.
    Fetch(ReplyToken, LogRead),
}

/// A read of the log from an offset on. It is out of date if the log has been truncated since.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LogRead {
    pub(super) from: Offset,
    pub(super) truncations: u64,
}

/// Storage operations under way.
#[derive(Debug, Clone, Default)]
pub(super) struct PendingIo(SortedMap<IoId, IoPurpose>);

impl PendingIo {
    /// Submits an operation.
    pub(super) fn submit(&mut self, turn: &mut Turn<'_>, io_for: IoPurpose, op: IoOp) -> IoId {
        let io = turn.fx.submit(StorageUser::Quorum, op);
        self.0.insert(io, io_for);
        io
    }

    /// Removes an operation that has ended, and returns its purpose.
    pub(super) fn ended(&mut self, io: IoId) -> Option<IoPurpose> {
        debug_assert!(
            self.0
                .iter()
                .take_while(|(id, _)| **id < io)
                .all(|(_, earlier)| !matches!(
                    (earlier, self.0.get(&io)),
                    (IoPurpose::Log, Some(IoPurpose::Log))
                        | (IoPurpose::State, Some(IoPurpose::State))
                )),
            "the operations of the log, and those of the state, complete in order"
        );
        self.0.remove(&io)
    }
}
