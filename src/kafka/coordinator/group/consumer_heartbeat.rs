//! ConsumerGroupHeartbeat 0-1 (KIP-848): a member joins a consumer group, stays in it, learns its
//! assignment, and leaves.
//!
//! The request's member epoch says what the member wants: 0 to join, -1 to leave, and -2 to leave
//! for a while as a static member. Any other value is the member's current epoch.
//!
//! From version 1 on, the client chooses the member id, and may subscribe with a regular
//! expression.

use std::rc::Rc;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::event::{ClusterEvent, GroupMember};
use tabmq_base::time::Duration;
use tabmq_base::types::{Generation, TopicName};
use tabmq_effects::ReplyToken;
use tabmq_protocol::messages::consumer_group_heartbeat_response::{Assignment, TopicPartitions};
use tabmq_protocol::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::assignors::ASSIGNORS;
use super::consumer_group::{
    AWAY, ConsumerGroup, GroupChange, GroupKind, MemberState, Owned, by_topic, log_ids,
};
use super::draft::{Draft, Refusal, refused};
use super::errors::{append_error, fits_schema};
use super::responses::wire;
use super::shard::Shard;
use super::{ClientInfo, MayDescribe, ShardTurn, Timer, Wait};

/// The member epoch of a member that joins.
const JOINS: i32 = 0;
/// The member epoch of a member that leaves.
const LEAVES: i32 = -1;

/// Makes Kafka's checks of a heartbeat that don't depend on its group.
pub(super) fn malformed(
    version: i16,
    request: &ConsumerGroupHeartbeatRequest,
) -> Result<(), Refusal> {
    let invalid = |message: &str| refused(ErrorCode::InvalidRequest, message);
    let empty = |text: &Option<StrBytes>| text.as_ref().is_some_and(|text| text.trim().is_empty());
    let epoch = request.member_epoch;

    if (version >= 1 || epoch > 0 || epoch == LEAVES) && request.member_id.trim().is_empty() {
        return invalid("MemberId can't be empty.");
    }
    if request.group_id.trim().is_empty() {
        return invalid("GroupId can't be empty.");
    }
    if empty(&request.instance_id) {
        return invalid("InstanceId can't be empty.");
    }
    if empty(&request.rack_id) {
        return invalid("RackId can't be empty.");
    }

    match epoch {
        JOINS if request.rebalance_timeout_ms == -1 => {
            return invalid("RebalanceTimeoutMs must be provided in first request.");
        }
        JOINS
            if request
                .topic_partitions
                .as_ref()
                .is_none_or(|owned| !owned.is_empty()) =>
        {
            return invalid("TopicPartitions must be empty when (re-)joining.");
        }
        JOINS
            if request.subscribed_topic_names.is_none()
                && request.subscribed_topic_regex.is_none() =>
        {
            return invalid(
                "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
            );
        }
        AWAY if request.instance_id.is_none() => return invalid("InstanceId can't be null."),
        ..AWAY => return invalid("MemberEpoch is invalid."),
        _ => {}
    }

    if let Some(name) = request
        .server_assignor
        .as_deref()
        .filter(|name| !ASSIGNORS.contains(name))
    {
        let message = format!(
            "ServerAssignor {name} is not supported. Supported assignors: {}.",
            ASSIGNORS.join(", ")
        );
        return refused(ErrorCode::UnsupportedAssignor, message);
    }

    // The keys of the group's records store a string's length in 16 bits.
    let ids = [
        Some(&request.group_id.0),
        Some(&request.member_id),
        request.instance_id.as_ref(),
        request.rack_id.as_ref(),
    ];
    if !ids.into_iter().flatten().all(|text| fits_schema(text)) {
        return invalid("A text is longer than 32767 bytes.");
    }
    Ok(())
}

pub(super) fn heartbeat_error(error: ErrorCode, message: &str) -> ConsumerGroupHeartbeatResponse {
    ConsumerGroupHeartbeatResponse::default()
        .with_error_code(error.code())
        .with_error_message(Some(wire(message)).filter(|message| !message.is_empty()))
}

/// The answer to a member of a group that was deleted: see `deleted_groups`.
pub(super) fn former_member(group: &str) -> Result<Draft, Refusal> {
    refused(
        ErrorCode::UnknownMemberId,
        format!("Group {group} was deleted, so it no longer has this member."),
    )
}

impl Shard {
    /// Handles ConsumerGroupHeartbeat. The response waits until the group's changes are committed.
    pub(super) fn consumer_heartbeat(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        client: &ClientInfo,
        may_describe: MayDescribe<'_>,
        request: ConsumerGroupHeartbeatRequest,
    ) {
        let result = match request.member_epoch {
            LEAVES | AWAY => self.handle_leave(turn, &request),
            _ => self.handle_join_or_heartbeat(turn, client, may_describe, request),
        };
        match result {
            Err((error, message)) => turn.reply(token, heartbeat_error(error, &message)),
            Ok(response) => turn.then(move |_, turn, written| {
                let failed = |error| heartbeat_error(append_error(error), "");
                turn.reply(token, written.map_or_else(failed, |()| response));
            }),
        }
    }

    /// Adds or updates the member, moves it towards its target assignment, and restarts its
    /// session.
    fn handle_join_or_heartbeat(
        &mut self,
        turn: &mut ShardTurn<'_>,
        client: &ClientInfo,
        may_describe: MayDescribe<'_>,
        request: ConsumerGroupHeartbeatRequest,
    ) -> Result<ConsumerGroupHeartbeatResponse, Refusal> {
        let joins = request.member_epoch == JOINS;
        let mut draft = self.draft(turn, &request.group_id, joins)?;
        let before = draft.group.clone();
        let owned = request
            .topic_partitions
            .map(|topics| log_ids(topics, |topic| (topic.topic_id, topic.partitions)));

        let id = match request.member_id.as_str() {
            "" => turn.shared.rng.uuid().to_string(),
            id => id.to_owned(),
        };
        let instance = request.instance_id.as_deref();
        if instance
            .and_then(|instance| draft.group.static_member(instance))
            .is_none()
        {
            draft.check_room(turn.shared, &id)?;
        }
        draft.identify(&id, instance, joins, request.member_epoch, owned.as_ref())?;
        let assigned_before = draft.group.current(&id).assigned;

        // A heartbeat omits the fields that have not changed.
        let mut subscriber = draft.group.members().get(&id).cloned().unwrap_or_default();
        let text = |text: StrBytes| text.to_string();
        subscriber.instance = request.instance_id.map(text).or(subscriber.instance);
        subscriber.rack = request.rack_id.map(text).or(subscriber.rack);
        subscriber.assignor = request.server_assignor.map(text).or(subscriber.assignor);
        subscriber.pattern = request
            .subscribed_topic_regex
            .map(text)
            .or(subscriber.pattern);

        // A member sends all fields when it joins and after an error. It then needs its assignment.
        let is_full = request.rebalance_timeout_ms != -1
            && (request.subscribed_topic_names.is_some() || subscriber.pattern.is_some())
            && owned.is_some();
        if request.rebalance_timeout_ms != -1 {
            subscriber.rebalance_timeout_ms = request.rebalance_timeout_ms;
        }
        if let Some(topics) = request.subscribed_topic_names {
            subscriber.topics = topics
                .iter()
                .map(|topic| TopicName::from(topic.as_str()))
                .collect();
        }
        subscriber.client_id = client.client_id.clone();
        subscriber.client_host = client.host.clone();
        subscriber.classic = None;

        let resubscribed = draft.subscribe(&id, subscriber);
        draft.resolve_pattern(turn, &id, may_describe)?;
        draft.update(turn, &before, resubscribed);
        draft.reconcile(turn, &id, owned.as_ref(), resubscribed);

        let config = turn.shared.config_of(&draft.name).consumer;
        let session = config.session_timeout;
        let interval = config.heartbeat_interval;
        let current = draft.group.current(&id);

        if joins && draft.records.is_empty() {
            // The join writes a record even if nothing has changed. A coordinator that was replaced
            // can't commit it, and so hands out no partitions.
            draft.change(GroupChange::Current(id.clone(), Some(current.clone())));
        }
        let sends_assignment = joins || is_full || current.assigned != assigned_before;
        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(wire(&id)))
            .with_member_epoch(current.epoch)
            .with_heartbeat_interval_ms(interval.as_millis() as i32)
            .with_assignment(sends_assignment.then(|| assignment(&current.assigned)));

        let reason = if joins {
            coded!("joined", "{id} joined", id)
        } else {
            coded!("reported", "{id} reported", id)
        };
        self.write_draft(turn, draft, reason);
        turn.set_timer(
            Timer::member(&request.group_id, &id, Wait::Session),
            session,
        );
        Ok(response)
    }

    /// Removes a member. A static member that will come back keeps its partitions instead.
    fn handle_leave(
        &mut self,
        turn: &mut ShardTurn<'_>,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<ConsumerGroupHeartbeatResponse, Refusal> {
        let mut draft = self.draft(turn, &request.group_id, false)?;
        let id = request.member_id.as_str();
        match request.instance_id.as_deref() {
            Some(instance) => draft.check_static(id, instance)?,
            None => draft.check_member(id)?,
        }

        let response = ConsumerGroupHeartbeatResponse::default()
            .with_member_id(Some(request.member_id.clone()))
            .with_member_epoch(request.member_epoch);
        if request.member_epoch == AWAY {
            let mut current = draft.group.current(id);
            current.epoch = AWAY;
            current.revoking = Owned::new();
            current.assigned.values_mut().for_each(|since| *since = 0);
            draft.change(GroupChange::Current(id.to_owned(), Some(current)));
            self.write_draft(
                turn,
                draft,
                coded!("staticAway", "the static member {id} is away", id),
            );
        } else {
            self.remove_members(
                turn,
                draft,
                vec![id.to_owned()],
                coded!("left", "{id} left", id),
            );
        }
        Ok(response)
    }

    /// Begins a change of the group `name`. If the member `joins`, a missing group is created, and
    /// a classic group is upgraded.
    pub(super) fn draft(
        &self,
        turn: &ShardTurn<'_>,
        name: &str,
        joins: bool,
    ) -> Result<Draft, Refusal> {
        if self.hard.share_group(name).is_some() {
            return refused(
                ErrorCode::GroupIdNotFound,
                format!("Group {name} is not a consumer group."),
            );
        }
        match (self.hard.consumer_group(name), self.groups.get(name)) {
            (Some(group), _) => Ok(Draft::new(name, group.clone())),
            (None, Some(classic)) if joins => super::migration::upgraded(turn, classic),
            (None, None) if joins => Ok(Draft::new(name, Rc::default())),
            (None, _) if self.deleted.contains(name) => former_member(name),
            (None, Some(_)) => refused(
                ErrorCode::GroupIdNotFound,
                format!("Group {name} is not a consumer group."),
            ),
            (None, None) => refused(
                ErrorCode::GroupIdNotFound,
                format!("Consumer group {name} not found."),
            ),
        }
    }

    /// Writes a draft's records, and emits an event if the group's state, epoch or size changes.
    pub(super) fn write_draft(&mut self, turn: &mut ShardTurn<'_>, draft: Draft, reason: Coded) {
        if let Some(mut classic) = self.groups.remove(&draft.name) {
            // The members learn from this error that they must join again.
            classic.dissolve(turn, ErrorCode::RebalanceInProgress);
            self.start_sessions(turn, &draft.name, &draft.group);
        }

        let before = self.hard.modern_group(&draft.name);
        let summary =
            |group: &ConsumerGroup| (group.state(), group.epoch().epoch, group.members().len());
        if before.map(|group| summary(group)) != Some(summary(&draft.group)) {
            draft.group.announce(turn, &draft.name, reason);
        }

        if !draft.records.is_empty() {
            turn.write(draft.records);
        }
    }

    /// Restarts a group's timers, after this broker has become its coordinator or a change of its
    /// type was undone.
    pub(super) fn restore_consumer_group(
        &self,
        turn: &mut ShardTurn<'_>,
        name: &str,
        reason: Coded,
    ) {
        let Some(group) = self.hard.modern_group(name) else {
            return;
        };
        self.start_sessions(turn, name, group);
        for (id, member) in group.members() {
            if group.current(id).state == MemberState::Revoking && member.classic.is_none() {
                let timeout = Duration::from_millis(member.rebalance_timeout_ms.max(0) as u64);
                turn.set_timer(Timer::member(name, id, Wait::Revocation), timeout);
            }
        }
        group.announce(turn, name, reason);
    }

    /// Starts the session of each member.
    fn start_sessions(&self, turn: &mut ShardTurn<'_>, name: &str, group: &ConsumerGroup) {
        group
            .members()
            .keys()
            .for_each(|id| self.start_session(turn, name, group, id));
    }

    pub(super) fn start_session(
        &self,
        turn: &mut ShardTurn<'_>,
        name: &str,
        group: &ConsumerGroup,
        id: &str,
    ) {
        let Some(member) = group.members().get(id) else {
            return;
        };
        let session = match &member.classic {
            Some(classic) => Duration::from_millis(classic.session_timeout_ms.max(0) as u64),
            None => {
                let config = turn.shared.config_of(name);
                match group.kind() {
                    GroupKind::Consumer => config.consumer.session_timeout,
                    GroupKind::Share => config.share.session_timeout,
                }
            }
        };
        turn.set_timer(Timer::member(name, id, Wait::Session), session);
    }

    /// Removes members and their timers. If all remaining members use the classic protocol, the
    /// group becomes a classic group.
    pub(super) fn remove_members(
        &mut self,
        turn: &mut ShardTurn<'_>,
        mut draft: Draft,
        members: Vec<String>,
        reason: Coded,
    ) {
        for member in &members {
            for wait in Wait::ALL {
                turn.cancel_timer(&Timer::member(&draft.name, member, wait));
            }
        }
        if turn.shared.settings.downgrades && draft.group.is_classic_without(&members) {
            return self.downgrade(turn, draft, &members, reason);
        }
        draft.remove(turn.shared, &members);
        self.write_draft(turn, draft, reason);
    }

    /// Removes a member that has left or has missed a deadline.
    pub(super) fn expel(
        &mut self,
        turn: &mut ShardTurn<'_>,
        name: &str,
        member: &str,
        reason: Coded,
    ) {
        let Some(group) = self
            .hard
            .modern_group(name)
            .filter(|group| group.members().contains_key(member))
        else {
            return;
        };
        let draft = Draft::new(name, group.clone());
        self.remove_members(turn, draft, vec![member.to_owned()], reason);
    }
}

impl ConsumerGroup {
    /// Emits an event with the group's state.
    fn announce(&self, turn: &mut ShardTurn<'_>, name: &str, reason: Coded) {
        self.announce_as(turn, name, self.state(), reason);
    }

    pub(super) fn announce_as(
        &self,
        turn: &mut ShardTurn<'_>,
        name: &str,
        state: &'static str,
        reason: Coded,
    ) {
        let members = self.members().iter().map(|(id, member)| GroupMember {
            id: id.clone(),
            client_id: member.client_id.clone(),
            host: member.client_host.clone(),
            is_static: member.instance.is_some(),
        });
        turn.fx
            .event_because(reason, |reason, coded| ClusterEvent::GroupState {
                group: name.to_owned(),
                kind: self.kind().name(),
                state,
                generation: Generation(self.epoch().epoch),
                members: members.collect(),
                reason,
                coded,
            });
    }
}

fn assignment(assigned: &Owned) -> Assignment {
    let topics = by_topic(assigned.keys())
        .into_iter()
        .map(|(topic, partitions)| {
            TopicPartitions::default()
                .with_topic_id(topic.0)
                .with_partitions(partitions)
        });
    Assignment::default().with_topic_partitions(topics.collect())
}
