//! Nothing comes back after a stored ack or reject, which a client knows of by tx.commit-ok.
//! Nothing comes back on the server that has handled the ack. And a message whose dead letter was
//! delivered is not in its queue for any later server.
//!
//! A server that starts on a full disk can't fence its predecessor, and may deliver what that one
//! still removes or dead-letters.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::{Ledger, Number, Reader, Seen};

pub(super) fn delivered(ledger: &Ledger, seen: &Seen<'_>) -> Checked {
    let server = seen.reader.server;
    if seen.entry.removed_by.contains(&server) && !seen.reader.is_closing {
        return violation(format!("{seen}, after it has handled the ack"));
    }
    if ledger.unfenced.contains(&server) {
        return Ok(());
    }
    if let Some(earlier) = seen.entry.stored_by.filter(|earlier| *earlier < server) {
        return violation(format!(
            "{seen}, but server {} has stored the ack",
            earlier.0
        ));
    }
    let dead = seen
        .queue
        .dead
        .and_then(|dead| ledger.entry(dead, seen.number)?.delivered_by.first());
    if let Some(earlier) = dead.filter(|earlier| **earlier < server) {
        return violation(format!(
            "{seen}, but server {} has delivered its dead letter",
            earlier.0
        ));
    }
    let origin = seen
        .queue
        .origin
        .and_then(|origin| ledger.entry(origin, seen.number));
    let has_fenced = |server| !ledger.unfenced.contains(&server);
    if origin.is_some_and(|origin| origin.stored_by.is_some_and(has_fenced) && !origin.is_rejected)
    {
        return violation(format!("{seen}, but its ack was stored"));
    }
    Ok(())
}

/// The commit-ok may arrive after a later server's delivery.
pub(super) fn stored(ledger: &Ledger, reader: &Reader, number: Number) -> Checked {
    match ledger
        .entry(reader.queue, number)
        .and_then(|entry| entry.delivered_by.last())
    {
        Some(later) if *later > reader.server && !ledger.unfenced.contains(later) => {
            violation(format!(
                "server {} has stored the ack of {number}, which server {} has delivered",
                reader.server.0, later.0
            ))
        }
        _ => Ok(()),
    }
}

fn violation(what: String) -> Checked {
    Err(Violation {
        invariant: "acks_are_final",
        what,
    })
}
