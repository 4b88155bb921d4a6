//! Checks, minifies and tokenizes JSON as text, which keeps the order of keys and every digit of
//! numbers.

use crate::format::{DEPTH_MAX, JSON_BYTES_MAX, SCHEMA_BYTES_MAX};
use serde::de::IgnoredAny;
use serde_json::Value;

/// Returns a schema's text without whitespace, and its parsed value.
pub fn read_schema(text: &str) -> Result<(String, Value), String> {
    if text.len() > SCHEMA_BYTES_MAX {
        return Err(format!(
            "The schema is longer than {SCHEMA_BYTES_MAX} bytes."
        ));
    }
    let text = compact(text, "schema")?;
    let mut value =
        serde_json::from_str(&text).map_err(|e| format!("The schema is not JSON: {e}."))?;
    unify_numbers(&mut value);
    Ok((text, value))
}

/// Checks the length and the syntax, without recursion. `what` names the text in error messages.
pub fn check(text: &str, what: &str) -> Result<(), String> {
    if text.len() > JSON_BYTES_MAX {
        return Err(format!("The {what} is longer than {JSON_BYTES_MAX} bytes."));
    }
    serde_json::from_str(text)
        .map(|IgnoredAny| ())
        .map_err(|e| format!("The {what} is not JSON: {e}."))
}

/// Checks the text and its depth, and removes its spaces.
pub fn compact(text: &str, what: &str) -> Result<String, String> {
    check(text, what)?;

    let mut out = String::with_capacity(text.len());
    let mut depth = 0;
    for token in tokens(text) {
        match token.as_bytes()[0] {
            b' ' | b'\t' | b'\r' | b'\n' => continue,
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth -= 1,
            _ => {}
        }
        if depth > DEPTH_MAX {
            return Err(format!(
                "The {what}'s brackets are nested more than {DEPTH_MAX} levels deep."
            ));
        }
        out.push_str(token);
    }
    Ok(out)
}

/// Replaces comments by spaces, so that errors keep their line and column.
pub fn without_comments(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for token in tokens(text) {
        if token.starts_with("//") || (token.starts_with("/*") && token.ends_with("*/")) {
            out.extend(token.chars().map(|c| if c == '\n' { c } else { ' ' }));
        } else {
            out.push_str(token);
        }
    }
    out
}

pub fn quoted(text: &str) -> String {
    // Serializing a string cannot fail.
    serde_json::to_string(text).unwrap_or_default()
}

/// The beginning of a text, cut to fit in an error message.
pub fn excerpt(text: &str) -> String {
    text.char_indices()
        .nth(120)
        .map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}

/// Splits a text into strings, comments and single characters.
fn tokens(mut rest: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let end = match rest.as_bytes() {
            [b'"', tail @ ..] => {
                let mut is_escaped = false;
                let closes = |&byte: &u8| {
                    let closes = byte == b'"' && !is_escaped;
                    is_escaped = byte == b'\\' && !is_escaped;
                    closes
                };
                tail.iter().position(closes).map(|at| at + 2)
            }
            [b'/', b'/', ..] => rest.find('\n'),
            [b'/', b'*', ..] => rest[2..].find("*/").map(|at| at + 4),
            _ => Some(rest.chars().next()?.len_utf8()),
        };
        let token;
        (token, rest) = rest.split_at(end.unwrap_or(rest.len()));
        Some(token)
    })
}

/// Turns whole floats into integers, because Java and Python print 1.0 where JavaScript and Go
/// print 1. The bound of 9e15 is just below 2^53, up to which a float holds every integer.
fn unify_numbers(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(unify_numbers),
        Value::Object(members) => members.values_mut().for_each(unify_numbers),
        _ => {
            if let Some(whole) = value
                .as_f64()
                .filter(|n| n.fract() == 0.0 && n.abs() < 9e15)
            {
                *value = (whole as i64).into();
            }
        }
    }
}
