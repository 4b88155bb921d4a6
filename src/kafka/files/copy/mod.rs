//! The work on records that `mirror` and `migrate` need: choosing the committed ones of a fetch,
//! packing them into batches for another cluster, and comparing a copy with its source.

mod committed;
mod comparison;
mod packing;
#[cfg(test)]
mod tests;

pub use committed::{Committed, Position};
pub use comparison::{Comparison, Difference, Goal, Outcome, Rules, Side, Step};
pub use packing::{Chunk, Packing};
