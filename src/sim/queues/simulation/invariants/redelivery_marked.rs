//! A message that is not marked as redelivered was never delivered before, by this server or an
//! earlier one. So a queue also has each message, and each record of its Kafka topic, only once.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::Seen;

pub(super) fn delivered(seen: &Seen<'_>) -> Checked {
    let earlier = seen
        .entry
        .delivered_by
        .first()
        .filter(|server| **server <= seen.reader.server);
    match earlier {
        Some(server) if !seen.redelivered && !seen.reader.is_closing => {
            let what = format!("{seen} as new, but server {} has delivered it", server.0);
            Err(Violation {
                invariant: "redelivery_marked",
                what,
            })
        }
        _ => Ok(()),
    }
}
