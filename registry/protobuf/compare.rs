//! Compatibility, by the rules of Protobuf's guide to updating a message and of Confluent's
//! documentation.

use std::collections::{BTreeMap, BTreeSet};

use prost_reflect::{FieldDescriptor, FileDescriptor, Kind, MessageDescriptor};

use super::mapping::real_oneof;
use super::{declared, local_name};
use crate::format::Problem;

const PROBLEMS_MAX: usize = 100;

pub fn problems(reader: &FileDescriptor, writer: &FileDescriptor) -> Vec<Problem> {
    let mut comparison = Comparison::default();
    let read = reader.package_name();
    let written = writer.package_name();
    if read != written {
        let message = format!("The reader's package is '{read}', but the writer's is '{written}'.");
        return vec![Problem {
            code: "PACKAGE_CHANGED",
            path: "package".into(),
            message,
        }];
    }

    for written in declared(writer) {
        match reader
            .parent_pool()
            .get_message_by_name(written.full_name())
        {
            Some(read) if read.parent_file() == *reader => comparison.pending.push((read, written)),
            _ => {
                let path = local_name(&written);
                comparison.add(
                    "MESSAGE_REMOVED",
                    path,
                    format!("The reader lacks the writer's message {path}."),
                );
            }
        }
    }

    comparison.pending.reverse();
    let mut seen = BTreeSet::new();
    while let Some((read, written)) = comparison.pending.pop() {
        if seen.insert(written.full_name().to_owned()) {
            comparison.fields(&read, &written);
            comparison.oneofs(&read, &written);
        }
    }
    comparison.problems
}

#[derive(Default)]
struct Comparison {
    /// The reader's and the writer's messages of one name, including the imported ones that fields
    /// use.
    pending: Vec<(MessageDescriptor, MessageDescriptor)>,
    problems: Vec<Problem>,
}

impl Comparison {
    fn fields(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        for read in reader.fields() {
            let written = writer.get_field(read.number());
            if read.is_required() && !written.as_ref().is_some_and(|it| it.is_required()) {
                self.report_field(
                    "REQUIRED_FIELD_ADDED",
                    &read,
                    "is required by the reader, but not by the writer",
                );
            }
            if let Some(written) = written
                && let Some(code) = self.type_change(&read, &written)
            {
                let text = format!(
                    "is {} for the reader, but {} for the writer",
                    type_of(&read),
                    type_of(&written)
                );
                self.report_field(code, &read, &text);
            }
        }
        for written in writer
            .fields()
            .filter(|it| it.is_required() && reader.get_field(it.number()).is_none())
        {
            self.report_field(
                "REQUIRED_FIELD_REMOVED",
                &written,
                "is required by the writer, but the reader lacks it",
            );
        }
    }

    /// The code of the problem, if the field's type has changed incompatibly. Messages of the same
    /// name are queued for a comparison of their own.
    fn type_change(
        &mut self,
        read: &FieldDescriptor,
        written: &FieldDescriptor,
    ) -> Option<&'static str> {
        match (read.kind(), written.kind()) {
            _ if read.is_group() != written.is_group() => Some("FIELD_KIND_CHANGED"),
            // An entry is named after its field, which may be renamed.
            (Kind::Message(read_type), Kind::Message(written_type))
                if read.is_map() && written.is_map() =>
            {
                read_type
                    .fields()
                    .zip(written_type.fields())
                    .find_map(|(read, written)| self.type_change(&read, &written))
            }
            (Kind::Message(read_type), Kind::Message(written_type))
                if read_type.full_name() == written_type.full_name() =>
            {
                self.pending.push((read_type, written_type));
                None
            }
            (Kind::Message(_), Kind::Message(_)) => Some("FIELD_NAMED_TYPE_CHANGED"),
            (Kind::Message(_), _) | (_, Kind::Message(_)) => Some("FIELD_KIND_CHANGED"),
            (read_type, written_type)
                if scalar_family(&read_type) != scalar_family(&written_type) =>
            {
                Some("FIELD_SCALAR_KIND_CHANGED")
            }
            (Kind::String | Kind::Bytes, _) => None,
            _ => (written.is_list() && !read.is_list()).then_some("FIELD_NUMERIC_LABEL_CHANGED"),
        }
    }

    fn oneofs(&mut self, reader: &MessageDescriptor, writer: &MessageDescriptor) {
        let oneof_in = |message: &MessageDescriptor, field: &FieldDescriptor| {
            real_oneof(&message.get_field(field.number())?)
        };
        let by_name: BTreeMap<_, _> = reader
            .oneofs()
            .map(|it| (it.name().to_owned(), it))
            .collect();

        for written in writer.oneofs().filter(|it| !it.is_synthetic()) {
            // A oneof may be renamed, or removed as a whole.
            let renamed = || written.fields().find_map(|it| oneof_in(reader, &it));
            let Some(read) = by_name.get(written.name()).cloned().or_else(renamed) else {
                continue;
            };
            for field in written
                .fields()
                .filter(|it| oneof_in(reader, it).as_ref() != Some(&read))
            {
                self.report_field(
                    "ONEOF_FIELD_REMOVED",
                    &field,
                    &format!("is missing in the reader's oneof {}", read.name()),
                );
            }
        }

        for read in reader.oneofs() {
            let existing = read.fields().find_map(|it| oneof_in(writer, &it));

            // A new oneof may take in one of the writer's fields, and an existing oneof none.
            let (code, allowed) = if existing.is_some() {
                ("FIELD_MOVED_TO_EXISTING_ONEOF", 0)
            } else {
                ("MULTIPLE_FIELDS_MOVED_TO_ONEOF", 1)
            };
            let common = read
                .fields()
                .filter(|it| writer.get_field(it.number()).is_some());
            for field in common
                .filter(|it| existing.is_none() || oneof_in(writer, it) != existing)
                .skip(allowed)
            {
                let text = format!(
                    "shares the reader's oneof {} with a field that the writer can set too",
                    read.name()
                );
                self.report_field(code, &field, &text);
            }
        }
    }

    fn report_field(&mut self, code: &'static str, field: &FieldDescriptor, text: &str) {
        let path = format!("{}.{}", local_name(field.parent_message()), field.name());
        self.add(
            code,
            &path,
            format!("The field {path} (number {}) {text}.", field.number()),
        );
    }

    fn add(&mut self, code: &'static str, path: &str, message: String) {
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(Problem {
                code,
                path: path.into(),
                message,
            });
        }
    }
}

/// Maps the scalar types that can read each other's values to the same type.
fn scalar_family(kind: &Kind) -> &Kind {
    match kind {
        Kind::Int32 | Kind::Uint32 | Kind::Uint64 | Kind::Bool | Kind::Enum(_) => &Kind::Int64,
        Kind::Sint32 => &Kind::Sint64,
        Kind::Sfixed32 => &Kind::Fixed32,
        Kind::Sfixed64 => &Kind::Fixed64,
        Kind::String => &Kind::Bytes,
        other => other,
    }
}

fn type_of(field: &FieldDescriptor) -> String {
    match field.kind() {
        Kind::Message(it) if field.is_map() => {
            format!(
                "map<{:?}, {:?}>",
                it.map_entry_key_field().kind(),
                it.map_entry_value_field().kind()
            )
        }
        kind if field.is_group() => format!("group {kind:?}"),
        kind if field.is_list() => format!("repeated {kind:?}"),
        kind => format!("{kind:?}"),
    }
}
