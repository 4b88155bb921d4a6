//! A server closes no channel and no connection of a client that keeps to the protocol, unless the
//! server ends: not when brokers fail, not for missed heartbeats after its own pause, and not while
//! it blocks the client.

use std::fmt::Debug;

use tabmq_sim::invariants::{Checked, Violation};

use crate::ServerId;
use crate::simulation::ledger::Ledger;

pub(super) fn closed(ledger: &Ledger, server: ServerId, why: &dyn Debug) -> Checked {
    if ledger.ended.contains(&server) {
        return Ok(());
    }
    Err(Violation {
        invariant: "connections_stay",
        what: format!("server {} runs on after {why:?}", server.0),
    })
}
