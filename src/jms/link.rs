//! The bytes of a socket, its heartbeats, and its end.

use bytes::{Buf, Bytes, BytesMut};
use tabmq_base::time::{Duration, Instant, earliest};

use crate::limits::{DRAIN_TIMEOUT, HANDSHAKE_TIMEOUT, HEARTBEAT_MIN};

/// A shorter frame is copied, so that it holds on to no large buffer.
const COPIED_BELOW: usize = 64 << 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Open,
    /// What the client still sends is dropped.
    Draining,
    Closed,
}

/// What a protocol reads from and writes to.
#[derive(Debug, Clone)]
pub struct Link {
    /// What the client has sent, from the beginning of the next frame.
    pub input: BytesMut,
    /// What is to be sent.
    pub output: Vec<u8>,
    /// True while the server takes no messages.
    pub is_blocked: bool,
    pub(crate) phase: Phase,
    /// The end of the handshake, or of draining.
    timeout: Option<Instant>,
    beat_after: Option<Duration>,
    silence_max: Option<Duration>,
    pub(crate) sent_at: Instant,
    pub(crate) heard_at: Instant,
}

impl Link {
    pub(crate) fn new(now: Instant) -> Self {
        Self {
            input: BytesMut::new(),
            output: Vec::new(),
            is_blocked: false,
            phase: Phase::Open,
            timeout: Some(now + HANDSHAKE_TIMEOUT),
            beat_after: None,
            silence_max: None,
            sent_at: now,
            heard_at: now,
        }
    }

    /// Takes a frame from the input.
    pub fn take(&mut self, length: usize) -> Bytes {
        if length >= COPIED_BELOW {
            let frame = self.input.split_to(length).freeze();
            return frame;
        }
        let frame = Bytes::copy_from_slice(&self.input[..length]);
        self.input.advance(length);
        frame
    }

    /// Sets after which silence the server sends a heartbeat, and after which one of the client it closes. Zero: never.
    pub fn set_heartbeats(&mut self, beat_after: Duration, silence_max: Duration) {
        self.beat_after = (!beat_after.is_zero()).then(|| beat_after.max(HEARTBEAT_MIN));
        self.silence_max = (!silence_max.is_zero()).then(|| silence_max.max(2 * HEARTBEAT_MIN));
    }

    /// The client has logged in.
    pub fn end_handshake(&mut self) {
        self.timeout = None;
    }

    /// Reads no more, and closes at the latest after `DRAIN_TIMEOUT`.
    pub fn drain(&mut self, now: Instant) {
        if self.phase == Phase::Open {
            (self.phase, self.timeout, self.silence_max) = (Phase::Draining, Some(now + DRAIN_TIMEOUT), None);
        }
    }

    /// Closes the socket after the output.
    pub fn close(&mut self) {
        (self.phase, self.timeout, self.beat_after, self.silence_max) = (Phase::Closed, None, None, None);
    }

    pub(crate) fn beat_at(&self) -> Option<Instant> {
        self.beat_after.map(|after| self.sent_at + after)
    }

    pub(crate) fn ends_at(&self) -> Option<Instant> {
        earliest(self.timeout, self.silence_max.map(|most| self.heard_at + most))
    }

    pub(crate) fn postpone(&mut self, by: Duration) {
        self.timeout = self.timeout.map(|timeout| timeout + by);
        self.heard_at = self.heard_at + by;
    }
}
