//! Lets the queue server's journal make room on a full storage.
//!
//! The journal deletes a message with tombstones, so it must be able to write before it can free anything. While the storage of an
//! in-sync replica is full, the leader takes only batches of tombstones. Each replica stores them in its reserve, and compacts its
//! log at once. A tombstone is smaller than what it deletes, so each round makes room for a larger one.

use bytes::Bytes;
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::Reclaiming;
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;

use super::compaction::keys_budget;
use super::partition::Partition;
use super::replicas::{Chore, Replicas};

const JOURNAL_TOPIC: &str = "__queues";
/// A follower whose storage is full fetches with this `max_bytes`, by which its leader knows. Fetch has no field for that.
pub(super) const FULL_FETCH_BYTES: i32 = (2 << 20) - 7;
/// How much tombstones may make the log grow before the first cleaning. Cleaning needs the rest of the reserve.
const GROWTH_BYTES: u64 = 256 << 10;
/// The room for tombstones after a cleaning, however little it has freed.
const GROWTH_BYTES_MIN: u64 = 16 << 10;
/// An active segment above this size is closed.
const ACTIVE_BYTES_MAX: u64 = 128 << 10;
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The least time before a cleaning. The server trims the log meanwhile if it can, which costs much less.
const PAUSE: Duration = Duration::from_secs(2);

/// See the file's head.
#[derive(Debug, Clone, Default)]
pub(super) struct Reclaim {
    full_followers: SortedSet<BrokerId>,
    shortage: Option<Shortage>,
}

/// The time during which the journal lacks space.
#[derive(Debug, Clone)]
struct Shortage {
    log: LogId,
    /// The size of the log from which tombstones are refused too.
    bytes_max: u64,
    round: Option<Round>,
    last: Option<Round>,
    next_at: Instant,
    /// A storage without a reserve seems to have room until its next write fails, so a short break does not end the shortage.
    seen_at: Instant,
}

/// One cleaning, with the state of the log at its start.
#[derive(Debug, Clone, Copy)]
struct Round {
    how: Reclaiming,
    began_at: Instant,
    high_watermark: Offset,
    first_dirty: Offset,
    bytes: u64,
    has_finished: bool,
}

impl Reclaim {
    /// A follower has fetched with this `max_bytes`.
    pub(super) fn fetched(&mut self, follower: BrokerId, bytes_max: i32) {
        if bytes_max == FULL_FETCH_BYTES {
            self.full_followers.insert(follower);
        } else {
            self.full_followers.remove(&follower);
        }
    }

    /// A cleaning of this log has reached its end.
    pub(super) fn cleaned(&mut self, log: LogId) {
        if let Some(round) =
            self.shortage.as_mut().filter(|it| it.log == log).and_then(|it| it.round.as_mut())
        {
            round.has_finished = true;
        }
    }
}

pub(super) fn is_journal(partition: &Partition) -> bool {
    partition.tp.topic.as_str() == JOURNAL_TOPIC && partition.tp.partition.0 == 0
}

/// True for the journal while this broker's storage is full, or that of a follower that it must wait for.
pub(super) fn lacks_space(replicas: &Replicas, partition: &Partition) -> bool {
    let has_full_follower = replicas.reclaim.full_followers.iter().any(|id| partition.isr.contains(id));
    (replicas.storage_full || has_full_follower && partition.leading().is_some()) && is_journal(partition)
}

/// True if a leader refuses these records for lack of space.
pub(super) fn leader_refuses(replicas: &Replicas, partition: &Partition, records: &Bytes) -> bool {
    if !lacks_space(replicas, partition) {
        return replicas.storage_full && partition.gives_way();
    }
    let has_room =
        replicas.reclaim.shortage.as_ref().is_some_and(|it| partition.log.size_bytes() < it.bytes_max);
    !(has_room && are_tombstones(records))
}

/// True if a follower takes these records although its storage is full. Besides tombstones, these are the few batches that the
/// leader took before it knew: no tombstone can be committed before them.
pub(super) fn follower_takes(partition: &Partition, records: &Bytes, leader_high_watermark: Offset) -> bool {
    is_journal(partition)
        && (partition.log.log_end_offset() >= leader_high_watermark || are_tombstones(records))
}

fn are_tombstones(records: &Bytes) -> bool {
    batches(records).all(|found| {
        let decoded = found.and_then(|(_, range)| decode_records(&records.slice(range)));
        decoded.is_ok_and(|decoded| decoded.iter().all(|record| record.value.is_none()))
    })
}

/// Notices that the journal has begun to lack space.
pub(super) fn watch(replicas: &mut Replicas, now: Instant) {
    let may_lack = replicas.storage_full || !replicas.reclaim.full_followers.is_empty();
    if may_lack
        && replicas.reclaim.shortage.is_none()
        && let Some(partition) = replicas.named(&TopicPartition::new(JOURNAL_TOPIC, 0))
        && lacks_space(replicas, partition)
    {
        let (log, bytes_max) = (partition.id, partition.log.size_bytes() + GROWTH_BYTES);
        replicas.reclaim.shortage =
            Some(Shortage { log, bytes_max, round: None, last: None, next_at: now + PAUSE, seen_at: now });
        replicas.chores.set(Chore::Reclaim, now + CHECK_INTERVAL);
    }
}

/// Begins the next cleaning if one is due.
pub(super) fn check(replicas: &mut Replicas, turn: &mut Turn<'_>) {
    let Some(mut shortage) = replicas.reclaim.shortage.take() else { return };
    let lacks = replicas.partitions.get(&shortage.log).is_some_and(|it| lacks_space(replicas, it));
    if lacks {
        shortage.seen_at = turn.now;
    }
    let lasts = turn.now.since(shortage.seen_at) < PAUSE;
    let Some(partition) = replicas.partitions.get_mut(&shortage.log).filter(|_| lasts) else { return };
    if lacks {
        partition.log.roll_above(turn.now, ACTIVE_BYTES_MAX);
    } else {
        shortage.bytes_max = partition.log.size_bytes() + GROWTH_BYTES;
    }
    if lacks
        && !partition.log.is_cleaning()
        && let Some(how) = shortage.next(turn.now, partition).filter(|_| replicas.config.log_cleaner_enable())
    {
        let (high_watermark, log) = (partition.high_watermark, &mut partition.log);
        let (first_dirty, bytes) = (log.first_dirty(), log.size_bytes());
        log.begin_reclaiming(turn.now, high_watermark, keys_budget(&replicas.config), how);
        let has_finished = !log.is_cleaning() && log.io_idle() && !log.storage_failed();
        shortage.round =
            Some(Round { how, began_at: turn.now, high_watermark, first_dirty, bytes, has_finished });
        partition.cleaning.follow(log);
    }
    replicas.ios.submit_log(turn, partition);
    replicas.reclaim.shortage = Some(shortage);
    replicas.chores.set(Chore::Reclaim, turn.now + CHECK_INTERVAL);
}

impl Shortage {
    /// The cleaning that is due, while none is under way.
    fn next(&mut self, now: Instant, partition: &Partition) -> Option<Reclaiming> {
        let bytes = partition.log.size_bytes();
        if let Some(round) = self.round.take() {
            self.next_at = now + PAUSE.max(now.since(round.began_at));
            self.last = Some(round);
            if round.has_finished {
                self.bytes_max = self.bytes_max.max(bytes + GROWTH_BYTES_MIN);
            }
        }
        // A cleaning applies only committed tombstones.
        let is_committed = partition.high_watermark == partition.log.log_end_offset();
        let do_tombstones_wait =
            bytes >= self.bytes_max && is_committed && self.last.is_none_or(|last| last.has_finished);
        if now < self.next_at && !do_tombstones_wait {
            return None;
        }
        let Some(last) = self.last else { return Some(Reclaiming::Quick) };
        let has_grown = partition.high_watermark != last.high_watermark;
        if last.how == Reclaiming::Quick {
            let is_enough = !last.has_finished || has_grown && bytes < last.bytes;
            return Some(if is_enough { Reclaiming::Quick } else { Reclaiming::Thorough });
        }
        // The buffer may not have held all keys, and tombstones expire.
        let has_more = partition.log.first_dirty() > last.first_dirty
            || now.since(self.next_at)
                > if last.has_finished { partition.config.delete_retention } else { 4 * PAUSE };
        if has_grown { Some(Reclaiming::Quick) } else { has_more.then_some(Reclaiming::Thorough) }
    }
}
