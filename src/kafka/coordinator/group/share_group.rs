//! ShareGroupHeartbeat 1 and ShareGroupDescribe 1 (KIP-932): the members of share groups. Which
//! records each gets is not the group coordinator's concern: the leader of a partition gives them
//! out (`tabmq_share`).
//!
//! The request's member epoch says what the member wants: 0 to join, -1 to leave; any other epoch
//! is the member's own.

use std::rc::Rc;

use crate::SHARE_MEMBER_ID_MAX;
use tabmq_base::coded;
use tabmq_base::types::TopicName;
use tabmq_effects::{ReplyToken, Turn};
use tabmq_protocol::acl::ResourceType;
use tabmq_protocol::messages::share_group_describe_response::{
    self as described, DescribedGroup, Member,
};
use tabmq_protocol::messages::share_group_heartbeat_response::{Assignment, TopicPartitions};
use tabmq_protocol::messages::{
    AlterShareGroupOffsetsResponse, ShareGroupDescribeRequest, ShareGroupDescribeResponse,
    ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::consumer_group::{ConsumerGroup, GroupKind, by_topic};
use super::consumer_heartbeat::former_member;
use super::draft::{Draft, Refusal, refused};
use super::errors::{append_error, fits_schema};
use super::responses::wire;
use super::shard::Shard;
use super::{ClientInfo, GroupCoordinator, ShardTurn, Shared, Timer, Wait};

/// The member epoch of a member that joins.
const JOINS: i32 = 0;
/// The member epoch of a member that leaves.
const LEAVES: i32 = -1;

/// Checks that do not need the group, as in Kafka.
pub(super) fn malformed(request: &ShareGroupHeartbeatRequest) -> Result<(), Refusal> {
    let invalid = |message: &str| refused(ErrorCode::InvalidRequest, message);
    if request.member_id.trim().is_empty() {
        return invalid("MemberId can't be empty.");
    }
    if request.member_id.len() > SHARE_MEMBER_ID_MAX {
        return invalid("MemberId is too long.");
    }
    if request.group_id.trim().is_empty() {
        return invalid("GroupId can't be empty.");
    }
    if request
        .rack_id
        .as_ref()
        .is_some_and(|rack| rack.trim().is_empty())
    {
        return invalid("RackId can't be empty.");
    }
    match request.member_epoch {
        JOINS
            if request
                .subscribed_topic_names
                .as_ref()
                .is_none_or(Vec::is_empty) =>
        {
            return invalid("SubscribedTopicNames must be set in first request.");
        }
        epoch if epoch < LEAVES => return invalid("MemberEpoch is invalid."),
        _ => {}
    }
    match fits_schema(&request.group_id) {
        true => Ok(()),
        false => invalid("A text is longer than 32767 bytes."),
    }
}

pub(super) fn heartbeat_error(error: ErrorCode, message: &str) -> ShareGroupHeartbeatResponse {
    ShareGroupHeartbeatResponse::default()
        .with_error_code(error.code())
        .with_error_message(Some(wire(message)).filter(|message| !message.is_empty()))
}

impl Shard {
    pub(super) fn share_heartbeat(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        client: &ClientInfo,
        request: ShareGroupHeartbeatRequest,
    ) {
        let answer = match request.member_epoch {
            LEAVES => self.share_member_leaves(turn, &request),
            _ => self.share_member_stays(turn, client, request),
        };
        match answer {
            Err((error, message)) => turn.reply(token, heartbeat_error(error, &message)),
            Ok(response) => turn.then(move |_, turn, written| {
                let failed = |error| heartbeat_error(append_error(error), "");
                turn.reply(token, written.map_or_else(failed, |()| response));
            }),
        }
    }

    fn share_member_stays(
        &mut self,
        turn: &mut ShardTurn<'_>,
        client: &ClientInfo,
        request: ShareGroupHeartbeatRequest,
    ) -> Result<ShareGroupHeartbeatResponse, Refusal> {
        let joins = request.member_epoch == JOINS;
        let mut draft = self.share_draft(&request.group_id, joins)?;
        let before = draft.group.clone();
        let id = request.member_id.to_string();
        draft.check_room(turn.shared, &id)?;
        if !joins {
            draft.check_member(&id)?;
            draft.check_share_epoch(&id, request.member_epoch)?;
        }
        let assigned_before = draft.group.current(&id).assigned;
        let mut subscriber = draft.group.members().get(&id).cloned().unwrap_or_default();
        subscriber.rack = request
            .rack_id
            .map(|rack| rack.to_string())
            .or(subscriber.rack);
        let is_full = request.subscribed_topic_names.is_some();
        if let Some(topics) = request.subscribed_topic_names {
            subscriber.topics = topics
                .iter()
                .map(|topic| TopicName::from(topic.as_str()))
                .collect();
        }
        subscriber.client_id = client.client_id.clone();
        subscriber.client_host = client.host.clone();
        let resubscribed = draft.subscribe(&id, subscriber);
        draft.note_first_partitions(turn.shared, &before);
        draft.update(turn, &before, resubscribed);
        draft.reconcile(turn, &id, None, resubscribed);

        let config = turn.shared.config_of(&draft.name).share;
        let current = draft.group.current(&id);
        let tells = joins || is_full || current.assigned != assigned_before;
        let response = ShareGroupHeartbeatResponse::default()
            .with_member_id(Some(wire(&id)))
            .with_member_epoch(current.epoch)
            .with_heartbeat_interval_ms(config.heartbeat_interval.as_millis() as i32)
            .with_assignment(tells.then(|| {
                let topics =
                    by_topic(current.assigned.keys())
                        .into_iter()
                        .map(|(topic, partitions)| {
                            TopicPartitions::default()
                                .with_topic_id(topic.0)
                                .with_partitions(partitions)
                        });
                Assignment::default().with_topic_partitions(topics.collect())
            }));
        let reason = if joins {
            coded!("joined", "{id} joined", id)
        } else {
            coded!("reported", "{id} reported", id)
        };
        self.write_draft(turn, draft, reason);
        turn.set_timer(
            Timer::member(&request.group_id, &id, Wait::Session),
            config.session_timeout,
        );
        Ok(response)
    }

    fn share_member_leaves(
        &mut self,
        turn: &mut ShardTurn<'_>,
        request: &ShareGroupHeartbeatRequest,
    ) -> Result<ShareGroupHeartbeatResponse, Refusal> {
        let mut draft = self.share_draft(&request.group_id, false)?;
        let id = request.member_id.as_str();
        draft.check_member(id)?;
        let before = draft.group.clone();
        draft.note_first_partitions(turn.shared, &before);
        self.remove_members(
            turn,
            draft,
            vec![id.to_owned()],
            coded!("left", "{id} left", id),
        );
        Ok(ShareGroupHeartbeatResponse::default()
            .with_member_id(Some(request.member_id.clone()))
            .with_member_epoch(LEAVES))
    }

    /// The group for changes. A member that joins creates it.
    fn share_draft(&self, name: &str, joins: bool) -> Result<Draft, Refusal> {
        match self.hard.share_group(name) {
            Some(group) => Ok(Draft::new(name, group.clone())),
            None if !joins && self.deleted.contains(name) => former_member(name),
            None if self.hard.group(name).is_some() || self.groups.contains_key(name) => refused(
                ErrorCode::GroupIdNotFound,
                format!("Group {name} is not a share group."),
            ),
            None if joins => Ok(Draft::new(
                name,
                Rc::new(ConsumerGroup::new(GroupKind::Share)),
            )),
            None => refused(
                ErrorCode::GroupIdNotFound,
                format!("Share group {name} not found."),
            ),
        }
    }
}

impl Draft {
    /// The epoch must be the member's or the one before, because the response with the new epoch
    /// may have been lost.
    fn check_share_epoch(&self, id: &str, epoch: i32) -> Result<(), Refusal> {
        let current = self.group.current(id);
        let message = match epoch {
            _ if epoch == current.epoch || epoch == current.previous_epoch => return Ok(()),
            _ if epoch > current.epoch => format!(
                "The share group member has a greater member epoch ({epoch}) than the one known by the group coordinator \
                 ({}). The member must abandon all its partitions and rejoin.",
                current.epoch
            ),
            _ => format!(
                "The share group member has a smaller member epoch ({epoch}) than the one known by the group coordinator \
                 ({}), and it does not match the previous member epoch ({}). The member must abandon all its partitions \
                 and rejoin.",
                current.epoch, current.previous_epoch
            ),
        };
        refused(ErrorCode::FencedMemberEpoch, message)
    }
}

impl GroupCoordinator {
    /// The error if this broker does not coordinate the group.
    pub fn serves(&self, name: &str) -> Result<(), ErrorCode> {
        self.partition_of(name).map(drop)
    }

    /// The epoch of a share group without members; `None` if there is no group of this name. The
    /// error if there is another one, or if this broker does not coordinate it.
    pub fn idle_share_group(&self, name: &str) -> Result<Option<i32>, (ErrorCode, String)> {
        if name.is_empty() || !fits_schema(name) {
            return refused(ErrorCode::InvalidGroupId, "");
        }
        let partition = self
            .partition_of(name)
            .map_err(|error| (error, String::new()))?;
        let Some(shard) = self.shard(partition) else {
            return Ok(None);
        };
        match shard.hard.share_group(name) {
            Some(group) if group.members().is_empty() => Ok(Some(group.epoch().epoch)),
            Some(_) => refused(ErrorCode::NonEmptyGroup, "The group is not empty."),
            None if shard.hard.group(name).is_some() || shard.groups.contains_key(name) => refused(
                ErrorCode::GroupIdNotFound,
                format!("Group {name} is not a share group."),
            ),
            None => Ok(None),
        }
    }

    /// Raises the epoch of a share group, or creates the group. `answers`: for success and for a
    /// failed write.
    pub fn raise_share_group(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        name: &str,
        (done, refusal): (
            AlterShareGroupOffsetsResponse,
            AlterShareGroupOffsetsResponse,
        ),
    ) {
        let Ok(partition) = self.partition_of(name) else {
            return turn.fx.reply(token, refusal);
        };
        self.on_shard(turn, partition, |shard, turn| {
            let Ok(mut draft) = shard.share_draft(name, true) else {
                return turn.reply(token, refusal);
            };
            draft.next_epoch(turn.shared);
            shard.write_draft(
                turn,
                draft,
                coded!("offsetsAltered", "its offsets were altered"),
            );
            turn.then(move |_, turn, written| {
                turn.reply(token, if written.is_ok() { done } else { refusal });
            });
        });
    }

    pub(super) fn describe_share_groups(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        request: ShareGroupDescribeRequest,
    ) {
        let operations = if request.include_authorized_operations {
            ResourceType::Group.operations(&|_| true)
        } else {
            i32::MIN
        };
        let groups = request.group_ids.iter().map(|name| {
            let empty = || DescribedGroup::default().with_group_id(name.clone());
            let partition = match self.partition_of(name) {
                _ if name.is_empty() => {
                    return empty().with_error_code(ErrorCode::InvalidGroupId.code());
                }
                Ok(partition) => partition,
                Err(code) => return empty().with_error_code(code.code()),
            };
            let committed = self.read(partition, |shard, _| {
                (
                    shard.hard.share_group(name).cloned(),
                    shard.hard.group(name).is_some(),
                )
            });
            let message = match committed {
                Some((Some(group), _)) => {
                    return self
                        .shared
                        .share_group(empty(), &group)
                        .with_authorized_operations(operations);
                }
                Some((None, true)) => format!("Group {} is not a share group.", name.as_str()),
                _ => format!("Group {} not found.", name.as_str()),
            };
            empty()
                .with_error_code(ErrorCode::GroupIdNotFound.code())
                .with_error_message(Some(StrBytes::from_string(message)))
        });
        let response = ShareGroupDescribeResponse::default().with_groups(groups.collect());
        turn.fx.reply(token, response);
    }
}

impl Shared {
    fn share_group(&self, group: DescribedGroup, state: &ConsumerGroup) -> DescribedGroup {
        let members = state.members().iter().map(|(id, member)| {
            let current = state.current(id);
            // Without the topics that have been deleted.
            let topics =
                by_topic(current.assigned.keys())
                    .into_iter()
                    .filter_map(|(topic, partitions)| {
                        let assigned = described::TopicPartitions::default()
                            .with_topic_id(topic.0)
                            .with_topic_name(self.name_of(topic)?);
                        Some(assigned.with_partitions(partitions))
                    });
            Member::default()
                .with_member_id(wire(id))
                .with_rack_id(member.rack.as_deref().map(wire))
                .with_member_epoch(current.epoch)
                .with_client_id(wire(&member.client_id))
                .with_client_host(wire(&member.client_host))
                .with_subscribed_topic_names(
                    member
                        .topics
                        .iter()
                        .map(|topic| wire(topic.as_str()).into())
                        .collect(),
                )
                .with_assignment(
                    described::Assignment::default().with_topic_partitions(topics.collect()),
                )
        });
        group
            .with_group_state(wire(state.state()))
            .with_group_epoch(state.epoch().epoch)
            .with_assignment_epoch(state.target_epoch().epoch)
            .with_assignor_name(wire(state.assignor().unwrap_or_default()))
            .with_members(members.collect())
    }
}
