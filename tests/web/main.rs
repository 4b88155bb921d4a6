//! tabmq in a headless browser: `cargo test --target wasm32-unknown-unknown`, or
//! `wasm-pack test --headless --chrome`.
//!
//! To see what the project is, read these in order:
//!
//! - `partitioner`: a key's partition is the one that Kafka's own clients choose;
//! - `log`: a partition's log in IndexedDB;
//! - `workers`: three brokers in Web Workers, a producer and a consumer;
//! - `rebalance`: the members of a group share a topic;
//! - `backlog`: partitions take turns, and the page stays alive;
//! - `table`, `outbox` and `sync`: rows that are stored, shown, sent to a server and pulled;
//! - `election`: a leader is killed, and no acknowledged record is lost;
//! - `queues`: an AMQP client publishes and consumes, through a queue server that is killed in
//!   between.
//!
//! Except for `log`, they use `tabmq::Cluster` as an app would. `errors` shows how its calls fail,
//! and `drops` what ends with a handle. `broker`, `storage` and `turns` test the browser layer in
//! detail.
#![cfg(target_arch = "wasm32")]

mod backlog;
mod broker;
mod drops;
mod election;
mod errors;
mod faults;
mod guide;
mod inline;
mod journal;
mod log;
mod offsets;
mod outbox;
mod partitioner;
mod queue_server;
mod queues;
mod rebalance;
mod sends;
mod storage;
mod support;
mod sync;
mod table;
mod turns;
mod waits;
mod workers;

// Brokers use IndexedDB from a worker, so the tests do, too.
wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_dedicated_worker);
