//! The API for web apps. It binds the npm package's JavaScript, which runs the workers and shares a
//! cluster between tabs.

mod admin;
mod cluster;
mod consumer;
mod events;
mod faults;
mod js;
mod messages;
mod producer;
mod waits;
#[cfg(target_arch = "wasm32")]
mod xxh64;

pub use admin::{Admin, NewTopic, Partition};
pub use cluster::{Cluster, ClusterBuilder};
pub use consumer::{Committer, Consumer, ConsumerBuilder};
pub use events::{Event, Events};
pub use faults::{Fault, InjectedFault};
pub use messages::{Message, Messages};
pub use producer::{Delivery, Producer, Record};
pub use waits::{ConsumerSelector, Wait};
