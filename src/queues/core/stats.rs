//! Counts, their recent history, and rates.
//!
//! Counting is an increment. The first `tick` of each 5 s interval records what has changed since
//! the last sample. Counts change only after a `tick`, so the samples are exact, although no timer
//! wakes an idle server.

use std::collections::VecDeque;
use std::ops::{Index, IndexMut};

use tabmq_base::time::{Duration, Instant};

/// The time between two samples, as RabbitMQ's `collect_statistics_interval`. Samples are taken at
/// its multiples.
pub const SAMPLE_INTERVAL_MS: u64 = 5000;
/// The most changes that one meter remembers: at least ten intervals, and more if few of its counts
/// change.
const CHANGES_MAX: usize = 128;
const STATS: usize = Stat::QueueDeleted as usize + 1;

/// What is counted. Each object uses some of these.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stat {
    /// Messages that clients have published; for a queue, those that it has let in.
    Published,
    /// Publisher confirms.
    Confirmed,
    /// Published messages without a route.
    Unroutable,
    /// Unroutable messages that went back to their publisher.
    Returned,
    /// Deliveries to consumers that need an ack.
    Delivered,
    /// Deliveries to consumers without acks.
    DeliveredNoAck,
    /// Gets that need an ack.
    Got,
    /// Gets without an ack.
    GotNoAck,
    /// Gets that found no message.
    GotNothing,
    /// Deliveries and gets with the flag `redelivered`.
    Redelivered,
    /// Acks of clients.
    Acked,
    /// The current number of ready messages.
    Ready,
    /// The current number of messages that wait for their ack.
    Unacked,
    /// Bytes from a client.
    ReceivedBytes,
    /// Bytes to a client.
    SentBytes,
    /// Connections of clients that were opened.
    ConnectionCreated,
    /// Connections of clients that were closed.
    ConnectionClosed,
    /// Sessions of clients that were opened.
    SessionCreated,
    /// Sessions of clients that were closed.
    SessionClosed,
    /// Declarations of queues, also of existing ones.
    QueueDeclared,
    /// Queues that a declaration has created.
    QueueCreated,
    /// Queues that were deleted.
    QueueDeleted,
}

impl Stat {
    pub(crate) fn of_delivery(has_consumer: bool, needs_ack: bool) -> Self {
        match (has_consumer, needs_ack) {
            (true, true) => Self::Delivered,
            (true, false) => Self::DeliveredNoAck,
            (false, true) => Self::Got,
            (false, false) => Self::GotNoAck,
        }
    }
}

/// One count for each `Stat`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Counts([u64; STATS]);

impl Counts {
    pub(crate) fn add(&mut self, other: &Self) {
        self.0
            .iter_mut()
            .zip(other.0)
            .for_each(|(sum, count)| *sum += count);
    }
}

impl Index<Stat> for Counts {
    type Output = u64;

    fn index(&self, stat: Stat) -> &u64 {
        &self.0[stat as usize]
    }
}

impl IndexMut<Stat> for Counts {
    fn index_mut(&mut self, stat: Stat) -> &mut u64 {
        &mut self.0[stat as usize]
    }
}

/// A count that had changed at the sample of time `at`, with its previous value.
#[derive(Debug, Clone, Copy)]
struct Change {
    at: Instant,
    stat: u8,
    before: u64,
}

/// The counts of one object, with their history.
#[derive(Debug, Clone, Default)]
pub(crate) struct Meter {
    pub counts: Counts,
    sampled: Counts,
    /// Oldest first.
    changes: VecDeque<Change>,
    /// Changes up to this time may be forgotten.
    known_from: Instant,
}

impl Meter {
    /// Takes a sample. `counts` are the meter's own, plus those that the object derives from its
    /// state.
    pub(crate) fn sample(&mut self, at: Instant, counts: Counts) {
        if counts == self.sampled {
            return;
        }
        let pairs = (0..)
            .zip(std::mem::replace(&mut self.sampled, counts).0)
            .zip(counts.0);
        for ((stat, before), _) in pairs.filter(|((_, before), after)| before != after) {
            if self.changes.len() == CHANGES_MAX {
                self.known_from = self.changes.pop_front().map_or(at, |oldest| oldest.at);
            }
            self.changes.push_back(Change { at, stat, before });
        }
    }

    pub(crate) fn view(&self, now: Instant, counts: Counts) -> Stats<'_> {
        Stats {
            now,
            counts,
            meter: self,
        }
    }
}

/// The counts of a virtual host, an exchange, a queue, a connection, a session or the server.
#[derive(Debug, Clone, Copy)]
pub struct Stats<'a> {
    now: Instant,
    counts: Counts,
    meter: &'a Meter,
}

impl Stats<'_> {
    /// The current value.
    pub fn get(&self, stat: Stat) -> u64 {
        self.counts[stat]
    }

    /// The value at the last sample up to this time. `None` if that is forgotten.
    pub fn at(&self, stat: Stat, time: Instant) -> Option<u64> {
        let later = self
            .meter
            .changes
            .iter()
            .rev()
            .take_while(|change| change.at > time);
        let next = later.filter(|change| change.stat == stat as u8).last();
        (time >= self.meter.known_from)
            .then(|| next.map_or(self.meter.sampled[stat], |change| change.before))
    }

    /// The change per second since the last sample but one, which is 5 to 10 s old.
    pub fn rate(&self, stat: Stat) -> f64 {
        let from = Instant(last_sample(self.now).0.saturating_sub(SAMPLE_INTERVAL_MS));
        let change = self.get(stat) as f64 - self.at(stat, from).unwrap_or(0) as f64;
        change * 1000.0 / (self.now.0 - from.0).max(SAMPLE_INTERVAL_MS) as f64
    }
}

/// The time of the last sample up to `now`.
pub fn last_sample(now: Instant) -> Instant {
    Instant(now.0 - now.0 % SAMPLE_INTERVAL_MS)
}

pub(crate) fn next_sample(now: Instant) -> Instant {
    last_sample(now) + Duration::from_millis(SAMPLE_INTERVAL_MS)
}

/// What a client has chosen for its session. It is only shown.
#[derive(Debug, Clone, Copy, Default)]
pub struct SessionMode {
    /// It gets publisher confirms.
    pub confirms: bool,
    /// It uses transactions.
    pub is_transactional: bool,
    /// The prefetch of its new consumers; 0: no limit.
    pub prefetch: u16,
}

/// What a client has negotiated for its connection. It is only shown.
#[derive(Debug, Clone, Copy)]
pub struct Tuning {
    /// The most open sessions.
    pub channel_max: u16,
    /// The most bytes of a frame.
    pub frame_max: u32,
    /// Zero without heartbeats.
    pub heartbeat: Duration,
}

impl Tuning {
    /// Collects the negotiated values.
    pub fn new(channel_max: u16, frame_max: u32, heartbeat: Duration) -> Self {
        Self {
            channel_max,
            frame_max,
            heartbeat,
        }
    }
}
