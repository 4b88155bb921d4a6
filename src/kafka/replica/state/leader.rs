//! A leader's state: how far each follower has fetched, and the ISR that the leader has proposed to
//! the controller.
//!
//! There are up to two ISRs (KIP-497): the *committed* one is in the metadata log; a *pending* one
//! has been proposed to the controller, and its outcome is unknown. Until it is known, the high
//! watermark waits for the union of both (the *maximal* ISR), and `min.insync.replicas` counts only
//! the committed one. Either outcome is then safe.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerEpoch, BrokerId, Offset};

/// After a failed write, the leader trusts a follower's fetch offset again from this fetch on. A
/// follower has at most two fetches in flight, so it sent the third one after it had processed
/// every response from before the failure.
const FETCHES_UNTIL_TRUSTED: u32 = 3;

/// The state of a partition's leader. It lasts for one leader epoch, or for several in a row with
/// the same leader.
#[derive(Debug, Clone)]
pub(crate) struct Leader {
    /// The log end offset when this leader epoch began.
    pub(crate) epoch_start: Offset,
    /// The ISR proposed to the controller.
    pub(crate) pending_isr: Option<Vec<BrokerId>>,
    followers: SortedMap<BrokerId, FollowerProgress>,
    /// Followers that may have records which a failed write removed from this leader's log, with
    /// the number of their fetches since. While there is one, nothing may be appended: the logs
    /// would have different records at the same offsets and epoch.
    ahead: SortedMap<BrokerId, u32>,
}

/// The progress of one follower.
#[derive(Debug, Clone, Default)]
pub(crate) struct FollowerProgress {
    /// Its durable log end offset, which is the offset of its last fetch. `None` before its first
    /// fetch from this leader.
    pub(crate) log_end: Option<Offset>,
    /// Its log start offset, from its last fetch.
    pub(crate) log_start: Option<Offset>,
    /// The broker epoch in its last fetch (KIP-903).
    pub(crate) broker_epoch: Option<BrokerEpoch>,
    last_caught_up: Option<Instant>,
    /// The time of its last fetch, and the leader's log end offset at that time.
    last_fetch: Option<(Instant, Offset)>,
    /// The end of the records sent to it.
    served_to: Offset,
}

impl FollowerProgress {
    /// True if it has all of the leader's records, or had them within the last `lag_max`.
    pub(crate) fn is_caught_up(&self, now: Instant, leader_end: Offset, lag_max: Duration) -> bool {
        self.log_end == Some(leader_end)
            || self
                .last_caught_up
                .is_some_and(|at| now.since(at) <= lag_max)
    }

    /// True if it has not fetched for longer than `lag_max`.
    pub(crate) fn is_silent(&self, now: Instant, lag_max: Duration) -> bool {
        self.last_fetch
            .is_none_or(|(at, _)| now.since(at) > lag_max)
    }
}

/// The parts of a follower's fetch that show its progress.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FollowerFetch {
    pub(crate) follower: BrokerId,
    pub(crate) broker_epoch: Option<BrokerEpoch>,
    pub(crate) offset: Offset,
    pub(crate) log_start: Option<Offset>,
}

impl Leader {
    /// Begins leadership. Members of the ISR have `replica.lag.time.max.ms` from now for their
    /// first fetch.
    pub(crate) fn new(
        now: Instant,
        epoch_start: Offset,
        followers: impl Iterator<Item = BrokerId>,
        isr: &[BrokerId],
    ) -> Self {
        let mut leader = Self {
            epoch_start,
            pending_isr: None,
            followers: SortedMap::new(),
            ahead: SortedMap::new(),
        };
        leader.assign(now, followers, isr);
        leader
    }

    /// Takes a new set of replicas.
    pub(crate) fn assign(
        &mut self,
        now: Instant,
        followers: impl Iterator<Item = BrokerId>,
        isr: &[BrokerId],
    ) {
        let mut before = std::mem::take(&mut self.followers);
        for id in followers {
            let progress = before.remove(&id).unwrap_or_else(|| FollowerProgress {
                last_caught_up: isr.contains(&id).then_some(now),
                ..Default::default()
            });
            self.followers.insert(id, progress);
        }
        self.ahead.retain(|id, _| self.followers.contains_key(id));
    }

    /// Begins a new leader epoch with the same leader. No follower counts as ahead any more,
    /// because the epoch tells its extra records from new ones.
    pub(crate) fn new_epoch(&mut self, now: Instant, epoch_start: Offset, isr: &[BrokerId]) {
        self.epoch_start = epoch_start;
        self.pending_isr = None;
        self.ahead.clear();
        for (id, follower) in &mut self.followers {
            follower.last_caught_up = isr.contains(id).then_some(now);
            follower.last_fetch = None;
            follower.served_to = Offset::ZERO;
        }
    }

    /// The other replicas.
    pub(crate) fn followers(&self) -> impl Iterator<Item = (BrokerId, &FollowerProgress)> {
        self.followers.iter().map(|(id, follower)| (*id, follower))
    }

    /// The progress of one follower.
    pub(crate) fn follower(&self, id: BrokerId) -> Option<&FollowerProgress> {
        self.followers.get(&id)
    }

    /// Notes a fetch at an offset within the log. `leader_end`: the leader's log end offset.
    pub(crate) fn fetched(&mut self, now: Instant, fetch: FollowerFetch, leader_end: Offset) {
        debug_assert!(
            fetch.offset <= leader_end,
            "only a fetch within the log counts"
        );
        let Some(follower) = self.followers.get_mut(&fetch.follower) else {
            return;
        };

        // Under a steady load a follower never reaches the log end. It still counts as caught up at
        // the time of its previous fetch, if it has everything that the leader had then.
        if fetch.offset >= leader_end {
            follower.last_caught_up = Some(now);
        } else if let Some((at, end)) = follower.last_fetch
            && fetch.offset >= end
        {
            follower.last_caught_up = follower.last_caught_up.max(Some(at));
        }

        follower.last_fetch = Some((now, leader_end));
        follower.log_end = Some(fetch.offset);
        follower.log_start = fetch.log_start;
        follower.broker_epoch = fetch.broker_epoch;

        if let Some(fetches) = self.ahead.get_mut(&fetch.follower) {
            *fetches += 1;
            if *fetches >= FETCHES_UNTIL_TRUSTED && fetch.offset <= leader_end {
                self.ahead.remove(&fetch.follower);
                follower.served_to = fetch.offset;
            }
        }
    }

    /// Credits followers with the fetches that did not name this partition. A fetch session skips a
    /// partition of which an in-sync follower has everything, but the follower's latest fetch still
    /// shows that it is caught up. That holds up to the first call after the log has grown.
    pub(crate) fn count_skipped_fetches(
        &mut self,
        fetched_at: &SortedMap<BrokerId, Instant>,
        isr: &[BrokerId],
        leader_end: Offset,
    ) {
        for (id, follower) in &mut self.followers {
            if follower
                .last_fetch
                .is_some_and(|(_, end)| follower.log_end == Some(end))
                && isr.contains(id)
                && let Some(&at) = fetched_at.get(id)
            {
                follower.last_caught_up = follower.last_caught_up.max(Some(at));
                follower.last_fetch = Some((at, leader_end));
            }
        }
    }

    /// Notes that a follower got the records below `end`.
    pub(crate) fn served(&mut self, follower: BrokerId, end: Offset) {
        if let Some(follower) = self.followers.get_mut(&follower) {
            follower.served_to = follower.served_to.max(end);
        }
    }

    /// Handles a failed write, after which the log ends at `end` again. Followers that were sent
    /// later records count as ahead.
    pub(crate) fn cut_back(&mut self, end: Offset) {
        self.epoch_start = self.epoch_start.min(end);
        for (id, follower) in &mut self.followers {
            if follower.served_to > end {
                self.ahead.insert(*id, 0);
                follower.log_end = follower.log_end.map(|at| at.min(end));
            }
        }
    }

    /// True while a follower may have records that this leader has lost. Nothing may be appended
    /// then.
    pub(crate) fn followers_ahead(&self) -> bool {
        !self.ahead.is_empty()
    }

    /// True if a follower that may have records which this leader has lost is silent and has left
    /// the ISR. It may be away for long, and come back with those records. Only a new leader epoch
    /// distinguishes them from what is appended from now on.
    pub(crate) fn is_stuck(&self, now: Instant, isr: &[BrokerId], lag_max: Duration) -> bool {
        let is_gone = |(id, follower): (&BrokerId, &FollowerProgress)| {
            self.ahead.contains_key(id) && !isr.contains(id) && follower.is_silent(now, lag_max)
        };
        self.followers.iter().any(is_gone)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LAG_MAX: Duration = Duration::from_millis(100);

    fn leader() -> Leader {
        Leader::new(
            Instant(0),
            Offset(0),
            [BrokerId(2)].into_iter(),
            &[BrokerId(1), BrokerId(2)],
        )
    }

    fn fetch(offset: i64) -> FollowerFetch {
        FollowerFetch {
            follower: BrokerId(2),
            broker_epoch: None,
            offset: Offset(offset),
            log_start: None,
        }
    }

    #[test]
    fn a_follower_that_fetches_from_the_log_end_of_its_last_fetch_keeps_up() {
        let mut leader = leader();
        leader.fetched(Instant(10), fetch(0), Offset(5));
        leader.fetched(Instant(90), fetch(5), Offset(9));
        let progress = leader.follower(BrokerId(2)).cloned().unwrap();
        assert!(progress.is_caught_up(Instant(110), Offset(9), LAG_MAX));
        assert!(!progress.is_caught_up(Instant(111), Offset(9), LAG_MAX));
    }

    #[test]
    fn after_a_failed_write_a_followers_offset_counts_from_its_third_fetch() {
        let mut leader = leader();
        leader.served(BrokerId(2), Offset(8));
        leader.cut_back(Offset(5));
        assert!(leader.followers_ahead());
        leader.fetched(Instant(1), fetch(5), Offset(5));
        leader.fetched(Instant(2), fetch(5), Offset(5));
        assert!(leader.followers_ahead());
        leader.fetched(Instant(3), fetch(5), Offset(5));
        assert!(!leader.followers_ahead());
    }

    #[test]
    fn a_failed_write_that_no_follower_has_seen_blocks_nothing() {
        let mut leader = leader();
        leader.served(BrokerId(2), Offset(5));
        leader.cut_back(Offset(5));
        assert!(!leader.followers_ahead());
    }
}
