//! The rebalance of a classic group, in which its partitions are assigned anew.
//!
//! In the join phase (PreparingRebalance) the members send JoinGroup. In the sync phase
//! (CompletingRebalance) they send SyncGroup, and get their assignments. Each phase ends when all
//! members have sent their request, or when the rebalance timeout expires.
//!
//! A `turn` is the handling of one input. Through it, a group sends responses and sets timers.

use tabmq_base::coded;
use tabmq_base::coded::Coded;
use tabmq_base::time::Duration;
use tabmq_base::types::Generation;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::messages::{JoinGroupResponse, join_group_response::JoinGroupResponseMember};

use super::classic_group::{ClassicGroup, InitialDelay, Member, State};
use super::responses::{for_join_version, join_error, sync_error, wire};
use super::shard::Shard;
use super::{ShardTurn, Timer};

impl Shard {
    /// Removes a member, or an unused member id, whose session has expired.
    pub(super) fn session_expired(&mut self, turn: &mut ShardTurn<'_>, group: &str, member: &str) {
        if let Some(group) = self.groups.get_mut(group) {
            group.session_expired(turn, member);
        }
    }

    /// Handles the end of the initial delay or of the join phase's timeout.
    pub(super) fn join_phase_over(&mut self, turn: &mut ShardTurn<'_>, group: &str) {
        if let Some(group) = self.groups.get_mut(group) {
            group.join_phase_over(turn);
        }
    }

    /// Removes the members that have not sent SyncGroup within the rebalance timeout.
    pub(super) fn sync_phase_over(&mut self, turn: &mut ShardTurn<'_>, group: &str) {
        if let Some(group) = self.groups.get_mut(group) {
            group.sync_phase_over(turn);
        }
    }
}

impl ClassicGroup {
    /// Starts a rebalance, or completes the join phase of the current one if all members have
    /// joined.
    pub(super) fn rebalance_or_complete_join(&mut self, turn: &mut ShardTurn<'_>, reason: Coded) {
        match self.state() {
            State::PreparingRebalance => self.complete_join_if_all_joined(turn),
            State::Empty | State::CompletingRebalance | State::Stable => {
                self.prepare_rebalance(turn, reason)
            }
        }
    }

    /// Completes the join phase if all members have joined. The initial delay always runs to its
    /// end.
    pub(super) fn complete_join_if_all_joined(&mut self, turn: &mut ShardTurn<'_>) {
        // A group that was empty before this rebalance is in its initial delay.
        let may_end_early =
            self.state() == State::PreparingRebalance && self.previous != Some(State::Empty);
        if may_end_early && self.all_joined() {
            self.complete_join(turn);
        }
    }

    /// Asks all members to join again.
    pub(super) fn prepare_rebalance(&mut self, turn: &mut ShardTurn<'_>, reason: Coded) {
        if self.state() == State::CompletingRebalance {
            self.drop_assignments(turn, ErrorCode::RebalanceInProgress);
        }
        self.pending_sync.clear();
        turn.cancel_timer(&self.sync_timer());

        let was_empty = self.state() == State::Empty;
        self.transition(turn, State::PreparingRebalance, reason);

        let timeout = self.rebalance_timeout();
        if was_empty {
            let delay = turn.shared.settings.initial_rebalance_delay;
            self.initial_delay = Some(InitialDelay {
                delay,
                remaining: timeout.saturating_sub(delay),
            });
            self.set_join_timer(turn, delay);
        } else if self.all_joined() {
            self.complete_join(turn);
        } else {
            self.set_join_timer(turn, timeout);
        }
    }

    /// The initial delay gets another round if a member has joined in this one. All rounds together
    /// last at most the rebalance timeout.
    fn join_phase_over(&mut self, turn: &mut ShardTurn<'_>) {
        if self.state() != State::PreparingRebalance {
            return;
        }

        match self.initial_delay {
            Some(InitialDelay { delay, remaining })
                if self.new_member_added && !remaining.is_zero() =>
            {
                self.new_member_added = false;
                let next = turn.shared.settings.initial_rebalance_delay.min(remaining);
                let remaining = remaining.saturating_sub(delay);
                self.initial_delay = Some(InitialDelay {
                    delay: next,
                    remaining,
                });
                self.set_join_timer(turn, next);
            }
            _ => self.complete_join(turn),
        }
    }

    /// Ends the join phase. The next generation has the members that have joined, and all static
    /// members.
    fn complete_join(&mut self, turn: &mut ShardTurn<'_>) {
        debug_assert_eq!(
            self.state(),
            State::PreparingRebalance,
            "a join phase is under way"
        );
        turn.cancel_timer(&self.join_timer());
        self.initial_delay = None;

        let is_late = |member: &&Member| member.awaiting_join.is_none() && !member.is_static();
        let late: Vec<String> = self
            .members()
            .filter(is_late)
            .map(|member| member.id.clone())
            .collect();
        for member in &late {
            self.remove(member);
            self.cancel_session(turn, member);
        }

        if !self.elect_joined_leader() && self.size() > 0 {
            // Only static members are left, and none has joined: wait until they join or their
            // sessions end.
            let timeout = self.rebalance_timeout();
            return self.set_join_timer(turn, timeout);
        }

        self.generation = Generation(self.generation.0.wrapping_add(1).max(0));
        self.protocol = self.select_protocol();
        self.pending_sync.clear();

        if self.size() == 0 {
            self.transition(
                turn,
                State::Empty,
                coded!("nobodyLeft", "no member is left"),
            );
            let record = self.record(&Default::default());
            turn.write(vec![record]);
        } else {
            let reason = match late.len() {
                0 => coded!(
                    "membersJoined",
                    &format!("{} joined", members_in_words(self.size())),
                    count = self.size()
                ),
                late => {
                    let count = self.joined_count();
                    let text = format!(
                        "{} joined; {} did not rejoin in time",
                        members_in_words(count),
                        members_in_words(late)
                    );
                    coded!("someJoined", &text, count, late)
                }
            };

            self.transition(turn, State::CompletingRebalance, reason);
            self.answer_joins(turn);
            turn.set_timer(self.sync_timer(), self.rebalance_timeout());
        }
    }

    /// Answers each member's JoinGroup. The leader gets the list of members.
    fn answer_joins(&mut self, turn: &mut ShardTurn<'_>) {
        debug_assert!(
            self.leader.is_some(),
            "a generation with members has a leader"
        );
        for id in self.member_ids() {
            let response = self.joined_response(&id, self.is_leader(&id));
            if let Some(member) = self.member_mut(&id) {
                member.is_new = false;
                if let Some(waiter) = member.awaiting_join.take() {
                    turn.reply(waiter.token, for_join_version(response, waiter.version));
                }
            }
            self.restart_session(turn, &id);
            self.pending_sync.insert(id);
        }
    }

    /// The JoinGroup response for a member of the current generation.
    pub(super) fn joined_response(&self, member: &str, with_members: bool) -> JoinGroupResponse {
        let protocol = self.protocol.as_deref();
        let members = self.members().filter(|_| with_members).map(|member| {
            JoinGroupResponseMember::default()
                .with_member_id(wire(&member.id))
                .with_group_instance_id(member.instance.as_deref().map(wire))
                .with_metadata(member.metadata(protocol).unwrap_or_default())
        });
        JoinGroupResponse::default()
            .with_generation_id(self.generation.0)
            .with_protocol_type(self.protocol_type().map(wire))
            .with_protocol_name(protocol.map(wire))
            .with_leader(wire(self.leader.as_deref().unwrap_or_default()))
            .with_member_id(wire(member))
            .with_members(members.collect())
    }

    fn sync_phase_over(&mut self, turn: &mut ShardTurn<'_>) {
        let syncing = matches!(self.state(), State::CompletingRebalance | State::Stable);
        if !syncing || self.pending_sync.is_empty() {
            return;
        }

        let late = std::mem::take(&mut self.pending_sync);
        for member in &late {
            self.remove(member);
            self.cancel_session(turn, member);
        }

        let text = format!(
            "{} did not fetch the assignment in time",
            members_in_words(late.len())
        );
        let reason = coded!("notFetched", &text, count = late.len());
        self.prepare_rebalance(turn, reason);
    }

    fn session_expired(&mut self, turn: &mut ShardTurn<'_>, id: &str) {
        if self.pending_join.contains(id) {
            self.remove(id);
            return self.complete_join_after_removal(turn);
        }

        let Some(member) = self.member_mut(id) else {
            return;
        };
        // A waiting request shows that the client is alive, except for a new member: its client may
        // be gone.
        let has_waiting_request = member.awaiting_join.is_some() || member.awaiting_sync.is_some();
        if has_waiting_request && !member.is_new {
            return;
        }

        let reason = match member.is_new {
            true => coded!("joinWaited", "the join of {id} waited too long", id),
            false => coded!(
                "timedOut",
                "the session of {id} timed out after {ms} ms",
                id,
                ms = member.session_timeout_ms
            ),
        };

        self.remove_waiting(turn, id);
        match self.state() {
            State::Stable | State::CompletingRebalance => {
                self.rebalance_or_complete_join(turn, reason)
            }
            State::PreparingRebalance => self.complete_join_after_removal(turn),
            State::Empty => {}
        }
    }

    /// Completes the join phase if the member that was just removed was the last one missing.
    /// Unlike `complete_join_if_all_joined`, this also ends the initial delay.
    fn complete_join_after_removal(&mut self, turn: &mut ShardTurn<'_>) {
        if self.state() == State::PreparingRebalance && self.all_joined() {
            self.complete_join(turn);
        }
    }

    /// Removes a member, and answers its waiting requests with an error that makes its client join
    /// again.
    pub(super) fn remove_waiting(&mut self, turn: &mut ShardTurn<'_>, id: &str) {
        self.cancel_session(turn, id);
        let Some(member) = self.remove(id) else {
            return;
        };
        let error = ErrorCode::UnknownMemberId;
        if let Some(waiter) = member.awaiting_join {
            turn.reply(waiter.token, join_error("", waiter.version, error));
        }
        if let Some(waiter) = member.awaiting_sync {
            turn.reply(waiter.token, sync_error(error));
        }
    }

    fn set_join_timer(&self, turn: &mut ShardTurn<'_>, after: Duration) {
        turn.set_timer(self.join_timer(), after);
    }

    fn join_timer(&self) -> Timer {
        Timer::Join {
            group: self.id().to_owned(),
        }
    }

    pub(super) fn sync_timer(&self) -> Timer {
        Timer::Sync {
            group: self.id().to_owned(),
        }
    }
}

fn members_in_words(count: usize) -> String {
    match count {
        1 => "1 member".to_owned(),
        count => format!("{count} members"),
    }
}
