//! The dead letters that a queue with the strategy `at-least-once` holds until their targets have
//! taken them.
//!
//! They remain entries of their queue in the journal. The journal doesn't record which targets
//! already have a letter, so those get it again after a restart.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use tabmq_base::time::Instant;

use crate::entry::{Entry, QueueId};
use crate::id_map::IdMap;
use crate::{DeathReason, Message, MessageId};

/// The dead letters that one queue holds until their targets have taken them.
#[derive(Debug, Clone, Default)]
pub(crate) struct DeadLetters {
    /// True while the queue's settings amount to `at-least-once`.
    pub is_enabled: bool,
    pub has_warned: bool,
    /// The entries of all letters in `window` and `backlog`.
    pub entries: IdMap<Entry>,
    /// The bytes of their bodies.
    pub bytes: u64,
    /// The oldest letters, which are offered to their targets.
    pub window: Vec<Letter>,
    /// The other letters, in the order of their deaths.
    pub backlog: VecDeque<BacklogLetter>,
}

/// A dead letter that waits for a place in the window.
#[derive(Debug, Clone)]
pub(crate) struct BacklogLetter {
    message: MessageId,
    reason: DeathReason,
    died_at: Instant,
}

/// A dead letter on its way to its targets.
#[derive(Debug, Clone)]
pub(crate) struct Letter {
    pub entry: Entry,
    pub reason: DeathReason,
    pub died_at: Instant,
    /// The message without its body, so that routing it again needs no read of the journal.
    pub envelope: Option<Arc<Message>>,
    /// `None` until it is routed, and after the topology has changed.
    pub targets: Option<Vec<QueueId>>,
    /// The targets that have it, and the streams that are appending it.
    pub taken_by: BTreeSet<QueueId>,
    /// The number of streams that have not answered.
    pub appending: u32,
    /// After a stream has refused it, streams are not tried before this time.
    pub retry_at: Instant,
    pub is_leased: bool,
}

impl DeadLetters {
    pub(crate) fn count(&self) -> u64 {
        self.entries.len() as u64
    }

    pub(crate) fn push(&mut self, entry: Entry, reason: DeathReason, now: Instant) {
        // Match the stored entry, which omits an expiry because that follows from the deadline.
        let death =
            matches!(reason, DeathReason::Rejected | DeathReason::DeliveryLimit).then_some(reason);
        self.entries.insert(Entry { death, ..entry });
        self.bytes += u64::from(entry.body_bytes);
        self.backlog.push_back(BacklogLetter {
            message: entry.message,
            reason,
            died_at: now,
        });
    }

    /// Takes the next letter for the window.
    pub(crate) fn pop_backlog(&mut self) -> Option<Letter> {
        let BacklogLetter {
            message,
            reason,
            died_at,
        } = self.backlog.pop_front()?;
        Some(Letter {
            entry: self.entries.get(message.0)?,
            reason,
            died_at,
            envelope: None,
            targets: None,
            taken_by: BTreeSet::new(),
            appending: 0,
            retry_at: Instant(0),
            is_leased: false,
        })
    }

    /// Forgets a letter that has left the window.
    pub(crate) fn remove(&mut self, entry: &Entry) {
        self.entries.remove(entry.message.0);
        self.bytes -= u64::from(entry.body_bytes);
    }
}
