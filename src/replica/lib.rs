//! Replicas of partitions on one broker: roles, ISR, high watermark, followers' fetches, and the requests that wait for
//! them.
//!
//! - `manager`: the entry points. It calls the parts below, and ends each turn.
//! - `replicas`: the state that the parts share: the replicas here, and in `directory` the cluster's partitions and
//!   brokers.
//! - `partition`, `leader`, `cleaning`, `log_config`: one replica.
//! - `produce`, `fetch`, `list_offsets`, `retention` (DeleteRecords), `describe`, `local` (coordinators' reads): requests.
//!   Each part owns its waiting requests, in a `purgatory`; `acks` has those that wait for an acknowledgement.
//! - `transactions`, `markers`: which transactional batches may be appended; the ends of transactions.
//! - `intake`, `record_errors`: check produced batches, and their records against their topic's configs.
//! - `pacing`: divides heavy work into steps.
//! - `fetch_entry`, `session`, `read_ahead`: one partition of a fetch, fetch sessions, reading ahead.
//! - `tails`: how much of each log's end stays in memory.
//! - `follow`, `fetcher`, `repair`, `kept`: the follower's side.
//! - `isr`, `isr_checks`: ISR changes through the controller.
//! - `storage`, `checkpoint`, `retention`, `compaction`, `damage`: storage operations and periodic work.
//!
//! This code does no I/O: its inputs are requests, responses, completed storage operations and time; its output is
//! `Effects`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod acks;
mod checkpoint;
mod cleaning;
mod compaction;
mod damage;
mod describe;
mod directory;
mod fetch;
mod fetch_entry;
mod fetcher;
mod follow;
mod intake;
mod isr;
mod isr_checks;
mod kept;
mod known_damage;
mod leader;
mod list_offsets;
mod local;
mod log_config;
mod log_ends;
mod loss;
mod manager;
mod markers;
mod pacing;
mod partition;
mod partitions;
mod produce;
mod purgatory;
mod read_ahead;
mod reclaim;
mod record_errors;
mod repair;
mod replicas;
mod retention;
mod session;
mod session_partitions;
mod shortage;
mod spec;
mod status;
mod storage;
mod tails;
#[cfg(test)]
mod tests;
mod transactions;

pub use checkpoint::HIGH_WATERMARK_CHECKPOINT_KEY;
pub use describe::Space;
pub use manager::{ReplicaManager, StaleTransactions};
pub use spec::{LiveBroker, LocalRead, LocalReadId, MarkerWritten, PartitionSpec, RoleChange};
pub use status::{Glance, ReplicaStatus};
pub use transactions::{Unverified, Verified};
