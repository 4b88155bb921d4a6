//! Shrinks a failing run to the faults that it needs to fail.

use std::fmt;

use super::plan::Plan;
use super::run::{Outcome, run};

/// A violation, with the faults that reproduce it.
#[derive(Debug, Clone)]
pub struct Failure {
    /// The plan with all faults of its seed.
    pub plan: Plan,
    /// The numbers of the faults that the violation needs.
    pub kept: Vec<usize>,
    /// The result of the run with these faults.
    pub outcome: Outcome,
    /// How many of the last lines of the trace are printed.
    pub trace_lines: usize,
}

/// Removes one of the faults in `kept` after another, as long as a violation of the same invariant
/// remains.
pub fn shrink(plan: &Plan, mut kept: Vec<usize>, mut outcome: Outcome) -> Failure {
    let invariant = |outcome: &Outcome| {
        outcome
            .violation
            .as_ref()
            .map(|violation| violation.invariant)
    };

    loop {
        let count_before = kept.len();
        for index in (0..count_before).rev() {
            let fewer = [&kept[..index], &kept[index + 1..]].concat();
            let outcome_without = run(&plan.with_faults(&fewer));
            if invariant(&outcome_without) == invariant(&outcome) {
                kept = fewer;
                outcome = outcome_without;
            }
        }
        if kept.len() == count_before {
            return Failure {
                plan: plan.clone(),
                kept,
                outcome,
                trace_lines: 80,
            };
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let trace = &self.outcome.trace;
        let plan = &self.plan;
        let seed = self.plan.seed();

        for line in trace
            .iter()
            .skip(trace.len().saturating_sub(self.trace_lines))
        {
            writeln!(f, "{line}")?;
        }

        writeln!(
            f,
            "\nseed {seed}: {} brokers, a cache of {} bytes",
            plan.cluster.brokers, plan.cache_bytes
        )?;
        plan.layout
            .describe()
            .try_for_each(|queue| writeln!(f, "  {queue}"))?;
        for (number, fault) in plan
            .faults()
            .iter()
            .enumerate()
            .filter(|(at, _)| self.kept.contains(at))
        {
            writeln!(f, "  {number}: {fault}")?;
        }

        if let Some(violation) = &self.outcome.violation {
            writeln!(f, "violated: {violation}")?;
        }

        let kept: Vec<String> = self.kept.iter().map(ToString::to_string).collect();
        let kept = if kept.is_empty() {
            "none".to_owned()
        } else {
            kept.join(",")
        };
        write!(
            f,
            "replay: cargo run --profile sim --bin sim -- --queues --seed {seed} --faults {kept}"
        )
    }
}
