//! Connections that must log in. Until a login has succeeded, its client's bytes go to
//! `tabmq_sasl::server::Login` and never reach `Connections`.
//!
//! Deriving the SCRAM keys of a configured user takes milliseconds. The broker derives one in each
//! `Input::Tick`, so that heartbeats get through while many clients log in.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::sorted::{SortedMap, sort_short};
use tabmq_base::time::{Duration, Instant, Timers, earliest};
use tabmq_effects::Reply;
use tabmq_protocol::messages::{SaslAuthenticateRequest, SaslHandshakeRequest};
use tabmq_protocol::{ApiKey, ErrorCode, Refuse, RequestFrame, Serve, encode_request};
use tabmq_sasl::server::{Context, Login, Need, Nonce, Step};
use tabmq_sasl::users::ConfiguredUsers;

use super::connections::{Conn, RequestSlot};
use super::faults::{self, Fault};
use super::{Broker, RequestContext, api_versions};

/// The time from a connection's start to the end of its login.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(10);
/// Kafka's default of `connection.failed.authentication.delay.ms`.
const REFUSAL_DELAY: Duration = Duration::from_millis(100);
/// The limit for the buffered bytes of all logins. Above this, the connections with the most are
/// closed.
const HELD_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The broker's configured users, and the connections that have not logged in yet.
#[derive(Clone, Default)]
pub(super) struct Logins {
    pub users: ConfiguredUsers,
    pending: SortedMap<Conn, PendingLogin>,
    /// Connections that are served without a login, but may begin one.
    offered: SortedMap<Conn, Nonce>,
    /// When to close each pending connection. One that waits for keys has no deadline, because its
    /// client is not late.
    deadlines: Timers<Conn>,
    waiting_for_keys: VecDeque<Conn>,
    waiting_for_metadata: Vec<Conn>,
    /// Bytes received since `limit_login_bytes` last added them up.
    unchecked_bytes: usize,
}

/// A login that has not succeeded yet.
#[derive(Clone)]
struct PendingLogin {
    login: Login,
    state: State,
    /// True if the next request was checked for faults. After a wait the login reads the same
    /// request again, and a fault must count it once.
    is_past_faults: bool,
}

/// What a pending login waits for.
#[derive(Clone)]
enum State {
    Waits(Need),
    /// The client must take its responses first.
    Blocked,
    /// An injected fault holds the next request back until the deadline.
    Delayed,
    /// The last frame is sent at the deadline.
    Refused {
        frame: Option<Bytes>,
        reason: &'static str,
    },
}

impl Logins {
    pub(crate) fn is_pending(&self, conn: Conn) -> bool {
        self.pending.contains_key(&conn)
    }

    /// True if the login can't use more bytes from its client yet, and would only buffer them.
    pub(crate) fn is_behind(&self, conn: Conn) -> bool {
        self.pending
            .get(&conn)
            .is_some_and(|pending| !matches!(pending.state, State::Waits(Need::Bytes)))
    }

    pub(crate) fn closed(&mut self, conn: Conn) {
        self.pending.remove(&conn);
        self.offered.remove(&conn);
        self.deadlines.cancel(&conn);
    }

    /// The time of a pause does not count against the clients.
    pub(crate) fn time_jumped(&mut self, late: Duration) {
        self.deadlines.postpone(late);
    }

    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        earliest(
            self.deadlines.next(),
            self.waiting_for_keys.front().map(|_| Instant(0)),
        )
    }
}

impl Broker {
    /// If this client sends SaslHandshake, it must complete the login. Call it right after
    /// `Input::Opened`.
    pub fn offer_login(&mut self, conn: Conn, nonce: Nonce) {
        if self.connections.is_open(conn) {
            self.logins.offered.insert(conn, nonce);
        }
    }

    /// Sets the users that have passwords. All brokers of a cluster must get the same ones.
    pub fn set_users(&mut self, users: ConfiguredUsers) {
        self.control.controller.set_users(users.clone());
        self.logins.users = users;
    }

    /// Serves nothing on a client's connection until it has logged in. Call it right after
    /// `Input::Opened`.
    pub fn require_login(&mut self, now: Instant, conn: Conn, nonce: Nonce) {
        if self.connections.is_open(conn) {
            let login = Login::new(nonce);
            let state = State::Waits(Need::Bytes);
            self.logins.pending.insert(
                conn,
                PendingLogin {
                    login,
                    state,
                    is_past_faults: false,
                },
            );
            self.logins.deadlines.set(conn, now + LOGIN_TIMEOUT);
        }
    }

    /// Takes bytes of a connection whose login is pending.
    pub(super) fn login_received(&mut self, now: Instant, conn: Conn, bytes: &[u8]) {
        let Some(pending) = self.logins.pending.get_mut(&conn) else {
            return;
        };
        pending.login.receive(bytes);
        self.logins.unchecked_bytes += bytes.len();
        self.resume_login(now, conn);
        if self.logins.unchecked_bytes >= HELD_BYTES_MAX / 4 {
            self.limit_login_bytes();
        }
    }

    /// Continues a login that has waited for its client.
    pub(super) fn resume_login(&mut self, now: Instant, conn: Conn) {
        if let Some(PendingLogin {
            state: State::Waits(Need::Bytes) | State::Blocked,
            ..
        }) = self.logins.pending.get(&conn)
        {
            self.advance_login(now, conn);
        }
    }

    /// Continues the logins that wait for keys, up to the first whose keys have to be derived.
    pub(super) fn derive_next_keys(&mut self, now: Instant) {
        while let Some(conn) = self.logins.waiting_for_keys.pop_front() {
            if let Some(PendingLogin {
                state: State::Waits(Need::Keys(user, mechanism)),
                ..
            }) = self.logins.pending.get(&conn)
            {
                let took_time = self.logins.users.derive_keys(user, *mechanism);
                self.advance_login(now, conn);
                if took_time {
                    return;
                }
            }
        }
    }

    /// Continues the logins that have waited for metadata, and closes the connections whose time is
    /// over.
    pub(super) fn tick_logins(&mut self, now: Instant) {
        if self.has_current_metadata() {
            for conn in std::mem::take(&mut self.logins.waiting_for_metadata) {
                self.advance_login(now, conn);
            }
        }

        while let Some(conn) = self.logins.deadlines.pop_due(now) {
            if let Some(PendingLogin {
                state: State::Delayed,
                ..
            }) = self.logins.pending.get(&conn)
            {
                self.logins.deadlines.set(conn, now + LOGIN_TIMEOUT);
                self.advance_login(now, conn);
                continue;
            }

            let reason = match self
                .logins
                .pending
                .remove(&conn)
                .map(|pending| pending.state)
            {
                Some(State::Refused { frame, reason }) => {
                    frame
                        .into_iter()
                        .for_each(|frame| self.connections.send_frame(conn, frame));
                    reason
                }
                Some(State::Waits(Need::Changes)) => {
                    "the broker has no current metadata to check a SCRAM login"
                }
                _ => "the client did not log in within 10 s",
            };
            self.connections.refuse(conn, reason.to_owned());
        }
    }

    /// True if the request is the handshake of an offered login, which then answers it.
    pub(super) fn begins_offered_login(
        &mut self,
        now: Instant,
        slot: RequestSlot,
        request: &RequestFrame,
    ) -> bool {
        let RequestFrame {
            key,
            version,
            correlation_id,
            client_id,
            body,
        } = request;
        if *key == ApiKey::SaslHandshake
            && let Some(nonce) = self.logins.offered.remove(&slot.conn)
            && let Ok(frame) = encode_request(
                *version,
                *correlation_id,
                client_id.as_deref(),
                body.clone(),
            )
        {
            self.connections.reply(slot, Reply::None);
            self.require_login(now, slot.conn, nonce);
            self.login_received(now, slot.conn, &frame);
            return true;
        }
        false
    }

    /// False after a start or a pause, when the image may still have a credential that was changed
    /// since.
    pub(super) fn has_current_metadata(&self) -> bool {
        self.caught_up && !self.replicas.is_suspended()
    }

    fn advance_login(&mut self, now: Instant, conn: Conn) {
        let changes = self
            .has_current_metadata()
            .then(|| self.image.credentials());
        let Some(pending) = self.logins.pending.get_mut(&conn) else {
            return;
        };
        let context = Context {
            users: &self.logins.users,
            changes,
            api_versions: &|request, version| {
                api_versions::answer(request, version, &self.config, &self.image, self.replayed)
            },
        };

        pending.state = loop {
            let request = if pending.is_past_faults {
                None
            } else {
                pending.login.next_request()
            };
            pending.is_past_faults |= request.is_some();
            let fault = request.and_then(|request| {
                let client_id = request.client_id.as_deref().unwrap_or_default();
                Some((self.faults.take(request.key, client_id)?, request))
            });

            let refused = |frame| Step::Refused {
                frame,
                reason: "an injected fault ended the login",
            };
            let step = match fault {
                Some((Fault::Error(error), request)) => {
                    refused(request.refuse(error, faults::MESSAGE))
                }
                Some((Fault::LostResponse, _)) => refused(None),
                Some((Fault::Delay(delay), _)) => {
                    self.logins.deadlines.set(conn, now + delay);
                    break State::Delayed;
                }
                None => pending.login.next(&context),
            };

            match step {
                Step::Send(frame) => {
                    pending.is_past_faults = false;
                    self.connections.send_frame(conn, frame);
                    if self.connections.has_full_send_buffer(conn) {
                        break State::Blocked;
                    }
                }
                Step::Wait(need) => {
                    match need {
                        Need::Bytes => {}
                        Need::Changes => self.logins.waiting_for_metadata.push(conn),
                        Need::Keys(..) => {
                            self.logins.deadlines.cancel(&conn);
                            self.logins.waiting_for_keys.push_back(conn);
                        }
                    }
                    break State::Waits(need);
                }
                Step::Refused { frame, reason } => {
                    self.logins.deadlines.set(conn, now + REFUSAL_DELAY);
                    break State::Refused { frame, reason };
                }
                Step::Accepted {
                    frame,
                    user,
                    unread,
                } => {
                    self.logins.closed(conn);
                    self.connections.send_frame(conn, frame);
                    self.connections.logged_in(conn, user);
                    return self.connections.received(conn, unread);
                }
            }
        };
    }

    fn limit_login_bytes(&mut self) {
        let logins = &mut self.logins;
        logins.unchecked_bytes = 0;
        logins
            .waiting_for_metadata
            .retain(|conn| logins.pending.contains_key(conn));

        let mut held: Vec<_> = logins
            .pending
            .iter()
            .map(|(conn, pending)| (pending.login.held_bytes(), *conn))
            .collect();
        let mut total: usize = held.iter().map(|(bytes, _)| bytes).sum();
        sort_short(&mut held, |a, b| a < b);
        while let Some((bytes, conn)) = held.pop().filter(|_| total > HELD_BYTES_MAX) {
            total -= bytes;
            logins.closed(conn);
            let reason = format!(
                "clients that have not logged in are above the limit of {HELD_BYTES_MAX} bytes"
            );
            self.connections.refuse(conn, reason);
        }
    }
}

// SASL requests reach the dispatch only on a connection that needs no login, or has one.
impl Serve<SaslHandshakeRequest, RequestContext, ()> for Broker {
    fn serve(
        &mut self,
        request: SaslHandshakeRequest,
        RequestContext { token, version, .. }: RequestContext,
    ) {
        let response = request.refuse(version, ErrorCode::IllegalSaslState, "");
        self.fx.reply(token, response);
    }
}

impl Serve<SaslAuthenticateRequest, RequestContext, ()> for Broker {
    fn serve(
        &mut self,
        request: SaslAuthenticateRequest,
        RequestContext { token, version, .. }: RequestContext,
    ) {
        let message = "SaslAuthenticate request received after successful authentication";
        let response = request.refuse(version, ErrorCode::IllegalSaslState, message);
        self.fx.reply(token, response);
    }
}
