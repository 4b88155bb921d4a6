//! Encodes JSON in Avro's binary encoding. The JSON is split one level at a time, without parsing
//! its numbers, so that they keep every digit.

use super::ValueError;
use super::decimal::{Content, Decimal, unscaled};
use super::types::{Field, Id, Positions, Shape, Type, Union, list};
use crate::format::{DEPTH_MAX, JSON_BYTES_MAX};
use crate::json_schema::text::excerpt;
use crate::number::{self, Float};
use serde::Deserialize;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

type Members<'a> = BTreeMap<String, &'a RawValue>;

pub(super) struct Encoder<'a> {
    pub types: &'a [Type],
    pub out: Vec<u8>,
    /// The work that may still be done, in bytes of JSON. Without a limit, nested unions and
    /// defaults could take exponential time.
    budget: usize,
    /// True while a default is encoded. There, a union's value has no label and belongs to the
    /// first branch that it fits.
    is_in_default: bool,
}

impl<'a> Encoder<'a> {
    pub fn new(types: &'a [Type], json_bytes: usize) -> Self {
        let budget = json_bytes
            .saturating_mul(256)
            .clamp(8 << 20, 20 * JSON_BYTES_MAX);
        Self {
            types,
            out: Vec::new(),
            budget,
            is_in_default: false,
        }
    }

    /// Encodes a value of the type `id`. `json` must be valid, and have no spaces around it.
    pub fn value(&mut self, id: Id, json: &str, depth: usize) -> Result<(), ValueError> {
        if depth > DEPTH_MAX {
            return Err(ValueError::too_deep());
        }
        self.spend(32 + json.len())?;

        let types = self.types;
        let wrong_type = || mismatch(&format!("of the type {}", types[id].describe(types)), json);
        match (&types[id], Shape::of(json)) {
            (Type::Null, Shape::Null) => {}
            (Type::Boolean, Shape::Boolean) => self.out.push((json == "true").into()),
            (Type::Int, Shape::Number) => {
                self.long(
                    integer(json)
                        .filter(|&long| i32::try_from(long).is_ok())
                        .ok_or_else(wrong_type)?,
                );
            }
            (Type::Long, Shape::Number) => self.long(integer(json).ok_or_else(wrong_type)?),
            (Type::Float, _) => self.out.extend(
                self.float::<f32>(json)
                    .ok_or_else(wrong_type)?
                    .to_le_bytes(),
            ),
            (Type::Double, _) => self.out.extend(
                self.float::<f64>(json)
                    .ok_or_else(wrong_type)?
                    .to_le_bytes(),
            ),
            (Type::String, Shape::String) => self.sized(read::<String>(json)?.as_bytes()),
            (Type::Bytes(content), _) => {
                self.bytes(json, *content).map(|bytes| self.sized(&bytes))?
            }
            (Type::Fixed { size, content, .. }, _) => match self.bytes(json, *content)? {
                bytes if bytes.len() == *size => self.out.extend(bytes),
                bytes => {
                    return Err(format!("must have {size} bytes, but has {}", bytes.len()).into());
                }
            },
            (
                Type::Enum {
                    symbols, positions, ..
                },
                Shape::String,
            ) => {
                let unknown_symbol = || {
                    mismatch(
                        &format!("one of {}", list(symbols.iter().map(String::as_str))),
                        json,
                    )
                };
                self.long(
                    *positions
                        .get(&read::<String>(json)?)
                        .ok_or_else(unknown_symbol)? as i64,
                );
            }
            (
                Type::Record {
                    fields, positions, ..
                },
                Shape::Object,
            ) => {
                self.record(fields, positions, &read(json)?, depth + 1)?;
            }
            (Type::Array(id), Shape::Array) => {
                let items: Vec<&RawValue> = read(json)?;
                self.begin_block(items.len());
                for (index, item) in items.iter().enumerate() {
                    self.value(*id, item.get(), depth + 1)
                        .map_err(|error| error.in_item(index))?;
                }
                self.long(0);
            }
            (Type::Map(id), Shape::Object) => {
                let mut entries = Vec::from_iter(read::<Members>(json)?);
                // The values are slices of `json`, so this restores their order.
                entries.sort_unstable_by_key(|(_, value)| value.get().as_ptr());
                self.begin_block(entries.len());
                for (key, value) in entries {
                    self.sized(key.as_bytes());
                    self.value(*id, value.get(), depth + 1)
                        .map_err(|error| error.in_field(&key))?;
                }
                self.long(0);
            }
            (Type::Union(union), _) => self.union(union, json, depth)?.ok_or_else(wrong_type)?,
            _ => return Err(wrong_type()),
        }
        Ok(())
    }

    pub fn default_of(&mut self, field: &Field, depth: usize) -> Result<(), ValueError> {
        let default = field
            .default
            .as_ref()
            .ok_or("is missing, and has no default")?;
        let was_in_default = std::mem::replace(&mut self.is_in_default, true);
        let result = self.value(field.id, default, depth);
        self.is_in_default = was_in_default;
        self.spend(0)?;
        result.map_err(|_| {
            format!(
                "is missing, and its default {} is invalid",
                excerpt(default)
            )
            .into()
        })
    }

    pub fn long(&mut self, long: i64) {
        let mut zigzag = ((long << 1) ^ (long >> 63)) as u64;
        while zigzag >= 0x80 {
            self.out.push(zigzag as u8 | 0x80);
            zigzag >>= 7;
        }
        self.out.push(zigzag as u8);
    }

    /// Writes bytes with their length before them.
    pub fn sized(&mut self, bytes: &[u8]) {
        self.long(bytes.len() as i64);
        self.out.extend(bytes);
    }

    pub fn spend(&mut self, work: usize) -> Result<(), ValueError> {
        self.budget = if self.out.len() > JSON_BYTES_MAX {
            0
        } else {
            self.budget.saturating_sub(work)
        };
        if self.budget == 0 {
            Err("is too large or too complex to encode".into())
        } else {
            Ok(())
        }
    }

    fn record(
        &mut self,
        fields: &[Field],
        positions: &Positions,
        members: &Members,
        depth: usize,
    ) -> Result<(), ValueError> {
        if let Some(unknown) = members
            .keys()
            .find(|&key| !positions.contains_key(key) && !self.is_in_default)
        {
            let names = list(fields.iter().map(|field| field.name.as_str()));
            return Err(
                ValueError::from(format!("is an unknown field. The fields are: {names}"))
                    .in_field(unknown),
            );
        }
        fields.iter().try_for_each(|field| {
            match members.get(&field.name) {
                Some(member) => self.value(field.id, member.get(), depth),
                None => self.default_of(field, depth),
            }
            .map_err(|error| error.in_field(&field.name))
        })
    }

    /// Encodes a union's value, with or without a label such as `{"string": …}`. Returns `None` if
    /// no branch has the value's shape.
    fn union(&mut self, union: &Union, json: &str, depth: usize) -> Result<Option<()>, ValueError> {
        let shape = match Shape::of(json) {
            // A string may also be meant for a numeric branch, as "NaN" or as the bytes of a
            // decimal.
            Shape::String if union.by_shape[Shape::String as usize].is_empty() => Shape::Number,
            shape => shape,
        };

        let may_have_label = shape == Shape::Object && !self.is_in_default;
        if may_have_label
            && let [(label, value)] = &Vec::from_iter(read::<Members>(json)?)[..]
            && let Some(&position) = union.by_label.get(label)
        {
            return self.branch(union, position, value.get(), depth).map(Some);
        }

        let candidates = match &union.by_shape[shape as usize][..] {
            _ if self.is_in_default => (0..union.branches.len()).collect(),
            &[only] => return self.branch(union, only, json, depth).map(Some),
            several => several.to_vec(),
        };
        self.spend(candidates.len())?;

        // Try each candidate. If none fits, report the error of the one that wrote the most bytes.
        let mut chosen = None;
        let mut closest: Option<(usize, ValueError)> = None;
        for position in candidates {
            let label = self.types[union.branches[position]].label();
            let start = self.out.len();
            if let Err(error) = self.branch(union, position, json, depth) {
                self.spend(256 + error.path.len() + error.reason.len())?;
                let progress = self.out.len() - start;
                self.out.truncate(start);
                closest = closest
                    .filter(|(best, _)| *best >= progress)
                    .or(Some((progress, error)));
            } else if !may_have_label {
                return Ok(Some(()));
            } else if let Some(first) = chosen.replace(label) {
                // Records with the same fields, such as Created and Deleted, mean different things.
                return Err(format!(
                    "fits both {first} and {label}. Choose one, as in {{\"{first}\": …}}"
                )
                .into());
            }
        }

        match closest {
            Some((_, error)) if chosen.is_none() => Err(error),
            _ => Ok(chosen.map(drop)),
        }
    }

    fn branch(
        &mut self,
        union: &Union,
        position: usize,
        json: &str,
        depth: usize,
    ) -> Result<(), ValueError> {
        self.long(position as i64);
        self.value(union.branches[position], json, depth)
    }

    fn float<T: Float>(&self, json: &str) -> Option<T> {
        match json {
            "\"NaN\"" | "\"Infinity\"" | "\"-Infinity\"" => json.trim_matches('"').parse().ok(),
            // Every reader rounds a default in the same way.
            _ if self.is_in_default => json.parse().ok().filter(|&it: &T| it.into().is_finite()),
            _ => number::float(json),
        }
    }

    fn bytes(&mut self, json: &str, content: Content) -> Result<Vec<u8>, ValueError> {
        match (content, Shape::of(json)) {
            (
                Content::Decimal(
                    decimal @ Decimal {
                        precision, scale, ..
                    },
                ),
                Shape::Number,
            ) => {
                self.spend(precision)?;
                let whole = precision - scale;
                let expected = || {
                    format!(
                        "a decimal of at most {whole} digits before the point and {scale} after it"
                    )
                };
                decimal
                    .bytes(json)
                    .ok_or_else(|| mismatch(&expected(), json))
            }
            // In Avro's JSON encoding, "12.5" would be the four bytes of a very different number.
            (Content::Decimal(_), Shape::String) if is_text(json) => Err(mismatch(
                "a number without quotes, or its bytes as \\u00XX escapes",
                json,
            )),
            (Content::Numbers, Shape::String) if is_text(json) => {
                Err(mismatch("bytes as \\u00XX escapes", json))
            }
            (Content::Decimal(_), shape) if shape != Shape::String => {
                Err(mismatch("a decimal number", json))
            }
            _ => read::<String>(json)
                .ok()
                .and_then(|text| text.chars().map(|c| u8::try_from(c).ok()).collect())
                .ok_or_else(|| mismatch("a string of bytes, from \\u0000 to \\u00ff", json)),
        }
    }

    fn begin_block(&mut self, count: usize) {
        if count > 0 {
            self.long(count as i64);
        }
    }
}

fn read<'a, T: Deserialize<'a>>(json: &'a str) -> Result<T, ValueError> {
    // The syntax and the shape are known to be right, but a string may have half of a surrogate
    // pair.
    serde_json::from_str(json).map_err(|_| "is not valid Unicode".into())
}

fn integer(json: &str) -> Option<i64> {
    json.parse()
        .ok()
        .or_else(|| unscaled(json, 0, 19)?.parse().ok())
}

/// Whether a string could be meant as text. It is not if all of it is escaped, if it has a control
/// character besides white space, or if it has only accented letters, which are the bytes of small
/// negative numbers.
fn is_text(json: &str) -> bool {
    let Ok(text) = read::<String>(json) else {
        return false;
    };
    json.len() != 2 + text.chars().count().saturating_mul("\\u0000".len())
        && !text.contains(|c: char| c.is_control() && !c.is_whitespace())
        && !text.chars().all(|c| matches!(c, 'À'..='ÿ'))
}

fn mismatch(expected: &str, json: &str) -> ValueError {
    format!(
        "must be {expected}, but is {}",
        excerpt(json).replace(char::is_control, " ")
    )
    .into()
}
