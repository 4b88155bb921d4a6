//! The state of the store, which the other files of this folder work on.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Instant;

use super::amendments::Amendments;
use super::changes::Changes;
use super::extent::Extent;
use super::journal::{Journal, Mark};
use crate::entry::QueueId;
use crate::id_map::{IdMap, Keyed};
use crate::packed::Words;
use crate::{Message, MessageId};

/// `Content::offset` of a message that only memory has.
pub(super) const TRANSIENT: i64 = -2;
/// `Content::offset` of a message whose records are not committed.
pub(super) const UNCOMMITTED: i64 = -1;

/// A message's properties and body, stored once for all queues that have an entry for it.
#[derive(Debug, Clone)]
pub(super) struct Content {
    pub id: MessageId,
    /// The offset of its first record, `TRANSIENT` or `UNCOMMITTED`. An enum would take more
    /// memory.
    pub offset: i64,
    /// The length of its whole value.
    pub bytes: u32,
    /// The number of its entries and leases. At 0, it stays until its tombstone is committed.
    pub users: u32,
    /// The number of its entries that were removed in an uncommitted group of records. The messages
    /// that replace them may still be lost.
    pub moves: u32,
    pub message: Option<Arc<Message>>,
}

impl Keyed for Content {
    fn key(&self) -> u64 {
        self.id.0
    }

    fn to_words(&self) -> Option<Words> {
        let Self {
            id,
            offset,
            bytes,
            users,
            moves,
            message: None,
        } = *self
        else {
            return None;
        };
        Some([
            id.0,
            offset as u64,
            bytes.into(),
            users.into(),
            moves.into(),
            0,
        ])
    }

    fn from_words([id, offset, bytes, users, moves, _]: Words) -> Option<Self> {
        let bytes = bytes as u32;
        let users = users as u32;
        let moves = moves as u32;
        Some(Self {
            id: MessageId(id),
            offset: offset as i64,
            bytes,
            users,
            moves,
            message: None,
        })
    }
}

impl Content {
    /// An estimate of its current memory. It is the same on each platform, which keeps simulations
    /// deterministic.
    pub(crate) fn memory(&self) -> usize {
        self.message.as_ref().map_or(0, |message| {
            let headers = message
                .properties
                .headers
                .as_ref()
                .map_or(0, |headers| headers.0.len());
            self.bytes as usize + 320 + 48 * headers
        })
    }

    /// An estimate of the size of its records in the journal.
    pub(crate) fn journal_bytes(&self) -> u64 {
        u64::from(self.bytes) + 30
    }
}

/// The result of reading a message from the journal.
#[derive(Debug, Clone)]
pub(crate) enum Fetched {
    Message(Arc<Message>),
    /// The journal does not have it any more. An earlier server has trimmed it after its ack, or
    /// the cluster has lost it.
    Lost,
}

/// A message that is leased: it is read from the journal, and then kept for those who wait for it.
#[derive(Debug, Clone)]
pub(super) struct PendingRead {
    pub leases: u32,
    /// The offset at which reading continues.
    pub cursor: i64,
    pub pieces: SortedMap<u32, Bytes>,
    pub result: Option<Fetched>,
}

/// Holds the contents of messages and the durable definitions in the journal, and in memory as far
/// as they fit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Store {
    pub journal: Journal,
    pub amendments: Amendments,
    pub changes: Changes,
    pub(super) extent: Extent,
    pub(super) is_disk_full: bool,
    pub(super) contents: IdMap<Content>,
    /// The sum of `journal_bytes` of the stored contents that have users.
    pub(super) live_bytes: u64,
    /// The sum of `users` of all contents: about the number of entries.
    pub(super) users: u64,
    pub(super) transient_bytes: usize,
    /// Transient messages below this id have been paged out.
    pub(super) paged_below: u64,
    /// The offset of the first piece of the last content that was paged out.
    pub(super) paging_out_at: i64,
    pub(super) scratch: Vec<u8>,
    /// The entry of the job that the next message replaces.
    pub moving_job: Option<(QueueId, MessageId)>,
    /// The entries that each uncommitted message of a job replaces, oldest first.
    pub(super) old_places: BTreeMap<MessageId, Vec<(QueueId, MessageId)>>,
    /// The header `jobs::ADDED` of the messages that have it, so that a list of jobs can be sorted
    /// without reading their contents.
    pub first_messages: BTreeMap<MessageId, u64>,

    pub(super) cache_bytes_max: usize,
    /// The memory of committed contents.
    pub(super) cache_bytes: usize,
    pub(super) cache_count: usize,
    /// The memory that the current fetch has read ahead.
    pub(super) ahead_bytes: usize,
    /// The order in which committed contents leave memory. It also has some that were deleted.
    pub(super) cache_order: VecDeque<MessageId>,
    pub(super) wanted: BTreeMap<MessageId, PendingRead>,
    /// The order in which `wanted` is read. It is first come, first served, so that a consumer of
    /// old offsets can't starve the others.
    pub(super) wanted_order: VecDeque<MessageId>,

    /// Each definition's value by its key, with the mark of its last change.
    pub(super) definitions: BTreeMap<Bytes, (Bytes, Mark)>,
    /// The offsets of the committed definitions.
    pub(super) definition_offsets: BTreeMap<Bytes, i64>,
    pub(super) definition_bytes: u64,
    /// The committed definitions whose copies are to be written.
    pub(super) uncopied: BTreeSet<Bytes>,
    pub(super) copies_due_at: Option<Instant>,
    /// True if the host wants backup copies of the definitions.
    pub(super) keeps_copies: bool,
    /// True from a rewrite of the definitions until their copies are rewritten too. The next
    /// rewrite must not share a batch with the copies.
    pub(super) awaits_copies: bool,
    /// The definitions that have a copy.
    pub(super) copied: BTreeSet<Bytes>,
    /// The end of the last damaged offsets, and `Extent::bytes` when they were found.
    pub(super) damage: Option<(i64, u64)>,
    /// `Extent::bytes` when the definitions were last written again, and the mark of that.
    pub(super) definitions_written: (u64, Mark),
    /// `Extent::bytes` when old messages were last looked for.
    pub(super) messages_checked: u64,
    /// The live bytes at that time: `live_bytes`, plus an estimate for entries and definitions.
    pub(super) live_checked: u64,
    /// The mark of the last content that was written again.
    pub(super) rewritten: Mark,
}

impl Store {
    pub(crate) fn new(cache_bytes_max: usize) -> Self {
        Self {
            cache_bytes_max,
            ..Self::default()
        }
    }

    pub(crate) fn is_disk_full(&self) -> bool {
        self.is_disk_full
    }

    pub(crate) fn transient_bytes(&self) -> usize {
        self.transient_bytes
    }

    pub(crate) fn cache_bytes(&self) -> usize {
        self.cache_bytes
    }

    pub(crate) fn cache_bytes_max(&self) -> usize {
        self.cache_bytes_max
    }

    /// A message, if it is in memory.
    pub(crate) fn message(&self, id: MessageId) -> Option<&Arc<Message>> {
        self.contents.get_unpacked(id.0)?.message.as_ref()
    }

    /// The offset of a content's first record, and the length of its whole value.
    pub(crate) fn place_of(&self, id: MessageId) -> Option<(i64, u32)> {
        self.contents
            .get(id.0)
            .map(|content| (content.offset, content.bytes))
    }

    /// Adds a committed content that is in memory to the cache, and evicts the oldest to make room.
    pub(super) fn cache(&mut self, id: MessageId, memory: usize) {
        self.cache_order.push_back(id);
        self.cache_bytes += memory;
        self.cache_count += 1;

        while self.cache_bytes > self.cache_bytes_max
            && let Some(oldest) = self.cache_order.pop_front()
        {
            if let Some(content) = self
                .contents
                .get_mut(oldest.0)
                .filter(|content| content.message.is_some())
            {
                self.cache_bytes -= content.memory();
                self.cache_count -= 1;
                content.message = None;
            }
        }

        if self.cache_order.len() > 4 * self.cache_count + 256 {
            let contents = &self.contents;
            self.cache_order.retain(|id| {
                contents
                    .get_unpacked(id.0)
                    .is_some_and(|content| content.message.is_some())
            });
        }
    }
}
