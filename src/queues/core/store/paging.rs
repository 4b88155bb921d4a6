//! Reads messages that have left memory back from the journal.
//!
//! A caller that needs a message takes a lease, which keeps the content in the journal until
//! `redeem` or `end_lease`. Other live messages in the same fetch go into the cache as read-ahead.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use tabmq_base::sorted::SortedMap;

use super::record::{self, Key};
use super::state::{Fetched, PendingRead, Store};
use crate::{MessageId, Record};

impl Store {
    /// Takes a lease on a message that has an entry, and has it read unless it is in memory.
    pub(crate) fn lease(&mut self, id: MessageId) {
        let content = self.contents.get_mut(id.0);
        let (cursor, result) = content.map_or((0, Some(Fetched::Lost)), |content| {
            content.users += 1;
            self.users += 1;
            (
                content.offset,
                content.message.clone().map(Fetched::Message),
            )
        });
        let wanted = self.wanted.entry(id).or_insert_with(|| {
            self.wanted_order.extend(result.is_none().then_some(id));
            PendingRead {
                leases: 0,
                cursor,
                pieces: SortedMap::new(),
                result,
            }
        });
        wanted.leases += 1;
    }

    /// What was read for a lease, if reading has ended.
    pub(crate) fn fetched(&self, id: MessageId) -> Option<&Fetched> {
        self.wanted.get(&id)?.result.as_ref()
    }

    /// Ends a lease and returns what was read, unless reading is still in progress.
    pub(crate) fn redeem(&mut self, id: MessageId) -> Option<Fetched> {
        let fetched = self.fetched(id)?.clone();
        self.end_lease(id);
        Some(fetched)
    }

    pub(crate) fn end_lease(&mut self, id: MessageId) {
        let Some(wanted) = self.wanted.get_mut(&id) else {
            return;
        };
        wanted.leases -= 1;
        if wanted.leases == 0 {
            self.wanted.remove(&id);
            self.skip_answered();
        }
        self.release(id);
    }

    pub(crate) fn wanted_offset(&self) -> Option<i64> {
        let open = self
            .wanted_order
            .iter()
            .filter_map(|id| self.wanted.get(id));
        open.filter(|wanted| wanted.result.is_none())
            .map(|it| it.cursor)
            .find(|at| *at < self.extent.end())
    }

    pub(crate) fn read(&mut self, offset: i64, record: &Record) {
        let (Ok(Key::Content(id, piece)), Some(value)) = (Key::read(&record.key), &record.value)
        else {
            return;
        };
        let Some(content) = self
            .contents
            .get_mut(id.0)
            .filter(|content| content.users > 0)
        else {
            return;
        };

        let wanted = self
            .wanted
            .get_mut(&id)
            .filter(|wanted| wanted.result.is_none());
        let count = record::pieces(content.bytes);
        // Read ahead at most a third of the cache. More would evict the start of the read-ahead,
        // which is needed first, or what another reader is about to use.
        let has_room = self.ahead_bytes < self.cache_bytes_max / 3;
        let is_ahead =
            has_room && count == 1 && content.message.is_none() && content.offset == offset;
        if piece >= count || wanted.is_none() && !is_ahead {
            return;
        }

        let mut encoded = Bytes::copy_from_slice(value);
        let read = |encoded| record::read_content(encoded, None).ok().map(Arc::new);
        let message = match wanted {
            None => read(encoded),
            Some(wanted) => {
                if count > 1 {
                    wanted.pieces.insert(piece, encoded);
                    if wanted.pieces.len() < count as usize {
                        return;
                    }
                    encoded = Vec::from_iter(std::mem::take(&mut wanted.pieces).into_values())
                        .concat()
                        .into();
                }
                let message = read(encoded);
                wanted.result = Some(message.clone().map_or(Fetched::Lost, Fetched::Message));
                message
            }
        };

        if content.message.is_none() && message.is_some() {
            content.message = message;
            let memory = content.memory();
            self.ahead_bytes += memory;
            self.cache(id, memory);
        }
    }

    /// Notes that `read` has been given all records in this range. A wanted message that was not
    /// among them is either sought further on, or lost.
    pub(crate) fn read_range(&mut self, offsets: &Range<i64>) {
        self.ahead_bytes = 0;
        // While a rewritten copy is uncommitted, compaction may remove the original before the
        // server learns of the commit. A missing record is then not lost.
        let may_move = !self.journal.is_committed(self.rewritten);
        for (id, wanted) in &mut self.wanted {
            if wanted.result.is_some() || !offsets.contains(&wanted.cursor) {
                continue;
            }
            let offset = self
                .contents
                .get_mut(id.0)
                .map_or(0, |content| content.offset);

            // A message can leave the cache when its first piece is committed, and its last one is
            // not.
            let is_at_end =
                offsets.end >= self.extent.end() && self.journal.uncommitted_bytes() == 0;
            let has_more = !wanted.pieces.is_empty() && !is_at_end;
            if offset >= offsets.end || has_more || may_move {
                wanted.cursor = offsets.end.max(offset);
            } else {
                wanted.result = Some(Fetched::Lost);
            }
        }

        self.skip_answered();
    }

    fn skip_answered(&mut self) {
        while self
            .wanted_order
            .front()
            .is_some_and(|id| self.wanted.get(id).is_none_or(|it| it.result.is_some()))
        {
            self.wanted_order.pop_front();
        }
    }
}
