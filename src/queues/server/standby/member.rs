//! A member of the servers' group, with the classic group protocol. It has its own connections, so
//! that rebalances and slow journal writes don't delay each other.
//!
//! ```text
//! Out ─► Unjoined ─► Joining ─► Syncing ─► Stable      any ─► Leaving ─► Out
//!            ▲──────────┴──────────┴─────────┘         a rebalance, an error, or a new status
//! ```
//!
//! It also sends heartbeats while it joins. Their errors show that the coordinator works, and
//! whether it knows the member.

use std::convert::Infallible;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::BrokerId;
use tabmq_client::net::{Lane, Net, RETRY, Tag};
use tabmq_client::{ClientInput, ConnId, NetOutput};
use tabmq_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use tabmq_protocol::messages::leave_group_request::MemberIdentity;
use tabmq_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use tabmq_protocol::messages::{
    FindCoordinatorRequest, GroupId, HeartbeatRequest, JoinGroupRequest, JoinGroupResponse,
    LeaveGroupRequest, SyncGroupRequest,
};
use tabmq_protocol::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::roles::{Role, Status, assign};
use crate::brokers::{Brokers, Owner};
use crate::partition::Failure;
use crate::retry::{RequestResult, Retry};

/// The group's id, its protocol type, and the members' client id.
pub(crate) const GROUP: &str = "tabmq-queues";
const PROTOCOL: &str = "standby";
/// A standby learns with its next heartbeat that the active server has left.
const HEARTBEAT_INTERVAL_MAX: Duration = Duration::from_millis(500);
/// The session timeouts, in seconds, to try if the brokers refuse the configured one. The allowed
/// range is only in the brokers' configs, and reading those needs another permission.
const SESSION_TIMEOUTS: [u64; 13] = [1, 3, 6, 10, 15, 20, 30, 45, 60, 120, 300, 600, 1800];
/// The pause after a refusal that only an administrator can end.
const REFUSED_PAUSE: Duration = Duration::from_secs(5);

/// A host and a port.
type Address = (String, u16);

/// How far a member has got in joining or leaving the group.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    Out,
    Unjoined,
    Joining(Tag),
    Syncing(Tag),
    Stable(Role),
    Leaving(Option<Tag>),
}

/// A heartbeat that is in flight.
#[derive(Debug, Clone, Copy)]
struct Heartbeat {
    tag: Tag,
    sent_at: Instant,
    /// `None` if it was sent during a rebalance.
    generation: Option<i32>,
}

/// This server's membership in the group of all servers that share the journal.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    /// The status that the member reports in JoinGroup. A change makes it join again.
    pub status: Status,
    /// While true, the member sends no heartbeats or joins, so the coordinator removes it.
    pub is_suspended: bool,
    net: Net,
    connections: SortedMap<ConnId, Address>,
    /// The address of a coordinator that has failed, until its connections are closed.
    failed: Option<Address>,
    coordinator: Option<(BrokerId, Address)>,
    finding: Retry,
    session_timeout: Duration,
    /// The session timeouts that are left to try, with the next one at the end.
    other_timeouts: Vec<Duration>,
    phase: Phase,
    id: StrBytes,
    generation: i32,
    /// The status that was sent in the last JoinGroup.
    joined_as: Status,
    join_at: Instant,
    heartbeat: Option<Heartbeat>,
    heartbeat_at: Instant,
    is_known: bool,
    /// The times of the coordinator's first and last response since contact was last lost.
    contact: Option<(Instant, Instant)>,
    /// The send time of the last heartbeat that confirmed the generation that was current then.
    confirmed_at: Option<Instant>,
    failure: Option<Failure>,
    refusal: Option<Failure>,
}

impl Member {
    /// Creates a member that looks for the coordinator, but does not join yet.
    pub(crate) fn new(now: Instant, bootstrap: Vec<Address>, session_timeout: Duration) -> Self {
        let mut net = Net::new(
            GROUP.to_owned(),
            bootstrap,
            request_timeout(session_timeout),
        );
        net.refresh(now);
        let steps = SESSION_TIMEOUTS.map(Duration::from_secs).into_iter();
        let shorter = steps.clone().filter(|step| *step < session_timeout);
        Self {
            status: Status::default(),
            is_suspended: false,
            net,
            connections: SortedMap::new(),
            failed: None,
            coordinator: None,
            finding: Retry::default(),
            session_timeout,
            other_timeouts: shorter
                .chain(steps.rev().filter(|step| *step > session_timeout))
                .collect(),
            phase: Phase::Out,
            id: StrBytes::default(),
            generation: -1,
            joined_as: Status::default(),
            join_at: now,
            heartbeat: None,
            heartbeat_at: now,
            is_known: false,
            contact: None,
            confirmed_at: None,
            failure: None,
            refusal: None,
        }
    }

    /// Begins to join.
    pub(crate) fn join(&mut self) {
        if self.phase == Phase::Out {
            self.phase = Phase::Unjoined;
        }
    }

    /// Begins to leave.
    pub(crate) fn leave(&mut self) {
        self.phase = if self.id.is_empty() {
            Phase::Out
        } else {
            Phase::Leaving(None)
        };
    }

    /// True before `join`, and when it has left.
    pub(crate) fn is_out(&self) -> bool {
        self.phase == Phase::Out
    }

    /// True if the coordinator counts it as a member, even if its first rebalance has not ended.
    pub(crate) fn is_known(&self) -> bool {
        self.is_known
    }

    /// The generation and its role, unless a rebalance is under way or due.
    pub(crate) fn role(&self) -> Option<(i32, &Role)> {
        match &self.phase {
            Phase::Stable(role) if self.joined_as == self.status => Some((self.generation, role)),
            _ => None,
        }
    }

    /// True if the generation was still current at this time.
    pub(crate) fn was_confirmed_at(&self, time: Instant) -> bool {
        self.confirmed_at >= Some(time)
    }

    /// Sends the next heartbeat at once.
    pub(crate) fn confirm(&mut self, now: Instant) {
        self.heartbeat_at = now;
    }

    /// Since when the coordinator has been answering, without a gap long enough for it to have
    /// removed a working member.
    pub(crate) fn in_contact_since(&self, now: Instant) -> Option<Instant> {
        let (since, last) = self.contact?;
        (now.since(last) <= self.session_timeout / 2).then_some(since)
    }

    /// The session timeout that the member currently requests.
    pub(crate) fn session_timeout(&self) -> Duration {
        self.session_timeout
    }

    /// The last retriable failure.
    pub(crate) fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// Takes the last failure that is not retriable, if there is a new one.
    pub(crate) fn take_refusal(&mut self) -> Option<Failure> {
        self.refusal.take()
    }

    /// An input for a connection of `Owner::Group`.
    pub(crate) fn take(&mut self, now: Instant, input: ClientInput<Infallible>) {
        if let ClientInput::Closed(conn) = &input {
            self.connections.remove(conn);
        }
        self.net.take(now, input);
    }

    /// Takes the brokers' responses, and sends what is due.
    pub(crate) fn advance(&mut self, now: Instant, brokers: &mut Brokers) {
        self.net.tick(now);
        loop {
            while let Some((tag, answer)) = self.net.pop_result(now) {
                self.handle_response(now, tag, answer);
            }
            self.flush(now, brokers);
            self.send(now);
            self.flush(now, brokers);
            if !self.net.has_results() {
                return;
            }
        }
    }

    fn flush(&mut self, now: Instant, brokers: &mut Brokers) {
        while let Some(output) = self.net.pop_output() {
            match &output {
                NetOutput::Connect { conn, host, port } => {
                    self.connections.insert(*conn, (host.clone(), *port));
                }
                NetOutput::Disconnect(conn) => drop(self.connections.remove(conn)),
                NetOutput::Send { .. } => {}
            }
            brokers.push(Owner::Group, output);
        }

        // Close the connections to a failed coordinator. One of them may have broken silently, and
        // the next JoinGroup would wait behind its request.
        let Some(failed) = self.failed.take() else {
            return;
        };
        self.connections.retain(|conn, address| {
            if *address == failed {
                self.net.closed(now, *conn);
                brokers.push(Owner::Group, NetOutput::Disconnect(*conn));
            }
            *address != failed
        });
    }

    fn send(&mut self, now: Instant) {
        let timeout = request_timeout(self.session_timeout);
        if self.coordinator.is_none() {
            if self.finding.is_free(now) && self.join_at <= now {
                let body = FindCoordinatorRequest::default().with_key(GROUP.into());
                self.finding
                    .sent(Some(self.net.send_to_any(now, body.into(), 3, timeout)));
            }
            return;
        }

        match self.phase {
            Phase::Out | Phase::Leaving(Some(_)) => return,
            Phase::Leaving(None) => {
                let members = vec![MemberIdentity::default().with_member_id(self.id.clone())];
                let body = LeaveGroupRequest::default()
                    .with_group_id(group_id())
                    .with_members(members);
                self.phase = Phase::Leaving(self.send_to_coordinator(
                    now,
                    Lane::Group,
                    body.into(),
                    timeout,
                ));
                return;
            }
            _ if self.is_suspended => return,
            Phase::Unjoined if self.join_at <= now => self.send_join(now),
            Phase::Stable(_) if self.joined_as != self.status => self.send_join(now),
            _ => {}
        }

        if self.heartbeat.is_none() && self.heartbeat_at <= now && !self.id.is_empty() {
            let body = HeartbeatRequest::default()
                .with_group_id(group_id())
                .with_generation_id(self.generation)
                .with_member_id(self.id.clone());
            let generation = matches!(self.phase, Phase::Stable(_)).then_some(self.generation);
            let tag = self.send_to_coordinator(now, Lane::Group, body.into(), timeout);
            self.heartbeat = tag.map(|tag| Heartbeat {
                tag,
                sent_at: now,
                generation,
            });
            let interval = HEARTBEAT_INTERVAL_MAX.min(self.session_timeout / 6);
            self.heartbeat_at = now + if self.is_known { interval } else { RETRY };
        }
    }

    fn send_to_coordinator(
        &mut self,
        now: Instant,
        lane: Lane,
        body: Request,
        timeout: Duration,
    ) -> Option<Tag> {
        let (coordinator, _) = self.coordinator.as_ref()?;
        // Each of the four APIs has at least this version since Kafka 2.4.
        let version = if body.key() == ApiKey::JoinGroup {
            6
        } else {
            4
        };
        Some(
            self.net
                .send(now, *coordinator, lane, body, version, timeout),
        )
    }

    fn send_join(&mut self, now: Instant) {
        let contact_duration = self
            .in_contact_since(now)
            .map_or(Duration::ZERO, |since| now.since(since));
        let protocol = JoinGroupRequestProtocol {
            name: PROTOCOL.into(),
            metadata: self.status.encode(contact_duration),
        };
        let session_ms = self.session_timeout.as_millis() as i32;
        let body = JoinGroupRequest::default()
            .with_group_id(group_id())
            .with_session_timeout_ms(session_ms)
            .with_rebalance_timeout_ms(session_ms.saturating_mul(2))
            .with_member_id(self.id.clone())
            .with_protocol_type(GROUP.into())
            .with_protocols(vec![protocol]);
        self.joined_as = self.status.clone();
        self.phase = self
            .send_to_coordinator(now, Lane::Join, body.into(), self.join_timeout())
            .map_or(Phase::Unjoined, Phase::Joining);
    }

    fn join_timeout(&self) -> Duration {
        2 * self.session_timeout + Duration::from_secs(5)
    }

    fn handle_response(&mut self, now: Instant, tag: Tag, answer: RequestResult) {
        let result = if self.finding.ends(tag) {
            self.handle_coordinator_response(answer)
                .inspect_err(|_| self.finding.failed(now, &mut self.net))
        } else if let Some(heartbeat) = self.heartbeat.take_if(|heartbeat| heartbeat.tag == tag) {
            self.handle_heartbeat_response(now, heartbeat, answer)
        } else if self.phase == Phase::Leaving(Some(tag)) {
            self.phase = Phase::Leaving(None);
            self.handle_leave_response(answer)
        } else if self.phase == Phase::Joining(tag) || self.phase == Phase::Syncing(tag) {
            self.phase = Phase::Unjoined;
            self.handle_rebalance_response(now, answer)
        } else {
            Ok(())
        };
        if let Err(failure) = result {
            self.fail(now, failure);
        }
    }

    fn handle_coordinator_response(&mut self, answer: RequestResult) -> Result<(), Failure> {
        let Response::FindCoordinator(body) = answer? else {
            return Err(Failure::incomplete());
        };
        Failure::check(body.error_code)?;
        let id = BrokerId(body.node_id.0);
        let address = (body.host.to_string(), body.port as u16);
        self.net.learn_broker(id, address.0.clone(), address.1);
        self.coordinator = Some((id, address));
        Ok(())
    }

    fn handle_leave_response(&mut self, answer: RequestResult) -> Result<(), Failure> {
        let Response::LeaveGroup(body) = answer? else {
            return Err(Failure::incomplete());
        };
        Failure::check(body.error_code)
            .or_else(|it| if it.is_retriable() { Err(it) } else { Ok(()) })?;
        self.phase = Phase::Out;
        Ok(())
    }

    fn handle_heartbeat_response(
        &mut self,
        now: Instant,
        heartbeat: Heartbeat,
        answer: RequestResult,
    ) -> Result<(), Failure> {
        let Response::Heartbeat(body) = answer? else {
            return Err(Failure::incomplete());
        };
        let is_current =
            matches!(self.phase, Phase::Stable(_)) && heartbeat.generation == Some(self.generation);

        match ErrorCode::try_from_code(body.error_code) {
            None if is_current => self.confirmed_at = Some(heartbeat.sent_at),
            Some(ErrorCode::RebalanceInProgress | ErrorCode::IllegalGeneration) if is_current => {
                self.phase = Phase::Unjoined;
            }
            None | Some(ErrorCode::RebalanceInProgress | ErrorCode::IllegalGeneration) => {
                self.is_known = true
            }
            Some(ErrorCode::UnknownMemberId) if is_current => self.forget_id(),
            Some(ErrorCode::UnknownMemberId) => {}
            Some(_) => return Failure::check(body.error_code),
        }

        self.record_contact(now);
        Ok(())
    }

    fn handle_rebalance_response(
        &mut self,
        now: Instant,
        answer: RequestResult,
    ) -> Result<(), Failure> {
        let response = answer?;
        let code = match &response {
            Response::JoinGroup(body) => body.error_code,
            Response::SyncGroup(body) => body.error_code,
            _ => return Err(Failure::incomplete()),
        };

        match (ErrorCode::try_from_code(code), response) {
            (None, Response::JoinGroup(body)) => self.send_sync(now, body),
            (None, Response::SyncGroup(body)) => {
                self.phase = Phase::Stable(Role::decode(&body.assignment))
            }
            (Some(ErrorCode::MemberIdRequired), Response::JoinGroup(body)) => {
                self.id = body.member_id
            }
            (Some(ErrorCode::UnknownMemberId), _) => self.forget_id(),
            (Some(ErrorCode::RebalanceInProgress | ErrorCode::IllegalGeneration), _) => {
                self.join_at = now + RETRY
            }
            (Some(ErrorCode::InvalidSessionTimeout), _) if !self.other_timeouts.is_empty() => {
                self.session_timeout = self.other_timeouts.pop().unwrap_or(self.session_timeout);
            }
            _ => return Failure::check(code),
        }

        self.record_contact(now);
        Ok(())
    }

    fn send_sync(&mut self, now: Instant, joined: JoinGroupResponse) {
        self.id = joined.member_id;
        self.generation = joined.generation_id;
        self.is_known = true;

        // Only the leader gets the members.
        let metadata: Vec<&[u8]> = joined
            .members
            .iter()
            .map(|member| &member.metadata[..])
            .collect();
        let assignments =
            joined
                .members
                .iter()
                .zip(assign(&metadata))
                .map(|(member, assignment)| SyncGroupRequestAssignment {
                    member_id: member.member_id.clone(),
                    assignment,
                });

        let body = SyncGroupRequest::default()
            .with_group_id(group_id())
            .with_generation_id(self.generation)
            .with_member_id(self.id.clone())
            .with_assignments(assignments.collect());
        self.phase = self
            .send_to_coordinator(now, Lane::Join, body.into(), self.join_timeout())
            .map_or(Phase::Unjoined, Phase::Syncing);
    }

    fn forget_id(&mut self) {
        self.id = StrBytes::default();
        self.generation = -1;
        self.is_known = false;
        self.phase = Phase::Unjoined;
        self.contact = None;
        self.heartbeat = None;
    }

    fn record_contact(&mut self, now: Instant) {
        self.contact = Some((self.in_contact_since(now).unwrap_or(now), now));
        self.failure = None;
    }

    fn fail(&mut self, now: Instant, failure: Failure) {
        let coordinator = self.coordinator.take();
        self.failed = coordinator
            .map(|(_, address)| address)
            .filter(|_| matches!(failure, Failure::Net(_)));
        self.finding.failed(now, &mut self.net);
        self.contact = None;
        self.heartbeat = None;
        self.heartbeat_at = now;
        match self.phase {
            Phase::Joining(_) | Phase::Syncing(_) => self.phase = Phase::Unjoined,
            Phase::Leaving(_) => self.phase = Phase::Leaving(None),
            _ => {}
        }

        if failure.is_retriable() {
            self.failure = Some(failure);
        } else {
            self.refusal = Some(failure);
            self.join_at = now + REFUSED_PAUSE;
        }
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let is_heartbeat_scheduled = self.heartbeat.is_none()
            && self.coordinator.is_some()
            && !(self.id.is_empty() || self.is_suspended)
            && !matches!(self.phase, Phase::Out | Phase::Leaving(_));
        let deadlines = [
            self.finding.deadline(now),
            Some(self.join_at).filter(|at| *at > now),
            is_heartbeat_scheduled.then_some(self.heartbeat_at),
        ];
        deadlines
            .into_iter()
            .fold(self.net.next_deadline(), earliest)
    }
}

/// Half the session timeout, so that a coordinator that hangs leaves time to find the next one.
fn request_timeout(session_timeout: Duration) -> Duration {
    (session_timeout / 2).clamp(Duration::from_secs(1), Duration::from_secs(5))
}

fn group_id() -> GroupId {
    GroupId(GROUP.into())
}
