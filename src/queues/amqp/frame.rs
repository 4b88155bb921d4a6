//! Frames, for either side of a connection: a splitter of received bytes, and writers.
//!
//! ```text
//! frame           u8 type, u16 channel, u32 size, payload, 0xCE
//! method payload  u16 class, u16 method, fields
//! header payload  u16 class, u16 0, u64 body size, properties
//! ```

use std::collections::VecDeque;

use bytes::{Buf, BufMut, Bytes};
use tabmq_queues::Properties;
use tabmq_queues::codec::{self, DecodeError};

use crate::method::Method;

/// The first bytes that a client sends.
pub const PROTOCOL_HEADER: [u8; 8] = *b"AMQP\x00\x00\x09\x01";
/// The bytes of a frame besides its payload.
pub const OVERHEAD: usize = 8;
/// The class `basic`, which alone has content.
pub(crate) const BASIC_CLASS: u16 = 60;

const HEAD_BYTES: usize = 7;
const END: u8 = 0xCE;

/// The type of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// A method: see `Method::decode`.
    Method,
    /// The size and properties of a message: see `ContentHeader::decode`.
    Header,
    /// A part of a message's body.
    Body,
    /// A sign of life.
    Heartbeat,
    /// A type that AMQP does not have.
    Unknown(u8),
}

impl Kind {
    /// The type with this number.
    pub(crate) fn of(number: u8) -> Self {
        match number {
            1 => Self::Method,
            2 => Self::Header,
            3 => Self::Body,
            8 => Self::Heartbeat,
            _ => Self::Unknown(number),
        }
    }

    /// Its number on the wire.
    pub(crate) fn number(self) -> u8 {
        match self {
            Self::Method => 1,
            Self::Header => 2,
            Self::Body => 3,
            Self::Heartbeat => 8,
            Self::Unknown(number) => number,
        }
    }
}

/// A received frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// Its type.
    pub kind: Kind,
    /// 0 is the connection itself.
    pub channel: u16,
    /// It may share the buffer of a received chunk, so copy what is kept for long.
    pub payload: Bytes,
}

impl Frame {
    /// The class and number of its method, if it is a method frame.
    pub(crate) fn method_id(&self) -> Option<(u16, u16)> {
        let [c0, c1, m0, m1] = *self
            .payload
            .first_chunk()
            .filter(|_| self.kind == Kind::Method)?;
        Some((u16::from_be_bytes([c0, c1]), u16::from_be_bytes([m0, m1])))
    }

    /// True if AMQP has its type, and its payload has a size that this type can have.
    pub(crate) fn is_known(&self) -> bool {
        match self.kind {
            Kind::Method => self.payload.len() >= 4,
            Kind::Header => self.payload.len() >= 12,
            Kind::Body => true,
            Kind::Heartbeat => self.payload.is_empty(),
            Kind::Unknown(_) => false,
        }
    }
}

/// Why the next frame can't be taken. The splitter goes on behind that frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FrameError {
    /// The payload is larger than allowed. It is skipped as it arrives.
    TooLarge {
        /// The frame's type.
        kind: Kind,
        /// The frame's channel.
        channel: u16,
        /// The payload's bytes.
        size: u32,
    },
    /// The frame ends with this byte and not with 0xCE.
    BadEnd(Frame, u8),
}

/// Takes chunks of any size, and gives frames. It copies only a frame that lies in several chunks.
#[derive(Debug, Clone, Default)]
pub struct Splitter {
    /// The chunk that is being read. It is empty only if `later` is.
    current: Bytes,
    later: VecDeque<Bytes>,
    length: usize,
    to_skip: u64,
}

impl Splitter {
    /// Adds received bytes.
    pub fn push(&mut self, mut chunk: Bytes) {
        let skipped = self.to_skip.min(chunk.len() as u64);
        self.to_skip -= skipped;
        chunk.advance(skipped as usize);
        self.length += chunk.len();
        if self.current.is_empty() {
            self.current = chunk;
        } else if !chunk.is_empty() {
            self.later.push_back(chunk);
        }
    }

    /// The number of bytes that were pushed and not taken.
    pub fn len(&self) -> usize {
        self.length
    }

    /// True if all bytes were taken.
    pub fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// The next `N` bytes, which stay in the splitter.
    pub(crate) fn peek<const N: usize>(&self) -> Option<[u8; N]> {
        if let Some(bytes) = self.current.first_chunk() {
            return Some(*bytes);
        }
        let mut bytes = self.current.iter().chain(self.later.iter().flatten());
        (self.length >= N).then(|| std::array::from_fn(|_| bytes.next().copied().unwrap_or(0)))
    }

    /// Takes bytes that are no frame, such as the protocol header.
    pub(crate) fn take(&mut self, length: usize) -> Option<Bytes> {
        if length > self.length {
            return None;
        }
        if length < self.current.len() {
            self.length -= length;
            return Some(self.current.split_to(length));
        }
        if length == self.current.len() {
            let bytes = self.current.clone();
            self.advance(length);
            return Some(bytes);
        }
        let mut bytes = Vec::with_capacity(length);
        while bytes.len() < length {
            let part = self.current.len().min(length - bytes.len());
            bytes.extend_from_slice(&self.current[..part]);
            self.advance(part);
        }
        Some(bytes.into())
    }

    /// Takes the next frame, if all of it is here. `payload_max` is in bytes, inclusive.
    pub fn next_frame(&mut self, payload_max: usize) -> Result<Option<Frame>, FrameError> {
        let Some([kind, c0, c1, size @ ..]) = self.peek::<HEAD_BYTES>() else {
            return Ok(None);
        };
        let kind = Kind::of(kind);
        let channel = u16::from_be_bytes([c0, c1]);
        let size = u32::from_be_bytes(size);
        let frame_bytes = u64::from(size) + OVERHEAD as u64;
        if size as usize > payload_max {
            let here = frame_bytes.min(self.length as u64);
            self.advance(here as usize);
            self.to_skip = frame_bytes - here;
            return Err(FrameError::TooLarge {
                kind,
                channel,
                size,
            });
        }
        if frame_bytes > self.length as u64 {
            return Ok(None);
        }
        self.advance(HEAD_BYTES);
        let frame = Frame {
            kind,
            channel,
            payload: self.take(size as usize).unwrap_or_default(),
        };
        let [end] = self.peek().unwrap_or_default();
        self.advance(1);
        if end == END {
            Ok(Some(frame))
        } else {
            Err(FrameError::BadEnd(frame, end))
        }
    }

    /// Drops `length` bytes, which must be here.
    fn advance(&mut self, mut length: usize) {
        self.length -= length;
        while length >= self.current.len() {
            length -= self.current.len();
            self.current = self.later.pop_front().unwrap_or_default();
            if self.current.is_empty() {
                return;
            }
        }
        self.current.advance(length);
    }
}

/// The payload of a header frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContentHeader {
    /// The class of the method before it.
    pub class: u16,
    /// The bytes of all body frames that follow.
    pub body_size: u64,
    /// For `codec::read_properties`.
    pub properties: Bytes,
}

impl ContentHeader {
    /// Reads the payload of a header frame.
    pub fn decode(mut payload: Bytes) -> Result<Self, DecodeError> {
        let class = payload.try_get_u16()?;
        let _weight = payload.try_get_u16()?;
        Ok(Self {
            class,
            body_size: payload.try_get_u64()?,
            properties: payload,
        })
    }
}

/// Writes a frame whose payload is what `write` adds.
pub fn write_frame(to: &mut Vec<u8>, kind: Kind, channel: u16, write: impl FnOnce(&mut Vec<u8>)) {
    let [high, low] = channel.to_be_bytes();
    to.extend_from_slice(&[kind.number(), high, low]);
    codec::write_sized(to, write);
    to.push(END);
}

/// Writes a method frame.
pub fn write_method(to: &mut Vec<u8>, channel: u16, method: &Method) {
    write_frame(to, Kind::Method, channel, |to| method.encode(to));
}

/// Writes the header frame and the body frames of a message. `frame_max` counts a frame's 8 bytes;
/// 0: no limit.
pub fn write_content(
    to: &mut Vec<u8>,
    channel: u16,
    properties: &Properties,
    body: &[u8],
    frame_max: u32,
) {
    write_frame(to, Kind::Header, channel, |to| {
        to.put_u16(BASIC_CLASS);
        to.put_u16(0);
        to.put_u64(body.len() as u64);
        codec::write_properties(to, properties);
    });
    let part_max = (frame_max as usize)
        .checked_sub(OVERHEAD)
        .filter(|max| *max > 0)
        .unwrap_or(usize::MAX);
    to.reserve(body.len() + body.len().div_ceil(part_max) * OVERHEAD);
    for part in body.chunks(part_max) {
        write_frame(to, Kind::Body, channel, |to| to.extend_from_slice(part));
    }
}

/// Writes a heartbeat frame.
pub fn write_heartbeat(to: &mut Vec<u8>) {
    write_frame(to, Kind::Heartbeat, 0, |_| {});
}
