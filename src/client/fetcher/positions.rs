//! Where each partition is read, with the records that were fetched and wait for the host.

use std::collections::VecDeque;

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, TopicPartition, Uuid};
use tabmq_protocol::batch::BatchError;

use super::FetchedBatch;
use super::batch::{Decoded, Unread};

/// All partitions that are read. Each change goes through `change`, so that no turn has to pass over all of them.
#[derive(Debug, Clone, Default)]
pub(super) struct Positions {
    all: SortedMap<TopicPartition, Position>,
    /// Those whose part in the next fetch has to be decided.
    pub unplanned: SortedSet<TopicPartition>,
    with_records: SortedSet<TopicPartition>,
    without_offset: SortedSet<TopicPartition>,
}

impl Positions {
    pub fn all(&self) -> &SortedMap<TopicPartition, Position> {
        &self.all
    }

    /// Those that have records for the host, decoded or not.
    pub fn with_records(&self) -> impl Iterator<Item = (&TopicPartition, &Position)> {
        self.of(&self.with_records)
    }

    /// Those of which it is not known where to read.
    pub fn without_offset(&self) -> impl Iterator<Item = (&TopicPartition, &Position)> {
        self.of(&self.without_offset)
    }

    /// How many have an offset to read from.
    pub fn located(&self) -> usize {
        self.all.len() - self.without_offset.len()
    }

    /// When the first pause after an error ends.
    pub fn next_deadline(&self, now: Instant) -> Option<Instant> {
        self.of(&self.unplanned).filter_map(|(_, position)| position.not_before).filter(|at| *at > now).min()
    }

    pub fn add(&mut self, tp: TopicPartition, version: u64) {
        self.all.insert(tp.clone(), Position { version, ..Position::default() });
        self.change(&tp, |_| ());
    }

    pub fn remove(&mut self, tp: &TopicPartition) -> Option<Position> {
        for index in [&mut self.unplanned, &mut self.with_records, &mut self.without_offset] {
            index.remove(tp);
        }
        self.all.remove(tp)
    }

    /// `None` if the partition is not read.
    pub fn change<T>(&mut self, tp: &TopicPartition, change: impl FnOnce(&mut Position) -> T) -> Option<T> {
        let result = change(self.all.get_mut(tp)?);
        self.index(tp);
        Some(result)
    }

    fn index(&mut self, tp: &TopicPartition) {
        let Some(position) = self.all.get(tp) else { return };
        for (index, belongs) in [
            (&mut self.unplanned, true),
            (&mut self.with_records, !position.buffer.is_empty() || position.unread.is_some()),
            (&mut self.without_offset, position.fetch_at.is_none()),
        ] {
            let _ = if belongs { index.insert(tp.clone()) } else { index.remove(tp) };
        }
    }

    fn of<'a>(
        &'a self,
        index: &'a SortedSet<TopicPartition>,
    ) -> impl Iterator<Item = (&'a TopicPartition, &'a Position)> {
        index.iter().filter_map(|tp| Some((tp, self.all.get(tp)?)))
    }
}

/// The position in a partition.
#[derive(Debug, Clone, Default)]
pub(super) struct Position {
    /// The next offset to decode or to fetch; `None` until it is known.
    pub fetch_at: Option<i64>,
    /// A seek to `LATEST` or `EARLIEST` whose offset is not known yet.
    pub sought: Option<i64>,
    /// Batches that wait for the host, each with the memory that it takes.
    pub buffer: VecDeque<(FetchedBatch, usize)>,
    /// The rest of the last fetch. The partition is not fetched until it is decoded.
    pub unread: Option<Unread>,
    /// When to fetch again after an error.
    pub not_before: Option<Instant>,
    /// The leader whose fetches have the partition, or leave it out for the moment.
    pub leader: Option<BrokerId>,
    /// The topic's id; nil until it is known.
    pub topic_id: Uuid,
    /// A number that changes when the position moves other than by reading. Responses to requests with an older number
    /// are dropped.
    pub version: u64,
}

impl Position {
    /// Moves to an offset, or to `LATEST` or `EARLIEST`.
    pub fn seek(&mut self, offset: i64, version: u64) {
        self.buffer.clear();
        self.unread = None;
        self.version = version;
        self.fetch_at = (offset >= 0).then_some(offset);
        self.sought = (offset < 0).then_some(offset);
    }

    /// Decodes batches of the last fetch for the host, until they take `bytes_max` of memory. After an error the next fetch
    /// begins with the batch that can't be read.
    pub fn decode(&mut self, tp: &TopicPartition, bytes_max: usize) -> Result<(), BatchError> {
        let (Some(mut unread), Some(next)) = (self.unread.take(), &mut self.fetch_at) else { return Ok(()) };
        let mut decoded = Decoded::default();
        let has_more = unread.decode(next, bytes_max, &mut decoded);
        let Decoded { records, leader_epoch, memory_bytes } = decoded;
        if !records.is_empty() {
            let (topic, partition, high_watermark) =
                (tp.topic.clone(), tp.partition.0, unread.high_watermark);
            let batch = FetchedBatch { topic, partition, high_watermark, records, leader_epoch };
            self.buffer.push_back((batch, memory_bytes));
        }
        self.unread = has_more?.then_some(unread);
        Ok(())
    }

    /// The memory that the batches for the host take.
    pub fn memory_bytes(&self) -> usize {
        self.buffer.iter().map(|(_, bytes)| bytes).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::Offset;
    use tabmq_protocol::batch::set_base_offset;
    use tabmq_protocol::records::{BatchBuilder, BatchOptions};

    #[test]
    fn a_fetch_is_decoded_in_steps_and_the_position_stops_at_a_broken_batch() {
        let mut bytes = Vec::new();
        for base in [0, 2, 4, 6] {
            let mut builder = BatchBuilder::new(BatchOptions::default());
            for _ in 0..2 {
                builder.push(1, None, Some(b"order"), &[]);
            }
            let mut batch = builder.build().to_vec();
            set_base_offset(&mut batch, Offset(base));
            *batch.last_mut().unwrap() ^= u8::from(base == 4);
            bytes.extend(batch);
        }
        let unread = Some(Unread::new(&bytes.into(), 1, Vec::new(), 8));
        let mut position = Position { fetch_at: Some(1), unread, ..Position::default() };
        let mut step = |bytes_max| {
            let is_ok = position.decode(&TopicPartition::new("t", 0), bytes_max).is_ok();
            let offsets = position.buffer.pop_front().map(|(batch, _)| batch.offsets());
            (is_ok, offsets, position.fetch_at, position.unread.is_some())
        };
        assert_eq!(step(0), (true, None, Some(1), true));
        assert_eq!(step(1), (true, Some((1, 2)), Some(2), true));
        assert_eq!(step(usize::MAX), (false, Some((2, 4)), Some(4), false));
    }
}
