//! The sections of a message (part 3.2 of the specification), with their places among its bytes.

use std::ops::Range;

use bytes::Bytes;

use crate::error::{Condition, Error};
use crate::types::{Fields, Reader, Value, code};

/// The indexes in `Sections::header`.
#[expect(missing_docs, reason = "the fields of the specification")]
pub mod header {
    pub const DURABLE: usize = 0;
    pub const PRIORITY: usize = 1;
    pub(crate) const TTL: usize = 2;
    pub const FIRST_ACQUIRER: usize = 3;
    pub const DELIVERY_COUNT: usize = 4;
}

/// The indexes in `Sections::properties`.
#[expect(missing_docs, reason = "the fields of the specification")]
pub mod property {
    pub const MESSAGE_ID: usize = 0;
    pub(crate) const USER_ID: usize = 1;
    pub const TO: usize = 2;
    pub(crate) const SUBJECT: usize = 3;
    pub(crate) const REPLY_TO: usize = 4;
    pub(crate) const CORRELATION_ID: usize = 5;
    pub(crate) const CONTENT_TYPE: usize = 6;
    pub(crate) const CONTENT_ENCODING: usize = 7;
    pub(crate) const ABSOLUTE_EXPIRY_TIME: usize = 8;
    pub(crate) const CREATION_TIME: usize = 9;
    pub const GROUP_ID: usize = 10;
    pub const GROUP_SEQUENCE: usize = 11;
    pub(crate) const REPLY_TO_GROUP_ID: usize = 12;
}

/// One section of a body.
#[derive(Debug, Clone)]
pub struct Part {
    /// `DATA`, `SEQUENCE` or `VALUE`.
    pub code: u64,
    /// The format code of its value, which is 0 for a described one.
    pub format: u8,
    /// The bytes of its binary or string.
    pub content: Range<usize>,
}

/// A message. Its body is not decoded, so it may be nested to any depth.
#[derive(Debug, Clone)]
pub struct Sections {
    /// All of it, as it was sent.
    pub payload: Bytes,
    /// See `header`.
    pub header: Fields,
    /// The message annotations: a map, or null.
    pub annotations: Value,
    /// See `property`.
    pub properties: Fields,
    /// A map, or null.
    pub application_properties: Value,
    /// Where the bare message begins. The footer follows it.
    pub bare: usize,
    /// The body's sections, with their descriptors.
    pub body: Range<usize>,
    /// Empty if there is no body.
    pub parts: Vec<Part>,
}

impl Sections {
    /// The most sections of a body.
    const PARTS_MAX: usize = 4096;

    /// Checks that the sections are known and in their order.
    pub fn read(payload: Bytes) -> Result<Self, Error> {
        let end = payload.len();
        let mut sections = Self {
            payload: payload.clone(),
            header: Fields::new(code::HEADER),
            annotations: Value::Null,
            properties: Fields::new(code::PROPERTIES),
            application_properties: Value::Null,
            bare: end,
            body: end..end,
            parts: Vec::new(),
        };

        let mut reader = Reader::new(&payload);
        let mut last = 0;
        while let start = reader.position()
            && start < end
        {
            let section = reader.descriptor()?.as_code().unwrap_or(0);
            let is_body = (code::DATA..=code::VALUE).contains(&section);
            let is_in_order = match is_body && !sections.parts.is_empty() {
                true => section == last && section != code::VALUE,
                false => section > last,
            };
            if !is_in_order || !(code::HEADER..=code::FOOTER).contains(&section) {
                return Err(broken(
                    "a message has an unknown section, or its sections are out of order",
                ));
            }
            last = section;

            if section >= code::PROPERTIES {
                sections.bare = sections.bare.min(start);
            }
            match section {
                code::HEADER => sections.header = list(section, reader.value()?)?,
                code::MESSAGE_ANNOTATIONS => sections.annotations = map(reader.value()?)?,
                code::PROPERTIES => sections.properties = list(section, reader.value()?)?,
                code::APPLICATION_PROPERTIES => {
                    sections.application_properties = map(reader.value()?)?
                }
                _ if is_body => sections.add_part(section, start, &mut reader)?,
                _ => drop(reader.skip()?),
            }
        }
        Ok(sections)
    }

    /// What a value section holds, or the list of the first sequence section.
    pub fn value(&self) -> Result<Value, Error> {
        let body = self.payload.slice(self.body.clone());
        let mut reader = Reader::new(&body);
        reader.descriptor()?;
        reader.value()
    }

    fn add_part(&mut self, section: u64, start: usize, reader: &mut Reader) -> Result<(), Error> {
        let (format, content) = reader.skip()?;
        if section == code::DATA && !matches!(format, 0xa0 | 0xb0 | 0x40) {
            return Err(broken("a data section must be a binary"));
        }
        if self.parts.len() == Self::PARTS_MAX {
            return Err(broken(&format!(
                "a body has more than {} sections",
                Self::PARTS_MAX
            )));
        }
        self.body = self.body.start.min(start)..reader.position();
        self.parts.push(Part {
            code: section,
            format,
            content: content..reader.position(),
        });
        Ok(())
    }
}

fn list(section: u64, value: Value) -> Result<Fields, Error> {
    Ok(Fields::of(Value::described(section, value))?.unwrap_or(Fields::new(section)))
}

fn map(value: Value) -> Result<Value, Error> {
    match value {
        Value::Null | Value::Map(_) => Ok(value),
        _ => Err(broken(
            "annotations and application properties must be maps",
        )),
    }
}

fn broken(text: &str) -> Error {
    Condition::DECODE_ERROR.because(text)
}
