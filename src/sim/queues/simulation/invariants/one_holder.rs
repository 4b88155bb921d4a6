//! On each server, only one channel at a time holds a queue's message. A server that is fenced and
//! does not know it yet may deliver the same message as its successor.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::Seen;

pub(super) fn delivered(seen: &Seen<'_>) -> Checked {
    match seen.entry.holders.get(&seen.reader.server) {
        Some(holder) if !seen.reader.is_closing => Err(Violation {
            invariant: "one_holder",
            what: format!("{seen}, while channel {holder} holds it"),
        }),
        _ => Ok(()),
    }
}
