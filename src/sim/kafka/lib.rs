//! Simulates a whole cluster in virtual time. Real brokers and real clients run on simulated hosts,
//! faults are injected, and invariants are checked after every step. One seed determines the whole
//! run. `docs/dev/testing.md` is the guide.
//!
//! Start with `run`, which plays one seed from beginning to end.
//!
//! | Modules | Contents |
//! | --- | --- |
//! | `world` | The brokers' hosts, the network and virtual time |
//! | `node`, `storage`, `wal_model` | One host, with its storage and write-ahead log |
//! | `event`, `queue` | The scheduled events, and their queue |
//! | `tap` | Reports of what the world does, for the Lab |
//! | `connected`, `clients` | One client's connections, and a runner for many clients |
//! | `workload` | What the clients do in a run |
//! | `transfers`, `audit` | Transactional producers, and the consumer that verifies them |
//! | `relay`, `workers` | A consume-transform-produce program, and a share group |
//! | `membership` | A broker that joins and leaves |
//! | `fault`, `schedule` | The faults of a run as data, and their injection |
//! | `contest`, `outage` | A forced quorum election, and an outage of all brokers |
//! | `computer`, `wall_clock` | Sleep, jumps of the date, and storage that loses values or stalls |
//! | `host_bug` | Imitations of the real hosts' known bugs |
//! | `history`, `invariants` | The committed records, and the rules that must hold |
//! | `shrink` | Removes the faults that a failure does not need |

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod audit;
pub mod clients;
mod computer;
mod connected;
mod contest;
mod event;
mod fault;
mod history;
mod host_bug;
pub mod invariants;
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
mod wal_model;
mod wall_clock;
mod workers;
mod workload;
mod world;

pub use computer::ComputerFault;
pub use connected::{ClientNotification, ConnectedClient};
pub use event::ToClient;
pub use fault::{Fault, FaultKind};
pub use host_bug::HostBug;
pub use run::{Outcome, Plan, run, run_and_trace};
pub use schedule::{Affected, Reached, Schedule};
pub use shrink::{Failure, shrink};
pub use tap::{ClientConn, InFlightId, TapEvent, Wire};
pub use wall_clock::WallClock;
pub use world::{Impairment, Latencies, World};
