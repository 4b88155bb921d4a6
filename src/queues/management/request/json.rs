//! JSON: objects, the fields of a request, and tables of typed values.

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use serde_json::{Map, Value as Json};
use tabmq_queues::{Error, ErrorKind, Table, Value};

/// The most bytes of a name, a routing key, a property or a key of a table: what AMQP can carry.
pub(crate) const SHORT_BYTES_MAX: usize = 255;
/// The most levels of arrays and tables in a table.
pub(crate) const DEPTH_MAX: usize = 64;

/// An object with the fields of both.
pub(crate) fn merged(mut one: Json, other: Json) -> Json {
    if let (Json::Object(one), Json::Object(other)) = (&mut one, other) {
        one.extend(other);
    }
    one
}

/// Bytes that should be text.
pub(crate) fn text_json(bytes: &[u8]) -> Json {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => format!("Not UTF-8, base64 is: {}", BASE64_STANDARD.encode(bytes)).into(),
    }
}

pub(crate) fn table_json(table: &Table) -> Json {
    // Backwards, because of two equal names the first counts.
    let mut fields = Map::new();
    for (name, value) in table.0.iter().rev() {
        fields.insert(
            String::from_utf8_lossy(name).into_owned(),
            value_json(value),
        );
    }
    Json::Object(fields)
}

pub(crate) fn value_json(value: &Value) -> Json {
    match value {
        Value::Void => "undefined".into(),
        Value::Bool(is_set) => (*is_set).into(),
        Value::Decimal(scale, digits) => (f64::from(*digits) / 10f64.powi((*scale).into())).into(),
        Value::Text(bytes) | Value::Binary(bytes) => text_json(bytes),
        Value::Timestamp(seconds) => (*seconds).into(),
        Value::Array(values) => values.iter().map(value_json).collect(),
        Value::Table(table) => table_json(table),
        number => match number.as_float() {
            Some(float) if float.is_finite() => float.into(),
            // JSON lacks NaN and the infinities, and an import refuses null.
            Some(float) => float.to_string().into(),
            None => number.as_integer().into(),
        },
    }
}

/// What is wrong with a request's JSON.
pub(crate) fn invalid(why: impl Into<String>) -> Error {
    ErrorKind::PreconditionFailed.because(why)
}

/// Refuses a text that AMQP could not carry.
pub(crate) fn short<'a>(what: &str, text: &'a str) -> Result<&'a str, Error> {
    if text.len() <= SHORT_BYTES_MAX {
        return Ok(text);
    }
    Err(invalid(format!(
        "{what} should be less than {SHORT_BYTES_MAX} bytes, actually was {}",
        text.len()
    )))
}

/// The fields of an object in a request. A field that is `null` counts as missing. An error names
/// the field.
#[derive(Clone, Copy)]
pub struct Fields<'a>(pub &'a Json);

impl<'a> Fields<'a> {
    pub(crate) fn get(self, name: &str) -> Option<&'a Json> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    pub(crate) fn text(self, name: &str) -> Result<Option<&'a str>, Error> {
        self.get(name)
            .map(|value| value.as_str().ok_or_else(|| wrong(name, "a string", value)))
            .transpose()
    }

    pub(crate) fn required(self, name: &str) -> Result<&'a str, Error> {
        self.require(&[name])?;
        Ok(self.text(name)?.unwrap_or_default())
    }

    /// The error lists all of these fields that are missing, in RabbitMQ's form.
    pub(crate) fn require(self, names: &[&str]) -> Result<(), Error> {
        let missing = names.iter().filter(|name| self.get(name).is_none());
        let missing: Vec<_> = missing
            .map(|name| format!("{{key_missing,{name}}}"))
            .collect();
        if missing.is_empty() {
            Ok(())
        } else {
            Err(invalid(format!("[{}]", missing.join(","))))
        }
    }

    /// A required text of at most `SHORT_BYTES_MAX`.
    pub(crate) fn name(self, name: &str) -> Result<&'a str, Error> {
        short(name, self.required(name)?)
    }

    /// Takes `"true"` and `"false"` too, which forms send.
    pub(crate) fn flag(self, name: &str, default: bool) -> Result<bool, Error> {
        let Some(value) = self.get(name) else {
            return Ok(default);
        };
        let flag = value.as_bool().or_else(|| value.as_str()?.parse().ok());
        flag.ok_or_else(|| wrong(name, "true or false", value))
    }

    /// Takes digits in a string too.
    pub(crate) fn integer(self, name: &str) -> Result<Option<i64>, Error> {
        let Some(value) = self.get(name) else {
            return Ok(None);
        };
        let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());
        number
            .map(Some)
            .ok_or_else(|| wrong(name, "a whole number", value))
    }

    /// A whole number from 0 to `most`.
    pub(crate) fn natural(self, name: &str, most: u64) -> Result<Option<u64>, Error> {
        let checked = |number: i64| {
            let natural = u64::try_from(number)
                .ok()
                .filter(|natural| *natural <= most);
            natural.ok_or_else(|| wrong(name, &format!("from 0 to {most}"), &number.into()))
        };
        self.integer(name)?.map(checked).transpose()
    }

    /// A list of strings, or one string with commas.
    pub(crate) fn tags(self, name: &str) -> Result<Option<Vec<String>>, Error> {
        let Some(value) = self.get(name) else {
            return Ok(None);
        };
        let tags: Option<Vec<&str>> = match value {
            Json::String(text) => Some(text.split(',').collect()),
            Json::Array(tags) => tags.iter().map(Json::as_str).collect(),
            _ => None,
        };
        let tags = tags.ok_or_else(|| wrong(name, "a list of strings", value))?;
        Ok(Some(
            tags.into_iter()
                .map(str::trim)
                .filter(|tag| !tag.is_empty())
                .map(str::to_owned)
                .collect(),
        ))
    }

    /// An object. Erlang and PHP write an empty one as `[]`.
    pub(crate) fn object(self, name: &str) -> Result<Self, Error> {
        match self.get(name) {
            Some(value @ Json::Object(_)) => Ok(Self(value)),
            Some(value) if value.as_array().is_none_or(|list| !list.is_empty()) => {
                Err(wrong(name, "an object", value))
            }
            _ => Ok(Self(&Json::Null)),
        }
    }

    /// A missing table is empty.
    pub(crate) fn table(self, name: &str) -> Result<Table, Error> {
        self.object(name)?
            .0
            .as_object()
            .map_or(Ok(Table::default()), |fields| table_of(fields, 1))
    }
}

pub(crate) fn wrong(name: &str, wanted: &str, value: &Json) -> Error {
    let shown: String = value.to_string().chars().take(60).collect();
    invalid(format!("'{name}' must be {wanted}, not {shown}"))
}

fn table_of(fields: &Map<String, Json>, depth: usize) -> Result<Table, Error> {
    let mut table = Table::default();
    for (name, value) in fields {
        table.0.push((
            Bytes::copy_from_slice(short("a key", name)?.as_bytes()),
            value_of(value, depth)?,
        ));
    }
    Ok(table)
}

fn value_of(json: &Json, depth: usize) -> Result<Value, Error> {
    if depth > DEPTH_MAX {
        return Err(invalid(format!(
            "a table can have {DEPTH_MAX} levels at most"
        )));
    }
    Ok(match json {
        Json::Null => return Err(invalid("null_not_allowed")),
        Json::Bool(is_set) => Value::Bool(*is_set),
        Json::Number(number) => number.as_i64().map_or_else(
            || Value::F64(number.as_f64().unwrap_or(0.0).to_bits()),
            Value::I64,
        ),
        Json::String(text) => Value::text(text),
        Json::Array(values) => Value::Array(
            values
                .iter()
                .map(|value| value_of(value, depth + 1))
                .collect::<Result<_, _>>()?,
        ),
        Json::Object(fields) => Value::Table(table_of(fields, depth + 1)?),
    })
}
