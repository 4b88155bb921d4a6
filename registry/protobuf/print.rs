//! Prints a descriptor as a .proto file. Messages keep their order, because a record names its
//! message by index.

use std::collections::{BTreeSet, VecDeque};

use prost_reflect::prost_types::FieldDescriptorProto;
use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::{
    DynamicMessage, EnumDescriptor, ExtensionDescriptor, FieldDescriptor, FileDescriptor, Kind,
    MessageDescriptor, ReflectMessage, ServiceDescriptor, Syntax, Value,
};

use super::Result;
use super::mapping::{camel_case, real_oneof};
use crate::format::SCHEMA_BYTES_MAX;

const FIELD_NUMBER_MAX: i32 = (1 << 29) - 1;

/// Prints a file. `explicit_entries` names the map entries that are printed as messages of their
/// own, and not as `map<…>` fields.
pub fn print(file: &FileDescriptor, explicit_entries: &BTreeSet<String>) -> Result<String> {
    let mut printer = Printer {
        file,
        explicit_entries,
        out: String::new(),
        depth: 0,
    };
    printer.file()?;
    Ok(printer.out)
}

/// Sorts the statements in each block of a printed file. Those with equal keys keep their order.
pub fn sorted(lines: &mut std::str::Lines, key: fn(&str) -> &str) -> String {
    let mut statements = Vec::new();
    while let Some(line) = lines.next().map(str::trim).filter(|it| *it != "}") {
        let block = if line.ends_with('{') {
            sorted(lines, key) + "}"
        } else {
            String::new()
        };
        statements.push(format!("{line}\n{block}"));
    }
    statements.sort_by(|a, b| key(a).cmp(key(b)));
    statements.concat()
}

/// The section of a statement, as a key for `sorted`. Java's client prints the statements of one
/// section together, wherever they stood in the source.
pub fn section(statement: &str) -> &str {
    let line = statement.lines().next().unwrap_or_default();
    match line.split_once(' ') {
        Some(("extend", _)) if line.ends_with('{') => line,
        Some((keyword, _)) if line.ends_with('{') => keyword,
        Some(("import", rest)) if rest.starts_with("public ") => "import public",
        _ => "",
    }
}

/// The messages of a scope that are not printed yet. A map or a group declares its message where
/// the field stands.
type Pending = VecDeque<MessageDescriptor>;

struct Printer<'a> {
    file: &'a FileDescriptor,
    explicit_entries: &'a BTreeSet<String>,
    out: String,
    depth: usize,
}

impl Printer<'_> {
    fn file(&mut self) -> Result<()> {
        let file = self.file;
        let proto = self.file.file_descriptor_proto();
        self.line(&format!(
            "syntax = \"{}\";",
            proto.syntax.as_deref().unwrap_or("proto2")
        ))?;
        if !proto.package().is_empty() {
            self.line(&format!("package {};", proto.package()))?;
        }

        for (name, index) in proto.dependency.iter().zip(0..) {
            let public = if proto.public_dependency.contains(&index) {
                "public "
            } else {
                ""
            };
            let weak = if proto.weak_dependency.contains(&index) {
                "weak "
            } else {
                ""
            };
            self.line(&format!(
                "import {public}{weak}{};",
                quoted(name.as_bytes())
            ))?;
        }

        self.option_statements(&file.options())?;
        self.declarations(
            file.extensions().collect(),
            file.messages().collect(),
            file.enums().collect(),
        )?;
        file.services().try_for_each(|it| self.service(&it))
    }

    /// Prints a scope's extensions, its messages that are still pending, and its enums.
    fn declarations(
        &mut self,
        extensions: Vec<ExtensionDescriptor>,
        mut pending: Pending,
        enums: Vec<EnumDescriptor>,
    ) -> Result<()> {
        // kafkajs's client takes the first declaration for the record's message.
        if !extensions.iter().any(|it| it.is_group()) {
            self.messages(pending.len(), &mut pending)?;
        }
        for it in extensions {
            let proto = it.field_descriptor_proto();
            self.messages_before(proto, &it.kind(), &mut pending)?;
            self.open(&format!("extend {}", proto.extendee()))?;
            self.field(
                proto,
                &it.kind(),
                &it.default_value(),
                &it.options(),
                &mut pending,
            )?;
            self.close()?;
        }
        self.messages(pending.len(), &mut pending)?;
        enums.iter().try_for_each(|it| self.enumeration(it))
    }

    fn message(&mut self, head: &str, message: &MessageDescriptor) -> Result<()> {
        let proto = message.descriptor_proto();
        let mut pending = message.child_messages().collect();
        self.open(head)?;
        self.option_statements(&message.options())?;

        for field in proto
            .field
            .iter()
            .filter_map(|it| message.get_field(it.number() as u32))
        {
            // All fields of a oneof are printed where its first field stands.
            let oneof = real_oneof(&field);
            let fields: Vec<FieldDescriptor> = match &oneof {
                Some(oneof) if oneof.fields().next().as_ref() != Some(&field) => continue,
                Some(oneof) => oneof.fields().collect(),
                None => vec![field],
            };
            if let Some(first) = fields.iter().find(|it| it.is_group() || it.is_map()) {
                self.messages_before(first.field_descriptor_proto(), &first.kind(), &mut pending)?;
            }
            if let Some(oneof) = &oneof {
                self.open(&format!("oneof {}", oneof.name()))?;
                self.option_statements(&oneof.options())?;
            }
            for it in fields {
                self.field(
                    it.field_descriptor_proto(),
                    &it.kind(),
                    &it.default_value(),
                    &it.options(),
                    &mut pending,
                )?;
            }
            if oneof.is_some() {
                self.close()?;
            }
        }

        for it in &proto.extension_range {
            self.range(
                "extensions",
                it.start(),
                it.end().saturating_sub(1),
                FIELD_NUMBER_MAX,
            )?;
        }
        for it in &proto.reserved_range {
            self.range(
                "reserved",
                it.start(),
                it.end().saturating_sub(1),
                FIELD_NUMBER_MAX,
            )?;
        }
        self.reserved_names(&proto.reserved_name)?;
        self.declarations(
            message.child_extensions().collect(),
            pending,
            message.child_enums().collect(),
        )?;
        self.close()
    }

    /// Prints the messages that come before the one that a field declares.
    fn messages_before(
        &mut self,
        field: &FieldDescriptorProto,
        kind: &Kind,
        pending: &mut Pending,
    ) -> Result<()> {
        let count = self
            .declared_by(field, kind)
            .and_then(|declared| pending.iter().position(|it| it == declared));
        self.messages(count.unwrap_or(0), pending)
    }

    /// The message that the syntax of a group or a map would declare for this field.
    fn declared_by<'k>(
        &self,
        field: &FieldDescriptorProto,
        kind: &'k Kind,
    ) -> Option<&'k MessageDescriptor> {
        kind.as_message().filter(|it| {
            if field.r#type() == Type::Group {
                return it.name().to_ascii_lowercase() == field.name();
            }
            it.is_map_entry()
                && !self.explicit_entries.contains(it.full_name())
                && it.child_messages().len() + it.child_enums().len() + it.child_extensions().len()
                    == 0
                && field.label() == Label::Repeated
                && field.extendee.is_none()
                && it.name() == camel_case(&format!("_{}Entry", field.name()))
        })
    }

    fn messages(&mut self, count: usize, pending: &mut Pending) -> Result<()> {
        pending
            .drain(..count)
            .try_for_each(|it| self.message(&format!("message {}", it.name()), &it))
    }

    fn field(
        &mut self,
        field: &FieldDescriptorProto,
        kind: &Kind,
        default: &Value,
        options: &DynamicMessage,
        pending: &mut Pending,
    ) -> Result<()> {
        let mut settings = self.options(options)?;
        if field.default_value.is_some() {
            settings.insert(0, format!("default = {}", literal(default, kind)?));
        }
        if field.json_name() != camel_case(field.name()) {
            settings.push(format!(
                "json_name = {}",
                quoted(field.json_name().as_bytes())
            ));
        }

        let label = match field.label() {
            Label::Repeated => "repeated ",
            Label::Required => "required ",
            _ if field.proto3_optional() => "optional ",
            _ if self.file.syntax() == Syntax::Proto2 && field.oneof_index.is_none() => "optional ",
            _ => "",
        };
        let tail = format!("= {}{}", field.number(), bracketed(&settings));
        let is_group = field.r#type() == Type::Group;

        let head = match pending.pop_front_if(|it| self.declared_by(field, kind) == Some(it)) {
            Some(declared) if is_group => {
                return self.message(
                    &format!("{label}group {} {tail}", declared.name()),
                    &declared,
                );
            }
            Some(declared) => format!(
                "map<{:?}, {}>",
                declared.map_entry_key_field().kind(),
                type_name(&declared.map_entry_value_field().kind())
            ),
            None if is_group => {
                return Err(format!(
                    "The group {kind:?} cannot be printed in its place."
                ));
            }
            None => format!("{label}{}", type_name(kind)),
        };
        self.line(&format!("{head} {} {tail};", field.name()))
    }

    fn enumeration(&mut self, enumeration: &EnumDescriptor) -> Result<()> {
        let proto = enumeration.enum_descriptor_proto();
        self.open(&format!("enum {}", proto.name()))?;
        self.option_statements(&enumeration.options())?;
        for it in proto
            .value
            .iter()
            .filter_map(|it| enumeration.get_value_by_name(it.name()))
        {
            self.line(&format!(
                "{} = {}{};",
                it.name(),
                it.number(),
                bracketed(&self.options(&it.options())?)
            ))?;
        }
        proto
            .reserved_range
            .iter()
            .try_for_each(|it| self.range("reserved", it.start(), it.end(), i32::MAX))?;
        self.reserved_names(&proto.reserved_name)?;
        self.close()
    }

    fn service(&mut self, service: &ServiceDescriptor) -> Result<()> {
        self.open(&format!("service {}", service.name()))?;
        self.option_statements(&service.options())?;
        for method in service.methods() {
            let side = |streams, it: MessageDescriptor| {
                format!(
                    "({}.{})",
                    if streams { "stream " } else { "" },
                    it.full_name()
                )
            };
            let input = side(method.is_client_streaming(), method.input());
            let output = side(method.is_server_streaming(), method.output());
            self.open(&format!("rpc {}{input} returns {output}", method.name()))?;
            self.option_statements(&method.options())?;
            self.close()?;
        }
        self.close()
    }

    fn range(&mut self, keyword: &str, first: i32, last: i32, max: i32) -> Result<()> {
        self.line(&match last {
            _ if last == first => format!("{keyword} {first};"),
            _ if last >= max => format!("{keyword} {first} to max;"),
            _ => format!("{keyword} {first} to {last};"),
        })
    }

    fn reserved_names(&mut self, names: &[String]) -> Result<()> {
        names
            .iter()
            .try_for_each(|it| self.line(&format!("reserved {};", quoted(it.as_bytes()))))
    }

    fn option_statements(&mut self, options: &DynamicMessage) -> Result<()> {
        self.options(options)?
            .iter()
            .try_for_each(|it| self.line(&format!("option {it};")))
    }

    /// The options as `name = value`. An extension's name gets a leading dot if an inner part of
    /// the file's package would shadow its first part.
    fn options(&self, options: &DynamicMessage) -> Result<Vec<String>> {
        settings(options, " =", &|name| {
            let mut scopes = self.file.package_name().split('.').skip(1);
            let is_shadowed = scopes.any(|it| name.split('.').next() == Some(it));
            format!("({}{name})", if is_shadowed { "." } else { "" })
        })
    }

    fn open(&mut self, head: &str) -> Result<()> {
        self.line(&format!(
            "{}{head} {{",
            if self.depth == 0 { "\n" } else { "" }
        ))?;
        self.depth += 1;
        Ok(())
    }

    fn close(&mut self) -> Result<()> {
        self.depth -= 1;
        self.line("}")
    }

    fn line(&mut self, line: &str) -> Result<()> {
        self.out.extend([&"  ".repeat(self.depth), line, "\n"]);
        check_length(self.out.len())
    }
}

fn type_name(kind: &Kind) -> String {
    format!(
        "{}{kind:?}",
        if matches!(kind, Kind::Message(_) | Kind::Enum(_)) {
            "."
        } else {
            ""
        }
    )
}

fn bracketed(settings: &[String]) -> String {
    if settings.is_empty() {
        String::new()
    } else {
        format!(" [{}]", settings.join(", "))
    }
}

/// An assignment for each value in a message of options. prost-reflect's text format is not used,
/// because it prints maps in no fixed order.
fn settings(
    message: &DynamicMessage,
    sign: &str,
    extension: &dyn Fn(&str) -> String,
) -> Result<Vec<String>> {
    if let Some(unknown) = message.unknown_fields().next() {
        let number = unknown.number();
        let owner = message.descriptor();
        return Err(format!(
            "No import declares the option with the number {number} in {}.",
            owner.name()
        ));
    }

    let fields = message.fields().map(|(it, value)| match it.kind() {
        Kind::Message(group) if it.is_group() => (group.name().to_owned(), it.kind(), value),
        kind => (it.name().to_owned(), kind, value),
    });
    let extensions = message
        .extensions()
        .map(|(it, value)| (extension(it.full_name()), it.kind(), value));

    let mut all = Vec::new();
    let mut length = 0;
    for (name, kind, value) in fields.chain(extensions) {
        let start = all.len();
        let mut add = |text: String| {
            length += name.len() + text.len();
            all.push(format!("{name}{sign} {text}"));
            check_length(length)
        };
        match (value, &kind) {
            (Value::List(items), _) => items.iter().try_for_each(|it| add(literal(it, &kind)?))?,
            (Value::Map(map), Kind::Message(entry)) => {
                for (key, value) in map {
                    let value = literal(value, &entry.map_entry_value_field().kind())?;
                    add(format!(
                        "{{ key: {}, value: {value} }}",
                        literal(&key.clone().into(), &kind)?
                    ))?;
                }
                all[start..].sort();
            }
            _ => add(literal(value, &kind)?)?,
        }
    }
    Ok(all)
}

fn literal(value: &Value, kind: &Kind) -> Result<String> {
    Ok(match value {
        Value::Bool(it) => it.to_string(),
        Value::I32(it) => it.to_string(),
        Value::I64(it) => it.to_string(),
        Value::U32(it) => it.to_string(),
        Value::U64(it) => it.to_string(),
        Value::F32(it) => format!("{it:?}").to_ascii_lowercase(),
        Value::F64(it) => format!("{it:?}").to_ascii_lowercase(),
        Value::String(it) => quoted(it.as_bytes()),
        Value::Bytes(it) => quoted(it),
        Value::EnumNumber(number) => {
            let named = kind.as_enum().and_then(|it| it.get_value(*number));
            named.map_or_else(|| number.to_string(), |it| it.name().into())
        }
        Value::Message(it) => format!(
            "{{ {} }}",
            settings(it, ":", &|name| format!("[{name}]"))?.join(", ")
        ),
        Value::List(_) | Value::Map(_) => {
            return Err("A repeated field cannot have a default value.".into());
        }
    })
}

fn quoted(bytes: &[u8]) -> String {
    let octal = |byte: u8| format!("\\{byte:03o}");
    let mut out = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for it in chunk.valid().chars() {
            match it {
                '"' | '\\' | '\n' | '\r' | '\t' => out.extend(it.escape_default()),
                _ if it.is_control() => out.extend(it.to_string().bytes().map(octal)),
                _ => out.push(it),
            }
        }
        out.extend(chunk.invalid().iter().copied().map(octal));
    }
    out + "\""
}

/// Limits the printed text, which full names and indentation make longer than its source.
fn check_length(length: usize) -> Result<()> {
    if length > SCHEMA_BYTES_MAX {
        Err("The schema is too large with its names in full.".into())
    } else {
        Ok(())
    }
}
