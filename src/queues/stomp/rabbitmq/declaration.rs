//! The queue and the consumer that the headers of a frame ask for.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use md5::{Digest, Md5};
use tabmq_queues::{QueueSpec, Table, Value};

use super::destination::Destination;
use super::headers::{boolean, flag, number};
use super::refusal::{Refusal, number_in};
use crate::frame::Frame;

pub(crate) const SUBSCRIPTION_PREFIX: &str = "stomp-subscription-";
/// The queue arguments that a header can set.
const TEXT_ARGUMENTS: [&str; 4] = [
    "x-queue-type",
    "x-dead-letter-exchange",
    "x-dead-letter-routing-key",
    "x-max-age",
];
const NUMBER_ARGUMENTS: [&str; 7] = [
    "x-expires",
    "x-message-ttl",
    "x-max-length",
    "x-max-length-bytes",
    "x-max-priority",
    "x-stream-max-segment-size-bytes",
    "x-stream-filter-size-bytes",
];

/// True for a header that `queue_spec` reads.
pub(crate) fn describes_queue(header: &str) -> bool {
    matches!(
        header,
        "durable" | "persistent" | "auto-delete" | "exclusive"
    ) || TEXT_ARGUMENTS.contains(&header)
        || NUMBER_ARGUMENTS.contains(&header)
}

/// How to declare the queue of `/queue/…`, or that of a subscription to an exchange or a topic.
pub fn queue_spec(frame: &Frame, destination: &Destination) -> Result<QueueSpec, Refusal> {
    let (mut durable, mut exclusive, mut auto_delete) = match destination {
        Destination::Exchange { .. } => (Some(false), Some(true), Some(true)),
        Destination::Topic(_) => (Some(false), Some(false), Some(true)),
        _ => (Some(true), None, None),
    };
    for (name, value) in &frame.headers {
        match &name[..] {
            b"durable" | b"persistent" => durable = boolean(value),
            b"exclusive" => exclusive = boolean(value),
            b"auto-delete" => auto_delete = boolean(value),
            _ => {}
        }
    }

    let durable = durable.ok_or_else(|| {
        Refusal::unparsable("The headers durable and persistent must be true or false")
    })?;
    let mut arguments = Table::default();
    for name in TEXT_ARGUMENTS {
        if let Some(text) = frame.text(name) {
            arguments.set(name, Value::text(text.trim_matches(' ')));
        }
    }
    for name in NUMBER_ARGUMENTS {
        if let Some(number) = number_in(frame, name)? {
            arguments.set(name, Value::I64(number));
        }
    }

    let [exclusive, auto_delete] = [exclusive, auto_delete].map(|given| given.unwrap_or(!durable));
    Ok(QueueSpec {
        durable,
        exclusive,
        auto_delete,
        arguments,
    })
}

/// The arguments of a subscription's consumer.
pub(crate) fn consumer_arguments(frame: &Frame) -> Result<Table, Refusal> {
    let filter = frame.header("x-stream-filter");
    let arguments = [
        ("x-stream-offset", stream_offset(frame)?),
        (
            "x-stream-filter",
            filter
                .map(|it| Value::Array(it.split(|byte| *byte == b',').map(Value::text).collect())),
        ),
        (
            "x-stream-match-unfiltered",
            flag(frame, "x-stream-match-unfiltered").map(Value::Bool),
        ),
        (
            "x-priority",
            number_in(frame, "x-priority")?.map(Value::I32),
        ),
    ];
    Ok(arguments
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)))
        .collect())
}

/// `None` also for a form that RabbitMQ ignores, such as a number without `offset=`.
pub(crate) fn stream_offset(frame: &Frame) -> Result<Option<Value>, Refusal> {
    let Some(text) = frame.header("x-stream-offset") else {
        return Ok(None);
    };
    let value = match (
        text.strip_prefix(b"offset="),
        text.strip_prefix(b"timestamp="),
    ) {
        (Some(offset), _) => number(offset).map(Value::I64),
        (_, Some(seconds)) => number(seconds).map(Value::Timestamp),
        _ => {
            return Ok(matches!(&text[..], b"first" | b"last" | b"next").then(|| Value::text(text)));
        }
    };
    value.map(Some).ok_or_else(|| {
        Refusal::unparsable("The header x-stream-offset needs a whole number after =")
    })
}

/// True if a SUBSCRIBE or an UNSUBSCRIBE is about a durable subscription.
pub(crate) fn is_durable(frame: &Frame) -> bool {
    ["durable", "persistent"]
        .into_iter()
        .any(|name| flag(frame, name) == Some(true))
}

/// The name of a subscription's queue. `None` if it is to be generated.
///
/// A durable subscription's name is stored, and equals RabbitMQ's, so that exported definitions
/// fit: the MD5 of the tuple of the routing key and the id, in Erlang's external term format.
pub(crate) fn subscription_queue(frame: &Frame, key: &str) -> Option<String> {
    frame.text("x-queue-name").or_else(|| {
        let id = frame.header("id").filter(|_| is_durable(frame))?;
        // The tags are 131: version, 104: tuple (of 2), 106: empty list, 107: string.
        let mut term = vec![131, 104, 2];
        for text in [key.as_bytes(), id] {
            match text.len() as u16 {
                0 => term.push(106),
                length => term.extend([&[107][..], &length.to_be_bytes(), text].concat()),
            }
        }
        Some(
            [
                SUBSCRIPTION_PREFIX,
                &URL_SAFE_NO_PAD.encode(Md5::digest(term)),
            ]
            .concat(),
        )
    })
}
