//! A confirmed message is acknowledged by a consumer, dead-lettered, or dropped for a reason that
//! its queue allows. So is a message that a consumer has seen, since a delivery waits for the
//! commit, and so is the rest of that message's transaction. What is not durable is owed only while
//! its server runs.

use std::collections::BTreeSet;

use tabmq_sim::invariants::{Checked, Violation};

use crate::ServerId;
use crate::simulation::ledger::{Ledger, Number, PublishStatus};

/// Checks a run whose queues are empty. `server` is the one that runs.
pub(super) fn at_the_end(ledger: &Ledger, server: ServerId) -> Checked {
    let durably_seen = ledger
        .entries
        .keys()
        .filter(|(queue, number)| ledger.is_durable(*queue, *number));
    let committed: BTreeSet<Number> = durably_seen
        .filter_map(|(_, number)| ledger.published[number.0].transaction)
        .collect();
    let promised = ledger
        .published
        .iter()
        .enumerate()
        .flat_map(|(at, published)| {
            let why = match published.status {
                PublishStatus::Confirmed(_) => Some("confirmed"),
                _ => published
                    .transaction
                    .filter(|first| committed.contains(first))
                    .map(|_| "in a transaction that took effect"),
            };
            published
                .queues
                .iter()
                .filter_map(move |queue| Some((*queue, Number(at), why?)))
        });
    let delivered = ledger
        .entries
        .keys()
        .map(|&(queue, number)| (queue, number, "delivered"));
    for (queue, number, why) in promised.chain(delivered) {
        let is_owed =
            ledger.is_durable(queue, number) || ledger.published[number.0].server == Some(server);
        if is_owed && !has_left(ledger, queue, number) {
            let what = format!(
                "{number} was {why}, and is lost from {}",
                ledger.layout.queues[queue].name
            );
            return Err(Violation {
                invariant: "confirmed_kept",
                what,
            });
        }
    }
    Ok(())
}

fn has_left(ledger: &Ledger, at: usize, number: Number) -> bool {
    let queue = &ledger.layout.queues[at];
    let entry = ledger.entry(at, number);
    let is_spilled = ledger
        .spilled_at
        .get(&at)
        .is_some_and(|when| *when >= ledger.published[number.0].at);
    let may_have_died = match queue.dead {
        Some(dead) => ledger.entry(dead, number).is_some(),
        None => {
            entry.is_some_and(|entry| entry.is_rejected)
                || queue.ttl_ms.or(queue.delivery_limit).is_some()
                || queue
                    .max_length
                    .is_some_and(|(_, overflow)| overflow == "drop-head")
        }
    };
    entry.is_some_and(|entry| entry.is_acked) || is_spilled || may_have_died
}
