//! Points in time and timers. Time is always an argument: only the hosts read a clock.
//!
//! There are two clocks. The `now` that a host passes comes from the monotonic clock, which may
//! stop while the computer sleeps. Sessions, elections and timeouts follow it. A *date* comes from
//! the wall clock, which may jump in both directions. Whatever is stored, shown, or compared with
//! another's time is a date. Logs and schedules know only dates.

use std::ops::{Add, Sub};

use crate::sorted::{SortedMap, SortedSet};

pub use std::time::Duration;

/// A point in time: ms since the Unix epoch, by either clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Instant(pub u64);

impl Instant {
    /// This date as a record timestamp (ms since the Unix epoch).
    pub fn as_timestamp(self) -> i64 {
        self.0 as i64
    }

    /// Time from `earlier` to `self`; zero if `earlier` is later.
    pub fn since(self, earlier: Instant) -> Duration {
        Duration::from_millis(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;

    fn add(self, duration: Duration) -> Instant {
        Instant(self.0.saturating_add(duration.as_millis() as u64))
    }
}

impl Sub<Duration> for Instant {
    type Output = Instant;

    fn sub(self, duration: Duration) -> Instant {
        Instant(self.0.saturating_sub(duration.as_millis() as u64))
    }
}

/// How far the wall clock is ahead of the monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Skew(i64);

impl Skew {
    /// Browsers round their clocks by up to 100 ms. That must not count as a jump.
    const TOLERANCE: Duration = Duration::from_millis(200);

    /// The skew at which the wall clock shows `date` at the time `now`.
    pub fn between(now: Instant, date: Instant) -> Skew {
        Skew(date.as_timestamp().saturating_sub(now.as_timestamp()))
    }

    /// The new skew, given a wall clock reading `date` taken between the monotonic readings
    /// `before` and `after`. Two readings are needed because the thread may have been paused in
    /// between.
    pub fn after_reading(self, before: Instant, date: Instant, after: Instant) -> Skew {
        let expected = self.date(before) - Self::TOLERANCE..=self.date(after) + Self::TOLERANCE;
        if expected.contains(&date) {
            self
        } else {
            Skew::between(after, date)
        }
    }

    /// The date at a time of the monotonic clock.
    pub fn date(self, at: Instant) -> Instant {
        Instant(at.0.saturating_add_signed(self.0))
    }

    /// The time of the monotonic clock at a date. The latest possible date stands for never, and
    /// stays as it is.
    pub fn instant(self, date: Instant) -> Instant {
        if date.0 == u64::MAX {
            date
        } else {
            Instant(date.0.saturating_add_signed(self.0.saturating_neg()))
        }
    }
}

/// Deadlines, at most one per key.
#[derive(Debug, Clone)]
pub struct Timers<K> {
    by_key: SortedMap<K, Instant>,
    by_time: SortedSet<(Instant, K)>,
}

impl<K: Ord + Clone> Default for Timers<K> {
    fn default() -> Self {
        Self {
            by_key: SortedMap::new(),
            by_time: SortedSet::new(),
        }
    }
}

impl<K: Ord + Clone> Timers<K> {
    /// Sets the deadline of `key`, replacing the old one.
    pub fn set(&mut self, key: K, at: Instant) {
        self.cancel(&key);
        self.by_key.insert(key.clone(), at);
        self.by_time.insert((at, key));
    }

    /// Removes the deadline of `key`.
    pub fn cancel(&mut self, key: &K) {
        if let Some(at) = self.by_key.remove(key) {
            self.by_time.remove(&(at, key.clone()));
        }
    }

    /// Removes the deadlines of the keys for which `cancelled` is true.
    pub fn cancel_all(&mut self, cancelled: impl Fn(&K) -> bool) {
        self.by_key.retain(|key, _| !cancelled(key));
        self.by_time.retain(|(_, key)| !cancelled(key));
    }

    /// Delays all deadlines by this time.
    pub fn postpone(&mut self, by: Duration) {
        for at in self.by_key.values_mut() {
            *at = *at + by;
        }
        self.by_time = self
            .by_key
            .iter()
            .map(|(key, at)| (*at, key.clone()))
            .collect();
    }

    /// `key`'s deadline.
    pub fn deadline(&self, key: &K) -> Option<Instant> {
        self.by_key.get(key).copied()
    }

    /// The earliest deadline.
    pub fn next(&self) -> Option<Instant> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Removes and returns the key with the earliest deadline, if that has passed. Call it until it
    /// returns `None`.
    pub fn pop_due(&mut self, now: Instant) -> Option<K> {
        let (at, _) = self.by_time.first()?;
        if *at > now {
            return None;
        }
        let (_, key) = self.by_time.pop_first()?;
        self.by_key.remove(&key);
        Some(key)
    }
}

/// The earlier of two optional deadlines.
pub fn earliest(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        (a, b) => a.or(b),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_skew_follows_jumps_but_neither_rounding_nor_a_thread_that_waits() {
        let read = |before, date, after| {
            Skew::default()
                .after_reading(Instant(before), Instant(date), Instant(after))
                .date(Instant(after))
        };
        assert_eq!(read(5000, 5100, 5000), Instant(5000));
        assert_eq!(read(5000, 5000, 9000), Instant(9000));
        assert_eq!(read(5000, 9000, 5000), Instant(9000));
        assert_eq!(read(5000, 1000, 5000), Instant(1000));
    }

    #[test]
    fn postponed_timers_keep_their_order() {
        let mut timers = Timers::default();
        timers.set("a", Instant(5));
        timers.set("b", Instant(7));
        timers.postpone(Duration::from_millis(10));
        assert_eq!(
            (timers.next(), timers.deadline(&"b")),
            (Some(Instant(15)), Some(Instant(17)))
        );
        assert_eq!(timers.pop_due(Instant(16)), Some("a"));
        assert_eq!(timers.pop_due(Instant(16)), None);
    }

    #[test]
    fn a_timer_set_again_fires_once_at_its_new_deadline() {
        let mut timers = Timers::default();
        timers.set("a", Instant(5));
        timers.set("b", Instant(7));
        timers.set("a", Instant(9));
        assert_eq!(timers.next(), Some(Instant(7)));
        assert_eq!(timers.pop_due(Instant(10)), Some("b"));
        assert_eq!(timers.pop_due(Instant(10)), Some("a"));
        assert_eq!(timers.pop_due(Instant(10)), None);
    }
}
