//! The registry's WebAssembly bindings. Errors are thrown as an `Error` with a sentence for the
//! user.

use tabmq_base::excerpt::short_message;
use wasm_bindgen::prelude::*;

use crate::format::{Import, Payload};
use crate::framing::{self, SchemaId};
use crate::schema::ParsedSchema;
use crate::state::State;
use crate::{protobuf, request, routes, settings};

const FRAMED: Payload = Payload {
    has_indexes: true,
    message: None,
};

/// The registry's state, which changes only through `apply`.
#[wasm_bindgen]
pub struct Registry(State);

#[wasm_bindgen]
impl Registry {
    /// An empty registry. `level` is the compatibility level while no record sets one, BACKWARD by
    /// default.
    #[wasm_bindgen(constructor)]
    pub fn new(level: Option<String>) -> Result<Registry, JsError> {
        let mut state = State::default();
        let level = level
            .map(|level| settings::CONFIG.parse(&level.into()))
            .transpose();
        state.default_level = or_js_error(level.map_err(|error| error.message))?;
        Ok(Self(state))
    }

    /// Applies the next committed record of `_schemas`. A tombstone has no value. It accepts any
    /// bytes.
    pub fn apply(&mut self, key: Option<Vec<u8>>, value: Option<Vec<u8>>) {
        self.0.apply(&key.unwrap_or_default(), value.as_deref());
    }

    /// Answers a request, whose `url` is a percent-encoded path and query, such as
    /// `/subjects?deleted=true`.
    ///
    /// Returns `[status, body, key, value, key, value, …]`. The keys and values are records, where
    /// an empty value is a tombstone. They must be committed to `_schemas`, directly after the last
    /// applied record, before the answer is sent. Every body goes out as
    /// `application/vnd.schemaregistry.v1+json`.
    pub fn handle(&self, method: &str, url: &str, body: &[u8]) -> Vec<String> {
        let response = routes::handle(&self.0, method, url, body);
        let records = response
            .records
            .into_iter()
            .flat_map(|record| [record.key, record.value.unwrap_or_default()]);
        [response.status.to_string(), response.body]
            .into_iter()
            .chain(records)
            .collect()
    }
}

/// The longest body that `handle` accepts. It answers a longer one with 413, so a host needs to
/// read only one byte more than this.
#[wasm_bindgen(js_name = bodyBytesMax)]
pub fn body_bytes_max() -> usize {
    request::BODY_BYTES_MAX
}

/// A parsed schema, which must be freed. `message` always names a Protobuf message, by default the
/// file's first one.
#[wasm_bindgen]
pub struct Schema(ParsedSchema);

#[wasm_bindgen]
impl Schema {
    /// `kind` is AVRO, PROTOBUF or JSON. `imports` is `[name, text, name, text, …]`, with the
    /// indirect references too, each once and before the schemas that need it.
    #[wasm_bindgen(constructor)]
    pub fn new(kind: &str, text: &str, imports: Vec<String>) -> Result<Schema, JsError> {
        let imports: Vec<_> = imports
            .as_chunks()
            .0
            .iter()
            .map(|[name, text]| Import { name, text })
            .collect();
        or_js_error(ParsedSchema::new(kind, text, &imports).map(Self))
    }

    /// Decodes a key or value to one line of JSON. `schemaId` must find an id in the same
    /// arguments. With `keeps_names`, Protobuf's fields are named as in their file.
    pub fn decode(
        &self,
        bytes: &[u8],
        header: Option<Vec<u8>>,
        keeps_names: Option<bool>,
    ) -> Result<String, JsError> {
        let bytes = payload(bytes, header)?;
        or_js_error(
            match self.0.protobuf().filter(|_| keeps_names == Some(true)) {
                Some(schema) => schema.decode_with_names(&bytes, FRAMED),
                None => self.0.decode(&bytes, FRAMED),
            },
        )
    }

    /// The full name of the Protobuf message that `decode` would read from the same arguments. The
    /// other formats have none.
    #[wasm_bindgen(js_name = messageOf)]
    pub fn message_of(
        &self,
        bytes: &[u8],
        header: Option<Vec<u8>>,
    ) -> Result<Option<String>, JsError> {
        let Some(schema) = self.0.protobuf() else {
            return Ok(None);
        };
        let (message, _) = or_js_error(schema.split(&payload(bytes, header)?, FRAMED))?;
        Ok(Some(message.full_name().into()))
    }

    /// One line of JSON for bytes that have no prefix.
    #[wasm_bindgen(js_name = decodeBare)]
    pub fn decode_bare(&self, bytes: &[u8], message: Option<String>) -> Result<String, JsError> {
        or_js_error(self.0.decode(
            bytes,
            Payload {
                has_indexes: false,
                message: message.as_deref(),
            },
        ))
    }

    /// Encodes JSON. With an `id`, the bytes begin with Confluent's prefix.
    pub fn encode(
        &self,
        json: &str,
        id: Option<u32>,
        message: Option<String>,
    ) -> Result<Vec<u8>, JsError> {
        let payload = Payload {
            has_indexes: id.is_some(),
            message: message.as_deref(),
        };
        Ok([
            id.map(framing::prefix).unwrap_or_default(),
            or_js_error(self.0.encode(json, payload))?,
        ]
        .concat())
    }

    /// JSON that `encode` accepts, for a user to fill in.
    pub fn example(&self, message: Option<String>) -> String {
        self.0.example(message.as_deref())
    }

    /// The full names of a Protobuf file's messages. The other formats have none.
    pub fn messages(&self) -> Vec<String> {
        self.0
            .protobuf()
            .map(protobuf::Schema::messages)
            .unwrap_or_default()
    }

    /// Why this schema cannot read what `writer` wrote, as the JSON `[{code, path, message}]`.
    pub fn problems(&self, writer: &Schema) -> Result<String, JsError> {
        Ok(serde_json::to_string(&or_js_error(
            self.0.problems(&writer.0),
        )?)?)
    }
}

/// The schema that a key or value names: a number for `/schemas/ids/N`, or a string for
/// `/schemas/guids/G`. `header` is the value of the record's header `__key_schema_id` or
/// `__value_schema_id`.
/// The first five of the `bytes` are enough.
#[wasm_bindgen(js_name = schemaId, unchecked_return_type = "number | string | undefined")]
pub fn schema_id(bytes: &[u8], header: Option<Vec<u8>>) -> JsValue {
    match framing::split(bytes, header.as_deref()) {
        Some((SchemaId::Id(id), _)) => id.into(),
        Some((SchemaId::Guid(guid), _)) => guid.to_string().into(),
        None => JsValue::UNDEFINED,
    }
}

/// What can be read without a schema, with or without a prefix, as one line of JSON: the payload if
/// it is JSON, Protobuf's fields by number, or else an array of the texts in it.
#[wasm_bindgen]
pub fn readable(bytes: &[u8], header: Option<Vec<u8>>) -> Option<String> {
    match framing::split(bytes, header.as_deref()) {
        Some((_, payload)) => framing::readable(&payload.concat(), true),
        None => framing::readable(bytes, false),
    }
}

/// What follows the schema's id.
fn payload(bytes: &[u8], header: Option<Vec<u8>>) -> Result<Vec<u8>, JsError> {
    let parts = framing::split(bytes, header.as_deref());
    parts
        .map(|(_, payload)| payload.concat())
        .ok_or_else(|| JsError::new("The record has no schema id."))
}

fn or_js_error<T>(result: Result<T, String>) -> Result<T, JsError> {
    result.map_err(|message| JsError::new(&short_message(&message)))
}
