//! A decoded value. It keeps its type, but not its encoding, so a bare message is never written
//! from values.

use bytes::Bytes;

use super::code;

/// A value of AMQP 1.0's type system. Strings and binaries share the bytes that they were read
/// from.
#[derive(Debug, Clone, Default, PartialEq)]
#[expect(missing_docs, reason = "the types of the specification")]
pub enum Value {
    #[default]
    Null,
    Bool(bool),
    Ubyte(u8),
    Ushort(u16),
    Uint(u32),
    Ulong(u64),
    Byte(i8),
    Short(i16),
    Int(i32),
    Long(i64),
    Float(f32),
    Double(f64),
    /// 4, 8 or 16 bytes.
    Decimal(Bytes),
    Char(u32),
    /// In ms since the Unix epoch.
    Timestamp(i64),
    Uuid([u8; 16]),
    Binary(Bytes),
    /// UTF-8 if the sender's was.
    String(Bytes),
    Symbol(Bytes),
    List(Vec<Value>),
    Map(Vec<(Value, Value)>),
    /// All elements have the type of the first.
    Array(Vec<Value>),
    /// The descriptor and the value.
    Described(Box<(Value, Value)>),
}

impl Value {
    /// A string with a copy of this text.
    pub fn string(text: impl AsRef<[u8]>) -> Self {
        Self::String(Bytes::copy_from_slice(text.as_ref()))
    }

    /// A symbol with a copy of this text.
    pub fn symbol(text: impl AsRef<[u8]>) -> Self {
        Self::Symbol(Bytes::copy_from_slice(text.as_ref()))
    }

    /// An array of symbols, or null for none.
    pub(crate) fn symbols(names: &[&str]) -> Self {
        if names.is_empty() {
            Self::Null
        } else {
            Self::Array(names.iter().map(Self::symbol).collect())
        }
    }

    /// A value with a descriptor from `code`.
    pub fn described(code: u64, value: Self) -> Self {
        Self::Described(Box::new((Self::Ulong(code), value)))
    }

    /// A described list, without its trailing nulls.
    pub fn composite(code: u64, mut fields: Vec<Self>) -> Self {
        while let Some(Self::Null) = fields.last() {
            fields.pop();
        }
        Self::described(code, Self::List(fields))
    }

    /// The number, if this is an integer of any width that fits.
    pub fn as_integer(&self) -> Option<i64> {
        Some(match *self {
            Self::Ubyte(n) => n.into(),
            Self::Ushort(n) => n.into(),
            Self::Uint(n) => n.into(),
            Self::Ulong(n) => n.try_into().ok()?,
            Self::Byte(n) => n.into(),
            Self::Short(n) => n.into(),
            Self::Int(n) => n.into(),
            Self::Long(n) => n,
            _ => return None,
        })
    }

    /// The bytes of a string or a symbol.
    pub fn as_text(&self) -> Option<&Bytes> {
        if let Self::String(text) | Self::Symbol(text) = self {
            Some(text)
        } else {
            None
        }
    }

    /// A string or a symbol, if it is UTF-8.
    pub fn as_str(&self) -> Option<&str> {
        std::str::from_utf8(self.as_text()?).ok()
    }

    /// The entries of a map. Other values have none.
    pub fn entries(&self) -> &[(Self, Self)] {
        if let Self::Map(entries) = self {
            entries
        } else {
            &[]
        }
    }

    /// A map's first value whose key is this string or symbol.
    pub fn get(&self, key: &str) -> Option<&Self> {
        let found = self
            .entries()
            .iter()
            .find(|(name, _)| name.as_text().is_some_and(|name| name == key));
        found.map(|(_, value)| value)
    }

    /// The values of a field that the specification calls `multiple`: none, one, or an array.
    pub(crate) fn multiple(&self) -> &[Self] {
        match self {
            Self::Null => &[],
            Self::Array(all) | Self::List(all) => all,
            one => std::slice::from_ref(one),
        }
    }

    /// The number that this stands for as a descriptor.
    pub(crate) fn as_code(&self) -> Option<u64> {
        match self {
            Self::Ulong(code) => Some(*code),
            Self::Symbol(symbol) => code::of_symbol(symbol),
            _ => None,
        }
    }
}
