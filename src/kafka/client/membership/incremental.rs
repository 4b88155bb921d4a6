//! The consumer group protocol of KIP-848 (`group.protocol=consumer`): one request,
//! ConsumerGroupHeartbeat. The coordinator divides the partitions. A member gains and loses
//! individual partitions, and keeps reading the others meanwhile.
//!
//! | phase | means | next |
//! |---|---|---|
//! | out | not started yet, or refused for good | joining |
//! | joining | the next heartbeat joins the group | stable |
//! | stable | the member reads its partitions and sends heartbeats | revoking, when it has to give up some |
//! | revoking | waits until the host has finished with these partitions, and then tells the coordinator | stable |
//!
//! When the coordinator has removed the member, it loses its partitions and joins again.
//!
//! Members of share groups (KIP-932) work in the same way, by ShareGroupHeartbeat. Because several
//! of them may have the same partition, the coordinator does not wait until a member has given one
//! up.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{Generation, TopicName, Uuid};
use tabmq_protocol::messages::consumer_group_heartbeat_request::TopicPartitions;
use tabmq_protocol::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ShareGroupHeartbeatRequest,
    ShareGroupHeartbeatResponse, consumer_group_heartbeat_response,
};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

use super::super::assignor::Assignment;
use super::super::coordinator::Turn;
use super::super::net::{Lane, RETRY, Tag};
use super::super::{ClientError, NetError, wire_topic};
use super::{Event, HostState, Member, MemberOptions, Membership};

const HEARTBEAT_VERSION_MAX: i16 = 1;
/// The pause between the heartbeats of a member of a share group that has no partitions yet. The
/// coordinator divides them at most once a second (KIP-1263), and its heartbeat interval of 5 s
/// would be a long wait for the first ones.
const UNASSIGNED_PAUSE: Duration = Duration::from_millis(500);
/// The member epoch with which a member leaves.
const LEAVE_EPOCH: i32 = -1;
/// The member epoch with which a static member leaves. It keeps its partitions until its session
/// ends.
const STATIC_LEAVE_EPOCH: i32 = -2;
/// How long a static member waits until its predecessor has left. After a reload, that takes a
/// moment.
const RELEASE_WAIT: Duration = Duration::from_secs(5);

/// A member of a consumer group or share group whose coordinator assigns the partitions.
#[derive(Debug, Clone)]
pub(crate) struct Incremental {
    options: MemberOptions,
    /// True for a member of a share group.
    is_share_group: bool,
    /// The assignor that the coordinator is to use; `None` for its default.
    assignor: Option<String>,
    topics: Vec<TopicName>,
    phase: Phase,
    member: Member,
    /// The partitions that the host reads, also those that it still finishes.
    assigned: Assignment,
    /// The latest assignment, by topic id, while the names of its topics are not known.
    unresolved: Option<Vec<(Uuid, Vec<i32>)>>,
    heartbeat: Option<Tag>,
    heartbeat_at: Option<Instant>,
    interval: Duration,
    /// `Net::metadata_version` at the last `check_metadata`.
    seen_metadata: u64,
    /// The number of partitions of `topics` in that metadata.
    seen_partitions: usize,
    /// True if the next heartbeat must have all fields, not only what has changed.
    sends_all_fields: bool,
    /// True if the next heartbeat must list the partitions that the member owns.
    sends_partitions: bool,
    leaving: Option<Tag>,
    has_left: bool,
    /// When a static member stops waiting for its instance id.
    release_deadline: Option<Instant>,
    events: VecDeque<Event>,
}

/// Whether the member has joined, and whether it is giving partitions up.
#[derive(Debug, Clone)]
enum Phase {
    Out,
    Joining,
    Stable,
    Revoking {
        /// The partitions that the host still reads.
        kept: Assignment,
        /// The assignment afterwards.
        next: Assignment,
        /// When to give the partitions up even if the host has not finished.
        force_at: Instant,
    },
}

impl Membership for Incremental {
    fn member(&self) -> &Member {
        &self.member
    }

    fn make_static(&mut self, instance_id: StrBytes) {
        self.member.instance_id = Some(instance_id);
    }

    fn subscribe(&mut self, now: Instant, topics: Vec<TopicName>) {
        self.topics = topics;
        self.sends_all_fields = true;
        self.heartbeat_at = Some(now);
        if matches!(self.phase, Phase::Out) {
            self.phase = Phase::Joining;
        }
    }

    fn act(&mut self, turn: &mut Turn<'_>, host: HostState) {
        if host.overdue && self.member.generation.is_some() {
            // The host's handler takes too long (KIP-62): the member leaves, and joins again when
            // the handler is done.
            self.send_leave(turn);
            self.lose_partitions(turn.now, ErrorCode::UnknownMemberId);
        }

        self.resolve_assignment(turn);
        if let Phase::Revoking { next, force_at, .. } = &mut self.phase
            && (!host.unfinished || *force_at <= turn.now)
        {
            let next = std::mem::take(next);
            self.apply_assignment(next);
            if !self.is_share_group {
                self.sends_partitions = true;
                self.heartbeat_at = Some(turn.now);
            }
        }

        // A join must not overtake the member's own leave, which would remove it again.
        let may_join = !(host.closing || host.overdue || turn.has_in_flight(Lane::Group));
        let may_send = may_join || !matches!(self.phase, Phase::Joining);
        let due = self.heartbeat_at.is_some_and(|at| at <= turn.now) && self.heartbeat.is_none();
        if due && may_send && !matches!(self.phase, Phase::Out) && turn.coordinator.is_known() {
            let epoch = self.member.wire_generation().max(0);
            self.heartbeat = self.send(turn, epoch, self.heartbeat_lane());
            self.heartbeat_at = Some(turn.now + self.interval);
        }
    }

    fn check_metadata(&mut self, turn: &Turn<'_>) {
        if std::mem::replace(&mut self.seen_metadata, turn.net.metadata_version())
            == self.seen_metadata
        {
            return;
        }

        // The coordinator notices new partitions itself, but assigns them only in the response to a
        // heartbeat.
        let topics = self.topics.iter().filter_map(|topic| turn.net.topic(topic));
        let partitions = topics.map(|topic| topic.partitions.len()).sum();
        if std::mem::replace(&mut self.seen_partitions, partitions) < partitions {
            self.heartbeat_now(turn.now);
        }
    }

    fn on_response(&mut self, turn: &mut Turn<'_>, tag: Tag, result: Result<Response, NetError>) {
        let is_leaving = self.leaving.take_if(|leaving| *leaving == tag).is_some();
        if !is_leaving
            && self
                .heartbeat
                .take_if(|heartbeat| *heartbeat == tag)
                .is_none()
        {
            return;
        }

        let body = match result {
            Ok(Response::ConsumerGroupHeartbeat(body)) => body,
            Ok(Response::ShareGroupHeartbeat(body)) => as_consumer_group_response(body),
            Err(NetError::Unsupported(api)) => {
                let why = turn.net.why_unsupported(api);
                return self.give_up(ClientError::protocol(
                    ErrorCode::UnsupportedVersion,
                    Some(&why),
                ));
            }
            _ => return self.try_again(turn, ErrorCode::NotCoordinator),
        };

        match ErrorCode::try_from_code(body.error_code) {
            Some(error) if error.is_retriable() => self.try_again(turn, error),
            _ if is_leaving => self.has_left = true,
            None => self.on_heartbeat(turn, body),
            Some(ErrorCode::UnreleasedInstanceId)
                if turn.now < *self.release_deadline.get_or_insert(turn.now + RELEASE_WAIT) =>
            {
                self.heartbeat_at = Some(turn.now + RETRY);
            }
            // Joining would have created a missing group, so a group of another type has this id.
            Some(ErrorCode::GroupIdNotFound) if self.member.generation.is_none() => {
                self.give_up(ClientError::protocol(
                    ErrorCode::GroupIdNotFound,
                    body.error_message.as_deref(),
                ));
            }
            Some(
                error @ (ErrorCode::UnknownMemberId
                | ErrorCode::FencedMemberEpoch
                | ErrorCode::GroupIdNotFound),
            ) => self.lose_partitions(turn.now, error),
            Some(error) => {
                let mut failure =
                    ClientError::protocol(error, body.error_message.as_deref()).to(tag.api);
                // The response does not say which topic was denied.
                if error == ErrorCode::TopicAuthorizationFailed {
                    let denied = self
                        .topics
                        .iter()
                        .find(|topic| turn.net.topic_refusal(topic).is_some());
                    if let Some(topic) =
                        denied.or(self.topics.first().filter(|_| self.topics.len() == 1))
                    {
                        failure = failure.at(topic.as_str(), None);
                    }
                }
                self.give_up(failure);
            }
        }
    }

    fn on_error(&mut self, now: Instant, error: ErrorCode) {
        match error {
            ErrorCode::UnknownMemberId | ErrorCode::GroupIdNotFound => {
                self.lose_partitions(now, error)
            }
            // The next heartbeat brings the new epoch.
            ErrorCode::StaleMemberEpoch => self.heartbeat_now(now),
            _ => {}
        }
    }

    fn assign(&mut self, _: &mut Turn<'_>, _: Generation, _: Vec<(String, Bytes)>) {
        // Only members of the classic protocol are asked to divide partitions.
    }

    fn heartbeat_now(&mut self, now: Instant) {
        self.heartbeat_at = Some(now);
    }

    fn waits_for_host(&self) -> bool {
        matches!(self.phase, Phase::Revoking { .. })
    }

    fn leave(&mut self, turn: &mut Turn<'_>) {
        if self.leaving.is_none() && self.member.generation.is_some() {
            self.leaving = self.send_leave(turn);
        }
    }

    fn has_peers(&self) -> Option<bool> {
        None
    }

    fn is_out(&self) -> bool {
        self.has_left || (self.member.generation.is_none() && self.heartbeat.is_none())
    }

    fn next_event(&mut self) -> Option<Event> {
        self.events.pop_front()
    }

    fn next_deadline(&self, now: Instant, connected: bool) -> Option<Instant> {
        let phase_deadline = match &self.phase {
            Phase::Revoking { force_at, .. } => Some(*force_at),
            _ => None,
        };
        let may_heartbeat =
            self.heartbeat.is_none() && connected && !matches!(self.phase, Phase::Out);
        earliest(
            phase_deadline.filter(|at| *at > now),
            self.heartbeat_at.filter(|at| may_heartbeat && *at > now),
        )
    }
}

impl Incremental {
    /// A member that has not joined yet. `id`: its member id, which no other member has.
    pub(crate) fn new(options: MemberOptions, id: String, assignor: Option<String>) -> Self {
        Self {
            interval: options.heartbeat_interval,
            options,
            is_share_group: false,
            assignor,
            topics: Vec::new(),
            phase: Phase::Out,
            member: Member {
                id,
                ..Member::default()
            },
            assigned: Assignment::new(),
            unresolved: None,
            heartbeat: None,
            heartbeat_at: None,
            seen_metadata: 0,
            seen_partitions: 0,
            sends_all_fields: true,
            sends_partitions: false,
            leaving: None,
            has_left: false,
            release_deadline: None,
            events: VecDeque::new(),
        }
    }

    /// A member of a share group that has not joined yet. `id`: as for `new`.
    pub(crate) fn sharing(options: MemberOptions, id: String) -> Self {
        Self {
            is_share_group: true,
            ..Self::new(options, id, None)
        }
    }

    /// The partitions that the host reads.
    pub(crate) fn assigned(&self) -> &Assignment {
        &self.assigned
    }

    /// The coordinator may hold a heartbeat until a write is done, so it does not share the lane of
    /// commits. A commit queued behind it would be served after its timeout, and could undo a later
    /// one. A member of a share group sends no commits.
    fn heartbeat_lane(&self) -> Lane {
        if self.is_share_group {
            Lane::Group
        } else {
            Lane::Join
        }
    }

    /// The leave follows a commit that is in flight, which the coordinator would refuse after it.
    /// Otherwise the lane of commits may have no connection, and a closing page can't open one.
    fn send_leave(&mut self, turn: &mut Turn<'_>) -> Option<Tag> {
        let lane = if turn.has_in_flight(Lane::Group) {
            Lane::Group
        } else {
            self.heartbeat_lane()
        };
        self.send(turn, LEAVE_EPOCH, lane)
    }

    /// Sends a heartbeat with this member epoch.
    fn send(&mut self, turn: &mut Turn<'_>, epoch: i32, lane: Lane) -> Option<Tag> {
        let timeout = self
            .options
            .session_timeout
            .min(self.options.request_timeout);
        if self.is_share_group {
            let sends_all_fields =
                epoch != LEAVE_EPOCH && (std::mem::take(&mut self.sends_all_fields) || epoch == 0);
            let topics = self.topics.iter().map(|topic| wire_topic(topic.as_str()));
            let body = ShareGroupHeartbeatRequest::default()
                .with_group_id(turn.coordinator.group_id())
                .with_member_id(self.member.wire_id())
                .with_member_epoch(epoch)
                .with_subscribed_topic_names(sends_all_fields.then(|| topics.collect()));
            return turn.ask(lane, body, HEARTBEAT_VERSION_MAX, timeout);
        }

        let mut body = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(turn.coordinator.group_id())
            .with_member_id(self.member.wire_id())
            .with_instance_id(self.member.instance_id.clone())
            .with_member_epoch(
                if epoch == LEAVE_EPOCH && self.member.instance_id.is_some() {
                    STATIC_LEAVE_EPOCH
                } else {
                    epoch
                },
            );
        if epoch != LEAVE_EPOCH {
            let sends_all_fields = std::mem::take(&mut self.sends_all_fields) || epoch == 0;
            if sends_all_fields {
                let topics = self.topics.iter().map(|topic| wire_topic(topic.as_str()));
                body = body
                    .with_rebalance_timeout_ms(self.options.rebalance_timeout.as_millis() as i32)
                    .with_subscribed_topic_names(Some(topics.collect()))
                    .with_server_assignor(self.assignor.clone().map(StrBytes::from_string));
            }
            if std::mem::take(&mut self.sends_partitions) || sends_all_fields {
                let topics = self
                    .assigned
                    .iter()
                    .filter(|(_, partitions)| !partitions.is_empty());
                let topics = topics.filter_map(|(topic, partitions)| {
                    let id = turn.net.topic(topic)?.id;
                    Some(
                        TopicPartitions::default()
                            .with_topic_id(id)
                            .with_partitions(partitions.clone()),
                    )
                });
                body = body.with_topic_partitions(Some(topics.collect()));
            }
        }

        turn.ask(lane, body, HEARTBEAT_VERSION_MAX, timeout)
    }

    fn on_heartbeat(&mut self, turn: &mut Turn<'_>, body: ConsumerGroupHeartbeatResponse) {
        self.interval = Duration::from_millis(body.heartbeat_interval_ms.max(1) as u64);
        self.heartbeat_at = self.heartbeat_at.map(|at| at.min(turn.now + self.interval));
        self.events.push_back(Event::Heartbeat);
        self.release_deadline = None;

        let generation = Some(Generation(body.member_epoch));
        let is_new = self.member.generation != generation;
        self.member.generation = generation;
        if let Some(assignment) = body.assignment {
            let topics = assignment.topic_partitions.into_iter();
            self.unresolved = Some(
                topics
                    .map(|topic| (topic.topic_id, topic.partitions))
                    .collect(),
            );
            self.resolve_assignment(turn);
        } else if is_new
            && self.unresolved.is_none()
            && !matches!(self.phase, Phase::Revoking { .. })
        {
            // The member keeps the same partitions in a new epoch.
            let same = self.assigned.clone();
            self.apply_assignment(same);
        }

        if self.is_share_group && self.assigned.values().all(Vec::is_empty) {
            self.heartbeat_at = earliest(self.heartbeat_at, Some(turn.now + UNASSIGNED_PAUSE));
        }
    }

    /// Follows the latest assignment: its revocations at once, and the rest when the names of all
    /// its topics are known.
    fn resolve_assignment(&mut self, turn: &mut Turn<'_>) {
        let Some(unresolved) = &self.unresolved else {
            return;
        };
        let name_of = |id: Uuid| {
            self.topics
                .iter()
                .find(|name| turn.net.topic(name).is_some_and(|meta| meta.id == id))
        };
        let next: Assignment = unresolved
            .iter()
            .filter_map(|(id, partitions)| Some((name_of(*id)?.clone(), partitions.clone())))
            .collect();
        let revoked = without(self.active_partitions(), &next);

        if next.len() == unresolved.len() {
            self.unresolved = None;
        } else {
            for topic in &self.topics {
                turn.net.want_topic(turn.now, topic);
            }
            turn.net.refresh_soon(turn.now);
            // A deleted topic never gets a name, and the next assignment comes only after this
            // one's revocations.
            if revoked.is_empty() {
                return;
            }
        }

        let force_at = match &self.phase {
            Phase::Revoking { force_at, .. } => *force_at,
            _ if revoked.is_empty() => {
                // The coordinator may wait to hear that the member has given up partitions that it
                // never began to read.
                self.sends_partitions = true;
                return self.apply_assignment(next);
            }
            _ => turn.now + self.options.rebalance_timeout,
        };
        self.phase = Phase::Revoking {
            kept: without(self.active_partitions(), &revoked),
            next,
            force_at,
        };
        if !revoked.is_empty() {
            self.events.push_back(Event::Revoked(revoked));
        }
    }

    /// The partitions that are assigned and not revoked. If the coordinator takes a revocation
    /// back, the host has stopped reading the partition all the same, and must get it anew.
    fn active_partitions(&self) -> &Assignment {
        if let Phase::Revoking { kept, .. } = &self.phase {
            kept
        } else {
            &self.assigned
        }
    }

    /// From now on the host reads these partitions.
    fn apply_assignment(&mut self, next: Assignment) {
        let added = without(&next, self.active_partitions());
        self.assigned = next;
        self.phase = Phase::Stable;
        self.events.push_back(Event::Assigned {
            generation: self.member.generation.unwrap_or_default(),
            leader_id: String::new(),
            assignor: self.assignor.clone().unwrap_or_default(),
            partitions: added,
        });
    }

    fn lose_partitions(&mut self, now: Instant, error: ErrorCode) {
        self.member.generation = None;
        self.heartbeat = None;
        self.heartbeat_at = Some(now);
        self.unresolved = None;
        self.sends_all_fields = true;
        self.phase = Phase::Joining;
        let partitions = std::mem::take(&mut self.assigned);
        self.events.push_back(Event::Lost { partitions, error });
    }

    fn give_up(&mut self, error: ClientError) {
        self.phase = Phase::Out;
        self.events.push_back(Event::Refused(error));
    }

    /// Repeats a failed heartbeat. It has all fields, because the coordinator may or may not have
    /// served the failed one.
    fn try_again(&mut self, turn: &mut Turn<'_>, error: ErrorCode) {
        self.sends_all_fields = true;
        self.heartbeat_at = Some(turn.now + RETRY);
        if error != ErrorCode::CoordinatorLoadInProgress {
            turn.coordinator.lost(turn.now);
        }
    }
}

/// Converts a ShareGroupHeartbeat response to a ConsumerGroupHeartbeat response, which has the same
/// fields.
fn as_consumer_group_response(body: ShareGroupHeartbeatResponse) -> ConsumerGroupHeartbeatResponse {
    use consumer_group_heartbeat_response::{Assignment, TopicPartitions};
    let assignment = body.assignment.map(|assignment| {
        let topics = assignment.topic_partitions.into_iter().map(|topic| {
            TopicPartitions::default()
                .with_topic_id(topic.topic_id)
                .with_partitions(topic.partitions)
        });
        Assignment::default().with_topic_partitions(topics.collect())
    });
    ConsumerGroupHeartbeatResponse::default()
        .with_error_code(body.error_code)
        .with_error_message(body.error_message)
        .with_member_epoch(body.member_epoch)
        .with_heartbeat_interval_ms(body.heartbeat_interval_ms)
        .with_assignment(assignment)
}

/// The partitions of `all` that are not in `others`.
pub(super) fn without(all: &Assignment, others: &Assignment) -> Assignment {
    let mut rest = all.clone();
    for (topic, partitions) in &mut rest {
        let others = others.get(topic);
        partitions.retain(|partition| others.is_none_or(|others| !others.contains(partition)));
    }
    rest.retain(|_, partitions| !partitions.is_empty());
    rest
}
