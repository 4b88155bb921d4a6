//! The server's calls for the journal: writing, reading again, trimming, and a full disk.

use std::collections::{BTreeMap, BTreeSet};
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

    /// Reports that the oldest batch from `take_batch` is committed at `base_offset`. This may
    /// produce new records.
    pub fn committed(&mut self, base_offset: i64) {
        self.store.committed(base_offset);
        self.wake();
        self.rewrite_old();
    }

    /// Produces the records that no call waits for: messages that are paged out, and the copies of
    /// definitions. The server calls it once in each turn.
    pub fn maintain(&mut self) {
        self.store.page_out();
        self.store.write_copies(self.now);
    }

    /// True if a response or a delivery waits for a commit, a read or a topic.
    pub fn has_waiting_outputs(&self) -> bool {
        !(self.work_list.waiting_sessions.is_empty()
            && self.work_list.syncs.is_empty()
            && self.work_list.confirms.is_empty())
    }

    /// True if `next_removals` would return any tombstones.
    pub fn has_removals(&self) -> bool {
        self.store.has_removals()
    }

    /// Tombstones to write as one batch, ahead of the uncommitted records that a full disk refuses.
    pub fn next_removals(&mut self) -> Vec<Record> {
        self.store.next_removals()
    }

    /// Reports that the latest batch from `next_removals` is committed.
    pub fn removals_stored(&mut self) {
        self.store.removals_stored();
        self.wake();
    }

    /// Sets whether the predecessor is fenced, and all its tombstones were found. Until then, dead
    /// entries wait in their queues, where `removals_found` reaches them. That keeps no disk full,
    /// since a dead letter frees nothing before its commit.
    pub fn set_has_fenced(&mut self, has_fenced: bool) {
        if !std::mem::replace(&mut self.has_fenced, has_fenced) && has_fenced {
            self.wake();
        }
    }

    /// Applies tombstones with these keys, which were written ahead of other records. If another
    /// server wrote them, this one still has their messages.
    pub fn removals_found(&mut self, keys: &[Bytes]) {
        let mut maybe_leaving = BTreeMap::<_, BTreeSet<_>>::new();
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
            } else if !queue.leaving.is_empty() {
                maybe_leaving.entry(id).or_default().insert(message);
            }
        }
        for (id, messages) in maybe_leaving {
            self.remove_leaving(id, &messages);
        }
        self.wake();
    }

    /// Removes the leaving entries that another server has settled. It takes one pass, because a
    /// whole backlog may have expired.
    fn remove_leaving(&mut self, id: QueueId, messages: &BTreeSet<MessageId>) {
        let Some(queue) = self.queues.get_mut(&id) else {
            return;
        };
        let mut settled = Vec::new();
        queue.leaving.retain(|leaving| {
            let is_settled = messages.contains(&leaving.entry.message);
            if is_settled {
                queue.selection.causes.remove(&leaving.entry.message);
                settled.push(*leaving);
            }
            !is_settled
        });
        for leaving in settled {
            if leaving.is_leased {
                self.store.end_lease(leaving.entry.message);
            }
            self.remove_settled_elsewhere(id, &leaving.entry);
        }
    }

    /// Removes an entry that another server has settled. The tombstones are written again, because
    /// this server may have copied the message's records since.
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

    /// The bytes of uncommitted records, whether or not `take_batch` has returned them.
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

    /// Sets whether the disk is full. While it is, committed messages are still delivered, and
    /// `trim_offset` also counts uncommitted tombstones, unless they belong to a dead letter or a
    /// transaction.
    pub fn set_disk_full(&mut self, is_full: bool) {
        if is_full == self.store.is_disk_full() {
            return;
        }
        self.store.set_disk_full(is_full);
        if is_full {
            // Abandon the rewrite pass: its leases would pin messages that consumers will free.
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

    /// Takes a record that was read again from the journal, and copies what is needed of it.
    pub fn read(&mut self, offset: i64, record: Record) {
        self.store.read(offset, &record);
    }

    /// Reports that `read` has been given every record that the journal has in this range.
    pub fn read_range(&mut self, offsets: Range<i64>) {
        self.store.read_range(&offsets);
        self.wake();
        self.rewrite_old();
    }

    /// Takes back the deliveries that wait for a commit, so that they block neither the session nor
    /// its prefetch. Later deliveries to the same consumers go back too, which keeps the order.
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

    /// Continues to copy old records to the journal's end, so that it can be trimmed. Each step
    /// begins when the previous one is committed.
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

    /// The ready, held and dead-lettered entries of `messages`, which must be sorted by id.
    fn entries_of(&self, messages: &[MessageId]) -> SortedMap<MessageId, Vec<(QueueId, Entry)>> {
        let mut by_message = SortedMap::new();
        by_message.extend(messages.iter().map(|id| (*id, Vec::new())));
        let (Some(first), Some(last)) = (messages.first(), messages.last()) else {
            return by_message;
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
                    if let Some(entries) = by_message.get_mut(&entry.message) {
                        entries.push((queue.id, entry));
                    }
                }
            }
        }
        by_message
    }
}
