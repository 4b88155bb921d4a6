//! Frames: a command, headers, an empty line, a body, and a zero byte. Line ends between frames are
//! heartbeats.

use bytes::{BufMut, Bytes};
use tabmq_jms::limits::BODY_BYTES_MAX;

/// The most bytes of a frame's command and headers.
pub(crate) const HEAD_BYTES_MAX: usize = 256 << 10;
/// The most headers of a frame.
pub(crate) const HEADERS_MAX: usize = 1000;
/// The most bytes of a command.
const COMMAND_BYTES_MAX: usize = 32;

/// What a connection has agreed on. The frames of the handshake are those of 1.0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    /// No escapes, and values are trimmed.
    #[default]
    V1_0,
    /// The escapes `\c`, `\n` and `\\`. A carriage return is an ordinary byte.
    V1_1,
    /// `\r` too, and a line may end with a carriage return.
    V1_2,
}

impl Version {
    /// The lowest first.
    pub(crate) const ALL: [Self; 3] = [Self::V1_0, Self::V1_1, Self::V1_2];

    /// `1.2`.
    pub fn as_str(self) -> &'static str {
        ["1.0", "1.1", "1.2"][self as usize]
    }

    /// `STOMP 1.2`, as the management API lists a connection.
    pub(crate) fn protocol(self) -> &'static str {
        ["STOMP 1.0", "STOMP 1.1", "STOMP 1.2"][self as usize]
    }
}

/// A frame.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Frame {
    /// Such as `SEND`.
    pub command: Bytes,
    /// The unescaped headers. Of several with the same name, only the first is kept.
    pub headers: Vec<(Bytes, Bytes)>,
    /// Its body.
    pub body: Bytes,
    /// Its size on the wire.
    pub bytes: usize,
}

impl Frame {
    /// The value of a header.
    pub fn header(&self, name: &str) -> Option<&Bytes> {
        self.headers
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value)
    }

    /// The value of a header, as text.
    pub fn text(&self, name: &str) -> Option<String> {
        self.header(name)
            .map(|value| String::from_utf8_lossy(value).into_owned())
    }

    /// Reads the bytes whose length `Splitter::measure` has given.
    pub fn read(encoded: Bytes, head_bytes: usize, version: Version) -> Result<Self, &'static str> {
        let mut lines = lines(&encoded[..head_bytes], version);
        let command = encoded.slice_ref(lines.next().unwrap_or_default().trim_ascii());
        let mut headers = Vec::<(Bytes, Bytes)>::new();
        for (count, line) in lines.enumerate() {
            if count == HEADERS_MAX {
                return Err("The maximum number of headers was exceeded: 1000");
            }
            let (name, value) = split_header(line);
            let value = if version == Version::V1_0 {
                value.trim_ascii()
            } else {
                value
            };
            let [name, value] =
                [name, value].map(|text| unescape(encoded.slice_ref(text), version));
            if headers.iter().all(|(earlier, _)| *earlier != name) {
                headers.push((name, value));
            }
        }
        Ok(Self {
            command,
            headers,
            body: encoded.slice(head_bytes..encoded.len() - 1),
            bytes: encoded.len(),
        })
    }
}

fn lines(head: &[u8], version: Version) -> impl Iterator<Item = &[u8]> {
    let lines = head
        .split(|byte| *byte == b'\n')
        .filter(|line| !matches!(line, [] | [b'\r']));
    lines.map(move |line| {
        line.strip_suffix(b"\r")
            .filter(|_| version != Version::V1_1)
            .unwrap_or(line)
    })
}

fn split_header(line: &[u8]) -> (&[u8], &[u8]) {
    let colon = line.iter().position(|byte| *byte == b':');
    colon.map_or((line, &[]), |at| (&line[..at], &line[at + 1..]))
}

/// An unknown escape stays as it is.
fn unescape(text: Bytes, version: Version) -> Bytes {
    if version == Version::V1_0 || !text.contains(&b'\\') {
        return text;
    }
    let mut plain = Vec::with_capacity(text.len());
    let mut rest = &text[..];
    while let Some(&first) = rest.first() {
        let (byte, length) = match rest {
            [b'\\', b'c', ..] => (b':', 2),
            [b'\\', b'n', ..] => (b'\n', 2),
            [b'\\', b'\\', ..] => (b'\\', 2),
            [b'\\', b'r', ..] if version == Version::V1_2 => (b'\r', 2),
            _ => (first, 1),
        };
        plain.push(byte);
        rest = &rest[length..];
    }
    plain.into()
}

/// Finds the end of a frame in bytes that come piece by piece. It looks at each byte once.
#[derive(Debug, Clone, Default)]
pub struct Splitter {
    scanned: usize,
    has_command: bool,
    /// The bytes of the head, and the `content-length`.
    head: Option<(usize, Option<usize>)>,
}

impl Splitter {
    /// The number of line ends before the next frame, which the caller drops. 0 within a frame.
    pub fn padding(&self, input: &[u8]) -> usize {
        input
            .iter()
            .take_while(|byte| self.scanned == 0 && byte.is_ascii_whitespace())
            .count()
    }

    /// The lengths of the head and of the whole frame at the start of `input`, once that frame is
    /// complete. Until then, the caller may only append to `input`.
    pub fn measure(&mut self, input: &[u8]) -> Result<Option<(usize, usize)>, &'static str> {
        if self.head.is_none() {
            self.head = self.find_head(input)?;
        }
        let Some((head, length)) = self.head else {
            return Ok(None);
        };

        let end = match length.map(|length| (head + length, input.get(head + length))) {
            Some((end, Some(0))) => Some(end),
            Some((_, Some(_))) => {
                return Err("content-length bytes were read and there was no trailing null byte");
            }
            Some((_, None)) => return Ok(None),
            None => input[self.scanned..]
                .iter()
                .position(|byte| *byte == 0)
                .map(|at| self.scanned + at),
        };

        self.scanned = input.len();
        if end.unwrap_or(input.len()) - head > BODY_BYTES_MAX {
            return Err("The maximum data length was exceeded: 16 MiB");
        }
        Ok(end.map(|end| {
            *self = Self::default();
            (head, end + 1)
        }))
    }

    fn find_head(&mut self, input: &[u8]) -> Result<Option<(usize, Option<usize>)>, &'static str> {
        while let Some(&byte) = input.get(self.scanned) {
            self.scanned += 1;
            if byte == b'\n' {
                self.has_command = true;
                let head = &input[..self.scanned];
                if head.ends_with(b"\n\n") || head.ends_with(b"\n\r\n") {
                    return Ok(Some((head.len(), content_length(head)?)));
                }
            } else if byte == 0 {
                return Err("The frame ends before its empty line");
            }
            if !self.has_command && self.scanned > COMMAND_BYTES_MAX {
                return Err("The maximum command length was exceeded");
            }
            if self.scanned > HEAD_BYTES_MAX {
                return Err("The maximum header length was exceeded: 256 KiB");
            }
        }
        Ok(None)
    }
}

fn content_length(head: &[u8]) -> Result<Option<usize>, &'static str> {
    let Some(value) =
        lines(head, Version::V1_2).find_map(|line| line.strip_prefix(b"content-length:"))
    else {
        return Ok(None);
    };
    match std::str::from_utf8(value.trim_ascii())
        .ok()
        .and_then(|digits| digits.parse::<i64>().ok())
    {
        None => Err("Specified content-length is not a valid integer"),
        Some(..0) => Err("Specified content-length may not be negative"),
        Some(length) if length > BODY_BYTES_MAX as i64 => {
            Err("The maximum data length was exceeded: 16 MiB")
        }
        Some(length) => Ok(Some(length as usize)),
    }
}

/// Writes one frame.
#[derive(Debug)]
pub struct Writer<'a> {
    to: &'a mut Vec<u8>,
    version: Version,
}

impl<'a> Writer<'a> {
    /// Begins a frame.
    pub fn new(to: &'a mut Vec<u8>, version: Version, command: &str) -> Self {
        to.put_slice(command.as_bytes());
        to.put_u8(b'\n');
        Self { to, version }
    }

    /// Adds a header. What the version can't carry becomes a space, so that no text can end its
    /// line or its frame.
    pub fn header(&mut self, name: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> &mut Self {
        self.escaped(name.as_ref(), true);
        self.to.put_u8(b':');
        self.escaped(value.as_ref(), false);
        self.to.put_u8(b'\n');
        self
    }

    /// Adds a header if it has a value.
    pub fn optional(&mut self, name: &str, value: Option<impl AsRef<[u8]>>) -> &mut Self {
        if let Some(value) = value {
            self.header(name, value);
        }
        self
    }

    /// Ends the frame. A body with a zero byte needs a `content-length`.
    pub fn end(&mut self, body: &[u8]) {
        self.to.put_u8(b'\n');
        self.to.put_slice(body);
        self.to.put_u8(0);
    }

    fn escaped(&mut self, text: &[u8], is_name: bool) {
        for byte in text {
            match (byte, self.version) {
                (0, _) | (b'\n' | b'\r', Version::V1_0) => self.to.put_u8(b' '),
                (b':', Version::V1_0) if is_name => self.to.put_u8(b' '),
                (b':', Version::V1_1 | Version::V1_2) => self.to.put_slice(b"\\c"),
                (b'\\', Version::V1_1 | Version::V1_2) => self.to.put_slice(b"\\\\"),
                (b'\n', _) => self.to.put_slice(b"\\n"),
                (b'\r', Version::V1_2) => self.to.put_slice(b"\\r"),
                _ => self.to.push(*byte),
            }
        }
    }
}
