//! What a leader does when records are missing from its storage or have changed (`log::Damaged`).
//!
//! | in-sync replicas | reaction |
//! |---|---|
//! | only this one | reads of the damaged records are refused with CORRUPT_MESSAGE; later records are served |
//! | others, too | this replica stops serving, and the broker registers anew, so that another replica becomes leader; as its follower, this one truncates its log where the damage begins and fetches the records again |
//!
//! A follower's damage is found when it becomes leader. Damage at the end of a log is found, and cut off, when the log is
//! opened.

use tabmq_base::types::LogId;
use tabmq_effects::Turn;
use tabmq_log::Damaged;
use tabmq_protocol::ErrorCode;

use super::replicas::Replicas;

/// Reacts to a read that found damage. Returns the error code for the reader.
pub(super) fn found(replicas: &mut Replicas, turn: &mut Turn<'_>, log: LogId, damaged: Damaged) -> ErrorCode {
    let Some(partition) = replicas.partitions.get_mut(&log) else { return ErrorCode::NotLeaderOrFollower };
    if !partition.found_damaged(damaged, turn.fx) {
        return ErrorCode::CorruptMessage;
    }
    turn.fx.event(partition.role_event());
    replicas.role_changes.extend(partition.resignation());
    replicas.isr_changes.withdraw(log);
    replicas.touched.insert(log);
    replicas.steps_aside = true;
    ErrorCode::NotLeaderOrFollower
}
