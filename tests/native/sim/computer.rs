//! Simulates clusters on a computer that sleeps, sets its clock, and loses or stalls its storage.
//! The other tests leave these faults out.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use tabmq_sim::{HostBug, Plan, run, shrink};

/// Each known bug, and an invariant that must report it.
const KNOWN_BUGS: [(HostBug, &str); 4] = [
    (HostBug::DateIgnoresSleep, "dates_hold"),
    (HostBug::TimeoutsFollowDate, "dates_hold"),
    (HostBug::LostValueFailsReads, "progress"),
    (HostBug::WritesWaitForEver, "progress"),
];

fn plans(seeds: RangeInclusive<u64>) -> impl Iterator<Item = Plan> {
    seeds
        .map(Plan::draw)
        .filter(|plan| !plan.computer.is_empty())
}

/// Returns the situations that the runs have reached.
fn check(seeds: RangeInclusive<u64>) -> BTreeSet<&'static str> {
    let reached = plans(seeds).flat_map(|plan| {
        let outcome = run(&plan);
        assert!(
            outcome.violation.is_none(),
            "{}",
            shrink(&plan, plan.numbers(), outcome)
        );
        outcome.reached.into_keys()
    });
    reached.collect()
}

#[test]
fn the_first_seeds_survive_the_computer() {
    assert!(check(1..=6).contains("the computer sleeps"));
}

#[test]
#[ignore = "takes a minute: make test-more"]
fn no_later_seed_is_harmed_by_the_computer() {
    let reached = check(7..=200);
    for situation in [
        "a storage call never ends",
        "a storage call stalls",
        "records expire",
        "the date jumps ahead",
        "the date jumps back",
        "values are unreadable",
    ] {
        assert!(
            reached.contains(situation),
            "no run has reached: {situation}"
        );
    }
}

#[test]
#[ignore = "shrinks several runs: make test-more"]
fn known_bugs_of_hosts_are_found_and_shrunk_to_a_fault_of_the_computer() {
    for (bug, invariant) in KNOWN_BUGS {
        HostBug::switch_on(Some(bug));
        let mut runs = plans(1..=200).map(|plan| (run(&plan), plan));
        let found = runs.find(|(outcome, _)| {
            outcome
                .violation
                .as_ref()
                .is_some_and(|it| it.invariant == invariant)
        });
        let (outcome, plan) =
            found.unwrap_or_else(|| panic!("{invariant} finds {bug:?} with no seed"));
        let failure = shrink(&plan, plan.numbers(), outcome);
        let replay = plan.with_faults(&failure.kept);
        let needed = replay.computer.last().expect("the bug needs such a fault");
        assert!(
            failure
                .to_string()
                .contains(&format!(": {needed}\nviolated"))
        );
        assert_eq!(run(&replay).violation, failure.outcome.violation);
        println!(
            "{bug:?}: seed {}, {needed}: {:?}",
            failure.seed, failure.outcome.violation
        );
        HostBug::switch_on(None);
        assert_eq!(
            run(&replay).violation,
            None,
            "seed {} fails without {bug:?}, too",
            failure.seed
        );
    }
}
