//! The queue server: a Kafka client that serves RabbitMQ's and ActiveMQ's clients, and keeps its
//! state in a topic. It does no I/O.
//!
//! ```text
//! sockets  ─► protocol ─┐           ┌─► journal ─► the partition of __queues
//!                       ├─► queues ─┤
//! requests ─► management┘           └─► topics  ─► the topics of streams
//! ```
//!
//! A host calls `Server::take` for each input, then `Server::turn`, then `Server::poll_output`
//! until `Output::Wait`.
//!
//! The server writes uncompressed batches, which keeps the encoders out of its wasm. It needs the
//! decoders, because a stream can contain any producer's batches.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod brokers;
mod clock;
mod creation;
mod emptying;
pub mod export;
mod handler;
mod host;
mod jobs;
mod journal;
mod partition;
mod progress;
mod protocol;
mod requests;
mod retry;
mod server;
mod sockets;
mod standby;
mod topics;
mod warnings;

pub use host::{Input, JOURNAL_TOPIC, Options, Output, Sharing, SocketId, State, WINDOW_BYTES};
pub use journal::Damage;
pub use protocol::{Peer, ProtocolKind};
pub use server::Server;
pub use sockets::CONNECTIONS_MAX;
pub use tabmq_queues::{Limits, PortUsers, RabbitMqVersion, faults};
