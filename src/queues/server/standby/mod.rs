//! Decides when a server may take a journal that other processes share. Kafka's group membership
//! says who should have it, and the fence makes sure that only one has it. So an active server
//! never gives way because of the group.
//!
//! ```text
//! Checking ─► Waiting (only a standby) ─► Asking ─► Claiming (no standby) ─► Active
//!                ▲──────────────────────────┘ the host declines
//! ```
//!
//! - Checking: all that could fail after the fence is tried first (`Preflight`).
//! - Waiting: a standby is a member of the group (`member`), until no member is active and it is
//!   next (`roles`).
//! - Asking: the host opens its ports, or declines.
//! - Claiming: the server joins as an active member, so that no standby follows the one that it is
//!   about to fence.
//!
//! After an outage the coordinator may have removed all members, and a standby may be the first to
//! return. So it takes over at once only if it has seen the active server since its last break, and
//! otherwise after a session timeout.

mod member;
mod roles;

use std::collections::VecDeque;
use std::convert::Infallible;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::ClientInput;
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::ErrorCode;

use crate::brokers::Brokers;
use crate::host::{Options, Sharing};
use crate::journal::{FatalError, Journal, Predecessor, PredecessorQuery, Preflight};
use crate::partition::Failure;
use crate::retry::RequestResult;
use member::{GROUP, Member};
use roles::Role;

/// The longest wait for the group before a server starts without it, or a standby says what it
/// waits for.
const GROUP_WAIT: Duration = Duration::from_secs(5);
/// The pause before a standby that has declined asks its host again.
const DECLINE_PAUSE: Duration = Duration::from_secs(1);
const CUT_OFF: &str = "it can't reach the coordinator of the group tabmq-queues";
const OUTSIDER: &str = "the last queue server is not in the group tabmq-queues, and may still be running. It is of an older \
    release, part of a tabmq cluster, or lacks the permission. To replace it, start a server that is no standby";

/// How far a server has got in taking the journal.
#[derive(Debug, Clone)]
enum Stage {
    Checking(Box<Preflight>),
    /// While the standby is next, this has its generation and its progress.
    Waiting(Option<(i32, Box<Candidacy>)>),
    Asking,
    Claiming,
    Active,
}

/// The steps of a standby that is next.
#[derive(Debug, Clone, Default)]
struct Candidacy {
    query: Option<PredecessorQuery>,
    /// The result of the first query, and the time at which the second one is due.
    first: Option<(Predecessor, Instant)>,
    /// The time at which the queries allowed the takeover. A later heartbeat must confirm the
    /// generation.
    cleared_at: Option<Instant>,
}

/// The state machine that decides when this server becomes the active one.
#[derive(Debug, Clone)]
pub(crate) struct Failover {
    is_standby: bool,
    wanted_timeout: Duration,
    member: Member,
    stage: Stage,
    /// When it began to join.
    began_at: Instant,
    /// The last generation with another active member, and the start of the contact in which that
    /// rebalance ended.
    saw_active: Option<(i32, Option<Instant>)>,
    /// Since when requests to the coordinator fail.
    failing_since: Option<Instant>,
    /// The start of the contact in which it became next, until it has an epoch.
    elected_in: Option<Instant>,
    /// True if a server outside the group may have the journal.
    has_outsider: bool,
    ask_at: Instant,
    /// Why a standby waits.
    reason: Option<String>,
    was_member: bool,
    is_refused: bool,
    warnings: VecDeque<String>,
}

impl Failover {
    /// `net` is that of the journal.
    pub(crate) fn new(now: Instant, net: &mut Net, options: &Options, sharing: Sharing) -> Self {
        let Sharing {
            is_standby,
            session_timeout,
            definitions,
            refuses_guest,
        } = sharing;
        Self {
            is_standby,
            wanted_timeout: session_timeout,
            member: Member::new(now, options.bootstrap.clone(), session_timeout),
            stage: Stage::Checking(Box::new(Preflight::new(
                now,
                net,
                definitions,
                refuses_guest,
            ))),
            began_at: now,
            saw_active: None,
            failing_since: None,
            elected_in: None,
            has_outsider: false,
            ask_at: now,
            reason: None,
            was_member: false,
            is_refused: false,
            warnings: VecDeque::new(),
        }
    }

    /// True once the journal may be fenced. Until then `handle_response` takes the responses on the
    /// journal's connections.
    pub(crate) fn is_active(&self) -> bool {
        matches!(self.stage, Stage::Active)
    }

    /// True until the host has called `admit` or `decline`.
    pub(crate) fn awaits_admission(&self) -> bool {
        matches!(self.stage, Stage::Asking)
    }

    /// True while a standby must not take clients.
    pub(crate) fn refuses_clients(&self) -> bool {
        self.is_standby && !self.is_active()
    }

    /// Why a standby waits, once it knows.
    pub(crate) fn reason(&self) -> Option<&str> {
        self.reason.as_deref()
    }

    /// True if a standby could have taken over while the process was paused for this long.
    pub(crate) fn is_long_pause(&self, pause: Duration) -> bool {
        pause >= self.member.session_timeout() / 4
    }

    /// True if another server may be taking the journal.
    pub(crate) fn is_contested(&self) -> bool {
        self.was_member
            && !self.is_refused
            && !matches!(self.member.role(), Some((_, Role::Unchanged)))
    }

    /// The reason why the start is held up, if a broker has given one.
    pub(crate) fn pending_reason(&self, now: Instant) -> Option<String> {
        match &self.stage {
            Stage::Checking(preflight) => preflight.pending_reason(now),
            Stage::Waiting(_) if now.since(self.began_at) >= GROUP_WAIT => self
                .member
                .failure()
                .map(|failure| format!("the group {GROUP} has no coordinator: {failure}")),
            _ => None,
        }
    }

    pub(crate) fn pop_warning(&mut self) -> Option<String> {
        self.warnings.pop_front()
    }

    /// The host is ready for clients, who find it at `label`.
    pub(crate) fn admit(&mut self, now: Instant, label: String) {
        if self.awaits_admission() {
            self.member.status.is_active = true;
            self.member.status.label = label;
            self.stage = Stage::Claiming;
            self.began_at = now;
            self.reason = None;
            self.member.join();
        }
    }

    /// The host of a standby can't take clients now. Another standby becomes next, or this one asks
    /// again.
    pub(crate) fn decline(&mut self, now: Instant, reason: String) {
        if self.awaits_admission() && self.is_standby {
            self.member.status.is_active = false;
            self.member.status.declines = self.member.status.declines.saturating_add(1);
            self.stage = Stage::Waiting(None);
            self.ask_at = now + DECLINE_PAUSE;
            self.reason = Some(reason);
        }
    }

    pub(crate) fn set_suspended(&mut self, is_suspended: bool) {
        self.member.is_suspended = is_suspended;
    }

    /// An input for a connection of `Owner::Group`.
    pub(crate) fn take(&mut self, now: Instant, input: ClientInput<Infallible>) {
        self.member.take(now, input);
    }

    /// Takes a response on the journal's connections.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        match &mut self.stage {
            Stage::Checking(preflight) => {
                let result = preflight.handle_response(now, net, tag, answer);
                self.warnings
                    .extend(std::iter::from_fn(|| preflight.pop_warning()));
                result
            }
            Stage::Waiting(Some((_, candidacy))) => candidacy
                .query
                .as_mut()
                .map_or(Ok(()), |query| query.handle_response(now, net, tag, answer)),
            _ => Ok(()),
        }
    }

    /// Does what is due.
    pub(crate) fn advance(
        &mut self,
        now: Instant,
        net: &mut Net,
        brokers: &mut Brokers,
        journal: &mut Journal,
    ) -> Result<(), FatalError> {
        if let Stage::Checking(preflight) = &mut self.stage
            && preflight.advance(now, net)?
        {
            self.stage = if self.is_standby {
                Stage::Waiting(None)
            } else {
                Stage::Asking
            };
            self.began_at = now;
            if self.is_standby {
                self.member.join();
            }
        }

        // Further attempts would only fill the brokers' log of denials.
        if self.is_refused && !self.was_member {
            return self.claim(now, journal);
        }

        self.member.advance(now, brokers);
        self.watch_membership()?;
        match self.stage {
            Stage::Waiting(_) => {
                self.wait(now, net);
                self.member.advance(now, brokers);
                Ok(())
            }
            _ => self.claim(now, journal),
        }
    }

    /// Reports that the group refuses this server, or that it has granted another session timeout.
    fn watch_membership(&mut self) -> Result<(), FatalError> {
        if let Some(failure) = self.member.take_refusal() {
            let mut text = format!("Can't join the group {GROUP}: {failure}.");
            if failure == Failure::Code(ErrorCode::GroupAuthorizationFailed) {
                text += &format!(" The user needs the permission Read on the group {GROUP}.");
            }
            if self.refuses_clients() {
                return Err(FatalError::Failed(text));
            }
            if !std::mem::replace(&mut self.is_refused, true) {
                let effect = if self.was_member {
                    "A standby may replace"
                } else {
                    "No standby can follow"
                };
                self.warnings
                    .push_back(format!("{effect} this queue server. {text}"));
            }
        }

        let wanted = self.wanted_timeout.as_millis();
        let granted = self.member.session_timeout().as_millis();
        if self.member.is_known()
            && !std::mem::replace(&mut self.was_member, true)
            && wanted != granted
        {
            let bound = if granted > wanted { "min" } else { "max" };
            self.warnings.push_back(format!(
                "the queue server's session timeout is {granted} ms, because the brokers' group.{bound}.session.timeout.ms does not allow {wanted} ms."
            ));
        }
        Ok(())
    }

    /// Makes a claiming server active, once the group knows it or has not answered in time.
    fn claim(&mut self, now: Instant, journal: &mut Journal) -> Result<(), FatalError> {
        if matches!(self.stage, Stage::Claiming) {
            let is_settled = self.is_standby || self.member.is_known() || self.is_refused;
            if !is_settled && now.since(self.began_at) < GROUP_WAIT {
                return Ok(());
            }
            if !is_settled {
                let why = self
                    .member
                    .failure()
                    .map_or(String::new(), |failure| format!(": {failure}"));
                self.warnings.push_back(format!(
                    "No standby can follow this queue server until the group {GROUP} has a coordinator{why}."
                ));
            }
            journal.set_in_group(!self.is_refused);
            self.stage = Stage::Active;
        }

        // A standby that was paused on its way must not fence the one that has taken its place.
        let Some(elected_in) = self.elected_in.filter(|_| self.is_active()) else {
            return Ok(());
        };
        if journal.has_epoch() {
            self.elected_in = None;
        } else if self.member.in_contact_since(now) != Some(elected_in)
            || matches!(self.member.role(), Some((_, Role::Follower(_))))
        {
            return Err(FatalError::Fenced);
        }
        Ok(())
    }

    /// Advances a standby. If it is next, it asks about its predecessor, and then decides whether
    /// and when to take over.
    fn wait(&mut self, now: Instant, net: &mut Net) {
        let Stage::Waiting(next) = &mut self.stage else {
            return;
        };

        let contact = self.member.in_contact_since(now);
        let (generation, contact) = match (self.member.role(), contact) {
            (Some((generation, Role::Next)), Some(contact)) if !self.has_outsider => {
                (generation, contact)
            }
            (role, _) => {
                *next = None;
                return self.follow(
                    now,
                    role.map(|(generation, role)| (generation, role.clone())),
                );
            }
        };

        self.failing_since = None;
        next.take_if(|(own, _)| *own != generation);
        let (_, candidacy) = next.get_or_insert_with(|| (generation, Box::default()));
        if let Some(cleared_at) = candidacy.cleared_at {
            if self.member.was_confirmed_at(cleared_at) {
                self.stage = Stage::Asking;
                self.elected_in = Some(contact);
                self.member.status.is_active = true;
            }
            return;
        }

        if candidacy.first.is_some_and(|(_, again_at)| again_at > now) || self.ask_at > now {
            return;
        }
        let Some(found) = candidacy.query.get_or_insert_default().advance(now, net) else {
            return;
        };
        candidacy.query = None;

        let session_timeout = self.member.session_timeout();
        let again_at = match (candidacy.first, found) {
            (_, Predecessor::Outsider) => None,
            // Only a server can have written meanwhile.
            (Some((Predecessor::Unknown { end }, _)), Predecessor::Unknown { end: later })
                if later != end =>
            {
                None
            }
            (Some(_), _) | (_, Predecessor::Unknown { end: 0 }) => Some(now),
            _ if self
                .saw_active
                .is_some_and(|(_, seen_in)| seen_in == Some(contact)) =>
            {
                Some(now)
            }
            (_, Predecessor::Member) => Some(contact + session_timeout),
            (_, Predecessor::Unknown { .. }) => Some(now + session_timeout),
        };

        match again_at {
            None => {
                self.has_outsider = true;
                self.reason = Some(OUTSIDER.to_owned());
            }
            Some(at) if at > now => {
                candidacy.first = Some((found, at));
                let seconds = session_timeout.as_millis().div_ceil(1000);
                self.reason = Some(format!(
                    "no queue server is active. It takes over unless one returns within {seconds} s"
                ));
            }
            Some(_) => {
                candidacy.cleared_at = Some(now);
                self.member.confirm(now);
            }
        }
    }

    /// Notes why a standby that is not next waits. During a rebalance the last reason stays.
    fn follow(&mut self, now: Instant, role: Option<(i32, Role)>) {
        let was_cut_off = self.reason.as_deref() == Some(CUT_OFF);
        self.failing_since = self.member.failure().and(self.failing_since.or(Some(now)));
        let reason = match role {
            _ if self.reason.is_some()
                && self
                    .failing_since
                    .is_some_and(|at| now.since(at) >= GROUP_WAIT) =>
            {
                CUT_OFF.to_owned()
            }
            Some((generation, Role::Follower(label))) => {
                // A generation that has outlasted a loss of contact proves nothing: the active
                // member's session may be about to end.
                self.saw_active.take_if(|(seen, _)| *seen != generation);
                self.saw_active
                    .get_or_insert((generation, self.member.in_contact_since(now)));
                self.has_outsider = false;
                match label.as_str() {
                    "" => "another queue server is active".to_owned(),
                    label => format!("the queue server on {label} is active"),
                }
            }
            Some((_, Role::Next)) if self.has_outsider => OUTSIDER.to_owned(),
            Some((_, Role::Unchanged)) if self.reason.is_none() || was_cut_off => {
                "another standby is next".to_owned()
            }
            None if self.reason.is_none()
                && self.member.is_known()
                && now.since(self.began_at) >= GROUP_WAIT =>
            {
                format!("the group {GROUP} is waiting for a server that does not answer")
            }
            _ => return,
        };
        self.reason = Some(reason);
    }

    /// Leaves the group, so that a standby need not wait for the session timeout.
    pub(crate) fn begin_leaving(&mut self) {
        self.member.leave();
    }

    /// Goes on leaving. Returns when that is due again, or `None` when it has left.
    pub(crate) fn leave(
        &mut self,
        now: Instant,
        brokers: &mut Brokers,
        until: Instant,
    ) -> Option<Instant> {
        if !self.member.is_out() {
            self.member.advance(now, brokers);
        }
        earliest(self.member.deadline(now), Some(until))
            .filter(|_| !self.member.is_out() && now < until)
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let own = match &self.stage {
            Stage::Checking(preflight) => preflight.deadline(now),
            Stage::Waiting(Some((_, candidacy))) => match &candidacy.query {
                Some(query) => query.deadline(now),
                None => Some(
                    candidacy
                        .first
                        .map_or(self.ask_at, |(_, at)| at.max(self.ask_at)),
                ),
            },
            Stage::Waiting(None) | Stage::Claiming => Some(self.began_at + GROUP_WAIT),
            Stage::Asking | Stage::Active => None,
        };
        let member = self
            .member
            .deadline(now)
            .filter(|_| self.was_member || !self.is_refused);
        earliest(own.filter(|at| *at > now), member)
    }
}
