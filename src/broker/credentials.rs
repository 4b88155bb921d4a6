//! DescribeUserScramCredentials 0 and AlterUserScramCredentials 0 (KIP-554).
//!
//! The response to a change waits until all active brokers have replayed it. A client can therefore log in at any broker as
//! soon as it has the response.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset};
use tabmq_controller::{CredentialRecord, MetadataImage};
use tabmq_effects::{Reply, ReplyToken};
use tabmq_protocol::any::enveloped;
use tabmq_protocol::login::AlterUserScramCredentialsRequest;
use tabmq_protocol::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use tabmq_protocol::messages::{
    DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse, EnvelopeResponse,
};
use tabmq_protocol::{ErrorCode, Serve};
use tabmq_sasl::ScramMechanism;

use super::{Asked, Broker, Origin};

/// The longest wait for a broker that is active but does not report its progress, such as a paused one.
const PROPAGATION_WAIT_MAX: Duration = Duration::from_secs(2);

/// At the controller: the responses to committed changes that some broker may not have replayed yet.
#[derive(Clone, Default)]
pub(super) struct Propagation {
    /// The offset in each broker's last heartbeat.
    pub replayed: SortedMap<BrokerId, Offset>,
    /// Oldest first.
    held: VecDeque<Held>,
}

#[derive(Clone)]
struct Held {
    end: Offset,
    deadline: Instant,
    token: ReplyToken,
    reply: Reply,
}

impl Propagation {
    /// Holds a reply until the brokers have replayed the log up to `end`.
    pub fn hold(&mut self, now: Instant, end: Offset, token: ReplyToken, reply: Reply) {
        self.held.push_back(Held { end, deadline: now + PROPAGATION_WAIT_MAX, token, reply });
    }

    /// A reply whose wait is over.
    pub fn pop_due(&mut self, now: Instant, image: &MetadataImage) -> Option<(ReplyToken, Reply)> {
        let held = self.held.pop_front_if(|held| {
            let has_replayed = |id| self.replayed.get(&id).is_some_and(|offset| *offset >= held.end);
            held.deadline <= now
                || image.brokers().all(|(id, broker)| !broker.is_active() || has_replayed(id))
        })?;
        Some((held.token, held.reply))
    }

    pub fn next_deadline(&self) -> Option<Instant> {
        self.held.front().map(|held| held.deadline)
    }
}

impl Broker {
    /// Undoes the stored changes of credentials if this broker is the active controller. Returns true if this broker knows
    /// of none any more. Call it on all brokers until each returns true, and call `poll_output` after each call.
    pub fn reset_credentials(&mut self, now: Instant) -> bool {
        if self.lifecycle.is_halted() {
            return true;
        }
        self.notice_pause(now);
        if self.control.is_active() {
            let records = self.control.controller.reset_credentials();
            self.append(now, records.iter().map(CredentialRecord::encode), None, Vec::new());
        }
        self.settle(now);
        self.has_current_metadata() && self.image.credentials().is_empty()
    }
}

impl Serve<AlterUserScramCredentialsRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: AlterUserScramCredentialsRequest, asked: Asked) {
        let Asked { now, token: outer, version, .. } = asked;
        let (records, response) = self.control.controller.alter_credentials(&request, &self.logins.users);
        let try_again = EnvelopeResponse::default().with_error_code(ErrorCode::NotController.code());
        let end = Offset(self.quorum.log_end_offset().0 + records.len() as i64);
        let token = if records.is_empty() { outer } else { self.token(Origin::Propagating { outer, end }) };
        let reply = Some((token, enveloped(version, response.into()), try_again.into()));
        self.append(now, records.iter().map(CredentialRecord::encode), reply, Vec::new());
    }
}

impl Serve<DescribeUserScramCredentialsRequest, Asked, ()> for Broker {
    fn serve(&mut self, request: DescribeUserScramCredentialsRequest, asked: Asked) {
        let (users, changes) = (&self.logins.users, self.image.credentials());
        let mut names: Vec<&str> = request.users.iter().flatten().map(|user| user.name.as_str()).collect();
        if names.is_empty() {
            names.extend(users.with_credentials(changes).iter().copied());
        }
        let mut counts: SortedMap<&str, usize> = SortedMap::new();
        names.iter().for_each(|name| *counts.entry(name).or_default() += 1);
        let results = names.iter().filter_map(|&name| {
            let result = DescribeUserScramCredentialsResult::default().with_user(name.to_owned().into());
            let infos = ScramMechanism::ALL.into_iter().filter_map(|mechanism| {
                let iterations = users.iterations(changes, name, mechanism)?.cast_signed();
                Some(CredentialInfo { mechanism: mechanism.code(), iterations })
            });
            let (error, text) = match counts.remove(name)? {
                1 if users.has_credential(changes, name) => {
                    return Some(result.with_credential_infos(infos.collect()));
                }
                1 => {
                    (ErrorCode::ResourceNotFound, "Attempt to describe a user credential that does not exist")
                }
                _ => (
                    ErrorCode::DuplicateResource,
                    "Cannot describe SCRAM credentials for the same user twice in a single request",
                ),
            };
            Some(
                result
                    .with_error_code(error.code())
                    .with_error_message(Some(format!("{text}: {name}").into())),
            )
        });
        let response = DescribeUserScramCredentialsResponse::default().with_results(results.collect());
        self.fx.reply(asked.token, response);
    }
}
