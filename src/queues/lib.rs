//! Virtual hosts, exchanges, queues and consumers, as one state machine that names no protocol and does no I/O.
//!
//! A call on `Queues` takes effect at once. What is durable also becomes records for the journal, and an `Output` that depends on
//! records leaves only after their commit.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod access;
mod age;
mod api;
mod arguments;
pub mod codec;
pub mod death;
mod error;
mod event;
mod message;
pub mod mutation;
mod pattern;
pub mod policy;
pub mod routing;
pub mod settings;
mod value;
mod view;

pub use api::*;
pub use error::{Error, ErrorKind};
pub use event::{DeathReason, DropReason, Event};
pub use message::{Message, Properties};
pub use value::{Table, Value};
pub use view::*;

/// The name of a virtual host, user, exchange, queue or policy.
pub type Name = std::sync::Arc<str>;
