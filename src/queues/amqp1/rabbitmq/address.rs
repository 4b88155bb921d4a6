//! The two formats of addresses.

use bytes::Bytes;
use tabmq_queues::Name;

use super::convert::text::percent_decoded;

/// What an address names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Address {
    /// `is_created`: a link declares it if it is missing.
    Queue { name: Name, is_created: bool },
    /// Without a key, each message's subject is its key.
    Exchange { name: Name, key: Option<Bytes> },
}

impl Address {
    /// True for the format that RabbitMQ 4 has deprecated.
    pub(crate) fn is_old(text: &str) -> bool {
        !text.starts_with("/queues/") && !text.starts_with("/exchanges/")
    }

    /// `/queues/Q`, `/exchanges/X/KEY` or `/exchanges/X`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if let Some(queue) = text.strip_prefix("/queues/") {
            let name = decode_name(queue).filter(|name| !name.is_empty())?;
            return Some(Self::Queue {
                name,
                is_created: false,
            });
        }
        let path = text.strip_prefix("/exchanges/")?;
        let (exchange, key) = path.split_once('/').unwrap_or((path, ""));
        let name = decode_name(exchange).filter(|name| !matches!(&**name, "" | "amq.default"))?;
        Some(Self::Exchange {
            name,
            key: Some(decode(key)?.into()),
        })
    }

    /// The old format, in which only `%2F` is an escape.
    pub(crate) fn parse_old(text: &str) -> Option<Self> {
        let unescaped = |text: &str| text.replace("%2F", "/");
        let queue = |name, is_created| Self::Queue {
            name: unescaped(name).into(),
            is_created,
        };
        let exchange = |name, key: &str| Self::Exchange {
            name: unescaped(name).into(),
            key: (!key.is_empty()).then(|| unescaped(key).into()),
        };
        Some(match text.splitn(5, '/').collect::<Vec<_>>()[..] {
            _ if text.contains(['\r', '\n']) => return None,
            [""] | ["", "exchange", "", ..] | ["", _, ""] | ["", "amq", "queue", ""] => {
                return None;
            }
            [name] | ["", "queue", name] => queue(name, true),
            ["", "amq", "queue", name] => queue(name, false),
            ["", "queue"] => exchange("", ""),
            ["", "exchange", name] => exchange(name, ""),
            ["", "exchange", name, key] => exchange(name, key),
            ["", "topic", key] => exchange("amq.topic", key),
            _ => return None,
        })
    }

    /// The exchange and the routing key.
    pub(crate) fn into_route(self) -> (Name, Option<Bytes>) {
        match self {
            Self::Queue { name, .. } => (
                Name::default(),
                Some(Bytes::copy_from_slice(name.as_bytes())),
            ),
            Self::Exchange { name, key } => (name, key),
        }
    }
}

/// A step of a path, with its escapes resolved.
pub(crate) fn decode(step: &str) -> Option<Vec<u8>> {
    percent_decoded(step.as_bytes()).filter(|_| !step.contains('/'))
}

/// The name of a queue or an exchange, which has no line breaks.
pub(crate) fn decode_name(step: &str) -> Option<Name> {
    String::from_utf8(decode(step)?)
        .ok()
        .filter(|name| !name.contains(['\r', '\n']))
        .map(Name::from)
}
