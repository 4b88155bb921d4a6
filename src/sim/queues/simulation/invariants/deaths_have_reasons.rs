//! The reason that a dead letter states is true, as far as clients can tell. Only a queue that may
//! refuse a message causes a nack, and it does not deliver what it has refused.

use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::Kind;
use crate::simulation::ledger::{Ledger, Number, PublishStatus, Seen};

/// Returns the kind of death, if the message is a dead letter.
pub(super) fn delivered(
    ledger: &Ledger,
    seen: &Seen<'_>,
) -> Result<Option<&'static str>, Violation> {
    let Some(at) = seen.queue.origin else {
        let is_refused =
            seen.published.status == PublishStatus::Refused && seen.published.queues.len() == 1;
        return if is_refused {
            Err(violation(format!("{seen}, but has refused it")))
        } else {
            Ok(None)
        };
    };
    let origin = &ledger.layout.queues[at];
    let own_ttl = seen.published.message.properties.expiration.as_ref();
    let own_ttl = own_ttl.and_then(|text| std::str::from_utf8(text).ok()?.parse().ok());
    let ttl = origin.ttl_ms.into_iter().chain(own_ttl).min();
    let reason = seen
        .message
        .properties
        .headers
        .as_ref()
        .and_then(|headers| headers.get("x-first-death-reason")?.as_str());
    match reason {
        Some("rejected")
            if ledger
                .entry(at, seen.number)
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
    let could_refuse = |at: &usize| {
        let queue = &ledger.layout.queues[*at];
        queue.may_refuse() && (queue.kind == Kind::Stream || ledger.entry(*at, number).is_none())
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
