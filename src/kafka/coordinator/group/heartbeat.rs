//! Heartbeat 0-4: keeps a member's session alive; the response says whether the member must rejoin.
//! Version 3 adds static members (KIP-345).

use tabmq_effects::ReplyToken;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::{HeartbeatRequest, HeartbeatResponse};

use super::ShardTurn;
use super::classic_group::{ClassicGroup, State};
use super::shard::Shard;

impl Shard {
    /// Handles Heartbeat. A classic member may also belong to a group of KIP-848.
    pub(super) fn heartbeat(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        request: HeartbeatRequest,
    ) {
        let group = request.group_id.as_str();
        let result = match (self.groups.get(group), self.hard.consumer_group(group)) {
            (None, None) => Err(ErrorCode::UnknownMemberId),
            (Some(group), _) => group.heartbeat(turn, &request),
            (None, Some(group)) => self.classic_heartbeat(turn, group, &request),
        };

        let code = result.err().map_or(0, |error| error.code());
        turn.reply(token, HeartbeatResponse::default().with_error_code(code));
    }
}

impl ClassicGroup {
    fn heartbeat(
        &self,
        turn: &mut ShardTurn<'_>,
        request: &HeartbeatRequest,
    ) -> Result<(), ErrorCode> {
        let id = request.member_id.as_str();
        self.validate_member(id, request.group_instance_id.as_deref())?;
        if request.generation_id != self.generation.0 {
            return Err(ErrorCode::IllegalGeneration);
        }

        match self.state() {
            State::Empty => Err(ErrorCode::UnknownMemberId),
            State::PreparingRebalance => {
                self.restart_session(turn, id);
                Err(ErrorCode::RebalanceInProgress)
            }
            State::CompletingRebalance | State::Stable => {
                self.restart_session(turn, id);
                Ok(())
            }
        }
    }
}
