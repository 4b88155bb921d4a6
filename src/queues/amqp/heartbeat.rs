//! Heartbeats. Traffic is sampled every half interval, so that the deadline does not move with each
//! frame.

use tabmq_base::time::{Duration, Instant};

/// A client that is silent in this many samples in a row is taken for dead: after 2 to 2.5
/// intervals.
const SILENT_SAMPLES_MAX: u8 = 4;

/// The action that the connection must take after a sample of its traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeartbeatAction {
    Nothing,
    /// Send a heartbeat frame.
    Beat,
    /// Drop the socket.
    Timeout,
}

/// Decides when to send a heartbeat, and when a silent client has timed out.
#[derive(Debug, Clone)]
pub struct Heartbeat {
    pub interval: Duration,
    pub next_sample: Instant,
    /// The totals of bytes at the last sample.
    received: u64,
    written: u64,
    silent_samples: u8,
}

impl Heartbeat {
    /// `None` for 0 seconds, which switches heartbeats off.
    pub(crate) fn new(now: Instant, seconds: u16) -> Option<Self> {
        let interval = Duration::from_secs(seconds.into());
        let next_sample = now + interval / 2;
        (seconds > 0).then_some(Self {
            interval,
            next_sample,
            received: 0,
            written: 0,
            silent_samples: 0,
        })
    }

    /// Takes the connection's byte totals, which exclude the server's own heartbeats. While the
    /// server does not read, silence does not count.
    pub(crate) fn sample(
        &mut self,
        now: Instant,
        received: u64,
        written: u64,
        is_reading: bool,
    ) -> HeartbeatAction {
        if now < self.next_sample {
            return HeartbeatAction::Nothing;
        }
        self.next_sample = now + self.interval / 2;
        let is_silent = std::mem::replace(&mut self.received, received) == received && is_reading;
        self.silent_samples = if is_silent {
            self.silent_samples + 1
        } else {
            0
        };
        // The first sample always sends one, as RabbitMQ does.
        let is_idle = [0, written].contains(&std::mem::replace(&mut self.written, written));
        match (self.silent_samples >= SILENT_SAMPLES_MAX, is_idle) {
            (true, _) => HeartbeatAction::Timeout,
            (false, true) => HeartbeatAction::Beat,
            (false, false) => HeartbeatAction::Nothing,
        }
    }
}
