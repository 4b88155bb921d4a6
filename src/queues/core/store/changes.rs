//! Notes which queues have changed, so that the server need not look at all connections of jobs in
//! each turn.

use crate::entry::QueueId;

/// The queues that have changed since `JobQueue::take_changes`.
#[derive(Debug, Clone, Default)]
pub(crate) struct Changes {
    /// False until somebody opens jobs, because nothing would empty the list.
    pub is_on: bool,
    /// It may have a queue several times.
    pub queues: Vec<QueueId>,
    pub has_deleted_definition: bool,
}

impl Changes {
    /// The counts or the pause of a queue may have changed.
    pub fn note(&mut self, queue: QueueId) {
        if self.is_on && self.queues.last() != Some(&queue) {
            self.queues.push(queue);
        }
    }
}
