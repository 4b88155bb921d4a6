//! The messages that a node sends to others. Its epoch and vote are durable before it sends any
//! message of that epoch. While they are being written, responses and requests are held back, and
//! the node does not act in the new epoch.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{BrokerId, LeaderEpoch};
use tabmq_effects::{Lane, Reply, ReplyToken, RequestId, Turn};
use tabmq_protocol::{ErrorCode, Request};

/// The purpose of a request that this node sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    PreVote,
    Vote,
    /// A pre-vote that only asks a voter for its epoch.
    Epoch,
    Begin,
    End,
    Fetch,
    /// A fetch that only asks who the leader is.
    Ask,
    /// The next piece of a snapshot.
    Snapshot,
    /// UpdateRaftVoter: this voter's endpoint and directory id.
    Update,
}

/// A message or an act that waits until the epoch and the vote are durable.
#[derive(Debug, Clone)]
pub(super) enum Held {
    Reply(ReplyToken, Reply),
    Request {
        to: BrokerId,
        lane: Lane,
        body: Request,
        purpose: Purpose,
    },
    Lead,
}

/// The messages that wait until the epoch and the vote are durable, and the requests that wait for
/// a response.
#[derive(Debug, Clone, Default)]
pub(super) struct Outbox {
    /// Writes of the epoch and the vote that are under way.
    pub(super) writes: usize,
    /// True if the last write failed, and storage has an older epoch or vote.
    pub(super) unstored: bool,
    pub(super) held: VecDeque<Held>,
    /// Requests without a response yet, with the epoch in which each was sent.
    pub(super) sent: SortedMap<RequestId, (Purpose, LeaderEpoch)>,
}

impl Outbox {
    /// Takes note of the response to a request, or of its failure. `None` if this node no longer
    /// waits for it.
    pub(super) fn answered(&mut self, id: RequestId) -> Option<(Purpose, LeaderEpoch)> {
        self.sent.remove(&id)
    }

    /// Ignores the responses to requests for which `keep` is false.
    pub(super) fn retain(&mut self, keep: impl Fn(Purpose) -> bool) {
        self.sent.retain(|_, (purpose, _)| keep(*purpose));
    }

    /// Makes this node the leader once its vote for itself is durable, if a majority has granted
    /// its vote by then.
    pub(super) fn lead_when_stored(&mut self) {
        self.held.push_back(Held::Lead);
    }

    /// Handles the end of a write of the epoch and the vote.
    pub(super) fn state_written(&mut self, stored: bool) {
        debug_assert!(self.writes > 0, "a write is under way");
        self.writes -= 1;
        self.unstored = !stored;
    }

    /// True while the epoch and the vote are being written.
    pub(super) fn is_writing_state(&self) -> bool {
        self.writes > 0
    }

    /// Drops what is held back, and closes the connections that wait for a response.
    pub(super) fn drop_held(&mut self, turn: &mut Turn<'_>) {
        for held in std::mem::take(&mut self.held) {
            if let Held::Reply(token, _) = held {
                turn.fx
                    .replies
                    .push_back((token, Reply::Close(ErrorCode::KafkaStorageError)));
            }
        }
    }
}
