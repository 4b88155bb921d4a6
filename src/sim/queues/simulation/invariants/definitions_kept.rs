//! A durable queue exists from its declare-ok until its delete is sent, and is gone after its
//! delete-ok, on that server and all later ones.

use tabmq_sim::invariants::{Checked, Violation};

/// Checks whether a queue exists as expected. `expected` is `None` while the last declare or delete
/// has no reply.
pub(in crate::simulation) fn checked(queue: &str, expected: Option<bool>, exists: bool) -> Checked {
    if expected.is_none_or(|expected| expected == exists) {
        return Ok(());
    }
    let what = if exists {
        "was deleted, and exists"
    } else {
        "was declared, and is missing"
    };
    Err(Violation {
        invariant: "definitions_kept",
        what: format!("{queue} {what}"),
    })
}
