//! Simulates a whole cluster under virtual time, determined by one seed: real brokers on simulated
//! hosts, real clients, and faults, while invariants are checked. `docs/dev/testing.md` is the
//! guide.
//!
//! - `world`: the brokers' hosts, the network and virtual time. `node` and `storage`: one host.
//!   `queue`: the events that are scheduled, each a `happening`. `tap`: reports for the Lab.
//!   `wired`: one client's connections.
//! - `clients`: runs clients in a world. `workload`: what the clients do in a run, with `transfers`
//!   (transactions), `audit` (their reader), `relay` (read, process, write) and `workers` (a share
//!   group).
//!   `membership`: a broker that joins and leaves.
//! - `fault`: the faults of a run, as data. `schedule`: begins and ends them. `contest`: a fault
//!   with a file of its own. `computer`: sleep, jumps of the `wall_clock`, and storage that loses
//!   values or stalls. `host_bug`: known bugs of hosts.
//! - `run`: one seed from beginning to end. `shrink`: removes the faults that a failure does not
//!   need.
//! - `history`: the committed records. `invariants`: the rules that must hold, one file each.

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod audit;
pub mod clients;
mod computer;
mod contest;
mod fault;
mod happening;
mod history;
mod host_bug;
pub mod invariants;
mod journaled;
mod membership;
mod node;
mod outage;
mod queue;
mod records;
mod relay;
mod run;
mod schedule;
mod shrink;
pub mod storage;
mod tap;
#[cfg(test)]
mod tests;
mod transfers;
mod wall_clock;
mod wired;
mod workers;
mod workload;
mod world;

pub use computer::ComputerFault;
pub use fault::{Fault, FaultKind};
pub use happening::ToClient;
pub use host_bug::HostBug;
pub use run::{FullPlan, Outcome, Plan, run, run_and_trace};
pub use schedule::{Affected, Reached, Schedule, WithComputer};
pub use shrink::{Failure, run_seed, shrink, shrink_full};
pub use tap::{ClientConn, Tapped, Ticket, Wire};
pub use wall_clock::WallClock;
pub use wired::{Said, Wired, wire_with_date};
pub use world::{HasWallClock, Impairment, Latencies, World};
