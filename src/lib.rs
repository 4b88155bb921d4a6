//! tabmq: a Kafka-compatible message-queue cluster that lives in a browser tab.
//!
//! Each folder of `src/` is a crate and a layer, and this crate exports them all. A layer uses only layers to its left:
//!
//! ```text
//! base <- protocol <- log <- effects <- replica, quorum <- controller, coordinator <- broker <- sim, web
//!             \           \- storage <- sim, web
//!              \- files <- client <- sim, web
//!
//! base, selector <- queues <- amqp, management <- queue_server (a client) <- queue_sim, queue_web
//!                        \- jms <- stomp, openwire <- queue_server
//! ```

#[doc(inline)]
pub use tabmq_amqp as amqp;
pub use tabmq_base::{coded, config, event, mutation, rng, sorted, time, types};
#[doc(inline)]
pub use tabmq_broker as broker;
#[doc(inline)]
pub use tabmq_client as client;
#[doc(inline)]
pub use tabmq_controller as controller;
#[doc(inline)]
pub use tabmq_coordinator as coordinator;
#[doc(inline)]
pub use tabmq_effects as effects;
#[doc(inline)]
pub use tabmq_files as files;
#[doc(inline)]
pub use tabmq_jms as jms;
#[doc(inline)]
pub use tabmq_log as log;
#[doc(inline)]
pub use tabmq_management as management;
#[doc(inline)]
pub use tabmq_openwire as openwire;
#[doc(inline)]
pub use tabmq_protocol as protocol;
#[doc(inline)]
pub use tabmq_queue_server as queue_server;
#[doc(inline)]
pub use tabmq_queue_sim as queue_sim;
#[doc(inline)]
pub use tabmq_queues as queues;
#[doc(inline)]
pub use tabmq_quorum as quorum;
#[doc(inline)]
pub use tabmq_replica as replica;
#[doc(inline)]
pub use tabmq_selector as selector;
#[doc(inline)]
pub use tabmq_sim as sim;
#[doc(inline)]
pub use tabmq_stomp as stomp;
#[doc(inline)]
pub use tabmq_storage as storage;
#[cfg(all(target_arch = "wasm32", feature = "web"))]
#[doc(inline)]
pub use tabmq_web as web;
