//! The bytes of a socket, its heartbeats, and its end.

use bytes::{Buf, Bytes, BytesMut};
use tabmq_base::time::{Duration, Instant, earliest};

use crate::limits::{DRAIN_TIMEOUT, HEARTBEAT_MIN};

/// A shorter frame is copied, so that it holds on to no large buffer.
const COPIED_BELOW: usize = 64 << 10;

/// Whether a socket is open, draining or closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Open,
    /// Anything that the client still sends is dropped.
    Draining,
    Closed,
}

/// What a protocol reads from and writes to.
#[derive(Debug, Clone)]
pub struct Link {
    /// The bytes that the client has sent, from the beginning of the next frame.
    pub input: BytesMut,
    /// What is to be sent.
    pub output: Vec<u8>,
    /// True while the server takes no messages.
    pub is_blocked: bool,
    phase: Phase,
    /// The end of the handshake, or of draining.
    timeout: Option<Instant>,
    beat_after: Option<Duration>,
    silence_max: Option<Duration>,
    sent_at: Instant,
    heard_at: Instant,
}

impl Link {
    /// The link of a new socket, which closes unless `end_handshake` comes within this time.
    pub fn new(now: Instant, handshake_timeout: Duration) -> Self {
        Self {
            input: BytesMut::new(),
            output: Vec::new(),
            is_blocked: false,
            phase: Phase::Open,
            timeout: Some(now + handshake_timeout),
            beat_after: None,
            silence_max: None,
            sent_at: now,
            heard_at: now,
        }
    }

    /// Adds bytes of the client to the input, unless the link is draining or closed.
    pub fn receive(&mut self, now: Instant, bytes: &[u8]) {
        self.heard_at = now;
        if self.is_open() {
            self.input.extend_from_slice(bytes);
        }
    }

    /// Restarts the client's idle timeout, because the server has not been reading until now.
    pub fn excuse_silence(&mut self, now: Instant) {
        self.heard_at = now;
    }

    /// All bytes to send.
    pub fn take_output(&mut self, now: Instant) -> Vec<u8> {
        self.sent_at = now;
        std::mem::take(&mut self.output)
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

    /// The server sends a heartbeat after it has been silent for `beat_after`, and closes after the
    /// client has been silent for `silence_max`. Zero means never.
    pub fn set_heartbeats(&mut self, beat_after: Duration, silence_max: Duration) {
        self.beat_after = (!beat_after.is_zero()).then(|| beat_after.max(HEARTBEAT_MIN));
        self.silence_max = (!silence_max.is_zero()).then(|| silence_max.max(2 * HEARTBEAT_MIN));
    }

    /// Cancels the handshake's timeout, because the client has logged in.
    pub fn end_handshake(&mut self) {
        self.timeout = None;
    }

    /// Reads no more, and closes at the latest after `DRAIN_TIMEOUT`.
    pub fn drain(&mut self, now: Instant) {
        if self.phase == Phase::Open {
            self.phase = Phase::Draining;
            self.timeout = Some(now + DRAIN_TIMEOUT);
            self.silence_max = None;
        }
    }

    /// Closes the socket after the output.
    pub fn close(&mut self) {
        self.phase = Phase::Closed;
        self.timeout = None;
        self.beat_after = None;
        self.silence_max = None;
    }

    /// False once it is draining or closed.
    pub fn is_open(&self) -> bool {
        self.phase == Phase::Open
    }

    /// True after `close`, or after a timeout.
    pub fn is_closed(&self) -> bool {
        self.phase == Phase::Closed
    }

    /// Closes the link if it has timed out. Returns true if the protocol is to write a heartbeat.
    pub fn tick(&mut self, now: Instant) -> bool {
        if self.ends_at().is_some_and(|at| at <= now) {
            self.close();
        }
        let is_due = self.beat_at().is_some_and(|at| at <= now);
        if is_due {
            self.sent_at = now;
        }
        is_due && self.output.is_empty()
    }

    /// When `tick` is due.
    pub fn deadline(&self) -> Option<Instant> {
        earliest(self.ends_at(), self.beat_at())
    }

    /// Moves the deadlines back after the process was paused.
    pub fn postpone(&mut self, by: Duration) {
        self.timeout = self.timeout.map(|timeout| timeout + by);
        self.heard_at = self.heard_at + by;
    }

    fn beat_at(&self) -> Option<Instant> {
        self.beat_after.map(|after| self.sent_at + after)
    }

    fn ends_at(&self) -> Option<Instant> {
        earliest(
            self.timeout,
            self.silence_max.map(|most| self.heard_at + most),
        )
    }
}
