//! A consumer's position in each partition that it reads, with the fetched records that wait for
//! the host.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, TopicPartition};
use tabmq_protocol::ErrorCode;

use super::buffer::Buffer;

/// The positions of all partitions that are read. Every change goes through `change`, which updates
/// the indexes, so that no turn has to visit all partitions.
#[derive(Debug, Clone, Default)]
pub(super) struct Positions {
    all: SortedMap<TopicPartition, Position>,
    /// The partitions that `Fetcher::plan` has to visit before the next fetch.
    pub unplanned: SortedSet<TopicPartition>,
    /// The partitions that have records, ordered by `Position::served`.
    with_records: SortedSet<(u64, TopicPartition)>,
    without_offset: SortedSet<TopicPartition>,
    /// The memory that all buffers take.
    buffered_bytes: usize,
}

impl Positions {
    pub(crate) fn all(&self) -> &SortedMap<TopicPartition, Position> {
        &self.all
    }

    /// The partitions that have records for the host. The one that was served longest ago comes
    /// first.
    pub(crate) fn with_records(&self) -> impl Iterator<Item = (&TopicPartition, &Position)> {
        self.with_records
            .iter()
            .filter_map(|(_, tp)| self.all.get_key_value(tp))
    }

    /// The number of partitions that have records for the host.
    pub(crate) fn count_with_records(&self) -> usize {
        self.with_records.len()
    }

    pub(crate) fn buffered_bytes(&self) -> usize {
        self.buffered_bytes
    }

    /// The partitions whose offset to read from is not known yet.
    pub(crate) fn without_offset(&self) -> impl Iterator<Item = (&TopicPartition, &Position)> {
        self.without_offset
            .iter()
            .filter_map(|tp| self.all.get_key_value(tp))
    }

    /// The number of partitions that have an offset to read from.
    pub(crate) fn located(&self) -> usize {
        self.all.len() - self.without_offset.len()
    }

    /// The time at which the first pause after an error ends.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let pauses = self
            .unplanned
            .iter()
            .filter_map(|tp| self.all.get(tp)?.not_before);
        pauses.filter(|at| *at > now).min()
    }

    /// Adds a partition that is not read yet.
    pub(crate) fn add(&mut self, tp: TopicPartition, revision: u64) {
        self.all.insert(
            tp.clone(),
            Position {
                revision,
                ..Position::default()
            },
        );
        self.change(&tp, |_| ());
    }

    pub(crate) fn remove(&mut self, tp: &TopicPartition) -> Option<Position> {
        self.change(tp, |position| position.buffer = Buffer::default());
        self.unplanned.remove(tp);
        self.without_offset.remove(tp);
        self.all.remove(tp)
    }

    /// Changes a position and updates the indexes. Returns `None` if the partition is not read.
    pub(crate) fn change<T>(
        &mut self,
        tp: &TopicPartition,
        change: impl FnOnce(&mut Position) -> T,
    ) -> Option<T> {
        let position = self.all.get_mut(tp)?;
        let before = position.summary();
        let result = change(position);
        self.index(tp, before);
        Some(result)
    }

    fn index(&mut self, tp: &TopicPartition, before: BufferSummary) {
        let Some(position) = self.all.get(tp) else {
            return;
        };
        let after = position.summary();

        self.buffered_bytes = self.buffered_bytes - before.bytes + after.bytes;
        if before.served != after.served {
            if let Some(served) = before.served {
                self.with_records.remove(&(served, tp.clone()));
            }
            self.with_records
                .extend(after.served.map(|served| (served, tp.clone())));
        }

        self.unplanned.insert(tp.clone());
        match position.fetch_at {
            Some(_) => self.without_offset.remove(tp),
            None => self.without_offset.insert(tp.clone()),
        };
    }
}

/// The properties of a partition's buffer that `Positions` indexes.
#[derive(Clone, Copy)]
struct BufferSummary {
    bytes: usize,
    /// `None` without records.
    served: Option<u64>,
}

/// Why a partition has no offset to read from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Unlocated {
    /// It is newly assigned.
    #[default]
    Assigned,
    /// The host has sought this timestamp of ListOffsets: `LATEST` or `EARLIEST`.
    Sought(i64),
    /// This offset is not in the log. If it is below the log's start, reading goes on there.
    OutOfRange(i64),
    /// This offset has turned out to be beyond the log's end.
    BeyondEnd(i64),
}

/// The position in a partition.
#[derive(Debug, Clone, Default)]
pub(super) struct Position {
    /// The next offset to fetch; `None` until it is known.
    pub fetch_at: Option<i64>,
    /// Why `fetch_at` is `None`.
    pub unlocated: Unlocated,
    pub buffer: Buffer,
    /// The number of the partition's last turn, counted over all partitions; 0 before its first.
    pub served: u64,
    /// How many records the host has finished in that turn.
    pub finished: usize,
    /// When to fetch again after an error.
    pub not_before: Option<Instant>,
    /// The retriable error of the last fetch, and when it came.
    pub last_error: Option<(ErrorCode, Instant)>,
    /// The leader whose fetches have the partition, or leave it out for the moment.
    pub leader: Option<BrokerId>,
    /// True until the records that the host has left unfinished are fetched again. They are fetched
    /// even while the partition is paused, because a fetch after the pause might have to wait for
    /// one in flight.
    pub is_rereading: bool,
    /// True while the next records are hidden behind an open transaction.
    pub is_behind_transaction: bool,
    /// A number that changes when the position moves other than by reading. Responses to requests
    /// with an older number are dropped.
    pub revision: u64,
}

impl Position {
    /// Moves to an offset, or to `LATEST` or `EARLIEST`.
    pub(crate) fn seek(&mut self, offset: i64, revision: u64) {
        self.buffer = Buffer::default();
        self.refetch_from(offset, revision);
        if offset < 0 {
            self.fetch_at = None;
            self.unlocated = Unlocated::Sought(offset);
        }
    }

    /// Fetches from `offset` on, where the buffer ends now.
    pub(crate) fn refetch_from(&mut self, offset: i64, revision: u64) {
        self.fetch_at = Some(offset);
        self.is_rereading = false;
        self.is_behind_transaction = false;
        self.revision = revision;
    }

    fn summary(&self) -> BufferSummary {
        BufferSummary {
            bytes: self.buffer.bytes(),
            served: (!self.buffer.is_empty()).then_some(self.served),
        }
    }
}
