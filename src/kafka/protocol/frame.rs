//! Frames. Each request and response on a connection is a frame: its length (i32, big-endian), then
//! that many bytes. A frame may arrive in any number of pieces.

use std::collections::VecDeque;

use bytes::{Buf, Bytes, BytesMut};

/// A frame stays below this size, in bytes, unless it carries one larger batch.
pub const FRAME_BYTES_MAX_DEFAULT: usize = 16 * 1024 * 1024;

/// The peer does not send Kafka's frames, or one is too large. Remedy: close the connection,
/// because the beginning of the next frame is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FrameError {
    /// The length is below zero.
    NegativeLength(i32),
    /// The length is above the limit.
    TooLarge {
        /// The length that was sent.
        length: usize,
        /// The limit.
        max: usize,
    },
}

impl std::fmt::Display for FrameError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            FrameError::NegativeLength(length) => write!(f, "a frame of length {length}"),
            FrameError::TooLarge { length, max } => {
                write!(
                    f,
                    "a frame of {length} bytes is larger than the limit of {max} bytes"
                )
            }
        }
    }
}

/// Splits a stream of bytes into frames. Allocates memory only for bytes that have arrived.
#[derive(Debug, Clone)]
pub struct FrameReader {
    bytes_max: usize,
    /// The pieces as they arrived, so that a frame in one piece is not copied.
    pieces: VecDeque<Bytes>,
    buffered_bytes: usize,
}

impl FrameReader {
    /// A reader that refuses frames above `bytes_max`.
    pub fn new(bytes_max: usize) -> Self {
        Self {
            bytes_max,
            pieces: VecDeque::new(),
            buffered_bytes: 0,
        }
    }

    /// Adds bytes that have arrived.
    pub fn push(&mut self, bytes: Bytes) {
        if !bytes.is_empty() {
            self.buffered_bytes += bytes.len();
            self.pieces.push_back(bytes);
        }
    }

    /// The next whole frame, without its length; `None` until more bytes arrive.
    #[allow(clippy::should_implement_trait)]
    pub fn next(&mut self) -> Option<Result<Bytes, FrameError>> {
        let length = i32::from_be_bytes(self.peek_length()?);
        let Ok(length) = usize::try_from(length) else {
            return Some(Err(FrameError::NegativeLength(length)));
        };
        if length > self.bytes_max {
            return Some(Err(FrameError::TooLarge {
                length,
                max: self.bytes_max,
            }));
        }
        if self.buffered_bytes < 4 + length {
            return None;
        }
        self.take(4);
        Some(Ok(self.take(length)))
    }

    /// The bytes that have arrived and were not returned yet.
    pub fn held_bytes(&self) -> usize {
        self.buffered_bytes
    }

    fn peek_length(&self) -> Option<[u8; 4]> {
        let mut bytes = self.pieces.iter().flat_map(|piece| piece.iter().copied());
        Some([bytes.next()?, bytes.next()?, bytes.next()?, bytes.next()?])
    }

    /// Removes the next `count` bytes, which must have arrived.
    fn take(&mut self, count: usize) -> Bytes {
        self.buffered_bytes -= count;
        let mut gathered = BytesMut::new();
        while let Some(front) = self.pieces.front_mut() {
            let wanted = count - gathered.len();
            let taken = front.split_to(wanted.min(front.len()));
            if !front.has_remaining() {
                self.pieces.pop_front();
            }
            if gathered.is_empty() && taken.len() == count {
                return taken;
            }
            gathered.reserve(wanted);
            gathered.extend_from_slice(&taken);
            if gathered.len() == count {
                break;
            }
        }
        gathered.freeze()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream() -> Vec<u8> {
        let mut bytes = Vec::new();
        for body in [&b"abc"[..], b"", b"defgh"] {
            bytes.extend_from_slice(&(body.len() as u32).to_be_bytes());
            bytes.extend_from_slice(body);
        }
        bytes
    }

    #[test]
    fn frames_are_read_whole_in_whatever_pieces_they_arrive() {
        let stream = stream();
        for size in 1..=stream.len() {
            let mut reader = FrameReader::new(100);
            let mut frames = Vec::new();
            for piece in stream.chunks(size) {
                reader.push(Bytes::copy_from_slice(piece));
                while let Some(frame) = reader.next() {
                    frames.push(frame.unwrap());
                }
            }
            assert_eq!(frames, [&b"abc"[..], b"", b"defgh"]);
        }
    }

    #[test]
    fn a_length_below_zero_or_above_the_limit_is_refused_before_its_body_arrives() {
        let mut reader = FrameReader::new(10);
        reader.push(Bytes::copy_from_slice(&11i32.to_be_bytes()));
        assert_eq!(
            reader.next(),
            Some(Err(FrameError::TooLarge {
                length: 11,
                max: 10
            }))
        );
        let mut reader = FrameReader::new(10);
        reader.push(Bytes::copy_from_slice(&(-1i32).to_be_bytes()));
        assert_eq!(reader.next(), Some(Err(FrameError::NegativeLength(-1))));
    }
}
