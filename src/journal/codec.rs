//! Values, tables and properties as bytes. The journal stores them as AMQP 0-9-1 sends them, so
//! this is a stored format.
//!
//! ```text
//! short string  u8 length, bytes          table       u32 length, (short string, value)*
//! long string   u32 length, bytes         properties  u16 flags from bit 15 down, then each field whose flag is set
//! value         a letter for the type, then the value, big-endian
//! ```

use bytes::{Buf, BufMut, Bytes, TryGetError};

use crate::{Properties, Table, Value};

/// How deeply tables and arrays may be nested.
pub(crate) const DEPTH_MAX: usize = 100;

/// Why bytes can't be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecodeError {
    /// The bytes end within a value.
    Cut,
    /// A value has this letter, which names no type.
    UnknownType(u8),
    /// Tables and arrays are nested deeper than `DEPTH_MAX`.
    TooDeep,
}

impl From<TryGetError> for DecodeError {
    fn from(_: TryGetError) -> Self {
        Self::Cut
    }
}

impl std::fmt::Display for DecodeError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Cut => write!(f, "a value is cut off"),
            Self::UnknownType(letter) => write!(f, "unknown field type {letter}"),
            Self::TooDeep => write!(f, "tables and arrays are nested deeper than {DEPTH_MAX}"),
        }
    }
}

/// Reads `length` bytes. As with every `read_` function, the result shares the buffer of `from`.
pub(crate) fn read_bytes(from: &mut Bytes, length: usize) -> Result<Bytes, DecodeError> {
    if length > from.len() {
        Err(DecodeError::Cut)
    } else {
        Ok(from.split_to(length))
    }
}

/// Reads a short string.
pub fn read_short(from: &mut Bytes) -> Result<Bytes, DecodeError> {
    let length = from.try_get_u8()?;
    read_bytes(from, length.into())
}

/// Reads a long string.
pub fn read_long(from: &mut Bytes) -> Result<Bytes, DecodeError> {
    let length = from.try_get_u32()?;
    read_bytes(from, length as usize)
}

/// Reads a table.
pub fn read_table(from: &mut Bytes) -> Result<Table, DecodeError> {
    read_fields(read_long(from)?)
}

/// Reads a table that has no length before it.
pub fn read_fields(fields: Bytes) -> Result<Table, DecodeError> {
    read_fields_at_depth(fields, 1)
}

fn read_fields_at_depth(mut from: Bytes, depth: usize) -> Result<Table, DecodeError> {
    let mut fields = Vec::new();
    while !from.is_empty() {
        fields.push((
            read_short(&mut from)?,
            read_value_at_depth(&mut from, depth)?,
        ));
    }
    Ok(Table(fields))
}

fn read_value_at_depth(from: &mut Bytes, depth: usize) -> Result<Value, DecodeError> {
    Ok(match from.try_get_u8()? {
        b'V' => Value::Void,
        b't' => Value::Bool(from.try_get_u8()? != 0),
        b'b' => Value::I8(from.try_get_i8()?),
        b'B' => Value::U8(from.try_get_u8()?),
        b's' => Value::I16(from.try_get_i16()?),
        b'u' => Value::U16(from.try_get_u16()?),
        b'I' => Value::I32(from.try_get_i32()?),
        b'i' => Value::U32(from.try_get_u32()?),
        b'l' | b'L' => Value::I64(from.try_get_i64()?),
        b'f' => Value::F32(from.try_get_u32()?),
        b'd' => Value::F64(from.try_get_u64()?),
        b'D' => Value::Decimal(from.try_get_u8()?, from.try_get_u32()?),
        b'S' => Value::Text(read_long(from)?),
        b'x' => Value::Binary(read_long(from)?),
        b'T' => Value::Timestamp(from.try_get_u64()?),
        b'A' | b'F' if depth >= DEPTH_MAX => return Err(DecodeError::TooDeep),
        b'F' => Value::Table(read_fields_at_depth(read_long(from)?, depth + 1)?),
        b'A' => {
            let mut items = read_long(from)?;
            let mut values = Vec::new();
            while !items.is_empty() {
                values.push(read_value_at_depth(&mut items, depth + 1)?);
            }
            Value::Array(values)
        }
        letter => return Err(DecodeError::UnknownType(letter)),
    })
}

/// Reads the properties of a message.
pub fn read_properties(from: &mut Bytes) -> Result<Properties, DecodeError> {
    let flags = from.try_get_u16()?;
    let has = |bit: u16| flags & (1 << bit) != 0;
    let short = |from: &mut Bytes, bit| has(bit).then(|| read_short(from)).transpose();
    Ok(Properties {
        content_type: short(from, 15)?,
        content_encoding: short(from, 14)?,
        headers: has(13).then(|| read_table(from)).transpose()?,
        delivery_mode: has(12).then(|| from.try_get_u8()).transpose()?,
        priority: has(11).then(|| from.try_get_u8()).transpose()?,
        correlation_id: short(from, 10)?,
        reply_to: short(from, 9)?,
        expiration: short(from, 8)?,
        message_id: short(from, 7)?,
        timestamp: has(6).then(|| from.try_get_u64()).transpose()?,
        kind: short(from, 5)?,
        user_id: short(from, 4)?,
        app_id: short(from, 3)?,
        cluster_id: short(from, 2)?,
    })
}

/// Writes a short string: the first 255 bytes of `text`.
pub fn write_short(to: &mut Vec<u8>, text: &[u8]) {
    let text = text.get(..255).unwrap_or(text);
    to.put_u8(text.len() as u8);
    to.put_slice(text);
}

/// Writes a long string.
pub fn write_long(to: &mut Vec<u8>, text: &[u8]) {
    to.put_u32(text.len() as u32);
    to.put_slice(text);
}

/// Writes what `write` adds, with its length as a u32 before it.
pub fn write_sized(to: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    to.put_u32(0);
    let start = to.len();
    write(to);
    let length = (to.len() - start) as u32;
    to[start - 4..start].copy_from_slice(&length.to_be_bytes());
}

/// Writes a table.
pub fn write_table(to: &mut Vec<u8>, table: &Table) {
    write_sized(to, |to| {
        for (name, value) in &table.0 {
            write_short(to, name);
            write_value(to, value);
        }
    });
}

fn write_value(to: &mut Vec<u8>, value: &Value) {
    let mut put = |letter: u8, bytes: &[u8]| {
        to.put_u8(letter);
        to.put_slice(bytes);
    };
    match value {
        Value::Void => put(b'V', &[]),
        Value::Bool(is) => put(b't', &[u8::from(*is)]),
        Value::I8(n) => put(b'b', &n.to_be_bytes()),
        Value::U8(n) => put(b'B', &[*n]),
        Value::I16(n) => put(b's', &n.to_be_bytes()),
        Value::U16(n) => put(b'u', &n.to_be_bytes()),
        Value::I32(n) => put(b'I', &n.to_be_bytes()),
        Value::U32(n) => put(b'i', &n.to_be_bytes()),
        Value::I64(n) => put(b'l', &n.to_be_bytes()),
        Value::F32(bits) => put(b'f', &bits.to_be_bytes()),
        Value::F64(bits) => put(b'd', &bits.to_be_bytes()),
        Value::Timestamp(seconds) => put(b'T', &seconds.to_be_bytes()),
        Value::Decimal(scale, n) => {
            put(b'D', &[*scale]);
            to.put_u32(*n);
        }
        Value::Text(text) => {
            put(b'S', &[]);
            write_long(to, text);
        }
        Value::Binary(bytes) => {
            put(b'x', &[]);
            write_long(to, bytes);
        }
        Value::Array(values) => {
            put(b'A', &[]);
            write_sized(to, |to| {
                values.iter().for_each(|value| write_value(to, value))
            });
        }
        Value::Table(table) => {
            put(b'F', &[]);
            write_table(to, table);
        }
    }
}

/// Writes the properties of a message.
pub fn write_properties(to: &mut Vec<u8>, properties: &Properties) {
    let start = to.len();
    to.put_u16(0);
    let mut flags = 0;
    let mut flag = |is_set: Option<()>| flags = flags << 1 | u16::from(is_set.is_some());
    let short =
        |to: &mut Vec<u8>, text: &Option<Bytes>| text.as_ref().map(|text| write_short(to, text));

    flag(short(to, &properties.content_type));
    flag(short(to, &properties.content_encoding));
    flag(
        properties
            .headers
            .as_ref()
            .map(|headers| write_table(to, headers)),
    );
    flag(properties.delivery_mode.map(|mode| to.put_u8(mode)));
    flag(properties.priority.map(|priority| to.put_u8(priority)));
    flag(short(to, &properties.correlation_id));
    flag(short(to, &properties.reply_to));
    flag(short(to, &properties.expiration));
    flag(short(to, &properties.message_id));
    flag(properties.timestamp.map(|seconds| to.put_u64(seconds)));
    flag(short(to, &properties.kind));
    flag(short(to, &properties.user_id));
    flag(short(to, &properties.app_id));
    flag(short(to, &properties.cluster_id));

    // The 14 flags begin at bit 15.
    to[start..start + 2].copy_from_slice(&(flags << 2).to_be_bytes());
}
