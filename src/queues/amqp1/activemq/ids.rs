//! Message ids and correlation ids, which are strings in JMS. Other types get a prefix, as in
//! ActiveMQ.

use bytes::Bytes;

use crate::types::Value;

const STRING: &str = "AMQP_STRING:";
const UUID: &str = "AMQP_UUID:";
const ULONG: &str = "AMQP_ULONG:";
const BINARY: &str = "AMQP_BINARY:";

/// `None` for a value that is no id.
pub(crate) fn to_text(id: &Value) -> Option<Bytes> {
    let has_prefix = |text: &Bytes| {
        [STRING, UUID, ULONG, BINARY]
            .iter()
            .any(|it| text.starts_with(it.as_bytes()))
    };
    Some(match id {
        Value::String(text) if has_prefix(text) => [STRING.as_bytes(), text].concat().into(),
        Value::String(text) => text.clone(),
        Value::Uuid(bytes) => [UUID, &uuid(bytes)].concat().into(),
        Value::Ulong(number) => format!("{ULONG}{number}").into(),
        Value::Binary(bytes) => [BINARY, &hex(bytes).to_ascii_uppercase()].concat().into(),
        _ => return None,
    })
}

/// The reverse. What does not fit its prefix stays a string.
pub(crate) fn of_text(id: &Bytes) -> Value {
    let typed = || {
        let text = std::str::from_utf8(id).ok()?;
        let (prefix, rest) = text.split_at(text.find(':')? + 1);
        Some(match prefix {
            STRING => Value::string(rest),
            UUID => Value::Uuid(of_hex(&rest.replace('-', ""))?.try_into().ok()?),
            ULONG => Value::Ulong(rest.parse().ok()?),
            BINARY => Value::Binary(of_hex(rest)?.into()),
            _ => return None,
        })
    };
    typed().unwrap_or_else(|| string(id))
}

/// A string must be UTF-8, or a client may refuse the whole message.
pub(crate) fn string(text: &Bytes) -> Value {
    match std::str::from_utf8(text) {
        Ok(_) => Value::String(text.clone()),
        Err(_) => Value::string(&*String::from_utf8_lossy(text)),
    }
}

pub(crate) fn uuid(bytes: &[u8; 16]) -> String {
    [0..4, 4..6, 6..8, 8..10, 10..16]
        .map(|part| hex(&bytes[part]))
        .join("-")
}

fn hex(bytes: &[u8]) -> String {
    bytes
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 15])
        .filter_map(|it| char::from_digit(it.into(), 16))
        .collect()
}

fn of_hex(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: Option<&u8>| Some(char::from(*byte?).to_digit(16)? as u8);
    text.as_bytes()
        .chunks(2)
        .map(|pair| Some(digit(pair.first())? << 4 | digit(pair.get(1))?))
        .collect()
}
