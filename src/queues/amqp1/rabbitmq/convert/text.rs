//! Names in addresses, and UUIDs as text.

const URN: &str = "urn:uuid:";

/// A name as a part of an address.
pub(crate) fn percent_encoded(name: &[u8]) -> String {
    let mut text = String::with_capacity(name.len());
    for byte in name {
        match byte.is_ascii_alphanumeric() || b"-._~".contains(byte) {
            true => text.push((*byte).into()),
            false => text += &format!("%{byte:02X}"),
        }
    }
    text
}

/// `None` if a `%` lacks its two digits.
pub(crate) fn percent_decoded(mut text: &[u8]) -> Option<Vec<u8>> {
    let mut name = Vec::with_capacity(text.len());
    while let Some(byte) = text.split_off_first() {
        name.push(if *byte == b'%' {
            hex_byte(text.split_off(..2)?)?
        } else {
            *byte
        });
    }
    Some(name)
}

/// A UUID as a URN.
pub fn urn(uuid: &[u8; 16]) -> String {
    let mut text = String::from(URN);
    for (at, byte) in uuid.iter().enumerate() {
        text.extend(matches!(at, 4 | 6 | 8 | 10).then_some('-'));
        text.extend(
            [byte >> 4, byte & 15].map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)])),
        );
    }
    text
}

/// The UUID that a URN names.
pub(super) fn uuid(text: &[u8]) -> Option<[u8; 16]> {
    let mut rest = text.strip_prefix(URN.as_bytes())?;
    let mut uuid = [0; 16];
    for (at, byte) in uuid.iter_mut().enumerate() {
        if matches!(at, 4 | 6 | 8 | 10) {
            rest = rest.strip_prefix(b"-")?;
        }
        *byte = hex_byte(rest.split_off(..2)?)?;
    }
    rest.is_empty().then_some(uuid)
}

fn hex_byte(digits: &[u8]) -> Option<u8> {
    digits.iter().try_fold(0, |byte, digit| {
        Some(byte << 4 | char::from(*digit).to_digit(16)? as u8)
    })
}
