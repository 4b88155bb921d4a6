//! Java's modified UTF-8, which has two bytes for zero, and two surrogates of three bytes for a
//! character above U+FFFF.

use std::borrow::Cow;

use bytes::Bytes;

/// A surrogate without its partner keeps its three bytes, so that it comes back to Java.
pub(crate) fn to_utf8(modified: Bytes) -> Bytes {
    if modified.is_ascii() || !modified.iter().any(|byte| matches!(byte, 0xc0 | 0xed)) {
        return modified;
    }
    let mut utf8 = Vec::with_capacity(modified.len());
    let mut rest = &modified[..];
    while let Some(&first) = rest.first() {
        rest = match *rest {
            [0xc0, 0x80, ..] => {
                utf8.push(0);
                &rest[2..]
            }
            [
                0xed,
                a @ 0xa0..=0xaf,
                b @ 0x80..=0xbf,
                0xed,
                c @ 0xb0..=0xbf,
                d @ 0x80..=0xbf,
                ..,
            ] => {
                let bits = |high: u8, low: u8| u32::from(high & 0xf) << 6 | u32::from(low & 0x3f);
                let character =
                    char::from_u32(0x10000 + (bits(a, b) << 10 | bits(c, d))).unwrap_or_default();
                utf8.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                &rest[6..]
            }
            _ => {
                utf8.push(first);
                &rest[1..]
            }
        };
    }
    utf8.into()
}

/// A byte that is no part of a character becomes U+FFFD, since Java would refuse the whole message.
pub(crate) fn to_modified(utf8: &[u8]) -> Cow<'_, [u8]> {
    if utf8.is_ascii() && !utf8.contains(&0) {
        return utf8.into();
    }
    let mut modified = Vec::with_capacity(utf8.len() + 16);
    let mut rest = utf8;
    while !rest.is_empty() {
        if let [0xed, 0xa0..=0xbf, 0x80..=0xbf, ..] = rest {
            modified.extend_from_slice(&rest[..3]);
            rest = &rest[3..];
            continue;
        }
        let Some(chunk) = rest.utf8_chunks().next() else {
            break;
        };
        let valid = if chunk.valid().is_empty() {
            "\u{fffd}"
        } else {
            chunk.valid()
        };
        for unit in valid.encode_utf16() {
            let tail = |shift: u16| 0x80 | (unit >> shift & 0x3f) as u8;
            match unit {
                1..0x80 => modified.push(unit as u8),
                ..0x800 => modified.extend([0xc0 | (unit >> 6) as u8, tail(0)]),
                _ => modified.extend([0xe0 | (unit >> 12) as u8, tail(6), tail(0)]),
            }
        }
        rest = &rest[if chunk.valid().is_empty() {
            chunk.invalid().len()
        } else {
            valid.len()
        }..];
    }
    modified.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_have_the_same_characters() {
        let utf8 = b"a\0\xc3\xa9\xed\x95\x9c\xf0\x9f\x98\x80\xed\xa0\xbd!";
        let modified = b"a\xc0\x80\xc3\xa9\xed\x95\x9c\xed\xa0\xbd\xed\xb8\x80\xed\xa0\xbd!";
        assert_eq!(*to_modified(utf8), modified[..]);
        assert_eq!(to_utf8(Bytes::from_static(modified)), utf8[..]);
        assert_eq!(
            *to_modified(b"\xff1\xe2\x82"),
            *"\u{fffd}1\u{fffd}".as_bytes()
        );
    }
}
