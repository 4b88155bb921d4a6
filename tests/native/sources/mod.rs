//! Checks of the source text.

mod events_are_typed;
mod rules;
