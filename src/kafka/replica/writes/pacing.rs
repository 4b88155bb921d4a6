//! Divides heavy work into steps, so that heartbeats and other requests are served in between. A
//! batch of a few kB may decompress to 64 MiB, and a request or a slice of a compaction may have
//! thousands of them.
//!
//! Three kinds of work have a budget of `STEP_BYTES` each: new produces, produces that wait here,
//! and the results of storage. A step ends after the batch that uses up its budget. Only a tick
//! renews the budgets: a host may deliver many frames or results in a row, but attends to all its
//! connections before a timer fires.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::LogId;
use tabmq_effects::Turn;
use tabmq_log::STEP_BYTES;
use tabmq_log::io::{IoId, IoResult};

use super::intake::ProduceValidation;
use crate::state::replicas::Replicas;

/// The time between two steps.
const PAUSE: Duration = Duration::from_millis(1);

/// The work that waits, and the bytes that are left of each budget.
#[derive(Debug, Clone, Default)]
pub(crate) struct Pacing {
    new_budget: usize,
    waiting_budget: usize,
    storage_budget: usize,
    produces: VecDeque<ProduceValidation>,
    /// The number of waiting batches of each partition. Later batches must not overtake them.
    batches: SortedMap<LogId, usize>,
    /// In the order in which storage has completed them.
    results: VecDeque<(IoId, IoResult)>,
    next_step: Option<Instant>,
}

impl Pacing {
    pub(crate) fn new() -> Self {
        let mut pacing = Self::default();
        pacing.renew();
        pacing
    }

    /// Begins a step. Call `next_result` and `next_produce` until they return `None`.
    pub(crate) fn renew(&mut self) {
        self.new_budget = STEP_BYTES;
        self.waiting_budget = STEP_BYTES;
        self.storage_budget = STEP_BYTES;
        self.next_step = None;
    }

    /// The time at which the next step is due.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.next_step
    }

    /// Validates a new Produce, and returns it if the budget was enough. Otherwise it waits, and
    /// `next_produce` returns it later.
    pub(crate) fn admit(
        &mut self,
        replicas: &Replicas,
        turn: &Turn<'_>,
        mut produce: ProduceValidation,
    ) -> Option<ProduceValidation> {
        let is_behind = produce.logs().any(|log| self.batches.contains_key(&log));
        if !is_behind && produce.check(replicas, turn, &mut self.new_budget) {
            return Some(produce);
        }

        produce
            .logs()
            .for_each(|log| *self.batches.entry(log).or_default() += 1);
        self.produces.push_back(produce);
        self.next_step.get_or_insert(turn.now + PAUSE);
        None
    }

    /// The oldest waiting Produce, if this step can check the rest of it.
    pub(crate) fn next_produce(
        &mut self,
        replicas: &Replicas,
        turn: &Turn<'_>,
    ) -> Option<ProduceValidation> {
        if !self
            .produces
            .front_mut()?
            .check(replicas, turn, &mut self.waiting_budget)
        {
            self.next_step.get_or_insert(turn.now + PAUSE);
            return None;
        }

        let produce = self.produces.pop_front()?;
        for log in produce.logs() {
            if let Some(count @ 2..) = self.batches.remove(&log) {
                self.batches.insert(log, count - 1);
            }
        }
        Some(produce)
    }

    /// Keeps the result of a storage operation for `next_result`.
    pub(crate) fn completed(&mut self, io: IoId, result: IoResult) {
        self.results.push_back((io, result));
    }

    /// The oldest result, if this step may handle it. Report its cost with `spend_on_result`.
    pub(crate) fn next_result(&mut self, now: Instant) -> Option<(IoId, IoResult)> {
        if self.storage_budget == 0 && !self.results.is_empty() {
            self.next_step.get_or_insert(now + PAUSE);
            return None;
        }
        self.results.pop_front()
    }

    /// Charges the work on a result to the budget of storage.
    pub(crate) fn spend_on_result(&mut self, bytes: usize) {
        self.storage_budget = self.storage_budget.saturating_sub(bytes);
    }
}
