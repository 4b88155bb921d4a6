//! Notes which queues have changed, so that the server need not look at all connections of jobs in
//! each turn.

use crate::entry::QueueId;

/// The queues that have changed since `JobQueue::take_changes`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Changes {
    /// False until a job queue is opened, because nothing would drain `queues` before then.
    pub is_on: bool,
    /// The changed queues, possibly with duplicates.
    pub queues: Vec<QueueId>,
    pub has_deleted_definition: bool,
}

impl Changes {
    /// Notes that the counts or the pause of a queue may have changed.
    pub(crate) fn note(&mut self, queue: QueueId) {
        if self.is_on && self.queues.last() != Some(&queue) {
            self.queues.push(queue);
        }
    }
}
