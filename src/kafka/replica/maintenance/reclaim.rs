//! Lets the queue server's journal make room when the storage is full.
//!
//! The journal deletes a message with tombstones, so it must be able to write before it can free
//! anything. While the storage of an in-sync replica is full, the leader takes only batches of
//! tombstones. Each replica stores them in its reserve, and compacts its log at once. A tombstone
//! is smaller than what it deletes, so each round makes room for a larger one.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_protocol::batch::batches;
use tabmq_protocol::records::decode_records;

use crate::state::cleaning::keys_budget;
use crate::state::partition::Partition;
use crate::state::replicas::{PeriodicTask, Replicas};
use crate::state::shortage::{JOURNAL_TOPIC, PAUSE, Round, Shortage, is_journal};

/// How much tombstones may make the log grow before the first cleaning. Cleaning needs the rest of
/// the reserve.
const GROWTH_BYTES: u64 = 256 << 10;
/// An active segment above this size is closed.
const ACTIVE_BYTES_MAX: u64 = 128 << 10;
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// True if the partition is the journal, and the storage of this broker is full, or, on the leader,
/// that of an in-sync follower.
pub(crate) fn lacks_space(replicas: &Replicas, partition: &Partition) -> bool {
    let has_full_follower = replicas
        .reclaim
        .full_followers
        .iter()
        .any(|id| partition.isr.contains(id));
    (replicas.storage_full || has_full_follower && partition.leading().is_some())
        && is_journal(partition)
}

/// True if a leader refuses these records for lack of space.
pub(crate) fn leader_refuses(replicas: &Replicas, partition: &Partition, records: &Bytes) -> bool {
    if !lacks_space(replicas, partition) {
        return replicas.storage_full && partition.refuses_records_when_full();
    }
    let has_room = replicas
        .reclaim
        .shortage
        .as_ref()
        .is_some_and(|shortage| partition.log.size_bytes() < shortage.bytes_max);
    !(has_room && are_tombstones(records))
}

/// True if a follower takes these records although its storage is full. It takes tombstones, and
/// also the few batches that the leader accepted before it learned of the shortage, because no
/// later tombstone can be committed without them.
pub(crate) fn follower_takes(
    partition: &Partition,
    records: &Bytes,
    leader_high_watermark: Offset,
) -> bool {
    is_journal(partition)
        && (partition.log.log_end_offset() >= leader_high_watermark || are_tombstones(records))
}

fn are_tombstones(records: &Bytes) -> bool {
    batches(records).all(|found| {
        let decoded = found.and_then(|(_, range)| decode_records(&records.slice(range)));
        decoded.is_ok_and(|decoded| decoded.iter().all(|record| record.value.is_none()))
    })
}

/// Starts a shortage if the journal has begun to lack space.
pub(crate) fn watch(replicas: &mut Replicas, now: Instant) {
    let may_lack = replicas.storage_full || !replicas.reclaim.full_followers.is_empty();
    if may_lack
        && replicas.reclaim.shortage.is_none()
        && let Some(partition) = replicas.named(&TopicPartition::new(JOURNAL_TOPIC, 0))
        && lacks_space(replicas, partition)
    {
        let log = partition.id;
        let bytes_max = partition.log.size_bytes() + GROWTH_BYTES;
        replicas.reclaim.shortage = Some(Shortage {
            log,
            bytes_max,
            round: None,
            last: None,
            next_at: now + PAUSE,
            seen_at: now,
        });
        replicas
            .periodic_tasks
            .set(PeriodicTask::Reclaim, now + CHECK_INTERVAL);
    }
}

/// Begins the next cleaning if one is due.
pub(crate) fn check(replicas: &mut Replicas, turn: &mut Turn<'_>) {
    let Some(mut shortage) = replicas.reclaim.shortage.take() else {
        return;
    };
    let is_short_of_space = replicas
        .partitions
        .get(&shortage.log)
        .is_some_and(|partition| lacks_space(replicas, partition));
    if is_short_of_space {
        shortage.seen_at = turn.now;
    }

    let shortage_continues = turn.now.since(shortage.seen_at) < PAUSE;
    let Some(partition) = replicas
        .partitions
        .get_mut(&shortage.log)
        .filter(|_| shortage_continues)
    else {
        return;
    };
    if is_short_of_space {
        partition.log.roll_above(turn.date(), ACTIVE_BYTES_MAX);
    } else {
        shortage.bytes_max = partition.log.size_bytes() + GROWTH_BYTES;
    }
    if is_short_of_space
        && !partition.log.is_cleaning()
        && let Some(how) = shortage
            .next(turn.now, partition)
            .filter(|_| replicas.config.log_cleaner_enable())
    {
        let high_watermark = partition.high_watermark;
        let log = &mut partition.log;
        let first_dirty = log.first_dirty();
        let bytes = log.size_bytes();
        log.begin_reclaiming(
            turn.date(),
            high_watermark,
            keys_budget(&replicas.config),
            how,
        );

        let has_finished = !log.is_cleaning() && log.io_idle() && !log.storage_failed();
        shortage.round = Some(Round {
            how,
            began_at: turn.now,
            high_watermark,
            first_dirty,
            bytes,
            has_finished,
        });
        partition.cleaning.follow(log);
        partition.keep_tombstones_for_absent_replicas();
    }
    replicas.ios.submit_log(turn, partition);
    replicas.reclaim.shortage = Some(shortage);
    replicas
        .periodic_tasks
        .set(PeriodicTask::Reclaim, turn.now + CHECK_INTERVAL);
}
