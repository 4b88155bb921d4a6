//! The errors that end a delivery, a link or a connection.

use tabmq_base::excerpt::excerpt;

use super::{Value, code};

/// The conditions of the specification, without their prefix `amqp:`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Condition(&'static str);

/// A condition with its cause.
#[derive(Debug, Clone, PartialEq)]
pub struct Error {
    /// What clients match.
    pub condition: Condition,
    /// For people.
    pub description: String,
    info: Vec<(Value, Value)>,
}

impl Condition {
    pub(crate) const DECODE_ERROR: Self = Self("decode-error");
    pub(crate) const FRAMING_ERROR: Self = Self("connection:framing-error");
    pub(crate) const HANDLE_IN_USE: Self = Self("session:handle-in-use");
    pub(crate) const ILLEGAL_STATE: Self = Self("illegal-state");
    pub(crate) const INVALID_FIELD: Self = Self("invalid-field");
    pub(crate) const MESSAGE_SIZE_EXCEEDED: Self = Self("link:message-size-exceeded");
    pub(crate) const NOT_IMPLEMENTED: Self = Self("not-implemented");
    pub(crate) const RESOURCE_LIMIT_EXCEEDED: Self = Self("resource-limit-exceeded");
    pub(crate) const TRANSFER_LIMIT_EXCEEDED: Self = Self("link:transfer-limit-exceeded");
    pub(crate) const UNATTACHED_HANDLE: Self = Self("session:unattached-handle");

    /// A condition that only one dialect uses.
    pub(crate) const fn new(name: &'static str) -> Self {
        Self(name)
    }

    pub(crate) fn because(self, description: impl Into<String>) -> Error {
        Error {
            condition: self,
            description: description.into(),
            info: Vec::new(),
        }
    }
}

impl Error {
    /// Adds a detail for programs.
    pub(crate) fn with_info(mut self, name: &str, value: Value) -> Self {
        self.info.push((Value::symbol(name), value));
        self
    }

    pub(crate) fn to_value(&self) -> Value {
        // A description may quote a client's text, and the frame must fit the smallest limit.
        let description = &excerpt(&self.description, 400);
        let condition = Value::symbol(["amqp:", self.condition.0].concat());
        let info = if self.info.is_empty() {
            Value::Null
        } else {
            Value::Map(self.info.clone())
        };
        Value::composite(
            code::ERROR,
            vec![condition, Value::string(description), info],
        )
    }
}
