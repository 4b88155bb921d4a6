//! SyncGroup 0-5: the leader sends the assignment of the generation, and each member gets its own
//! part. The responses wait until the assignment is committed.
//! The versions differ as follows:
//! - 3: static members (KIP-345).
//! - 5: the request names the protocol type and protocol, which must be those of the group
//!   (KIP-559).

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::Generation;
use tabmq_effects::ReplyToken;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::{SyncGroupRequest, SyncGroupResponse};

use super::ShardTurn;
use super::classic_group::{ClassicGroup, State, Waiter};
use super::errors::append_error;
use super::responses::{sync_error, wire};
use super::shard::Shard;

impl Shard {
    /// Handles SyncGroup. A classic member may also belong to a group of KIP-848.
    pub(super) fn sync(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        version: i16,
        request: SyncGroupRequest,
    ) {
        if let (None, Some(group)) = (
            self.groups.get(request.group_id.as_str()),
            self.hard.consumer_group(&request.group_id),
        ) {
            let response = self.classic_sync(turn, group, request);
            return turn.reply(token, response);
        }

        match self.groups.get_mut(request.group_id.as_str()) {
            None => turn.reply(token, sync_error(ErrorCode::UnknownMemberId)),
            Some(group) => {
                let result = group.sync(turn, Waiter { token, version }, request);
                if let Err(code) = result {
                    turn.reply(token, sync_error(code));
                }
            }
        }
    }
}

impl ClassicGroup {
    fn sync(
        &mut self,
        turn: &mut ShardTurn<'_>,
        waiter: Waiter,
        request: SyncGroupRequest,
    ) -> Result<(), ErrorCode> {
        let id = request.member_id.as_str();
        self.validate_member(id, request.group_instance_id.as_deref())?;
        if request.generation_id != self.generation.0 {
            return Err(ErrorCode::IllegalGeneration);
        }

        let contradicts = |requested: &Option<_>, actual: Option<&str>| {
            requested
                .as_ref()
                .is_some_and(|requested: &tabmq_protocol::StrBytes| {
                    Some(requested.as_str()) != actual
                })
        };
        if contradicts(&request.protocol_type, self.protocol_type())
            || contradicts(&request.protocol_name, self.protocol.as_deref())
        {
            return Err(ErrorCode::InconsistentGroupProtocol);
        }

        match self.state() {
            State::Empty => Err(ErrorCode::UnknownMemberId),
            State::PreparingRebalance => Err(ErrorCode::RebalanceInProgress),
            State::Stable => {
                self.synced(turn, id);
                if let Some(member) = self.member(id) {
                    let response = self.assigned_response(member.assignment.clone());
                    turn.reply(waiter.token, response);
                }
                Ok(())
            }
            State::CompletingRebalance => {
                self.synced(turn, id);
                let older = self
                    .member_mut(id)
                    .and_then(|member| member.awaiting_sync.replace(waiter));
                if let Some(older) = older {
                    // The client has given up its earlier request, but the connection still needs a
                    // response to it.
                    turn.reply(older.token, sync_error(ErrorCode::RebalanceInProgress));
                }

                if self.is_leader(id) {
                    self.write_assignment(turn, request);
                }
                Ok(())
            }
        }
    }

    /// Writes the leader's assignment to the log. The members get it when it is committed.
    fn write_assignment(&mut self, turn: &mut ShardTurn<'_>, request: SyncGroupRequest) {
        let assigned = request.assignments.into_iter();
        let assignment: SortedMap<String, Bytes> = assigned
            .map(|member| (member.member_id.to_string(), member.assignment))
            .collect();
        let record = self.record(&assignment);
        let group = self.id().to_owned();
        let generation = self.generation;

        turn.write(vec![record]);
        turn.then(move |shard, turn, written| {
            if let Some(group) = shard.groups.get_mut(&group) {
                group.assignment_written(turn, generation, assignment, written);
            }
        });
    }

    /// Answers the waiting members once the assignment is committed, or starts another rebalance if
    /// its write has failed. Does nothing if another rebalance has begun meanwhile.
    fn assignment_written(
        &mut self,
        turn: &mut ShardTurn<'_>,
        generation: Generation,
        mut assignment: SortedMap<String, Bytes>,
        written: Result<(), ErrorCode>,
    ) {
        if self.state() != State::CompletingRebalance || self.generation != generation {
            return;
        }

        if let Err(error) = written.map_err(append_error) {
            self.drop_assignments(turn, error);
            return self.prepare_rebalance(
                turn,
                coded!("notWritten", "the assignment could not be written").because(error.coded()),
            );
        }

        for id in self.member_ids() {
            let own = assignment.remove(&id).unwrap_or_default();
            let response = self.assigned_response(own.clone());
            let waiter = self.member_mut(&id).and_then(|member| {
                member.assignment = own;
                member.awaiting_sync.take()
            });
            if let Some(waiter) = waiter {
                turn.reply(waiter.token, response);
                self.restart_session(turn, &id);
            }
        }

        let leader = self.leader.clone().unwrap_or_default();
        self.transition(
            turn,
            State::Stable,
            coded!(
                "assigned",
                "the assignment of the leader {leader} is committed",
                leader
            ),
        );
    }

    /// Removes all assignments, and answers waiting SyncGroup requests with `error`, so that the
    /// members join again.
    pub(super) fn drop_assignments(&mut self, turn: &mut ShardTurn<'_>, error: ErrorCode) {
        let mut answered = Vec::new();
        for member in self.members_mut() {
            member.assignment = Bytes::new();
            if let Some(waiter) = member.awaiting_sync.take() {
                turn.reply(waiter.token, sync_error(error));
                answered.push(member.id.clone());
            }
        }

        for id in answered {
            self.restart_session(turn, &id);
        }
    }

    /// Notes a member's SyncGroup. The last one cancels the timeout of the sync phase.
    fn synced(&mut self, turn: &mut ShardTurn<'_>, id: &str) {
        self.pending_sync.remove(id);
        if self.pending_sync.is_empty() {
            turn.cancel_timer(&self.sync_timer());
        }
    }

    fn assigned_response(&self, assignment: Bytes) -> SyncGroupResponse {
        SyncGroupResponse::default()
            .with_protocol_type(self.protocol_type().map(wire))
            .with_protocol_name(self.protocol.as_deref().map(wire))
            .with_assignment(assignment)
    }
}
