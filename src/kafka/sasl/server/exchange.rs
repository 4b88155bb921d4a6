//! The server's side of PLAIN (RFC 4616) and SCRAM (RFC 5802). The refusals have Kafka's texts.

use crate::scram::{ITERATIONS_MIN, Keys, from_base64, to_base64, unescape_name};
use crate::users::{Change, Changes, ConfiguredUsers, change_of};
use crate::{Mechanism, ScramMechanism};

const AUTHORIZATION_ID_MISMATCH: &str =
    "Authentication failed: Client requested an authorization id that is different from username";

/// Cryptographically random bytes for one login.
pub type Nonce = [u8; 18];

/// What a login needs before it can go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Need {
    /// More bytes from the client.
    Bytes,
    /// The stored changes of credentials, which the broker has not replayed yet.
    Changes,
    /// A call of [`ConfiguredUsers::derive_keys`] with these arguments.
    Keys(String, ScramMechanism),
}

/// The result of a client's token.
pub(super) enum Outcome {
    /// The token was not used. Pass it again later.
    Wait(Need),
    Challenge(String),
    Accepted {
        user: String,
        token: String,
    },
    Refused(String),
}

/// The state of an exchange: which token the client must send next.
#[derive(Clone)]
pub(super) enum Exchange {
    First(Mechanism),
    Proof(Box<Challenge>),
}

/// The state that the server keeps from SCRAM's first round, to check the client's proof.
#[derive(Clone)]
pub(super) struct Challenge {
    mechanism: ScramMechanism,
    user: String,
    /// The client's nonce, followed by the server's.
    nonce: String,
    /// The auth message without the client's last message.
    auth_message: String,
    /// The keys of a stored credential. `None` for a user with a configured password.
    stored_keys: Option<Keys>,
}

impl Exchange {
    pub(crate) fn advance(
        &mut self,
        token: &[u8],
        users: &ConfiguredUsers,
        changes: Option<&Changes>,
        nonce: &Nonce,
    ) -> Outcome {
        let (mechanism, outcome) = match (&*self, changes) {
            (Self::First(Mechanism::Plain), _) => return plain(token, users),
            (Self::First(_), None) => return Outcome::Wait(Need::Changes),
            (&Self::First(Mechanism::Scram(mechanism)), Some(changes)) => (
                mechanism,
                self.challenge(mechanism, token, users, changes, nonce),
            ),
            (Self::Proof(challenge), _) => (challenge.mechanism, challenge.verify(token, users)),
        };
        outcome.unwrap_or_else(|| {
            let name = Mechanism::Scram(mechanism).name();
            Outcome::Refused(format!(
                "Authentication failed during authentication due to invalid credentials with SASL mechanism {name}"
            ))
        })
    }

    /// Answers `client-first-message`. `None` if that is malformed, or names an unknown user.
    fn challenge(
        &mut self,
        mechanism: ScramMechanism,
        token: &[u8],
        users: &ConfiguredUsers,
        changes: &Changes,
        own_nonce: &Nonce,
    ) -> Option<Outcome> {
        // The GS2 header's `n` means that the client uses no channel binding.
        let (identity, bare) = str::from_utf8(token)
            .ok()?
            .strip_prefix("n,")?
            .split_once(',')?;
        let identity = if identity.is_empty() {
            None
        } else {
            Some(value_of(identity, "a=")?)
        };

        let mut attributes = bare.split(',').peekable();
        attributes.next_if(|reserved| value_of(reserved, "m=").is_some());
        let escaped = value_of(attributes.next()?, "n=")?;
        let client_nonce = value_of(attributes.next()?, "r=")?;
        let is_delegation_token =
            attributes.any(|extension| extension.eq_ignore_ascii_case("tokenauth=true"));
        if is_delegation_token || !client_nonce.bytes().all(|byte| byte.is_ascii_graphic()) {
            return None;
        }

        let user = unescape_name(escaped)?;
        let (salt, iterations, stored_keys) = match change_of(changes, &user, mechanism) {
            Some(Change::Set(stored)) => (
                stored.salt.clone(),
                stored.iterations,
                Some(stored.keys.clone()),
            ),
            None if users.has_scram(&user, mechanism) => {
                (users.salt(&user, mechanism), ITERATIONS_MIN, None)
            }
            _ => return None,
        };
        if identity.is_some_and(|identity| identity != escaped) {
            return Some(Outcome::Refused(AUTHORIZATION_ID_MISMATCH.to_owned()));
        }

        // Eighteen bytes need no padding, whose `=` some clients can't parse.
        let nonce = format!("{client_nonce}{}", to_base64(own_nonce));
        let server_first = format!("r={nonce},s={},i={iterations}", to_base64(&salt));
        let auth_message = format!("{bare},{server_first},");
        *self = Self::Proof(Box::new(Challenge {
            mechanism,
            user,
            nonce,
            auth_message,
            stored_keys,
        }));
        Some(Outcome::Challenge(server_first))
    }
}

impl Challenge {
    /// Answers `client-final-message`. `None` if that is malformed, or its proof is wrong.
    fn verify(&self, token: &[u8], users: &ConfiguredUsers) -> Option<Outcome> {
        let (without_proof, proof) = str::from_utf8(token).ok()?.rsplit_once(",p=")?;
        let proof = from_base64(proof)?;
        let echoed = value_of(without_proof.strip_prefix("c=")?.split(',').nth(1)?, "r=")?;
        // Only the end must match, because librdkafka before 2.6.1 sends its own nonce twice.
        if !echoed.ends_with(&self.nonce) {
            return None;
        }

        let mechanism = self.mechanism;
        let user = self.user.clone();
        let Some(keys) = self.stored_keys.as_ref().or(users.keys(&user, mechanism)) else {
            return users
                .has_scram(&user, mechanism)
                .then_some(Outcome::Wait(Need::Keys(user, mechanism)));
        };

        let auth_message = [self.auth_message.as_bytes(), without_proof.as_bytes()].concat();
        mechanism
            .verify_proof(keys, &auth_message, &proof)
            .then(|| {
                let token = format!(
                    "v={}",
                    to_base64(mechanism.server_signature(keys, &auth_message).expose())
                );
                Outcome::Accepted { user, token }
            })
    }
}

/// The value of a SCRAM attribute, which must not be empty.
fn value_of<'a>(attribute: &'a str, prefix: &str) -> Option<&'a str> {
    attribute
        .strip_prefix(prefix)
        .filter(|value| !value.is_empty())
}

fn plain(token: &[u8], users: &ConfiguredUsers) -> Outcome {
    let fields: Vec<&[u8]> = token.splitn(4, |byte| *byte == 0).collect();
    let refusal = match fields[..] {
        [_, [], _] => "Authentication failed: username not specified",
        [_, _, []] => "Authentication failed: password not specified",
        [identity, name, password] => {
            match str::from_utf8(name)
                .ok()
                .filter(|name| users.has_password(name, password))
            {
                None => "Authentication failed: Invalid username or password",
                Some(_) if !identity.is_empty() && identity != name => AUTHORIZATION_ID_MISMATCH,
                Some(user) => {
                    return Outcome::Accepted {
                        user: user.to_owned(),
                        token: String::new(),
                    };
                }
            }
        }
        _ => &format!(
            "Invalid SASL/PLAIN response: expected 3 tokens, got {}",
            fields.len()
        ),
    };
    Outcome::Refused(refusal.to_owned())
}
