//! A link on which the client consumes.

use bytes::Bytes;
use tabmq_queues::{ConsumerId, ConsumerSpec, DeliveryId, Queues, SessionId};

use super::lenient::warn_of_reserved;
use super::refusal::Refusal;
use super::{convert, filters};
use crate::performatives::{Attach, Outcome, Terminus};

/// Adds a consumer without credit, and leaves the source with the filters to echo.
pub(crate) fn begin(
    session: SessionId,
    queue: &str,
    is_stream: bool,
    (attach, source): (&Attach, &mut Terminus),
    queues: &mut Queues,
) -> Result<ConsumerId, Refusal> {
    let mut spec = ConsumerSpec {
        tag: name(attach),
        no_ack: attach.is_presettled,
        ..ConsumerSpec::default()
    };

    let mut matcher = None;
    let requested_filters = source.filters().clone();
    // RabbitMQ echoes the filters of streams for other queues too, although it ignores them.
    let filters = filters::read(source.filters());
    source.set_filters(filters.in_effect);
    if is_stream {
        spec.arguments = filters.arguments;
        matcher = filters.matcher;
    }

    if let Some(priority) = attach
        .properties
        .get("rabbitmq:priority")
        .and_then(|it| it.as_integer())
    {
        spec.arguments
            .set("x-priority", tabmq_queues::Value::I64(priority));
    }

    queues.set_credit(session, 0);
    let consumer = queues.consume(session, queue, spec)?;
    if let Some(matcher) = matcher {
        queues.set_filter(consumer, matcher);
    }

    // Warn of the first filter that is not in effect. Both lists are in the same order.
    let mut in_effect = source
        .filters()
        .entries()
        .iter()
        .map(|(key, _)| key.as_text())
        .filter(|_| is_stream);
    if let Some((key, _)) = requested_filters
        .entries()
        .iter()
        .find(|(key, _)| in_effect.next() != Some(key.as_text()))
    {
        let name = key.as_str().unwrap_or("");
        let why = match name {
            _ if !is_stream => "Only streams have filters",
            "x-stream-offset" => "In AMQP 1.0, use rabbitmq:stream-offset-spec",
            _ => "It is unknown or invalid",
        };
        let text = format!(
            "ignored the filter '{name:.255}' of a consumer of queue '{queue}', as RabbitMQ does. {why}."
        );
        queues.warn("queues with ignored filters", queue, &text);
    }

    queues.start(consumer);
    Ok(consumer)
}

/// A link's name, truncated to the length of a consumer tag.
pub(crate) fn name(attach: &Attach) -> Bytes {
    Bytes::copy_from_slice(&attach.name.as_bytes()[..attach.name.floor_char_boundary(255)])
}

/// The default outcome is `released`.
pub(crate) fn settle(
    session: SessionId,
    tokens: Vec<u64>,
    outcome: Option<Outcome>,
    queues: &mut Queues,
) {
    let deliveries = Vec::from_iter(tokens.into_iter().map(DeliveryId));
    match outcome.unwrap_or(Outcome::Released) {
        Outcome::Accepted => queues.settle(session, &deliveries, tabmq_queues::Outcome::Ack),
        Outcome::Released => queues.settle(session, &deliveries, tabmq_queues::Outcome::Requeue),
        Outcome::Rejected(_) => queues.modify(session, &deliveries, true, true, Default::default()),
        Outcome::Modified {
            has_failed,
            is_undeliverable,
            annotations,
        } => {
            warn_of_reserved(&annotations, queues);
            let headers = convert::modified(&annotations);
            queues.modify(session, &deliveries, has_failed, is_undeliverable, headers);
        }
    }
}
