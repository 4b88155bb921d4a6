//! The queue server for JavaScript.

#![cfg(target_arch = "wasm32")]
