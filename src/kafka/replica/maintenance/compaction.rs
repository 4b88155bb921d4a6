//! Chooses the next log to compact (Kafka's `LogCleanerManager`): one at a time, the dirtiest
//! first. Each replica compacts its own log.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::LogId;
use tabmq_effects::Turn;

use super::reclaim::lacks_space;
use crate::state::cleaning::{is_worth_cleaning, keys_budget};
use crate::state::replicas::{PeriodicTask, Replicas};

/// The time for which a broker's first clients have its storage to themselves.
const FIRST_ROUND: Duration = Duration::from_secs(2);

/// Called when a log from storage is served again. A visit to a page may be shorter than
/// `log.cleaner.backoff.ms`, and the log would then grow with each one.
pub(crate) fn reopened(replicas: &mut Replicas, now: Instant) {
    let tasks = &mut replicas.periodic_tasks;
    let soon = now + FIRST_ROUND;
    if tasks
        .deadline(&PeriodicTask::Clean)
        .is_none_or(|planned| soon < planned)
    {
        tasks.set(PeriodicTask::Clean, soon);
    }
}

/// Begins the most urgent cleaning, unless one is under way.
pub(crate) fn clean_dirtiest(replicas: &mut Replicas, turn: &mut Turn<'_>) {
    replicas.periodic_tasks.set(
        PeriodicTask::Clean,
        turn.now + replicas.config.log_cleaner_backoff(),
    );
    let is_cleaning = replicas
        .partitions
        .values()
        .any(|partition| partition.log.is_cleaning());
    if is_cleaning || !replicas.config.log_cleaner_enable() {
        return;
    }

    let dirtiest = replicas
        .partitions
        .values()
        .filter(|partition| !lacks_space(replicas, partition))
        .filter_map(|partition| {
            let dirty_ratio = partition
                .log
                .dirty_ratio(turn.date(), partition.high_watermark)?;
            is_worth_cleaning(dirty_ratio, &partition.config).then_some((
                dirty_ratio.permille,
                partition.id,
                dirty_ratio,
            ))
        })
        .max_by_key(|(permille, id, _)| (*permille, *id));
    let Some((_, log, dirty_ratio)) = dirtiest else {
        return;
    };

    let budget = keys_budget(&replicas.config);
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return;
    };
    partition.cleaning.begin(
        turn.date(),
        &mut partition.log,
        partition.high_watermark,
        budget,
        dirty_ratio,
    );
    partition.keep_tombstones_for_absent_replicas();
    partition
        .cleaning
        .report_progress(&partition.tp, &mut partition.log, turn.fx);
    replicas.ios.submit_log(turn, partition);
}

/// Called when storage has completed an operation of this log: reports the progress of its
/// cleaning, and begins the next cleaning if this one has ended.
pub(crate) fn progressed(replicas: &mut Replicas, turn: &mut Turn<'_>, log: LogId) {
    let Some(partition) = replicas.partitions.get_mut(&log) else {
        return;
    };
    if partition
        .cleaning
        .report_progress(&partition.tp, &mut partition.log, turn.fx)
    {
        replicas.reclaim.cleaned(log);
        clean_dirtiest(replicas, turn);
    }
}
