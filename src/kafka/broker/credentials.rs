//! DescribeUserScramCredentials 0 (KIP-554), and the reset of credentials. The controller serves
//! their changes.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_protocol::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use tabmq_protocol::messages::{
    DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse,
};
use tabmq_protocol::{ErrorCode, Serve};
use tabmq_sasl::ScramMechanism;

use super::{Broker, RequestContext};

impl Broker {
    /// Undoes the stored changes of credentials if this broker is the active controller. Returns
    /// true if this broker knows of none any more. Call it on all brokers until each returns true,
    /// and call `poll_output` after each call.
    pub fn reset_credentials(&mut self, now: Instant) -> bool {
        if self.lifecycle.is_halted() {
            return true;
        }
        self.notice_pause(now);
        if self.control.is_active() {
            let decision = self.control.controller.reset_credentials();
            self.commit(now, None, decision);
        }
        self.settle(now);
        self.has_current_metadata() && self.image.credentials().is_empty()
    }
}

impl Serve<DescribeUserScramCredentialsRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: DescribeUserScramCredentialsRequest, context: RequestContext) {
        let users = &self.logins.users;
        let changes = self.image.credentials();
        let mut names: Vec<&str> = request
            .users
            .iter()
            .flatten()
            .map(|user| user.name.as_str())
            .collect();
        if names.is_empty() {
            names.extend(users.with_credentials(changes).iter().copied());
        }

        let mut counts: SortedMap<&str, usize> = SortedMap::new();
        names
            .iter()
            .for_each(|name| *counts.entry(name).or_default() += 1);
        let results = names.iter().filter_map(|&name| {
            let result =
                DescribeUserScramCredentialsResult::default().with_user(name.to_owned().into());
            let infos = ScramMechanism::ALL.into_iter().filter_map(|mechanism| {
                let iterations = users.iterations(changes, name, mechanism)?.cast_signed();
                Some(CredentialInfo {
                    mechanism: mechanism.code(),
                    iterations,
                })
            });
            let (error, text) = match counts.remove(name)? {
                1 if users.has_credential(changes, name) => {
                    return Some(result.with_credential_infos(infos.collect()));
                }
                1 => (
                    ErrorCode::ResourceNotFound,
                    "Attempt to describe a user credential that does not exist",
                ),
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

        let response =
            DescribeUserScramCredentialsResponse::default().with_results(results.collect());
        self.fx.reply(context.token, response);
    }
}
