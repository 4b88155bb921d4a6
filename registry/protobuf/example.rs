//! Makes an example of a message in JSON, for a user to fill in.

use prost_reflect::{Kind, MessageDescriptor};

use super::decode::Decoder;
use super::mapping::{Shape, ValueError, shape};

/// Beyond this many fields, or `LEVELS_MAX` levels, only required fields are added.
const FIELDS_MAX: usize = 500;
const LEVELS_MAX: usize = 6;

pub fn example(message: &MessageDescriptor) -> String {
    let mut out = Decoder::default();
    let written = value(&mut out, &Kind::Message(message.clone()), &[], &mut 0);
    written
        .and_then(|()| out.finish())
        .unwrap_or_else(|_| "{}".into())
}

fn value(
    out: &mut Decoder,
    kind: &Kind,
    ancestors: &[&Kind],
    field_count: &mut usize,
) -> Result<(), ValueError> {
    let message = match kind {
        Kind::Message(message) if shape(message) == Shape::Object => message,
        Kind::Enum(values) => return out.string(values.default_value().name()),
        _ => return out.value(kind, &[]),
    };
    let ancestors = [ancestors, &[kind]].concat();
    out.budget.spend(FIELDS_MAX * message.fields().len())?;

    out.nested(b"{}", &mut |out| {
        for field in message.fields() {
            let kind = field.kind();
            let is_later_in_oneof = field
                .containing_oneof()
                .is_some_and(|it| it.fields().next().as_ref() != Some(&field));
            let is_full = *field_count >= FIELDS_MAX || ancestors.len() > LEVELS_MAX;
            if !field.is_required() && (is_later_in_oneof || is_full || ancestors.contains(&&kind))
            {
                continue;
            }

            *field_count += 1;
            out.key(field.json_name())?;
            if field.is_map() {
                out.nested(b"{}", &mut |_| Ok(()))?;
            } else if field.is_list() {
                out.nested(b"[]", &mut |out| value(out, &kind, &ancestors, field_count))?;
            } else {
                value(out, &kind, &ancestors, field_count)?;
            }
        }
        Ok(())
    })
}
