//! Protocol headers and frames (part 2.2 and 2.3 of the specification).

use bytes::Bytes;

use crate::error::{Condition, Error};
use crate::limits::{FRAME_BYTES_MAX, FRAME_VALUES_MAX};
use crate::types::{Fields, Reader, Value, code};

/// Begins the login.
pub const SASL_HEADER: [u8; 8] = *b"AMQP\x03\x01\x00\x00";
/// Follows the login.
pub const HEADER: [u8; 8] = *b"AMQP\x00\x01\x00\x00";
/// The empty frame, which keeps a connection alive.
pub const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 2, 0, 0, 0];

/// A frame that is not empty.
#[derive(Debug, Clone)]
pub struct Frame {
    /// The sender's number for the session.
    pub channel: u16,
    /// What it does.
    pub performative: Fields,
    /// A transfer's part of a message.
    pub payload: Bytes,
}

/// The length of the first frame, once all of it is there. A wrong size is an error at once.
pub fn measure(input: &[u8]) -> Result<Option<usize>, Error> {
    let Some(size) = input.first_chunk().map(|size| u32::from_be_bytes(*size)) else {
        return Ok(None);
    };
    if !(8..=FRAME_BYTES_MAX).contains(&size) {
        let text =
            format!("frame size ({size} bytes) is not between 8 and {FRAME_BYTES_MAX} bytes");
        return Err(Condition::FRAMING_ERROR.because(text));
    }
    Ok(Some(size as usize).filter(|size| *size <= input.len()))
}

/// Decodes a frame of the length that `measure` gave. `None` if it is empty.
pub fn read(frame: &Bytes) -> Result<Option<Frame>, Error> {
    let (body, channel) = match frame[..] {
        [_, _, _, _, offset @ 2..=255, 0 | 1, high, low, ..]
            if 4 * usize::from(offset) <= frame.len() =>
        {
            (
                frame.slice(4 * usize::from(offset)..),
                u16::from_be_bytes([high, low]),
            )
        }
        _ => {
            return Err(Condition::FRAMING_ERROR.because("a frame has a wrong data offset or type"));
        }
    };
    if body.is_empty() {
        return Ok(None);
    }
    let mut reader = Reader::with_limit(&body, FRAME_VALUES_MAX.min(2 * body.len() + 256));
    let performative = Fields::of(reader.value()?)?
        .ok_or_else(|| Condition::DECODE_ERROR.because("a frame has no performative"))?;
    Ok(Some(Frame {
        channel,
        performative,
        payload: body.slice(reader.position()..),
    }))
}

/// Appends a frame with the performative of this `code`.
pub fn write(to: &mut Vec<u8>, channel: u16, code: u64, fields: Vec<Value>, payload: &[u8]) {
    let start = to.len();
    let [high, low] = channel.to_be_bytes();
    to.extend_from_slice(&[
        0,
        0,
        0,
        0,
        2,
        u8::from(code >= code::SASL_MECHANISMS),
        high,
        low,
    ]);
    Value::composite(code, fields).write(to);
    to.extend_from_slice(payload);
    let size = (to.len() - start) as u32;
    to[start..start + 4].copy_from_slice(&size.to_be_bytes());
}
