//! The native tests of whole behaviours, in one binary. `cargo test --test native broker::` runs
//! one folder.

#![cfg(not(target_arch = "wasm32"))]

mod broker;
mod client;
mod docs;
mod files;
mod fuzz_targets_hold;
mod limits;
mod log;
mod other_clients;
mod protocol;
mod sim;
mod sources;
mod support;
mod tcp_cluster;
