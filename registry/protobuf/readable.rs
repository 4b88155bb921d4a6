//! What can be read of a record without its schema.

use prost_reflect::Kind;
use prost_reflect::prost::encoding::WireType;

use super::decode::Decoder;
use super::mapping::ValueError;
use super::wire::{Entry, bits, needs_indexes, read_indexes};

/// If the bytes are a message with fields, returns it as JSON with the field numbers as keys.
/// Fixed-width numbers are in hex, as they may be floats.
pub fn readable(mut bytes: &[u8], has_indexes: bool) -> Option<String> {
    if has_indexes && needs_indexes(bytes) {
        read_indexes(&mut bytes)?;
    }
    let mut out = Decoder::default();
    let entries = out
        .budget
        .entries(&[bytes])
        .ok()
        .filter(|it| !it.is_empty())?;
    message(&mut out, &entries).and_then(|()| out.finish()).ok()
}

fn message(out: &mut Decoder, entries: &[Entry]) -> Result<(), ValueError> {
    out.nested(b"{}", &mut |out| {
        entries
            .chunk_by(|a, b| a.number == b.number)
            .try_for_each(|field_entries| {
                out.key(&field_entries[0].number.to_string())?;
                match field_entries {
                    [one] => value(out, one),
                    _ => out.nested(b"[]", &mut |out| {
                        field_entries.iter().try_for_each(|it| value(out, it))
                    }),
                }
            })
    })
}

fn value(out: &mut Decoder, entry: &Entry) -> Result<(), ValueError> {
    let bits = bits(entry.value, entry.wire);
    let text = |allowed_controls: &str| {
        str::from_utf8(entry.value).ok().filter(|text| {
            text.chars()
                .all(|it| !it.is_control() || allowed_controls.contains(it))
        })
    };
    match entry.wire {
        WireType::Varint => out.put(&(bits as i64)),
        WireType::ThirtyTwoBit => out.string(&format!("{bits:#010x}")),
        WireType::SixtyFourBit => out.string(&format!("{bits:#018x}")),
        WireType::LengthDelimited if text("").is_some() => out.value(&Kind::String, entry.value),
        // The byte of a line feed is also the most common tag. So bytes with such control
        // characters count as text only if they are not a message.
        _ => match out.budget.entries(&[entry.value]) {
            Ok(entries) => message(out, &entries),
            Err(_) => out.value(
                if text("\t\n\r").is_some() {
                    &Kind::String
                } else {
                    &Kind::Bytes
                },
                entry.value,
            ),
        },
    }
}
