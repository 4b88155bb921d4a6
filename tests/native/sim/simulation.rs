//! Simulates clusters under faults with a fixed set of seeds. Each seed gives a different cluster,
//! clients and faults. After every step all invariants are checked (`src/sim/kafka/invariants`). A
//! failure prints the faults that cause it, and the command that replays it.
//! `known_bugs_are_found.rs` guards fixed bugs better than a seed, which gives another run as soon
//! as the workload changes.

use super::seeds;

use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use tabmq_sim::{Failure, Plan, run, shrink};

/// The fixed seeds that CI has no time for.
const LATER: RangeInclusive<u64> = 21..=300;

#[test]
fn no_seed_violates_an_invariant() {
    check(
        seeds::fixed()
            .into_iter()
            .filter(|seed| !LATER.contains(seed))
            .collect(),
    );
}

#[test]
#[ignore = "takes minutes: make test-more"]
fn no_later_seed_violates_an_invariant() {
    check(LATER.collect());
}

fn check(seeds: Vec<u64>) {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let next = AtomicUsize::new(0);
    let acked = AtomicU64::new(0);
    let failures = Mutex::new(Vec::<Failure>::new());
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(seed) = seeds.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let plan = Plan::draw(*seed).without_computer();
                    let outcome = run(&plan);
                    acked.fetch_add(outcome.acked as u64, Ordering::Relaxed);
                    if outcome.violation.is_some() {
                        let failure = shrink(&plan, plan.numbers(), outcome);
                        failures.lock().unwrap().push(failure);
                    }
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    let failed = failures.len();
    let all = seeds.len();
    assert!(
        failures.is_empty(),
        "{failed} of {all} seeds failed; the first:\n{}",
        failures[0]
    );
    // If no records were acknowledged, the runs would prove nothing.
    assert!(acked.into_inner() > all as u64 * 100);
}

#[test]
fn the_run_of_one_seed_is_the_same_twice() {
    for seed in 1..=2 {
        let plan = Plan::draw(seed).without_computer();
        let first = run(&plan);
        let second = run(&plan);
        assert_eq!(
            (first.events, first.digest),
            (second.events, second.digest),
            "seed {seed}"
        );
    }
}
