//! The latest messages of an `x-recent-history` exchange. Only memory has them.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::Message;

/// One message in an exchange's history.
#[derive(Debug, Clone)]
pub(crate) struct HistoryEntry {
    pub message: Arc<Message>,
    /// About what it takes in memory.
    pub bytes: usize,
    /// True if its `CC` and `BCC` are no longer used for routing.
    pub ignores_cc: bool,
}

/// The latest messages of one exchange.
#[derive(Debug, Clone)]
pub(crate) struct History {
    length: usize,
    /// Oldest first.
    pub messages: VecDeque<HistoryEntry>,
    pub bytes: usize,
}

impl History {
    pub(crate) fn new(length: usize) -> Self {
        Self {
            length,
            messages: VecDeque::new(),
            bytes: 0,
        }
    }

    /// Adds a message, and drops the oldest ones beyond the length or `bytes_max`. False if one was
    /// dropped because of `bytes_max`.
    pub(crate) fn push(&mut self, message: HistoryEntry, bytes_max: usize) -> bool {
        self.bytes += message.bytes;
        self.messages.push_back(message);
        let length = self.messages.len().min(self.length);
        while (self.messages.len() > length || self.bytes > bytes_max)
            && let Some(oldest) = self.messages.pop_front()
        {
            self.bytes -= oldest.bytes;
        }
        self.messages.len() == length
    }
}
