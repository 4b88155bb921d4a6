//! The fields of `sender` and `receiver`. `docs/dev/lessons.md` explains each.

use std::fmt;
use std::ops::Deref;
use std::rc::Rc;

use serde::Deserialize;
use serde_json::Value;
use tabmq_selector::Selector;

use super::subscriptions;
use crate::command::{Count, Interval, Name};
use crate::fields::{Described, Field, spec};
use crate::input::{InputResult, Whole, require};
use crate::queues::spec::{CrashPoint, Number, OnFailure, PublisherSpec, WorkerSpec};
use crate::service::{Kind, NAME_MAX, Service, Target};

const SELECTOR_MAX: usize = 200;
/// Headers that STOMP, the server or the Lab reads. A property of such a name would change the
/// frame's meaning.
pub(crate) const RESERVED: [&str; 13] = [
    "ack",
    "browser",
    "destination",
    "expires",
    "key",
    "persistent",
    "priority",
    "receipt",
    "redelivered",
    "subscription",
    "timestamp",
    "transaction",
    "type",
];
pub(crate) const RESERVED_PREFIXES: [&str; 2] = ["JMS", "AMQ_"];

spec! {
    pub struct SenderSpec {
        pub client: Name,
        pub destination: Destination,
        pub keys: Vec<Name> = [],
        /// True if a message's key is also its `JMSXGroupID`.
        pub grouped: bool = false,
        pub property: Option<Name>,
        pub values: Vec<PropertyValue> = [],
        pub every_ms: Interval = 500,
        pub count: Option<Count>,
        pub receipts: bool = true,
        pub persistent: bool = true,
    }
    unwritten {
        pub service: Rc<Service>,
    }
}

impl SenderSpec {
    /// Checks the fields that depend on each other.
    pub(crate) fn check(&self) -> InputResult<()> {
        let Some(name) = self.property.as_deref() else {
            return require(self.values.is_empty(), "values", "need a `property`");
        };
        require(!self.values.is_empty(), "property", "needs `values`")?;
        require(
            !name.contains(['.', '-']),
            "property",
            "must have no dot or hyphen: a selector can't name it",
        )?;
        let has_reserved_prefix = RESERVED_PREFIXES
            .iter()
            .any(|prefix| name.starts_with(prefix));
        require(
            !has_reserved_prefix && !RESERVED.contains(&name),
            "property",
            format!("{name} has a meaning of its own"),
        )
    }

    /// The property of the sender's message with this index.
    pub(crate) fn property_of(&self, index: usize) -> Option<(&str, &str)> {
        Some((
            self.property.as_deref()?,
            &self.values.get(index % self.values.len().max(1))?.0,
        ))
    }

    /// The publisher that carries out this sender's command.
    pub(crate) fn publisher(self: &Rc<Self>) -> PublisherSpec {
        PublisherSpec {
            client: self.client.clone(),
            exchange: None,
            keys: self.keys.clone(),
            every_ms: self.every_ms,
            count: self.count,
            confirms: self.receipts,
            persistent: self.persistent,
            service: self.service.clone(),
            jms: Some(self.clone()),
        }
    }
}

spec! {
    pub struct ReceiverSpec {
        pub client: Name,
        pub destination: Destination,
        pub selector: Option<SelectorText>,
        pub durable: bool = false,
        pub prefetch: Whole<1, 5000> = 1,
        pub work_ms: Interval = 300,
        pub auto_ack: bool = false,
        pub fails_on: Vec<Number> = [],
        pub crash_on: Option<Number>,
        pub crash_point: CrashPoint = "midway",
    }
    unwritten {
        pub service: Rc<Service>,
    }
}

impl ReceiverSpec {
    /// Checks the fields that depend on each other.
    pub(crate) fn check(&self) -> InputResult<()> {
        require(
            !self.durable || self.destination.is_topic,
            "durable",
            "is only for a topic",
        )
    }

    /// The worker that carries out this receiver's command.
    pub(crate) fn worker(self: &Rc<Self>) -> WorkerSpec {
        let Destination { is_topic, name } = &self.destination;
        WorkerSpec {
            client: self.client.clone(),
            queue: if *is_topic {
                subscriptions::of_client(&self.client)
            } else {
                name.clone()
            },
            prefetch: Whole(self.prefetch.0),
            work_ms: self.work_ms,
            auto_ack: self.auto_ack,
            fails_on: self.fails_on.clone(),
            fails_for_ms: None,
            // A NACK never requeues.
            on_failure: OnFailure::Reject,
            crash_on: self.crash_on,
            crash_point: self.crash_point,
            service: self.service.clone(),
            jms: Some(self.clone()),
        }
    }
}

/// `/queue/NAME` or `/topic/NAME`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "String")]
pub struct Destination {
    pub is_topic: bool,
    pub name: Name,
}

impl Described for Destination {
    fn field() -> Field {
        Field::text(NAME_MAX)
    }
}

impl TryFrom<String> for Destination {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let (is_topic, name) = match (text.strip_prefix("/queue/"), text.strip_prefix("/topic/")) {
            (Some(name), _) => (false, name),
            (_, Some(name)) => (true, name),
            _ => return Err("must be /queue/NAME or /topic/NAME".to_owned()),
        };
        let name = Name::up_to(name, NAME_MAX).map_err(|what| format!("its name {what}"))?;
        Ok(Self { is_topic, name })
    }
}

impl From<&Target> for Destination {
    fn from(target: &Target) -> Self {
        Self {
            is_topic: target.kind == Kind::Topic,
            name: target.name.clone(),
        }
    }
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "/{}/{}",
            if self.is_topic { "topic" } else { "queue" },
            self.name
        )
    }
}

/// A whole number or a name, as the text of a header.
#[derive(Debug, Deserialize)]
#[serde(try_from = "Value")]
pub struct PropertyValue(String);

impl Described for PropertyValue {
    fn field() -> Field {
        Field {
            min: i64::MIN,
            max: i64::MAX,
            ..Field::of("number")
        }
    }
}

impl TryFrom<Value> for PropertyValue {
    type Error = String;

    fn try_from(json: Value) -> Result<Self, String> {
        match json {
            Value::Number(number) if number.is_i64() => Ok(Self(number.to_string())),
            Value::String(text) => Ok(Self(Name::try_from(text)?.to_string())),
            _ => Err(format!("must be a whole number or a name, not {json}")),
        }
    }
}

/// A selector that the server's parser takes.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct SelectorText(String);

impl Described for SelectorText {
    fn field() -> Field {
        Field::text(SELECTOR_MAX)
    }
}

impl TryFrom<String> for SelectorText {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        if text.chars().count() > SELECTOR_MAX {
            return Err(format!("must have at most {SELECTOR_MAX} characters"));
        }
        match Selector::parse(&text) {
            Ok(Some(_)) => Ok(Self(text)),
            Ok(None) => Err("must be a condition such as `price > 100`".to_owned()),
            Err(why) => Err(format!("is not a selector: {}", why.0)),
        }
    }
}

impl Deref for SelectorText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}
