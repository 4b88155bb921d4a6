//! Finds the job connections that have something to do, so that idle ones cost nothing in a turn.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_queues::{ConnectionId, JobQueue, Queues};

/// The connections by the name of their jobs, and those that are to be served.
#[derive(Debug, Clone, Default)]
pub(crate) struct Roster {
    by_name: SortedMap<String, Vec<ConnectionId>>,
    due: SortedSet<ConnectionId>,
}

impl Roster {
    /// Registers a connection that has opened the job queue of this name.
    pub(crate) fn add(&mut self, name: &str, connection: ConnectionId) {
        self.by_name
            .entry(name.to_owned())
            .or_default()
            .push(connection);
    }

    /// Removes a connection that has closed.
    pub(crate) fn remove(&mut self, name: &str, connection: ConnectionId) {
        let Some(connections) = self.by_name.get_mut(name) else {
            return;
        };
        connections.retain(|other| *other != connection);
        if connections.is_empty() {
            self.by_name.remove(name);
        }
    }

    /// The connections that have opened the jobs of this name.
    pub(crate) fn of(&self, name: &str) -> Vec<ConnectionId> {
        self.by_name.get(name).cloned().unwrap_or_default()
    }

    /// Marks a connection to be served in the next turn.
    pub(crate) fn wake(&mut self, connection: ConnectionId) {
        self.due.insert(connection);
    }

    /// Wakes the connections whose jobs have changed. True if there are any.
    pub(crate) fn wake_changed(&mut self, queues: &mut Queues) -> bool {
        let mut changed = Vec::new();
        let mut add =
            |name: &str| changed.extend(self.by_name.get(name).into_iter().flatten().copied());
        if JobQueue::take_changes(queues, &mut add) {
            changed.extend(self.by_name.values().flatten().copied());
        }

        changed.iter().for_each(|connection| self.wake(*connection));
        !changed.is_empty()
    }

    /// The connections that were woken since the last call, oldest first.
    pub(crate) fn take_due(&mut self) -> SortedSet<ConnectionId> {
        std::mem::take(&mut self.due)
    }
}
