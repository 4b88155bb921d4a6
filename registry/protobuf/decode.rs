//! From a record to JSON. Fields without presence are shown with their defaults too.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use prost_reflect::prost::encoding::WireType;
use prost_reflect::prost_types::{Duration, Timestamp};
use prost_reflect::{Kind, MessageDescriptor};
use serde::Serialize;

use super::mapping::{
    Field, Shape, TYPE, UNKNOWN, ValueError, camel_case, has_null, held, shape, snake_case,
};
use super::wire::{Budget, Entry, bits, nesting, take};
use crate::format::JSON_BYTES_MAX;

type Result<T = ()> = std::result::Result<T, ValueError>;

pub fn decode(
    message: &MessageDescriptor,
    bytes: &[u8],
    keeps_names: bool,
) -> super::Result<String> {
    let mut decoder = Decoder {
        keeps_names,
        ..Decoder::default()
    };
    decoder
        .message(message, &[bytes])
        .and_then(|()| decoder.finish())
        .map_err(|it| it.sentence(message))
}

#[derive(Default)]
pub struct Decoder {
    pub budget: Budget,
    out: Vec<u8>,
    depth: usize,
    /// Fields are named as in the file, instead of in camel case.
    keeps_names: bool,
}

impl Decoder {
    fn message(&mut self, message: &MessageDescriptor, parts: &[&[u8]]) -> Result {
        let shape = shape(message);
        if shape == Shape::Object {
            return self.nested(b"{}", &mut |this| this.members(message, parts));
        }
        let entries = self.known_entries(&Kind::Message(message.clone()), parts)?;
        let last = |number| {
            numbered(&entries, number)
                .last()
                .map_or(&[][..], |it| it.value)
        };
        let time = || {
            (
                bits(last(1), WireType::Varint) as i64,
                bits(last(2), WireType::Varint) as i32,
            )
        };
        match shape {
            Shape::Wrapper(field) => self.field(&(&field).into(), &entries),
            Shape::Any => self.nested(b"{}", &mut |this| {
                this.any(message, text(last(1))?, last(2))
            }),
            Shape::Timestamp => match time() {
                // The years 1 to 9999.
                (seconds @ -62_135_596_800..=253_402_300_799, nanos @ 0..=999_999_999) => {
                    self.string(&Timestamp { seconds, nanos }.to_string())
                }
                _ => Err("the timestamp is out of range".into()),
            },
            Shape::Duration => match time() {
                (
                    seconds @ -315_576_000_000..=315_576_000_000,
                    nanos @ -999_999_999..=999_999_999,
                ) if seconds.signum() * i64::from(nanos) >= 0 => {
                    self.string(&Duration { seconds, nanos }.to_string())
                }
                _ => Err("the duration is out of range".into()),
            },
            Shape::FieldMask => {
                let paths = entries.iter().map(|it| match text(it.value)? {
                    path if !path.is_empty()
                        && !path.contains(',')
                        && snake_case(&camel_case(path)) == path =>
                    {
                        Ok(camel_case(path))
                    }
                    _ => Err("a path of the field mask is not in snake case".into()),
                });
                self.string(&paths.collect::<Result<Vec<_>>>()?.join(","))
            }
            _ => match entries
                .iter()
                .max_by_key(|it| it.whole.as_ptr())
                .and_then(|it| message.get_field(it.number))
            {
                Some(field) => self.field(&(&field).into(), numbered(&entries, field.number())),
                None => self.put(&()),
            },
        }
    }

    /// For the messages whose JSON has no place for unknown fields.
    fn known_entries<'a>(&mut self, kind: &Kind, parts: &[&'a [u8]]) -> Result<Vec<Entry<'a>>> {
        let entries = self.budget.entries(parts)?;
        let wire = |number| Some(kind.as_message()?.get_field(number)?.kind().wire_type());
        match entries.iter().find(|it| wire(it.number) != Some(it.wire)) {
            Some(entry) => {
                Err(format!("the field number {} does not fit {kind:?}", entry.number).into())
            }
            None => Ok(entries),
        }
    }

    fn any(&mut self, any: &MessageDescriptor, url: &str, bytes: &[u8]) -> Result {
        if !url.is_empty() {
            self.key(TYPE)?;
            self.string(url)?;
        }
        match held(any, url) {
            Some(message) if shape(&message) == Shape::Object => self.members(&message, &[bytes]),
            Some(message) => self
                .key("value")
                .and_then(|()| self.message(&message, &[bytes])),
            None => self.unknown(bytes),
        }
    }

    fn members(&mut self, message: &MessageDescriptor, parts: &[&[u8]]) -> Result {
        let entries = self.budget.entries(parts)?;
        self.budget.spend(2 * message.fields().len())?;
        // Each field of a oneof clears the others, so only what follows the last one's latest rival
        // counts.
        let mut cleared = BTreeMap::new();
        for oneof in message.oneofs() {
            let lasts = || {
                oneof
                    .fields()
                    .filter_map(|it| numbered(&entries, it.number()).last())
            };
            let places = || lasts().map(|it| it.whole.as_ptr());
            let winner = places().max();
            if let Some(rival) = places().filter(|it| Some(*it) != winner).max() {
                cleared.extend(lasts().map(|it| (it.number, rival)));
            }
        }
        for field in message.fields() {
            let mut own = numbered(&entries, field.number());
            if let Some(rival) = cleared.get(&field.number()) {
                own = &own[own.partition_point(|it| it.whole.as_ptr() <= *rival)..];
            }
            if !own.is_empty() || !field.supports_presence() {
                let name = if self.keeps_names {
                    field.name()
                } else {
                    field.json_name()
                };
                self.member(name, &(&field).into(), own)?;
            } else if field.is_required() {
                return Err(format!("the required field {} is missing", field.name()).into());
            }
        }
        let mut unknown = Vec::new();
        for own in entries
            .chunk_by(|a, b| a.number == b.number)
            .filter(|it| message.get_field(it[0].number).is_none())
        {
            self.budget.spend(message.extensions().len())?;
            match message.get_extension(own[0].number) {
                Some(extension) => self.member(extension.json_name(), &(&extension).into(), own)?,
                None => own
                    .iter()
                    .for_each(|it| unknown.extend_from_slice(it.whole)),
            }
        }
        self.unknown(&unknown)
    }

    fn unknown(&mut self, bytes: &[u8]) -> Result {
        if bytes.is_empty() {
            Ok(())
        } else {
            self.key(UNKNOWN)
                .and_then(|()| self.value(&Kind::Bytes, bytes))
        }
    }

    fn member(&mut self, name: &str, field: &Field, entries: &[Entry]) -> Result {
        self.key(name)?;
        self.field(field, entries).map_err(|it| it.within(name))
    }

    fn field(&mut self, field: &Field, entries: &[Entry]) -> Result {
        let is_packed = |it: &Entry| {
            field.is_list
                && it.wire == WireType::LengthDelimited
                && it.wire != field.kind.wire_type()
        };
        if entries
            .iter()
            .any(|it| it.wire != field.wire && !is_packed(it))
        {
            return Err(format!("the record has another type than {:?} here", field.kind).into());
        }
        if let Some([key, value]) = field.map.as_deref() {
            // The last entry for a key counts.
            let mut map = BTreeMap::new();
            for entry in entries {
                let pair = self.known_entries(&field.kind, &[entry.value])?;
                let mut name = Self::default();
                name.field(key, numbered(&pair, 1))?;
                let name = name.finish()?;
                map.insert(
                    if name.starts_with('"') {
                        name
                    } else {
                        format!("\"{name}\"")
                    },
                    entry.value,
                );
            }
            self.nested(b"{}", &mut |this| {
                map.iter().try_for_each(|(name, bytes)| {
                    this.comma();
                    this.out.extend(name.bytes().chain(*b":"));
                    let pair = this.budget.entries(&[bytes])?;
                    this.field(value, numbered(&pair, 2))
                })
            })
        } else if field.is_list {
            self.nested(b"[]", &mut |this| {
                entries.iter().try_for_each(|entry| {
                    if !is_packed(entry) {
                        return this.value(&field.kind, entry.value);
                    }
                    let mut rest = entry.value;
                    while !rest.is_empty() {
                        this.value(&field.kind, take(&mut rest, field.wire)?)?;
                    }
                    Ok(())
                })
            })
        } else if let Kind::Message(message) = &field.kind {
            self.message(
                message,
                &entries.iter().map(|it| it.value).collect::<Vec<_>>(),
            )
        } else {
            self.value(&field.kind, entries.last().map_or(&[], |it| it.value))
        }
    }

    pub fn value(&mut self, kind: &Kind, bytes: &[u8]) -> Result {
        let bits = bits(bytes, kind.wire_type());
        let signed = |zigzag: u64| (zigzag >> 1) as i64 ^ -((zigzag & 1) as i64);
        let float = f32::from_bits(bits as u32);
        let double = f64::from_bits(bits);
        match kind {
            Kind::Message(message) => self.message(message, &[bytes]),
            Kind::String => self.string(text(bytes)?),
            Kind::Bytes => self
                .room(bytes.len())
                .and_then(|()| self.string(&BASE64_STANDARD.encode(bytes))),
            Kind::Bool => self.put(&(bits != 0)),
            Kind::Int32 | Kind::Sfixed32 => self.put(&(bits as i32)),
            Kind::Uint32 | Kind::Fixed32 => self.put(&(bits as u32)),
            Kind::Sint32 => self.put(&signed((bits as u32).into())),
            Kind::Int64 | Kind::Sfixed64 => self.string(&(bits as i64).to_string()),
            Kind::Uint64 | Kind::Fixed64 => self.string(&bits.to_string()),
            Kind::Sint64 => self.string(&signed(bits).to_string()),
            Kind::Float if float.is_finite() => self.put(&float),
            Kind::Double if double.is_finite() => self.put(&double),
            Kind::Float => self.string(&float.to_string().replace("inf", "Infinity")),
            Kind::Double => self.string(&double.to_string().replace("inf", "Infinity")),
            Kind::Enum(_) if has_null(kind) => self.put(&()),
            Kind::Enum(values) => match values.get_value(bits as i32) {
                Some(value) => self.string(value.name()),
                None => self.put(&(bits as i32)),
            },
        }
    }
}

/// Writing JSON within its limits.
impl Decoder {
    pub fn nested(
        &mut self,
        brackets: &[u8; 2],
        content: &mut dyn FnMut(&mut Self) -> Result,
    ) -> Result {
        self.depth += 1;
        nesting(self.depth)?;
        self.comma();
        self.out.push(brackets[0]);
        content(self)?;
        self.out.push(brackets[1]);
        self.depth -= 1;
        self.room(0)
    }

    pub fn key(&mut self, name: &str) -> Result {
        self.string(name).map(|()| self.out.push(b':'))
    }

    pub fn string(&mut self, text: &str) -> Result {
        // An escape takes up to six bytes.
        self.room(
            text.len().saturating_add(
                text.bytes()
                    .filter(|it| *it < b' ')
                    .count()
                    .saturating_mul(5),
            ),
        )?;
        self.put(&text)
    }

    pub fn put(&mut self, value: &impl Serialize) -> Result {
        self.comma();
        serde_json::to_writer(&mut self.out, value).map_err(|error| error.to_string())?;
        self.room(0)
    }

    pub fn finish(self) -> Result<String> {
        Ok(String::from_utf8(self.out).map_err(|error| error.to_string())?)
    }

    fn comma(&mut self) {
        if !matches!(self.out.last(), None | Some(b'{' | b'[' | b':')) {
            self.out.push(b',');
        }
    }

    fn room(&self, bytes: usize) -> Result {
        if self.out.len().saturating_add(bytes) > JSON_BYTES_MAX {
            return Err(format!("the JSON would be larger than {JSON_BYTES_MAX} bytes").into());
        }
        Ok(())
    }
}

fn numbered<'a, 'b>(entries: &'a [Entry<'b>], number: u32) -> &'a [Entry<'b>] {
    &entries[entries.partition_point(|it| it.number < number)
        ..entries.partition_point(|it| it.number <= number)]
}

fn text(bytes: &[u8]) -> Result<&str> {
    Ok(str::from_utf8(bytes).map_err(|_| "the string is not UTF-8")?)
}
