//! Refuses the files on which protox or prost-reflect would panic, overflow the stack, or need
//! quadratic time or memory.

use std::collections::BTreeSet;

use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorProto,
    UninterpretedOption,
};
use prost_reflect::{DescriptorPool, Kind, MessageDescriptor};

use super::Result;
use super::wire::Budget;
use crate::format::SCHEMA_BYTES_MAX;

/// The most declarations in a schema and its imports together.
const DECLARATIONS_MAX: usize = 30_000;
/// The deepest nesting. An option's name and its value can each be this deep, and together they
/// must stay within the 100 levels that prost decodes.
const NESTING_MAX: usize = 40;
/// The longest full name or default value. Both are copied for each use.
const NAME_BYTES_MAX: usize = 512;
const RANGES_MAX: usize = 1000;
const EDITIONS: &str = "Protobuf editions are not supported. Use the syntax proto2 or proto3.";

/// The totals of a schema and its imports, which are checked one file at a time.
#[derive(Default)]
pub struct Check {
    declarations: usize,
    option_bytes: usize,
    /// Each extension's target and number. The target is only the last part of the extended
    /// message's name, because names are not resolved yet.
    extensions: BTreeSet<(String, i32)>,
    /// The entries of maps that the parser has added.
    pub implied_entries: BTreeSet<String>,
}

macro_rules! options {
    ($of:expr) => {
        $of.options
            .iter_mut()
            .flat_map(|it| &mut it.uninterpreted_option)
    };
}

type Options<'a> = Vec<&'a mut UninterpretedOption>;

impl Check {
    /// Measures a text before it is parsed.
    pub fn text(&mut self, text: &str) -> Result<()> {
        let mut rest = text.as_bytes();
        let mut depth = 0;
        // The first token and the length of the current statement.
        let mut keyword = None;
        let mut length = 0;

        while !rest.is_empty() {
            let token;
            (token, rest) = rest.split_at(token_length(rest).min(rest.len()));
            if matches!(token, [..=b' ' | 0x80..] | [b'#', ..] | [b'/', _, ..]) {
                continue;
            }

            length += token.len();
            // protox copies the target of `extend` for each field, and the options of `extensions`
            // for each range.
            match (*keyword.get_or_insert(token), token) {
                (b"edition", b"=") if depth == 0 => return Err(EDITIONS.into()),
                (b"extend", b"{") => check_length(length)?,
                (b"extensions", b"[") => {
                    return Err("Options of extension ranges are not supported.".into());
                }
                _ => {}
            }

            match token {
                b"{" | b"<" => depth += 1,
                b"}" | b">" => depth = depth.max(1) - 1,
                _ => {}
            }
            if b"{<[;,:".contains(&token[0]) {
                self.count_declaration(depth)?;
            }
            if b"{};:<".contains(&token[0]) {
                keyword = None;
                length = 0;
            }
        }
        Ok(())
    }

    /// Measures a part of a descriptor before it is decoded.
    pub fn descriptor(
        &mut self,
        part: &MessageDescriptor,
        bytes: &[u8],
        depth: usize,
    ) -> Result<()> {
        self.count_declaration(depth)?;
        if matches!(part.name(), "UninterpretedOption" | "ExtensionRangeOptions")
            && !bytes.is_empty()
        {
            return Err(format!(
                "A descriptor with {} is not supported.",
                part.name()
            ));
        }

        let entries = Budget::default().entries(&[bytes]);
        for entry in entries.map_err(|error| format!("The descriptor is invalid: {error}."))? {
            if let Some(Kind::Message(inner)) = part.get_field(entry.number).map(|it| it.kind()) {
                self.descriptor(&inner, entry.value, depth + 1)?;
            }
        }
        Ok(())
    }

    /// Checks a file before it is linked with its imports in `pool`, and adapts the text that
    /// Java's client prints.
    pub fn file(&mut self, file: &mut FileDescriptorProto, pool: &DescriptorPool) -> Result<()> {
        if !matches!(file.syntax.as_deref(), None | Some("proto2" | "proto3")) {
            return Err(EDITIONS.into());
        }
        check_length(file.name().len())?;
        let scope = file
            .package()
            .split_terminator('.')
            .try_fold(String::new(), |scope, part| full_name(&scope, part))?;

        let mut options: Options = options!(file).collect();
        for service in &mut file.service {
            let scope = full_name(&scope, service.name())?;
            options.extend(options!(service));
            for method in &mut service.method {
                full_name(&scope, method.name())?;
                options.extend(options!(method));
            }
        }
        self.check_messages(&scope, &mut file.message_type, &mut options)?;
        self.check_fields(&scope, &mut file.extension, &mut options)?;
        check_enums(&scope, &mut file.enum_type, &mut options)?;

        for option in options {
            self.option_bytes += option.aggregate_value().len();
            if option.name.len() > NESTING_MAX || self.option_bytes > 4 * SCHEMA_BYTES_MAX {
                return Err("An option is too large or nested too deeply.".into());
            }
            // Java's client omits the leading dot of an option's full name. Add it: in a package
            // such as `io.confluent`, `confluent.field_meta` would be resolved in the wrong scope.
            for part in option.name.iter_mut().map(|it| &mut it.name_part) {
                if part.find('.') > Some(0) && pool.get_extension_by_name(part).is_some() {
                    part.insert(0, '.');
                }
            }
        }
        Ok(())
    }

    fn check_messages<'a>(
        &mut self,
        scope: &str,
        all: &'a mut [DescriptorProto],
        options: &mut Options<'a>,
    ) -> Result<()> {
        for message in all {
            let scope = full_name(scope, message.name())?;
            if scope.ends_with("Options")
                && DescriptorPool::global()
                    .get_message_by_name(&scope)
                    .is_some()
            {
                return Err(format!("Only descriptor.proto may declare {scope}."));
            }
            if message.options.as_ref().is_some_and(|it| it.map_entry()) {
                self.implied_entries.insert(scope.clone());
            }
            check_map_entry(message)?;

            let reserved = message
                .reserved_range
                .iter()
                .map(|it| (it.start(), it.end()));
            let all = reserved.chain(
                message
                    .extension_range
                    .iter()
                    .map(|it| (it.start(), it.end())),
            );
            check_ranges(
                &scope,
                all.map(|(start, end)| (start, end.saturating_sub(1)))
                    .collect(),
            )?;

            options.extend(options!(message));
            for oneof in &mut message.oneof_decl {
                full_name(&scope, oneof.name())?;
                options.extend(options!(oneof));
            }
            self.check_fields(&scope, &mut message.field, options)?;
            self.check_fields(&scope, &mut message.extension, options)?;
            self.check_messages(&scope, &mut message.nested_type, options)?;
            check_enums(&scope, &mut message.enum_type, options)?;
        }
        Ok(())
    }

    fn check_fields<'a>(
        &mut self,
        scope: &str,
        all: &'a mut [FieldDescriptorProto],
        options: &mut Options<'a>,
    ) -> Result<()> {
        for field in all {
            let name = full_name(scope, field.name())?;
            check_length(field.json_name().len().max(field.default_value().len()))?;
            if field.r#type() == Type::Bytes && !field.default_value().is_ascii() {
                return Err(format!("The default value of {name} is not escaped."));
            }
            if let Some(target) = field.extendee.as_ref().and_then(|it| it.rsplit('.').next())
                && !self.extensions.insert((target.into(), field.number()))
            {
                return Err(format!(
                    "Two extensions of {target} have the number {}.",
                    field.number()
                ));
            }
            options.extend(options!(field));
        }
        Ok(())
    }

    fn count_declaration(&mut self, depth: usize) -> Result<()> {
        self.declarations += 1;
        if depth > NESTING_MAX {
            Err("The schema is nested too deeply.".into())
        } else if self.declarations > DECLARATIONS_MAX {
            Err(format!(
                "The schema and its imports have more than {DECLARATIONS_MAX} declarations and options."
            ))
        } else {
            Ok(())
        }
    }
}

/// The length of the comment, string, word or other byte that a text begins with. If a comment or a
/// string is not closed, this may exceed the text's length.
fn token_length(text: &[u8]) -> usize {
    match text {
        [b'#', ..] | [b'/', b'/', ..] => text.iter().take_while(|it| **it != b'\n').count(),
        [b'/', b'*', rest @ ..] => rest.windows(2).take_while(|it| it != b"*/").count() + 4,
        [quote @ (b'"' | b'\''), ..] => {
            let mut end = 1;
            while text.get(end).is_some_and(|it| it != quote && *it != b'\n') {
                end += if text[end] == b'\\' { 2 } else { 1 };
            }
            end + 1
        }
        _ => text.iter().take_while(|it| is_word(**it)).count().max(1),
    }
}

fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

fn check_enums<'a>(
    scope: &str,
    enumerations: &'a mut [EnumDescriptorProto],
    options: &mut Options<'a>,
) -> Result<()> {
    for enumeration in enumerations {
        check_ranges(
            &full_name(scope, enumeration.name())?,
            enumeration
                .reserved_range
                .iter()
                .map(|it| (it.start(), it.end()))
                .collect(),
        )?;
        options.extend(options!(enumeration));
        for value in &mut enumeration.value {
            full_name(scope, value.name())?;
            options.extend(options!(value));
        }
    }
    Ok(())
}

/// Checks the shape of a map's entry message, which prost-reflect would trust. Java's client prints
/// these messages explicitly, with the option `map_entry`.
fn check_map_entry(message: &mut DescriptorProto) -> Result<()> {
    let Some(options) = &mut message.options else {
        return Ok(());
    };
    let is_map_entry_option = |it: &UninterpretedOption| {
        matches!(&it.name[..], [part] if part.name_part == "map_entry" && !part.is_extension)
            && it.identifier_value() == "true"
    };
    if let Some(index) = options
        .uninterpreted_option
        .iter()
        .position(is_map_entry_option)
    {
        options.uninterpreted_option.remove(index);
        options.map_entry = Some(true);
    }

    let is_plain = |it: &FieldDescriptorProto, name, number| {
        (it.name(), it.number(), it.label()) == (name, number, Label::Optional)
            && it.r#type() != Type::Group
    };
    let is_key = |it: &FieldDescriptorProto| {
        it.type_name().is_empty()
            && !matches!(it.r#type(), Type::Double | Type::Float | Type::Bytes)
    };
    match &message.field[..] {
        _ if !options.map_entry() => Ok(()),
        [key, value] if is_plain(key, "key", 1) && is_key(key) && is_plain(value, "value", 2) => {
            Ok(())
        }
        _ => Err(format!("{} is no valid entry of a map.", message.name())),
    }
}

/// Checks a name and returns it with its scope. The names in a descriptor could be any text, and
/// are printed without escapes.
fn full_name(scope: &str, name: &str) -> Result<String> {
    check_length(scope.len() + name.len())?;
    if name.is_empty() || !name.bytes().all(is_word) {
        return Err(format!("{name:?} is not a valid name."));
    }
    Ok(if scope.is_empty() {
        name.into()
    } else {
        format!("{scope}.{name}")
    })
}

fn check_length(length: usize) -> Result<()> {
    if length > NAME_BYTES_MAX {
        return Err(format!(
            "A full name or a default value is longer than {NAME_BYTES_MAX} bytes."
        ));
    }
    Ok(())
}

/// Checks that ranges of numbers are neither empty nor overlapping. They include their ends.
fn check_ranges(owner: &str, mut all: Vec<(i32, i32)>) -> Result<()> {
    all.sort_unstable();
    if all.len() > RANGES_MAX {
        Err(format!(
            "{owner} has more than {RANGES_MAX} ranges of numbers."
        ))
    } else if all.iter().any(|it| it.0 > it.1) || all.windows(2).any(|it| it[0].1 >= it[1].0) {
        Err(format!(
            "{owner} has ranges of numbers that are empty or overlap."
        ))
    } else {
        Ok(())
    }
}
