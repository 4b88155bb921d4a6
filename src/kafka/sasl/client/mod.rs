//! Logs a client's connection in. A [`Login`] sits between the client and the socket, so every
//! client can use it, and so can a proxy that logs in for its clients. The client's requests wait
//! during a login.
//!
//! ```text
//! Handshake ─┬─► Plain ──────────────────────────┬─► Open ─► Handshake …
//!            └─► Challenge ─► Salting ─► Signature ┘
//! ```
//!
//! Every state can also lead to `Closed`. If the broker limits the session (KIP-368), the login is
//! repeated before the first request in the last fifth of that time. Responses to earlier requests
//! still pass meanwhile, so no request is lost or sent twice.
//!
//! The host derives SCRAM's salted password ([`Event::SaltPassword`]). That can take a second, and
//! a host can do it on another thread and share the result between connections.

mod frames;
mod scram;
#[cfg(all(test, not(target_arch = "wasm32")))]
mod tests;

use std::collections::VecDeque;
use std::{fmt, mem};

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant};
use tabmq_protocol::messages::{
    SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest, SaslHandshakeResponse,
};
use tabmq_protocol::typed::{decode_response, encode_request};
use tabmq_protocol::{ApiMessage, ErrorCode, StrBytes};

use crate::scram::to_base64;
use crate::{Mechanism, ScramMechanism, Secret};
use frames::{Frames, Head};
use scram::{ChallengeReceived, FirstMessageSent, ProofSent};

/// The correlation id of the login's requests. Java's client reserves it for SASL, too.
const CORRELATION_ID: i32 = i32::MAX;
/// The version of SaslHandshake and SaslAuthenticate. Every broker since Kafka 2.2 serves it, so
/// the login need not ask for versions.
const VERSION: i16 = 1;
/// The largest response of a login, in bytes.
const RESPONSE_BYTES_MAX: u64 = 65536;
/// Kafka accepts one re-authentication a second.
const SESSION_MS_MIN: u64 = 1000;
const NONCE_BYTES: usize = 24;

/// Who logs in, and how.
#[derive(Debug, Clone)]
pub enum Credentials {
    /// RFC 4616.
    Plain {
        /// The user to act as. Empty for the one who logs in.
        authorization_id: String,
        /// The user's name. None of the three fields may contain a NUL.
        username: String,
        /// Reaches the broker as it is.
        password: Secret,
    },
    /// RFC 5802. The host keeps the password.
    Scram {
        /// The hash function.
        mechanism: ScramMechanism,
        /// The user's name, without SCRAM's escapes.
        username: String,
    },
    /// Asks for a mechanism that does not exist. A broker that wants a login then names its own in
    /// a [`Refusal`].
    Probe,
}

/// Something that the host must act on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Run PBKDF2 on the password, and call [`Login::salted`].
    SaltPassword {
        /// The broker's salt.
        salt: Vec<u8>,
        /// 4,096 to 1,000,000.
        iterations: u32,
    },
    /// Close the connection. Another one would fail in the same way.
    Refused(Refusal),
    /// Close the connection. Another one may work.
    Broken,
}

/// Why a login has failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The reason, for people to read. It may quote the broker, but has no control characters.
    pub reason: String,
    /// The broker's mechanisms in lower case, if it lacks the one that was asked for.
    pub offered: Option<Vec<String>>,
}

/// The bytes of the login itself. A host that does flow control must not count them as the
/// client's.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct OwnBytes {
    /// The bytes of the login's requests.
    pub sent: usize,
    /// The bytes of the responses to them.
    pub received: usize,
}

enum State {
    Handshake,
    Plain,
    Challenge(FirstMessageSent),
    Salting(ChallengeReceived),
    Signature(ProofSent),
    /// The login has succeeded. The value is the time at which the next login is due, if the
    /// session is limited.
    Open(Option<Instant>),
    Closed,
}

/// The login of one connection. After each input, the host takes the bytes for both ends, and then
/// the event.
pub struct Login {
    credentials: Credentials,
    seed: Secret,
    /// How many logins have succeeded.
    sessions: u64,
    state: State,
    requests: Frames,
    responses: Frames,
    for_broker: VecDeque<Bytes>,
    for_client: VecDeque<Bytes>,
    own_bytes: OwnBytes,
    event: Option<Event>,
}

/// Leaves out the buffers, which may hold the password.
impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Login")
            .field("credentials", &self.credentials)
            .finish_non_exhaustive()
    }
}

impl Login {
    /// Starts the login. SCRAM's nonces are derived from `seed`, which must be at least 24 bytes
    /// from a cryptographic random source, and new for each connection.
    pub fn new(credentials: Credentials, seed: Secret) -> Self {
        let mut login = Self {
            credentials,
            seed,
            sessions: 0,
            state: State::Handshake,
            requests: Frames::default(),
            responses: Frames::default(),
            for_broker: VecDeque::new(),
            for_client: VecDeque::new(),
            own_bytes: OwnBytes::default(),
            event: None,
        };
        login.start();
        login
    }

    /// Takes bytes of the client, in pieces of any size.
    pub fn sent(&mut self, now: Instant, bytes: Bytes) {
        if !matches!(self.state, State::Closed) {
            self.requests.push(bytes);
            self.pass_requests(now);
        }
    }

    /// Takes bytes of the broker, in pieces of any size.
    pub fn received(&mut self, now: Instant, bytes: Bytes) {
        if matches!(self.state, State::Closed) {
            return;
        }
        self.responses.push(bytes);
        while let Some(frame) = self.next_response() {
            if let Err(event) = self.on_response(now, frame) {
                self.close(event);
            }
        }
    }

    /// Takes the result of [`Event::SaltPassword`].
    pub fn salted(&mut self, salted_password: &Secret) {
        match mem::replace(&mut self.state, State::Closed) {
            State::Salting(challenged) => {
                let (proven, token) = challenged.prove(salted_password);
                self.authenticate(token.into(), State::Signature(proven));
            }
            other => self.state = other,
        }
    }

    /// The next bytes to write to the socket.
    pub fn pop_for_broker(&mut self) -> Option<Bytes> {
        self.for_broker.pop_front()
    }

    /// The next bytes for the client. There are none before the first login has succeeded.
    pub fn pop_for_client(&mut self) -> Option<Bytes> {
        self.for_client.pop_front()
    }

    /// What has happened since the last call.
    pub fn take_event(&mut self) -> Option<Event> {
        self.event.take()
    }

    /// The login's own bytes since the last call.
    pub fn take_own_bytes(&mut self) -> OwnBytes {
        mem::take(&mut self.own_bytes)
    }

    /// True if the session has no limit, and the host has taken all bytes. It may then connect the
    /// two ends directly.
    pub fn is_finished(&self) -> bool {
        matches!(self.state, State::Open(None))
            && self.for_broker.is_empty()
            && self.for_client.is_empty()
    }

    fn pass_requests(&mut self, now: Instant) {
        match self.state {
            State::Open(None) => self.requests.pass_all(&mut self.for_broker),
            State::Open(Some(due)) => {
                self.requests.pass(|_| now >= due, &mut self.for_broker);
                if now >= due && !self.requests.is_empty() {
                    self.start();
                }
            }
            _ => {}
        }
    }

    /// Passes the client's responses on, and returns the response to the login's own request once
    /// it is complete.
    fn next_response(&mut self) -> Option<Bytes> {
        let is_awaited = match self.state {
            State::Closed => return None,
            State::Open(None) => {
                self.responses.pass_all(&mut self.for_client);
                return None;
            }
            State::Open(_) | State::Salting(_) => false,
            State::Handshake | State::Plain | State::Challenge(_) | State::Signature(_) => true,
        };

        let is_own = |head: Head| is_awaited && head.correlation_id == CORRELATION_ID;
        if self.sessions > 0 {
            self.responses.pass(is_own, &mut self.for_client);
        }

        let head = self.responses.head()?;
        if !is_own(head) || head.length > RESPONSE_BYTES_MAX {
            self.close(Event::Broken);
            return None;
        }
        let frame = self.responses.take(head)?;
        self.own_bytes.received += head.length as usize;
        Some(frame)
    }

    fn on_response(&mut self, now: Instant, frame: Bytes) -> Result<(), Event> {
        let state = mem::replace(&mut self.state, State::Closed);
        if matches!(state, State::Handshake) {
            return self.on_handshake_response(&decode(frame)?);
        }

        let response: SaslAuthenticateResponse = decode(frame)?;
        if response.error_code != 0 {
            return Err(
                match response.error_message.filter(|message| !message.is_empty()) {
                    Some(message) => refused(message.as_str()),
                    None => refused(format!("error {}", response.error_code)),
                },
            );
        }

        match state {
            State::Challenge(started) => {
                let challenged = started.challenged(&response.auth_bytes).map_err(refused)?;
                let salt = challenged.salt.clone();
                let iterations = challenged.iterations;
                self.event = Some(Event::SaltPassword { salt, iterations });
                self.state = State::Salting(challenged);
                return Ok(());
            }
            State::Signature(proven) => proven.verify(&response.auth_bytes).map_err(refused)?,
            State::Plain => {}
            _ => return Err(Event::Broken),
        }

        let lifetime_ms = u64::try_from(response.session_lifetime_ms)
            .ok()
            .filter(|ms| *ms > 0);
        let due =
            lifetime_ms.map(|ms| now + Duration::from_millis((ms - ms / 5).max(SESSION_MS_MIN)));
        self.sessions += 1;
        self.state = State::Open(due);
        self.pass_requests(now);
        Ok(())
    }

    fn start(&mut self) {
        let name = match self.credentials {
            Credentials::Plain { .. } => Mechanism::Plain.name(),
            Credentials::Scram { mechanism, .. } => Mechanism::Scram(mechanism).name(),
            Credentials::Probe => "",
        };
        self.request(
            SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(name)),
        );
        self.state = State::Handshake;
    }

    fn on_handshake_response(&mut self, response: &SaslHandshakeResponse) -> Result<(), Event> {
        match response.error_code {
            0 => {}
            // This broker does not re-authenticate, or not yet. The client opens a new connection.
            _ if self.sessions > 0 => return Err(Event::Broken),
            code if code == ErrorCode::UnsupportedSaslMechanism.code() => {
                let names = response.mechanisms.iter();
                let offered: Vec<String> = names
                    .map(|name| printable(&name.to_ascii_lowercase()))
                    .collect();
                let reason = format!("the broker offers only {}", offered.join(", "));
                return Err(Event::Refused(Refusal {
                    reason,
                    offered: Some(offered),
                }));
            }
            code if code == ErrorCode::IllegalSaslState.code() => {
                return Err(refused("this listener takes no login"));
            }
            code => return Err(refused(format!("error {code}"))),
        }

        match &self.credentials {
            Credentials::Plain {
                authorization_id,
                username,
                password,
            } => {
                let token = [
                    authorization_id.as_bytes(),
                    username.as_bytes(),
                    password.expose(),
                ]
                .join(&0);
                self.authenticate(token.into(), State::Plain);
            }
            Credentials::Scram {
                mechanism,
                username,
            } => {
                let random = mechanism.hmac(&self.seed, &self.sessions.to_be_bytes());
                let (started, token) =
                    FirstMessageSent::new(*mechanism, username, to_base64(&random[..NONCE_BYTES]));
                self.authenticate(token.into(), State::Challenge(started));
            }
            Credentials::Probe => return Err(Event::Broken),
        }
        Ok(())
    }

    fn authenticate(&mut self, token: Bytes, next: State) {
        self.request(SaslAuthenticateRequest::default().with_auth_bytes(token.into()));
        self.state = next;
    }

    fn request(&mut self, body: impl ApiMessage) {
        // Only a string of more than 32 kB can't be written, and the only strings are constants.
        let frame =
            encode_request(VERSION, CORRELATION_ID, Some(""), body).expect("the request is valid");
        self.own_bytes.sent += frame.len();
        self.for_broker.push_back(frame);
    }

    fn close(&mut self, event: Event) {
        self.state = State::Closed;
        self.requests = Default::default();
        self.responses = Default::default();
        self.event = Some(event);
    }
}

fn decode<M: ApiMessage>(frame: Bytes) -> Result<M, Event> {
    let (_, response) =
        decode_response(VERSION, frame).map_err(|_| refused("the broker's answer is cut short"))?;
    Ok(response)
}

fn refused(reason: impl AsRef<str>) -> Event {
    Event::Refused(Refusal {
        reason: printable(reason.as_ref()),
        offered: None,
    })
}

/// Replaces control characters, because a command prints the broker's texts to a terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}
