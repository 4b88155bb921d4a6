//! Parses the syntax of PCRE, except recursion, conditions, Unicode properties and verbs. Classes
//! and case folding cover only ASCII.

/// The limit on the nesting of groups.
const DEPTH_MAX: usize = 50;

/// Ranges of code points.
type Ranges = Vec<(u32, u32)>;
/// The result of parsing, or the reason why the syntax is refused.
type Parsed<T = Node> = Result<T, &'static str>;

/// A character class.
#[derive(Debug, Clone)]
pub(super) struct Class {
    pub ranges: Ranges,
    pub is_negated: bool,
    pub ignores_case: bool,
}

impl Class {
    /// The steps that testing a character counts as.
    pub(crate) fn cost(&self) -> usize {
        1 + self.ranges.len() / 8
    }
}

/// An assertion about a position, such as `^`.
#[derive(Debug, Clone, Copy)]
pub(super) enum Anchor {
    Start,
    End,
    /// At the end, or before a line break there.
    LastLineEnd,
    LineStart,
    LineEnd,
    WordBoundary(bool),
}

/// A node of the syntax tree.
#[derive(Debug)]
pub(super) enum Node {
    Class(Class),
    Anchor(Anchor),
    Sequence(Vec<Node>),
    Choice(Vec<Node>),
    /// Groups are numbered from 0.
    Capture(usize, Box<Node>),
    Reference {
        group: usize,
        ignores_case: bool,
    },
    Repeat {
        node: Box<Node>,
        min: usize,
        max: Option<usize>,
        is_greedy: bool,
    },
    Atomic(Box<Node>),
    Look {
        node: Box<Node>,
        is_behind: bool,
        is_wanted: bool,
    },
}

/// The options that are in force, such as `(?i)`.
#[derive(Clone, Copy, Default)]
struct Flags {
    ignores_case: bool,
    is_multiline: bool,
    dot_matches_all: bool,
    ignores_space: bool,
    is_ungreedy: bool,
}

/// The state of the parser within one expression.
struct Parser<'a> {
    rest: &'a str,
    flags: Flags,
    is_quoting: bool,
    /// The name of each group; empty if it has none.
    groups: Vec<&'a str>,
    /// The highest group number that a back reference names.
    groups_needed: usize,
}

/// The expression, and the number of its groups. That is 0 if nothing refers to a group.
pub(super) fn parse(text: &str) -> Parsed<(Node, usize)> {
    let mut parser = Parser {
        rest: text,
        flags: Flags::default(),
        is_quoting: false,
        groups: Vec::new(),
        groups_needed: 0,
    };
    let node = parser.choice(0)?;
    match () {
        () if !parser.rest.is_empty() => Err("unmatched closing parenthesis"),
        () if parser.groups_needed > parser.groups.len() => Err(NO_GROUP),
        () if parser.groups_needed == 0 => Ok((node, 0)),
        () => Ok((node, parser.groups.len())),
    }
}

const NO_GROUP: &str = "reference to a group that does not exist";

impl<'a> Parser<'a> {
    fn take(&mut self, token: &str) -> bool {
        self.rest
            .strip_prefix(token)
            .map(|rest| self.rest = rest)
            .is_some()
    }

    fn next(&mut self) -> Parsed<char> {
        let next = self.rest.chars().next().ok_or("unexpected end")?;
        self.rest = &self.rest[next.len_utf8()..];
        Ok(next)
    }

    fn until(&mut self, end: char) -> Parsed<&'a str> {
        let text;
        (text, self.rest) = self.rest.split_once(end).ok_or("unexpected end")?;
        Ok(text)
    }

    fn digits(&mut self, radix: u32, most: usize) -> &'a str {
        let digits;
        (digits, self.rest) = self.rest.split_at(
            self.rest
                .chars()
                .take(most)
                .take_while(|it| it.is_digit(radix))
                .count(),
        );
        digits
    }

    /// Reads a number of repetitions, if one follows.
    fn count(&mut self) -> Option<usize> {
        let digits = self.digits(10, usize::MAX);
        (!digits.is_empty()).then(|| digits.parse().unwrap_or(usize::MAX))
    }

    fn choice(&mut self, depth: usize) -> Parsed {
        if depth > DEPTH_MAX {
            return Err("its groups are above the limit of 50 levels");
        }
        let mut choices = Vec::new();
        let mut sequence = Vec::new();
        loop {
            self.skip_blanks()?;
            if self.rest.is_empty() || !self.is_quoting && self.rest.starts_with(['|', ')']) {
                choices.push(joined(std::mem::take(&mut sequence), Node::Sequence));
                if !self.take("|") {
                    return Ok(joined(choices, Node::Choice));
                }
            } else if let Some(atom) = self.atom(depth)? {
                self.skip_blanks()?;
                sequence.push(if self.is_quoting {
                    atom
                } else {
                    self.repeated(atom)?
                });
            }
        }
    }

    /// Skips what matches nothing: comments, the ends of `\Q…\E`, and with the flag `x` white
    /// space.
    fn skip_blanks(&mut self) -> Parsed<()> {
        loop {
            if self.take(r"\E") {
                self.is_quoting = false;
            } else if self.is_quoting {
                return Ok(());
            } else if self.take(r"\Q") {
                self.is_quoting = true;
            } else if self.take("(?#") {
                self.until(')')?;
            } else if self.flags.ignores_space && self.take("#") {
                self.rest = self.rest.split_once('\n').map_or("", |(_, rest)| rest);
            } else if self.flags.ignores_space
                && self.rest.starts_with(|it| matches!(it, '\t'..='\r' | ' '))
            {
                self.next()?;
            } else {
                return Ok(());
            }
        }
    }

    fn repeated(&mut self, node: Node) -> Parsed {
        let Some((min, max)) = self.quantifier() else {
            return Ok(node);
        };
        if max.is_some_and(|max| max < min) {
            return Err("numbers out of order in a quantifier");
        }

        self.skip_blanks()?;
        let is_possessive = !self.is_quoting && self.take("+");
        let is_inverted = !self.is_quoting && !is_possessive && self.take("?");
        let is_greedy = is_possessive || is_inverted == self.flags.is_ungreedy;
        let node = Node::Repeat {
            node: node.into(),
            min,
            max,
            is_greedy,
        };
        Ok(if is_possessive {
            Node::Atomic(node.into())
        } else {
            node
        })
    }

    /// Reads a quantifier, if one follows. A brace that begins none is a plain character.
    fn quantifier(&mut self) -> Option<(usize, Option<usize>)> {
        let before = self.rest;
        let mut read = || match self.next().ok()? {
            '*' => Some((0, None)),
            '+' => Some((1, None)),
            '?' => Some((0, Some(1))),
            '{' => {
                let min = self.count()?;
                let max = if self.take(",") {
                    self.count()
                } else {
                    Some(min)
                };
                self.take("}").then_some((min, max))
            }
            _ => None,
        };
        let quantifier = read();
        if quantifier.is_none() {
            self.rest = before;
        }
        quantifier
    }

    /// Reads one atom. `None` for a group such as `(?i)`, which only sets flags.
    fn atom(&mut self, depth: usize) -> Parsed<Option<Node>> {
        if !self.is_quoting && self.quantifier().is_some() {
            return Err("nothing to repeat");
        }
        let Flags {
            is_multiline,
            dot_matches_all,
            ..
        } = self.flags;
        Ok(Some(match self.next()? {
            character if self.is_quoting => self.class_of(single(character), false),
            '(' => return self.group(depth),
            '[' => self.class()?,
            '\\' => self.escape()?,
            '.' => self.class_of(
                if dot_matches_all {
                    Vec::new()
                } else {
                    single('\n')
                },
                true,
            ),
            '^' => Node::Anchor(if is_multiline {
                Anchor::LineStart
            } else {
                Anchor::Start
            }),
            '$' => Node::Anchor(if is_multiline {
                Anchor::LineEnd
            } else {
                Anchor::LastLineEnd
            }),
            character => self.class_of(single(character), false),
        }))
    }

    fn group(&mut self, depth: usize) -> Parsed<Option<Node>> {
        let outer = self.flags;
        let body = |parser: &mut Self| {
            let node = parser.choice(depth + 1)?;
            parser.flags = outer;
            if parser.take(")") {
                Ok(Box::new(node))
            } else {
                Err("missing closing parenthesis")
            }
        };

        for (token, is_behind, is_wanted) in [
            ("?=", false, true),
            ("?!", false, false),
            ("?<=", true, true),
            ("?<!", true, false),
        ] {
            if self.take(token) {
                return Ok(Some(Node::Look {
                    node: body(self)?,
                    is_behind,
                    is_wanted,
                }));
            }
        }

        let name = if self.take("?>") {
            return Ok(Some(Node::Atomic(body(self)?)));
        } else if self.take("?P=") {
            return self.reference(')').map(Some);
        } else if self.take("?<") || self.take("?P<") {
            self.until('>')?
        } else if self.take("?'") {
            self.until('\'')?
        } else if self.take("?") {
            return if self.read_flags()? {
                Ok(Some(*body(self)?))
            } else {
                Ok(None)
            };
        } else {
            ""
        };

        self.groups.push(name);
        Ok(Some(Node::Capture(self.groups.len() - 1, body(self)?)))
    }

    /// Reads and applies flags. True if they begin a group, as in `(?i:`.
    fn read_flags(&mut self) -> Parsed<bool> {
        let mut is_on = true;
        loop {
            match self.next()? {
                'i' => self.flags.ignores_case = is_on,
                'm' => self.flags.is_multiline = is_on,
                's' => self.flags.dot_matches_all = is_on,
                'x' => self.flags.ignores_space = is_on,
                'U' => self.flags.is_ungreedy = is_on,
                '-' => is_on = false,
                end @ (':' | ')') => return Ok(end == ':'),
                _ => {
                    return Err(
                        "recursion, conditions and flags other than imsxU are not supported",
                    );
                }
            }
        }
    }

    fn escape(&mut self) -> Parsed {
        for (letter, anchor) in [
            ("A", Anchor::Start),
            ("G", Anchor::Start),
            ("z", Anchor::End),
            ("Z", Anchor::LastLineEnd),
            ("b", Anchor::WordBoundary(true)),
            ("B", Anchor::WordBoundary(false)),
        ] {
            if self.take(letter) {
                return Ok(Node::Anchor(anchor));
            }
        }

        for (token, end) in [("k<", '>'), ("k'", '\''), ("k{", '}'), ("g{", '}')] {
            if self.take(token) {
                return self.reference(end);
            }
        }

        if self.take("g") || self.rest.starts_with(|it| matches!(it, '1'..='9')) {
            let number = self.digits(10, 2);
            return self.reference_to(number);
        }
        let ranges = self.escaped_ranges()?;
        Ok(self.class_of(ranges, false))
    }

    fn reference(&mut self, end: char) -> Parsed {
        let name = self.until(end)?;
        self.reference_to(name)
    }

    fn reference_to(&mut self, name: &str) -> Parsed {
        let group = match name.parse::<isize>() {
            Ok(number @ 0..) => number.unsigned_abs().checked_sub(1),
            Ok(back) => self.groups.len().checked_add_signed(back),
            Err(_) => self
                .groups
                .iter()
                .position(|group_name| *group_name == name && !name.is_empty()),
        };
        let group = group.ok_or(NO_GROUP)?;
        self.groups_needed = self.groups_needed.max(group + 1);
        Ok(Node::Reference {
            group,
            ignores_case: self.flags.ignores_case,
        })
    }

    /// The characters of an escape that means the same in a class.
    fn escaped_ranges(&mut self) -> Parsed<Ranges> {
        let code = |digits, radix| {
            u32::from_str_radix(digits, radix)
                .map(|code| vec![(code, code)])
                .or(Err("invalid character code"))
        };
        Ok(match self.next()? {
            letter @ ('d' | 'w' | 's' | 'h' | 'D' | 'W' | 'S' | 'H') => {
                let name = match letter.to_ascii_lowercase() {
                    'd' => "digit",
                    'w' => "word",
                    's' => "space",
                    _ => "blank",
                };
                named_class(name, letter.is_ascii_uppercase())?
            }
            'x' if self.take("{") => code(self.until('}')?, 16)?,
            'x' => code(self.digits(16, 2), 16)?,
            '0' => code(self.digits(8, 2), 8).unwrap_or_else(|_| single('\0')),
            'v' => vec![(0x0a, 0x0d)],
            'V' => vec![(0, 0x09), (0x0e, u32::MAX)],
            'a' => single('\x07'),
            'e' => single('\x1b'),
            'b' => single('\x08'),
            'f' => single('\x0c'),
            'n' => single('\n'),
            'r' => single('\r'),
            't' => single('\t'),
            other if other.is_ascii_alphanumeric() => return Err("unsupported escape"),
            other => single(other),
        })
    }

    fn class(&mut self) -> Parsed {
        let is_negated = self.take("^");
        let mut ranges = Vec::new();
        // A bracket at the beginning is a member.
        while ranges.is_empty() || !self.take("]") {
            let mut member = self.member()?;
            if let [(low, high)] = &mut member[..]
                && low == high
                && !self.rest.starts_with("-]")
                && self.take("-")
            {
                match self.member()?[..] {
                    [(end, same)] if end == same && end >= *low => *high = end,
                    _ => return Err("invalid range in a character class"),
                }
            }
            ranges.extend(member);
        }
        Ok(self.class_of(ranges, is_negated))
    }

    fn member(&mut self) -> Parsed<Ranges> {
        if self.take("[:") {
            let is_negated = self.take("^");
            let name = match self.until(']')?.strip_suffix(':').unwrap_or("") {
                "lower" | "upper" if self.flags.ignores_case => "alpha",
                name => name,
            };
            return named_class(name, is_negated);
        }
        match self.next()? {
            '\\' => self.escaped_ranges(),
            character => Ok(single(character)),
        }
    }

    fn class_of(&self, ranges: Ranges, is_negated: bool) -> Node {
        Node::Class(Class {
            ranges,
            is_negated,
            ignores_case: self.flags.ignores_case,
        })
    }
}

/// Joins nodes with `join`, unless there is just one.
fn joined(nodes: Vec<Node>, join: fn(Vec<Node>) -> Node) -> Node {
    <[Node; 1]>::try_from(nodes).map_or_else(join, |[node]| node)
}

fn single(character: char) -> Ranges {
    vec![(character.into(), character.into())]
}

fn named_class(name: &str, is_negated: bool) -> Parsed<Ranges> {
    // Pairs of first and last character, in order.
    let bounds = match name {
        "alnum" => "09AZaz",
        "alpha" => "AZaz",
        "ascii" => "\0\x7f",
        "blank" => "\t\t  ",
        "cntrl" => "\0\x1f\x7f\x7f",
        "digit" => "09",
        "graph" => "!~",
        "lower" => "az",
        "print" => " ~",
        "punct" => "!/:@[`{~",
        "space" => "\t\r  ",
        "upper" => "AZ",
        "word" => "09AZ__az",
        "xdigit" => "09AFaf",
        _ => return Err("unknown POSIX class"),
    };

    let ranges = bounds
        .as_bytes()
        .chunks(2)
        .map(|pair| (u32::from(pair[0]), u32::from(pair[1])));
    if !is_negated {
        return Ok(ranges.collect());
    }

    let mut gaps = Vec::new();
    let mut from = 0;
    for (low, high) in ranges {
        gaps.extend((from < low).then(|| (from, low - 1)));
        from = high + 1;
    }
    gaps.push((from, u32::MAX));
    Ok(gaps)
}
