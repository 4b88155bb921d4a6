//! The API of the crate `tabmq`, without its internals. An app that depends on this crate instead
//! compiles neither the simulators nor the queue server:
//!
//! ```toml
//! tabmq = { package = "tabmq-api", git = "…" }
//! ```
//!
//! The API is a crate instead of a feature of `tabmq`. Existing programs use `tabmq::sim` with
//! `default-features = false`, so that crate can't make its internals optional.

mod error;
#[cfg(not(target_arch = "wasm32"))]
mod tcp;
#[cfg(feature = "web")]
mod web;

// The app's wasm must export the brokers and clients, which only JavaScript calls.
#[cfg(all(target_arch = "wasm32", feature = "web"))]
use tabmq_web as _;

pub use error::{Error, ErrorKind, SendOutcome};
#[doc(inline)]
pub use tabmq_base::config::Profile;
#[cfg(not(target_arch = "wasm32"))]
pub use tcp::{TcpCluster, TcpClusterBuilder};
#[cfg(feature = "web")]
pub use web::{
    Admin, Cluster, ClusterBuilder, Committer, Consumer, ConsumerBuilder, ConsumerSelector,
    Delivery, Event, Events, Fault, InjectedFault, Message, Messages, NewTopic, Partition,
    Producer, Record, Wait,
};
