//! Decoding. Time and memory grow no faster than the input, and the depth is limited.

use bytes::Bytes;

use super::Value;
use super::error::{Condition, Error};
use crate::limits::{DEPTH_MAX, VALUES_MAX};

/// Reads one value after another.
#[derive(Debug)]
pub struct Reader<'a> {
    bytes: &'a Bytes,
    position: usize,
    /// The end of the innermost list, map or array.
    end: usize,
    /// An array's elements may have no bytes, so values are counted.
    values: usize,
    values_max: usize,
}

impl<'a> Reader<'a> {
    /// A reader at the first byte.
    pub fn new(bytes: &'a Bytes) -> Self {
        Self::with_limit(
            bytes,
            bytes
                .len()
                .saturating_mul(2)
                .saturating_add(256)
                .min(VALUES_MAX),
        )
    }

    pub(crate) fn with_limit(bytes: &'a Bytes, values_max: usize) -> Self {
        Self {
            bytes,
            position: 0,
            end: bytes.len(),
            values: 0,
            values_max,
        }
    }

    /// The number of bytes that were read.
    pub fn position(&self) -> usize {
        self.position
    }

    /// The next value.
    pub fn value(&mut self) -> Result<Value, Error> {
        self.nested(0)
    }

    /// The descriptor of the next value, after which the reader stands at what it describes.
    pub(crate) fn descriptor(&mut self) -> Result<Value, Error> {
        if self.byte()? != 0 {
            return Err(broken("expected a described value"));
        }
        self.plain()
    }

    /// Passes a value without looking into it. Returns its format code, and where the bytes after
    /// its size begin.
    pub fn skip(&mut self) -> Result<(u8, usize), Error> {
        let first = self.byte()?;
        let mut format = first;
        let mut left = 1_usize;
        loop {
            // A descriptor adds one value to pass.
            let length = if format == 0 { 0 } else { self.length(format)? };
            left = if format == 0 { left + 1 } else { left - 1 };
            let start = self.position;
            self.take(length)?;
            if left == 0 {
                return Ok((first, start));
            }
            format = self.byte()?;
        }
    }

    fn take(&mut self, length: usize) -> Result<&'a [u8], Error> {
        if length > self.end - self.position {
            return Err(broken("a value is longer than what contains it"));
        }
        self.position += length;
        Ok(&self.bytes[self.position - length..self.position])
    }

    fn byte(&mut self) -> Result<u8, Error> {
        Ok(self.take(1)?[0])
    }

    /// A size or a count, which has 4 bytes in the wide formats.
    fn size(&mut self, format: u8) -> Result<usize, Error> {
        Ok(big_endian(self.take(if format & 0x10 == 0 { 1 } else { 4 })?) as usize)
    }

    /// The number of bytes that follow, which the first half of a format code decides.
    fn length(&mut self, format: u8) -> Result<usize, Error> {
        match format >> 4 {
            4 => Ok(0),
            width @ 5..=9 => Ok(1 << (width - 5)),
            10.. => self.size(format),
            _ => Err(unknown(format)),
        }
    }

    /// A descriptor. Each element of an array gets a copy, so it must not contain other values.
    fn plain(&mut self) -> Result<Value, Error> {
        match self.byte()? {
            0 | 0xc0.. => Err(broken("a descriptor must be a number or a symbol")),
            format => self.scalar(format),
        }
    }

    /// The descriptors, outermost first, and the format code.
    fn constructor(&mut self, depth: usize) -> Result<(Vec<Value>, u8), Error> {
        let mut descriptors = Vec::new();
        loop {
            if depth + descriptors.len() > DEPTH_MAX {
                return Err(broken(&format!(
                    "values are nested more than {DEPTH_MAX} deep"
                )));
            }
            match self.byte()? {
                0 => descriptors.push(self.plain()?),
                format => return Ok((descriptors, format)),
            }
        }
    }

    fn nested(&mut self, depth: usize) -> Result<Value, Error> {
        let (descriptors, format) = self.constructor(depth)?;
        self.element(&descriptors, format, depth)
    }

    fn element(&mut self, descriptors: &[Value], format: u8, depth: usize) -> Result<Value, Error> {
        self.values += 1 + descriptors.len();
        if self.values > self.values_max {
            return Err(broken(&format!(
                "there are more than {} values",
                self.values_max
            )));
        }
        let mut value = match format {
            0xc0.. => self.compound(format, depth + descriptors.len() + 1)?,
            _ => self.scalar(format)?,
        };
        for descriptor in descriptors.iter().rev() {
            value = Value::Described(Box::new((descriptor.clone(), value)));
        }
        Ok(value)
    }

    fn compound(&mut self, format: u8, depth: usize) -> Result<Value, Error> {
        let length = self.length(format)?;
        self.take(length)?;
        let outer_end = std::mem::replace(&mut self.end, self.position);
        self.position -= length;
        let count = self.size(format)?;
        let value = match format {
            0xc0 | 0xd0 => {
                let mut items = Vec::with_capacity(count.min(16));
                for _ in 0..count {
                    items.push(self.nested(depth)?);
                }
                Value::List(items)
            }
            0xc1 | 0xd1 if count % 2 == 1 => return Err(broken("a map has a key without a value")),
            0xc1 | 0xd1 => {
                let mut entries = Vec::new();
                for _ in 0..count / 2 {
                    entries.push((self.nested(depth)?, self.nested(depth)?));
                }
                Value::Map(entries)
            }
            0xe0 | 0xf0 if count == 0 => Value::Array(Vec::new()),
            0xe0 | 0xf0 => {
                let (descriptors, format) = self.constructor(depth)?;
                let mut items = Vec::new();
                for _ in 0..count {
                    items.push(self.element(&descriptors, format, depth)?);
                }
                Value::Array(items)
            }
            _ => return Err(unknown(format)),
        };
        self.position = std::mem::replace(&mut self.end, outer_end);
        Ok(value)
    }

    fn scalar(&mut self, format: u8) -> Result<Value, Error> {
        let length = self.length(format)?;
        let bytes = self.take(length)?;
        let shared = || self.bytes.slice(self.position - length..self.position);
        let number = if length <= 8 { big_endian(bytes) } else { 0 };
        Ok(match format {
            0x40 => Value::Null,
            0x41 => Value::Bool(true),
            0x42 | 0x56 => Value::Bool(number != 0),
            0x43 | 0x52 | 0x70 => Value::Uint(number as u32),
            0x44 | 0x53 | 0x80 => Value::Ulong(number),
            0x45 => Value::List(Vec::new()),
            0x50 => Value::Ubyte(number as u8),
            0x51 => Value::Byte(number as i8),
            0x54 => Value::Int((number as i8).into()),
            0x55 => Value::Long((number as i8).into()),
            0x60 => Value::Ushort(number as u16),
            0x61 => Value::Short(number as i16),
            0x71 => Value::Int(number as i32),
            0x72 => Value::Float(f32::from_bits(number as u32)),
            0x73 => Value::Char(number as u32),
            0x74 | 0x84 | 0x94 => Value::Decimal(shared()),
            0x81 => Value::Long(number as i64),
            0x82 => Value::Double(f64::from_bits(number)),
            0x83 => Value::Timestamp(number as i64),
            0x98 => Value::Uuid(std::array::from_fn(|index| bytes[index])),
            0xa0 | 0xb0 => Value::Binary(shared()),
            0xa1 | 0xb1 => Value::String(shared()),
            0xa3 | 0xb3 => Value::Symbol(shared()),
            _ => return Err(unknown(format)),
        })
    }
}

fn big_endian(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0, |number, byte| number << 8 | u64::from(*byte))
}

fn broken(text: &str) -> Error {
    Condition::DECODE_ERROR.because(text)
}

fn unknown(format: u8) -> Error {
    broken(&format!("unknown format code {format:#x}"))
}
