//! The regular expressions of policies and permissions.

use regex_lite::{Regex, RegexBuilder};

/// The most bytes of a compiled expression.
const COMPILED_BYTES_MAX: usize = 1 << 20;

/// An expression that is searched in a name. Matching takes linear time, so there are no back references, and a lookahead may
/// stand only at the beginning, as in `^(?!amq\.)`.
#[derive(Debug, Clone)]
pub struct Pattern {
    text: String,
    /// What each name that matches contains. Looking for it is much quicker than the expression.
    literal: String,
    /// Each expression, and whether it must match or must not.
    parts: Vec<(Regex, bool)>,
}

impl Pattern {
    /// Compiles an expression. The error says what is wrong with it.
    pub fn new(text: &str) -> Result<Self, String> {
        let compile = |part: &str| {
            let compiled = RegexBuilder::new(part).size_limit(COMPILED_BYTES_MAX).build();
            compiled.map_err(|error| format!("invalid regular expression '{text}': {error}"))
        };
        let mut parts = Vec::new();
        let mut rest = text.to_owned();
        while let Some((ahead, is_wanted, after)) = lookahead(&rest) {
            parts.push((compile(&format!("^(?:{ahead})"))?, is_wanted));
            rest = format!("^{after}");
        }
        parts.push((compile(&rest)?, true));
        Ok(Self { text: text.to_owned(), literal: literal(text), parts })
    }

    /// The expression as it was given.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// True if the expression is found in this name.
    pub fn matches(&self, name: &str) -> bool {
        name.contains(self.literal.as_str())
            && self.parts.iter().all(|(part, is_wanted)| part.is_match(name) == *is_wanted)
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Pattern {}

/// The plain characters with which an expression without alternatives begins.
fn literal(text: &str) -> String {
    let mut literal = String::new();
    let mut characters = text.strip_prefix('^').unwrap_or(text).chars();
    while let Some(character) = characters.next() {
        match character {
            '\\' if characters.next() == Some('.') => literal.push('.'),
            'a'..='z' | 'A'..='Z' | '0'..='9' | '-' | '_' | ':' | '/' => literal.push(character),
            _ => {
                // A repetition may leave the last one out, also one that follows a `+` or flags.
                if !matches!(character, '$' | '.') {
                    literal.pop();
                }
                break;
            }
        }
    }
    if text.contains('|') { String::new() } else { literal }
}

/// Splits `^(?!ahead)after` or `^(?=ahead)after`, unless an alternative follows to which the lookahead would not apply.
fn lookahead(text: &str) -> Option<(&str, bool, &str)> {
    let inner = text.strip_prefix("^(?!").or(text.strip_prefix("^(?="))?;
    let (mut depth, mut is_in_class, mut end) = (1, false, None);
    let mut characters = inner.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => drop(characters.next()),
            '[' | ']' => is_in_class = character == '[',
            _ if is_in_class => {}
            '(' => depth += 1,
            ')' => depth -= 1,
            '|' if depth == 0 => return None,
            _ => {}
        }
        end = end.or((depth == 0).then_some(at));
    }
    Some((inner.get(..end?)?, text.starts_with("^(?="), inner.get(end? + 1..)?))
}

#[cfg(test)]
mod tests {
    use super::Pattern;

    #[test]
    fn an_expression_is_searched_in_the_name() {
        for (pattern, name, expected) in [
            ("der", "orders", true),
            ("^der", "orders", false),
            ("^ox?r", "orders", true),
            ("ox{0}r", "orders", true),
            ("ox+?r|s", "orders", true),
            (r"^a\.*\d", "a1", true),
            (r"^a\.b$", "a.b", true),
            ("o(?i)R", "orders", true),
            (r"^(?!amq\.).*", "amq.gen-1", false),
            (r"^(?!amq\.).*", "amqp", true),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "c)z", true),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "b)z", false),
            (r"^(?!(a|b)[)])(?=.*z$)[a-c]", "c)y", false),
        ] {
            assert_eq!(Pattern::new(pattern).unwrap().matches(name), expected, "{pattern} {name}");
        }
    }

    #[test]
    fn what_can_not_be_matched_is_refused() {
        for pattern in ["(", "a(?!b)", "^(?!a)b|c", "^(?!a", r"(a)\1", "((a{100}){100}){100}"] {
            assert!(Pattern::new(pattern).unwrap_err().contains(pattern));
        }
    }
}
