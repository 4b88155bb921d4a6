//! Whether a pattern matches a property's name. regex-lite has neither lookaheads nor Unicode
//! classes, so the usual ones are evaluated for that name first.

use crate::avro::search::Search;
use regex_lite::RegexBuilder;

const REGEX_BYTES_MAX: usize = 64 << 10;

/// Whether `pattern` matches `name`, or `None` if the pattern can't be evaluated.
pub fn is_match(pattern: &str, name: &str, search: &mut Search) -> Result<Option<bool>, String> {
    search.spend(pattern.matches('\\').count().saturating_mul(name.len()))?;
    let mut evaluate = |pattern: &str| -> Result<_, String> {
        search.spend(100 + pattern.len() + 20 * name.len())?;
        Ok(RegexBuilder::new(pattern)
            .size_limit(REGEX_BYTES_MAX)
            .build()
            .ok()
            .map(|it| it.is_match(name)))
    };

    let Some(pattern) = with_listed_classes(pattern, name) else {
        return Ok(None);
    };
    let Some(mut rest) = pattern.strip_prefix('^') else {
        return evaluate(&pattern);
    };

    let mut lookaheads_hold = true;
    'lookaheads: while let Some(inner) = rest.strip_prefix("(?!").or(rest.strip_prefix("(?=")) {
        // The lookahead ends at the first parenthesis that completes a group.
        for (end, _) in inner.match_indices(')') {
            if let Some(is_matched) = evaluate(&format!("^(?:{}", &inner[..=end]))? {
                lookaheads_hold &= is_matched == rest.starts_with("(?=");
                rest = &inner[end + 1..];
                continue 'lookaheads;
            }
        }
        return Ok(None);
    }
    // If a lookahead has failed, put `\b\B` in its place. That never matches, but another
    // alternative of the pattern still can.
    evaluate(&format!(
        "^{}{rest}",
        if lookaheads_hold { "" } else { r"\b\B" }
    ))
}

/// Replaces each class such as `\p{L}` by the name's characters that are in it.
fn with_listed_classes(pattern: &str, name: &str) -> Option<String> {
    let mut out = String::new();
    let mut rest = pattern.chars();
    let mut is_in_brackets = false;
    while let Some(next) = rest.next() {
        let escaped = if next == '\\' { rest.next() } else { None };
        if !matches!(escaped, Some('p' | 'P')) {
            is_in_brackets = next == '[' || (is_in_brackets && next != ']');
            out.extend([next].into_iter().chain(escaped));
            continue;
        }

        let (class, after) = rest.as_str().strip_prefix('{')?.split_once('}')?;
        rest = after.chars();
        let contains: fn(char) -> bool = match class {
            "L" | "Letter" => char::is_alphabetic,
            "Lu" | "Uppercase_Letter" => char::is_uppercase,
            "Ll" | "Lowercase_Letter" => char::is_lowercase,
            "N" | "Number" => char::is_numeric,
            "Nd" if name.is_ascii() => char::is_numeric,
            _ => return None,
        };

        let members = name
            .chars()
            .filter(|it| contains(*it) == (escaped == Some('p')));
        // A class must not be empty, and a range at its end keeps a following `-` literal.
        let listed = String::from_iter(members.map(|it| format!(r"\x{{{:x}}}", u32::from(it))))
            + r"\x{10fffe}-\x{10ffff}";
        out += &if is_in_brackets {
            listed
        } else {
            format!("[{listed}]")
        };
    }
    Some(out)
}
