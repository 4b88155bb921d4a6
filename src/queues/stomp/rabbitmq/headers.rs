//! How RabbitMQ reads and writes headers. It uses the escapes of STOMP 1.2 in every version, and in
//! CONNECT too.

use std::str::FromStr;

use bytes::Bytes;

use crate::frame::{Frame, Version, Writer};

/// Reads a frame that `Splitter` has measured. `version` decides only whether spaces before a value
/// are dropped.
pub(crate) fn read(
    encoded: Bytes,
    head_bytes: usize,
    version: Version,
) -> Result<Frame, &'static str> {
    check(&encoded[..head_bytes])?;
    let mut frame = Frame::read(encoded, head_bytes, Version::V1_2)?;
    if version == Version::V1_0 {
        trim(&mut frame);
    }
    Ok(frame)
}

/// Drops the spaces before each value.
pub(crate) fn trim(frame: &mut Frame) {
    for (_, value) in &mut frame.headers {
        *value = value.slice(value.iter().take_while(|byte| **byte == b' ').count()..);
    }
}

fn check(head: &[u8]) -> Result<(), &'static str> {
    let lines = head
        .split(|byte| *byte == b'\n')
        .map(|line| line.strip_suffix(b"\r").unwrap_or(line));
    for line in lines.skip(1).filter(|line| !line.is_empty()) {
        if !line.contains(&b':') {
            return Err("A header has no colon");
        }
        let mut bytes = line.iter();
        while let Some(byte) = bytes.next() {
            if *byte == b'\r' {
                return Err("A header contains a carriage return that is not escaped");
            }
            if *byte == b'\\' && !matches!(bytes.next(), Some(b'c' | b'n' | b'r' | b'\\')) {
                return Err("A header contains an unknown escape");
            }
        }
    }
    Ok(())
}

/// `None` unless the value is one of the four words that RabbitMQ knows.
pub(crate) fn boolean(value: &[u8]) -> Option<bool> {
    match value {
        b"true" | b"True" => Some(true),
        b"false" | b"False" => Some(false),
        _ => None,
    }
}

/// The value of a boolean header.
pub(crate) fn flag(frame: &Frame, name: &str) -> Option<bool> {
    frame.header(name).and_then(|value| boolean(value))
}

/// A whole number, with any spaces around it.
pub(crate) fn number<T: FromStr>(value: &[u8]) -> Option<T> {
    std::str::from_utf8(value)
        .ok()?
        .trim_matches(' ')
        .parse()
        .ok()
}

/// Writes a frame. As in RabbitMQ, a body always has its length, and a line feed follows the frame.
pub(crate) fn write(
    to: &mut Vec<u8>,
    command: &str,
    headers: impl FnOnce(&mut Writer),
    body: &[u8],
) {
    let mut frame = Writer::new(to, Version::V1_2, command);
    headers(&mut frame);
    frame
        .optional(
            "content-length",
            (!body.is_empty()).then(|| body.len().to_string()),
        )
        .end(body);
    to.push(b'\n');
}
