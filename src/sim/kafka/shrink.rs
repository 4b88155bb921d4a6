//! Shrinks a failing run to the faults that it needs to fail.

use super::run::{Outcome, Plan, run};

/// How many of the last lines of a trace are printed.
const TRACE_LINES: usize = 80;

/// A violation, with the plan that reproduces it.
#[derive(Debug, Clone)]
pub struct Failure {
    /// The seed of the run.
    pub seed: u64,
    /// The plan with only the faults that the violation needs.
    pub plan: Plan,
    /// The numbers of these faults in the seed's list.
    pub kept: Vec<usize>,
    /// The result of the run with these faults.
    pub outcome: Outcome,
    /// How many of the last lines of the trace are printed.
    pub trace_lines: usize,
}

/// Removes one of the faults in `kept` after another, as long as a violation of the same invariant
/// remains.
pub fn shrink(plan: &Plan, mut kept: Vec<usize>, outcome: Outcome) -> Failure {
    let invariant = |outcome: &Outcome| {
        outcome
            .violation
            .as_ref()
            .map(|violation| violation.invariant)
    };

    let mut best = outcome;
    let mut index = kept.len();
    while index > 0 {
        index -= 1;
        let mut fewer = kept.clone();
        fewer.remove(index);
        let outcome = run(&plan.with_faults(&fewer));
        if outcome.violation.is_some() && invariant(&outcome) == invariant(&best) {
            kept = fewer;
            best = outcome;
            // Without this fault, others may not be needed either.
            index = kept.len();
        }
    }

    let plan = plan.with_faults(&kept);
    Failure {
        seed: plan.seed,
        plan,
        kept,
        outcome: best,
        trace_lines: TRACE_LINES,
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let trace = &self.outcome.trace;
        for line in trace
            .iter()
            .skip(trace.len().saturating_sub(self.trace_lines))
        {
            writeln!(f, "{line}")?;
        }

        let plan = &self.plan;
        writeln!(
            f,
            "\nseed {}: {} brokers, faults within {:?}:",
            self.seed, plan.brokers, plan.span
        )?;
        for (number, fault) in self.kept.iter().zip(&plan.faults) {
            writeln!(f, "  {number}: {fault}")?;
        }
        for (number, fault) in self.kept.iter().skip(plan.faults.len()).zip(&plan.computer) {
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
            "replay: cargo run --profile sim --bin sim -- --seed {} --faults {kept}",
            self.seed
        )
    }
}
