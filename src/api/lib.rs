//! The API that the crate `tabmq` exports.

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
    Admin, Changes, Cluster, ClusterBuilder, Committer, Consumer, ConsumerBuilder,
    ConsumerSelector, Delivery, Event, Events, FailedRecord, Fault, Flush, GroupOffset,
    InjectedFault, Message, Messages, NewTopic, Outbox, OutboxBuilder, OutboxRecord, OutboxRequest,
    OutboxState, OutboxStates, Page, Partition, PartitionOffsets, Position, Producer, PullRequest,
    Pulled, Record, RequestError, RowStatus, Table, Verdict, Wait,
};
