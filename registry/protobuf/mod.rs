//! Schemas of the type PROTOBUF. protox parses them and prost-reflect links them.
//!
//! Records are converted straight between the wire format and JSON, because prost-reflect's JSON drops unknown fields,
//! shuffles maps, rounds some 64-bit numbers, and has no limit for memory or for an `Any` in an `Any`.

mod builtin;
mod check;
mod compare;
mod compile;
mod decode;
mod encode;
mod example;
mod mapping;
mod print;
mod readable;
mod wire;

use base64::prelude::{BASE64_STANDARD, Engine};
use prost_reflect::{FileDescriptor, MessageDescriptor};

pub use self::readable::readable;
use crate::format::{Format, Import, Payload, Problem};

type Result<T> = std::result::Result<T, String>;

pub struct Schema {
    file: FileDescriptor,

    printed: String,
}

impl Schema {
    /// The FileDescriptorProto in base64.
    pub fn serialized(&self) -> String {
        BASE64_STANDARD.encode(self.file.encode_to_vec())
    }

    /// The full names of the file's messages, each before its nested ones.
    pub fn messages(&self) -> Vec<String> {
        declared(&self.file).map(|message| message.full_name().to_owned()).collect()
    }

    /// Finds a message by its full name, its name in the package, or its own name if no other message has that.
    fn message(&self, name: Option<&str>) -> Result<MessageDescriptor> {
        let all = || declared(&self.file);
        let Some(name) = name else { return Ok(all().next().ok_or("The schema has no message.")?) };
        let name = name.trim_start_matches('.');
        let mut short = all().filter(|message| message.name() == name);
        all()
            .find(|message| message.full_name() == name)
            .or_else(|| all().find(|message| local_name(message) == name))
            .or_else(|| short.next().filter(|_| short.next().is_none()))
            .ok_or_else(|| {
                brief(format!("The schema has no message {name}. It has {}.", self.messages().join(", ")))
            })
    }

    fn message_at(&self, indexes: &[usize]) -> Option<MessageDescriptor> {
        let (first, rest) = indexes.split_first()?;
        rest.iter().try_fold(self.file.messages().nth(*first)?, |outer, index| {
            // Confluent's JavaScript client does not count the entries of maps, which are never a record.
            let is_record = |it: &MessageDescriptor| !it.is_map_entry();
            let counted = outer.child_messages().nth(*index).filter(is_record);
            counted.or_else(|| outer.child_messages().filter(is_record).nth(*index))
        })
    }
}

impl Format for Schema {
    fn parse(text: &str, imports: &[Import]) -> Result<Self> {
        let read = |text: &str| -> Result<Self> {
            let file = compile::compile(text, imports).map_err(brief)?;
            Ok(Self { printed: print::print(&file)?, file })
        };
        let printed = match read(text)? {
            schema if schema.printed == text => return Ok(schema),
            schema => schema.printed,
        };
        // Only the print is stored, so it must be the same schema when it is read again.
        let unprintable = "The schema cannot be stored as a .proto file.";
        match read(&printed) {
            Ok(schema) if schema.printed == printed => Ok(schema),
            Ok(_) => Err(unprintable.into()),
            Err(error) => Err(format!("{unprintable} {error}")),
        }
    }

    fn text(&self) -> String {
        self.printed.clone()
    }

    fn identity(&self, normalize: bool) -> String {
        if !normalize {
            return self.printed.clone();
        }
        // Two orders have a meaning: records name their message by its position, and an enum's first value is its default.
        let mut orders: Vec<_> =
            declared(&self.file).map(|it| format!("{} {:?}", it.full_name(), it.path())).collect();
        let enums = self.file.parent_pool().all_enums().filter(|it| it.parent_file() == self.file);
        orders.extend(enums.map(|it| it.default_value().full_name().to_owned()));
        orders.sort();
        print::sorted(&mut self.printed.lines()) + &orders.join("\n")
    }

    fn problems(&self, writer: &Self) -> Result<Vec<Problem>> {
        Ok(compare::problems(&self.file, &writer.file))
    }

    fn decode(&self, bytes: &[u8], payload: Payload) -> Result<String> {
        if payload.has_indexes {
            let mut rest = bytes;
            if let Some(message) = wire::read_indexes(&mut rest).and_then(|it| self.message_at(&it)) {
                return decode::decode(&message, rest);
            } else if wire::needs_indexes(bytes) {
                return Err("The schema has no message at the record's indexes.".into());
            }
        }
        decode::decode(&self.message(payload.message)?, bytes)
    }

    fn encode(&self, json: &str, payload: Payload) -> Result<Vec<u8>> {
        let message = self.message(payload.message)?;
        let mut bytes = encode::encode(&message, json).map_err(brief)?;
        // This finds missing required fields, and all else that would make the record unreadable.
        decode::decode(&message, &bytes)?;
        if payload.has_indexes {
            bytes.splice(..0, wire::indexes(&message));
        }
        Ok(bytes)
    }

    fn example(&self, message: Option<&str>) -> String {
        self.message(message).map_or_else(|_| "{}".into(), |message| example::example(&message))
    }
}

fn declared(file: &FileDescriptor) -> impl Iterator<Item = MessageDescriptor> {
    file.parent_pool().all_messages().filter(move |it| it.parent_file() == *file && !it.is_map_entry())
}

/// The name without the package.
fn local_name(message: &MessageDescriptor) -> &str {
    message.full_name()[message.package_name().len()..].trim_start_matches('.')
}

/// Shortens an error that quotes a long input.
fn brief(mut error: String) -> String {
    if let Some((end, _)) = error.char_indices().nth(500) {
        error.replace_range(end.., "…");
    }
    error
}
