//! Virtual hosts, exchanges, queues and consumers, as one state machine that names no protocol and
//! does no I/O.
//!
//! A call on `Queues` takes effect at once. Durable changes also become records for the journal,
//! which is the topic `__queues`. An `Output` that depends on such records is released only after
//! their commit.
//!
//! To follow a message, read `calls/publish.rs`, `calls/dispatch.rs` and `calls/settle.rs`. The
//! state is in `state.rs`, and its records are made in `store/`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod access;
mod age;
pub mod amqp1;
mod arguments;
pub mod audit;
mod calls;
mod dead_letters;
pub mod death;
mod deprecated;
mod entry;
mod error;
mod event;
mod exchange_types;
mod export;
pub mod faults;
pub mod flow;
mod id_map;
mod ids;
pub mod jms;
mod limits;
mod links;
mod message;
pub mod mismatch;
pub mod mutation;
mod output;
mod packed;
mod parameter;
mod pattern;
pub mod policy;
mod queue;
mod ready;
pub mod routing;
mod search;
mod session;
pub mod settings;
mod shovel;
mod spec;
mod state;
pub mod stats;
mod store;
mod stream_filter;
mod topic_permission;
mod trace;
pub mod traffic;
mod version;
mod vhost;
mod view;
mod warnings;

pub use access::{Permission, PortUsers, User};
pub use calls::browse::BROWSE_PROPERTY;
pub use calls::job_list::JobRow;
pub use calls::job_pause::JobPause;
pub use calls::jobs::{Commit, JobQueue, NewJob};
pub use calls::progress::Progress;
pub use calls::transaction::TransactionStep;
pub use error::{Error, ErrorKind};
pub use event::{DeathReason, DropReason, Event};
pub use exchange_types::EXCHANGE_TYPES;
pub use export::{Export, Waiting};
pub use ids::*;
pub use limits::Limits;
pub use links::{FAILURES, MessageFilter};
pub use message::Message;
pub use output::*;
pub use parameter::Author;
pub use pattern::Pattern;
pub use policy::Policy;
pub use settings::QueueSettings;
pub use shovel::ShovelView;
pub use spec::*;
pub use state::Queues;
pub use tabmq_journal::{LoadError, Name, Properties, Table, Value, codec};
pub use topic_permission::{TopicAccess, TopicPermission};
pub use version::RabbitMqVersion;
pub use view::*;
