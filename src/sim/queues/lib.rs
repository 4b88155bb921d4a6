//! Runs the queue server and its clients in the simulator's world.
//!
//! | Modules | Contents |
//! | --- | --- |
//! | `host`, `process` | Run queue servers, and carry the bytes of their sockets |
//! | `client`, `methods` | An AMQP 0-9-1 client, and shorthands for its methods |
//! | `amqp1`, `stomp`, `openwire` | Clients of AMQP 1.0 and STOMP, and frames of OpenWire |
//! | `kafka` | Kafka's clients |
//! | `harness` | A cluster, a server and clients together, for tests |
//! | `simulation` | Seeded runs with faults and invariants |

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

pub mod amqp1;
mod client;
mod harness;
mod host;
mod kafka;
pub mod methods;
pub mod openwire;
mod process;
pub mod simulation;
mod stomp;

pub use client::{AmqpClient, Login, Received};
pub use harness::{CHANNEL, Delivered, Harness, Peer};
pub use host::{Host, HostEvent, ServerId};
pub use stomp::StompClient;
pub use tabmq_amqp::method::Method;
