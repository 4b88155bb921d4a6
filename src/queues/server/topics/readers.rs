//! The requests of all readers. They read committed records only.
//!
//! Each leader has at most two Fetches in flight, on two connections: one that waits for new
//! records, for the cursors at the end of their logs, and one that does not wait, for the others. A
//! Fetch names a partition once, so the cursors at the same offset share it, and the others take
//! turns.

use serde::Deserialize;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_client::net::{Lane, Net, Tag};
use tabmq_protocol::messages::FetchRequest;
use tabmq_protocol::messages::fetch_request::FetchTopic;
use tabmq_protocol::{ErrorCode, Response};
use tabmq_queues::{Queues, ReaderId, StreamOffset};

use super::reader::{Cursor, Goal, Position, Reader, ReaderProgress, timestamp_of};
use crate::partition::{Failure, Fetched, Partition, REQUEST_TIMEOUT, TOPIC_ID_VERSION, listed};
use crate::retry::RequestResult;
use crate::warnings::Warnings;

/// How long a leader holds a Fetch without records. A cursor that reaches the end joins the next
/// one.
const FETCH_WAIT: Duration = Duration::from_millis(250);
const PARTITION_BYTES: i32 = 512 << 10;
const FETCH_BYTES: i32 = 4 << 20;
const FAILURE_PAUSE: Duration = Duration::from_millis(100);
/// The same after a denial, which the broker may log.
const DENIED_PAUSE: Duration = Duration::from_secs(2);
/// After this long without its start offsets, a reader reports a failure.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);

/// Where a partition begins, now that the host has deleted its records.
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LogStart {
    pub topic: String,
    pub topic_id: String,
    pub index: i32,
    pub offset: i64,
}

/// One of the two connections to a leader, each of which has at most one Fetch in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Route {
    leader: BrokerId,
    /// True for the Fetch that waits for new records.
    is_long_poll: bool,
}

/// One partition in a request.
#[derive(Debug, Clone)]
struct PartitionRequest {
    partition: Partition,
    position: Position,
    readers: Vec<ReaderId>,
}

/// The partitions of one Fetch.
type Plan = SortedMap<(TopicName, i32), PartitionRequest>;

/// All readers of topics, whose Fetches it combines for each leader.
#[derive(Debug, Clone, Default)]
pub(crate) struct Readers {
    readers: SortedMap<ReaderId, Reader>,
    /// The number of readers of each topic.
    topics: SortedMap<TopicName, usize>,
    lookups: SortedMap<Tag, PartitionRequest>,
    fetches: SortedMap<Tag, (Route, Plan)>,
    /// The time at which the cursors are looked at next.
    due_at: Option<Instant>,
    metadata_version: u64,
    /// The reader that comes first in the next plans.
    first: u64,
    /// The topics that may not be read.
    pub warnings: Warnings,
}

impl Readers {
    /// Adds a reader. `Queues::topic_done` follows when its starts are known.
    pub(crate) fn open(
        &mut self,
        now: Instant,
        id: ReaderId,
        topic: TopicName,
        from: StreamOffset,
    ) {
        *self.topics.entry(topic.clone()).or_default() += 1;
        self.readers
            .insert(id, Reader::new(topic, from, now + OPEN_TIMEOUT));
        self.wake(now);
    }

    /// See `Topics::skip_to`.
    pub(crate) fn skip_to(&mut self, now: Instant, starts: &[LogStart]) {
        for reader in self.readers.values_mut() {
            let Some(topic_id) = reader.topic_id.map(|id| id.to_string()) else {
                continue;
            };
            for start in starts.iter().filter(|start| start.topic_id == topic_id) {
                reader.skip_to(start.index, start.offset);
            }
        }
        self.wake(now);
    }

    /// A reader takes this many more records.
    pub(crate) fn credit(&mut self, now: Instant, id: ReaderId, records: u32, queues: &mut Queues) {
        let Some(reader) = self.readers.get_mut(&id) else {
            return;
        };
        reader.add_credit(records);
        if reader.give(now, id, queues) || records == 0 {
            self.wake(now);
        }
    }

    /// Removes a reader.
    pub(crate) fn close(&mut self, net: &mut Net, id: ReaderId, queues: &mut Queues) {
        let Some(reader) = self.readers.remove(&id) else {
            return;
        };
        if reader.opens_until.is_some() {
            queues.topic_done(id.0, Ok(false));
        }
        let count = self.topics.entry(reader.topic.clone()).or_insert(1);
        *count -= 1;
        if *count == 0 {
            self.topics.remove(&reader.topic);
            net.forget_topic(&reader.topic);
        }
    }

    /// The next `advance` looks at all cursors.
    pub(crate) fn wake(&mut self, now: Instant) {
        self.due_at = Some(now);
    }

    /// Sends the requests that are due. A reader does not begin while its topic `is_busy`.
    pub(crate) fn advance(
        &mut self,
        now: Instant,
        net: &mut Net,
        queues: &mut Queues,
        is_busy: impl Fn(&str) -> bool,
    ) {
        let version = std::mem::replace(&mut self.metadata_version, net.metadata_version());
        if version == self.metadata_version && self.due_at.is_none_or(|at| at > now) {
            return;
        }
        self.due_at = None;
        let mut plans = SortedMap::new();
        let taken: SortedSet<Route> = self.fetches.values().map(|(route, _)| *route).collect();
        let later = self.readers.range(ReaderId(self.first)..);
        let earlier = self.readers.iter().take_while(|(id, _)| id.0 < self.first);
        let mut left_out = None;
        for id in later.chain(earlier).map(|(id, _)| *id).collect::<Vec<_>>() {
            if self.follow(now, net, id, queues, &is_busy)
                && !self.plan(now, net, id, &taken, &mut plans)
            {
                left_out.get_or_insert(id.0);
            }
        }
        self.first = left_out.unwrap_or(self.first);
        for (route, plan) in plans {
            self.fetch(now, net, route, plan);
        }
    }

    /// Follows the metadata, and reports a reader that is open. True if it has a topic to read.
    fn follow(
        &mut self,
        now: Instant,
        net: &mut Net,
        id: ReaderId,
        queues: &mut Queues,
        is_busy: impl Fn(&str) -> bool,
    ) -> bool {
        let Some(reader) = self.readers.get_mut(&id) else {
            return false;
        };
        if reader.topic_id.is_none() && is_busy(reader.topic.as_str()) {
            return false;
        }
        if net.topic(&reader.topic).is_none() {
            net.want_topic(now, &reader.topic);
        }
        let meta = net.topic(&reader.topic);
        meta.into_iter()
            .for_each(|meta| reader.follow(meta, id, queues));
        if meta.is_some_and(|meta| meta.error == Some(ErrorCode::TopicAuthorizationFailed)) {
            self.warnings.add(denied(&reader.topic));
        }
        if let Some(until) = reader.opens_until {
            let is_located = |cursor: &Cursor| matches!(cursor.position, Position::At(_));
            let result = match meta.map(|meta| meta.error) {
                Some(Some(error)) if !error.is_retriable() => {
                    Some(Err(Failure::Code(error).to_string()))
                }
                Some(_) if reader.cursors.values().all(is_located) => Some(Ok(false)),
                _ => {
                    (until <= now).then(|| Err("a partition has had no leader for 30 s".to_owned()))
                }
            };
            match result {
                Some(result) => {
                    reader.opens_until = None;
                    queues.topic_done(id.0, result);
                    reader.give(now, id, queues);
                }
                None => self.due_at = earliest(self.due_at, Some(until)),
            }
        }
        let is_lasting =
            |error: ErrorCode| error == ErrorCode::UnknownTopicOrPartition || !error.is_retriable();
        reader.end_drains(
            id,
            meta.and_then(|meta| meta.error).is_some_and(is_lasting),
            queues,
        );
        meta.is_some_and(|meta| meta.error.is_none())
    }

    /// Looks up a reader's starts, and adds its other free cursors to `plans`. False if one must
    /// wait for its turn.
    fn plan(
        &mut self,
        now: Instant,
        net: &mut Net,
        id: ReaderId,
        taken: &SortedSet<Route>,
        plans: &mut SortedMap<Route, Plan>,
    ) -> bool {
        let Some(reader) = self.readers.get_mut(&id) else {
            return true;
        };
        let Some(topic_id) = reader.topic_id else {
            return true;
        };
        let mut is_planned = true;
        for (&index, cursor) in &mut reader.cursors {
            self.due_at = earliest(self.due_at, Some(cursor.not_before).filter(|at| *at > now));
            let Some(leader) = net
                .leader(&reader.topic, index)
                .filter(|_| cursor.is_free(now))
            else {
                continue;
            };
            let partition = Partition {
                topic: reader.topic.clone(),
                topic_id,
                index,
            };
            let requested = PartitionRequest {
                partition,
                position: cursor.position,
                readers: Vec::new(),
            };
            if let Position::Sought(start) = cursor.position {
                let Some(tag) = requested
                    .partition
                    .list_offset(now, net, timestamp_of(start))
                else {
                    continue;
                };
                self.lookups.insert(
                    tag,
                    PartitionRequest {
                        readers: vec![id],
                        ..requested
                    },
                );
                cursor.is_in_flight = true;
            } else if !taken.contains(&Route {
                leader,
                is_long_poll: cursor.is_at_end,
            }) {
                let plan = plans
                    .entry(Route {
                        leader,
                        is_long_poll: cursor.is_at_end,
                    })
                    .or_default();
                let requested = plan
                    .entry((reader.topic.clone(), index))
                    .or_insert(requested);
                cursor.is_in_flight = requested.position == cursor.position
                    && requested.partition.topic_id == topic_id;
                requested.readers.extend(cursor.is_in_flight.then_some(id));
                is_planned &= cursor.is_in_flight;
                // Of two offsets, at most one is the end.
                if !cursor.is_in_flight && std::mem::take(&mut cursor.is_at_end) {
                    self.due_at = Some(now);
                }
            }
        }
        is_planned
    }

    fn fetch(&mut self, now: Instant, net: &mut Net, route: Route, plan: Plan) {
        let mut topics: Vec<FetchTopic> = Vec::new();
        for PartitionRequest {
            partition,
            position,
            ..
        } in plan.values()
        {
            let Position::At(offset) = *position else {
                continue;
            };
            let topic = partition.fetch_topic(
                net.leader_epoch(&partition.topic, partition.index),
                offset,
                PARTITION_BYTES,
            );
            match topics.last_mut().filter(|last| last.topic == topic.topic) {
                Some(last) => last.partitions.extend(topic.partitions),
                None => topics.push(topic),
            }
        }
        let (lane, wait) = if route.is_long_poll {
            (Lane::Join, FETCH_WAIT)
        } else {
            (Lane::Fetch, Duration::ZERO)
        };
        let body = FetchRequest::default()
            .with_max_wait_ms(wait.as_millis() as i32)
            .with_min_bytes(1)
            .with_max_bytes(FETCH_BYTES)
            .with_isolation_level(1)
            .with_topics(topics);
        let tag = net.send(
            now,
            route.leader,
            lane,
            body.into(),
            TOPIC_ID_VERSION,
            wait + REQUEST_TIMEOUT,
        );
        self.fetches.insert(tag, (route, plan));
    }

    /// Takes the response to a ListOffsets or a Fetch.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
        queues: &mut Queues,
    ) {
        self.wake(now);
        if let Some(requested) = self.lookups.remove(&tag) {
            let found = listed(answer);
            return self.each_cursor(now, net, &requested, found.as_ref().err(), |reader, _| {
                let cursor = reader.cursors.get_mut(&requested.partition.index);
                cursor
                    .into_iter()
                    .zip(&found)
                    .for_each(|(cursor, found)| cursor.located(now, *found));
            });
        }
        let Some((_, mut plan)) = self.fetches.remove(&tag) else {
            return;
        };
        let mut names = SortedMap::new();
        names.extend(plan.values().map(|requested| {
            (
                requested.partition.topic_id,
                requested.partition.topic.clone(),
            )
        }));
        let topics = if let Ok(Response::Fetch(body)) = answer {
            body.responses
        } else {
            Vec::new()
        };
        for topic in topics {
            // A response has the id or the name.
            let name = names
                .get(&topic.topic_id)
                .filter(|_| topic.topic.is_empty());
            let name = name.cloned().unwrap_or_else(|| topic.topic.as_str().into());
            for data in topic.partitions {
                let Some(requested) = plan.remove(&(name.clone(), data.partition_index)) else {
                    continue;
                };
                let from = if let Position::At(offset) = requested.position {
                    offset
                } else {
                    0
                };
                let fetched = Fetched::new(data, from);
                self.each_cursor(
                    now,
                    net,
                    &requested,
                    fetched.as_ref().err(),
                    |reader, id| {
                        fetched
                            .iter()
                            .for_each(|fetched| reader.fetched(requested.partition.index, fetched));
                        reader.give(now, id, queues);
                    },
                );
            }
        }
        for requested in plan.values() {
            self.each_cursor(now, net, requested, Some(&Failure::incomplete()), |_, _| ());
        }
    }

    /// Ends a request for the cursors that are still its own. Without a failure, calls `succeeded`
    /// for each.
    fn each_cursor(
        &mut self,
        now: Instant,
        net: &mut Net,
        requested: &PartitionRequest,
        failure: Option<&Failure>,
        mut succeeded: impl FnMut(&mut Reader, ReaderId),
    ) {
        for id in &requested.readers {
            let reader = self
                .readers
                .get_mut(id)
                .filter(|reader| reader.topic_id == Some(requested.partition.topic_id));
            let Some(reader) = reader else { continue };
            let Some(cursor) = reader.cursors.get_mut(&requested.partition.index) else {
                continue;
            };
            cursor.is_in_flight = false;
            match failure {
                None => succeeded(reader, *id),
                Some(failure) => {
                    if *failure == Failure::Code(ErrorCode::OffsetOutOfRange) {
                        cursor.found_out_of_range(now);
                    }
                    cursor.not_before = now + FAILURE_PAUSE;
                    if *failure == Failure::Code(ErrorCode::TopicAuthorizationFailed) {
                        cursor.not_before = now + DENIED_PAUSE;
                        cursor.goal = Goal::Reached;
                        self.warnings.add(denied(&requested.partition.topic));
                    }
                    net.refresh(now);
                }
            }
        }
    }

    /// How far each reader is.
    pub(crate) fn progress(&self) -> Vec<ReaderProgress<'_>> {
        self.readers
            .iter()
            .map(|(id, reader)| reader.progress(*id))
            .collect()
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.due_at
    }
}

fn denied(topic: &TopicName) -> String {
    let reason = Failure::Code(ErrorCode::TopicAuthorizationFailed).naming("Read", topic.as_str());
    format!("can't read the topic {topic}: {reason}")
}
