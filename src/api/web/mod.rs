//! The API for web apps. It binds the npm package's JavaScript, which runs the workers and shares a
//! cluster between tabs.

mod admin;
mod cluster;
mod consumer;
mod events;
mod faults;
mod js;
mod messages;
mod offsets;
mod outbox;
mod producer;
mod rows;
mod subscription;
mod table;
mod waits;
#[cfg(target_arch = "wasm32")]
mod xxh64;

pub use admin::{Admin, NewTopic, Partition};
pub use cluster::{Cluster, ClusterBuilder};
pub use consumer::{Committer, Consumer, ConsumerBuilder, Position};
pub use events::{Event, Events};
pub use faults::{Fault, InjectedFault};
pub use messages::{Message, Messages};
pub use offsets::{GroupOffset, PartitionOffsets};
pub use outbox::{
    FailedRecord, Flush, Outbox, OutboxBuilder, OutboxRecord, OutboxRequest, OutboxState,
    OutboxStates, Page, PullRequest, Pulled, RequestError, Verdict,
};
pub use producer::{Delivery, Producer, Record};
pub use table::{Changes, RowStatus, Table};
pub use waits::{ConsumerSelector, Wait};
