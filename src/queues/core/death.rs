//! The headers that tell where and why a dead letter has died.

use bytes::Bytes;
use tabmq_base::time::Instant;

use crate::{DeathReason, Message, Name, RabbitMqVersion, Table, Value};

/// One death of a message.
#[derive(Debug, Clone)]
pub struct Death<'a> {
    /// The queue in which it has died.
    pub queue: &'a str,
    /// Why.
    pub reason: DeathReason,
    /// When.
    pub time: Instant,
    /// The queue's dead-letter exchange.
    pub exchange: Name,
    /// The queue's dead-letter routing key. With it, the dead letter is not routed by `CC` or
    /// `BCC`.
    pub key: Option<Bytes>,
    /// False if the message's `x-death` header is to be replaced instead of continued. Since
    /// RabbitMQ 4.0, that is the case for a header that a client has published.
    pub has_died_before: bool,
}

impl DeathReason {
    /// The reason, as the headers name it.
    pub(crate) fn as_str(self) -> &'static str {
        ["rejected", "expired", "maxlen", "delivery_limit"][self as usize]
    }
}

/// The dead letter that a message becomes.
pub fn dead_letter(version: RabbitMqVersion, message: &Message, death: Death) -> Message {
    let mut properties = message.properties.clone();
    let expiration = properties.expiration.take();
    let headers = properties.headers.get_or_insert_default();
    headers.remove(crate::jms::fields::EXPIRATION);
    let queue = Value::text(death.queue);
    let reason = Value::text(death.reason.as_str());
    let exchange = Value::text(&*message.exchange);

    let mut deaths: Vec<Table> = if death.has_died_before {
        deaths(headers)
            .filter(|death| !version.counts_published_deaths() || is_complete(death))
            .cloned()
            .collect()
    } else {
        Vec::new()
    };

    let same_index = deaths
        .iter()
        .position(|one| one.get("queue") == Some(&queue) && one.get("reason") == Some(&reason));
    let mut latest = same_index.map(|at| deaths.remove(at)).unwrap_or_else(|| {
        let mut keys = vec![Value::Text(message.routing_key.clone())];
        if let Some(Value::Array(more)) = headers.get("CC") {
            keys.extend(
                more.iter()
                    .filter(|key| matches!(key, Value::Text(_)))
                    .cloned(),
            );
        }
        let fields = [
            ("count", Value::I64(0)),
            ("reason", reason.clone()),
            ("queue", queue.clone()),
            ("time", Value::Timestamp(death.time.0 / 1000)),
            ("exchange", exchange.clone()),
            ("routing-keys", Value::Array(keys)),
        ];
        expiration
            .map(|ms| ("original-expiration", Value::Text(ms)))
            .into_iter()
            .chain(fields)
            .collect()
    });

    let count = latest.get("count").and_then(Value::as_integer).unwrap_or(0);
    latest.set("count", Value::I64(count.saturating_add(1)));
    headers.set(
        "x-death",
        Value::Array(
            [latest]
                .into_iter()
                .chain(deaths)
                .map(Value::Table)
                .collect(),
        ),
    );

    // Only a message's first death sets the `x-first-death-*` headers.
    for which in ["first", "last"]
        .into_iter()
        .skip(usize::from(death.has_died_before))
    {
        for (name, value) in [
            ("exchange", &exchange),
            ("queue", &queue),
            ("reason", &reason),
        ] {
            headers.set(format!("x-{which}-death-{name}"), value.clone());
        }
    }

    let routing_key = death.key.unwrap_or_else(|| message.routing_key.clone());
    Message {
        exchange: death.exchange,
        routing_key,
        properties,
        body: message.body.clone(),
    }
}

/// True if a dead letter has died in this queue, and no consumer has rejected it then or since.
pub(crate) fn is_cycle(dead_letter: &Message, queue: &str) -> bool {
    unrejected_deaths(dead_letter).any(|death| has(death, "queue", queue))
}

/// The deaths since a consumer has last rejected it.
pub(crate) fn unrejected_deaths(dead_letter: &Message) -> impl Iterator<Item = &Table> {
    let deaths = dead_letter.properties.headers.iter().flat_map(deaths);
    deaths.take_while(|death| !has(death, "reason", "rejected"))
}

/// False for a death that lacks a field, or whose time is not a number. RabbitMQ 3.13 drops such
/// deaths from a published message.
fn is_complete(death: &Table) -> bool {
    let is_time =
        |value: &Value| matches!(value, Value::Timestamp(_)) || value.as_integer().is_some();
    death.get("time").is_some_and(is_time)
        && ["count", "reason", "queue", "exchange", "routing-keys"]
            .iter()
            .all(|name| death.get(name).is_some())
}

fn has(death: &Table, name: &str, text: &str) -> bool {
    death.get(name).and_then(Value::as_str) == Some(text)
}

/// The entries of the header `x-death`, newest first.
fn deaths(headers: &Table) -> impl Iterator<Item = &Table> {
    let all = match headers.get("x-death") {
        Some(Value::Array(all)) => all.as_slice(),
        _ => &[],
    };
    all.iter().filter_map(|death| {
        if let Value::Table(death) = death {
            Some(death)
        } else {
            None
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DeathReason::{Expired, Rejected};

    fn after(path: &[(&str, DeathReason)], published: Message) -> Message {
        path.iter()
            .enumerate()
            .fold(published, |message, (at, &(queue, reason))| {
                let time = Instant(0);
                let exchange = "dead".into();
                dead_letter(
                    RabbitMqVersion::default(),
                    &message,
                    Death {
                        queue,
                        reason,
                        time,
                        exchange,
                        key: None,
                        has_died_before: at > 0,
                    },
                )
            })
    }

    fn counts(message: &Message) -> Vec<String> {
        let line = |death: &Table| {
            ["queue", "reason", "count"]
                .map(|name| death.get(name).unwrap().to_string())
                .join(" ")
        };
        deaths(message.properties.headers.as_ref().unwrap())
            .map(line)
            .collect()
    }

    #[test]
    fn deaths_are_counted_by_queue_and_reason_until_a_client_publishes_the_message() {
        let message = after(
            &[("work", Rejected), ("wait", Expired), ("work", Rejected)],
            Message::default(),
        );
        assert_eq!(counts(&message), ["work rejected 2", "wait expired 1"]);
        assert_eq!(
            counts(&after(&[("work", Rejected)], message)),
            ["work rejected 1"]
        );
    }

    #[test]
    fn only_version_3_forgets_a_death_that_lacks_fields() {
        let partial = [
            ("queue", Value::text("work")),
            ("reason", Value::text("rejected")),
            ("count", Value::I64(5)),
        ];
        let mut message = Message::default();
        let x_death = Value::Array(vec![Value::Table(partial.into_iter().collect())]);
        message
            .properties
            .headers
            .get_or_insert_default()
            .set("x-death", x_death);

        let death = Death {
            queue: "work",
            reason: Rejected,
            time: Instant(0),
            exchange: "dead".into(),
            key: None,
            has_died_before: true,
        };
        assert_eq!(
            counts(&dead_letter(
                RabbitMqVersion::default(),
                &message,
                death.clone()
            )),
            ["work rejected 6"]
        );
        assert_eq!(
            counts(&dead_letter(RabbitMqVersion::V3_13, &message, death)),
            ["work rejected 1"]
        );
    }

    #[test]
    fn only_a_circle_without_a_rejection_is_a_cycle() {
        for (path, expected) in [
            (&[("a", Expired), ("b", Expired)][..], true),
            (&[("a", Rejected), ("b", Expired)], false),
            (&[("a", Expired), ("b", Rejected), ("c", Expired)], false),
            (&[("b", Rejected), ("a", Expired)], true),
            (&[("b", Expired)], false),
        ] {
            assert_eq!(
                is_cycle(&after(path, Message::default()), "a"),
                expected,
                "{path:?}"
            );
        }
    }
}
