//! The end of the log in memory: the newest batches, grouped by chunk, and the state of the log
//! before the first of them. The tail serves reads without I/O. With the state before it, the log
//! can rebuild its indexes for any offset in the tail, which truncations and failed writes need.
//!
//! The tail always has every batch that is not durable. It begins where a chunk in storage begins.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};

use super::batch_facts::Batch;
use super::producer_state::ProducerState;
use super::seal::seal;
use super::segment::SegmentFacts;
use crate::io::Chunk;
use tabmq_base::types::Offset;

/// The memory that a batch in the tail takes in addition to its bytes.
const BATCH_OVERHEAD: usize = 200;

/// A chunk in memory: the batches that storage has as one value.
#[derive(Debug, Clone)]
pub(super) struct TailChunk {
    pub base: Offset,
    pub next: Offset,
    pub size: usize,
    /// True for the first chunk of a segment.
    pub starts_segment: bool,
    /// Ascending, never empty.
    pub batches: Vec<Batch>,
}

impl TailChunk {
    /// A chunk of one batch.
    pub(crate) fn new(batch: Batch, starts_segment: bool) -> TailChunk {
        let base = batch.facts.base;
        let next = batch.facts.next;
        let size = batch.facts.size;
        TailChunk {
            base,
            next,
            size,
            starts_segment,
            batches: vec![batch],
        }
    }

    /// The chunk in its stored format.
    pub(crate) fn to_chunk(&self) -> Chunk {
        seal(self.base, self.batches.iter().map(|batch| &batch.bytes))
    }
}

/// The log's state at the tail's first offset.
#[derive(Debug, Clone, Default)]
pub(super) struct StateBefore {
    /// The producer state below that offset.
    pub producers: ProducerState,
    /// The size and timestamps of the batches below that offset, in the segment of the last of
    /// them.
    pub facts: SegmentFacts,
}

impl StateBefore {
    /// Adds a chunk's batches to the state.
    pub(crate) fn note(&mut self, batches: &[Batch], starts_segment: bool) {
        if starts_segment {
            self.facts = SegmentFacts::default();
        }
        for batch in batches {
            self.producers.note(&batch.facts);
            self.facts.note(&batch.facts);
        }
    }
}

/// The newest batches of a log, which are kept in memory.
#[derive(Debug, Clone)]
pub(super) struct Tail {
    start: Offset,
    before: StateBefore,
    chunks: VecDeque<TailChunk>,
    size: usize,
    batch_count: usize,
}

impl Tail {
    /// An empty tail at `start`.
    pub(crate) fn new(start: Offset, before: StateBefore) -> Tail {
        Tail {
            start,
            before,
            chunks: VecDeque::new(),
            size: 0,
            batch_count: 0,
        }
    }

    /// The first offset in the tail; the log end offset if it is empty.
    pub(crate) fn start(&self) -> Offset {
        self.start
    }

    /// The last chunk.
    pub(crate) fn last(&self) -> Option<&TailChunk> {
        self.chunks.back()
    }

    /// All batches, ascending.
    pub(crate) fn batches(&self) -> impl Iterator<Item = &Batch> {
        self.chunks.iter().flat_map(|chunk| &chunk.batches)
    }

    /// Adds a batch: to the last chunk, or as the first of a new one.
    pub(crate) fn push(&mut self, batch: Batch, new_chunk: bool, starts_segment: bool) {
        self.size += batch.facts.size;
        self.batch_count += 1;
        match self.chunks.back_mut() {
            Some(chunk) if !new_chunk => {
                chunk.next = batch.facts.next;
                chunk.size += batch.facts.size;
                chunk.batches.push(batch);
            }
            _ => self.chunks.push_back(TailChunk::new(batch, starts_segment)),
        }
    }

    /// Removes chunks below `durable_end`, oldest first, until the tail has at most `bytes_max`
    /// bytes. The last chunk stays.
    pub(crate) fn evict(&mut self, durable_end: Offset, bytes_max: usize) {
        while self.size > bytes_max && self.chunks.len() > 1 {
            match self.chunks.front() {
                Some(front) if front.next <= durable_end => {}
                _ => break,
            }
            self.pop_front();
        }
    }

    /// The memory that it takes, in bytes.
    pub(crate) fn memory(&self) -> usize {
        self.size + self.batch_count * BATCH_OVERHEAD
    }

    /// Removes chunks below `durable_end`, oldest first, until `memory` is at most `bytes`.
    pub(crate) fn evict_to(&mut self, durable_end: Offset, bytes: usize) {
        while self.memory() > bytes
            && self
                .chunks
                .front()
                .is_some_and(|front| front.next <= durable_end)
        {
            self.pop_front();
        }
        // Otherwise a log that was busy once would keep the capacity for its longest tail.
        self.chunks.shrink_to(4 * self.chunks.len());
    }

    /// Removes all chunks that end at or below `end`. The last chunk stays.
    pub(crate) fn evict_below(&mut self, end: Offset) {
        while self.chunks.len() > 1 && self.chunks.front().is_some_and(|front| front.next <= end) {
            self.pop_front();
        }
    }

    /// Begins a segment at the tail's start. Returns the producer state at that offset, encoded.
    pub(crate) fn begin_segment(&mut self) -> Bytes {
        self.before.facts = SegmentFacts::default();
        self.before.producers.encode()
    }

    /// Forgets the ended transactions whose markers are below `high_watermark`.
    pub(crate) fn note_committed(&mut self, high_watermark: Offset) {
        self.before.producers.committed(high_watermark);
    }

    fn pop_front(&mut self) {
        let Some(front) = self.chunks.pop_front() else {
            return;
        };
        self.before.note(&front.batches, front.starts_segment);
        self.size -= front.size;
        self.batch_count -= front.batches.len();
        self.start = front.next;
    }

    /// Removes every batch that ends above `end`. Returns the new end of the tail.
    pub(crate) fn truncate(&mut self, end: Offset) -> Offset {
        while let Some(last) = self.chunks.back_mut() {
            if last.next <= end {
                return last.next;
            }
            while let Some(batch) = last.batches.pop_if(|batch| batch.facts.next > end) {
                last.size -= batch.facts.size;
                self.size -= batch.facts.size;
                self.batch_count -= 1;
            }
            if let Some(batch) = last.batches.last() {
                last.next = batch.facts.next;
                return last.next;
            }
            self.chunks.pop_back();
        }
        self.start
    }

    /// The producer state at the tail's end, and the size and timestamps of the segment that begins
    /// at `segment_base`, up to there.
    pub(crate) fn state_at_end(&self, segment_base: Offset) -> (ProducerState, SegmentFacts) {
        let mut state = self.before.clone();
        self.chunks
            .iter()
            .for_each(|chunk| state.note(&chunk.batches, chunk.starts_segment));

        let end = self.chunks.back().map_or(self.start, |chunk| chunk.next);
        let facts = if end <= segment_base {
            SegmentFacts::default()
        } else {
            state.facts
        };
        (state.producers, facts)
    }

    /// Whole batches, from the one that contains `from` up to offset `up_to` (exclusive) or
    /// `bytes_max` bytes. With `min_one` the first batch is returned even if it is larger. `None`
    /// if the tail begins above `from`.
    pub(crate) fn read(
        &self,
        from: Offset,
        up_to: Offset,
        bytes_max: usize,
        min_one: bool,
    ) -> Option<Bytes> {
        if from < self.start {
            return None;
        }

        let first_chunk = match self.chunks.back() {
            // Most reads are of the newest chunk.
            Some(last) if last.base <= from => self.chunks.len() - 1,
            _ => self.chunks.partition_point(|chunk| chunk.next <= from),
        };

        let mut selected: Vec<&Bytes> = Vec::new();
        let mut size = 0;
        let batches = self
            .chunks
            .range(first_chunk..)
            .flat_map(|chunk| &chunk.batches);
        for batch in batches.skip_while(|batch| batch.facts.next <= from) {
            let fits = size + batch.facts.size <= bytes_max || (selected.is_empty() && min_one);
            if !fits || batch.facts.next > up_to {
                break;
            }
            size += batch.facts.size;
            selected.push(&batch.bytes);
        }
        Some(join(size, selected.into_iter()))
    }
}

/// Joins buffers into one. A single buffer is not copied.
pub(super) fn join<'a>(size: usize, mut pieces: impl Iterator<Item = &'a Bytes>) -> Bytes {
    let Some(first) = pieces.next() else {
        return Bytes::new();
    };
    if first.len() == size {
        return first.clone();
    }
    let mut all = BytesMut::with_capacity(size);
    all.extend_from_slice(first);
    pieces.for_each(|piece| all.extend_from_slice(piece));
    all.freeze()
}
