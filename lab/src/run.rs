//! A run: a script, the stage at the time on the clock, and what is needed to go to any other time.
//!
//! To go back, the run takes the last copy of the stage from before that time, and plays on from
//! there. Facts are kept once, outside the copies: playing the same time again gives the same
//! facts.

use std::rc::Rc;

use bytes::Bytes;
use serde_json::Value;

use crate::command::Timed;
use crate::fact::{Fact, What};
use crate::input::{InputError, Read, require};
use crate::script::{COMMANDS_MAX, Script};
use crate::stage::Stage;
use tabmq_base::coded::Coded;

/// With more copies, every second one is dropped, and the time between them doubles.
const COPIES_MAX: usize = 20;
const COPY_EVERY_MS: i32 = 500;

/// See the file's head. A clone is a fork: it shares the past, and has its own future.
#[derive(Clone)]
pub struct Run {
    pub(crate) script: Script,
    pub(crate) stage: Stage,
    /// Ascending by time. The first one is from before time 0.
    copies: Vec<Rc<Stage>>,
    copy_every_ms: i32,
    /// All facts up to `horizon`.
    pub(crate) journal: Vec<Rc<Fact>>,
    /// The latest time that was played with the present commands.
    pub(crate) horizon: i32,
    /// What has arrived for the page's own clients, and was not fetched yet.
    pub(crate) for_guests: Vec<(u32, Option<Bytes>)>,
}

impl Run {
    /// Reads a script, and plays it until the time at which it was saved.
    pub fn open(script: &Value) -> Read<Self> {
        Self::start(Script::read(script)?)
    }

    pub(crate) fn start(script: Script) -> Read<Self> {
        let mut stage = Stage::boot(&script)?;
        let journal = std::mem::take(&mut stage.lab.recorder.fresh);
        let copies = vec![Rc::new(stage.clone())];
        let horizon = stage.now();
        let mut run = Self {
            script,
            stage,
            copies,
            copy_every_ms: COPY_EVERY_MS,
            journal,
            horizon,
            for_guests: Vec::new(),
        };
        run.seek(run.script.until);
        Ok(run)
    }

    /// The time on the clock, in ms. Everything up to and in this ms has happened.
    pub fn now(&self) -> i32 {
        self.stage.now()
    }

    /// A hash of every event so far, with the bytes of each frame.
    pub fn digest(&self) -> String {
        format!("{:016x}", self.stage.lab.world.digest())
    }

    /// The number of the world's events so far.
    pub fn events(&self) -> u64 {
        self.stage.lab.world.steps()
    }

    /// Goes to a time, or as far as the limits of a run allow.
    pub fn seek(&mut self, to: i32) {
        let to = to.max(0);
        let copy = self.copies.iter().rfind(|copy| copy.now() <= to);
        if let Some(copy) = copy.filter(|copy| to < self.now() || copy.now() > self.now()) {
            self.stage = Stage::clone(copy);
        }
        while self.now() < to && self.tick() {}
    }

    /// The facts up to now.
    pub(crate) fn facts(&self) -> &[Rc<Fact>] {
        &self.journal[..self.stage.lab.recorder.count]
    }

    /// Plays until `found` accepts the stage and the facts of its last ms. If that does not happen
    /// within `within_ms`, the clock stays where it was.
    pub(crate) fn find(
        &mut self,
        within_ms: i32,
        mut found: impl FnMut(&Stage, &[Rc<Fact>]) -> bool,
    ) -> bool {
        let begin = self.now();
        let mut seen = self.facts().len();
        while self.now() < begin + within_ms && self.tick() {
            if found(&self.stage, &self.facts()[seen..]) {
                return true;
            }
            seen = self.facts().len();
        }
        self.seek(begin);
        false
    }

    /// Adds a command for the next ms, or `at` ms after it, and lets one ms pass. Later commands
    /// stay. A command that is refused at once is not added.
    pub(crate) fn add(&mut self, command: &Value) -> Read<()> {
        let has_room = self.stage.limit().is_none() && self.script.commands.len() < COMMANDS_MAX;
        require(
            has_room,
            "",
            "the run has reached its limit: go back in time, or start a new run",
        )?;
        let begin = self.now();
        let seen = self.facts().len();
        let timed = Rc::new(Timed::read(command, begin + 1)?);
        let index = self
            .script
            .commands
            .partition_point(|other| other.at <= timed.at);
        self.script.commands.insert(index, timed.clone());
        self.forget_from(begin + 1);
        self.tick();
        let Some(reason) = self.refusal(seen, &timed) else {
            return Ok(());
        };
        self.remove(index)?;
        self.seek(begin);
        Err(InputError::refused("", reason))
    }

    /// Takes a command out, and plays again up to the time on the clock.
    pub(crate) fn remove(&mut self, index: usize) -> Read<()> {
        require(
            index < self.script.commands.len(),
            "index",
            "there is no such command",
        )?;
        let now = self.now();
        let removed = self.script.commands.remove(index);
        self.forget_from(removed.at.min(now + 1));
        self.seek(now);
        Ok(())
    }

    /// Why a command was refused, according to the facts from `first` on.
    pub(crate) fn refusal(&self, first: usize, timed: &Rc<Timed>) -> Option<Coded> {
        self.facts()[first..].iter().find_map(|fact| {
            match (&fact.what, &self.journal[fact.cause?].what) {
                (What::Refused { coded, .. }, What::Command { command })
                    if Rc::ptr_eq(command, timed) =>
                {
                    Some(coded.clone())
                }
                _ => None,
            }
        })
    }

    /// Forgets everything from a time on, because the commands have changed there.
    fn forget_from(&mut self, time: i32) {
        self.copies.retain(|copy| copy.now() < time);
        if let Some(copy) = self.copies.last().filter(|_| self.now() >= time) {
            self.stage = Stage::clone(copy);
        }
        self.journal.truncate(self.stage.lab.recorder.count);
        self.horizon = self.now();
    }

    /// Lets one ms pass. Returns false at a limit.
    fn tick(&mut self) -> bool {
        if self.stage.limit().is_some() {
            return false;
        }
        let now = self.now() + 1;
        let commands = &self.script.commands;
        let due = &commands[commands.partition_point(|timed| timed.at < now)..];
        self.stage
            .tick(&due[..due.partition_point(|timed| timed.at == now)]);
        let fresh = std::mem::take(&mut self.stage.lab.recorder.fresh);
        let arrived = std::mem::take(&mut self.stage.guests.arrived);
        if now > self.horizon {
            self.horizon = now;
            self.journal.extend(fresh);
            self.for_guests.extend(arrived);
            self.keep_copy();
        }
        true
    }

    fn keep_copy(&mut self) {
        if self.now() % self.copy_every_ms == 0 {
            self.copies.push(Rc::new(self.stage.clone()));
        }
        if self.copies.len() > COPIES_MAX {
            self.copy_every_ms *= 2;
            self.copies
                .retain(|copy| copy.now() < 0 || copy.now() % self.copy_every_ms == 0);
        }
    }
}
