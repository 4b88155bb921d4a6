//! Which arguments each type of queue takes, their checks, and when a second declaration equals the
//! first. The texts of the refusals are RabbitMQ's, because programs match them.

use std::fmt;

use tabmq_base::time::Duration;

use crate::{Error, ErrorKind, Table, Value, age};

/// The longest time to live: ten years, in ms.
const EXPIRY_MS_MAX: i64 = 315_360_000_000;

/// A queue or an exchange, as a refusal names it.
#[derive(Debug, Clone, Copy)]
pub struct Resource<'a> {
    /// `queue` or `exchange`.
    pub what: &'static str,
    /// Its name.
    pub name: &'a str,
    /// Its virtual host.
    pub vhost: &'a str,
}

impl fmt::Display for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} '{}' in vhost '{}'", self.what, self.name, self.vhost)
    }
}

/// `x-queue-type`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum QueueType {
    /// Stores its persistent messages, if it is durable.
    #[default]
    Classic,
    /// Stores all messages, and counts their deliveries.
    Quorum,
    /// A topic.
    Stream,
}

impl QueueType {
    /// The value of `x-queue-type`.
    pub fn as_str(self) -> &'static str {
        ["classic", "quorum", "stream"][self as usize]
    }

    /// The type that these arguments ask for.
    pub(crate) fn of(queue: Resource, arguments: &Table) -> Result<Self, Error> {
        match arguments.get("x-queue-type") {
            None => Ok(Self::Classic),
            Some(value @ Value::Text(_)) => match value.as_str() {
                Some("classic" | "undefined") => Ok(Self::Classic),
                Some("quorum") => Ok(Self::Quorum),
                Some("stream") => Ok(Self::Stream),
                _ => Err(invalid(
                    "x-queue-type",
                    queue,
                    &format!("\"unsupported queue type '{value}'\""),
                )),
            },
            Some(other) => Err(invalid("x-queue-type", queue, &unacceptable(other))),
        }
    }
}

/// What an argument's value must be.
#[derive(Clone, Copy)]
pub(crate) enum Rule {
    Any,
    Bool,
    Integer,
    /// An integer from the first number to the second.
    Count(i64, i64),
    /// A duration in ms, of at least this number.
    Expiry(i64),
    Name,
    /// One of these words. The second field is the error text for any other word.
    Word(&'static [&'static str], &'static str),
    Age,
}

/// An argument, the types of queues that take it (classic, quorum, stream), and its rule.
pub(crate) type Row = (&'static str, [bool; 3], Rule);

const COUNT: Rule = Rule::Count(0, i64::MAX);
const SIZE: Rule = Rule::Count(1, i64::MAX);
const ALL: [bool; 3] = [true; 3];
const QUEUES: [bool; 3] = [true, true, false];
const CLASSIC: [bool; 3] = [true, false, false];
const QUORUM: [bool; 3] = [false, true, false];
const STREAM: [bool; 3] = [false, false, true];

pub(crate) const OF_QUEUES: &[Row] = &[
    ("x-expires", QUEUES, Rule::Expiry(1)),
    ("x-message-ttl", QUEUES, Rule::Expiry(0)),
    ("x-dead-letter-exchange", QUEUES, Rule::Name),
    ("x-dead-letter-routing-key", QUEUES, Rule::Name),
    (
        "x-dead-letter-strategy",
        QUORUM,
        Rule::Word(&["at-most-once", "at-least-once"], "invalid_dlx_strategy"),
    ),
    ("x-max-length", QUEUES, COUNT),
    ("x-max-length-bytes", ALL, COUNT),
    ("x-max-in-memory-length", QUORUM, COUNT),
    ("x-max-in-memory-bytes", QUORUM, COUNT),
    ("x-max-priority", CLASSIC, Rule::Count(0, 255)),
    (
        "x-overflow",
        QUEUES,
        Rule::Word(
            &["drop-head", "reject-publish", "reject-publish-dlx"],
            "invalid_overflow",
        ),
    ),
    (
        "x-queue-mode",
        CLASSIC,
        Rule::Word(&["default", "lazy"], "\"unsupported queue mode '{}'\""),
    ),
    ("x-queue-version", CLASSIC, Rule::Count(1, 2)),
    ("x-single-active-consumer", QUEUES, Rule::Bool),
    ("x-quorum-initial-group-size", QUORUM, SIZE),
    ("x-delivery-limit", QUORUM, Rule::Any),
    ("x-max-age", STREAM, Rule::Age),
    ("x-stream-max-segment-size-bytes", STREAM, COUNT),
    ("x-initial-cluster-size", STREAM, SIZE),
    ("x-queue-master-locator", CLASSIC, Rule::Any),
    (
        "x-queue-leader-locator",
        ALL,
        Rule::Word(
            &[
                "client-local",
                "balanced",
                "random",
                "least-leaders",
                "min-masters",
            ],
            "invalid_queue_locator_arg",
        ),
    ),
    ("x-kafka-topic", QUEUES, Rule::Name),
];

pub(crate) const OF_CONSUMERS: &[Row] = &[
    ("x-priority", QUEUES, Rule::Integer),
    ("x-stream-offset", STREAM, Rule::Any),
    ("x-stream-filter", STREAM, Rule::Any),
    ("x-stream-match-unfiltered", STREAM, Rule::Any),
];

/// Checks the arguments that `rows` has. Others are ignored.
pub(crate) fn check(
    rows: &[Row],
    queue: Resource,
    kind: QueueType,
    arguments: &Table,
) -> Result<(), Error> {
    let given = || {
        rows.iter()
            .filter_map(|row| Some((row, arguments.get(row.0)?)))
    };
    for ((name, _, rule), value) in given().filter(|((_, types, _), _)| types[kind as usize]) {
        rule.check(value)
            .map_err(|why| invalid(name, queue, &why))?;
    }
    match given().find(|((_, types, _), _)| !types[kind as usize]) {
        Some(((name, ..), _)) => Err(ErrorKind::PreconditionFailed.because(format!(
            "invalid arg '{name}' for {queue} of queue type rabbit_{}_queue",
            kind.as_str()
        ))),
        None => Ok(()),
    }
}

impl Rule {
    fn check(self, value: &Value) -> Result<(), String> {
        let integer = || {
            value
                .as_integer()
                .ok_or_else(|| format!("\"expected integer, got {}\"", value.type_name()))
        };
        let within = |least, most, above: &str| match integer()? {
            n if n < 0 => Err(format!("{{value_negative,{n}}}")),
            n if n < least => Err("{value_zero,0}".to_owned()),
            n if n > most => Err(format!("{{{above},{n}}}")),
            _ => Ok(()),
        };
        let text = || value.as_str().ok_or_else(|| unacceptable(value));
        match self {
            Self::Any => Ok(()),
            Self::Bool if matches!(value, Value::Bool(_)) => Ok(()),
            Self::Bool => Err(unacceptable(value)),
            Self::Integer => integer().map(drop),
            Self::Count(least, most) => within(least, most, "max_value_exceeded"),
            Self::Expiry(least) => within(least, EXPIRY_MS_MAX, "value_too_large"),
            Self::Name if text()?.len() > 255 => Err("longer_than_255_bytes".to_owned()),
            Self::Word(words, why) if !words.contains(&text()?) => Err(why.replace("{}", text()?)),
            Self::Age if age::parse(text()?).is_none() => Err("invalid_max_age".to_owned()),
            Self::Name | Self::Word(..) | Self::Age => Ok(()),
        }
    }
}

/// The time to live that a message's property `expiration` asks for.
pub fn expiration(text: &[u8]) -> Result<Duration, Error> {
    let text = String::from_utf8_lossy(text);
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let rest = unsigned.trim_start_matches(|character: char| character.is_ascii_digit());
    let why = match text.parse::<i64>() {
        Ok(ms @ 0..=EXPIRY_MS_MAX) => return Ok(Duration::from_millis(ms as u64)),
        _ if rest == unsigned => "no_integer".to_owned(),
        _ if !rest.is_empty() => format!("{{leftover_string,\"{rest}\"}}"),
        _ if text.starts_with('-') => format!("{{value_negative,{text}}}"),
        _ => format!("{{value_too_large,{text}}}"),
    };
    Err(ErrorKind::PreconditionFailed.because(format!("invalid expiration '{text}': {why}")))
}

/// The argument that names an exchange.
pub(crate) fn exchange_name<'a>(
    name: &str,
    resource: Resource,
    arguments: &'a Table,
) -> Result<Option<&'a str>, Error> {
    let refuse = |value: &Value| {
        ErrorKind::PreconditionFailed.because(format!(
            "invalid type '{}' for arg '{name}' in {resource}",
            value.type_name()
        ))
    };
    arguments
        .get(name)
        .map(|value| value.as_str().ok_or_else(|| refuse(value)))
        .transpose()
}

pub(crate) fn invalid(name: &str, resource: Resource, why: &str) -> Error {
    ErrorKind::PreconditionFailed.because(format!("invalid arg '{name}' for {resource}: {why}"))
}

fn unacceptable(value: &Value) -> String {
    format!("{{unacceptable_type,{}}}", value.type_name())
}

/// Refuses a property that is declared differently.
pub(crate) fn same<T: PartialEq + fmt::Display>(
    name: &str,
    resource: Resource,
    current: T,
    received: T,
) -> Result<(), Error> {
    if current == received {
        Ok(())
    } else {
        Err(differs(
            name,
            resource,
            &format!("'{current}'"),
            &format!("'{received}'"),
        ))
    }
}

/// Refuses an argument that is declared differently.
pub(crate) fn same_argument(
    name: &str,
    resource: Resource,
    current: &Table,
    received: &Table,
) -> Result<(), Error> {
    let typed = |value: Option<&Value>| {
        value.map_or("none".to_owned(), |value| {
            format!("the value '{value}' of type '{}'", value.type_name())
        })
    };
    match (current.get(name), received.get(name)) {
        (None, None) => Ok(()),
        (Some(current), Some(received)) if current.is_equivalent(received) => Ok(()),
        (Some(current), Some(received)) => Err(differs(
            name,
            resource,
            &format!("'{current}'"),
            &format!("'{received}'"),
        )),
        (current, received) => Err(differs(name, resource, &typed(current), &typed(received))),
    }
}

fn differs(name: &str, resource: Resource, current: &str, received: &str) -> Error {
    ErrorKind::PreconditionFailed.because(format!(
        "inequivalent arg '{name}' for {resource}: received {received} but current is {current}"
    ))
}
