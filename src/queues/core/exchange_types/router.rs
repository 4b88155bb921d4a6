//! How each of the plugins' exchange types checks its arguments and bindings, and routes.

use std::cell::Cell;
use std::collections::BTreeMap;

use bytes::Bytes;
use tabmq_base::rng::Rng;

use super::erlang;
use super::history::History;
use super::jms_topic::{self, TopicSelector};
use super::slots::{Slots, weight};
use crate::arguments::QueueType;
use crate::codec::write_table;
use crate::routing::ExchangeKind;
use crate::{Binding, Destination, Error, ErrorKind, Message, Table, Value};

const HASH_HEADER: &str = "hash-header";
const HASH_PROPERTY: &str = "hash-property";
const HISTORY_LENGTH: &str = "x-recent-history-length";
const DEFAULT_HISTORY_LENGTH: usize = 20;

/// What a consistent-hash exchange hashes.
#[derive(Debug, Clone)]
pub(crate) enum HashInput {
    RoutingKey,
    Header(Bytes),
    CorrelationId,
    MessageId,
    Timestamp,
}

/// The routing state of an exchange whose type comes from one of RabbitMQ's plugins.
#[derive(Debug, Clone)]
pub(crate) enum Router {
    ConsistentHash(HashInput, Slots),
    ModulusHash(Slots),
    Random {
        is_local: bool,
        /// The seed of the next choice. It is in a cell because routing only borrows the virtual
        /// host.
        seed: Cell<u64>,
        slots: Slots,
    },
    RecentHistory(History),
    JmsTopic(BTreeMap<Binding, TopicSelector>),
}

fn refuse<T>(text: impl Into<String>) -> Result<T, Error> {
    Err(ErrorKind::PreconditionFailed.because(text))
}

impl Router {
    /// The router of an exchange type. `None` if the type does not come from a plugin.
    pub(crate) fn new(kind: ExchangeKind, arguments: &Table) -> Result<Option<Self>, Error> {
        let random = |is_local| Self::Random {
            is_local,
            seed: Cell::default(),
            slots: Slots::default(),
        };
        Ok(Some(match kind {
            ExchangeKind::ConsistentHash => {
                Self::ConsistentHash(HashInput::of(arguments)?, Slots::weighted())
            }
            ExchangeKind::ModulusHash => Self::ModulusHash(Slots::default()),
            ExchangeKind::Random => random(false),
            ExchangeKind::LocalRandom => random(true),
            ExchangeKind::RecentHistory => {
                Self::RecentHistory(History::new(history_length(arguments)?))
            }
            ExchangeKind::JmsTopic => Self::JmsTopic(BTreeMap::new()),
            ExchangeKind::Direct
            | ExchangeKind::Fanout
            | ExchangeKind::Topic
            | ExchangeKind::Headers => return Ok(None),
        }))
    }

    /// Seeds a random exchange. Other types draw nothing from `source`.
    pub(crate) fn seed(&mut self, source: &mut Rng) {
        if let Self::Random { seed, .. } = self {
            seed.set(source.next_u64());
        }
    }

    pub(crate) fn is_random(&self) -> bool {
        matches!(self, Self::Random { .. })
    }

    /// Takes back a random exchange's last choice, so that it makes the same one again.
    pub(crate) fn undo_draw(&self) {
        if let Self::Random { seed, .. } = self {
            seed.set(seed.get().wrapping_sub(1));
        }
    }

    /// False for an exchange argument that belongs to another type.
    pub(crate) fn reads(kind: ExchangeKind, argument: &str) -> bool {
        match argument {
            HASH_HEADER | HASH_PROPERTY => kind == ExchangeKind::ConsistentHash,
            HISTORY_LENGTH => kind == ExchangeKind::RecentHistory,
            _ => true,
        }
    }

    /// Refuses a binding that this type can't have. `queue` is the type of the destination, if that
    /// is a queue.
    pub(crate) fn check(
        &self,
        source: &str,
        binding: &Binding,
        queue: Option<QueueType>,
    ) -> Result<(), Error> {
        let key = String::from_utf8_lossy(&binding.key);
        match self {
            Self::ConsistentHash(..) => match weight(binding) {
                None if key.is_empty() => refuse("The binding key must be an integer: <<>>"),
                None => refuse(format!("The binding key must be an integer: <<\"{key}\">>")),
                Some(..=0) => refuse("The binding key must be greater than 0"),
                Some(weight) if weight > u32::MAX.into() => {
                    refuse(format!("The binding key must be at most {}", u32::MAX))
                }
                Some(_) => Ok(()),
            },
            Self::Random { is_local: true, .. } => match queue {
                _ if !key.is_empty() => refuse(format!("Non empty binding '{key}' key not permitted")),
                Some(QueueType::Classic) => Ok(()),
                Some(kind) => refuse(format!(
                    "Queue type rabbit_{}_queue not valid for this exchange type",
                    kind.as_str()
                )),
                None => refuse("Destination not found"),
            },
            Self::JmsTopic(_) => jms_topic::parse(&binding.arguments).map(drop).or_else(|why| {
                let (Destination::Queue(name) | Destination::Exchange(name)) = &binding.destination;
                refuse(format!(
                    "cannot parse selector binding destination '{name}' to exchange '{source}': {why}"
                ))
            }),
            _ => Ok(()),
        }
    }

    /// A binding's place on the hash ring, which is stored with it. `None` for the other types.
    pub(crate) fn rank(&self, binding: &Binding) -> Option<u64> {
        if let Self::ConsistentHash(_, slots) = self {
            Some(slots.rank(binding))
        } else {
            None
        }
    }

    pub(crate) fn insert(&mut self, binding: &Binding, rank: Option<u64>) {
        match self {
            Self::ConsistentHash(_, slots)
            | Self::ModulusHash(slots)
            | Self::Random { slots, .. } => {
                slots.insert(binding.clone(), rank.unwrap_or(0));
            }
            Self::JmsTopic(selectors) => {
                selectors
                    .extend(jms_topic::parse(&binding.arguments).map(|it| (binding.clone(), it)));
            }
            Self::RecentHistory(_) => {}
        }
    }

    pub(crate) fn remove(&mut self, binding: &Binding) {
        match self {
            Self::ConsistentHash(_, slots)
            | Self::ModulusHash(slots)
            | Self::Random { slots, .. } => {
                slots.remove(binding);
            }
            Self::JmsTopic(selectors) => drop(selectors.remove(binding)),
            Self::RecentHistory(_) => {}
        }
    }

    /// Calls `visit` with each destination of a message. `keys` are its routing key and those of
    /// `CC` and `BCC`.
    pub(crate) fn route<'a, 'k>(
        &'a self,
        bindings: impl Iterator<Item = &'a Binding>,
        message: &Message,
        keys: impl Iterator<Item = &'k [u8]>,
        visit: impl FnMut(&'a Destination),
    ) {
        let picked = match self {
            Self::ConsistentHash(hashed, slots) => {
                slots.pick(|count| erlang::bucket(hashed.key(message), count))
            }
            Self::ModulusHash(slots) => {
                slots.pick(|count| u64::from(erlang::hash_list(keys)) % count)
            }
            Self::Random { seed, slots, .. } => {
                slots.pick(|count| Rng::new(seed.replace(seed.get().wrapping_add(1))).below(count))
            }
            Self::RecentHistory(_) => {
                return bindings.map(|binding| &binding.destination).for_each(visit);
            }
            Self::JmsTopic(selectors) => {
                let matching = selectors
                    .iter()
                    .filter(|(_, selector)| selector.matches(message));
                return matching
                    .map(|(binding, _)| &binding.destination)
                    .for_each(visit);
            }
        };
        picked.into_iter().for_each(visit);
    }

    /// True if the message is to be added to the exchange's history.
    pub(crate) fn remembers(&self, message: &Message) -> bool {
        matches!(self, Self::RecentHistory(_))
            && message.header("x-recent-history-no-store") != Some(&Value::Bool(true))
    }
}

impl HashInput {
    fn of(arguments: &Table) -> Result<Self, Error> {
        match (arguments.get(HASH_HEADER), arguments.get(HASH_PROPERTY)) {
            (None, None) => Ok(Self::RoutingKey),
            (Some(_), Some(_)) => refuse("hash-header and hash-property are mutually exclusive"),
            (Some(Value::Text(name)), None) => Ok(Self::Header(name.clone())),
            (Some(other), None) => refuse(format!(
                "hash-header must be a string, not {}",
                other.type_name()
            )),
            (None, Some(property)) => match property.as_str() {
                Some("correlation_id") => Ok(Self::CorrelationId),
                Some("message_id") => Ok(Self::MessageId),
                Some("timestamp") => Ok(Self::Timestamp),
                _ => refuse(format!("Unsupported property: {property}")),
            },
        }
    }

    /// The number that chooses a message's slot. An integer header is used without hashing. All
    /// messages that lack the value get the same number.
    fn key(&self, message: &Message) -> u64 {
        let properties = &message.properties;
        let hash = match self {
            Self::RoutingKey => Some(erlang::hash_binary(&message.routing_key)),
            Self::CorrelationId => properties
                .correlation_id
                .as_deref()
                .map(erlang::hash_binary),
            Self::MessageId => properties.message_id.as_deref().map(erlang::hash_binary),
            Self::Timestamp => properties
                .timestamp
                .map(|time| erlang::hash_binary(time.to_string().as_bytes())),
            Self::Header(name) => match message.header(name) {
                None | Some(Value::Void) => None,
                Some(Value::Text(bytes) | Value::Binary(bytes)) => Some(erlang::hash_binary(bytes)),
                Some(Value::Bool(is)) => Some(if *is { erlang::TRUE } else { erlang::FALSE }),
                Some(Value::Timestamp(seconds)) => return seconds.wrapping_mul(1000),
                Some(value) => match (value.as_integer(), value.as_float()) {
                    (Some(integer), _) => return integer as u64,
                    (_, Some(float)) => Some(erlang::hash_float(float)),
                    _ => {
                        let mut encoded = Vec::new();
                        write_table(&mut encoded, &Table::from_iter([("", value.clone())]));
                        Some(erlang::hash_binary(&encoded))
                    }
                },
            },
        };
        hash.unwrap_or(erlang::UNDEFINED).into()
    }
}

fn history_length(arguments: &Table) -> Result<usize, Error> {
    let Some(value) = arguments.get(HISTORY_LENGTH) else {
        return Ok(DEFAULT_HISTORY_LENGTH);
    };
    match (value.as_integer(), value.as_str()) {
        (Some(length @ 1..), _) => Ok(usize::try_from(length).unwrap_or(usize::MAX)),
        (_, text) => {
            let shown = text.map_or_else(|| value.to_string(), |text| format!("<<\"{text}\">>"));
            refuse(format!(
                "Invalid argument {shown}, '{HISTORY_LENGTH}' must be a positive integer"
            ))
        }
    }
}
