//! Destination options, which follow a name as a URL's query does:
//! `/queue/orders?consumer.prefetchSize=1`.

use bytes::Bytes;
use tabmq_jms::Error;

use crate::frame::{Frame, HEADERS_MAX};

/// The options that work on SUBSCRIBE, each with the header that means the same.
const HEADERS: [(&str, &str); 5] = [
    ("consumer.prefetchSize", "activemq.prefetchSize"),
    ("consumer.priority", "activemq.priority"),
    ("consumer.exclusive", "activemq.exclusive"),
    ("consumer.noLocal", "activemq.noLocal"),
    ("consumer.selector", "selector"),
];

/// The parts of a composite destination, each as its name and its query. A query may contain
/// commas, as a selector does, so only a comma before a prefix such as `/queue/` ends it.
pub(super) fn parts(
    text: &str,
    has_prefix: fn(&str) -> bool,
) -> impl Iterator<Item = (&str, &str)> {
    let mut rest = Some(text);
    let parts = std::iter::from_fn(move || {
        let text = rest.take()?;
        let Some(end) = text.find([',', '?']) else {
            return Some((text, ""));
        };
        let name = &text[..end];
        let after = &text[end + 1..];
        if text[end..].starts_with(',') {
            rest = Some(after);
            return Some((name, ""));
        }
        let next = after
            .match_indices(',')
            .map(|(at, _)| at)
            .find(|at| has_prefix(&after[at + 1..]));
        rest = next.map(|at| &after[at + 1..]);
        Some((name, &after[..next.unwrap_or(after.len())]))
    });
    parts
        .map(|(name, query)| (name.trim_ascii(), query))
        .filter(|(name, _)| !name.is_empty())
}

/// The names and decoded values of the options of all parts.
pub(super) fn options(
    text: &str,
    has_prefix: fn(&str) -> bool,
) -> impl Iterator<Item = (&str, Bytes)> {
    let pairs = parts(text, has_prefix)
        .flat_map(|(_, query)| query.split('&'))
        .filter(|pair| !pair.is_empty());
    let pairs = pairs
        .take(HEADERS_MAX)
        .map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    pairs.map(|(name, value)| (name.trim_ascii(), decoded(value.as_bytes())))
}

/// The header of SUBSCRIBE that an option stands for.
pub(super) fn header_of(option: &str) -> Option<&'static str> {
    HEADERS
        .iter()
        .find(|(name, _)| *name == option)
        .map(|(_, header)| *header)
}

/// A SUBSCRIBE frame with its destination's options as further headers. A header that it has
/// already takes precedence.
pub(super) fn with_headers(frame: &Frame, has_prefix: fn(&str) -> bool) -> Result<Frame, Error> {
    let mut frame = frame.clone();
    for (name, value) in options(&frame.text("destination").unwrap_or_default(), has_prefix) {
        if let Some(header) = header_of(name).filter(|header| frame.header(header).is_none()) {
            let text = String::from_utf8_lossy(&value);
            if matches!(name, "consumer.prefetchSize" | "consumer.priority")
                && text.trim_ascii().parse::<i64>().is_err()
            {
                return Err(Error::new(format!(
                    "The destination option {name} must be a whole number, not '{text}'"
                )));
            }
            frame.headers.push((header.into(), value));
        }
    }
    Ok(frame)
}

/// Decodes like Java's `URLDecoder`. A `%` without two hex digits stays, as in the selector
/// `name LIKE 'a%'`.
fn decoded(mut rest: &[u8]) -> Bytes {
    let digit = |byte: Option<&u8>| char::from(*byte?).to_digit(16);
    let mut plain = Vec::with_capacity(rest.len());
    while let Some(&first) = rest.first() {
        let (byte, length) = match (first, digit(rest.get(1)).zip(digit(rest.get(2)))) {
            (b'%', Some((high, low))) => ((high * 16 + low) as u8, 3),
            (b'+', _) => (b' ', 1),
            _ => (first, 1),
        };
        plain.push(byte);
        rest = &rest[length..];
    }
    plain.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn has_prefix(text: &str) -> bool {
        text.starts_with("/queue/")
    }

    #[test]
    fn a_query_ends_only_before_a_prefix() {
        for (text, expected) in [
            ("a, b,,", &[("a", ""), ("b", "")][..]),
            ("a,b?x=1", &[("a", ""), ("b", "x=1")]),
            (
                "a?s=n IN (1,2),/queue/b?y=?",
                &[("a", "s=n IN (1,2)"), ("/queue/b", "y=?")],
            ),
            ("?x=1", &[]),
        ] {
            assert_eq!(Vec::from_iter(parts(text, has_prefix)), expected, "{text}");
        }
    }

    #[test]
    fn a_bad_number_is_blamed_on_its_option() {
        for option in ["consumer.prefetchSize", "consumer.priority"] {
            let headers = vec![(
                "destination".into(),
                format!("/queue/a?{option}=abc").into(),
            )];
            let error = with_headers(
                &Frame {
                    headers,
                    ..Frame::default()
                },
                has_prefix,
            )
            .unwrap_err();
            assert_eq!(
                error.text,
                format!("The destination option {option} must be a whole number, not 'abc'")
            );
        }
    }

    #[test]
    fn values_are_decoded() {
        let found = Vec::from_iter(options("a?s=n+%3e%3D+1&&t=LIKE 'a%'&flag", has_prefix));
        assert_eq!(
            found,
            [
                ("s", "n >= 1".into()),
                ("t", "LIKE 'a%'".into()),
                ("flag", Bytes::new())
            ]
        );
    }
}
