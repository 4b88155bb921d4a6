//! The state of a bounded comparison of two recursive schemas, for Avro and JSON Schema.

use crate::format::{DEPTH_MAX, Problem};
use crate::json_schema::text::excerpt;
use std::collections::BTreeSet;

const STEPS_MAX: usize = 2_000_000;
const PROBLEMS_MAX: usize = 50;

#[derive(Default)]
pub struct Search<'a> {
    pub problems: Vec<Problem>,
    path: Vec<&'a str>,
    /// The types that were or are being compared. Comparing them again would find no new problem.
    seen: BTreeSet<Vec<usize>>,
    /// The entries of `seen` in the order of their insertion, so that `take_since` can remove the
    /// latest.
    trail: Vec<Vec<usize>>,
    steps: usize,
}

/// The state before an alternative of a union is tried.
pub struct Mark {
    problems: usize,
    trail: usize,
}

impl<'a> Search<'a> {
    /// Counts steps of work, and fails above the limit.
    pub fn spend(&mut self, steps: usize) -> Result<(), String> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > STEPS_MAX {
            Err("The schemas are too complex to compare.".into())
        } else {
            Ok(())
        }
    }

    /// Marks these types as seen, and returns true if they still need to be compared.
    pub fn is_new(&mut self, types: Vec<usize>) -> bool {
        let is_new = !self.is_full() && self.seen.insert(types.clone());
        if is_new {
            self.trail.push(types);
        }
        is_new
    }

    pub fn is_full(&self) -> bool {
        self.problems.len() >= PROBLEMS_MAX
    }

    /// Goes one level down. `name` is a field's name, `[]` or empty.
    pub fn enter(&mut self, name: &'a str) -> Result<(), String> {
        self.path.push(name);
        // One level of data takes several levels of the schema, such as a field, a union and a
        // reference.
        if self.path.len() > 4 * DEPTH_MAX {
            return Err("The schemas are nested too deeply to compare.".into());
        }
        self.spend(4)
    }

    pub fn leave(&mut self) {
        self.path.pop();
    }

    /// Adds a problem with `field`, or with the current level if that is empty.
    pub fn report(&mut self, code: &'static str, field: &str, message: String) {
        if self.is_full() {
            return;
        }
        let mut path = String::new();
        for &name in self
            .path
            .iter()
            .chain([&field])
            .filter(|name| !name.is_empty())
        {
            if !path.is_empty() && name != "[]" {
                path.push('.');
            }
            path += &excerpt(name);
        }
        self.steps += self.path.len();
        self.problems.push(Problem {
            code,
            path,
            message,
        });
    }

    pub fn mark(&self) -> Mark {
        Mark {
            problems: self.problems.len(),
            trail: self.trail.len(),
        }
    }

    /// Takes the problems since `mark`. If there are any, it forgets what was assumed to be
    /// compatible since then.
    pub fn take_since(&mut self, mark: Mark) -> Vec<Problem> {
        if self.problems.len() > mark.problems {
            for types in self.trail.drain(mark.trail..) {
                self.seen.remove(&types);
            }
        }
        self.problems.split_off(mark.problems)
    }
}
