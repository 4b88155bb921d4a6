//! A consumer group of the classic protocol, in which one member assigns the partitions. This file
//! has its state, members and generation. `join`, `sync` and `rebalance` make the transitions:
//!
//! ```text
//! from                 on                                                      to
//! (none)               a first JoinGroup; a commit by a simple consumer        Empty
//! Empty                a member joins: the initial delay starts                PreparingRebalance
//! PreparingRebalance   all members rejoined, or the rebalance timeout:
//!                      the next generation has members                         CompletingRebalance
//! PreparingRebalance   the join phase ends, and no member is left              Empty
//! CompletingRebalance  the leader's assignment is committed                    Stable
//! CompletingRebalance  a member joins, leaves, expires or changes its metadata;
//!                      the assignment can't be written; a member does not sync PreparingRebalance
//! Stable               a member joins, leaves, expires or changes its metadata;
//!                      the leader rejoins; a member does not sync              PreparingRebalance
//! Empty                DeleteGroups, or its offsets expired                    Dead
//! any                  the coordinator moves to another broker                 (gone)
//! ```
//!
//! Dead groups are not stored, so a new group can have the name at once.

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::event::{ClusterEvent, GroupMember};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::Generation;
use tabmq_effects::ReplyToken;
use tabmq_protocol::ErrorCode;

use super::responses::{join_error, sync_error};
use super::schema::{GroupRecord, GroupValue, MemberValue};
use super::{ShardTurn, Timer, Wait};

/// The protocol type of consumers.
pub(super) const CONSUMER: &str = "consumer";

/// The state of a classic group. The names are Kafka's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// No members; there may be committed offsets.
    Empty,
    /// The coordinator waits for members to join.
    PreparingRebalance,
    /// The coordinator waits for the leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment.
    Stable,
}

impl State {
    /// Kafka's name.
    pub(super) fn name(self) -> &'static str {
        match self {
            State::Empty => "Empty",
            State::PreparingRebalance => "PreparingRebalance",
            State::CompletingRebalance => "CompletingRebalance",
            State::Stable => "Stable",
        }
    }
}

/// A request that waits for its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Waiter {
    pub(super) token: ReplyToken,
    pub(super) version: i16,
}

/// A protocol (assignor) that a member supports, with the member's metadata for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Protocol {
    pub(super) name: String,
    pub(super) metadata: Bytes,
}

/// A member of a classic group.
#[derive(Debug, Clone)]
pub(super) struct Member {
    pub(super) id: String,
    /// `group.instance.id` of a static member (KIP-345).
    pub(super) instance: Option<String>,
    pub(super) client_id: String,
    pub(super) client_host: String,
    pub(super) rebalance_timeout_ms: i32,
    pub(super) session_timeout_ms: i32,
    /// In the member's order of preference.
    pub(super) protocols: Vec<Protocol>,
    pub(super) assignment: Bytes,
    /// The member's JoinGroup, while it waits for the end of the join phase.
    pub(super) awaiting_join: Option<Waiter>,
    /// The member's SyncGroup, while it waits for the leader's assignment.
    pub(super) awaiting_sync: Option<Waiter>,
    /// True until the member has got its first JoinGroup response. Until then it sends no
    /// heartbeats.
    pub(super) is_new: bool,
}

impl Member {
    pub(super) fn is_static(&self) -> bool {
        self.instance.is_some()
    }

    /// The member's metadata for `protocol`.
    pub(super) fn metadata(&self, protocol: Option<&str>) -> Option<Bytes> {
        let protocol = self
            .protocols
            .iter()
            .find(|one| Some(one.name.as_str()) == protocol);
        protocol.map(|protocol| protocol.metadata.clone())
    }

    fn supports(&self, protocol: &str) -> bool {
        self.protocols.iter().any(|one| one.name == protocol)
    }

    pub(super) fn session_timeout(&self) -> Duration {
        Duration::from_millis(self.session_timeout_ms.max(0) as u64)
    }
}

/// The initial delay of a group's first rebalance.
#[derive(Debug, Clone, Copy)]
pub(super) struct InitialDelay {
    /// The length of the current round.
    pub(super) delay: Duration,
    /// The time left for further rounds.
    pub(super) remaining: Duration,
}

/// A classic group in the coordinator's memory, with its members and their waiting requests.
#[derive(Debug, Clone)]
pub(super) struct ClassicGroup {
    id: String,
    state: State,
    /// The state before the current one.
    pub(super) previous: Option<State>,
    state_since: Option<Instant>,
    pub(super) generation: Generation,
    protocol_type: Option<String>,
    pub(super) protocol: Option<String>,
    pub(super) leader: Option<String>,
    members: SortedMap<String, Member>,
    /// Member ids of static members by `group.instance.id`.
    static_members: SortedMap<String, String>,
    /// Member ids sent with MEMBER_ID_REQUIRED, with which nobody has joined yet.
    pub(super) pending_join: SortedSet<String>,
    /// The member id that each connection has got, if the group was once deleted: see
    /// `deleted_groups`.
    pub(super) ids_by_connection: SortedMap<u64, String>,
    /// Members of this generation that have not sent SyncGroup yet.
    pub(super) pending_sync: SortedSet<String>,
    pub(super) initial_delay: Option<InitialDelay>,
    /// True if a member has joined in the current round of the initial delay.
    pub(super) new_member_added: bool,
}

impl ClassicGroup {
    /// Creates a group without members.
    pub(super) fn simple(id: String, since: Option<Instant>) -> Self {
        Self {
            id,
            state: State::Empty,
            previous: None,
            state_since: since,
            generation: Generation(0),
            protocol_type: None,
            protocol: None,
            leader: None,
            members: SortedMap::new(),
            static_members: SortedMap::new(),
            pending_join: SortedSet::new(),
            ids_by_connection: SortedMap::new(),
            pending_sync: SortedSet::new(),
            initial_delay: None,
            new_member_added: false,
        }
    }

    /// Restores a group from its last record. `value` is `None` if the log has only its offsets.
    pub(super) fn written(id: String, value: Option<&GroupValue>) -> Self {
        let mut group = ClassicGroup::simple(id, None);
        let Some(value) = value.cloned() else {
            return group;
        };

        group.state = if value.members.is_empty() {
            State::Empty
        } else {
            State::Stable
        };
        group.state_since = value
            .state_timestamp
            .map(|since| Instant(since.max(0) as u64));
        group.generation = value.generation;
        group.protocol_type = Some(value.protocol_type).filter(|name| !name.is_empty());
        group.leader = value.leader;

        for member in value.members {
            let name = value.protocol.clone().unwrap_or_default();
            let member = Member {
                id: member.member_id,
                instance: member.instance_id,
                client_id: member.client_id,
                client_host: member.client_host,
                rebalance_timeout_ms: member
                    .rebalance_timeout_ms
                    .unwrap_or(member.session_timeout_ms),
                session_timeout_ms: member.session_timeout_ms,
                protocols: vec![Protocol {
                    name,
                    metadata: member.subscription,
                }],
                assignment: member.assignment,
                awaiting_join: None,
                awaiting_sync: None,
                is_new: false,
            };
            if let Some(instance) = &member.instance {
                group
                    .static_members
                    .insert(instance.clone(), member.id.clone());
            }
            group.members.insert(member.id.clone(), member);
        }

        group.protocol = value.protocol;
        group
    }

    pub(super) fn id(&self) -> &str {
        &self.id
    }

    pub(super) fn state(&self) -> State {
        self.state
    }

    pub(super) fn state_since(&self) -> Option<Instant> {
        self.state_since
    }

    pub(super) fn protocol_type(&self) -> Option<&str> {
        self.protocol_type.as_deref()
    }

    pub(super) fn is_consumer_group(&self) -> bool {
        self.protocol_type() == Some(CONSUMER)
    }

    pub(super) fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    pub(super) fn members_mut(&mut self) -> impl Iterator<Item = &mut Member> {
        self.members.values_mut()
    }

    pub(super) fn member_ids(&self) -> Vec<String> {
        self.members.keys().cloned().collect()
    }

    pub(super) fn size(&self) -> usize {
        self.members.len()
    }

    pub(super) fn member(&self, id: &str) -> Option<&Member> {
        self.members.get(id)
    }

    pub(super) fn member_mut(&mut self, id: &str) -> Option<&mut Member> {
        self.members.get_mut(id)
    }

    pub(super) fn static_member_id(&self, instance: &str) -> Option<&str> {
        self.static_members.get(instance).map(String::as_str)
    }

    pub(super) fn is_leader(&self, member: &str) -> bool {
        self.leader.as_deref() == Some(member)
    }

    /// Number of members that have joined the next generation.
    pub(super) fn joined_count(&self) -> usize {
        self.members()
            .filter(|member| member.awaiting_join.is_some())
            .count()
    }

    /// True if every member has joined and every member id that was given out has been used.
    pub(super) fn all_joined(&self) -> bool {
        self.joined_count() == self.size() && self.pending_join.is_empty()
    }

    /// The longest rebalance timeout of the members.
    pub(super) fn rebalance_timeout(&self) -> Duration {
        let longest = self
            .members()
            .map(|member| member.rebalance_timeout_ms)
            .max()
            .unwrap_or(0);
        Duration::from_millis(longest.max(0) as u64)
    }

    /// Checks that `member` belongs to the group, and that it is the static member `instance` if
    /// that is given.
    pub(super) fn validate_member(
        &self,
        member: &str,
        instance: Option<&str>,
    ) -> Result<(), ErrorCode> {
        if let Some(instance) = instance {
            match self.static_member_id(instance) {
                None => return Err(ErrorCode::UnknownMemberId),
                Some(current) if current != member => return Err(ErrorCode::FencedInstanceId),
                Some(_) => {}
            }
        }
        if self.members.contains_key(member) {
            Ok(())
        } else {
            Err(ErrorCode::UnknownMemberId)
        }
    }

    /// True if a member with these protocols would have one in common with all other members.
    pub(super) fn supports_protocols(&self, protocol_type: &str, protocols: &[Protocol]) -> bool {
        if self.state == State::Empty {
            return !protocol_type.is_empty() && !protocols.is_empty();
        }
        let all_support =
            |protocol: &Protocol| self.members().all(|member| member.supports(&protocol.name));
        self.protocol_type() == Some(protocol_type) && protocols.iter().any(all_support)
    }

    /// Adds a member. The first one becomes leader and sets the protocol type.
    pub(super) fn add(&mut self, member: Member, protocol_type: &str) {
        if self.members.is_empty() {
            self.protocol_type = Some(protocol_type.to_owned());
        }
        if self.leader.is_none() {
            self.leader = Some(member.id.clone());
        }
        if let Some(instance) = &member.instance {
            self.static_members
                .insert(instance.clone(), member.id.clone());
        }
        self.pending_join.remove(&member.id);
        self.members.insert(member.id.clone(), member);
    }

    /// Removes a member, or an unused member id. If it was the leader, another member becomes
    /// leader.
    pub(super) fn remove(&mut self, id: &str) -> Option<Member> {
        let removed = self.members.remove(id);
        if let Some(instance) = removed.as_ref().and_then(|member| member.instance.as_ref()) {
            self.static_members.remove(instance);
        }
        if self.is_leader(id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.pending_join.remove(id);
        self.pending_sync.remove(id);
        removed
    }

    /// Gives a static member a new id. Returns the old member, whose waiting requests the caller
    /// must answer.
    pub(super) fn rename_static(&mut self, old_id: &str, new_id: &str) -> Option<Member> {
        let old = self.members.remove(old_id)?;
        let mut new = old.clone();
        new.id = new_id.to_owned();
        new.awaiting_join = None;
        new.awaiting_sync = None;
        new.is_new = false;

        if let Some(instance) = &new.instance {
            self.static_members
                .insert(instance.clone(), new_id.to_owned());
        }
        self.members.insert(new_id.to_owned(), new);

        if self.is_leader(old_id) {
            self.leader = Some(new_id.to_owned());
        }
        if self.pending_sync.remove(old_id) {
            self.pending_sync.insert(new_id.to_owned());
        }
        Some(old)
    }

    /// Makes sure that the leader is a member that has joined the next generation. False if none
    /// has.
    pub(super) fn elect_joined_leader(&mut self) -> bool {
        let joined = |member: &Member| member.awaiting_join.is_some();
        let leader_has_joined = self
            .leader
            .as_ref()
            .and_then(|leader| self.members.get(leader))
            .is_some_and(joined);
        if !leader_has_joined {
            let Some(next) = self
                .members()
                .find(|member| joined(member))
                .map(|member| member.id.clone())
            else {
                return false;
            };
            self.leader = Some(next);
        }
        true
    }

    /// The protocol that most members prefer among those that all support. In a tie, the
    /// alphabetically first.
    pub(super) fn select_protocol(&self) -> Option<String> {
        let mut votes: SortedMap<&str, usize> = SortedMap::new();
        for member in self.members() {
            let all_support = |name: &str| self.members().all(|other| other.supports(name));
            if let Some(vote) = member
                .protocols
                .iter()
                .find(|protocol| all_support(&protocol.name))
            {
                *votes.entry(&vote.name).or_default() += 1;
            }
        }

        let most = votes.values().copied().max()?;
        votes
            .iter()
            .find(|(_, count)| **count == most)
            .map(|(name, _)| (*name).to_owned())
    }

    /// Changes the state, and emits an event with the reason.
    pub(super) fn transition(&mut self, turn: &mut ShardTurn<'_>, state: State, reason: Coded) {
        let allowed = match state {
            State::Empty | State::CompletingRebalance => &[State::PreparingRebalance][..],
            State::PreparingRebalance => &[State::Empty, State::CompletingRebalance, State::Stable],
            State::Stable => &[State::CompletingRebalance],
        };
        assert!(
            allowed.contains(&self.state),
            "group {} from {:?} to {state:?}",
            self.id,
            self.state
        );

        self.previous = Some(self.state);
        self.state = state;
        self.state_since = Some(turn.date());
        self.announce(turn, state.name(), reason);
    }

    /// Emits an event with the group's state and members.
    pub(super) fn announce(&self, turn: &mut ShardTurn<'_>, state: &'static str, reason: Coded) {
        let members = self.members().map(|member| GroupMember {
            id: member.id.clone(),
            client_id: member.client_id.clone(),
            host: member.client_host.clone(),
            is_static: member.instance.is_some(),
        });
        turn.fx
            .event_because(reason, |reason, coded| ClusterEvent::GroupState {
                group: self.id.clone(),
                kind: "classic",
                state,
                generation: self.generation,
                members: members.collect(),
                reason,
                coded,
            });
    }

    /// The group's record, with `assignment` for its members.
    pub(super) fn record(&self, assignment: &SortedMap<String, Bytes>) -> GroupRecord {
        let protocol = self.protocol.as_deref();
        let members = self.members().map(|member| MemberValue {
            member_id: member.id.clone(),
            instance_id: member.instance.clone(),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            rebalance_timeout_ms: Some(member.rebalance_timeout_ms),
            session_timeout_ms: member.session_timeout_ms,
            subscription: member.metadata(protocol).unwrap_or_default(),
            assignment: assignment.get(&member.id).cloned().unwrap_or_default(),
        });
        self.record_of(members.collect())
    }

    /// The record of a group without members.
    pub(super) fn first_record(&self) -> GroupRecord {
        let value = GroupValue {
            protocol_type: String::new(),
            generation: self.generation,
            protocol: None,
            leader: None,
            state_timestamp: self.state_since.map(Instant::as_timestamp),
            members: Vec::new(),
        };
        GroupRecord::Group {
            group: self.id.clone(),
            value: Some(value),
        }
    }

    fn record_of(&self, members: Vec<MemberValue>) -> GroupRecord {
        let value = GroupValue {
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            generation: self.generation,
            protocol: self.protocol.clone(),
            leader: self.leader.clone(),
            state_timestamp: self.state_since.map(Instant::as_timestamp),
            members,
        };
        GroupRecord::Group {
            group: self.id.clone(),
            value: Some(value),
        }
    }

    /// The topics that the members subscribe to. `None` if this is not a consumer group or a
    /// member's metadata can't be read.
    pub(super) fn subscribed_topics(&self) -> Option<SortedSet<String>> {
        if !self.is_consumer_group() {
            return None;
        }
        let mut topics = SortedSet::new();
        for member in self.members() {
            topics.extend(subscription_topics(
                &member.metadata(self.protocol.as_deref())?,
            )?);
        }
        Some(topics)
    }

    /// Resumes a group that was restored from its last record: every member gets a new session.
    pub(super) fn restored(&mut self, turn: &mut ShardTurn<'_>, reason: Coded) {
        for member in self.member_ids() {
            self.restart_session(turn, &member);
        }
        self.announce(turn, self.state.name(), reason);

        if self.size() > turn.shared.settings.group_size_max {
            self.prepare_rebalance(
                turn,
                coded!("groupTooLarge", "the group is larger than group.max.size"),
            );
        } else if self.size() > 0 && self.leader.is_none() {
            // Only a group that was downgraded from KIP-848, because a member left, has no leader.
            self.prepare_rebalance(
                turn,
                coded!("notDivided", "no leader has divided the partitions"),
            );
        }
    }

    fn session_timer(&self, member: &str) -> Timer {
        Timer::member(&self.id, member, Wait::Session)
    }

    /// Restarts a member's session.
    pub(super) fn restart_session(&self, turn: &mut ShardTurn<'_>, member: &str) {
        if let Some(timeout) = self.member(member).map(Member::session_timeout) {
            self.start_session(turn, member, timeout);
        }
    }

    /// Starts a session for a member or an unused member id. It is removed unless it sends a
    /// request within `timeout`.
    pub(super) fn start_session(&self, turn: &mut ShardTurn<'_>, member: &str, timeout: Duration) {
        turn.set_timer(self.session_timer(member), timeout);
    }

    /// Ends the session of `member` without removing it.
    pub(super) fn cancel_session(&self, turn: &mut ShardTurn<'_>, member: &str) {
        turn.cancel_timer(&self.session_timer(member));
    }

    /// Ends the group: answers waiting requests with `error`, and cancels all timers.
    pub(super) fn dissolve(&mut self, turn: &mut ShardTurn<'_>, error: ErrorCode) {
        for member in self.members_mut() {
            if let Some(waiter) = member.awaiting_join.take() {
                turn.reply(waiter.token, join_error(&member.id, waiter.version, error));
            }
        }
        for member in self.members_mut() {
            if let Some(waiter) = member.awaiting_sync.take() {
                turn.reply(waiter.token, sync_error(error));
            }
        }

        turn.cancel_timer(&Timer::Join {
            group: self.id.clone(),
        });
        turn.cancel_timer(&Timer::Sync {
            group: self.id.clone(),
        });
        for member in self.members.keys().chain(&self.pending_join) {
            self.cancel_session(turn, member);
        }
    }

    /// Gives static members back the ids in `written`, after their new ids could not be written. If
    /// a rebalance has begun since, they keep the new ids.
    pub(super) fn restore_static_members(
        &mut self,
        turn: &mut ShardTurn<'_>,
        written: &GroupValue,
        error: ErrorCode,
    ) {
        if self.state != State::Stable || self.generation != written.generation {
            return;
        }

        for member in &written.members {
            let current_id = member
                .instance_id
                .as_deref()
                .and_then(|instance| self.static_member_id(instance));
            let Some(new_id) = current_id
                .filter(|current_id| *current_id != member.member_id)
                .map(str::to_owned)
            else {
                continue;
            };

            let waiter = self
                .rename_static(&new_id, &member.member_id)
                .and_then(|new| new.awaiting_join);
            self.cancel_session(turn, &new_id);
            if let Some(waiter) = waiter {
                turn.reply(waiter.token, join_error("", waiter.version, error));
            }

            if let Some(restored) = self.members.get_mut(&member.member_id) {
                restored.session_timeout_ms = member.session_timeout_ms;
                restored.rebalance_timeout_ms = member
                    .rebalance_timeout_ms
                    .unwrap_or(member.session_timeout_ms);
            }
            self.restart_session(turn, &member.member_id);
        }
    }
}

/// The topics in a ConsumerProtocolSubscription. Every version begins with the version (int16) and
/// an array of topic names.
fn subscription_topics(metadata: &[u8]) -> Option<Vec<String>> {
    let mut rest = metadata.get(2..)?;
    let mut take = |count: usize| {
        let (taken, after) = rest.split_at_checked(count)?;
        rest = after;
        Some(taken)
    };

    let count = u32::from_be_bytes(*take(4)?.first_chunk()?);
    let mut topics = Vec::new();
    for _ in 0..count {
        let length = u16::from_be_bytes(*take(2)?.first_chunk()?);
        topics.push(std::str::from_utf8(take(length.into())?).ok()?.to_owned());
    }
    Some(topics)
}

#[cfg(test)]
mod unit {
    use super::*;

    fn member(id: &str, protocols: &[&str]) -> Member {
        Member {
            id: id.into(),
            instance: None,
            client_id: "c".into(),
            client_host: "/h".into(),
            rebalance_timeout_ms: 1,
            session_timeout_ms: 1,
            protocols: protocols
                .iter()
                .map(|name| Protocol {
                    name: (*name).into(),
                    metadata: Bytes::new(),
                })
                .collect(),
            assignment: Bytes::new(),
            awaiting_join: None,
            awaiting_sync: None,
            is_new: false,
        }
    }

    #[test]
    fn the_protocol_most_members_prefer_is_selected_among_those_all_support() {
        let mut group = ClassicGroup::simple("g".into(), None);
        group.add(member("a", &["sticky", "range", "roundrobin"]), CONSUMER);
        group.add(member("b", &["roundrobin", "range"]), CONSUMER);
        group.add(member("c", &["roundrobin", "range", "sticky"]), CONSUMER);
        assert_eq!(group.select_protocol().as_deref(), Some("roundrobin"));
    }

    #[test]
    fn if_the_leader_leaves_another_member_becomes_leader() {
        let mut group = ClassicGroup::simple("g".into(), None);
        group.add(member("b", &["range"]), CONSUMER);
        group.add(member("a", &["range"]), CONSUMER);
        assert!(group.is_leader("b"));
        group.remove("b");
        assert!(group.is_leader("a"));
        group.remove("a");
        assert_eq!(group.leader, None);
    }

    #[test]
    fn topics_are_read_from_valid_subscriptions_only() {
        let metadata = [0, 3, 0, 0, 0, 1, 0, 2, b'a', b'b', 9, 9];
        assert_eq!(subscription_topics(&metadata), Some(vec!["ab".to_owned()]));
        for end in 0..10 {
            assert_eq!(subscription_topics(&metadata[..end]), None);
        }
        assert_eq!(subscription_topics(&[0, 0, 255, 255, 255, 255, 0, 0]), None);
    }
}
