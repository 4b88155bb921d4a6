//! The wall clock, which all processes of a world share. A process's monotonic clock begins at the
//! date of its start, and from then on follows the world's time.

use tabmq_base::time::{Duration, Instant, Skew};

use super::host_bug::HostBug;

/// The date in a world, which can jump while monotonic time goes on steadily.
#[derive(Debug, Clone, Default)]
pub struct WallClock {
    /// The world's time of each jump, and its size in ms.
    jumps: Vec<(Instant, i64)>,
}

impl WallClock {
    /// The date at the world's current time.
    pub fn date(&self, now: Instant) -> Instant {
        shifted(now, self.ahead_ms())
    }

    /// The most by which the date has advanced between any two moments from `since` to `now`. A
    /// delay that is longer than this can't have expired.
    pub fn most_passed(&self, since: Instant, now: Instant) -> Duration {
        let mut most = 0_u64;
        let mut passed = 0_u64;
        let mut last_jump_at = since;
        for (at, by_ms) in self.jumps_since(since).chain([(now, 0)]) {
            let passed_before_jump = passed + at.since(last_jump_at).as_millis() as u64;
            passed = passed_before_jump.saturating_add_signed(by_ms);
            last_jump_at = at;
            most = most.max(passed_before_jump).max(passed);
        }
        Duration::from_millis(most)
    }

    /// The sum of the jumps that have set the clock back.
    pub fn set_back(&self) -> Duration {
        Duration::from_millis(
            self.jumps
                .iter()
                .map(|(_, by_ms)| by_ms.min(&0).unsigned_abs())
                .sum(),
        )
    }

    pub(crate) fn jump(&mut self, now: Instant, by_ms: i64) {
        self.jumps.push((now, by_ms));
    }

    pub(crate) fn has_jumped(&self) -> bool {
        !self.jumps.is_empty()
    }

    pub(crate) fn jumps_since(
        &self,
        since: Instant,
    ) -> impl DoubleEndedIterator<Item = (Instant, i64)> {
        self.jumps
            .iter()
            .copied()
            .filter(move |(at, _)| *at >= since)
    }

    /// How far the date is ahead of the world's time.
    pub(crate) fn ahead_ms(&self) -> i64 {
        self.jumps.iter().map(|(_, by_ms)| by_ms).sum()
    }

    /// The skew of a process that started while `ahead_ms` was `origin_ms`.
    pub(crate) fn skew(&self, now: Instant, origin_ms: i64) -> Skew {
        match HostBug::DateIgnoresSleep.is_on() {
            true => Skew::default(),
            false => Skew::between(shifted(now, origin_ms), self.date(now)),
        }
    }
}

pub(crate) fn shifted(at: Instant, by_ms: i64) -> Instant {
    Instant(at.0.saturating_add_signed(by_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delay_may_begin_after_a_jump_back_and_end_before_the_next() {
        let mut clock = WallClock::default();
        for (at, by_ms) in [(10, -500), (20, 100), (30, -1000)] {
            clock.jump(Instant(at), by_ms);
        }
        let passed = |since| clock.most_passed(Instant(since), Instant(35)).as_millis();
        assert_eq!([0, 15, 25, 31].map(passed), [120, 115, 5, 4]);
    }
}
