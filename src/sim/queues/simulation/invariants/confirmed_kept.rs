//! A confirmed message is never lost: it is acknowledged by a consumer, dead-lettered, or dropped
//! for a reason that its queue allows. The same holds for a message that a consumer has seen,
//! because a delivery waits until the message is committed, and for the other messages of its
//! transaction. A message that is not durable may be lost when its server ends.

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
        .flat_map(|(index, published)| {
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
                .filter_map(move |queue| Some((*queue, Number(index), why?)))
        });
    let delivered = ledger
        .entries
        .keys()
        .map(|&(queue, number)| (queue, number, "delivered"));

    for (queue, number, why) in promised.chain(delivered) {
        let must_be_kept =
            ledger.is_durable(queue, number) || ledger.published[number.0].server == Some(server);
        if must_be_kept && !has_left(ledger, queue, number) {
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

/// True if the message has left the queue in a way that is allowed, or may have.
fn has_left(ledger: &Ledger, queue_index: usize, number: Number) -> bool {
    let queue = &ledger.layout.queues[queue_index];
    let entry = ledger.entry(queue_index, number);
    let may_be_lost_in_flight = ledger
        .spilled_at
        .get(&queue_index)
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
    entry.is_some_and(|entry| entry.is_acked) || may_be_lost_in_flight || may_have_died
}
