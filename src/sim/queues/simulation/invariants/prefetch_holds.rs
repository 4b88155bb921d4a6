//! A consumer never has more unacknowledged messages than its prefetch. The consumer counts an ack
//! when it sends it, so its count is never above the server's.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::ledger::Seen;

pub(super) fn delivered(seen: &Seen<'_>) -> Checked {
    let prefetch = usize::from(seen.reader.prefetch);
    if prefetch == 0 || seen.reader.held.len() < prefetch {
        return Ok(());
    }
    Err(Violation {
        invariant: "prefetch_holds",
        what: format!("{seen}, beyond its prefetch of {prefetch}"),
    })
}
