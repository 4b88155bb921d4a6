//! Shovels within the server: their definitions and their state. `calls/shovels.rs` runs them.

mod forward;
mod spec;
mod state;
mod uri;

pub(crate) use spec::{AckMode, DeleteAfter, End, ShovelSpec, Source, validation_failed};
pub use state::ShovelView;
pub(crate) use state::{Hold, Phase, Shovel, ShovelId, Shovels, Transfer};
