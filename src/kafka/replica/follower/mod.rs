//! The follower's side: fetches from leaders, and repairs damaged logs.

mod fetcher;
pub(crate) mod follow;
pub(crate) mod repair;
mod tail;
