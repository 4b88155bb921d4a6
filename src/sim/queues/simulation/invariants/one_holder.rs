//! A server lets one channel at a time hold a message of a queue. (A fenced server that does not
//! know it yet has its own holders.)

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
