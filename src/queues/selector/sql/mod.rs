//! The SQL of AMQP's filter expressions, as far as RabbitMQ 4.2 has it.
//!
//! Its tree, its logic and its arithmetic's grammar are those of a selector. But keywords are in
//! capitals, `NOT` binds less tightly than a comparison, strings have an order, any operand may be
//! in a list, and there is no `BETWEEN`.

mod evaluate;
mod parser;
#[cfg(test)]
mod tests;
mod tokens;

pub use tokens::{Name, PROPERTIES, binary};

use crate::evaluate::Evaluation;
use crate::expression::Expression;
use crate::{Invalid, Operand};

/// RabbitMQ's limits of an expression.
const CHARACTERS_MAX: usize = 4096;
const TOKENS_MAX: usize = 200;

/// A condition on the sections of a message.
#[derive(Debug, Clone)]
pub struct Sql(Expression);

impl Sql {
    /// Parses an expression.
    pub fn parse(source: &str) -> Result<Self, Invalid> {
        if source.chars().count() > CHARACTERS_MAX {
            return Err(Invalid(format!(
                "an expression has at most {CHARACTERS_MAX} characters"
            )));
        }
        let tokens = crate::tokens::split(source, &str::trim_ascii_start, tokens::next)?;
        if tokens.len() > TOKENS_MAX {
            return Err(Invalid(format!(
                "an expression has at most {TOKENS_MAX} tokens"
            )));
        }
        crate::parser::parse(source, tokens, Some(parser::negation)).map(Self)
    }

    /// True if the condition is true, not false or unknown. `field` gives a long, a double, a
    /// boolean, a `binary` or null. The work is added to `steps`.
    pub fn matches<'a>(&'a self, field: &dyn Fn(Name) -> Operand<'a>, steps: &mut u64) -> bool {
        let field = |name: &str| Name::of(name).map_or(Operand::Null, field);
        let mut evaluation = Evaluation {
            field: &field,
            converts: false,
            steps: 0,
        };
        let result = evaluate::value(&mut evaluation, &self.0);
        *steps += evaluation.steps as u64;
        result == Operand::Bool(true)
    }
}
