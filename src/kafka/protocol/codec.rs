//! Encodes and decodes the fields of Kafka's messages.
//!
//! Each message has one list of its fields ([`Record::fields`], which `message!` writes). A
//! [`Codec`] goes through this list in order, and either writes each field or replaces it by what
//! it reads. So a message can't be written in one way and read in another.
//!
//! - A field that a version does not have is left out, and has its default when it is read.
//! - Null is written as an empty value in versions where the field can't be null.
//! - Flexible versions (KIP-482) have compact lengths. Each struct ends with tagged fields, which
//!   are written only if they differ from their defaults. Unknown tags are skipped.
//! - The first error ends a read. Everything after it has its default.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use uuid::Uuid;

use super::StrBytes;

/// The longest array of a request, in elements.
pub(super) const ARRAY_LENGTH_MAX: usize = 32 * 1024;
/// The most elements in all arrays of a request. An element takes up to a few hundred bytes of
/// memory.
pub(super) const ELEMENTS_MAX: usize = 512 * 1024;
/// The most elements in all arrays of a response or a stored record, which may describe a whole
/// cluster.
const RESPONSE_ELEMENTS_MAX: usize = 4 * ELEMENTS_MAX;
/// The most bytes of name copies that a request may cause. For each element of an array, a broker
/// copies the name before it, such as a topic's, and the request's first name, such as a group's.
const NAME_COPIES_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The most tagged fields of a struct, as in Kafka.
const TAGGED_FIELDS_MAX: u32 = 10_000;

/// A struct of the protocol.
pub trait Record {
    /// Hands each field to the codec, in the order of the schema.
    fn fields(&mut self, codec: &mut Codec);

    /// Hands each tagged field to the codec.
    fn tagged(&mut self, codec: &mut Codec);
}

/// The body of a request or a response.
pub trait Message: Record + Default {
    /// The first flexible version.
    const FLEXIBLE: i16;
}

/// A value that a codec can read and write.
pub trait Field {
    /// Writes the value, or replaces it by the one that is read.
    fn visit(&mut self, codec: &mut Codec);

    /// Like `visit`, for a value that may be null. A nullable struct begins with an int8: 1, or -1
    /// for null (0 in a tagged field).
    fn visit_nullable(field: &mut Option<Self>, codec: &mut Codec)
    where
        Self: Default,
    {
        if codec.marker(field.is_some()) {
            field.get_or_insert_default().visit(codec);
        } else {
            *field = None;
        }
    }
}

/// Reads or writes one message by going through the list of its fields.
#[derive(Debug)]
pub struct Codec {
    version: i16,
    flexible: bool,
    io: Io,
    error: Option<&'static str>,
    elements: usize,
    is_request: bool,
    /// The lengths of the first and the last text that were read.
    name_bytes: Option<(usize, usize)>,
    /// The bytes that count towards `NAME_COPIES_BYTES_MAX` so far.
    name_copies_bytes: usize,
    /// The first version in which the current field can be null.
    null_since: i16,
    /// True if the next value can be null.
    nullable: bool,
    /// True within a tagged field.
    is_tagged: bool,
    /// The tag of the field that is being read.
    tag: Option<u32>,
    /// How many tagged fields of the current struct have been written.
    tags: u32,
}

/// The direction of a codec, with its buffer.
#[derive(Debug)]
enum Io {
    Read(Bytes),
    Write(BytesMut),
    /// Reads random values, for tests.
    #[cfg(test)]
    Invent(tabmq_base::rng::Rng),
}

/// The size of a length field in versions that are not flexible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Length {
    /// An int16, for strings.
    Short,
    /// An int32.
    Long,
}

impl Codec {
    fn new(io: Io, version: i16, flexible_since: i16) -> Self {
        Self {
            version,
            flexible: version >= flexible_since,
            io,
            error: None,
            elements: 0,
            is_request: false,
            name_bytes: None,
            name_copies_bytes: 0,
            null_since: 0,
            nullable: false,
            is_tagged: false,
            tag: None,
            tags: 0,
        }
    }

    /// Appends a message to `bytes`. Fails if a text is too long for its length field.
    pub(crate) fn write(
        bytes: BytesMut,
        message: &mut dyn Record,
        version: i16,
        flexible_since: i16,
    ) -> Result<BytesMut, &'static str> {
        let mut codec = Codec::new(Io::Write(bytes), version, flexible_since);
        codec.record(message);
        match (codec.error, codec.io) {
            (None, Io::Write(bytes)) => Ok(bytes),
            (error, _) => Err(error.unwrap_or("it was read")),
        }
    }

    /// Reads a message, and returns the bytes after it.
    pub(crate) fn read(
        bytes: Bytes,
        message: &mut dyn Record,
        version: i16,
        flexible_since: i16,
    ) -> Result<Bytes, &'static str> {
        Codec::new(Io::Read(bytes), version, flexible_since).read_and_return_rest(message)
    }

    /// Like `read`, with the lower limits of requests.
    pub(super) fn read_request(
        bytes: Bytes,
        message: &mut dyn Record,
        version: i16,
        flexible_since: i16,
    ) -> Result<Bytes, &'static str> {
        Codec {
            is_request: true,
            ..Codec::new(Io::Read(bytes), version, flexible_since)
        }
        .read_and_return_rest(message)
    }

    /// Reads the first fields of a message, which `start` lists. The others need not be in `bytes`.
    pub(super) fn read_start(
        bytes: Bytes,
        version: i16,
        flexible_since: i16,
        start: impl FnOnce(&mut Codec),
    ) -> Result<(), &'static str> {
        let mut codec = Codec::new(Io::Read(bytes), version, flexible_since);
        start(&mut codec);
        codec.error.map_or(Ok(()), Err)
    }

    fn read_and_return_rest(mut self, message: &mut dyn Record) -> Result<Bytes, &'static str> {
        self.record(message);
        match (self.error, self.io) {
            (None, Io::Read(rest)) => Ok(rest),
            (error, _) => Err(error.unwrap_or("it was written")),
        }
    }

    /// Sets each field of a message to a random value.
    #[cfg(test)]
    pub(crate) fn invent(
        rng: tabmq_base::rng::Rng,
        message: &mut dyn Record,
        version: i16,
        flexible_since: i16,
    ) {
        Codec::new(Io::Invent(rng), version, flexible_since).record(message);
    }

    /// A field of the versions from `since` to `until`.
    pub(crate) fn field(&mut self, since: i16, until: i16, field: &mut dyn Field) {
        if self.version >= since && self.version <= until {
            field.visit(self);
        }
        self.null_since = 0;
    }

    /// The next field can be null only from version `since` on.
    pub(crate) fn null_since(&mut self, since: i16) {
        self.null_since = since;
    }

    /// A tagged field of the versions from `since` on.
    pub(crate) fn tagged_field(
        &mut self,
        tag: u32,
        since: i16,
        is_default: bool,
        field: &mut dyn Field,
    ) {
        if self.version < since {
            return;
        }
        let was_tagged = std::mem::replace(&mut self.is_tagged, true);
        if let Io::Write(_) = self.io {
            if !is_default {
                let outer_output = self.swap_output(BytesMut::new());
                field.visit(self);
                let value = self.swap_output(outer_output);
                self.put_varint(tag);
                self.put_varint(value.len() as u32);
                self.put(&value);
                self.tags += 1;
            }
        } else if self.tag == Some(tag) {
            self.tag = None;
            field.visit(self);
        }
        #[cfg(test)]
        if let Io::Invent(_) = self.io {
            field.visit(self);
        }
        self.is_tagged = was_tagged;
    }

    /// A struct: its fields, then its tagged fields.
    pub(crate) fn record(&mut self, record: &mut dyn Record) {
        record.fields(self);
        if !self.flexible {
            return;
        }
        if let Io::Write(_) = self.io {
            let tags_before = std::mem::take(&mut self.tags);
            let outer_output = self.swap_output(BytesMut::new());
            record.tagged(self);
            let values = self.swap_output(outer_output);
            self.put_varint(self.tags);
            self.put(&values);
            self.tags = tags_before;
            return;
        }
        #[cfg(test)]
        if let Io::Invent(_) = self.io {
            return record.tagged(self);
        }

        let count = self.get_varint();
        if count > TAGGED_FIELDS_MAX {
            return self.fail("it has too many tagged fields");
        }
        for _ in 0..count {
            let tag = self.get_varint();
            let size = self.get_varint() as usize;
            let value = self.take(size);
            let Io::Read(rest) = std::mem::replace(&mut self.io, Io::Read(value)) else {
                return;
            };
            if self.error.is_some() {
                return;
            }
            self.tag = Some(tag);
            record.tagged(self);
            self.tag = None;
            self.io = Io::Read(rest);
        }
    }

    fn is_reading(&self) -> bool {
        !matches!(self.io, Io::Write(_))
    }

    fn fail(&mut self, error: &'static str) {
        self.error.get_or_insert(error);
        if let Io::Read(bytes) = &mut self.io {
            bytes.clear();
        }
    }

    fn swap_output(&mut self, output: BytesMut) -> BytesMut {
        match std::mem::replace(&mut self.io, Io::Write(output)) {
            Io::Write(before) => before,
            _ => BytesMut::new(),
        }
    }

    fn put(&mut self, bytes: &[u8]) {
        if let Io::Write(output) = &mut self.io {
            // Reserve a little more, for the fields that follow a large block of records. Growing
            // the buffer for them would copy the whole block.
            output.reserve(bytes.len() + bytes.len() / 64);
            output.extend_from_slice(bytes);
        }
    }

    fn put_varint(&mut self, mut value: u32) {
        while value >= 0x80 {
            self.put(&[value as u8 | 0x80]);
            value >>= 7;
        }
        self.put(&[value as u8]);
    }

    fn get_varint(&mut self) -> u32 {
        let mut value = 0u32;
        for shift in [0, 7, 14, 21, 28] {
            let [byte] = self.fixed([0]);
            value |= u32::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return value;
            }
        }
        self.fail("a varint is too long");
        0
    }

    /// Reads `size` bytes.
    fn take(&mut self, size: usize) -> Bytes {
        match &mut self.io {
            Io::Read(bytes) if bytes.len() >= size => return bytes.split_to(size),
            #[cfg(test)]
            Io::Invent(_) => return vec![b'x'; size].into(),
            _ => self.fail("it ends too early"),
        }
        Bytes::new()
    }

    /// A value of a fixed size: returns `value` after writing it, or the one that is read.
    fn fixed<const N: usize>(&mut self, value: [u8; N]) -> [u8; N] {
        match &mut self.io {
            Io::Write(bytes) => {
                bytes.put_slice(&value);
                return value;
            }
            Io::Read(bytes) => {
                if let Some(read) = bytes.first_chunk().copied() {
                    bytes.advance(N);
                    return read;
                }
            }
            #[cfg(test)]
            Io::Invent(rng) => {
                let mut invented = [0; N];
                // The value is 0 or 1, so that it is also a valid boolean.
                invented[N - 1] = rng.below(2) as u8;
                return invented;
            }
        }
        self.fail("it ends too early");
        [0; N]
    }

    /// Writes a length, or returns the one that is read. `None` is null.
    fn length(&mut self, length: Option<usize>, size: Length) -> Option<usize> {
        let nullable = std::mem::take(&mut self.nullable);
        if !self.is_reading() {
            let written = if nullable {
                length
            } else {
                Some(length.unwrap_or(0))
            };
            match size {
                _ if self.flexible => {
                    self.put_varint(written.map_or(0, |length| length as u32 + 1))
                }
                Length::Short if length > Some(i16::MAX as usize) => {
                    self.fail("a text is too long")
                }
                Length::Short => {
                    self.put(&written.map_or(-1, |length| length as i16).to_be_bytes())
                }
                Length::Long => self.put(&written.map_or(-1, |length| length as i32).to_be_bytes()),
            }
            return length;
        }
        #[cfg(test)]
        if let Io::Invent(rng) = &mut self.io {
            let length = rng.below(3) as usize;
            return (!nullable || rng.below(3) > 0).then_some(length);
        }

        let read = match size {
            _ if self.flexible => i64::from(self.get_varint()) - 1,
            Length::Short => i16::from_be_bytes(self.fixed([0; 2])).into(),
            Length::Long => i32::from_be_bytes(self.fixed([0; 4])).into(),
        };
        match usize::try_from(read) {
            Ok(length) => return Some(length),
            Err(_) if read == -1 && nullable => {}
            Err(_) if read == -1 => self.fail("null where there must be a value"),
            Err(_) => self.fail("a length is below zero"),
        }
        None
    }

    /// Writes or reads whether a nullable struct is there.
    fn marker(&mut self, is_some: bool) -> bool {
        let nullable = std::mem::take(&mut self.nullable);
        let null = if self.is_tagged { 0 } else { -1 };
        let marker: i8 = if is_some || !nullable { 1 } else { null };
        i8::from_be_bytes(self.fixed(marker.to_be_bytes())) > null
    }

    /// Writes bytes with their length, or returns those that are read.
    fn block(&mut self, written: Option<&[u8]>, size: Length) -> Option<Bytes> {
        let length = self.length(written.map(<[u8]>::len), size)?;
        match written.filter(|_| !self.is_reading()) {
            Some(bytes) => {
                self.put(bytes);
                None
            }
            None => Some(self.take(length)),
        }
    }

    /// Writes the length of an array, or returns the one that is read.
    fn count(&mut self, length: Option<usize>) -> Option<usize> {
        let length = self.length(length, Length::Long)?;
        let Io::Read(rest) = &self.io else {
            return Some(length);
        };
        self.elements = self.elements.saturating_add(length);
        let name_bytes = self.name_bytes.map_or(0, |(first, last)| first.max(last));
        self.name_copies_bytes = self
            .name_copies_bytes
            .saturating_add(name_bytes.saturating_mul(length));
        let error = match self.is_request {
            // Each element has at least one byte.
            _ if length > rest.len() => "it ends too early",
            true if length > ARRAY_LENGTH_MAX => "an array is above the limit of 32768 elements",
            true if self.elements > ELEMENTS_MAX => {
                "its arrays are above the limit of 524288 elements"
            }
            true if self.name_copies_bytes > NAME_COPIES_BYTES_MAX => {
                "its names, counted for each element under them, are above the limit of 256 MiB"
            }
            false if self.elements > RESPONSE_ELEMENTS_MAX => {
                "its arrays are above the limit of 2097152 elements"
            }
            _ => return Some(length),
        };
        self.fail(error);
        None
    }
}

macro_rules! fixed {
    ($($number:ty)+) => {$(
        impl Field for $number {
            fn visit(&mut self, codec: &mut Codec) {
                *self = <$number>::from_be_bytes(codec.fixed(self.to_be_bytes()));
            }
        }
    )+};
}
fixed!(i8 i16 i32 i64 u16 u32 f64);

impl Field for bool {
    fn visit(&mut self, codec: &mut Codec) {
        *self = codec.fixed([u8::from(*self)]) != [0];
    }
}

impl Field for Uuid {
    fn visit(&mut self, codec: &mut Codec) {
        *self = Uuid::from_bytes(codec.fixed(*self.as_bytes()));
    }
}

impl Field for StrBytes {
    fn visit(&mut self, codec: &mut Codec) {
        if let Some(bytes) = codec.block(Some(self.as_bytes()), Length::Short) {
            *self = codec.text(bytes);
        }
    }

    fn visit_nullable(field: &mut Option<Self>, codec: &mut Codec) {
        let read = codec.block(field.as_ref().map(|text| text.as_bytes()), Length::Short);
        if codec.is_reading() {
            *field = read.map(|bytes| codec.text(bytes));
        }
    }
}

impl Codec {
    fn text(&mut self, bytes: Bytes) -> StrBytes {
        self.name_bytes.get_or_insert((bytes.len(), 0)).1 = bytes.len();
        StrBytes::from_utf8(bytes).unwrap_or_else(|_| {
            self.fail("a text is not UTF-8");
            StrBytes::default()
        })
    }
}

impl Field for Bytes {
    fn visit(&mut self, codec: &mut Codec) {
        if let Some(bytes) = codec.block(Some(&self[..]), Length::Long) {
            *self = bytes;
        }
    }

    fn visit_nullable(field: &mut Option<Self>, codec: &mut Codec) {
        let read = codec.block(field.as_deref(), Length::Long);
        if codec.is_reading() {
            *field = read;
        }
    }
}

/// Reads or writes the elements of an array. It is a plain loop, because `resize_with` and
/// iterators would add several functions to the wasm for each of 200 types.
fn visit_elements<T: Field + Default>(elements: &mut Vec<T>, length: usize, codec: &mut Codec) {
    if codec.is_reading() {
        *elements = Vec::with_capacity(length.min(ARRAY_LENGTH_MAX));
    }
    for at in 0..length {
        if at == elements.len() {
            elements.push(T::default());
        }
        elements[at].visit(codec);
        if codec.error.is_some() {
            return;
        }
    }
}

impl<T: Field + Default> Field for Vec<T> {
    fn visit(&mut self, codec: &mut Codec) {
        let length = codec.count(Some(self.len())).unwrap_or(0);
        visit_elements(self, length, codec);
    }

    fn visit_nullable(field: &mut Option<Self>, codec: &mut Codec) {
        match codec.count(field.as_ref().map(Vec::len)) {
            None => *field = None,
            Some(length) => visit_elements(field.get_or_insert_default(), length, codec),
        }
    }
}

impl<T: Field + Default> Field for Option<T> {
    fn visit(&mut self, codec: &mut Codec) {
        codec.nullable = codec.version >= codec.null_since;
        T::visit_nullable(self, codec);
    }
}
