//! The queue server on real brokers, in virtual time.
#![cfg(not(target_arch = "wasm32"))]

mod full_disk;
mod journal;
mod sockets;
mod streams;
mod support;
