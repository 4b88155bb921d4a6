//! Tests the simulator itself: it finds each known bug (`src/base/mutation.rs`), when that is
//! switched on, within the seeds that `simulation.rs` runs. `npm test bugs`

use super::seeds;

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use tabmq_base::mutation::{Mutation, switch_on};
use tabmq_sim::{FaultKind, HostBug, Plan, run};

/// Bugs that only a late seed finds. That seed is tried first, to save time; `--nocapture` prints
/// those that find them.
const LATE: &[(Mutation, u64)] = &[
    (Mutation::PreVoteWhileLed, 9),
    (Mutation::VoteForShorterLog, 19),
    (Mutation::TwoVoterChangesAtOnce, 33),
    (Mutation::EpochEndOffByOne, 10),
    (Mutation::ReassignBeforeInSync, 11),
    (Mutation::UncleanWithoutLeave, 32),
    (Mutation::AcceptStaleIsr, 17),
    (Mutation::ShrinkIsrAtOnce, 9),
    (Mutation::FollowerCommitsUnflushedTail, 28),
    (Mutation::PausedLeaderActs, 118),
    (Mutation::SureByNewLeader, 283),
    (Mutation::GiveUpDeadLetters, 22),
    (Mutation::InitKeepsEpoch, 16),
    (Mutation::CommitsOutliveGeneration, 170),
    (Mutation::FailedMarkerCounts, 9),
    (Mutation::LocksNeverExpire, 49),
    (Mutation::OneDeliveryTooMany, 22),
    (Mutation::TimeoutAbortsNothing, 221),
];

/// The invariants that must each find a bug, which proves that they can fail. An assertion in the
/// engine must not take the last bug away from one of them.
const PROVEN: &[&str] = &[
    "accepted_is_final",
    "acked_records_kept",
    "assertions",
    "commits_durable",
    "consumers_see_committed",
    "elections_needed",
    "exactly_once",
    "group_offsets_monotonic",
    "high_watermark_monotonic",
    "images_agree",
    "isr_members",
    "leader_completeness",
    "log_matching",
    "no_duplicates",
    "no_stale_leaders",
    "one_holder",
    "one_leader",
    "progress",
    "reassignments_complete",
    "replicas_agree",
    "revoked_first",
    "transactions_whole",
];

/// The first seed that finds the bug, and the invariant that failed.
fn found_by(bug: Mutation) -> Option<(u64, String)> {
    switch_on(Some(bug));
    let finds = |seed| {
        Some((
            seed,
            run(&Plan::draw(seed).without_computer())
                .violation?
                .to_string(),
        ))
    };
    let mut seeds = seeds::fixed();
    seeds.sort_by_key(|seed| !LATE.contains(&(bug, *seed)));
    let found = seeds.into_iter().find_map(finds);
    switch_on(None);
    found
}

#[test]
fn an_outage_shows_that_a_restarted_replica_must_not_lead_unchecked() {
    let (_, violation) = found_by(Mutation::EligibleAfterUncleanShutdown).expect("a seed finds it");
    assert!(
        violation.starts_with("isr_members") || violation.starts_with("leader_completeness"),
        "{violation}"
    );
}

#[test]
fn a_power_cut_of_all_brokers_shows_that_records_must_be_flushed() {
    let only_outages = |seed| {
        let mut plan = Plan::draw(seed).without_computer();
        plan.faults
            .retain(|fault| matches!(fault.kind, FaultKind::CrashAll { .. }));
        Some(plan).filter(|plan| !plan.faults.is_empty())
    };

    HostBug::switch_on(Some(HostBug::RecordsAreNotFlushed));
    let mut plans = seeds::fixed().into_iter().filter_map(only_outages);
    let found = plans.find_map(|plan| Some((run(&plan).violation?.to_string(), plan)));
    HostBug::switch_on(None);

    let (violation, plan) = found.expect("a seed finds it");
    println!("seed {}: {violation}", plan.seed);
    assert!(run(&plan).violation.is_none(), "seed {}", plan.seed);
}

#[test]
#[ignore = "takes a while: make test-more"]
fn a_duplicate_shows_that_each_batch_in_flight_may_be_stored() {
    let (seed, violation) = found_by(Mutation::OnlyFirstBatchMayBeStored).expect("a seed finds it");
    assert!(
        violation.starts_with("no_duplicates"),
        "seed {seed}: {violation}"
    );
}

#[test]
#[ignore = "takes minutes: make test-more"]
fn each_known_bug_is_found_within_the_fixed_seeds() {
    // Some bugs are found by assertions in the core, whose panic messages need not be printed.
    std::panic::set_hook(Box::new(|_| {}));
    let next = AtomicUsize::new(0);
    let results = Mutex::new(Vec::new());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(bug) = Mutation::ALL.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let found = found_by(*bug);
                    println!("{bug:?}: {found:?}");
                    results.lock().unwrap().push((*bug, found));
                }
            });
        }
    });
    let _ = std::panic::take_hook();
    let results = results.into_inner().unwrap();
    let missed: Vec<Mutation> = results
        .iter()
        .filter(|(_, found)| found.is_none())
        .map(|(bug, _)| *bug)
        .collect();
    assert!(
        missed.is_empty(),
        "not found by the fixed seeds: {missed:?}"
    );

    for invariant in PROVEN {
        let mut violations = results.iter().flat_map(|(_, found)| found);
        assert!(
            violations.any(|(_, violation)| violation.starts_with(invariant)),
            "{invariant} finds no bug"
        );
    }
}
