//! Puts dead letters back where they have died.

use tabmq_queues::jms::{Address, AddressKind, fields};
use tabmq_queues::{Message, Queues, SessionId, Value};

/// The properties that a JMS message gets when it dies. They identify a dead letter. An original
/// destination doesn't, because a part of a composite send has one too.
const ORIGINAL_EXPIRATION: &str = "originalExpiration";
const CAUSE: &str = "dlqDeliveryFailureCause";

/// Puts a dead letter back where it has died. False if it must stay.
pub(crate) type MoveBack = fn(&mut Queues, SessionId, &Message) -> bool;

/// Moves a dead letter of AMQP, by its header `x-death`.
pub(crate) fn move_back(queues: &mut Queues, session: SessionId, dead_letter: &Message) -> bool {
    before_death(dead_letter).is_some_and(|(queue, message)| {
        queues.publish_to_queue(session, queue, message) == Ok(true)
    })
}

/// The queue in which a dead letter has died last, and the message with the exchange and routing
/// key that it had there.
fn before_death(dead_letter: &Message) -> Option<(&str, Message)> {
    let Value::Array(deaths) = dead_letter.properties.headers.as_ref()?.get("x-death")? else {
        return None;
    };
    let Value::Table(death) = deaths.first()? else {
        return None;
    };

    let mut message = dead_letter.clone();
    // Any client can write this header, so its values may be anything.
    let is_short = |bytes: &[u8]| bytes.len() <= crate::request::json::SHORT_BYTES_MAX;
    if let Some(exchange) = death
        .get("exchange")
        .and_then(Value::as_str)
        .filter(|it| is_short(it.as_bytes()))
    {
        message.exchange = exchange.into();
    }
    if let Some(Value::Array(keys)) = death.get("routing-keys")
        && let Some(Value::Text(key)) = keys.first()
        && is_short(key)
    {
        message.routing_key = key.clone();
    }
    Some((death.get("queue")?.as_str()?, message))
}

/// The destination of a JMS dead letter before its death.
pub(crate) fn died_in(message: &Message) -> Option<Address> {
    fields::integer(message, ORIGINAL_EXPIRATION)?;
    let original =
        std::str::from_utf8(fields::text(message, fields::ORIGINAL_DESTINATION)?).ok()?;
    Some(Address::parse(original, AddressKind::Queue))
}

/// Sends a JMS dead letter back. As in ActiveMQ, one from a topic goes to all its subscriptions.
pub(crate) fn send_back(queues: &mut Queues, session: SessionId, dead_letter: &Message) -> bool {
    let Some(to) = died_in(dead_letter) else {
        return false;
    };

    let mut message = dead_letter.clone();
    if let Some(headers) = &mut message.properties.headers {
        for name in [fields::ORIGINAL_DESTINATION, ORIGINAL_EXPIRATION, CAUSE] {
            headers.remove(name);
        }
    }

    if queues.check_send(&to, &message).is_err() {
        return false;
    }
    if to.kind.is_queue() {
        // Unlike `send`, this tells at once if the queue is full.
        message.exchange = to.exchange();
        message.routing_key = to.key().to_string().into();
        return queues.publish_to_queue(session, &to.key(), message) == Ok(true);
    }
    queues.send(session, &to, message, None);
    true
}
