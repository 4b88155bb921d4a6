//! A change of the voters, from the request to the leader's response.

use tabmq_base::time::Instant;
use tabmq_base::types::Offset;
use tabmq_effects::{ReplyToken, Turn};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::{
    AddRaftVoterResponse, RemoveRaftVoterResponse, UpdateRaftVoterResponse,
    update_raft_voter_response,
};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

use super::node::Node;

/// The request that asked for a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Add,
    Remove,
    Update,
}

/// A change whose record is appended and not yet committed.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub(super) token: ReplyToken,
    pub(super) kind: Kind,
    /// The offset after the change's record.
    pub(super) end: Offset,
    pub(super) deadline: Instant,
}

impl Change {
    /// Answers the request with an error. The record stays in the log and may still be committed.
    pub(super) fn fail(self, node: &Node, turn: &mut Turn<'_>, error: ErrorCode) {
        turn.fx
            .reply(self.token, response(node, self.kind, Some(error)));
    }

    /// Answers the request: the change is committed, or its record is appended and the request
    /// waits for no more.
    pub(super) fn succeed(self, node: &mut Node, turn: &mut Turn<'_>) {
        node.reply(turn, self.token, response(node, self.kind, None));
    }
}

/// The response to a request for a change.
pub(super) fn response(node: &Node, kind: Kind, error: Option<ErrorCode>) -> Response {
    let code = code_of(error);
    let message = error.map(|error| StrBytes::from_string(error.to_string()));
    match kind {
        Kind::Add => AddRaftVoterResponse::default()
            .with_error_code(code)
            .with_error_message(message)
            .into(),
        Kind::Remove => RemoveRaftVoterResponse::default()
            .with_error_code(code)
            .with_error_message(message)
            .into(),
        Kind::Update => {
            let leader = update_raft_voter_response::CurrentLeader::default()
                .with_leader_id(node.leader_id())
                .with_leader_epoch(node.state.epoch.0);
            UpdateRaftVoterResponse::default()
                .with_error_code(code)
                .with_current_leader(leader)
                .into()
        }
    }
}
