//! Simulates clusters under faults with a fixed set of seeds. Each seed gives a different cluster, clients and faults.
//! After every step all invariants are checked (`src/sim/invariants`). A failure prints the faults that cause it, and
//! the command that replays it. `known_bugs_are_found.rs` guards fixed bugs better than a seed, which gives another run
//! as soon as the workload changes.

use super::seeds;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use tabmq::sim::{Failure, Plan, run, run_seed};

/// Other seeds that once failed with the current workload, and why. `!`: a bug of the cluster, which also has its own
/// test. The others were mistakes in the checks.
const FOUND: [(u64, &str); 49] = [
    (
        359,
        "what an elected leader owes was counted by the epoch that wrote a batch, not by the one that committed it",
    ),
    (397, "a broker left because one that was behind said that nothing was on it any more"),
    (
        942,
        "another broker crashed while one that had lost power was still in sync: the last in-sync replica may lack records",
    ),
    (1020, "the same"),
    (
        1440,
        "! a broker that became leader while it asked about a transaction's other partitions refused its records for good",
    ),
    (2214, "a broker that had left waited for the answer to its request to leave, which was lost"),
    (
        2262,
        "! a consumer forgot the leader epoch when a broker did not know the topic, and went back to an old leader",
    ),
    (4363, "a commit and a change of voters in one turn were judged by the voters after it"),
    (5447, "! a vote that could not be stored was given when it was asked for again"),
    (
        5644,
        "! a heartbeat got an assignment that was not committed; its consumer never read the revoked partition again",
    ),
    (6273, "! an offset that the coordinator refused, not having heard of the topic, was taken as committed"),
    (8547, "! the same"),
    (11872, "! a share consumer that had got a record twice sent a renewal instead of its acceptance"),
    (11874, "as 4363"),
    (12193, "as 4363"),
    (12686, "a leader counted, and heard in the same turn that fewer are in sync"),
    (14346, "a leader counted, and heard in the same turn that it does not lead"),
    (
        15520,
        "! a leader that was away asked the voters of then only: after a change of voters it was never confirmed",
    ),
    (16762, "a leader that had not heard of it counted a replica that was taken off and asked back"),
    (21860, "as 12686"),
    (
        21813,
        "a broker that was paused answered a peer's earlier life, and the world gave the answers to the next one",
    ),
    (22035, "as 16762"),
    (23844, "a broker that was to leave and was started again, after a crash of all, was waited for to end"),
    (24454, "! a heartbeat that waited for the write of a fenced producer got the error of that write"),
    (26089, "as 12686"),
    (
        35248,
        "! a consumer that was told of an earlier leader, where its group's offset is out of range, began at the beginning",
    ),
    (
        48108,
        "! a voter that had lost its storage led the quorum, and counted what it had for the voter it had been",
    ),
    (
        48535,
        "! a broker that led the quorum and was away acted in epochs that were over: fetches that had waited made it sure of itself",
    ),
    (49304, "! as 48535"),
    (
        57134,
        "a voter that lost its storage and did not know that it voted was not replaced before others were taken out",
    ),
    (64187, "! as 48535"),
    (70423, "! as 15520"),
    (
        76685,
        "! a vote that an earlier connection had asked for answered what the candidate asked on the next: it was not stored yet",
    ),
    (76864, "! as 35248"),
    (
        82599,
        "! a leader that led again after an epoch it had not heard of counted what its followers had had before",
    ),
    (
        84431,
        "! of a torn write a segment's row was there, with the epochs of batches that were not: the log could not go on",
    ),
    (86836, "a broker that was to leave and was needed again ended a moment later, and nobody started it"),
    (
        88699,
        "a broker that went on after a pause was looked at only when it had worked through all that had waited",
    ),
    (63513, "! a follower took the leader's high watermark although its log still diverged"),
    (71536, "! a late acknowledgement was confirmed before the end of its record was written"),
    (89378, "! as 35248"),
    (91928, "the end of a skipped shutdown crashed the only replica that had the records"),
    (
        101862,
        "! a broker that was away was sure of what is committed by the word of a leader that was new and did not know it itself",
    ),
    (1100566, "a leader committed and was removed in one step, so that the checks did not see the commit"),
    (
        1103005,
        "! a broker that became leader while it was suspended did not tell fetches when it ceased to lead",
    ),
    (
        1212035,
        "! a transaction stayed prepared for good when the write that completes it failed together with a later one",
    ),
    (
        1610983,
        "a leader committed records in the turn that removed its replica, where the checks did not see it",
    ),
    (
        1611846,
        "a leader committed records in the turn that ended its shutdown, where the checks did not see it",
    ),
    (1614689, "the same"),
];

#[test]
fn no_seed_violates_an_invariant() {
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let seeds = seeds::fixed();
    let (next, acked, failures) = (AtomicUsize::new(0), AtomicU64::new(0), Mutex::new(Vec::<Failure>::new()));
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some(seed) = seeds.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let (outcome, failure) = run_seed(*seed);
                    acked.fetch_add(outcome.acked as u64, Ordering::Relaxed);
                    failures.lock().unwrap().extend(failure);
                }
            });
        }
    });
    let failures = failures.into_inner().unwrap();
    let (failed, all) = (failures.len(), seeds.len());
    assert!(failures.is_empty(), "{failed} of {all} seeds failed; the first:\n{}", failures[0]);
    // If no records were acknowledged, the runs would prove nothing.
    assert!(acked.into_inner() > all as u64 * 100);
}

#[test]
fn seeds_that_once_failed_pass() {
    for (seed, what) in FOUND {
        let (_, failure) = run_seed(seed);
        assert!(failure.is_none(), "{seed} was: {what}\n{}", failure.unwrap());
    }
}

#[test]
fn the_run_of_one_seed_is_the_same_twice() {
    for seed in 1..=5 {
        let plan = Plan::draw(seed);
        let (first, second) = (run(&plan), run(&plan));
        assert_eq!((first.events, first.digest), (second.events, second.digest), "seed {seed}");
    }
}
