//! What a replica does when records are missing from its storage or have changed (`log::Damaged`).
//!
//! | when | reaction |
//! |---|---|
//! | a leader finds damage, and others are in sync | it stops serving, and the broker registers anew, so that another replica becomes leader |
//! | it is alone in the ISR, but a live follower may have the records | readers are told to try again, until that follower is in sync |
//! | no other replica has them, or its own repair has failed | clients read past the damaged records (`loss`), and followers get CORRUPT_MESSAGE |
//! | a damaged replica follows, outside the ISR | it fetches the records again: see `repair` |
//!
//! Opening a log finds the damage after its checkpoint. A follower's older damage is found when it
//! becomes leader.

use tabmq_base::coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{LogId, Offset, TopicPartition};
use tabmq_effects::Turn;
use tabmq_log::Damaged;
use tabmq_protocol::ErrorCode;

use crate::state::partition::Role;
use crate::state::replicas::Replicas;
use crate::state::spec::PartitionSpec;

/// Reports a partition that starts empty, because the lost storage had its only replica.
pub(crate) fn storage_was_lost(spec: &PartitionSpec, turn: &mut Turn<'_>) {
    if spec.replicas.len() == 1 {
        let TopicPartition { topic, partition } = spec.tp.clone();
        let end = Offset::ZERO;
        let why = coded!(
            "onlyReplicaLost",
            "its lost storage had the only replica, so the partition starts empty"
        );
        turn.fx
            .event_because(why, |reason, coded| ClusterEvent::LogRecovered {
                topic,
                partition,
                end,
                bytes_cut: 0,
                reason,
                coded,
            });
    }
}

/// Reacts to a read that found damage. Returns the error code for the reader.
pub(crate) fn found(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    damaged: Damaged,
) -> ErrorCode {
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return ErrorCode::NotLeaderOrFollower;
    };

    let Damaged { at, next } = damaged;
    if partition.damage.reported.insert(at) {
        let TopicPartition { topic, partition } = partition.tp.clone();
        turn.fx.event(ClusterEvent::LogDamaged {
            topic,
            partition,
            from: at,
            to: next,
        });
    }

    let Some(leader) = partition.leading() else {
        return ErrorCode::NotLeaderOrFollower;
    };
    if partition.damage.is_shared {
        return ErrorCode::CorruptMessage;
    }

    if partition.isr.len() == 1 {
        let has_copy = leader.followers().any(|(id, follower)| {
            let is_alive = replicas.directory.is_alive(id);
            // A follower that is past the damage has the records. One under repair may have kept
            // them too; if not, it gets stuck at an offset where damage was reported.
            let may_have_records =
                |end| end > at || is_alive && !partition.damage.reported.contains(&end);
            // While the ISR is smaller than `min.insync.replicas`, a follower that is down counts
            // too, because the partition has to wait for it anyway.
            (is_alive || partition.is_under_min_isr())
                && follower.log_end.is_none_or(may_have_records)
        });
        return if has_copy {
            ErrorCode::KafkaStorageError
        } else {
            ErrorCode::CorruptMessage
        };
    }

    // Other replicas are in sync, so give up the leadership to one of them.
    partition.damage.first_offset = Some(
        partition
            .damage
            .first_offset
            .map_or(at, |known| known.min(at)),
    );
    partition.role = Role::Offline;
    turn.fx.event(partition.role_event());
    replicas.role_changes.extend(partition.resignation());
    replicas.isr_changes.withdraw(log);
    replicas.touched.insert(log);
    replicas.steps_aside = true;
    ErrorCode::NotLeaderOrFollower
}
