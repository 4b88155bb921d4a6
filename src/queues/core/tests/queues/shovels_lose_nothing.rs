//! A confirmed message passes a chain of shovels, whatever crashes, blocks, restarts and full
//! queues come between. `QUEUES_SEEDS=1000` runs more seeds.

use std::collections::BTreeSet;

use tabmq_base::rng::Rng;
use tabmq_queues::*;

use crate::harness::*;
use crate::shovels::{between, pass, shovel};

#[derive(Default)]
struct Ledger {
    confirmed: BTreeSet<u64>,
    received: BTreeSet<u64>,
}

impl Ledger {
    fn note(&mut self, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Confirm {
                    ticket,
                    accepted: true,
                    ..
                } => self.confirmed.extend([ticket]),
                Output::Delivery(_, delivery) => {
                    self.received.extend([body(&delivery)
                        .trim_end_matches('*')
                        .parse::<u64>()
                        .unwrap()]);
                }
                other => panic!("{other:?}"),
            }
        }
    }
}

#[test]
fn for_any_crash() {
    for seed in 0..std::env::var("QUEUES_SEEDS").map_or(30, |seeds| seeds.parse().unwrap()) {
        let mut rng = Rng::new(seed);
        let mut ledger = Ledger::default();
        let mut h = Harness::with_cache([0, 1 << 20][seed as usize % 2]);
        h.declare(
            "a",
            &[
                ("x-queue-type", text("quorum")),
                ("x-delivery-limit", int(0)),
            ],
        );
        h.declare(
            "b",
            &[
                ("x-max-length", int(2)),
                ("x-overflow", text("reject-publish")),
            ],
        );
        let prefetch = ("src-prefetch-count", int(rng.below(4) as i64));
        shovel(
            &mut h,
            "0",
            &[
                ("src-exchange", text("amq.fanout")),
                ("dest-queue", text("a")),
            ],
        );
        shovel(&mut h, "1", &between("a", "b", &[prefetch]));
        h.flush();
        for step in 0..300 {
            match rng.below(16) {
                0..4 => drop(
                    h.publish(A, message("amq.fanout", "", &step.to_string()), Some(step))
                        .unwrap(),
                ),
                4..8 => drop(h.commit()),
                8..11 => ledger.note(h.outputs()),
                11 => drop(h.get(B, "b", true).unwrap()),
                12 => h.restart_shovel("/", &rng.below(2).to_string()).unwrap(),
                13 => h.block_repetitions(rng.below(3) == 0),
                14 => pass(&mut h, rng.below(2000)),
                _ => {
                    // A get's delivery leaves first, since no-ack promises nothing.
                    ledger.note(h.outputs());
                    h.trim();
                    h.restart();
                }
            }
        }
        h.block_repetitions(false);
        h.subscribe(B, "b", no_ack());
        for _ in 0..5 {
            pass(&mut h, 1000);
            ledger.note(h.flush());
        }
        let lost = Vec::from_iter(ledger.confirmed.difference(&ledger.received));
        assert!(
            lost.is_empty() && ledger.confirmed.len() > 10,
            "seed {seed} has lost {lost:?}"
        );
        assert!(
            h.queues("/").all(|queue| queue.ready + queue.unacked == 0),
            "seed {seed}"
        );
    }
}
