//! The format of the topic `__queues`. The queue server is in one wasm file, and snapshots, salvage
//! and migration are in the other.

pub mod codec;
pub mod jobs;
pub mod record;
pub mod streams;
mod value;

pub use record::LoadError;
pub use value::{Properties, Table, Value};

/// The name of a virtual host, user, exchange, queue or policy.
pub type Name = std::sync::Arc<str>;
