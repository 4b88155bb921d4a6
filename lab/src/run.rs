//! A run of a script, which can go to any time.
//!
//! To go back, the run takes the last checkpoint from before that time, which is a copy of the
//! stage, and plays on from there. Facts are kept once, outside the checkpoints, because playing
//! the same time again gives the same facts.

use std::rc::Rc;

use bytes::Bytes;
use serde_json::Value;

use crate::command::Timed;
use crate::fact::{Fact, FactKind};
use crate::input::{InputError, InputResult, require};
use crate::script::{COMMANDS_MAX, Script};
use crate::stage::Stage;
use tabmq_base::coded::Coded;

/// With more checkpoints than this, every second one is dropped, and their interval doubles.
const CHECKPOINTS_MAX: usize = 20;
const CHECKPOINT_INTERVAL_MS: i32 = 500;

/// A script, the stage at the time on the clock, and the checkpoints and facts of its past. A clone
/// is a fork: it shares the past, and has its own future.
#[derive(Clone)]
pub struct Run {
    pub(crate) script: Script,
    pub(crate) stage: Stage,
    /// Copies of the stage, ascending by time. The first one is from before time 0.
    checkpoints: Vec<Rc<Stage>>,
    checkpoint_interval_ms: i32,
    /// All facts up to `horizon`.
    pub(crate) journal: Vec<Rc<Fact>>,
    /// The latest time that was played with the present commands.
    pub(crate) horizon: i32,
    /// What has arrived for the page's own clients and was not fetched yet, each with its
    /// connection.
    pub(crate) for_guests: Vec<(u32, Option<Bytes>)>,
}

impl Run {
    /// Reads a script, and plays it until the time at which it was saved.
    pub fn open(script: &Value) -> InputResult<Self> {
        Self::start(Script::read(script)?)
    }

    pub(crate) fn start(script: Script) -> InputResult<Self> {
        let mut stage = Stage::boot(&script)?;
        let journal = std::mem::take(&mut stage.lab.recorder.fresh);
        let checkpoints = vec![Rc::new(stage.clone())];
        let horizon = stage.now();

        let mut run = Self {
            script,
            stage,
            checkpoints,
            checkpoint_interval_ms: CHECKPOINT_INTERVAL_MS,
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
        let checkpoint = self
            .checkpoints
            .iter()
            .rfind(|checkpoint| checkpoint.now() <= to);
        if let Some(checkpoint) =
            checkpoint.filter(|checkpoint| to < self.now() || checkpoint.now() > self.now())
        {
            self.stage = Stage::clone(checkpoint);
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
    pub(crate) fn add(&mut self, command: &Value) -> InputResult<()> {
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
    pub(crate) fn remove(&mut self, index: usize) -> InputResult<()> {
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
                (FactKind::Refused { coded, .. }, FactKind::Command { command })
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
        self.checkpoints
            .retain(|checkpoint| checkpoint.now() < time);
        if let Some(checkpoint) = self.checkpoints.last().filter(|_| self.now() >= time) {
            self.stage = Stage::clone(checkpoint);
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
            self.keep_checkpoint();
        }
        true
    }

    fn keep_checkpoint(&mut self) {
        if self.now() % self.checkpoint_interval_ms == 0 {
            self.checkpoints.push(Rc::new(self.stage.clone()));
        }
        if self.checkpoints.len() > CHECKPOINTS_MAX {
            self.checkpoint_interval_ms *= 2;
            self.checkpoints.retain(|checkpoint| {
                checkpoint.now() < 0 || checkpoint.now() % self.checkpoint_interval_ms == 0
            });
        }
    }
}
