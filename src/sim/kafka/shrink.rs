//! Shrinks a failing run to the faults that it needs to fail.

use super::run::{FullPlan, Outcome, Plan, run};

/// How many of the last lines of a trace are printed.
const TRACE_LINES: usize = 80;

/// A violation, with the plan that reproduces it.
#[derive(Debug, Clone)]
pub struct Failure {
    /// The seed of the run.
    pub seed: u64,
    /// The plan with only the faults that the violation needs. It lacks the `ComputerFault`s, which
    /// only `kept` names.
    pub plan: Plan,
    /// The numbers of these faults in the seed's list.
    pub kept: Vec<usize>,
    /// The result of the run with these faults.
    pub outcome: Outcome,
    /// How many of the last lines of the trace are printed.
    pub trace_lines: usize,
}

/// Runs a seed. If the run fails, shrinks it.
pub fn run_seed(seed: u64) -> (Outcome, Option<Failure>) {
    let plan = Plan::draw(seed);
    let outcome = run(&plan);
    let failure = outcome
        .violation
        .is_some()
        .then(|| shrink(&plan, outcome.clone()));
    (outcome, failure)
}

/// Removes one fault after another, as long as a violation of the same invariant remains.
pub fn shrink(plan: &Plan, outcome: Outcome) -> Failure {
    shrink_full(
        &FullPlan {
            cluster: plan.clone(),
            computer: Vec::new(),
        },
        (0..plan.faults.len()).collect(),
        outcome,
    )
}

/// As [`shrink`], for a run with the faults in `kept`.
pub fn shrink_full(plan: &FullPlan, mut kept: Vec<usize>, outcome: Outcome) -> Failure {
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
        let (outcome, _) = plan.with_faults(&fewer).run(false);
        if outcome.violation.is_some() && invariant(&outcome) == invariant(&best) {
            kept = fewer;
            best = outcome;
            // Without this fault, others may not be needed either.
            index = kept.len();
        }
    }

    let plan = plan.cluster.with_faults(&kept);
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
        let drawn = FullPlan::draw(self.seed);
        let computer = (drawn.cluster.faults.len()..).zip(&drawn.computer);
        for (number, fault) in computer.filter(|(at, _)| {
            self.kept
                .iter()
                .skip(plan.faults.len())
                .any(|kept| kept == at)
        }) {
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
