//! The browser layer: a broker's host in its worker, storage in IndexedDB, transport over
//! MessagePorts, and the clients in the page. The engine gets its clock and its random source from
//! here, and uses no browser type.

#![cfg(target_arch = "wasm32")]

mod admin;
mod args;
mod batch_view;
mod broker_watch;
mod client;
mod clock;
mod consumer;
mod copier;
mod delivery_control;
mod frames;
mod host;
pub mod indexed_db;
mod journal;
mod log_files;
mod names;
mod packed;
mod record_copy;
mod salvage;
mod share;
mod timer;
mod topic_files;
mod transport;

pub use admin::AdminHost;
pub use batch_view::{decode_batches, inspect_batch};
pub use broker_watch::BrokerWatchHost;
pub use client::{ProducerHost, partition_of};
pub use consumer::ConsumerHost;
pub use copier::CopierHost;
pub use host::BrokerHost;
pub use indexed_db::keeps_what_workers_leave;
pub use share::ShareConsumerHost;
pub use tabmq_sasl_web::SaslLoginHost;
pub use topic_files::{FilesReader, PartitionExport};
