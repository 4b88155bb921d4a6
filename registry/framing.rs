//! How a key or value names its schema.
//!
//! A key or value begins with the byte 0 and the id (4 bytes, big-endian). Alternatively, a header
//! holds that prefix, or the byte 1 and a GUID (16 bytes). Protobuf's message indexes follow the id
//! or GUID, wherever that is.

use apache_avro::Uuid;

use crate::json_schema::text::compact;
use crate::protobuf;

/// How much of an unknown payload is searched for texts.
const SEARCHED_BYTES_MAX: usize = 1 << 20;
/// The shortest text that is shown. Shorter runs of printable bytes are mostly encoded numbers.
const TEXT_BYTES_MIN: usize = 3;

pub enum SchemaId {
    Id(u32),
    Guid(Uuid),
}

pub fn prefix(id: u32) -> Vec<u8> {
    [&[0][..], &id.to_be_bytes()].concat()
}

/// The schema's id, and the payload in two parts: what follows the id, and `bytes` if the id was in
/// the header.
pub fn split<'a>(bytes: &'a [u8], header: Option<&'a [u8]>) -> Option<(SchemaId, [&'a [u8]; 2])> {
    let (first, second) = header.map_or((bytes, &[][..]), |header| (header, bytes));
    match first.split_first()? {
        (0, rest) => {
            let (id, rest) = rest.split_first_chunk()?;
            let id = i32::from_be_bytes(*id);
            (id > 0).then_some((SchemaId::Id(id.unsigned_abs()), [rest, second]))
        }
        (1, rest) if header.is_some() => {
            let (guid, rest) = rest.split_first_chunk()?;
            Some((SchemaId::Guid(Uuid::from_bytes(*guid)), [rest, second]))
        }
        _ => None,
    }
}

pub fn readable(payload: &[u8], has_indexes: bool) -> Option<String> {
    as_json(payload)
        .or_else(|| protobuf::readable(payload, has_indexes))
        .or_else(|| texts(payload))
}

fn as_json(payload: &[u8]) -> Option<String> {
    // Accept only objects, arrays and strings. A lone digit is more likely a number in Avro's
    // encoding.
    payload.first().filter(|first| b"{[\"".contains(first))?;
    compact(str::from_utf8(payload).ok()?, "value").ok()
}

fn texts(payload: &[u8]) -> Option<String> {
    let texts: Vec<_> = payload[..payload.len().min(SEARCHED_BYTES_MAX)]
        .utf8_chunks()
        .flat_map(|chunk| chunk.valid().split(char::is_control))
        .filter(|text| text.len() >= TEXT_BYTES_MIN)
        .collect();
    serde_json::to_string(&texts)
        .ok()
        .filter(|_| !texts.is_empty())
}
