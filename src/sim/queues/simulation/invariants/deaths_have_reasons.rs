//! The reason that a dead letter states is true, as far as clients can tell. A publish gets a nack
//! only if one of its queues may refuse messages, and a refused message is not delivered.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::Kind;
use crate::simulation::ledger::{Ledger, Number, PublishStatus, Seen};

/// Checks a delivery. Returns the kind of death, if the message is a dead letter.
pub(super) fn delivered(
    ledger: &Ledger,
    seen: &Seen<'_>,
) -> Result<Option<&'static str>, Violation> {
    let Some(origin_index) = seen.queue.origin else {
        let is_refused =
            seen.published.status == PublishStatus::Refused && seen.published.queues.len() == 1;
        return if is_refused {
            Err(violation(format!("{seen}, but has refused it")))
        } else {
            Ok(None)
        };
    };

    let origin = &ledger.layout.queues[origin_index];
    let message_ttl = seen.published.message.properties.expiration.as_ref();
    let message_ttl = message_ttl.and_then(|text| std::str::from_utf8(text).ok()?.parse().ok());
    let ttl = origin.ttl_ms.into_iter().chain(message_ttl).min();

    let reason = seen
        .message
        .properties
        .headers
        .as_ref()
        .and_then(|headers| headers.get("x-first-death-reason")?.as_str());
    match reason {
        Some("rejected")
            if ledger
                .entry(origin_index, seen.number)
                .is_some_and(|entry| entry.is_rejected) =>
        {
            Ok("dead: rejected")
        }
        Some("expired") if ttl.is_some_and(|ttl| ledger.may_be_over(seen.published.at, ttl)) => {
            Ok("dead: expired")
        }
        Some("maxlen")
            if origin
                .max_length
                .is_some_and(|(_, overflow)| overflow != "reject-publish") =>
        {
            Ok("dead: maxlen")
        }
        Some("delivery_limit") if origin.delivery_limit.is_some() => Ok("dead: delivery_limit"),
        _ => Err(violation(format!("{seen}, with the reason {reason:?}"))),
    }
    .map(Some)
}

pub(super) fn refused(ledger: &Ledger, number: Number) -> Checked {
    let could_refuse = |index: &usize| {
        let queue = &ledger.layout.queues[*index];
        queue.may_refuse() && (queue.kind == Kind::Stream || ledger.entry(*index, number).is_none())
    };
    match ledger.published[number.0].queues.iter().any(could_refuse) {
        true => Ok(()),
        false => Err(violation(format!(
            "{number} has got a nack, but none of its queues has refused it"
        ))),
    }
}

fn violation(what: String) -> Violation {
    Violation {
        invariant: "deaths_have_reasons",
        what,
    }
}
