//! The queues through their public calls, with a journal in memory.

#![cfg(not(target_arch = "wasm32"))]

mod at_least_once;
mod consumers;
mod dead_letters;
mod definitions;
mod exchange_types;
mod export;
mod harness;
mod journal;
mod links;
mod loading_gives_the_durable_state;
mod memory;
mod patterns;
mod routing;
mod settings;
mod shovels;
mod shovels_lose_nothing;
mod streams;
mod topic_permissions;
mod traffic;
mod transactions;
