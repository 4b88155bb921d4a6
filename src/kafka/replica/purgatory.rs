//! The purgatory, as Kafka calls it: it holds requests that wait for partitions, until they can be
//! answered or their deadline has passed.

use tabmq_base::sorted::{SortedMap, sort_short};
use tabmq_base::time::{Instant, Timers};
use tabmq_base::types::LogId;

/// Identifies a waiting operation; unique.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OperationId(u64);

/// A waiting operation, with the logs that it watches.
#[derive(Debug, Clone)]
struct Parked<T> {
    operation: T,
    logs: Vec<LogId>,
}

/// Waiting operations, indexed by the logs that they watch.
#[derive(Debug, Clone)]
pub(super) struct Purgatory<T> {
    next: u64,
    parked: SortedMap<OperationId, Parked<T>>,
    watchers: SortedMap<(LogId, OperationId), ()>,
    deadlines: Timers<OperationId>,
}

impl<T> Default for Purgatory<T> {
    fn default() -> Self {
        Self {
            next: 0,
            parked: SortedMap::new(),
            watchers: SortedMap::new(),
            deadlines: Timers::default(),
        }
    }
}

impl<T> Purgatory<T> {
    /// Parks an operation that watches `logs`, until `deadline` at the latest.
    pub(super) fn park(
        &mut self,
        operation: T,
        mut logs: Vec<LogId>,
        deadline: Instant,
    ) -> OperationId {
        self.next += 1;
        let id = OperationId(self.next);
        sort_short(&mut logs, |a, b| a < b);
        logs.dedup();
        for log in &logs {
            self.watchers.insert((*log, id), ());
        }
        self.deadlines.set(id, deadline);
        self.parked.insert(id, Parked { operation, logs });
        id
    }

    /// The operations that watch `log`, oldest first.
    pub(super) fn watchers(&self, log: LogId) -> Vec<OperationId> {
        let mut ids = Vec::new();
        if !self.watchers.is_empty() {
            for (&(watched_log, id), ()) in self.watchers.range((log, OperationId(0))..) {
                if watched_log != log {
                    break;
                }
                ids.push(id);
            }
        }
        ids
    }

    /// The logs that are watched, once for each operation.
    pub(super) fn logs(&self) -> impl Iterator<Item = LogId> {
        self.watchers.keys().map(|(log, _)| *log)
    }

    pub(super) fn operation(&self, id: OperationId) -> Option<&T> {
        self.parked.get(&id).map(|parked| &parked.operation)
    }

    pub(super) fn operation_mut(&mut self, id: OperationId) -> Option<&mut T> {
        self.parked.get_mut(&id).map(|parked| &mut parked.operation)
    }

    /// Removes an operation and returns it.
    pub(super) fn remove(&mut self, id: OperationId) -> Option<T> {
        let parked = self.parked.remove(&id)?;
        self.deadlines.cancel(&id);
        for log in &parked.logs {
            self.watchers.remove(&(*log, id));
        }
        Some(parked.operation)
    }

    /// Sets an operation's deadline to `at`, unless it is already earlier.
    pub(super) fn shorten_deadline(&mut self, id: OperationId, at: Instant) {
        if self
            .deadlines
            .deadline(&id)
            .is_some_and(|deadline| deadline > at)
        {
            self.deadlines.set(id, at);
        }
    }

    /// Sets an operation's deadline. False if the operation does not wait any more.
    pub(super) fn set_deadline(&mut self, id: OperationId, at: Instant) -> bool {
        let waits = self.parked.contains_key(&id);
        if waits {
            self.deadlines.set(id, at);
        }
        waits
    }

    /// Removes and returns the operation with the earliest deadline, if that has passed. Call it
    /// until it returns `None`.
    pub(super) fn pop_due(&mut self, now: Instant) -> Option<T> {
        let id = self.deadlines.pop_due(now)?;
        self.remove(id)
    }

    /// The earliest deadline.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.deadlines.next()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::{PartitionIndex, TopicId};

    fn log(partition: i32) -> LogId {
        LogId {
            topic_id: TopicId::METADATA,
            partition: PartitionIndex(partition),
        }
    }

    #[test]
    fn an_operation_is_found_under_each_of_its_logs_until_it_is_removed() {
        let mut purgatory = Purgatory::default();
        let id = purgatory.park("a", vec![log(1), log(2), log(1)], Instant(5));
        assert_eq!(purgatory.watchers(log(1)), [id]);
        assert_eq!(purgatory.watchers(log(2)), [id]);
        assert_eq!(purgatory.remove(id), Some("a"));
        assert_eq!(purgatory.watchers(log(1)), []);
        assert_eq!(purgatory.next_deadline(), None);
        assert_eq!(purgatory.pop_due(Instant(9)), None);
    }

    #[test]
    fn operations_come_due_in_the_order_of_their_deadlines() {
        let mut purgatory = Purgatory::default();
        purgatory.park("late", vec![log(1)], Instant(7));
        purgatory.park("early", vec![log(1)], Instant(5));
        assert_eq!(purgatory.pop_due(Instant(4)), None);
        assert_eq!(purgatory.pop_due(Instant(9)), Some("early"));
        assert_eq!(purgatory.pop_due(Instant(9)), Some("late"));
        assert_eq!(purgatory.pop_due(Instant(9)), None);
    }
}
