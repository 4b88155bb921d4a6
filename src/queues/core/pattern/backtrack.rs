//! A backtracking matcher that counts every step. fancy-regex counts only its backtracks, so its
//! limit does not bound the time.

use super::syntax::{self, Anchor, Class, Node};

/// The most steps of one search, whatever the sizes of the name and the expression.
const STEPS_MAX: usize = 250_000;
/// The most bytes of an expression, and the most parts that it has when its counted repetitions are
/// written out.
const SIZE_MAX: usize = 20_000;
const UNSET: usize = usize::MAX;

/// One instruction of a compiled expression.
#[derive(Debug, Clone)]
enum Instruction {
    Class(usize),
    Anchor(Anchor),
    /// Goes on at the first place, and after a failure at the second.
    Split(usize, usize),
    Jump(usize),
    /// Writes the position into a slot.
    Save(usize),
    EndGroup(usize),
    /// Leaves a loop whose last round, which began at the position in `slot`, has matched nothing.
    ExitIfEmpty {
        slot: usize,
        to: usize,
    },
    Reference {
        group: usize,
        ignores_case: bool,
    },
    /// These two run the instructions that follow up to their `Match`, and then go on at `to`.
    Atomic {
        to: usize,
    },
    /// `behind`: the least and the most characters that a lookbehind matches.
    Look {
        to: usize,
        behind: Option<(usize, usize)>,
        is_wanted: bool,
    },
    Match,
}

/// A compiled expression.
#[derive(Debug, Clone, Default)]
pub(super) struct Program {
    instructions: Vec<Instruction>,
    classes: Vec<Class>,
    /// Three for each group: its start, its end, and the start of a round that has not ended. Then
    /// one for each loop.
    slots: usize,
    size: usize,
    has_references: bool,
}

/// A search has reached its step limit.
pub(super) struct StepLimitReached;

impl Program {
    pub fn new(text: &str) -> Result<Self, &'static str> {
        if text.len() > SIZE_MAX {
            return Err("the expression is too large");
        }
        let (node, groups) = syntax::parse(text)?;
        let mut program = Self {
            slots: 3 * groups,
            ..Self::default()
        };
        program.compile(&node)?;
        program.push(Instruction::Match);
        Ok(program)
    }

    /// True if the expression is found in this name. It adds the steps that it takes to `steps`.
    pub fn search(&self, name: &str, steps: &mut usize) -> Result<bool, StepLimitReached> {
        let text = Vec::from_iter(name.chars());
        let places = if self.has_references {
            0
        } else {
            self.instructions.len() * (text.len() + 1)
        };
        let mut search = Search {
            program: self,
            text: &text,
            slots: vec![UNSET; self.slots],
            stack: Vec::new(),
            tried: vec![0; places.div_ceil(64)],
            depth: 0,
            steps: 0,
            limit: self.limit(text.len()),
        };
        let found = (0..=text.len()).find_map(|start| search.run(0, start, None).transpose());
        *steps += search.steps;
        Ok(found.transpose()?.is_some())
    }

    /// Enough to run the whole expression at each position, and to scan the rest of the name from
    /// there.
    fn limit(&self, length: usize) -> usize {
        let each = 4 * length + self.instructions.len() + self.size;
        (length + 32).saturating_mul(each).min(STEPS_MAX)
    }

    /// Returns the instruction's place.
    fn push(&mut self, instruction: Instruction) -> usize {
        self.instructions.push(instruction);
        self.instructions.len() - 1
    }

    /// Holds a place for an instruction whose target is not known yet.
    fn reserve(&mut self) -> usize {
        self.push(Instruction::Match)
    }

    fn compile(&mut self, node: &Node) -> Result<(), &'static str> {
        self.size += if let Node::Class(class) = node {
            1 + class.ranges.len() / 8
        } else {
            1
        };
        if self.size > SIZE_MAX {
            return Err("the expression is too large");
        }
        match node {
            Node::Class(class) => {
                self.push(Instruction::Class(self.classes.len()));
                self.classes.push(class.clone());
            }
            Node::Anchor(anchor) => self.instructions.push(Instruction::Anchor(*anchor)),
            &Node::Reference {
                group,
                ignores_case,
            } => {
                self.has_references = true;
                self.push(Instruction::Reference {
                    group,
                    ignores_case,
                });
            }
            Node::Sequence(nodes) => nodes.iter().try_for_each(|node| self.compile(node))?,
            Node::Choice(nodes) => {
                let Some((last, others)) = nodes.split_last() else {
                    return Ok(());
                };
                let mut jumps = Vec::new();
                for node in others {
                    let split = self.reserve();
                    self.compile(node)?;
                    jumps.push(self.reserve());
                    self.instructions[split] =
                        Instruction::Split(split + 1, self.instructions.len());
                }
                self.compile(last)?;
                for jump in jumps {
                    self.instructions[jump] = Instruction::Jump(self.instructions.len());
                }
            }
            Node::Capture(group, node) => {
                self.push(Instruction::Save(3 * group + 2));
                self.compile(node)?;
                self.push(Instruction::EndGroup(*group));
            }
            Node::Atomic(inner) | Node::Look { node: inner, .. } => {
                let head = self.reserve();
                self.compile(inner)?;
                let to = self.push(Instruction::Match) + 1;
                self.instructions[head] = match *node {
                    Node::Look {
                        is_behind,
                        is_wanted,
                        ..
                    } => Instruction::Look {
                        to,
                        behind: is_behind.then(|| widths(inner)),
                        is_wanted,
                    },
                    _ => Instruction::Atomic { to },
                };
            }
            Node::Repeat {
                node,
                min,
                max,
                is_greedy,
            } => self.compile_repeat(node, *min, *max, *is_greedy)?,
        }
        Ok(())
    }

    fn compile_repeat(
        &mut self,
        node: &Node,
        min: usize,
        max: Option<usize>,
        is_greedy: bool,
    ) -> Result<(), &'static str> {
        (0..min).try_for_each(|_| self.compile(node))?;
        let mut splits = Vec::new();
        for _ in min..max.unwrap_or(min + 1) {
            splits.push(self.reserve());
            let slot = self.slots;
            let may_be_empty = max.is_none() && !matches!(node, Node::Class(_));
            if may_be_empty {
                self.slots += 1;
                self.push(Instruction::Save(slot));
            }
            self.compile(node)?;
            if may_be_empty {
                self.push(Instruction::ExitIfEmpty {
                    slot,
                    to: self.instructions.len() + 2,
                });
            }
            if max.is_none() {
                self.push(Instruction::Jump(splits[0]));
            }
        }
        let end = self.instructions.len();
        for split in splits {
            self.instructions[split] = if is_greedy {
                Instruction::Split(split + 1, end)
            } else {
                Instruction::Split(end, split + 1)
            };
        }
        Ok(())
    }
}

/// The least and the most characters that a node matches.
fn widths(node: &Node) -> (usize, usize) {
    match node {
        Node::Class(_) => (1, 1),
        Node::Anchor(_) | Node::Look { .. } => (0, 0),
        Node::Reference { .. } => (0, usize::MAX),
        Node::Capture(_, node) | Node::Atomic(node) => widths(node),
        Node::Sequence(nodes) => nodes.iter().map(widths).fold((0, 0), |a, b| {
            (a.0.saturating_add(b.0), a.1.saturating_add(b.1))
        }),
        Node::Choice(nodes) => nodes
            .iter()
            .map(widths)
            .fold((usize::MAX, 0), |a, b| (a.0.min(b.0), a.1.max(b.1))),
        Node::Repeat { node, min, max, .. } => {
            let (least, most) = widths(node);
            (
                least.saturating_mul(*min),
                most.saturating_mul(max.unwrap_or(usize::MAX)),
            )
        }
    }
}

/// What a failure returns to.
enum Undo {
    Branch { next: usize, at: usize },
    Slot { slot: usize, old: usize },
}

/// The state of one run of a program on a text.
struct Search<'a> {
    program: &'a Program,
    text: &'a [char],
    slots: Vec<usize>,
    stack: Vec<Undo>,
    /// A bit for each instruction and position. Empty with back references, for which it matters
    /// how a place was reached.
    tried: Vec<u64>,
    /// The lookarounds and atomic groups that are running.
    depth: usize,
    steps: usize,
    limit: usize,
}

impl Search<'_> {
    /// Runs from an instruction to its `Match`, and returns the position there, which must be `end`
    /// if that is given. The branches that it leaves untried are dropped.
    fn run(
        &mut self,
        mut next: usize,
        mut at: usize,
        end: Option<usize>,
    ) -> Result<Option<usize>, StepLimitReached> {
        let base = self.stack.len();
        loop {
            self.steps += 1;
            if self.steps > self.limit {
                return Err(StepLimitReached);
            }
            if matches!(self.program.instructions[next], Instruction::Match)
                && end.is_none_or(|end| end == at)
            {
                let left = self.stack.split_off(base);
                self.stack.extend(
                    left.into_iter()
                        .filter(|undo| matches!(undo, Undo::Slot { .. })),
                );
                self.steps += self.stack.len() - base;
                return Ok(Some(at));
            }
            let Some(state) = self.step(next, at)?.or_else(|| self.backtrack(base)) else {
                return Ok(None);
            };
            (next, at) = state;
        }
    }

    /// The next instruction and position, or `None` for a failure.
    fn step(
        &mut self,
        current: usize,
        at: usize,
    ) -> Result<Option<(usize, usize)>, StepLimitReached> {
        let next = current + 1;
        let text = self.text;
        Ok(match self.program.instructions[current] {
            Instruction::Class(class) => {
                let class = &self.program.classes[class];
                self.steps += class.ranges.len() / 8;
                text.get(at)
                    .filter(|it| has(class, **it))
                    .map(|_| (next, at + 1))
            }
            Instruction::Anchor(anchor) => holds(anchor, text, at).then_some((next, at)),
            Instruction::Split(..) if self.was_tried(current, at) => None,
            Instruction::Split(first, second) => {
                self.stack.push(Undo::Branch { next: second, at });
                Some((first, at))
            }
            Instruction::Jump(to) => Some((to, at)),
            Instruction::Save(slot) => {
                self.save(slot, at);
                Some((next, at))
            }
            Instruction::EndGroup(group) => {
                self.save(3 * group, self.slots[3 * group + 2]);
                self.save(3 * group + 1, at);
                Some((next, at))
            }
            Instruction::ExitIfEmpty { slot, to } => {
                Some((if self.slots[slot] == at { to } else { next }, at))
            }
            Instruction::Reference {
                group,
                ignores_case,
            } => text
                .get(self.slots[3 * group]..self.slots[3 * group + 1])
                .and_then(|earlier| {
                    self.steps += earlier.len();
                    let mut pairs = text.get(at..at + earlier.len())?.iter().zip(earlier);
                    let is_same =
                        pairs.all(|(a, b)| a == b || ignores_case && a.eq_ignore_ascii_case(b));
                    is_same.then_some((next, at + earlier.len()))
                }),
            Instruction::Atomic { to } => self.run_inner(next, at, None)?.map(|end| (to, end)),
            Instruction::Look {
                to,
                behind,
                is_wanted,
            } => {
                let (least, most) = behind.unwrap_or((0, 0));
                let mut is_found = false;
                for width in least..=most.min(at) {
                    is_found = self
                        .run_inner(next, at - width, behind.map(|_| at))?
                        .is_some();
                    if is_found {
                        break;
                    }
                }
                (is_found == is_wanted).then_some((to, at))
            }
            Instruction::Match => None,
        })
    }

    fn run_inner(
        &mut self,
        next: usize,
        at: usize,
        end: Option<usize>,
    ) -> Result<Option<usize>, StepLimitReached> {
        self.depth += 1;
        let found = self.run(next, at, end);
        self.depth -= 1;
        found
    }

    /// Notes a visit, and returns true for a repeated one, which can find nothing new. That does
    /// not hold in an inner run, whose success does not end the search.
    fn was_tried(&mut self, instruction: usize, at: usize) -> bool {
        let place = instruction * (self.text.len() + 1) + at;
        let Some(word) = self.tried.get_mut(place / 64).filter(|_| self.depth == 0) else {
            return false;
        };
        let bit = 1 << (place % 64);
        std::mem::replace(word, *word | bit) & bit != 0
    }

    fn save(&mut self, slot: usize, position: usize) {
        self.stack.push(Undo::Slot {
            slot,
            old: std::mem::replace(&mut self.slots[slot], position),
        });
    }

    fn backtrack(&mut self, base: usize) -> Option<(usize, usize)> {
        while self.stack.len() > base {
            match self.stack.pop()? {
                Undo::Branch { next, at } => return Some((next, at)),
                Undo::Slot { slot, old } => self.slots[slot] = old,
            }
        }
        None
    }
}

fn has(class: &Class, character: char) -> bool {
    let lists = |it: char| {
        class
            .ranges
            .iter()
            .any(|(low, high)| (*low..=*high).contains(&it.into()))
    };
    let is_listed = lists(character)
        || class.ignores_case
            && (lists(character.to_ascii_lowercase()) || lists(character.to_ascii_uppercase()));
    is_listed != class.is_negated
}

fn holds(anchor: Anchor, text: &[char], at: usize) -> bool {
    let before = text[..at].last();
    let after = text.get(at);
    let is_word = |it: Option<&char>| it.is_some_and(|it| it.is_ascii_alphanumeric() || *it == '_');
    match anchor {
        Anchor::Start => before.is_none(),
        Anchor::End => after.is_none(),
        Anchor::LastLineEnd => matches!(text[at..], [] | ['\n']),
        Anchor::LineStart => before.is_none_or(|it| *it == '\n'),
        Anchor::LineEnd => after.is_none_or(|it| *it == '\n'),
        Anchor::WordBoundary(is_wanted) => (is_word(before) != is_word(after)) == is_wanted,
    }
}
