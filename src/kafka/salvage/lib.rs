//! Turns the storage of a damaged cluster into the files of a snapshot, without starting a broker.
//! `tabmq::` does not export this crate.
//!
//! 1. `folder` or `database` lists where each broker has the chunks of each log (`survey`).
//! 2. `orphans` finds a log for the chunks that no index names.
//! 3. `merge` reads the replicas of one log side by side, and `committed` drops aborted and open
//!    transactions.
//! 4. `metadata`, `groups` and `queues` replay the internal logs, and `snapshot` writes the topics.
//!
//! Memory holds the survey, and one span of each replica of the log that is being read.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod acls;
mod chunk;
mod committed;
mod database;
mod folder;
mod groups;
mod host;
mod merge;
mod metadata;
mod orphans;
mod queues;
mod report;
mod snapshot;
mod survey;
#[cfg(test)]
mod tests;
mod writer;

pub use database::Row;
pub use folder::File;
pub use host::{Blob, Host, Stopped};
pub use report::Report;
pub use snapshot::salvage;
pub use survey::Survey;
