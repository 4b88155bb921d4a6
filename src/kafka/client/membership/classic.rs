//! The classic group protocol: JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
//!
//! | phase | means | next |
//! |---|---|---|
//! | out | not started yet, or refused for good | waiting |
//! | waiting | will join when the host has given its batches back and their offsets are committed | joining |
//! | joining | has sent JoinGroup; the coordinator waits for all members | assigning, as the group's leader; else syncing |
//! | assigning | divides the partitions, once it knows the metadata of all topics | syncing |
//! | syncing | has sent SyncGroup | stable |
//! | stable | has its partitions and sends heartbeats | waiting, when the group rebalances or the coordinator has removed the member |
//!
//! An eager member gives up all partitions before it joins. A cooperative member (KIP-429) keeps
//! them. If its next assignment lacks some, it gives up those and joins once more, so that the
//! leader can assign them to others.
//!
//! A static member (KIP-345) never sends LeaveGroup. The next member with its instance id gets its
//! partitions without a rebalance, and fences it.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{Generation, TopicName};
use tabmq_protocol::consumer_protocol::{
    decode_assignment, encode_owning_subscription, encode_subscription,
};
use tabmq_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use tabmq_protocol::messages::{
    HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, SyncGroupRequest,
};
use tabmq_protocol::{ApiKey, ErrorCode, Response, StrBytes};

use super::super::assignor::{Assignment, Assignor, Strategy};
use super::super::coordinator::Turn;
use super::super::error::Reaction;
use super::super::net::{Lane, RETRY, Tag, may_pass};
use super::super::{ClientError, NetError};
use super::incremental::without;
use super::leader::{GroupSubscriptions, LastPartitionCounts};
use super::{Event, HostState, Member, MemberOptions, Membership};

const PROTOCOL_TYPE: &str = "consumer";
/// The last versions that this client knows.
const JOIN_VERSION_MAX: i16 = 9;
const SYNC_VERSION_MAX: i16 = 5;
const HEARTBEAT_VERSION_MAX: i16 = 4;
const LEAVE_VERSION_MAX: i16 = 5;
/// How much longer than the rebalance the response to JoinGroup or SyncGroup may take.
const REBALANCE_GRACE: Duration = Duration::from_secs(5);

/// A consumer group's member that uses the classic protocol.
#[derive(Debug, Clone)]
pub struct Classic {
    options: MemberOptions,
    topics: Vec<TopicName>,
    phase: Phase,
    member: Member,
    leader_id: String,
    /// True if the last generation had other members.
    has_peers: bool,
    /// The assignor that the coordinator has chosen.
    assignor: String,
    /// The member's partitions. They stay here after `Event::Revoked`, until the next assignment.
    assignment: Assignment,
    /// The part of `assignment` that a cooperative member keeps reading during a rebalance. Empty
    /// for an eager member.
    kept: Assignment,
    /// The JoinGroup or SyncGroup in flight.
    join_or_sync: Option<Tag>,
    heartbeat: Option<Tag>,
    heartbeat_at: Option<Instant>,
    /// The time at which the coordinator last answered this member.
    last_response_at: Option<Instant>,
    leaving: Option<Tag>,
    has_left: bool,
    /// True if this static member has come back as the leader, and the group's assignment stays in
    /// force (KIP-814).
    skips_assignment: bool,
    /// If `skips_assignment` is set: the partitions of the topics that only this member is
    /// subscribed to.
    sole_partitions: Assignment,
    last_counts: LastPartitionCounts,
    /// True if another rebalance has overtaken a SyncGroup since the last assignment.
    was_overtaken: bool,
    events: VecDeque<Event>,
}

/// How far the member is in a rebalance.
#[derive(Debug, Clone)]
enum Phase {
    Out,
    Waiting {
        join_at: Instant,
        /// When to join even if the host has not finished.
        force_at: Instant,
        /// True if the member could join, and only waits for the host to finish its batches.
        awaits_host: bool,
    },
    Joining,
    Assigning(GroupSubscriptions),
    Syncing,
    Stable,
}

impl Membership for Classic {
    fn member(&self) -> &Member {
        &self.member
    }

    fn make_static(&mut self, instance_id: StrBytes) {
        self.member.instance_id = Some(instance_id);
    }

    fn subscribe(&mut self, now: Instant, topics: Vec<TopicName>) {
        self.topics = topics;
        self.rejoin(now);
    }

    fn act(&mut self, turn: &mut Turn<'_>, host: HostState) {
        self.check_session(turn, host);
        self.join_if_due(turn, host);
        self.assign_if_leader(turn);
        self.heartbeat_if_due(turn);
    }

    fn check_metadata(&mut self, turn: &Turn<'_>) {
        if matches!(self.phase, Phase::Stable) && self.last_counts.are_outgrown(turn.net) {
            self.rejoin(turn.now);
        }
    }

    fn on_response(&mut self, turn: &mut Turn<'_>, tag: Tag, result: Result<Response, NetError>) {
        let fatal = turn.net.fatal(&result);
        if self.leaving.take_if(|leaving| *leaving == tag).is_some() {
            match result {
                // The group removes the member when its session ends.
                _ if fatal.is_some() => self.has_left = true,
                Ok(Response::LeaveGroup(body)) if !is_wrong_coordinator(body.error_code) => {
                    self.has_left = true
                }
                _ => turn.coordinator.lost(turn.now),
            }
        } else if let Some(error) =
            fatal.filter(|_| [self.join_or_sync, self.heartbeat].contains(&Some(tag)))
        {
            self.give_up(error);
        } else if self
            .join_or_sync
            .take_if(|join_or_sync| *join_or_sync == tag)
            .is_some()
        {
            match result {
                Ok(Response::JoinGroup(body)) => self.on_joined(turn, body),
                Ok(Response::SyncGroup(body)) => {
                    self.on_synced(
                        turn,
                        ErrorCode::try_from_code(body.error_code),
                        &body.assignment,
                    );
                }
                _ => self.join_again(turn, ErrorCode::NotCoordinator),
            }
        } else if self
            .heartbeat
            .take_if(|heartbeat| *heartbeat == tag)
            .is_some()
        {
            match result {
                Ok(Response::Heartbeat(body)) => {
                    self.on_heartbeat(turn, ErrorCode::try_from_code(body.error_code));
                }
                _ => turn.coordinator.lost(turn.now),
            }
        }
    }

    fn on_error(&mut self, now: Instant, error: ErrorCode) {
        let is_joining = matches!(
            self.phase,
            Phase::Joining | Phase::Assigning(_) | Phase::Syncing
        );
        match error {
            // The rebalance has overtaken a commit. JoinGroup or SyncGroup will tell whether the
            // member is still in.
            ErrorCode::IllegalGeneration | ErrorCode::RebalanceInProgress
                if is_joining && self.is_cooperative() => {}
            // The member is no longer in this generation. The partitions' new members will read the
            // records again.
            ErrorCode::IllegalGeneration | ErrorCode::UnknownMemberId => {
                self.lose_partitions(now, error)
            }
            // If it joined again, the two members with this instance id would fence each other for
            // ever.
            ErrorCode::FencedInstanceId => {
                self.lose_partitions(now, error);
                self.give_up(ClientError::protocol(error, None));
            }
            ErrorCode::RebalanceInProgress => self.rejoin(now),
            _ => {}
        }
    }

    fn assign(
        &mut self,
        turn: &mut Turn<'_>,
        generation: Generation,
        assignments: Vec<(String, Bytes)>,
    ) {
        // The host's assignments are out of date if another rebalance has begun meanwhile.
        if self.member.generation == Some(generation) && matches!(self.phase, Phase::Assigning(_)) {
            self.sync(turn, assignments);
        }
    }

    fn heartbeat_now(&mut self, now: Instant) {
        if matches!(self.phase, Phase::Stable) {
            self.heartbeat_at = Some(now);
        }
    }

    fn waits_for_host(&self) -> bool {
        matches!(
            self.phase,
            Phase::Waiting {
                awaits_host: true,
                ..
            }
        )
    }

    fn leave(&mut self, turn: &mut Turn<'_>) {
        if self.member.instance_id.is_some() {
            self.has_left = true;
        } else if self.leaving.is_none() && !self.member.id.is_empty() {
            self.leaving = self.send_leave(turn);
        }
    }

    fn has_peers(&self) -> Option<bool> {
        Some(self.has_peers)
    }

    fn is_out(&self) -> bool {
        self.has_left || (self.member.id.is_empty() && self.join_or_sync.is_none())
    }

    fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    fn next_deadline(&self, now: Instant, connected: bool) -> Option<Instant> {
        let phase_deadline = match &self.phase {
            // An input from the coordinator or the host starts the next turn.
            Phase::Waiting {
                join_at, force_at, ..
            } => [*join_at, *force_at]
                .into_iter()
                .filter(|at| *at > now)
                .min(),
            Phase::Stable => self
                .last_response_at
                .map(|at| at + self.options.session_timeout),
            _ => None,
        };
        let may_heartbeat =
            self.heartbeat.is_none() && connected && self.member.generation.is_some();
        earliest(
            phase_deadline,
            self.heartbeat_at.filter(|at| may_heartbeat && *at > now),
        )
    }
}

impl Classic {
    /// A member that has not joined yet.
    pub(crate) fn new(options: MemberOptions) -> Self {
        Self {
            options,
            topics: Vec::new(),
            phase: Phase::Out,
            member: Member::default(),
            leader_id: String::new(),
            has_peers: false,
            assignor: String::new(),
            assignment: Assignment::new(),
            kept: Assignment::new(),
            join_or_sync: None,
            heartbeat: None,
            heartbeat_at: None,
            last_response_at: None,
            leaving: None,
            has_left: false,
            skips_assignment: false,
            sole_partitions: Assignment::new(),
            last_counts: LastPartitionCounts::default(),
            was_overtaken: false,
            events: VecDeque::new(),
        }
    }

    fn is_cooperative(&self) -> bool {
        matches!(
            self.options.assignors[..],
            [Strategy::Own(Assignor::CooperativeSticky)]
        )
    }

    /// Joins again, after a change of the subscription or when the group rebalances.
    fn rejoin(&mut self, now: Instant) {
        match self.phase {
            Phase::Waiting { .. } => return,
            Phase::Stable if !self.is_cooperative() => self
                .events
                .push_back(Event::Revoked(self.assignment.clone())),
            _ => {}
        }
        let force_at = now + self.options.rebalance_timeout;
        self.phase = Phase::Waiting {
            join_at: now,
            force_at,
            awaits_host: false,
        };
        self.join_or_sync = None;
    }

    /// Drops the assignment, because the member is no longer in its generation, and joins again.
    fn lose_partitions(&mut self, now: Instant, error: ErrorCode) {
        if error == ErrorCode::UnknownMemberId {
            self.member.id.clear();
        }
        self.member.generation = None;
        self.heartbeat = None;
        self.rejoin(now);
        // The offsets of the host's batches can't be committed any more, so there is no reason to
        // wait for them.
        if let Phase::Waiting { force_at, .. } = &mut self.phase {
            *force_at = now;
        }
        self.kept.clear();
        let partitions = std::mem::take(&mut self.assignment);
        self.events.push_back(Event::Lost { partitions, error });
    }

    /// Stops taking part in the group after a fatal error.
    fn give_up(&mut self, error: ClientError) {
        self.phase = Phase::Out;
        self.join_or_sync = None;
        self.heartbeat = None;
        self.events.push_back(Event::Refused(error));
    }

    /// Gives up the partitions if the session has timed out, or if the host's handler is overdue.
    fn check_session(&mut self, turn: &mut Turn<'_>, host: HostState) {
        let session_timeout = self.options.session_timeout;
        let stable = matches!(self.phase, Phase::Stable);
        let is_reading = stable || (self.is_waiting() && !self.kept.is_empty());
        if is_reading
            && self
                .last_response_at
                .is_some_and(|at| at + session_timeout <= turn.now)
        {
            // The coordinator has removed a member that it did not hear for a session timeout.
            self.last_response_at = None;
            self.lose_partitions(turn.now, ErrorCode::IllegalGeneration);
        } else if host.overdue && self.member.generation.is_some() && (stable || self.is_waiting())
        {
            // The host's handler takes too long, so this member leaves and others take over. As in
            // Java's client (KIP-62), it joins again only when the handler is done: a member that
            // joined at once would hold partitions that it does not read.
            if self.member.instance_id.is_none() {
                self.send_leave(turn);
            }
            self.lose_partitions(turn.now, ErrorCode::UnknownMemberId);
        }
    }

    fn is_waiting(&self) -> bool {
        matches!(self.phase, Phase::Waiting { .. })
    }

    fn join_if_due(&mut self, turn: &mut Turn<'_>, host: HostState) {
        let Phase::Waiting {
            join_at,
            force_at,
            awaits_host,
        } = &mut self.phase
        else {
            return;
        };

        let ready =
            *join_at <= turn.now && turn.coordinator.is_known() && !host.closing && !host.overdue;
        *awaits_host = ready && host.unfinished && *force_at > turn.now;
        if !ready || *awaits_host {
            return;
        }

        let subscription = encode_subscription(&self.topics);
        let protocols = self.options.assignors.iter().map(|strategy| {
            let metadata = match strategy {
                Strategy::Own(Assignor::CooperativeSticky) => {
                    encode_owning_subscription(&self.topics, &self.kept)
                }
                Strategy::Own(_) => subscription.clone(),
                Strategy::Host { metadata, .. } => metadata.clone(),
            };
            JoinGroupRequestProtocol::default()
                .with_name(StrBytes::from_string(strategy.name().to_owned()))
                .with_metadata(metadata)
        });
        let body = JoinGroupRequest::default()
            .with_group_id(turn.coordinator.group_id())
            .with_session_timeout_ms(self.options.session_timeout.as_millis() as i32)
            .with_rebalance_timeout_ms(self.options.rebalance_timeout.as_millis() as i32)
            .with_member_id(self.member.wire_id())
            .with_group_instance_id(self.member.instance_id.clone())
            .with_protocol_type(StrBytes::from_static_str(PROTOCOL_TYPE))
            .with_protocols(protocols.collect());

        let timeout = self.options.rebalance_timeout + REBALANCE_GRACE;
        self.join_or_sync = turn.ask(Lane::Join, body, JOIN_VERSION_MAX, timeout);
        self.phase = Phase::Joining;
        self.heartbeat_at = None;
    }

    fn on_joined(&mut self, turn: &mut Turn<'_>, body: JoinGroupResponse) {
        match ErrorCode::try_from_code(body.error_code) {
            None => {
                let is_leader = body.leader == body.member_id;
                self.member.id = body.member_id.to_string();
                self.member.generation = Some(Generation(body.generation_id));
                self.leader_id = body.leader.to_string();
                self.has_peers = !is_leader || body.members.len() > 1;
                self.assignor = body
                    .protocol_name
                    .map(|name| name.to_string())
                    .unwrap_or_default();
                self.last_response_at = Some(turn.now);
                self.skips_assignment = body.skip_assignment;

                if is_leader {
                    let subscriptions = GroupSubscriptions::new(body.members);
                    for topic in subscriptions.topics() {
                        turn.net.want_topic(turn.now, topic);
                    }
                    self.phase = Phase::Assigning(subscriptions);
                } else {
                    self.last_counts.clear();
                    self.sync(turn, Vec::new());
                }
            }
            Some(error @ ErrorCode::UnknownMemberId) if !self.kept.is_empty() => {
                self.lose_partitions(turn.now, error)
            }
            Some(error @ (ErrorCode::MemberIdRequired | ErrorCode::UnknownMemberId)) => {
                let required = error == ErrorCode::MemberIdRequired;
                self.member.id = if required {
                    body.member_id.to_string()
                } else {
                    String::new()
                };
                self.wait_until(turn.now, turn.now);
            }
            Some(error) => self.join_again(turn, error),
        }
    }

    /// Joins at `join_at`, whatever the host still does.
    fn wait_until(&mut self, now: Instant, join_at: Instant) {
        self.phase = Phase::Waiting {
            join_at,
            force_at: now,
            awaits_host: false,
        };
    }

    /// Joins again after an error of JoinGroup or SyncGroup, unless it is fatal.
    fn join_again(&mut self, turn: &mut Turn<'_>, error: ErrorCode) {
        let api = if matches!(self.phase, Phase::Syncing) {
            ApiKey::SyncGroup
        } else {
            ApiKey::JoinGroup
        };
        self.wait_until(turn.now, turn.now + RETRY);
        match error {
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable => {
                turn.coordinator.lost(turn.now);
            }
            ErrorCode::IllegalGeneration | ErrorCode::UnknownMemberId if !self.kept.is_empty() => {
                self.lose_partitions(turn.now, error)
            }
            ErrorCode::IllegalGeneration => self.member.generation = None,
            ErrorCode::UnknownMemberId => {
                self.member.id = String::new();
                self.member.generation = None;
            }
            // SyncGroup answers this when the next rebalance has begun. The group waits for this
            // member, so only a repeated answer gets a pause.
            ErrorCode::RebalanceInProgress if !self.was_overtaken => {
                self.was_overtaken = true;
                self.wait_until(turn.now, turn.now);
            }
            ErrorCode::RebalanceInProgress => {}
            error if error.is_retriable() => {}
            error => self.give_up(ClientError::protocol(error, None).to(api)),
        }
    }

    /// As the group's leader, assigns the partitions once the metadata of all topics is known.
    fn assign_if_leader(&mut self, turn: &mut Turn<'_>) {
        let Phase::Assigning(subscriptions) = &mut self.phase else {
            return;
        };
        let Some(counts) = subscriptions.counts(turn.net) else {
            return;
        };

        // A leader that may not describe another member's topic leaves the group. If it stayed,
        // nobody would get that topic's partitions.
        let mut refusals = subscriptions
            .topics()
            .filter_map(|topic| turn.net.topic_refusal(topic));
        let denied =
            refusals.find(|error| error.code() == Some(ErrorCode::TopicAuthorizationFailed));
        drop(refusals);
        if let Some(error) = denied {
            self.send_leave(turn);
            return self.give_up(error);
        }

        let generation = self.member.generation.unwrap_or_default();
        let chosen = self
            .options
            .assignors
            .iter()
            .find(|strategy| strategy.name() == self.assignor);
        let assignments = match chosen {
            _ if self.skips_assignment => {
                self.sole_partitions = subscriptions.sole(&self.member.id, &counts);
                Some(Vec::new())
            }
            Some(Strategy::Own(assignor)) => Some(subscriptions.assign(*assignor, &counts)),
            Some(Strategy::Host { .. }) => {
                let members = std::mem::take(&mut subscriptions.metadata);
                if members.is_empty() {
                    // The host was asked in an earlier turn.
                    return;
                }
                let assignor = self.assignor.clone();
                let topics = counts
                    .iter()
                    .map(|(topic, count)| (topic.clone(), *count))
                    .collect();
                self.events.push_back(Event::Assign {
                    generation,
                    assignor,
                    members,
                    topics,
                });
                None
            }
            None => Some(Vec::new()),
        };

        self.last_counts.set(generation, counts);
        if let Some(assignments) = assignments {
            self.sync(turn, assignments);
        }
    }

    fn sync(&mut self, turn: &mut Turn<'_>, assignments: Vec<(String, Bytes)>) {
        let assignments = assignments.into_iter().map(|(member, assignment)| {
            SyncGroupRequestAssignment::default()
                .with_member_id(StrBytes::from_string(member))
                .with_assignment(assignment)
        });
        let body = SyncGroupRequest::default()
            .with_group_id(turn.coordinator.group_id())
            .with_generation_id(self.member.wire_generation())
            .with_member_id(self.member.wire_id())
            .with_group_instance_id(self.member.instance_id.clone())
            .with_protocol_type(Some(StrBytes::from_static_str(PROTOCOL_TYPE)))
            .with_protocol_name(Some(StrBytes::from_string(self.assignor.clone())))
            .with_assignments(assignments.collect());

        let timeout = self.options.rebalance_timeout + REBALANCE_GRACE;
        self.phase = Phase::Syncing;
        self.join_or_sync = turn.ask(Lane::Join, body, SYNC_VERSION_MAX, timeout);
        if self.join_or_sync.is_none() {
            self.join_again(turn, ErrorCode::NotCoordinator);
        }
    }

    fn on_synced(&mut self, turn: &mut Turn<'_>, error: Option<ErrorCode>, assignment: &Bytes) {
        if let Some(error) = error {
            return self.join_again(turn, error);
        }
        let Some(mut partitions) = decode_assignment(assignment) else {
            return self.join_again(turn, ErrorCode::UnknownServerError);
        };
        for topic in partitions.keys() {
            turn.net.want_topic(turn.now, topic);
        }

        // The coordinator does not notice that a static member has come back with other topics, or
        // that its topics have more partitions. Joining again starts the rebalance.
        if self.skips_assignment
            && (partitions.keys().any(|topic| !self.topics.contains(topic))
                || !without(&self.sole_partitions, &partitions).is_empty())
        {
            return self.wait_until(turn.now, turn.now);
        }

        self.assignment = partitions.clone();
        let revoked = without(&self.kept, &partitions);
        if self.is_cooperative() {
            partitions = without(&partitions, &self.kept);
            self.kept = self.assignment.clone();
        }

        self.phase = Phase::Stable;
        self.was_overtaken = false;
        self.last_response_at = Some(turn.now);
        self.heartbeat_at = Some(turn.now + self.options.heartbeat_interval);
        self.events.push_back(Event::Assigned {
            generation: self.member.generation.unwrap_or_default(),
            leader_id: self.leader_id.clone(),
            assignor: self.assignor.clone(),
            partitions,
        });

        // A cooperative member gives up what it was not assigned again, and then joins once more.
        if !revoked.is_empty() {
            for (topic, partitions) in &revoked {
                self.assignment
                    .entry(topic.clone())
                    .or_default()
                    .extend(partitions);
            }
            self.events.push_back(Event::Revoked(revoked));
            self.rejoin(turn.now);
        }
    }

    fn heartbeat_if_due(&mut self, turn: &mut Turn<'_>) {
        let is_in_group = matches!(self.phase, Phase::Stable | Phase::Waiting { .. })
            && self.member.generation.is_some();
        let due = self.heartbeat_at.is_some_and(|at| at <= turn.now);
        if !is_in_group || !due || self.heartbeat.is_some() || !turn.coordinator.is_known() {
            return;
        }

        let body = HeartbeatRequest::default()
            .with_group_id(turn.coordinator.group_id())
            .with_generation_id(self.member.wire_generation())
            .with_member_id(self.member.wire_id())
            .with_group_instance_id(self.member.instance_id.clone());
        let timeout = self
            .options
            .session_timeout
            .min(self.options.request_timeout);
        self.heartbeat = turn.ask(Lane::Group, body, HEARTBEAT_VERSION_MAX, timeout);
        self.heartbeat_at = Some(turn.now + self.options.heartbeat_interval);
    }

    fn on_heartbeat(&mut self, turn: &mut Turn<'_>, error: Option<ErrorCode>) {
        match error {
            None => {
                self.last_response_at = Some(turn.now);
                self.events.push_back(Event::Heartbeat);
            }
            Some(ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable) => {
                turn.coordinator.lost(turn.now);
            }
            Some(error) if Reaction::to(error).is_fatal() && !may_pass(error) => {
                self.give_up(ClientError::protocol(error, None).to(ApiKey::Heartbeat));
            }
            Some(error) => {
                if error == ErrorCode::RebalanceInProgress {
                    self.last_response_at = Some(turn.now);
                }
                self.on_error(turn.now, error);
            }
        }
    }

    fn send_leave(&self, turn: &mut Turn<'_>) -> Option<Tag> {
        // From version 3 on, the member is named in the list.
        let member = MemberIdentity::default().with_member_id(self.member.wire_id());
        let body = LeaveGroupRequest::default()
            .with_group_id(turn.coordinator.group_id())
            .with_member_id(self.member.wire_id())
            .with_members(vec![member]);
        let timeout = self.options.request_timeout.min(Duration::from_secs(3));
        turn.ask(Lane::Group, body, LEAVE_VERSION_MAX, timeout)
    }
}

/// True for errors that say that a broker is not, or not yet, the group's coordinator.
fn is_wrong_coordinator(code: i16) -> bool {
    let error = ErrorCode::try_from_code(code);
    error.is_some_and(|error| {
        [
            ErrorCode::NotCoordinator,
            ErrorCode::CoordinatorNotAvailable,
            ErrorCode::CoordinatorLoadInProgress,
        ]
        .contains(&error)
    })
}
