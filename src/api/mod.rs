//! The API for apps and tests. Unlike the other folders, this is a part of the crate `tabmq` itself.

pub mod error;
#[cfg(not(target_arch = "wasm32"))]
pub mod tcp;
#[cfg(feature = "web")]
pub mod web;
