//! The forms of fields. Numbers are big-endian.
//!
//! ```text
//! b boolean    y byte    i i32    l i64
//! After a boolean "present":
//! s string: u16 length, modified UTF-8    x bytes: i32 length    t throwable: s class, s text
//! o object: its type, its fields          a array: u16 count, that many o
//! ```

use bytes::{Buf, BufMut, Bytes, TryGetError};

use crate::{text, types};

/// The most objects, or maps and lists, within each other.
pub(crate) const DEPTH_MAX: usize = 32;

/// Why a frame can't be read. The connection can't go on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Broken(pub &'static str);

pub(crate) const CUT: Broken = Broken("The frame ends within a field");
pub(crate) const TOO_DEEP: Broken = Broken("More than 32 objects are within each other");

impl From<TryGetError> for Broken {
    fn from(_: TryGetError) -> Self {
        CUT
    }
}

/// Reads fields.
#[derive(Debug, Clone)]
pub struct Reader(pub Bytes);

impl Reader {
    /// `b`.
    pub(crate) fn bool(&mut self) -> Result<bool, Broken> {
        Ok(self.0.try_get_u8()? != 0)
    }

    /// `y`.
    pub fn byte(&mut self) -> Result<u8, Broken> {
        Ok(self.0.try_get_u8()?)
    }

    /// `i`.
    pub(crate) fn int(&mut self) -> Result<i32, Broken> {
        Ok(self.0.try_get_i32()?)
    }

    /// `l`.
    pub(crate) fn long(&mut self) -> Result<i64, Broken> {
        Ok(self.0.try_get_i64()?)
    }

    /// So many bytes.
    pub(crate) fn raw(&mut self, length: usize) -> Result<Bytes, Broken> {
        if length > self.0.len() {
            Err(CUT)
        } else {
            Ok(self.0.split_to(length))
        }
    }

    /// An i32, and so many bytes.
    pub fn sized(&mut self) -> Result<Bytes, Broken> {
        let length = self.0.try_get_u32()?;
        self.raw(length as usize)
    }

    /// A string without its "present", in UTF-8.
    pub(crate) fn utf(&mut self) -> Result<Bytes, Broken> {
        let length = self.0.try_get_u16()?;
        self.raw(length.into()).map(text::to_utf8)
    }

    /// `s`.
    pub(crate) fn string(&mut self) -> Result<Option<Bytes>, Broken> {
        self.bool()?.then(|| self.utf()).transpose()
    }

    /// `s`, as text.
    pub fn text(&mut self) -> Result<Option<String>, Broken> {
        Ok(self
            .string()?
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    }

    /// `x`.
    pub(crate) fn bytes(&mut self) -> Result<Option<Bytes>, Broken> {
        self.bool()?.then(|| self.sized()).transpose()
    }

    /// The beginning of an `o`: its type.
    pub(crate) fn object(&mut self) -> Result<Option<u8>, Broken> {
        self.bool()?.then(|| self.byte()).transpose()
    }

    /// The beginning of an `o` that must have this type. False if it is not present.
    pub(crate) fn expect(&mut self, kind: u8) -> Result<bool, Broken> {
        match self.object()? {
            Some(other) if other != kind => Err(Broken("A field has an object of another type")),
            found => Ok(found.is_some()),
        }
    }

    /// Passes over fields of these forms.
    pub fn skip(&mut self, forms: &str) -> Result<(), Broken> {
        self.skip_at(forms, 0)
    }

    fn skip_at(&mut self, forms: &str, depth: usize) -> Result<(), Broken> {
        if depth > DEPTH_MAX {
            return Err(TOO_DEEP);
        }
        for form in forms.bytes() {
            match form {
                b'b' | b'y' => drop(self.byte()?),
                b'i' => drop(self.int()?),
                b'l' => drop(self.long()?),
                _ if !self.bool()? => {}
                b's' => drop(self.utf()?),
                b'x' => drop(self.sized()?),
                b'a' => (0..self.0.try_get_u16()?).try_for_each(|_| self.skip_at("o", depth))?,
                _ => {
                    let fields = types::fields(self.byte()?)
                        .ok_or(Broken("A field has an object of an unknown type"))?;
                    self.skip_at(fields, depth + 1)?;
                }
            }
        }
        Ok(())
    }
}

/// Writes fields.
#[derive(Debug)]
pub struct Writer<'a>(pub &'a mut Vec<u8>);

impl Writer<'_> {
    /// Writes a frame of this type.
    pub fn frame(to: &mut Vec<u8>, kind: u8, fields: impl FnOnce(&mut Writer)) {
        tabmq_queues::codec::write_sized(to, |to| fields(Writer(to).byte(kind)));
    }

    /// `y` or `b`.
    pub fn byte(&mut self, byte: impl Into<u8>) -> &mut Self {
        self.0.put_u8(byte.into());
        self
    }

    /// `i`.
    pub fn int(&mut self, int: i32) -> &mut Self {
        self.0.put_i32(int);
        self
    }

    /// `l`.
    pub fn long(&mut self, long: i64) -> &mut Self {
        self.0.put_i64(long);
        self
    }

    /// A string without its "present". Of a longer one, the characters that fit.
    pub(crate) fn utf(&mut self, utf8: &[u8]) -> &mut Self {
        let modified = text::to_modified(utf8);
        let is_start = |at: &usize| modified.get(*at).is_none_or(|byte| byte & 0xc0 != 0x80);
        let length = (0..=modified.len().min(u16::MAX.into()))
            .rfind(is_start)
            .unwrap_or(0);
        self.0.put_u16(length as u16);
        self.0.put_slice(&modified[..length]);
        self
    }

    /// `s`.
    pub fn string(&mut self, utf8: Option<&[u8]>) -> &mut Self {
        self.byte(utf8.is_some());
        match utf8 {
            Some(utf8) => self.utf(utf8),
            None => self,
        }
    }

    /// An i32, and so many bytes, which `write` adds.
    pub fn sized(&mut self, write: impl FnOnce(&mut Writer)) -> &mut Self {
        tabmq_queues::codec::write_sized(self.0, |to| write(&mut Writer(to)));
        self
    }

    /// The beginning of an `o` that is present.
    pub fn object(&mut self, kind: u8) -> &mut Self {
        self.byte(true).byte(kind)
    }

    /// Fields of these forms that are zero, false or not present.
    pub fn zeros(&mut self, forms: &str) -> &mut Self {
        let length = |form| match form {
            b'i' => 4,
            b'l' => 8,
            _ => 1,
        };
        self.0.put_bytes(0, forms.bytes().map(length).sum());
        self
    }
}
