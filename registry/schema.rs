//! A parsed schema of any type.

use crate::format::{Format, Import, JSON_BYTES_MAX, Payload, Problem, SCHEMA_BYTES_MAX};
use crate::{avro, json_schema, protobuf, references};

pub const AVRO: &str = "AVRO";
pub const JSON: &str = "JSON";
pub const PROTOBUF: &str = "PROTOBUF";

/// A parsed Avro, JSON or Protobuf schema.
pub enum ParsedSchema {
    Avro(Box<avro::Schema>),
    Json(Box<json_schema::Schema>),
    Protobuf(Box<protobuf::Schema>),
}

macro_rules! dispatch {
    ($parsed:ident.$($call:tt)*) => {
        match $parsed {
            ParsedSchema::Avro(schema) => schema.$($call)*,
            ParsedSchema::Json(schema) => schema.$($call)*,
            ParsedSchema::Protobuf(schema) => schema.$($call)*,
        }
    };
}

impl ParsedSchema {
    pub fn new(kind: &str, text: &str, imports: &[Import]) -> Result<Self, String> {
        if text.len() > SCHEMA_BYTES_MAX {
            return Err(format!(
                "The schema is longer than {SCHEMA_BYTES_MAX} bytes."
            ));
        }
        references::check_size(imports)?;
        match kind {
            AVRO => Format::parse(text, imports).map(Box::new).map(Self::Avro),
            JSON => Format::parse(text, imports).map(Box::new).map(Self::Json),
            PROTOBUF => Format::parse(text, imports)
                .map(Box::new)
                .map(Self::Protobuf),
            _ => Err(format!(
                "The schema's type must be AVRO, JSON or PROTOBUF, not {kind}."
            )),
        }
    }

    pub fn protobuf(&self) -> Option<&protobuf::Schema> {
        if let Self::Protobuf(schema) = self {
            Some(schema)
        } else {
            None
        }
    }

    pub fn text(&self) -> String {
        dispatch!(self.text())
    }

    /// Sentences about mistakes that the schema is accepted with, such as an invalid Avro default.
    pub fn warnings(&self) -> Vec<String> {
        if let Self::Avro(schema) = self {
            schema.warnings()
        } else {
            Vec::new()
        }
    }

    pub fn identity(&self, normalize: bool) -> String {
        dispatch!(self.identity(normalize))
    }

    pub fn problems(&self, writer: &Self) -> Result<Vec<Problem>, String> {
        match (self, writer) {
            (Self::Avro(reader), Self::Avro(writer)) => reader.problems(writer),
            (Self::Json(reader), Self::Json(writer)) => reader.problems(writer),
            (Self::Protobuf(reader), Self::Protobuf(writer)) => reader.problems(writer),
            _ => Ok(vec![Problem {
                code: "SCHEMA_TYPE_CHANGED",
                path: String::new(),
                message: "The schemas are of different types.".into(),
            }]),
        }
    }

    pub fn decode(&self, bytes: &[u8], payload: Payload) -> Result<String, String> {
        dispatch!(self.decode(bytes, payload))
    }

    pub fn encode(&self, json: &str, payload: Payload) -> Result<Vec<u8>, String> {
        if json.len() > JSON_BYTES_MAX {
            return Err(format!("The JSON is longer than {JSON_BYTES_MAX} bytes."));
        }
        dispatch!(self.encode(json, payload))
    }

    pub fn example(&self, message: Option<&str>) -> String {
        dispatch!(self.example(message))
    }
}
