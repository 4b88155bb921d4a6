//! What the dialects read from a client's frames, and what they answer.

use std::sync::Arc;

use bytes::Bytes;

use crate::error::{Condition, Error};
use crate::field::{coordinator, error, modified, rejected, source, target, transactional_state};
use crate::limits::DESCRIPTION_BYTES_MAX;
use crate::types::{Fields, Value, code};

/// The fields of a client's open frame.
#[derive(Debug, Clone)]
pub(crate) struct Open {
    pub container_id: String,
    pub hostname: Option<String>,
    /// A map, or null.
    pub properties: Value,
}

/// A client's request to attach a link. A dialect changes the termini and the properties to what is
/// in effect, and accepts it with these.
#[derive(Debug, Clone)]
pub(crate) struct Attach {
    /// The channel of its session.
    pub channel: u16,
    pub handle: u32,
    pub name: String,
    /// True if the client receives.
    pub is_receiver: bool,
    /// True if the sender settles each message before it sends it.
    pub is_presettled: bool,
    /// The settle modes.
    pub sender_mode: Value,
    pub receiver_mode: Value,
    pub source: Option<Terminus>,
    pub target: Option<Terminus>,
    /// A map, or null. The answer has none unless the dialect sets `answer_properties`.
    pub properties: Value,
    pub answer_properties: Value,
}

impl Attach {
    /// True if the receiver is to settle each message only after the sender has.
    pub(crate) fn settles_second(&self) -> bool {
        !self.is_presettled && self.receiver_mode.as_integer() == Some(1)
    }
}

/// A source, a target or a transaction coordinator. The answer repeats its fields.
#[derive(Debug, Clone)]
pub(crate) struct Terminus(pub Fields);

impl Terminus {
    pub(crate) fn of(value: Value) -> Result<Option<Self>, Error> {
        Ok(Fields::of(value)?.map(Self))
    }

    pub(crate) fn is_coordinator(&self) -> bool {
        self.0.code == code::COORDINATOR
    }

    pub(crate) fn address(&self) -> Result<Option<&str>, Error> {
        self.0.text(source::ADDRESS)
    }

    pub(crate) fn set_address(&mut self, address: &str) {
        self.0.set(source::ADDRESS, Value::string(address));
    }

    pub(crate) fn is_durable(&self) -> bool {
        self.0
            .get(source::DURABLE)
            .as_integer()
            .is_some_and(|durability| durability > 0)
    }

    pub(crate) fn is_dynamic(&self) -> bool {
        matches!(self.0.get(source::DYNAMIC), Value::Bool(true))
    }

    /// True for a source whose messages stay where they are.
    pub(crate) fn copies(&self) -> bool {
        self.0.get(source::DISTRIBUTION_MODE).as_str() == Some("copy")
    }

    /// A source's filters, as a map.
    pub(crate) fn filters(&self) -> &Value {
        self.0.get(source::FILTER)
    }

    pub(crate) fn set_filters(&mut self, filters: Vec<(Value, Value)>) {
        self.0.set(
            source::FILTER,
            if filters.is_empty() {
                Value::Null
            } else {
                Value::Map(filters)
            },
        );
    }

    /// What becomes of a source's message that is settled without an outcome.
    pub(crate) fn default_outcome(&self) -> Result<Option<Outcome>, Error> {
        Ok(State::of(self.0.get(source::DEFAULT_OUTCOME).clone())?.outcome)
    }

    pub(crate) fn has_capability(&self, name: &str) -> bool {
        let index = match self.0.code {
            code::SOURCE => source::CAPABILITIES,
            code::TARGET => target::CAPABILITIES,
            _ => coordinator::CAPABILITIES,
        };
        self.0
            .get(index)
            .multiple()
            .iter()
            .any(|capability| capability.as_str() == Some(name))
    }
}

/// How a client ends a delivery. A range of deliveries can need a clone for each.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Outcome {
    Accepted,
    /// With the client's description of the error.
    Rejected(Option<String>),
    Released,
    /// `annotations` is a map, or null.
    Modified {
        has_failed: bool,
        is_undeliverable: bool,
        annotations: Arc<Value>,
    },
}

/// The state that a client gives a delivery.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct State {
    pub transaction: Option<Bytes>,
    pub outcome: Option<Outcome>,
}

impl State {
    pub(crate) fn of(value: Value) -> Result<Self, Error> {
        let Some(mut fields) = Fields::of(value)? else {
            return Ok(Self::default());
        };
        let outcome = match fields.code {
            code::RECEIVED => None,
            code::ACCEPTED => Some(Outcome::Accepted),
            code::REJECTED => {
                let error = Fields::of(fields.take(rejected::ERROR))?;
                let text = error
                    .as_ref()
                    .and_then(|error| error.get(error::DESCRIPTION).as_str());
                Some(Outcome::Rejected(text.map(|it| {
                    it[..it.floor_char_boundary(DESCRIPTION_BYTES_MAX)].into()
                })))
            }
            code::RELEASED => Some(Outcome::Released),
            code::MODIFIED => Some(Outcome::Modified {
                has_failed: fields.flag(modified::DELIVERY_FAILED)?,
                is_undeliverable: fields.flag(modified::UNDELIVERABLE_HERE)?,
                annotations: fields.take(modified::MESSAGE_ANNOTATIONS).into(),
            }),
            code::TRANSACTIONAL_STATE => {
                let transaction = Some(fields.binary(transactional_state::TXN_ID)?.clone());
                return Ok(Self {
                    transaction,
                    outcome: Self::of(fields.take(transactional_state::OUTCOME))?.outcome,
                });
            }
            other => {
                return Err(
                    Condition::DECODE_ERROR.because(format!("{other:#x} is no delivery state"))
                );
            }
        };
        Ok(Self {
            transaction: None,
            outcome,
        })
    }
}

/// The state for a client's message that was taken.
pub(crate) fn accepted() -> Value {
    Value::composite(code::ACCEPTED, Vec::new())
}

/// The state for a client's message that was refused.
pub(crate) fn rejected(error: Option<&Error>) -> Value {
    Value::composite(code::REJECTED, Vec::from_iter(error.map(Error::to_value)))
}
