//! The fields of a described list, such as a performative.

use bytes::Bytes;

use super::Value;
use super::error::{Condition, Error};

/// The fields of a composite type, such as a performative. A field that is missing is null.
#[derive(Debug, Clone, PartialEq)]
pub struct Fields {
    /// The descriptor, from `code`.
    pub code: u64,
    values: Vec<Value>,
}

impl Fields {
    /// A list without fields.
    pub fn new(code: u64) -> Self {
        Self {
            code,
            values: Vec::new(),
        }
    }

    /// `None` for null.
    pub fn of(value: Value) -> Result<Option<Self>, Error> {
        let (descriptor, value) = match value {
            Value::Null => return Ok(None),
            Value::Described(described) => *described,
            other => (Value::Null, other),
        };
        match (descriptor.as_code(), value) {
            (Some(code), Value::List(values)) => Ok(Some(Self { code, values })),
            _ => Err(Condition::DECODE_ERROR.because("expected a list with a known descriptor")),
        }
    }

    /// The described list.
    pub fn into_value(self) -> Value {
        Value::composite(self.code, self.values)
    }

    /// The field at this index.
    pub fn get(&self, index: usize) -> &Value {
        self.values.get(index).unwrap_or(&Value::Null)
    }

    /// Leaves null in the field's place.
    pub(crate) fn take(&mut self, index: usize) -> Value {
        self.values
            .get_mut(index)
            .map(std::mem::take)
            .unwrap_or_default()
    }

    /// Replaces the field at this index.
    pub fn set(&mut self, index: usize, value: Value) {
        self.values
            .resize(self.values.len().max(index + 1), Value::Null);
        self.values[index] = value;
    }

    /// Null is false.
    pub fn flag(&self, index: usize) -> Result<bool, Error> {
        match self.get(index) {
            Value::Null => Ok(false),
            Value::Bool(flag) => Ok(*flag),
            _ => Err(self.wrong(index, "a boolean")),
        }
    }

    /// An integer of any width that fits 32 bits.
    pub fn number(&self, index: usize) -> Result<Option<u32>, Error> {
        match self.get(index) {
            Value::Null => Ok(None),
            _ => self.required(index).map(Some),
        }
    }

    /// Like `number`, for a mandatory field.
    pub fn required(&self, index: usize) -> Result<u32, Error> {
        let number = self
            .get(index)
            .as_integer()
            .and_then(|number| number.try_into().ok());
        number.ok_or_else(|| self.wrong(index, "an unsigned integer"))
    }

    /// A string or a symbol.
    pub(crate) fn text(&self, index: usize) -> Result<Option<&str>, Error> {
        match self.get(index) {
            Value::Null => Ok(None),
            value => value
                .as_str()
                .map(Some)
                .ok_or_else(|| self.wrong(index, "a string in UTF-8")),
        }
    }

    /// A mandatory binary.
    pub(crate) fn binary(&self, index: usize) -> Result<&Bytes, Error> {
        if let Value::Binary(bytes) = self.get(index) {
            Ok(bytes)
        } else {
            Err(self.wrong(index, "a binary"))
        }
    }

    fn wrong(&self, index: usize, expected: &str) -> Error {
        let text = format!(
            "field {} of the list {:#x} must be {expected}",
            index + 1,
            self.code
        );
        Condition::DECODE_ERROR.because(text)
    }
}
