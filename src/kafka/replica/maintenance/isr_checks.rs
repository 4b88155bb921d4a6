//! The leader's side of ISR changes: proposes them, and applies the controller's decisions.

use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, LogId};
use tabmq_effects::{PeerResult, RequestId, Turn};

use crate::state::isr::{IsrDecision, IsrProposal};
use crate::state::replicas::{PeriodicTask, Replicas};

/// Proposes that a follower joins the ISR, if it has caught up and is eligible.
pub(crate) fn maybe_expand(replicas: &mut Replicas, log: LogId, follower: BrokerId) {
    let Some(partition) = replicas.partitions.get(&log) else {
        return;
    };
    let Some(isr) = partition.expanded_isr(follower) else {
        return;
    };
    let epoch = partition
        .leading()
        .and_then(|leader| leader.follower(follower)?.broker_epoch);
    if replicas.directory.is_eligible(follower, epoch) {
        propose(replicas, log, isr);
    }
}

/// Calls `maybe_expand` for every follower that keeps up, without waiting for its next fetch.
pub(crate) fn maybe_expand_by_any(replicas: &mut Replicas, now: Instant, log: LogId) {
    let Some(partition) = replicas.partitions.get(&log) else {
        return;
    };
    let Some(leader) = partition.leading() else {
        return;
    };
    let end = partition.log.log_end_offset();
    let lag_max = replicas.config.replica_lag_time_max();
    let ready: Vec<BrokerId> = leader
        .followers()
        .filter(|(_, follower)| {
            follower.is_caught_up(now, end, lag_max) && !follower.is_silent(now, lag_max)
        })
        .map(|(id, _)| id)
        .collect();
    for follower in ready {
        maybe_expand(replicas, log, follower);
    }
}

/// Proposes to remove lagging followers from ISRs. If a failed write has left this leader waiting
/// for a follower that is gone, the broker gives up its leaderships. `due` is the planned time of
/// this check. If that is long ago, this broker was frozen, so the check is skipped to give the
/// followers time to fetch again.
pub(crate) fn check(replicas: &mut Replicas, now: Instant, due: Instant) {
    let interval = replicas.isr_check_interval();
    replicas
        .periodic_tasks
        .set(PeriodicTask::CheckIsrs, now + interval);
    if now.since(due) > interval {
        return;
    }
    let lag_max = replicas.config.replica_lag_time_max();
    let mut is_stuck = false;
    for log in std::mem::take(&mut replicas.to_check) {
        let Some(partition) = replicas
            .partitions
            .get(&log)
            .filter(|partition| partition.waits_for_followers())
        else {
            continue;
        };
        is_stuck |= partition
            .leading()
            .is_some_and(|leader| leader.is_stuck(now, &partition.isr, lag_max));
        if let Some(isr) = partition.shrunk_isr(now, lag_max) {
            propose(replicas, log, isr);
        }
        // A silent follower outside the ISR no longer holds back the high watermark. Marking the
        // log also makes the next check visit it again.
        replicas.touched.insert(log);
    }
    // With too few in-sync replicas nobody else might be able to lead. A partition that accepts no
    // records is better than one without a leader.
    replicas.steps_aside |= is_stuck && replicas.under_min_isr() == 0;
}

fn propose(replicas: &mut Replicas, log: LogId, isr: Vec<BrokerId>) {
    let node_id = replicas.node_id;
    let own_epoch = replicas.broker_epoch;
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return;
    };
    let leader_epoch = partition.leader_epoch;
    let partition_epoch = partition.partition_epoch;
    let Some(leader) = partition.leading_mut() else {
        return;
    };
    let epoch_of = |id: BrokerId| {
        if id == node_id {
            own_epoch
        } else {
            leader.follower(id).and_then(|f| f.broker_epoch)
        }
    };
    let members = isr.iter().map(|id| (*id, epoch_of(*id))).collect();
    leader.pending_isr = Some(isr);
    replicas.isr_changes.propose(
        log,
        IsrProposal {
            leader_epoch,
            partition_epoch,
            isr: members,
        },
    );
    replicas.touched.insert(log);
}

/// Sends the proposals that are due.
pub(crate) fn send(replicas: &mut Replicas, turn: &mut Turn<'_>) {
    let timeout = replicas.config.request_timeout();
    let sender = (replicas.node_id, replicas.broker_epoch);
    replicas.isr_changes.send(turn, sender, timeout);
}

/// Takes the controller's answer to proposals.
pub(crate) fn answered(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    id: RequestId,
    result: &PeerResult,
) {
    for (log, proposal, decision) in replicas.isr_changes.on_response(turn.now, id, result) {
        apply_decision(replicas, turn, log, &proposal, decision);
    }
}

fn apply_decision(
    replicas: &mut Replicas,
    turn: &mut Turn<'_>,
    log: LogId,
    proposal: &IsrProposal,
    decision: IsrDecision,
) {
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return;
    };
    let own_leader_epoch = partition.leader_epoch;
    let own_partition_epoch = partition.partition_epoch;
    if (own_leader_epoch, own_partition_epoch) != (proposal.leader_epoch, proposal.partition_epoch)
    {
        return;
    }
    let Some(leader) = partition.leading_mut() else {
        return;
    };
    match decision {
        IsrDecision::Committed {
            leader_epoch,
            partition_epoch,
            isr,
        } => {
            if leader_epoch != own_leader_epoch || partition_epoch < own_partition_epoch {
                return;
            }
            leader.pending_isr = None;
            turn.fx.counts.isr_shrinks += u64::from(isr.len() < partition.isr.len());
            turn.fx.counts.isr_expands += u64::from(isr.len() > partition.isr.len());
            partition.isr = isr;
            partition.partition_epoch = partition_epoch;
            replicas.touched.insert(log);
            maybe_expand_by_any(replicas, turn.now, log);
        }
        IsrDecision::Rejected => {
            leader.pending_isr = None;
            replicas.touched.insert(log);
        }
        IsrDecision::Superseded => {}
    }
}
