//! Translates a pattern into a program, in one pass. The operand of a repetition and the current
//! alternative are always at the end of the program, from where they are taken and written again.

use super::class::{Class, Member};
use super::syntax::{Count, Flags, Scanner};
use super::{Assertion, INSTRUCTIONS_MAX, Instruction, Invalid, Steps, TOO_LARGE};

const ASSERTIONS: [(&str, Assertion); 4] = [
    ("\\A", Assertion::TextStart),
    ("\\z", Assertion::TextEnd),
    ("\\b", Assertion::WordBoundary),
    ("\\B", Assertion::NoWordBoundary),
];

/// An open group, or the whole pattern. Its numbers are positions in the program.
#[derive(Default)]
struct Group {
    start: usize,
    /// The start of the current alternative.
    alternative: usize,
    /// The jumps from the ends of earlier alternatives to the end of the group.
    exits: Vec<usize>,
    /// The flags to restore when the group ends.
    flags: Flags,
}

/// The state of the translation of one pattern.
struct Compiler<'a> {
    scanner: Scanner<'a>,
    steps: &'a mut Steps,
    program: Vec<Instruction>,
    classes: Vec<Class>,
    group: Group,
    outer: Vec<Group>,
    /// The start of the instructions that a repetition would repeat.
    operand: Option<usize>,
}

pub(super) fn compile(
    pattern: &str,
    steps: &mut Steps,
) -> Result<(Vec<Instruction>, Vec<Class>), Invalid> {
    let mut compiler = Compiler {
        scanner: Scanner::new(pattern),
        steps,
        program: Vec::new(),
        classes: Vec::new(),
        group: Group::default(),
        outer: Vec::new(),
        operand: None,
    };
    let mut previous = Some(Token::Other);
    while let Some(token) = previous {
        previous = compiler.token(token)?;
    }
    if !compiler.outer.is_empty() {
        return Err("missing closing )");
    }
    compiler.end_group(Group::default());
    Ok((compiler.program, compiler.classes))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Token {
    /// No repetition may follow. RE2/J counts a literal `{` as one, too.
    Repetition,
    Other,
}

impl Compiler<'_> {
    /// Compiles the next token. `None` at the end of the pattern.
    fn token(&mut self, previous: Token) -> Result<Option<Token>, Invalid> {
        let flags = self.scanner.flags;
        if let Some(member) = self.scanner.named_class()? {
            self.match_member(member, false)?;
            return Ok(Some(Token::Other));
        }
        if let Some((_, assertion)) = ASSERTIONS.iter().find(|(text, _)| self.scanner.skip(text)) {
            self.atom(Instruction::Assert(*assertion))?;
            return Ok(Some(Token::Other));
        }
        let Some(character) = self.scanner.pop() else {
            return Ok(None);
        };

        match character {
            '*' => self.repeat(Count { min: 0, max: None }, previous)?,
            '+' => self.repeat(Count { min: 1, max: None }, previous)?,
            '?' => self.repeat(
                Count {
                    min: 0,
                    max: Some(1),
                },
                previous,
            )?,
            '{' => match self.scanner.count()? {
                Some(count) => self.repeat(count, previous)?,
                None => self.literal('{'.into())?,
            },
            '(' => self.begin_group()?,
            ')' => {
                let outer = self.outer.pop().ok_or("unexpected )")?;
                self.end_group(outer);
            }
            '|' => self.next_alternative()?,
            '^' if flags.multiline => self.atom(Instruction::Assert(Assertion::LineStart))?,
            '^' => self.atom(Instruction::Assert(Assertion::TextStart))?,
            '$' if flags.multiline => self.atom(Instruction::Assert(Assertion::LineEnd))?,
            '$' => self.atom(Instruction::Assert(Assertion::TextEnd))?,
            '.' if flags.dot_takes_newline => {
                self.match_member(Member::range(0, char::MAX.into()), false)?
            }
            '.' => self.match_member(Member::range('\n'.into(), '\n'.into()), true)?,
            '[' => self
                .scanner
                .class()
                .and_then(|class| self.match_class(class))?,
            '\\' if self.scanner.skip("Q") => {
                self.scanner
                    .quoted()
                    .chars()
                    .try_for_each(|quoted| self.literal(quoted.into()))?;
            }
            '\\' => self.scanner.escape().and_then(|code| self.literal(code))?,
            other => self.literal(other.into())?,
        }
        Ok(Some(if matches!(character, '*' | '+' | '?' | '{') {
            Token::Repetition
        } else {
            Token::Other
        }))
    }

    fn emit(&mut self, instructions: &[Instruction]) -> Result<(), Invalid> {
        if self.program.len() + instructions.len() > INSTRUCTIONS_MAX {
            return Err(TOO_LARGE);
        }
        self.program.extend_from_slice(instructions);
        self.steps.spend(instructions.len() + 1)
    }

    fn atom(&mut self, instruction: Instruction) -> Result<(), Invalid> {
        self.operand = Some(self.program.len());
        self.emit(&[instruction])
    }

    fn match_class(&mut self, class: Class) -> Result<(), Invalid> {
        self.classes.push(class);
        self.atom(Instruction::Take(self.classes.len() as u32 - 1))
    }

    fn match_member(&mut self, member: Member, negated: bool) -> Result<(), Invalid> {
        self.match_class(Class {
            members: vec![member],
            negated,
            ignores_case: self.scanner.flags.ignores_case,
        })
    }

    fn literal(&mut self, code: u32) -> Result<(), Invalid> {
        self.match_member(Member::range(code, code), false)
    }

    fn repeat(&mut self, Count { min, max }: Count, previous: Token) -> Result<(), Invalid> {
        // The `?` of a lazy repetition is ignored: a pattern must match the whole name, so laziness
        // changes nothing.
        self.scanner.skip("?");
        if previous == Token::Repetition {
            return Err("invalid nested repetition operator");
        }

        let operand = self.program.split_off(
            self.operand
                .ok_or("missing argument to repetition operator")?,
        );
        let length = operand.len() as i32;
        for _ in 0..min {
            self.emit(&operand)?;
        }
        if min > 0 && max.is_none() {
            return self.emit(&[Instruction::Fork(-length)]);
        }

        // Each optional copy can skip all the rest, so that matching needs only one thread in the
        // copies.
        for copies_left in (1..=max.map_or(1, |max| max - min) as i32).rev() {
            self.emit(&[Instruction::Fork(
                copies_left * (length + 1) + i32::from(max.is_none()),
            )])?;
            self.emit(&operand)?;
        }
        if max.is_none() {
            self.emit(&[Instruction::Jump(-length - 1)])
        } else {
            Ok(())
        }
    }

    fn begin_group(&mut self) -> Result<(), Invalid> {
        let start = self.program.len();
        let flags = self.scanner.flags;
        if self.scanner.group()? {
            let group = Group {
                start,
                alternative: start,
                exits: Vec::new(),
                flags,
            };
            self.outer.push(std::mem::replace(&mut self.group, group));
            self.operand = None;
        }
        Ok(())
    }

    fn next_alternative(&mut self) -> Result<(), Invalid> {
        let alternative = self.program.split_off(self.group.alternative);
        self.emit(&[Instruction::Fork(alternative.len() as i32 + 2)])?;
        self.emit(&alternative)?;
        self.group.exits.push(self.program.len());
        self.emit(&[Instruction::Jump(0)])?;
        self.group.alternative = self.program.len();
        self.operand = None;
        Ok(())
    }

    fn end_group(&mut self, outer: Group) {
        let group = std::mem::replace(&mut self.group, outer);
        let end = self.program.len();
        for exit in group.exits {
            self.program[exit] = Instruction::Jump((end - exit) as i32);
        }
        self.scanner.flags = group.flags;
        self.operand = Some(group.start);
    }
}
