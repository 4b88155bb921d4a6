//! Schemas of the type AVRO. apache-avro parses them. Its compatibility check follows neither named
//! types nor their aliases, and its codec has no JSON that keeps the order of fields and every
//! digit, so those are written here.
//!
//! Records are shown in Avro's JSON encoding, except that a decimal is a number, and that a union's
//! value names its branch only if it would be ambiguous otherwise.

mod canonical;
mod compatibility;
mod decimal;
mod decode;
mod defaults;
mod encode;
mod example;
mod identity;
mod parse;
pub mod search;
mod types;

use crate::format::{Format, Import, Payload, Problem};
use crate::json_schema::text;
use types::{Id, Type};

/// A parsed Avro schema.
pub struct Schema {
    text: String,
    identity: String,
    types: Vec<Type>,
    root: Id,
}

impl Format for Schema {
    fn parse(text: &str, imports: &[Import]) -> Result<Self, String> {
        parse::parse(text, imports)
    }

    fn text(&self) -> String {
        self.text.clone()
    }

    fn identity(&self, _normalize: bool) -> String {
        self.identity.clone()
    }

    fn problems(&self, writer: &Self) -> Result<Vec<Problem>, String> {
        compatibility::problems(self, writer)
    }

    fn decode(&self, bytes: &[u8], payload: Payload) -> Result<String, String> {
        let mut encoder = encode::Encoder::new(&self.types, 0);
        let bytes = if self.omits_length(payload) {
            encoder.sized(bytes);
            &encoder.out
        } else {
            bytes
        };
        decode::decode(self, bytes).map_err(|error| error.sentence(self))
    }

    fn encode(&self, json: &str, payload: Payload) -> Result<Vec<u8>, String> {
        text::check(json, "value")?;
        let mut encoder = encode::Encoder::new(&self.types, json.len());
        encoder
            .value(self.root, json.trim(), 0)
            .map_err(|error| error.sentence(self))?;
        if self.omits_length(payload) {
            // Remove the length, a varint that ends with the first byte below 0x80.
            let continuation_bytes = encoder.out.iter().take_while(|&&byte| byte >= 0x80).count();
            encoder.out.drain(..=continuation_bytes);
        }
        Ok(encoder.out)
    }

    fn example(&self, _message: Option<&str>) -> String {
        // Some types have no value, such as a record that must contain itself.
        example::example(self).unwrap_or_else(|| "null".into())
    }
}

impl Schema {
    pub fn warnings(&self) -> Vec<String> {
        defaults::warnings(&self.types)
    }

    /// True if the value has no length prefix. If the whole schema is `bytes`, Confluent's clients
    /// write the bytes directly after the id.
    fn omits_length(&self, payload: Payload) -> bool {
        payload.has_indexes && matches!(self.types[self.root], Type::Bytes(_))
    }

    /// The root type's name, with which the paths in errors begin. It is empty for a type without a
    /// name.
    fn name(&self) -> &str {
        self.types[self.root]
            .name()
            .map_or("", |name| name.full.name())
    }
}

/// Why a value does not fit its type. The path grows as the error is returned.
struct ValueError {
    path: String,
    reason: String,
}

impl<T: Into<String>> From<T> for ValueError {
    fn from(reason: T) -> Self {
        Self {
            path: String::new(),
            reason: reason.into(),
        }
    }
}

impl ValueError {
    fn in_field(self, name: &str) -> Self {
        Self {
            path: format!(".{}{}", text::excerpt(name).escape_debug(), self.path),
            ..self
        }
    }

    fn in_item(self, index: usize) -> Self {
        Self {
            path: format!("[{index}]{}", self.path),
            ..self
        }
    }

    fn too_deep() -> Self {
        format!(
            "is nested more than {} levels deep",
            crate::format::DEPTH_MAX
        )
        .into()
    }

    fn sentence(self, schema: &Schema) -> String {
        let name = if schema.name().is_empty() {
            "The value"
        } else {
            schema.name()
        };
        format!("{name}{} {}.", self.path, self.reason)
    }
}
