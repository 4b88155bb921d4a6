//! What a replica does when records are missing from its storage or have changed (`log::Damaged`).
//!
//! | when | reaction |
//! |---|---|
//! | a leader finds damage, and others are in sync | it stops serving, and the broker registers anew, so that another replica becomes leader |
//! | it is alone in the ISR, but a live follower may have the records | readers are told to try again, until that follower is in sync |
//! | no other replica has them, or all were elected with damage | reads of the damaged records are refused with CORRUPT_MESSAGE; later records are served |
//! | a damaged replica follows, outside the ISR | it truncates its log where the damage begins, and fetches the records again |
//!
//! Opening a log finds the damage after its checkpoint. A follower's older damage is found when it becomes leader.

use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::{Damaged, PartitionLog};
use tabmq_protocol::ErrorCode;

use super::partition::Role;
use super::replicas::Replicas;

/// What a replica knows of its own losses.
#[derive(Debug, Clone, Default)]
pub(super) struct Damage {
    /// The offset from which the replica must fetch the log again.
    pub(super) first_offset: Option<Offset>,
    /// True if committed records may be missing at the end of the log, until the replica is in sync again.
    pub(super) has_lost_end: bool,
    /// True if the controller put the replica into the ISR with its damage and with others, because none has a better log.
    pub(super) is_shared: bool,
    /// The offset in the last event. Readers may find the same damage many times.
    reported: Option<Offset>,
}

impl Damage {
    /// The damage of a log that was just opened, as far as other replicas can repair it. `high_watermark`: the
    /// checkpointed one.
    pub(super) fn at_opening(log: &mut PartitionLog, high_watermark: Offset, replicas: usize) -> Damage {
        if replicas == 1 {
            return Damage::default();
        }
        let end = log.log_end_offset();
        // Followers could not fetch past a hole, and no readable record follows this one.
        if let Some(hole) = log.holes().last().filter(|hole| hole.end >= end).cloned() {
            log.truncate_to(hole.start);
        }
        let has_lost_end = log.log_end_offset() < end.max(high_watermark);
        Damage { first_offset: log.damaged_from(), has_lost_end, ..Damage::default() }
    }
}

/// Reacts to a read that found damage. Returns the error code for the reader.
pub(super) fn found(replicas: &mut Replicas, turn: &mut Turn<'_>, log: LogId, damaged: Damaged) -> ErrorCode {
    let Some(partition) = replicas.partitions.get_mut(&log) else { return ErrorCode::NotLeaderOrFollower };
    let Damaged { at, next } = damaged;
    if partition.damage.reported.replace(at) != Some(at) {
        let TopicPartition { topic, partition } = partition.tp.clone();
        turn.fx.event(ClusterEvent::LogDamaged { topic, partition, from: at, to: next });
    }
    let Some(leader) = partition.leading() else { return ErrorCode::NotLeaderOrFollower };
    if partition.damage.is_shared {
        return ErrorCode::CorruptMessage;
    }
    if partition.isr.len() == 1 {
        let has_copy = leader.followers().any(|(id, follower)| {
            // Below `min.insync.replicas` the partition waits for brokers that are down in any case.
            (replicas.directory.is_alive(id) || partition.is_under_min_isr())
                && follower.log_end.is_none_or(|end| end > at)
        });
        return if has_copy { ErrorCode::KafkaStorageError } else { ErrorCode::CorruptMessage };
    }
    partition.damage.first_offset = Some(partition.damage.first_offset.map_or(at, |known| known.min(at)));
    partition.role = Role::Offline;
    turn.fx.event(partition.role_event());
    replicas.role_changes.extend(partition.resignation());
    replicas.isr_changes.withdraw(log);
    replicas.touched.insert(log);
    replicas.steps_aside = true;
    ErrorCode::NotLeaderOrFollower
}
