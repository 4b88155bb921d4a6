//! JMS message selectors, with the grammar and the conversions of ActiveMQ Classic. `sql` is a
//! second dialect, for the filters of AMQP 1.0.
//!
//! Where ActiveMQ throws an exception for a message, as for `n * 2` with a string, the value is
//! unknown here.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod evaluate;
mod expression;
mod like;
mod operand;
mod parser;
pub mod sql;
#[cfg(test)]
mod tests;
mod tokens;

pub use operand::Operand;

use evaluate::Evaluation;
use expression::Expression;

/// With this before a selector, a string that is compared with a number or a boolean is converted
/// to that type.
pub const CONVERTING: &str = "convert_string_expressions:";
/// The most bytes of a selector.
pub const BYTES_MAX: usize = 64 << 10;
/// The limit on the nesting of operators and parentheses. A chain of `AND` or `OR` counts as one.
pub const DEPTH_MAX: usize = 100;
/// The most steps for one message. Beyond them `LIKE` is unknown.
pub const STEPS_MAX: usize = 10_000_000;

/// Why a text is not a valid selector.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invalid(pub String);

/// A condition on the headers and properties of a message.
#[derive(Debug, Clone)]
pub struct Selector {
    text: String,
    converts: bool,
    condition: Expression,
}

impl Selector {
    /// Parses a selector, which may begin with `CONVERTING`. `None` for a blank one, which selects
    /// all.
    pub fn parse(text: &str) -> Result<Option<Self>, Invalid> {
        let source = text.strip_prefix(CONVERTING).unwrap_or(text);
        if source.len() > BYTES_MAX {
            return Err(Invalid(format!("a selector has at most {BYTES_MAX} bytes")));
        }
        if source.trim_ascii().is_empty() {
            return Ok(None);
        }
        let condition = parser::parse(
            source,
            tokens::split(source, &tokens::skip_blanks(source), tokens::next)?,
            None,
        )?;
        Ok(Some(Self {
            text: text.to_owned(),
            converts: source.len() < text.len(),
            condition,
        }))
    }

    /// The text that was given to `parse`.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// True if the condition is true, not false or unknown. `field` gives the value of a name. The
    /// work is added to `steps`.
    pub fn matches<'a>(&'a self, field: &dyn Fn(&str) -> Operand<'a>, steps: &mut usize) -> bool {
        let mut evaluation = Evaluation {
            field,
            converts: self.converts,
            steps: 0,
        };
        let result = evaluation.truth(&self.condition);
        *steps += evaluation.steps;
        result == Some(true)
    }
}
