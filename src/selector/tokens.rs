//! Splits a selector into tokens.

use crate::{Invalid, Operand};

const KEYWORDS: [&str; 13] =
    ["NOT", "AND", "OR", "BETWEEN", "LIKE", "ESCAPE", "IN", "IS", "TRUE", "FALSE", "NULL", "XPATH", "XQUERY"];
/// A longer one stands before its beginning.
const SIGNS: [&str; 14] = ["<>", "<=", ">=", "<", ">", "=", "+", "-", "*", "/", "%", "(", ")", ","];

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Token {
    /// A keyword in capitals, or a sign.
    Symbol(&'static str),
    Name(String),
    Text(String),
    Number(Operand<'static>),
    /// 2^63, which is a long only after a minus.
    LongLimit,
}

/// The tokens, each with the index of its first byte.
pub(crate) fn split(source: &str) -> Result<Vec<(Token, usize)>, Invalid> {
    let (mut tokens, mut rest) = (Vec::new(), skip_blanks(source));
    while !rest.is_empty() {
        let at = source.len() - rest.len();
        let (token, length) = next(rest).map_err(|why| invalid(source, at, why))?;
        tokens.push((token, at));
        rest = skip_blanks(&rest[length..]);
    }
    Ok(tokens)
}

pub(crate) fn invalid(source: &str, at: usize, why: &str) -> Invalid {
    Invalid(format!("{why} at character {}", source[..at].chars().count() + 1))
}

/// Skips white space and whole comments.
fn skip_blanks(mut text: &str) -> &str {
    loop {
        text = text.trim_ascii_start();
        let line = text.strip_prefix("--").and_then(|rest| rest.split_once(['\n', '\r']));
        match line.or_else(|| text.strip_prefix("/*")?.split_once("*/")) {
            Some((_, rest)) => text = rest,
            None => return text,
        }
    }
}

fn next(text: &str) -> Result<(Token, usize), &'static str> {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || b"_$".contains(byte);
    match text.as_bytes() {
        [b'\'', ..] => string(text).ok_or("a string without an end"),
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => number(text).ok_or("a wrong number"),
        bytes @ [first, ..] if is_letter(first) => {
            let word = &text[..count(bytes, is_letter)];
            let keyword = KEYWORDS.into_iter().find(|keyword| keyword.eq_ignore_ascii_case(word));
            Ok((keyword.map_or_else(|| Token::Name(word.to_owned()), Token::Symbol), word.len()))
        }
        _ => {
            let sign = SIGNS.into_iter().find(|sign| text.starts_with(sign));
            sign.map(|sign| (Token::Symbol(sign), sign.len())).ok_or(match text.as_bytes()[0] {
                b'"' => "a string needs single quotes",
                _ => "an unknown sign",
            })
        }
    }
}

fn count(bytes: &[u8], is_wanted: impl Fn(&u8) -> bool) -> usize {
    bytes.iter().take_while(|byte| is_wanted(byte)).count()
}

fn string(text: &str) -> Option<(Token, usize)> {
    let (mut value, mut rest) = (String::new(), &text[1..]);
    loop {
        let (piece, after) = rest.split_once('\'')?;
        value.push_str(piece);
        let Some(more) = after.strip_prefix('\'') else {
            return Some((Token::Text(value), text.len() - after.len()));
        };
        value.push('\'');
        rest = more;
    }
}

fn number(text: &str) -> Option<(Token, usize)> {
    let bytes = text.as_bytes();
    let integer = |n: i64| Token::Number(i32::try_from(n).map_or(Operand::Long(n), Operand::Int));
    if let [b'0', b'x' | b'X', digits @ ..] = bytes {
        let end = 2 + count(digits, u8::is_ascii_hexdigit);
        return Some((integer(i64::from_str_radix(&text[2..end], 16).ok()?), end));
    }
    let digits_end = |from: usize| from + count(&bytes[from..], u8::is_ascii_digit);
    let whole = digits_end(0);
    let mut end = if bytes.get(whole) == Some(&b'.') { digits_end(whole + 1) } else { whole };
    match bytes[end..] {
        [b'e' | b'E', b'0'..=b'9', ..] => end = digits_end(end + 1),
        [b'e' | b'E', b'+' | b'-', b'0'..=b'9', ..] => end = digits_end(end + 2),
        _ => {}
    }
    let digits = &text[..end];
    let double = || Some(Token::Number(Operand::Double(digits.parse().ok()?)));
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
    Some((token, end + usize::from(matches!(bytes.get(end), Some(b'l' | b'L')))))
}
