//! The path and the query of a request.

use std::fmt::Write;

use crate::request::response::{Reply, bad_request, not_found};

/// A request's address after `/api/`, without escapes.
pub(crate) struct Url {
    segments: Vec<String>,
    query: Vec<(String, String)>,
}

impl Url {
    pub(crate) fn parse(url: &str) -> Reply<Self> {
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        let path = path.strip_prefix("/api/").ok_or_else(not_found)?;
        let path = path.strip_suffix('/').unwrap_or(path);
        let text = |part: &str| {
            let text = unescaped(part).and_then(|bytes| String::from_utf8(bytes).ok());
            text.ok_or_else(|| {
                bad_request(format!("'{part}' is not UTF-8 with escapes such as %2F"))
            })
        };
        let mut url = Self {
            segments: path.split('/').map(text).collect::<Reply<_>>()?,
            query: Vec::new(),
        };
        for pair in query.replace('+', " ").split('&') {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            url.query.push((text(name)?, text(value)?));
        }
        Ok(url)
    }

    pub(crate) fn path(&self) -> Vec<&str> {
        self.segments.iter().map(String::as_str).collect()
    }

    /// A parameter of the query. An empty one counts as missing.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.query
            .iter()
            .find(|(key, value)| key == name && !value.is_empty())
            .map(|(_, value)| &**value)
    }

    pub(crate) fn is_true(&self, name: &str) -> bool {
        self.get(name) == Some("true")
    }

    /// A parameter that is a whole number from 0 to `most`.
    pub(crate) fn natural(&self, name: &str, most: u64) -> Reply<Option<u64>> {
        let parse = |text: &str| {
            let number = text.parse().ok().filter(|number| *number <= most);
            number.ok_or_else(|| {
                bad_request(format!("'{name}' must be from 0 to {most}, not '{text}'"))
            })
        };
        self.get(name).map(parse).transpose()
    }
}

/// Escapes all but letters, digits and `.-_`.
pub(crate) fn escaped(bytes: impl AsRef<[u8]>) -> String {
    let mut text = String::new();
    for &byte in bytes.as_ref() {
        if byte.is_ascii_alphanumeric() || b".-_".contains(&byte) {
            text.push(byte.into());
        } else {
            // Writing to a string can't fail.
            let _ = write!(text, "%{byte:02X}");
        }
    }
    text
}

/// `None` if a `%` is not followed by two hexadecimal digits.
pub(crate) fn unescaped(text: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        let mut digit = || char::from(rest.next()?).to_digit(16);
        bytes.push(if byte == b'%' {
            (digit()? * 16 + digit()?) as u8
        } else {
            byte
        });
    }
    Some(bytes)
}
