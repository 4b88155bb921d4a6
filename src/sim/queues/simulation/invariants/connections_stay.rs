//! Unless a server ends, it closes no channel and no connection of a client that follows the
//! protocol: not when brokers fail, not for heartbeats that it missed during its own pause, and not
//! while it blocks the client.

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
