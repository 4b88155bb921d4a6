//! The rounding that Avro's and Protobuf's floating-point numbers allow.

use std::fmt::Display;
use std::str::FromStr;

pub trait Float: Copy + Display + FromStr + Into<f64> {}
impl Float for f32 {}
impl Float for f64 {}

/// Parses a number to the nearest float. Returns `None` if that is infinite, if a nonzero number
/// would become 0, or if a number that is written as an integer would change.
pub fn float<T: Float>(text: &str) -> Option<T> {
    let number: T = text.parse().ok()?;
    let wide: f64 = number.into();
    let is_acceptable = if wide == 0.0 {
        !text
            .split(['e', 'E'])
            .next()?
            .contains(|it| matches!(it, '1'..='9'))
    } else if text.contains(['.', 'e', 'E']) {
        true
    } else {
        // Programs print a large value exactly, or with the fewest digits that identify it.
        let spellings = [format!("{wide:.0}"), wide.to_string(), number.to_string()];
        spellings
            .iter()
            .any(|it| it.trim_start_matches('-') == text.trim_start_matches(['-', '+', '0']))
    };
    (is_acceptable && wide.is_finite()).then_some(number)
}
