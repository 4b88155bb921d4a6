//! What the arguments and the policy of a queue, an exchange or a consumer mean.

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant};

use crate::arguments::{self, OF_CONSUMERS, OF_QUEUES, invalid, same, same_argument};
pub use crate::arguments::{QueueType, Resource, expiration};
use crate::exchange_types::Router;
use crate::policy::{Policy, Target};
use crate::routing::ExchangeKind;
use crate::{Error, ErrorKind, ExchangeSpec, Name, QueueSpec, StreamOffset, Table, Value, age};

/// What a queue at its length limit does with a new message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Overflow {
    /// Its oldest messages die.
    #[default]
    DropHead,
    /// It refuses the message.
    RejectPublish,
    /// It refuses the message, which becomes a dead letter.
    RejectPublishDlx,
}

/// The settings of a queue. If both the arguments and the policy set a limit, the lower one
/// applies. For any other setting the argument wins, except that, as in RabbitMQ, the policy wins
/// for a quorum queue's overflow and for a stream's retention.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QueueSettings {
    /// `x-queue-type`.
    pub kind: QueueType,
    /// `x-expires`: the queue is deleted after it has been unused for this long.
    pub expires: Option<Duration>,
    /// `x-message-ttl`.
    pub message_ttl: Option<Duration>,
    /// `x-dead-letter-exchange`.
    pub dead_letter_exchange: Option<Name>,
    /// `x-dead-letter-routing-key`.
    pub dead_letter_key: Option<Bytes>,
    /// `x-max-length`: the most ready messages.
    pub max_length: Option<u64>,
    /// `x-max-length-bytes`: the limit on the ready messages' bodies, or on a stream's records.
    pub max_bytes: Option<u64>,
    /// `x-overflow`.
    pub overflow: Overflow,
    /// `x-max-priority`; 0 without priorities.
    pub max_priority: u8,
    /// `x-single-active-consumer`.
    pub single_active: bool,
    /// `x-delivery-limit` of a quorum queue: the most redeliveries of a message.
    pub delivery_limit: Option<u64>,
    /// `x-consumer-timeout`: the longest wait for an ack.
    pub consumer_timeout: Option<Duration>,
    /// `x-max-age`: a stream's retention.
    pub max_age: Option<Duration>,
    /// `x-stream-max-segment-size-bytes`.
    pub segment_bytes: Option<u64>,
    /// `x-kafka-topic`: the topic whose records the queue takes in.
    pub source_topic: Option<Name>,
}

impl QueueType {
    /// This type, for `Policy::choose`.
    pub(crate) fn target(self) -> Target {
        [Target::Classic, Target::Quorum, Target::Stream][self as usize]
    }
}

impl QueueSettings {
    /// Checks the arguments of any declaration, and returns the type.
    pub(crate) fn check_arguments(queue: Resource, arguments: &Table) -> Result<QueueType, Error> {
        arguments::exchange_name("x-dead-letter-exchange", queue, arguments)?;
        let kind = QueueType::of(queue, arguments)?;
        arguments::check(OF_QUEUES, queue, kind, arguments)?;
        if arguments.get("x-dead-letter-routing-key").is_some()
            && arguments.get("x-dead-letter-exchange").is_none()
        {
            return Err(invalid(
                "x-dead-letter-routing-key",
                queue,
                "routing_key_but_no_dlx_defined",
            ));
        }
        Ok(kind)
    }

    /// Checks the declaration of a new queue, with its arguments, and returns the type.
    pub(crate) fn check(queue: Resource, spec: &QueueSpec) -> Result<QueueType, Error> {
        let kind = Self::check_arguments(queue, &spec.arguments)?;
        let properties = [
            ("auto-delete", spec.auto_delete),
            ("exclusive-owner", spec.exclusive),
            ("non-durable", !spec.durable),
        ];
        match properties
            .iter()
            .find(|(_, is_set)| *is_set && kind != QueueType::Classic)
        {
            Some((name, _)) => Err(ErrorKind::PreconditionFailed
                .because(format!("invalid property '{name}' for {queue}"))),
            None => Ok(kind),
        }
    }

    /// Refuses a second declaration that differs from the first. The caller checks who owns an
    /// exclusive queue.
    pub fn check_equivalent(
        queue: Resource,
        current: &QueueSpec,
        received: &QueueSpec,
    ) -> Result<(), Error> {
        let kind = QueueType::of(queue, &current.arguments)?;
        let received_kind = QueueType::of(queue, &received.arguments)?;
        // An exclusive queue is never durable, whatever was asked.
        if !current.exclusive {
            same("durable", queue, current.durable, received.durable)?;
        }
        same(
            "auto_delete",
            queue,
            current.auto_delete,
            received.auto_delete,
        )?;
        for (name, ..) in OF_QUEUES
            .iter()
            .filter(|(_, types, _)| types[kind as usize])
        {
            same_argument(name, queue, &current.arguments, &received.arguments)?;
        }
        same("x-queue-type", queue, kind.as_str(), received_kind.as_str())
    }

    /// The settings of a queue whose arguments were checked.
    pub(crate) fn new(kind: QueueType, arguments: &Table, policy: Option<&Policy>) -> Self {
        let values_of = |key: &str| {
            [
                arguments.get(format!("x-{key}")),
                policy.and_then(|policy| policy.definition.get(key)),
            ]
            .into_iter()
            .flatten()
        };
        let limit = |key| {
            values_of(key)
                .filter_map(|value| u64::try_from(value.as_integer()?).ok())
                .min()
        };
        let text = |key| chosen_text(kind, key, arguments, policy);
        let consumer_timeout = limit("consumer-timeout").map(Duration::from_millis);

        if kind == QueueType::Stream {
            let size = |key| {
                values_of(key)
                    .rev()
                    .find_map(|value| u64::try_from(value.as_integer()?).ok())
            };
            return Self {
                kind,
                consumer_timeout,
                max_bytes: size("max-length-bytes"),
                max_age: text("max-age").and_then(age::parse),
                segment_bytes: size("stream-max-segment-size-bytes"),
                ..Self::default()
            };
        }

        // If a limit is set but `limit` finds none, it is negative, which means unlimited.
        let is_limit_set = sets_delivery_limit(arguments, policy);
        Self {
            kind,
            expires: limit("expires").map(Duration::from_millis),
            message_ttl: limit("message-ttl").map(Duration::from_millis),
            dead_letter_exchange: text("dead-letter-exchange").map(Name::from),
            dead_letter_key: text("dead-letter-routing-key").map(|key| key.to_owned().into()),
            max_length: limit("max-length"),
            max_bytes: limit("max-length-bytes"),
            overflow: match text("overflow") {
                Some("reject-publish") => Overflow::RejectPublish,
                Some("reject-publish-dlx") if kind == QueueType::Classic => {
                    Overflow::RejectPublishDlx
                }
                _ => Overflow::DropHead,
            },
            max_priority: limit("max-priority").map_or(0, |most| most.min(255) as u8),
            single_active: arguments.get("x-single-active-consumer") == Some(&Value::Bool(true)),
            delivery_limit: limit("delivery-limit")
                .or((!is_limit_set).then_some(20))
                .filter(|_| kind == QueueType::Quorum),
            consumer_timeout,
            max_age: None,
            segment_bytes: None,
            source_topic: arguments
                .get("x-kafka-topic")
                .and_then(Value::as_str)
                .map(Name::from),
        }
    }

    /// True if a queue with these settings holds each dead letter until its targets have taken it.
    pub(crate) fn is_at_least_once(&self, arguments: &Table, policy: Option<&Policy>) -> bool {
        self.kind == QueueType::Quorum
            && self.overflow == Overflow::RejectPublish
            && self.dead_letter_exchange.is_some()
            && chosen_text(self.kind, "dead-letter-strategy", arguments, policy)
                == Some("at-least-once")
    }
}

/// True if a queue's arguments or its policy replace the default delivery limit.
pub(crate) fn sets_delivery_limit(arguments: &Table, policy: Option<&Policy>) -> bool {
    let of_policy = policy.and_then(|policy| policy.definition.get("delivery-limit"));
    arguments
        .get("x-delivery-limit")
        .into_iter()
        .chain(of_policy)
        .any(|value| value.as_integer().is_some())
}

/// The value of a policy key or of its argument, whichever has precedence.
pub(crate) fn chosen_text<'a>(
    kind: QueueType,
    key: &str,
    arguments: &'a Table,
    policy: Option<&'a Policy>,
) -> Option<&'a str> {
    let of_argument = arguments.get(format!("x-{key}")).and_then(Value::as_str);
    let of_policy = policy.and_then(|policy| policy.definition.get(key)?.as_str());
    match (kind, key) {
        (QueueType::Quorum, _) if policy.is_some_and(|policy| policy.has_old_rules) => {
            of_argument.or(of_policy)
        }
        (QueueType::Quorum, "overflow") | (QueueType::Stream, _) => of_policy.or(of_argument),
        _ => of_argument.or(of_policy),
    }
}

/// The type of an exchange that holds messages back.
const DELAYED: &str = "x-delayed-message";

/// The settings of an exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExchangeSettings {
    /// How it routes. For `x-delayed-message`, that is its `x-delayed-type`.
    pub kind: ExchangeKind,
    /// True for the type `x-delayed-message`, which holds a message back for the ms of its header
    /// `x-delay`.
    pub is_delayed: bool,
    /// `alternate-exchange`: it gets what matches no binding.
    pub alternate: Option<Name>,
}

impl ExchangeSettings {
    /// Checks a declaration, and returns its settings. No policy can make a declaration invalid.
    pub fn new(
        exchange: Resource,
        spec: &ExchangeSpec,
        policy: Option<&Policy>,
    ) -> Result<Self, Error> {
        let refuse = |text: String| ErrorKind::PreconditionFailed.because(text);
        let invalid = |what: &str| refuse(format!("Invalid argument, {what}"));
        let is_delayed = spec.kind == DELAYED;
        let kind = match spec.arguments.get("x-delayed-type").and_then(Value::as_str) {
            _ if !is_delayed => &*spec.kind,
            Some(DELAYED) => {
                return Err(invalid(
                    "'x-delayed-message' can't be used for 'x-delayed-type'",
                ));
            }
            Some(kind) => kind,
            None => {
                return Err(invalid(
                    "'x-delayed-type' must be an existing exchange type",
                ));
            }
        };

        let kind = ExchangeKind::parse(kind)
            .ok_or_else(|| refuse(format!("unknown exchange type '{kind}'")))?;
        // Making a router checks the arguments of its type.
        Router::new(kind, &spec.arguments)?;
        let alternate = arguments::exchange_name("alternate-exchange", exchange, &spec.arguments)?
            .or_else(|| policy?.definition.get("alternate-exchange")?.as_str());
        Ok(Self {
            kind,
            is_delayed,
            alternate: alternate.map(Name::from),
        })
    }

    /// Refuses a second declaration that is wrong or differs from the first.
    pub fn check_equivalent(
        exchange: Resource,
        current: &ExchangeSpec,
        received: &ExchangeSpec,
    ) -> Result<(), Error> {
        if current.kind != received.kind {
            Self::new(exchange, received, None)?;
        }
        // RabbitMQ prints the type as an Erlang atom, which has quotes if it has a hyphen.
        let atom = |kind: &str| {
            if kind.contains('-') {
                format!("'{kind}'")
            } else {
                kind.to_owned()
            }
        };
        same("type", exchange, atom(&current.kind), atom(&received.kind))?;
        same("durable", exchange, current.durable, received.durable)?;
        same(
            "auto_delete",
            exchange,
            current.auto_delete,
            received.auto_delete,
        )?;
        same("internal", exchange, current.internal, received.internal)?;
        same_argument(
            "alternate-exchange",
            exchange,
            &current.arguments,
            &received.arguments,
        )
    }
}

/// The settings of a consumer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ConsumerSettings {
    /// `x-priority`: consumers with a higher one are served first.
    pub priority: i64,
    /// `x-stream-offset`.
    pub offset: StreamOffset,
}

impl ConsumerSettings {
    /// Checks a consumer's arguments.
    pub(crate) fn new(
        now: Instant,
        queue: Resource,
        kind: QueueType,
        arguments: &Table,
    ) -> Result<Self, Error> {
        arguments::check(OF_CONSUMERS, queue, kind, arguments)?;
        let offset = arguments
            .get("x-stream-offset")
            .map_or(Ok(StreamOffset::Next), |value| {
                let offset = match (value, value.as_str()) {
                    (_, Some("first")) => Some(StreamOffset::First),
                    (_, Some("last")) => Some(StreamOffset::Last),
                    (_, Some("next")) => Some(StreamOffset::Next),
                    (_, Some(text)) => age::parse(text).map(|age| StreamOffset::Time(now - age)),
                    (Value::Timestamp(seconds), _) => Some(StreamOffset::Time(Instant(
                        seconds.saturating_mul(1000).min(i64::MAX as u64),
                    ))),
                    _ => value
                        .as_integer()
                        .map(|offset| StreamOffset::Offset(offset.max(0))),
                };
                offset.ok_or_else(|| {
                    let why = format!(
                        "{{invalid_stream_offset_arg,{{{},<<\"{value}\">>}}}}",
                        value.type_name()
                    );
                    invalid("x-stream-offset", queue, &why)
                })
            })?;
        Ok(Self {
            priority: arguments
                .get("x-priority")
                .and_then(Value::as_integer)
                .unwrap_or(0),
            offset,
        })
    }
}
