//! Schemas of the type PROTOBUF. protox parses them and prost-reflect links them.
//!
//! Records are converted straight between the wire format and JSON, because prost-reflect's JSON
//! drops unknown fields, shuffles maps, rounds some 64-bit numbers, and has no limit for memory or
//! for an `Any` in an `Any`.

mod builtin;
mod check;
mod compare;
mod compile;
mod decode;
mod encode;
mod example;
mod mapping;
mod numbering;
mod print;
mod readable;
mod wire;

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine};
use prost_reflect::{FileDescriptor, MessageDescriptor};

pub use self::numbering::NOTE;
use self::numbering::Numbering;
pub use self::readable::readable;
use crate::format::{Format, Import, Payload, Problem};

type Result<T> = std::result::Result<T, String>;

/// A parsed and linked .proto file.
pub struct Schema {
    file: FileDescriptor,
    numbering: Numbering,
    /// True if the schema was given as a descriptor in base64.
    is_descriptor: bool,
    /// The file as printed with every map as `map<…>`, and without `NOTE`.
    bare: String,
    /// The text that is stored and returned.
    printed: String,
}

impl Schema {
    /// The FileDescriptorProto in base64.
    pub fn serialized(&self) -> String {
        BASE64_STANDARD.encode(self.numbering.descriptor(&self.file))
    }

    /// The full names of the file's messages, each before its nested ones.
    pub fn messages(&self) -> Vec<String> {
        declared(&self.file)
            .map(|message| message.full_name().to_owned())
            .collect()
    }

    /// Finds a message by its full name, its name in the package, or its own name if no other
    /// message has that.
    fn message(&self, name: Option<&str>) -> Result<MessageDescriptor> {
        let all = || declared(&self.file);
        let Some(name) = name else {
            return Ok(all().next().ok_or("The schema has no message.")?);
        };
        let name = name.trim_start_matches('.');
        let mut by_short_name = all().filter(|message| message.name() == name);
        (self.file.parent_pool().get_message_by_name(name))
            .filter(|message| message.parent_file() == self.file && !message.is_map_entry())
            .or_else(|| all().find(|message| local_name(message) == name))
            .or_else(|| {
                by_short_name
                    .next()
                    .filter(|_| by_short_name.next().is_none())
            })
            .ok_or_else(|| {
                format!(
                    "The schema has no message {name}. It has {}.",
                    self.messages().join(", ")
                )
            })
    }

    /// The message that a payload holds, and its bytes.
    pub fn split<'a>(
        &self,
        bytes: &'a [u8],
        payload: Payload,
    ) -> Result<(MessageDescriptor, &'a [u8])> {
        if payload.has_indexes {
            let mut rest = bytes;
            let indexes = wire::read_indexes(&mut rest);
            if let Some(message) = indexes.and_then(|it| self.numbering.message_at(&self.file, &it))
            {
                return Ok((message, rest));
            } else if wire::needs_indexes(bytes) {
                return Err("The schema has no message at the record's indexes.".into());
            }
        }
        Ok((self.message(payload.message)?, bytes))
    }

    /// Like `decode`, with the fields' names as they are in the file.
    pub fn decode_with_names(&self, bytes: &[u8], payload: Payload) -> Result<String> {
        let (message, bytes) = self.split(bytes, payload)?;
        decode::decode(&message, bytes, true)
    }

    fn read(text: &str, imports: &[Import]) -> Result<Self> {
        let (file, implied) = compile::compile(text, imports)?;
        let is_descriptor = implied.is_none();
        let bare = print::print(&file, &BTreeSet::new())?;
        let numbering = Numbering::new(&file, &implied.unwrap_or_default(), bare == text);

        let mut printed = if numbering.declared.is_empty() {
            bare.clone()
        } else {
            print::print(&file, &numbering.declared)?
        };
        if !numbering.implied.is_empty() {
            printed.insert_str(0, NOTE);
        }
        Ok(Self {
            file,
            numbering,
            is_descriptor,
            bare,
            printed,
        })
    }
}

impl Format for Schema {
    fn parse(text: &str, imports: &[Import]) -> Result<Self> {
        let (printed, numbering, is_descriptor) = match Self::read(text, imports)? {
            schema if schema.printed == text => return Ok(schema),
            schema => (schema.printed, schema.numbering, schema.is_descriptor),
        };

        // Only the printed text is stored, so it must give the same schema when it is parsed again.
        let unprintable = "The schema cannot be stored as a .proto file.";
        match Self::read(&printed, imports) {
            Ok(schema) if schema.printed == printed && schema.numbering == numbering => Ok(Self {
                is_descriptor,
                ..schema
            }),
            Ok(_) => Err(unprintable.into()),
            Err(error) => Err(format!("{unprintable} {error}")),
        }
    }

    fn text(&self) -> String {
        self.printed.clone()
    }

    fn identity(&self, normalize: bool) -> String {
        if !normalize {
            return print::sorted(&mut self.bare.lines(), print::section);
        }

        // Two orders have a meaning: records name their message by its position, and an enum's
        // first value is its default.
        let names = |siblings: &mut dyn Iterator<Item = MessageDescriptor>| {
            Vec::from_iter(
                siblings
                    .filter(|it| !it.is_map_entry())
                    .map(|it| it.full_name().to_owned()),
            )
            .join(" ")
        };
        let mut orders = vec![names(&mut self.file.messages())];
        orders.extend(declared(&self.file).map(|it| names(&mut it.child_messages())));
        let enums = self
            .file
            .parent_pool()
            .all_enums()
            .filter(|it| it.parent_file() == self.file);
        orders.extend(enums.map(|it| it.default_value().full_name().to_owned()));
        orders.sort();
        print::sorted(&mut self.bare.lines(), |statement| statement) + &orders.join("\n")
    }

    fn problems(&self, writer: &Self) -> Result<Vec<Problem>> {
        Ok(compare::problems(&self.file, &writer.file))
    }

    fn decode(&self, bytes: &[u8], payload: Payload) -> Result<String> {
        let (message, bytes) = self.split(bytes, payload)?;
        decode::decode(&message, bytes, false)
    }

    fn encode(&self, json: &str, payload: Payload) -> Result<Vec<u8>> {
        let message = self.message(payload.message)?;
        let mut bytes = encode::encode(&message, json)?;
        // Decoding the result finds missing required fields, and anything else that would make the
        // record unreadable.
        decode::decode(&message, &bytes, false)?;
        if payload.has_indexes {
            bytes.splice(..0, wire::indexes(&self.numbering.indexes(&message)));
        }
        Ok(bytes)
    }

    fn example(&self, message: Option<&str>) -> String {
        self.message(message)
            .map_or_else(|_| "{}".into(), |message| example::example(&message))
    }
}

/// The messages that a file declares, including nested ones, but without map entries.
fn declared(file: &FileDescriptor) -> impl Iterator<Item = MessageDescriptor> {
    file.parent_pool()
        .all_messages()
        .filter(move |it| it.parent_file() == *file && !it.is_map_entry())
}

/// The name without the package.
fn local_name(message: &MessageDescriptor) -> &str {
    message.full_name()[message.package_name().len()..].trim_start_matches('.')
}
