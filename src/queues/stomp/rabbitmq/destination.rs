//! The forms of a destination, and the exchange and routing key of each.

use std::fmt::Write;

use super::refusal::Refusal;

const TOPIC_EXCHANGE: &str = "amq.topic";
pub(crate) const TEMP_QUEUE: &str = "/temp-queue/";
const REPLY_QUEUE: &str = "/reply-queue/";
/// Those that another connection can send to.
const PREFIXES: [&str; 5] = ["/exchange", "/topic", "/queue", "/amq/queue", REPLY_QUEUE];

/// A parsed `destination` header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Destination {
    /// `/exchange/NAME/KEY`.
    Exchange { name: String, key: String },
    /// `/topic/KEY`.
    Topic(String),
    /// `/queue/NAME`, or a name without a slash. Its first use declares the queue.
    Queue(String),
    /// `/amq/queue/NAME` or `/reply-queue/NAME`.
    ExistingQueue(String),
    /// `/temp-queue/NAME`, which is valid only in `reply-to`.
    TempQueue(String),
}

impl Destination {
    pub(crate) fn parse(text: &str) -> Result<Self, Refusal> {
        if !text.contains('/') {
            return Ok(Self::Queue(unescaped(text)));
        }
        let after = |prefix: &str| {
            text.strip_prefix(prefix)
                .filter(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let invalid = |kind: &str, rest: &str| {
            Refusal::new(
                "Invalid destination",
                format!("'{rest}' is not a valid {kind} destination\n"),
            )
        };
        let name = |kind: &str, rest: &str| match rest.get(1..) {
            Some(name) if !name.is_empty() && !name.contains('/') => Ok(unescaped(name)),
            _ => Err(invalid(kind, rest)),
        };
        if let Some(rest) = after("/queue") {
            name("queue", rest).map(Self::Queue)
        } else if let Some(rest) = after("/topic") {
            name("topic", rest).map(Self::Topic)
        } else if let Some(rest) = after("/amq/queue") {
            name("amqqueue", rest).map(Self::ExistingQueue)
        } else if let Some(rest) = after("/temp-queue") {
            name("temp_queue", rest).map(Self::TempQueue)
        } else if let Some(rest) = after("/exchange") {
            let path = rest.get(1..).unwrap_or_default();
            match path.split_once('/').unwrap_or((path, "")) {
                (name, key) if name.is_empty() || key.contains('/') => {
                    Err(invalid("exchange", rest))
                }
                (name, key) => Ok(Self::Exchange {
                    name: unescaped(name),
                    key: unescaped(key),
                }),
            }
        } else {
            match text.strip_prefix(REPLY_QUEUE) {
                Some("") => Err(invalid("reply_queue", "/")),
                Some(name) => Ok(Self::ExistingQueue(unescaped(name))),
                None => Err(Refusal::new(
                    "Unknown destination",
                    format!(
                        "'{text}' is not a valid destination.\nValid destination types are: /temp-queue, {}.\n",
                        PREFIXES.join(", ")
                    ),
                )),
            }
        }
    }

    /// The exchange and the routing key.
    pub fn route(&self) -> (&str, &str) {
        match self {
            Self::Exchange { name, key } => (name, key),
            Self::Topic(key) => (TOPIC_EXCHANGE, key),
            Self::Queue(name) | Self::ExistingQueue(name) | Self::TempQueue(name) => ("", name),
        }
    }
}

/// RabbitMQ decodes only this escape, although it writes others.
fn unescaped(text: &str) -> String {
    text.replace("%2F", "/")
}

/// The header `destination` of a message that was published with this exchange and key.
pub fn of_message(exchange: &str, key: &[u8]) -> String {
    let mut text = String::with_capacity(12 + exchange.len() + key.len());
    let mut add = |step: &[u8]| {
        text.push('/');
        for &byte in step {
            if matches!(byte, b'/' | b'%' | ..32 | 128..) {
                write!(text, "%{byte:02X}").ok();
            } else {
                text.push(byte.into());
            }
        }
    };
    match exchange {
        "" => add(b"queue"),
        TOPIC_EXCHANGE => add(b"topic"),
        _ => [b"exchange", exchange.as_bytes()]
            .into_iter()
            .for_each(&mut add),
    }
    if !key.is_empty() || matches!(exchange, "" | TOPIC_EXCHANGE) {
        add(key);
    }
    text
}

/// The header `reply-to` for AMQP's `reply_to`, which is usually a queue's name.
pub fn of_reply(reply_to: &[u8]) -> Vec<u8> {
    let is_destination = PREFIXES
        .iter()
        .any(|prefix| reply_to.starts_with(prefix.as_bytes()));
    [
        if is_destination {
            b""
        } else {
            REPLY_QUEUE.as_bytes()
        },
        reply_to,
    ]
    .concat()
}
