//! A simulated cluster with its observers: the recorder of its timeline, the ledger of what became
//! of each record, and the checker of the simulator's invariants.

use std::collections::BTreeSet;

use tabmq_base::event::ClusterEvent;
use tabmq_base::rng::Rng;
use tabmq_base::types::{BrokerId, LogId};
use tabmq_sim::invariants::{Checker, Violation};
use tabmq_sim::{TapEvent, World};

use crate::fact::{FactKind, Node};
use crate::ledger::Ledger;
use crate::logs;
use crate::recorder::Recorder;

/// The simulated world, with everything that watches it.
#[derive(Clone)]
pub(crate) struct ObservedWorld {
    pub world: World,
    pub recorder: Recorder,
    pub ledger: Ledger,
    /// The source of the simulated clients' random choices.
    pub rng: Rng,
    checker: Checker,
    /// The invariants whose violation was reported since the last command. Each is reported only
    /// once, because one fault would violate it again at every step.
    pub reported: BTreeSet<&'static str>,
}

impl ObservedWorld {
    pub(crate) fn new(mut world: World, rng: Rng) -> Self {
        world.take_reports();
        let (recorder, ledger, checker, reported) = Default::default();
        Self {
            world,
            recorder,
            ledger,
            rng,
            checker,
            reported,
        }
    }

    /// The time in ms since the start of the run.
    pub(crate) fn now(&self) -> i32 {
        self.recorder.now
    }

    /// Passes everything that the world has done since the last call to the observers.
    pub(crate) fn observe(&mut self) {
        let mut reports = self.world.take_reports().into_iter().peekable();

        // Record in causal order: a broker's input, then the changes to its logs, and then the
        // frames that it sent.
        let is_input = |report: &TapEvent| {
            matches!(
                report,
                TapEvent::Arrived(_) | TapEvent::Woke(_) | TapEvent::Resumed(_)
            )
        };
        if let Some(input) = reports.next_if(is_input) {
            self.recorder.hear(&self.world, input);
        }

        while let Some(id) = self.world.next_touched() {
            logs::update_ledger(&self.world, id, &mut self.ledger, &mut self.recorder);
            self.check_invariants(id);
        }

        for report in reports {
            if let TapEvent::Event(
                id,
                ClusterEvent::LogCompacting {
                    topic, partition, ..
                },
            ) = &report
                && let Some(topic_id) = self
                    .world
                    .broker(*id)
                    .and_then(|broker| broker.image().topic_id(topic))
            {
                self.checker.compacts(LogId {
                    topic_id,
                    partition: *partition,
                });
            }
            if let Some(fact) = self.recorder.hear(&self.world, report) {
                self.ledger.hear(&fact);
            }
        }
    }

    fn check_invariants(&mut self, id: BrokerId) {
        if let Err(Violation { invariant, what }) = self.checker.check_broker(&self.world, id)
            && self.reported.insert(invariant)
        {
            self.ledger.count("violations", invariant);
            self.recorder.note(
                Node::Broker(id),
                Vec::new(),
                FactKind::Violation { invariant, what },
            );
        }
    }
}
