//! Tells the queues which topics exist, and how many records each has: every few seconds, and on
//! request.

use std::collections::VecDeque;

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::BrokerId;
use tabmq_client::net::{Lane, Net, Tag};
use tabmq_client::{EARLIEST, LATEST};
use tabmq_protocol::Response;
use tabmq_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use tabmq_protocol::messages::{MetadataRequest, MetadataResponse};
use tabmq_queues::{Name, Queues};

use crate::JOURNAL_TOPIC;
use crate::partition::{LIST_OFFSETS_VERSION, list_offsets};
use crate::retry::{RequestResult, Retry};

/// The time between two periodic rounds.
const INTERVAL: Duration = Duration::from_secs(5);
/// The interval is at least this long for each partition, so large clusters are polled less often.
const INTERVAL_EACH: Duration = Duration::from_millis(10);
/// The time for each request of a round. A client may be waiting.
const TIMEOUT: Duration = Duration::from_secs(1);
/// A waiter that has seen no round for this long continues with the last list.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// A call of `Queues::topic_done` that waits for a round.
#[derive(Debug, Clone)]
struct Waiter {
    id: u64,
    has_created: bool,
    /// The first round that begins after the request.
    round: u64,
    until: Instant,
}

/// A topic in a round.
#[derive(Debug, Clone, Default)]
struct Count {
    /// The ends of its partitions minus their starts.
    records: i64,
    offsets_missing: usize,
}

/// Polls the list of topics and their sizes. A round is one Metadata, and then two ListOffsets for
/// each leader.
#[derive(Debug, Clone, Default)]
pub(crate) struct Catalog {
    /// The record counts that the queues were last given.
    topics: SortedMap<Name, u64>,
    /// The number of the last round that has begun.
    round: u64,
    due_at: Instant,
    metadata: Retry,
    /// True after a failed Metadata request: the next one goes to any broker, not to the
    /// controller.
    asks_any_broker: bool,
    /// The counts of the round that is waiting for its offsets.
    counts: Option<SortedMap<Name, Count>>,
    /// The round's ListOffsets requests, each with the sign of its offsets: -1 for starts, 1 for
    /// ends.
    lookups: SortedMap<Tag, i64>,
    waiters: VecDeque<Waiter>,
}

impl Catalog {
    /// Calls `Queues::topic_done` after the next round.
    pub(crate) fn finish_after_round(&mut self, now: Instant, id: u64, has_created: bool) {
        self.waiters.push_back(Waiter {
            id,
            has_created,
            round: self.round + 1,
            until: now + WAIT_MAX,
        });
    }

    /// Ends a round that is complete, and begins one that is due.
    pub(crate) fn advance(&mut self, now: Instant, net: &mut Net, queues: &mut Queues) {
        let counts = self.counts.take_if(|_| self.lookups.is_empty());
        let completed_round = counts.map_or(0, |counts| self.publish(counts, queues));
        while let Some(waiter) = self
            .waiters
            .pop_front_if(|waiter| waiter.round <= completed_round || waiter.until <= now)
        {
            queues.topic_done(waiter.id, Ok(waiter.has_created));
        }

        if self.counts.is_some()
            || !self.metadata.is_free(now)
            || (self.due_at > now && self.waiters.is_empty())
        {
            return;
        }

        self.round += 1;
        let body = MetadataRequest::default()
            .with_topics(None)
            .with_allow_auto_topic_creation(false)
            .into();
        // The controller is the first to know of a new topic.
        self.metadata.sent(Some(
            match net.controller().filter(|_| !self.asks_any_broker) {
                Some(controller) => net.send(now, controller, Lane::Group, body, 12, TIMEOUT),
                None => net.send_to_any(now, body, 12, TIMEOUT),
            },
        ));
    }

    /// Gives the queues the counts of a complete round, and returns the round's number.
    fn publish(&mut self, counts: SortedMap<Name, Count>, queues: &mut Queues) -> u64 {
        let mut topics = SortedMap::new();
        for (name, count) in counts {
            let previous_count = self.topics.get(&name).copied().unwrap_or(0);
            topics.insert(
                name,
                if count.offsets_missing == 0 {
                    count.records.max(0) as u64
                } else {
                    previous_count
                },
            );
        }

        // Send an unchanged list too if somebody waits: the queues forget a topic when they delete
        // it, and it may have been created again.
        if topics != self.topics || !self.waiters.is_empty() {
            queues.set_topics(
                topics
                    .iter()
                    .map(|(name, records)| (name.clone(), *records))
                    .collect(),
            );
            self.topics = topics;
        }
        self.round
    }

    /// True if `handle_response` takes the response to this request.
    pub(crate) fn has_sent(&self, tag: Tag) -> bool {
        self.metadata.has_sent(tag) || self.lookups.contains_key(&tag)
    }

    /// Takes a response.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) {
        let sign = self.lookups.remove(&tag);
        if self.metadata.ends(tag) {
            self.asks_any_broker = answer.is_err();
        }

        match (answer, sign, &mut self.counts) {
            (Ok(Response::Metadata(body)), ..) if !body.brokers.is_empty() => {
                self.count(now, net, body)
            }
            (Ok(Response::ListOffsets(body)), Some(sign), Some(counts)) => {
                for topic in body.topics {
                    let Some(count) = counts.get_mut(topic.name.as_str()) else {
                        continue;
                    };
                    for partition in topic
                        .partitions
                        .iter()
                        .filter(|partition| partition.error_code == 0)
                    {
                        count.records = count
                            .records
                            .saturating_add(partition.offset.saturating_mul(sign));
                        count.offsets_missing = count.offsets_missing.saturating_sub(1);
                    }
                }
            }
            (_, None, _) => self.metadata.failed(now, net),
            _ => {}
        }
    }

    /// Requests the start and end offsets of all partitions in a Metadata response.
    fn count(&mut self, now: Instant, net: &mut Net, mut body: MetadataResponse) {
        let mut counts = SortedMap::new();
        let mut partitions = 0;
        let mut by_leader: SortedMap<BrokerId, Vec<ListOffsetsTopic>> = SortedMap::new();

        for topic in std::mem::take(&mut body.topics) {
            let is_listed = topic.error_code == 0 && !topic.is_internal;
            let Some(name) = topic
                .name
                .filter(|name| is_listed && name.as_str() != JOURNAL_TOPIC)
            else {
                continue;
            };
            counts.insert(
                name.as_str().into(),
                Count {
                    records: 0,
                    offsets_missing: 2 * topic.partitions.len(),
                },
            );
            for partition in topic
                .partitions
                .iter()
                .filter(|partition| partition.leader_id.0 >= 0)
            {
                let topics = by_leader
                    .entry(BrokerId(partition.leader_id.0))
                    .or_default();
                if topics.last().is_none_or(|last| last.name != name) {
                    topics.push(ListOffsetsTopic::default().with_name(name.clone()));
                }
                let request =
                    ListOffsetsPartition::default().with_partition_index(partition.partition_index);
                topics
                    .last_mut()
                    .into_iter()
                    .for_each(|last| last.partitions.push(request.clone()));
                partitions += 1;
            }
        }

        net.learn(now, body);
        for (leader, mut topics) in by_leader {
            for (timestamp, sign) in [(EARLIEST, -1), (LATEST, 1)] {
                topics
                    .iter_mut()
                    .flat_map(|topic| &mut topic.partitions)
                    .for_each(|partition| partition.timestamp = timestamp);
                let body = list_offsets(topics.clone());
                self.lookups.insert(
                    net.send(
                        now,
                        leader,
                        Lane::Group,
                        body,
                        LIST_OFFSETS_VERSION,
                        TIMEOUT,
                    ),
                    sign,
                );
            }
        }

        self.counts = Some(counts);
        self.due_at = now + INTERVAL.max(INTERVAL_EACH * partitions);
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let round = earliest(
            Some(self.due_at).filter(|at| *at > now),
            self.metadata.deadline(now),
        );
        earliest(round, self.waiters.front().map(|waiter| waiter.until))
    }
}
