//! A destination of JMS, and its names among the queues and exchanges.

use std::fmt;

use bytes::Bytes;

use super::ADVISORIES;
use crate::{Message, Name};

/// The exchange of all topics but the advisories and the temporary ones.
const TOPIC_EXCHANGE: &str = "amq.topic";

/// The kind of a destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AddressKind {
    /// One consumer gets each message.
    Queue,
    /// Each subscription gets each message.
    Topic,
    /// A queue that only its connection reads, and that ends with it.
    TempQueue,
    /// A topic that only its connection reads, and that ends with it.
    TempTopic,
}

impl AddressKind {
    /// In the order of their numbers.
    pub const ALL: [Self; 4] = [Self::Queue, Self::Topic, Self::TempQueue, Self::TempTopic];

    /// The prefix of a qualified name.
    pub(crate) fn scheme(self) -> &'static str {
        ["queue://", "topic://", "temp-queue://", "temp-topic://"][self as usize]
    }

    /// True for a temporary queue too.
    pub fn is_queue(self) -> bool {
        matches!(self, Self::Queue | Self::TempQueue)
    }

    /// True for both temporary kinds.
    pub fn is_temporary(self) -> bool {
        matches!(self, Self::TempQueue | Self::TempTopic)
    }
}

/// A destination. It is displayed with its scheme: `queue://orders`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// Its kind.
    pub kind: AddressKind,
    /// Segments separated by dots. In a pattern, `*` matches one segment, and `>` all that remain,
    /// if any.
    pub name: Name,
}

impl Address {
    /// A name without a scheme has the kind `default`.
    pub fn parse(text: &str, default: AddressKind) -> Self {
        let qualified = AddressKind::ALL
            .into_iter()
            .find_map(|kind| Some((kind, text.strip_prefix(kind.scheme())?)));
        let (kind, name) = qualified.unwrap_or((default, text));
        Self {
            kind,
            name: name.into(),
        }
    }

    /// The parts of a composite destination, which has commas between them.
    pub fn parse_list(text: &str, default: AddressKind) -> Vec<Self> {
        let parts = text
            .split(',')
            .map(str::trim_ascii)
            .filter(|part| !part.is_empty());
        parts.map(|part| Self::parse(part, default)).collect()
    }

    /// The reverse of `parse_list`.
    pub fn list(parts: &[Self]) -> String {
        Vec::from_iter(parts.iter().map(Self::to_string)).join(",")
    }

    /// Where a message was sent to.
    pub fn of(message: &Message) -> Self {
        let default = if message.exchange.is_empty() {
            AddressKind::Queue
        } else {
            AddressKind::Topic
        };
        Self::parse(&String::from_utf8_lossy(&message.routing_key), default)
    }

    /// The destination of a message in this queue: its topic if the queue is a subscription, and
    /// otherwise the queue itself.
    pub fn in_queue(queue: &str, message: &Message) -> Self {
        match Self::of_queue(queue) {
            Some(queue) => queue,
            None => Self::parse(
                &String::from_utf8_lossy(&message.routing_key),
                AddressKind::Topic,
            ),
        }
    }

    /// The destination that a queue is. `None` for a subscription's.
    pub fn of_queue(queue: &str) -> Option<Self> {
        (!queue.starts_with(Self::SUBSCRIPTION)).then(|| Self::parse(queue, AddressKind::Queue))
    }

    /// The beginning of the name of a subscription's queue.
    pub const SUBSCRIPTION: &str = "subscription://";

    /// The routing key of its messages, which for a queue is also that queue's name.
    pub fn key(&self) -> Name {
        if self.kind.is_temporary() {
            self.to_string().into()
        } else {
            self.name.clone()
        }
    }

    /// The exchange of its messages.
    pub fn exchange(&self) -> Name {
        match self.kind {
            AddressKind::Queue | AddressKind::TempQueue => "".into(),
            AddressKind::Topic => if self.is_advisory() {
                ADVISORIES
            } else {
                TOPIC_EXCHANGE
            }
            .into(),
            AddressKind::TempTopic => self.key(),
        }
    }

    /// The key with which a subscription is bound to `exchange`.
    pub fn binding_key(&self) -> Bytes {
        let mut steps = Vec::from_iter(self.name.split('.'));
        if let Some(rest) = steps.iter().position(|step| *step == ">") {
            steps.splice(rest.., ["#"]);
        }
        steps.join(".").into()
    }

    /// True for a topic on which the server reports.
    pub fn is_advisory(&self) -> bool {
        self.kind == AddressKind::Topic
            && self
                .name
                .strip_prefix(ADVISORIES)
                .is_some_and(|rest| rest.starts_with('.'))
    }

    /// The topic that is copied to this queue, if its name is `Consumer.NAME.VirtualTopic.…`.
    pub fn virtual_topic(&self) -> Option<Self> {
        let (_, topic) = self.name.strip_prefix("Consumer.")?.split_once('.')?;
        let is_virtual = self.kind == AddressKind::Queue && topic.starts_with("VirtualTopic.");
        is_virtual.then(|| Self {
            kind: AddressKind::Topic,
            name: topic.into(),
        })
    }

    /// True if it has a wildcard.
    pub fn is_pattern(&self) -> bool {
        !self.kind.is_temporary() && self.name.split('.').any(|step| step == "*" || step == ">")
    }

    /// True if `other` is this one, or fits it as a pattern.
    pub fn matches(&self, other: &Self) -> bool {
        let mut steps = other.name.split('.');
        for wanted in self.name.split('.') {
            if wanted == ">" {
                return self.kind == other.kind;
            }
            if !steps
                .next()
                .is_some_and(|step| wanted == "*" || wanted == step)
            {
                return false;
            }
        }
        self.kind == other.kind && steps.next().is_none()
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.kind.scheme(), self.name)
    }
}
