//! The server's end of a connection, whatever its dialect: the login, sessions, links and flow
//! control.
//!
//! A dialect calls `read` for each frame, and after that and any other call it handles all that
//! `pop_request` gives. A call about a link that has ended does nothing. The server uses the
//! client's numbers for channels and handles.
//!
//! The phases follow each other in their order. Any error of the client's frames closes the
//! connection, with the cause.

mod handshake;
mod incoming;
mod links;
mod outgoing;
mod session;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
/// The bytes, heartbeats and time-outs of a socket. AMQP means something else by a link.
pub use tabmq_jms::Link as Socket;

use crate::error::{Condition, Error};
use crate::frame::{self, Frame};
use crate::limits::{FRAME_BYTES_MIN, UNSENT_BYTES_MAX};
use crate::performatives::{Attach, Open, State};
use crate::types::{Value, code};
pub(crate) use handshake::warn_of_skipped_login;
use session::{Link, Session};

/// Identifies a link within its connection. Ids start at 1, and are never reused.
pub(crate) type LinkId = u32;

/// What a dialect offers.
#[derive(Debug, Clone)]
pub(crate) struct Offer {
    pub channel_max: u16,
    pub handle_max: u32,
    /// The most bytes of a client's message, with all its sections.
    pub message_bytes_max: usize,
    /// True if the host reports when the client ends, so that the client needs no heartbeats.
    pub is_in_process: bool,
}

/// What a dialect must do.
#[derive(Debug, Clone)]
pub(crate) enum Request {
    /// The client has skipped SASL, and the socket is closed. Call `warn_of_skipped_login`.
    SkippedLogin,
    /// The user and the password, or none for ANONYMOUS. Call `answer_login` before the next
    /// `read`.
    Login(Option<(String, Bytes)>),
    /// Call `open` or `close` before the next `read`.
    Open(Open),
    /// Call `accept` or `detach`, now or later.
    Attach(LinkId, Box<Attach>),
    /// A whole message. Call `settle` if it has an id, now or later.
    Message {
        link: LinkId,
        id: Option<u32>,
        transaction: Option<Bytes>,
        payload: Bytes,
    },
    /// `credit` or `is_draining` may have changed.
    Credit(LinkId),
    /// The client has settled these messages, given by their tokens for `send`. Without an outcome,
    /// the source's default applies.
    Settled(LinkId, Vec<u64>, State),
    /// The link has ended, or its session or connection. Call `detach`, now or later. `is_closed`:
    /// the client ends it for good.
    Detach { link: LinkId, is_closed: bool },
    /// The client closes, and all links have had their `Detach`. Call `close`, now or later.
    Close,
}

/// How far a connection has got in its handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    SaslHeader,
    Login,
    Header,
    /// The server has not sent its open.
    Opening,
    Open,
    Closed,
}

/// The server's end of an AMQP 1.0 connection. It turns frames into `Request`s for a dialect, and
/// the dialect's calls into frames.
#[derive(Debug, Clone)]
pub(crate) struct Endpoint {
    offer: Offer,
    phase: Phase,
    /// The client's limit.
    frame_bytes_max: u32,
    sessions: SortedMap<u16, Session>,
    /// The channels whose sessions the server has ended, until the client's `end` arrives.
    ending: Vec<u16>,
    links: SortedMap<LinkId, Link>,
    last_link: LinkId,
    /// The bytes of incomplete messages.
    partial_bytes: usize,
    /// The last disposition that accepted messages.
    accepted: Option<incoming::Accepted>,
    requests: VecDeque<Request>,
}

impl Endpoint {
    pub(crate) fn new(offer: Offer) -> Self {
        Self {
            offer,
            phase: Phase::SaslHeader,
            frame_bytes_max: FRAME_BYTES_MIN,
            sessions: SortedMap::new(),
            ending: Vec::new(),
            links: SortedMap::new(),
            last_link: 0,
            partial_bytes: 0,
            accepted: None,
            requests: VecDeque::new(),
        }
    }

    /// Handles the next frame. False if the input has no whole one, or is not read any more.
    pub(crate) fn read(&mut self, now: Instant, socket: &mut Socket) -> bool {
        socket.is_open()
            && self.try_read(now, socket).unwrap_or_else(|error| {
                self.close(Some(&error), socket);
                true
            })
    }

    pub(crate) fn pop_request(&mut self) -> Option<Request> {
        self.requests.pop_front()
    }

    /// Closes the socket. The dialect gets no `Detach` for the links that end with it.
    pub(crate) fn close(&mut self, error: Option<&Error>, socket: &mut Socket) {
        if self.phase == Phase::Opening {
            let failed = (
                Value::symbol("amqp:connection-establishment-failed"),
                Value::Bool(true),
            );
            self.open(&[], vec![failed], socket);
        }
        if self.phase == Phase::Open {
            write(
                socket,
                0,
                code::CLOSE,
                Vec::from_iter(error.map(Error::to_value)),
            );
        }
        *self = Self {
            phase: Phase::Closed,
            ..Self::new(self.offer.clone())
        };
        socket.close();
    }

    fn try_read(&mut self, now: Instant, socket: &mut Socket) -> Result<bool, Error> {
        if matches!(self.phase, Phase::SaslHeader | Phase::Header) {
            return Ok(self.read_header(socket));
        }
        let Some(length) = frame::measure(&socket.input)? else {
            return Ok(false);
        };
        if socket.output.len() > UNSENT_BYTES_MAX {
            let text = format!("the client has left more than {UNSENT_BYTES_MAX} bytes unread");
            return Err(Condition::RESOURCE_LIMIT_EXCEEDED.because(text));
        }
        if let Some(frame) = frame::read(&socket.take(length))? {
            self.handle(now, frame, socket)?;
        }
        Ok(true)
    }

    fn handle(&mut self, now: Instant, frame: Frame, socket: &mut Socket) -> Result<(), Error> {
        let Frame {
            channel,
            performative: fields,
            payload,
        } = frame;
        if fields.code != code::CLOSE && self.ending.contains(&channel) {
            self.ending
                .retain(|other| *other != channel || fields.code != code::END);
            return Ok(());
        }
        match (self.phase, fields.code) {
            (Phase::Login, code::SASL_INIT) => self.read_login(now, &fields, socket),
            (Phase::Opening, code::OPEN) => self.read_open(fields, socket)?,
            (Phase::Open, code::BEGIN) => self.begin(channel, &fields, socket)?,
            (Phase::Open, code::ATTACH) => self.attach(channel, fields, socket)?,
            (Phase::Open, code::FLOW) => self.flow(channel, &fields, socket)?,
            (Phase::Open, code::TRANSFER) => self.transfer(channel, fields, payload, socket)?,
            (Phase::Open, code::DISPOSITION) => self.disposition(channel, fields, socket)?,
            (Phase::Open, code::DETACH) => self.read_detach(channel, &fields)?,
            (Phase::Open, code::END) => {
                self.end(channel)?;
                write(socket, channel, code::END, Vec::new());
            }
            (Phase::Open, code::CLOSE) => {
                for channel in Vec::from_iter(self.sessions.keys().copied()) {
                    self.end(channel)?;
                }
                self.requests.push_back(Request::Close);
                socket.drain(now);
            }
            (_, code) => {
                return Err(
                    Condition::ILLEGAL_STATE.because(format!("unexpected performative {code:#x}"))
                );
            }
        }
        Ok(())
    }
}

fn write(socket: &mut Socket, channel: u16, code: u64, fields: Vec<Value>) {
    frame::write(&mut socket.output, channel, code, fields, &[]);
}
