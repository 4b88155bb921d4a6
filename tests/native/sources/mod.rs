//! Checks of the source text.

mod rules;
