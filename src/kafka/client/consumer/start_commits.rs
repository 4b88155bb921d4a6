//! Start offsets on their way to the group. Once it has stored one, no member chooses that
//! partition's start again.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;
use tabmq_base::types::TopicPartition;

use super::super::net::RETRY;

/// How often a coordinator may answer that it doesn't know a partition. It learns of a new one
/// within moments, and a deleted one must not hold up a rebalance.
const REFUSALS_MAX: u8 = 20;

/// Whether a start offset may be committed yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    /// The group may have an offset, which the start must not overwrite.
    Unchecked,
    /// An OffsetFetch asks for that offset.
    Checking,
    /// The group has no offset, so the start can be committed.
    Due,
}

/// A partition's start offset that the group has not stored.
#[derive(Debug, Clone)]
struct Start {
    offset: i64,
    state: State,
    refusals: u8,
}

/// The start offsets that are still to be committed.
#[derive(Debug, Clone, Default)]
pub(super) struct StartCommits {
    starts: SortedMap<TopicPartition, Start>,
    retry_at: Option<Instant>,
}

impl StartCommits {
    pub(crate) fn is_empty(&self) -> bool {
        self.starts.is_empty()
    }

    pub(crate) fn contains(&self, tp: &TopicPartition) -> bool {
        self.starts.contains_key(tp)
    }

    /// Adds the start of a partition for which the group is known to have no offset.
    pub(crate) fn store(&mut self, tp: TopicPartition, offset: i64) {
        self.starts.insert(
            tp,
            Start {
                offset,
                state: State::Due,
                refusals: 0,
            },
        );
    }

    /// Adds a start that is committed only if the group has no offset for the partition.
    pub(crate) fn offer(&mut self, tp: TopicPartition, offset: i64) {
        self.starts.entry(tp).or_insert(Start {
            offset,
            state: State::Unchecked,
            refusals: 0,
        });
    }

    pub(crate) fn remove(&mut self, tp: &TopicPartition) {
        self.starts.remove(tp);
    }

    pub(crate) fn retain(&mut self, kept: &dyn Fn(&TopicPartition) -> bool) {
        self.starts.retain(|tp, _| kept(tp));
    }

    /// True if an OffsetFetch has to precede a commit that is due.
    pub(crate) fn need_check(&self, now: Instant) -> bool {
        self.next_deadline(now).is_none()
            && self.starts.values().any(|start| start.state != State::Due)
    }

    /// Returns the partitions for the next OffsetFetch.
    pub(crate) fn begin_check(&mut self) -> Vec<TopicPartition> {
        let mut asked = Vec::new();
        for (tp, start) in self
            .starts
            .iter_mut()
            .filter(|(_, start)| start.state != State::Due)
        {
            start.state = State::Checking;
            asked.push(tp.clone());
        }
        asked
    }

    /// Makes the checked starts due. The caller has removed the partitions for which OffsetFetch
    /// found an offset.
    pub(crate) fn end_check(&mut self) {
        for start in self
            .starts
            .values_mut()
            .filter(|start| start.state == State::Checking)
        {
            start.state = State::Due;
        }
    }

    /// Holds the partition's start back until a later OffsetFetch has found no offset for it.
    pub(crate) fn check_again(&mut self, tp: &TopicPartition) {
        if let Some(start) = self.starts.get_mut(tp) {
            start.state = State::Unchecked;
        }
    }

    /// The starts to commit now.
    pub(crate) fn due(&self, now: Instant) -> impl Iterator<Item = (&TopicPartition, i64)> {
        let may_try = self.next_deadline(now).is_none();
        let due = self
            .starts
            .iter()
            .filter(move |(_, start)| may_try && start.state == State::Due);
        due.map(|(tp, start)| (tp, start.offset))
    }

    /// Counts a refusal by a coordinator that doesn't know this partition, and drops the start
    /// after too many.
    pub(crate) fn refused(&mut self, tp: &TopicPartition) {
        let Some(start) = self.starts.get_mut(tp) else {
            return;
        };
        start.refusals += 1;
        if start.refusals >= REFUSALS_MAX {
            self.remove(tp);
        }
    }

    /// Schedules another attempt after a failed commit. Another member may commit meanwhile, so the
    /// starts are checked again first.
    pub(crate) fn failed(&mut self, now: Instant) {
        self.retry_at = Some(now + RETRY);
        for start in self.starts.values_mut() {
            start.state = State::Unchecked;
        }
    }

    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        self.retry_at.filter(|at| *at > now)
    }
}
