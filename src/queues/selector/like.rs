//! The patterns of `LIKE`.

use crate::STEPS_MAX;

/// A character or a wildcard of a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Piece {
    Char(char),
    /// `_`
    One,
    /// `%`
    Many,
}

/// A parsed pattern of `LIKE`.
#[derive(Debug, Clone)]
pub(crate) struct Pattern(Vec<Piece>);

impl Pattern {
    /// Parses a pattern. Without `escapes_all`, the escape character is an ordinary one unless `_`,
    /// `%` or another escape character follows it.
    pub(crate) fn new(text: &str, escape: Option<char>, escapes_all: bool) -> Self {
        let mut pieces = Vec::new();
        let mut chars = text.chars().peekable();
        while let Some(next) = chars.next() {
            let escaped = chars.next_if(|after| {
                Some(next) == escape && (escapes_all || ['_', '%', next].contains(after))
            });
            pieces.push(match (escaped, next) {
                (Some(escaped), _) => Piece::Char(escaped),
                (None, '_') => Piece::One,
                (None, '%') => Piece::Many,
                (None, other) => Piece::Char(other),
            });
        }
        Self(pieces)
    }

    /// `None` if `steps` would exceed `STEPS_MAX`.
    pub(crate) fn matches(&self, text: &str, steps: &mut usize) -> Option<bool> {
        let mut pieces = &self.0[..];
        let mut text = text.chars();
        // A mismatch goes back to the last `%` only, which then takes one more character.
        let mut retry = None;
        while *steps < STEPS_MAX {
            *steps += 1;
            if let [Piece::Many, rest @ ..] = pieces {
                if rest.is_empty() {
                    return Some(true);
                }
                pieces = rest;
                retry = Some((rest, text.clone()));
                continue;
            }
            match (pieces, text.next()) {
                (_, None) => return Some(pieces.is_empty()),
                ([first, rest @ ..], Some(next))
                    if [Piece::One, Piece::Char(next)].contains(first) =>
                {
                    pieces = rest
                }
                _ => {
                    let Some((rest, from)) = &mut retry else {
                        return Some(false);
                    };
                    from.next();
                    pieces = *rest;
                    text = from.clone();
                }
            }
        }
        None
    }
}
