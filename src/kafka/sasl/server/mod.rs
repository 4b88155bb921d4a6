//! The broker's side of one connection's login. It gets all of the client's bytes until the login
//! has succeeded, so the broker never sees a request that came without one.
//!
//! | state | the client may send | next state |
//! |---|---|---|
//! | start | one ApiVersions in a supported version | start |
//! | | SaslHandshake with a known mechanism | exchange |
//! | exchange | the mechanism's tokens: in SaslAuthenticate, or as bare frames after version 0 of the handshake | exchange, or ended |
//! | ended | | |
//!
//! Anything else ends the login with a refusal.

mod exchange;
#[cfg(test)]
mod tests;

use bytes::{Buf, Bytes, BytesMut};

use tabmq_protocol::messages::{ApiVersionsRequest, ApiVersionsResponse};
use tabmq_protocol::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
use tabmq_protocol::{
    ApiKey, DecodeError, ErrorCode, Refuse, Request, RequestFrame, Response, SECURITY_BYTES_MAX,
    StrBytes, decode_request, encode_response,
};

use crate::Mechanism;
use crate::users::{Changes, ConfiguredUsers};
use exchange::{Exchange, Outcome};
pub use exchange::{Need, Nonce};

const MALFORMED: &str = "the client sent a malformed or unexpected request before its login";
const WRONG_LENGTH: &str =
    "the client sent a frame with a negative length, or above 512 KiB, before its login";
const UNKNOWN_MECHANISM: &str = "the client asked for an unsupported SASL mechanism";
const NOT_AUTHENTICATED: &str = "the client's login failed";

/// What a login knows of its broker.
pub struct Context<'a> {
    /// The users with passwords.
    pub users: &'a ConfiguredUsers,
    /// The stored changes of credentials. `None` while the broker's metadata may be out of date.
    pub changes: Option<&'a Changes>,
    /// Answers ApiVersions in this version.
    pub api_versions: &'a dyn Fn(&ApiVersionsRequest, i16) -> ApiVersionsResponse,
}

/// The broker's next action. Frames begin with their length.
#[derive(Clone)]
pub enum Step {
    /// Call `next` again when this need is met.
    Wait(Need),
    /// Send this frame, and call `next` again.
    Send(Bytes),
    /// The login has succeeded.
    Accepted {
        /// The last frame for the client.
        frame: Bytes,
        /// The user's name.
        user: String,
        /// The bytes that the client has sent after its login.
        unread: Bytes,
    },
    /// Close the connection.
    Refused {
        /// The last frame for the client.
        frame: Option<Bytes>,
        /// The reason, for the broker's operator. It contains nothing that the client has sent.
        reason: &'static str,
    },
}

/// The broker's state of one connection's login. It has no `Debug`, because its bytes may contain a
/// password.
#[derive(Clone)]
pub struct Login {
    unread: BytesMut,
    nonce: Nonce,
    state: State,
}

#[derive(Clone)]
enum State {
    Start { has_versions: bool },
    Exchange { exchange: Exchange, is_bare: bool },
    Ended,
}

impl Login {
    /// The login of a new connection.
    pub fn new(nonce: Nonce) -> Self {
        Self {
            unread: BytesMut::new(),
            nonce,
            state: State::Start {
                has_versions: false,
            },
        }
    }

    /// Takes bytes from the client, in pieces of any size. After the end of the login they are
    /// dropped.
    pub fn receive(&mut self, bytes: &[u8]) {
        if !matches!(self.state, State::Ended) {
            self.unread.extend_from_slice(bytes);
        }
    }

    /// The number of bytes that were received and not used yet.
    pub fn held_bytes(&self) -> usize {
        self.unread.len()
    }

    /// The client's next frame, if it is a SaslHandshake or a SaslAuthenticate that is due.
    pub fn next_request(&self) -> Option<RequestFrame> {
        let key = match self.state {
            State::Start { .. } => ApiKey::SaslHandshake,
            State::Exchange { is_bare: false, .. } => ApiKey::SaslAuthenticate,
            _ => return None,
        };
        let (length, rest) = self.unread.split_first_chunk()?;
        let frame = rest.get(..u32::from_be_bytes(*length) as usize)?;
        frame
            .starts_with(&(key as i16).to_be_bytes())
            .then(|| decode_request(Bytes::copy_from_slice(frame)))?
            .ok()
    }

    /// Handles the client's next frame.
    pub fn next(&mut self, context: &Context<'_>) -> Step {
        let Some(length) = self
            .unread
            .first_chunk()
            .map(|length| u32::from_be_bytes(*length) as usize)
        else {
            return Step::Wait(Need::Bytes);
        };

        let mut step = if length > SECURITY_BYTES_MAX {
            refused(None, WRONG_LENGTH)
        } else if let Some(frame) = self.unread.get(4..4 + length) {
            self.handle(Bytes::copy_from_slice(frame), context)
                .unwrap_or(refused(None, MALFORMED))
        } else {
            Step::Wait(Need::Bytes)
        };

        match &mut step {
            Step::Wait(_) => {}
            Step::Send(_) => self.unread.advance(4 + length),
            Step::Accepted { unread, .. } => *unread = self.end().slice(4 + length..),
            Step::Refused { .. } => drop(self.end()),
        }
        step
    }

    fn end(&mut self) -> Bytes {
        self.state = State::Ended;
        std::mem::take(&mut self.unread).freeze()
    }

    /// Handles one frame. `None` if it is refused without a response.
    fn handle(&mut self, frame: Bytes, context: &Context<'_>) -> Option<Step> {
        match &mut self.state {
            State::Start {
                has_versions: false,
            } if frame.starts_with(&(ApiKey::ApiVersions as i16).to_be_bytes()) => {
                self.api_versions(frame, context)
            }
            State::Start { .. } => self.handshake(&self.next_request()?),
            State::Exchange {
                exchange,
                is_bare: true,
            } => {
                let outcome = exchange.advance(&frame, context.users, context.changes, &self.nonce);
                let bare = |token: String| {
                    [&(token.len() as u32).to_be_bytes(), token.as_bytes()]
                        .concat()
                        .into()
                };
                Some(step_of(outcome, bare, |_| None))
            }
            State::Exchange {
                exchange,
                is_bare: false,
            } => {
                let request = decode_request(frame).ok()?;
                let Request::SaslAuthenticate(body) = &request.body else {
                    return out_of_turn(&request);
                };
                let outcome = exchange.advance(
                    &body.auth_bytes,
                    context.users,
                    context.changes,
                    &self.nonce,
                );
                let respond = |token: String| {
                    let response = SaslAuthenticateResponse::default()
                        .with_error_message(Some(StrBytes::default()));
                    response_to(&request, response.with_auth_bytes(token.into()))
                };
                Some(step_of(outcome, respond, |text| {
                    request.refuse(ErrorCode::SaslAuthenticationFailed, text)
                }))
            }
            State::Ended => None,
        }
    }

    fn api_versions(&mut self, frame: Bytes, context: &Context<'_>) -> Option<Step> {
        let (version, correlation_id, response) = match decode_request(frame) {
            Ok(request) => {
                let Request::ApiVersions(body) = &request.body else {
                    return None;
                };
                (
                    request.version,
                    request.correlation_id,
                    (context.api_versions)(body, request.version),
                )
            }
            // The response has version 0, so that the client can fall back (KIP-511).
            Err(DecodeError::UnsupportedVersion { correlation_id, .. }) => (
                0,
                correlation_id,
                ApiVersionsRequest::default().refuse(0, ErrorCode::UnsupportedVersion, ""),
            ),
            Err(_) => return None,
        };

        self.state = State::Start {
            has_versions: response.error_code == 0,
        };
        encode_response(version, correlation_id, response.into())
            .ok()
            .map(Step::Send)
    }

    fn handshake(&mut self, request: &RequestFrame) -> Option<Step> {
        let Request::SaslHandshake(body) = &request.body else {
            return None;
        };

        let names = Mechanism::ALL.map(|mechanism| mechanism.name().into());
        let response = SaslHandshakeResponse::default().with_mechanisms(names.into());
        let Some(mechanism) = Mechanism::from_name(&body.mechanism) else {
            let response = response.with_error_code(ErrorCode::UnsupportedSaslMechanism.code());
            return Some(refused(
                Some(response_to(request, response)),
                UNKNOWN_MECHANISM,
            ));
        };

        self.state = State::Exchange {
            exchange: Exchange::First(mechanism),
            is_bare: request.version == 0,
        };
        Some(Step::Send(response_to(request, response)))
    }
}

fn response_to(request: &RequestFrame, body: impl Into<Response>) -> Bytes {
    // Encoding fails only for a text above 32 kB, and these responses have only fixed texts.
    encode_response(request.version, request.correlation_id, body.into()).expect("it fits")
}

fn refused(frame: Option<Bytes>, reason: &'static str) -> Step {
    Step::Refused { frame, reason }
}

/// Turns the outcome of a token into the broker's next step. `respond` makes the frame for a token,
/// and `refuse` makes the frame for the text of a refusal.
fn step_of(
    outcome: Outcome,
    respond: impl Fn(String) -> Bytes,
    refuse: impl Fn(&str) -> Option<Bytes>,
) -> Step {
    match outcome {
        Outcome::Wait(need) => Step::Wait(need),
        Outcome::Challenge(token) => Step::Send(respond(token)),
        Outcome::Accepted { user, token } => Step::Accepted {
            frame: respond(token),
            user,
            unread: Bytes::new(),
        },
        Outcome::Refused(text) => refused(refuse(&text), NOT_AUTHENTICATED),
    }
}

/// Refuses a request that came in place of a token.
fn out_of_turn(request: &RequestFrame) -> Option<Step> {
    if matches!(&request.body, Request::Produce(produce) if produce.acks == 0) {
        return None;
    }
    Some(refused(
        request.refuse(
            ErrorCode::IllegalSaslState,
            &unexpected_request_message(request.key.name()),
        ),
        MALFORMED,
    ))
}

/// Kafka's message for a request that came during the login. It writes `API_VERSIONS` for
/// `ApiVersions`.
fn unexpected_request_message(api: &str) -> String {
    let mut name = String::new();
    for letter in api.chars() {
        name.extend((letter.is_ascii_uppercase() && !name.is_empty()).then_some('_'));
        name.push(letter.to_ascii_uppercase());
    }
    format!("Unexpected Kafka request of type {name} during SASL authentication.")
}
