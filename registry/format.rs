//! The trait that Avro, Protobuf and JSON Schema implement for the registry, and their common
//! limits.

use serde::Serialize;

/// The longest text of a schema.
pub const SCHEMA_BYTES_MAX: usize = 1 << 20;
/// The longest JSON that a record is decoded to or encoded from.
pub const JSON_BYTES_MAX: usize = 32 << 20;
/// The deepest nesting of a schema or a record.
pub const DEPTH_MAX: usize = 100;

/// A schema that another one refers to.
pub struct Import<'a> {
    pub name: &'a str,
    pub text: &'a str,
}

/// A reason why one schema cannot read the data of another.
#[derive(Serialize)]
pub struct Problem {
    /// Confluent's name for the kind, such as `READER_FIELD_MISSING_DEFAULT_VALUE`.
    pub code: &'static str,
    /// The field, by names: `Order.customer.email`.
    pub path: String,
    pub message: String,
}

/// How a payload is framed, and which of a Protobuf file's messages it holds.
#[derive(Clone, Copy)]
pub struct Payload<'a> {
    /// True if the payload follows a schema's id, so that in Protobuf it begins with the message's
    /// indexes.
    pub has_indexes: bool,
    /// The message's name; the first one by default. Indexes that are read take precedence.
    pub message: Option<&'a str>,
}

/// A parsed schema. Errors are sentences for the user.
pub trait Format: Sized {
    /// `imports` has the indirect references too, each once and before the schemas that need it.
    fn parse(text: &str, imports: &[Import]) -> Result<Self, String>;

    /// The text that is stored and returned.
    fn text(&self) -> String;

    /// A canonical form, which is equal for two texts of the same schema. With `normalize`, the
    /// order of declarations is ignored where it has no effect. Two Protobuf texts must also agree
    /// on the indexes of their messages.
    fn identity(&self, normalize: bool) -> String;

    /// Lists the reasons why this schema cannot read what `writer` wrote. Fails if the comparison
    /// exceeds its limits.
    fn problems(&self, writer: &Self) -> Result<Vec<Problem>, String>;

    /// Decodes a record to one line of JSON, which `encode` accepts.
    fn decode(&self, bytes: &[u8], payload: Payload) -> Result<String, String>;

    fn encode(&self, json: &str, payload: Payload) -> Result<Vec<u8>, String>;

    /// JSON that `encode` accepts, for a user to fill in.
    fn example(&self, message: Option<&str>) -> String;
}
