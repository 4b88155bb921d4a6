//! A delivered message was published to that queue, has its body and properties, and is not early:
//! its transaction was committed, and its delay is over.

use tabmq_queues::{Message, Properties};
use tabmq_sim::invariants::{Checked, Violation};

use crate::simulation::layout::Kind;
use crate::simulation::ledger::{Ledger, Number, PublishStatus, Seen};

pub(super) fn number_of(ledger: &Ledger, message: &Message) -> Result<Number, Violation> {
    let number = Number::read(&message.body).filter(|number| *number < ledger.next_number());
    let beginning = || message.body.slice(..message.body.len().min(20));
    number.ok_or_else(|| violation(format!("nobody has published {:?}", beginning())))
}

pub(super) fn delivered(ledger: &Ledger, seen: &Seen<'_>) -> Checked {
    let published = seen.published;
    let sent = &seen.published.message;
    // A Kafka record has no properties, and a dead letter has another exchange and routing key.
    let is_record = seen.queue.kind == Kind::Stream || seen.queue.has_source;
    let keeps_route = !is_record && seen.queue.origin.is_none();

    let faults = [
        (
            !published
                .queues
                .contains(&seen.queue.origin.unwrap_or(seen.reader.queue)),
            "it was not routed there",
        ),
        (
            published.status == PublishStatus::Uncommitted,
            "its transaction was not committed",
        ),
        (
            !ledger.may_be_over(published.at, published.delay_ms),
            "its delay is not over",
        ),
        (seen.message.body != sent.body, "its body has changed"),
        (
            !is_record
                && stable_properties(&seen.message.properties)
                    != stable_properties(&sent.properties),
            "its properties have changed",
        ),
        (
            keeps_route
                && (&seen.message.exchange, &seen.message.routing_key)
                    != (&sent.exchange, &sent.routing_key),
            "its exchange or routing key has changed",
        ),
    ];

    match faults.iter().find(|(is_violated, _)| *is_violated) {
        Some((_, fault)) => Err(violation(format!("{seen}, but {fault}"))),
        None => Ok(()),
    }
}

/// Checks AMQP 1.0's bare message, of which not even the encoding may change between two AMQP 1.0
/// clients.
pub(in crate::simulation) fn bare(number: Number, sent: &[u8], received: &[u8]) -> Checked {
    if sent == received {
        Ok(())
    } else {
        Err(violation(format!(
            "the bare message of {number} has changed"
        )))
    }
}

/// The properties without those that the server adds or removes.
fn stable_properties(properties: &Properties) -> Properties {
    let mut headers = properties.headers.clone().unwrap_or_default();
    headers.0.retain(|(name, _)| !name.starts_with(b"x-"));
    Properties {
        headers: Some(headers),
        expiration: None,
        ..properties.clone()
    }
}

fn violation(what: String) -> Violation {
    Violation {
        invariant: "content_intact",
        what,
    }
}
