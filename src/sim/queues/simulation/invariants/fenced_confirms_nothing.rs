//! Once a server runs, no earlier server confirms a durable message that was published from then
//! on.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::Kind;
use crate::simulation::ledger::{Ledger, Number};

pub(super) fn confirmed(ledger: &Ledger, number: Number) -> Checked {
    let published = &ledger.published[number.0];
    // A stream is a topic of its own, which any server may write.
    let is_journalled = |index: &usize| {
        ledger.layout.queues[*index].kind != Kind::Stream && ledger.is_durable(*index, number)
    };
    let Some(server) = published
        .server
        .filter(|_| published.queues.iter().any(is_journalled))
    else {
        return Ok(());
    };

    match ledger
        .ran_at
        .iter()
        .find(|(later, ran_at)| **later > server && **ran_at < published.at)
    {
        Some((later, _)) => {
            let what = format!(
                "server {} confirms {number}, which it got while server {} ran",
                server.0, later.0
            );
            Err(Violation {
                invariant: "fenced_confirms_nothing",
                what,
            })
        }
        None => Ok(()),
    }
}
