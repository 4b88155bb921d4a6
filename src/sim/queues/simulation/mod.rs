//! Seeded runs of the queue server with AMQP and STOMP clients, under the faults of Kafka's
//! simulator and some of its own. `docs/dev/testing.md` is the guide.
//!
//! - `plan`: what a seed draws, with `layout` (the queues) and `fault`.
//! - `workload`: the clients, each a `publisher`, a `consumer` or the `declarer`, on a `link`.
//!   `servers`: starts and ends servers.
//! - `ledger`: what the clients have sent and seen. `invariants`: the rules that must hold, one
//!   file each.
//! - `jms`: the STOMP clients, with a ledger and rules of their own. `amqp1`: the clients of AMQP
//!   1.0.
//! - `run`: one seed from beginning to end. `shrink`: removes the faults that a failure does not
//!   need.

mod amqp1;
mod consumer;
mod declarer;
mod fault;
mod intruder;
mod invariants;
mod jms;
mod layout;
mod ledger;
mod link;
mod plan;
mod publisher;
mod run;
mod servers;
mod shrink;
mod workload;

pub use plan::Plan;
pub use run::{Outcome, run, run_and_trace};
pub use shrink::{Failure, shrink};
