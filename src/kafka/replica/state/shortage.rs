//! The state of the queue server's journal when the storage is full, and when it is cleaned next.
//! `reclaim` acts on it.

use tabmq_base::sorted::SortedSet;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LogId, Offset};
use tabmq_log::Reclaiming;

use super::partition::Partition;

pub(crate) const JOURNAL_TOPIC: &str = "__queues";
/// A follower whose storage is full fetches with this `max_bytes`, which signals the condition to
/// its leader. Fetch has no field for it.
pub(crate) const FULL_FETCH_BYTES: i32 = (2 << 20) - 7;
/// The room for tombstones after a cleaning, however little it has freed.
const GROWTH_BYTES_MIN: u64 = 16 << 10;
/// The least time before a cleaning. The server trims the log meanwhile if it can, which costs much
/// less.
pub(crate) const PAUSE: Duration = Duration::from_secs(2);

/// The followers whose storage is full, and the current shortage.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reclaim {
    pub(crate) full_followers: SortedSet<BrokerId>,
    pub(crate) shortage: Option<Shortage>,
}

/// The time during which the journal lacks space.
#[derive(Debug, Clone)]
pub(crate) struct Shortage {
    pub(crate) log: LogId,
    /// Once the log has this size, even tombstones are refused.
    pub(crate) bytes_max: u64,
    /// The cleaning that is under way.
    pub(crate) round: Option<Round>,
    /// The cleaning that has ended last.
    pub(crate) last: Option<Round>,
    /// The time at which the pause before the next cleaning ends.
    pub(crate) next_at: Instant,
    /// The time at which the lack of space was last seen. A storage without a reserve seems to have
    /// room until its next write fails, so a short break does not end the shortage.
    pub(crate) seen_at: Instant,
}

/// One cleaning, with the state of the log at its start.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Round {
    pub(crate) how: Reclaiming,
    pub(crate) began_at: Instant,
    pub(crate) high_watermark: Offset,
    pub(crate) first_dirty: Offset,
    pub(crate) bytes: u64,
    pub(crate) has_finished: bool,
}

impl Reclaim {
    /// Records whether a follower's storage is full, from the `max_bytes` of its fetch.
    pub(crate) fn fetched(&mut self, follower: BrokerId, bytes_max: i32) {
        if bytes_max == FULL_FETCH_BYTES {
            self.full_followers.insert(follower);
        } else {
            self.full_followers.remove(&follower);
        }
    }

    /// Records that a cleaning of this log has finished.
    pub(crate) fn cleaned(&mut self, log: LogId) {
        if let Some(round) = self
            .shortage
            .as_mut()
            .filter(|it| it.log == log)
            .and_then(|it| it.round.as_mut())
        {
            round.has_finished = true;
        }
    }
}

pub(crate) fn is_journal(partition: &Partition) -> bool {
    partition.tp.topic.as_str() == JOURNAL_TOPIC && partition.tp.partition.0 == 0
}

impl Shortage {
    /// Ends the current round, and returns the kind of cleaning that is due. Call it only while no
    /// cleaning is under way.
    pub(crate) fn next(&mut self, now: Instant, partition: &Partition) -> Option<Reclaiming> {
        let bytes = partition.log.size_bytes();
        if let Some(round) = self.round.take() {
            self.next_at = now + PAUSE.max(now.since(round.began_at));
            self.last = Some(round);
            if round.has_finished {
                self.bytes_max = self.bytes_max.max(bytes + GROWTH_BYTES_MIN);
            }
        }

        // Skip the pause if tombstones are being refused. The log must be committed for that,
        // because a cleaning applies only committed tombstones.
        let is_committed = partition.high_watermark == partition.log.log_end_offset();
        let are_tombstones_blocked = bytes >= self.bytes_max
            && is_committed
            && self.last.is_none_or(|last| last.has_finished);
        if now < self.next_at && !are_tombstones_blocked {
            return None;
        }

        let Some(last) = self.last else {
            return Some(Reclaiming::Quick);
        };
        let has_grown = partition.high_watermark != last.high_watermark;
        if last.how == Reclaiming::Quick {
            let is_quick_enough = !last.has_finished || has_grown && bytes < last.bytes;
            return Some(if is_quick_enough {
                Reclaiming::Quick
            } else {
                Reclaiming::Thorough
            });
        }

        // Another thorough cleaning may free more: the offset map may not have held all keys, and
        // tombstones expire.
        let has_more = partition.log.first_dirty() > last.first_dirty
            || now.since(self.next_at)
                > if last.has_finished {
                    partition.config.delete_retention
                } else {
                    4 * PAUSE
                };
        if has_grown {
            Some(Reclaiming::Quick)
        } else {
            has_more.then_some(Reclaiming::Thorough)
        }
    }
}
