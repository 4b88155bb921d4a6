//! LeaveGroup 0-5: removes members at once, without waiting for the end of their sessions.
//!
//! - 3: several members; a static one may be named by its instance id alone (KIP-345).
//! - 5: a reason for each member (KIP-800).

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_effects::{ReplyToken, Turn};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::leave_group_response::MemberResponse;
use tabmq_protocol::messages::{LeaveGroupRequest, LeaveGroupResponse};

use super::classic_group::{ClassicGroup, State};
use super::draft::Draft;
use super::errors::append_error;
use super::responses::{for_leave_version, leave_result, wire};
use super::shard::Shard;
use super::{GroupCoordinator, ShardTurn};

impl Shard {
    /// Handles LeaveGroup. Each member in the request succeeds or fails by itself.
    pub(super) fn leave(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        version: i16,
        request: LeaveGroupRequest,
    ) {
        let leaving = match version {
            0..=2 => vec![MemberIdentity::default().with_member_id(request.member_id)],
            _ => request.members,
        };
        let unknown =
            |identity: &MemberIdentity| leave_result(identity, Some(ErrorCode::UnknownMemberId));

        let group = request.group_id.as_str();
        let members = match (
            self.groups.get_mut(group),
            self.hard.consumer_group(group).cloned(),
        ) {
            (None, None) => leaving.iter().map(unknown).collect(),
            (Some(group), _) => group.leave(turn, &leaving),
            (None, Some(members)) => self.members_leave(turn, Draft::new(group, members), &leaving),
        };

        let response = LeaveGroupResponse::default().with_members(members);
        // If the group has become empty, the response waits until the record of the empty group is
        // committed.
        turn.then(move |_, turn, written| {
            let response = match written {
                Ok(()) => for_leave_version(response, version),
                Err(error) => {
                    LeaveGroupResponse::default().with_error_code(append_error(error).code())
                }
            };
            turn.reply(token, response);
        });
    }
}

impl GroupCoordinator {
    /// Removes a member of any kind of group, as if it had left. Does nothing unless this broker
    /// coordinates the group.
    pub fn remove_member(&mut self, turn: &mut Turn<'_>, group: &str, member: &str, why: &str) {
        let Ok(partition) = self.partition_of(group) else {
            return;
        };

        self.on_shard(turn, partition, |shard, turn| {
            match shard.groups.get_mut(group) {
                Some(classic) => {
                    let identity = MemberIdentity::default()
                        .with_member_id(wire(member))
                        .with_reason(Some(wire(why)));
                    classic.leave(turn, &[identity]);
                }
                None => shard.expel(turn, group, member, left(&[(member.to_owned(), why)])),
            }
        });
    }
}

/// The reason for the rebalance after members have left. It names each member, with the reason that
/// the member gave.
fn left(departed: &[(String, &str)]) -> Coded {
    let left = |id: &str, why| coded!("left", "{id} left", id).noting(why);
    let sentences: Vec<String> = departed
        .iter()
        .map(|(id, why)| left(id, why).text)
        .collect();
    let ids: Vec<&str> = departed.iter().map(|(id, _)| id.as_str()).collect();
    Coded {
        text: sentences.join("; "),
        ..left(&ids.join(", "), departed[0].1)
    }
}

impl ClassicGroup {
    fn leave(
        &mut self,
        turn: &mut ShardTurn<'_>,
        leaving: &[MemberIdentity],
    ) -> Vec<MemberResponse> {
        let mut departed = Vec::new();
        let mut responses = Vec::new();
        for identity in leaving {
            let left = self.member_leaving(identity);
            if let Ok(id) = &left {
                self.remove_waiting(turn, id);
                departed.push((id.clone(), identity.reason.as_deref().unwrap_or_default()));
            }
            responses.push(leave_result(identity, left.err()));
        }

        if !departed.is_empty() {
            match self.state() {
                State::Stable | State::CompletingRebalance => {
                    self.rebalance_or_complete_join(turn, left(&departed));
                }
                State::PreparingRebalance => self.complete_join_if_all_joined(turn),
                State::Empty => {}
            }
        }
        responses
    }

    /// The id of the member that `identity` names.
    fn member_leaving(&self, identity: &MemberIdentity) -> Result<String, ErrorCode> {
        let id = identity.member_id.as_str();
        let instance = identity.group_instance_id.as_deref();
        if id.is_empty() {
            let by_instance = instance.and_then(|instance| self.static_member_id(instance));
            return by_instance
                .map(str::to_owned)
                .ok_or(ErrorCode::UnknownMemberId);
        }

        if !self.pending_join.contains(id) {
            self.validate_member(id, instance)?;
        }
        Ok(id.to_owned())
    }
}
