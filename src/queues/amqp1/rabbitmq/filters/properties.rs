//! The filters on properties and on application properties (AMQP Filter Expressions 1.0, section
//! 4).

use bytes::Bytes;
use tabmq_base::time::Instant;
use tabmq_queues::amqp1::SECTIONS;
use tabmq_queues::{Message, MessageFilter, Value as Field};
use tabmq_selector::sql::PROPERTIES;

use super::super::convert::bare_properties;
use crate::sections::property;
use crate::types::{Fields, Value, code};

/// The most fields of one filter, as in RabbitMQ.
const FIELDS_MAX: usize = 16;
/// Reading this many bytes of a message costs one step.
const STEP_BYTES: usize = 64;

/// A filter on properties and application properties. A message must pass all its tests.
#[derive(Default)]
pub(super) struct ByProperties {
    properties: Vec<(usize, Test)>,
    application: Vec<(Bytes, Test)>,
}

/// One condition on a property.
enum Test {
    Prefix(Bytes),
    Suffix(Bytes),
    /// The property must equal this value. Null matches any value.
    Equal(Value),
}

impl ByProperties {
    pub(crate) fn is_empty(&self) -> bool {
        self.properties.is_empty() && self.application.is_empty()
    }

    /// `None` if the filter is wrong, or its section already has one.
    pub(crate) fn add(&mut self, descriptor: u64, filter: &Value) -> Option<()> {
        let fields = Some(filter.entries())
            .filter(|it| (1..=FIELDS_MAX).contains(&it.len()))?
            .iter();
        match descriptor {
            code::PROPERTIES_FILTER if self.properties.is_empty() => {
                let tests = fields.map(|(key, value)| Some((index(key, value)?, Test::of(value)?)));
                self.properties = tests.collect::<Option<_>>()?;
            }
            code::APPLICATION_PROPERTIES_FILTER if self.application.is_empty() => {
                let tests =
                    fields.map(|(key, value)| Some((key.as_text()?.clone(), Test::of(value)?)));
                self.application = tests.collect::<Option<_>>()?;
            }
            _ => return None,
        }
        Some(())
    }
}

impl MessageFilter for ByProperties {
    fn matches(&self, message: &Message, _: Instant, steps: &mut u64) -> bool {
        let (properties, application) = read(message, steps);
        let find = |name| {
            application
                .entries()
                .iter()
                .find(|(key, _)| key.as_text() == Some(name))
        };
        self.properties
            .iter()
            .all(|(at, test)| test.passes(properties.get(*at)))
            && self
                .application
                .iter()
                .all(|(name, test)| find(name).is_some_and(|(_, it)| test.passes(it)))
    }
}

/// A message's properties and application properties, with the cost of reading them.
pub(super) fn read(message: &Message, steps: &mut u64) -> (Fields, Value) {
    let headers = message.properties.headers.as_ref();
    if let Some(Field::Binary(kept)) = headers.and_then(|headers| headers.get(SECTIONS)) {
        *steps += ((kept.len() + message.body.len()) / STEP_BYTES) as u64;
    }
    *steps += (PROPERTIES.len() + headers.map_or(0, |headers| headers.0.len())) as u64;
    bare_properties(message)
}

/// The index of a property, if it can have this value.
fn index(name: &Value, value: &Value) -> Option<usize> {
    use property::*;
    let name = name
        .as_str()
        .filter(|name| !name.contains('_'))?
        .replace('-', "_");
    let at = PROPERTIES.iter().position(|known| *known == name)?;
    let fits = match at {
        MESSAGE_ID | CORRELATION_ID => {
            matches!(
                value,
                Value::Ulong(_) | Value::Uuid(_) | Value::Binary(_) | Value::String(_)
            )
        }
        USER_ID => matches!(value, Value::Binary(_)),
        CONTENT_TYPE | CONTENT_ENCODING => matches!(value, Value::Symbol(_)),
        ABSOLUTE_EXPIRY_TIME | CREATION_TIME => matches!(value, Value::Timestamp(_)),
        GROUP_SEQUENCE => matches!(value, Value::Uint(_)),
        _ => matches!(value, Value::String(_)),
    };
    fits.then_some(at)
}

impl Test {
    /// `None` for an unknown modifier.
    fn of(value: &Value) -> Option<Self> {
        let Value::String(text) = value else {
            return Some(Self::Equal(value.clone()));
        };
        Some(match text[..] {
            [b'&', b'p', b':', ..] => Self::Prefix(text.slice(3..)),
            [b'&', b's', b':', ..] => Self::Suffix(text.slice(3..)),
            [b'&', b'&', ..] => Self::Equal(Value::String(text.slice(1..))),
            [b'&', ..] => return None,
            _ => Self::Equal(value.clone()),
        })
    }

    fn passes(&self, value: &Value) -> bool {
        match self {
            Self::Prefix(prefix) => bytes(value).is_some_and(|bytes| bytes.starts_with(prefix)),
            Self::Suffix(suffix) => bytes(value).is_some_and(|bytes| bytes.ends_with(suffix)),
            Self::Equal(Value::Null) => true,
            Self::Equal(wanted) => match (integer(wanted), integer(value)) {
                (Some(wanted), Some(number)) => wanted == number,
                _ if bytes(wanted).is_some() => bytes(wanted) == bytes(value),
                _ if float(wanted).is_some() => float(wanted) == float(value),
                _ => wanted == value,
            },
        }
    }
}

/// RabbitMQ compares these four types by their bytes alone.
pub(super) fn bytes(value: &Value) -> Option<&[u8]> {
    match value {
        Value::Binary(bytes) | Value::String(bytes) | Value::Symbol(bytes) => Some(bytes),
        Value::Uuid(uuid) => Some(uuid),
        _ => None,
    }
}

pub(super) fn integer(value: &Value) -> Option<i64> {
    if let Value::Timestamp(ms) = value {
        Some(*ms)
    } else {
        value.as_integer()
    }
}

/// A float, or the nearest one to an integer.
pub(super) fn float(value: &Value) -> Option<f64> {
    match *value {
        Value::Float(number) => Some(number.into()),
        Value::Double(number) => Some(number),
        _ => integer(value).map(|number| number as f64),
    }
}
