//! The server's calls for the journal: writing, reading again, trimming, and a full disk.

use std::ops::Range;

use bytes::Bytes;
use tabmq_base::sorted::{SortedMap, SortedSet};

use crate::entry::{Entry, QueueId};
use crate::session::PendingOutput;
use crate::state::Rewrite;
use crate::store::Fetched;
use crate::store::record::Key;
use crate::traffic::StepKind;
use crate::{Event, MessageId, Queues, Record, SessionId};

impl Queues {
    /// The next records, to be written as one batch of at most 900 KiB. It never ends within what
    /// must be committed together.
    pub fn take_batch(&mut self) -> Option<Vec<Record>> {
        self.store.journal.take_batch()
    }

    /// The oldest batch that was taken is committed, from this offset on. This may make new
    /// records.
    pub fn committed(&mut self, base_offset: i64) {
        self.store.committed(base_offset);
        self.wake();
        self.rewrite_old();
    }

    /// Makes the records that no call waits for: messages that are paged out, and the copies of
    /// definitions. Once in each turn.
    pub fn maintain(&mut self) {
        self.store.page_out();
        self.store.write_copies(self.now);
    }

    /// True if a response or a delivery waits for a commit, a read or a topic.
    #[doc(hidden)]
    pub fn has_waiting_outputs(&self) -> bool {
        !(self.work_list.waiting_sessions.is_empty()
            && self.work_list.syncs.is_empty()
            && self.work_list.confirms.is_empty())
    }

    /// True if `next_removals` would give some.
    pub fn has_removals(&self) -> bool {
        self.store.has_removals()
    }

    /// Tombstones that may be written as one batch ahead of the uncommitted records, which a full
    /// disk refuses.
    pub fn next_removals(&mut self) -> Vec<Record> {
        self.store.next_removals()
    }

    /// What `next_removals` has last given is committed.
    pub fn removals_stored(&mut self) {
        self.store.removals_stored();
        self.wake();
    }

    /// The journal has tombstones with these keys that were written ahead. If another server wrote
    /// them, the messages are still here.
    pub fn removals_found(&mut self, keys: &[Bytes]) {
        for key in keys {
            let Ok(Key::Entry(id, message)) = Key::read(key) else {
                continue;
            };
            let Some(queue) = self.queues.get_mut(&id) else {
                continue;
            };
            if let Some(entry) = queue.take_ready(message) {
                self.remove_settled_elsewhere(id, &entry);
            } else if queue.held.get(message.0).is_some() {
                queue.removed_while_held.insert(message);
            }
        }
        self.wake();
    }

    /// Writes the tombstones again, because this server may have copied the message's records
    /// since.
    pub(super) fn remove_settled_elsewhere(&mut self, id: QueueId, entry: &Entry) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        self.trace.record(
            queue,
            entry.message,
            StepKind::Acked {
                client: None,
                is_kept: false,
            },
        );
        self.trace.emit(queue, |vhost, queue| Event::Acked {
            vhost,
            queue,
            message: entry.message,
        });
        self.work_list.touch(queue);
        self.store.remove_acked(id, entry);
    }

    /// The bytes of records that are not committed, taken or not.
    pub fn uncommitted_bytes(&self) -> usize {
        self.store.journal.uncommitted_bytes()
    }

    /// The bytes of messages that are not durable, and not paged out. Those on their way into a
    /// stream count too.
    pub fn transient_bytes(&self) -> usize {
        self.store.transient_bytes() + self.topics.appending_bytes
    }

    /// The bytes of committed messages in memory: at most `Options::cache_bytes`.
    pub fn cached_bytes(&self) -> usize {
        self.store.cache_bytes()
    }

    /// While the disk is full, deliveries of committed messages go on, and `trim_offset` counts
    /// uncommitted tombstones too, unless they belong to a dead letter or a transaction.
    pub fn set_disk_full(&mut self, is_full: bool) {
        if is_full == self.store.is_disk_full() {
            return;
        }
        self.store.set_disk_full(is_full);
        if is_full {
            // Its leases would keep messages that consumers are about to free.
            for id in self.rewrite.take().into_iter().flat_map(|pass| pass.leased) {
                self.store.end_lease(id);
            }
            let sessions = self
                .sessions
                .iter()
                .filter(|(_, session)| !session.outputs.is_empty());
            for session in Vec::from_iter(sessions.map(|(id, _)| *id)) {
                self.recall_uncommitted(session);
            }
        }
        self.wake();
    }

    /// Nothing before this offset is needed any more.
    pub fn trim_offset(&self) -> i64 {
        self.store.trim_offset()
    }

    /// The offset of the record that has been wanted longest, and is not in memory. The server
    /// fetches from there, gives all to `read`, and then calls `read_range`.
    pub fn wanted_offset(&self) -> Option<i64> {
        self.store.wanted_offset()
    }

    /// A record of the journal that was read again. What is kept is copied.
    pub fn read(&mut self, offset: i64, record: Record) {
        self.store.read(offset, &record);
    }

    /// The journal has no record in this range that `read` was not given.
    pub fn read_range(&mut self, offsets: Range<i64>) {
        self.store.read_range(&offsets);
        self.wake();
        self.rewrite_old();
    }

    /// Takes back the deliveries to consumers that wait for a commit, so that they hold up neither
    /// the session nor its prefetch. Those behind them go back too, which keeps the order.
    fn recall_uncommitted(&mut self, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else {
            return;
        };
        let mut recalled = Vec::new();
        let mut consumers = SortedSet::new();
        session.outputs.retain(|pending| match pending {
            PendingOutput::Delivery(outgoing)
                if outgoing.consumer.is_some_and(|consumer| {
                    outgoing.id.is_some() && consumers.contains(&consumer)
                        || !self.store.journal.is_committed(outgoing.mark)
                }) =>
            {
                consumers.extend(outgoing.consumer);
                recalled.push(outgoing.clone());
                false
            }
            _ => true,
        });
        session.output_bytes -= recalled
            .iter()
            .map(|outgoing| u64::from(outgoing.body_bytes))
            .sum::<u64>();
        session.refund(recalled.len());
        self.work_list.list(id, session);
        for outgoing in recalled {
            if outgoing.message.is_none() {
                self.store.end_lease(outgoing.message_id);
            }
            if let Some(held) = outgoing
                .id
                .and_then(|delivery| self.take_delivery(id, delivery))
            {
                self.requeue(held.queue, held.message, false);
            }
        }
    }

    /// Goes on with writing old records again. A step begins when the one before is committed.
    fn rewrite_old(&mut self) {
        if self.store.is_disk_full() {
            return;
        }
        self.store.rewrite_definitions();
        let begin = |horizon| Rewrite {
            horizon,
            next: MessageId(0),
            leased: Vec::new(),
        };
        let Some(mut pass) = self
            .rewrite
            .take()
            .or_else(|| self.store.rewrite_horizon().map(begin))
        else {
            return;
        };
        while !self.store.is_rewriting() {
            if pass.leased.is_empty() {
                pass.leased = self.store.lease_old(pass.next, pass.horizon);
            }
            let Some(last) = pass.leased.last() else {
                return;
            };
            pass.next = MessageId(last.0 + 1);
            if pass
                .leased
                .iter()
                .any(|id| self.store.fetched(*id).is_none())
            {
                break;
            }
            for (id, entries) in self.entries_of(&std::mem::take(&mut pass.leased)) {
                if let Some(Fetched::Message(message)) = self.store.redeem(id) {
                    self.store.rewrite(id, &message, &entries);
                } else {
                    self.store.give_up(id);
                }
            }
        }
        self.rewrite = Some(pass);
    }

    /// The ready and the held entries of these messages, whose ids rise.
    fn entries_of(&self, messages: &[MessageId]) -> SortedMap<MessageId, Vec<(QueueId, Entry)>> {
        let mut found = SortedMap::new();
        found.extend(messages.iter().map(|id| (*id, Vec::new())));
        let (Some(first), Some(last)) = (messages.first(), messages.last()) else {
            return found;
        };
        for queue in self.queues.values() {
            for entries in queue
                .ready
                .levels()
                .chain([&queue.held, &queue.dead.entries])
            {
                for entry in entries
                    .iter_from(first.0)
                    .take_while(|entry| entry.message <= *last)
                {
                    if let Some(entries) = found.get_mut(&entry.message) {
                        entries.push((queue.id, entry));
                    }
                }
            }
        }
        found
    }
}
