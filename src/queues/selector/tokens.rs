//! Splits a selector into tokens.

use crate::{Invalid, Operand};

const KEYWORDS: [&str; 13] = [
    "NOT", "AND", "OR", "BETWEEN", "LIKE", "ESCAPE", "IN", "IS", "TRUE", "FALSE", "NULL", "XPATH",
    "XQUERY",
];
/// A longer one stands before its beginning.
const SIGNS: [&str; 14] = [
    "<>", "<=", ">=", "<", ">", "=", "+", "-", "*", "/", "%", "(", ")", ",",
];

/// One token of a selector.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Token {
    /// A keyword in capitals, or a sign.
    Symbol(&'static str),
    Name(String),
    Text(String),
    /// A number, or a binary of SQL.
    Literal(Operand<'static>),
    /// 2^63, which is a long only after a minus.
    LongLimit,
}

/// The tokens, each with the index of its first byte.
pub(crate) fn split(
    source: &str,
    skip_blanks: &dyn Fn(&str) -> &str,
    next: fn(&str) -> Result<(Token, usize), &'static str>,
) -> Result<Vec<(Token, usize)>, Invalid> {
    let mut tokens = Vec::new();
    let mut rest = skip_blanks(source);
    while !rest.is_empty() {
        let at = source.len() - rest.len();
        let (token, length) = next(rest).map_err(|why| invalid(source, at, why))?;
        tokens.push((token, at));
        rest = skip_blanks(&rest[length..]);
    }
    Ok(tokens)
}

pub(crate) fn invalid(source: &str, at: usize, why: &str) -> Invalid {
    Invalid(format!(
        "{why} at character {}",
        source[..at].chars().count() + 1
    ))
}

/// Skips white space and whole comments at the start of any rest of `source`.
pub(crate) fn skip_blanks(source: &str) -> impl Fn(&str) -> &str {
    // After the last end of a comment, a search for one at each sign would take quadratic time.
    let [to_line_end, to_end] = [source.rfind(['\n', '\r']), source.rfind("*/")]
        .map(|at| at.map_or(usize::MAX, |at| source.len() - at));
    move |mut text| loop {
        text = text.trim_ascii_start();
        let line = text
            .strip_prefix("--")
            .filter(|rest| rest.len() >= to_line_end);
        let block = text.strip_prefix("/*").filter(|rest| rest.len() >= to_end);
        match line
            .and_then(|rest| rest.split_once(['\n', '\r']))
            .or_else(|| block?.split_once("*/"))
        {
            Some((_, rest)) => text = rest,
            None => return text,
        }
    }
}

pub(crate) fn next(text: &str) -> Result<(Token, usize), &'static str> {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || b"_$".contains(byte);
    match text.as_bytes() {
        [b'\'', ..] => quoted(text, '\'')
            .map(|(it, length)| (Token::Text(it), length))
            .ok_or("a string without an end"),
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => number(text).ok_or("a wrong number"),
        bytes @ [first, ..] if is_letter(first) => {
            let word = &text[..count(bytes, is_letter)];
            let keyword = KEYWORDS
                .into_iter()
                .find(|keyword| keyword.eq_ignore_ascii_case(word));
            Ok((
                keyword.map_or_else(|| Token::Name(word.to_owned()), Token::Symbol),
                word.len(),
            ))
        }
        [b'"', ..] => Err("a string needs single quotes"),
        _ => sign(text).ok_or("an unknown sign"),
    }
}

pub(crate) fn sign(text: &str) -> Option<(Token, usize)> {
    SIGNS
        .into_iter()
        .find(|sign| text.starts_with(sign))
        .map(|sign| (Token::Symbol(sign), sign.len()))
}

pub(crate) fn count(bytes: &[u8], is_wanted: impl Fn(&u8) -> bool) -> usize {
    bytes.iter().take_while(|byte| is_wanted(byte)).count()
}

/// The text from the second character to `quote`, which stands for itself if it is doubled, and the
/// length with both ends.
pub(crate) fn quoted(text: &str, quote: char) -> Option<(String, usize)> {
    let mut value = String::new();
    let mut rest = &text[1..];
    loop {
        let (piece, after) = rest.split_once(quote)?;
        value.push_str(piece);
        let Some(more) = after.strip_prefix(quote) else {
            return Some((value, text.len() - after.len()));
        };
        value.push(quote);
        rest = more;
    }
}

fn number(text: &str) -> Option<(Token, usize)> {
    let bytes = text.as_bytes();
    let integer = |n: i64| Token::Literal(i32::try_from(n).map_or(Operand::Long(n), Operand::Int));
    if let [b'0', b'x' | b'X', digits @ ..] = bytes {
        let end = 2 + count(digits, u8::is_ascii_hexdigit);
        return Some((integer(i64::from_str_radix(&text[2..end], 16).ok()?), end));
    }
    let digits_end = |from: usize| from + count(&bytes[from..], u8::is_ascii_digit);
    let whole = digits_end(0);
    let mut end = if bytes.get(whole) == Some(&b'.') {
        digits_end(whole + 1)
    } else {
        whole
    };
    match bytes[end..] {
        [b'e' | b'E', b'0'..=b'9', ..] => end = digits_end(end + 1),
        [b'e' | b'E', b'+' | b'-', b'0'..=b'9', ..] => end = digits_end(end + 2),
        _ => {}
    }
    let digits = &text[..end];
    let double = || Some(Token::Literal(Operand::Double(digits.parse().ok()?)));
    if end > whole {
        return Some((double()?, end));
    }
    if bytes[0] == b'0' {
        return Some((integer(i64::from_str_radix(digits, 8).ok()?), end));
    }
    let token = match digits.parse() {
        Ok(n) => integer(n),
        Err(_) if digits == "9223372036854775808" => Token::LongLimit,
        Err(_) => double()?,
    };
    Some((
        token,
        end + usize::from(matches!(bytes.get(end), Some(b'l' | b'L'))),
    ))
}
