//! Replicas of partitions on one broker: roles, ISR, high watermark, followers' fetches, and the
//! requests that wait for them.
//!
//! - `manager`: the entry points. It calls the parts below, and ends each turn.
//! - `writes`, `reads`: requests. Each part owns its waiting requests, in a `purgatory`.
//! - `follower`: fetches from leaders, and repairs.
//! - `maintenance`: storage operations, damage and periodic work.
//! - `state`: what the parts share.
//!
//! This code does no I/O: its inputs are requests, responses, completed storage operations and
//! time; its output is `Effects`.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod follower;
mod log_ends;
mod maintenance;
mod manager;
mod purgatory;
mod reads;
mod state;
#[cfg(test)]
mod tests;
mod writes;

pub use maintenance::checkpoint::HIGH_WATERMARK_CHECKPOINT_KEY;
pub use maintenance::trimming::{LedLog, Trim};
pub use manager::ReplicaManager;
pub use reads::describe::Space;
pub use reads::fetch_entry::ReadRights;
pub use state::spec::{
    LiveBroker, LocalRead, LocalReadId, MarkerWritten, PartitionSpec, RoleChange,
};
pub use state::status::{ReplicaFingerprint, ReplicaStatus};
pub use writes::transactions::{Unverified, Verified};
