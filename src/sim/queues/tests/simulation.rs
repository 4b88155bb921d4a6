//! Seeded runs of the queue server under faults, and the known bugs that they must find.
#![cfg(not(target_arch = "wasm32"))]

use std::collections::BTreeSet;

use tabmq_queue_sim::simulation::{Plan, run, run_and_trace, shrink};
use tabmq_queues::mutation::{Mutation, switch_on};
use tabmq_sim::HostBug;

/// Each known bug, and an invariant that must report it.
const KNOWN_BUGS: [(Mutation, &str); 16] = [
    (Mutation::ConfirmBeforeCommit, "confirmed_kept"),
    (Mutation::DeliverBeforeCommit, "confirmed_kept"),
    (Mutation::AckNotStored, "acks_are_final"),
    (Mutation::NoRequeueOnClose, "progress"),
    (Mutation::RequeueAtTail, "order_holds"),
    (Mutation::PrefetchOffByOne, "prefetch_holds"),
    (Mutation::PrefetchOffByOne, "credit_holds"),
    (Mutation::DeadLetterInTwoBatches, "confirmed_kept"),
    (Mutation::SharedContentDeleted, "confirmed_kept"),
    (Mutation::TrimLiveRecord, "journal_matches_memory"),
    (Mutation::JournalAcksOne, "confirmed_kept"),
    (Mutation::LoadBeforeFence, "fenced_confirms_nothing"),
    (Mutation::TimeoutMeansCommitted, "confirmed_kept"),
    (Mutation::GroupsIgnored, "groups_hold"),
    (Mutation::UnreadMessageSelected, "selectors_hold"),
    (Mutation::ScheduleKeptAfterFiring, "content_intact"),
];
/// Each known bug must show within this many seeds.
const SEEDS_MAX: u64 = 600;

/// A server loads on a full disk, which is free again before its fence is committed.
const LATE_FENCE_SEED: u64 = 19_779;
/// A follower loses power after it has truncated the records of its leader's failed write.
const POWER_CUT_SEED: u64 = 4_001_659;

#[test]
fn the_first_seeds_keep_all_invariants() {
    let mut reached = BTreeSet::new();
    for seed in (1..=30).chain([LATE_FENCE_SEED, POWER_CUT_SEED]) {
        let plan = Plan::draw(seed);
        let outcome = run(&plan);
        if outcome.violation.is_some() {
            panic!(
                "{}",
                shrink(&plan, (0..plan.faults().len()).collect(), outcome)
            );
        }
        reached.extend(outcome.reached.into_keys());
    }
    for situation in [
        "AMQP 1.0: a session's window closed",
        "AMQP 1.0: accepted in ActiveMQ's dialect",
        "AMQP 1.0: an outcome for a sender",
        "AMQP 1.0: credit echoed",
        "AMQP 1.0: delivered byte for byte",
        "AMQP 1.0: delivered in ActiveMQ's dialect",
        "AMQP 1.0: detached",
        "AMQP 1.0: drained",
        "JMS: a transaction's result",
        "JMS: dead letter",
        "JMS: delivered in a group",
        "JMS: delivered to a durable subscription",
        "JMS: repeated by a schedule",
        "JMS: selected",
        "ack stored",
        "dead: expired",
        "dead: maxlen",
        "dead: rejected",
        "delivered after a delay",
        "delivered after a sleep",
        "delivered again by a later server",
        "delivered from a Kafka topic",
        "delivered from a stream",
        "foreign record in the journal",
        "journal trimmed",
        "refused",
        "server fenced",
        "server killed with uncommitted records",
        "transaction committed",
    ] {
        assert!(
            reached.contains(situation),
            "no run has reached: {situation}"
        );
    }
}

#[test]
fn a_seed_gives_the_same_run_each_time() {
    // Seed 8 has AMQP 1.0 clients.
    for plan in [7, 8].map(Plan::draw) {
        let [first, second] = [(); 2].map(|()| run_and_trace(&plan, true));
        assert!(first.trace.len() > 100);
        assert_eq!((first.digest, first.trace), (second.digest, second.trace));
        assert_eq!(
            run(&plan).digest,
            first.digest,
            "the trace does not change the run"
        );
    }
}

#[test]
fn a_failure_is_shrunk_and_says_how_to_replay_it() {
    switch_on(Some(Mutation::PrefetchOffByOne));
    let mut runs = (2..20).map(Plan::draw).map(|plan| (run(&plan), plan));
    let (outcome, plan) = runs
        .find(|(outcome, _)| outcome.violation.is_some())
        .expect("the bug shows");
    let text = shrink(&plan, (0..plan.faults().len()).collect(), outcome).to_string();
    assert!(text.contains("violated: prefetch_holds"), "{text}");
    assert!(
        text.ends_with(&format!("--queues --seed {} --faults none", plan.seed())),
        "{text}"
    );
}

#[test]
#[ignore = "runs about a hundred seeds"]
fn known_bugs_of_the_queue_server_are_found() {
    for (bug, invariant) in KNOWN_BUGS {
        switch_on(Some(bug));
        let violation = |seed| run_and_trace(&Plan::draw(seed), false).violation;
        let seed = (1..=SEEDS_MAX)
            .find(|seed| violation(*seed).is_some_and(|found| found.invariant == invariant));
        let seed = seed.unwrap_or_else(|| panic!("{invariant} finds {bug:?} with no seed"));
        println!("{invariant} finds {bug:?} with seed {seed}");
        switch_on(None);
        assert_eq!(
            violation(seed),
            None,
            "seed {seed} fails without {bug:?}, too"
        );
    }
}

#[test]
#[ignore = "runs some dozen seeds"]
fn a_date_that_ignores_sleep_makes_delays_wrong_in_both_directions() {
    HostBug::switch_on(Some(HostBug::DateIgnoresSleep));
    for wrong in [
        "but its delay is not over",
        "the phase Recover ends: 0 bytes are not committed, and",
    ] {
        let violation = |seed| run_and_trace(&Plan::draw(seed), false).violation;
        let seed = (1..=SEEDS_MAX)
            .find(|seed| violation(*seed).is_some_and(|found| found.what.contains(wrong)));
        println!(
            "seed {}: {wrong}",
            seed.unwrap_or_else(|| panic!("no seed has: {wrong}"))
        );
    }
}
