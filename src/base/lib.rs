//! What every layer uses: ids and offsets, time, randomness, ordered maps, configs and events.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod coded;
pub mod config;
pub mod event;
pub mod excerpt;
pub mod mutation;
pub mod rng;
pub mod sorted;
pub mod time;
pub mod types;
