//! A backtracking matcher whose time is bounded. It notes each place that it visits, which is an
//! instruction and a byte offset in the name. Most expressions visit no place twice. Each further
//! visit is a step, and a search has a limit of steps. The first visits of one search are bounded
//! by the sizes, so they count only towards the limit of a list of names.

use std::ops::Range;

use super::syntax::{self, Anchor, Class, Node};

/// The most steps of one search, whatever the sizes of the name and the expression.
const STEPS_MAX: usize = 250_000;
/// The most bytes of an expression, and the most parts and instructions that it has when its
/// counted repetitions are written out.
const SIZE_MAX: usize = 65_536;
/// The most words in the table of visits. Any expression fits with a name of 255 bytes.
const VISITS_MAX: usize = 8 * SIZE_MAX;
/// So many first visits count as one step of a list.
const FIRST_VISITS_PER_STEP: usize = 64;
/// The most branches and slots that a failure can return to, which bounds a search's memory.
const STACK_MAX: usize = 250_000;
const UNSET: usize = usize::MAX;

/// One instruction of a compiled expression.
#[derive(Debug, Clone)]
enum Instruction {
    Class(usize),
    Anchor(Anchor),
    /// Goes on at the first instruction, and after a failure at the second.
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
    /// True if it can match only at the start of a name.
    is_anchored: bool,
}

/// A search has reached its step limit.
pub(super) struct StepLimitReached;

impl Program {
    pub(crate) fn new(text: &str) -> Result<Self, &'static str> {
        if text.len() > SIZE_MAX {
            return Err("it is above the limit of 64 KiB");
        }
        let (node, groups) = syntax::parse(text)?;
        let mut program = Self {
            slots: 3 * groups,
            has_references: groups > 0,
            is_anchored: is_anchored(&node),
            ..Self::default()
        };
        program.compile(&node)?;
        program.finish();
        Ok(program)
    }

    /// True if the expression is found in this name. It adds its work to the `steps` of a list.
    pub(crate) fn search(&self, name: &str, steps: &mut usize) -> Result<bool, StepLimitReached> {
        let row_words = name.len() / 64 + 1;
        let words = self.instructions.len().saturating_mul(row_words);
        if words > VISITS_MAX {
            return Err(StepLimitReached);
        }

        let mut search = Search {
            program: self,
            text: name,
            slots: vec![UNSET; self.slots],
            stack: Vec::new(),
            visits: vec![Visits::default(); words],
            row_words,
            // Clearing the table is work too.
            first_visits: words / 8,
            steps: 0,
            limit: self.limit(name.len()),
        };

        let last_start = if self.is_anchored { 0 } else { name.len() };
        let found = (0..=last_start)
            .filter(|start| name.is_char_boundary(*start))
            .find_map(|start| search.run(0, start, Goal::Any).transpose());
        *steps += search.steps + search.first_visits / FIRST_VISITS_PER_STEP;
        Ok(found.transpose()?.is_some())
    }

    /// Enough to run the whole expression at each position, and to scan the rest of the name from
    /// there.
    fn limit(&self, length: usize) -> usize {
        let each = 4 * length + self.instructions.len() + self.size;
        (length + 32).saturating_mul(each).min(STEPS_MAX)
    }

    /// Adds the `Match`. A search only asks whether there is a match, so it skips what is optional
    /// at the end, such as the `.*` of `^orders.*`.
    fn finish(&mut self) {
        let last = self.push(Instruction::Match);
        for index in (0..last).rev() {
            let ends = |to: usize| {
                to == last || matches!(self.instructions[to], Instruction::Jump(to) if to == last)
            };
            let can_end = match self.instructions[index] {
                Instruction::Jump(to) => ends(to),
                Instruction::Split(first, second) => ends(first) || ends(second),
                _ => false,
            };
            if can_end {
                self.instructions[index] = Instruction::Jump(last);
            }
        }
    }

    /// Returns the instruction's index.
    fn push(&mut self, instruction: Instruction) -> usize {
        self.instructions.push(instruction);
        self.instructions.len() - 1
    }

    /// Makes room for an instruction whose target is not known yet.
    fn reserve(&mut self) -> usize {
        self.push(Instruction::Match)
    }

    fn compile(&mut self, node: &Node) -> Result<(), &'static str> {
        self.size += if let Node::Class(class) = node {
            class.cost()
        } else {
            1
        };
        if self.size.max(self.instructions.len()) > SIZE_MAX {
            return Err("with its repetitions written out, it is above the limit of 64 KiB");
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
            Node::Capture(_, node) if !self.has_references => self.compile(node)?,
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

fn is_anchored(node: &Node) -> bool {
    match node {
        Node::Anchor(Anchor::Start) => true,
        Node::Sequence(nodes) => nodes.first().is_some_and(is_anchored),
        Node::Choice(nodes) => nodes.iter().all(is_anchored),
        Node::Capture(_, node) => is_anchored(node),
        _ => false,
    }
}

/// The least and the most characters that a node matches.
fn widths(node: &Node) -> (usize, usize) {
    match node {
        Node::Class(_) => (1, 1),
        Node::Anchor(_) | Node::Look { .. } | Node::Repeat { max: Some(0), .. } => (0, 0),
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

/// Which of its matches a run looks for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Goal {
    Any,
    /// The one that PCRE prefers, for an atomic group.
    First,
    /// One that ends at this position, for a lookbehind.
    EndAt(usize),
}

/// The visits of one instruction, with a bit for each of 64 positions.
#[derive(Clone, Copy, Default)]
struct Visits {
    ever: u64,
    /// The visits after which another one can find nothing new.
    tried: u64,
}

/// The state of one run of a program on a text.
struct Search<'a> {
    program: &'a Program,
    text: &'a str,
    slots: Vec<usize>,
    stack: Vec<Undo>,
    /// A row of `row_words` for each instruction.
    visits: Vec<Visits>,
    row_words: usize,
    first_visits: usize,
    steps: usize,
    limit: usize,
}

impl Search<'_> {
    /// Runs from an instruction to its `Match`, and returns the position there. The branches that
    /// it leaves untried are dropped.
    fn run(
        &mut self,
        mut next: usize,
        mut at: usize,
        goal: Goal,
    ) -> Result<Option<usize>, StepLimitReached> {
        // With back references, and for the first match, it matters how a place was reached.
        let skips_tried = !self.program.has_references && goal != Goal::First;
        let base = self.stack.len();
        loop {
            let state = if !self.visit(next, at, skips_tried)? {
                None
            } else if !matches!(self.program.instructions[next], Instruction::Match) {
                self.step(next, at)?
            } else if matches!(goal, Goal::EndAt(end) if end != at) {
                None
            } else {
                self.drop_branches(base);
                return Ok(Some(at));
            };

            let Some(state) = state.or_else(|| self.backtrack(base)) else {
                return Ok(None);
            };
            (next, at) = state;
        }
    }

    /// Notes and counts the visit of a place. False if the place is skipped.
    fn visit(
        &mut self,
        instruction: usize,
        at: usize,
        skips_tried: bool,
    ) -> Result<bool, StepLimitReached> {
        let visits = &mut self.visits[instruction * self.row_words + at / 64];
        let bit = 1 << (at % 64);
        if skips_tried && visits.tried & bit != 0 {
            return Ok(false);
        }

        let cost = match self.program.instructions[instruction] {
            Instruction::Class(class) => self.program.classes[class].cost(),
            _ => 1,
        };
        if visits.ever & bit == 0 {
            self.first_visits += cost;
        } else {
            self.steps += cost;
        }
        visits.ever |= bit;
        visits.tried |= bit;

        if self.steps > self.limit || self.stack.len() > STACK_MAX {
            return Err(StepLimitReached);
        }
        Ok(true)
    }

    /// Lets the next run of a lookaround try these instructions again.
    fn forget(&mut self, instructions: Range<usize>) {
        let rows = &mut self.visits
            [instructions.start * self.row_words..instructions.end * self.row_words];
        rows.iter_mut().for_each(|visits| visits.tried = 0);
        self.steps += rows.len() / 8;
    }

    /// Drops the branches above `base`. Groups stay set until a failure returns to below it.
    fn drop_branches(&mut self, base: usize) {
        if !self.program.has_references {
            return self.stack.truncate(base);
        }
        let left = self.stack.split_off(base);
        self.stack.extend(
            left.into_iter()
                .filter(|undo| matches!(undo, Undo::Slot { .. })),
        );
        self.steps += self.stack.len() - base;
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
                text[at..]
                    .chars()
                    .next()
                    .filter(|it| has(class, *it))
                    .map(|it| (next, at + it.len_utf8()))
            }
            Instruction::Anchor(anchor) => holds(anchor, text, at).then_some((next, at)),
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
                    let again = text.get(at..at + earlier.len())?;
                    let is_same =
                        again == earlier || ignores_case && again.eq_ignore_ascii_case(earlier);
                    is_same.then_some((next, at + earlier.len()))
                }),
            Instruction::Atomic { to } => self.run(next, at, Goal::First)?.map(|end| (to, end)),
            Instruction::Look {
                to,
                behind,
                is_wanted,
            } => {
                let (least, most) = behind.unwrap_or((0, 0));
                let goal = behind.map_or(Goal::Any, |_| Goal::EndAt(at));
                let mut is_found = false;
                let starts = (0..=at).rev().filter(|start| text.is_char_boundary(*start));
                for start in starts.take(most.saturating_add(1)).skip(least) {
                    is_found = self.run(next, start, goal)?.is_some();
                    if is_found {
                        break;
                    }
                }
                // Only the places of a failed lookahead would fail again from another position.
                if (is_found || behind.is_some()) && !self.program.has_references {
                    self.forget(next..to);
                }
                (is_found == is_wanted).then_some((to, at))
            }
            Instruction::Match => None,
        })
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

fn holds(anchor: Anchor, text: &str, at: usize) -> bool {
    let before = text.as_bytes()[..at].last();
    let after = text.as_bytes().get(at);
    let is_word = |it: Option<&u8>| it.is_some_and(|it| it.is_ascii_alphanumeric() || *it == b'_');
    match anchor {
        Anchor::Start => before.is_none(),
        Anchor::End => after.is_none(),
        Anchor::LastLineEnd => matches!(text.as_bytes()[at..], [] | [b'\n']),
        Anchor::LineStart => before.is_none_or(|it| *it == b'\n' && after.is_some()),
        Anchor::LineEnd => after.is_none_or(|it| *it == b'\n'),
        Anchor::WordBoundary(is_wanted) => (is_word(before) != is_word(after)) == is_wanted,
    }
}
