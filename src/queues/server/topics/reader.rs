//! One reader of a topic: its position in each partition, and the records that wait for its credit.

use std::collections::VecDeque;

use bytes::Bytes;
use serde::Serialize;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, Uuid};
use tabmq_client::net::TopicMeta;
use tabmq_client::{EARLIEST, LATEST};
use tabmq_protocol::records::{Record, decode_records};
use tabmq_queues::{Queues, ReaderId, StreamOffset};

use super::convert::to_message;
use crate::partition::Fetched;

/// The pause before a batch that can't be decoded is fetched again.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(1);
/// How long a log must end before a cursor to count as a new log, which is read from its start. A
/// shorter wait could be misled by a leader that is cut off and was replaced.
const SHORT_LOG_WAIT: Duration = Duration::from_secs(30);

/// Where a reader is in a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Position {
    /// The offset must be looked up.
    Sought(StreamOffset),
    /// The offset to fetch next.
    At(i64),
}

/// How far a cursor must read for a drain: a request to report when all current records are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Goal {
    /// The cursor has read far enough, or the rest can't be read.
    Reached,
    /// The request in flight is older than the drain, so its answer may lack records.
    AfterRequest,
    /// The next fetch will show how far to read.
    Unknown,
    /// Read up to this offset, the high watermark of the first fetch after the drain.
    Offset(i64),
}

/// A reader's state in one partition.
#[derive(Debug, Clone)]
pub(crate) struct Cursor {
    /// Where the next fetch begins.
    pub position: Position,
    /// True if the last fetch has reached the end of the log.
    pub is_at_end: bool,
    /// True while a request for this partition is in flight.
    pub is_in_flight: bool,
    /// The end of the pause after a failure.
    pub not_before: Instant,
    /// How far to read for the current drain.
    pub goal: Goal,
    /// The records before this offset are not given to the queues.
    given_to: i64,
    /// The offset that is not in the leader's log, and when that was first noticed.
    out_of_range: Option<(i64, Instant)>,
    /// Fetched batches with their base offsets. Each is decoded when it is needed, since it may
    /// grow to 64 MiB.
    batches: VecDeque<(i64, Bytes)>,
}

impl Cursor {
    fn new(position: Position) -> Self {
        let given_to = if let Position::At(offset) = position {
            offset
        } else {
            0
        };
        Self {
            position,
            is_at_end: false,
            is_in_flight: false,
            not_before: Instant::default(),
            goal: Goal::Unknown,
            given_to,
            out_of_range: None,
            batches: VecDeque::new(),
        }
    }

    /// True if it needs a request, and may send one.
    pub(crate) fn is_free(&self, now: Instant) -> bool {
        !self.is_in_flight && self.batches.is_empty() && self.not_before <= now
    }

    /// Handles OFFSET_OUT_OF_RANGE: the log's start offset must be looked up.
    pub(crate) fn found_out_of_range(&mut self, now: Instant) {
        if let Position::At(at) = self.position {
            self.out_of_range.get_or_insert((at, now));
        }
        self.position = Position::Sought(StreamOffset::First);
    }

    /// Takes the offset that ListOffsets has returned for the timestamp from `timestamp_of`.
    pub(crate) fn located(&mut self, now: Instant, listed_offset: i64) {
        let Position::Sought(start) = self.position else {
            return;
        };

        self.out_of_range
            .take_if(|(at, since)| *at < listed_offset || now.since(*since) >= SHORT_LOG_WAIT);
        if let Some((at, _)) = self.out_of_range {
            self.position = Position::At(at);
            return;
        }

        let (position, given_to) = match start {
            StreamOffset::Time(_) if listed_offset < 0 => (Position::Sought(StreamOffset::Next), 0),
            // Fetching the last record returns its whole batch, and all of that is delivered.
            StreamOffset::Last => (Position::At((listed_offset - 1).max(0)), 0),
            // An offset beyond the end can't be fetched yet, so the records before it are read and
            // skipped.
            StreamOffset::Offset(offset) => {
                (Position::At(offset.min(listed_offset).max(0)), offset)
            }
            _ => (Position::At(listed_offset), listed_offset),
        };
        self.position = position;
        self.given_to = given_to;
    }
}

/// The timestamp to send in ListOffsets to find this start.
pub(crate) fn timestamp_of(start: StreamOffset) -> i64 {
    match start {
        StreamOffset::First => EARLIEST,
        StreamOffset::Time(at) => at.as_timestamp().max(0),
        StreamOffset::Last | StreamOffset::Next | StreamOffset::Offset(_) => LATEST,
    }
}

/// Reads all partitions of one topic, for a stream's consumer or a queue.
#[derive(Debug, Clone)]
pub(crate) struct Reader {
    /// The topic's name.
    pub topic: TopicName,
    /// The id of the topic that `cursors` belong to; `None` until there is one.
    pub topic_id: Option<Uuid>,
    /// By partition.
    pub cursors: SortedMap<i32, Cursor>,
    /// The time at which the reader stops waiting for its start offsets. `None` once it has opened.
    pub opens_until: Option<Instant>,
    /// The id of the topic that had the name before. A broker that lags behind may still name it.
    deleted_id: Option<Uuid>,
    /// Where to start in a partition that has no cursor yet.
    from: StreamOffset,
    credit: u64,
    /// The number of drains that wait until the reader has caught up.
    drains: u32,
    /// The partitions with fetched batches, which take turns.
    ready: VecDeque<i32>,
    /// A partition, and its decoded records that the queues have not been given yet.
    decoded: (i32, VecDeque<Record>),
}

/// How far a reader has got. `www/sdk/waits/progress.d.ts` describes the fields.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ReaderProgress<'a> {
    id: u64,
    topic: &'a str,
    topic_id: Option<String>,
    has_records: bool,
    positions: Vec<NextOffset>,
}

/// The next offset that is read in one partition.
#[derive(Debug, Serialize)]
struct NextOffset {
    partition: i32,
    offset: i64,
}

impl Reader {
    /// A reader of all partitions. It begins at `from` in those for which the queues have no
    /// position.
    pub(crate) fn new(topic: TopicName, from: StreamOffset, opens_until: Instant) -> Self {
        let (cursors, ready, decoded) = Default::default();
        Self {
            topic,
            topic_id: None,
            cursors,
            opens_until: Some(opens_until),
            deleted_id: None,
            from,
            credit: 0,
            drains: 0,
            ready,
            decoded,
        }
    }

    /// Follows the topic's metadata. A partition or a topic that appears later is read from its
    /// start.
    pub(crate) fn follow(&mut self, meta: &TopicMeta, id: ReaderId, queues: &mut Queues) {
        if meta.error.is_none() && self.deleted_id != Some(meta.id) {
            if self.topic_id != Some(meta.id) {
                self.deleted_id = self.topic_id.replace(meta.id);
                self.cursors.clear();
                for (index, offset) in queues.positions(id, meta.id.as_u128()) {
                    self.cursors
                        .insert(index, Cursor::new(Position::At(offset)));
                }
                self.ready.clear();
                self.decoded.1.clear();
            }
            if self.cursors.len() != meta.partitions.len() || self.opens_until.is_some() {
                for index in meta.partitions.keys() {
                    self.cursors
                        .entry(*index)
                        .or_insert_with(|| Cursor::new(Position::Sought(self.from)));
                }
            }
        }
        self.from = StreamOffset::First;
    }

    /// Takes what was fetched of a partition.
    pub(crate) fn fetched(&mut self, index: i32, fetched: &Fetched) {
        let Some(cursor) = self.cursors.get_mut(&index) else {
            return;
        };
        let Position::At(at) = cursor.position else {
            return;
        };
        cursor.out_of_range = None;

        let new = fetched
            .batches
            .iter()
            .filter(|(header, _)| header.next_offset().0 > at);
        cursor
            .batches
            .extend(new.map(|(header, batch)| (header.base_offset.0, batch.clone())));
        cursor.position = Position::At(at.max(fetched.next));

        // An open transaction ends the readable records before the high watermark.
        cursor.is_at_end = fetched.next <= at || fetched.next >= fetched.high_watermark;
        cursor.goal = match cursor.goal {
            Goal::AfterRequest => {
                cursor.is_at_end = false;
                Goal::Unknown
            }
            _ if cursor.is_at_end => Goal::Reached,
            Goal::Unknown => Goal::Offset(fetched.high_watermark),
            Goal::Offset(end) if fetched.next >= end => Goal::Reached,
            goal => goal,
        };
        self.ready
            .extend((!cursor.batches.is_empty()).then_some(index));
    }

    /// Drops a partition's records below `offset`, also those that it has fetched or is fetching.
    pub(crate) fn skip_to(&mut self, index: i32, offset: i64) {
        if self.decoded.0 == index {
            self.decoded.1.retain(|record| record.offset.0 >= offset);
        }

        let Some(cursor) = self.cursors.get_mut(&index) else {
            return;
        };
        if let Position::At(at) = &mut cursor.position {
            *at = offset.max(*at);
        }
        cursor
            .batches
            .retain(|(base_offset, _)| *base_offset >= offset);
        if cursor.batches.is_empty() {
            self.ready.retain(|ready| *ready != index);
        }
    }

    /// Lets the reader give the queues this many more records. 0 starts a drain: the queues are
    /// told when they have all records that exist now.
    pub(crate) fn add_credit(&mut self, records: u32) {
        self.credit += u64::from(records);
        if records == 0 {
            self.drains += 1;
            for cursor in self.cursors.values_mut() {
                let is_fetching = cursor.is_in_flight && matches!(cursor.position, Position::At(_));
                cursor.goal = if is_fetching {
                    Goal::AfterRequest
                } else {
                    Goal::Unknown
                };
                // Its next fetch must not wait for new records.
                cursor.is_at_end = false;
            }
        }
    }

    /// Reports how far the reader has got.
    pub(crate) fn progress(&self, id: ReaderId) -> ReaderProgress<'_> {
        let positions = self
            .cursors
            .iter()
            .filter_map(|(index, cursor)| match cursor.position {
                Position::At(offset) => Some(NextOffset {
                    partition: *index,
                    offset,
                }),
                Position::Sought(_) => None,
            });
        ReaderProgress {
            id: id.0,
            topic: self.topic.as_str(),
            topic_id: self.topic_id.map(|id| id.to_string()),
            has_records: !self.ready.is_empty() || !self.decoded.1.is_empty(),
            positions: positions.collect(),
        }
    }

    /// Answers the drains once all records are given to the queues, or if the topic can't be read.
    pub(crate) fn end_drains(&mut self, id: ReaderId, is_unreadable: bool, queues: &mut Queues) {
        let is_read =
            || self.topic_id.is_some() && self.cursors.values().all(|it| it.goal == Goal::Reached);
        if self.drains > 0
            && self.ready.is_empty()
            && self.decoded.1.is_empty()
            && (is_unreadable || is_read())
        {
            queues.caught_up(id, std::mem::take(&mut self.drains));
        }
    }

    /// Gives the queues the records that they have credit for. True if a cursor has used up its
    /// batches, and may fetch again.
    pub(crate) fn give(&mut self, now: Instant, id: ReaderId, queues: &mut Queues) -> bool {
        let mut has_freed = false;
        while self.credit > 0 && self.opens_until.is_none() {
            if let Some(record) = self.decoded.1.pop_front() {
                self.credit -= 1;
                queues.topic_record(id, self.decoded.0, record.offset.0, to_message(record));
                continue;
            }

            let Some(index) = self.ready.pop_front() else {
                break;
            };
            let Some(cursor) = self.cursors.get_mut(&index) else {
                continue;
            };
            let Some((base_offset, batch)) = cursor.batches.pop_front() else {
                continue;
            };

            match decode_records(&batch) {
                Ok(mut records) => {
                    records.retain(|record| record.offset.0 >= cursor.given_to);
                    cursor.given_to = records
                        .last()
                        .map_or(cursor.given_to, |last| last.offset.0 + 1);
                    self.decoded = (index, records.into());
                }
                Err(_) => {
                    cursor.batches.clear();
                    cursor.goal = Goal::Reached;
                    cursor.position = Position::At(base_offset);
                    cursor.not_before = now + UNREADABLE_PAUSE;
                }
            }

            has_freed |= cursor.batches.is_empty();
            self.ready
                .extend((!cursor.batches.is_empty()).then_some(index));
        }
        self.end_drains(id, false, queues);
        has_freed
    }
}
