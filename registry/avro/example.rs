//! Makes an example value for a user to fill in. It is written in binary and then decoded, so that
//! it looks like any other record.

use super::Schema;
use super::decimal::Content;
use super::decode::decode;
use super::encode::Encoder;
use super::types::{Id, Type};
use crate::format::DEPTH_MAX;

/// After this many values, what is optional stays empty.
const DETAILED_VALUES_MAX: usize = 500;

pub fn example(schema: &Schema) -> Option<String> {
    let mut example = Example {
        encoder: Encoder::new(&schema.types, 0),
        ancestors: Vec::new(),
        values: 0,
    };
    example.value(schema.root)?;
    decode(schema, &example.encoder.out).ok()
}

struct Example<'a> {
    encoder: Encoder<'a>,
    /// The types around the current one.
    ancestors: Vec<Id>,
    values: usize,
}

impl Example<'_> {
    /// Writes an example of a type. Returns `None` if the type is nested in itself.
    fn value(&mut self, id: Id) -> Option<()> {
        self.encoder.spend(256).ok()?;
        if self.ancestors.contains(&id) || self.ancestors.len() > DEPTH_MAX {
            return None;
        }
        self.values += 1;
        self.ancestors.push(id);
        let result = self.write(&self.encoder.types[id]);
        self.ancestors.pop();
        result
    }

    fn write(&mut self, value_type: &Type) -> Option<()> {
        let is_detailed = self.values < DETAILED_VALUES_MAX;
        let zeros = match value_type {
            Type::Null => 0,
            Type::Float => 4,
            Type::Double => 8,
            Type::Fixed { size, .. } => *size,
            Type::Bytes(Content::Decimal(_)) => {
                self.encoder.long(1);
                1
            }
            Type::Array(id) | Type::Map(id) if is_detailed => {
                self.attempt(|this| {
                    this.encoder.long(1);
                    if matches!(value_type, Type::Map(_)) {
                        this.encoder.sized(b"key");
                    }
                    this.value(*id)
                });
                1
            }
            Type::Record { fields, .. } => {
                return fields.iter().try_for_each(|field| {
                    self.attempt(|this| this.encoder.default_of(field, this.ancestors.len()).ok())
                        .or_else(|| self.value(field.id))
                });
            }
            Type::Union(union) => {
                let null = union.by_label.get("null").copied();
                let count = if is_detailed || null.is_none() {
                    union.branches.len()
                } else {
                    0
                };
                return (0..count)
                    .filter(|&position| Some(position) != null)
                    .chain(null)
                    .find_map(|position| {
                        self.attempt(|this| {
                            this.encoder.long(position as i64);
                            this.value(union.branches[position])
                        })
                    });
            }
            _ => 1,
        };
        self.encoder.spend(zeros).ok()?;
        self.encoder.out.extend(std::iter::repeat_n(0, zeros));
        Some(())
    }

    /// Calls `write`, and removes its output if it fails.
    fn attempt(&mut self, write: impl FnOnce(&mut Self) -> Option<()>) -> Option<()> {
        let start = self.encoder.out.len();
        let result = write(self);
        if result.is_none() {
            self.encoder.out.truncate(start);
        }
        result
    }
}
