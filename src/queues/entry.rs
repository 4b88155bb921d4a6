//! A message's place in one queue.

use tabmq_base::time::Instant;

use crate::id_map::Keyed;
use crate::{DeathReason, MessageId};

/// A queue, for as long as it exists. A queue that is declared again has a new id, so the old one's entries can't reach it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct QueueId(pub u64);

/// The time of what never happens.
pub(crate) const NEVER: Instant = Instant(u64::MAX);

/// What a queue knows of a message. The content is in the store, once for all queues.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Ids rise, so this is also the position in the queue.
    pub message: MessageId,
    /// When it expires; in the queue of a delayed exchange, when it is due.
    pub deadline: Instant,
    pub body_bytes: u32,
    /// How often it has come back to a quorum queue.
    pub returns: u32,
    /// Its priority, as far as its queue tells priorities apart.
    pub level: u8,
    pub is_stored: bool,
    pub is_redelivered: bool,
    /// True if its `x-death` is the server's own.
    pub has_died: bool,
    /// True once a dead-letter routing key has replaced its keys. Its `CC` and `BCC` then count no more.
    pub has_one_key: bool,
    /// Set if a client has made it die, and its dead letter has to wait. Loading then does not make it ready.
    pub death: Option<DeathReason>,
}

impl Keyed for Entry {
    fn key(&self) -> u64 {
        self.message.0
    }
}

// A backlog's index is one of these and one `Content` for each message.
const _: () = assert!(size_of::<Entry>() <= 32);
