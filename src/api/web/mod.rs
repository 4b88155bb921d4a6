//! The API for web apps. It binds the npm package's JavaScript, which runs the workers and shares a cluster between tabs.

pub mod admin;
pub mod cluster;
pub mod consumer;
pub mod events;
mod js;
pub mod producer;
