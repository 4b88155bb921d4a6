//! A hash that the usual spellings of one schema share. It is cheap, and narrows the search for an
//! equal schema in all subjects to the few that are worth parsing.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use crate::record::Reference;
use crate::schema::PROTOBUF;

pub fn fingerprint(kind: &str, text: &str, references: &[Reference]) -> u64 {
    let own = if kind == PROTOBUF {
        sum(declarations(text))
    } else if text.contains("\\u")
        && let Ok(json) = text.parse::<serde_json::Value>()
    {
        // Python and Go escape characters that Java and JavaScript don't.
        sum(words(&json.to_string()))
    } else {
        sum(words(text))
    };
    own ^ sum(references.iter())
}

/// Neither order nor repetition matters.
fn sum(items: impl Iterator<Item = impl Hash>) -> u64 {
    let mut hashes: Vec<_> = items
        .map(|item| BuildHasherDefault::<DefaultHasher>::new().hash_one(item))
        .collect();
    hashes.sort_unstable();
    hashes.dedup();
    hashes.into_iter().fold(0, u64::wrapping_add)
}

/// The words of JSON, without those that one Avro library writes and another leaves out.
fn words(text: &str) -> impl Iterator<Item = &[u8]> {
    text.as_bytes()
        .split(|byte| byte.is_ascii() && !byte.is_ascii_alphanumeric() && *byte != b'_')
        .filter(|word| {
            !matches!(
                *word,
                b"" | b"type"
                    | b"namespace"
                    | b"aliases"
                    | b"doc"
                    | b"null"
                    | b"order"
                    | b"ascending"
                    | b"0"
            )
        })
}

fn is_separator(character: char) -> bool {
    character.is_ascii() && !character.is_ascii_alphanumeric() && !matches!(character, '_' | '.')
}

/// The names and numbers in a .proto file, which are the same in the text that its descriptor is
/// printed as.
fn declarations(mut text: &str) -> impl Iterator<Item = (&str, &str)> {
    let tokens = std::iter::from_fn(move || {
        text = text.trim_start();
        let enclosed = [
            ("//", "\n"),
            ("/*", "*/"),
            ("\"", "\""),
            ("'", "'"),
            ("[", "]"),
        ];
        let length = match enclosed.iter().find(|(open, _)| text.starts_with(open)) {
            Some((open, close)) => open.len() + text[open.len()..].find(close)? + close.len(),
            None => text.find(is_separator)?.max(1),
        };
        let (token, rest) = text.split_at(length);
        text = rest;
        Some(token)
    });
    let mut last = [""; 3];
    tokens
        .filter(|token| !token.starts_with('/'))
        .filter_map(move |token| {
            last = [last[1], last[2], token];
            match last {
                [keyword @ ("package" | "message" | "enum"), name, ";" | "{"] => {
                    Some((keyword, name))
                }
                [name, "=", number] if number.parse::<u32>().is_ok() => Some((name, number)),
                _ => None,
            }
        })
}
