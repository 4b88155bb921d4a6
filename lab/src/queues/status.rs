//! The state of a publisher or a worker that is kept across its restarts.

use std::collections::VecDeque;

use crate::command::Name;
use crate::fact::{FactId, Process};

#[derive(Clone)]
pub struct Status {
    pub name: Name,
    pub state: Process,
    /// The recorded `Fact` for the last change of `state`.
    pub changed: FactId,
    /// A publisher's time between two messages, or a worker's time for one.
    pub pace_ms: i32,
    /// How many messages a publisher sends; `None` for no end.
    pub count: Option<i32>,
    /// The number of messages published or finished.
    pub done: i32,
    /// The last messages that a worker has finished, newest first, each with whether that was a
    /// repeat.
    pub finished: VecDeque<(i32, bool)>,
    /// True once a worker was killed by its `crashOn`. It does not happen again after a restart.
    pub has_crashed: bool,
}

impl Status {
    pub(crate) fn count_finished(&mut self, number: i32, is_again: bool) {
        const FINISHED_MAX: usize = 12;
        self.done += 1;
        self.finished.push_front((number, is_again));
        self.finished.truncate(FINISHED_MAX);
    }

    /// True while a publisher has messages to send.
    pub(crate) fn has_more(&self) -> bool {
        self.state == Process::Running && self.count.is_none_or(|count| self.done < count)
    }
}
