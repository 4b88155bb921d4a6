//! Encoding. Small numbers and texts get their short formats, except in arrays, whose elements
//! share one.

use super::Value;

impl Value {
    /// Appends the encoded value.
    pub fn write(&self, to: &mut Vec<u8>) {
        match self {
            Self::Bool(is) => to.push(0x42 - u8::from(*is)),
            Self::Uint(number @ ..=0xff) => to.extend_from_slice(&[0x52, *number as u8]),
            Self::Ulong(number @ ..=0xff) => to.extend_from_slice(&[0x53, *number as u8]),
            Self::List(items) if items.is_empty() => to.push(0x45),
            Self::Binary(bytes) | Self::String(bytes) | Self::Symbol(bytes)
                if bytes.len() <= 0xff =>
            {
                to.extend_from_slice(&[self.wide_format() - 0x10, bytes.len() as u8]);
                to.extend_from_slice(bytes);
            }
            Self::Described(described) => {
                to.push(0);
                described.0.write(to);
                described.1.write(to);
            }
            _ => {
                self.write_constructor(to);
                self.write_content(to);
            }
        }
    }

    fn wide_format(&self) -> u8 {
        match self {
            Self::Null => 0x40,
            Self::Bool(_) => 0x56,
            Self::Ubyte(_) => 0x50,
            Self::Ushort(_) => 0x60,
            Self::Uint(_) => 0x70,
            Self::Ulong(_) => 0x80,
            Self::Byte(_) => 0x51,
            Self::Short(_) => 0x61,
            Self::Int(_) => 0x71,
            Self::Long(_) => 0x81,
            Self::Float(_) => 0x72,
            Self::Double(_) => 0x82,
            Self::Decimal(bytes) => 0x74 + 0x10 * (bytes.len() / 8) as u8,
            Self::Char(_) => 0x73,
            Self::Timestamp(_) => 0x83,
            Self::Uuid(_) => 0x98,
            Self::Binary(_) => 0xb0,
            Self::String(_) => 0xb1,
            Self::Symbol(_) => 0xb3,
            Self::List(_) => 0xd0,
            Self::Map(_) => 0xd1,
            Self::Array(_) => 0xf0,
            Self::Described(_) => 0,
        }
    }

    fn write_constructor(&self, to: &mut Vec<u8>) {
        to.push(self.wide_format());
        if let Self::Described(described) = self {
            described.0.write(to);
            described.1.write_constructor(to);
        }
    }

    fn write_content(&self, to: &mut Vec<u8>) {
        let (number, length) = match *self {
            Self::Null => return,
            Self::Bool(is) => (is.into(), 1),
            Self::Ubyte(number) => (number.into(), 1),
            Self::Byte(number) => (number as u64, 1),
            Self::Ushort(number) => (number.into(), 2),
            Self::Short(number) => (number as u64, 2),
            Self::Uint(number) | Self::Char(number) => (number.into(), 4),
            Self::Int(number) => (number as u64, 4),
            Self::Float(number) => (number.to_bits().into(), 4),
            Self::Ulong(number) => (number, 8),
            Self::Long(number) | Self::Timestamp(number) => (number as u64, 8),
            Self::Double(number) => (number.to_bits(), 8),
            Self::Decimal(ref bytes) => return to.extend_from_slice(bytes),
            Self::Uuid(ref bytes) => return to.extend_from_slice(bytes),
            Self::Described(ref described) => return described.1.write_content(to),
            _ => return self.write_sized(to),
        };
        to.extend_from_slice(&u64::to_be_bytes(number)[8 - length..]);
    }

    fn write_sized(&self, to: &mut Vec<u8>) {
        let count =
            |to: &mut Vec<u8>, count: usize| to.extend_from_slice(&(count as u32).to_be_bytes());
        count(to, 0);
        let start = to.len();
        match self {
            Self::Binary(bytes) | Self::String(bytes) | Self::Symbol(bytes) => {
                to.extend_from_slice(bytes)
            }
            Self::List(items) => {
                count(to, items.len());
                items.iter().for_each(|item| item.write(to));
            }
            Self::Map(entries) => {
                count(to, 2 * entries.len());
                for (key, value) in entries {
                    key.write(to);
                    value.write(to);
                }
            }
            Self::Array(items) => {
                count(to, items.len());
                // Clients cast an empty array too, and those in frames are of symbols.
                items
                    .first()
                    .unwrap_or(&Self::symbol(""))
                    .write_constructor(to);
                items.iter().for_each(|item| item.write_content(to));
            }
            _ => {}
        }
        let size = (to.len() - start) as u32;
        to[start - 4..start].copy_from_slice(&size.to_be_bytes());
    }
}
