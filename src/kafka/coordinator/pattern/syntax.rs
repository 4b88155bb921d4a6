//! Reads the tokens of RE2/J's syntax: <https://github.com/google/re2/wiki/Syntax>.

use tabmq_base::sorted::{SortedMap, SortedSet};

use super::Invalid;
use super::class::{self, Class, Member, Ranges};

/// The largest number in `{n,m}`.
const REPEAT_MAX: usize = 1000;

const BAD_ESCAPE: Invalid = "invalid escape sequence";
const BAD_RANGE: Invalid = "invalid character class range";
const BAD_NAME: Invalid = "invalid named capture";

/// The flags that change what a pattern matches. `U` does not, because the match is whole.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Flags {
    pub(super) ignores_case: bool,
    pub(super) multiline: bool,
    pub(super) dot_takes_newline: bool,
}

/// How often an operand may repeat.
#[derive(Clone, Copy)]
pub(super) struct Count {
    pub(super) min: usize,
    /// `None` if there is no limit.
    pub(super) max: Option<usize>,
}

/// A pattern that is being read.
pub(super) struct Scanner<'a> {
    rest: &'a str,
    /// The length of the pattern from its last `:]` on. Before there, `[:` begins a POSIX class.
    last_posix_end: usize,
    pub(super) flags: Flags,
    group_names: SortedSet<&'a str>,
    /// Each Unicode class is in memory once, however often the pattern names it.
    unicode: SortedMap<&'a str, Ranges>,
}

impl<'a> Scanner<'a> {
    pub(super) fn new(pattern: &'a str) -> Self {
        let last_posix_end = pattern
            .rfind(":]")
            .map_or(usize::MAX, |at| pattern.len() - at);
        let group_names = SortedSet::new();
        let unicode = SortedMap::new();
        Self {
            rest: pattern,
            last_posix_end,
            flags: Flags::default(),
            group_names,
            unicode,
        }
    }

    pub(super) fn pop(&mut self) -> Option<char> {
        let first = self.rest.chars().next()?;
        self.rest = &self.rest[first.len_utf8()..];
        Some(first)
    }

    /// Skips `prefix` if it comes next.
    pub(super) fn skip(&mut self, prefix: &str) -> bool {
        self.rest
            .strip_prefix(prefix)
            .map(|rest| self.rest = rest)
            .is_some()
    }

    /// The text before the next `end`. Skips both.
    fn until(&mut self, end: &str) -> Option<&'a str> {
        let (text, rest) = self.rest.split_once(end)?;
        self.rest = rest;
        Some(text)
    }

    /// The literal text after `\Q`.
    pub(super) fn quoted(&mut self) -> &'a str {
        self.until("\\E")
            .unwrap_or_else(|| std::mem::take(&mut self.rest))
    }

    /// Reads what follows `(`, and sets its flags. False if no group begins, as in `(?i)`.
    pub(super) fn group(&mut self) -> Result<bool, Invalid> {
        if self.skip("?P<") || self.skip("?<") {
            let is_word = |name: &&str| {
                name.bytes()
                    .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
            };
            let name = self
                .until(">")
                .filter(|name| !name.is_empty())
                .filter(is_word)
                .ok_or(BAD_NAME)?;
            return if self.group_names.insert(name) {
                Ok(true)
            } else {
                Err("duplicate capture group name")
            };
        }
        if !self.skip("?") {
            return Ok(true);
        }
        let mut on = true;
        let mut previous = None;
        loop {
            let flag = self.pop();
            match flag {
                Some('i') => self.flags.ignores_case = on,
                Some('m') => self.flags.multiline = on,
                Some('s') => self.flags.dot_takes_newline = on,
                Some('U') => {}
                Some('-') if on => on = false,
                Some(end @ (':' | ')')) if previous != Some('-') => return Ok(end == ':'),
                _ => return Err("invalid or unsupported Perl syntax"),
            }
            previous = flag;
        }
    }

    /// Reads what follows `{`. `None` if it is no count: the brace is a literal then.
    pub(super) fn count(&mut self) -> Result<Option<Count>, Invalid> {
        let start = self.rest;
        let count = self.number().map(|min| Count {
            min,
            max: if self.skip(",") {
                self.number()
            } else {
                Some(min)
            },
        });
        match count.filter(|_| self.skip("}")) {
            None => {
                self.rest = start;
                Ok(None)
            }
            Some(Count { min, max }) if (min..=REPEAT_MAX).contains(&max.unwrap_or(min)) => {
                Ok(count)
            }
            Some(_) => Err("invalid repeat count"),
        }
    }

    /// A decimal number without leading zeros.
    fn number(&mut self) -> Option<usize> {
        let (digits, rest) = self
            .rest
            .split_at(self.rest.bytes().take_while(u8::is_ascii_digit).count());
        if matches!(digits.as_bytes(), [] | [b'0', _, ..]) {
            return None;
        }
        self.rest = rest;
        Some(digits.parse().unwrap_or(usize::MAX))
    }

    /// Reads what follows `[`.
    pub(super) fn class(&mut self) -> Result<Class, Invalid> {
        let negated = self.skip("^");
        let mut members = Vec::new();
        while members.is_empty() || !self.skip("]") {
            members.push(self.member()?);
        }
        Ok(Class {
            members,
            negated,
            ignores_case: self.flags.ignores_case,
        })
    }

    fn member(&mut self) -> Result<Member, Invalid> {
        if self.rest.len() > self.last_posix_end && self.skip("[:") {
            let negated = self.skip("^");
            let ranges = self
                .until(":]")
                .filter(|name| name.len() > 1)
                .and_then(class::ascii);
            return Ok(Member {
                ranges: ranges.ok_or(BAD_RANGE)?,
                negated,
            });
        }
        if let Some(member) = self.named_class()? {
            return Ok(member);
        }
        let first = self.character()?;
        let last = if !self.rest.starts_with("-]") && self.skip("-") {
            self.character()?
        } else {
            first
        };
        if first <= last {
            Ok(Member::range(first, last))
        } else {
            Err(BAD_RANGE)
        }
    }

    /// Reads `\d`, `\pL` or their like, if it comes next.
    pub(super) fn named_class(&mut self) -> Result<Option<Member>, Invalid> {
        let [b'\\', letter, ..] = self.rest.as_bytes() else {
            return Ok(None);
        };
        let mut negated = letter.is_ascii_uppercase();
        let name = match letter.to_ascii_lowercase() {
            b'd' => "d",
            b's' => "s",
            b'w' => "w",
            b'p' => "p",
            _ => return Ok(None),
        };
        self.rest = &self.rest[2..];
        if let Some(ranges) = class::ascii(name) {
            return Ok(Some(Member { ranges, negated }));
        }
        let start = self.rest;
        let name = match self.skip("{") {
            true => {
                negated ^= self.skip("^");
                self.until("}")
            }
            false => self.pop().map(|letter| &start[..letter.len_utf8()]),
        };
        let name = name.ok_or(BAD_RANGE)?;
        let ranges = self
            .unicode
            .get(name)
            .cloned()
            .or_else(|| class::unicode(name))
            .ok_or(BAD_RANGE)?;
        self.unicode.insert(name, ranges.clone());
        Ok(Some(Member { ranges, negated }))
    }

    /// The code point of a character within a class.
    fn character(&mut self) -> Result<u32, Invalid> {
        match self.pop().ok_or("missing closing ]")? {
            '\\' => self.escape(),
            other => Ok(other.into()),
        }
    }

    /// The code point that follows `\`.
    pub(super) fn escape(&mut self) -> Result<u32, Invalid> {
        let is_octal = |digit: &u8| matches!(digit, b'0'..=b'7');
        let octal_digits = self.rest.bytes().take(3).take_while(is_octal).count();
        // A single digit other than 0 would be a backreference.
        if octal_digits > 1 || self.rest.starts_with('0') {
            return self.digits(octal_digits, 8);
        }
        Ok(
            match self
                .pop()
                .ok_or("trailing backslash at end of expression")?
            {
                'x' if self.skip("{") => {
                    let code = self.digits(self.rest.find('}').ok_or(BAD_ESCAPE)?, 16)?;
                    self.skip("}");
                    code
                }
                'x' => self.digits(2, 16)?,
                'a' => 7,
                'f' => 12,
                'n' => 10,
                'r' => 13,
                't' => 9,
                'v' => 11,
                other if other.is_ascii_alphanumeric() => return Err(BAD_ESCAPE),
                other => other.into(),
            },
        )
    }

    /// A code point of `count` digits.
    fn digits(&mut self, count: usize, radix: u32) -> Result<u32, Invalid> {
        let (digits, rest) = self.rest.split_at_checked(count).ok_or(BAD_ESCAPE)?;
        self.rest = rest;
        let code = u32::from_str_radix(digits, radix)
            .ok()
            .filter(|_| !digits.starts_with('+'));
        code.filter(|code| *code <= char::MAX.into())
            .ok_or(BAD_ESCAPE)
    }
}
