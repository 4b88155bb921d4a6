//! JoinGroup 0-9: a client becomes a member, or a member takes part in the next generation.
//! The versions differ as follows:
//! - 0: the session timeout is also the rebalance timeout. Version 1 separates them (KIP-62).
//! - 4: a client without a member id gets one with MEMBER_ID_REQUIRED, and joins again with it
//!   (KIP-394).
//! - 5: static members, by `group.instance.id` (KIP-345).
//! - 7: the response names the protocol type (KIP-559).
//! - 8: the request has a reason (KIP-800).
//! - 9: a restarted static leader gets the list of members, and is told not to assign (KIP-814).

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::rng::Rng;
use tabmq_base::types::Generation;
use tabmq_effects::ReplyToken;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::JoinGroupRequest;

use super::classic_group::{ClassicGroup, Member, Protocol, State, Waiter};
use super::errors::append_error;
use super::responses::{for_join_version, join_error, sync_error, wire};
use super::schema::deletion;
use super::shard::Shard;
use super::{ClientInfo, NEW_MEMBER_JOIN_TIMEOUT, ShardTurn};

/// A decoded JoinGroup request.
struct Join {
    waiter: Waiter,
    member: String,
    instance: Option<String>,
    protocol_type: String,
    protocols: Vec<Protocol>,
    session_timeout_ms: i32,
    rebalance_timeout_ms: i32,
    client_id: String,
    client_host: String,
    /// The client's connection, if it is to have only one member id.
    connection: Option<u64>,
    reason: String,
}

/// A static member that has restarted, and joined with a new id, while its group was stable.
#[derive(Clone)]
struct StaticReplaced {
    generation: Generation,
    old_id: String,
    new_id: String,
    was_leader: bool,
    waiter: Waiter,
}

impl Join {
    fn new(
        token: ReplyToken,
        version: i16,
        client: &ClientInfo,
        request: JoinGroupRequest,
    ) -> Self {
        let protocols = request.protocols.into_iter();
        Self {
            waiter: Waiter { token, version },
            member: request.member_id.to_string(),
            instance: request
                .group_instance_id
                .map(|instance| instance.to_string()),
            protocol_type: request.protocol_type.to_string(),
            protocols: protocols
                .map(|protocol| Protocol {
                    name: protocol.name.to_string(),
                    metadata: protocol.metadata,
                })
                .collect(),
            session_timeout_ms: request.session_timeout_ms,
            rebalance_timeout_ms: match version {
                0 => request.session_timeout_ms,
                _ => request.rebalance_timeout_ms,
            },
            client_id: client.client_id.clone(),
            client_host: client.host.clone(),
            connection: client.connection,
            reason: request.reason.as_deref().unwrap_or_default().to_owned(),
        }
    }

    fn refuse(&self, turn: &mut ShardTurn<'_>, member: &str, error: ErrorCode) {
        turn.reply(
            self.waiter.token,
            join_error(member, self.waiter.version, error),
        );
    }
}

/// Makes a member id from `name` and a UUID. The name is cut if the id would not fit in a record.
pub(super) fn new_member_id(name: &str, rng: &mut Rng) -> String {
    let suffix = format!("-{}", rng.uuid());
    format!(
        "{}{suffix}",
        &name[..name.floor_char_boundary(i16::MAX as usize - suffix.len())]
    )
}

impl Shard {
    /// Handles JoinGroup, and creates the group if it does not exist.
    pub(super) fn join(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        version: i16,
        client: &ClientInfo,
        request: JoinGroupRequest,
    ) {
        let name = request.group_id.to_string();
        let is_new_group = !self.groups.contains_key(&name);
        let consumer_group = self.hard.consumer_group(&name).filter(|_| is_new_group);
        if consumer_group.is_some_and(|group| !group.members().is_empty()) {
            return self.classic_join(turn, token, version, client, request);
        }

        let mut join = Join::new(token, version, client, request);
        join.connection = join
            .connection
            .filter(|_| join.member.is_empty() && self.deleted.contains(&name));
        if is_new_group && !join.member.is_empty() {
            return join.refuse(turn, &join.member, ErrorCode::UnknownMemberId);
        }

        // A group without members may change its type.
        let generation = Generation(consumer_group.map_or(0, |group| group.epoch().epoch));
        let mut records = consumer_group
            .map(|group| deletion(&name, group))
            .unwrap_or_default();
        let new_group = || ClassicGroup::simple(name.clone(), Some(turn.date()));
        let group = self.groups.entry(name.clone()).or_insert_with(new_group);
        if is_new_group {
            group.generation = generation;
        }

        group.join(turn, join);
        if is_new_group && turn.writes_nothing() {
            records.push(group.first_record());
            turn.write(records);
        }
    }
}

impl ClassicGroup {
    fn join(&mut self, turn: &mut ShardTurn<'_>, join: Join) {
        if !self.accepts(turn, &join.member) {
            self.remove_waiting(turn, &join.member);
            join.refuse(turn, "", ErrorCode::GroupMaxSizeReached);
        } else if !self.supports_protocols(&join.protocol_type, &join.protocols) {
            join.refuse(turn, &join.member, ErrorCode::InconsistentGroupProtocol);
        } else if join.member.is_empty() {
            self.join_without_id(turn, join);
        } else if self.pending_join.contains(&join.member) {
            match join.instance {
                // Only dynamic members get an id before they join.
                Some(_) => join.refuse(turn, &join.member, ErrorCode::UnknownServerError),
                None => self.join_as(turn, join.member.clone(), join),
            }
        } else if let Err(error) = self.validate_member(&join.member, join.instance.as_deref()) {
            join.refuse(turn, &join.member, error);
        } else {
            self.rejoin(turn, join);
        }
    }

    /// True if the group has room, or if `member` belongs to it.
    fn accepts(&self, turn: &ShardTurn<'_>, member: &str) -> bool {
        let size_max = turn.shared.settings.group_size_max;
        match self.state() {
            State::Empty => true,
            // Only the members that have rejoined count. If the group is too large, the last ones
            // to rejoin are therefore refused.
            State::PreparingRebalance => {
                let has_joined = self
                    .member(member)
                    .is_some_and(|member| member.awaiting_join.is_some());
                has_joined || self.joined_count() < size_max
            }
            State::CompletingRebalance | State::Stable => {
                self.member(member).is_some() || self.size() < size_max
            }
        }
    }

    /// Gives the client a member id. From version 4 on, a dynamic member must join again with it.
    fn join_without_id(&mut self, turn: &mut ShardTurn<'_>, join: Join) {
        if let Some(id) = self.id_of_connection(&join) {
            return join.refuse(turn, id, ErrorCode::MemberIdRequired);
        }

        let name = join.instance.as_ref().unwrap_or(&join.client_id);
        let new_id = new_member_id(name, &mut turn.shared.rng);
        if let Some(instance) = &join.instance {
            match self.static_member_id(instance).map(str::to_owned) {
                Some(old_id) => self.replace_static_member(turn, &old_id, new_id, join),
                None => self.join_as(turn, new_id, join),
            }
        } else if join.waiter.version >= 4 {
            let session = std::time::Duration::from_millis(join.session_timeout_ms.max(0) as u64);
            self.pending_join.insert(new_id.clone());
            self.start_session(turn, &new_id, session);
            if let Some(connection) = join.connection {
                let mut ids = std::mem::take(&mut self.ids_by_connection);
                ids.retain(|_, id| self.knows(id));
                ids.insert(connection, new_id.clone());
                self.ids_by_connection = ids;
            }
            join.refuse(turn, &new_id, ErrorCode::MemberIdRequired);
        } else {
            self.join_as(turn, new_id, join);
        }
    }

    /// The id that a dynamic member has already got on its connection.
    fn id_of_connection(&self, join: &Join) -> Option<&str> {
        let id = self.ids_by_connection.get(&join.connection?)?;
        let takes_id = join.instance.is_none() && join.waiter.version >= 4;
        (takes_id && self.knows(id)).then_some(id.as_str())
    }

    fn knows(&self, id: &str) -> bool {
        self.pending_join.contains(id) || self.member(id).is_some()
    }

    /// Adds a member. The response waits until the other members have joined.
    fn join_as(&mut self, turn: &mut ShardTurn<'_>, id: String, join: Join) {
        if self.state() == State::PreparingRebalance && self.previous == Some(State::Empty) {
            self.new_member_added = true;
        }

        let reason = match &join.instance {
            Some(instance) => coded!(
                "staticJoined",
                "static member {instance} joined as {id}",
                instance,
                id
            ),
            None => coded!("joined", "{id} joined", id),
        };
        let member = Member {
            id: id.clone(),
            instance: join.instance,
            client_id: join.client_id,
            client_host: join.client_host,
            rebalance_timeout_ms: join.rebalance_timeout_ms,
            session_timeout_ms: join.session_timeout_ms,
            protocols: join.protocols,
            assignment: Bytes::new(),
            awaiting_join: Some(join.waiter),
            awaiting_sync: None,
            is_new: true,
        };
        self.add(member, &join.protocol_type);

        // The new member sends no heartbeats yet; this session ends the wait if its client is gone.
        self.start_session(turn, &id, NEW_MEMBER_JOIN_TIMEOUT);
        self.rebalance_or_complete_join(turn, reason.noting(&join.reason));
    }

    /// Handles the JoinGroup of an existing member, which starts a rebalance if it changes
    /// anything.
    fn rejoin(&mut self, turn: &mut ShardTurn<'_>, join: Join) {
        let Some(member) = self.member(&join.member) else {
            return;
        };
        let unchanged = member.protocols == join.protocols;
        let is_leader = self.is_leader(&join.member);
        let id = &join.member;

        let reason = match self.state() {
            State::PreparingRebalance => coded!("rejoined", "{id} rejoined", id),
            // The member may not have received the first response.
            State::CompletingRebalance if unchanged => {
                return self.reply_with_generation(turn, &join, is_leader);
            }
            State::Stable if is_leader => coded!(
                "leaderAsked",
                "the leader {id} asked for a new assignment",
                id
            ),
            State::Stable if unchanged => return self.reply_with_generation(turn, &join, false),
            State::CompletingRebalance | State::Stable => {
                coded!("subscribed", "{id} changed its subscription", id)
            }
            State::Empty => return join.refuse(turn, id, ErrorCode::UnknownMemberId),
        };

        let reason = reason.noting(&join.reason);
        self.update_member(turn, join);
        self.rebalance_or_complete_join(turn, reason);
    }

    /// Answers a JoinGroup with the current generation, without a rebalance.
    fn reply_with_generation(&self, turn: &mut ShardTurn<'_>, join: &Join, with_members: bool) {
        let response = self.joined_response(&join.member, with_members);
        turn.reply(
            join.waiter.token,
            for_join_version(response, join.waiter.version),
        );
    }

    fn update_member(&mut self, turn: &mut ShardTurn<'_>, join: Join) {
        let Some(member) = self.member_mut(&join.member) else {
            return;
        };
        member.protocols = join.protocols;
        member.rebalance_timeout_ms = join.rebalance_timeout_ms;
        member.session_timeout_ms = join.session_timeout_ms;

        if let Some(older) = member.awaiting_join.replace(join.waiter) {
            // The client has given up its earlier request, but the connection still needs a
            // response to it.
            let error = ErrorCode::RebalanceInProgress;
            turn.reply(older.token, join_error(&join.member, older.version, error));
        }
    }

    /// Gives a new id to a static member that has restarted, and fences its old id. A stable group
    /// needs no rebalance for this, unless its protocol changes.
    fn replace_static_member(
        &mut self,
        turn: &mut ShardTurn<'_>,
        old_id: &str,
        new_id: String,
        mut join: Join,
    ) {
        let was_leader = self.is_leader(old_id);
        let Some(old) = self.rename_static(old_id, &new_id) else {
            return;
        };
        self.cancel_session(turn, old_id);

        let fenced = ErrorCode::FencedInstanceId;
        if let Some(waiter) = old.awaiting_join {
            turn.reply(waiter.token, join_error(old_id, waiter.version, fenced));
        }
        if let Some(waiter) = old.awaiting_sync {
            turn.reply(waiter.token, sync_error(fenced));
        }
        self.restart_session(turn, &new_id);

        let reason = coded!(
            "staticBack",
            "static member {instance} came back",
            instance = old.instance.as_deref().unwrap_or_default()
        )
        .noting(&join.reason);
        let waiter = join.waiter;
        join.member = new_id.clone();
        self.update_member(turn, join);

        match self.state() {
            State::Stable if self.select_protocol() == self.protocol => {
                let assignment = self
                    .members()
                    .map(|member| (member.id.clone(), member.assignment.clone()))
                    .collect();
                let record = self.record(&assignment);
                let group = self.id().to_owned();
                let generation = self.generation;
                let replaced = StaticReplaced {
                    generation,
                    old_id: old.id,
                    new_id,
                    was_leader,
                    waiter,
                };

                turn.write(vec![record]);
                turn.then(move |shard, turn, written| {
                    if let Some(group) = shard.groups.get_mut(&group) {
                        group.static_member_written(turn, replaced, written);
                    }
                });
            }
            // The leader may already know the old id, and would assign partitions to it.
            State::Stable | State::CompletingRebalance => self.prepare_rebalance(turn, reason),
            State::PreparingRebalance => self.complete_join_if_all_joined(turn),
            State::Empty => {}
        }
    }

    /// Answers a restarted static member, once the write of its new id has succeeded or failed.
    fn static_member_written(
        &mut self,
        turn: &mut ShardTurn<'_>,
        replaced: StaticReplaced,
        written: Result<(), ErrorCode>,
    ) {
        let StaticReplaced {
            generation,
            old_id,
            new_id,
            was_leader,
            waiter,
        } = replaced;
        let unchanged = self.state() == State::Stable && self.generation == generation;
        let still_waits = |member: &Member| member.awaiting_join == Some(waiter);
        if !unchanged || !self.member(&new_id).is_some_and(still_waits) {
            // A rebalance has begun meanwhile: this JoinGroup takes part in it.
            return;
        }

        if let Some(member) = self.member_mut(&new_id) {
            member.awaiting_join = None;
        }
        if let Err(error) = written {
            return turn.reply(
                waiter.token,
                join_error("", waiter.version, append_error(error)),
            );
        }

        let is_leader = self.is_leader(&new_id);
        let mut response = self.joined_response(&new_id, is_leader && waiter.version >= 9);
        if waiter.version >= 9 {
            response.skip_assignment = is_leader;
        } else if was_leader {
            // The response names the old id as leader, so that the member keeps the assignment
            // instead of making a new one.
            response.leader = wire(&old_id);
        }
        turn.reply(waiter.token, for_join_version(response, waiter.version));
    }
}
